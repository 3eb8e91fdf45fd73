//! Turns a resolved schema into Rust tokens.
//!
//! This crate is internal to `protoc-gen-riak` and `riak-derive`. Its interface can change in any release.
//!
//! A front end fills the [`model`], with names from [`ident`]. `protoc-gen-riak` fills it from descriptors, and
//! `riak-derive` from `syn`. The emitter, [`emit`], turns the model into tokens. [`suggest`] finds the intended name
//! for a misspelt one. This crate reads neither the wire format nor `.proto` files.

// On docs.rs, each item shows the feature that it needs.
#![cfg_attr(docsrs, feature(doc_cfg))]
#![forbid(unsafe_code)]

pub mod emit;
pub mod ident;
pub mod model;
pub mod suggest;
pub mod text;
