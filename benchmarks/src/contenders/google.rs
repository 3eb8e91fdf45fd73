//! Google's protobuf 4 with its upb kernel.

use std::hint::black_box;

use riak_benchmarks_google::{Parse, Serialize};

use crate::measure::{Case, Group};

/// Adds the measurements of a message. The crate only encodes to buffers of its own, so a frame needs a copy.
pub(crate) fn add<M: Parse + Serialize + 'static>(case: &mut Case) {
    let body = case.body;
    let encode = |message: &M| message.serialize().expect("it is complete");
    super::add(
        case,
        "google-v4",
        Group::DecodeOwned,
        move || M::parse(black_box(body)),
        encode,
        move |message, buffer| buffer.extend_from_slice(&encode(message)),
    );
}
