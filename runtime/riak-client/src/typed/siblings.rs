//! Stores the merge of siblings, so that queries find the merged object.
//!
//! Riak indexes each sibling, and not their merge. If one client reopens a ticket while another moves it to a new team, the
//! merged ticket belongs under a term that neither sibling has. No query can tell that it is missing there.

use std::collections::HashSet;
use std::future::ready;

use futures_util::TryStreamExt;
use riak_runtime::client::Call;

use super::index_range::IndexRange;
use super::object::comparable_name;
use super::{MergeRule, ObjectError, RiakObject, Typed, has_several_values};
use crate::object::time_limit::TimeLimit;
use crate::object::{BucketCheck, Changed, PutRules, Stored};
use crate::riak::RpbPair;
use crate::riak_kv::RpbContent;
use crate::{Fetched, Location};

/// How often the merge is stored if each attempt meets another concurrent write. That write stores the merge too, if it finds
/// the siblings, so few attempts are enough.
const MAX_WRITES: usize = 4;

/// When the merge of siblings is stored.
#[derive(Clone, Copy, PartialEq)]
enum Need {
    Always,
    IfTermIsMissing,
}

impl<T: RiakObject, C: Call> Typed<T, C> {
    /// Whether merged siblings can have a term that none of them has.
    pub(super) const MERGES_TERMS: bool = T::HAS_COMPUTED_INDEX && matches!(T::MERGE, MergeRule::Function(_));

    /// Makes a write. If it makes siblings whose merge no query would find, stores that merge in the time that is left.
    ///
    /// `write` is a function, because an `async fn` would store a future twice (rust-lang/rust#62958).
    pub(super) async fn write_and_store_merge<R, E, F: Future<Output = Result<(R, Stored), E>>>(
        &self,
        location: &Location,
        write: impl FnOnce() -> F,
    ) -> Result<R, E> {
        let limit = Self::MERGES_TERMS.then(|| TimeLimit::of(self.bucket.riak.carrier()));
        let (result, stored) = write().await?;
        if let Some(limit) = limit.filter(|_| stored.has_siblings) {
            // The write has succeeded, so no error is returned. Boxed, to keep the future of the common case small.
            _ = Box::pin(self.store_merged(location, Need::IfTermIsMissing, limit)).await;
        }
        Ok(result)
    }

    /// Returns the rules for the puts of this type.
    pub(super) const fn put_rules(check: BucketCheck) -> PutRules {
        PutRules { check, reports_siblings: Self::MERGES_TERMS }
    }

    /// Replaces the siblings of an object with their merge. Reports whether it has written.
    async fn store_merged(&self, location: &Location, need: Need, limit: TimeLimit) -> Result<bool, ObjectError> {
        let round = |found: Fetched| {
            Ok::<_, ObjectError>(Changed { content: self.merged_content(location, &found, need)?, result: () })
        };
        // Only a bucket that keeps siblings returns any, so the bucket needs no check.
        let rules = Self::put_rules(BucketCheck::LastWriteMayWin);
        let mut has_written = false;
        for _ in 0..MAX_WRITES {
            let (changed, stored) =
                limit.apply_to(&self.bucket.riak).objects().update_fetched(location, rules, round).await?;
            has_written |= changed.content.is_some();
            if !stored.has_siblings {
                break;
            }
        }
        Ok(has_written)
    }

    /// Returns the content to store in place of the siblings; `None` if they can stay.
    fn merged_content(
        &self,
        location: &Location,
        found: &Fetched,
        need: Need,
    ) -> Result<Option<RpbContent>, ObjectError> {
        let siblings = found.contents();
        if !has_several_values(siblings) {
            return Ok(None);
        }
        let Some(merged) = self.merge_read(location.key(), siblings, None)? else { return Ok(None) };
        let content = self.encode(&merged, siblings)?;
        let entry = |pair: &RpbPair| (comparable_name(&pair.key), pair.value.clone());
        let listed: HashSet<_> = siblings.iter().flat_map(|sibling| &sibling.indexes).map(entry).collect();
        let is_needed = need == Need::Always || content.indexes.iter().any(|pair| !listed.contains(&entry(pair)));
        Ok(is_needed.then_some(content))
    }
}

impl<T: RiakObject, C: Call + Clone> Typed<T, C> {
    /// Merges and stores each object of the bucket that has siblings, and returns their number. Reads all objects, and needs a
    /// storage backend with indexes.
    ///
    /// Call this after a partition or another outage, when the nodes have no more transfers. No writer has seen the siblings
    /// that were made meanwhile, so a computed index can lack the terms of their merge.
    ///
    /// ```
    /// # #[derive(serde::Serialize, serde::Deserialize, riak_client::RiakObject)]
    /// # #[riak(bucket = "tickets", bucket_type = "siblings")]
    /// # struct Ticket { #[riak(key)] id: u64, #[riak(merge)] team: riak_client::Latest<String> }
    /// # riak_rustdoc::run(async |riak| {
    /// let merged = riak.typed::<Ticket>().merge_siblings().await?;
    /// println!("{merged} tickets had siblings");
    /// # Ok(()) });
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if a call fails. If an object cannot be merged, as for [`update`](Self::update), this goes on with the others,
    /// and then fails with the first such error. It is safe to call it again.
    ///
    /// # Panics
    ///
    /// Panics as [`update`](Self::update) does.
    pub async fn merge_siblings(&self) -> Result<u64, ObjectError> {
        let range = IndexRange::of_bucket(&self.bucket.name);
        let reads = self.bucket.read_all(self.bucket.entries(&range, self.all().request()));
        let keys = reads
            .try_filter_map(|read| ready(Ok(has_several_values(&read.response.content).then_some(read.entry.key))));
        // The keys are collected first, so that no read is left waiting during a write.
        let keys: Vec<_> = keys.try_collect().await?;
        let (mut count, mut first_error) = (0, None);
        for key in keys {
            let limit = TimeLimit::of(self.bucket.riak.carrier());
            match self.store_merged(&self.bucket.location_of(key), Need::Always, limit).await {
                Ok(has_written) => count += u64::from(has_written),
                Err(error @ ObjectError::Call(_)) => return Err(error),
                Err(error) => _ = first_error.get_or_insert(error),
            }
        }
        first_error.map_or(Ok(count), Err)
    }
}
