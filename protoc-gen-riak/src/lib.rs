//! Generates typed Rust from the protobuf schemas of Riak, and of other protocols with length-prefixed frames:
//! messages, message codes, an async client and server traits.
//!
//! To talk to Riak, use the crate `riak-client`, which contains the generated code. This crate is for your own schemas.
//! In a build script, without `protoc`:
//!
//! ```no_run
//! // build.rs
//! fn main() -> Result<(), protoc_gen_riak::Error> {
//!     protoc_gen_riak::Config::new()
//!         .riak_client("::riak_client")? // use the types in `riak_client` if your schemas import Riak's
//!         .compile(&["proto/shop.proto"], &["proto"])?;
//!     Ok(())
//! }
//! ```
//!
//! The crate being built depends on `riak-runtime` and includes the generated code:
//!
//! ```ignore
//! pub mod generated {
//!     include!(concat!(env!("OUT_DIR"), "/mod.rs"));
//! }
//! ```
//!
//! # Where to start
//!
//! - [`Config`] has the settings; [`Config::compile`] and [`Config::generate`] run the
//!   generator.
//! - [`Error`] is the error of a run. The errors in a schema are [`Diagnostics`], which print as
//!   `file:line:column: message`. All errors of all files are reported at once.
//! - [`Report`] lists the files that were read and written, and the warnings.
//!
//! # Three ways to run it
//!
//! All three give the same output for the same files. `protoc` brings its own copies of `google/protobuf/*.proto`, whose
//! comments and declarations may differ from the built-in ones.
//!
//! | run as | entry |
//! |--|--|
//! | a build script | [`Config`] |
//! | `protoc --riak_out=OUT`, or `buf` | [`plugin`] |
//! | `protoc-gen-riak generate` | [`cli`]; `--help` lists the settings |
//!
//! Options in the schema, defined by `riak_options.proto`, set the code of a message, the response to a request and the
//! end of a stream. This file and Riak's own schemas are [built in](builtin), so that they can be imported without a
//! copy.
//!
//! # Features
//!
//! - `protoc` (off by default): reads schemas with an installed `protoc` if [`Config::protoc`] is set.
#![doc = include_str!("rare_cases.md")]
#![forbid(unsafe_code)]

mod boxes;
mod build_script;
pub mod builtin;
pub mod cli;
mod config;
// `descriptor`, `resolve` and `source` are public only for `riak-dynamic` and for tests. They can change in any release.
#[doc(hidden)]
pub mod descriptor;
mod diagnostic;
mod encoding;
mod error;
mod escapes;
mod features;
mod generate;
mod hidden_additions;
mod imports;
mod lints;
mod lookup;
mod missing_codes;
mod output;
mod path;
pub mod plugin;
mod printable;
#[doc(hidden)]
pub mod resolve;
mod riak_schema;
mod settings;
mod snippet;
#[doc(hidden)]
pub mod source;
mod suggestions;

pub use config::{Config, Report};
pub use diagnostic::{Diagnostic, Diagnostics};
pub use error::Error;
pub use output::OutputFile;
pub use riak_codegen::model::BytesType;
