//! [`looks_equal`]: decides from their texts whether a stored scalar and the one that a type writes for it mean the same.
//!
//! | stored | written | look equal |
//! |--|--|--|
//! | `null` | `[]` | yes, because both are empty |
//! | `0.100000001` | `0.1` | yes, because both are the same `f32` |
//! | `"2024-01-05T12:00+02:00"` | `"2024-01-05T10:00Z"` | yes, because a type may write a time in another time zone, on the same day |
//! | `"in_stock"`, `"2024-1-5"` | `"InStock"`, `"2024-01-05"` | yes, because they have the same letters and numbers |
//! | `1`, `"v1"`, `"euros"`, `false` | `2`, `"v2"`, `"cents"`, `true` | no |
//!
//! The caller copies a stored scalar only if it looks equal to the written one. A copied `"euros"` would make the type
//! read new cents as euros. So two scalars may look equal only if nobody would use them as two versions of a format.

use super::{Item, Kind};

pub(super) fn looks_equal(stored: &Item<'_>, written: &Item<'_>) -> bool {
    // Booleans, nulls and containers have no text.
    let (Some(stored_text), Some(written_text)) = (stored.text(), written.text()) else {
        return is_empty(stored) && is_empty(written);
    };
    if stored.is_integer() {
        stored_text == written_text
    } else if stored.is_number() {
        stored_text.parse::<f32>() == written_text.parse::<f32>()
    } else if let Some(day) = day_of_time(&stored_text) {
        day_of_time(&written_text) == Some(day)
    } else {
        letters(&stored_text) == letters(&written_text) && numbers(&stored_text) == numbers(&written_text)
    }
}

/// Accepts `null`, `""`, `[]` and `{}`, but not `0` and `false`, for which a `null` can be the earlier version.
fn is_empty(item: &Item<'_>) -> bool {
    item.is_blank() && (item.kind != Kind::Scalar || item.text().is_some_and(|text| text.is_empty()))
}

/// Returns `2024-01-05` for `2024-01-05T10:00:00Z`, and `None` for a text that is no date with a time.
fn day_of_time(text: &str) -> Option<&str> {
    let (day, time) = text.split_once(['T', ' '])?;
    (day.starts_with(|first: char| first.is_ascii_digit()) && time.contains(':')).then_some(day)
}

/// Returns `"instock"` for `"In_Stock 2"`. A symbol such as `$` counts as a letter.
fn letters(text: &str) -> String {
    text.replace(|char: char| char.is_ascii_digit() || " _-.".contains(char), "").to_lowercase()
}

/// Returns `["1", "20"]` for `"v01.20"`. They stay texts, because they can be too long for any integer.
fn numbers(text: &str) -> Vec<&str> {
    let runs_of_digits = text.split(|char: char| !char.is_ascii_digit()).filter(|digits| !digits.is_empty());
    let mut numbers: Vec<_> = runs_of_digits.map(|digits| digits.trim_start_matches('0')).collect();
    // A last zero, which is empty by now, does not count: `"5.00"` is a spelling of `"5"`.
    numbers.pop_if(|last| last.is_empty());
    numbers
}
