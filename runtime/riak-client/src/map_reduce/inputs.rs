//! [`Inputs`]: the inputs of a map-reduce job.
//!
//! Invariant: names that are not UTF-8 are refused, because a job is JSON. Ranges that Riak would misinterpret are
//! refused, too.

use std::ops::RangeInclusive;

use riak_runtime::Blob;
use riak_runtime::client::Call;
use serde::Serialize;
use serde_json::{Value, json};

use crate::Location;
use crate::checked::parse_integer;
use crate::riak_kv::RpbIndexReq;
use crate::typed::{IndexQuery, RiakObject, RiakTerm, TermKind};

/// The objects that a job of map-reduce works on: see [`Riak::map_reduce_over`](crate::Riak::map_reduce_over).
#[derive(Clone, Debug)]
pub struct Inputs {
    source: Source,
    bucket_type: Option<Blob>,
}

#[derive(Clone, Debug)]
enum Source {
    Keys(Vec<Location>),
    /// All keys of a bucket, found by a scan.
    Scan(Blob),
    Index {
        bucket: Blob,
        index: String,
        /// The first and the last term, or the reason why they are invalid.
        terms: Result<[Value; 2], String>,
    },
}

impl Inputs {
    fn new(source: Source) -> Self {
        Self { source, bucket_type: None }
    }

    /// Selects these objects, each in the bucket type of its location.
    pub fn keys(keys: impl IntoIterator<Item = Location>) -> Self {
        Self::new(Source::Keys(keys.into_iter().collect()))
    }

    /// Selects the objects of a query, with its bucket, bucket type and range.
    ///
    /// ```no_run
    /// # use std::time::SystemTime;
    /// # use riak_client::{Inputs, MapReduceError, Riak, RiakObject};
    /// # #[derive(serde::Serialize, serde::Deserialize, RiakObject)]
    /// # #[riak(bucket = "orders")]
    /// # struct Order { #[riak(key)] id: u64, #[riak(index)] placed: SystemTime }
    /// # async fn example(riak: Riak, from: SystemTime, to: SystemTime) -> Result<(), MapReduceError> {
    /// let placed = Inputs::query(riak.typed::<Order>().by_placed(from..=to));
    /// let count: Vec<u64> = riak.map_reduce_over(placed).reduce_count_inputs().all().await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// Riak merges no siblings, so the inputs are the entries of the index: an object is an input for each term in the
    /// range that any of its siblings has. To count it once, begin the job with
    /// [`reduce_set_union`](crate::MapReduce::reduce_set_union), but note that later phases can then
    /// [miss inputs under overload](crate::Riak::map_reduce_over). With `all` and `by_key`, deleted objects are inputs
    /// until Riak has removed them.
    ///
    /// The job fails with [`MapReduceError::Job`](crate::MapReduceError::Job) if the range is empty, or if Riak cannot
    /// select it: a range of a type with an [order](RiakTerm::order) of its own, such as decimals or integer keys, a range
    /// of terms that may not be UTF-8, and a query [after](IndexQuery::after) a page.
    #[expect(clippy::needless_pass_by_value, reason = "a query is used once, as by its own methods")]
    pub fn query<T: RiakObject, I: RiakTerm, C: Call + Clone>(query: IndexQuery<T, I, C>) -> Self {
        let RpbIndexReq { r#type, bucket, index, .. } = query.request();
        let index = index.to_string();
        let terms = query
            .range_in_riak()
            .and_then(|[first, last]| index_bounds(&index, [to_json_text(&first)?, last_term_to_json::<I>(&last)?]));
        Self { source: Source::Index { bucket, index, terms }, bucket_type: r#type }
    }

    /// Selects the objects with a term in this range, for numbers and for text as it is stored in the index. `index` is
    /// the full name of the index, such as `age_int`. A range that ends before it begins is an error.
    ///
    /// **For times, decimals and other types, use [`query`](Self::query).** This function writes the bounds with `serde`,
    /// whose texts differ from the terms, so that the job would get other objects.
    ///
    /// An object with several terms in the range is an input for each of them.
    ///
    /// ```
    /// use riak_client::Inputs;
    ///
    /// let adults = Inputs::index("users", "age_int", 18..=150);
    /// let orders = Inputs::index("orders", "day_bin", "2026-12-01"..="2026-12-31").of_type("shop");
    /// # let _ = (adults, orders);
    /// ```
    pub fn index<T: Serialize>(bucket: impl Into<Blob>, index: impl Into<String>, terms: RangeInclusive<T>) -> Self {
        let (first, last) = terms.into_inner();
        let json = |term: T| serde_json::to_value(term).map_err(|error| format!("a term is no JSON: {error}"));
        let index = index.into();
        let terms = json(first).and_then(|first| index_bounds(&index, [first, json(last)?]));
        Self::new(Source::Index { bucket: bucket.into(), index, terms })
    }

    /// Selects all objects of a bucket, found by its index `$bucket`, which backends with secondary indexes have
    /// (`leveled`, `leveldb`, `memory`).
    pub fn bucket(bucket: impl Into<Blob>) -> Self {
        let bucket = bucket.into();
        let terms = to_json_text(&bucket).map(|name| [name.clone(), name]);
        Self::new(Source::Index { bucket, index: "$bucket".to_owned(), terms })
    }

    /// Selects all objects of a bucket, found by a scan over **all keys of the whole cluster**, including the keys of
    /// other buckets. Backends without secondary indexes (`bitcask`) support only this.
    pub fn bucket_by_scanning_the_cluster(bucket: impl Into<Blob>) -> Self {
        Self::new(Source::Scan(bucket.into()))
    }

    /// Sets the bucket type of the bucket.
    #[must_use]
    pub fn of_type(mut self, bucket_type: impl Into<Blob>) -> Self {
        self.bucket_type = Some(bucket_type.into());
        self
    }

    /// Returns the inputs as JSON, or the reason why they cannot be represented.
    pub(super) fn to_json(&self) -> Result<Value, String> {
        let bucket = |name| match non_default_type(self.bucket_type.as_ref()) {
            Some(bucket_type) => Ok(json!([to_json_text(bucket_type)?, to_json_text(name)?])),
            None => to_json_text(name),
        };
        match &self.source {
            Source::Keys(keys) if keys.is_empty() => {
                Err("there are no keys: a job without inputs is an error in Riak".to_owned())
            }
            Source::Keys(keys) => keys.iter().map(|key| self.key_to_json(key)).collect(),
            Source::Scan(name) => bucket(name),
            Source::Index { bucket: name, index, terms } => {
                let [first, last] = terms.clone()?;
                Ok(json!({ "bucket": bucket(name)?, "index": index, "start": first, "end": last }))
            }
        }
    }

    fn key_to_json(&self, location: &Location) -> Result<Value, String> {
        let (bucket, key) = (to_json_text(location.bucket())?, to_json_text(location.key())?);
        Ok(match non_default_type(location.bucket_type().or(self.bucket_type.as_ref())) {
            // The third element is data for the function of the first phase.
            Some(bucket_type) => json!([bucket, key, "", to_json_text(bucket_type)?]),
            None => json!([bucket, key]),
        })
    }
}

/// Returns the bucket type unless it is the default. In a job, unlike in other requests, a type named `default`
/// contains no objects.
fn non_default_type(bucket_type: Option<&Blob>) -> Option<&Blob> {
    bucket_type.filter(|name| **name != *"default")
}

/// Returns the bounds of an index range, or the reason why the range is invalid. If the first bound is greater than the
/// last, Riak swaps them, and so selects objects from an empty range. Riak crashes on terms that do not fit the index.
fn index_bounds(index: &str, ends: [Value; 2]) -> Result<[Value; 2], String> {
    let name = index.to_ascii_lowercase();
    let (kind, terms) = match &*name {
        "$key" | "$bucket" => (TermKind::Bytes, "text"),
        name if name.ends_with("_bin") => (TermKind::Bytes, "text"),
        name if name.ends_with("_int") => (TermKind::Integer, "whole numbers"),
        _ => return Err(format!("the name of the index `{index}` ends neither in `_int` nor in `_bin`")),
    };
    let term = |end: &Value| {
        let term = match end {
            Value::String(text) => Blob::from(text),
            Value::Number(number) if kind == TermKind::Integer => number.to_string().into(),
            _ => return None,
        };
        (kind == TermKind::Bytes || parse_integer(&term).is_some()).then_some(term)
    };
    let [Some(first), Some(last)] = ends.each_ref().map(term) else {
        return Err(format!("the index `{index}` has {terms} as its terms"));
    };
    let range = [first, last];
    if kind.is_empty(&range) {
        return Err(format!("no term is in the range from {} to {}", range[0], range[1]));
    }
    Ok(ends)
}

/// Returns the end of a range as JSON. An open range and a prefix end with bytes that are not UTF-8. The greatest
/// characters take their place, which select the same terms if all terms are text.
fn last_term_to_json<I: RiakTerm>(last: &Blob) -> Result<Value, String> {
    let greatest = TermKind::Bytes.greatest();
    let Some(prefix) = last.strip_suffix(greatest.as_slice()) else { return to_json_text(last) };
    // Tries each length, because a type such as `[u8; 16]` accepts only one.
    let has_binary_terms = (1..=1024).any(|len| I::from_term(&vec![0xff; len].into()).is_ok());
    if has_binary_terms {
        return Err("a job is JSON, and cannot name the end of an open range or a prefix of bytes: give the range an \
                    end, or the index the type `String`"
            .to_owned());
    }
    to_json_text(&[prefix, char::MAX.to_string().repeat(8).as_bytes()].concat().into())
}

fn to_json_text(name: &Blob) -> Result<Value, String> {
    let text = name.to_str().map(Value::from);
    text.map_err(|_| format!("{name:?} is not UTF-8, and a job can only name what is"))
}
