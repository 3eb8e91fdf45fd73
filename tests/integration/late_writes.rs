//! A write that has timed out at a frozen node is applied when the node continues, after the writes that followed it.
//! These are the losses and the remedies that `docs/operating.md` names for a late write.

use std::fmt::Debug;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use riak_client::riak::RpbBucketProps;
use riak_client::{CallError, Location, ObjectError, Riak, RiakMap, RiakObject, VClock};
use riak_testkit::{Clock, Cluster, Network, Node};
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use crate::in_network;

/// Has the same status in each field, so that the fields show what each kind of merge makes of the same writes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "orders")]
struct Order {
    #[riak(key)]
    id: String,
    unmerged: String,
    #[riak(merge = newest)]
    newest: String,
    #[riak(merge = max)]
    by_version: (u32, String),
    #[riak(merge = max)]
    by_time: (SystemTime, String),
    #[serde(skip)]
    #[riak(vclock)]
    vclock: Option<VClock>,
}

const KEY: &str = "1";

/// The statuses of the late write and of the write after it. `LATE` is the greater text, so it wins a tie in `max`.
const LATE: &str = "paid";
const LATER: &str = "cancelled";

impl Order {
    fn new() -> Self {
        let status = String::from("open");
        Self {
            id: KEY.into(),
            unmerged: status.clone(),
            newest: status.clone(),
            by_version: (1, status.clone()),
            by_time: (UNIX_EPOCH, status),
            vclock: None,
        }
    }

    /// Returns the next version of the order, with a status that the program sets at the time `now`.
    fn with_status(self, status: &str, now: SystemTime) -> Self {
        Self {
            unmerged: status.into(),
            newest: status.into(),
            by_version: (self.by_version.0 + 1, status.into()),
            by_time: (now, status.into()),
            ..self
        }
    }

    fn statuses(&self) -> [&str; 4] {
        [&self.unmerged, &self.newest, &self.by_version.1, &self.by_time.1]
    }
}

/// Four nodes with the order `KEY`, and a single writer that chooses the node of each request.
struct Scenario {
    cluster: Cluster,
    clock: Clock,
    bucket_type: &'static str,
    /// A client of the node that freezes.
    freezing: Riak,
    /// A client of another node.
    healthy: Riak,
}

impl Scenario {
    async fn start(bucket_type: &'static str) -> Self {
        let (network, clock) = (Network::new(), Clock::tokio(Duration::from_secs(1_700_000_000)));
        let allow_mult = |allow_mult| RpbBucketProps { allow_mult: Some(allow_mult), ..RpbBucketProps::default() };
        let node = Node::builder().network(&network).clock(clock.clone()).data_types();
        let node = node.bucket_type("siblings", &allow_mult(true)).bucket_type("plain", &allow_mult(false));
        let cluster = node.nodes(4).start().await.unwrap();
        let connect = |node: &Node| Riak::connect(in_network(&network, [node.addr()], "timeout=2s"));
        let (freezing, healthy) = (connect(&cluster[0]).await.unwrap(), connect(&cluster[1]).await.unwrap());
        let scenario = Self { cluster, clock, bucket_type, freezing, healthy };
        scenario.orders(&scenario.freezing).save(&Order::new()).await.unwrap();
        scenario
    }

    fn orders(&self, riak: &Riak) -> OrderObjects {
        riak.typed::<Order>().of_type(self.bucket_type)
    }

    fn now(&self) -> SystemTime {
        UNIX_EPOCH + self.clock.now()
    }

    async fn read(&self) -> Option<Order> {
        self.orders(&self.healthy).get(KEY).await.unwrap()
    }

    /// Freezes the node, and lets a request time out there.
    async fn time_out(&self, request: LateRequest) {
        let before = self.read().await.unwrap();
        let (orders, changed) = (self.orders(&self.freezing), before.clone().with_status(LATE, self.now()));
        let (objects, location) = (self.freezing.objects(), Location::new("orders", KEY).of_type(self.bucket_type));
        self.cluster[0].freeze();
        assert_timed_out(&match request {
            LateRequest::Save => orders.save(&changed).await,
            LateRequest::SaveBlindly => orders.save_blindly(&changed).await,
            LateRequest::Delete => objects.delete(&location, before.vclock.as_ref().unwrap()).await.map_err(Into::into),
        });
        assert_eq!(self.read().await, Some(before), "a read does not show {request:?} yet");
    }

    /// Sets the status through the healthy node.
    async fn write_later_status(&self) {
        let (orders, now) = (self.orders(&self.healthy), self.now());
        orders.update(KEY, |order| *order = order.clone().with_status(LATER, now)).await.unwrap();
        assert_eq!(self.read().await.unwrap().statuses(), [LATER; 4]);
    }

    /// Lets the frozen node continue a while after the last write, and apply the requests that it has received.
    async fn thaw(&self) {
        sleep(Duration::from_secs(1)).await;
        self.cluster[0].thaw();
        sleep(Duration::from_secs(1)).await;
    }
}

#[derive(Clone, Copy, Debug)]
enum LateRequest {
    /// With the vector clock of a read.
    Save,
    SaveBlindly,
    /// With the vector clock of a read.
    Delete,
}

#[track_caller]
fn assert_timed_out<T: Debug>(result: &Result<T, ObjectError>) {
    let is_unknown = |error: &CallError| error.is_timeout() && error.may_have_been_applied();
    assert!(matches!(result, Err(ObjectError::Call(error)) if is_unknown(error)), "{result:?}");
}

/// Lets `request` time out, writes the status `LATER`, and returns the order after the frozen node has continued.
async fn order_after(request: LateRequest, bucket_type: &'static str) -> Option<Order> {
    let scenario = Scenario::start(bucket_type).await;
    scenario.time_out(request).await;
    scenario.write_later_status().await;
    scenario.thaw().await;
    scenario.read().await
}

#[tokio::test(start_paused = true)]
async fn without_siblings_a_late_request_replaces_or_deletes_a_later_write() {
    for bucket_type in ["default", "plain"] {
        for request in [LateRequest::Save, LateRequest::SaveBlindly] {
            assert_eq!(order_after(request, bucket_type).await.unwrap().statuses(), [LATE; 4], "{request:?}");
        }
        assert_eq!(order_after(LateRequest::Delete, bucket_type).await, None);
    }
}

#[tokio::test(start_paused = true)]
async fn with_siblings_only_a_merge_by_the_programs_time_keeps_a_later_write() {
    for request in [LateRequest::Save, LateRequest::SaveBlindly] {
        let order = order_after(request, "siblings").await.unwrap();
        assert_eq!(order.statuses(), [LATE, LATE, LATE, LATER], "{request:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_merge_by_time_keeps_a_later_write_after_two_late_ones_and_an_update() {
    let scenario = Scenario::start("siblings").await;
    scenario.time_out(LateRequest::Save).await;
    scenario.time_out(LateRequest::SaveBlindly).await;
    scenario.write_later_status().await;
    scenario.thaw().await;
    scenario.orders(&scenario.healthy).update(KEY, |order| order.newest.clear()).await.unwrap();
    assert_eq!(scenario.read().await.unwrap().statuses(), [LATE, "", LATE, LATER]);
}

#[tokio::test(start_paused = true)]
async fn with_siblings_a_late_delete_with_a_vector_clock_keeps_a_later_write() {
    assert_eq!(order_after(LateRequest::Delete, "siblings").await.unwrap().statuses(), [LATER; 4]);
}

#[tokio::test(start_paused = true)]
async fn a_late_write_brings_back_a_deleted_object_even_with_siblings() {
    let scenario = Scenario::start("siblings").await;
    scenario.time_out(LateRequest::Save).await;
    scenario.orders(&scenario.healthy).delete(KEY).await.unwrap();
    assert_eq!(scenario.read().await, None);
    scenario.thaw().await;
    assert_eq!(scenario.read().await.unwrap().statuses(), [LATE; 4]);
}

#[tokio::test(start_paused = true)]
async fn a_late_assignment_replaces_a_later_value_of_a_register() {
    #[derive(Debug, Default, RiakMap)]
    struct Shipment {
        status: String,
    }

    let scenario = Scenario::start("siblings").await;
    let [freezing, healthy] =
        [&scenario.freezing, &scenario.healthy].map(|riak| riak.typed_map::<Shipment>("shipments", KEY));
    healthy.edit(|shipment| shipment.status = "open".into()).await.unwrap();
    let late_edit = freezing.edit(|shipment| {
        // Between the read and the write of the edit.
        scenario.cluster[0].freeze();
        shipment.status = LATE.into();
    });
    assert_timed_out(&late_edit.await);
    healthy.edit(|shipment| shipment.status = LATER.into()).await.unwrap();
    assert_eq!(healthy.get().await.unwrap().unwrap().status, LATER);
    scenario.thaw().await;
    assert_eq!(healthy.get().await.unwrap().unwrap().status, LATE);
}
