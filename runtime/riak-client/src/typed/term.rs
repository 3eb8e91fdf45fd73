//! [`RiakTerm`]: the types of keys, of terms in indexes and of metadata.
//!
//! Invariant: converting a value to a term and back returns the same value, and [`RiakTerm::order`] says whether Riak
//! sorts the terms like the values.

use std::cmp::Ordering;
use std::collections::{BTreeSet, HashSet};
use std::hash::{BuildHasher, Hash};

use riak_runtime::Blob;

use super::ValueFault;
use crate::client::parse_integer;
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

    /// Returns the kind of the index with this full name; `None` if the name ends neither in `_int` nor in `_bin`.
    pub(crate) fn of_index(name: &[u8]) -> Option<Self> {
        // Riak ignores the letter case.
        match &name.last_chunk::<4>()?.map(|byte| byte.to_ascii_lowercase()) {
            b"_int" => Some(Self::Integer),
            b"_bin" => Some(Self::Bytes),
            _ => None,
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
    pub(crate) fn order<T: RiakTerm>(self) -> Option<Order<T>> {
        match self {
            Self::Integer => T::order_in_integer_index(),
            // Keys are sorted as bytes even if they are numbers, so `10` comes before `9`.
            Self::Bytes if T::KIND == Self::Integer => {
                T::order().or(Some(|one, other| Some(Self::Integer.compare(&one.to_term(), &other.to_term()))))
            }
            Self::Bytes => T::order(),
        }
    }

    /// Reports whether a range is empty because its end is before its start.
    pub(crate) fn is_empty(self, [first, last]: &[Blob; 2]) -> bool {
        self.compare(first, last).is_gt()
    }
}

/// What the terms of a type are, as far as a tuple treats them specially.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TermShape {
    /// The names of an enum's variants.
    Variant,
    /// The same, if the enum has an order in which its variants, as they are declared, differ from their terms.
    MissortedVariant,
    /// Times or dates in ISO 8601.
    Time,
    /// Anything else.
    Other,
}

/// Compares two values, as [`PartialOrd::partial_cmp`] does.
pub type Order<T> = fn(&T, &T) -> Option<Ordering>;

/// A type for keys, index terms and user metadata: text, whole numbers, bytes, times, [tuples](super::TermPart), or one
/// of your own. Features add the types of `uuid`, `chrono`, `jiff`, `time` and `rust_decimal`.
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
/// use riak_client::typed::{Order, TermKind, ValueFault};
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
///
///     fn order() -> Option<Order<Self>> {
///         None // a later time has a greater number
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

    /// Whether a field that a map lacks may be read as the type's `Default`, such as 0 or an empty text. Otherwise, the
    /// field has to be an `Option`, because the default can have another meaning, such as the beginning of 1970.
    const DEFAULT_IS_NOTHING: bool = false;

    #[doc(hidden)]
    const SHAPE: TermShape = TermShape::Other;

    /// Returns the term.
    fn to_term(&self) -> Blob;

    /// Returns the value of a term.
    ///
    /// # Errors
    ///
    /// Fails if no value of this type has the term. The fault should not quote the term, because errors are logged.
    fn from_term(term: &Blob) -> Result<Self, ValueFault>;

    /// Returns the order of the values if Riak sorts their terms differently; `None` if an index of this
    /// [kind](Self::KIND) sorts them like the values, or if the type has no ranges.
    ///
    /// In doubt, return `Some(Self::partial_cmp)`. The terms `ada/2` and `ada/10` need it, because Riak sorts them as
    /// bytes. With an order, range queries cost more, because the client reads the whole index and filters the entries.
    #[must_use]
    fn order() -> Option<Order<Self>>;

    /// Returns the [order](Self::order) for an `_int` index. A type whose `order` is only needed for keys, which Riak sorts
    /// as bytes, can return `None` here, so that Riak selects the ranges of the index.
    #[must_use]
    fn order_in_integer_index() -> Option<Order<Self>> {
        Self::order()
    }

    /// Reports whether `term` is the value's term. Called for the key of each object that is read, so text is compared
    /// without a copy.
    fn has_term(&self, term: &Blob) -> bool {
        self.to_term() == *term
    }
}

#[diagnostic::do_not_recommend]
impl RiakTerm for String {
    const DEFAULT_IS_NOTHING: bool = true;

    fn to_term(&self) -> Blob {
        self.into()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        let text = term.to_str().map(str::to_owned);
        text.map_err(|_| ValueFault::new("the stored bytes are not UTF-8: their type has to be `Blob`"))
    }

    fn order() -> Option<Order<Self>> {
        None
    }

    fn has_term(&self, term: &Blob) -> bool {
        self.as_bytes() == term.as_slice()
    }
}

#[diagnostic::do_not_recommend]
impl RiakTerm for Blob {
    const DEFAULT_IS_NOTHING: bool = true;

    fn to_term(&self) -> Blob {
        self.clone()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        Ok(term.clone())
    }

    fn order() -> Option<Order<Self>> {
        None
    }
}

#[diagnostic::do_not_recommend]
impl<const N: usize> RiakTerm for [u8; N] {
    const DEFAULT_IS_NOTHING: bool = true;

    fn to_term(&self) -> Blob {
        self.into()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        let bytes = term.as_slice().try_into();
        bytes.map_err(|_| ValueFault::new(format!("{} bytes are stored, and {N} are declared", term.len())))
    }

    fn order() -> Option<Order<Self>> {
        None
    }
}

#[diagnostic::do_not_recommend]
impl RiakTerm for bool {
    const FIELD: MapFieldType = MapFieldType::Flag;
    const DEFAULT_IS_NOTHING: bool = true;

    fn to_term(&self) -> Blob {
        if *self { "true" } else { "false" }.into()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        match term.as_slice() {
            b"true" => Ok(true),
            b"false" => Ok(false),
            _ => Err(ValueFault::new("the stored text is neither `true` nor `false`")),
        }
    }

    fn order() -> Option<Order<Self>> {
        None
    }
}

/// The term is hyphenated and in lower case, as other clients write it.
#[cfg(feature = "uuid")]
#[diagnostic::do_not_recommend]
impl RiakTerm for uuid::Uuid {
    fn to_term(&self) -> Blob {
        (&*self.hyphenated().encode_lower(&mut Self::encode_buffer())).into()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        Self::try_parse_ascii(term).map_err(|_| unparsable("Uuid"))
    }

    fn order() -> Option<Order<Self>> {
        None
    }
}

/// The term has no trailing zeros, so that equal numbers have the same term.
#[cfg(feature = "rust_decimal")]
#[diagnostic::do_not_recommend]
impl RiakTerm for rust_decimal::Decimal {
    const DEFAULT_IS_NOTHING: bool = true;

    fn to_term(&self) -> Blob {
        self.normalize().to_string().into()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        term.to_str().ok().and_then(|text| Self::from_str_exact(text).ok()).ok_or_else(|| unparsable("Decimal"))
    }

    fn order() -> Option<Order<Self>> {
        Some(Self::partial_cmp)
    }
}

/// Returns the fault for a term or register that is not a value of the type with this name.
pub(crate) fn unparsable(type_name: &str) -> ValueFault {
    ValueFault::new(format!("the stored text is not a valid `{type_name}`"))
}

/// Reports whether a type reads terms that are not UTF-8, as `Blob` and `[u8; 16]` do.
pub(crate) fn has_binary_terms<T: RiakTerm>() -> bool {
    // Tries each length, because an array accepts only one.
    (1..=1024).any(|len| T::from_term(&vec![0xff; len].into()).is_ok())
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
    const SEVERAL: bool;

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
    const SEVERAL: bool = false;

    fn terms(&self) -> impl Iterator<Item = &T> {
        std::iter::once(self)
    }

    fn of_terms(terms: Vec<T>) -> Result<Self, ValueFault> {
        const MISSING: &str = "the object has none: make it an `Option` only if the field is new or may be absent; if \
                               the field has moved between the value, an index and metadata, an `Option` lets an update \
                               erase its data, so follow \"Using a second field\" in docs/stored-values.md instead";
        Option::of_terms(terms)?.ok_or_else(|| ValueFault::new(MISSING))
    }
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> Terms for Option<T> {
    type Term = T;
    const SEVERAL: bool = false;

    fn terms(&self) -> impl Iterator<Item = &T> {
        self.iter()
    }

    fn of_terms(mut terms: Vec<T>) -> Result<Self, ValueFault> {
        let Some(last) = terms.pop() else { return Ok(None) };
        // An update would delete the others. Metadata can repeat a value, which loses nothing.
        if terms.iter().any(|other| !other.has_term(&last.to_term())) {
            let count = terms.len() + 1;
            return Err(ValueFault::new(format!(
                "the object has {count} values for it, and its type holds one: declare it as a `BTreeSet`"
            )));
        }
        Ok(Some(last))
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

/// The [`Terms`] that can be read from an index: all except `Vec`, because Riak sorts terms and removes duplicates.
#[diagnostic::on_unimplemented(
    message = "a `{Self}` cannot be stored only in an index",
    label = "Riak sorts the terms of an index, and removes duplicates",
    note = "write `BTreeSet` or `HashSet` in place of `Vec`, which read the same stored terms",
    note = "a `Latest` or a `MergeSet` has to be in the value, because of its stamps: remove `#[serde(skip)]`"
)]
pub trait UnorderedTerms: Terms {}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> UnorderedTerms for T {}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> UnorderedTerms for Option<T> {}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm + Ord> UnorderedTerms for BTreeSet<T> {}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm + Eq + Hash, S: BuildHasher + Default> UnorderedTerms for HashSet<T, S> {}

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
            const DEFAULT_IS_NOTHING: bool = true;

            fn to_term(&self) -> Blob {
                self.to_string().into()
            }

            fn from_term(term: &Blob) -> Result<Self, ValueFault> {
                let number = term.to_str().ok().and_then(|text| text.parse().ok());
                number.ok_or_else(|| unparsable(stringify!($integer)))
            }

            fn order() -> Option<Order<Self>> {
                None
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

    #[test]
    fn faults_do_not_quote_the_term() {
        fn fault<T: RiakTerm>() -> String {
            T::from_term(&b"secret\xff".into()).err().unwrap().to_string()
        }
        for text in
            [fault::<u8>(), fault::<bool>(), fault::<String>(), fault::<[u8; 2]>(), fault::<std::time::SystemTime>()]
        {
            assert!(!text.contains("secret"), "{text}");
        }
    }
}
