//! Warns if Riak's schemas are generated without the overlay that has their message codes and methods.
//!
//! Riak's `.proto` files only declare messages. Without the overlay or a table, the output has neither a table of codes
//! nor a client. This is not an error, because a program may implement the traits for requests itself.
//!
//! A table has the codes, but gives a request a method only if the response has a matching name. So `RpbGetReq` gets
//! one, and `RpbSetBucketTypeReq`, whose response is `RpbSetBucketResp`, does not.

use std::collections::HashSet;

use riak_codegen::model::{File, Frame, Schema};

use crate::Diagnostic;
use crate::builtin::{SERVICES_FILE, is_riak_schema};
use crate::descriptor::FileDescriptorSet;
use crate::lookup::without_dot;
use crate::resolve::is_generated;
use crate::riak_schema::{RIAK_SCHEMA, is_in_riaks_table};

/// Returns a warning if one of the `inputs` is one of Riak's schemas, and no message has a code.
pub(crate) fn warning(schema: &Schema, inputs: &[String]) -> Option<Diagnostic> {
    if !schema.frames.is_empty() {
        return None;
    }
    let file = riaks_input(schema, inputs)?;
    let text = format!(
        "Riak's schemas have no message codes, so there is neither a MessageCode nor a client: {}. If you need only \
         the messages, set code_tables=false",
        advice(file)
    );
    Some(Diagnostic::new(&file.name, 0, 0, text))
}

/// Returns a warning if one of the `inputs` is one of Riak's schemas, and a table has given some of Riak's requests a
/// code but no method. There is no warning if a declared service uses one of Riak's requests, because the overlay would
/// remove that service.
pub(crate) fn methods_warning(schema: &Schema, set: &FileDescriptorSet, inputs: &[String]) -> Option<Diagnostic> {
    if schema.files.iter().any(|file| file.name == SERVICES_FILE) {
        return None;
    }
    let file = riaks_input(schema, inputs)?;
    let has_method = |schema: &Schema, frame: &Frame| {
        schema.services().flat_map(|service| &service.operations).any(|it| it.request_code == frame.code)
    };
    let generated =
        schema.frames.iter().filter(|it| it.message.is_some_and(|id| is_generated(schema, schema.message(id))));
    let riaks = generated.filter(|frame| is_in_riaks_table(frame.code, &frame.name) && has_method(&RIAK_SCHEMA, frame));
    let declared_methods = set.file.iter().flat_map(|file| &file.service).flat_map(|service| &service.method);
    let declared_requests: HashSet<&str> = declared_methods.map(|method| without_dot(method.input_type())).collect();
    if riaks
        .clone()
        .filter_map(|frame| frame.message)
        .any(|id| declared_requests.contains(&*schema.message(id).full_name))
    {
        return None;
    }
    let without_method = riaks.filter(|frame| !has_method(schema, frame));
    let names: Vec<&str> = without_method.map(|frame| frame.name.as_str()).collect();
    let text = format!(
        "these requests get no method, because the table of codes does not name their responses: {}. An rpc gives \
         a request a method. For Riak's methods, {}",
        names.join(", "),
        advice(file)
    );
    (!names.is_empty()).then(|| Diagnostic::with_list(&file.name, text))
}

/// Returns the first of the `inputs` that is one of Riak's schemas, and for which code is generated.
fn riaks_input<'s>(schema: &'s Schema, inputs: &[String]) -> Option<&'s File> {
    schema.files.iter().find(|file| file.emit && inputs.contains(&file.name) && is_riaks_file(schema, file))
}

/// Returns the steps that apply the overlay to one of Riak's schemas.
fn advice(file: &File) -> String {
    // The overlay imports Riak's schemas by their plain names.
    let first_step = if file.name.contains('/') { "make their directory an include directory, and " } else { "" };
    format!("{first_step}add the setting overlay={SERVICES_FILE}, which is built in")
}

/// Reports whether a file, in any directory, has the name of one of Riak's schemas and one of Riak's messages.
fn is_riaks_file(schema: &Schema, file: &File) -> bool {
    let is_riaks_message = |name: &str| RIAK_SCHEMA.messages.iter().any(|message| message.full_name == name);
    file.name.rsplit('/').next().is_some_and(is_riak_schema)
        && file.messages.iter().any(|&id| is_riaks_message(&schema.message(id).full_name))
}
