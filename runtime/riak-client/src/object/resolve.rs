//! [`Resolve`]: merges siblings into one value.
//!
//! Invariant: resolvers are called only with two or more values.

use std::cmp::Ordering;

use crate::riak_kv::RpbContent;

/// A function that merges siblings, which are concurrent writes, into one value.
///
/// Closures implement this trait. The result must not depend on the order of the siblings: otherwise, clients that
/// resolve the same siblings at once store different values, which become siblings again.
///
/// ```
/// use riak_client::Resolve;
/// use riak_client::riak_kv::RpbContent;
///
/// // The longest wins; among equally long values, the greatest.
/// let longest = |siblings: Vec<RpbContent>| {
///     siblings.into_iter().max_by_key(|content| (content.value.len(), content.value.clone())).unwrap()
/// };
/// let siblings = vec![RpbContent::new("long"), RpbContent::new("longer")];
/// assert_eq!(longest.resolve(siblings).value, "longer");
/// ```
pub trait Resolve {
    /// Merges two or more siblings into one value. None of the siblings is a tombstone.
    fn resolve(&self, siblings: Vec<RpbContent>) -> RpbContent;

    /// Reports whether the last of concurrent writes may win, so that updates need no bucket that keeps siblings.
    #[doc(hidden)]
    fn accepts_lost_writes(&self) -> bool {
        false
    }
}

impl<F: Fn(Vec<RpbContent>) -> RpbContent> Resolve for F {
    fn resolve(&self, siblings: Vec<RpbContent>) -> RpbContent {
        self(siblings)
    }
}

/// Keeps the value with the latest timestamp, by the system clocks of the nodes, and discards the other siblings. If two
/// values were written in the same microsecond, the greater value is kept, compared byte by byte.
///
/// This resolver says that of concurrent writes, the last may win. So updates with it work in any bucket.
#[derive(Clone, Copy, Debug, Default)]
pub struct Newest;

impl Resolve for Newest {
    fn resolve(&self, siblings: Vec<RpbContent>) -> RpbContent {
        siblings.into_iter().max_by(by_write_time).unwrap_or_default()
    }

    fn accepts_lost_writes(&self) -> bool {
        true
    }
}

/// Orders siblings by the time of their write, then by value, then by vtag, so that all clients choose the same
/// sibling.
pub(crate) fn by_write_time(one: &RpbContent, other: &RpbContent) -> Ordering {
    let time = |content: &RpbContent| (content.last_mod, content.last_mod_usecs);
    time(one).cmp(&time(other)).then_with(|| (&one.value, &one.vtag).cmp(&(&other.value, &other.vtag)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_of_siblings_does_not_depend_on_their_order() {
        let content = |last_mod, value: &'static str, vtag: &'static str| RpbContent {
            last_mod: Some(last_mod),
            vtag: Some(vtag.into()),
            ..RpbContent::new(value)
        };
        let older = content(1, "z", "z");
        for (newest, other) in [
            (content(2, "a", "a"), older),
            (content(2, "b", "a"), content(2, "a", "b")),
            (content(2, "a", "b"), content(2, "a", "a")),
        ] {
            for siblings in [vec![newest.clone(), other.clone()], vec![other, newest.clone()]] {
                assert_eq!(Newest.resolve(siblings), newest);
            }
        }
    }
}
