//! [`patch_and_verify`]: accepts a patched value only if the program's type reads it as the new value.
//!
//! A patch writes the fields that the program has changed, and copies the others from the stored value. This mixture
//! can mislead a type that converts earlier versions. Suppose that version 1 stores euros, that version 2 stores cents,
//! and that the program adds 5 cents:
//!
//! | | value | is read as |
//! |--|--|--|
//! | stored | `{"version":1,"amount":2,"note":"x"}` | 200 cents |
//! | new | `{"version":2,"amount":205}` | 205 cents |
//! | first attempt, with [`Spelling::Stored`] | `{"version":1,"amount":205,"note":"x"}` | 20,500 cents: rejected |
//! | second attempt, with [`Spelling::New`] | `{"version":2,"amount":205,"note":"x"}` | 205 cents: accepted |
//!
//! Both attempts keep the *hidden data*, which is stored data that the type loses, such as the undeclared `note`. If
//! both are rejected, the new value is stored as it is, provided that there is no hidden data.

use super::probe::Agreement;
use super::{Blob, Patch, Prober, Problem, Slot, Spelling, ValueFault, hidden, removal, variants, version};

/// Returns the bytes to store. `root` is the whole new value, with the stored siblings as its sources.
pub(super) fn patch_and_verify<'v>(prober: &'v Prober<'v>, root: &Slot<'v>) -> Result<Blob, ValueFault> {
    for spelling in [Spelling::Stored, Spelling::New] {
        let mut patch = Patch { spelling, removed: Vec::new(), added: Vec::new() };
        let result = Blob::from(patch.apply(root)?.into_owned());
        // These refusals do not depend on the spelling, so they end the write without a second attempt.
        removal::refuse_moves(prober, root, &patch)?;
        variants::refuse_fallbacks(prober, root, &patch, &result)?;
        if result == *root.new.bytes {
            return Ok(result);
        }
        let is_read_as_new = match Agreement::after_reading(prober.baseline_of(root.new), &result) {
            Agreement::Equal => true,
            // An encrypted amount cannot be compared, so it may have been misread.
            Agreement::EqualWhereComparable => !version::may_be_copied(&root.sources, spelling),
            Agreement::Unclear | Agreement::Different => false,
        };
        if is_read_as_new {
            return Ok(result);
        }
    }
    // The new value is stored without a patch, unless that loses data.
    root.sources.iter().try_for_each(|&sibling| hidden::ensure_none(sibling, Problem::READ_DIFFERENTLY))?;
    Ok(Blob::copy_from_slice(root.new.bytes))
}
