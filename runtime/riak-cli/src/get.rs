//! `riak-cli get`: prints a value.

use std::io::{self, IsTerminal};

use crate::cluster::ClusterArgs;
use crate::failure::Failure;
use crate::location::{ObjectArgs, object_name};
use crate::output::{json_line, print};
use crate::{escape, object};

/// Print the value of an object, byte for byte, or a data type as JSON
#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  riak-cli get photos cat > cat.jpg
  riak-cli get -t counters visits home
  riak-cli get users ada --json      siblings, indexes, metadata, the time, the clock for `put`

On a terminal, control characters are escaped, as in \\u001b.")]
pub(crate) struct GetArgs {
    #[command(flatten)]
    object: ObjectArgs,
    /// Print all that is known of the object as a JSON object, which `riak-cli import` reads
    #[arg(long)]
    json: bool,
}

pub(crate) async fn run(cluster: &ClusterArgs, args: GetArgs) -> Result<(), Failure> {
    let location = args.object.location();
    let Some(object) = object::read(&cluster.connect().await?, &location).await? else {
        return Err(Failure::no_object(&location));
    };
    if args.json {
        print(&json_line(&object))?;
    }
    if object.values.iter().any(object::Sibling::is_erasure_marker) {
        return Err(Failure::NotFound(format!("{}: the object is erased", object_name(&location))));
    }
    if args.json {
        return Ok(());
    }
    if object.is_mixed() {
        return Err(Failure::Failed(format!("{}: {}", object_name(&location), object::MIXED)));
    }
    if let Some(data) = object.data {
        return print(&json_line(&data.value()));
    }
    let (name, values) = (object_name(&location), object.values);
    let mut undeleted = values.iter().filter(|value| !value.deleted);
    let (Some(value), None) = (undeleted.next(), undeleted.next()) else {
        return Err(Failure::Failed(format!(
            "{name} has {} siblings, values that were written at the same time: --json shows them, and `riak-cli put \
             --vclock` replaces them all",
            values.len()
        )));
    };
    let value = &value.value.0;
    if io::stdout().is_terminal() {
        let Ok(text) = value.to_str() else {
            return Err(Failure::Failed(format!(
                "{name} is binary: write its {} bytes to a file with > FILE",
                value.len()
            )));
        };
        // A line break at the end keeps the shell's prompt on a line of its own.
        return print(format!("{}\n", escape::control_characters(text).trim_end_matches('\n')).as_bytes());
    }
    print(value)
}
