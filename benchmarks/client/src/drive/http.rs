//! Riak's HTTP interface. Each connection is kept alive, handles one request at a time, and has as many callers as a
//! connection of the other clients.
//!
//! This client does as little as an HTTP client can, with the HTTP library that most Rust programs use: no redirects,
//! no cookies and no pool.

use std::net::SocketAddr;
use std::sync::Arc;

use http_body_util::{BodyExt, Full};
use hyper::body::Bytes;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::header::{CONTENT_TYPE, HOST};
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio::sync::Mutex;

use super::Caller;
use crate::exchange::{self, BUCKET};

#[derive(Clone)]
pub(super) struct Http {
    server: SocketAddr,
    connection: Arc<Mutex<SendRequest<Full<Bytes>>>>,
}

impl Http {
    /// Makes a request for a key. Returns the length of the response's body.
    async fn request(&self, method: Method, key: &str, body: Bytes, expected: StatusCode) -> Result<usize, String> {
        let request = Request::builder()
            .method(method)
            .uri(format!("/buckets/{BUCKET}/keys/{key}"))
            .header(HOST, self.server.to_string())
            .header(CONTENT_TYPE, "application/octet-stream")
            .body(Full::new(body))
            .map_err(|error| error.to_string())?;
        let mut connection = self.connection.lock().await;
        connection.ready().await.map_err(|error| error.to_string())?;
        let response = connection.send_request(request).await.map_err(|error| error.to_string())?;
        let status = response.status();
        let body = response.into_body().collect().await.map_err(|error| error.to_string())?.to_bytes();
        if status == expected {
            return Ok(body.len());
        }
        Err(format!("{status}: {}", String::from_utf8_lossy(&body)))
    }
}

impl Caller for Http {
    async fn connect(server: SocketAddr, connections: usize) -> Result<Vec<Self>, String> {
        let mut callers = Vec::new();
        for _ in 0..connections {
            let socket = TcpStream::connect(server).await.map_err(|error| error.to_string())?;
            socket.set_nodelay(true).map_err(|error| error.to_string())?;
            let (connection, driver) =
                http1::handshake(TokioIo::new(socket)).await.map_err(|error| error.to_string())?;
            // The requests report the errors of the connection.
            tokio::spawn(async move { drop(driver.await) });
            callers.push(Self { server, connection: Arc::new(Mutex::new(connection)) });
        }
        Ok(callers)
    }

    async fn get(&self, key: &'static str) -> Result<usize, String> {
        self.request(Method::GET, key, Bytes::new(), StatusCode::OK).await
    }

    async fn put(&self, key: &'static str) -> Result<(), String> {
        let value = Bytes::from_static(exchange::value());
        self.request(Method::PUT, key, value, StatusCode::NO_CONTENT).await.map(drop)
    }
}
