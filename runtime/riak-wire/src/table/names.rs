//! The names of fields and enum values in JSON and in the text format.
//!
//! Each function for fields goes in one direction. Writers call [`Table::unique_json_name`] and
//! [`Table::unique_text_name`], from field to name. Readers call [`Table::field_by_json_name`] and
//! [`Table::field_by_text_name`], from name to field.
//!
//! Several fields of a message can have the same name. Readers then find the first of them, so the others are written
//! with another name, or else with their numbers:
//!
//! | format | fields in the schema | written as | because |
//! |--|--|--|--|
//! | JSON | `line1 = 1`, `line_1 = 2` | `line1`, `line_1` | both have the JSON name `line1` |
//! | JSON | `line_1 = 1`, `line1 = 2` | `line1`, `2` | the second field has no other name |
//! | text | `weight = 1`, `size = 2` | `Weight`, `size` | `weight` is a group, whose message is `Weight` |
//! | text | `weight = 1`, `Weight = 2` | `weight`, `Weight` | names of fields precede those of messages |
//!
//! The *slot* of a field is its index in the table. The members of a oneof share a slot, and extensions have slots after
//! the end of the table. In an *ambiguous* table, several fields may have the same name, in JSON or in the schema: the
//! generator and the derive find this out, and `ambiguity` for the oneofs of derived messages.
//!
//! Invariant: a reader finds each field by the name with which it is written.

use std::borrow::Cow;

use super::{EnumTable, Field, Table, Type};

#[derive(Clone, Copy)]
enum Format {
    Json,
    /// JSON that is written with the names in the schema. It is read as `Json` is, with both names.
    JsonWithSchemaNames,
    Text,
}

impl Table {
    /// Returns the name with which a field is written in JSON.
    #[cold]
    pub(crate) fn unique_json_name(&self, slot: usize, field: &Field, prefers_schema_name: bool) -> Cow<'static, str> {
        self.unique_name(slot, field, if prefers_schema_name { Format::JsonWithSchemaNames } else { Format::Json })
    }

    /// Returns the name with which a field is written in the text format.
    pub(crate) fn unique_text_name(&self, slot: usize, field: &Field) -> Cow<'static, str> {
        self.unique_name(slot, field, Format::Text)
    }

    /// Finds a field by its name in JSON, and returns its slot as well.
    pub(super) fn field_by_json_name(&self, name: &str) -> Option<(usize, &'static Field)> {
        self.field_by_name_or_number(name, Format::Json)
    }

    /// Finds a field by its name in the text format, and returns its slot as well.
    pub(crate) fn field_by_text_name(&self, name: &str) -> Option<(usize, &'static Field)> {
        self.field_by_name_or_number(name, Format::Text)
    }

    /// Returns the name with which a field is written: the first of its names by which readers find this field, or
    /// else its number.
    fn unique_name(&self, slot: usize, field: &Field, format: Format) -> Cow<'static, str> {
        let is_extension = !self.has_slot(slot);
        if is_extension {
            return format!("[{}]", field.name).into();
        }
        let finds_field = |name: &str| {
            let first = self.first_field_with_name(name, format);
            first.is_some_and(|(_, first)| first.number == field.number)
        };
        // Older implementations read only the name of a group's message, if the message is declared beside the field.
        if let (Format::Text, Some((scope, message))) = (format, field.group_message())
            && scope == self.name
            && finds_field(message)
        {
            return message.into();
        }
        let names = match format {
            Format::Json => [field.json, field.name],
            Format::JsonWithSchemaNames => [field.name, field.json],
            Format::Text => [field.name; 2],
        };
        // If all names are different, the preferred name needs no search.
        if !self.is_ambiguous {
            return names[0].into();
        }
        if let Some(name) = names.into_iter().find(|name| finds_field(name)) {
            return name.into();
        }
        // Another field may have this number as its name. Zeros in front make a name that no field has.
        let mut number = field.number.to_string();
        while self.first_field_with_name(&number, format).is_some() {
            number.insert(0, '0');
        }
        number.into()
    }

    /// Finds the first field with this name, or else the field that is written with this number.
    fn field_by_name_or_number(&self, name: &str, format: Format) -> Option<(usize, &'static Field)> {
        self.first_field_with_name(name, format).or_else(|| {
            let (slot, field) = self.by_number(name.parse().ok()?)?;
            (self.unique_name(slot, field, format) == name).then_some((slot, field))
        })
    }

    /// Finds the first field with this name. In JSON, names in JSON precede those in the schema. In the text format,
    /// names in the schema precede those of groups' messages.
    #[inline]
    fn first_field_with_name(&self, name: &str, format: Format) -> Option<(usize, &'static Field)> {
        let by_schema_name = || self.first_field(|field| field.name == name);
        match format {
            Format::Json | Format::JsonWithSchemaNames => {
                self.first_field(|field| field.json == name).or_else(by_schema_name)
            }
            Format::Text => by_schema_name().or_else(|| {
                self.first_field(|field| field.group_message().is_some_and(|(_, message)| message == name))
            }),
        }
    }

    fn first_field(&self, is_wanted: impl Fn(&Field) -> bool) -> Option<(usize, &'static Field)> {
        self.fields.iter().enumerate().chain(self.oneof_members()).find(|(_, field)| is_wanted(field))
    }
}

impl Field {
    /// Returns the scope and the name of a group's message, if its name is that of the field with capitals:
    /// `("shop.Parcel", "Weight")` for the field `weight` with the message `shop.Parcel.Weight`.
    fn group_message(&self) -> Option<(&'static str, &'static str)> {
        let Type::Group(table) = self.ty else { return None };
        let (scope, name) = table().name.rsplit_once('.').unwrap_or(("", table().name));
        name.eq_ignore_ascii_case(self.name).then_some((scope, name))
    }
}

impl EnumTable {
    /// Finds a value by its number. Its name is empty if a value before it has the same name.
    pub(super) fn entry(&self, number: i32) -> Option<&'static (&'static str, i32)> {
        self.values.iter().find(|(_, known)| *known == number)
    }

    /// Returns the name with which a value is written. `None` if it is written as a number, because it is unknown or a
    /// value before it has the same name.
    pub(crate) fn name_of(&self, number: i32) -> Option<&'static str> {
        self.entry(number).map(|(name, _)| *name).filter(|name| !name.is_empty())
    }

    /// Returns the number of the value with this name.
    pub(crate) fn number_of(&self, name: &str) -> Option<i32> {
        let found = self.values.iter().find(|(known, _)| *known == name);
        found.filter(|_| !name.is_empty()).map(|(_, number)| *number)
    }
}

#[cfg(test)]
mod tests {
    use riak_codegen::emit::have_common_name;
    use riak_codegen::ident::json_name;
    use riak_codegen::model;

    use super::*;
    use crate::table::{TypeRegistry, Types};
    use crate::test_rng::{Rng, RngExt};

    const NAMES: [&str; 12] = ["a", "b", "weight", "a_b", "aB", "Weight", "a_1", "a1", "1", "2", "02", "7"];

    /// A group whose message is declared in `shop.Parcel`.
    const GROUP: Type = Type::Group(|| &const { Table::new("shop.Parcel.Weight", &Types::NONE, &[]) });

    /// Makes a value `'static`, as tables need. It stays reachable, so that memory checkers report no leak.
    fn keep<T: Sync>(value: T) -> &'static T {
        static KEPT: std::sync::Mutex<Vec<&dyn Sync>> = std::sync::Mutex::new(Vec::new());
        let value = Box::leak(Box::new(value));
        KEPT.lock().unwrap().push(value);
        value
    }

    /// Creates a table of up to eight fields, some of them in oneofs, with the builders that generated or derived code
    /// calls.
    fn random_table(rng: &mut Rng, is_derived: bool) -> Table {
        let mut lists = [const { Vec::new() }; 3];
        for number in 1..=1 + u32::try_from(rng.usize(..8)).unwrap() {
            let name = rng.one_of(&NAMES);
            let json = if is_derived || rng.bool() { keep(json_name(name)).as_str() } else { rng.one_of(&NAMES) };
            let ty = if rng.usize(..4) == 0 { GROUP } else { Type::Int32 };
            lists[rng.usize(..3)].push(Field::new(number, name, ty).json(json));
        }
        let [fields, first, second] = lists.map(|fields| keep(fields).as_slice());
        let oneofs = keep(vec![first, second]);
        let table = Table::new("shop.Parcel", &Types::NONE, fields);
        let names = |fields: &[Field]| {
            let in_model = |field: &Field| model::Field {
                json_name: field.json.to_owned(),
                ..model::Field::new(field.name, field.number, model::Type::Int32, model::Presence::Explicit)
            };
            have_common_name(&fields.iter().map(in_model).collect::<Vec<_>>())
        };
        let (table, is_ambiguous) = if is_derived {
            // The derive sees the fields of the struct alone.
            (table.separate_oneofs(oneofs), names(fields))
        } else {
            (table.oneofs(oneofs), names(&[fields, first, second].concat()))
        };
        if is_ambiguous { table.ambiguous() } else { table }
    }

    /// The examples of JSON at the top of this file.
    #[test]
    fn the_first_field_with_a_name_keeps_it() {
        for (names, expected) in [(["line1", "line_1"], ["line1", "line_1"]), (["line_1", "line1"], ["line1", "2"])] {
            let [first, second] = names.map(|name| Field::new(1, name, Type::Int32).json("line1"));
            let fields = keep(vec![first, Field { number: 2, ..second }]);
            let table = Table::new("", &Types::NONE, fields).ambiguous();
            let written = [0, 1].map(|slot| table.unique_json_name(slot, &table.fields[slot], false));
            assert_eq!(written, expected, "{names:?}");
        }
    }

    /// The examples of the text format at the top of this file.
    #[test]
    fn a_group_has_the_name_of_its_message_unless_a_field_has_it() {
        for (other, expected) in [("size", ["Weight", "size"]), ("Weight", ["weight", "Weight"])] {
            let fields = keep(vec![Field::new(1, "weight", GROUP), Field::new(2, other, Type::Int32)]);
            let table = Table::new("shop.Parcel", &Types::NONE, fields);
            let written = [0, 1].map(|slot| table.unique_text_name(slot, &table.fields[slot]));
            assert_eq!(written, expected, "{other}");
        }
    }

    #[test]
    fn fields_of_random_tables_are_found_by_their_names() {
        let (mut rng, mut ambiguous) = (Rng::with_seed(80), 0);
        let registry = TypeRegistry { own: &Types::NONE, added: &[] };
        for round in 0..5_000 {
            let table = random_table(&mut rng, round % 2 == 0);
            ambiguous += usize::from(table.is_ambiguous);
            let all = table.fields.iter().enumerate().chain(table.oneof_members());
            for (slot, field) in all {
                let number = |found: Option<(usize, &Field)>| found.map(|(_, field)| field.number);
                for prefers_schema_name in [false, true] {
                    let name = table.unique_json_name(slot, field, prefers_schema_name);
                    for next in 0..=table.fields.len() {
                        let found = registry.by_json_name(&table, &name, next);
                        assert_eq!(number(found), Some(field.number), "{name:?} in {table:?}");
                    }
                }
                let name = table.unique_text_name(slot, field);
                let found = table.field_by_text_name(&name);
                assert_eq!(number(found), Some(field.number), "{name:?} in {table:?}");
            }
        }
        assert!((1_500..3_500).contains(&ambiguous), "{ambiguous} tables are ambiguous");
    }
}
