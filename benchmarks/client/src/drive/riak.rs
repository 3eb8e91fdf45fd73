//! This project's client: a single connection, and a cluster of one node.

use std::net::SocketAddr;
use std::time::Duration;

use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbGetResp, RpbPutReq};
use riak_client::{ClientConfig, Riak};
use riak_runtime::client::{Call, CallError, ClusterConfig, Connection, ConnectionConfig, PoolConfig};

use super::Caller;
use crate::exchange::{self, BUCKET};

/// `Riak::connect_one`: a connection that all tasks share.
#[derive(Clone)]
pub(super) struct SingleConnection(Riak<Connection>);

/// `Riak::connect`: with a pool, deadlines and retries.
#[derive(Clone)]
pub(super) struct Clustered(Riak);

impl Caller for SingleConnection {
    async fn connect(server: SocketAddr, connections: usize) -> Result<Vec<Self>, String> {
        let mut callers = Vec::new();
        for _ in 0..connections {
            let riak = Riak::connect_one(server, ConnectionConfig::default()).await;
            callers.push(Self(riak.map_err(|error| error.to_string())?));
        }
        Ok(callers)
    }

    async fn get(&self, key: &'static str) -> Result<usize, String> {
        value_len(self.0.kv().get(&RpbGetReq::new(BUCKET, key)).await)
    }

    async fn put(&self, key: &'static str) -> Result<(), String> {
        put(&self.0, key).await
    }
}

impl Caller for Clustered {
    async fn connect(server: SocketAddr, connections: usize) -> Result<Vec<Self>, String> {
        let mut config = ClientConfig::new([server.into()]);
        if connections > 0 {
            let pool = PoolConfig::new().min_connections(connections).max_connections(connections);
            config.cluster = ClusterConfig::new().pool(pool);
        }
        let riak = Riak::connect(config).await.map_err(|error| error.to_string())?;
        // The first connection is open. The client opens the other connections in the background.
        while riak.stats().nodes[0].pool.connections < connections {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        Ok(vec![Self(riak)])
    }

    async fn get(&self, key: &'static str) -> Result<usize, String> {
        value_len(self.0.kv().get(&RpbGetReq::new(BUCKET, key)).await)
    }

    async fn put(&self, key: &'static str) -> Result<(), String> {
        put(&self.0, key).await
    }
}

async fn put<C: Call>(riak: &Riak<C>, key: &'static str) -> Result<(), String> {
    let put = RpbPutReq { key: Some(key.into()), ..RpbPutReq::new(BUCKET, RpbContent::new(exchange::value())) };
    riak.kv().put(&put).await.map(drop).map_err(|error| error.to_string())
}

fn value_len(response: Result<RpbGetResp, CallError>) -> Result<usize, String> {
    let response = response.map_err(|error| error.to_string())?;
    Ok(response.content.first().map_or(0, |content| content.value.len()))
}
