//! [`digest`]: a hash of what a value stores, which shows the changes that its `==` ignores.
//!
//! It ignores the order of lists and maps, because two equal `HashSet`s or `HashMap`s are written in different orders.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher, Hash};

use serde::Serialize;
use serde_json::Value;

pub(super) fn hash(value: impl Hash) -> u64 {
    BuildHasherDefault::<DefaultHasher>::new().hash_one(value)
}

/// Returns the digest of a value; `None` if JSON cannot hold the value.
pub(super) fn digest(value: &impl Serialize) -> Option<u64> {
    serde_json::to_value(value).ok().as_ref().map(unordered_hash)
}

fn unordered_hash(value: &Value) -> u64 {
    hash(match value {
        Value::Array(elements) => elements.iter().map(unordered_hash).fold(0, u64::wrapping_add),
        Value::Object(map) => map.iter().map(|(key, it)| hash((key, unordered_hash(it)))).fold(1, u64::wrapping_add),
        single => hash(single.to_string()),
    })
}
