//! Results on standard output.

use std::io::{self, Write};

use serde::Serialize;

use crate::escape;
use crate::failure::Failure;

/// Prints bytes as they are.
pub(crate) fn print(bytes: &[u8]) -> Result<(), Failure> {
    let mut out = io::stdout().lock();
    out.write_all(bytes)?;
    Ok(out.flush()?)
}

/// Returns a value as a line of JSON, without control characters.
pub(crate) fn json_line(value: &impl Serialize) -> Vec<u8> {
    let json = serde_json::to_string(value).expect("texts are keys, and writing to memory cannot fail");
    let json = escape::control_characters(&json);
    // PowerShell decodes the output of a program with the console's encoding, and encodes it again. This does not
    // change ASCII.
    let json = if cfg!(windows) { escape::non_ascii(&json).into() } else { json };
    [json.as_bytes(), b"\n"].concat()
}
