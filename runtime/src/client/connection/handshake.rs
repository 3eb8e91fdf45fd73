//! [`handshake`]: a request and its response while a connection is set up; [`SetupStep`]: the step of the setup that is
//! in progress, for the error of a timeout.
//!
//! Invariant: no byte past the response is read: see [`frame_io::read_single`].

use std::future::Future;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite};

use crate::client::clock::now;
use crate::client::error::{ConnectionError, ServerError};
use crate::client::outgoing::Outgoing;
use crate::{Coded, Frame, FrameReader, Request, WriteBuffer, frame_io};

/// Maximum length of a response. The longest known response, a stack trace, has a few kilobytes.
const MAX_RESPONSE_LEN: usize = 64 * 1024;

/// Sends a request on a stream that is not a [`Connection`] yet, and reads its response.
///
/// Used for exchanges before the first call, such as authentication. No byte past the response is read. There is no
/// timeout, and responses of more than 64 KiB are refused.
///
/// [`Connection`]: crate::client::Connection
///
/// # Errors
///
/// [`ConnectionError::Refused`] if the server responds with an error; another [`ConnectionError`] if the
/// stream fails or the response is invalid.
pub async fn handshake<IO, R>(io: &mut IO, request: &R) -> Result<Frame, ConnectionError>
where
    IO: AsyncRead + AsyncWrite + Unpin,
    R: Request,
{
    let operation = R::OPERATION;
    let mut out = WriteBuffer::new();
    Outgoing::unary(request).encode(&mut out, now()).map_err(ConnectionError::Frame)?;
    let sent = frame_io::send(&mut out, io).await.map_err(ConnectionError::from);
    // Reads even if sending failed: the server may have sent the reason before it closed.
    let mut reader = FrameReader::new(MAX_RESPONSE_LEN);
    let response = match frame_io::read_single(&mut reader, io).await {
        Ok(response) => response.map_err(ConnectionError::Frame)?,
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
            let within_frame = reader.is_within_frame();
            return Err(sent.err().unwrap_or(ConnectionError::Closed { within_frame }));
        }
        Err(error) => return Err(error.into()),
    };
    match operation.error {
        Some(error) if error.code == response.code => {
            Err(match ServerError::read(operation, error, operation.error_flags, &response) {
                Ok(error) => ConnectionError::Refused(error),
                Err(error) => ConnectionError::Malformed(error),
            })
        }
        _ if response.code == operation.response => sent.map(|()| response),
        _ => Err(ConnectionError::UnexpectedCode {
            code: response.code,
            expected: <R::Response as Coded>::CODE,
            operation: operation.name,
        }),
    }
}

/// The step of a connection's setup that is in progress, such as authentication. `None` until the byte stream is open.
#[derive(Debug, Default)]
pub(crate) struct SetupStep(Mutex<Option<&'static str>>);

tokio::task_local! {
    /// Where the current task records the steps of its connection's setup.
    static CURRENT_STEP: Arc<SetupStep>;
}

impl SetupStep {
    /// The step after all handshakes, in which a pool tests whether the node responds.
    pub(crate) const PING: &'static str = "a ping";

    /// Runs `connecting`, and records its steps in `step`.
    pub(crate) fn track<F: Future>(step: &Arc<Self>, connecting: F) -> impl Future<Output = F::Output> {
        step.set(None);
        CURRENT_STEP.scope(Arc::clone(step), connecting)
    }

    /// Records the step that the current task begins.
    #[cfg(feature = "tls-no-provider")]
    pub(crate) fn begin(name: &'static str) {
        // Fails outside of `track`, where no steps are recorded. The error is ignored.
        let _ = CURRENT_STEP.try_with(|step| step.set(Some(name)));
    }

    /// Records the step that is in progress.
    pub(crate) fn set(&self, name: Option<&'static str>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = name;
    }

    /// Reports whether the byte stream is open, and a handshake is in progress.
    pub(crate) fn is_handshake(&self) -> bool {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).is_some_and(|step| step != Self::PING)
    }

    /// Returns the error of a setup that timed out; `None` if the byte stream was not open yet.
    pub(crate) fn timeout(&self, after: Duration) -> Option<ConnectionError> {
        let step = *self.0.lock().unwrap_or_else(PoisonError::into_inner);
        step.map(|step| ConnectionError::SetupTimeout { after, step })
    }
}

#[cfg(all(test, not(feature = "loom")))]
mod tests {
    use std::assert_matches;

    use riak_derive::RiakMessage;
    use tokio::io::AsyncWriteExt;

    use super::*;

    #[derive(Debug, Default, RiakMessage)]
    #[riak(crate = "crate", code = 1, response = Ping)]
    struct Ping;

    #[tokio::test]
    async fn a_malformed_refusal_is_reported_as_malformed() {
        let (mut client, mut server) = tokio::io::duplex(100);
        // The length prefix of the text announces 9 bytes, but none follow.
        server.write_all(&[0, 0, 0, 3, 0, 0x0a, 9]).await.unwrap();
        let refused = handshake(&mut client, &Ping).await.unwrap_err();
        assert_matches!(refused, ConnectionError::Malformed(_));
        assert!(refused.to_string().starts_with("a response during the connection's setup is malformed: "));
    }
}
