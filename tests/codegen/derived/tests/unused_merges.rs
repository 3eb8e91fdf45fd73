//! The check for an unused `impl Merge` changes no result, and causes no error or warning in unusual declarations. The
//! warnings themselves are in `tests/codegen/misuse`.
#![deny(warnings)]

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
fn an_unused_merge_is_still_not_called() {
    #[derive(Serialize, Deserialize, RiakObject)]
    #[allow(unfulfilled_lint_expectations)]
    #[riak(bucket = "stations")]
    struct Station {
        #[riak(key)]
        id: u64,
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
    newer.merge_older(station(2));
    assert_eq!((newer.unselected, newer.selected), (Count(1), Count(2)));
}

#[allow(dead_code, reason = "the types are only declared")]
mod unusual_members {
    use riak_client::RiakObject;
    use serde::{Deserialize, Serialize};

    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "trees")]
    struct Tree {
        #[riak(key)]
        id: u64,
        parent: Option<Box<Tree>>,
        children: Vec<Self>,
        #[cfg(any())]
        absent: super::Count,
    }

    #[derive(Clone, Copy, Serialize, Deserialize, RiakObject)]
    #[repr(C, packed)]
    #[riak(bucket = "packed")]
    struct Packed {
        #[riak(key)]
        id: u8,
        unaligned: u64,
    }

    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "generic")]
    struct Generic<T> {
        #[riak(key)]
        id: u64,
        content: T,
    }
}

#[allow(dead_code, non_camel_case_types, reason = "the items exist only to capture names")]
mod same_names {
    use riak_client::RiakObject;
    use serde::{Deserialize, Serialize};

    mod core {}
    struct object;
    struct discriminant;
    struct _never_called;
    struct MergeProbe;

    trait NoMerge {
        fn of() {}
        fn index(&self) {}
        fn deref(&self) {}
    }

    impl<T: ?Sized> NoMerge for T {}

    /// Is not `riak_client::Merge`.
    trait Merge {}

    impl<T> Merge for T {}

    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "users")]
    struct User {
        #[riak(key)]
        id: u64,
        object: u32,
        discriminant: Option<u32>,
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
