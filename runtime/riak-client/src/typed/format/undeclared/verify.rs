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
//! | second attempt, with [`Spelling::StoredKeys`] | `{"version":2,"amount":205,"note":"x"}` | 205 cents: accepted |
//!
//! A third attempt, with [`Spelling::New`], also replaces the keys that seem to be aliases, and adds absent defaults.
//! All three keep the *hidden data*, which is stored data that the type loses, such as the undeclared `note`. If all
//! are rejected, the new value is stored as it is, provided that there is no hidden data.
//!
//! If one of the first two shows that the value has a member with a nonce, the next uses [`Spelling::Lookalikes`].

use super::probe::Agreement;
use super::{Blob, Patch, Prober, Problem, Slot, Spelling, ValueFault, hidden, nonce, removal, variants};

/// The bytes to store.
pub(super) enum Verified {
    Completely(Blob),
    /// The bytes have copies of stored data, and a member that cannot be compared, because it differs in each write.
    /// The caller still has to check them with [`nonce::refuse_hidden_data`].
    ExceptForNonces(Blob),
}

/// `root` is the whole new value, with the stored siblings as its sources.
pub(super) fn patch_and_verify<'v>(prober: &'v Prober<'v>, root: &Slot<'v>) -> Result<Verified, ValueFault> {
    let mut has_nonce = false;
    for spelling in [Spelling::Stored, Spelling::StoredKeys, Spelling::Lookalikes, Spelling::New] {
        let skipped = if has_nonce { Spelling::StoredKeys } else { Spelling::Lookalikes };
        if spelling == skipped {
            continue;
        }
        let mut patch = Patch { spelling, removed: Vec::new(), added: Vec::new() };
        let result = Blob::from(patch.apply(root)?.into_owned());
        // These refusals do not depend on the spelling, so they end the write without another attempt.
        removal::refuse_moves(prober, root, &patch)?;
        variants::refuse_fallbacks(prober, root, &patch, &result)?;
        if result == *root.new.bytes {
            return Ok(Verified::Completely(result));
        }
        match (Agreement::after_reading(prober.baseline_of(root.new), &result), spelling) {
            (Agreement::Equal, _) => return Ok(Verified::Completely(result)),
            // An encrypted member cannot be compared, so the result must not have anything that may be a version.
            (Agreement::EqualWhereComparable, Spelling::Stored | Spelling::StoredKeys) => has_nonce = true,
            (Agreement::EqualWhereComparable, Spelling::Lookalikes | Spelling::New) => {
                root.sources.iter().try_for_each(|&sibling| nonce::refuse_conversion(sibling))?;
                return Ok(Verified::ExceptForNonces(result));
            }
            (Agreement::Unclear | Agreement::Different, _) => {}
        }
    }
    // The new value is stored without a patch, unless that loses data.
    root.sources.iter().try_for_each(|&sibling| hidden::ensure_none(sibling, Problem::READ_DIFFERENTLY))?;
    Ok(Verified::Completely(Blob::copy_from_slice(root.new.bytes)))
}
