//! [`Effect`]: what an edit to an encoded value does to the *output*, which the program's type writes after reading that value.

use super::{Agreement, Baseline, Blob, Edit, Item, Kind, Step, has_junk};

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Effect {
    /// The type cannot read the edited value.
    Refused,
    /// The output is the same as without the edit.
    Ignored,
    Changed,
}

impl Effect {
    /// Lets the type read and write the value `edited`, to which `edit` has been applied. The `baseline` has the output
    /// without the edit, in which the edited item is at `output_path`.
    pub(super) fn observe<'p>(
        baseline: &Baseline<'_>,
        edited: &[u8],
        edit: Edit<'_>,
        output_path: impl FnOnce() -> Vec<Step<'p>>,
    ) -> Self {
        let Some(mut output) = baseline.recoder.recode(edited) else { return Self::Refused };
        if edit.tests_order() {
            output = with_only_the_array(baseline, &output, &output_path(), edit).unwrap_or(output);
        }
        // Most edits insert the text `JUNK`. It shows a change even in a part of the output that varies too much to be
        // compared.
        if has_junk(&output) || Agreement::between(baseline, &output, edit.unordered()) == Agreement::Different {
            Self::Changed
        } else {
            Self::Ignored
        }
    }

    pub(super) fn is_accepted(self) -> bool {
        self != Self::Refused
    }
}

/// Returns the baseline's output, with the array at `path` taken from `output`; `None` if there is no such array. Only
/// the array is then compared, and not a member such as `latest`, which is computed from its last element.
fn with_only_the_array(baseline: &Baseline<'_>, output: &[u8], path: &[Step<'_>], edit: Edit<'_>) -> Option<Blob> {
    let root = Item::parse(baseline.output.notation(), output)?;
    let array = root.at(path).filter(|item| item.kind == Kind::Array)?;
    let without_edit = baseline.output.at(path)?;
    Some(baseline.output.with_replaced(without_edit, &undo(edit, array, without_edit.child_count())).into())
}

/// Two edits are undone in the `array` of the output, so that they have no effect if the type keeps the order. `len` is
/// the length of the array without the edit.
fn undo<'o>(edit: Edit<'_>, array: &'o Item<'o>, len: usize) -> Vec<u8> {
    match edit {
        Edit::ReverseTwice => edit.apply(array, array),
        Edit::RepeatFirstElement => array.with_children(array.parse_children().take(len).map(|element| element.bytes)),
        _ => array.bytes.to_vec(),
    }
}
