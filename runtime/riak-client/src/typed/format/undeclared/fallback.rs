//! [`find_replaced_variant`]: finds an undeclared stored variant for which a new value has only the placeholder `Other`.
//!
//! A type with `#[serde(other)]` reads the *unknown variant* `"Paid"`, and writes its *fallback*, `"Other"`.
//! Recognizing either takes a slow *probe*, in which the type reads the value with another text in that place. So the
//! search narrows down by *tokens*, which are the hashes of scalars.
//!
//! Suppose that `{"a":"Paid","b":"open"}` is stored, that the type writes `{"a":"Other","b":"Open"}` for it, and that
//! the program adds `"c":"Other"`. The *introduced* tokens are those of `"Other"` and `"Open"`, which are written but
//! not stored:
//!
//! | step | finds | result |
//! |--|--|--|
//! | [`candidates`] | the new scalars with an introduced token | the `"Other"` of `c` |
//! | [`unknown_variants`] | the unknown variants for which the type writes one of these | the `"Paid"` of `a` |
//! | [`is_fallback_of`] | whether the type reads `"c":"Paid"` as `"c":"Other"` | yes, unless `c` is a `String` or another enum |

use super::introduced::introduced_tokens;
use super::{Hashes, Item, Part, Prober, Scope, hash, hidden, probe};

/// Probing this many candidates is faster than searching a stored value.
const FEW_CANDIDATES: usize = 8;

/// A scalar or a key of the new value that may be a fallback.
struct Candidate<'v> {
    /// Treats the new item as a stored one, so that it can be probed.
    part: Part<'v>,
    token: u64,
}

struct UnknownVariant<'v> {
    /// The stored `"Paid"`. For a variant in a set, the whole set, because it is unknown which element has become
    /// which.
    part: Part<'v>,
    /// The tokens that the type writes in place of `part`, such as that of `"Other"`.
    fallback_tokens: Hashes,
    /// What a refusal names: `part` itself, or the first hidden data in the set.
    hidden_data: Part<'v>,
}

/// Searches the `stored` parts for an unknown variant whose fallback is in the `new` items. Only the `introduced`
/// tokens can be fallbacks.
pub(super) fn find_replaced_variant<'v>(
    prober: &'v Prober<'v>,
    stored: &[Part<'v>],
    new: &[&'v Item<'v>],
    introduced: &Hashes,
) -> Option<Part<'v>> {
    if introduced.is_empty() {
        return None;
    }
    let mut candidates = candidates(prober, new, introduced);
    // This only saves time: if the few candidates are all `String`s, the stored value need not be searched.
    if candidates.len() <= FEW_CANDIDATES {
        candidates.retain(|candidate| !is_plain_text(candidate.part));
    }
    if candidates.is_empty() {
        return None;
    }
    let variants = unknown_variants(stored, &candidates.iter().map(|candidate| candidate.token).collect());
    let is_replaced = |variant: &UnknownVariant<'v>| candidates.iter().any(|it| is_fallback_of(it, variant));
    variants.into_iter().find(is_replaced).map(|variant| variant.hidden_data)
}

fn candidates<'v>(prober: &'v Prober<'v>, new: &[&'v Item<'v>], introduced: &Hashes) -> Vec<Candidate<'v>> {
    let (mut candidates, mut pending) = (Vec::new(), new.to_vec());
    while let Some(item) = pending.pop() {
        // The tokens of a container include those of all its descendants, so a container without any match is skipped.
        match item.tokens().find(|token| introduced.contains(token)) {
            None => {}
            Some(_) if item.is_container() => pending.extend(item.children()),
            Some(token) => candidates.push(Candidate { part: Part::from_output(prober, item), token }),
        }
    }
    candidates
}

/// A `String` keeps a change from one unknown text to another, and an enum ignores it. A number is not tested, because
/// the number that the probe tries could be a declared variant.
fn is_plain_text(scalar: Part<'_>) -> bool {
    !scalar.stored.is_number() && !probe::is_ignored(scalar)
}

/// Returns the unknown variants in `parts` for which the type writes one of the `tokens`. Equal variants are returned
/// once, because a list can have thousands of them.
fn unknown_variants<'v>(parts: &[Part<'v>], tokens: &Hashes) -> Vec<UnknownVariant<'v>> {
    let (mut variants, mut seen) = (Vec::new(), Hashes::default());
    for part in parts.iter().flat_map(|part| part.rewritten_leaves()) {
        let fallback_tokens = introduced_tokens(&[part]);
        // The program never sees the stored value of a field with `skip_deserializing`, and so cannot copy it.
        if fallback_tokens.is_disjoint(tokens) || part.is_read_as_default() {
            continue;
        }
        // This finds nothing for the alias `"open"`, which is only another spelling of `"Open"`.
        let Some(hidden_data) = hidden::find(part, Scope::All) else { continue };
        if seen.insert(hash((part.stored.hash, part.reencoded.map(|it| it.hash)))) {
            variants.push(UnknownVariant { part, fallback_tokens, hidden_data });
        }
    }
    variants
}

/// Reports whether the type would read the `variant` in the place of the `candidate`, and write the candidate for it.
fn is_fallback_of<'v>(candidate: &Candidate<'v>, variant: &UnknownVariant<'v>) -> bool {
    match variant.part.stored {
        _ if !variant.fallback_tokens.contains(&candidate.token) => false,
        // A whole set cannot be tried in place of the candidate. To be safe, the fallback of any enum is taken for a
        // match.
        container if container.is_container() => probe::is_ignored(candidate.part),
        scalar => probe::is_read_like(candidate.part, scalar),
    }
}
