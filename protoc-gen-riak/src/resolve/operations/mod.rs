//! The operations of a schema, based on its services and message codes.
//!
//! `services` reads the declared services, `method` creates an operation from each of their methods, and
//! `omitted_services` warns about services without options that cannot be resolved. `message_codes` has the codes in
//! options and in the code table. `error_frames` reads the option `riak.error` of a service, and `field_rules` the rules for
//! the fields of a request. `riak_codes` keeps the user's requests off the codes of Riak.
//!
//! For messages that are in no service, `infer` and `pairs` infer the operations from the names in the table.
//! `inferred_names` and `inferred_services` give each of these operations a name and a service.
//!
//! Declared and inferred operations add their codes to the registry in `frames`. `method_names` comes last, because the
//! names of all operations must differ.

pub(crate) mod error_frames;
pub(crate) mod field_rules;
pub(crate) mod frames;
mod ignored_end_flags;
pub(crate) mod infer;
mod inferred_names;
mod inferred_services;
mod message_codes;
mod method;
pub(crate) mod method_names;
pub(crate) mod omitted_services;
mod pairs;
pub(crate) mod riak_codes;
pub(crate) mod services;
mod table_rows;
