//! Warns if Riak's schemas are generated without their message codes.
//!
//! Riak's `.proto` files only declare messages. Without the overlay or a table, the output has neither a table of codes
//! nor a client. This is not an error, because a program may implement the traits for requests itself.

use riak_codegen::model::{File, Schema};

use crate::Diagnostic;
use crate::builtin::{SERVICES_FILE, is_riak_schema};
use crate::riak_schema::RIAK_SCHEMA;

/// Returns a warning if one of the `inputs` is one of Riak's schemas, and no message has a code.
pub(crate) fn warning(schema: &Schema, inputs: &[String]) -> Option<Diagnostic> {
    if !schema.frames.is_empty() {
        return None;
    }
    let mut generated = schema.files.iter().filter(|file| file.emit && inputs.contains(&file.name));
    let file = generated.find(|file| is_riaks_file(schema, file))?;
    // The overlay imports Riak's schemas by their plain names.
    let first_step = if file.name.contains('/') { "make their directory an include directory, and " } else { "" };
    let text = format!(
        "Riak's schemas have no message codes, so there is neither a MessageCode nor a client: {first_step}add the \
         setting overlay={SERVICES_FILE}, which is built in. If you need only the messages, set code_tables=false"
    );
    Some(Diagnostic::new(&file.name, 0, 0, text))
}

/// Reports whether a file, in any directory, has the name of one of Riak's schemas and one of Riak's messages.
fn is_riaks_file(schema: &Schema, file: &File) -> bool {
    let is_riaks_message = |name: &str| RIAK_SCHEMA.messages.iter().any(|message| message.full_name == name);
    file.name.rsplit('/').next().is_some_and(is_riak_schema)
        && file.messages.iter().any(|&id| is_riaks_message(&schema.message(id).full_name))
}
