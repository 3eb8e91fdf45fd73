//! Adds the built-in `riak_services.proto` to the schemas of any release of Riak that `protoc` has read.
//!
//! Riak's own `.proto` files only declare messages. The generator's `riak_services.proto` imports them, and adds the
//! message codes and the methods. It is written for the newest release, so it is *pruned* for an older one: the parser
//! removes each method and option that refers to something missing. `protoc` cannot prune, so [`add_services_file`]
//! reads the file with the generator's own parser, and adds the result to that of `protoc`.

/// Also has `parse_built_in_schemas`, which reads the newest version of Riak's files.
mod after_protoc;
/// Turns the files that `protoc` has read back into text, which the parser needs.
mod stub;

pub(crate) use after_protoc::{add_services_file, parse_built_in_schemas};
