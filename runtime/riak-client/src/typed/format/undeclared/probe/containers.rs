//! Questions about whether an encoded array or map is a collection in Rust, or a struct or a tuple.
//!
//! Each question modifies the container, and lets the type read and write the whole value. What it writes is the *output*.
//! The *baseline* is the output without a modification. Outputs are often compared by their size, which is their number of items,
//! because their bytes can differ in the order of a set, or in a nonce.
//!
//! Answers are cached by `ask`, which returns `None` after too many questions. Each method then returns the answer that makes
//! the write fail if there is hidden data.
//!
//! | question | modification | the answer is yes if |
//! |--|--|--|
//! | is `[1]` a list or a set, and no tuple? | `[1,1]`, and `[]` | the type can read both |
//! | is `{"a":1}` a map, and no struct? | `{"a":1,"a":1}`, and `{"a":1,"junk":1}` | the output has one `a`, and does not just lack `junk` |
//!
//! Three methods ask whether a map is a struct. They differ in which mistake their callers can afford:
//!
//! | method | is used to | in doubt, the map is |
//! |--|--|--|
//! | `is_nested_struct` | refuse the change of a struct with hidden data | a struct |
//! | `may_be_map` | refuse a map whose keys the type has replaced | a map |
//! | `is_collection`, in `answers.rs` | share answers between the entries of a map | what the first map at its place is |

use super::{Blob, Item, JUNK, Kind, Prober};

impl<'v> Prober<'v> {
    /// Reports whether a container is a struct or a tuple, other than the outermost one.
    pub(crate) fn is_nested_struct(&self, container: &'v Item<'v>) -> bool {
        let Some(first) = container.children().first() else { return !self.is_outermost(container) };
        // With an `untagged` enum, one element of a list can be a struct, and the next one a map. So maps share this answer only
        // if they begin with the same key. That can cost a probe for each map, so callers ask only if the answer matters.
        let question = ("is_struct", (container.kind == Kind::Map).then_some(first.hash));
        !self.is_outermost(container)
            && self.ask(container, question, || !self.behaves_as_collection(container)).unwrap_or(true)
    }

    pub(crate) fn is_outermost(&self, item: &Item<'_>) -> bool {
        item.address() == self.round_trip_of(item).input.address()
    }

    /// Tests whether a container with at least one child is a list, a set or a map.
    pub(super) fn behaves_as_collection(&self, container: &'v Item<'v>) -> bool {
        if container.kind == Kind::Map { self.behaves_as_map(container) } else { self.behaves_as_list(container) }
    }

    fn behaves_as_list(&self, array: &'v Item<'v>) -> bool {
        let elements = array.children();
        let accepts_more = self.output_with_children(array, elements.iter().chain(&elements[..1])).is_some();
        // A tuple whose elements have defaults accepts `[]` too, but then writes as many elements as before.
        accepts_more && self.output_with_children(array, []).is_some_and(|it| !self.has_baseline_size(array, &it))
    }

    /// A plain struct refuses repeated keys. The two tests also recognize a struct whose errors are caught:
    ///
    /// | the struct is | with repeated keys, the type | with an unknown key, the type |
    /// |--|--|--|
    /// | in an `untagged` enum that falls back to a `Value` | writes that `Value`, which has more fields than the baseline | |
    /// | read from a `Value` by `deserialize_with` | writes the baseline | ignores the key |
    fn behaves_as_map(&self, map: &'v Item<'v>) -> bool {
        let has_no_effect = |output: Blob| self.has_baseline_size(map, &output);
        let merges_repeated_keys = self.output_with_repeated_keys(map).is_some_and(has_no_effect);
        let ignores_unknown_key = || self.output_with_unknown_key(map).is_some_and(has_no_effect);
        // A map keeps an unknown key, or refuses it because its keys are numbers.
        merges_repeated_keys && !ignores_unknown_key()
    }

    /// Reports whether the type accepts repeated keys in a map. Unlike `is_collection`, this is also true if the keys are
    /// variants with `#[serde(other)]`, where an unknown key seems to be ignored.
    pub(crate) fn may_be_map(&self, map: &'v Item<'v>) -> bool {
        let question = ("may_be_map", map.children().first().map(|key| key.hash));
        self.is_collection(map)
            || self.ask(map, question, || self.output_with_repeated_keys(map).is_some()).unwrap_or(true)
    }

    fn output_with_repeated_keys(&self, map: &'v Item<'v>) -> Option<Blob> {
        self.output_with_children(map, map.children().iter().chain(map.children()))
    }

    fn output_with_unknown_key(&self, map: &'v Item<'v>) -> Option<Blob> {
        let (key, first_value) = (map.notation().short_text(JUNK), map.children()[1].bytes);
        let children: Vec<_> = map.children().iter().map(|child| child.bytes).chain([&key, first_value]).collect();
        self.output_with(map, &map.with_children(&children))
    }
}
