//! [`Excerpt`]: a small copy of a large value, which has only one *row*. A row is a child of a large collection.
//!
//! A *probe* edits one item, and lets the program's type decode the value. With the whole value, a probe in each of 10,000 rows
//! would take quadratic time. So an item in a row is probed in an excerpt. For the `7` in
//! `{"title":"Log","rows":[{"n":6},{"n":7},…]}`, that is `{"title":"Log","rows":[{"n":7}]}`.

use std::cell::RefCell;
use std::rc::Rc;

use super::level::{Level, Role, wrap};
use super::outline::{Outline, is_large};
use super::{ByHash, Item, Notation, Recoder, hash};

pub(super) struct Excerpt {
    pub(super) bytes: Vec<u8>,
    pub(super) notation: Notation,
    /// The index of each child on the way from the outermost item of `bytes` down to the probed one.
    path: Vec<usize>,
}

impl Excerpt {
    /// Returns the probed item. `root` is the result of parsing `bytes`.
    pub(super) fn item_in<'r>(&self, root: &'r Item<'r>) -> &'r Item<'r> {
        self.path.iter().fold(root, |container, &position| &container.children()[position])
    }
}

/// Makes excerpts. It keeps the outline of each large container, because finding one takes several decodes.
#[derive(Default)]
pub(super) struct Excerpts<'v> {
    outlines: RefCell<ByHash<Rc<Outline<'v>>>>,
}

impl<'v> Excerpts<'v> {
    /// Returns the excerpt of the value `root` for its descendant `item`; `None` if the item is in no row.
    pub(super) fn make(&self, recoder: &Recoder, root: &'v Item<'v>, item: &Item<'_>) -> Option<Excerpt> {
        let mut levels = self.levels_above(recoder, root, item);
        // The innermost row is copied as a whole, because its fields may depend on each other.
        let row_level = levels.iter().rposition(|level| level.role() == Role::Row)?;
        levels.truncate(row_level + 1);
        let row = levels[row_level].child();

        let path_in_row = row.ancestors_of(item).map(|(container, _, child)| container.position_of(child));
        let path = levels.iter().map(Level::reduced_position).chain(path_in_row).collect();
        Some(Excerpt { bytes: wrap(&levels, row.bytes), notation: root.notation(), path })
    }

    /// Returns the large containers from `root` down towards `item`, as far as they can be reduced.
    fn levels_above(&self, recoder: &Recoder, root: &'v Item<'v>, item: &Item<'_>) -> Vec<Level<'v>> {
        let mut levels = Vec::new();
        for (container, _, child) in root.ancestors_of(item).take_while(|(container, ..)| is_large(container)) {
            let is_readable = |bytes: &[u8]| recoder.recode(&wrap(&levels, bytes)).is_some();
            let mut outlines = self.outlines.borrow_mut();
            let cached = outlines.entry(hash(container.address()));
            let outline = Rc::clone(cached.or_insert_with(|| Outline::new(container, &is_readable).into()));
            let level = Level { container, position: container.position_of(child), outline };
            if level.role() == Role::Companion {
                break;
            }
            levels.push(level);
        }
        levels
    }
}
