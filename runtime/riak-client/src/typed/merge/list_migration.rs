//! [`deserialize_list_or_map`]: the first step of the deploy in which a list becomes a [`MergeMap`](super::MergeMap).

use std::fmt;
use std::marker::PhantomData;

use serde::de::value::SeqAccessDeserializer;
use serde::de::{IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use super::Latest;
use super::key::MapKey;
use super::removals::{FORGOTTEN, REMOVED};

/// Reads a list that may already be stored as a [`MergeMap`](super::MergeMap), for `#[serde(deserialize_with)]`.
///
/// A list becomes a map in two deploys, because a program with a plain `Vec` cannot read a map:
///
/// ```
/// use riak_client::{Latest, MergeMap, RiakObject};
/// use serde::{Deserialize, Deserializer, Serialize};
///
/// #[derive(PartialEq, Serialize, Deserialize)]
/// struct Comment {
///     id: u64,
///     text: String,
/// }
///
/// /// The first deploy. When it runs everywhere, update each object with `|post| remove_repeats(&mut post.comments)`.
/// #[derive(Serialize, Deserialize, RiakObject)]
/// #[riak(bucket = "posts", bucket_type = "siblings")]
/// struct PostWithList {
///     #[riak(key)]
///     id: u64,
///     #[serde(deserialize_with = "riak_client::typed::merge::deserialize_list_or_map")]
///     #[riak(merge = unite_by_id)]
///     comments: Vec<Comment>,
/// }
///
/// fn unite_by_id(newer: &mut Vec<Comment>, older: Vec<Comment>) {
///     newer.extend(older);
///     remove_repeats(newer);
/// }
///
/// /// Keeps the first comment with each id, which a union has taken from the newer sibling.
/// fn remove_repeats(comments: &mut Vec<Comment>) {
///     let mut ids = std::collections::HashSet::new();
///     comments.retain(|comment| ids.insert(comment.id));
/// }
///
/// /// The second deploy. `converts` drops the undeclared data in the comments, so remove it when all objects have a map.
/// #[derive(Serialize, Deserialize, RiakObject)]
/// #[riak(bucket = "posts", bucket_type = "siblings")]
/// struct Post {
///     #[riak(key)]
///     id: u64,
///     #[serde(deserialize_with = "comments_by_id")]
///     #[riak(converts, merge)]
///     comments: MergeMap<u64, Latest<Comment>>,
/// }
///
/// fn comments_by_id<'de, D: Deserializer<'de>>(stored: D) -> Result<MergeMap<u64, Latest<Comment>>, D::Error> {
///     MergeMap::deserialize_list(stored, |comment| comment.id)
/// }
/// # let post: Post = serde_json::from_str(r#"{"id":1,"comments":[{"id":7,"text":"Hi"}]}"#).unwrap();
/// # let post: PostWithList = serde_json::from_str(&serde_json::to_string(&post).unwrap()).unwrap();
/// # assert_eq!(post.comments[0].text, "Hi");
/// ```
///
/// During the second deploy, an instance of the first cannot change a list that is already stored as a map. It must not have
/// `converts`, which would replace the map and drop its stamps.
///
/// # Errors
///
/// Fails if the value is neither a list of `T` nor a map whose values are `T` or `Latest<T>`.
pub fn deserialize_list_or_map<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    deserializer: D,
) -> Result<Vec<T>, D::Error> {
    deserializer.deserialize_any(ListVisitor(PhantomData))
}

struct ListVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for ListVisitor<T> {
    type Value = Vec<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list or a map")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, stored: A) -> Result<Vec<T>, A::Error> {
        Vec::deserialize(SeqAccessDeserializer::new(stored))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut stored: A) -> Result<Vec<T>, A::Error> {
        let mut list = Vec::new();
        while let Some(key) = stored.next_key::<MapKey<'de>>()? {
            match key.text() {
                Some(REMOVED | FORGOTTEN) => _ = stored.next_value::<IgnoredAny>()?,
                _ => list.push(stored.next_value::<Latest<T>>()?.into_inner()),
            }
        }
        Ok(list)
    }
}
