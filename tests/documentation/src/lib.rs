//! Compiles the programs of the READMEs and of `docs/`, and runs the programs that need no Riak.
//!
//! The package of a published crate would lack these files, so this is a crate of its own.

// Without this import, cargo would report the dependency as unused. As a dev-dependency, it would not enable its
// features for `cargo build --workspace`.
use riak_testkit as _;

#[cfg(doctest)]
mod programs {
    #[doc = include_str!("../../../README.md")]
    mod readme {}

    #[doc = include_str!("../../../runtime/README.md")]
    mod readme_of_runtime {}

    #[doc = include_str!("../../../runtime/riak-client/README.md")]
    mod readme_of_client {}

    #[doc = include_str!("../../../riak-derive/README.md")]
    mod readme_of_derive {}

    #[doc = include_str!("../../../riak-derive/src/docs.md")]
    mod derived_messages {}

    #[doc = include_str!("../../../riak-derive/src/from_prost.md")]
    mod derived_from_prost {}

    #[doc = include_str!("../../../riak-derive/src/object.md")]
    mod derived_objects {}

    #[doc = include_str!("../../../riak-derive/src/map.md")]
    mod derived_maps {}

    #[doc = include_str!("../../../riak-derive/src/term.md")]
    mod derived_terms {}

    #[doc = include_str!("../../../protoc-gen-riak/README.md")]
    mod readme_of_generator {}

    #[doc = include_str!("../../README.md")]
    mod readme_of_testkit {}

    #[doc = include_str!("../../../docs/client.md")]
    mod client {}

    #[doc = include_str!("../../../docs/consistency.md")]
    mod consistency {}

    #[doc = include_str!("../../../docs/data-types.md")]
    mod data_types {}

    #[doc = include_str!("../../../docs/extending-riak.md")]
    mod extending_riak {}

    #[doc = include_str!("../../../docs/from-prost.md")]
    mod from_prost {}

    #[doc = include_str!("../../../docs/generated-code.md")]
    mod generated_code {}

    #[doc = include_str!("../../../docs/generating.md")]
    mod generating {}

    #[doc = include_str!("../../../docs/operating.md")]
    mod operating {}

    #[doc = include_str!("../../../docs/options.md")]
    mod options {}

    #[doc = include_str!("../../../docs/stored-values.md")]
    mod stored_values {}

    #[doc = include_str!("../../../docs/testing.md")]
    mod testing {}

    #[doc = include_str!("../../../docs/your-own-protocol.md")]
    mod your_own_protocol {}
}
