use std::collections::BTreeSet;
use std::time::SystemTime;

use riak_client::{MapUpdate, Riak, RiakMap};

#[derive(Default)]
struct Address {
    street: String,
}

#[derive(Default, RiakMap)]
struct Profile {
    address: Address,
    //~^ ERROR: `Address` cannot be a field of a Riak map
    //~| NOTE: for a float also `#[riak(text)]`
    //~| E0277
    //~| E0277
    addresses: BTreeSet<Address>,
    //~^ ERROR: `BTreeSet<Address>` cannot be a field of a Riak map
    //~| NOTE: of `String`s, `Blob`s or integers
    //~| E0277
    //~| E0277
    place: (f64, f64),
    //~^ ERROR: `(f64, f64)` cannot be a field of a Riak map
    //~| E0277
    //~| E0277
}

#[derive(RiakMap)]
struct Session {
    user: String,
    started: SystemTime,
    //~^ ERROR: a map may lack this field, and `SystemTime` has no default for it: write `Option<SystemTime>`
    //~| E0277
    //~| E0277
}

impl Default for Session {
    fn default() -> Self {
        Self { user: String::new(), started: SystemTime::UNIX_EPOCH }
    }
}

fn remove_without_a_read() -> MapUpdate {
    MapUpdate::new().map("address", |address| address.remove_from_set("lines", "old"))
    //~^ ERROR: an update can remove only what a read has returned
    //~| NOTE: fetch the set or map, and begin with its `update()` in place of `new()`
}

#[derive(Default, RiakMap)]
struct Page<T> {
    first: T,
}

#[derive(Default)]
struct Plain;

async fn read(riak: &Riak) {
    let _ = riak.typed_map::<Page<String>>("pages", "1").get().await;
    let _ = riak.typed_map::<Page<Plain>>("pages", "1").get().await;
    //~^ ERROR: Riak has no keys and no ordered terms of the type `Plain`
    //~| NOTE: write `#[derive(riak_client::RiakTerm)]` before a type of your own; riak-client has features for those of `uuid`, `chrono`, `jiff`, `time` and `rust_decimal`
    //~| E0599
    let _ = riak.typed_map::<Plain>("pages", "1").get().await;
    //~^ ERROR: `Plain` is not a Riak map
    //~| NOTE: write `#[derive(Default, riak_client::RiakMap)]` before the struct
    //~| NOTE: if the names of the fields are data, use a `BTreeMap` or a `HashMap`
    //~| E0599
}

fn main() {}
