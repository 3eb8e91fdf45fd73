//! The generated code, and nothing else.

#![allow(warnings, clippy::all, clippy::pedantic, reason = "generated code")]

#[cfg(not(feature = "json"))]
include!(concat!(env!("OUT_DIR"), "/code/_.rs"));
#[cfg(feature = "json")]
include!(concat!(env!("OUT_DIR"), "/code/riak.rs"));
#[cfg(feature = "json")]
include!(concat!(env!("OUT_DIR"), "/code/riak.serde.rs"));
