//! [`ForeignOptions`]: distinguishes Riak's options from a schema's own options with the same numbers.
//!
//! Protobuf leaves the numbers 50000 to 99999 to each organisation, and a descriptor stores the value of an option under
//! its number, without its name. An option is *foreign* if it has the number and the extendee of one of Riak's options,
//! but another name.
//! Only the short name is compared, so that a copy of `riak_options.proto` may have any path and package.
//!
//! The built-in parser refuses two declarations of a number, but `protoc` only warns. So a number can mean different
//! options in different files: a file can set only the options that it declares or imports.
//!
//! Foreign options stay in the descriptors, because their values can make a field a secret: see `redaction`.

use std::collections::{BTreeMap, HashSet};
use std::ptr;

use protobuf::descriptor::field_descriptor_proto::{Label, Type};
use protobuf::descriptor::{DescriptorProto, FieldDescriptorProto, FileDescriptorProto};
use protobuf::{Message, UnknownFields};

use super::annotations::number;
use crate::imports::visible_files;
use crate::resolve::report::{Report, SourceLocation};

/// An option that `riak_options.proto` declares.
#[derive(Debug)]
struct RiakOption {
    name: &'static str,
    number: u32,
    extendee: &'static str,
}

/// Invariant: the numbers differ, and `shares_wire_type_with` and `is_number_set_in` handle each of them.
const RIAK_OPTIONS: [RiakOption; 5] = [
    RiakOption { name: "operation", number: number::OPERATION, extendee: ".google.protobuf.MethodOptions" },
    RiakOption { name: "error", number: number::ERROR, extendee: ".google.protobuf.ServiceOptions" },
    RiakOption { name: "field", number: number::FIELD, extendee: ".google.protobuf.FileOptions" },
    RiakOption { name: "code", number: number::CODE, extendee: ".google.protobuf.MessageOptions" },
    RiakOption { name: "kind", number: number::KIND, extendee: ".google.protobuf.FieldOptions" },
];

/// Reports whether an option with this short name and number is one of Riak's.
pub(crate) fn is_riak_option(name: &str, number: u32) -> bool {
    RIAK_OPTIONS.iter().any(|option| option.name == name && option.number == number)
}

/// Reports whether the built-in `riak_options.proto` declares an option with this full name, such as `riak.code`.
pub(crate) fn is_riak_option_name(full_name: &str) -> bool {
    RIAK_OPTIONS.iter().any(|option| full_name.strip_prefix("riak.") == Some(option.name))
}

/// Reports whether the files declare two options with the number and the extendee of one of Riak's.
///
/// If so, the caller needs descriptors in which `protoc` has retained all options. By default, `protoc` removes options
/// with `RETENTION_SOURCE`, and for that encodes all values again, with the first declaration of each number. A foreign
/// `bool` then turns `(riak.code) = 240` into 1.
pub(crate) fn has_number_conflict(files: &[FileDescriptorProto]) -> bool {
    let mut numbers = HashSet::new();
    files.iter().flat_map(OptionDecl::all_in).any(|decl| !numbers.insert(decl.riak_option.number))
}

impl RiakOption {
    fn with_number_and_extendee_of(extension: &FieldDescriptorProto) -> Option<&'static Self> {
        let number = extension.number().cast_unsigned();
        RIAK_OPTIONS.iter().find(|option| option.number == number && option.extendee == extension.extendee())
    }

    /// Reports whether the values of `extension` can have the wire type of this option. Values of other wire types are
    /// never read as Riak's.
    fn shares_wire_type_with(&self, extension: &FieldDescriptorProto) -> bool {
        let riak_uses_varint = matches!(self.number, number::CODE | number::KIND);
        match extension.type_() {
            Type::TYPE_STRING | Type::TYPE_BYTES | Type::TYPE_MESSAGE | Type::TYPE_GROUP => !riak_uses_varint,
            // Repeated numbers can be packed, which makes them length-delimited.
            _ if !riak_uses_varint => extension.label() == Label::LABEL_REPEATED,
            Type::TYPE_FLOAT
            | Type::TYPE_DOUBLE
            | Type::TYPE_FIXED32
            | Type::TYPE_FIXED64
            | Type::TYPE_SFIXED32
            | Type::TYPE_SFIXED64 => false,
            _ => true,
        }
    }

    /// Reports whether a file sets an option with the number and the extendee of this option.
    fn is_number_set_in(&self, file: &FileDescriptorProto) -> bool {
        let is_set = |options: &UnknownFields| options.get(self.number).is_some();
        let mut services = file.service.iter();
        match self.number {
            number::OPERATION => services.flat_map(|it| &it.method).any(|it| is_set(it.options.unknown_fields())),
            number::ERROR => services.any(|it| is_set(it.options.unknown_fields())),
            number::FIELD => is_set(file.options.unknown_fields()),
            number::CODE => messages(file).any(|it| is_set(it.options.unknown_fields())),
            _ => {
                let mut fields = messages(file).flat_map(|it| &it.field).chain(extensions(file));
                fields.any(|it| is_set(it.options.unknown_fields()))
            }
        }
    }
}

/// The declaration of one of Riak's options, or of a foreign option.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OptionDecl<'a> {
    file_name: &'a str,
    proto: &'a FieldDescriptorProto,
    /// Riak's option with the same number and extendee.
    riak_option: &'static RiakOption,
}

impl<'a> OptionDecl<'a> {
    /// Returns a file's declarations of Riak's options and of foreign options, including those in its messages.
    pub(crate) fn all_in(file: &'a FileDescriptorProto) -> impl Iterator<Item = Self> {
        let file_name = file.name();
        extensions(file).filter_map(move |proto| {
            Some(Self { file_name, proto, riak_option: RiakOption::with_number_and_extendee_of(proto)? })
        })
    }

    fn is_foreign(&self) -> bool {
        !is_riak_option(self.proto.name(), self.riak_option.number)
    }
}

/// The foreign options that one file can set.
#[derive(Debug, Default)]
pub(crate) struct ForeignOptions<'a>(Vec<OptionDecl<'a>>);

impl<'a> ForeignOptions<'a> {
    /// Returns the foreign `declarations` that are visible in `file`. Reports an error if `file` has a value that may
    /// belong to either Riak's option or a foreign one.
    pub(crate) fn resolve(
        file: &FileDescriptorProto,
        files: &BTreeMap<&str, &FileDescriptorProto>,
        declarations: &[OptionDecl<'a>],
        report: &mut Report,
    ) -> Self {
        if !declarations.iter().any(OptionDecl::is_foreign) {
            return Self::default();
        }
        let visible_files = visible_files(file, files);
        let visible = declarations.iter().copied().filter(|decl| visible_files.contains(decl.file_name));
        let (foreign, riak_decls): (Vec<_>, Vec<_>) = visible.partition(OptionDecl::is_foreign);
        for OptionDecl { file_name, proto, riak_option } in &foreign {
            let RiakOption { name: riak_name, number, .. } = riak_option;
            let can_set_both = riak_decls.iter().any(|decl| decl.riak_option.number == *number);
            if can_set_both && riak_option.shares_wire_type_with(proto) && riak_option.is_number_set_in(file) {
                let name = proto.name();
                let text = format!(
                    "this file sets the option with the number {number}, which can be `{name}` or Riak's \
                     `{riak_name}`: give `{name}` in {file_name} another number"
                );
                report.error(&SourceLocation { file: file.name().to_owned(), ..SourceLocation::default() }, text);
            }
        }
        Self(foreign)
    }

    /// Reports whether the file's values with this number may be foreign, so that they must not be read as Riak's.
    pub(super) fn shadows(&self, number: u32) -> bool {
        self.with_number(number).any(|decl| decl.riak_option.shares_wire_type_with(decl.proto))
    }

    /// Reports whether to decode the file's values with `declaration`, rather than with another declaration of its number.
    /// A foreign option that the file can set takes precedence over Riak's.
    ///
    /// `declaration` must not be a clone, because it is compared by address.
    pub(crate) fn selects(&self, declaration: &FieldDescriptorProto) -> bool {
        let Some(option) = RiakOption::with_number_and_extendee_of(declaration) else { return true };
        let mut foreign = self.with_number(option.number);
        if is_riak_option(declaration.name(), option.number) {
            foreign.next().is_none()
        } else {
            foreign.any(|decl| ptr::eq(decl.proto, declaration))
        }
    }

    fn with_number(&self, number: u32) -> impl Iterator<Item = &OptionDecl<'a>> {
        self.0.iter().filter(move |decl| decl.riak_option.number == number)
    }
}

/// Returns the messages of a file, including nested ones.
fn messages(file: &FileDescriptorProto) -> impl Iterator<Item = &DescriptorProto> {
    let mut pending: Vec<_> = file.message_type.iter().collect();
    std::iter::from_fn(move || pending.pop().inspect(|message| pending.extend(&message.nested_type)))
}

fn extensions(file: &FileDescriptorProto) -> impl Iterator<Item = &FieldDescriptorProto> {
    file.extension.iter().chain(messages(file).flat_map(|message| &message.extension))
}
