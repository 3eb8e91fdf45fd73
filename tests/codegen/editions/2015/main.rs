//! The derives accept all names of the edition 2015 that later editions reserve.

// Oneofs and borrowed forms need `core` in this edition.
extern crate core;
extern crate riak_client;
extern crate riak_runtime;

#[macro_use]
#[path = "../declarations.rs"]
mod declarations;

use riak_runtime::{Message, RiakMessage};

declarations!(named_async, async, async, 'async, "async");
declarations!(named_await, await, await, 'await, "await");
// The derives read `dyn::…` and `dyn(…)` as trait objects.
declarations!(named_dyn, dyn, r#dyn, 'dyn, "dyn");
declarations!(named_gen, gen, gen, 'gen, "gen");
declarations!(named_try, try, try, 'try, "try");

#[test]
fn dyn_can_be_a_name_and_a_keyword() {
    #[derive(Default, RiakMessage)]
    struct Task {
        #[riak(tag = 1)]
        dyn: u32,
        #[riak(skip)]
        hook: Option<Box<dyn Send + Sync>>,
    }

    let task = Task { dyn: 3, hook: None };
    assert_eq!((task.encode_to_vec(), task.hook.is_none()), (vec![8, 3], true));
}

mod vendor {
    pub(crate) use riak_client as client;
}

/// In this edition, `::` is the root of the crate.
#[test]
fn the_path_of_the_client_may_begin_with_colons() {
    #[derive(Debug, PartialEq, riak_client::RiakObject)]
    #[riak(crate = ::vendor::client, bucket = "jobs")]
    struct Job(#[riak(key)] u64, #[riak(value)] String);

    assert_eq!(riak_client::typed::check_round_trip([Job(1, "new".into())]), Ok(()));
}
