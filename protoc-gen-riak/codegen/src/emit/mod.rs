//! The emitter: turns the model into tokens, with one module for each schema file and a root module that declares them.
//!
//! The emitted impls are short, because they call functions of the runtime. The same functions emit the owned and the
//! borrowed form, distinguished by `Form`.
//!
//! Invariant: the output depends only on the schema and the options, refers to its own modules by relative paths, and
//! has no inner attributes, so it works both with `include!` and as a module.
//!
//! Without the feature `files`, this module contains only the parts that derives need, because every build of a crate
//! that uses a derive compiles this module.

#![cfg_attr(not(feature = "files"), allow(dead_code, reason = "parts that only whole files have"))]

mod absent;
pub mod accessors;
#[cfg(feature = "files")]
mod any_message;
mod attributes;
#[cfg(feature = "files")]
mod client;
#[cfg(feature = "files")]
mod conversion;
mod debug;
mod declared;
mod decode;
#[cfg(feature = "files")]
mod default;
mod derive;
mod docs;
mod encode;
mod enumeration;
#[cfg(feature = "files")]
mod extension;
mod field;
#[cfg(feature = "files")]
mod file;
mod flags;
mod form;
mod impl_header;
mod late_zeros;
#[cfg(feature = "files")]
mod lint_macros;
#[cfg(feature = "files")]
mod lints;
mod message;
#[cfg(feature = "files")]
mod message_code;
mod nesting;
mod number;
mod oneof;
mod oneof_read;
mod operation;
#[cfg(feature = "files")]
mod part;
mod read;
#[cfg(feature = "files")]
mod response;
#[cfg(feature = "files")]
mod root;
mod scope;
#[cfg(feature = "files")]
mod server;
#[cfg(feature = "files")]
mod setters;
mod spans;
mod table;
#[cfg(feature = "files")]
mod well_known;
mod where_clause;
mod write;

pub use declared::{Declared, Pairing};
pub use derive::{Responses, derive_enumeration, derive_message, derive_oneof, derive_request};
#[cfg(feature = "files")]
pub use part::{Items, Modules, Part};
pub use table::{have_common_name, table_field};
pub use where_clause::disambiguate_where;

use proc_macro2::TokenStream;

use crate::model::Schema;
use nesting::Nesting;

/// The settings that choose which code is emitted. All facts about the schema are in the model.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "switches that do not depend on one another")]
pub struct Options {
    /// The path of the runtime crate, `::riak_runtime` by default.
    pub runtime: String,
    /// Whether to emit the owned form of each message. Clients and servers need it.
    pub owned: bool,
    /// Whether to emit the borrowed form of each message.
    pub borrowed: bool,
    /// Whether the owned forms have a setter for each field that is not required.
    pub setters: bool,
    /// Whether to emit clients.
    pub client: bool,
    /// Whether to emit server traits.
    pub server: bool,
    /// Whether to emit the enum of message codes and the enum of all messages.
    pub codes: bool,
    /// The crate feature that gates clients, if any.
    pub client_feature: Option<String>,
    /// The crate feature that gates servers, if any.
    pub server_feature: Option<String>,
    /// Whether the compiler's lints apply to the code. If they do not apply, the modules have an `#[allow]` for the
    /// lints that a schema or an unused item triggers. In a crate that forbids such a lint, the `#[allow]` is an error.
    pub lints: bool,
    /// The crate feature that gates tables for JSON, if any.
    pub json_feature: Option<String>,
    /// Whether to emit the tables for JSON and the text format.
    pub json: bool,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            runtime: "::riak_runtime".to_owned(),
            owned: true,
            borrowed: true,
            setters: false,
            client: true,
            server: true,
            codes: true,
            client_feature: None,
            server_feature: None,
            lints: false,
            json_feature: None,
            json: false,
        }
    }
}

/// The input of all functions that emit code.
#[derive(Clone, Copy)]
struct Emitter<'s> {
    schema: &'s Schema,
    options: &'s Options,
    /// The hand-written declaration to emit impls for. `None` if the declaration is emitted as well.
    declared: Option<&'s Declared>,
    /// The constant with the table of the hand-written type, if it has a table.
    json_table: Option<&'s TokenStream>,
    nesting: &'s Nesting,
}

impl Emitter<'_> {
    /// Reports whether to emit the tables of message codes.
    fn has_frames(&self) -> bool {
        self.options.codes && !self.schema.frames.is_empty()
    }

    /// Reports whether to emit the enum of all messages, which must have at least one variant.
    #[cfg(feature = "files")]
    fn has_any_message(&self) -> bool {
        self.has_frames() && self.schema.frames.iter().any(|frame| frame.message.is_some())
    }
}
