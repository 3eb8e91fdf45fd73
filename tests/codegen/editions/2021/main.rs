//! The derives accept `gen`, which is a name up to the edition 2021.

#[macro_use]
#[path = "../declarations.rs"]
mod declarations;

use riak_client::typed::check_round_trip;
use riak_client::{RiakObject, RiakTerm};
use riak_runtime::{Message, RiakMessage};
use serde::{Deserialize, Serialize};

declarations!(named_gen, gen, gen, 'gen, "gen");

#[test]
fn a_member_of_the_value_may_be_named_gen() {
    #[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "jobs")]
    struct Job {
        #[riak(key)]
        id: u64,
        #[riak(index)]
        gen: u64,
    }

    let _ = |jobs: JobObjects| jobs.by_gen(1..);
    assert_eq!(check_round_trip([Job { id: 1, gen: 2 }]), Ok(()));
}

#[test]
#[allow(non_camel_case_types)]
fn a_type_and_its_parameters_may_be_named_gen() {
    #[derive(RiakTerm)]
    struct gen(u64);

    #[derive(Default, RiakMessage)]
    struct Wrapper<gen>(#[riak(tag = 1)] Option<gen>);

    #[derive(Default, RiakMessage)]
    struct Empty;

    assert_eq!(gen(7).to_term(), "7");
    assert_eq!(Wrapper(Some(Empty)).encode_to_vec(), [0x0a, 0]);
}

/// The pattern `gen` does not match `r#gen`.
#[test]
fn a_macro_in_a_type_gets_the_name_unchanged() {
    macro_rules! type_of {
        (gen) => {
            u64
        };
        (of $ty:ty) => {
            $ty
        };
    }

    mod gen {
        pub(super) type Count = u32;
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "jobs")]
    #[allow(deprecated)]
    struct Job {
        #[riak(key)]
        id: type_of!(gen),
        #[riak(index)]
        runs: type_of!(of gen::Count),
    }

    assert_eq!(check_round_trip([Job { id: u64::MAX, runs: 2 }]), Ok(()));
}

#[test]
#[allow(unused_parens, clippy::type_complexity)]
fn dyn_is_still_a_keyword() {
    trait Hook: Send + Sync {}

    #[derive(Default, RiakMessage)]
    struct Task {
        #[riak(tag = 1)]
        gen: u32,
        #[riak(skip)]
        hooks: (Option<Box<dyn Hook>>, Option<Box<dyn ::std::marker::Send + Sync>>, Option<Box<dyn (Hook)>>),
    }

    let task = Task { gen: 3, ..Task::default() };
    assert_eq!((task.encode_to_vec(), task.hooks.0.is_none()), (vec![8, 3], true));
}
