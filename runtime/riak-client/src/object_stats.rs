//! [`ObjectStats`]: how many objects a bucket has, and how large they are.

use std::collections::BTreeMap;

use riak_runtime::client::{Call, CallError};

use crate::Riak;
use crate::riak_kv::RpbAaeFoldObjectStatsReq;

/// The number, sizes and siblings of the objects of a bucket: see [`Riak::object_stats`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ObjectStats {
    /// The number of objects.
    pub count: u64,
    /// The total size of the objects, in bytes.
    pub size: u64,
    /// The number of objects for each power of ten of their size: objects of 1,000 to 9,999 bytes are counted at 3.
    pub sizes: BTreeMap<u32, u64>,
    /// The number of objects for each number of siblings. An object without a conflict has one sibling.
    pub siblings: BTreeMap<u32, u64>,
}

impl<C: Call> Riak<C> {
    /// Counts the objects of a bucket and adds up their sizes. Needs nodes that run Tictac AAE, which is off by
    /// default.
    ///
    /// ```no_run
    /// # async fn example(riak: riak_client::Riak) -> Result<(), riak_client::CallError> {
    /// use riak_client::riak_kv::RpbAaeFoldObjectStatsReq;
    ///
    /// let all = RpbAaeFoldObjectStatsReq::new("users", false, false);
    /// let stats = riak.object_stats(&all).await?;
    /// println!("{} users in {} bytes", stats.count, stats.size);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if the call fails, and with [`CallError::Misconfigured`] if the nodes run without Tictac AAE.
    pub async fn object_stats(&self, request: &RpbAaeFoldObjectStatsReq) -> Result<ObjectStats, CallError> {
        let mut stats = ObjectStats::default();
        for counted in self.anti_entropy().object_stats(request).await?.keys_count {
            let order = counted.order.unwrap_or(0);
            match counted.tag.as_slice() {
                b"total_count" => stats.count = counted.count,
                b"total_size" => stats.size = counted.count,
                b"sizes" => _ = stats.sizes.insert(order, counted.count),
                b"siblings" => _ = stats.siblings.insert(order, counted.count),
                _ => {}
            }
        }
        Ok(stats)
    }
}
