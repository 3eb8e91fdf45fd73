//! The runtime of code generated for Riak's Protocol Buffers API: the protobuf codec,
//! length-prefixed frames, an async client and an async server.
//!
//! To talk to Riak, use the crate `riak-client`, which contains Riak's own messages and
//! is built on this crate. Use this crate directly for messages of your own, generated
//! by `protoc-gen-riak` or derived with `#[derive(RiakMessage)]`:
//!
#![cfg_attr(all(feature = "connection", feature = "derive", feature = "server"), doc = "```")]
#![cfg_attr(not(all(feature = "connection", feature = "derive", feature = "server")), doc = "```ignore")]
//! use riak_runtime::RiakMessage;
//! use riak_runtime::client::{CallExt, Connection};
//! use riak_runtime::server::{Server, unary};
//!
//! #[derive(Clone, Debug, Default, RiakMessage)]
//! #[riak(code = 232, response = SquareResp, retry = "safe")]
//! struct SquareReq {
//!     #[riak(tag = 1)]
//!     number: u32,
//! }
//!
//! #[derive(Clone, Debug, Default, RiakMessage)]
//! #[riak(code = 233)]
//! struct SquareResp {
//!     #[riak(tag = 1)]
//!     square: u64,
//! }
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
//! let address = listener.local_addr()?;
//! let squares = unary(|request: SquareReq| async move {
//!     Ok(SquareResp { square: u64::from(request.number).pow(2) })
//! });
//! tokio::spawn(Server::default().serve(listener, squares));
//!
//! let connection = Connection::connect(address).await?;
//! let response = connection.call(&SquareReq { number: 12 }).await?;
//! assert_eq!(response.square, 144);
//! # Ok(())
//! # }
//! ```
//!
//! # Where to start
//!
//! - [`client::Connection`] makes calls over one connection, and [`client::Cluster`]
//!   over several nodes, with retries; [`client::CallError`] reports why a call failed.
//! - [`server::Server`] responds to calls.
//! - [`Message`] and [`Decode`] are the traits that every message implements.
//!
//! The other parts, from the lowest layer up: [`Blob`] holds a `bytes` field; [`varint`] and [`wire`] implement
//! protobuf's wire format; [`Owned`], [`View`], [`Coded`] and [`Request`] complete the message traits; [`frame`] splits
//! a byte stream into frames; [`Framed`] keeps a borrowed message together with its frame; [`operation`] describes how
//! a server responds to a request; [`well_known`] converts protobuf's timestamps, durations and `Any`; [`tls`] secures
//! connections.
//!
//! # Features
//!
//! | feature | adds |
//! |--|--|
//! | `connection` | [`client::Connection`] on tokio, and all that a generated client needs |
//! | `client` (default) | `connection`, and the pools and clusters of the module [`client`] |
//! | `server` (default) | [`server`], on tokio |
//! | `tls` | [`tls`], using rustls with `aws-lc-rs`; `tls-ring` and `tls-no-provider` are the same with [another provider][cryptography] |
//! | `derive` | `#[derive(RiakMessage)]` |
//! | `schema` | [`schema`]: derived types printed as a `.proto` file |
//! | `json` | [`json`] and [`text`], protobuf's formats for other languages and for people |
//! | `bytes` | `bytes::Bytes` as the type of a `bytes` field |
//! | `serde` | `Serialize` and `Deserialize` of [`Blob`], [`Quorum`] and [`wire::UnknownFields`], for messages that derive them |
//! | `tracing`, `metrics` | a span, counters and a histogram for each attempt: [see `client`][observation]; `tracing` also events of the server: failed accepts, and errors that no client sees |
//! | `tower` | [`client::CallService`], calls as a `tower::Service` |
//!
//! The features for TLS, `metrics` and `tower` enable `client`. With no features enabled, the crate depends only on its
//! codec, `riak-wire`, which has no dependencies. Both crates need `std`.
//!
// The items of a disabled feature are not in the documentation. Links to them lead to the table, which names the
// feature.
#![cfg_attr(feature = "client", doc = "[observation]: client#observation")]
#![cfg_attr(not(feature = "client"), doc = "\n[observation]: #features\n[`client::Cluster`]: #features\n")]
#![cfg_attr(
    not(feature = "connection"),
    doc = "
[`client`]: #features
[`client::Connection`]: #features
[`client::CallError`]: #features
"
)]
#![cfg_attr(not(feature = "server"), doc = "\n[`server`]: #features\n[`server::Server`]: #features\n")]
#![cfg_attr(feature = "tls-no-provider", doc = "[cryptography]: tls#cryptography")]
#![cfg_attr(not(feature = "tls-no-provider"), doc = "\n[`tls`]: #features\n[cryptography]: #features\n")]
#![cfg_attr(not(feature = "schema"), doc = "[`schema`]: #features")]
#![cfg_attr(not(feature = "tower"), doc = "[`client::CallService`]: #features")]
#![cfg_attr(not(feature = "json"), doc = "[`json`]: #features\n[`text`]: #features")]
// docs.rs marks which feature an item needs.
#![cfg_attr(docsrs, feature(doc_cfg))]
#![forbid(unsafe_code)]

#[cfg(feature = "connection")]
pub mod client;
#[cfg(feature = "net")]
mod frame_io;
#[cfg(feature = "net")]
mod keepalive;
mod required_features;
#[cfg(feature = "server")]
pub mod server;
#[cfg(any(feature = "connection", feature = "server"))]
mod settings;
#[cfg(feature = "net")]
mod shutdown;
#[cfg(feature = "tls-no-provider")]
pub mod tls;

// The codec, `riak-wire/src`: all of its public items are public here.
#[cfg(feature = "derive")]
pub use riak_wire::RiakMessage;
#[cfg(feature = "bytes")]
#[doc(no_inline)]
pub use riak_wire::bytes;
#[cfg(feature = "schema")]
#[doc(inline)]
pub use riak_wire::schema;
#[doc(inline)]
pub use riak_wire::{
    Answer, Blob, Coded, Decode, DecodeError, DecodeErrorKind, DecodeLimits, Extensible, Extension, Frame, FrameError,
    FrameReader, Framed, GENERATED_CODE_VERSION, Message, Operation, Owned, Quorum, Request, View, WriteBuffer, blob,
    debug, forms, frame, message, operation, varint, well_known, wire,
};
#[doc(hidden)]
pub use riak_wire::{calendar, debug_as_text};
#[cfg(feature = "json")]
#[doc(inline)]
pub use riak_wire::{json, table, text};
