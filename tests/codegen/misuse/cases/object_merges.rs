use std::collections::{BTreeMap, BTreeSet};

use riak_client::{RiakObject, VClock};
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
    #[riak(meta, merge = newest)]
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
pub struct Cart {
    #[riak(key)]
    pub id: u64,
    #[riak(merge = union)]
    //~^ ERROR: `u32` has no merge
    //~| NOTE: the `union` of a map merges its values
    pub counts: BTreeMap<String, u32>,
    #[riak(merge = union)]
    pub colours: BTreeMap<String, BTreeSet<String>>,
    pub note: String,
}

fn main() {}
