//! [`RiakNode`]: asks a node which cluster it belongs to, so that a client can leave out the nodes of other clusters.
//!
//! | request | sent | needs |
//! |--|--|--|
//! | the release, which decides the format of the next request | after each start of the node; without ids, at each inquiry | |
//! | the id of the cluster | at each inquiry | Riak 2.9 or 3.0.7, with `riak_repl` |
//! | a key's preference list, which names all primary nodes | if the peers matter | Riak 2.1, and the permission `riak_kv.get_preflist` |
//! | the members that are up | without that list | Riak 3.0.10; waits for frozen members |
//! | reads of a key, which show whether a primary node is down | if no other member is up | the permission `riak_kv.get` |

use std::time::Duration;

use tokio::time::Instant;

use super::{Identity, Peers};
use crate::client::riak::checks::replication;
use crate::client::riak::fields::{Fields, Raw, TRUE};
use crate::client::riak::release::Release;
use crate::client::riak::requests::{
    CLUSTER_ID, GET, MEMBERSHIP, PREFLIST, PROBE_BUCKET, SERVER_INFO, encode_object_request, send,
};
use crate::client::riak::schema::{cluster_id, get, membership, preflist, preflist_item, server_info};
use crate::client::{Call, CallError, CallOptions, FrameStream, Outgoing, Pool, ServerErrorKind, With, random};
use crate::{Blob, Quorum};

/// The limit for requests that the node is known to serve.
const LONG_TIMEOUT: Duration = Duration::from_secs(10);

/// The shortest limit for other requests.
const MIN_TIMEOUT: Duration = Duration::from_secs(1);

/// The shortest limit for the list of members. A node without peers returns it at once.
const MIN_MEMBERS_TIMEOUT: Duration = Duration::from_millis(50);

/// The name of each node whose operator has not chosen one.
const DEFAULT_NODE_NAME: &str = "riak@127.0.0.1";

pub(super) struct RiakNode {
    pool: Pool,
    /// `None` before the node's first response.
    process: Option<Process>,
    /// The node's name in Erlang, such as `riak@10.0.0.1`.
    name: Option<Blob>,
}

/// What is known about a node until it restarts.
#[derive(Clone, Copy)]
struct Process {
    /// The [generation](Pool::generation) of the connections to this process.
    generation: u64,
    /// `None` if the node does not say.
    release: Option<Release>,
    /// How long it took to connect and to get the release.
    response_time: Duration,
    has_named_cluster: bool,
}

impl Process {
    /// Reports whether the release is requested at each inquiry. Without a request for the id, an idle client would not
    /// notice a restart, after which the node's peers have to be checked again.
    fn is_read_at_each_inquiry(self) -> bool {
        self.release.is_some_and(|release| release.has_preflist() && !release.has_cluster_id())
    }
}

impl RiakNode {
    pub(super) fn new(pool: Pool) -> Self {
        Self { pool, process: None, name: None }
    }

    /// Asks which cluster the node belongs to. Fails if the node does not respond in time.
    pub(super) async fn identity(&mut self) -> Result<Identity, CallError> {
        match self.read_identity().await {
            // A node that is starting responds with an error to both requests, and a build without ids to the second.
            Err(error) if error.server_error().is_some() => Ok(Identity::Refused),
            result => result,
        }
    }

    /// Returns the name that the node has last given for itself; `None` if other nodes may have the same name.
    pub(super) fn name(&self) -> Option<Blob> {
        self.name.clone().filter(|name| *name != *DEFAULT_NODE_NAME)
    }

    /// Returns a client whose calls may take a multiple of the node's response time, and at least `min_timeout`.
    fn client(&self, min_timeout: Duration) -> With<&Pool> {
        let response_time = self.process.map_or(Duration::ZERO, |process| process.response_time);
        With::new(&self.pool, CallOptions::new().timeout(min_timeout.max(4 * response_time)))
    }

    async fn read_process(&mut self) -> Result<Process, CallError> {
        let started_at = Instant::now();
        let info = send(&self.client(LONG_TIMEOUT), SERVER_INFO, Blob::new()).await?;
        let release = Release::of(Fields(&info));
        self.name = Fields(&info).bytes(server_info::NODE).map(Blob::from);
        let (generation, response_time) = (self.pool.generation(), started_at.elapsed());
        Ok(Process { generation, release, response_time, has_named_cluster: false })
    }

    async fn read_identity(&mut self) -> Result<Identity, CallError> {
        let process = match self.process {
            Some(process) if process.generation == self.pool.generation() && !process.is_read_at_each_inquiry() => {
                process
            }
            _ => self.read_process().await?,
        };
        self.process = Some(process);
        if !process.release.is_some_and(Release::has_cluster_id) {
            return Ok(Identity::Unsupported);
        }
        match self.read_cluster_id(process).await {
            Ok(Some(id)) => {
                self.process = Some(Process { has_named_cluster: true, ..process });
                Ok(Identity::Cluster(id))
            }
            Ok(None) => Ok(Identity::Refused),
            // A proxy may drop a request that it does not know, or close the connection.
            Err(CallError::Timeout { sent: true, .. } | CallError::Lost(_)) if !process.has_named_cluster => {
                Ok(Identity::Refused)
            }
            Err(error) => Err(error),
        }
    }

    /// Returns `None` if the response has no id.
    async fn read_cluster_id(&self, process: Process) -> Result<Option<Blob>, CallError> {
        let client = self.client(if process.has_named_cluster { LONG_TIMEOUT } else { MIN_TIMEOUT });
        let responses =
            replication::send_for(process.release, &client, &Outgoing::own(CLUSTER_ID, &Blob::new(), None)).await?;
        Ok(Fields(&responses.into_only_response()?.body).bytes(cluster_id::CLUSTER_ID).map(Blob::from))
    }

    /// Asks whether the node's cluster has other nodes.
    pub(super) async fn peers(&self) -> Peers {
        if self.process.is_some_and(|process| !process.release.is_some_and(Release::has_preflist)) {
            return Peers::Unknown;
        }
        match self.read_preflist().await {
            Ok(replicas) if replicas.iter().any(|replica| *replica != replicas[0]) => Peers::Present,
            Ok(replicas) if replicas.len() > 1 => Peers::Absent,
            // The list of a key with one replica names one node in any cluster.
            Ok(_) => self.peers_without_preflist().await,
            Err(error) if error.is(ServerErrorKind::PermissionDenied) => self.peers_without_preflist().await,
            Err(_) => self.peers_after_failed_preflist().await,
        }
    }

    /// Returns the name of the node of each replica of a key.
    async fn read_preflist(&self) -> Result<Vec<Option<Blob>>, CallError> {
        let response =
            send(&self.client(MIN_TIMEOUT), PREFLIST, encode_object_request(PROBE_BUCKET, b"0", &[])).await?;
        let replicas = Fields(&response).messages(preflist::PREFLIST);
        Ok(replicas.map(|replica| replica.bytes(preflist_item::NODE).map(Blob::from)).collect())
    }

    async fn peers_without_preflist(&self) -> Peers {
        match self.peers_from_members().await {
            peers @ (Peers::Present | Peers::Unknown) => peers,
            // A member whose peers are down lists only itself, as an empty node does.
            _ if self.is_any_primary_down().await => Peers::Present,
            Peers::Absent => Peers::Absent,
            Peers::Starting | Peers::Unanswered | Peers::Hidden => Peers::Hidden,
        }
    }

    /// Tells a node that is starting from a server that has no preference lists, such as a proxy.
    async fn peers_after_failed_preflist(&self) -> Peers {
        if self.peers_from_members().await == Peers::Present {
            return Peers::Present;
        }
        // Riak begins to serve both requests at the same time, so the list is requested again after the read.
        let is_refusal =
            |error: CallError| error.server_error().is_some() && !error.is(ServerErrorKind::PermissionDenied);
        match self.read_probe_key(Quorum::ONE).await {
            Ok(()) if self.read_preflist().await.is_err_and(is_refusal) => Peers::Unknown,
            Err(error) if error.is(ServerErrorKind::NotServed) && self.process.is_some() => Peers::Starting,
            Ok(()) | Err(_) => Peers::Unanswered,
        }
    }

    /// Reports whether a read shows that a primary node of its key is down. An empty node is the only primary of all keys.
    async fn is_any_primary_down(&self) -> bool {
        // A node that starts or stops counts itself as down, so it has to serve a read before and afterwards.
        self.read_probe_key(Quorum::ONE).await.is_ok()
            && self.read_probe_key(Quorum::ALL).await.is_err_and(|error| error.is(ServerErrorKind::QuorumUnmet))
            && self.read_probe_key(Quorum::ONE).await.is_ok()
    }

    /// Reads a key that does not exist, from one replica or from all primaries. The key is random, so that repeated reads
    /// cover all nodes.
    async fn read_probe_key(&self, replicas: Quorum) -> Result<(), CallError> {
        let primaries = if replicas == Quorum::ALL { replicas.0 } else { 0 };
        let fields = [
            (get::R, Raw::Varint(replicas.0.into())),
            (get::PR, Raw::Varint(primaries.into())),
            (get::NOTFOUND_OK, TRUE),
        ];
        let request = encode_object_request(PROBE_BUCKET, random::number().to_string().as_bytes(), &fields);
        send(&self.client(MIN_TIMEOUT), GET, request).await.map(drop)
    }

    async fn peers_from_members(&self) -> Peers {
        // As a stream, which has a connection of its own, because Riak may never respond.
        let (client, body) = (self.client(MIN_MEMBERS_TIMEOUT), Blob::new());
        let responses = client.stream(&Outgoing::raw_stream(MEMBERSHIP, &body).brief()).await;
        match responses.and_then(FrameStream::into_only_response) {
            Ok(members) => match Fields(&members.body).messages(membership::UP_NODES).count() {
                // Riak names no node that listens on several addresses.
                0 => Peers::Unknown,
                1 => Peers::Absent,
                _ => Peers::Present,
            },
            // Only a node with peers has anything to wait for.
            Err(CallError::Timeout { sent: true, .. }) => Peers::Unknown,
            Err(_) => Peers::Unanswered,
        }
    }
}
