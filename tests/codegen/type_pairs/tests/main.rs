//! Tests that compare derived types with generated types, and with protoc. They are one program, because each program
//! takes as long to link as this one.

// Helpers that generate random messages and read printed schemas.
mod random;
mod reading;

mod decoding;
mod names;
mod schema;
