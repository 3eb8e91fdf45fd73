//! prost, with `Vec<u8>` and with `Bytes` for bytes fields.

use std::hint::black_box;

use bytes::{Buf, Bytes};
use prost::Message;

use crate::measure::{Case, Group};

/// Adds the measurements of a message whose bytes fields are `Vec<u8>`.
pub(crate) fn add<M: Message + Default + 'static>(case: &mut Case) {
    add_from::<M, _>(case, "prost", case.body);
}

/// Adds the measurements of a message whose bytes fields are `Bytes`: slices of the buffer that they were decoded from.
pub(crate) fn add_bytes<M: Message + Default + 'static>(case: &mut Case) {
    add_from::<M, _>(case, "prost-bytes", Bytes::from(case.body.to_vec()));
}

fn add_from<M: Message + Default + 'static, B: Buf + Clone + 'static>(case: &mut Case, name: &'static str, body: B) {
    super::add(
        case,
        name,
        Group::DecodeOwned,
        move || M::decode(black_box(&body).clone()),
        M::encode_to_vec,
        |message, buffer| message.encode(buffer).expect("a Vec grows"),
    );
}
