//! Adds the declarations of files to the table of names, and reports duplicates.

use std::collections::hash_map::Entry;

use super::{Collector, EnumInfo, ExtensionInfo, FieldInfo, MessageInfo, Symbol, SymbolKind, ValueType};
use crate::features::{Features, number};
use crate::lookup::{join, with_enclosing_names};
use crate::source::ast::{Enum, Field, File, Message, Name, Visibility};
use crate::source::feature_options::{EXPORT_ALL, EXPORT_STRICT, EXPORT_TOP_LEVEL, overridden};

impl<'g> Collector<'_, 'g> {
    /// Adds the names of a file.
    pub(super) fn declare(&mut self, file: &'g File) {
        let package = file.package();
        if let Some(name) = &file.package {
            self.package(name);
        }
        let features = file.features();
        for message in &file.messages {
            self.message(package, features, message);
        }
        for declared in &file.enums {
            self.enumeration(package, features, declared);
        }
        for extension in &file.extensions {
            self.extension(package, extension);
        }
        for service in &file.services {
            let full_name = self.insert(package, &service.name, SymbolKind::Service);
            for method in &service.methods {
                self.insert(&full_name, &method.name, SymbolKind::Method);
            }
        }
    }

    fn package(&mut self, name: &Name) {
        let taken = with_enclosing_names(&name.text)
            .find_map(|part| self.types.symbols.get(part).map(|symbol| (part, *symbol)));
        if let Some((part, symbol)) = taken {
            let message = format!(
                "`{part}` cannot be a package: it is {} in `{}`",
                symbol.kind.noun(),
                self.types.file_name(symbol.unit)
            );
            self.error(name.span.start, message);
        }
    }

    /// Adds a name, and returns the full name.
    fn insert(&mut self, scope: &str, name: &Name, kind: SymbolKind) -> String {
        self.insert_member(scope, scope, name, kind)
    }

    /// Adds a name that is declared in `outer`, and returns the full name. For the value of an enum, `outer` is the
    /// enum, and `scope` is the scope of the enum.
    fn insert_member(&mut self, outer: &str, scope: &str, name: &Name, kind: SymbolKind) -> String {
        let full_name = join(scope, &name.text);
        let symbol = Symbol { unit: self.unit, offset: name.span.start, kind };
        if let Some(units) = self.types.packages.get(&full_name) {
            let file = units.first().map_or("", |&unit| self.types.file_name(unit));
            let message = format!("`{full_name}` is already a package, in `{file}`: rename it");
            self.error(name.span.start, message);
        }
        // Duplicate members are follow-up errors if the message or enum is itself a duplicate.
        let outer = self.types.symbols.get(outer);
        let original_unit = outer.filter(|outer| outer.unit != self.unit && outer.kind.has_members());
        let original_unit = original_unit.map(|outer| outer.unit);
        match self.types.symbols.entry(full_name.clone()) {
            Entry::Vacant(free) => {
                free.insert(symbol);
            }
            Entry::Occupied(mut taken) => {
                let known = *taken.get();
                // Within a file, the order of the text decides which declaration is the duplicate.
                let (first, second) = if known.unit == self.unit && known.offset > symbol.offset {
                    taken.insert(symbol);
                    (symbol, known)
                } else {
                    (known, symbol)
                };
                if known.unit != self.unit {
                    self.types.duplicates.entry(full_name.clone()).or_default().push(symbol);
                }
                if original_unit != Some(known.unit) {
                    let message = self.duplicate_message(scope, &name.text, first, second.kind);
                    self.error(second.offset, message);
                }
            }
        }
        full_name
    }

    fn duplicate_message(&self, scope: &str, name: &str, first: Symbol, second: SymbolKind) -> String {
        let source = &self.types.graph.units[first.unit].source;
        let location = if first.unit == self.unit {
            format!("in line {}", source.line_and_column(first.offset).0)
        } else {
            format!("in `{}`", source.name)
        };
        let within = if scope.is_empty() { String::new() } else { format!(" of `{scope}`") };
        let noun = first.kind.noun();
        let run_hint = if first.unit == self.unit { "" } else { ", or generate the files in two runs" };
        let mut message = format!("the name `{name}`{within} is already {noun}, {location}: rename one{run_hint}");
        if second == SymbolKind::EnumValue && first.kind == SymbolKind::EnumValue {
            message.push_str(" (the names of enum values belong to the scope that contains the enum)");
        }
        message
    }

    fn message(&mut self, scope: &str, inherited: Features, message: &'g Message) {
        let features = inherited.overridden_by(&message.options);
        let id = self.types.messages.len();
        let kind = SymbolKind::Message(id);
        self.types.messages.push(MessageInfo {
            ast: message,
            full_name: join(scope, &message.name.text),
            features,
            is_local: self.is_local(scope, message.visibility),
            // Fields are added when all names are known, because their types are resolved then.
            fields: Vec::new(),
        });
        self.types.declared_at.insert((self.unit, message.name.span.start), kind);
        let full_name = self.insert(scope, &message.name, kind);
        for field in &message.fields {
            self.insert(&full_name, &field.name, SymbolKind::Field(id));
        }
        for oneof in &message.oneofs {
            self.insert(&full_name, &oneof.name, SymbolKind::Oneof);
        }
        for nested in &message.messages {
            self.message(&full_name, features, nested);
        }
        for nested in &message.enums {
            self.enumeration(&full_name, features, nested);
        }
        for extension in &message.extensions {
            self.extension(&full_name, extension);
        }
    }

    /// Reports whether a type can only be used in the file that declares it.
    fn is_local(&self, scope: &str, visibility: Option<Visibility>) -> bool {
        let Some(file) = self.types.graph.units[self.unit].file() else { return false };
        if visibility.is_some() || file.syntax.year() < 2024 {
            return visibility == Some(Visibility::Local);
        }
        let mut overridden = overridden(&file.options).into_iter();
        let own = overridden.find(|(feature, _)| *feature == number::DEFAULT_SYMBOL_VISIBILITY);
        let preset = if file.syntax.year() < 2026 { EXPORT_TOP_LEVEL } else { EXPORT_STRICT };
        match own.map_or(preset, |(_, value)| value) {
            EXPORT_ALL => false,
            EXPORT_TOP_LEVEL => scope != file.package(),
            _ => true,
        }
    }

    fn enumeration(&mut self, scope: &str, inherited: Features, declared: &'g Enum) {
        let kind = SymbolKind::Enum(self.types.enums.len());
        self.types.enums.push(EnumInfo {
            ast: declared,
            full_name: join(scope, &declared.name.text),
            closed: inherited.overridden_by(&declared.options).closed_enums,
            is_local: self.is_local(scope, declared.visibility),
        });
        self.types.declared_at.insert((self.unit, declared.name.span.start), kind);
        let full_name = self.insert(scope, &declared.name, kind);
        for value in &declared.values {
            let scope = if self.is_riaks_duplicate(&full_name, &value.name) { &full_name } else { scope };
            self.insert_member(&full_name, scope, &value.name, SymbolKind::EnumValue);
        }
    }

    /// Reports whether this is the one enum value in `OpenRiak` 3.4.1 that has the name of a field. Erlang's compiler
    /// accepts that, so this value is declared in its enum, and not beside it as protobuf requires.
    fn is_riaks_duplicate(&self, enum_name: &str, value: &Name) -> bool {
        enum_name == "RpbBucketProps.SyncOnWrite"
            && value.text == "backend"
            && matches!(self.types.kind_of("RpbBucketProps.backend"), Some(SymbolKind::Field(_)))
    }

    fn extension(&mut self, scope: &str, extension: &'g Field) {
        let kind = SymbolKind::Extension(self.types.extensions.len());
        let name = &extension.name.text;
        self.types.extensions.push(ExtensionInfo {
            full_name: join(scope, name),
            unit: self.unit,
            extendee: None,
            field: FieldInfo::singular(name, extension.number.value, ValueType::Unknown, self.syntax.features()),
        });
        self.types.declared_at.insert((self.unit, extension.span.start), kind);
        self.insert(scope, &extension.name, kind);
    }
}
