//! `protoc-gen-riak generate`: generates code from `.proto` files, without `protoc`.
//!
//! The output is the same as that of the plugin, byte for byte.

use std::ffi::OsString;
use std::path::Path;

use super::flags::Flags;
use super::{Failure, print_result};
use crate::printable::printable;
use crate::{Diagnostics, output};

/// Runs the command.
pub(super) fn run(args: &[OsString]) -> Result<(), Failure> {
    let flags = Flags::parse(args)?;
    let Some(out) = flags.out.clone() else {
        return Err(Failure::Usage("say where to write to: -o OUT".to_owned()));
    };
    if flags.format.is_some() {
        return Err(Failure::Usage("only the command codes has the option --format".to_owned()));
    }
    if flags.check {
        return check(&flags, &out);
    }
    let report = flags.config.out_dir(out).compile(&flags.files, &flags.include)?;
    flags.error_format.print_warnings(&report.notices);
    for path in &report.written {
        print_result(&format!("{}\n", printable(&path.to_string_lossy())))?;
    }
    Ok(())
}

/// Fails if the directory `out` does not have exactly the code that the command would write.
fn check(flags: &Flags, out: &Path) -> Result<(), Failure> {
    let (loaded, generated) = flags.config.run(&flags.config.sources(&flags.files, &flags.include))?;
    flags.error_format.print_warnings(&[loaded.notices, generated.warnings].concat());
    let errors = output::outdated_files(out, &generated.files);
    if errors.is_empty() { Ok(()) } else { Err(Failure::Run(Diagnostics::sorted(errors, []).into())) }
}
