use std::collections::{BTreeMap, BTreeSet};

use riak_client::{Latest, Merge, MergeMap, RiakObject, VClock};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "stations")]
pub struct Station {
    #[riak(key)]
    pub id: u64,
    #[riak(merge = max)]
    pub returns: u64,
    pub rentals: u64,
    //~^ ERROR: `returns` has a merge, but `rentals` has none, so its concurrent changes would be lost
    #[serde(skip)]
    #[riak(index)]
    pub repairs: u64,
    //~^ ERROR: `returns` has a merge, but `repairs` has none
    // Siblings do not differ in these two.
    #[serde(skip)]
    pub cached: u64,
    #[serde(skip)]
    #[riak(vclock)]
    pub clock: Option<VClock>,
}

#[derive(RiakObject)]
#[riak(bucket = "counts")]
pub struct CountOf {
    #[riak(key)]
    pub name: String,
    #[riak(meta, merge = immutable)]
    pub unit: String,
    #[riak(value)]
    pub count: u64,
    //~^ ERROR: `unit` has a merge, but `count` has none
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "bikes", merge = max)]
//~^ ERROR: a struct has `merge`, which calls its `impl Merge`, or `merge = newest`
pub struct Bike {
    #[riak(key)]
    pub id: u64,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "carts", merge = newest)]
//~^ ERROR: `colours` has a merge, so remove `merge = newest`, which would let any concurrent write undo a change
pub struct Cart {
    #[riak(key)]
    pub id: u64,
    #[riak(merge = union)]
    //~^ ERROR: `union` would restore removed elements, and keep edited ones twice: write `#[riak(merge)]`
    pub colours: BTreeSet<String>,
    #[riak(merge = newest)]
    //~^ ERROR: any concurrent write could undo a change of this member: write `#[riak(merge)]`, and make its type a `Latest<T>`
    pub note: String,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "posts")]
pub struct Post {
    #[riak(key)]
    pub id: u64,
    #[riak(merge)]
    pub tags: BTreeSet<String>,
    //~^ ERROR: has no merge
    //~| NOTE: to keep all changes, write `MergeSet<T>` for a set
    #[riak(merge)]
    pub comments: MergeMap<u64, String>,
    //~^ ERROR: has no merge
    //~| NOTE: the values of a `MergeMap` need a merge, too
    #[riak(merge = grow_only)]
    pub counts: BTreeMap<String, u32>,
    //~^ ERROR: has no merge for `grow_only`
}

#[derive(Merge)]
pub struct Address {
    pub city: Latest<String>,
    pub street: Option<String>,
    //~^ ERROR: has no merge
    //~| NOTE: write `Latest<T>` for a value that is replaced as a whole
}

#[derive(Merge)]
pub enum Payment {
    //~^ ERROR: only a struct is merged member by member: put this type into a `Latest`
    Cash,
}

/// An update would not stamp a `Latest` that only this function knows.
pub fn merge_by_hand(newer: &mut Latest<u8>, older: Latest<u8>) {
    Merge::merge(newer, older);
    //~^ ERROR: `Latest<u8>` has no merge of its own
}

fn main() {}
