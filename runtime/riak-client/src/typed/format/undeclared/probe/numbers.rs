//! [`is_unreadable_number`]: recognizes a stored number for which the program's type has read a fallback.
//!
//! The usual test for an ignored value puts a small integer in its place, and sees whether the type writes the same.
//! That misses a type which reads small integers, but not the stored number. This file tests for two such types.
//!
//! A wrong yes makes a write refuse to change the struct around the number. A wrong no lets it write the fallback if
//! the program moves the number.

use super::{Edit, Effect, Item, Part, effect_of};

/// No stored `version` is expected to be higher.
const MAX_VERSION: u64 = 100;

/// `number` has a stored item, and the *reencoded* one, which the type writes after reading it.
pub(super) fn is_unreadable_number(number: Part<'_>) -> bool {
    // Zero has no content to lose, and a float that is written as another float has only been rounded.
    let is_rounded = number.reencoded.is_some_and(|it| it.is_number() && !it.is_integer() && !it.is_blank());
    let may_be_lost = number.stored.is_number() && !number.stored.is_blank() && !is_rounded;
    may_be_lost && (is_read_as_invalid(number) || is_unknown_code(number))
}

/// A lenient `Option<u32>` reads `2.5` and `-1` as `None`, just as it reads a text.
fn is_read_as_invalid(number: Part<'_>) -> bool {
    // A conversion with `version.as_u64().unwrap_or(1)` reads a text like `1` too, although it does read the `1`.
    let may_be_version = as_u64(number.stored).is_some_and(|stored| stored <= MAX_VERSION);
    !may_be_version && effect_of(number, Edit::Junk) == Effect::Ignored
}

/// An enum with the codes 1 to 300 and the fallback 0 writes `0` for `404`, and also for its neighbor `405`.
fn is_unknown_code(number: Part<'_>) -> bool {
    // Each condition excludes a type that treats the neighbor alike too, but has read the number: one that raises `-3`
    // to `0`, and one that rounds `3601` to `3600`.
    let is_unsigned = as_u64(number.stored).is_some();
    let is_written_as_zero = number.reencoded.is_some_and(Item::is_blank);
    is_unsigned && is_written_as_zero && effect_of(number, Edit::Neighbor) == Effect::Ignored
}

fn as_u64(number: &Item<'_>) -> Option<u64> {
    number.text()?.parse().ok()
}
