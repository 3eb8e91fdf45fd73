//! Schema comments as doc attributes.
//!
//! Each line becomes one `#[doc]` attribute, which the printer turns into `///`. A [`Docs`] is Markdown already. Any
//! other text of a schema, except for identifiers, has to pass through [`plain_text`] or [`code_span`], so that rustdoc
//! finds no HTML and no doctest in it.

use proc_macro2::TokenStream;
use quote::quote;

use crate::model::Docs;
use crate::text::is_unprintable;

/// Emits the doc attributes of a comment.
pub(super) fn docs(docs: &Docs) -> TokenStream {
    lines(docs.lines.iter().map(String::as_str))
}

/// Emits the doc attributes of a comment, or of `default` if there is no comment.
pub(super) fn docs_or(docs: &Docs, default: &str) -> TokenStream {
    if docs.lines.is_empty() { line(default) } else { self::docs(docs) }
}

/// Emits the doc attribute of a single line.
pub(super) fn line(text: &str) -> TokenStream {
    lines(std::iter::once(text))
}

/// Returns Markdown that shows a text as it is, within a line.
pub(super) fn plain_text(text: &str) -> String {
    let mut markdown = String::new();
    for char in text.replace(is_unprintable, " ").chars() {
        if char.is_ascii_punctuation() && !matches!(char, '.' | ',' | '-' | '(' | ')') {
            markdown.push('\\');
        }
        markdown.push(char);
    }
    markdown
}

/// Returns Markdown that shows a text as code, within a line. The text may contain backticks.
pub(super) fn code_span(text: &str) -> String {
    let text = text.replace(is_unprintable, " ");
    let longest = text.split(|c| c != '`').map(str::len).max().unwrap_or(0);
    if longest == 0 && !text.is_empty() {
        return format!("`{text}`");
    }
    // Only a run of the same number of backticks ends the span.
    let fence = "`".repeat(longest + 1);
    format!("{fence} {text} {fence}")
}

/// Emits the doc attributes of these lines.
pub(super) fn lines<'a>(lines: impl Iterator<Item = &'a str>) -> TokenStream {
    lines
        .map(|line| {
            // Comments have a space after `///`.
            let line = if line.is_empty() { String::new() } else { format!(" {line}") };
            quote!(#[doc = #line])
        })
        .collect()
}

/// Emits the doc attributes of a paragraph, wrapped into lines of about [`MAX_LINE_WIDTH`] bytes.
pub(super) fn wrapped_lines(text: &str) -> TokenStream {
    let mut wrapped: Vec<String> = Vec::new();
    for word in text.split(' ') {
        // At the start of a line, other words may begin a list, a code block, a footnote or HTML.
        let can_start_line = word.trim_start_matches('(').starts_with(char::is_alphabetic) || word.starts_with("[`");
        match wrapped.last_mut() {
            Some(line) if line.len() + word.len() < MAX_LINE_WIDTH || !can_start_line => {
                line.push(' ');
                line.push_str(word);
            }
            _ => wrapped.push(word.to_owned()),
        }
    }
    lines(wrapped.iter().map(String::as_str))
}

/// The length at which comment lines are wrapped.
const MAX_LINE_WIDTH: usize = 76;

/// Returns a rustdoc link to a type that is emitted in the same module. `kind` is a disambiguator, such as `struct`. It
/// is needed if a derive macro or a constant may have the same name.
pub(super) fn link(kind: &str, name: &str) -> String {
    const DERIVE_MACROS: [&str; 9] =
        ["Clone", "Copy", "Debug", "Default", "Eq", "Hash", "Ord", "PartialEq", "PartialOrd"];
    let may_be_constant = !name.contains(|char: char| char.is_lowercase());
    if may_be_constant || DERIVE_MACROS.contains(&name) {
        format!("[`{name}`]({kind}@{name})")
    } else {
        format!("[`{name}`]")
    }
}

/// Returns a rustdoc link to an item. `path` is the path that the code beside the comment uses. An item whose path has
/// a raw identifier gets no link, because rustdoc does not resolve raw identifiers.
pub(super) fn link_to(name: &str, path: &TokenStream) -> String {
    let path: String = path.to_string().split_whitespace().collect();
    match path.as_str() {
        raw if raw.contains("r#") => format!("`{name}`"),
        short if short == name => link("struct", name),
        path => format!("[`{name}`]({path})"),
    }
}

/// Emits `#[deprecated]` if `deprecated` is set.
pub(super) fn deprecated(deprecated: bool) -> TokenStream {
    if deprecated { quote!(#[deprecated]) } else { TokenStream::new() }
}
