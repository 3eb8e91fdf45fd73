//! The crate `riak-async`: a client is one connection, and makes one call at a time.
//!
//! Tasks share clients, each of which has a lock. The crate's own pool would be slower, because it sends a ping before
//! each use of a connection.

use std::net::SocketAddr;
use std::sync::Arc;

use riak_async::Client;
use riak_async::object::{FetchObjectReq, ObjectContent, StoreObjectReq};
use tokio::sync::Mutex;

use super::Caller;
use crate::exchange::{self, BUCKET};

#[derive(Clone)]
pub(super) struct SharedClient(Arc<Mutex<Client<SocketAddr>>>);

impl Caller for SharedClient {
    async fn connect(server: SocketAddr, connections: usize) -> Result<Vec<Self>, String> {
        let mut callers = Vec::new();
        for _ in 0..connections {
            let client = Client::new(server).await.map_err(|error| error.to_string())?;
            callers.push(Self(Arc::new(Mutex::new(client))));
        }
        Ok(callers)
    }

    async fn get(&self, key: &'static str) -> Result<usize, String> {
        let mut client = self.0.lock().await;
        let response = client.fetch_object(FetchObjectReq::new(BUCKET, key)).await;
        let response = response.map_err(|error| error.to_string())?;
        Ok(response.content.first().map_or(0, |content| content.get_value().len()))
    }

    async fn put(&self, key: &'static str) -> Result<(), String> {
        let mut request = StoreObjectReq::new(BUCKET, ObjectContent::new(exchange::value()));
        request.set_key(key);
        let mut client = self.0.lock().await;
        client.store_object(request).await.map(drop).map_err(|error| error.to_string())
    }
}
