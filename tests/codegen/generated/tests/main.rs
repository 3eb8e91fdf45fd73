//! Tests of generated code, in one program with that code.

mod attributes;
mod bytes;
mod calls;
mod decode_errors;
mod enums;
mod errors;
mod extensions;
mod forms;
mod json;
mod leases;
mod nesting;
mod openriak;
mod own_constants;
mod presence;
mod reports;
#[allow(unreachable_pub, reason = "also a module of a library")]
#[path = "../../../interop/agreement/src/round_trip.rs"]
mod round_trip;
mod secrets;
mod selected;
mod setters;
mod well_known;

// Shadows macros that generated code must not use unqualified. The test modules above do use them.
#[allow(unused_macros, reason = "defined only to shadow the real macro")]
macro_rules! write {
    () => {};
}
#[allow(unused_macros, reason = "defined only to shadow the real macro")]
macro_rules! assert {
    () => {};
}

#[allow(unreachable_pub, reason = "usually the root module of a crate")]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/mod.rs"));
}
