//! Items and traits in the user's scope capture neither the variables nor the method calls of derived code.
#![deny(warnings)]

use std::collections::BTreeMap;
use std::time::Duration;

use riak_client::typed::{check_map_round_trip, check_round_trip};
use riak_runtime::{Message, Request, RiakMessage, View};

use crate::assert_round_trips;

mod negated {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "the derive requires it")]
    pub(super) fn to_wire(number: &i32) -> i32 {
        -number
    }

    pub(super) fn from_wire(number: i32) -> Option<i32> {
        number.checked_neg()
    }
}

mod declarations {
    #![allow(dead_code, non_camel_case_types, reason = "the items exist only to capture names")]

    use std::collections::BTreeMap;
    use std::net::IpAddr;

    use riak_client::{RiakMap, RiakObject, RiakTerm, VClock};
    use riak_runtime::wire::{UnknownFields, UnknownFieldsRef};
    use riak_runtime::{Blob, RiakMessage};

    use super::negated;

    macro_rules! unit_structs {
        ($($name:ident)*) => {$(struct $name;)*};
    }

    unit_structs! {
        add as_declared buffer changes code context ctx default error f fields frame input key limits message millis
        missing name number object objects older one order other out place range request schema_name stored streams tag term
        text timeout to unknown update value values variant zero
    }

    /// Gives all types these methods, as `yansi::Paint` does with `clear`.
    #[expect(clippy::iter_not_returning_iterator, reason = "only the names matter")]
    trait Everywhere {
        fn as_ref(&self) {}
        fn clear(&self) {}
        fn field(&self) {}
        fn finish(&self) {}
        fn is_empty(&self) {}
        fn iter(&self) {}
        fn len(&self) {}
        fn push(&self) {}
        fn put(&self) {}
        fn read(&self) {}
        fn rest(&self) {}
        fn tag(&self) {}
        fn take(&self) {}
        fn zero(&self) {}
    }

    impl<T: ?Sized> Everywhere for T {}

    #[derive(Clone, Default, PartialEq, RiakMessage)]
    #[riak(code = 240, response = Reply, done = "done", stream_if = "stream", borrowed = QueryRef)]
    pub(super) struct Query {
        #[riak(tag = 1, secret)]
        pub(super) message: String,
        #[riak(tag = 2)]
        pub(super) order: Vec<String>,
        #[riak(tag = 3)]
        pub(super) value: BTreeMap<String, u32>,
        #[riak(tag = 4, implicit, int32, with = "negated")]
        pub(super) zero: i32,
        #[riak(tag = 5, timeout)]
        pub(super) timeout: Option<u32>,
        #[riak(tag = 6)]
        pub(super) stream: Option<bool>,
        #[riak(tag = 7, default = "x")]
        pub(super) default: Option<String>,
        #[riak(skip)]
        pub(super) skipped: u32,
        #[riak(unknown)]
        pub(super) unknown: UnknownFields,
    }

    #[derive(Clone, Default, PartialEq, RiakMessage)]
    #[riak(code = 240, response = Reply, done = "done", stream_if = "stream", owned = Query)]
    pub(super) struct QueryRef<'a> {
        #[riak(tag = 1, secret)]
        message: &'a str,
        #[riak(tag = 2)]
        order: Vec<&'a str>,
        #[riak(tag = 3)]
        value: BTreeMap<&'a str, u32>,
        #[riak(tag = 4, implicit, int32, with = "negated")]
        zero: i32,
        #[riak(tag = 5, timeout)]
        timeout: Option<u32>,
        #[riak(tag = 6)]
        stream: Option<bool>,
        #[riak(tag = 7, default = "x")]
        default: Option<&'a str>,
        #[riak(skip)]
        skipped: u32,
        #[riak(unknown)]
        unknown: UnknownFieldsRef<'a>,
    }

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    #[riak(code = 241)]
    pub(super) struct Reply {
        #[riak(tag = 1)]
        pub(super) done: Option<bool>,
        #[riak(oneof, tags(2, 3))]
        pub(super) choice: Option<Choice>,
    }

    #[derive(Clone, PartialEq, RiakMessage)]
    #[riak(oneof)]
    pub(super) enum Choice {
        #[riak(tag = 2, secret)]
        Token(String),
        #[riak(tag = 3, enum)]
        Level(Level),
    }

    #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
    #[riak(enum)]
    pub(super) enum Level {
        #[default]
        Low,
        #[riak(other)]
        Other(i32),
    }

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    #[riak(code = 242, raw)]
    struct Raw {
        body: Blob,
    }

    #[derive(Clone, Debug, PartialEq, RiakMessage)]
    #[riak(frames)]
    enum AnyFrame {
        Reply(Reply),
        Raw(Raw),
    }

    #[derive(Debug, PartialEq, RiakTerm)]
    #[riak(text)]
    pub(super) struct Address(pub(super) IpAddr);

    #[derive(Debug, PartialEq, RiakTerm)]
    pub(super) enum Status {
        Open,
    }

    #[derive(Debug, PartialEq, RiakObject)]
    #[riak(bucket = "visits", format = protobuf)]
    pub(super) struct Visit {
        #[riak(key)]
        pub(super) key: Address,
        #[riak(index, merge = keep_newer)]
        pub(super) status: Status,
        #[riak(value, merge = immutable)]
        pub(super) value: Reply,
        #[riak(vclock)]
        pub(super) clock: Option<VClock>,
    }

    fn keep_newer(_: &mut Status, _: Status) {}

    #[derive(Debug, Default, PartialEq, RiakMap)]
    pub(super) struct Profile {
        pub(super) name: Option<String>,
    }
}

#[test]
fn derived_code_works_beside_unit_structs_and_traits_for_all_types() {
    use declarations::{Address, Choice, Level, Profile, Query, QueryRef, Reply, Status, Visit};

    let query = Query { order: vec!["a".into()], value: BTreeMap::from([("b".into(), 1)]), ..Query::default() };
    assert_round_trips(&query);
    assert_eq!(<QueryRef<'_> as riak_runtime::Decode>::decode(&query.encode_to_vec()).unwrap().owned(), query);
    let value = Reply { done: None, choice: Some(Choice::Level(Level::Other(3))) };
    check_round_trip([Visit { key: Address([127, 0, 0, 1].into()), status: Status::Open, value, clock: None }])
        .unwrap();
    check_map_round_trip([Profile { name: Some("ada".into()) }]).unwrap();
}

#[test]
fn a_function_of_the_user_may_have_the_name_of_a_variable() {
    const fn objects() -> usize {
        2
    }

    #[derive(serde::Serialize, serde::Deserialize, riak_client::RiakObject)]
    #[riak(bucket = "spans")]
    struct Span {
        #[riak(key)]
        id: [u8; objects()],
        #[riak(merge = range)]
        ends: (u32, u32),
    }

    fn range(newer: &mut (u32, u32), older: (u32, u32)) {
        *newer = (newer.0.min(older.0), newer.1.max(older.1));
    }

    let mut span = Span { id: [1, 1], ends: (2, 3) };
    let riak_client::typed::MergeRule::Function(merge) = <Span as riak_client::RiakObject>::MERGE else { panic!() };
    merge(&mut span, Span { id: [1, 1], ends: (1, 2) });
    assert_eq!(span.ends, (1, 3));
}

#[test]
fn the_merge_of_a_struct_compiles_beside_a_trait_with_is_some() {
    /// Its method takes precedence over `Option::is_some`, which takes a reference.
    #[allow(dead_code, clippy::wrong_self_convention, reason = "only the name and the receiver matter")]
    trait Assertion: Sized {
        fn is_some(self) {}
    }

    impl<T> Assertion for Option<T> {}

    #[derive(Debug, PartialEq, serde::Serialize, serde::Deserialize, riak_client::RiakObject)]
    #[riak(bucket = "scores", merge)]
    struct Score {
        #[riak(key)]
        id: u64,
        #[serde(skip)]
        #[riak(vclock)]
        clock: Option<riak_client::VClock>,
    }

    impl riak_client::Merge for Score {
        fn merge(&mut self, _: Self) {}
    }

    check_round_trip([Score { id: 1, clock: None }]).unwrap();
}

#[test]
fn a_timeout_compiles_if_the_name_from_is_ambiguous() {
    /// Gives integers a second function `from`, as `num_traits::NumCast` does.
    #[allow(dead_code, reason = "only the name matters")]
    trait NumCast {
        fn from(_: u32) {}
    }

    impl NumCast for u64 {}

    /// The sender of a mail.
    #[derive(Clone, Default, RiakMessage)]
    struct From;

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 240, response = declarations::Reply, done = "")]
    struct Optional(#[riak(tag = 1, timeout)] Option<u32>, #[riak(tag = 2)] From);

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 240, response = declarations::Reply, done = "")]
    struct Required(#[riak(tag = 1, fixed32, timeout)] u32);

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 240, response = declarations::Reply, done = "")]
    struct Implicit(#[riak(tag = 1, implicit, timeout)] u32);

    let timeouts =
        [Optional(Some(5), From).server_timeout(), Required(5).server_timeout(), Implicit(5).server_timeout()];
    assert_eq!(timeouts, [Some(Duration::from_millis(5)); 3]);
}
