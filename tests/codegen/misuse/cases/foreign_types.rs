//! A field of a type of another crate causes one error, wherever the field is.

use std::collections::BTreeMap;

use riak_runtime::RiakMessage;
use uuid::Uuid;

#[derive(Clone, Default, RiakMessage)]
struct Order {
    #[riak(tag = 1)]
    id: Uuid,
    //~^ ERROR: `Uuid` is no message: for a type of another crate, write `#[riak(tag = …, bytes, with = "module")]` at its field
    #[riak(tag = 2)]
    parent: Option<Uuid>,
    //~^ ERROR: `Uuid` is no message: for a type of another crate
    #[riak(tag = 3)]
    items: Vec<uuid::Uuid>,
    //~^ ERROR: `Uuid` is no message: for a type of another crate
    #[riak(tag = 4)]
    named: BTreeMap<String, Uuid>,
    //~^ ERROR: `Uuid` is no message: for a type of another crate
}

#[derive(Default, RiakMessage)]
struct OrderRef<'a> {
    #[riak(tag = 1)]
    id: Uuid,
    //~^ ERROR: `Uuid` is no message: for a type of another crate
    #[riak(tag = 2)]
    note: &'a str,
}

#[derive(Clone, RiakMessage)]
#[riak(oneof)]
enum Owner {
    #[riak(tag = 1)]
    User(Uuid),
    //~^ ERROR: `Uuid` is no message: for a type of another crate
}

fn main() {}
