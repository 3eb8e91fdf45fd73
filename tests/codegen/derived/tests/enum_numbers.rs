//! Each variant of a derived enum is read back from the number that it is written as.

use riak_runtime::wire::Enumeration;
use riak_runtime::{Decode, Message, RiakMessage};

#[test]
fn numbers_wrap_after_the_highest_i32() {
    #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
    #[riak(enum)]
    #[repr(i64)]
    enum Level {
        #[default]
        Low,
        Sentinel = 0x7fff_ffff,
        Added,
        AddedLater,
        High = 1,
    }

    #[derive(Debug, Default, RiakMessage)]
    struct Alarm {
        #[riak(tag = 1, enum)]
        level: Option<Level>,
    }

    let levels = [Level::Low, Level::Sentinel, Level::Added, Level::AddedLater, Level::High];
    assert_eq!(levels.map(Level::number), [0, i32::MAX, i32::MIN, i32::MIN + 1, 1]);
    for level in levels.map(Some) {
        assert_eq!(Alarm::decode(&Alarm { level }.encode_to_vec()).unwrap().level, level);
    }
}

/// Stored messages depend on these numbers, which differ from Rust's discriminants.
#[test]
fn the_variant_for_other_numbers_takes_no_number() {
    #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
    #[riak(enum)]
    #[repr(i32)]
    enum Level {
        #[default]
        Low,
        #[riak(other)]
        Other(i32) = 99,
        High,
    }

    for (level, number) in [(Level::Low, 0), (Level::High, 1), (Level::Other(99), 99), (Level::Other(100), 100)] {
        assert_eq!((level.number(), Level::from_number(number)), (number, Some(level)));
    }
}
