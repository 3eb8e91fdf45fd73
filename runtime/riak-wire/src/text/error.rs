//! [`TextError`]: the error of reading the text format.

use std::{error::Error, fmt};

use crate::DecodeError;

/// Why a text is not a valid message.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TextError {
    /// The text is malformed, or the message has no such field or value.
    Text {
        /// The line, counted from 1.
        line: usize,
        /// The character in the line, counted from 1.
        column: usize,
        /// What is wrong.
        fault: String,
    },
    /// The text lacks a required field, has several strings that are not UTF-8, or the message takes too much memory.
    Message(DecodeError),
}

impl fmt::Display for TextError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Text { line, column, fault } => write!(f, "line {line}, column {column}: {fault}"),
            Self::Message(error) => error.fmt(f),
        }
    }
}

impl Error for TextError {}
