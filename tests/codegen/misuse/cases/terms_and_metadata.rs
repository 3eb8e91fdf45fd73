use std::collections::BTreeSet;

use riak_client::RiakObject;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "posts")]
struct Post {
    #[riak(key)]
    id: u32,
    #[serde(skip)]
    #[riak(index)]
    tags: Vec<String>,
    //~^ ERROR: a `Vec<String>` cannot be stored only in an index
    #[serde(skip)]
    #[riak(index)]
    readers: BTreeSet<String>,
    #[riak(index)]
    authors: Vec<String>,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "pages")]
struct Page {
    #[riak(key)]
    id: u32,
    #[riak(meta)]
    //~^ ERROR: Riak would send this metadata as the HTTP header `link`, which has another meaning: write `meta = "X-Riak-Meta-link"`
    link: String,
    #[riak(meta = "Content-Length")]
    //~^ ERROR: as the HTTP header `Content-Length`
    size: u32,
    #[riak(meta = "X-Riak-Vclock")]
    //~^ ERROR: as the HTTP header `X-Riak-Vclock`
    version: u32,
    #[riak(meta = "X-Riak-Meta-Date")]
    date: String,
    #[riak(index)]
    location: String,
    #[riak(index = "a\nb")]
    //~^ ERROR: it cannot have a line break
    title: String,
}

fn main() {}
