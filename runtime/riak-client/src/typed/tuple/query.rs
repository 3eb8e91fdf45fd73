//! [`Parts`]: selects the tuples that begin with some parts, as one range of terms.

use std::cmp::Reverse;
use std::ops::RangeFull;

use riak_runtime::Blob;

use super::encoding::{AFTER_SEPARATOR, Encoding, SEPARATOR};
use super::{TermPart, encoding, own_order};
use crate::typed::term::TermShape;
use crate::typed::{RiakTerm, TermRange};

/// Selects tuples by their first parts. The methods `by_…` of an index of tuples wrap their argument in this type, so
/// only [`Typed::by_key`](crate::Typed::by_key), [`Typed::index`](crate::Typed::index), and an index whose type is an alias need it.
///
/// The last of these parts can be a range. For the index `(team, status, Reverse(updated_at))`:
///
/// | argument | selects |
/// |--|--|
/// | `..` | all objects |
/// | `("billing",)` | those of a team |
/// | `("billing", Status::Open)` | its open ones, the newest first |
/// | `("billing", Status::Open, monday..)` | those of them that were updated since Monday, the newest first |
///
/// Write values and ranges without `Reverse`, which only decides the order of the results. For an `Option`, write
/// `Some("ada")`, `Some(..today)`, `None::<String>`, or `..` for all values and `None`.
///
/// ```
/// use riak_client::typed::{Parts, TermRange};
///
/// let [first, last] = TermRange::<(String, u32)>::ends(Parts(("ada", 7..=12)));
/// assert_eq!((first, last), ("ada#01:7#".into(), "ada#02:12$".into()));
/// ```
///
/// A range of an enum does not compile, and neither does a range before another part:
///
/// ```compile_fail,E0080
/// # use riak_client::typed::{Parts, TermRange};
/// # #[derive(riak_client::RiakTerm)]
/// # enum Status { Closed, Open }
/// TermRange::<(Status, u32)>::ends(Parts((Status::Closed..=Status::Open,)));
/// ```
///
/// ```compile_fail,E0080
/// # use riak_client::typed::{Parts, TermRange};
/// TermRange::<(u32, u32)>::ends(Parts((1..=2, 3)));
/// ```
///
/// A query fails unless it gives one value for each part whose type has an [order](RiakTerm::order) of its own, such as a
/// `Decimal`, because Riak would sort the results differently. Enums are the exception.
#[derive(Clone, Copy, Debug)]
pub struct Parts<Q>(pub Q);

/// A value or a range for the part `P` of a tuple: see [`Parts`].
pub trait PartRange<P> {
    #[doc(hidden)]
    const IS_ONE_VALUE: bool;

    /// Returns the terms of the least and the greatest value; `None` for the `None` of an `Option`.
    #[doc(hidden)]
    fn part_ends(self) -> [Option<Blob>; 2];
}

impl<T: RiakTerm, R: TermRange<T>> PartRange<T> for R {
    const IS_ONE_VALUE: bool = R::IS_ONE_TERM;

    fn part_ends(self) -> [Option<Blob>; 2] {
        self.ends().map(Some)
    }
}

impl<T: RiakTerm, R: TermRange<T>> PartRange<Option<T>> for Option<R> {
    const IS_ONE_VALUE: bool = R::IS_ONE_TERM;

    fn part_ends(self) -> [Option<Blob>; 2] {
        self.map_or([None, None], |range| range.ends().map(Some))
    }
}

impl<T: RiakTerm> PartRange<Option<T>> for RangeFull {
    const IS_ONE_VALUE: bool = false;

    fn part_ends(self) -> [Option<Blob>; 2] {
        [None, Some(T::KIND.greatest())]
    }
}

impl<P, R: PartRange<P>> PartRange<Reverse<P>> for R {
    const IS_ONE_VALUE: bool = R::IS_ONE_VALUE;

    fn part_ends(self) -> [Option<Blob>; 2] {
        R::part_ends(self)
    }
}

/// A part of a tuple, with what a query selects of it.
struct SelectedPart {
    encoding: Encoding,
    ends: [Option<Blob>; 2],
}

/// Returns the first and the last term of the tuples that begin with `parts`, of which only the last can be a range.
fn ends_of(parts: impl IntoIterator<Item = SelectedPart>) -> [Blob; 2] {
    let (mut first, mut last) = (Vec::new(), Vec::new());
    for SelectedPart { encoding, ends } in parts {
        let [low, high] = ends.each_ref().map(Option::as_ref);
        let (start, end) = if encoding.is_descending { (high, low) } else { (low, high) };
        last.clone_from(&first);
        encoding.write(start, &mut first);
        first.push(SEPARATOR);
        encoding.write(end, &mut last);
        last.push(AFTER_SEPARATOR);
    }
    [first.into(), last.into()]
}

const fn is_enum<P: TermPart>() -> bool {
    matches!(P::Value::SHAPE, TermShape::Variant | TermShape::MissortedVariant)
}

/// Reports whether Riak would sort the results by a part in another order than that of its values.
fn is_missorted<P: TermPart>() -> bool {
    !is_enum::<P>() && own_order::<P>().is_some()
}

const MISSORTED: &str = "Riak sorts a part of this index differently from its type: give the query one value for that \
                         part, or index an integer, a time or a `String` in its place, such as a price in cents";

/// Implements `TermRange` for each number of given parts: for the tuple `(A, B)`, by `Parts<(U,)>` and by `Parts<(U, V)>`.
///
/// Each step emits one impl, and moves a part into the brackets. The parts there, `$Given`, have one value each. `$Last` may
/// have a range, and the query says nothing about `$Rest`.
macro_rules! prefixes {
    ([$($Given:ident $Value:ident $index:tt)*]) => {};
    ([$($Given:ident $Value:ident $index:tt)*] $Last:ident $Range:ident $last:tt $($Rest:ident $R:ident $rest:tt)*) => {
        #[diagnostic::do_not_recommend]
        impl<$($Given: TermPart, $Value: PartRange<$Given>,)* $Last: TermPart, $Range: PartRange<$Last>, $($Rest: TermPart),*>
            TermRange<($($Given,)* $Last, $($Rest,)*)> for Parts<($($Value,)* $Range,)>
        {
            fn ends(self) -> [Blob; 2] {
                const {
                    $(assert!($Value::IS_ONE_VALUE, "only the last part of a query can be a range");)*
                    assert!($Range::IS_ONE_VALUE || !is_enum::<$Last>(), "an enum has no ranges here: query each variant");
                }
                ends_of([
                    $(SelectedPart { encoding: encoding::<$Given>(), ends: self.0.$index.part_ends() },)*
                    SelectedPart { encoding: encoding::<$Last>(), ends: self.0.$last.part_ends() },
                ])
            }

            // The ends are not terms of whole tuples, so the client must not compare values with them.
            fn are_bounds(&self) -> [bool; 2] {
                [false, false]
            }

            fn refusal(&self) -> Option<&'static str> {
                (!$Range::IS_ONE_VALUE && is_missorted::<$Last>() $(|| is_missorted::<$Rest>())*).then_some(MISSORTED)
            }
        }

        prefixes!([$($Given $Value $index)* $Last $Range $last] $($Rest $R $rest)*);
    };
}

macro_rules! ranges {
    ($(($($Part:ident $Range:ident $index:tt)+))+) => {$(
        #[diagnostic::do_not_recommend]
        impl<$($Part: TermPart),+> TermRange<($($Part,)+)> for Parts<RangeFull> {
            fn ends(self) -> [Blob; 2] {
                TermRange::<($($Part,)+)>::ends(..)
            }

            fn are_bounds(&self) -> [bool; 2] {
                [false, false]
            }

            fn refusal(&self) -> Option<&'static str> {
                ($(is_missorted::<$Part>())||+).then_some(MISSORTED)
            }
        }

        prefixes!([] $($Part $Range $index)+);
    )+};
}

ranges! {
    (A U 0) (A U 0 B V 1) (A U 0 B V 1 C W 2) (A U 0 B V 1 C W 2 D X 3) (A U 0 B V 1 C W 2 D X 3 E Y 4)
    (A U 0 B V 1 C W 2 D X 3 E Y 4 F Z 5)
}
