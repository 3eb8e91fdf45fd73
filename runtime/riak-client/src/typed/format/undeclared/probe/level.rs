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
    /// An element, a key or a value of a collection.
    Row,
    /// A child that the outline of a collection keeps beside each row. As a row, it would occur twice.
    Companion,
}

impl<'v> Level<'v> {
    pub(super) fn child(&self) -> &'v Item<'v> {
        &self.container.children()[self.position]
    }

    pub(super) fn role(&self) -> Role {
        let Outline::Collection { companions } = &*self.outline else { return Role::Field };
        let is_companion = companions.iter().any(|it| self.container.position_of(it) == self.position);
        if is_companion { Role::Companion } else { Role::Row }
    }

    /// Returns the index of the child in the reduced container.
    pub(super) fn reduced_position(&self) -> usize {
        match *self.outline {
            Outline::Struct { .. } => self.position,
            Outline::Collection { .. } => self.position % self.children_per_row(),
        }
    }

    /// A key and its value stay together.
    fn children_per_row(&self) -> usize {
        if self.container.kind == Kind::Map { 2 } else { 1 }
    }

    /// Encodes the reduced container, with these bytes as the child.
    fn reduce(&self, child: &[u8]) -> Vec<u8> {
        let mut children: Vec<&[u8]> = match &*self.outline {
            Outline::Struct { children } => children.iter().map(AsRef::as_ref).collect(),
            Outline::Collection { companions } => {
                let start = self.position - self.reduced_position();
                let row = &self.container.children()[start..start + self.children_per_row()];
                row.iter().chain(companions.iter().copied()).map(|it| it.bytes).collect()
            }
        };
        children[self.reduced_position()] = child;
        self.container.with_children(children)
    }
}

/// Encodes a whole value that has the item with these `bytes` inside the `levels`. The outermost level comes first.
pub(super) fn wrap(levels: &[Level<'_>], bytes: &[u8]) -> Vec<u8> {
    levels.iter().rev().fold(bytes.to_vec(), |child, level| level.reduce(&child))
}
