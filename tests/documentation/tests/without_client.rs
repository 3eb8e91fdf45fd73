//! Runs the programs of `docs/generated-code.md` and `runtime/README.md`, which the build script copies from these pages.

use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbPutReq};

use crate::programs::{Main, TestNode};

pub(crate) mod generated {
    include!(concat!(env!("OUT_DIR"), "/without_client/mod.rs"));
}

mod calls {
    use super::generated;
    include!(concat!(env!("OUT_DIR"), "/without_client/calls_program.rs"));
    pub(super) const MAIN: super::Main = main;
}

mod frames {
    use super::generated;
    include!(concat!(env!("OUT_DIR"), "/without_client/frames_program.rs"));
    pub(super) const MAIN: super::Main = main;
}

#[test]
fn the_calls_merge_siblings_and_find_and_list_the_object() {
    let node = TestNode::start();
    for city in ["London", "Rome"] {
        node.put(&RpbPutReq::new("trips", RpbContent::new(city)).with_type("siblings").with_key("ada"));
    }
    assert_eq!(node.run(calls::MAIN), [r#"in Paris: ["ada"]"#, "key: ada"]);
    let stored = node.get(&RpbGetReq::new("trips", "ada").with_type("siblings")).content;
    assert_eq!(stored.iter().map(|content| content.value.clone()).collect::<Vec<_>>(), ["London\nParis\nRome"]);
}

#[test]
fn the_frames_of_a_listing_are_printed() {
    let node = TestNode::start();
    node.put(&RpbPutReq::new("users", RpbContent::new("36")).with_key("ada"));
    assert_eq!(node.run(frames::MAIN), ["18 is RpbListKeysResp", r#"["ada"]"#, "18 is RpbListKeysResp", "[]"]);
}
