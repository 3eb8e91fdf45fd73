//! The contenders: how each encodes and decodes a message.
//!
//! Each contender decodes its value from the bytes of the case, so that all have the same value. Each is measured
//! through its documented interface with its defaults.

pub(crate) mod buffa;
#[cfg(feature = "google")]
pub(crate) mod google;
pub(crate) mod json;
pub(crate) mod prost;
pub(crate) mod quick_protobuf;
pub(crate) mod riak;
pub(crate) mod rust_protobuf;

use std::fmt::Display;
use std::hint::black_box;
use std::rc::Rc;

use crate::measure::{Case, Group};

/// Adds the measurements of a message: decoding it, in the group `decoded`, and encoding the decoded message, to a new
/// buffer and after the header of a frame.
fn add<M: 'static, E: Display>(
    case: &mut Case,
    name: &'static str,
    decoded: Group,
    decode: impl Fn() -> Result<M, E> + 'static,
    encode: impl Fn(&M) -> Vec<u8> + 'static,
    mut append: impl FnMut(&M, &mut Vec<u8>) + 'static,
) {
    let Some(message) = case.decoded_value(name, decode()) else { return };
    case.compare(name, &encode(&message));

    let (message, code) = (Rc::new(message), case.code);
    let value = Rc::clone(&message);
    case.add(Group::EncodeNew, name, move || drop(black_box(encode(black_box(&value)))));
    let mut buffer = Vec::new();
    case.add(Group::EncodeFrame, name, move || {
        buffer.clear();
        buffer.extend_from_slice(&[0, 0, 0, 0, code]);
        append(black_box(&message), &mut buffer);
        // The length includes the code.
        let len = u32::try_from(buffer.len() - 4).expect("no case is near 4 GiB");
        buffer[..4].copy_from_slice(&len.to_be_bytes());
        black_box(&buffer);
    });
    case.add(decoded, name, move || drop(black_box(decode())));
}

/// Adds every contender to a case, each with its generated type of the message.
macro_rules! contend {
    ($case:expr, $schema:ident, $message:ident) => {{
        let case: &mut $crate::measure::Case = $case;
        $crate::contenders::riak::add::<$crate::contender_code::riak::$schema::$message>(case);
        $crate::contenders::riak::add_derived::<$crate::contender_code::derived::$schema::$message>(case);
        $crate::contenders::prost::add::<$crate::contender_code::prost::$schema::$message>(case);
        $crate::contenders::prost::add_bytes::<$crate::contender_code::prost_bytes::$schema::$message>(case);
        $crate::contenders::rust_protobuf::add::<$crate::contender_code::rust_protobuf::$schema::$message>(case);
        $crate::contenders::quick_protobuf::add::<$crate::contender_code::quick_protobuf::$schema::$message>(case);
        $crate::contenders::buffa::add::<$crate::contender_code::buffa::$schema::$message>(case);
        #[cfg(feature = "google")]
        $crate::contenders::google::add::<$crate::contender_code::google::$schema::$message>(case);
    }};
}
pub(crate) use contend;
