//! [`ConcurrentWrites`]: how a bucket handles values that are written concurrently.
//!
//! Invariant: a bucket that may lose a value without an error is always [`ConcurrentWrites::Overwritten`].

use crate::riak::RpbBucketProps;

/// How a bucket handles values that clients write to one object at the same time. This determines what
/// [`Objects`](crate::object::Objects) can promise: see [`Objects::concurrent_writes`](crate::object::Objects::concurrent_writes).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ConcurrentWrites {
    /// Riak keeps all values as siblings, which the next update resolves. No value is lost unless
    /// [`Resolve`](crate::Resolve) drops it.
    ///
    /// The bucket has `allow_mult=true`, and neither `last_write_wins` nor `write_once`. These are the defaults of bucket
    /// types that an operator creates.
    Kept,
    /// The first write succeeds, and the other writes fail.
    ///
    /// The bucket type is strongly consistent. `OpenRiak` 4.0 is to remove such types: see "Releases of Riak" in
    /// `docs/operating.md`.
    Refused,
    /// All writes succeed, but only the last value is kept.
    ///
    /// The default bucket type does this. Writes that depend on a read refuse such a bucket, unless the program says that
    /// the last write may win. They do so even with the setting `conditional_put_mode = prefer_token` of `OpenRiak` 3.4, because clients
    /// cannot see it, and it does not protect every write.
    Overwritten,
}

impl From<&RpbBucketProps> for ConcurrentWrites {
    /// Returns how a bucket with these properties handles concurrent writes.
    fn from(props: &RpbBucketProps) -> Self {
        let is_set = |property: Option<bool>| property == Some(true);
        if is_set(props.consistent) {
            Self::Refused
        } else if is_set(props.allow_mult) && !is_set(props.last_write_wins) && !is_set(props.write_once) {
            Self::Kept
        } else {
            Self::Overwritten
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_values_are_kept_only_if_no_property_overrides_allow_mult() {
        let siblings = RpbBucketProps { allow_mult: Some(true), ..RpbBucketProps::default() };
        for (props, expected) in [
            (siblings.clone(), ConcurrentWrites::Kept),
            (RpbBucketProps::default(), ConcurrentWrites::Overwritten),
            (RpbBucketProps { last_write_wins: Some(true), ..siblings.clone() }, ConcurrentWrites::Overwritten),
            (RpbBucketProps { write_once: Some(true), ..siblings.clone() }, ConcurrentWrites::Overwritten),
            (RpbBucketProps { consistent: Some(true), ..siblings }, ConcurrentWrites::Refused),
        ] {
            assert_eq!(ConcurrentWrites::from(&props), expected, "{props:?}");
        }
    }
}
