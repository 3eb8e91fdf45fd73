//! [`Edit`]: a small change to one item of an encoded value, whose effect shows how the program's type reads that item.

use super::{Entry, Item, JUNK, Unordered, hash};

/// The last four edits change a field. They have to be applied to its value, which is the `1` in their examples.
#[derive(Clone, Copy)]
pub(super) enum Edit<'v> {
    /// Replaces a number or a boolean by another one, and any other item by *junk*: a text that no value is expected to
    /// have.
    OtherValue,
    /// Replaces the item by junk, even if it is a number.
    Junk,
    /// Replaces an integer by the next or the previous one.
    Neighbor,
    /// Replaces the item by this encoded one.
    Replace(&'v [u8]),
    /// `{"a":1}` to `{"a":1,"a":1}`.
    RepeatChildren,
    /// `[1,2]` to `[1,2,1]`. The last element is removed again in the output, so a type that keeps any order ignores
    /// this edit.
    RepeatFirstElement,
    /// `[1,2]` to `[]`.
    RemoveChildren,
    /// `{"a":1}` to `{"a":1,"junk":…}`, with this encoded value, or else with junk.
    AddUnknownKey(Option<&'v [u8]>),
    /// Exchanges the first element of an array with the one at this index.
    SwapElements(usize),
    /// `[1,2,3]` to `[3,2,1]`. The array is reversed again in the output, so a type that keeps any order ignores this
    /// edit.
    ReverseTwice,
    /// `{"a":1,"b":2}` to `{"b":2}`.
    RemoveField,
    /// `{"a":1}` to `{"a":1,"a":1}`.
    RepeatField,
    /// `{"a":1}` to `{"a":1,"c":3}`, for the entry `"c":3`.
    AddBesideField(Entry<'v>),
    /// `{"a":1}` to `{"c":3}`, for the entry `"c":3`.
    ReplaceField(Entry<'v>),
}

impl Edit<'_> {
    /// Returns a hash that differs for the different edits of one item.
    pub(super) fn id(self) -> u64 {
        let argument = match self {
            Self::AddBesideField(entry) | Self::ReplaceField(entry) => entry.key.hash,
            Self::Replace(bytes) | Self::AddUnknownKey(Some(bytes)) => hash(bytes),
            Self::SwapElements(index) => hash(index),
            _ => 0,
        };
        hash((std::mem::discriminant(&self), argument))
    }

    /// Reports whether this edit shows in which order the type writes an array.
    pub(super) fn tests_order(self) -> bool {
        matches!(self, Self::SwapElements(_) | Self::ReverseTwice | Self::RepeatFirstElement)
    }

    /// Returns the arrays in which another order is no effect of this edit.
    pub(super) fn unordered(self) -> Unordered {
        if self.tests_order() { Unordered::Sets } else { Unordered::AllArrays }
    }

    /// Returns the bytes of the whole value `root`, with this edit to its descendant `item`.
    pub(super) fn apply<'r>(self, root: &'r Item<'r>, item: &'r Item<'r>) -> Vec<u8> {
        let children = || item.parse_children().map(|child| child.bytes);
        let edited_item = match self {
            Self::OtherValue => item.other_value(JUNK),
            Self::Junk => item.notation().short_text(JUNK),
            Self::Neighbor => with_last_bit_flipped(item.bytes),
            Self::Replace(bytes) => bytes.to_vec(),
            Self::RepeatChildren => item.with_children(children().chain(children())),
            Self::RepeatFirstElement => item.with_children(children().chain(children().take(1))),
            Self::RemoveChildren => item.with_children(children().take(0)),
            Self::AddUnknownKey(value) => {
                let junk = item.notation().short_text(JUNK);
                item.with_children(
                    item.children().iter().map(|child| child.bytes).chain([&junk, value.unwrap_or(&junk)]),
                )
            }
            Self::SwapElements(index) => {
                let mut elements: Vec<_> = children().collect();
                elements.swap(0, index);
                item.with_children(elements)
            }
            Self::ReverseTwice => item.with_children(children().collect::<Vec<_>>().iter().rev()),
            Self::RemoveField => return replace_field(root, item, |_| vec![]),
            Self::RepeatField => return replace_field(root, item, |field| vec![field, field]),
            Self::AddBesideField(entry) => return replace_field(root, item, |field| vec![field, entry.bytes()]),
            Self::ReplaceField(entry) => return replace_field(root, item, |_| vec![entry.bytes()]),
        };
        root.with_replaced(item, &edited_item)
    }
}

/// In all three notations, the last bit of an integer's encoding is its lowest one. In JSON, `404` becomes `405`.
fn with_last_bit_flipped(integer: &[u8]) -> Vec<u8> {
    let (last, others) = integer.split_last().expect("an item has bytes");
    [others, &[last ^ 1]].concat()
}

/// The bytes of a key and of its value.
type EntryBytes<'b> = [&'b [u8]; 2];

/// Returns the bytes of `root`, in which the field with this `value` is replaced by the entries that `replace` returns
/// for it.
fn replace_field<'b, 'r: 'b>(
    root: &'r Item<'r>,
    value: &'r Item<'r>,
    replace: impl Fn(EntryBytes<'b>) -> Vec<EntryBytes<'b>>,
) -> Vec<u8> {
    let (map, position) = root.ancestors_of(value).last().expect("the value is in a map");
    let key = &map.children()[position - 1];
    let other_fields = map.children_without(key).map(|bytes| -> &'b [u8] { bytes });
    let replacement = replace([key.bytes, value.bytes]).into_iter().flatten();
    root.with_replaced(map, &map.with_children(other_fields.chain(replacement)))
}
