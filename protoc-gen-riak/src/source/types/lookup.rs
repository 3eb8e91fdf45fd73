//! Looks up names, and explains names that cannot be resolved.

use riak_codegen::suggest::nearest;

use super::{BuiltinTypes, Symbol, SymbolKind, Types};
use crate::lookup::{last_part, look_up};
use crate::source::ast::{SCALARS, scalar};

/// The scalar types, each with the names that other languages have for them.
const FOREIGN_TYPE_NAMES: &[(&str, &[&str])] = &[
    ("int32", &["int", "integer", "short", "i32", "int8", "int16"]),
    ("int64", &["long", "i64"]),
    ("uint32", &["uint", "u32", "uint8"]),
    ("uint64", &["ulong", "u64"]),
    ("bool", &["boolean"]),
    ("bytes", &["byte", "blob"]),
    ("string", &["str", "text", "char"]),
    ("float", &["f32"]),
    ("double", &["f64", "float64", "number"]),
];

/// The result of looking up a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Lookup {
    Found(SymbolKind),
    /// The name is declared in this unit, which is not imported.
    NotImported(usize),
    NotFound,
}

impl Types<'_> {
    /// Returns the kind of declaration with a full name, in any file.
    pub(crate) fn kind_of(&self, full_name: &str) -> Option<SymbolKind> {
        self.symbols.get(full_name).map(|symbol| symbol.kind)
    }

    /// Returns the name of a unit in import statements.
    pub(super) fn file_name(&self, unit: usize) -> &str {
        &self.graph.units[unit].source.name
    }

    /// Returns the full name of a message, an enum or an extension.
    pub(crate) fn full_name(&self, kind: SymbolKind) -> &str {
        match kind {
            SymbolKind::Message(id) => &self.messages[id].full_name,
            SymbolKind::Enum(id) => &self.enums[id].full_name,
            SymbolKind::Extension(id) => &self.extensions[id].full_name,
            _ => "",
        }
    }

    /// If a type is local to another file, returns that file.
    pub(super) fn hidden_in(&self, unit: usize, kind: SymbolKind) -> Option<&str> {
        let (full_name, is_local) = match kind {
            SymbolKind::Message(id) => (&self.messages[id].full_name, self.messages[id].is_local),
            SymbolKind::Enum(id) => (&self.enums[id].full_name, self.enums[id].is_local),
            _ => return None,
        };
        let declaring_unit = self.symbols.get(full_name)?.unit;
        (is_local && declaring_unit != unit).then(|| self.file_name(declaring_unit))
    }

    /// If a unit imports only the options of the file that declares a type, returns that file.
    pub(super) fn imported_for_options(&self, unit: usize, kind: SymbolKind) -> Option<&str> {
        let declaring_unit = self.symbols.get(self.full_name(kind))?.unit;
        self.option_only_units[unit].contains(&declaring_unit).then(|| self.file_name(declaring_unit))
    }

    fn visible_symbol(&self, unit: usize, full_name: &str) -> Option<Symbol> {
        let first = self.symbols.get(full_name)?;
        let is_visible = |symbol: &&Symbol| self.visible_units[unit].contains(&symbol.unit);
        let duplicate = || self.duplicates.get(full_name)?.iter().find(is_visible);
        Some(first).filter(is_visible).or_else(duplicate).copied()
    }

    fn is_package(&self, unit: usize, name: &str) -> bool {
        // Iterates over the smaller set: thousands of files may share a package prefix, or be imported by one file.
        let visible = &self.visible_units[unit];
        self.packages.get(name).is_some_and(|units| {
            if units.len() < visible.len() {
                units.iter().any(|declaring_unit| visible.contains(declaring_unit))
            } else {
                visible.iter().any(|declaring_unit| units.contains(declaring_unit))
            }
        })
    }

    /// Looks up the name of a type as it is written in a scope.
    pub(crate) fn lookup_type(&self, unit: usize, scope: &str, name: &str) -> Lookup {
        self.lookup(unit, scope, name, SymbolKind::is_type)
    }

    /// Looks up the name of a type in all files of the run, whether or not the file that uses the name imports them.
    pub(crate) fn lookup_in_all_files(&self, scope: &str, name: &str) -> Lookup {
        let symbol = |full_name: &str| self.kind_of(full_name).filter(|kind| kind.is_type());
        let has_members = |full_name: &str, kind: Option<_>| kind.is_some() || self.packages.contains_key(full_name);
        look_up(scope, name, symbol, has_members, |_| true).map_or(Lookup::NotFound, Lookup::Found)
    }

    /// Looks up a name of any kind as it is written in a scope. The innermost declaration is used, even if it has the
    /// wrong kind. This applies to extensions, extended messages and the types of methods.
    pub(crate) fn lookup_any(&self, unit: usize, scope: &str, name: &str) -> Lookup {
        self.lookup(unit, scope, name, |_| true)
    }

    fn lookup(&self, unit: usize, scope: &str, name: &str, is_match: fn(SymbolKind) -> bool) -> Lookup {
        let has_members = |full_name: &str, symbol: Option<Symbol>| match symbol {
            Some(symbol) => symbol.kind.has_members(),
            None => self.is_package(unit, full_name),
        };
        let symbol = |full_name: &str| self.visible_symbol(unit, full_name);
        let found = look_up(scope, name, symbol, has_members, |symbol| is_match(symbol.kind));
        match found {
            Ok(symbol) => Lookup::Found(symbol.kind),
            Err(tried_names) => match tried_names.iter().find_map(|name| self.symbols.get(name)) {
                // The name is visible, but is not a type.
                Some(symbol) if self.visible_units[unit].contains(&symbol.unit) => Lookup::Found(symbol.kind),
                Some(symbol) => Lookup::NotImported(symbol.unit),
                None => Lookup::NotFound,
            },
        }
    }

    /// Returns the name by which a type or an extension can be used in a scope. It has a leading dot if the first part
    /// of the full name refers to another declaration there.
    pub(crate) fn name_in_scope(&self, unit: usize, scope: &str, full_name: &str) -> String {
        let kind = self.kind_of(full_name);
        let is_found = |name: &&str| {
            let found = match kind {
                Some(kind) if kind.is_type() => self.lookup_type(unit, scope, name),
                _ => self.lookup_any(unit, scope, name),
            };
            matches!(found, Lookup::Found(found) if Some(found) == kind)
        };
        [last_part(full_name), full_name]
            .into_iter()
            .find(is_found)
            .map_or_else(|| format!(".{full_name}"), str::to_owned)
    }

    /// Returns the error for a name that does not refer to what `expected` describes. Returns `None` if the error may
    /// follow from an error in another file.
    pub(crate) fn lookup_error(
        &self,
        unit: usize,
        scope: &str,
        name: &str,
        found: Lookup,
        expected: &str,
    ) -> Option<String> {
        match found {
            Lookup::Found(kind) => {
                let noun = kind.noun();
                let mut message = format!("`{name}` is {noun}, where {expected} is needed");
                if !kind.is_type()
                    && let Lookup::Found(hidden) = self.lookup_type(unit, scope, name)
                    && hidden.is_type()
                {
                    let full_name = self.full_name(hidden);
                    message = format!("{message}: write `.{full_name}` for the type");
                }
                Some(message)
            }
            _ if self.may_be_unparsed(unit, name) => None,
            Lookup::NotImported(declaring_unit) => Some(not_imported(name, self.file_name(declaring_unit))),
            Lookup::NotFound if scalar(name).is_some() => {
                Some(format!("`{name}` is a scalar, where {expected} is needed: wrap it in one"))
            }
            Lookup::NotFound => Some(self.unknown_name_error(unit, scope, name)),
        }
    }

    /// Returns the error for a name that refers to no declaration in this scope.
    fn unknown_name_error(&self, unit: usize, scope: &str, name: &str) -> String {
        let builtin = self.builtin_index.get_or_init(|| BuiltinTypes::new(self.builtin)).find(name);
        match (self.suggestions.search(|| self.nearest_type(unit, scope, name)), builtin) {
            _ if self.visible_symbol(unit, name).is_some_and(|symbol| symbol.kind.is_type()) => format!(
                "`{name}` is looked up in an inner `{}`, which has no such type: write `.{name}`",
                name.split('.').next().unwrap_or(name)
            ),
            (_, Some((file, full_name))) if full_name == name.trim_start_matches('.') => not_imported(name, file),
            (Some(similar), _) => format!("there is no type `{name}`: did you mean `{similar}`?"),
            (None, Some((file, full_name))) => {
                format!("there is no type `{name}`: did you mean `{full_name}`? Then add `import \"{file}\";` as well")
            }
            (None, None) => {
                format!("there is no type `{name}`: declare it, or import the file that declares it")
            }
        }
    }

    /// Returns the type that was probably meant by a misspelt name, as it has to be written in this scope.
    fn nearest_type(&self, unit: usize, scope: &str, name: &str) -> Option<String> {
        let messages = self.messages.iter().filter(|message| !message.ast.is_map_entry);
        let names =
            messages.map(|message| &message.full_name).chain(self.enums.iter().map(|declared| &declared.full_name));
        let mut known: Vec<&str> =
            names.map(String::as_str).filter(|full_name| self.visible_symbol(unit, full_name).is_some()).collect();
        known.sort_unstable();
        let is_foreign_name = |names: &[&str]| names.iter().any(|foreign| name.eq_ignore_ascii_case(foreign));
        let scalar = FOREIGN_TYPE_NAMES.iter().find(|(_, names)| is_foreign_name(names)).map(|(scalar, _)| *scalar);
        // `FOREIGN_TYPE_NAMES` is used before the most similar scalar type, because `float64` means `double`, but is
        // more similar to `float`.
        let best_match = nearest(last_part(name), known.iter().map(|full_name| last_part(full_name)))
            .or(scalar)
            .or_else(|| nearest(name, SCALARS.map(|(name, _)| name)))?;
        let Some(full_name) = known.into_iter().find(|full_name| last_part(full_name) == best_match) else {
            return Some(best_match.to_owned());
        };
        Some(self.name_in_scope(unit, scope, full_name))
    }
}

fn not_imported(name: &str, file: &str) -> String {
    format!("`{name}` is declared in `{file}`, which this file does not import: add `import \"{file}\";`")
}
