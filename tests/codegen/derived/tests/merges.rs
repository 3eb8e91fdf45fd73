//! The merge that the attributes select, and merges in declarations whose names could be captured.
#![deny(warnings)]

use riak_client::typed::MergeRule;
use riak_client::{Merge, RiakObject};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct Count(u64);

impl Merge for Count {
    fn merge(&mut self, other: Self) {
        self.0 = self.0.max(other.0);
    }
}

#[test]
fn only_a_merge_that_an_attribute_selects_is_called() {
    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "stations")]
    #[allow(unfulfilled_lint_expectations, reason = "the struct's own merge is not meant to be called")]
    struct Station {
        #[riak(key)]
        id: u64,
        #[riak(merge = immutable)]
        unselected: Count,
        #[riak(merge)]
        selected: Count,
    }

    impl Merge for Station {
        fn merge(&mut self, other: Self) {
            *self = other;
        }
    }

    let station = |count| Station { id: 1, unselected: Count(count), selected: Count(count) };
    let mut newer = station(1);
    let MergeRule::Function(merge) = Station::MERGE else { panic!("a member has a merge") };
    merge(&mut newer, station(2));
    assert_eq!((newer.unselected, newer.selected), (Count(1), Count(2)));
}

#[allow(dead_code, non_camel_case_types, reason = "the items exist only to capture names")]
mod same_names {
    use riak_client::RiakObject;
    use serde::{Deserialize, Serialize};

    struct newer_sibling;
    struct MergeRule;

    fn older_sibling(newer: &mut u32, older: u32) {
        *newer |= older;
    }

    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "users")]
    struct User {
        #[riak(key)]
        id: u64,
        #[riak(merge = older_sibling)]
        flags: u32,
    }
}

/// The code of a warning, and the code that restores the clock after a merge, hide no item that a type needs.
#[allow(dead_code, non_upper_case_globals, reason = "the items exist only to capture names")]
mod names_in_types {
    use riak_client::{Merge, RiakObject, VClock};
    use riak_runtime::RiakMessage;

    const discriminant: usize = 1;
    const value: usize = 1;

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 233)]
    struct Response<const N: usize>;

    #[derive(Default, RiakMessage)]
    #[riak(code = 232, response = Response<discriminant>)]
    struct Request;

    #[derive(RiakObject)]
    #[riak(bucket = "sums", merge)]
    struct Sums(#[riak(key)] u64, #[riak(value)] [u8; value], #[riak(vclock)] Option<VClock>);

    impl Merge for Sums {
        fn merge(&mut self, _: Self) {}
    }
}

/// Nested structs can be generic, recursive, tuples or empty.
#[allow(dead_code, non_camel_case_types, reason = "the items exist only to be compiled")]
mod nested_structs {
    use riak_client::{Latest, Merge, MergeMap, RiakObject};
    use serde::{Deserialize, Serialize};

    struct stored_object;

    #[derive(Serialize, Deserialize, Merge)]
    struct Tree<T> {
        label: Latest<T>,
        children: MergeMap<u32, Self>,
        pair: Pair,
        #[serde(skip)]
        cached: u32,
    }

    #[derive(Serialize, Deserialize, Merge)]
    struct Pair(#[riak(merge = max)] u32, Empty);

    #[derive(Serialize, Deserialize, Merge)]
    struct Empty;

    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "trees", index(sorted = (rank, Reverse(id))), index(lowest = Reverse(rank)))]
    struct Forest<T: Clone + PartialEq + Serialize> {
        #[riak(key)]
        id: u64,
        #[riak(merge)]
        rank: Latest<T>,
        #[riak(merge = keep_plain)]
        tree: Tree<String>,
    }
}
