//! [`patch_and_verify`]: accepts a patched value only if the program's type reads it as the new value.
//!
//! A patch writes the fields that the program has changed, and copies the others from the stored value. This mixture can
//! mislead a type that converts earlier versions.
//! Suppose that version 1 stores euros, and version 2 cents, and that the program adds 5 cents:
//!
//! | | value | is read as |
//! |--|--|--|
//! | stored | `{"version":1,"amount":2,"note":"x"}` | 200 cents |
//! | new | `{"version":2,"amount":205}` | 205 cents |
//! | first attempt, with [`Spelling::Stored`] | `{"version":1,"amount":205,"note":"x"}` | 20,500 cents: rejected |
//! | second attempt, with [`Spelling::New`] | `{"version":2,"amount":205,"note":"x"}` | 205 cents: accepted |

use super::agreement::{Agreement, compare};
use super::{Blob, Changes, Item, Prober, Problem, RoundTrip, Slot, Spelling, ValueFault};
use super::{hidden, patch, removal, variants};

/// Returns the bytes to store. `root` is the whole new value, with the stored siblings as its sources.
pub(super) fn patch_and_verify<'v>(prober: &Prober<'v>, root: &Slot<'v>) -> Result<Blob, ValueFault> {
    for spelling in [Spelling::Stored, Spelling::New] {
        let mut changes = Changes::default();
        let result = Blob::from(patch::apply(root, spelling, &mut changes)?.into_owned());
        // These refusals do not depend on the spelling, so they end the write without a second attempt.
        removal::refuse_moves(prober, root, &changes.removed)?;
        variants::refuse_fallbacks(root, &changes, &result)?;
        if is_read_as_new(prober, root, spelling, &result) {
            return Ok(result);
        }
    }
    // The new value is stored without a patch, unless that loses data.
    root.sources.iter().try_for_each(|&sibling| hidden::ensure_none(sibling, Problem::READ_DIFFERENTLY))?;
    Ok(Blob::copy_from_slice(root.new.bytes))
}

fn is_read_as_new<'v>(prober: &Prober<'v>, root: &Slot<'v>, spelling: Spelling, result: &Blob) -> bool {
    if result.as_slice() == root.new.bytes {
        return true;
    }
    let expected = RoundTrip { input: root.new, output: root.new };
    match (prober.recode)(result).map(|output| compare(prober, expected, &output)) {
        Some(Agreement::Equal) => true,
        Some(Agreement::EqualWhereComparable) => !risks_stale_version(prober, root, spelling),
        Some(Agreement::Different) | None => false,
    }
}

/// Reports whether the patch has copied what may be a version number: an integer that the type writes as another integer.
///
/// This matters if the amount in the example above is encrypted with a nonce. Its bytes then differ in each write, so a
/// comparison does not show that 205 cents are read as 20,500.
fn risks_stale_version<'v>(prober: &Prober<'v>, root: &Slot<'v>, spelling: Spelling) -> bool {
    let rewritten = root.sources.iter().flat_map(|sibling| sibling.rewritten_leaves());
    let mut versions = rewritten.filter(|it| it.stored.is_integer() && it.reencoded.is_some_and(Item::is_integer));
    match spelling {
        // The first attempt copies each unchanged integer, such as `"version":1`.
        Spelling::Stored => versions.next().is_some(),
        // The second attempt writes `"version":2`, unless the stored `1` looks like hidden data. It does if another number in
        // its place changes nothing that can be compared.
        Spelling::New => versions.any(|it| prober.is_lost(it.stored, it.reencoded)),
    }
}
