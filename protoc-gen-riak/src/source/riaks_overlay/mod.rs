//! Makes the built-in `riak_services.proto` usable with the schemas of any release of Riak.
//!
//! Riak's own `.proto` files only declare messages. The generator's `riak_services.proto`, here called the *services
//! file*, imports them and adds the message codes and the methods. It is written for the newest version of Riak's
//! files, which is built into the generator. But users may have *copies*: files with the same names, such as
//! `riak_kv.proto`, from the release that they run. A copy takes the place of the built-in file.
//!
//! A copy from an older release lacks messages and fields that the services file refers to. What happens then depends
//! on the role in which the parser reads the services file:
//!
//! - In an *input*, which is a file that the user passes to the generator, a reference to a missing message is an
//!   error. The same holds for a file that an input imports.
//! - An *overlay* is a file that adds to the user's schemas. It is *pruned* first: the parser removes each method and
//!   option that refers to something that these schemas lack.
//!
//! For example, the `riak_kv.proto` of an old release has no `RpbCoverageReq`. As an input, the services file would
//! fail to compile. As an overlay, it only loses the method `Coverage`, and a warning says so.
//!
//! So the services file becomes an overlay if it refers to something that the user's copies lack, unless the user has
//! edited it. Otherwise it keeps the role that the user gave it, because pruning can remove too much. Suppose that a
//! user has copied only the newest `riak_kv.proto`, to add a field. An input still imports the built-in
//! `riak_dt.proto`. An overlay would treat that file as missing, and lose its methods.
//!
//! There are two independent steps:
//!
//! - [`make_overlay_if_needed`] runs before any schema is read, and applies that rule.
//! - [`add_services_file`] runs only if `protoc` has read the schemas. `protoc` cannot prune, so this step reads the
//!   services file with the generator's own parser, and adds the result to that of `protoc`.

/// The second step. Also has `parse_built_in_schemas`, which reads the newest version of Riak's files.
mod after_protoc;
/// The first step. Also has `is_services_file_newer_than_copies`, the condition of the rule.
mod role;
/// Turns the files that `protoc` has read back into text, which the parser needs in the second step.
mod stub;

pub(crate) use after_protoc::{add_services_file, parse_built_in_schemas};
#[cfg(feature = "protoc")]
pub(super) use role::is_services_file_newer_than_copies;
pub(crate) use role::make_overlay_if_needed;
