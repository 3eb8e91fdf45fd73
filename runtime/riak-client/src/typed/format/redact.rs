//! Removes stored values from the messages of errors, because programs write errors to their logs.

use serde_path_to_error::{Path, Segment};

use super::item::{Item, Kind, Notation};

/// Shorter values are left in a message of unknown form, because they would also match its own words and numbers.
const MIN_REDACTED_LEN: usize = 4;

/// The starts of the messages of `serde` that quote a value.
const QUOTING_MESSAGES: [&str; 3] = ["invalid type: ", "invalid value: ", "unknown variant "];

/// Returns a message of `serde` without the value that it quotes; `None` if the message has another form. Text before
/// the message is removed too, because a wrapper may have put the value there.
///
/// `invalid type: string "ada", expected u32` becomes `invalid type: string, expected u32`.
pub(crate) fn without_quoted_value(message: &str) -> Option<String> {
    let start = QUOTING_MESSAGES.iter().filter_map(|start| message.find(start)).min()?;
    // The last match, because the value can contain these words, too.
    let ends = [", expected ", ", there are no variants"];
    let end = ends.iter().filter_map(|end| message.rfind(end)).max().filter(|&end| end > start)?;
    let quote = message[start..end].find(['`', '"']).map_or(end, |quote| start + quote);
    Some(format!("{}{}", message[start..quote].trim_end(), &message[end..]))
}

/// Returns the message of an error at `path` in a stored value, without the strings and numbers at that path.
pub(super) fn without_stored_values(message: String, notation: Notation, stored: &[u8], path: &Path) -> String {
    // These messages of `serde` quote the names of fields.
    if ["missing field `", "duplicate field `", "unknown field `"].iter().any(|start| message.starts_with(start)) {
        return message;
    }
    // The `Deserialize` impl of any type can quote its input, in any words, and also around a message of `serde`.
    let mut values = Vec::new();
    if let Some(root) = Item::parse(notation, stored) {
        collect_values(item_at(root, path), &mut values);
    }
    let message = without_values(&message, &values);
    without_quoted_value(&message).unwrap_or(message)
}

/// Returns the item at `path`, or the last item on the way that exists.
fn item_at<'v>(root: Item<'v>, path: &Path) -> Item<'v> {
    let mut item = root;
    for segment in path {
        let child = match segment {
            Segment::Seq { index } => item.children().nth(*index),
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

/// Adds the strings and numbers in `item` to `values`, both plain and escaped as by `{:?}`.
fn collect_values(item: Item<'_>, values: &mut Vec<String>) {
    if let Some(text) = item.text().filter(|text| text.len() >= MIN_REDACTED_LEN) {
        let quoted = format!("{text:?}");
        values.extend([quoted[1..quoted.len() - 1].to_owned(), text]);
    }
    if item.kind == Kind::Map {
        // The keys are left, because they are the names of fields.
        item.entries().for_each(|entry| collect_values(entry.value, values));
    } else {
        item.children().for_each(|element| collect_values(element, values));
    }
}

/// Replaces the `values` in `message` by `…`. All are found before any is replaced, because they can overlap.
fn without_values(message: &str, values: &[String]) -> String {
    let is_from_serde = QUOTING_MESSAGES.iter().any(|start| message.starts_with(start));
    let mut is_hidden = vec![false; message.len()];
    for value in values {
        for (start, _) in message.match_indices(value) {
            let end = start + value.len();
            let is_inside_word =
                message[..start].ends_with(char::is_alphabetic) || message[end..].starts_with(char::is_alphabetic);
            // The stored `active` must not hide a part of "expected `inactive`".
            if !(is_from_serde && is_inside_word) {
                is_hidden[start..end].fill(true);
            }
        }
    }
    let shown = message.char_indices().filter(|&(at, _)| at == 0 || !(is_hidden[at] && is_hidden[at - 1]));
    shown.map(|(at, letter)| if is_hidden[at] { '…' } else { letter }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn redacted(message: &str, stored: &str) -> String {
        let root = serde_path_to_error::Track::new().path();
        without_stored_values(message.into(), Notation::Json, stored.as_bytes(), &root)
    }

    #[test]
    fn values_that_overlap_are_removed_completely() {
        assert_eq!(redacted("john-secret is taken", r#"["john","john-secret"]"#), "… is taken");
        assert_eq!(redacted("john-secret is taken", r#"["john-s","n-secret"]"#), "… is taken");
        assert_eq!(redacted(r#""john\tsecret" is taken"#, r#"["john","john\tsecret"]"#), r#""…" is taken"#);
    }

    #[test]
    fn values_around_a_message_of_serde_are_removed() {
        let (message, expected) = (r#"invalid type: string "x", expected u8"#, "invalid type: string, expected u8");
        assert_eq!(without_quoted_value(&format!("secret: {message}")).unwrap(), expected);
        assert_eq!(redacted(&format!("{message} in secret"), r#""secret""#), format!("{expected} in …"));
        let value = "invalid type: a, expected secret";
        assert_eq!(redacted(&format!("{value} is taken"), &format!("{value:?}")), "… is taken");
    }

    #[test]
    fn a_variant_that_contains_the_value_keeps_its_name() {
        let message = redacted("unknown variant `active`, expected `inactive`", r#""active""#);
        assert_eq!(message, "unknown variant, expected `inactive`");
    }
}
