//! [`introduced_tokens`]: finds the scalars that the program's type may have written in place of other stored ones.
//!
//! A type with `#[serde(other)]` writes `"Other"` for an unknown variant. Proving that takes slow probes, so the caller
//! probes only the scalars that this search finds. The search just compares two encodings, and finds too much rather
//! than too little:
//!
//! | stored | the type writes | introduced |
//! |--|--|--|
//! | `{"state":"Paid","note":"Other"}` | `{"state":"Other"}` | `"Other"` |
//! | `{"a":1}` | `{"a":1,"b":0}` | nothing, because `b` has replaced nothing |
//! | `{"a":1,"c":7}` | `{"a":1,"b":0}` | `"b"` and `0`, because `c` may be an alias of `b` |
//! | `["Paid","Open"]`, a set | `["Open","Other"]` | `"Open"` and `"Other"` |

use super::{ByHash, Hashes, Item, Kind, Part, Prober, hash, stored_array};

/// Returns the token of each introduced scalar in the `parts`. The *tokens* of an item are a hash for each scalar in
/// it, and a fixed mark for each array and each map.
pub(super) fn introduced_tokens(parts: &[Part<'_>]) -> Hashes {
    let mut tokens = Hashes::default();
    for &Part { prober, stored, reencoded, .. } in parts {
        // This test is faster than the search, and settles the usual case.
        if let Some(reencoded) = reencoded.filter(|it| !stored_array::is_equal_except_for_extra_fields(stored, it)) {
            collect(prober, stored, reencoded, &mut tokens);
        }
    }
    // The marks would match any container.
    tokens.retain(|token| ![Kind::Array, Kind::Map].map(hash).contains(token));
    tokens
}

/// Adds the tokens of each item in `reencoded` that differs from the stored item in its place.
///
/// Children are parsed one at a time, so that a long array needs no memory.
fn collect(prober: &Prober<'_>, stored: &Item<'_>, reencoded: &Item<'_>, tokens: &mut Hashes) {
    match (stored.kind, reencoded.kind) {
        _ if stored.unordered_hash == reencoded.unordered_hash => {}
        // An encrypted member such as `[7,0,201,…]` differs in each write, and would introduce all numbers up to 255.
        (_, Kind::Array) if prober.baseline_of(reencoded).has_nonce(reencoded) => {}
        (Kind::Array, Kind::Array) if stored.child_count() == reencoded.child_count() => {
            for (stored, reencoded) in stored.parse_children().zip(reencoded.parse_children()) {
                collect(prober, &stored, &reencoded, tokens);
            }
        }
        (Kind::Map, Kind::Map) => {
            let mut only_stored: ByHash<_> = stored.parse_entries().map(|(key, value)| (key.hash, value)).collect();
            let mut only_reencoded = Vec::new();
            for (key, value) in reencoded.parse_entries() {
                match only_stored.remove(&key.hash) {
                    Some(stored_value) => collect(prober, &stored_value, &value, tokens),
                    None => only_reencoded.extend([key, value]),
                }
            }
            if !only_stored.is_empty() {
                tokens.extend(only_reencoded.iter().flat_map(Item::tokens));
            }
        }
        _ => tokens.extend(reencoded.tokens()),
    }
}
