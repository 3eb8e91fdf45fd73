//! Macros by which generated code explains a missing feature. The compiler's own error about the missing module does not
//! know that the generator can leave out the code that needs it.

/// Fails to compile without the feature `connection`.
#[cfg(not(feature = "connection"))]
#[doc(hidden)]
#[macro_export]
macro_rules! require_connection_feature {
    () => {
        ::core::compile_error!(
            "the generated clients need the feature `connection` or `client` of riak-runtime: enable it, or generate \
             the code with the setting `client=false`, which is `.client(false)` in build.rs"
        );
    };
}

/// Fails to compile without the feature `connection`.
#[cfg(feature = "connection")]
#[doc(hidden)]
#[macro_export]
macro_rules! require_connection_feature {
    () => {};
}

/// Fails to compile without the feature `server`.
#[cfg(not(feature = "server"))]
#[doc(hidden)]
#[macro_export]
macro_rules! require_server_feature {
    () => {
        ::core::compile_error!(
            "the generated server traits need the feature `server` of riak-runtime: enable it, or generate the code \
             with the setting `server=false`, which is `.server(false)` in build.rs"
        );
    };
}

/// Fails to compile without the feature `server`.
#[cfg(feature = "server")]
#[doc(hidden)]
#[macro_export]
macro_rules! require_server_feature {
    () => {};
}
