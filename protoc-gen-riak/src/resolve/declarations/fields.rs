//! [`FieldResolver`]: turns the descriptor of one field or extension into the [`Field`] from which code is emitted.
//!
//! The result depends on the declaration, and on the user's *`bytes` rules*. Such a rule chooses the Rust type of the
//! `bytes` fields in a package or a message, or of a single field. It changes a `string` field only if it names that
//! very field. For example, with `message M { bytes data = 1; string name = 2; }`:
//!
//! | rule                | `data` is          | `name` is                          |
//! |---------------------|--------------------|------------------------------------|
//! | `bytes=.M=vec`      | `Vec<u8>`          | a string                           |
//! | `bytes=.M.name=vec` | `Blob`, by default | `Vec<u8>`, which need not be UTF-8 |
//!
//! Each error is reported, and resolving continues. A field with an invalid type or number is left out. A field with an
//! invalid default or `riak.kind` is kept without that option.

use std::collections::HashSet;

use riak_codegen::model::{Field, FileId, Kind, Literal, Message, Presence, Type};
use riak_codegen::suggest::did_you_mean;

use super::locations::Locations;
use super::names::Names;
use super::redaction::Redaction;
use super::{DeclScope, Decls, default_value, field_types};
use crate::descriptor::option_numbers::option;
use crate::descriptor::{EnumValueDescriptorProto, FieldDescriptorProto as Descriptor};
use crate::features::Features;
use crate::lookup::without_dot;
use crate::path::{self, child, step};
use crate::resolve::options::foreign::ForeignOptions;
use crate::resolve::options::{self, Options, annotations};
use crate::resolve::report::{Report, SourceLocation};

/// The declaration of a field or an extension.
pub(super) struct FieldDecl<'a> {
    pub(super) proto: &'a Descriptor,
    pub(super) full_name: String,
    /// Protobuf's features, such as `field_presence`: the field's own, or else those of its oneof, message or file.
    pub(super) features: Features,
    file: FileId,
    /// The positions and comments of the file, and the path under which they have this field.
    locations: &'a Locations<'a>,
    path: Vec<i32>,
}

impl<'a> FieldDecl<'a> {
    /// `scope` is the message or file that declares the field. `steps` lead from its descriptor to `proto`.
    pub(super) fn new(decls: &'a Decls<'a>, scope: &DeclScope<'_>, proto: &'a Descriptor, steps: [i32; 2]) -> Self {
        let mut features = scope.features;
        if let Some(oneof) = proto.oneof_index.and_then(|index| scope.oneofs.get(usize::try_from(index).ok()?)) {
            features = features.overridden_in(oneof.options().features());
        }
        features = features.overridden_in(proto.options().features());
        let (file, locations) = (scope.file, &decls.files[scope.file.0].locations);
        Self {
            proto,
            full_name: scope.member(proto.name()),
            features,
            file,
            locations,
            path: child(scope.path, &steps),
        }
    }

    pub(super) fn name_location(&self) -> SourceLocation {
        self.locations.name_location(&self.path)
    }
}

/// Resolves fields one by one, and records which rules and warnings have applied.
pub(crate) struct FieldResolver<'r> {
    pub(crate) decls: &'r Decls<'r>,
    pub(crate) names: &'r Names,
    pub(crate) options: &'r Options,
    redaction: Redaction<'r>,
    /// The indexes of the `bytes` rules that apply to at least one field.
    pub(crate) used_bytes_rules: HashSet<usize>,
    files_with_utf8_warning: HashSet<FileId>,
}

impl<'r> FieldResolver<'r> {
    pub(crate) fn new(decls: &'r Decls<'r>, names: &'r Names, options: &'r Options) -> Self {
        let (used_bytes_rules, files_with_utf8_warning) = (HashSet::new(), HashSet::new());
        Self { decls, names, options, redaction: Redaction::new(decls), used_bytes_rules, files_with_utf8_warning }
    }

    /// Resolves a field, except for its `rust_name`, which depends on the fields beside it. `oneof` is the index of the
    /// field's oneof. Returns `None` if the field is left out.
    pub(super) fn resolve(&mut self, decl: &FieldDecl<'_>, oneof: Option<usize>, report: &mut Report) -> Option<Field> {
        let field = self.bare_field(decl, oneof);
        let mut field = field.map_err(|error| report.error(&decl.name_location(), error)).ok()?;
        let foreign_options = &self.decls.files[decl.file.0].foreign_options;
        field.kind = Self::kind(decl, foreign_options, report);
        // The default is parsed for the declared type, so this comes before a rule can turn a string into bytes.
        field.default = self.default(decl, field.ty, report);
        self.apply_bytes_rules(&decl.full_name, &mut field);
        self.warn_about_utf8_validation(decl, &field, report);
        field.redacted = self.redaction.applies_to(decl.proto, foreign_options);
        Some(field)
    }

    /// Returns the field without its kind, its default and the `bytes` rules, or the error for which it is left out.
    fn bare_field(&self, decl: &FieldDecl<'_>, oneof: Option<usize>) -> Result<Field, String> {
        let (ty, presence) = field_types::of(self.decls, decl, oneof)?;
        let Ok(number) = u32::try_from(decl.proto.number()) else {
            return Err(format!("the number of {} is negative", decl.full_name));
        };
        let mut field = Field::new(decl.proto.name(), number, ty, presence);
        if let Some(json_name) = &decl.proto.json_name {
            field.json_name.clone_from(json_name);
        }
        Ok(Field { docs: decl.locations.docs(&decl.path), deprecated: decl.proto.options().deprecated(), ..field })
    }

    /// Reads the option `riak.kind`, which says what the field means, such as a key or a quorum.
    fn kind(decl: &FieldDecl<'_>, foreign_options: &ForeignOptions<'_>, report: &mut Report) -> Kind {
        match annotations::read_kind(&decl.proto.options().unknown_fields, foreign_options) {
            Ok(kind) => kind.unwrap_or_default(),
            Err(error) => {
                let option_path = child(&decl.path, &[path::field::OPTIONS, step(option::KIND)]);
                report.error(&decl.locations.find(&option_path), format!("the kind of {}: {error}", decl.full_name));
                Kind::default()
            }
        }
    }

    /// Parses the option `default`, which a descriptor has as text.
    fn default(&self, decl: &FieldDecl<'_>, ty: Type, report: &mut Report) -> Option<Literal> {
        let text = decl.proto.default_value.as_deref()?;
        let enum_values: Vec<&str> = match ty {
            Type::Enum(id) => self.decls.enums[id.0].proto.value.iter().map(EnumValueDescriptorProto::name).collect(),
            _ => Vec::new(),
        };
        let parsed = default_value::parse(text, ty, &enum_values);
        if let Err(error) = &parsed {
            let option_path = child(&decl.path, &[path::field::DEFAULT]);
            report.error(&decl.locations.find(&option_path), format!("the default of {}: {error}", decl.full_name));
        }
        parsed.ok()
    }

    fn apply_bytes_rules(&mut self, full_name: &str, field: &mut Field) {
        if field.ty == Type::String && self.has_own_bytes_rule(full_name) {
            field.ty = Type::Bytes;
            if let Some(Literal::Text(text)) = &field.default {
                field.default = Some(Literal::Bytes(text.as_bytes().to_vec()));
            }
            field.is_text_in_bytes = true;
        }
        if field.ty == Type::Bytes
            && let Some((rule_index, &rust_type)) = options::best_match(&self.options.bytes, full_name)
        {
            field.bytes = rust_type;
            self.used_bytes_rules.insert(rule_index);
        }
    }

    /// Warns if the schema turns off `utf8_validation` for a Rust string. A file gets only one warning, because the feature
    /// is usually set for all of its fields. proto2 gets no warning, because its schemas cannot set the feature.
    fn warn_about_utf8_validation(&mut self, decl: &FieldDecl<'_>, field: &Field, report: &mut Report) {
        let file = &self.decls.files[decl.file.0];
        let has_strings = field.ty == Type::String || field.presence == Presence::Map { key: Type::String };
        let is_turned_off = !decl.features.utf8_strings && file.proto.syntax() == "editions";
        if file.emit && has_strings && is_turned_off && self.files_with_utf8_warning.insert(decl.file) {
            let text = "Rust strings have to be UTF-8 in spite of `utf8_validation = NONE`: name each field whose \
                        values may have other bytes in the setting `bytes`, and set VERIFY for the others and for map keys";
            // Without its path, the warning stays if the setting `only` removes this field, but not the file's others.
            report.warn(&SourceLocation { path: Vec::new(), ..decl.name_location() }, text);
        }
    }

    /// Reports whether a `bytes` rule names this field, and not only a message or package that contains the field.
    pub(super) fn has_own_bytes_rule(&self, full_name: &str) -> bool {
        self.options.bytes.iter().any(|(path, _)| without_dot(path) == full_name)
    }
}

/// Returns the index of the field with this name, for options that refer to a field by its name.
///
/// # Errors
///
/// Returns an error if the message has no such field.
pub(crate) fn field_named(message: &Message, name: &str) -> Result<usize, String> {
    let index = message.fields.iter().position(|field| field.name == name);
    index.ok_or_else(|| {
        let known_names = message.fields.iter().map(|field| field.name.as_str());
        format!("{} has no field \"{name}\"{}", message.full_name, did_you_mean(name, known_names))
    })
}
