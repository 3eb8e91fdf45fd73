use std::cmp::Reverse;
use std::time::SystemTime;

use riak_client::RiakObject;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "tickets", index(queue = (team, Reverse(rank))))]
pub struct Ticket {
    #[riak(key)]
    pub id: u64,
    pub team: String,
    pub rank: u32,
}

pub fn query(tickets: &TicketObjects) {
    _ = tickets.by_queue((7, "billing"));
    //~^ ERROR: cannot be queried for
    //~| NOTE: write a tuple of its first parts, in their order and without `Reverse`
    //~| NOTE: if a type alias hides that the terms are tuples
    _ = tickets.by_queue(("billing", Reverse(7)));
    //~^ ERROR: cannot be queried for
    _ = tickets.by_queue("billing");
    //~^ ERROR: cannot be queried for
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "posts", index(newest = (author, Reverse(written))))]
//~^ ERROR: the struct has no such member
//~| ERROR: Riak sets this member after the write
#[riak(index(title = (title, id), id_int = (id,)))]
//~^ ERROR: there is an index `title` or a query `by_title` already
//~| ERROR: without `_int` or `_bin`
#[riak(index(due = Self::due))]
//~^ ERROR: or with a function, `index(due: Option<u64> = due_time)`
pub struct Post {
    #[riak(key)]
    pub id: u64,
    #[riak(index)]
    pub title: String,
    #[serde(skip)]
    #[riak(last_modified)]
    pub written: Option<SystemTime>,
}

fn main() {}
