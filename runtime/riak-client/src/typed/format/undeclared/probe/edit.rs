//! [`Edit`]: a small change to one item of an encoded value, which shows how the program's type reads that item.

use super::{Entry, Item, JUNK, Step, hash};

/// The last four edits change a field. They have to be applied to its value, which is the `1` in their examples.
#[derive(Clone, Copy)]
pub(super) enum Edit<'v> {
    /// Changes nothing.
    Keep,
    /// Replaces a number or a boolean by another one, and any other item by a text that no value is expected to have.
    Junk,
    /// Replaces any item by that text.
    JunkText,
    /// Replaces the item by this encoded one.
    Replace(&'v [u8]),
    /// `{"a":1}` to `{"a":1,"a":1}`.
    RepeatChildren,
    /// `[1,2]` to `[1,2,1]`.
    RepeatFirstElement,
    /// `[1,2]` to `[2]`.
    RemoveFirstElement,
    /// `[1,2]` to `[2,1]`.
    ReverseElements,
    /// `[1,2]` to `[]`.
    RemoveChildren,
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

/// What an edit does to the *output*, which the type writes after reading the edited value.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Effect {
    /// The type cannot read the edited value.
    Refused,
    /// The output is the same as without the edit.
    Ignored,
    /// The output contains the junk text.
    JunkWritten,
    /// The output changes in another way.
    Changed,
    /// The edit was not tried, because the write has tried too many.
    Unknown,
}

impl Effect {
    /// Reports whether the type has certainly read the edited value.
    pub(super) fn is_accepted(self) -> bool {
        !matches!(self, Self::Refused | Self::Unknown)
    }

    /// Includes an unknown effect, because an item that the type ignores is protected from being lost.
    pub(super) fn may_be_ignored(self) -> bool {
        matches!(self, Self::Ignored | Self::Unknown)
    }
}

impl<'v> Edit<'v> {
    /// Returns a hash of this edit, with the arguments on which its effect depends.
    pub(super) fn id(self) -> u64 {
        let argument = match self {
            Self::Replace(bytes) => hash(bytes),
            // These test a key, so the elements of a list share them although their values differ.
            Self::AddBesideField(entry) | Self::ReplaceField(entry) => entry.key.hash,
            // That includes `SwapElements`, whose effect is the same for any two different elements.
            _ => 0,
        };
        hash((std::mem::discriminant(&self), argument))
    }

    /// Reports whether this edit adds children to an array or a map, or removes them.
    pub(super) fn changes_child_count(self) -> bool {
        matches!(
            self,
            Self::RepeatChildren
                | Self::RepeatFirstElement
                | Self::RemoveChildren
                | Self::RemoveFirstElement
                | Self::AddUnknownKey
        )
    }

    /// Returns the bytes of the whole value `root`, with this edit to its descendant `item`.
    pub(super) fn apply(self, root: &'v Item<'v>, item: &'v Item<'v>) -> Vec<u8> {
        let junk_text = item.notation().short_text(JUNK);
        let children = |container: &'v Item<'v>| container.parse_children().map(|child| child.bytes);
        let edited_item = match self {
            Self::Keep => item.bytes.to_vec(),
            Self::Junk => item.other_value(JUNK),
            Self::JunkText => junk_text,
            Self::Replace(bytes) => bytes.to_vec(),
            Self::RepeatChildren => item.with_children(children(item).chain(children(item))),
            Self::RepeatFirstElement => item.with_children(children(item).chain(children(item).take(1))),
            Self::RemoveFirstElement => item.with_children(children(item).skip(1)),
            Self::ReverseElements => item.with_children(item.children().iter().rev().map(|element| element.bytes)),
            Self::RemoveChildren => item.with_children(children(item).take(0)),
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
