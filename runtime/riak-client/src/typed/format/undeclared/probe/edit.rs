//! [`Edit`]: a small change to one item of an encoded value, which shows how the program's type reads that item.

use super::{Entry, Item, JUNK, Step};

/// The examples for a field show the struct around the item, which is the `1`.
#[derive(Clone, Copy)]
pub(super) enum Edit<'v> {
    /// Replaces a number or a boolean by another one, and any other item by a text that no value is expected to have.
    Junk,
    /// Replaces any item by that text.
    JunkText,
    /// Replaces the item by this encoded one.
    Replace(&'v [u8]),
    /// `[1,2]` to `[1,2,1,2]`, and `{"a":1}` to `{"a":1,"a":1}`.
    RepeatChildren,
    /// `{"a":1}` to `{"a":1,"junk":1}`. The map must not be empty.
    AddUnknownKey,
    /// Exchanges the first element of an array with the one at this index.
    SwapElements(usize),
    /// `{"a":1,"b":2}` to `{"b":2}`.
    RemoveField,
    /// `{"a":1}` to `{"a":1,"a":1}`.
    RepeatField,
    /// `{"a":1}` to `{"a":1,"c":3}`, for the entry `"c":3`.
    AddBesideField(Entry<'v>),
    /// `{"a":1}` to `{"c":3}`, for the entry `"c":3`.
    ReplaceField(Entry<'v>),
}

impl<'v> Edit<'v> {
    /// Returns the bytes of the whole value `root`, with this edit to its descendant `item`.
    pub(super) fn apply(self, root: &'v Item<'v>, item: &'v Item<'v>) -> Vec<u8> {
        let junk_text = item.notation().short_text(JUNK);
        let children = |container: &'v Item<'v>| container.parse_children().map(|child| child.bytes);
        let edited_item = match self {
            Self::Junk => item.other_value(JUNK),
            Self::JunkText => junk_text,
            Self::Replace(bytes) => bytes.to_vec(),
            Self::RepeatChildren => item.with_children(children(item).chain(children(item))),
            Self::AddUnknownKey => {
                let first_value = item.children()[1].bytes;
                item.with_children(item.children().iter().map(|child| child.bytes).chain([&junk_text, first_value]))
            }
            Self::SwapElements(index) => {
                let mut elements: Vec<_> = children(item).collect();
                elements.swap(0, index);
                item.with_children(elements)
            }
            Self::RemoveField => return replace_field(root, item, |_| vec![]),
            Self::RepeatField => return replace_field(root, item, |field| vec![field, field]),
            Self::AddBesideField(entry) => return replace_field(root, item, |field| vec![field, entry]),
            Self::ReplaceField(entry) => return replace_field(root, item, |_| vec![entry]),
        };
        root.with_replaced(item, &edited_item)
    }
}

/// Returns the bytes of `root`, in which the field with this `value` is replaced by the entries that `replace` returns for it.
fn replace_field<'v>(
    root: &'v Item<'v>,
    value: &'v Item<'v>,
    replace: impl Fn(Entry<'v>) -> Vec<Entry<'v>>,
) -> Vec<u8> {
    let Some((map, Step::Key(key), _)) = root.ancestors_of(value).last() else { unreachable!("the item is in a map") };
    let entries = replace(Entry { key, value }).into_iter().flat_map(Entry::bytes);
    root.with_replaced(map, &map.with_children(map.children_without(key).chain(entries)))
}
