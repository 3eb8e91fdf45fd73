//! The server side: accepts connections and responds to requests. Feature `server`.
//!
//! - [`Server`] accepts TCP connections and, with [`Server::serve_opened`], TLS connections. [`serve_connection`]
//!   serves a single connection over any byte stream, and [`serve_connection_until`] can also shut it down.
//! - [`Service`] responds to frames. For each `service` of a schema, `protoc-gen-riak` generates a trait (`FooServer`)
//!   to implement, and a dispatcher (`FooService`) that turns the implementation into a [`Service`]. For requests
//!   without such a trait, [`unary`] and [`streaming`] turn a closure or handler into a [`Service`]. A tuple of
//!   services serves the message codes of all of them.
//! - A method that fails returns a [`Failure`], usually converted from an
//!   [`ErrorReply`].
//!
//! Dispatchers use [`Outbox`], [`Replies`] and [`unserved`].
//!
#![cfg_attr(all(feature = "connection", feature = "derive"), doc = "```")]
#![cfg_attr(not(all(feature = "connection", feature = "derive")), doc = "```ignore")]
//! use riak_runtime::RiakMessage;
//! use riak_runtime::client::{CallError, CallExt, Connection};
//! use riak_runtime::server::{ErrorReply, Server, ServerConfig, unary};
//!
//! #[derive(Clone, Debug, Default, RiakMessage)]
//! #[riak(code = 232, response = DivideResp)]
//! struct DivideReq(#[riak(tag = 1)] u32, #[riak(tag = 2)] u32);
//!
//! #[derive(Clone, Debug, Default, RiakMessage)]
//! #[riak(code = 233)]
//! struct DivideResp(#[riak(tag = 1)] u32);
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let divide = unary(|DivideReq(one, other): DivideReq| async move {
//!     match one.checked_div(other) {
//!         Some(quotient) => Ok(DivideResp(quotient)),
//!         None => Err(ErrorReply::new("division by zero").with_number(7).into()),
//!     }
//! });
//! let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
//! let address = listener.local_addr()?;
//! let server = Server::new(ServerConfig::new());
//! let handle = server.handle();
//! let serving = tokio::spawn(server.serve(listener, divide));
//!
//! let connection = Connection::connect(address).await?;
//! assert_eq!(connection.call(&DivideReq(12, 4)).await?.0, 3);
//! // The error goes to the client; the connection stays open.
//! let error = connection.call(&DivideReq(1, 0)).await.unwrap_err();
//! let CallError::Server(error) = error.cause() else { panic!("{error}") };
//! assert_eq!((error.text.to_str()?, error.number), ("division by zero", 7));
//!
//! drop(connection);
//! handle.shut_down();
//! serving.await?;
//! # Ok(())
//! # }
//! ```
//!
//! A connection behaves like that of a real Riak node. Requests may be pipelined; they are handled one at a time, in
//! order. The response to an unknown message code is an error. A body that cannot be decoded, or a frame that is too
//! long, also gets an error, and the connection is closed. After a frame of length zero the connection is closed
//! without a response.

mod connection;
mod failure;
mod handler;
mod handshake;
#[cfg(feature = "client")]
mod in_process;
mod listen;
mod outbox;
mod replies;
mod request_memory;
mod server_config;
mod service;
#[cfg(all(test, feature = "tracing"))]
#[path = "../../tests/subscriber.rs"]
mod subscriber;
#[cfg(feature = "connection")]
mod upstream;

pub use connection::{serve_connection, serve_connection_until};
pub use failure::{ErrorReply, Failure};
pub use handler::{Handler, OperationService, StreamHandler, Streaming, Unary, streaming, unary};
pub use handshake::handshake;
#[cfg(feature = "client")]
pub use in_process::in_process;
#[cfg(feature = "tls-no-provider")]
pub(crate) use listen::unless_stopped;
pub use listen::{Server, ServerHandle};
pub use outbox::{Outbox, Reply};
pub use replies::Replies;
pub use server_config::ServerConfig;
pub use service::{Service, unserved};
