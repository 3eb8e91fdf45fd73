//! [`probe`]: makes an edit to one item, lets the program's type read and write the result, and returns the effect.
//!
//! The effect is found by comparing two outputs of the type: the one with the edit, and the *baseline* without it. An item in a
//! large collection is edited in an [`Excerpt`], a small copy of the value that has only the item's row. Any other item is edited
//! in the whole value.
//!
//! A field whose default is the present time makes two outputs differ without an edit. So the unedited value is always read
//! again *after* the edited one. If the clock has ticked, that output differs from the baseline too, and the field is then left
//! out of the comparison.

use super::{Agreement, Edit, Effect, Excerpt, Item, Part, Prober, Unordered};

/// Edits the stored item of `part`.
pub(super) fn probe<'v>(part: Part<'v>, edit: Edit<'v>) -> Effect {
    let in_excerpt = part.prober.excerpts.of(part).find_map(|excerpt| probe_excerpt(part, &excerpt, edit));
    in_excerpt.unwrap_or_else(|| probe_whole_value(part, edit))
}

fn probe_whole_value<'v>(Part { prober, stored, .. }: Part<'v>, edit: Edit<'v>) -> Effect {
    let baseline = prober.input_of(stored).baseline;
    let output = prober.recode(&edit.apply(prober.root_of(stored), stored));
    Effect::of(output, |output| {
        let parse = || Item::parse(baseline.notation(), output);
        output == baseline.bytes || parse().as_ref().is_some_and(|it| may_equal(prober, baseline, it, edit.unordered()))
    })
}

/// Returns `None` if the type reads the row of the excerpt differently than in the whole value. That happens if the row depends
/// on something that the excerpt lacks, or if an `untagged` enum reads the excerpt as another variant.
fn probe_excerpt<'v>(part: Part<'v>, excerpt: &Excerpt<'v>, edit: Edit<'v>) -> Option<Effect> {
    let (prober, notation) = (part.prober, part.nearest_reencoded.notation());
    let edited_output = prober.recode(&excerpt.edited(edit)?);
    let unedited_output = prober.recode(&excerpt.bytes)?;

    let unedited_output = Item::parse(notation, &unedited_output)?;
    let unedited_row = unedited_output.at(&excerpt.path_in_output)?;
    let expected_row = prober.excerpts.expected_row(excerpt, unedited_row)?;
    if !may_equal(prober, expected_row, unedited_row, Unordered::AllArrays) {
        return None;
    }

    Some(Effect::of(edited_output, |output| {
        let output = Item::parse(notation, output);
        let row = output.as_ref().and_then(|output| output.at(&excerpt.path_in_output));
        row.is_some_and(|row| prober.compare(expected_row, row, edit.unordered()) != Agreement::Different)
    }))
}

/// In doubt two outputs count as equal. The edit then counts as ignored, which protects the item from being lost.
fn may_equal<'v, 'a>(prober: &Prober<'v>, expected: &'v Item<'v>, actual: &'a Item<'a>, unordered: Unordered) -> bool {
    let is_different = || prober.compare(expected, actual, unordered) == Agreement::Different;
    if !is_different() {
        return true;
    }
    // Reads the unedited value again, in case a clock has ticked.
    prober.take_sample(expected);
    !is_different()
}
