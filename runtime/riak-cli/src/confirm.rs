//! Asks the user before a command does something harmful.

use std::io::{self, BufRead, IsTerminal, Write};

use crate::failure::Failure;

/// Asks whether to go on in spite of `harm`. In a script, where nobody can answer, fails with the advice to add `flag`.
pub(crate) fn confirm(harm: &str, flag: &str) -> Result<(), Failure> {
    if !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
        return Err(Failure::Usage(format!("{harm}: add {flag} to allow that")));
    }
    let _ = write!(io::stderr(), "riak-cli: {harm}. Go on? [y/N] ");
    let mut answer = String::new();
    let _ = io::stdin().lock().read_line(&mut answer);
    match answer.trim() {
        "y" | "Y" | "yes" => Ok(()),
        _ => Err(Failure::Failed("nothing was done".to_owned())),
    }
}
