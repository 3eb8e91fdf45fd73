//! [`TermRange`]: the terms that an index query selects: a single term or a range.

use std::ops::{Range, RangeFrom, RangeFull, RangeInclusive, RangeTo, RangeToInclusive};

use riak_runtime::Blob;

use super::term::{IntoTerm, RiakTerm, TermKind};

/// The terms of the type `T` that a query of an index selects: a single term, such as `36`, a range, such as `18..=99`
/// or `18..`, or all terms that [start with](starting_with) a text.
///
/// A range selects the values between its bounds in Rust's order. If Riak sorts the terms differently, such as the
/// names of an enum's variants, the client queries the whole index and filters the entries.
///
/// Riak has no open ranges. So an open range of bytes ends at 32 bytes of `0xff`, and misses longer terms that begin with
/// them, which text never does. An open range of numbers ends at ±10^39, beyond all integers of 128 bits.
///
/// For all strings that are greater than `text`, use the range `format!("{text}\0")..`.
#[diagnostic::on_unimplemented(
    message = "an index with terms of the type `{T}` cannot be queried for a `{Self}`",
    label = "write a `{T}`, or a range of them such as `first..=last`",
    note = "only ranges of primitive integers, dates and times can exclude their end; all other types, such as text or \
            a derived `RiakTerm`, need `..=`, which includes the end",
    note = "for an index of tuples, write a tuple of its first parts, in their order and without `Reverse`, such as \
            `(\"billing\",)` or `(\"billing\", 1..=5)`; the part for an `Option` is `Some(…)` or `None::<String>`",
    note = "if a type alias hides that the terms are tuples, write `riak_client::typed::Parts((\"billing\",))`"
)]
pub trait TermRange<T> {
    /// Whether the type always selects a single term.
    #[doc(hidden)]
    const IS_ONE_TERM: bool = false;

    /// Returns the first and the last term, which are equal for a query of a single term.
    fn ends(self) -> [Blob; 2];

    /// Reports for each end of the range whether it is the term of a value that bounds the range. This is false for an
    /// open end, and for both ends of a range that is defined by terms instead of values, such as a
    /// [prefix](starting_with).
    fn are_bounds(&self) -> [bool; 2];

    /// Returns the reason if Riak cannot answer a query of this range.
    #[doc(hidden)]
    fn refusal(&self) -> Option<&'static str> {
        None
    }
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> TermRange<T> for T {
    const IS_ONE_TERM: bool = true;

    fn ends(self) -> [Blob; 2] {
        [self.to_term(), self.to_term()]
    }

    fn are_bounds(&self) -> [bool; 2] {
        [true, true]
    }
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> TermRange<T> for &T {
    const IS_ONE_TERM: bool = true;

    fn ends(self) -> [Blob; 2] {
        [self.to_term(), self.to_term()]
    }

    fn are_bounds(&self) -> [bool; 2] {
        [true, true]
    }
}

/// Types that can be used in place of a term, such as `&str` for `String`.
macro_rules! borrowed {
    ($($borrowed:ty as $owned:ty;)*) => {$(
        #[diagnostic::do_not_recommend]
        impl IntoTerm<$owned> for $borrowed {
            fn into_term(self) -> Blob {
                self.into()
            }
        }

        #[diagnostic::do_not_recommend]
        impl TermRange<$owned> for $borrowed {
            const IS_ONE_TERM: bool = true;

            fn ends(self) -> [Blob; 2] {
                [self.into(), self.into()]
            }

            fn are_bounds(&self) -> [bool; 2] {
                [true, true]
            }
        }
    )*};
}

borrowed! { &str as String; &str as Blob; &[u8] as Blob; }

#[diagnostic::do_not_recommend]
impl<T: RiakTerm, Q: IntoTerm<T>> TermRange<T> for RangeInclusive<Q> {
    fn ends(self) -> [Blob; 2] {
        let (first, last) = self.into_inner();
        [first.into_term(), last.into_term()]
    }

    fn are_bounds(&self) -> [bool; 2] {
        [true, true]
    }
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm, Q: IntoTerm<T>> TermRange<T> for RangeFrom<Q> {
    fn ends(self) -> [Blob; 2] {
        [self.start.into_term(), T::KIND.greatest()]
    }

    fn are_bounds(&self) -> [bool; 2] {
        [true, false]
    }
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm, Q: IntoTerm<T>> TermRange<T> for RangeToInclusive<Q> {
    fn ends(self) -> [Blob; 2] {
        [T::KIND.least(), self.end.into_term()]
    }

    fn are_bounds(&self) -> [bool; 2] {
        [false, true]
    }
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> TermRange<T> for RangeFull {
    fn ends(self) -> [Blob; 2] {
        [T::KIND.least(), T::KIND.greatest()]
    }

    fn are_bounds(&self) -> [bool; 2] {
        [false, false]
    }
}

macro_rules! integers {
    ($($integer:ident)*) => {$(
        /// The range excludes its upper bound, so the last number is the bound minus one.
        #[diagnostic::do_not_recommend]
        impl TermRange<$integer> for Range<$integer> {
            fn ends(self) -> [Blob; 2] {
                let [_, last] = (..self.end).ends();
                [self.start.to_term(), last]
            }

            fn are_bounds(&self) -> [bool; 2] {
                [true, true]
            }
        }

        #[diagnostic::do_not_recommend]
        impl TermRange<$integer> for RangeTo<$integer> {
            fn ends(self) -> [Blob; 2] {
                let least = TermKind::Integer.least();
                let last = self.end.checked_sub(1).map_or_else(|| least.clone(), |last| last.to_term());
                [least, last]
            }

            fn are_bounds(&self) -> [bool; 2] {
                [false, true]
            }
        }
    )*};
}

integers! { i8 i16 i32 i64 i128 isize u8 u16 u32 u64 u128 usize }

/// All terms that start with a text: see [`starting_with`].
#[derive(Clone, Debug)]
pub struct Prefix(Blob);

/// Selects all terms or keys that start with `text`. Like an [open range](TermRange), it misses a binary term in which
/// `text` is followed by 32 bytes of `0xff` and further bytes.
///
/// ```
/// use riak_client::starting_with;
/// # use riak_client::{ObjectError, RiakObject};
/// # #[derive(serde::Serialize, serde::Deserialize, RiakObject)]
/// # #[riak(bucket = "users")]
/// # struct User { #[riak(key)] name: String, #[riak(index)] city: String }
/// # riak_rustdoc::run(async |riak| {
/// let users = riak.typed::<User>();
/// let saints = users.by_city(starting_with("San ")).await?;
/// let names = users.by_key(starting_with("a")).keys().all().await?;
/// # let _ = (saints, names);
/// # Ok(()) });
/// ```
pub fn starting_with(text: impl Into<Blob>) -> Prefix {
    Prefix(text.into())
}

/// Does not compile for numbers, because Riak cannot find numbers by their first digits.
#[diagnostic::do_not_recommend]
impl<T: RiakTerm> TermRange<T> for Prefix {
    fn ends(self) -> [Blob; 2] {
        const { assert!(matches!(T::KIND, TermKind::Bytes), "numbers are found by a range of them, not by a text") }
        let last = [&*self.0, &*TermKind::Bytes.greatest()].concat().into();
        [self.0, last]
    }

    fn are_bounds(&self) -> [bool; 2] {
        [false, false]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ends<T>(range: impl TermRange<T>) -> [String; 2] {
        range.ends().map(|end| end.to_string())
    }

    #[test]
    fn the_ends_of_a_range_are_terms() {
        assert_eq!(ends::<u32>(36), ["36", "36"]);
        assert_eq!(ends::<u32>(18..=99), ["18", "99"]);
        assert_eq!(ends::<u32>(18..66), ["18", "65"]);
        assert_eq!(ends::<u64>(5_000_000_000..)[0], "5000000000");
        assert_eq!(ends::<i64>(..-5)[1], "-6");
        assert_eq!(ends::<String>("ada"), ["ada", "ada"]);
        assert_eq!(ends::<String>("a"..="b"), ["a", "b"]);
        assert_eq!(ends::<String>("a".to_owned()..)[0], "a");
    }

    #[test]
    fn a_range_that_ends_before_it_begins_is_empty() {
        let is_empty = |range: [Blob; 2]| TermKind::Integer.is_empty(&range);
        let (last, now) = (20, 1_762_000_000_000_000_000_i64);
        for range in [
            (18..18_u32).ends(),
            (0..0_u32).ends(),
            TermRange::<u32>::ends(100..=last),
            // Nanoseconds have more digits than a floating-point number.
            (now..now).ends(),
            (-now..-now).ends(),
        ] {
            assert!(is_empty(range.clone()), "{range:?}");
        }
        assert!(!is_empty(TermRange::<u32>::ends(9..=10)));
        assert!(!is_empty(TermRange::<i128>::ends(..)));
        assert!(!is_empty(TermRange::<u128>::ends(u128::MAX..)));
        assert!(TermKind::Bytes.is_empty(&TermRange::<String>::ends("b"..="a")));
    }
}
