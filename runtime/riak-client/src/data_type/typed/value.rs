//! [`MapValue`]: Rust types as fields of a map.
//!
//! Invariant: stored values in another notation, such as the number `007`, are compared by value and removed by their
//! stored bytes, so an edit neither rewrites nor misses them.

use std::any::type_name;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt;
use std::hash::{BuildHasher, Hash};
use std::str::FromStr;

use riak_runtime::Blob;

use super::{Counter, MapChanges, changes};
use crate::RiakTerm;
use crate::data_type::MapFields;
use crate::riak_dt::map_field::MapFieldType;
use crate::riak_dt::map_update::FlagOp;
use crate::riak_dt::{CounterOp, MapEntry, MapUpdate, SetOp};
use crate::typed::{TermKind, ValueFault, unparsable};

/// A type that a field of a map can have.
///
/// | Rust | field |
/// |--|--|
/// | [`Counter`] | counter |
/// | `bool` | flag |
/// | text, bytes, numbers, types with [`#[derive(RiakTerm)]`](macro@crate::RiakTerm) | register |
/// | `BTreeSet`, `HashSet` of types that can be terms | set |
/// | a struct with [`#[derive(RiakMap)]`](macro@crate::RiakMap) | map |
/// | `BTreeMap`, `HashMap` from terms to any of these | map whose fields are named by the keys |
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a field of a Riak map",
    label = "no field of a Riak map",
    note = "a struct of its own is a map in the map: write `#[derive(Default, riak_client::RiakMap)]` before it",
    note = "an enum, or a struct with one text or number, is a register: write `#[derive(riak_client::RiakTerm)]` before it, and for a float also `#[riak(text)]`",
    note = "what is counted is a `Counter`; what has elements is a `BTreeSet` or `HashSet` of `String`s, `Blob`s or integers"
)]
pub trait MapValue: Sized {
    /// The type of the field in Riak.
    const TYPE: MapFieldType;

    /// Whether a field that a map lacks may read as the type's `Default`: see [`RiakTerm::DEFAULT_IS_NOTHING`].
    const DEFAULT_IS_NOTHING: bool = false;

    /// Whether the type stores integers in registers, where one of two concurrent increments is lost. A member of such a
    /// type needs `#[riak(last_write_wins)]`. False for a derived struct, because its derive has checked its members.
    const HAS_INTEGER_REGISTERS: bool = false;

    /// Reads a stored field.
    ///
    /// # Errors
    ///
    /// Fails if the field has a value that this type cannot hold.
    fn read(stored: &MapEntry) -> Result<Self, ValueFault>;

    /// Returns `update` with the operation that changes the stored field to `self`; `None` if the field has not
    /// changed. Without a `stored` field, the operation creates it.
    fn change(&self, stored: Option<&MapEntry>, update: MapUpdate) -> Option<MapUpdate>;
}

impl MapValue for Counter {
    const TYPE: MapFieldType = MapFieldType::Counter;
    const DEFAULT_IS_NOTHING: bool = true;

    fn read(stored: &MapEntry) -> Result<Self, ValueFault> {
        Ok(stored.counter_value.unwrap_or(0).into())
    }

    fn change(&self, stored: Option<&MapEntry>, update: MapUpdate) -> Option<MapUpdate> {
        let increment = self.increments_since(stored.and_then(|stored| stored.counter_value).unwrap_or(0));
        let op = CounterOp { increment: Some(increment), ..CounterOp::default() };
        (increment != 0 || stored.is_none()).then(|| MapUpdate { counter_op: Some(op), ..update })
    }
}

/// A register, or for `bool` a flag.
impl<T: RiakTerm> MapValue for T {
    const TYPE: MapFieldType = T::FIELD;
    const DEFAULT_IS_NOTHING: bool = T::DEFAULT_IS_NOTHING;
    const HAS_INTEGER_REGISTERS: bool = matches!(T::KIND, TermKind::Integer);

    fn read(stored: &MapEntry) -> Result<Self, ValueFault> {
        match T::FIELD {
            MapFieldType::Flag => T::from_term(&stored.flag_value.unwrap_or(false).to_term()),
            _ => T::from_term(&register_bytes(stored)),
        }
    }

    fn change(&self, stored: Option<&MapEntry>, update: MapUpdate) -> Option<MapUpdate> {
        let value = self.to_term();
        let current = stored.and_then(|stored| Self::read(stored).ok()).map(|current| current.to_term());
        (current.as_ref() != Some(&value)).then(|| match T::FIELD {
            MapFieldType::Flag => {
                let op = if value == true.to_term() { FlagOp::Enable } else { FlagOp::Disable };
                MapUpdate { flag_op: Some(op), ..update }
            }
            _ => MapUpdate { register_op: Some(value), ..update },
        })
    }
}

/// Returns the value of a register.
fn register_bytes(stored: &MapEntry) -> Blob {
    stored.register_value.clone().unwrap_or_default()
}

/// Types that can be registers, but not keys or index terms.
macro_rules! registers {
    ($($register:ty: $read:expr, $write:expr;)*) => {$(
        impl MapValue for $register {
            const TYPE: MapFieldType = MapFieldType::Register;
            const DEFAULT_IS_NOTHING: bool = true;

            fn read(stored: &MapEntry) -> Result<Self, ValueFault> {
                $read(&register_bytes(stored))
            }

            fn change(&self, stored: Option<&MapEntry>, update: MapUpdate) -> Option<MapUpdate> {
                let value: Blob = $write(self);
                let current = stored.and_then(|stored| Self::read(stored).ok()).map(|current| $write(&current));
                (current.as_ref() != Some(&value)).then(|| MapUpdate { register_op: Some(value), ..update })
            }
        }
    )*};
}

registers! {
    Vec<u8>: |bytes: &Blob| Ok(bytes.to_vec()), Blob::from;
    f32: parse_number, format_float;
    f64: parse_number, format_float;
}

fn parse_number<T: FromStr>(term: &Blob) -> Result<T, ValueFault> {
    let number = term.to_str().ok().and_then(|text| text.trim().parse().ok());
    number.ok_or_else(|| unparsable(type_name::<T>()))
}

/// Formats a number as `1.0` or `1.0e300`, because Erlang does not parse `1` or `1e300` as a float.
fn format_float(number: &impl fmt::Debug) -> Blob {
    let text = format!("{number:?}");
    match text.split_once('e') {
        Some((digits, exponent)) if !digits.contains('.') => format!("{digits}.0e{exponent}").into(),
        _ => text.into(),
    }
}

macro_rules! sets {
    ($(impl[$($generics:tt)*] $set:ty;)*) => {$(
        impl<$($generics)*> MapValue for $set {
            const TYPE: MapFieldType = MapFieldType::Set;
            const DEFAULT_IS_NOTHING: bool = true;

            fn read(stored: &MapEntry) -> Result<Self, ValueFault> {
                stored.set_value.iter().map(E::from_term).collect()
            }

            fn change(&self, stored: Option<&MapEntry>, update: MapUpdate) -> Option<MapUpdate> {
                let elements = stored.map(|stored| stored.set_value.as_slice()).unwrap_or_default();
                let mut op = SetOp::default();
                let mut current = Self::default();
                for bytes in elements {
                    let Ok(element) = E::from_term(bytes) else { continue };
                    if !self.contains(&element) {
                        op.removes.push(bytes.clone());
                    }
                    current.insert(element);
                }
                op.adds.extend(self.difference(&current).map(RiakTerm::to_term));
                // Equal values have to give equal updates, because `changes::difference` compares updates.
                op.adds.sort_unstable();
                let is_needed = stored.is_none() || op != SetOp::default();
                is_needed.then(|| MapUpdate { set_op: Some(op), ..update })
            }
        }
    )*};
}

sets! {
    impl[E: RiakTerm + Ord] BTreeSet<E>;
    impl[E: RiakTerm + Eq + Hash, S: BuildHasher + Default] HashSet<E, S>;
}

macro_rules! maps {
    ($(impl[$($generics:tt)*] $map:ty;)*) => {$(
        impl<$($generics)*> MapValue for $map {
            const TYPE: MapFieldType = MapFieldType::Map;
            const DEFAULT_IS_NOTHING: bool = true;
            const HAS_INTEGER_REGISTERS: bool = V::HAS_INTEGER_REGISTERS;

            fn read(stored: &MapEntry) -> Result<Self, ValueFault> {
                let (entries, others): (Vec<_>, Vec<_>) =
                    stored.map_value.iter().partition(|entry| entry.field.r#type == V::TYPE);
                check_other_types(&entries, &others, V::TYPE)?;
                let read = |entry: &MapEntry| {
                    let name = &entry.field.name;
                    let pair = K::from_term(name).and_then(|key| Ok((key, V::read(entry)?)));
                    pair.map_err(|fault| with_field_name(name, fault))
                };
                entries.into_iter().map(read).collect()
            }

            fn change(&self, stored: Option<&MapEntry>, update: MapUpdate) -> Option<MapUpdate> {
                let mut changes = MapChanges::of(stored);
                let entries = stored.map(|stored| stored.map_value.as_slice()).unwrap_or_default();
                let mut current = HashSet::new();
                for entry in entries.iter().rev().filter(|entry| entry.field.r#type == V::TYPE) {
                    let Ok(key) = K::from_term(&entry.field.name) else { continue };
                    let value = self.get(&key);
                    // If two names are the same key, such as `1` and `01`, a read returns the last value.
                    if current.insert(key.to_term()) || value.is_none() {
                        changes.field(&entry.field.name, Some(entry), value);
                    }
                }
                let fields = self.iter().map(|(key, value)| (key.to_term(), value));
                let mut new_fields: Vec<_> = fields.filter(|(name, _)| !current.contains(name)).collect();
                // Equal values have to give equal updates, because `changes::difference` compares updates.
                new_fields.sort_by(|(one, _), (other, _)| one.cmp(other));
                for (name, value) in new_fields {
                    changes.field(&name, None, Some(value));
                }
                changes.end(update)
            }
        }
    )*};
}

maps! {
    impl[K: RiakTerm + Ord, V: MapValue] BTreeMap<K, V>;
    impl[K: RiakTerm + Eq + Hash, V: MapValue, S: BuildHasher + Default] HashMap<K, V, S>;
}

/// Fails for a field of another type than `declared`, unless `entries`, which have that type, include its name.
fn check_other_types(entries: &[&MapEntry], others: &[&MapEntry], declared: MapFieldType) -> Result<(), ValueFault> {
    if others.is_empty() {
        return Ok(());
    }
    let names: HashSet<&Blob> = entries.iter().map(|entry| &entry.field.name).collect();
    let unmatched = others.iter().find(|other| !names.contains(&other.field.name));
    unmatched.map_or(Ok(()), |other| Err(wrong_type(other, declared)))
}

fn wrong_type(stored: &MapEntry, declared: MapFieldType) -> ValueFault {
    let [stored_type, declared] = [stored.field.r#type, declared].map(|ty| ty.name().to_lowercase());
    let reason = format!("it is a {stored_type} there, and declared as a {declared}");
    with_field_name(&stored.field.name, ValueFault::new(reason))
}

/// Typed access to fields, for the code of `#[derive(RiakMap)]`.
impl<'a> MapFields<'a> {
    /// Returns the fields of a nested map.
    #[must_use]
    pub fn within(map: &'a MapEntry) -> Self {
        Self::new(&map.map_value)
    }

    /// Returns the value of a field. If the map has no such field, returns the default value, provided that it [stands
    /// for a missing field](RiakTerm::DEFAULT_IS_NOTHING).
    ///
    /// ```
    /// # fn example(map: riak_client::data_type::Map) -> Result<(), riak_client::typed::ValueFault> {
    /// let age: u32 = map.fields().value("age")?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if the map has a field of this name and of another type, or with a value that `T` cannot hold. Fails if
    /// the map lacks the field, and `T` is a map whose `Default` is not empty.
    pub fn value<T: MapValue + Default>(self, name: impl AsRef<[u8]>) -> Result<T, ValueFault> {
        match self.optional(&name)? {
            Some(value) => Ok(value),
            None if T::DEFAULT_IS_NOTHING => changes::empty().map_err(|fault| with_field_name(name.as_ref(), fault)),
            None => {
                Err(with_field_name(name.as_ref(), ValueFault::new("the map does not have it: read it as an `Option`")))
            }
        }
    }

    /// Returns the value of a field; `None` if the map has no such field.
    ///
    /// # Errors
    ///
    /// Fails as [`MapFields::value`] does.
    pub fn optional<T: MapValue>(self, name: impl AsRef<[u8]>) -> Result<Option<T>, ValueFault> {
        let name = name.as_ref();
        self.field_of_type::<T>(name)?.map(T::read).transpose().map_err(|fault| with_field_name(name, fault))
    }

    /// Returns the field of this name that has the type of `T`.
    pub(super) fn field_of_type<T: MapValue>(self, name: &[u8]) -> Result<Option<&'a MapEntry>, ValueFault> {
        if let Some(entry) = self.find(name, T::TYPE) {
            // A register without a value counts as missing.
            let has_value = T::TYPE != MapFieldType::Register || entry.register_value.is_some();
            return Ok(has_value.then_some(entry));
        }
        match self.entries.iter().find(|entry| entry.field.name == *name) {
            Some(other) => Err(wrong_type(other, T::TYPE)),
            None => Ok(None),
        }
    }
}

/// Adds the name of a field or of its map to the path in a fault, such as `address.street`.
fn with_field_name(name: &[u8], mut fault: ValueFault) -> ValueFault {
    let name = String::from_utf8_lossy(name);
    fault.field = Some(match fault.field {
        Some(field) => format!("{name}.{field}"),
        None => name.into_owned(),
    });
    fault
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::riak_dt::MapField;

    fn written<T: MapValue>(value: &T) -> Blob {
        let update = MapUpdate::new(MapField::new("f", T::TYPE));
        value.change(None, update).unwrap().register_op.unwrap()
    }

    fn read<T: MapValue>(value: &'static str) -> Result<T, ValueFault> {
        let entry = MapEntry::new(MapField::new("f", T::TYPE));
        T::read(&MapEntry { register_value: Some(value.into()), ..entry })
    }

    #[test]
    fn numbers_are_formatted_as_other_clients_read_them() {
        assert_eq!(written(&-7_i32), "-7");
        for (number, text) in [(1.0, "1.0"), (1e300, "1.0e300"), (1.5e-9, "1.5e-9"), (-0.25, "-0.25")] {
            assert_eq!(written::<f64>(&number), text);
            assert_eq!(read::<f64>(text).unwrap().to_bits(), number.to_bits());
        }
        assert_eq!(written(&0.1_f32), "0.1");
        assert_eq!(read::<f64>("3\n").unwrap().to_bits(), 3.0_f64.to_bits());
        assert!(read::<f64>("").unwrap_err().to_string().contains("not a valid `f64`"));
    }
}
