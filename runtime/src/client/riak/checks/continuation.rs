//! Checks the continuations of index queries. Refuses a continuation that Riak has not returned, and restores one whose
//! characters were changed in a URL, such as a `+` that became a space.
//!
//! Programs send continuations to browsers and get them back. A continuation is the base64 of the last result of a
//! page, as an [Erlang term](https://www.erlang.org/doc/apps/erts/erl_ext_dist.html). Riak decodes any Erlang term in
//! it, so a forged one can exhaust a node's memory or its atom table. Riak also accepts the continuation of another
//! query, and would then return entries before the range of this query.
//!
//! Invariant: a continuation that Riak has returned for the same query is neither refused nor changed.

use base64::Engine as _;
use base64::alphabet::STANDARD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};

use crate::client::NotSent;
use crate::client::riak::erlang_term::{IndexTerm, Position};

/// Where the range of a query begins.
pub(super) enum RangeStart<'q> {
    /// All results are in the range.
    Unbounded,
    Term(IndexTerm<'q>),
    Key(&'q [u8]),
}

impl RangeStart<'_> {
    fn is_after(&self, position: &Position<'_>) -> bool {
        match self {
            Self::Unbounded => false,
            // In a query for a single term, a position is only a key, and never before the range.
            Self::Term(first) => position.term.as_ref().is_some_and(|term| term < first),
            Self::Key(first) => position.key < *first,
        }
    }
}

/// How a continuation that a program has passed has to be sent.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum CheckedContinuation {
    /// As it is.
    Unchanged,
    /// As this text, which a URL had changed.
    Changed(String),
    /// Not at all: it is before the range, so the page begins at the start of the range.
    BeforeRange,
}

/// Checks a continuation of a query whose range begins at `start`.
///
/// # Errors
///
/// [`NotSent::Refused`] if Riak cannot have returned the continuation.
pub(super) fn check(continuation: &[u8], start: &RangeStart<'_>) -> Result<CheckedContinuation, NotSent> {
    let text = decode_percent(&String::from_utf8_lossy(continuation));
    // A space may have been a `+` before a URL changed it. Otherwise it means nothing, because Riak ignores spaces.
    let terms = [text.replace(' ', "+"), text].map(|text| decode_base64(&text));
    let Some((term, position)) = terms.iter().flatten().find_map(|term| Some((term, Position::decode(term)?))) else {
        return Err(refusal!("the continuation is damaged, or was not returned by Riak: begin without one"));
    };
    if start.is_after(&position) {
        return Ok(CheckedContinuation::BeforeRange);
    }
    let returned = BASE64.encode(term);
    Ok(if returned.as_bytes() == continuation {
        CheckedContinuation::Unchanged
    } else {
        CheckedContinuation::Changed(returned)
    })
}

/// Decodes the percent-encoding of characters of base64. Some programs encode several times, so that `%252B` also stands
/// for a `+`.
fn decode_percent(text: &str) -> String {
    const CODES: [(&str, char); 6] = [("2B", '+'), ("2b", '+'), ("2F", '/'), ("2f", '/'), ("3D", '='), ("3d", '=')];
    let mut parts = text.split('%');
    let mut decoded = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        // `25` is the code of `%`.
        let part = part.trim_start_matches("25");
        let character = CODES.iter().find_map(|(code, character)| Some((*character, part.strip_prefix(code)?)));
        let (character, rest) = character.unwrap_or(('%', part));
        decoded.push(character);
        decoded.push_str(rest);
    }
    decoded
}

/// Accepts at least what Erlang accepts. A URL may have lost the `=` at the end.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &STANDARD,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

fn decode_base64(text: &str) -> Option<Vec<u8>> {
    BASE64.decode(text.split_ascii_whitespace().collect::<String>()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns `None` if the continuation is refused.
    fn checked(continuation: &str) -> Option<CheckedContinuation> {
        check(continuation.as_bytes(), &RangeStart::Unbounded).ok()
    }

    #[test]
    fn a_continuation_is_refused_if_its_term_is_no_page_result() {
        // An integer of 333 bytes: {-2731..., <<"k">>}
        let long_integer = ["g2gCbwAAAU0B", &"BwcH".repeat(111), "bQAAAAFr"].concat();
        for continuation in [
            // The first three continuations were captured from a real node.
            "g2gCYQRtAAAACGtleS0wMDA0",
            "g20AAAAIa2V5LTAwMDI=",
            "g2gCbQAAAAZhZGEiAQptAAAAAmsy",
            // {100000, <<"k">>}, {10000000000, <<"k">>}, {<<"x">>, <<"k">>}
            "g2gCYgABhqBtAAAAAWs=",
            "g2gCbgUAAOQLVAJtAAAAAWs=",
            "g2gCbQAAAAF4bQAAAAFr",
            &long_integer,
        ] {
            assert_eq!(checked(continuation), Some(CheckedContinuation::Unchanged), "{continuation}");
        }
        for continuation in [
            // An atom, also in a tuple: other_atom, {o, <<"k">>, <<"v">>}
            "g2QACm90aGVyX2F0b20=",
            "g2gDZAABb20AAAABa20AAAABdg==",
            // An integer without a key: 7, {7}, {<<"k">>, 7}
            "g2EH",
            "g2gBYQc=",
            "g2gCbQAAAAFrYQc=",
            // A compressed term, which may be of any size.
            "g1AAAAAKeJxzBAAAQgBC",
            " g1 AAAAAKeJxzBAAAQgBC",
            // A list, and a key that was cut off.
            "g2sAAWE=",
            "g20AAAAIa2V5LQ==",
            "gw==",
            // No base64 of a term.
            "2",
            "abcd",
            "page two",
            "%",
            &"%25".repeat(1 << 16),
            &["%", &"25".repeat(1 << 16)].concat(),
            "",
            " g20AAAAEaz4+P",
        ] {
            assert_eq!(checked(continuation), None, "{continuation}");
        }
    }

    #[test]
    fn continuations_that_a_url_has_changed_are_restored() {
        // <<"k>>?">>, {<<"~~~">>, <<"k">>}
        let returned = ["g20AAAAEaz4+Pw==", "g2gCbQAAAAN+fn5tAAAAAWs="];
        for (continuation, arrived) in [
            (returned[0], "g20AAAAEaz4 Pw=="),
            (returned[1], "g2gCbQAAAAN fn5tAAAAAWs="),
            (returned[0], "g20AAAAEaz4%2BPw%3D%3D"),
            (returned[0], "g20AAAAEaz4%252bPw%253d%253d"),
            (returned[0], "g20AAAAEaz4%2525252BPw%3D%253D"),
            (returned[0], "g20AAAAEaz4+Pw"),
            (returned[0], "g20AAAAEaz4 Pw\n"),
            // <<"~~~">>
            ("g20AAAADfn5+", "g20AAAADfn5 "),
        ] {
            assert_eq!(checked(arrived), Some(CheckedContinuation::Changed(continuation.into())), "{arrived}");
        }
    }
}
