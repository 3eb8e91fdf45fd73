//! The operations of a schema, based on its services and message codes.
//!
//! `services` reads services and their options, `method` creates an operation from each method, and `omitted_services`
//! warns about services without options that cannot be resolved. `message_codes` has the codes in options and in the code
//! table. For messages that are in no service, `infer` and `pairs` infer the operations from the names in the table, or
//! in the comments of the schema, which `comment_codes` reads. All of these add codes to the registry in `frames`.
//! `method_names` comes last, because the names of all operations must differ.

pub(crate) mod comment_codes;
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
pub(crate) mod services;
mod table_rows;
