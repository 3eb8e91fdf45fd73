//! Tests the codec through its public interface, under the crate name that programs and derived code use.

extern crate riak_wire as riak_runtime;

#[cfg(all(feature = "derive", feature = "json"))]
mod equal_names;
#[cfg(all(feature = "derive", feature = "json"))]
mod json;
mod serde;
