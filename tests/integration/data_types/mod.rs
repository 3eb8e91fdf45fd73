//! Data types in the in-memory node.
//!
//! `command::replay` compares the node with the recorded one. These tests check the node on its own: its errors and
//! responses (`refusals`, `responses`), a model of what concurrent clients see (`model`), data types as objects
//! (`objects`) and as frames (`frames`), and `riak-client` (`convergent`).

mod convergent;
mod frames;
mod log;
mod model;
mod objects;
mod refusals;
pub(crate) mod requests;
mod responses;
