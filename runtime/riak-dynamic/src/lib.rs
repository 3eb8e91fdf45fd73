//! Messages by a schema that is read at run time: Riak's own, or a `.proto` file that the user of a command names.
//!
//! [`Protocol`] holds a schema, and decodes bytes to a [`Message`]. [`json`] converts that to JSON, and
//! [`Protocol::encode`] encodes JSON again. The commands `riak-cli` and `riak-node` use this crate. It is internal,
//! and its interface can change in any release: programs use the typed messages of `riak-client`.
//!
//! ```
//! use riak_dynamic::json::{self, Binary};
//! use riak_dynamic::protocol;
//!
//! let riak = protocol::riak();
//! let get = riak.read(riak.message("RpbGetReq")?, b"\x0a\x05users\x12\x03ada");
//! assert_eq!(json::object(&get, Binary::Hex).to_string(), r#"{"bucket":"users","key":"ada"}"#);
//! # Ok::<(), String>(())
//! ```

#![forbid(unsafe_code)]

pub mod arguments;
pub mod bucket_props;
pub mod command_line;
mod encode;
pub mod hex;
pub mod json;
pub mod message;
mod operation;
pub mod protocol;
pub mod quote;
mod secrets;
pub mod wire;

pub use message::Message;
pub use protocol::Protocol;
