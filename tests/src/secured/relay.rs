//! [`relay`]: passes frames between an authenticated user and a node, except for requests that the user has no
//! permission for.
//!
//! The node has no users. A request that the user has no permission for is replaced by one that the node refuses, and
//! the node's error is replaced as well. Invariant: responses keep the order of their requests, also after streams.

use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, Mutex, PoisonError};

use riak_client::riak::{RpbAuthReq, RpbErrorResp};
use riak_runtime::{Blob, Coded, Frame};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt, split};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio_rustls::server::TlsStream;

use super::permission::Grants;
use super::{error, read, write};
use crate::socket::Halves;

/// The maximum frame size. Riak refuses objects of more than 50 MB.
const MAX_FRAME_LEN: u32 = 128 * 1024 * 1024;

/// The node's response to a request to authenticate. No other request gets this response.
const UNKNOWN_CODE_ERROR: &str = "Unknown message code: 253";

/// An entry for each request to authenticate that the node has not yet responded to: the error text of the request that
/// it replaces, or `None` if the user sent it.
type Refusals = Mutex<VecDeque<Option<String>>>;

/// Forwards frames until both sides have closed the connection.
pub(super) async fn relay(client: TlsStream<TcpStream>, node: Halves, user: String, grants: Grants) -> io::Result<()> {
    let refusals = Arc::new(Refusals::default());
    let (mut from_client, to_client) = split(client);
    let Halves { read: mut from_node, write: to_node } = node;
    let mut directions = JoinSet::new();
    let requests = Arc::clone(&refusals);
    directions.spawn(async move {
        forward(&mut from_client, to_node, |request| {
            let refusal = grants.refusal(&user, &request);
            if refusal.is_none() && request.code != RpbAuthReq::CODE {
                return request;
            }
            requests.lock().unwrap_or_else(PoisonError::into_inner).push_back(refusal);
            Frame { code: RpbAuthReq::CODE, body: Blob::default() }
        })
        .await
    });
    directions.spawn(async move {
        forward(&mut from_node, to_client, |response| {
            let is_unserved = response.code == RpbErrorResp::CODE
                && response.decode::<RpbErrorResp>().is_ok_and(|error| error.errmsg == UNKNOWN_CODE_ERROR);
            if !is_unserved {
                return response;
            }
            match refusals.lock().unwrap_or_else(PoisonError::into_inner).pop_front().flatten() {
                Some(text) => error(text),
                None => response,
            }
        })
        .await
    });
    while let Some(ended) = directions.join_next().await {
        ended.map_err(io::Error::other)??;
    }
    Ok(())
}

/// Forwards frames in one direction, changed by `change`, until the sender closes the connection.
async fn forward(
    from: &mut (impl AsyncRead + Unpin),
    mut to: impl AsyncWrite + Unpin,
    mut change: impl FnMut(Frame) -> Frame,
) -> io::Result<()> {
    loop {
        let frame = match read(from, MAX_FRAME_LEN).await {
            Ok(frame) => change(frame),
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => return to.shutdown().await,
            Err(error) => return Err(error),
        };
        write(&mut to, &frame).await?;
    }
}
