//! [`Excerpt`]: a small copy of a large value, which has only one *row*. A row is a child of a large collection.
//!
//! A *probe* edits one item, and lets the program's type decode the value. With the whole value, a probe in each of 10,000 rows
//! would take quadratic time. So an item in a row is probed in an excerpt. For the `7` in
//! `{"title":"Log","rows":[{"n":6},{"n":7},…]}`, that is `{"title":"Log","rows":[{"n":7}]}`.

use std::cell::RefCell;
use std::rc::Rc;

use super::level::{Level, Role, wrap};
use super::outline::{Outline, Reduction, is_large};
use super::{ByHash, Item, JUNK, Notation, Recoder, hash};

pub(super) struct Excerpt {
    pub(super) bytes: Vec<u8>,
    pub(super) notation: Notation,
    /// Whether the row is inside an `untagged` enum, or something else that tries several types.
    pub(super) has_alternatives: bool,
    /// The index of each child on the way from the outermost item of `bytes` down to the probed one.
    path: Vec<usize>,
}

impl Excerpt {
    /// Returns the probed item. `root` is the result of parsing `bytes`.
    pub(super) fn item_in<'r>(&self, root: &'r Item<'r>) -> &'r Item<'r> {
        self.path.iter().fold(root, |container, &position| &container.children()[position])
    }
}

/// Makes excerpts. Its caches have an entry for each large container, because finding one takes several decodes.
#[derive(Default)]
pub(super) struct Excerpts<'v> {
    outlines: RefCell<ByHash<Rc<Outline<'v>>>>,
    has_alternatives: RefCell<ByHash<bool>>,
}

impl<'v> Excerpts<'v> {
    /// Returns the excerpt of the value `root` for its descendant `item`; `None` if the item is in no row.
    pub(super) fn make(&self, recoder: &Recoder, root: &'v Item<'v>, item: &Item<'_>) -> Option<Excerpt> {
        let mut levels = self.levels_above_row(recoder, root, item, Reduction::Full)?;
        let has_alternatives = self.has_alternatives(recoder, &levels);
        if has_alternatives {
            levels = self.levels_above_row(recoder, root, item, Reduction::OnlyRows)?;
        }
        let row = levels.last()?.child();
        let path_in_row = row.ancestors_of(item).map(|(container, _, child)| container.position_of(child));
        let path = levels.iter().map(Level::reduced_position).chain(path_in_row).collect();
        Some(Excerpt { bytes: wrap(&levels, row.bytes), notation: root.notation(), has_alternatives, path })
    }

    /// Returns the large containers from `root` down to the innermost row that has `item`; `None` if there is no such row.
    fn levels_above_row(
        &self,
        recoder: &Recoder,
        root: &'v Item<'v>,
        item: &Item<'_>,
        reduction: Reduction,
    ) -> Option<Vec<Level<'v>>> {
        let mut levels = Vec::new();
        for (container, _, child) in root.ancestors_of(item).take_while(|(container, ..)| is_large(container)) {
            let is_readable = |bytes: &[u8]| recoder.recode(&wrap(&levels, bytes)).is_some();
            let mut outlines = self.outlines.borrow_mut();
            let cached = outlines.entry(hash((container.address(), reduction)));
            let outline = Rc::clone(cached.or_insert_with(|| Outline::new(container, reduction, &is_readable).into()));
            let level = Level { container, position: container.position_of(child), outline };
            if level.role() == Role::Companion {
                break;
            }
            levels.push(level);
        }
        // The row is copied as a whole, because its fields may depend on each other.
        let row_level = levels.iter().rposition(|level| level.role() == Role::Row)?;
        levels.truncate(row_level + 1);
        Some(levels)
    }

    /// Reports whether the type may try something else if it cannot read the collection at the last of the `levels`, as an
    /// `untagged` enum around that collection does. That the type reads a reduced value then proves nothing.
    fn has_alternatives(&self, recoder: &Recoder, levels: &[Level<'v>]) -> bool {
        let Some((Level { container: collection, .. }, outer_levels)) = levels.split_last() else { return false };
        // Without an alternative, a text in place of the collection causes this error of `serde`, and nothing replaces it.
        let test = || {
            let with_text = wrap(outer_levels, &collection.notation().short_text(JUNK));
            !recoder.error_of(with_text).is_some_and(|reason| reason.contains("invalid type"))
        };
        *self.has_alternatives.borrow_mut().entry(hash(collection.address())).or_insert_with(test)
    }
}
