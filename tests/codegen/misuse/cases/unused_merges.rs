#![deny(warnings)]

use riak_client::{Latest, Merge, RiakObject};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "offers", merge = newest)]
pub struct Offer {
    //~^ ERROR: lint expectation
    //~| NOTE: `Offer` implements `Merge`, but that merge is never called, so `merge = newest` loses
    #[riak(key)]
    pub id: u64,
    pub cents: Latest<u64>,
    //~^ ERROR: lint expectation
    //~| NOTE: the type of `cents` has a merge, but that merge is never called
    #[allow(unfulfilled_lint_expectations)]
    pub copy: Latest<u64>,
}

impl Merge for Offer {
    fn merge(&mut self, _: Self) {}
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "counts")]
pub struct Count<T> {
    //~^ ERROR: lint expectation
    //~| NOTE: `Count` implements `Merge`, but that merge is never called, because the members have merges
    #[riak(key)]
    pub id: u64,
    #[riak(merge = keep)]
    pub count: T,
}

fn keep<T>(_: &mut T, _: T) {}

impl<T> Merge for Count<T> {
    fn merge(&mut self, _: Self) {}
}

fn main() {}
