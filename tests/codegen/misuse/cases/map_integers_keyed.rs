//@error-in-other-file: the values of this map are integers in registers

use std::collections::BTreeMap;
use std::task::{Context, Waker};

use riak_client::{Riak, RiakTerm};

#[derive(Default, RiakTerm)]
#[riak(text)]
struct Score(u32);

async fn edit(riak: &Riak) {
    let votes = riak.typed_map::<BTreeMap<String, u32>>("votes", "1");
    let _ = votes.edit(|votes| *votes.entry("ada".into()).or_default() += 1).await;

    let _ = riak.typed_map::<BTreeMap<String, u64>>("votes", "1").get().await;
    let scores = riak.typed_map::<BTreeMap<String, Score>>("scores", "1");
    let _ = scores.edit(|scores| drop(scores.insert("ada".into(), Score(7)))).await;
}

// The error needs code that is reachable.
fn main() {
    let riak = Riak::lazy("riak://node").unwrap();
    let _ = std::pin::pin!(edit(&riak)).poll(&mut Context::from_waker(Waker::noop()));
}
