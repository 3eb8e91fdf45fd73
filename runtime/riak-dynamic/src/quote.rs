//! How the errors of commands quote their input: briefly, and without passwords.

use std::borrow::Cow;

use riak_codegen::text::without_middle;

/// The maximum length of an excerpt, in bytes: 240 from each end of a text, and the `…` between them.
const MAX_EXCERPT_LEN: usize = 483;

/// Shortens a long text to about 500 bytes. The middle is left out, so that an error that quotes a long input keeps the
/// explanation before and after the input.
///
/// ```
/// let error = format!("`{}` is no number", "x".repeat(10_000));
/// let shown = riak_dynamic::quote::excerpt(&error);
/// assert!(shown.len() < 500 && shown.ends_with("x` is no number"));
/// ```
#[must_use]
pub fn excerpt(text: &str) -> Cow<'_, str> {
    without_middle(text, MAX_EXCERPT_LEN)
}

/// Returns the text with which an error of usage quotes an argument, or a value in it: an [`excerpt`], or only `…` if
/// the argument [`may_have_password`].
///
/// ```
/// use riak_dynamic::quote;
///
/// assert_eq!(["db:8087", "ada:secret@db"].map(quote::argument), ["db:8087", "…"]);
/// ```
#[must_use]
pub fn argument(text: &str) -> Cow<'_, str> {
    if may_have_password(text) { "…".into() } else { excerpt(text) }
}

/// Reports whether a text may be an address with a password, such as `ada:secret@db`. Valid keys can have this form,
/// too, such as `user:ada@example.com`, so such a text is accepted, but not quoted.
///
/// ```
/// assert!(!riak_dynamic::quote::may_have_password("ada@example.com"));
/// ```
#[must_use]
pub fn may_have_password(text: &str) -> bool {
    text.contains(':') && text.contains('@')
}

/// Reports whether a text contains a `riak://` URL with a password. The URL need not be valid.
///
/// ```
/// use riak_dynamic::quote::has_url_with_password;
///
/// assert!(has_url_with_password("riak://ada:secret@db") && !has_url_with_password("riak://ada@db:8087"));
/// ```
#[must_use]
pub fn has_url_with_password(text: &str) -> bool {
    let lower_case = text.to_ascii_lowercase();
    let mut parts = lower_case.split("riak://");
    // If the whole text is the URL, the password may contain any character. In JSON or in a sentence, an email address
    // after the URL must not turn the port into a password.
    let is_whole_text = parts.next().is_some_and(str::is_empty);
    let ends_url = |char: char| !is_whole_text && (char == '"' || char.is_whitespace());
    parts.filter_map(|rest| rest.split(ends_url).next()).any(|url| {
        url.contains("password=") || url.rsplit_once('@').is_some_and(|(credentials, _)| credentials.contains(':'))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_urls_with_a_password_are_recognised() {
        for text in [
            "RIAK://Ada:é \"é@[::1]:8087?tls=full",
            "--node=riak://:a:b@c/?#@db",
            "riak://ada@db:8087?tls=full&password=a",
            r#"{"old":"riak://db","new":"riak://ada:secret@db"}"#,
        ] {
            assert!(has_url_with_password(text), "{text}");
        }
        for text in [
            "riak://",
            "riak://ada@db:8087",
            "user:ada@example.com",
            r#"{"node":"riak://db:8087","owner":"ada@example.com"}"#,
            "if riak://db:8087 is down, write to ada@example.com",
        ] {
            assert!(!has_url_with_password(text), "{text}");
        }
    }

    #[test]
    fn an_excerpt_is_cut_between_characters() {
        let text = format!("a{}z", "😀".repeat(200));
        assert_eq!(excerpt(&text), format!("a{0}…{0}z", "😀".repeat(59)));
    }
}
