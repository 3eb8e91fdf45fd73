//! `protoc-gen-riak generate`: generates code from `.proto` files, without `protoc`.
//!
//! The output is the same as that of the plugin, byte for byte.

use std::ffi::OsString;

use super::flags::Flags;
use super::{Failure, print_result};
use crate::printable::printable;

/// Runs the command.
pub(super) fn run(args: &[OsString]) -> Result<(), Failure> {
    let flags = Flags::parse(args)?;
    let Some(out) = flags.out.clone() else {
        return Err(Failure::Usage("say where to write to: -o OUT".to_owned()));
    };
    if flags.format.is_some() {
        return Err(Failure::Usage("only the command codes has the option --format".to_owned()));
    }
    flags.print_built_in_inputs();
    let report = flags.config.out_dir(out).compile(&flags.files, &flags.include)?;
    flags.error_format.print_warnings(&report.notices);
    for path in &report.written {
        print_result(&format!("{}\n", printable(&path.to_string_lossy())))?;
    }
    Ok(())
}
