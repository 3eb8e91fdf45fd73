//! [`Excerpt`]: a small copy of a large value, which has only one *row*. A row is a child of a large collection.
//!
//! A *probe* edits one item, and lets the program's type decode the value. With the whole value, a probe in each of 10,000 rows
//! would take quadratic time. So an item in a row is probed in an excerpt. For the `7`, if `entries` is an alias of `rows`:
//!
//! | | |
//! |--|--|
//! | stored | `{"entries":[{"n":6},{"n":7},…]}` |
//! | what the type writes for it | `{"rows":[{"n":6},{"n":7},…]}` |
//! | the excerpt | `{"entries":[{"n":7}]}` |
//! | the path to the row in what the type writes for the excerpt | `rows[0]` |
//!
//! The caller checks that the type writes the same row for the excerpt as for the whole value.

use std::cell::RefCell;
use std::rc::Rc;

use super::level::{Level, Role, wrap};
use super::outline::{Outline, Reduction, is_large};
use super::{ByHash, Edit, Item, Kind, Part, Prober, Step, hash};

pub(super) struct Excerpt<'v> {
    pub(super) bytes: Vec<u8>,
    /// The path to the row in what the type writes for the excerpt.
    pub(super) path_in_output: Vec<Step<'v>>,
    /// The path to the probed item in `bytes`, as the index of each child.
    path_to_item: Vec<usize>,
    row: Row<'v>,
}

#[derive(Clone, Copy)]
struct Row<'v> {
    stored: &'v Item<'v>,
    written: Written<'v>,
    /// How many containers are around the row.
    depth: usize,
}

/// What the type writes for a stored item, as a part of the whole value.
#[derive(Clone, Copy)]
enum Written<'v> {
    Item(&'v Item<'v>),
    /// The stored item is in a set, so it is unknown which element of this array it has become.
    AnElementOf(&'v Item<'v>),
}

/// Makes excerpts. Each of its caches has an entry for a large container.
#[derive(Default)]
pub(super) struct Excerpts<'v> {
    outlines: RefCell<ByHash<Rc<Outline<'v>>>>,
    elements_of_sets: RefCell<ByHash<ByHash<&'v Item<'v>>>>,
}

impl<'v> Excerpts<'v> {
    /// Yields the excerpts for the stored item of `part`, beginning with the smallest. There is none if the item is in no row.
    pub(super) fn of(&self, part: Part<'v>) -> impl Iterator<Item = Excerpt<'v>> {
        [Reduction::Strong, Reduction::Weak].into_iter().map_while(move |reduction| self.make(part, reduction))
    }

    /// Walks down to the item, and returns the excerpt for the innermost row on that way.
    fn make(&self, part: Part<'v>, reduction: Reduction) -> Option<Excerpt<'v>> {
        let ancestors = part.prober.root_of(part.stored).ancestors_of(part.stored);
        let large_ancestors = ancestors.take_while(|(container, ..)| is_large(container));
        let (mut levels, mut path_in_output, mut innermost_row) = (Vec::new(), Vec::new(), None);
        for ((container, _, child), (step, written)) in large_ancestors.zip(way_in_output(part)) {
            let outline = self.outline(part.prober, &levels, container, reduction);
            let level = Level { container, position: container.position_of(child), outline };
            match (level.role(), written) {
                (Role::Row, _) => {
                    // The only element of an array has the index 0. A value of a map keeps its key.
                    path_in_output.push(if container.kind == Kind::Array { Step::Index(0) } else { step });
                    innermost_row = Some(Row { stored: child, written, depth: levels.len() + 1 });
                }
                (Role::Field, Written::Item(_)) => path_in_output.push(step),
                _ => break,
            }
            levels.push(level);
        }

        // The row is copied as a whole, so the levels inside it are not needed.
        let row = innermost_row?;
        levels.truncate(row.depth);
        path_in_output.truncate(row.depth);
        let path_in_row =
            row.stored.ancestors_of(part.stored).map(|(container, _, child)| container.position_of(child));
        let path_to_item = levels.iter().map(Level::reduced_position).chain(path_in_row).collect();
        Some(Excerpt { bytes: wrap(&levels, row.stored.bytes), path_in_output, path_to_item, row })
    }

    /// Returns the outline of a large `container`, to which the `levels` lead.
    fn outline(
        &self,
        prober: &Prober<'v>,
        levels: &[Level<'v>],
        container: &'v Item<'v>,
        reduction: Reduction,
    ) -> Rc<Outline<'v>> {
        let is_readable = |bytes: &[u8]| prober.recode(&wrap(levels, bytes)).is_some();
        let make = || Outline::new(container, reduction, is_readable).into();
        Rc::clone(self.outlines.borrow_mut().entry(hash((container.address(), reduction))).or_insert_with(make))
    }

    /// Returns what the type writes for the row of an excerpt as a part of the whole value. For a row of a set, that is the
    /// element that equals `in_excerpt`, which the type has written for the excerpt.
    pub(super) fn expected_row(&self, excerpt: &Excerpt<'v>, in_excerpt: &Item<'_>) -> Option<&'v Item<'v>> {
        match excerpt.row.written {
            Written::Item(row) => Some(row),
            Written::AnElementOf(set) => {
                let by_hash = || set.children().iter().map(|element| (element.unordered_hash, element)).collect();
                let mut sets = self.elements_of_sets.borrow_mut();
                sets.entry(hash(set.address())).or_insert_with(by_hash).get(&in_excerpt.unordered_hash).copied()
            }
        }
    }
}

/// Yields each step from the whole value down to `part`, in what the type writes, together with the item that it leads to. The
/// steps end where stored and written items are no longer paired.
fn way_in_output(part: Part<'_>) -> impl Iterator<Item = (Step<'_>, Written<'_>)> {
    let last_paired = part.nearest_reencoded;
    let paired = part.prober.root_of(last_paired).ancestors_of(last_paired);
    let into_set = (last_paired.kind == Kind::Array).then_some((Step::Index(0), Written::AnElementOf(last_paired)));
    paired.map(|(_, step, child)| (step, Written::Item(child))).chain(into_set)
}

impl Excerpt<'_> {
    /// Returns the bytes of this excerpt with an edit to the probed item.
    pub(super) fn edited(&self, edit: Edit<'_>) -> Option<Vec<u8>> {
        let root = Item::parse(self.row.stored.notation(), &self.bytes)?;
        let item = self.path_to_item.iter().fold(&root, |container, &position| &container.children()[position]);
        Some(edit.apply(&root, item))
    }
}
