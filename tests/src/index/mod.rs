//! Secondary indexes: terms, queries, and their results.
//!
//! Invariant: the entries of an object are those of its siblings. A put replaces the entries of a version as a whole.

mod continuation;
mod query;
mod regex;
mod scan;
mod term;

pub(crate) use continuation::Position;
pub(crate) use query::Query;
pub(crate) use regex::Regex;
pub(crate) use scan::{IndexEntry, IndexTerms, search, split};
pub(crate) use term::{IndexTerm, normalize_name, parse_entries};
