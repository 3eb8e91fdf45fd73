//! [`Effect`]: what an edit to an encoded value does to the *output*, which the program's type writes after reading that value.

use super::{Agreement, Baseline, Unordered, has_junk};

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Effect {
    /// The type cannot read the edited value.
    Refused,
    /// The output is the same as without the edit.
    Ignored,
    Changed,
}

impl Effect {
    /// Lets the type read and write the `edited` value. The `baseline` has the output without the edit.
    pub(super) fn observe(baseline: &Baseline<'_>, edited: &[u8], unordered: Unordered) -> Self {
        let Some(output) = baseline.recoder.recode(edited) else { return Self::Refused };
        // Most edits insert the text `JUNK`. It shows a change even in a part of the output that varies too much to be compared.
        if has_junk(&output) || Agreement::between(baseline, &output, unordered) == Agreement::Different {
            Self::Changed
        } else {
            Self::Ignored
        }
    }

    pub(super) fn is_accepted(self) -> bool {
        self != Self::Refused
    }
}
