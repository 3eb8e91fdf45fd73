//! [`Level`]: one large container on the way from the whole value down to an item, reduced to the child that has this item.
//!
//! The way to `b` in `{"title":"Log","rows":[a,b,c,…]}` has two levels, from which [`wrap`] builds
//! `{"title":"Log","rows":[b]}`. Keys count as children:
//!
//! | container | outline | `position` | `reduced_position` |
//! |--|--|--|--|
//! | the whole value | struct | 3 | 3 |
//! | the list | collection | 1 | 0 |

use std::rc::Rc;

use super::outline::Outline;
use super::{Item, Kind};

pub(super) struct Level<'v> {
    pub(super) container: &'v Item<'v>,
    /// The index of the child that has the item.
    pub(super) position: usize,
    /// Which other children stay.
    pub(super) outline: Rc<Outline<'v>>,
}

/// What the child at a level is.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Role {
    /// A child of a struct or a tuple.
    Field,
    /// An element or a value of a collection.
    Row,
    /// A key of a collection, or a child that its outline keeps anyway. The collection cannot be reduced to such a child.
    Other,
}

impl Level<'_> {
    pub(super) fn role(&self) -> Role {
        let Outline::Collection { companions } = &*self.outline else { return Role::Field };
        let is_key = self.container.kind == Kind::Map && self.position.is_multiple_of(2);
        let is_companion = companions.iter().any(|it| self.container.position_of(it) == self.position);
        if is_key || is_companion { Role::Other } else { Role::Row }
    }

    /// Returns the index of the child in the reduced container.
    pub(super) fn reduced_position(&self) -> usize {
        match (&*self.outline, self.container.kind) {
            (Outline::Struct { .. }, _) => self.position,
            // The key comes first.
            (Outline::Collection { .. }, Kind::Map) => 1,
            (Outline::Collection { .. }, _) => 0,
        }
    }

    /// Encodes the reduced container, with these bytes as the child.
    fn reduce(&self, child: &[u8]) -> Vec<u8> {
        match &*self.outline {
            Outline::Struct { children } => {
                let mut children: Vec<&[u8]> = children.iter().map(AsRef::as_ref).collect();
                children[self.position] = child;
                self.container.with_children(children)
            }
            Outline::Collection { companions } => {
                let key =
                    (self.container.kind == Kind::Map).then(|| self.container.children()[self.position - 1].bytes);
                self.container.with_children(key.into_iter().chain([child]).chain(companions.iter().map(|it| it.bytes)))
            }
        }
    }
}

/// Encodes a whole value that has the item with these `bytes` inside the `levels`. The outermost level comes first.
pub(super) fn wrap(levels: &[Level<'_>], bytes: &[u8]) -> Vec<u8> {
    levels.iter().rev().fold(bytes.to_vec(), |child, level| level.reduce(&child))
}
