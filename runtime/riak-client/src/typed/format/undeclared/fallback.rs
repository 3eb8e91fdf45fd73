//! [`find_replaced_variant`]: finds a stored variant that the program's type does not declare, and that a new item may stand for.
//!
//! A type with `#[serde(other)]` reads the *unknown variant* `"Paid"`, and writes its *fallback*, `"Other"`. Recognizing either
//! takes a slow *probe*, in which the type reads the value with another text in that place. So the search narrows down by
//! *tokens*, which are the hashes of scalars.
//!
//! Suppose that `{"a":"Paid","b":"open"}` is stored, that the type writes `{"a":"Other","b":"Open"}` for it, and that the program
//! adds `"c":"Other"`. The suspect tokens are those of `"Other"` and `"Open"`, which are written but not stored:
//!
//! | step | finds | result |
//! |--|--|--|
//! | [`candidates`] | the new scalars with a suspect token | the `"Other"` of `c` |
//! | [`unknown_variants`] | the unknown variants for which the type writes one of these | the `"Paid"` of `a` |
//! | [`may_stand_for`] | whether the type reads `"c":"Paid"` as `"c":"Other"` | yes, unless `c` is a `String` or another enum |

use super::introduced::introduced_tokens;
use super::{Hashes, Item, Part, Prober, Scope, hash, hidden, probe};

/// Up to this many candidates are probed at once, which may save the search of the stored value.
const MAX_EARLY_PROBES: usize = 8;

/// A scalar or a key of the new value that may be a fallback.
struct Candidate<'v> {
    part: Part<'v>,
    token: u64,
}

struct UnknownVariant<'v> {
    /// The stored `"Paid"`. For a variant in a set, the whole set, because it is unknown which element has become which.
    leaf: Part<'v>,
    /// The tokens that the type writes in place of `leaf`, such as that of `"Other"`.
    written_tokens: Hashes,
    /// The part of `leaf` that a refusal names.
    hidden_data: Part<'v>,
}

/// Returns an unknown variant in the `stored` parts whose fallback is in the `new` items, and has one of the `suspects` as its token.
pub(super) fn find_replaced_variant<'v>(
    prober: &'v Prober<'v>,
    stored: &[Part<'v>],
    new: &[&'v Item<'v>],
    suspects: &Hashes,
) -> Option<Part<'v>> {
    let candidates = candidates(prober, new, suspects);
    if candidates.is_empty() {
        return None;
    }
    let variants = unknown_variants(stored, &candidates.iter().map(|candidate| candidate.token).collect());
    let is_replaced = |variant: &UnknownVariant<'v>| candidates.iter().any(|it| may_stand_for(it, variant));
    variants.into_iter().find(is_replaced).map(|variant| variant.hidden_data)
}

fn candidates<'v>(prober: &'v Prober<'v>, new: &[&'v Item<'v>], suspects: &Hashes) -> Vec<Candidate<'v>> {
    let (mut candidates, mut pending) = (Vec::new(), if suspects.is_empty() { Vec::new() } else { new.to_vec() });
    while let Some(item) = pending.pop() {
        // The tokens of a container include those of all its descendants, so a container without a suspect is skipped.
        match item.tokens().find(|token| suspects.contains(token)) {
            None => {}
            Some(_) if item.is_container() => pending.extend(item.children()),
            Some(token) => candidates.push(Candidate { part: Part::from_output(prober, item), token }),
        }
    }
    if candidates.len() <= MAX_EARLY_PROBES {
        // The type writes a fallback whatever it has read. So this removes the `"Other"` in a `String`.
        candidates.retain(|candidate| probe::is_ignored(candidate.part));
    }
    candidates
}

/// Returns the unknown variants in `parts` for which the type writes one of the `tokens`. Equal variants are returned once,
/// because a list can have thousands of them.
fn unknown_variants<'v>(parts: &[Part<'v>], tokens: &Hashes) -> Vec<UnknownVariant<'v>> {
    let (mut variants, mut seen) = (Vec::new(), Hashes::default());
    for leaf in parts.iter().flat_map(|part| part.rewritten_leaves()) {
        let written_tokens = introduced_tokens(&[leaf]);
        // The program never sees the stored value of a field with `skip_deserializing`, and so cannot copy it.
        if written_tokens.is_disjoint(tokens) || leaf.is_read_as_default() {
            continue;
        }
        // This finds nothing for the alias `"open"`, which is only another spelling of `"Open"`.
        let Some(hidden_data) = hidden::find(leaf, Scope::All) else { continue };
        if seen.insert(hash((leaf.stored.hash, leaf.reencoded.map(|it| it.hash)))) {
            variants.push(UnknownVariant { leaf, written_tokens, hidden_data });
        }
    }
    variants
}

/// Reports whether the type would read the `variant` in the place of the `candidate`, and write the candidate for it.
fn may_stand_for<'v>(candidate: &Candidate<'v>, variant: &UnknownVariant<'v>) -> bool {
    match variant.leaf.stored {
        _ if !variant.written_tokens.contains(&candidate.token) => false,
        // A set or a variant with data does not fit in the place of a scalar. So any fallback there counts.
        container if container.is_container() => probe::is_ignored(candidate.part),
        scalar => probe::is_read_like(candidate.part, scalar),
    }
}
