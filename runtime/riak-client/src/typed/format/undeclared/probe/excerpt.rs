//! [`Excerpt`]: a small copy of a large value, in which one *row* can be probed. A row is a child of a large collection.
//!
//! A probe lets the program's type decode a value, so 10,000 probes of a value with 10,000 rows would take quadratic time. An
//! excerpt has only the row with the probed item, and what the type needs to reach it. For an item in `b`:
//!
//! | | |
//! |--|--|
//! | whole value | `{"title":"Log","rows":[a,b,c,…],"tags":[x,y,…],"text":"A long…"}` |
//! | excerpt with [`Reduction::Strong`] | `{"title":"Log","rows":[b],"tags":[x],"text":""}` |
//! | excerpt with [`Reduction::Weak`] | `{"title":"Log","rows":[b,…],"tags":[x,y,…],"text":"A long…"}` |
//!
//! This file only guesses what can be left out. The caller checks that the type writes the same for the row as it does in the
//! whole value.

use std::borrow::Cow;
use std::cell::RefCell;
use std::rc::Rc;

use super::{ByHash, Edit, Entry, Item, Kind, Part, Prober, Step, hash};

/// An item with more bytes than this is *large*.
const MAX_SMALL_LEN: usize = 512;

/// A container with more children than this is taken for a collection. The keys of a map count as children.
const MAX_CHILDREN_OF_STRUCT: usize = 128;

pub(super) struct Excerpt<'v> {
    pub(super) bytes: Vec<u8>,
    /// The path to the row in what the type writes for the excerpt.
    pub(super) path_in_output: Vec<Step<'v>>,
    /// The path to the probed item in `bytes`, as the position of each child.
    positions: Vec<usize>,
    written: Written<'v>,
    whole: &'v Item<'v>,
}

/// What the type writes for a row as a part of the whole value.
#[derive(Clone, Copy)]
enum Written<'v> {
    Item(&'v Item<'v>),
    /// The row is in a set, so it is unknown which element of this array it has become.
    AnElementOf(&'v Item<'v>),
}

#[derive(Clone, Copy, PartialEq, Hash)]
enum Reduction {
    /// Also shortens the other large items.
    Strong,
    /// Keeps the other large items, and the [`likely_required`] children of a collection.
    Weak,
}

/// The children of a large container that its excerpts have.
enum Outline<'v> {
    /// The row, followed by these other children.
    Collection(Vec<&'v Item<'v>>),
    /// All children. A tuple counts as a struct.
    Struct(Vec<Cow<'v, [u8]>>),
}

/// A large container on the way to the probed item.
struct Level<'v> {
    container: &'v Item<'v>,
    /// The position of the child that has the item.
    position: usize,
    outline: Rc<Outline<'v>>,
}

/// Makes excerpts. Its caches have an entry for each large container.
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

    /// Returns the item of the whole value's output that `actual`, the row in the output of the excerpt, should equal.
    pub(super) fn expected_row(&self, excerpt: &Excerpt<'v>, actual: &Item<'_>) -> Option<&'v Item<'v>> {
        match excerpt.written {
            Written::Item(row) => Some(row),
            Written::AnElementOf(set) => {
                let by_hash = || set.children().iter().map(|element| (element.unordered_hash, element)).collect();
                let mut sets = self.elements_of_sets.borrow_mut();
                sets.entry(hash(set.address())).or_insert_with(by_hash).get(&actual.unordered_hash).copied()
            }
        }
    }

    /// Walks down to the item, in the stored value and in the output at the same time. The innermost row on that way is used.
    fn make(&self, part: Part<'v>, reduction: Reduction) -> Option<Excerpt<'v>> {
        let whole = part.prober.root_of(part.stored);
        let mut in_output = part.prober.root_of(part.nearest_reencoded).ancestors_of(part.nearest_reencoded);
        let (mut levels, mut path_in_output, mut innermost_row) = (Vec::new(), Vec::new(), None);
        for (container, _, child) in whole.ancestors_of(part.stored).take_while(|(it, ..)| is_large(it)) {
            let (step, written) = match in_output.next() {
                Some((_, step, written)) => (step, Written::Item(written)),
                None if container.kind == Kind::Array => (Step::Index(0), Written::AnElementOf(part.nearest_reencoded)),
                None => break,
            };
            let outline = self.outline(part.prober, &levels, container, reduction);
            let level = Level { container, position: container.position_of(child), outline };
            match *level.outline {
                Outline::Struct(_) => path_in_output.push(step),
                Outline::Collection(_) if !level.leads_to_row() => break,
                Outline::Collection(_) => {
                    path_in_output.push(if container.kind == Kind::Array { Step::Index(0) } else { step });
                    innermost_row = Some((levels.len() + 1, child, written));
                }
            }
            levels.push(level);
            if let Written::AnElementOf(_) = written {
                break;
            }
        }

        let (depth, row, written) = innermost_row?;
        levels.truncate(depth);
        path_in_output.truncate(depth);
        let in_row = row.ancestors_of(part.stored).map(|(container, _, child)| container.position_of(child));
        let positions = levels.iter().map(Level::position_in_excerpt).chain(in_row).collect();
        Some(Excerpt { bytes: wrap(&levels, row.bytes), path_in_output, positions, written, whole })
    }

    /// Returns the outline of a large `container`, to which the `levels` lead.
    fn outline(
        &self,
        prober: &Prober<'v>,
        levels: &[Level<'v>],
        container: &'v Item<'v>,
        reduction: Reduction,
    ) -> Rc<Outline<'v>> {
        let children = || container.children().iter();
        // A struct and a tuple refuse to read their children twice.
        let accepts_repetition = || {
            let repeated = container.with_children(children().chain(children()).map(|child| child.bytes));
            prober.recode(&wrap(levels, &repeated)).is_some()
        };
        let make = || match (has_many_children(container) || accepts_repetition(), reduction) {
            (true, Reduction::Strong) => Outline::Collection(Vec::new()),
            (true, Reduction::Weak) => Outline::Collection(likely_required(container)),
            (false, Reduction::Strong) => Outline::Struct(children().map(shortened).collect()),
            (false, Reduction::Weak) => Outline::Struct(children().map(|child| child.bytes.into()).collect()),
        };
        let mut outlines = self.outlines.borrow_mut();
        Rc::clone(outlines.entry(hash((container.address(), reduction))).or_insert_with(|| make().into()))
    }
}

impl Excerpt<'_> {
    /// Returns the bytes of this excerpt with an edit to the probed item.
    pub(super) fn edited(&self, edit: Edit<'_>) -> Option<Vec<u8>> {
        let root = Item::parse(self.whole.notation(), &self.bytes)?;
        let item = self.positions.iter().fold(&root, |container, &position| &container.children()[position]);
        Some(edit.apply(&root, item))
    }
}

impl Level<'_> {
    /// Reports whether the child of a collection is a row, and not a key or a child that each excerpt has.
    fn leads_to_row(&self) -> bool {
        let is_key = self.container.kind == Kind::Map && self.position.is_multiple_of(2);
        let is_child = |other: &&Item<'_>| self.container.position_of(other) == self.position;
        matches!(&*self.outline, Outline::Collection(others) if !is_key && !others.iter().any(is_child))
    }

    fn position_in_excerpt(&self) -> usize {
        match *self.outline {
            Outline::Struct(_) => self.position,
            // In a map, the key comes first.
            Outline::Collection(_) => usize::from(self.container.kind == Kind::Map),
        }
    }
}

/// Returns the excerpt that has the item with these `bytes` inside the `levels`.
fn wrap(levels: &[Level<'_>], bytes: &[u8]) -> Vec<u8> {
    levels.iter().rev().fold(bytes.to_vec(), |child, level @ Level { container, position, outline }| {
        let mut children: Vec<&[u8]> = match &**outline {
            Outline::Struct(children) => children.iter().map(AsRef::as_ref).collect(),
            Outline::Collection(others) => {
                let row = &container.children()[position - level.position_in_excerpt()..=*position];
                row.iter().chain(others.iter().copied()).map(|it| it.bytes).collect()
            }
        };
        children[level.position_in_excerpt()] = &child;
        container.with_children(children)
    })
}

/// Returns a small item that the type probably accepts in place of `item`.
fn shortened<'v>(item: &Item<'v>) -> Cow<'v, [u8]> {
    let is_tuple = || item.children().iter().any(|element| element.kind != item.children()[0].kind);
    // A collection keeps its first element or entry, because some collections must not be empty.
    let kept_children = match item.kind {
        _ if !is_large(item) => return item.bytes.into(),
        Kind::Null | Kind::Scalar => return item.notation().short_text("").into(),
        Kind::Array if has_many_children(item) || !is_tuple() => 1,
        Kind::Map if has_many_children(item) => 2,
        Kind::Array | Kind::Map => item.child_count(),
    };
    item.with_children(item.parse_children().take(kept_children).map(|child| shortened(&child))).into()
}

/// Returns the children without which the type may refuse a collection. A list can have a minimum length. And the entries of a
/// map that are unlike its middle one can be the fields of a struct, into which the map is flattened.
fn likely_required<'v>(container: &'v Item<'v>) -> Vec<&'v Item<'v>> {
    if container.kind == Kind::Array {
        return container.children().iter().rev().take(3).collect();
    }
    let form = |it: &Entry<'v>| (it.value.kind, it.value.is_number(), it.value.entries().next().map(|it| it.key.hash));
    let usual = container.entries().nth(container.child_count() / 4).as_ref().map(form);
    container.entries().filter(|entry| Some(form(entry)) != usual).flat_map(|entry| [entry.key, entry.value]).collect()
}

fn is_large(item: &Item<'_>) -> bool {
    item.bytes.len() > MAX_SMALL_LEN
}

fn has_many_children(container: &Item<'_>) -> bool {
    container.child_count() > MAX_CHILDREN_OF_STRUCT
}
