//! Finds the declarations that the rows of a code table name.

use riak_codegen::model::{FileId, Message, MessageId, Schema};

use crate::lookup::last_part;
use crate::resolve::options::codes::CodeRow;

/// Returns the messages that a row can refer to. Several messages mean that the name in the row is ambiguous.
pub(super) fn messages_named(schema: &Schema, row: &CodeRow) -> Vec<MessageId> {
    let all = schema.messages.iter().enumerate();
    let mut candidates: Vec<MessageId> =
        all.filter(|(_, message)| is_named(message, &row.name)).map(|(index, _)| MessageId(index)).collect();
    let files = files_named(schema, row);
    if candidates.len() > 1 && !files.is_empty() {
        let first_file = candidates.iter().map(|id| schema.message(*id).file).find(|file| files.contains(file));
        candidates.retain(|id| Some(schema.message(*id).file) == first_file);
    }
    // A message whose full name matches exactly takes precedence.
    if let Some(&exact_match) = candidates.iter().find(|id| schema.message(**id).full_name == row.name) {
        return vec![exact_match];
    }
    if candidates.iter().any(|id| is_top_level(schema, *id)) {
        candidates.retain(|id| is_top_level(schema, *id));
    }
    candidates
}

/// Reports whether a row can refer to the message `id`, which already has the row's code.
pub(super) fn can_refer_to(schema: &Schema, row: &CodeRow, id: MessageId) -> bool {
    let (message, named) = (schema.message(id), messages_named(schema, row));
    if !is_named(message, &row.name) {
        // The row may have another package than the schema, as long as no message is in that package.
        return named.is_empty() && short_name(&message.full_name) == short_name(&row.name);
    }
    let files = files_named(schema, row);
    files.contains(&message.file) || !named.iter().any(|other| files.contains(&schema.message(*other).file))
}

/// Reports whether a message is not nested in another one.
fn is_top_level(schema: &Schema, id: MessageId) -> bool {
    schema.files[schema.message(id).file.0].messages.contains(&id)
}

/// Returns the shortest end of a name that still names the operation: `GetReq` for `shop.GetReq`, and `Get.Req` for
/// `shop.Get.Req`.
pub(super) fn short_name(name: &str) -> &str {
    match name.rsplit_once('.') {
        Some((outer, "Req" | "Resp")) => &name[outer.len() - last_part(outer).len()..],
        _ => last_part(name),
    }
}

/// Returns the files that the third column of a row can refer to. For `shop`, that is `shop.proto`. If there is no such
/// file, they are all files with that name in a directory, such as `v1/shop.proto` and `v2/shop.proto`.
pub(super) fn files_named(schema: &Schema, row: &CodeRow) -> Vec<FileId> {
    let stems = || schema.files.iter().map(|file| file.name.strip_suffix(".proto").unwrap_or(&file.name));
    if let Some(exact) = stems().position(|stem| Some(stem) == row.file.as_deref()) {
        return vec![FileId(exact)];
    }
    let in_directories = stems().enumerate().filter(|(_, stem)| stem.rsplit('/').next() == row.file.as_deref());
    in_directories.map(|(index, _)| FileId(index)).collect()
}

/// Reports whether a name in a row refers to a message. The name may lack the package and the outer messages.
pub(super) fn is_named(message: &Message, name: &str) -> bool {
    let prefix = message.full_name.strip_suffix(name);
    prefix.is_some_and(|prefix| prefix.is_empty() || prefix.ends_with('.'))
}
