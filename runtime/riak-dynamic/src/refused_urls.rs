//! Keeps the passwords of `riak://` URLs out of the errors with which a command refuses its arguments.
//!
//! A password is recognised by the text beside it in its URL. A search for the password alone would damage a message that
//! has the same word, such as `riak`, and would miss an error that quotes only a piece, such as the text before a `=`.
//!
//! | argument                 | the error quotes         | it then shows          |
//! |--------------------------|--------------------------|------------------------|
//! | `riak://ada:riak@db`     | `riak://ada:riak@db`     | `riak://ada:…@db`      |
//! | `riak://ada:se=cret@db`  | `riak://ada:se`          | `riak://ada:…`         |
//! | `riak://ada:se=cret@db`  | `cret@db`                | `…@db`                 |
//! | `riak://db?password=a&b` | `riak://db?password=a&b` | `riak://db?password=…` |

use std::ops::Range;

/// Reports whether an argument contains a `riak://` URL, in any letter case.
///
/// ```
/// assert!(riak_dynamic::refused_urls::contains_url("--node=RIAK://db"));
/// ```
#[must_use]
pub fn contains_url(argument: &str) -> bool {
    argument.to_ascii_lowercase().contains(SCHEME)
}

/// Returns `error` with `…` in place of the passwords of the `riak://` URLs in `arguments`. The URLs need not be valid.
///
/// A password, or a piece of it, is hidden only if the error also quotes the text directly before or after the password.
///
/// ```
/// use riak_dynamic::refused_urls::hide_passwords;
///
/// let arguments = ["ping".to_owned(), "riak://ada:riak@db".to_owned()];
/// assert_eq!(hide_passwords("riak-cli: unexpected riak://ada:riak@db", &arguments), "riak-cli: unexpected riak://ada:…@db");
/// ```
#[must_use]
pub fn hide_passwords(error: &str, arguments: &[String]) -> String {
    // Some errors quote an argument in lower case. This conversion keeps all offsets.
    let lower_case_error = error.to_ascii_lowercase();
    let mut is_hidden = vec![false; error.len()];
    for argument in arguments {
        let argument = argument.to_ascii_lowercase();
        let Some((_, after_scheme)) = argument.split_once(SCHEME) else { continue };
        for password in
            [Password::in_credentials(after_scheme), Password::in_options(after_scheme)].into_iter().flatten()
        {
            for range in password.ranges_in(&lower_case_error) {
                is_hidden[range].fill(true);
            }
        }
    }
    let mut shown = String::new();
    for (offset, char) in error.char_indices() {
        if !is_hidden[offset] {
            shown.push(char);
        } else if !shown.ends_with('…') {
            shown.push('…');
        }
    }
    shown
}

const SCHEME: &str = "riak://";

/// The password of a URL, and the text beside it.
struct Password<'u> {
    /// Such as `password=`, or `/ada:`, whose slash is the end of the scheme.
    before: String,
    text: &'u str,
    /// Such as `@db`. `None` if the password extends to the end of the URL.
    after: Option<&'u str>,
}

impl<'u> Password<'u> {
    /// Finds the password in `ada:secret@db`. It extends to the last `@`, because it may contain any character.
    fn in_credentials(after_scheme: &'u str) -> Option<Self> {
        let (credentials, from_at_sign) = after_scheme.split_at(after_scheme.rfind('@')?);
        let (user, text) = credentials.split_once(':')?;
        // `after` ends before the next punctuation, because an error may cut the URL there.
        let word_len = from_at_sign[1..].bytes().take_while(u8::is_ascii_alphanumeric).count();
        Some(Self { before: format!("/{user}:"), text, after: Some(&from_at_sign[..=word_len]) })
    }

    /// Finds the password in `db?password=secret`. It extends to the end of the URL, because it may contain an `&`.
    fn in_options(after_scheme: &'u str) -> Option<Self> {
        let before = "password=";
        after_scheme.split_once(before).map(|(_, text)| Self { before: before.to_owned(), text, after: None })
    }

    /// Returns where `error` quotes the password, its beginning or its end. A piece is hidden with the rest of its word,
    /// because the error may continue with an escaped or changed form of the password.
    fn ranges_in(&self, error: &str) -> Vec<Range<usize>> {
        let (bytes, password) = (error.as_bytes(), self.text.as_bytes());
        let mut ranges = Vec::new();
        for (offset, before) in error.match_indices(&self.before) {
            let start = offset + before.len();
            ranges.push(start..start + len_to_hide(bytes[start..].iter(), password.iter()));
        }
        for (end, _) in self.after.into_iter().flat_map(|after| error.match_indices(after)) {
            // Other text, such as `ada@db`, may also contain `after`.
            if bytes[..end].last() == password.last() {
                ranges.push(end - len_to_hide(bytes[..end].iter().rev(), password.iter().rev())..end);
            }
        }
        ranges
    }
}

/// Returns how many bytes of `error` to hide: the whole password, or else the bytes that match and the rest of their word.
/// Both iterators run forwards from the password's start, or backwards from its end.
fn len_to_hide<'b>(
    error: impl Iterator<Item = &'b u8> + Clone,
    password: impl ExactSizeIterator<Item = &'b u8>,
) -> usize {
    let password_len = password.len();
    let common_len = error.clone().zip(password).take_while(|(one, other)| one == other).count();
    if common_len == password_len {
        return common_len;
    }
    common_len + error.skip(common_len).take_while(|byte| !byte.is_ascii_whitespace()).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hide(error: &str, argument: &str) -> String {
        hide_passwords(error, &[argument.to_owned()])
    }

    #[test]
    fn only_the_password_of_a_quoted_url_is_hidden() {
        for (url, shown) in [
            ("riak://riak:riak@riak", "riak://riak:…@riak"),
            ("--node=RIAK://Ada:é é@[::1]:8087?tls=full", "--node=RIAK://Ada:…@[::1]:8087?tls=full"),
            ("riak://:a:b@c/?#@db", "riak://:…@db"),
            ("riak://ada:one@a,ada:two@b", "riak://ada:…@b"),
            ("riak://ada@db:8087?tls=full&password=a&b", "riak://ada@db:8087?tls=full&password=…"),
            ("riak://db:8087?password=a@b", "riak://db:…"),
            ("riak://ada:@db", "riak://ada:@db"),
            ("riak://ada@db:8087", "riak://ada@db:8087"),
            ("riak://", "riak://"),
        ] {
            assert_eq!(hide(&format!("riak: '{url}' or '{url}'"), url), format!("riak: '{shown}' or '{shown}'"));
        }
    }

    #[test]
    fn pieces_and_changed_forms_of_a_password_are_hidden() {
        let url = r#"riak://ada:S e=c"r"é-t@db-1"#;
        for (error, shown) in [
            ("no property riak://ada:s e here", "no property riak://ada:… here"),
            (r#"no value c"r"é-t@db here"#, "no value …@db here"),
            (r#"not "riak://ada:S e=c\"r\"é-t@db-1""#, r#"not "riak://ada:…"#),
            ("riak://ada:S e=c\"r\"è", "riak://ada:…"),
            ("not ada@db", "not ada@db"),
        ] {
            assert_eq!(hide(error, url), shown);
        }
    }
}
