//! Compares the elements of a stored array with those that its type writes back, which is the *reencoded* array.
//!
//! Elements are paired by their positions. If that shows a loss, and elements seem to be altered, the type may be a set that
//! has changed their order. They are then paired by their content:
//!
//! | stored | reencoded | lost by position | lost by content |
//! |--|--|--|--|
//! | `[{"id":2,"zip":5},{"id":1}]` | `[{"id":1},{"id":2}]` | both ids, and `zip` | only `zip` |

use super::{Comparison, Loss, StoredPart};
use crate::typed::format::item::{Item, Place, element_place, pair_by_content};

impl<'v> Comparison<'v> {
    /// Returns the loss of the whole array at `place`, and appends each of its elements to `elements`. Those are optional,
    /// because a [`StoredPart`] can be many times larger than its element.
    pub(in super::super) fn compare_arrays(
        &mut self,
        stored: Item<'v>,
        reencoded: Item<'v>,
        place: Place,
        mut elements: Option<&mut Vec<StoredPart<'v>>>,
    ) -> Loss<'v> {
        let (substitute_count, element_count) = (self.substitutes.len(), elements.as_ref().map_or(0, |it| it.len()));
        // Compares each stored element with the next partner, after discarding the results of an earlier pairing.
        let mut compare_with = |partners: &mut dyn Iterator<Item = Option<Item<'v>>>| {
            self.substitutes.truncate(substitute_count);
            if let Some(elements) = &mut elements {
                elements.truncate(element_count);
            }
            let mut loss = Loss::default();
            for element in stored.children() {
                let part = self.compare_part(element, partners.next().flatten(), element_place(place));
                let is_dropped = part.reencoded.is_none();
                loss = loss.and(Loss { is_altered: part.loss.is_altered || is_dropped, ..part.loss });
                if let Some(elements) = &mut elements {
                    elements.push(part);
                }
            }
            let has_added_elements = partners.next().is_some();
            Loss { is_altered: loss.is_altered || has_added_elements, ..loss }
        };
        let by_position = compare_with(&mut reencoded.children().map(Some));
        let may_be_reordered = by_position.first.is_some() && by_position.is_altered;
        let by_content = if may_be_reordered { pair_by_content(stored, reencoded) } else { None };
        by_content.map_or(by_position, |partners| compare_with(&mut partners.into_iter()))
    }
}
