//! Converts a JSON object to the entries of a map field.
//!
//! In the binary form, each entry is a nested message with the key as field 1 and the value as field 2. In JSON, each
//! key is a string, whatever its type. For `map<int32, bool> seen = 3`, the object `{"7": true}` becomes
//! `1a 04 08 07 10 01`.

use serde::de::{Error, MapAccess, Visitor as _, value::Error as ValueError};

use super::{NameSeed, Outcome, field::FieldSeed, null_error};
use crate::Excerpt;
use crate::json::write::key_text;
use crate::table::{BinaryBuilder, Cursor, Field, Type};

impl FieldSeed<'_, '_> {
    /// Appends the entries of this map field to the builder.
    pub(super) fn read_map<'de, A: MapAccess<'de>>(self, key_type: Type, mut object: A) -> Result<Outcome, A::Error> {
        let Self { field, builder } = self;
        let (key, value) = (&Field::new(1, "key", key_type), &Field::new(2, field.name, field.ty));
        let map_start = builder.bytes.len();
        loop {
            // The key is written as soon as `serde` passes it. So the entry has to be opened before it is known whether
            // there is another one, and is removed again if there is not.
            let entry_start = builder.bytes.len();
            let value_outcome = builder.delimited(field.number, |builder| {
                match object.next_key_seed(NameSeed(|text: &str| read_key(FieldSeed { field: key, builder }, text)))? {
                    Some(_) => object.next_value_seed(FieldSeed { field: value, builder }).map(Some),
                    None => Ok(None),
                }
            })?;
            match value_outcome {
                Some(Outcome::Written) => {}
                Some(Outcome::Null) => return Err(null_error(builder)),
                Some(Outcome::Skipped) => builder.bytes.truncate(entry_start),
                None => {
                    builder.bytes.truncate(entry_start);
                    return check_keys_are_unique(key_type, builder, map_start).map(|()| Outcome::Written);
                }
            }
        }
    }
}

/// Reads the key of an entry. Any field of an integer type accepts a string, but a `bool` does so only as a key.
#[inline]
fn read_key(key: FieldSeed<'_, '_>, text: &str) -> Result<Outcome, ValueError> {
    match (key.field.ty, text) {
        (Type::Bool, "true" | "false") => key.visit_bool(text == "true"),
        _ => key.visit_str(text),
    }
}

/// Fails if two of the entries after `map_start` have the same key. Keys are compared in their binary form, because
/// different strings can be the same key, such as `"1"` and `"1.0"`.
fn check_keys_are_unique<E: Error>(key_type: Type, builder: &BinaryBuilder<'_>, map_start: usize) -> Result<(), E> {
    let (mut entries, mut keys) = (Cursor { rest: &builder.bytes[map_start..] }, Vec::new());
    while let Ok(Some((_, entry))) = entries.field() {
        // `read_map` has written the key first, with a tag of one byte.
        keys.extend(Cursor { rest: &entry.bytes()[1..] }.value(key_type.wire_type()));
    }
    keys.sort_unstable();
    let Some(&[key, _]) = keys.array_windows().find(|[key, next]| key == next) else { return Ok(()) };
    if builder.is_in_secret {
        return Err(E::custom(builder.error_text("a secret key comes twice")));
    }
    let mut buffer = itoa::Buffer::new();
    let key = key_text::<ValueError>(&key_type, key, &mut buffer).map_err(E::custom)?;
    Err(E::custom(builder.error_text(&format!("the key {} comes twice", Excerpt(format_args!("{key:?}"))))))
}
