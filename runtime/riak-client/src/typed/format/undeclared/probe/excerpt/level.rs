//! [`Level`]: one large container on the way from the whole value down to an item, reduced to the child that has this item.
//!
//! The way to `b` in `{"title":"Log","rows":[a,b,c,…]}` has two levels, from which [`wrap`] builds
//! `{"title":"Log","rows":[b]}`. Keys count as children:
//!
//! | container | reduction | `position` | `reduced_position` |
//! |--|--|--|--|
//! | the whole value | struct | 3 | 3 |
//! | the list | collection | 1 | 0 |

use std::rc::Rc;

use super::shape::{children_per_row, is_large};
use super::{ByHash, Item, Recoder, Reduction, hash};

pub(super) struct Level<'v> {
    pub(super) container: &'v Item<'v>,
    /// The index of the child that has the item.
    position: usize,
    /// Which other children stay.
    reduction: Rc<Reduction<'v>>,
}

/// The role of the child that has the item, in its container.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Role {
    /// A child of a struct or a tuple.
    Field,
    /// An element, a key or a value of a collection.
    Row,
    /// A child that stays beside each row, because the type requires it.
    Required,
}

impl<'v> Level<'v> {
    pub(super) fn child(&self) -> &'v Item<'v> {
        &self.container.children()[self.position]
    }

    pub(super) fn role(&self) -> Role {
        let Reduction::Collection { required } = &*self.reduction else { return Role::Field };
        if required.iter().any(|it| it.address() == self.child().address()) { Role::Required } else { Role::Row }
    }

    /// Returns the element or the entry that has the child. An entry is a key and a value.
    pub(super) fn row(&self) -> &'v [Item<'v>] {
        let len = children_per_row(self.container);
        &self.container.children()[self.position - self.position % len..][..len]
    }

    /// Returns the index of the child in the reduced container. In a collection, its element or entry comes first.
    pub(super) fn reduced_position(&self) -> usize {
        match *self.reduction {
            Reduction::Struct { .. } => self.position,
            Reduction::Collection { .. } => self.position % children_per_row(self.container),
        }
    }

    /// Encodes the reduced container, with these bytes as the child.
    fn encode_with(&self, child: &[u8]) -> Vec<u8> {
        let mut children: Vec<&[u8]> = match &*self.reduction {
            Reduction::Struct { children } => children.iter().map(AsRef::as_ref).collect(),
            Reduction::Collection { required } => {
                self.row().iter().chain(required.iter().copied()).map(|it| it.bytes).collect()
            }
        };
        children[self.reduced_position()] = child;
        self.container.with_children(children)
    }
}

/// Finds the levels above items. It keeps the reduction of each container, because finding one takes several decodes.
#[derive(Default)]
pub(super) struct LevelFinder<'v> {
    reductions: ByHash<Rc<Reduction<'v>>>,
}

impl<'v> LevelFinder<'v> {
    /// Returns the levels from the whole value `root` down towards `item`. They end at the first container that is
    /// small.
    pub(super) fn down_to(&mut self, recoder: &Recoder, root: &'v Item<'v>, item: &Item<'_>) -> Vec<Level<'v>> {
        let mut levels = Vec::new();
        for (container, position) in root.ancestors_of(item).take_while(|(container, _)| is_large(container)) {
            let is_readable = |bytes: &[u8]| recoder.recode(&wrap(&levels, bytes)).is_some();
            let reduce = || Rc::new(Reduction::of(container, &is_readable));
            let reduction = Rc::clone(self.reductions.entry(hash(container.address())).or_insert_with(reduce));
            let level = Level { container, position, reduction };
            // Reducing the container to a required child would write that child twice.
            if level.role() == Role::Required {
                break;
            }
            levels.push(level);
        }
        levels
    }
}

/// Encodes a whole value that has the item with these `bytes` inside the `levels`. The outermost level comes first.
pub(super) fn wrap(levels: &[Level<'_>], bytes: &[u8]) -> Vec<u8> {
    levels.iter().rev().fold(bytes.to_vec(), |child, level| level.encode_with(&child))
}
