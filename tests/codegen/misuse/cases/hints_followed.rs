//! Follows the hints about types that the other cases expect, and checks the data.
//@run

use std::collections::BTreeSet;
use std::time::SystemTime;

use riak_client::typed::TermRange;
use riak_client::{Blob, RiakMap, RiakTerm};
use riak_runtime::{Decode, Message, RiakMessage};

mod seconds {
    use std::time::{Duration, SystemTime, UNIX_EPOCH};

    pub fn to_wire(time: &SystemTime) -> u64 {
        time.duration_since(UNIX_EPOCH).unwrap().as_secs()
    }

    pub fn from_wire(seconds: u64) -> Option<SystemTime> {
        UNIX_EPOCH.checked_add(Duration::from_secs(seconds))
    }
}

type Id = u64;

#[derive(Default, RiakMessage)]
struct Empty;

#[derive(Clone, Copy, Default, RiakMessage)]
#[riak(enum)]
enum Color {
    #[default]
    Red,
    Green,
}

#[derive(RiakMessage)]
#[riak(oneof)]
enum Payment {
    #[riak(tag = 5)]
    Cents(u64),
}

#[derive(Default, RiakMessage)]
struct Event {
    #[riak(tag = 1, uint64, with = "seconds")]
    time: Option<SystemTime>,
    #[riak(tag = 2, uint64)]
    id: Id,
    #[riak(tag = 3)]
    empty: Empty,
    #[riak(tag = 4, enum)]
    color: Color,
    #[riak(oneof, tags(5))]
    payment: Option<Payment>,
}

#[derive(RiakTerm)]
struct Cents(i64);

#[derive(Default, RiakTerm)]
#[riak(text)]
struct Celsius(f64);

#[derive(Default, RiakMap)]
pub struct Station {
    temperature: Celsius,
    sensors: BTreeSet<Blob>,
}

fn main() {
    let bytes = [0x08, 60, 0x10, 7, 0x1a, 0, 0x20, 1, 0x28, 30];
    let event = Event::decode(&bytes).unwrap();
    assert_eq!(event.time, seconds::from_wire(60));
    assert!(matches!(event, Event { id: 7, color: Color::Green, payment: Some(Payment::Cents(30)), .. }));
    assert_eq!(event.encode_to_vec(), bytes);

    assert_eq!(TermRange::<Cents>::ends(Cents(1)..=Cents(4)), (1..5_i64).ends());
    assert_eq!(Celsius(-0.1).to_term(), "-0.1");
}
