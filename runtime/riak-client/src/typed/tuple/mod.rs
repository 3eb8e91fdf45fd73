//! Tuples as terms, for indexes over several members. Each element of a tuple is a [`TermPart`].
//!
//! Invariant: Riak sorts the terms like the tuples, provided that it sorts the terms of each part like the part's values.

mod encoding;
mod query;
#[cfg(test)]
mod tests;

use std::cmp::{Ordering, Reverse};

use riak_runtime::Blob;

use self::encoding::{Encoding, SEPARATOR};
pub use self::query::{PartRange, Parts};
use super::term::{Order, RiakTerm, TermShape};
use super::{Latest, ValueFault};

/// An element of a tuple that is a term: a [`RiakTerm`], an `Option` of one, or either in a [`Reverse`].
///
/// Tuples of up to six parts are terms. They sort like their parts, and a variant of an enum sorts by its term. To query
/// them, see [`Parts`].
///
/// ```
/// use std::cmp::Reverse;
///
/// use riak_client::RiakTerm;
///
/// assert_eq!(("New York".to_owned(), 36, Reverse(7)).to_term(), "New%20York#02:36#-98:2#");
/// ```
///
/// `Reverse` of an enum with `PartialOrd` does not compile unless the terms of its variants sort in their declared order. The
/// error appears in `cargo build`, and not in `cargo check`:
///
/// ```compile_fail,E0080
/// # use riak_client::RiakTerm;
/// #[derive(PartialEq, PartialOrd, RiakTerm)]
/// enum Priority { Low, Medium, High }
///
/// (std::cmp::Reverse(Priority::Low),).to_term();
/// ```
///
/// # The stored form
///
/// The index has the suffix `_bin`. Each part is written as follows, and ends with `#`:
///
/// | part | is written as | example |
/// |--|--|--|
/// | text, bytes, a time, a variant | its term; the bytes up to `%` as `%00` to `%25`, `~` as `~0`, and DEL as `~1` | `New%20York` |
/// | a number from 0 | the number of its digits, `:`, and the digits | `02:36` |
/// | a negative number | `-`, and its absolute value as above, with `9 - d` for each digit `d` | `-97:63` |
/// | `None` | `!` | |
/// | `Reverse` of a number | its negative | `-97:63` |
/// | `Reverse` of another term | each byte `b` up to `C` as the byte `105 - b`, a greater one as `%` and `255 - b` in hexadecimal, and then `~`; a time keeps `-:.TZ` | `7972-98-94~` for 2027-01-05 |
/// | `Reverse(None)` | `~~` | |
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a part of an index over several members",
    label = "no `RiakTerm`, and no `Option` or `Reverse` of one",
    note = "write `#[derive(Clone, riak_client::RiakTerm)]` before a type of your own",
    note = "for a collection, compute the index with a function that returns a `Vec` of tuples"
)]
pub trait TermPart: Sized + Send + 'static {
    /// The term inside the `Option` and the `Reverse`.
    #[doc(hidden)]
    type Value: RiakTerm;

    #[doc(hidden)]
    const IS_DESCENDING: bool = false;

    #[doc(hidden)]
    fn part_value(&self) -> Option<&Self::Value>;

    /// Returns `None` if there is no value, but the part needs one.
    #[doc(hidden)]
    fn of_part_value(value: Option<Self::Value>) -> Option<Self>;
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> TermPart for T {
    type Value = T;

    fn part_value(&self) -> Option<&T> {
        Some(self)
    }

    fn of_part_value(value: Option<T>) -> Option<T> {
        value
    }
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> TermPart for Option<T> {
    type Value = T;

    fn part_value(&self) -> Option<&T> {
        self.as_ref()
    }

    fn of_part_value(value: Self) -> Option<Self> {
        Some(value)
    }
}

impl<P: TermPart> TermPart for Reverse<P> {
    type Value = P::Value;
    const IS_DESCENDING: bool = !P::IS_DESCENDING;

    fn part_value(&self) -> Option<&P::Value> {
        self.0.part_value()
    }

    fn of_part_value(value: Option<P::Value>) -> Option<Self> {
        P::of_part_value(value).map(Reverse)
    }
}

/// The type of a member that a computed index names.
#[doc(hidden)]
#[diagnostic::on_unimplemented(
    message = "a member of the type `{Self}` cannot be a part of an index over several members",
    label = "no `RiakTerm` with `Clone`, and no `Option` or `Latest` of one",
    note = "write `#[derive(Clone, riak_client::RiakTerm)]` before a type of your own",
    note = "for a collection, compute the index with a function that returns a `Vec` of tuples"
)]
pub trait IndexedMember {
    type Part: TermPart;

    fn to_part(&self) -> Self::Part;
}

#[diagnostic::do_not_recommend]
impl<P: TermPart + Clone> IndexedMember for P {
    type Part = P;

    fn to_part(&self) -> P {
        self.clone()
    }
}

#[diagnostic::do_not_recommend]
impl<P: TermPart + Clone> IndexedMember for Latest<P> {
    type Part = P;

    fn to_part(&self) -> P {
        P::clone(self)
    }
}

const fn encoding<P: TermPart>() -> Encoding {
    const {
        assert!(
            !(P::IS_DESCENDING && matches!(P::Value::SHAPE, TermShape::MissortedVariant)),
            "`Reverse` would sort this enum by its names, and not by its `Ord`: compute the index with a function that returns \
             `Reverse(variant as u8)`, or give the variants terms that sort, such as `#[riak(rename = \"1-low\")]`, which also \
             changes each key and other index that has this enum"
        );
    }
    Encoding { kind: P::Value::KIND, shape: P::Value::SHAPE, is_descending: P::IS_DESCENDING }
}

/// Returns the order of a part's values if its terms sort differently.
fn own_order<P: TermPart>() -> Option<Order<P::Value>> {
    P::Value::KIND.order()
}

fn write_part<P: TermPart>(part: &P, out: &mut Vec<u8>) {
    encoding::<P>().write(part.part_value().map(RiakTerm::to_term).as_ref(), out);
    out.push(SEPARATOR);
}

fn read_part<P: TermPart>(text: Option<&[u8]>) -> Result<P, ValueFault> {
    let (text, encoding) = (text.ok_or_else(parts_differ)?, encoding::<P>());
    let term = if text == encoding.none() { None } else { Some(encoding.read(text).ok_or_else(parts_differ)?) };
    P::of_part_value(term.as_ref().map(P::Value::from_term).transpose()?).ok_or_else(parts_differ)
}

fn parts_differ() -> ValueFault {
    ValueFault::new("the stored term has other parts than its type: after you change an index, write its objects again")
}

fn compare_parts<P: TermPart>(one: &P, other: &P) -> Option<Ordering> {
    let ordering = match (one.part_value(), other.part_value()) {
        (Some(one), Some(other)) => match own_order::<P>() {
            Some(order) => order(one, other)?,
            None => P::Value::KIND.compare(&one.to_term(), &other.to_term()),
        },
        (one, other) => one.is_some().cmp(&other.is_some()),
    };
    Some(if P::IS_DESCENDING { ordering.reverse() } else { ordering })
}

macro_rules! tuples {
    ($(($($Part:ident $index:tt)+))+) => {$(
        #[diagnostic::do_not_recommend]
        impl<$($Part: TermPart),+> RiakTerm for ($($Part,)+) {
            fn to_term(&self) -> Blob {
                let mut term = Vec::new();
                $(write_part(&self.$index, &mut term);)+
                term.into()
            }

            fn from_term(term: &Blob) -> Result<Self, ValueFault> {
                let mut parts = term.strip_suffix(&[SEPARATOR]).ok_or_else(parts_differ)?.split(|byte| *byte == SEPARATOR);
                let tuple = ($(read_part::<$Part>(parts.next())?,)+);
                parts.next().map_or(Ok(tuple), |_| Err(parts_differ()))
            }

            fn order() -> Option<Order<Self>> {
                let order: Order<Self> = |one, other| Some(Ordering::Equal$(.then(compare_parts(&one.$index, &other.$index)?))+);
                ($(own_order::<$Part>().is_some())||+).then_some(order)
            }
        }
    )+};
}

tuples!((A 0) (A 0 B 1) (A 0 B 1 C 2) (A 0 B 1 C 2 D 3) (A 0 B 1 C 2 D 3 E 4) (A 0 B 1 C 2 D 3 E 4 F 5));
