//! rust-protobuf: the crate `protobuf`, version 3.

use std::hint::black_box;

use protobuf::Message;

use crate::measure::{Case, Group};

/// Adds the measurements of a message.
pub(crate) fn add<M: Message>(case: &mut Case) {
    let body = case.body;
    super::add(
        case,
        "rust-protobuf",
        Group::DecodeOwned,
        move || M::parse_from_bytes(black_box(body)),
        |message| message.write_to_bytes().expect("it is complete"),
        |message, buffer| message.write_to_vec(buffer).expect("it is complete"),
    );
}
