//! Attributes that belong to another derive.

use riak_client::{RiakMap, RiakObject, RiakTerm};
use riak_runtime::RiakMessage;

#[derive(Clone, Default, RiakMessage, RiakObject)]
#[riak(bucket = "birds", bucket_type = "animals", format = protobuf)]
//~^ ERROR: `bucket` is an attribute of `RiakObject`: to store a message, write two structs: the message derives `Default` and `RiakMessage`, and has each `tag`; the object derives `RiakObject`, and has `bucket`, `format = protobuf`, the members with `key`, `index` or `meta`, and the message in a member with `#[riak(value)]`
//~| ERROR: `bucket_type` is an attribute of `RiakObject`: to store a message, write two structs
//~| ERROR: `format` is an attribute of `RiakObject`: to store a message, write two structs
struct Bird {
    #[riak(tag = 1, key)]
    //~^ ERROR: `tag` is an attribute of `RiakMessage`: to store a message, write two structs: the message derives `Default` and `RiakMessage`, and has each `tag`; the object derives `RiakObject`, and has `bucket`, `format = protobuf`, the members with `key`, `index` or `meta`, and the message in a member with `#[riak(value)]`
    //~| ERROR: `key` without a value is an attribute of `RiakObject`: to store a message, write two structs
    ring: String,
    #[riak(tag = 2, sint32, index)]
    //~^ ERROR: `tag` is an attribute of `RiakMessage`: to store a message, write two structs
    //~| ERROR: `sint32` is an attribute of `RiakMessage`, not of `RiakObject`: a member of an object takes `key`, `rename`
    //~| ERROR: `index` is an attribute of `RiakObject`, not of `RiakMessage`: a field takes
    altitude: i32,
}

#[derive(RiakObject)]
//~^ ERROR: `WithoutMessage` cannot be stored as `Protobuf`
//~| NOTE: `Protobuf` and `ProtoJson` need a message in a member with `#[riak(value)]`
//~| E0277
#[riak(bucket = "birds", format = protobuf)]
struct WithoutMessage {
    #[riak(key)]
    ring: String,
}

#[derive(Default, RiakMessage)]
#[riak(rename_all = "lowercase")]
//~^ ERROR: `rename_all` is an attribute of `RiakTerm`, not of `RiakMessage`: a message takes `code`
struct Message {
    #[riak(tag = 1, stored)]
    //~^ ERROR: `stored` is an attribute of `RiakMap`, not of `RiakMessage`: a field takes `tag`
    name: String,
    #[riak(tag = 2, key = sint32)]
    //~^ ERROR: `key` is the wire type of a map's keys, and this is not a map: remove it
    count: i32,
    #[riak(tag = 3, key = sint32, value = fixed32)]
    //~^ ERROR: `value` is an attribute of `RiakObject`, not of `RiakMessage`: a field takes `tag`
    counts: std::collections::BTreeMap<i32, u32>,
}

#[derive(Default, RiakMap)]
#[riak(bucket = "profiles")]
//~^ ERROR: `bucket` is an attribute of `RiakObject`, not of `RiakMap`: a map takes `stored`, `bucket_type`, `crate`
struct Map {
    #[riak(key)]
    //~^ ERROR: `key` is an attribute of `RiakMessage` and `RiakObject`, not of `RiakMap`: a member of a map takes `rename`, `skip`, `stored`
    name: String,
    // The derive has this attribute itself, at the type.
    #[riak(bucket_type = "maps")]
    //~^ ERROR: unknown attribute `bucket_type`: a member of a map takes
    city: String,
}

#[derive(RiakTerm)]
enum Term {
    #[riak(skip)]
    //~^ ERROR: `skip` is an attribute of `RiakMessage`, `RiakObject` and `RiakMap`, not of `RiakTerm`: a variant of a term takes `rename`
    Open,
    #[riak(renam = "paid")]
    //~^ ERROR: unknown attribute `renam`: did you mean `rename`?
    Paid,
}

fn main() {}
