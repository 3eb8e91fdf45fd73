//! A writer changes objects while a query runs, and the results are compared with the history of each object.
//!
//! The bucket has more objects than a stream reads ahead, so that many are changed after Riak has listed them, and before
//! they are read.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use fastrand::Rng;
use riak_client::riak_kv::RpbContent;
use riak_client::typed::IndexQuery;
use riak_client::{Fetched, Riak, RiakObject};
use serde::{Deserialize, Serialize};

use super::seeds;
use crate::connect;

const POSTS: u32 = 150;
const RANGE: RangeInclusive<u8> = 10..=89;
const PAGE_SIZE: usize = 20;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "posts-of-model", bucket_type = "siblings", merge = newest)]
struct Post {
    #[riak(key)]
    id: u32,
    #[riak(index)]
    score: u8,
    #[riak(index)]
    tags: BTreeSet<u8>,
}

#[derive(Clone, Copy, Debug)]
enum Index {
    Score,
    Tags,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Form {
    Stream,
    WithTerms,
    Pages,
}

impl Index {
    fn query(self, riak: &Riak) -> IndexQuery<Post, u8> {
        match self {
            Self::Score => riak.typed::<Post>().by_score(RANGE),
            Self::Tags => riak.typed::<Post>().by_tags(RANGE),
        }
    }

    /// Returns the terms of a post that are in the range, in ascending order.
    fn terms(self, post: &Post) -> Vec<u8> {
        let all = match self {
            Self::Score => [post.score].into(),
            Self::Tags => post.tags.clone(),
        };
        all.into_iter().filter(|term| RANGE.contains(term)).collect()
    }
}

struct Writer {
    riak: Riak,
    random: Rng,
    /// What `get` has returned for each post at the start of the query, and after each write since.
    histories: BTreeMap<u32, Vec<Option<Post>>>,
}

impl Writer {
    async fn write(&mut self, id: u32) {
        let (posts, random) = (self.riak.typed::<Post>(), &mut self.random);
        let post = Post { id, score: random.u8(..100), tags: (0..random.u8(..4)).map(|_| random.u8(..100)).collect() };
        match random.u8(..8) {
            0..3 => posts.save(&post).await.unwrap(),
            3..6 => posts.save_blindly(&post).await.unwrap(),
            6 => {
                // An older program adds a sibling without terms.
                let content = RpbContent::new(serde_json::to_vec(&post).unwrap());
                self.riak.objects().store_blindly(&posts.location(id), content).await.unwrap();
            }
            _ => posts.delete(id).await.unwrap(),
        }
        self.histories.entry(id).or_default().push(posts.get(id).await.unwrap());
    }

    async fn write_any(&mut self, count: usize) {
        for _ in 0..count {
            let id = self.random.u32(..POSTS);
            self.write(id).await;
        }
    }

    /// Runs a query, and writes between its results. Returns each result, with its term if the form has terms.
    async fn write_during(&mut self, index: Index, form: Form) -> Vec<(Option<u8>, Post)> {
        let mut results = Vec::new();
        match form {
            Form::Stream => {
                let mut posts = index.query(&self.riak).stream();
                while let Some(post) = posts.next().await {
                    results.push((None, post.unwrap()));
                    self.write_any(usize::from(results.len() < 60)).await;
                }
            }
            Form::WithTerms => {
                let mut posts = index.query(&self.riak).with_terms();
                while let Some(result) = posts.next().await {
                    results.push(result.map(|(term, post)| (Some(term), post)).unwrap());
                    self.write_any(usize::from(results.len() < 60)).await;
                }
            }
            Form::Pages => {
                let mut next = None;
                loop {
                    let page = index.query(&self.riak).after(next).page(PAGE_SIZE.try_into().unwrap()).await.unwrap();
                    assert!(page.objects.len() == PAGE_SIZE || page.next.is_none(), "a page is short");
                    results.extend(page.objects.into_iter().map(|post| (None, post)));
                    next = page.next;
                    if next.is_none() {
                        break;
                    }
                    self.write_any(10).await;
                }
            }
        }
        results
    }

    async fn check(&mut self, index: Index, form: Form) {
        println!("{index:?}, {form:?}");
        for history in self.histories.values_mut() {
            history.drain(..history.len() - 1);
        }
        let listed = index.query(&self.riak).keys().all().await.unwrap();
        let results = self.write_during(index, form).await;

        let mut positions_of_plain_posts = Vec::new();
        for (term, post) in &results {
            let history = &self.histories[&post.id];
            assert!(history.contains(&Some(post.clone())), "{post:?} was never stored");
            let first_term = *index.terms(post).first().unwrap_or_else(|| panic!("{post:?} is not in the range"));
            if history.len() == 1 && matches!(self.riak.typed::<Post>().fetch(post.id).await, Ok(Fetched::Found(_))) {
                positions_of_plain_posts.push((term.unwrap_or(first_term), post.id.to_string()));
            }
        }
        assert!(positions_of_plain_posts.is_sorted(), "unchanged posts without siblings are out of order");

        let is_in_range = |post: &Option<Post>| post.as_ref().is_some_and(|post| !index.terms(post).is_empty());
        for id in listed {
            let history = &self.histories[&id];
            let terms: Vec<_> = results.iter().filter(|(_, post)| post.id == id).map(|(term, _)| *term).collect();
            let is_unchanged = history.len() == 1;
            // A post that changes can move to a page that was already returned.
            if history.iter().all(is_in_range) && (is_unchanged || form != Form::Pages) {
                assert!(!terms.is_empty(), "{history:?} is missing");
            }
            if is_unchanged {
                assert_eq!(terms.iter().collect::<BTreeSet<_>>().len(), terms.len(), "{history:?} is repeated");
            }
        }
    }
}

#[test]
fn a_query_returns_what_stays_in_its_range_while_another_program_writes() {
    for seed in seeds() {
        tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
            let mut writer = Writer { riak: connect().await, random: Rng::with_seed(seed), histories: BTreeMap::new() };
            for id in 0..POSTS {
                writer.write(id).await;
            }
            for index in [Index::Score, Index::Tags] {
                for form in [Form::Pages, Form::Stream, Form::WithTerms] {
                    writer.check(index, form).await;
                }
            }
        });
    }
}
