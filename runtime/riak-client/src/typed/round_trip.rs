//! Finds values that change when they are stored and read back: [`check_round_trip`] in tests, and [`check_same_terms`]
//! in each write.
//!
//! Invariant: a value that is read back unchanged is not reported. This includes a `NaN` in a format that supports it,
//! if the value is printed in the same way each time.

use std::collections::HashSet;
use std::fmt;

use riak_runtime::Blob;

use super::object::{Purpose, WriteTo};
use super::term::check_term;
use super::{ObjectReader, ObjectWriter, RiakObject, RiakTerm, ValueFault};
use crate::RiakMap;
use crate::data_type::typed::read_back;
use crate::riak_kv::RpbContent;

/// Checks that objects are equal after they are written and read back.
///
/// An object is refused when it is saved if it cannot be read back, or if `serde` shows that it would be read as another
/// value. This function compares with `==`, so it also finds skipped fields, rounding, variants of an `untagged` enum
/// that are written alike, and keys that their own type cannot read. If the type of a term or of metadata has an
/// [order](RiakTerm::order) of its own, it also has to read what it writes, as range queries need. Call this function
/// in a test with objects of every kind, and with times that have nanoseconds, which some formats round:
///
/// ```
/// use riak_client::RiakObject;
/// use riak_client::typed::check_round_trip;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
/// #[riak(bucket = "ratings")]
/// struct Rating {
///     #[riak(key)]
///     product: String,
///     #[serde(skip)]
///     average: Option<f32>,
/// }
///
/// let rating = |average| Rating { product: "nuts".into(), average };
/// check_round_trip([rating(None)])?;
///
/// let fault = check_round_trip([rating(Some(4.5))]).unwrap_err();
/// assert_eq!(
///     fault.to_string(),
///     "Rating { product: \"nuts\", average: Some(4.5) } would be read as Rating { product: \"nuts\", average: None }"
/// );
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// Members that Riak sets, such as a member with `vclock`, are not compared. An object with a `NaN` is compared by its
/// `Debug` text, so it can be reported just because a `HashSet` or `HashMap` in it has another order.
///
/// # Errors
///
/// Fails with the first object that cannot be written or read, or that comes back with other values or terms.
pub fn check_round_trip<T: RiakObject + PartialEq + fmt::Debug>(
    objects: impl IntoIterator<Item = T>,
) -> Result<(), ValueFault> {
    check(objects, |object| {
        object.forget_read();
        check_term(object.key()).map_err(|fault| fault.of("key"))?;
        let content = stored_content(object)?;
        let (bucket, key) = (Blob::from(T::BUCKET), object.key().to_term());
        let (bucket_type, clock, notes) = (None, None, None);
        let read =
            T::read_from(&ObjectReader { bucket_type, bucket: &bucket, key: &key, content: &content, clock, notes })?;
        check_same_terms(&|writer| read.write_to(writer), &content)?;
        Ok(read)
    })
}

/// Returns the content that Riak would store for an object. Fails if one of its terms cannot be read back.
fn stored_content(object: &impl RiakObject) -> Result<RpbContent, ValueFault> {
    let (mut content, mut term_faults) = (RpbContent::default(), Vec::new());
    object.write_to(&mut ObjectWriter { content: &mut content, purpose: Purpose::Check(&mut term_faults) })?;
    if let Some(fault) = term_faults.into_iter().next() {
        return Err(fault);
    }
    // Riak sorts the terms of an index and removes duplicates.
    content.indexes.sort_by_cached_key(|pair| {
        let term = pair.value.clone().unwrap_or_default();
        let number = term.to_str().ok().and_then(|term| term.parse::<i128>().ok());
        (pair.key.clone(), number.filter(|_| pair.key.ends_with(b"_int")), term)
    });
    content.indexes.dedup();
    Ok(content)
}

/// Fails unless the object that was decoded from `content` writes the terms of `content`. A query compares with the member
/// as it is read, so it would miss an object with other terms.
pub(super) fn check_same_terms(write_to: WriteTo<'_>, content: &RpbContent) -> Result<(), ValueFault> {
    if content.indexes.is_empty() {
        return Ok(());
    }
    let mut again = RpbContent { indexes: content.indexes.clone(), ..RpbContent::default() };
    write_to(&mut ObjectWriter { content: &mut again, purpose: Purpose::Terms })?;
    if again.indexes == content.indexes {
        return Ok(());
    }
    // Equal `HashSet`s yield their terms in different orders.
    let [written, read] = [&content.indexes, &again.indexes]
        .map(|pairs| pairs.iter().map(|pair| (&pair.key, &pair.value)).collect::<HashSet<_>>());
    let Some((index, _)) = written.symmetric_difference(&read).next() else { return Ok(()) };
    let reason = "not stored, since the member of this index would be read back as another value, so queries would miss \
                  the object: store the member exactly, or round or normalize it before you save it";
    Err(ValueFault::new(reason).of(&index.to_string_lossy()))
}

/// Checks that [maps](macro@crate::RiakMap) are equal after they are written and read back.
///
/// ```
/// use std::collections::BTreeMap;
///
/// use riak_client::RiakMap;
/// use riak_client::typed::check_map_round_trip;
///
/// #[derive(Debug, Default, PartialEq, RiakMap)]
/// struct Settings {
///     enabled: BTreeMap<String, bool>,
/// }
///
/// let settings = |value| Settings { enabled: BTreeMap::from([("mail".to_owned(), value)]) };
/// check_map_round_trip([settings(true), settings(false)])?;
/// # Ok::<(), riak_client::typed::ValueFault>(())
/// ```
///
/// # Errors
///
/// Fails with the first map that cannot be read, or that comes back changed. A `NaN` is compared as in
/// [`check_round_trip`], with the same limitation.
pub fn check_map_round_trip<T: RiakMap + PartialEq + fmt::Debug>(
    maps: impl IntoIterator<Item = T>,
) -> Result<(), ValueFault> {
    check(maps, |map| read_back(map))
}

fn check<T: PartialEq + fmt::Debug>(
    values: impl IntoIterator<Item = T>,
    read_back: impl Fn(&mut T) -> Result<T, ValueFault>,
) -> Result<(), ValueFault> {
    for mut value in values {
        let read = read_back(&mut value)?;
        let [written_text, read_text] = [&value, &read].map(|value| format!("{value:?}"));
        // `NaN` is not equal to itself.
        if read != value && written_text != read_text {
            return Err(ValueFault::new(format!("{written_text} would be read as {read_text}")));
        }
    }
    Ok(())
}
