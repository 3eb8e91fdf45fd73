//! Refuses a user's own request that has one of Riak's message codes.
//!
//! A node identifies a request only by its code. If an `OrderReq` has the code 13, the node reads it as an `RpbDelReq`,
//! and may delete an object. A schema that imports none of Riak's files is a protocol of its own, and can use any
//! code.

use std::collections::{HashMap, HashSet};

use riak_codegen::model::{FileId, Operation, Schema};

use super::frames::CodeRegistry;
use crate::builtin::is_riak_schema;
use crate::descriptor::FileDescriptorProto;
use crate::lookup::last_part;
use crate::resolve::declarations::{Decls, FileDecl};
use crate::resolve::report::Report;
use crate::riak_schema::RIAK_SCHEMA;

/// Reports an error for each such request. `registry` has the position of each code.
pub(crate) fn report_own_requests(decls: &Decls<'_>, schema: &Schema, registry: &CodeRegistry, report: &mut Report) {
    for (index, file) in schema.files.iter().enumerate() {
        let operations = file.services.iter().flat_map(|service| &service.operations);
        // This check comes first, because `RIAK_SCHEMA` takes long to load, and is itself resolved with this function.
        for operation in operations.filter(|operation| may_collide(decls, schema, FileId(index), operation)) {
            let (request, code) = (schema.message(operation.request), operation.request_code);
            // A request with Riak's name is Riak's request, which the user has declared again.
            let riaks_frame = RIAK_SCHEMA.frames.iter().find(|frame| frame.code == code);
            let other_frame = riaks_frame.filter(|frame| frame.name != last_part(&request.full_name));
            if let (Some(frame), Some(entry)) = (other_frame, registry.entry(code)) {
                let text = format!(
                    "{} has the code {code}, which is that of Riak's {}, so a Riak node would confuse the two: use codes from \
                 232 to 252, which Riak does not use",
                    request.full_name, frame.name
                );
                report.error(&entry.location, text);
            }
        }
    }
}

/// Reports whether an operation sends a user's own request, which may reach a Riak node, with a code outside of the range
/// that Riak leaves free.
fn may_collide(decls: &Decls<'_>, schema: &Schema, service_file: FileId, operation: &Operation) -> bool {
    // A file that was added for a table of codes has no declaration.
    let [request_file, service_file] =
        [schema.message(operation.request).file, service_file].map(|id| decls.files.get(id.0));
    !(232..=252).contains(&operation.request_code)
        && !request_file.is_some_and(|file| is_riaks_file(file.proto))
        && [request_file, service_file].into_iter().flatten().any(|file| imports_riak_messages(decls, file))
}

/// Reports whether a file is one of Riak's schemas, or imports one, directly or through other files.
pub(super) fn imports_riak_messages(decls: &Decls<'_>, file: &FileDecl<'_>) -> bool {
    let by_name: HashMap<&str, &FileDescriptorProto> =
        decls.files.iter().map(|file| (file.proto.name(), file.proto)).collect();
    let (mut seen, mut queue) = (HashSet::new(), vec![file.proto]);
    while let Some(file) = queue.pop() {
        if is_riaks_file(file) {
            return true;
        }
        if seen.insert(file.name()) {
            queue.extend(file.dependency.iter().filter_map(|name| by_name.get(name.as_str())));
        }
    }
    false
}

/// Reports whether a file is one of Riak's schemas, or a copy of one in a directory.
fn is_riaks_file(file: &FileDescriptorProto) -> bool {
    let is_copy = |(_, name)| is_riak_schema(name) && file.package().is_empty();
    is_riak_schema(file.name()) || file.name().rsplit_once('/').is_some_and(is_copy)
}
