//! [`Fetched`]: the possible results of reading an object.
//!
//! Invariant: the clock of a read is never lost, and a tombstone is never taken for a value.

use super::{Resolve, VClock};
use crate::riak_kv::{RpbContent, RpbGetResp};

/// The result of reading an object.
///
/// `V` is the type of a value: Riak's own message or, with the feature `derive`, the program's type.
///
/// A `Fetched` can also be created from the response to a [`RpbGetReq`](crate::riak_kv::RpbGetReq), which should set
/// `deletedvclock`: without it, a tombstone looks like [`Fetched::NotFound`].
///
/// ```
/// use riak_client::Fetched;
/// use riak_client::riak_kv::RpbGetResp;
///
/// let deleted = RpbGetResp { vclock: Some("clock".into()), ..RpbGetResp::default() };
/// assert!(matches!(Fetched::from(deleted), Fetched::Tombstone(_)));
/// assert_eq!(Fetched::from(RpbGetResp::default()), Fetched::NotFound);
/// ```
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub enum Fetched<V = RpbContent> {
    /// The object does not exist, and has no tombstone.
    NotFound,
    /// The object has not changed since the clock in the request (`if_modified`).
    Unchanged,
    /// The object was deleted a moment ago. A new value must be stored with this clock. Otherwise, the pending delete
    /// may remove the value.
    Tombstone(VClock),
    /// One value.
    Found(Object<V>),
    /// Several values that were written at the same time.
    Siblings(Siblings<V>),
}

/// One value and the clock of its read.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Object<V = RpbContent> {
    /// The value, with its metadata.
    pub content: V,
    /// The clock of the read. Riak always sends it.
    pub vclock: Option<VClock>,
}

/// Several values and the clock of their read.
///
/// Storing a value with this clock replaces all of these values.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Siblings<V = RpbContent> {
    /// The values, in the order in which Riak sent them. If the object was deleted at the same time, one of them is the
    /// tombstone, with `deleted` set; values of the program's own type do not include it.
    pub contents: Vec<V>,
    /// The clock of the read. Riak always sends it.
    pub vclock: Option<VClock>,
}

pub(crate) fn is_deleted(content: &RpbContent) -> bool {
    content.deleted == Some(true)
}

impl From<RpbGetResp> for Fetched {
    #[inline]
    fn from(response: RpbGetResp) -> Self {
        let RpbGetResp { mut content, vclock, unchanged, .. } = response;
        let vclock = vclock.and_then(VClock::from_bytes).map(|clock| clock.after_read_of(&content));
        // Checked first: a clock in such a response belongs to an object, not to a tombstone.
        if content.is_empty() && unchanged == Some(true) {
            return Self::Unchanged;
        }
        if content.iter().all(is_deleted) {
            return vclock.map_or(Self::NotFound, Self::Tombstone);
        }
        if content.len() == 1
            && let Some(content) = content.pop()
        {
            return Self::Found(Object { content, vclock });
        }
        Self::Siblings(Siblings { contents: content, vclock })
    }
}

impl<V> Fetched<V> {
    /// Returns the contents that were found, including tombstones among siblings.
    pub(crate) fn contents(&self) -> &[V] {
        match self {
            Self::NotFound | Self::Unchanged | Self::Tombstone(_) => &[],
            Self::Found(object) => std::slice::from_ref(&object.content),
            Self::Siblings(siblings) => &siblings.contents,
        }
    }

    /// Returns the clock with which to store another value; `None` if nothing was found, or if the object has not
    /// changed since the clock in the request.
    #[must_use]
    pub fn vclock(&self) -> Option<&VClock> {
        match self {
            Self::NotFound | Self::Unchanged => None,
            Self::Tombstone(vclock) => Some(vclock),
            Self::Found(object) => object.vclock.as_ref(),
            Self::Siblings(siblings) => siblings.vclock.as_ref(),
        }
    }
}

impl Fetched {
    /// Returns the value, if there is one, and the clock with which to store another value.
    ///
    /// `resolve` is called only if there are two or more values, not counting tombstones.
    #[inline]
    pub fn resolve(self, resolve: &(impl Resolve + ?Sized)) -> (Option<RpbContent>, Option<VClock>) {
        match self {
            Self::NotFound | Self::Unchanged => (None, None),
            Self::Tombstone(vclock) => (None, Some(vclock)),
            Self::Found(Object { content, vclock }) => (Some(content), vclock),
            Self::Siblings(Siblings { contents, vclock }) => {
                let mut values: Vec<_> = contents.into_iter().filter(|content| !is_deleted(content)).collect();
                let value = if values.len() > 1 { Some(resolve.resolve(values)) } else { values.pop() };
                (value, vclock)
            }
        }
    }
}

/// Reports whether two or more siblings are not tombstones.
pub(crate) fn has_several_values(contents: &[RpbContent]) -> bool {
    contents.iter().filter(|content| !is_deleted(content)).nth(1).is_some()
}

#[cfg(test)]
mod tests {
    use riak_runtime::Blob;

    use super::*;

    fn response(values: &[(&'static str, bool)], vclock: &'static str) -> RpbGetResp {
        let content =
            |&(value, deleted): &(&'static str, bool)| RpbContent { deleted: Some(deleted), ..RpbContent::new(value) };
        let content = values.iter().map(content).collect();
        RpbGetResp { content, vclock: Some(vclock.into()), ..RpbGetResp::default() }
    }

    /// Tests all known forms of Riak's responses.
    #[test]
    fn all_forms_of_a_response_are_recognised() {
        let clock = VClock::from_bytes("c");
        assert_eq!(Fetched::from(response(&[], "")), Fetched::NotFound, "an empty clock is no clock");
        assert_eq!(Fetched::from(response(&[], "c")), Fetched::Tombstone(clock.clone().unwrap()));
        assert_eq!(Fetched::from(response(&[("", true)], "c")), Fetched::Tombstone(clock.clone().unwrap()));
        let unchanged = RpbGetResp { unchanged: Some(true), ..RpbGetResp::default() };
        let with_clock = RpbGetResp { vclock: Some("c".into()), ..unchanged.clone() };
        assert_eq!([unchanged, with_clock].map(Fetched::from), [Fetched::Unchanged, Fetched::Unchanged]);
        let Fetched::Found(object) = Fetched::from(response(&[("v", false)], "c")) else { panic!("it is found") };
        assert_eq!((object.content.value, object.vclock), ("v".into(), clock));
    }

    #[test]
    fn the_resolver_is_called_only_for_several_values() {
        let never = |_: Vec<RpbContent>| -> RpbContent { panic!("the resolver is called") };
        for (values, expected) in [
            (&[][..], None),
            (&[("", true)], None),
            (&[("v", false)], Some("v")),
            (&[("v", false), ("", true)], Some("v")),
        ] {
            let (value, vclock) = Fetched::from(response(values, "c")).resolve(&never);
            assert_eq!(value.map(|content| content.value), expected.map(Blob::from));
            assert!(vclock.is_some());
        }
        let first = |siblings: Vec<RpbContent>| {
            assert_eq!(siblings.len(), 2, "a tombstone is no value");
            siblings[0].clone()
        };
        let several = response(&[("a", false), ("", true), ("b", false)], "c");
        assert_eq!(Fetched::from(several).resolve(&first).0.unwrap().value, "a");
    }
}
