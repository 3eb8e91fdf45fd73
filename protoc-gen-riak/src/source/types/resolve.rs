//! Resolves the type names in fields, extensions and methods, and reports unknown names.

use std::collections::HashMap;

use super::{Collector, FieldInfo, Lookup, MissingType, SymbolKind, ValueType};
use crate::features::{Features, FieldPresence};
use crate::lookup::join;
use crate::source::ast::{Field, FieldType, File, Label, Message, Name, built_in_option};

impl<'g> Collector<'_, 'g> {
    /// Resolves the type names in a file.
    pub(super) fn resolve(&mut self, file: &'g File) {
        let package = file.package();
        for extension in &file.extensions {
            self.resolve_extension(package, file.features(), extension);
        }
        for message in &file.messages {
            self.resolve_message(package, message);
        }
        for service in &file.services {
            let scope = join(package, &service.name.text);
            for name in service.methods.iter().flat_map(|method| [&method.input, &method.output]) {
                self.resolve_message_name(&scope, name);
            }
        }
        self.report_missing_types();
    }

    fn resolve_message(&mut self, scope: &str, message: &'g Message) {
        let full_name = join(scope, &message.name.text);
        let Some(SymbolKind::Message(id)) = self.types.declared_at(self.unit, message.name.span.start) else {
            return;
        };
        if message.is_map_entry {
            return;
        }
        let features = self.types.messages[id].features;
        let fields = message.fields.iter().map(|field| {
            let oneof = field.oneof.and_then(|oneof| message.oneofs.get(oneof));
            let features = oneof.map_or(features, |oneof| features.overridden_by(&oneof.options));
            self.field(&full_name, features, field)
        });
        self.types.messages[id].fields = fields.collect();
        for extension in &message.extensions {
            self.resolve_extension(&full_name, features, extension);
        }
        for nested in &message.messages {
            self.resolve_message(&full_name, nested);
        }
    }

    fn resolve_extension(&mut self, scope: &str, features: Features, extension: &'g Field) {
        // Extensions do not inherit implicit presence.
        let features = Features { presence: FieldPresence::Explicit, ..features };
        let field = self.field(scope, features, extension);
        let extendee = extension.extendee.as_ref().and_then(|name| self.resolve_message_name(scope, name));
        if let Some(SymbolKind::Extension(id)) = self.types.declared_at(self.unit, extension.span.start) {
            let info = &mut self.types.extensions[id];
            info.extendee = extendee;
            info.field = field;
        }
    }

    /// Resolves the name of a message in an `extend` block or a method.
    fn resolve_message_name(&mut self, scope: &str, name: &Name) -> Option<usize> {
        match self.types.lookup_any(self.unit, scope, &name.text) {
            Lookup::Found(found @ SymbolKind::Message(id)) => {
                self.check_visible(name, found);
                Some(id)
            }
            found => {
                self.report_lookup(scope, name, found, "a message");
                None
            }
        }
    }

    /// Resolves a field. `inherited` has the features of the enclosing declaration.
    fn field(&mut self, scope: &str, inherited: Features, field: &'g Field) -> FieldInfo<'g> {
        let features = inherited.overridden_by(&field.options);
        let ty = match &field.ty {
            // The message is declared next to the field, so other visible messages with this name do not matter.
            FieldType::Group(name) => match self.types.kind_of(&join(scope, &name.text)) {
                Some(SymbolKind::Message(id)) => ValueType::Group(id),
                _ => ValueType::Unknown,
            },
            FieldType::Map(types, _) => {
                let [key, value] = [&types.0, &types.1].map(|ty| self.value_type(scope, ty));
                match self.types.declared_at(self.unit, field.name.span.start) {
                    Some(SymbolKind::Message(entry)) if field.extendee.is_none() => {
                        let features = Features { delimited: false, ..features };
                        let part = |name, number, ty| FieldInfo::singular(name, number, ty, features);
                        self.types.messages[entry].fields = vec![part("key", 1, key), part("value", 2, value)];
                        ValueType::Message(entry)
                    }
                    _ => ValueType::Unknown,
                }
            }
            plain => match self.value_type(scope, plain) {
                ValueType::Message(id) if features.delimited => ValueType::Group(id),
                ty => ty,
            },
        };
        let label = match (&field.ty, field.label) {
            (FieldType::Map(..), _) => Label::Repeated,
            (_, label) => label.map_or(Label::Optional, |(label, _)| label),
        };
        let single = FieldInfo::singular(&field.name.text, field.number.value, ty, features);
        let info = FieldInfo { label, ast: Some(field), ..single };
        let declared = built_in_option(&field.options, "packed").map(|option| option.value.is_word("true"));
        FieldInfo { packed: info.can_pack() && declared.unwrap_or(features.packed), ..info }
    }

    fn value_type(&mut self, scope: &str, declared: &FieldType) -> ValueType {
        let name = match declared {
            FieldType::Scalar(scalar) => return ValueType::Scalar(*scalar),
            FieldType::Named(name) => name,
            // The grammar does not allow a group or a map inside another type.
            FieldType::Group(_) | FieldType::Map(..) => return ValueType::Unknown,
        };
        let (found, ty) = match self.types.lookup_type(self.unit, scope, &name.text) {
            Lookup::Found(SymbolKind::Message(id)) if self.types.messages[id].ast.is_map_entry => {
                let message = format!("`{}` is a map entry, which cannot be the type of another field", name.text);
                self.error(name.span.start, message);
                return ValueType::Unknown;
            }
            Lookup::Found(found @ SymbolKind::Message(id)) => (found, ValueType::Message(id)),
            Lookup::Found(found @ SymbolKind::Enum(id)) => (found, ValueType::Enum(id)),
            found => {
                self.report_lookup(scope, name, found, "a type");
                return ValueType::Unknown;
            }
        };
        self.check_visible(name, found);
        ty
    }

    /// Reports a type that is local to another file, or that is declared in a file from which only options are
    /// imported.
    fn check_visible(&mut self, name: &Name, found: SymbolKind) {
        if let Some(file) = self.types.imported_for_options(self.unit, found) {
            let message = format!(
                "`{}` is declared in `{file}`, of which this file imports only the options: write `import` and not \
                 `import option`",
                name.text
            );
            self.error(name.span.start, message);
        }
        if let Some(file) = self.types.hidden_in(self.unit, found) {
            let message = format!(
                "`{}` is local to `{file}`: write `export` before its declaration there to use it in other files",
                name.text
            );
            self.error(name.span.start, message);
        }
    }

    /// Reports a name that does not refer to what `expected` describes, or records it if the type is missing.
    fn report_lookup(&mut self, scope: &str, name: &Name, found: Lookup, expected: &'static str) {
        if !matches!(found, Lookup::Found(_)) {
            self.missing_types.push(MissingType { name: name.clone(), scope: scope.to_owned(), found, expected });
        } else if let Some(reason) = self.types.lookup_error(self.unit, scope, &name.text, found, expected) {
            self.error(name.span.start, reason);
        }
    }

    /// Reports each missing type of the file once, at its first use.
    fn report_missing_types(&mut self) {
        let mut uses = std::mem::take(&mut self.missing_types);
        uses.sort_by_key(|missing| missing.name.span.start);
        let mut counts: HashMap<(&str, Lookup), usize> = HashMap::new();
        for missing in &uses {
            *counts.entry((&missing.name.text, missing.found)).or_default() += 1;
        }
        for MissingType { name, scope, found, expected } in &uses {
            let Some(count) = counts.remove(&(name.text.as_str(), *found)) else { continue };
            let Some(reason) = self.types.lookup_error(self.unit, scope, &name.text, *found, expected) else {
                continue;
            };
            let reason = if count > 1 { format!("{reason} (used {count} times in this file)") } else { reason };
            self.error(name.span.start, reason);
        }
    }
}
