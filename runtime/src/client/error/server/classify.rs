//! Decides what a [`ServerError`] means for the client: its kind, whether data may have changed, and whether a retry
//! can help.
//!
//! Riak only sends a text, or a number for Riak TS, so the client looks these up in `known_texts.rs`. A known text has
//! a *kind*, and sometimes a [`Detail`] that sets it apart from other texts of that kind. A server of another service
//! can state the answers directly, in the *flags* of its response.
//!
//! An error is a *refusal* if the server has changed nothing, so that even a write can safely be sent again. For
//! example, these are responses to a put:
//!
//! | text                      | kind              | refusal                             | transient |
//! |---------------------------|-------------------|-------------------------------------|-----------|
//! | `modified`                | `ConditionFailed` | yes                                 | no        |
//! | `{w_val_unsatisfied,2,1}` | `QuorumUnmet`     | no: a replica may have the value    | yes       |
//! | `{r_val_unsatisfied,2,1}` | `QuorumUnmet`     | yes: the read before the put failed | yes       |
//! | an unknown text           | `Other`           | no, since nothing is known          | no        |

use super::known_texts::{Detail, KnownText, kind_of_number};
use super::{ServerError, ServerErrorKind, Service};

/// How the error of a put with a condition begins if the read that checks the condition has failed, as in
/// `{format,{r_val_unsatisfied,2,1}}`. `OpenRiak` 3.4 sends this with `conditional_put_mode = prefer_token`.
const CONDITION_CHECK_PREFIX: &[u8] = b"{format,";

impl ServerError {
    /// Returns the kind of the error. For an operation of Riak TS, the error number determines the kind if the number
    /// is known. Otherwise the text determines the kind.
    ///
    /// The kind describes errors of Riak. Another service may use the same texts for other errors.
    #[must_use]
    pub fn kind(&self) -> ServerErrorKind {
        // A server that quotes the error of a call of its own passes on that call's number, which may mean anything.
        let has_ts_number = self.service == Service::RiakTs && self.detail() != Some(Detail::OfAnotherCall);
        if has_ts_number && let Some(kind) = kind_of_number(self.number) {
            return kind;
        }
        KnownText::find(self.reason()).map_or(ServerErrorKind::Other, |known| known.kind)
    }

    /// Returns the kind that the client acts on.
    ///
    /// It differs from [`kind`](Self::kind) only for a service that is not Riak's, where a text such as "modified" may
    /// mean anything. The result is then `Other`, except for the few texts that mean the same for every service.
    pub(crate) fn trusted_kind(&self) -> ServerErrorKind {
        let is_trusted = self.service != Service::Other
            || matches!(self.detail(), Some(Detail::SentByAnyService | Detail::CrashedOnStart));
        if is_trusted { self.kind() } else { ServerErrorKind::Other }
    }

    /// Reports whether the server has certainly changed nothing, even if the request is a write.
    ///
    /// [`ServerErrorKind::is_refusal`] is the general rule. This method adds the exceptions that the kind does not
    /// show.
    pub(crate) fn is_certain_refusal(&self) -> bool {
        if self.flags().nothing_applied {
            return true;
        }
        // The remaining exceptions are about how Riak works.
        if self.service == Service::Other {
            return self.trusted_kind().is_refusal();
        }
        // The failed check may be the second one for this put. A node that has forwarded the put, and has no
        // acknowledgement after 3 seconds, checks the condition again while the other node may still write.
        if self.text.trim_ascii().starts_with(CONDITION_CHECK_PREFIX) {
            return false;
        }
        // Riak has found too few replicas to begin, or has failed in the read with which some writes begin: a put with
        // a condition, or a delete without a vector clock. Only a request that is applied first has changed data by
        // then.
        if self.kind() == ServerErrorKind::Unavailable || self.detail() == Some(Detail::ReadFailed) {
            return !self.is_applied_before_response();
        }
        self.kind().is_refusal()
    }

    /// Reports whether any client could take this text and number for a refusal, whatever its operation is. A server
    /// asks this before it passes on an error from elsewhere.
    #[cfg(feature = "server")]
    pub(crate) fn reads_as_refusal(text: &crate::Blob, number: u32) -> bool {
        // `Service::Other` need not be tried, because its clients trust only some of the texts that Riak's clients do.
        [Service::Riak, Service::RiakTs].into_iter().any(|service| {
            let error = Self { service, ..Self::new(text.clone(), number) };
            // A program may also ask the kind alone.
            error.is_certain_refusal() || error.kind().is_refusal()
        })
    }

    /// Reports whether the same request may succeed later or at another node, according to the flags or the kind.
    pub(crate) fn is_transient(&self) -> bool {
        self.flags().retryable || self.trusted_kind().is_retryable()
    }

    /// Reports whether the server refuses this request, and all further requests of the connection, because it shuts
    /// down.
    pub(crate) fn is_shutting_down(&self) -> bool {
        self.flags().shutting_down && self.flags().nothing_applied
    }

    /// Reports whether the server has changed nothing because it is starting or shutting down.
    pub(crate) fn is_restarting(&self) -> bool {
        // A Riak node that has just started knows no replica that is up.
        let is_starting = || self.service != Service::Other && self.detail() == Some(Detail::NoReplica);
        self.is_shutting_down() || (is_starting() && self.is_certain_refusal())
    }

    /// Reports whether the server has crashed on the request. It then closes the connection, and the text of the error
    /// may quote the request.
    pub(crate) fn is_crash(&self) -> bool {
        // These crashes have the kind of their cause, such as `PermissionDenied`.
        matches!(self.detail(), Some(Detail::CrashedOnRefusal | Detail::CrashedOnClock | Detail::CrashedOnStart))
            || self.trusted_kind() == ServerErrorKind::Crashed
    }

    /// Returns what the text says besides its kind, if the text is known.
    pub(super) fn detail(&self) -> Option<Detail> {
        KnownText::find(self.reason())?.detail
    }

    /// Returns the part of the text that is looked up. That is `timeout` for each of `timeout`, `"timeout"`,
    /// `{error,timeout}` and `{format,timeout}`.
    pub(super) fn reason(&self) -> &[u8] {
        // Bytes are compared without decoding, since all known texts are ASCII.
        let text = self.text.trim_ascii();
        let text = text.strip_prefix(b"\"").and_then(|text| text.strip_suffix(b"\"")).unwrap_or(text);
        // Streams of index results and objects send the whole `{error, Reason}` tuple; other requests send
        // the reason alone.
        let in_tuple = text.strip_prefix(b"{error,").or_else(|| text.strip_prefix(CONDITION_CHECK_PREFIX));
        in_tuple.and_then(|text| text.strip_suffix(b"}")).map_or(text, <[u8]>::trim_ascii)
    }
}
