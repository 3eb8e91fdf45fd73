//! [`Inputs`]: the inputs of a map-reduce job.
//!
//! Invariant: names that are not UTF-8 are refused, because a job is JSON. Ranges that Riak would misinterpret are
//! refused, too. An object is an input once, however many terms it has in a range.

use std::ops::RangeInclusive;

use riak_runtime::Blob;
use riak_runtime::client::Call;
use serde_json::{Value, json};

use super::MapReduceError;
use crate::client::parse_integer;
use crate::index::DistinctKeys;
use crate::riak_kv::RpbIndexReq;
use crate::riak_kv::rpb_index_req::IndexQueryType;
use crate::typed::{IndexQuery, RiakObject, RiakTerm, TermKind, has_binary_terms};
use crate::{Location, Riak};

/// The number of entries on a page when the client lists a range. Larger than for queries, because nothing is read.
const LISTING_PAGE_SIZE: u32 = 10_000;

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
        terms: Result<[Blob; 2], String>,
    },
}

/// Types of the bounds in [`Inputs::index`]: a [`RiakTerm`](trait@RiakTerm), or borrowed text.
#[diagnostic::on_unimplemented(message = "a `{Self}` is not a term of an index", label = "write text, or a `RiakTerm`")]
pub trait IndexBound {
    /// The type of the terms.
    type Term: RiakTerm;

    /// Returns the term.
    fn into_bound(self) -> Self::Term;
}

#[diagnostic::do_not_recommend]
impl<T: RiakTerm> IndexBound for T {
    type Term = T;

    fn into_bound(self) -> T {
        self
    }
}

#[diagnostic::do_not_recommend]
impl IndexBound for &str {
    type Term = String;

    fn into_bound(self) -> String {
        self.to_owned()
    }
}

#[diagnostic::do_not_recommend]
impl IndexBound for &String {
    type Term = String;

    fn into_bound(self) -> String {
        self.clone()
    }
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
    /// ```
    /// # use std::time::SystemTime;
    /// # use riak_client::{Inputs, RiakObject};
    /// # #[derive(serde::Serialize, serde::Deserialize, RiakObject)]
    /// # #[riak(bucket = "orders")]
    /// # struct Order { #[riak(key)] id: u64, #[riak(index)] placed: SystemTime }
    /// # riak_rustdoc::run(async |riak| {
    /// # let (from, to) = (SystemTime::UNIX_EPOCH, SystemTime::now());
    /// let placed = Inputs::query(riak.typed::<Order>().by_placed(from..=to));
    /// let count: Vec<u64> = riak.map_reduce_over(placed).reduce_count_inputs().all().await?;
    /// # Ok(()) });
    /// ```
    ///
    /// Each object is an input once, as [`index`](Self::index) describes. Only Riak's index decides, as for
    /// [`keys`](IndexQuery::keys). With `all` and `by_key`, deleted objects are inputs until Riak has removed them.
    ///
    /// The job fails with [`MapReduceError::Job`] if the range is empty, or if Riak cannot
    /// select it: a range of a type with an [order](RiakTerm::order) of its own, such as decimals or integer keys, a range
    /// of terms that may not be UTF-8, and a query [after](IndexQuery::after) a page.
    #[expect(clippy::needless_pass_by_value, reason = "a query is used once, as by its own methods")]
    pub fn query<T: RiakObject, I: RiakTerm, C: Call + Clone>(query: IndexQuery<T, I, C>) -> Self {
        let RpbIndexReq { r#type, bucket, index, .. } = query.request();
        let index = index.to_string();
        let terms =
            query.range_in_riak().and_then(|[first, last]| checked_range(&index, [first, textual_end::<I>(last)?]));
        Self { source: Source::Index { bucket, index, terms }, bucket_type: r#type }
    }

    /// Selects the objects with a term in this range. `index` is the full name of the index, such as `age_int`. The bounds
    /// are text, or any [`RiakTerm`](trait@RiakTerm), such as numbers and times.
    ///
    /// Each object is an input once. Riak would pass it on for each of its terms in the range, so the client lists the
    /// range first, which needs the permission `riak_kv.index`. If a key repeats, the client sends the keys with the job.
    ///
    /// The job fails with [`MapReduceError::Job`] if the range ends before it begins, or if Riak does not sort the terms
    /// in the [order](RiakTerm::order) of their values, as with decimals.
    ///
    /// ```
    /// use riak_client::Inputs;
    ///
    /// let adults = Inputs::index("users", "age_int", 18..=150);
    /// let orders = Inputs::index("orders", "day_bin", "2026-12-01"..="2026-12-31").of_type("shop");
    /// # let _ = (adults, orders);
    /// ```
    pub fn index<T: IndexBound>(bucket: impl Into<Blob>, index: impl Into<String>, terms: RangeInclusive<T>) -> Self {
        let (index, (first, last)) = (index.into(), terms.into_inner());
        let ends = [first, last].map(|end| end.into_bound().to_term());
        let kind = kind_of(&index);
        let terms = if kind == Some(TermKind::Bytes) && T::Term::KIND == TermKind::Integer {
            Err(format!("the index `{index}` has text as its terms"))
        } else if ends[0] != ends[1] && kind.is_some_and(|kind| kind.order::<T::Term>().is_some()) {
            Err(format!(
                "Riak cannot select this range of `{index}`, because it sorts the terms differently from their type: \
                 collect the keys of a query, and pass their locations to `Inputs::keys`"
            ))
        } else {
            checked_range(&index, ends)
        };
        Self::new(Source::Index { bucket: bucket.into(), index, terms })
    }

    /// Selects all objects of a bucket, found by its index `$bucket`, which backends with secondary indexes have
    /// (`leveled`, `leveldb`, `memory`).
    pub fn bucket(bucket: impl Into<Blob>) -> Self {
        let bucket = bucket.into();
        let terms = Ok([bucket.clone(), bucket.clone()]);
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

    /// Reports whether an input is in another bucket type than the default.
    pub(super) fn has_bucket_type(&self) -> bool {
        match &self.source {
            Source::Keys(keys) => keys.iter().any(|key| self.type_of(key).is_some()),
            _ => non_default_type(self.bucket_type.as_ref()).is_some(),
        }
    }

    /// Lists the entries of an index input. Returns their distinct keys as new inputs if a key repeats, and `None` if Riak
    /// can select the inputs itself.
    ///
    /// # Errors
    ///
    /// Fails as a query does, for example in a bucket type that Riak does not index.
    pub(super) async fn without_repeats<C: Call>(&self, riak: &Riak<C>) -> Result<Option<Self>, MapReduceError> {
        let Source::Index { bucket, index, terms: Ok([first, last]) } = &self.source else { return Ok(None) };
        let is_of_keys = TermKind::of_index(index.as_bytes()).is_none();
        let is_single_term = first == last;
        if is_of_keys || (is_single_term && !self.has_bucket_type()) {
            return Ok(None);
        }
        let request = RpbIndexReq {
            r#type: non_default_type(self.bucket_type.as_ref()).cloned(),
            range_min: Some(first.clone()),
            range_max: Some(last.clone()),
            max_results: Some(if is_single_term { 1 } else { LISTING_PAGE_SIZE }),
            ..RpbIndexReq::new(bucket.clone(), index.as_str(), IndexQueryType::Range)
        };
        let mut entries = riak.through(riak.carrier()).index_pages(request).entries();
        if is_single_term {
            // No key can repeat. The first entry only shows that the bucket type is indexed.
            entries.next().await.transpose()?;
            return Ok(None);
        }
        let (mut keys, mut has_repeats) = (DistinctKeys::default(), false);
        while let Some(entry) = entries.next().await {
            has_repeats |= !keys.insert(&entry?.key);
        }
        let locations = keys.iter().map(|key| Location::new(bucket.clone(), key));
        Ok(has_repeats.then(|| Self { bucket_type: self.bucket_type.clone(), ..Self::keys(locations) }))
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
                let (first, last) = (bound_to_json(index, &first)?, bound_to_json(index, &last)?);
                Ok(json!({ "bucket": bucket(name)?, "index": index, "start": first, "end": last }))
            }
        }
    }

    /// Returns the bucket type of an input, unless it is the default.
    fn type_of<'l>(&'l self, location: &'l Location) -> Option<&'l Blob> {
        non_default_type(location.bucket_type().or(self.bucket_type.as_ref()))
    }

    fn key_to_json(&self, location: &Location) -> Result<Value, String> {
        let (bucket, key) = (to_json_text(location.bucket())?, to_json_text(location.key())?);
        Ok(match self.type_of(location) {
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

/// Returns how Riak sorts the index with this full name; `None` if the name is invalid.
fn kind_of(index: &str) -> Option<TermKind> {
    let is_of_keys = ["$key", "$bucket"].iter().any(|name| index.eq_ignore_ascii_case(name));
    if is_of_keys { Some(TermKind::Bytes) } else { TermKind::of_index(index.as_bytes()) }
}

/// Returns the bounds of an index range, or the reason why the range is invalid. If the first bound is greater than the
/// last, Riak swaps them, and so selects objects from an empty range. Riak crashes on terms that do not fit the index.
fn checked_range(index: &str, range: [Blob; 2]) -> Result<[Blob; 2], String> {
    let Some(kind) = kind_of(index) else {
        return Err(format!("the name of the index `{index}` ends neither in `_int` nor in `_bin`"));
    };
    if kind == TermKind::Integer && range.iter().any(|term| parse_integer(term).is_none()) {
        return Err(format!("the index `{index}` has whole numbers as its terms"));
    }
    if kind.is_empty(&range) {
        return Err(format!("no term is in the range of `{index}`, because it ends before it begins"));
    }
    Ok(range)
}

/// Returns the end of a range as text. An open range and a prefix end with bytes that are not UTF-8. The greatest
/// characters take their place, which select the same terms if all terms are text.
fn textual_end<I: RiakTerm>(last: Blob) -> Result<Blob, String> {
    let greatest = TermKind::Bytes.greatest();
    let Some(prefix) = last.strip_suffix(greatest.as_slice()) else { return Ok(last) };
    if has_binary_terms::<I>() {
        return Err("a job is JSON, and cannot name the end of an open range or a prefix of bytes: give the range an \
                    end, or the index the type `String`"
            .to_owned());
    }
    Ok([prefix, char::MAX.to_string().repeat(8).as_bytes()].concat().into())
}

/// Returns a bound of a range as JSON. Riak also accepts an integer as text, which keeps all digits of a large one.
fn bound_to_json(index: &str, term: &Blob) -> Result<Value, String> {
    let text = term.to_str().map_err(|_| format!("a bound of `{index}` is not UTF-8, which a job needs"))?;
    let number = text.parse::<i64>().ok().filter(|_| kind_of(index) == Some(TermKind::Integer));
    Ok(number.map_or_else(|| text.into(), Value::from))
}

fn to_json_text(name: &Blob) -> Result<Value, String> {
    let text = name.to_str().map(Value::from);
    text.map_err(|_| format!("{name:?} is not UTF-8, and a job can only name what is"))
}
