//! Checks the codec and the generator against independent implementations.
//!
//! Each module is a property that holds for any input. Tests check the properties with
//! random inputs and with the fuzzing corpus, and the fuzz targets in `tests/fuzz` with
//! inputs from libFuzzer. A property that does not hold panics.
//!
//! The properties cover every message of the schema: see [`KINDS`].

pub mod agreement;
pub mod choices;
pub mod data_file;
pub mod decode_command;
pub mod decoding;
pub mod formats;
pub mod frames;
pub mod generating;
pub mod heap;
pub mod hostile;
mod kinds;
pub mod peer;
#[expect(clippy::missing_panics_doc, reason = "each function panics if a property does not hold")]
pub mod round_trip;
#[expect(missing_docs, reason = "fields and wire types say what they are by their names")]
pub mod sample;
pub mod stored_values;
pub mod varints;
pub mod wire;

pub use kinds::{Body, KINDS, Kind};
