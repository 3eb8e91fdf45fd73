//! Runs the programs of `docs/generated-code.md` and `runtime/README.md`, which the build script copies from these pages.

use riak_client::riak_kv::{RpbContent, RpbPutReq};

use crate::programs::{Main, TestNode};

pub(crate) mod generated {
    include!(concat!(env!("OUT_DIR"), "/without_client/mod.rs"));
}

mod calls {
    use super::generated;
    include!(concat!(env!("OUT_DIR"), "/without_client/calls_program.rs"));
    pub(super) const MAIN: super::Main = main;
}

#[allow(unused_imports, reason = "the pool replaces the connection")]
#[allow(clippy::items_after_statements, reason = "the page's import is pasted together with its statements")]
mod calls_with_pool {
    use super::generated;
    include!(concat!(env!("OUT_DIR"), "/without_client/pool_program.rs"));
    pub(super) const MAIN: super::Main = main;
}

mod frames {
    use super::generated;
    include!(concat!(env!("OUT_DIR"), "/without_client/frames_program.rs"));
    pub(super) const MAIN: super::Main = main;
}

#[test]
fn the_calls_store_find_and_list_an_object() {
    for main in [calls::MAIN, calls_with_pool::MAIN] {
        assert_eq!(TestNode::start().run(main), [r#"aged 36: ["ada"]"#, "key: ada"]);
    }
}

#[test]
fn the_frames_of_a_listing_are_printed() {
    let node = TestNode::start();
    node.put(&RpbPutReq::new("users", RpbContent::new("36")).with_key("ada"));
    assert_eq!(node.run(frames::MAIN), ["18 is RpbListKeysResp", r#"["ada"]"#, "18 is RpbListKeysResp", "[]"]);
}
