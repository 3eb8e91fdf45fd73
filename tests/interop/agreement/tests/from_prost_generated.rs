//! The generated types of `docs/from-prost.md`, compared with the types that prost-build declares for the same schema.

use std::collections::HashMap;

use prost::bytes::Bytes;
use riak_runtime::{Decode, Message};

use crate::from_prost::assert_ported;
use generated::from_prost::{Photo, WellKnown, well_known::Choice};
use generated::google::protobuf::wrappers::{BytesValue, DoubleValue, Int32Value, StringValue};
use generated::google::protobuf::{duration::Duration, empty::Empty, timestamp::Timestamp};

#[allow(unreachable_pub, clippy::pedantic, reason = "generated for a library")]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/from_prost/mod.rs"));
}

#[derive(PartialEq, prost::Message)]
struct WellKnownOfProst {
    #[prost(message, optional, tag = "1")]
    name: Option<String>,
    #[prost(message, repeated, tag = "2")]
    counts: Vec<i32>,
    #[prost(map = "int32, message", tag = "3")]
    photos: HashMap<i32, Vec<u8>>,
    #[prost(oneof = "ChoiceOfProst", tags = "4")]
    choice: Option<ChoiceOfProst>,
    #[prost(message, optional, tag = "5")]
    empty: Option<()>,
    #[prost(message, optional, tag = "6")]
    time: Option<prost_types::Timestamp>,
    #[prost(message, optional, tag = "7")]
    duration: Option<prost_types::Duration>,
}

#[derive(PartialEq, prost::Oneof)]
enum ChoiceOfProst {
    #[prost(message, tag = "4")]
    Weight(f64),
}

#[derive(PartialEq, prost::Message)]
struct PhotoOfProst {
    #[prost(bytes = "bytes", tag = "1")]
    data: Bytes,
}

#[test]
fn well_known_types_are_messages() {
    assert_ported(&WellKnownOfProst::default(), &WellKnown::default());
    for (text, number) in [("", 0), ("ada", 5), ("ada", -3)] {
        let of_prost = WellKnownOfProst {
            name: Some(text.into()),
            counts: vec![number; 2],
            photos: [(number, text.into())].into(),
            choice: Some(ChoiceOfProst::Weight(number.into())),
            empty: Some(()),
            time: Some(prost_types::Timestamp { seconds: number.into(), nanos: number.abs() }),
            duration: Some(prost_types::Duration { seconds: number.into(), nanos: number }),
        };
        let of_riak = WellKnown {
            name: Some(StringValue { value: text.into() }),
            counts: vec![Int32Value { value: number }; 2],
            photos: [(number, BytesValue { value: text.into() })].into(),
            choice: Some(Choice::Weight(DoubleValue { value: number.into() })),
            empty: Some(Empty {}),
            time: Some(Timestamp { seconds: number.into(), nanos: number.abs() }),
            duration: Some(Duration { seconds: number.into(), nanos: number }),
        };
        assert_ported(&of_prost, &of_riak);
    }
}

#[test]
fn fields_of_the_type_bytes() {
    for data in [Bytes::new(), Bytes::from_static(&[0, 255])] {
        assert_ported(&PhotoOfProst { data: data.clone() }, &Photo { data });
    }
}

#[test]
fn another_wire_type_is_an_error_only_in_prost() {
    let number = Int32Value { value: 5 }.encode_to_vec();
    assert!(<WellKnownOfProst as prost::Message>::decode(number.as_slice()).is_err());
    assert_eq!(WellKnown::decode(&number).unwrap().name, None);
}
