//! [`Protocol`]: the requests with which a cluster tests its nodes, and how it learns that these nodes are Riak.
//!
//! Invariants: a server gets Riak's ping, probe and membership check only if the program has called
//! [`Cluster::for_riak`], or has sent one of Riak's requests. No request of Riak is sent before the membership check is on.

use std::sync::{Arc, Once, OnceLock};

use super::ClusterConfig;
use crate::client::cluster::nodes::membership::enable_membership_check;
use crate::client::cluster::{Cluster, ClusterInner, Probe};
use crate::client::riak::fields::{FALSE, Raw, TRUE};
use crate::client::riak::is_riak;
use crate::client::riak::requests::{GET, PING, PROBE_BUCKET, encode_object_request};
use crate::client::riak::schema::get;
use crate::client::{Connector, Node};
use crate::{Blob, Operation, Quorum};

/// The ping and the probe of a cluster. All members share them, so that a member that is created during the switch to
/// Riak also uses Riak's ping and probe.
#[derive(Debug)]
pub(crate) struct Protocol {
    pub(crate) ping: Arc<OnceLock<&'static Operation>>,
    probe: OnceLock<Probe>,
    /// Completes when the cluster is ready for requests of Riak.
    switch_to_riak: Once,
}

impl Protocol {
    pub(crate) fn new(config: &ClusterConfig) -> Self {
        Self {
            ping: Arc::new(config.ping.map_or_default(OnceLock::from)),
            probe: config.probe.map_or_default(OnceLock::from),
            switch_to_riak: Once::new(),
        }
    }

    pub(crate) fn ping(&self) -> Option<&'static Operation> {
        self.ping.get().copied()
    }

    pub(crate) fn probe(&self) -> Option<Probe> {
        self.probe.get().copied()
    }

    /// Reports whether the ping or the probe has `served_by`, which the program can also set before the switch. Checking each
    /// call is not enough, because a program's own requests to Riak may lack `served_by`.
    pub(crate) fn is_for_riak(&self) -> bool {
        let operations = [self.ping(), self.probe().map(|probe| probe.operation)];
        operations.into_iter().flatten().any(|operation| operation.served_by.is_some())
    }
}

impl Cluster {
    /// Creates a cluster of Riak's nodes, for generated or derived requests.
    ///
    /// It has Riak's [ping](ClusterConfig#structfield.ping) and [probe](ClusterConfig#structfield.probe), unless `config`
    /// sets others. It also [leaves out](ClusterConfig#structfield.membership_check) listed nodes that do not belong to the
    /// cluster. The other constructors turn these on before the first request of Riak, so custom requests that you send
    /// earlier run without them.
    ///
    /// No runtime is needed yet; calls need a tokio runtime with timers and IO.
    ///
    /// ```
    /// use std::sync::Arc;
    /// use std::time::Duration;
    /// use riak_runtime::client::{Cluster, ClusterConfig, TcpConnector};
    ///
    /// let nodes = ["riak-1.example.com".parse()?, "riak-2.example.com".parse()?];
    /// let config = ClusterConfig::new().timeout(Duration::from_secs(2)).query_timeout(Duration::from_secs(5));
    /// let cluster = Cluster::for_riak(nodes, Arc::new(TcpConnector::default()), config);
    /// # Ok::<(), riak_runtime::client::InvalidNode>(())
    /// ```
    pub fn for_riak(
        nodes: impl IntoIterator<Item = Node>,
        connector: Arc<dyn Connector>,
        config: ClusterConfig,
    ) -> Self {
        let cluster = Self::new(nodes, connector, config);
        switch_to_riak(&cluster.inner);
        cluster
    }
}

/// Makes the cluster ready for a call of this operation.
#[inline(always)]
pub(crate) fn prepare_for(cluster: &ClusterInner, operation: &Operation) {
    if !cluster.protocol.switch_to_riak.is_completed() && is_riak(operation) {
        switch_to_riak(cluster);
    }
}

/// Turns on Riak's ping, probe and membership check. Blocks while another thread does that, so that no call overtakes it.
#[cold]
fn switch_to_riak(cluster: &ClusterInner) {
    let protocol = &cluster.protocol;
    protocol.switch_to_riak.call_once(|| {
        protocol.ping.get_or_init(|| PING);
        protocol.probe.get_or_init(|| Probe::new(GET, missing_object));
        enable_membership_check(cluster);
        cluster.upkeep.make_due();
    });
}

/// Returns the encoded read of an object that does not exist. It needs a sloppy quorum,
/// so a [probe](Probe) fails at a node that reaches no peer, but not because another node has failed.
fn missing_object(number: u32) -> Blob {
    let fields = [
        (get::R, Raw::Varint(Quorum::QUORUM.0.into())),
        (get::PR, Raw::Varint(0)),
        (get::BASIC_QUORUM, FALSE),
        (get::NOTFOUND_OK, TRUE),
        (get::NODE_CONFIRMS, Raw::Varint(0)),
    ];
    encode_object_request(PROBE_BUCKET, number.to_string().as_bytes(), &fields)
}
