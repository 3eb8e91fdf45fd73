//! [`handshake`]: responds to a request that sets up the connection, such as a login.
//!
//! Invariant: no byte past a request is read: see [`frame_io::read_single`].

use std::io;

use tokio::io::{AsyncRead, AsyncWrite};

use super::failure::{ErrorReply, Failure};
use super::handler::Handler;
use crate::shutdown::shut_down;
use crate::{Coded, FrameReader, Owned, Request, WriteBuffer, frame_io};

/// Maximum length of a request. Enough for credentials; small, because the client is not authenticated yet.
const MAX_REQUEST_LEN: usize = 64 * 1024;

/// Maximum number of attempts, as in Riak.
const MAX_ATTEMPTS: u32 = 3;

/// Responds to requests of one type on a connection that is not served yet, and returns the first request that
/// succeeds. After three requests of this type have failed, the connection is shut down. Any other request gets the error
/// `refusal`, and does not count as a failure.
///
/// Used for a change to TLS, and for authentication: see [`Server::serve_opened`](super::Server::serve_opened). Clients
/// send such a request with `client::handshake`, or by a `tls::SecuredConnector`. There is no timeout, and requests of
/// more than 64 KiB are an error.
///
/// # Errors
///
/// If the connection fails or ends, or after the third failure.
pub async fn handshake<R, IO>(io: &mut IO, refusal: &str, handler: impl Handler<R>) -> io::Result<R>
where
    R: Request + Owned,
    IO: AsyncRead + AsyncWrite + Unpin,
{
    let mut attempts = 0;
    loop {
        let request = frame_io::read_single(&mut FrameReader::new(MAX_REQUEST_LEN), io).await?;
        let request = request.map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?;
        let is_awaited = request.code == <R as Coded>::CODE;
        let response = if is_awaited {
            match request.decode() {
                Ok(decoded) => handler.handle(decoded).await,
                Err(error) => Err(error.into()),
            }
        } else {
            Err(ErrorReply::new(refusal).into())
        };
        let mut out = WriteBuffer::new();
        let must_close = match response {
            Ok(response) => {
                out.push(<R::Response as Coded>::CODE, &response).map_err(io::Error::other)?;
                frame_io::send(&mut out, io).await?;
                return request.decode().map_err(io::Error::other);
            }
            Err(Failure::Error(error)) => {
                attempts += u32::from(is_awaited);
                let is_reported = R::OPERATION
                    .error_frame()
                    .is_some_and(|frame| error.push(frame, R::OPERATION.error_flags, &mut out).is_ok());
                error.close || attempts == MAX_ATTEMPTS || !is_reported
            }
            Err(Failure::Hangup) => true,
        };
        frame_io::send(&mut out, io).await?;
        if must_close {
            shut_down(io).await;
            return Err(io::Error::new(io::ErrorKind::PermissionDenied, refusal));
        }
    }
}
