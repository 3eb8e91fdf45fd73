//! Tests the conversions of protobuf's well-known types.

use std::assert_matches;
use std::time::{Duration, SystemTime};

use riak_runtime::well_known::{AnyExt, DurationExt, OutOfRange, TimestampExt, UnpackError};

use super::generated::acme::stock::part::{Part, PartRef};
use super::generated::google::protobuf::{any, duration, timestamp};

/// A program may have conversions of its own for these types.
impl From<Duration> for duration::Duration {
    fn from(value: Duration) -> Self {
        Self::from_std(value).unwrap_or_default()
    }
}

#[test]
fn times_and_durations_convert() {
    let time = SystemTime::UNIX_EPOCH - Duration::from_millis(1);
    let message = timestamp::Timestamp::from_system_time(time).unwrap();
    assert_eq!((message.seconds, message.nanos), (-1, 999_000_000));
    assert_eq!(message.to_system_time(), Ok(time));
    let message = duration::Duration::from(Duration::from_millis(1500));
    assert_eq!((message.seconds, message.nanos), (1, 500_000_000));
    assert_eq!(message.to_std(), Ok(Duration::from_millis(1500)));
    let negative = duration::Duration { seconds: -1, ..duration::Duration::default() };
    assert_eq!(negative.to_std(), Err(OutOfRange::Message { seconds: -1, nanos: 0 }));
}

#[test]
fn any_message_is_packed_by_name() {
    let part = Part::default();
    let packed = any::Any::pack(&part);
    assert_eq!(packed.type_url, "type.googleapis.com/acme.stock.Part");
    assert!(packed.is::<PartRef<'_>>() && !packed.is::<any::Any>());
    assert_eq!(packed.unpack(), Ok(part));
    let error = packed.unpack::<any::Any>().unwrap_err();
    assert_eq!(
        error.to_string(),
        "this is no google.protobuf.Any: its type is \"type.googleapis.com/acme.stock.Part\""
    );
    let malformed = any::Any { value: [0xff].into(), ..packed };
    assert_matches!(malformed.unpack::<Part>(), Err(UnpackError::Malformed(_)));
}
