//! A crate whose build script generates a client from Riak's schemas.

/// The generated code, with a module for each schema.
pub mod generated {
    include!(concat!(env!("OUT_DIR"), "/mod.rs"));
}
