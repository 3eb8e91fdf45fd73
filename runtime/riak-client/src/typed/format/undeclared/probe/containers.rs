//! Questions about how the program's type reads a stored array or map.
//!
//! Each question makes an [`Edit`] to the stored item of a [`Part`], lets the type read and write the result, and looks
//! at the [`Effect`]. Some containers are neither a collection nor a struct, such as a tuple or an empty array.

use super::{Edit, Effect, Kind, Part, effect_of};

/// Reports whether a container is a list, a set or a map in Rust.
///
/// | container | is a collection if the type |
/// |--|--|
/// | `[1,2]` | reads `[1,2,1]`, and writes something else for `[]` |
/// | `{"a":1}` | writes one entry for `{"a":1,"a":1}`, and does not ignore an unknown key |
pub(crate) fn is_collection(container: Part<'_>) -> bool {
    let effect = |edit| effect_of(container, edit);
    match container.stored.kind {
        _ if container.stored.child_count() == 0 => false,
        Kind::Array => {
            effect(Edit::RepeatFirstElement).is_accepted() && effect(Edit::RemoveChildren) == Effect::Changed
        }
        _ => effect(Edit::RepeatChildren) == Effect::Ignored && !ignores_unknown_key(container),
    }
}

/// Reports whether a container is a struct in Rust. A struct refuses `{"a":1,"a":1}`, unless it does not declare `a`,
/// or is converted from a `Value`. In these two cases, it differs from a map in that it ignores an unknown key.
pub(crate) fn is_struct(container: Part<'_>) -> bool {
    container.stored.kind == Kind::Map
        && (effect_of(container, Edit::RepeatChildren) == Effect::Refused || ignores_unknown_key(container))
}

/// Adds a junk key twice: with the value of the first entry, and with a junk text. A struct ignores both additions. One
/// alone would not do, because a collection can ignore it too:
///
/// | collection | stored | with the added key | it writes |
/// |--|--|--|--|
/// | reads each unknown key as `Other` | `{"Other":1}` | `{"Other":1,"junk":1}` | `{"Other":1}` |
/// | skips entries with an invalid value | `{"a":1}` | `{"a":1,"junk":"junk"}` | `{"a":1}` |
fn ignores_unknown_key(map: Part<'_>) -> bool {
    let Some(first) = map.stored.entries().next() else { return false };
    let values = [Some(first.value.bytes), None];
    values.into_iter().all(|value| effect_of(map, Edit::AddUnknownKey(value)) == Effect::Ignored)
}
