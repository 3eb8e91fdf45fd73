//! [`may_be_copied`]: finds stored scalars that may name an earlier version of the program's type.
//!
//! Suppose that version 1 stores euros, and version 2 cents. A write that keeps a stored `"version":1` beside new cents
//! is wrong. Reading the result back shows that, unless the amount is encrypted with a nonce, and so differs in each
//! write anyway. In that case, a write must not copy anything that looks like a version:
//!
//! | stored | the type writes | may be a version |
//! |--|--|--|
//! | `1`, `"v1.9"` or `"legacy"` | `2` or `"v1.10"` | yes, because it has another number |
//! | `"Euros"` | `"Cents"` | yes, because it is another declared name |
//! | `"Paid"`, an unknown variant | `"Other"` | no |
//! | `"in_stock"` | `"InStock"` | no |
//! | `"2024-1-5"` | `"2024-01-05"` | no |
//! | `0.100000001` | `0.1` | no, because it is only rounded |
//! | `"12:00+02:00"` | `"10:00Z"` | no, because it is a time |

use super::{Item, Part, Spelling, hidden};

/// A longer text, such as a time with its date, is no version.
const MAX_TEXT_LEN: usize = 16;

/// Reports whether a write with this `spelling` copies a possible version from the stored `siblings`.
///
/// *Hidden data* is a stored value that the type seems to ignore, because it writes the same for another value in its place.
/// [`Spelling::Stored`] copies all that is unchanged, and [`Spelling::New`] copies only hidden data:
///
/// | stored, and what the type writes | is hidden data | result for `Stored` | result for `New` |
/// |--|--|--|--|
/// | `"v1"` and `"v2"`, variants of an enum | no | yes | no, because it is not copied |
/// | `1` and `2`, whose only effect is on the encrypted amount | yes | yes | yes |
/// | `"Euros"` and `"Cents"` | no | yes | no, because it is not copied |
/// | `"Paid"` and `"Other"` | yes | no, because it is an unknown variant | no, for the same reason |
pub(super) fn may_be_copied(siblings: &[Part<'_>], spelling: Spelling) -> bool {
    let is_other_declared_name = |part| has_other_name(part) && !hidden::exists(part);
    let is_hidden_number = |part| has_other_number(part) && hidden::exists(part);
    let mut rewritten = siblings.iter().flat_map(|&sibling| sibling.rewritten_leaves());
    match spelling {
        Spelling::Stored => rewritten.any(|part| has_other_number(part) || is_other_declared_name(part)),
        Spelling::New => rewritten.any(is_hidden_number),
    }
}

fn has_other_number(part: Part<'_>) -> bool {
    let Some([stored, written]) = short_texts(part) else { return false };
    let is_rounded = match (stored.parse::<f64>(), written.parse::<f64>()) {
        (Ok(stored), Ok(written)) if !part.stored.is_integer() => {
            (stored - written).abs() <= stored.abs() * f64::from(f32::EPSILON)
        }
        _ => false,
    };
    let writes_digit = written.contains(|char: char| char.is_ascii_digit());
    // A text with a colon is a time, which the type may write in another time zone.
    writes_digit && numbers_in(&stored) != numbers_in(&written) && !is_rounded && !stored.contains(':')
}

/// Returns 1 and 9 for `v1.9`. Zeros are left out, because `1.000` and `1` are two spellings of one number.
fn numbers_in(text: &str) -> Vec<u64> {
    let numbers = text.split(|char: char| !char.is_ascii_digit()).filter_map(|digits| digits.parse().ok());
    numbers.filter(|&number| number != 0).collect()
}

fn has_other_name(part: Part<'_>) -> bool {
    let Some(texts) = short_texts(part) else { return false };
    let are_names = texts.iter().all(|text| text.starts_with(char::is_alphabetic));
    let [stored, written] = texts.map(|text| text.replace(|char: char| !char.is_alphanumeric(), "").to_lowercase());
    are_names && stored != written
}

/// Returns the stored and the reencoded item as texts; `None` unless both are short texts or numbers.
fn short_texts(part: Part<'_>) -> Option<[String; 2]> {
    let short_text = |item: &Item<'_>| item.text().filter(|text| text.len() <= MAX_TEXT_LEN);
    Some([short_text(part.stored)?, short_text(part.reencoded?)?])
}
