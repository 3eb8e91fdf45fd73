//! Runs one probe: makes an edit to an item, lets the program's type read and write the result, and returns the effect.
//!
//! The effect is found by comparing the type's output with the [`Baseline`], which is its output without the edit.

use super::{Baseline, Edit, Effect, Excerpt, Footprints, Item, Recoder, has_junk, parse};

/// Edits `item`, a descendant of `root`. `root` is the input of the `baseline`, or its output.
pub(super) fn probe_whole_value<'v>(
    baseline: &Baseline<'v>,
    root: &'v Item<'v>,
    item: &'v Item<'v>,
    edit: Edit<'_>,
) -> Effect {
    let Some(output) = baseline.recoder.recode(&edit.apply(root, item)) else { return Effect::Refused };
    // Junk shows a change even in a part of the output that varies too much to be compared.
    if has_junk(&output) || !baseline.changed_items(&output, edit.unordered()).is_empty() {
        Effect::Changed
    } else {
        Effect::Ignored
    }
}

/// Edits the item of an `excerpt`, which is a small copy of a large value. `whole_output` returns the items that the type
/// writes for the large value.
///
/// Returns `None` if the excerpt does not show the effect, so that the whole value has to be probed.
pub(super) fn probe_excerpt<'f>(
    recoder: &Recoder,
    excerpt: &Excerpt,
    edit: Edit<'_>,
    whole_output: impl Fn() -> &'f Footprints,
) -> Option<Effect> {
    let input = Item::parse(excerpt.notation, &excerpt.bytes)?;
    let unedited_bytes = recoder.recode(&excerpt.bytes)?;
    let Some(edited_bytes) = recoder.recode(&edit.apply(&input, excerpt.item_in(&input))) else {
        return Some(Effect::Refused);
    };
    let unedited = parse(excerpt.notation, &unedited_bytes).ok()?;
    let changed = Baseline::new(recoder, &input, &unedited).changed_items(&edited_bytes, edit.unordered());
    if changed.is_empty() {
        return Some(if has_junk(&edited_bytes) { Effect::Changed } else { Effect::Ignored });
    }
    // An `untagged` enum may read the excerpt as a variant that declares `zip`, and the whole value as one that does not. The edit
    // then changes only a `zip` that the whole output lacks.
    changed.iter().any(|item| whole_output().contains(&unedited, item)).then_some(Effect::Changed)
}
