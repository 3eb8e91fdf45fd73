//! Removes stored values from the messages of errors, because programs write errors to their logs.

use serde_path_to_error::{Path, Segment};

use super::item::{Item, Notation};

/// Shorter values are left in a message of unknown form, because they would also match its own words and numbers.
const MIN_REDACTED_LEN: usize = 4;

/// Returns a message of `serde` without the value that it quotes; `None` if the message has another form.
///
/// `invalid type: string "ada", expected u32` becomes `invalid type: string, expected u32`.
pub(crate) fn without_quoted_value(message: &str) -> Option<String> {
    let starts = ["invalid type: ", "invalid value: ", "unknown variant "];
    let start = starts.iter().filter_map(|start| message.find(start)).min()?;
    // The last match, because the value can contain these words, too.
    let ends = [", expected ", ", there are no variants"];
    let end = ends.iter().filter_map(|end| message.rfind(end)).max().filter(|&end| end > start)?;
    let quote = message[start..end].find(['`', '"']).map_or(end, |quote| start + quote);
    Some(format!("{}{}", message[..quote].trim_end(), &message[end..]))
}

/// Returns the message of an error at `path` in a stored value, without the strings and numbers at that path.
pub(super) fn without_stored_values(mut message: String, notation: Notation, stored: &[u8], path: &Path) -> String {
    if let Some(redacted) = without_quoted_value(&message) {
        return redacted;
    }
    // These messages of `serde` quote the names of fields.
    if ["missing field `", "duplicate field `", "unknown field `"].iter().any(|start| message.starts_with(start)) {
        return message;
    }
    // The `Deserialize` impl of any type can quote its input, in any words.
    if let Some(root) = Item::parse(notation, stored) {
        redact(item_at(&root, path), &mut message);
    }
    message
}

/// Returns the item at `path`, or the last item on the way that exists.
fn item_at<'v>(root: &'v Item<'v>, path: &Path) -> &'v Item<'v> {
    let mut item = root;
    for segment in path {
        let child = match segment {
            Segment::Seq { index } => item.children.get(*index),
            Segment::Map { key } | Segment::Enum { variant: key } => {
                item.entries().find(|entry| entry.key.text().as_ref() == Some(key)).map(|entry| entry.value)
            }
            Segment::Unknown => None,
        };
        let Some(child) = child else { break };
        item = child;
    }
    item
}

fn redact(item: &Item<'_>, message: &mut String) {
    if let Some(text) = item.text().filter(|text| text.len() >= MIN_REDACTED_LEN) {
        let escaped = format!("{text:?}");
        *message = message.replace(&text, "…").replace(&escaped, "\"…\"");
    }
    // The keys of a map are left, because they are the names of fields.
    let is_map = item.entries().next().is_some();
    for value in item.children.iter().skip(usize::from(is_map)).step_by(1 + usize::from(is_map)) {
        redact(value, message);
    }
}
