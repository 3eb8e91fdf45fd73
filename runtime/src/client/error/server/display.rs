//! Prints a [`ServerError`] for people who need not know Riak's terms.
//!
//! The line has up to five parts. Those that an error lacks are left out, and a long subject or text is shortened:
//!
//! ```text
//! users/ada: riak-1:8087 responded with an error (number 7): modified (read the object again)
//! subject    node                                 number     text      advice
//! ```

use std::fmt;

use super::known_texts::{Detail, KnownText};
use super::{ServerError, Service};
use crate::Blob;
use crate::client::Excerpt;

impl fmt::Display for ServerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(subject) = &self.subject {
            write!(f, "{}: ", Excerpt(subject))?;
        }
        let is_closing = self.flags().shutting_down;
        let event = if is_closing { "is closing the connection" } else { "responded with an error" };
        match &self.node {
            Some(node) => write!(f, "{node} {event}")?,
            None => write!(f, "the server {event}")?,
        }
        if self.number != 0 {
            write!(f, " (number {})", self.number)?;
        }
        if self.text.is_empty() {
            return if is_closing { Ok(()) } else { f.write_str(", and does not say which") };
        }
        // The servers of this crate send this text with `shutting_down`, although they are not overloaded.
        if is_closing && self.text == "overload" {
            return f.write_str(" (idle timeout or shutdown)");
        }
        write!(f, ": {}", Excerpt(self.printed_text()))?;
        self.advice().map_or(Ok(()), |advice| write!(f, " ({advice})"))
    }
}

impl ServerError {
    /// Returns the server's text, or a summary for the few long texts in which a reader would not find the cause.
    fn printed_text(&self) -> Blob {
        match self.detail() {
            // Only the first words of the crash report are printed, because the rest may contain data of earlier
            // requests.
            Some(Detail::CrashedOnStart) => "Error processing incoming message".into(),
            Some(Detail::CrashedOnClock) => "bad_vclock_encoding_validation".into(),
            Some(Detail::CrashedOnLargeCounter) => "a counter has more than 64 bits".into(),
            Some(Detail::InJobError) => error_of_job(self.reason()).map_or_else(|| self.text.clone(), Blob::from),
            _ => self.text.clone(),
        }
    }

    /// Explains the text, or says what to do; `None` if there is nothing to add.
    fn advice(&self) -> Option<String> {
        // Advice for a particular text is more specific than advice for its kind, but holds only for Riak.
        let known_text = KnownText::find(self.reason()).filter(|_| self.service != Service::Other);
        let for_text = known_text.map(|text| text.advice_for(self.reason())).filter(|advice| !advice.is_empty());
        for_text.or_else(|| self.trusted_kind().advice().map(str::to_owned))
    }
}

/// Returns the member `error` from the JSON of a failed map-reduce job.
///
/// The JSON is only split at its quotation marks. That is enough, because the text is known to begin as below, and this
/// error contains none:
///
/// ```text
/// {"phase":"index","error":"{indexes_not_supported,riak_kv_bitcask_backend}", …
/// 0 1     2 3     4 5     6 7
/// ```
fn error_of_job(json: &[u8]) -> Option<&[u8]> {
    json.split(|byte| *byte == b'"').nth(7)
}
