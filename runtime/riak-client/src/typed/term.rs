//! [`RiakTerm`]: the types of keys, of terms in indexes and of metadata.
//!
//! Invariant: converting a value to a term and back returns the same value, and [`RiakTerm::order`] says whether Riak
//! sorts the terms like the values.

use std::cmp::Ordering;
use std::collections::{BTreeSet, HashSet};
use std::hash::{BuildHasher, Hash};

use riak_runtime::Blob;

use super::ValueFault;
use crate::checked::parse_integer;
use crate::data_type::MapFieldType;

/// How Riak sorts the terms of an index. The suffix of the index's name determines this.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TermKind {
    /// As whole numbers: `_int`.
    Integer,
    /// As bytes, which sorts text in UTF-8 by its code points: `_bin`.
    Bytes,
}

impl TermKind {
    /// Returns the full name of an index, such as `age_int` for `age`.
    pub(super) fn index(self, name: &str) -> Blob {
        let suffix = match self {
            Self::Integer => b"_int",
            Self::Bytes => b"_bin",
        };
        let name = name.as_bytes();
        // Every save needs the names, so the usual names are built without a heap allocation.
        let mut buffer = [0; 32];
        match buffer.get_mut(..name.len() + suffix.len()) {
            Some(full_name) => {
                full_name[..name.len()].copy_from_slice(name);
                full_name[name.len()..].copy_from_slice(suffix);
                Blob::copy_from_slice(full_name)
            }
            None => [name, suffix].concat().into(),
        }
    }

    /// Returns the lowest term.
    pub(super) fn least(self) -> Blob {
        match self {
            // Riak's integers are unbounded. This one is below all 128-bit integers.
            Self::Integer => Blob::from_static(b"-1000000000000000000000000000000000000000"),
            Self::Bytes => Blob::new(),
        }
    }

    /// Returns a term above all other terms.
    pub(crate) fn greatest(self) -> Blob {
        match self {
            Self::Integer => Blob::from_static(b"1000000000000000000000000000000000000000"),
            // UTF-8 never contains the byte 255, and random bytes are unlikely to repeat it so often.
            Self::Bytes => Blob::from_static(&[0xff; 32]),
        }
    }

    /// Compares two terms as Riak does.
    pub(super) fn compare(self, one: &Blob, other: &Blob) -> Ordering {
        match self {
            Self::Integer => match (parse_integer(one), parse_integer(other)) {
                // `parse_integer` returns this for all greater numbers too, which are half of the values of a `u128`.
                (Some(i128::MAX), Some(i128::MAX)) => (one.len(), one).cmp(&(other.len(), other)),
                (one, other) => one.cmp(&other),
            },
            Self::Bytes => one.cmp(other),
        }
    }

    /// Returns the order of the values of `T`, if an index of this kind sorts their terms differently.
    pub(super) fn order<T: RiakTerm>(self) -> Option<Order<T>> {
        match self {
            Self::Integer => T::order_in_integer_index(),
            Self::Bytes => T::order(),
        }
    }

    /// Reports whether a range is empty because its end is before its start.
    pub(crate) fn is_empty(self, [first, last]: &[Blob; 2]) -> bool {
        self.compare(first, last).is_gt()
    }
}

/// Compares two values, as [`PartialOrd::partial_cmp`] does.
pub type Order<T> = fn(&T, &T) -> Option<Ordering>;

/// A type for keys, index terms and user metadata: text, whole numbers, bytes, times, or one of your own. Features add
/// the types of `uuid`, `chrono`, `jiff`, `time` and `rust_decimal`.
///
/// Keys and terms are bytes to Riak. Text is unchanged, numbers are decimal, a `Uuid` is hyphenated and in lower case,
/// and a time is text in UTC, such as `2026-01-31T12:00:00.000000000Z`. So `12:00+02:00` is read back as `10:00Z`.
/// [`#[derive(RiakTerm)]`](macro@crate::RiakTerm) implements this for a type that contains one of these, and for enums:
///
/// ```
/// use riak_client::RiakTerm;
///
/// #[derive(RiakTerm)]
/// struct UserId(u64);
///
/// #[derive(Debug, PartialEq, RiakTerm)]
/// enum Status {
///     Open,
///     Paid,
/// }
///
/// assert_eq!(UserId(7).to_term(), "7");
/// assert_eq!(Status::from_term(&"Paid".into()).unwrap(), Status::Paid);
/// ```
///
/// A type can define its terms itself. Here they are the seconds since 1970, as other programs may store them.
///
/// ```
/// use std::time::{Duration, SystemTime, UNIX_EPOCH};
///
/// use riak_client::typed::{TermKind, ValueFault};
/// use riak_client::{Blob, RiakTerm};
///
/// struct Created(SystemTime);
///
/// impl RiakTerm for Created {
///     const KIND: TermKind = TermKind::Integer;
///
///     fn to_term(&self) -> Blob {
///         self.0.duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs()).to_term()
///     }
///
///     fn from_term(term: &Blob) -> Result<Self, ValueFault> {
///         Ok(Self(UNIX_EPOCH + Duration::from_secs(u64::from_term(term)?)))
///     }
/// }
/// # assert_eq!(Created(UNIX_EPOCH).to_term(), "0");
/// ```
#[diagnostic::on_unimplemented(
    message = "Riak has no keys and no ordered terms of the type `{Self}`",
    label = "no `RiakTerm`",
    note = "write `#[derive(riak_client::RiakTerm)]` before a type of your own; riak-client has features for those of `uuid`, `chrono`, `jiff`, `time` and `rust_decimal`",
    note = "if no feature has this type, but it has `Display` and `FromStr`, put it into a struct with `#[derive(riak_client::RiakTerm)]` and `#[riak(text)]`"
)]
pub trait RiakTerm: Sized + Send + 'static {
    /// How Riak orders the terms of an index.
    const KIND: TermKind = TermKind::Bytes;

    /// The field type in a map: a register, which contains the term.
    const FIELD: MapFieldType = MapFieldType::Register;

    /// Whether a field that a map lacks may be read as the type's `Default`, such as 0 or an empty text. If the default
    /// has another meaning, such as the beginning of 1970, the field has to be an `Option`.
    const DEFAULT_IS_NOTHING: bool = true;

    /// Returns the term.
    fn to_term(&self) -> Blob;

    /// Returns the value of a term.
    ///
    /// # Errors
    ///
    /// Fails if no value of this type has the term.
    fn from_term(term: &Blob) -> Result<Self, ValueFault>;

    /// Returns the order of the values if Riak sorts their terms differently; `None` if both orders are the same.
    ///
    /// By default, ranges follow the order of the terms. So **a hand-written impl has to return `Some(Self::partial_cmp)` if
    /// its terms sort differently from its values**, as `ada/10` comes before `ada/2`. Otherwise, range queries miss objects
    /// without an error. With an order, queries cost more, because the client reads the whole index and filters the entries.
    /// An `_int` index uses [`order_in_integer_index`](Self::order_in_integer_index) instead.
    #[must_use]
    fn order() -> Option<Order<Self>> {
        // An `_int` index sorts numbers by value. Keys are sorted as bytes.
        let compare = |one: &Self, other: &Self| Some(TermKind::Integer.compare(&one.to_term(), &other.to_term()));
        (Self::KIND == TermKind::Integer).then_some(compare)
    }

    /// Does the same as [`order`](Self::order) for an `_int` index, which Riak sorts by the numbers in the terms. `order`
    /// applies to keys and `_bin` indexes, which Riak sorts as bytes.
    #[must_use]
    fn order_in_integer_index() -> Option<Order<Self>> {
        None
    }

    /// Reports whether `term` is the value's term. Called for the key of each object that is read, so text is compared
    /// without a copy.
    fn has_term(&self, term: &Blob) -> bool {
        self.to_term() == *term
    }
}

#[diagnostic::do_not_recommend]
impl RiakTerm for String {
    fn to_term(&self) -> Blob {
        self.into()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        let text = term.to_str().map(str::to_owned);
        text.map_err(|_| ValueFault::new(format!("{term:?} is not UTF-8: its type has to be `Blob`")))
    }

    fn has_term(&self, term: &Blob) -> bool {
        self.as_bytes() == term.as_slice()
    }
}

#[diagnostic::do_not_recommend]
impl RiakTerm for Blob {
    fn to_term(&self) -> Blob {
        self.clone()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        Ok(term.clone())
    }
}

#[diagnostic::do_not_recommend]
impl<const N: usize> RiakTerm for [u8; N] {
    fn to_term(&self) -> Blob {
        self.into()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        let bytes = term.as_slice().try_into();
        bytes.map_err(|_| ValueFault::new(format!("{term:?} does not have {N} bytes")))
    }
}

#[diagnostic::do_not_recommend]
impl RiakTerm for bool {
    const FIELD: MapFieldType = MapFieldType::Flag;

    fn to_term(&self) -> Blob {
        if *self { "true" } else { "false" }.into()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        match term.as_slice() {
            b"true" => Ok(true),
            b"false" => Ok(false),
            _ => Err(ValueFault::new(format!("{term:?} is neither `true` nor `false`"))),
        }
    }
}

/// The term is hyphenated and in lower case, as other clients write it.
#[cfg(feature = "uuid")]
#[diagnostic::do_not_recommend]
impl RiakTerm for uuid::Uuid {
    const DEFAULT_IS_NOTHING: bool = false;

    fn to_term(&self) -> Blob {
        (&*self.hyphenated().encode_lower(&mut Self::encode_buffer())).into()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        Self::try_parse_ascii(term).map_err(|error| ValueFault::new(format!("{term:?}: {error}")))
    }
}

/// The term has no trailing zeros, so that equal numbers have the same term.
#[cfg(feature = "rust_decimal")]
#[diagnostic::do_not_recommend]
impl RiakTerm for rust_decimal::Decimal {
    fn to_term(&self) -> Blob {
        self.normalize().to_string().into()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        Self::from_str_exact(term.to_str()?).map_err(|error| ValueFault::new(format!("{term:?}: {error}")))
    }

    fn order() -> Option<Order<Self>> {
        Some(Self::partial_cmp)
    }
}

/// Returns the value of an object's key.
///
/// # Errors
///
/// Fails if the key is invalid for the type, or not in its normal form: `007` and `7` are different keys.
pub(super) fn read_key<K: RiakTerm>(key: &Blob) -> Result<K, ValueFault> {
    let value = K::from_term(key)?;
    if value.has_term(key) {
        return Ok(value);
    }
    let written = value.to_term();
    Err(ValueFault::new(format!("the type of the key writes {key:?} as {written:?}, where another object is")))
}

/// Checks that the term of a value can be read back, as a value with the same term.
pub(super) fn check_term<T: RiakTerm>(value: &T) -> Result<(), ValueFault> {
    let term = value.to_term();
    let unreadable = |fault: ValueFault| ValueFault::new(format!("its type cannot read its own term: {fault}"));
    let read = T::from_term(&term).map_err(unreadable)?.to_term();
    if read != term {
        return Err(ValueFault::new(format!("the term {term:?} would be read as {read:?}")));
    }
    Ok(())
}

/// Types of fields with `index` or `meta`: a [`RiakTerm`], or an `Option`, a `Vec` or a set of them.
#[diagnostic::on_unimplemented(
    message = "Riak has no ordered terms of the type `{Self}`",
    label = "no `RiakTerm`, and no `Option`, `Vec` or set of them",
    note = "write `#[derive(riak_client::RiakTerm)]` before a type of your own; riak-client has features for those of `uuid`, `chrono`, `jiff`, `time` and `rust_decimal`",
    note = "if no feature has this type, but it has `Display` and `FromStr`, put it into a struct with `#[derive(riak_client::RiakTerm)]` and `#[riak(text)]`"
)]
pub trait Terms: Sized {
    /// The type of a single term.
    type Term: RiakTerm;

    /// Whether there may be several terms.
    const SEVERAL: bool = false;

    /// Returns the terms.
    fn terms(&self) -> impl Iterator<Item = &Self::Term>;

    /// Returns the value with these terms.
    ///
    /// # Errors
    ///
    /// Fails if the value cannot have this number of terms, such as none.
    fn of_terms(terms: Vec<Self::Term>) -> Result<Self, ValueFault>;
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> Terms for T {
    type Term = T;

    fn terms(&self) -> impl Iterator<Item = &T> {
        std::iter::once(self)
    }

    fn of_terms(mut terms: Vec<T>) -> Result<Self, ValueFault> {
        const MISSING: &str = "the object has none: make it an `Option` only if the field is new or may be absent; if \
                               the field has moved between the value, an index and metadata, an `Option` lets an update \
                               erase its data, so follow \"Using a second field\" in docs/stored-values.md instead";
        terms.pop().ok_or_else(|| ValueFault::new(MISSING))
    }
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> Terms for Option<T> {
    type Term = T;

    fn terms(&self) -> impl Iterator<Item = &T> {
        self.iter()
    }

    fn of_terms(mut terms: Vec<T>) -> Result<Self, ValueFault> {
        Ok(terms.pop())
    }
}

macro_rules! collections {
    ($(impl[$($generics:tt)*] $collection:ty;)*) => {$(
        #[diagnostic::do_not_recommend]
        impl<$($generics)*> Terms for $collection {
            type Term = T;
            const SEVERAL: bool = true;

            fn terms(&self) -> impl Iterator<Item = &T> {
                self.iter()
            }

            fn of_terms(terms: Vec<T>) -> Result<Self, ValueFault> {
                Ok(terms.into_iter().collect())
            }
        }
    )*};
}

collections! {
    impl[T: RiakTerm] Vec<T>;
    impl[T: RiakTerm + Ord] BTreeSet<T>;
    impl[T: RiakTerm + Eq + Hash, S: BuildHasher + Default] HashSet<T, S>;
}

/// Types that are accepted as a key or a term of the type `T`: a `T`, a `&T`, and a `&str` or `&&str` for a `String`.
#[diagnostic::on_unimplemented(message = "a `{Self}` is no key or term of the type `{T}`", label = "write a `{T}`")]
pub trait IntoTerm<T> {
    /// Returns the term.
    // Only this method has the bound, so that the compiler reports an invalid key type at its declaration, and not at
    // each use.
    fn into_term(self) -> Blob
    where
        T: RiakTerm;
}

#[diagnostic::do_not_recommend]
impl<T> IntoTerm<T> for T {
    fn into_term(self) -> Blob
    where
        T: RiakTerm,
    {
        self.to_term()
    }
}

#[diagnostic::do_not_recommend]
impl<T> IntoTerm<T> for &T {
    fn into_term(self) -> Blob
    where
        T: RiakTerm,
    {
        self.to_term()
    }
}

/// Iterating over a `&[&str]` yields this type.
#[diagnostic::do_not_recommend]
impl IntoTerm<String> for &&str {
    fn into_term(self) -> Blob {
        (*self).into()
    }
}

/// Types that are accepted as a key: a [`RiakTerm`], text, or bytes.
#[diagnostic::on_unimplemented(message = "a `{Self}` is no key", label = "write text, or a `RiakTerm` without a `&`")]
pub trait IntoKey {
    /// Returns the key.
    fn into_key(self) -> Blob;
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> IntoKey for T {
    fn into_key(self) -> Blob {
        self.to_term()
    }
}

macro_rules! keys {
    ($($key:ty)*) => {$(
        #[diagnostic::do_not_recommend]
        impl IntoKey for $key {
            fn into_key(self) -> Blob {
                self.into()
            }
        }
    )*};
}

keys! { &str &String &[u8] &Blob Vec<u8> }

macro_rules! integers {
    ($($integer:ident)*) => {$(
        #[diagnostic::do_not_recommend]
        impl RiakTerm for $integer {
            const KIND: TermKind = TermKind::Integer;

            fn to_term(&self) -> Blob {
                self.to_string().into()
            }

            fn from_term(term: &Blob) -> Result<Self, ValueFault> {
                let number = term.to_str().ok().and_then(|text| text.parse().ok());
                let reason = || ValueFault::new(format!("{term:?} is no `{}`", stringify!($integer)));
                number.ok_or_else(reason)
            }
        }
    )*};
}

integers! { i8 i16 i32 i64 i128 isize u8 u16 u32 u64 u128 usize }

#[cfg(test)]
mod tests {
    use super::*;

    fn round_trip<T: RiakTerm + PartialEq + std::fmt::Debug>(value: &T, term: &str) {
        assert_eq!(value.to_term(), term);
        assert_eq!(T::from_term(&term.into()).unwrap(), *value);
    }

    #[test]
    fn values_round_trip_through_their_terms() {
        round_trip(&String::from("ada"), "ada");
        round_trip(&Blob::from("ada"), "ada");
        round_trip(b"ada", "ada");
        round_trip(&u64::MAX, "18446744073709551615");
        round_trip(&i8::MIN, "-128");
        round_trip(&true, "true");
        assert!(u8::from_term(&"256".into()).unwrap_err().to_string().contains("u8"));
        assert!(String::from_term(&[0xff].into()).is_err());
        assert!(<[u8; 2]>::from_term(&"ada".into()).is_err());
    }
}
