//! buffa: owned messages, and borrowing views.

use std::hint::black_box;

use buffa::{HasMessageView, SizeCache};

use crate::measure::{Case, Group};

/// Adds the measurements of a message and its view.
pub(crate) fn add<M: HasMessageView + 'static>(case: &mut Case) {
    let body = case.body;
    let mut sizes = SizeCache::new();
    super::add(
        case,
        "buffa",
        Group::DecodeOwned,
        move || M::decode_from_slice(black_box(body)),
        M::encode_to_vec,
        move |message, buffer| message.encode_with_cache(&mut sizes, buffer),
    );
    case.add(Group::DecodeBorrowed, "buffa-view", move || drop(black_box(M::decode_view(black_box(body)))));
}
