//! [`Excerpts::probe`]: probes an item of a large value in an *excerpt*, which is a small copy of that value.
//!
//! A *probe* edits one item, and lets the program's type decode the value. With the whole value, a probe in each of 10,000 rows
//! would take quadratic time. A *row* is a child of a large collection, and an excerpt has only the row with the item. For the
//! `7` in `{"title":"Log","rows":[{"n":6},{"n":7},…]}`, the excerpt is `{"title":"Log","rows":[{"n":7}]}`.
//!
//! The type may read an excerpt differently from the whole value, for example as another variant of an `untagged` enum. So an
//! excerpt is used only with evidence that the type reads the item in the same way:
//!
//! | the item is a part of | evidence | file |
//! |--|--|--|
//! | a stored value | the type loses the same data in the excerpt as in the whole value | [`whole_output`] |
//! | what the type has written, of which it loses nothing | the type cannot try a second variant | [`streaming`] |

mod level;
mod reduction;
mod shape;
mod shorten;
mod streaming;
mod whole_output;

use std::cell::RefCell;
use std::rc::Rc;

use self::level::{Level, Role, wrap};
use self::reduction::Reduction;
use self::whole_output::WholeOutput;
use super::{Baseline, ByHash, Edit, Effect, Entry, Hashes, Item, JUNK, Kind, Part, Recoder, Step, hash, parse};

/// Both fields are caches.
#[derive(Default)]
pub(super) struct Excerpts<'v> {
    /// By the address of a large container. Finding a reduction takes several decodes.
    reductions: RefCell<ByHash<Rc<Reduction<'v>>>>,
    whole_output: RefCell<WholeOutput>,
}

impl<'v> Excerpts<'v> {
    /// Returns the effect of an edit to the stored item of `part`; `None` if the whole value has to be probed.
    pub(super) fn probe(&self, part: Part<'v>, edit: Edit<'v>) -> Option<Effect> {
        let levels = self.levels_above(part);
        // A row can have rows of its own. The innermost one gives the smallest excerpt, and is tried first.
        let mut rows = (0..levels.len()).rev().filter(|&depth| levels[depth].role() == Role::Row);
        rows.find_map(|depth| self.probe_in_row(&levels[..=depth], part, edit))
    }

    /// Returns the large containers from the whole value down to `part`.
    fn levels_above(&self, Part { prober, stored, .. }: Part<'v>) -> Vec<Level<'v>> {
        let ancestors = prober.root_of(stored).ancestors_of(stored);
        let (mut levels, mut reductions) = (Vec::new(), self.reductions.borrow_mut());
        for (container, position) in ancestors.take_while(|(container, _)| shape::is_large(container)) {
            let is_readable = |bytes: &[u8]| prober.recoder.recode(&wrap(&levels, bytes)).is_some();
            let reduce = || Rc::new(Reduction::of(container, &is_readable));
            let reduction = Rc::clone(reductions.entry(hash(container.address())).or_insert_with(reduce));
            let level = Level { container, position, reduction };
            if level.role() == Role::Required {
                break;
            }
            levels.push(level);
        }
        levels
    }

    /// Probes `part` in the excerpt that has all of the row at the last of the `levels`. Returns `None` if the type cannot read
    /// that excerpt, or may read it differently.
    fn probe_in_row(&self, levels: &[Level<'v>], part: Part<'v>, edit: Edit<'v>) -> Option<Effect> {
        let (recoder, row) = (part.prober.recoder, levels.last()?.child());
        let input_bytes = wrap(levels, row.bytes);
        let output_bytes = recoder.recode(&input_bytes)?;
        let (input, output) = (parse(row.notation(), &input_bytes).ok()?, parse(row.notation(), &output_bytes).ok()?);
        let excerpt = Baseline::new(recoder, &input, &output);

        let path_in_row = row.ancestors_of(part.stored).map(|(_, position)| position);
        let path = levels.iter().map(Level::reduced_position).chain(path_in_row);
        let item = path.fold(&input, |container, position| &container.children()[position]);
        let observe = || Effect::observe(&excerpt, &edit.apply(&input, item), edit.unordered());

        if part.is_from_output() {
            let effect = streaming::is_streamed(recoder, levels).then(observe)?;
            // Streaming shows which type decodes the row. It does not show that a conversion of the whole list keeps a scalar.
            (item.is_container() || effect == Effect::Refused).then_some(effect)
        } else {
            self.whole_output.borrow_mut().covers(&excerpt, levels, part).then(observe)
        }
    }
}
