//! [`is_unreadable_number`]: recognizes a stored number for which the program's type has read a fallback.
//!
//! Such a number is *hidden data*, which a write has to keep. The usual test puts a small integer in its place, and
//! sees whether the type writes the same. That misses the first two types below, which do read small integers:
//!
//! | the type | stored | it writes | it writes the same for | is unreadable |
//! |--|--|--|--|--|
//! | a lenient `Option<u32>` | `2.5` | `null` | a text | yes |
//! | an enum with the codes 1 to 300, and the fallback 0 | `404` | `0` | `405` | yes |
//! | a conversion with `version.as_u64().unwrap_or(1)` | `1` | `2` | a text | no, because the number is small |
//! | one that raises negative numbers to zero | `-3` | `0` | `-2` | no, because a code is not negative |
//! | one that rounds to hundreds | `3601` | `3600` | `3600` | no, because it does not write zero |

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

/// Reports whether the type treats the number like a text, as a lenient field does.
fn is_read_as_invalid(number: Part<'_>) -> bool {
    let may_be_version = as_u64(number.stored).is_some_and(|stored| stored <= MAX_VERSION);
    !may_be_version && effect_of(number, Edit::Junk) == Effect::Ignored
}

/// Reports whether the type writes zero for the number and for its neighbor, as an enum with a fallback does.
fn is_unknown_code(number: Part<'_>) -> bool {
    let is_unsigned = as_u64(number.stored).is_some();
    // Zero, `null` and other empty defaults are *blank*.
    let is_written_as_default = number.reencoded.is_some_and(Item::is_blank);
    is_unsigned && is_written_as_default && effect_of(number, Edit::Neighbor) == Effect::Ignored
}

fn as_u64(number: &Item<'_>) -> Option<u64> {
    number.text()?.parse().ok()
}
