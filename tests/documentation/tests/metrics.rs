//! Tests the metric for siblings that `docs/operating.md` describes.

use std::sync::Mutex;

use metrics::{Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit};
use riak_client::riak::RpbBucketProps;
use riak_client::{Latest, Newest, Riak, RiakObject};
use riak_testkit::Node;
use serde::{Deserialize, Serialize};

const NAME: &str = "riak_sibling_reads_total";

/// Has the values of the labels for each use of the counter.
#[derive(Default)]
struct SiblingReads(Mutex<Vec<String>>);

impl Recorder for SiblingReads {
    fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
    fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

    fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
        if key.name() == NAME {
            self.0.lock().unwrap().push(key.labels().map(metrics::Label::value).collect::<Vec<_>>().join(" "));
        }
        Counter::noop()
    }

    fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
        Gauge::noop()
    }

    fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
        Histogram::noop()
    }
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "notes", bucket_type = "siblings")]
struct Merging(#[riak(key)] u32, #[riak(merge)] Latest<u32>);

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "notes", bucket_type = "siblings", merge = newest)]
struct Dropping(#[riak(key)] u32, u32);

#[derive(Debug, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "notes", bucket_type = "siblings")]
struct Failing(#[riak(key)] u32, u32);

#[tokio::test]
async fn each_read_of_siblings_is_counted_once() {
    assert!(include_str!("../../../docs/operating.md").contains(NAME));
    let node = Node::builder().bucket_type("siblings", &RpbBucketProps::default()).start().await.unwrap();
    let riak = Riak::connect(node.addr()).await.unwrap();
    let (merging, reads) = (riak.typed::<Merging>(), SiblingReads::default());
    let _guard = metrics::set_default_local_recorder(&reads);
    for key in [1, 1, 2, 2, 3, 3, 4, 4] {
        merging.save_blindly(&Merging(key, 0.into())).await.unwrap();
    }
    riak.typed::<Failing>().get(1).await.unwrap_err();
    merging.get(1).await.unwrap();
    merging.update(1, |_| ()).await.unwrap();
    merging.get(1).await.unwrap();
    riak.typed::<Dropping>().update(2, |_| ()).await.unwrap();
    riak.objects().update(&merging.location(3), &Newest, |found| found).await.unwrap();
    merging.delete(4).await.unwrap();
    assert_eq!(*reads.0.lock().unwrap(), ["notes failed", "notes merged", "notes merged", "notes dropped", " dropped"]);
}
