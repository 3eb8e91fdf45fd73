//! [`Redaction`]: finds the fields that protobuf's option `debug_redact` makes secrets.
//!
//! The option is set on the field itself, or on an enum value that occurs anywhere in the field's custom options:
//!
//! ```text
//! enum Level { PUBLIC = 0; PRIVATE = 1 [debug_redact = true]; }
//! extend google.protobuf.FieldOptions { Level level = 50000; }
//! message Login { string password = 1 [debug_redact = true]; string pin = 2 [(level) = PRIVATE]; }
//! ```
//!
//! A descriptor has custom options only in encoded form, so they are decoded with the declarations of the schema.

use std::collections::HashMap;

use super::{Decls, TypeDecl};
use crate::descriptor::{EnumValueDescriptorProto, FieldDescriptorProto, wire};
use crate::resolve::options::foreign::ForeignOptions;

/// The message that the custom options of fields extend.
const FIELD_OPTIONS: &str = ".google.protobuf.FieldOptions";

/// Searches the options of fields for `debug_redact`. Names of types are full names with a leading dot.
pub(super) struct Redaction<'a> {
    decls: &'a Decls<'a>,
    /// The extensions of all files, by the name of the message that they extend.
    extensions: HashMap<&'a str, Vec<&'a FieldDescriptorProto>>,
}

impl<'a> Redaction<'a> {
    pub(super) fn new(decls: &'a Decls<'a>) -> Self {
        let mut extensions: HashMap<_, Vec<_>> = HashMap::new();
        let nested = decls.messages.iter().flat_map(|message| &message.proto.extension);
        for extension in decls.files.iter().flat_map(|file| &file.proto.extension).chain(nested) {
            extensions.entry(extension.extendee()).or_default().push(extension);
        }
        Self { decls, extensions }
    }

    /// Reports whether the options of a field make it a secret. `foreign_options` are those of the field's file.
    pub(super) fn applies_to(&self, field: &FieldDescriptorProto, foreign_options: &ForeignOptions<'_>) -> bool {
        // The messages that have yet to be searched: the name of each type, and the encoded value.
        let mut pending = vec![(FIELD_OPTIONS, field.options().unknown_fields.as_bytes())];
        while let Some((type_name, encoded)) = pending.pop() {
            for entry in wire::entries(encoded) {
                let mut candidates = self.fields_of(type_name).filter(|it| it.number().cast_unsigned() == entry.number);
                let declared = candidates.find(|it| foreign_options.selects(it));
                let Some(ty) = declared.and_then(|declared| declared.type_name.as_deref()) else { continue };
                if self.redacted_values(ty).any(|value| entry.has_enum_number(value.number())) {
                    return true;
                }
                pending.extend(entry.bytes().map(|bytes| (ty, bytes)));
            }
        }
        field.options().debug_redact()
    }

    /// Returns the fields and extensions of a message. Other types have none.
    fn fields_of(&self, ty: &str) -> impl Iterator<Item = &FieldDescriptorProto> {
        let fields = match self.decls.symbol(ty) {
            Some(TypeDecl::Message(id)) => self.decls.messages[id.0].proto.field.as_slice(),
            Some(TypeDecl::MapEntry(entry)) => &entry.field,
            _ => &[],
        };
        fields.iter().chain(self.extensions.get(ty).into_iter().flatten().copied())
    }

    /// Returns the values of an enum that have `debug_redact`. Other types have none.
    fn redacted_values(&self, ty: &str) -> impl Iterator<Item = &EnumValueDescriptorProto> {
        let values = match self.decls.symbol(ty) {
            Some(TypeDecl::Enum(id)) => self.decls.enums[id.0].proto.value.iter(),
            _ => [].iter(),
        };
        values.filter(|it| it.options().debug_redact())
    }
}
