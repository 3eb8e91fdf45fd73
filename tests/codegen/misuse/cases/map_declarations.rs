use std::sync::{Arc, Mutex};

use riak_client::{Counter, RiakMap};

#[derive(Default, RiakMap)]
enum Choice {
//~^ ERROR: only a struct can be a Riak map: write one, with an `Option` for each field that may be missing
    #[default]
    One,
}

#[derive(Default, RiakMap)]
struct Pair(Counter, Counter);
//~^ ERROR: the fields of a Riak map have names: write `struct Foo { name: String }`

#[derive(RiakMap)]
//~^ E0277
struct WithoutDefault {
    visits: Counter,
}

#[derive(Default, RiakMap)]
#[riak(bucket_typ = "maps", crate = 7)]
//~^ ERROR: unknown attribute `bucket_typ`: did you mean `bucket_type`?
//~| ERROR: this is written `crate = path::to::riak_client`
struct Misspelt {
    #[riak(rename = lastVisit)]
    //~^ ERROR: the value has to be a literal: write `rename = "lastVisit"`
    last_visit: u64,
    #[riak(skip, rename = "x")]
    //~^ ERROR: a member with `skip` has no name in the map: remove one of the two
    local: u64,
}

#[derive(Default, RiakMap)]
struct Twice {
    #[riak(rename = "visits")]
    count: Counter,
    visits: Counter,
    //~^ ERROR: `count` already has this name in the map: rename one of the two
}

#[derive(Default, RiakMap)]
struct Profile<'a> {
    lines: Vec<String>,
    //~^ ERROR: Riak's maps have no lists, because concurrent changes of positions could not be merged: write `BTreeSet<…>` if the order does not matter, or `BTreeMap<u32, …>` with the positions as keys
    active: Option<bool>,
    //~^ ERROR: an absent flag counts as disabled, so there is no third state: write `bool`
    name: &'a str,
    //~^ ERROR: values that are read from Riak are owned: write `String` for text, and `Blob` for bytes
    visits: Arc<Mutex<Counter>>,
    //~^ ERROR: a map owns its fields: write the inner type (`String` for `str`), or `#[riak(skip)]` before it
    twice: Option<Option<String>>,
    //~^ ERROR: a field is either present or absent: write one `Option`
}

fn main() {}
