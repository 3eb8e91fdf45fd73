//! [`Excerpts::probe`]: probes an item of a large value in an *excerpt*, which is a small copy of that value.
//!
//! A *probe* edits one item, and lets the program's type decode the value. With the whole value, a probe in each of
//! 10,000 rows would take quadratic time. A *row* is a child of a large collection, and an excerpt has only the row
//! with the item. For the `7` in `{"title":"Log","rows":[{"n":6},{"n":7},…]}`, the excerpt is
//! `{"title":"Log","rows":[{"n":7}]}`.
//!
//! The type may read an excerpt differently from the whole value, for example as another variant of an `untagged` enum.
//! So each excerpt is checked, and if it fails the check, the caller probes the whole value.
//!
//! | files | job |
//! |--|--|
//! | [`level`], [`reduction`], [`shape`], [`shorten`] | build an excerpt |
//! | [`same_loss`], [`output_index`] | check an excerpt of a stored value |
//! | [`streaming`] | check an excerpt of a value that the type has written |

mod level;
mod output_index;
mod reduction;
mod same_loss;
mod shape;
mod shorten;
mod streaming;

use std::cell::RefCell;

use self::level::{Level, LevelFinder, Role, wrap};
use self::output_index::OutputIndex;
use self::reduction::Reduction;
use super::{Baseline, ByHash, Edit, Effect, Entry, Hashes, Item, JUNK, Kind, Part, Recoder, Step, hash, parse};

/// Both fields are caches.
#[derive(Default)]
pub(super) struct Excerpts<'v> {
    level_finder: RefCell<LevelFinder<'v>>,
    output_index: RefCell<OutputIndex>,
}

impl<'v> Excerpts<'v> {
    /// Returns the effect of an edit to the stored item of `part`; `None` if the whole value has to be probed.
    pub(super) fn probe(&self, part: Part<'v>, edit: Edit<'v>) -> Option<Effect> {
        let root = part.prober.root_of(part.stored);
        let levels = self.level_finder.borrow_mut().down_to(part.prober.recoder, root, part.stored);
        // A row can have rows of its own. The innermost one gives the smallest excerpt, and is tried first.
        let mut rows = (0..levels.len()).rev().filter(|&depth| levels[depth].role() == Role::Row);
        rows.find_map(|depth| self.probe_in_row(&levels[..=depth], part, edit))
    }

    /// Probes `part` in the excerpt for one row, which is the child at the last of the `levels`.
    fn probe_in_row(&self, levels: &[Level<'v>], part: Part<'v>, edit: Edit<'v>) -> Option<Effect> {
        let (recoder, row) = (part.prober.recoder, levels.last()?.child());
        let input_bytes = wrap(levels, row.bytes);
        let output_bytes = recoder.recode(&input_bytes)?;
        let input = parse(row.notation(), &input_bytes).ok()?;
        let output = parse(row.notation(), &output_bytes).ok()?;
        let excerpt = Baseline::new(recoder, &input, &output);

        let item = locate(part.stored, levels, &input);
        let output_path = || output_path_in_excerpt(part, levels);
        let probe = || Effect::observe(&excerpt, &edit.apply(&input, item), edit, output_path);

        // The type has written this value, which therefore loses nothing that could be compared. The check that
        // remains needs the result of the probe.
        if part.prober.is_in_output(part.stored) {
            let effect = probe();
            return streaming::holds_for_whole_value(effect, item, levels, recoder).then_some(effect);
        }
        // A stored value shows by its lost data how the type has read it.
        let index = &mut self.output_index.borrow_mut();
        let is_read_alike = same_loss::loses_no_less(part.output(), &excerpt, &output_path(), index);
        if is_read_alike { Some(probe()) } else { None }
    }
}

/// Returns the copy of `item` in the `excerpt` that has been built from these `levels`.
fn locate<'e>(item: &Item<'_>, levels: &[Level<'_>], excerpt: &'e Item<'e>) -> &'e Item<'e> {
    let row = levels.last().expect("an excerpt has a row").child();
    // Above the row, the excerpt lacks children, which changes positions. The row itself is copied as it is.
    let above_row = levels.iter().map(Level::reduced_position);
    let inside_row = row.ancestors_of(item).map(|(_, position)| position);
    above_row.chain(inside_row).fold(excerpt, |container, position| &container.children()[position])
}

/// Turns the path `rows[57].n` into `rows[0].n`, because the output for the excerpt has only that row.
fn output_path_in_excerpt<'v>(part: Part<'v>, levels: &[Level<'_>]) -> Vec<Step<'v>> {
    let mut path = part.output_path();
    // The `levels` are from the stored value, and the path is from the output. The two have the same depths and
    // indexes, because an item is paired only with a reencoded one in the same position.
    for (step, level) in path.iter_mut().zip(levels) {
        if let Step::Index(index) = step {
            *index = level.reduced_position();
        }
    }
    path
}
