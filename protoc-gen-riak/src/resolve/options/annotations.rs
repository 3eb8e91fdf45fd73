//! Reads the options of `riak_options.proto` by field number.
//!
//! Invariant: the numbers are the same as in that file. An option that is not set is `None`. If an option is mandatory,
//! the code that uses it reports that it is missing.
//!
//! The argument `foreign` belongs to the file that contains `options`. Values of these [`ForeignOptions`] are ignored.

use riak_codegen::model::{Absent, Cost, Kind, Retry};
use riak_wire::wire::UnknownFields;

use super::foreign::ForeignOptions;
use super::wire::{self, Entry};

/// Extension numbers.
pub(crate) mod number {
    pub(crate) const OPERATION: u32 = 50100;
    pub(crate) const ERROR: u32 = 50101;
    pub(crate) const FIELD: u32 = 50102;
    pub(crate) const CODE: u32 = 50103;
    pub(crate) const KIND: u32 = 50104;
}

/// Field numbers of `riak.Operation`.
pub(crate) mod operation {
    pub(crate) const REQUEST: u32 = 1;
    pub(crate) const RESPONSE: u32 = 2;
    pub(crate) const DONE: u32 = 3;
    pub(crate) const STREAM_IF: u32 = 4;
    pub(crate) const ALTERNATIVE: u32 = 5;
    pub(crate) const ABSENT: u32 = 6;
    pub(crate) const COST: u32 = 7;
    pub(crate) const SINCE: u32 = 8;
    pub(crate) const SERVED_BY: u32 = 9;
    pub(crate) const RETRY: u32 = 10;
    pub(crate) const HANDSHAKE: u32 = 11;
    pub(crate) const RAW: u32 = 12;
    pub(crate) const BODYLESS: u32 = 13;
    pub(crate) const TIMEOUT: u32 = 14;
    pub(crate) const RULE: u32 = 15;
}

/// Field numbers of `riak.Alternative`.
pub(crate) mod alternative {
    pub(crate) const CODE: u32 = 1;
    pub(crate) const TYPE: u32 = 2;
}

/// Field numbers of `riak.FieldRule`.
pub(crate) mod rule {
    pub(crate) const IF_SET: u32 = 1;
    pub(crate) const NEEDS: u32 = 2;
    pub(crate) const REASON: u32 = 3;
}

/// Field numbers of `riak.ErrorFrame`.
pub(crate) mod error {
    pub(crate) const CODE: u32 = 1;
    pub(crate) const TYPE: u32 = 2;
    pub(crate) const TEXT: u32 = 3;
    pub(crate) const NUMBER: u32 = 4;
    pub(crate) const FLAGS: u32 = 5;
}

/// Field numbers of `riak.FieldFact`.
pub(crate) mod fact {
    pub(crate) const PATH: u32 = 1;
    pub(crate) const KIND: u32 = 2;
}

/// `riak.Operation`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Operation {
    pub(crate) request: Option<u64>,
    pub(crate) response: Option<u64>,
    pub(crate) done: EndFlag,
    pub(crate) stream_if: Option<String>,
    pub(crate) alternatives: Vec<Alternative>,
    pub(crate) absent: Absent,
    pub(crate) cost: Cost,
    pub(crate) since: Option<String>,
    pub(crate) served_by: Option<String>,
    pub(crate) retry: Option<Retry>,
    pub(crate) handshake: bool,
    pub(crate) raw: bool,
    pub(crate) bodyless: bool,
    pub(crate) timeout: Option<String>,
    pub(crate) rules: Vec<FieldRule>,
}

/// The value of `done`: the field that is true in the last response of a stream.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum EndFlag {
    /// The option is not set.
    #[default]
    Unset,
    /// The option is `""`.
    NoField,
    Field(String),
}

/// `riak.Alternative`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Alternative {
    pub(crate) code: Option<u64>,
    pub(crate) type_name: Option<String>,
}

/// `riak.FieldRule`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FieldRule {
    pub(crate) if_set: Vec<String>,
    pub(crate) needs: Vec<String>,
    pub(crate) reason: String,
}

/// `riak.ErrorFrame`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ErrorFrame {
    pub(crate) code: Option<u64>,
    pub(crate) type_name: Option<String>,
    pub(crate) text: Option<String>,
    pub(crate) number: Option<String>,
    pub(crate) flags: Option<String>,
}

/// `riak.FieldFact`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FieldFact {
    pub(crate) path: Option<String>,
    pub(crate) kind: Option<Result<Kind, String>>,
}

/// Reads `(riak.operation)` of a method.
pub(crate) fn read_operation(options: &UnknownFields, foreign: &ForeignOptions<'_>) -> Option<Operation> {
    if foreign.shadows(number::OPERATION) {
        return None;
    }
    let mut read = Operation::default();
    for entry in wire::message(options, number::OPERATION)? {
        let flag = || entry.integer() == Some(1);
        match entry.number {
            operation::REQUEST => read.request = entry.integer(),
            operation::RESPONSE => read.response = entry.integer(),
            operation::DONE => read.done = end_flag(&entry),
            operation::STREAM_IF => read.stream_if = entry.text(),
            operation::ALTERNATIVE => read.alternatives.push(read_alternative(&entry)),
            operation::ABSENT => read.absent = absent(&entry),
            operation::COST => read.cost = cost(&entry),
            operation::SINCE => read.since = entry.text(),
            operation::SERVED_BY => read.served_by = entry.text(),
            operation::RETRY => read.retry = Some(retry(&entry)),
            operation::HANDSHAKE => read.handshake = flag(),
            operation::RAW => read.raw = flag(),
            operation::BODYLESS => read.bodyless = flag(),
            operation::TIMEOUT => read.timeout = entry.text(),
            operation::RULE => read.rules.push(read_rule(&entry)),
            _ => {}
        }
    }
    Some(read)
}

/// Reads `(riak.error)` of a service.
pub(crate) fn read_error(options: &UnknownFields, foreign: &ForeignOptions<'_>) -> Option<ErrorFrame> {
    if foreign.shadows(number::ERROR) {
        return None;
    }
    let mut read = ErrorFrame::default();
    for entry in wire::message(options, number::ERROR)? {
        match entry.number {
            error::CODE => read.code = entry.integer(),
            error::TYPE => read.type_name = entry.text(),
            error::TEXT => read.text = entry.text(),
            error::NUMBER => read.number = entry.text(),
            error::FLAGS => read.flags = entry.text(),
            _ => {}
        }
    }
    Some(read)
}

/// Reads all `(riak.field)` options of a file, in order.
pub(crate) fn read_facts(options: &UnknownFields, foreign: &ForeignOptions<'_>) -> Vec<FieldFact> {
    if foreign.shadows(number::FIELD) {
        return Vec::new();
    }
    let fact = |bytes: &[u8]| {
        let mut read = FieldFact::default();
        for entry in wire::entries(bytes) {
            match entry.number {
                fact::PATH => read.path = entry.text(),
                fact::KIND => read.kind = entry.integer().map(kind),
                _ => {}
            }
        }
        read
    };
    let values = wire::messages(options, number::FIELD);
    values.into_iter().map(fact).collect()
}

/// Reads `(riak.code)` of a message.
pub(crate) fn read_code(options: &UnknownFields, foreign: &ForeignOptions<'_>) -> Option<u64> {
    if foreign.shadows(number::CODE) {
        return None;
    }
    wire::integer(options, number::CODE)
}

/// Reads `(riak.kind)` of a field.
///
/// # Errors
///
/// Returns an error message if the number is not a known kind. Such a number may come from a `protoc` that reads
/// another version of `riak_options.proto`.
pub(crate) fn read_kind(options: &UnknownFields, foreign: &ForeignOptions<'_>) -> Result<Option<Kind>, String> {
    if foreign.shadows(number::KIND) {
        return Ok(None);
    }
    wire::integer(options, number::KIND).map(kind).transpose()
}

fn end_flag(entry: &Entry<'_>) -> EndFlag {
    match entry.text() {
        None => EndFlag::Unset,
        Some(name) if name.is_empty() => EndFlag::NoField,
        Some(name) => EndFlag::Field(name),
    }
}

fn read_alternative(entry: &Entry<'_>) -> Alternative {
    let mut read = Alternative::default();
    for entry in wire::entries(entry.bytes().unwrap_or_default()) {
        match entry.number {
            alternative::CODE => read.code = entry.integer(),
            alternative::TYPE => read.type_name = entry.text(),
            _ => {}
        }
    }
    read
}

fn read_rule(entry: &Entry<'_>) -> FieldRule {
    let mut read = FieldRule::default();
    for entry in wire::entries(entry.bytes().unwrap_or_default()) {
        // A name that is not text becomes empty, and is reported because no field has it.
        let text = entry.text().unwrap_or_default();
        match entry.number {
            rule::IF_SET => read.if_set.push(text),
            rule::NEEDS => read.needs.push(text),
            rule::REASON => read.reason = text,
            _ => {}
        }
    }
    read
}

fn absent(entry: &Entry<'_>) -> Absent {
    match entry.integer() {
        Some(1) => Absent::NotFound,
        Some(2) => Absent::Ok,
        Some(3) => Absent::EmptyList,
        _ => Absent::Defaults,
    }
}

fn cost(entry: &Entry<'_>) -> Cost {
    if entry.integer() == Some(1) { Cost::Long } else { Cost::Unary }
}

/// Reads a retry class. An unknown class is read as `Never`, which is always safe.
fn retry(entry: &Entry<'_>) -> Retry {
    match entry.integer() {
        Some(1) => Retry::Safe,
        Some(2) => Retry::IfUnsent,
        Some(3) => Retry::IfContext,
        Some(4) => Retry::ReadOnly,
        Some(5) => Retry::Once,
        _ => Retry::Never,
    }
}

/// The kinds and their names, in the order of their numbers.
const KINDS: [(Kind, &str); 15] = [
    (Kind::Plain, "PLAIN"),
    (Kind::Quorum, "QUORUM"),
    (Kind::VClock, "VCLOCK"),
    (Kind::Context, "CONTEXT"),
    (Kind::Millis, "MILLIS"),
    (Kind::Key, "KEY"),
    (Kind::Text, "TEXT"),
    (Kind::Continuation, "CONTINUATION"),
    (Kind::Secret, "SECRET"),
    (Kind::Bucket, "BUCKET"),
    (Kind::BucketType, "BUCKET_TYPE"),
    (Kind::UnixSeconds, "UNIX_SECONDS"),
    (Kind::NodeConfirms, "NODE_CONFIRMS"),
    (Kind::CoverContext, "COVER_CONTEXT"),
    (Kind::Wide, "WIDE"),
];

fn kind(number: u64) -> Result<Kind, String> {
    let entry = usize::try_from(number).ok().and_then(|number| KINDS.get(number));
    let unknown = || format!("{number} is not a kind that this generator knows: riak_options.proto lists them");
    entry.map(|(kind, _)| *kind).ok_or_else(unknown)
}

/// Returns the name of a kind in `riak_options.proto`.
pub(crate) fn kind_name(kind: Kind) -> &'static str {
    KINDS.iter().find(|(known, _)| *known == kind).map_or("", |(_, name)| name)
}
