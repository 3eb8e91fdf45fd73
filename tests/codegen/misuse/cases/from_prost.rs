//! Fields that are ported from prost. `tests/interop/agreement/tests/from_prost.rs` follows the hints.

use std::collections::BTreeMap;

use riak_runtime::RiakMessage;

#[derive(Default, RiakMessage)]
struct Wrappers {
    #[riak(tag = 1, message)]
    name: Option<String>,
    //~^ ERROR: `String` is no message: for a type of another crate, write
    //~| NOTE: `struct StringValue(#[riak(tag = 1, implicit)] String);`
    #[riak(tag = 2, message)]
    counts: BTreeMap<String, u64>,
    //~^ ERROR: `u64` is no message: for a type of another crate, write
    //~| NOTE: `struct StringValue(#[riak(tag = 1, implicit)] String);`
}

/// Lacks the traits of the runtime, like the type of `prost_types`.
#[derive(Default)]
struct Timestamp;

#[derive(Default, RiakMessage)]
struct Event {
    #[riak(tag = 1, message)]
    time: Option<Timestamp>,
    //~^ ERROR: `Timestamp` is no message: for a type of another crate, write
    //~| NOTE: `with` does not read a nested message
}

#[derive(Default, RiakMessage)]
struct Converted {
    #[riak(tag = 1, message, with = "seconds")]
    //~^ ERROR: `with` does not read a nested message: leave `with` out, and give the field a type that derives `RiakMessage`
    time: Option<Timestamp>,
}

#[derive(Default, RiakMessage)]
struct WithoutFeature {
    #[riak(tag = 1)]
    photo: Option<bytes::Bytes>,
    //~^ ERROR: cannot be written
    //~| NOTE: for `bytes::Bytes`, enable the feature `bytes` of `riak-runtime`
    //~| ERROR: cannot be read
    //~| NOTE: for `bytes::Bytes`, enable the feature `bytes` of `riak-runtime`
}

#[derive(Default, RiakMessage)]
struct Defaults {
    #[riak(tag = 1, default = "Image")]
    //~^ ERROR: this is not a valid `int32`: write a value of the field's type; for a variant of an enum, write its number
    quoted: Option<i32>,
    #[riak(tag = 2, default = Kind::Image as i32)]
    //~^ ERROR: `default` needs a literal of the field's type, as in `default = 7`; for a variant of an enum, write its number
    path: Option<i32>,
}

fn main() {}
