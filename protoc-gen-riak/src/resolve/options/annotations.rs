//! Reads the options of `riak_options.proto`, and converts their enums to those of the model.
//!
//! A field that an option does not set is `None`. If it is mandatory, the code that uses it reports that it is missing.
//!
//! The argument `foreign` belongs to the file that contains `options`. Values of these [`ForeignOptions`] are ignored.

use riak_codegen::model::{Absent, Cost, Kind, Retry};
use riak_wire::wire::{Enumeration as _, UnknownFields};
use riak_wire::{Decode as _, DecodeError};

use super::foreign::ForeignOptions;
use crate::descriptor::option_numbers::{field_fact, operation, option};
use crate::descriptor::riak_options::{self, ErrorFrame, FieldFact, Operation};
use crate::descriptor::wire;

/// Returns the encoded values of a message option.
fn values<'o>(options: &'o UnknownFields, foreign: &ForeignOptions<'_>, number: u32) -> Vec<&'o [u8]> {
    if foreign.shadows(number) { Vec::new() } else { wire::messages(options, number) }
}

/// Returns the encoded value of a singular message option. An option that is written as `option (o).a = 1; option (o).b =
/// 2;` has several values, which are merged by concatenation.
fn merged_value(options: &UnknownFields, foreign: &ForeignOptions<'_>, number: u32) -> Option<Vec<u8>> {
    let values = values(options, foreign, number);
    (!values.is_empty()).then(|| values.concat())
}

/// Reads `(riak.operation)` of a method.
pub(crate) fn read_operation(
    options: &UnknownFields,
    foreign: &ForeignOptions<'_>,
) -> Option<Result<Operation, DecodeError>> {
    merged_value(options, foreign, option::OPERATION).map(|bytes| Operation::decode(&bytes))
}

/// Reads `(riak.error)` of a service. A malformed value lacks all fields, which causes an error later.
pub(crate) fn read_error(options: &UnknownFields, foreign: &ForeignOptions<'_>) -> Option<ErrorFrame> {
    merged_value(options, foreign, option::ERROR).map(|bytes| ErrorFrame::decode(&bytes).unwrap_or_default())
}

/// Reads all `(riak.field)` options of a file, in order. A malformed value lacks all fields, which causes an error later.
pub(crate) fn read_facts(options: &UnknownFields, foreign: &ForeignOptions<'_>) -> Vec<FieldFact> {
    let values = values(options, foreign, option::FIELD);
    values.into_iter().map(|bytes| FieldFact::decode(bytes).unwrap_or_default()).collect()
}

/// Reads `(riak.code)` of a message.
pub(crate) fn read_code(options: &UnknownFields, foreign: &ForeignOptions<'_>) -> Option<u64> {
    wire::integer(options, option::CODE).filter(|_| !foreign.shadows(option::CODE))
}

/// Reads `(riak.kind)` of a field.
///
/// # Errors
///
/// Returns an error message if the number is not a known kind. Such a number may come from a `protoc` that reads
/// another version of `riak_options.proto`.
pub(crate) fn read_kind(options: &UnknownFields, foreign: &ForeignOptions<'_>) -> Result<Option<Kind>, String> {
    wire::integer(options, option::KIND).filter(|_| !foreign.shadows(option::KIND)).map(kind).transpose()
}

/// Returns the kind that a `(riak.field)` option sets, or an error as in [`read_kind`].
pub(crate) fn kind_in(fact: &FieldFact) -> Option<Result<Kind, String>> {
    let known = fact.kind.map(|kind| kind.number().unsigned_abs().into());
    known.or_else(|| wire::integer(&fact.unknown_fields, field_fact::KIND)).map(kind)
}

pub(crate) fn absent(options: &Operation) -> Absent {
    match options.absent() {
        riak_options::Absent::Defaults => Absent::Defaults,
        riak_options::Absent::NotFound => Absent::NotFound,
        riak_options::Absent::Ok => Absent::Ok,
        riak_options::Absent::EmptyList => Absent::EmptyList,
    }
}

pub(crate) fn cost(options: &Operation) -> Cost {
    match options.cost() {
        riak_options::Cost::Unary => Cost::Unary,
        riak_options::Cost::Long => Cost::Long,
    }
}

/// Returns the retry class, if it is set. An unknown class is read as `Never`, which is always safe.
pub(crate) fn retry(options: &Operation) -> Option<Retry> {
    let Some(retry) = options.retry else {
        return wire::integer(&options.unknown_fields, operation::RETRY).map(|_| Retry::Never);
    };
    Some(match retry {
        riak_options::Retry::Never => Retry::Never,
        riak_options::Retry::Safe => Retry::Safe,
        riak_options::Retry::IfUnsent => Retry::IfUnsent,
        riak_options::Retry::IfContext => Retry::IfContext,
        riak_options::Retry::ReadOnly => Retry::ReadOnly,
        riak_options::Retry::Once => Retry::Once,
    })
}

/// The kinds of the model, each with its value in the option.
const KINDS: [(Kind, riak_options::Kind); riak_options::Kind::DECLARED_VALUES.len()] = [
    (Kind::Plain, riak_options::Kind::Plain),
    (Kind::Quorum, riak_options::Kind::Quorum),
    (Kind::VClock, riak_options::Kind::Vclock),
    (Kind::Context, riak_options::Kind::Context),
    (Kind::Millis, riak_options::Kind::Millis),
    (Kind::Key, riak_options::Kind::Key),
    (Kind::Text, riak_options::Kind::Text),
    (Kind::Continuation, riak_options::Kind::Continuation),
    (Kind::Secret, riak_options::Kind::Secret),
    (Kind::Bucket, riak_options::Kind::Bucket),
    (Kind::BucketType, riak_options::Kind::BucketType),
    (Kind::UnixSeconds, riak_options::Kind::UnixSeconds),
    (Kind::NodeConfirms, riak_options::Kind::NodeConfirms),
    (Kind::CoverContext, riak_options::Kind::CoverContext),
    (Kind::Wide, riak_options::Kind::Wide),
];

fn kind(number: u64) -> Result<Kind, String> {
    let entry = KINDS.iter().find(|(_, value)| u64::try_from(value.number()) == Ok(number));
    let unknown = || format!("{number} is not a kind that this generator knows: riak_options.proto lists them");
    entry.map(|(kind, _)| *kind).ok_or_else(unknown)
}

/// Returns the name of a kind in `riak_options.proto`.
pub(crate) fn kind_name(kind: Kind) -> &'static str {
    KINDS.iter().find(|(known, _)| *known == kind).map_or("", |(_, value)| value.name())
}
