//! Checks the numbers and names that a message or an enum sets aside, with `reserved` and `extensions`.

use std::collections::{BTreeMap, HashMap};

use super::Describer;
use crate::source::ast::{Name, Number, Range};
use crate::source::text::Span;

/// The statement that declares a range.
#[derive(Clone, Copy)]
pub(super) enum Purpose {
    Reserved,
    Extensions,
}

/// A range, inclusive at both ends.
#[derive(Clone, Copy)]
pub(super) struct NumberRange {
    start: i64,
    end: i64,
    /// The highest number that the range may contain.
    highest: i64,
    purpose: Purpose,
    span: Span,
}

impl NumberRange {
    pub(super) fn new(range: &Range, highest: i64, purpose: Purpose) -> Self {
        Self { start: range.start.value, end: range.last(highest), highest, purpose, span: range.span }
    }
}

/// Ranges that do not overlap, by their first number, so that a search takes logarithmic time.
#[derive(Default)]
pub(super) struct DisjointRanges(BTreeMap<i64, NumberRange>);

impl DisjointRanges {
    /// Returns a range that contains one of the numbers from `start` to `end`.
    fn overlapping(&self, start: i64, end: i64) -> Option<NumberRange> {
        self.0.range(..=end).next_back().map(|(_, range)| *range).filter(|range| start <= range.end)
    }
}

impl Describer<'_> {
    /// Reports ranges that are out of bounds, empty or overlapping, and returns the other ranges.
    pub(super) fn check_ranges(&mut self, mut ranges: Vec<NumberRange>, lowest: i64, noun: &str) -> DisjointRanges {
        ranges.sort_by_key(|range| range.span.start);
        let mut valid = DisjointRanges::default();
        for range in ranges {
            let NumberRange { start, end, highest, span, .. } = range;
            let message = if start < lowest {
                format!("numbers of {noun} start at {lowest}")
            } else if end < start {
                "the range ends before it starts: swap its ends".to_owned()
            } else if end > highest {
                format!("numbers of {noun} go up to {highest}")
            } else if let Some(other) = valid.overlapping(start, end) {
                format!("the range overlaps with that of line {}: give a number to one", self.line(other.span))
            } else {
                valid.0.insert(start, range);
                continue;
            };
            self.error(span, message);
        }
        valid
    }

    /// Reports fields or enum values that have a number in `ranges` or a reserved name, and names that are reserved
    /// twice.
    pub(super) fn check_reserved<'a>(
        &mut self,
        ranges: &DisjointRanges,
        reserved_names: &[Name],
        declared: impl Iterator<Item = (&'a Name, Number)>,
    ) {
        let mut reserved_at: HashMap<&str, Span> = HashMap::new();
        for name in reserved_names {
            if *reserved_at.entry(&name.text).or_insert(name.span) != name.span {
                self.error(name.span, format!("the name `{}` is reserved twice: once is enough", name.text));
            }
        }
        for (name, Number { value, span }) in declared {
            if let Some(range) = ranges.overlapping(value, value) {
                let reservation = match range.purpose {
                    Purpose::Reserved => format!("in line {}", self.line(range.span)),
                    Purpose::Extensions => format!("for extensions ({} to {})", range.start, range.end),
                };
                self.error(
                    span,
                    format!("the number {value} of `{}` is reserved {reservation}: choose another", name.text),
                );
            }
            if let Some(&reservation) = reserved_at.get(name.text.as_str()) {
                let line = self.line(reservation);
                self.error(name.span, format!("the name `{}` is reserved in line {line}: choose another", name.text));
            }
        }
    }
}
