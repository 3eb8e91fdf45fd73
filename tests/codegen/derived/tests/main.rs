//! Tests of derived types. They are one program, because each program takes as long to link as this one.

use std::fmt::Debug;

use riak_runtime::{Decode, Message};

mod absent_fields;
mod calls;
mod captured_names;
mod enum_numbers;
mod forbidden;
mod generics;
mod json;
mod macros;
mod merges;
mod objects;
mod operations;
mod own_constants;
mod qualified_paths;
mod self_type;

mod unusual_declarations;
mod upstream_errors;

/// Asserts that a message decodes from its own encoding.
fn assert_round_trips<M: Message + Debug + PartialEq + for<'a> Decode<'a>>(message: &M) {
    assert_eq!(&M::decode(&message.encode_to_vec()).unwrap(), message);
}
