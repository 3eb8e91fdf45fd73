//! [`Typed::erase`]: replaces an object with a *marker*, which hides each value that is stored beside it.
//!
//! A tombstone cannot do that, because Riak removes it after seconds, and keeps a concurrent value in its place.
//!
//! Invariant: no method of [`Typed`] but `delete` writes anything except a marker with the clock of a read that has found one.

use riak_runtime::client::{Call, CallError, Excerpt};

use super::siblings::{MAX_WRITES, too_many_writers};
use super::{IntoTerm, ObjectError, RiakObject, Typed};
use crate::Fetched;
use crate::object::time_limit::TimeLimit;
use crate::object::{BucketCheck, Changed, is_deleted};
use crate::riak_kv::RpbContent;

/// The content type of the marker, which has nothing else. A client that does not know it refuses to decode it.
const MARKER_TYPE: &str = "application/x-riak-erased";

fn is_marker(content: &RpbContent) -> bool {
    content.content_type.as_ref().is_some_and(|name| *name == *MARKER_TYPE) && !is_deleted(content)
}

/// Reports whether the object with these siblings is erased.
pub(super) fn is_erased(siblings: &[RpbContent]) -> bool {
    siblings.iter().any(is_marker)
}

/// Returns the marker to store in place of `siblings`; `None` if they are erased, and hold no data.
pub(super) fn marker_replacing(siblings: &[RpbContent]) -> Option<RpbContent> {
    let has_no_data = |content: &RpbContent| is_deleted(content) || is_marker(content) && content.value.is_empty();
    let is_done = is_erased(siblings) && siblings.iter().all(has_no_data);
    (!is_done).then(|| RpbContent::new("").with_content_type(MARKER_TYPE))
}

impl<T: RiakObject, C: Call> Typed<T, C> {
    /// Removes an object for good: unlike after [`delete`](Self::delete), no concurrent or late write brings it back.
    ///
    /// All siblings, even unreadable ones, are replaced with a marker that has no value, indexes, metadata or links. The key
    /// need not exist. This returns when a read finds nothing but the marker. From then on:
    ///
    /// - Reads, and queries that read objects, find nothing. `keys()` and the requests of [`Riak::objects`](crate::Riak::objects)
    ///   still see what is stored.
    /// - Writes that read first fail with [`ObjectError::Erased`], until `delete` frees the key.
    /// - A value that arrives later stays hidden. The next `erase`, such a refused write, or
    ///   [`merge_siblings`](Self::merge_siblings) removes it.
    ///
    /// Backups keep the data, and so do Riak's files until they are compacted.
    ///
    /// ```
    /// # #[derive(serde::Serialize, serde::Deserialize, riak_client::RiakObject)]
    /// # #[riak(bucket = "patients", bucket_type = "siblings")]
    /// # struct Patient { #[riak(key)] id: u64 }
    /// # riak_rustdoc::run(async |riak| {
    /// let patients = riak.typed::<Patient>();
    /// patients.erase(7).await?;
    /// patients.save_blindly(&Patient { id: 7 }).await?;
    /// assert!(patients.get(7).await?.is_none());
    /// # Ok(()) });
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if a call fails, if the bucket keeps no siblings, if the key holds one of Riak's data types, and if other
    /// writers keep adding siblings. It is safe to call it again.
    ///
    /// # Panics
    ///
    /// Panics as [`update`](Self::update) does.
    pub async fn erase(&self, key: impl IntoTerm<T::Key>) -> Result<(), ObjectError> {
        let (location, riak) = (self.location(key), &self.bucket.riak);
        let check = BucketCheck::NoLostWrites { opt_out: "call `delete`, which a concurrent write can undo" };
        let round = |found: Fetched| Ok(Changed { content: marker_replacing(found.contents()), result: () });
        let unconfirmed = |cause: CallError| {
            let text =
                format!("{} is erased, but may still hold data, so call `erase` again: {cause}", Excerpt(&location));
            cause.after_applied_write(text)
        };
        let limit = TimeLimit::of(riak.carrier());
        for writes in 0..MAX_WRITES {
            match limit.apply_to(riak).objects().update_fetched(&location, check.into(), round).await {
                Ok((Changed { content: None, .. }, _)) => return Ok(()),
                Ok(_) => {}
                Err(error) => return Err(if writes == 0 { error } else { unconfirmed(error) }.into()),
            }
        }
        Err(unconfirmed(too_many_writers()).into())
    }
}
