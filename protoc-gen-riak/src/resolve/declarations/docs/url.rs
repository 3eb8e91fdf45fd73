//! Finds the URLs of web pages in prose.

use std::ops::Range;

/// Reports whether a text begins with the URL of a web page.
pub(super) fn starts_with_url(text: &str) -> bool {
    let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    rest.is_some_and(|host| host.starts_with(char::is_alphanumeric))
}

/// Returns the positions of the URLs in a text, with their angle brackets if they have any.
pub(super) fn find_all(text: &str) -> Vec<Range<usize>> {
    let mut urls: Vec<Range<usize>> = Vec::new();
    for (start, _) in text.match_indices("http") {
        let (before, rest) = text.split_at(start);
        // Chinese and Japanese have no space before a URL.
        let is_in_word = before.ends_with(|char: char| char.is_ascii_alphanumeric());
        if is_in_word || !starts_with_url(rest) || urls.last().is_some_and(|url| start < url.end) {
            continue;
        }
        let (url, after) = rest.split_at(rest.find(|char| !is_url_char(char)).unwrap_or(rest.len()));
        let has_angle_brackets = before.ends_with('<') && after.starts_with('>');
        urls.push(if has_angle_brackets {
            start - 1..start + url.len() + 1
        } else {
            start..start + without_sentence_end(url).len()
        });
    }
    urls
}

fn is_url_char(char: char) -> bool {
    char.is_alphanumeric() || char.is_ascii_punctuation() && !"<>\"`[]|\\".contains(char)
}

/// Removes what belongs to the sentence around a URL: the parenthesis that the URL has not opened, and punctuation.
fn without_sentence_end(url: &str) -> &str {
    let mut depth = 0;
    let unopened = url.find(|char| {
        depth += i32::from(char == '(') - i32::from(char == ')');
        depth < 0
    });
    url[..unopened.unwrap_or(url.len())].trim_end_matches(['.', ',', ';', ':', '!', '?', '\'', '*', '_'])
}
