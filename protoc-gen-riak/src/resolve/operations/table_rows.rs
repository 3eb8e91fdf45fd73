//! Finds the declarations that the rows of a code table name.

use riak_codegen::model::{FileId, Message, MessageId, Schema};

use crate::lookup::last_part;
use crate::resolve::options::codes::CodeRow;

/// Returns the messages that a row can refer to. Several messages mean that the name in the row is ambiguous.
pub(super) fn messages_named(schema: &Schema, row: &CodeRow) -> Vec<MessageId> {
    let all = schema.messages.iter().enumerate();
    let mut candidates: Vec<MessageId> =
        all.filter(|(_, message)| is_named(message, &row.name)).map(|(index, _)| MessageId(index)).collect();
    if candidates.len() > 1
        && let Some(file) = row.file.as_deref().and_then(|column| file_named(schema, column))
    {
        candidates.retain(|id| schema.message(*id).file == file);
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
    let other_file =
        row.file.as_deref().and_then(|column| file_named(schema, column)).filter(|file| *file != message.file);
    !named.iter().any(|other| Some(schema.message(*other).file) == other_file)
}

/// Reports whether a message is not nested in another one.
pub(super) fn is_top_level(schema: &Schema, id: MessageId) -> bool {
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

/// Returns the file for a value in the table's third column.
pub(super) fn file_named(schema: &Schema, column: &str) -> Option<FileId> {
    let stem = |name: &str| name.strip_suffix(".proto").unwrap_or(name).to_owned();
    let base = |name: &str| name.rsplit('/').next().unwrap_or(name).to_owned();
    let exact = schema.files.iter().position(|file| stem(&file.name) == column);
    let same_base = || schema.files.iter().position(|file| base(&stem(&file.name)) == column);
    exact.or_else(same_base).map(FileId)
}

/// Reports whether a name in a row refers to a message. The name may lack the package and the outer messages.
pub(super) fn is_named(message: &Message, name: &str) -> bool {
    let prefix = message.full_name.strip_suffix(name);
    prefix.is_some_and(|prefix| prefix.is_empty() || prefix.ends_with('.'))
}
