//! [`ConnectionError`]: why a connection was closed.
//!
//! Invariant: every call in flight on the connection gets the same error.

use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use super::ServerError;
use crate::{DecodeError, FrameError};

/// Why a connection was closed, or could not be made.
///
/// Every call in flight gets a copy, as [`CallError::Lost`](crate::client::CallError::Lost) or
/// [`NotSent::Connection`](crate::client::NotSent::Connection).
///
/// `{:?}` prints the same text as `{}`, because `main` and `unwrap` use `{:?}`; `{:#?}` shows the structure.
#[derive(Clone)]
#[non_exhaustive]
pub enum ConnectionError {
    /// The socket failed.
    Io(Arc<io::Error>),
    /// The address could not be resolved: it is not `host:port`, or the host name has no address.
    Unresolved(Arc<io::Error>),
    /// Connecting to every address of the node failed; this is the last address that refused. If none refused, the
    /// error is [`ConnectTimeout`](Self::ConnectTimeout).
    Unreachable(Arc<Unreachable>),
    /// The server closed the connection.
    Closed {
        /// Whether the connection was closed in the middle of a frame.
        within_frame: bool,
    },
    /// The received bytes are not a valid frame.
    Frame(FrameError),
    /// A response has a message code that is not among its operation's responses.
    UnexpectedCode {
        /// The response's message code.
        code: u8,
        /// The message code of the operation's regular response.
        expected: u8,
        /// The operation's name.
        operation: &'static str,
    },
    /// A frame arrived although no request was waiting for a response.
    Unasked {
        /// The frame's message code.
        code: u8,
    },
    /// The server responded to a request with an error before all of it was sent, for example because the request is
    /// too long.
    Interrupted(Box<ServerError>),
    /// The server ended a stream with an error after the first response. It may send more responses of that stream
    /// later, among the responses to other requests, so the connection is closed.
    Broken {
        /// The operation's name.
        operation: &'static str,
    },
    /// A response of a stream is malformed, so that the end of the stream cannot be found.
    StreamEnd(DecodeError),
    /// A stream or long call was dropped or timed out. Such a call has the connection to itself, and closing
    /// the connection is the only way to stop it.
    Abandoned {
        /// The operation's name.
        operation: &'static str,
    },
    /// A request crashed the server's handler, and the server closed the connection. It has not processed the requests
    /// that were sent after that request.
    Crashed {
        /// The name of the operation that crashed.
        operation: &'static str,
    },
    /// More responses than [`max_owed`](crate::client::ConnectionConfig::max_owed) are outstanding for calls that were
    /// dropped or timed out after they had been sent.
    Owed {
        /// The number of these outstanding responses.
        count: usize,
    },
    /// The runtime that drives the connection did not run, while another runtime waited for the end of one of its writes.
    IdleRuntime {
        /// The time limit.
        after: Duration,
    },
    /// Connecting took too long.
    ConnectTimeout {
        /// The time limit.
        after: Duration,
    },
    /// The node accepted the connection, but did not get it ready for calls in time.
    SetupTimeout {
        /// The time limit.
        after: Duration,
        /// The step of the setup that did not complete, such as authentication.
        step: &'static str,
    },
    /// The server refused a request to set up the connection: to change to TLS, or to authenticate.
    Refused(ServerError),
    /// The response to a request to set up the connection is malformed.
    Malformed(DecodeError),
    /// The TLS connection could not be established.
    #[cfg(feature = "tls-no-provider")]
    Tls(Box<crate::tls::TlsError>),
    /// This side stopped the connection: its driver or its last handle was dropped, its pool or cluster was
    /// closed, or the runtime that polled its driver has shut down. Later calls to a closed pool or cluster
    /// fail with [`NotSent::Closed`](crate::client::NotSent::Closed).
    Stopped,
}

/// An address that could not be connected to, and why.
#[derive(Debug)]
#[non_exhaustive]
pub struct Unreachable {
    /// The address.
    pub address: SocketAddr,
    /// Why connecting failed.
    pub error: io::Error,
}

impl fmt::Display for Unreachable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { address, error } = self;
        let advice =
            if lacks_descriptors(error) { DESCRIPTOR_ADVICE } else { "check that the node is up and listens there" };
        write!(f, "cannot connect to {address}: {error}: {advice}")
    }
}

/// The advice if connecting fails for lack of file descriptors.
const DESCRIPTOR_ADVICE: &str =
    "this program has as many files and connections open as it may: allow more, such as with ulimit -n";

/// Reports whether this process or its system has no file descriptor left.
fn lacks_descriptors(error: &io::Error) -> bool {
    // EMFILE and ENFILE, which have no `io::ErrorKind`.
    cfg!(unix) && matches!(error.raw_os_error(), Some(23 | 24))
}

/// Returns the name of the protocol whose first four bytes were read as the length of a frame; `None` if no other
/// protocol is recognized.
pub(crate) fn other_protocol(length: usize) -> Option<&'static str> {
    Some(match &u32::try_from(length).ok()?.to_be_bytes() {
        b"HTTP" => "HTTP",
        b"SSH-" => "SSH",
        b"-ERR" | b"-DEN" | b"-NOA" => "Redis's protocol",
        // A TLS alert. Riak's connections begin in plain text and switch to TLS on request.
        [21, 3, ..] => "TLS from the first byte",
        text if text.iter().all(|byte| (b' '..=b'~').contains(byte)) => "another protocol, which is text",
        _ => return None,
    })
}

#[cfg(feature = "tls-no-provider")]
impl From<crate::tls::TlsError> for ConnectionError {
    fn from(error: crate::tls::TlsError) -> Self {
        Self::Tls(Box::new(error))
    }
}

impl From<io::Error> for ConnectionError {
    fn from(error: io::Error) -> Self {
        Self::Io(Arc::new(error))
    }
}

impl ConnectionError {
    /// Reports whether the connection could not be opened because this process has no file descriptor left.
    pub(crate) fn lacks_descriptors(&self) -> bool {
        match self {
            Self::Unresolved(error) => lacks_descriptors(error),
            Self::Unreachable(unreachable) => lacks_descriptors(&unreachable.error),
            _ => false,
        }
    }

    /// Reports whether the connection was refused: the machine is up, but no process listens on the port.
    pub(crate) fn is_connection_refused(&self) -> bool {
        let error = match self {
            Self::Io(error) => &**error,
            Self::Unreachable(unreachable) => &unreachable.error,
            _ => return false,
        };
        error.kind() == io::ErrorKind::ConnectionRefused
    }

    /// Reports whether the server speaks another protocol than Riak's.
    pub(crate) fn is_other_protocol(&self) -> bool {
        matches!(self, Self::Frame(FrameError::TooLong { length, .. }) if other_protocol(*length).is_some())
    }

    /// Reports whether connecting again would fail in the same way until the configuration, such as a certificate,
    /// changes.
    pub(crate) fn is_permanent(&self) -> bool {
        match self {
            Self::Stopped => true,
            Self::Refused(error) => !error.is_transient(),
            #[cfg(feature = "tls-no-provider")]
            Self::Tls(error) => !matches!(**error, crate::tls::TlsError::Io(..)),
            _ => false,
        }
    }

    /// Reports whether the client caused the connection's end: by closing it, or by a request on which the
    /// server crashed.
    pub(crate) fn is_caused_by_client(&self) -> bool {
        matches!(
            self,
            Self::Abandoned { .. }
                | Self::Broken { .. }
                | Self::Crashed { .. }
                | Self::Owed { .. }
                | Self::IdleRuntime { .. }
                | Self::Stopped
        )
    }

    /// Reports whether the server has closed the connection between two frames. That resets the connection if the server
    /// has not read all requests.
    pub(crate) fn is_closed_by_server(&self) -> bool {
        use io::ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset};
        match self {
            Self::Closed { within_frame } => !within_frame,
            Self::Io(error) => matches!(error.kind(), ConnectionReset | ConnectionAborted | BrokenPipe),
            _ => false,
        }
    }
}

impl fmt::Display for ConnectionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Io(error) => write!(f, "the socket failed: {error}"),
            Self::Unresolved(error) if lacks_descriptors(error) => {
                write!(f, "the address cannot be resolved: {error}: {DESCRIPTOR_ADVICE}")
            }
            Self::Unresolved(error) => write!(
                f,
                "the address cannot be resolved: {error}: check that it is host:port, such as 127.0.0.1:8087, and that \
                 the host exists"
            ),
            Self::Unreachable(unreachable) => unreachable.fmt(f),
            Self::Closed { within_frame: true } => {
                f.write_str("the server closed the connection in the middle of a frame")
            }
            Self::Closed { within_frame: false } => f.write_str("the server closed the connection"),
            Self::Frame(FrameError::TooLong { length, .. }) if self.is_other_protocol() => {
                let other = other_protocol(*length).unwrap_or_default();
                let advice = if other.starts_with("TLS") {
                    "use TLS, as with Cluster::lazy_tls, or connect to the port of this protocol"
                } else {
                    "connect to the port of this protocol"
                };
                write!(
                    f,
                    "the server speaks {other}: {advice}, which in Riak is the port of protocol buffers, usually 8087"
                )
            }
            Self::Frame(error) => write!(f, "the server sent bytes that are not a frame: {error}"),
            Self::UnexpectedCode { code, expected, operation } => write!(
                f,
                "the response to {operation} has message code {code} where {expected} was expected: check that the \
                 server speaks this protocol"
            ),
            // The default error message has this code, and a server sends it before it closes an idle connection.
            Self::Unasked { code: 0 } => f.write_str(
                "the server sent a frame with message code 0 that no request asked for, so it has probably closed the \
                 connection, as after an idle timeout: connect again, or use a Cluster",
            ),
            Self::Unasked { code } => write!(
                f,
                "the server sent a frame with message code {code} that no request asked for: check that it speaks \
                 this protocol"
            ),
            Self::Interrupted(error) => {
                write!(f, "the server interrupted a request before all of it was sent: {error}")
            }
            Self::Broken { operation } => {
                write!(f, "{operation} failed in the middle of its responses, which closes its connection")
            }
            Self::StreamEnd(error) => {
                write!(f, "the end of a stream cannot be found, because a response is malformed: {error}")
            }
            Self::Malformed(error) => {
                write!(f, "a response during the connection's setup is malformed: {error}")
            }
            Self::Abandoned { operation } => write!(
                f,
                "the call of {operation} was dropped or timed out, which closes the connection that it had to \
                 itself"
            ),
            Self::Crashed { operation } => write!(
                f,
                "the server could not process {operation}, and closed the connection: the server's log says why"
            ),
            Self::Owed { count } => write!(
                f,
                "{count} calls were dropped or timed out after they had been sent, and their responses are \
                 outstanding: give up fewer calls, or raise max_owed"
            ),
            Self::IdleRuntime { after } => write!(
                f,
                "the connection was closed, because its runtime did not run for {after:?} while another runtime waited \
                 for a write: keep a runtime running until its calls have ended, and do not block its threads"
            ),
            Self::ConnectTimeout { after } => {
                write!(f, "connecting took longer than {after:?}: check that the node is up and can be reached")
            }
            // TLS is established by then, so the port is right.
            Self::SetupTimeout { after, step: step @ "authentication" } => write!(
                f,
                "the node accepted the connection, but did not complete {step} within {after:?}: check the user's \
                 password, because Riak takes 5 seconds to refuse a wrong one, and the node's log and load"
            ),
            Self::SetupTimeout { after, step } => write!(
                f,
                "the node accepted the connection, but did not complete {step} within {after:?}: check its log and its \
                 load, and that the port is right, which in Riak is the port of protocol buffers, usually 8087"
            ),
            Self::Refused(error) => write!(f, "the connection could not be set up: {error}"),
            #[cfg(feature = "tls-no-provider")]
            Self::Tls(error) => error.fmt(f),
            Self::Stopped => f.write_str(
                "the connection was stopped on this side: its client was closed or dropped, or its runtime has ended",
            ),
        }
    }
}

/// Implements `Debug`, given the variants that depend on a feature.
macro_rules! impl_debug {
    ($($optional:tt)*) => {
        crate::debug_as_text! {
            ConnectionError: Io(error) Unresolved(error) Unreachable(error) Closed { within_frame } Frame(error)
                UnexpectedCode { code, expected, operation } Unasked { code } Interrupted(error) Broken { operation }
                StreamEnd(error) Abandoned { operation } Crashed { operation } Owed { count } IdleRuntime { after }
                ConnectTimeout { after } SetupTimeout { after, step } Refused(error) Malformed(error) Stopped {}
                $($optional)*
        }
    };
}
#[cfg(feature = "tls-no-provider")]
impl_debug!(Tls(error));
#[cfg(not(feature = "tls-no-provider"))]
impl_debug!();

// `source` returns `None`, because the text of the error includes the text of its cause.
impl std::error::Error for ConnectionError {}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_lack_of_descriptors_is_not_blamed_on_the_node() {
        let error = |number| io::Error::from_raw_os_error(number);
        let unreachable = |number| {
            let address = "10.0.0.1:8087".parse().unwrap();
            ConnectionError::Unreachable(Arc::new(Unreachable { address, error: error(number) }))
        };
        for error in [unreachable(24), unreachable(23), ConnectionError::Unresolved(Arc::new(error(24)))] {
            let text = error.to_string();
            assert!(error.lacks_descriptors() && text.contains("ulimit") && !text.contains("check"), "{text}");
        }
        let refused = unreachable(111);
        assert!(!refused.lacks_descriptors() && refused.to_string().contains("check that the node is up"));
    }

    #[test]
    fn debug_prints_the_advice_and_alternate_debug_the_structure() {
        let address = "127.0.0.1:8087".parse().unwrap();
        let refused = Unreachable { address, error: io::ErrorKind::ConnectionRefused.into() };
        let refused = ConnectionError::Unreachable(Arc::new(refused));
        assert_eq!(
            format!("{refused:?}"),
            "cannot connect to 127.0.0.1:8087: connection refused: check that the node is up and listens there"
        );
        assert!(format!("{refused:#?}").starts_with("Unreachable(\n"));
        assert_eq!(format!("{:#?}", ConnectionError::Stopped), "Stopped");
    }

    /// Riak refuses a password only after 5 seconds. Many calls have given up by then.
    #[test]
    fn a_login_that_takes_too_long_may_have_the_wrong_password() {
        let error = ConnectionError::SetupTimeout { after: Duration::from_secs(1), step: "authentication" };
        assert!(error.to_string().contains("password") && !error.to_string().contains("port"), "{error}");
    }

    /// An HTTP server, for example, sends nothing before it has read a line.
    #[test]
    fn a_port_without_a_response_to_pings_may_be_the_wrong_port() {
        let error = ConnectionError::SetupTimeout { after: Duration::from_secs(10), step: "a ping" };
        assert!(error.to_string().contains("that the port is right"), "{error}");
    }
}
