//! The methods of [`Typed`] that erase an object, and that use its key again. `object/erasure.rs` has the rules.

use futures_util::TryFutureExt;
use riak_runtime::client::Call;

use super::{IntoTerm, ObjectError, RiakObject, RiakTerm, Typed};
use crate::object::erasure::CHECK_OF_REUSE;

impl<T: RiakObject, C: Call> Typed<T, C> {
    /// Removes an object for good: unlike after [`delete`](Self::delete), no concurrent or late write brings it back.
    ///
    /// All siblings, even unreadable ones, are replaced with a marker that has no value, indexes, metadata or links. The key
    /// need not exist. This returns when a read finds nothing but the marker. From then on:
    ///
    /// - Reads, and queries that read objects, find nothing. [`Objects::fetch`](crate::object::Objects::fetch) still returns
    ///   what is stored.
    /// - Writes fail with [`ObjectError::Erased`], except for [`save_blindly`](Self::save_blindly). Deletes succeed, but keep
    ///   the marker.
    /// - A value that arrives later stays hidden. The next `erase`, a refused write, a delete, or
    ///   [`merge_siblings`](Self::merge_siblings) removes it.
    /// - The key stays, in `keys()` and in jobs. So it must not be personal data itself.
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
    /// Fails if a call fails, if the bucket keeps no siblings or is for data types, and if other
    /// writers keep adding siblings. It is safe to call it again.
    ///
    /// # Panics
    ///
    /// Panics as [`update`](Self::update) does.
    pub async fn erase(&self, key: impl IntoTerm<T::Key>) -> Result<(), ObjectError> {
        Ok(self.bucket.riak.objects().erase(&self.location(key)).await?)
    }

    /// Stores a new object under the key of an [erased](Self::erase) one, in place of its marker. If the key does not
    /// exist, this creates the object. A read then confirms that no marker remains.
    ///
    /// **This ends the protection of the key.** A [`save`](Self::save) of a copy that was read before the erasure then brings
    /// the old data back, as a sibling. So prefer a new key.
    ///
    /// ```
    /// # #[derive(serde::Serialize, serde::Deserialize, riak_client::RiakObject)]
    /// # #[riak(bucket = "patients", bucket_type = "siblings")]
    /// # struct Patient { #[riak(key)] id: u64 }
    /// # riak_rustdoc::run(async |riak| {
    /// let patients = riak.typed::<Patient>();
    /// patients.erase(7).await?;
    /// patients.reuse_erased_key(&Patient { id: 7 }).await?;
    /// assert!(patients.get(7).await?.is_some());
    /// # Ok(()) });
    /// ```
    ///
    /// # Errors
    ///
    /// Fails as [`create`](Self::create) does, so with [`ObjectError::Exists`] if the key has an object that is not erased. If
    /// a marker remains, as after a concurrent `erase`, the new value is removed, and the error is [`ObjectError::Erased`].
    ///
    /// # Panics
    ///
    /// Panics as [`update`](Self::update) does.
    pub async fn reuse_erased_key(&self, object: &T) -> Result<(), ObjectError> {
        let (content, location) = (self.encode_new(object)?, &self.bucket.location_of(object.key().to_term()));
        let write = || {
            let write =
                self.bucket.riak.objects().write_over_marker(location, content, Self::put_rules(CHECK_OF_REUSE));
            write.map_ok(|stored| ((), stored)).map_err(|error| ObjectError::of_creation(location, error))
        };
        self.write_and_store_merge(location, write).await
    }
}
