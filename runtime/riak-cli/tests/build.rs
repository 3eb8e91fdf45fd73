//! A build script that lets more tests of this package run at the same time. It is not published.
//!
//! The tests wait for four minutes in total, mostly because an import waits three seconds for the writes of an earlier
//! one. `.cargo/config.toml` cannot set a variable for one package, and other tests compute too much for this number.

fn main() {
    println!("cargo::rerun-if-changed=tests/build.rs");
    // Cargo also passes this variable to the tests of the package. `--test-threads` takes precedence.
    println!("cargo::rustc-env=RUST_TEST_THREADS=16");
}
