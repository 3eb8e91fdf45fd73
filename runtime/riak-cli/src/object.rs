//! [`ExportedObject`]: an object with all values and metadata, as a line of JSON, which `get --json` and `export`
//! write, and `import` reads.
//!
//! Invariant: a line has everything that a put can set, byte for byte and in order.

use jiff::Timestamp;
use riak_client::client::Call;
use riak_client::object::{erasure_marker, is_data_type, is_erasure_marker};
use riak_client::riak::RpbPair;
use riak_client::riak_kv::{RpbContent, RpbLink};
use riak_client::{CallError, DataType, Fetched, Location, Riak};
use riak_dynamic::json;
use serde::{Deserialize, Serialize, Serializer};

use crate::data_type::DataTypeValue;
use crate::index::stored_name;
use crate::location::location;
use crate::text::{LinkPart, Text};

/// The error for an object that [`ExportedObject::is_mixed`].
pub(crate) const MIXED: &str =
    "the object has a data type and a plain value as siblings: `riak-cli get --json` shows both";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object: {\"bucket\":\"…\",\"key\":\"…\",\"values\":[…]}")]
pub(crate) struct ExportedObject {
    #[serde(rename = "type", default, skip_serializing_if = "Option::is_none")]
    bucket_type: Option<Text>,
    bucket: Text,
    key: Text,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) values: Vec<Sibling>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) data: Option<DataTypeValue>,
    #[serde(default, skip_serializing_if = "Option::is_none", serialize_with = "always_in_base64")]
    vclock: Option<Text>,
}

/// Writes a clock in one form, even if its bytes happen to be UTF-8, so that scripts can pass it to `--vclock`.
#[expect(clippy::ref_option, reason = "the signature that serde calls")]
fn always_in_base64<S: Serializer>(clock: &Option<Text>, serializer: S) -> Result<S::Ok, S::Error> {
    clock.as_ref().map(|Text(bytes)| json::base64_object(bytes)).serialize(serializer)
}

/// A value with its metadata. Concurrent writes leave an object with several values: siblings.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a value with its metadata: {\"value\":\"…\"}")]
pub(crate) struct Sibling {
    /// Has no default, so that a line without it does not erase a stored value.
    pub(crate) value: Text,
    #[serde(skip_serializing_if = "Option::is_none")]
    content_type: Option<Text>,
    #[serde(skip_serializing_if = "Option::is_none")]
    charset: Option<Text>,
    #[serde(skip_serializing_if = "Option::is_none")]
    content_encoding: Option<Text>,
    /// Names and terms. An index can have several terms.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    indexes: Vec<(Text, Text)>,
    /// Names and values.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    metadata: Vec<(Text, Text)>,
    /// Buckets, keys and tags.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    links: Vec<(LinkPart, LinkPart, LinkPart)>,
    /// Whether this is the tombstone of a delete that was concurrent with other writes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) deleted: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) last_modified: Option<Timestamp>,
}

/// Reads an object; `None` if it does not exist. Fails if that is uncertain, because a node does not respond.
/// Of an erased object, only the marker is returned.
pub(crate) async fn read<C: Call>(riak: &Riak<C>, location: &Location) -> Result<Option<ExportedObject>, CallError> {
    let found = riak.objects().fetch_or_fail(location.get()).await?;
    let mut object = ExportedObject {
        bucket_type: location.bucket_type().cloned().map(Text),
        bucket: Text(location.bucket().clone()),
        key: Text(location.key().clone()),
        vclock: found.vclock().map(|clock| Text(clock.as_bytes().clone())),
        values: without_hidden_values(siblings(found)),
        data: None,
    };
    if object.values.iter().any(Sibling::is_data_type) {
        // A data type can have plain values as siblings, which its fetch does not return.
        object.values.retain(Sibling::is_plain_value);
        object.data = fetch_data_type(riak, location).await?.and_then(DataTypeValue::of);
        object.vclock = None;
    }
    Ok(Some(object).filter(|object| !object.values.is_empty() || object.data.is_some()))
}

/// Fetches a data type that a read as an object has found; `None` if it was deleted since then.
pub(crate) async fn fetch_data_type<C: Call>(
    riak: &Riak<C>,
    location: &Location,
) -> Result<Option<DataType>, CallError> {
    let found = riak.convergent().fetch(location).await?;
    if found.is_some() {
        return Ok(found);
    }
    // Waits for all replicas, because an existing data type must not be taken for a deleted one.
    riak.convergent().fetch_from_any_replica(location).await
}

/// Returns the values that a read has found. A tombstone is returned only as a sibling of a value.
pub(crate) fn siblings(found: Fetched) -> Vec<Sibling> {
    match found {
        Fetched::Found(object) => vec![object.content.into()],
        Fetched::Siblings(siblings) => siblings.contents.into_iter().map(Sibling::from).collect(),
        _ => Vec::new(),
    }
}

/// Returns only the marker if one of the `values` is the marker of an erased object, and all of them otherwise.
pub(crate) fn without_hidden_values(values: Vec<Sibling>) -> Vec<Sibling> {
    match values.iter().find(|value| value.is_erasure_marker()) {
        Some(&Sibling { last_modified, .. }) => vec![Sibling { last_modified, ..erasure_marker().into() }],
        None => values,
    }
}

impl ExportedObject {
    /// Reports whether writing the object increments a counter, so that it must not be written twice.
    pub(crate) fn has_counter(&self) -> bool {
        self.data.as_ref().is_some_and(DataTypeValue::has_counter)
    }

    /// Reports whether the object has both a data type and plain values, which `import` does not write.
    pub(crate) fn is_mixed(&self) -> bool {
        self.data.is_some() && !self.values.is_empty()
    }

    pub(crate) fn location(&self) -> Location {
        let bucket_type = self.bucket_type.as_ref().map(|Text(name)| name);
        location(bucket_type, &self.bucket.0, self.key.0.clone())
    }

    /// Moves the object to the bucket of a location.
    pub(crate) fn move_to(&mut self, location: &Location) {
        self.bucket_type = location.bucket_type().cloned().map(Text);
        self.bucket = Text(location.bucket().clone());
    }
}

impl Sibling {
    /// Reports whether this is a data type, which Riak stores as an object with its own content type.
    pub(crate) fn is_data_type(&self) -> bool {
        self.content_type.as_ref().is_some_and(|Text(name)| is_data_type(name))
    }

    /// Reports whether this is the marker that `erase` has left, which hides all other siblings.
    pub(crate) fn is_erasure_marker(&self) -> bool {
        is_erasure_marker(&self.clone().into())
    }

    /// Reports whether this is neither a data type nor a tombstone.
    pub(crate) fn is_plain_value(&self) -> bool {
        !self.is_data_type() && !self.deleted
    }

    /// Returns the parts that a put can set, as Riak stores them, and in an order that does not depend on the node.
    pub(crate) fn normalized(&self) -> Self {
        let mut value = Self { last_modified: None, ..self.clone() };
        value.indexes.iter_mut().for_each(|(name, _)| *name = Text(stored_name(&name.0)));
        value.indexes.sort_unstable();
        value.metadata.sort_unstable();
        value
    }
}

impl From<RpbContent> for Sibling {
    fn from(content: RpbContent) -> Self {
        let pairs = |pairs: Vec<RpbPair>| {
            pairs.into_iter().map(|pair| (Text(pair.key), Text(pair.value.unwrap_or_default()))).collect()
        };
        let link = |link: RpbLink| (LinkPart(link.bucket), LinkPart(link.key), LinkPart(link.tag));
        let micros = content.last_mod_usecs.unwrap_or_default();
        let last_modified = content.last_mod.map(|seconds| i64::from(seconds) * 1_000_000 + i64::from(micros));
        Self {
            value: Text(content.value),
            content_type: content.content_type.map(Text),
            charset: content.charset.map(Text),
            content_encoding: content.content_encoding.map(Text),
            indexes: pairs(content.indexes),
            metadata: pairs(content.usermeta),
            links: content.links.into_iter().map(link).collect(),
            deleted: content.deleted == Some(true),
            last_modified: last_modified.and_then(|micros| Timestamp::from_microsecond(micros).ok()),
        }
    }
}

impl From<Sibling> for RpbContent {
    /// Returns the parts that a put can set.
    fn from(value: Sibling) -> Self {
        let pairs = |pairs: Vec<(Text, Text)>| {
            pairs.into_iter().map(|(key, value)| RpbPair { value: Some(value.0), ..RpbPair::new(key.0) }).collect()
        };
        let link =
            |(LinkPart(bucket), LinkPart(key), LinkPart(tag))| RpbLink { bucket, key, tag, ..RpbLink::default() };
        let text = |text: Option<Text>| text.map(|Text(text)| text);
        Self {
            content_type: text(value.content_type),
            charset: text(value.charset),
            content_encoding: text(value.content_encoding),
            indexes: pairs(value.indexes),
            usermeta: pairs(value.metadata),
            links: value.links.into_iter().map(link).collect(),
            deleted: value.deleted.then_some(true),
            ..Self::new(value.value.0)
        }
    }
}
