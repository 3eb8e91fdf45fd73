//! [`ForeignOptions`]: distinguishes Riak's options from a schema's own options with the same numbers.
//!
//! Protobuf leaves the numbers 50000 to 99999 to each organisation, and a descriptor stores the value of an option under
//! its number, without its name. An option is *foreign* if it has the number and the extendee of one of Riak's options,
//! but another short name. A copy of `riak_options.proto` may rename Riak's options, and have any path and package:
//! [`RiakOption::best_match_in`] decides which options of a copy are Riak's.
//!
//! The built-in parser refuses two declarations of a number, but `protoc` only warns. So a number can mean different
//! options in different files: a file can set only the options that it declares or imports.
//!
//! Foreign options stay in the descriptors, because their values can make a field a secret: see `redaction`.

use std::collections::BTreeMap;
use std::path::Path;
use std::ptr;

use riak_wire::wire::UnknownFields;

use crate::builtin::OPTIONS_FILE;
use crate::descriptor::field_descriptor_proto::{Label, Type};
use crate::descriptor::known_options::{
    RIAK_OPTIONS, RiakOption, is_options_file, is_riak_option, is_riak_option_name,
};
use crate::descriptor::option_numbers::{FIELDS_AND_VALUES, option};
use crate::descriptor::{
    DescriptorProto, FieldDescriptorProto, FileDescriptorProto, extensions, fields, messages, wire,
};
use crate::imports::visible_files;
use crate::lookup::{join, last_part};
use crate::resolve::report::{Report, SourceLocation};

/// Reports each option, field and enum value to which a copy of `riak_options.proto` gives another number. They are
/// read by number, so that a field with a renumbered `SECRET` would be printed.
pub(crate) fn check_copy_of_options(file: &FileDescriptorProto, report: &mut Report) {
    // A copy may have only the options that its user needs.
    let declares_riak_option = file.extension.iter().any(|it| is_riak_option_name(&join(file.package(), it.name())));
    if !(declares_riak_option || Path::new(file.name()).ends_with(OPTIONS_FILE) || is_complete_copy(file)) {
        return;
    }
    let options = RIAK_OPTIONS.iter().filter_map(|option| {
        let declared = option.best_match_in(file)?;
        Some((declared.name().to_owned(), declared.number(), i64::from(option.number)))
    });
    let fields = file
        .message_type
        .iter()
        .flat_map(|message| message.field.iter().map(|field| (join(message.name(), field.name()), field.number())));
    let values = file.enum_type.iter().flat_map(|it| &it.value).map(|value| (value.name().to_owned(), value.number()));
    let members = fields.chain(values).filter_map(|(name, number)| {
        let &(_, original) = FIELDS_AND_VALUES.iter().find(|(known, _)| *known == name)?;
        Some((name, number, i64::from(original)))
    });
    for (name, number, original) in options.chain(members) {
        if i64::from(number) != original {
            let text = format!(
                "this copy of {OPTIONS_FILE} changes the number of `{name}` to {number}, but the generator reads \
                 options by number: restore the number {original}"
            );
            report.error(&SourceLocation::whole_file(file.name()), text);
        }
    }
}

fn is_complete_copy(file: &FileDescriptorProto) -> bool {
    is_options_file(file.message_type.iter().map(DescriptorProto::name))
}

impl RiakOption {
    fn with_number_and_extendee_of(extension: &FieldDescriptorProto) -> Option<&'static Self> {
        let number = extension.number().cast_unsigned();
        RIAK_OPTIONS.iter().find(|option| option.number == number && option.extendee == extension.extendee())
    }

    /// Returns the declaration of this option in a copy of `riak_options.proto`. The user may have edited the option
    /// and added others, so this is the extension that matches best in type, name and number.
    fn best_match_in<'a>(&self, file: &'a FileDescriptorProto) -> Option<&'a FieldDescriptorProto> {
        let candidates = extensions(file).filter(|it| it.extendee() == self.extendee).filter_map(|extension| {
            let has_type = self.type_name == Some(last_part(extension.type_name()));
            let has_number = extension.number().cast_unsigned() == self.number;
            let has_name = extension.name() == self.name;
            // The number alone ranks last, because a user may renumber Riak's option to free its number.
            let rank = [has_number && (has_type || has_name), has_type, has_name, has_number];
            rank.contains(&true).then_some((rank, extension))
        });
        candidates.max_by_key(|(rank, _)| *rank).map(|(_, extension)| extension)
    }

    /// Reports whether the values of `extension` can have the wire type of this option. Values of other wire types are
    /// never read as Riak's.
    fn shares_wire_type_with(&self, extension: &FieldDescriptorProto) -> bool {
        let riak_uses_varint = matches!(self.number, option::CODE | option::KIND);
        match extension.r#type() {
            Type::String | Type::Bytes | Type::Message | Type::Group => !riak_uses_varint,
            // Repeated numbers can be packed, which makes them length-delimited.
            _ if !riak_uses_varint => extension.label() == Label::Repeated,
            Type::Float | Type::Double | Type::Fixed32 | Type::Fixed64 | Type::Sfixed32 | Type::Sfixed64 => false,
            _ => true,
        }
    }

    /// Reports whether a file sets an option with the number and the extendee of this option.
    fn is_number_set_in(&self, file: &FileDescriptorProto) -> bool {
        let is_set = |options: &UnknownFields| wire::values(options, self.number).next().is_some();
        let mut services = file.service.iter();
        match self.number {
            option::OPERATION => services.flat_map(|it| &it.method).any(|it| is_set(&it.options().unknown_fields)),
            option::ERROR => services.any(|it| is_set(&it.options().unknown_fields)),
            option::FIELD => is_set(&file.options().unknown_fields),
            option::CODE => messages(file).any(|it| is_set(&it.options().unknown_fields)),
            _ => fields(file).any(|it| is_set(&it.options().unknown_fields)),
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
    is_foreign: bool,
}

impl<'a> OptionDecl<'a> {
    /// Returns a file's declarations of Riak's options and of foreign options, including those in its messages.
    pub(crate) fn all_in(file: &'a FileDescriptorProto) -> impl Iterator<Item = Self> {
        let file_name = file.name();
        extensions(file).filter_map(move |proto| {
            let riak_option = RiakOption::with_number_and_extendee_of(proto)?;
            let may_be_renamed = is_complete_copy(file) && riak_option.best_match_in(file) == Some(proto);
            let is_foreign = !is_riak_option(proto.name(), riak_option.number, may_be_renamed);
            Some(Self { file_name, proto, riak_option, is_foreign })
        })
    }
}

/// The foreign options, as one file sees them.
#[derive(Debug, Default)]
pub(crate) struct ForeignOptions<'a> {
    /// The foreign options of all files.
    all: Vec<&'a FieldDescriptorProto>,
    /// The foreign options that this file can set.
    visible: Vec<OptionDecl<'a>>,
}

impl<'a> ForeignOptions<'a> {
    /// Finds the foreign `declarations` that are visible in `file`. Reports an error if `file` has a value that may
    /// belong to either Riak's option or a foreign one.
    pub(crate) fn resolve(
        file: &FileDescriptorProto,
        files: &BTreeMap<&str, &FileDescriptorProto>,
        declarations: &[OptionDecl<'a>],
        report: &mut Report,
    ) -> Self {
        let all: Vec<_> = declarations.iter().filter(|decl| decl.is_foreign).map(|decl| decl.proto).collect();
        if all.is_empty() {
            return Self::default();
        }
        let visible_files = visible_files(file, files);
        let visible = declarations.iter().copied().filter(|decl| visible_files.contains(decl.file_name));
        let (foreign, riak_decls): (Vec<_>, Vec<_>) = visible.partition(|decl| decl.is_foreign);
        for OptionDecl { file_name, proto, riak_option, .. } in &foreign {
            let RiakOption { name: riak_name, number, .. } = riak_option;
            let can_set_both = riak_decls.iter().any(|decl| decl.riak_option.number == *number);
            if can_set_both && riak_option.shares_wire_type_with(proto) && riak_option.is_number_set_in(file) {
                let name = proto.name();
                let text = format!(
                    "this file sets the option with the number {number}, which can be `{name}` or Riak's \
                     `{riak_name}`: give `{name}` in {file_name} another number"
                );
                report.error(&SourceLocation::whole_file(file.name()), text);
            }
        }
        Self { all, visible: foreign }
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
        if self.all.iter().any(|&proto| ptr::eq(proto, declaration)) {
            foreign.any(|decl| ptr::eq(decl.proto, declaration))
        } else {
            foreign.next().is_none()
        }
    }

    fn with_number(&self, number: u32) -> impl Iterator<Item = &OptionDecl<'a>> {
        self.visible.iter().filter(move |decl| decl.riak_option.number == number)
    }
}
