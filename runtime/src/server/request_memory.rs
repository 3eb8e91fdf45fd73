//! Limits the memory that all requests in progress take together.
//!
//! Invariant: each request that takes more than [`MAX_BYTES_WITHOUT_SHARE`] has a [`Share`]. The shares of all frames
//! together are at most [`DecodeLimits::memory`], and so are the shares of all decoded messages.

use std::sync::atomic::{AtomicUsize, Ordering};

use super::failure::{ErrorReply, Failure};
use crate::{DecodeErrorKind, DecodeLimits, Frame, Owned};

/// The memory in bytes that a request may take without a share. Most requests take less.
const MAX_BYTES_WITHOUT_SHARE: usize = 1 << 20;

/// The factor by which a share grows if the decoded request does not fit, which is known only after decoding. The
/// request is then decoded again, so that decoding takes at most a third longer in total.
const SHARE_GROWTH_FACTOR: usize = 4;

/// The sum of the shares of decoded messages.
static DECODED_BYTES: AtomicUsize = AtomicUsize::new(0);

/// The sum of the shares of frames.
static RECEIVED_BYTES: AtomicUsize = AtomicUsize::new(0);

/// A part of the shared memory, reserved until it is dropped.
#[derive(Debug)]
pub(super) struct Share {
    sum: &'static AtomicUsize,
    bytes: usize,
}

impl Share {
    /// Reserves `bytes` of the shared memory. Returns `None` if other requests have reserved too much.
    fn take(sum: &'static AtomicUsize, bytes: usize, total: usize) -> Option<Self> {
        // Relaxed, because the counter guards no other memory.
        sum.try_update(Ordering::Relaxed, Ordering::Relaxed, |shared| {
            shared.checked_add(bytes).filter(|&sum| sum <= total)
        })
        .ok()
        .map(|_| Self { sum, bytes })
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.sum.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

/// Decodes a request within `limits`. A large request comes with its share, which must not be dropped before the
/// request.
///
/// # Errors
///
/// If the request is malformed or exceeds the limits, which closes the connection, or if other requests have reserved
/// the memory.
pub(super) fn decode<R: Owned>(request: &Frame, limits: &DecodeLimits) -> Result<(R, Option<Share>), Failure> {
    let total = limits.memory_limit();
    let (mut share_size, mut share) = (MAX_BYTES_WITHOUT_SHARE.min(total), None);
    loop {
        match request.decode_within(&limits.memory(share_size)) {
            Err(error) if *error.kind() == DecodeErrorKind::TooManyElements && share_size < total => {}
            decoded => return Ok((decoded?, share)),
        }
        share_size = share_size.saturating_mul(SHARE_GROWTH_FACTOR).min(total);
        // Released first, so that the smaller share does not count against the larger one.
        drop(share.take());
        share = Some(Share::take(&DECODED_BYTES, share_size, total).ok_or_else(overload_error)?);
    }
}

/// Returns the error that Riak sends when it is overloaded, so that clients retry.
pub(super) fn overload_error() -> ErrorReply {
    ErrorReply::new("overload").nothing_applied().retryable()
}

/// Grows `share` for a frame that takes `bytes` in memory. Returns false if other frames have reserved too much.
pub(super) fn grow_share(share: &mut Option<Share>, bytes: usize, limits: &DecodeLimits) -> bool {
    if bytes <= share.as_ref().map_or(MAX_BYTES_WITHOUT_SHARE, |share| share.bytes) {
        return true;
    }
    // Released first, so that the smaller share does not count against the larger one.
    drop(share.take());
    let total = limits.memory_limit();
    // A single frame may exceed the limit, which is meant for decoded messages.
    *share = Share::take(&RECEIVED_BYTES, bytes.min(total), total);
    share.is_some()
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use riak_derive::RiakMessage;
    use tokio::io::AsyncWriteExt;

    use super::*;
    use crate::message::Message;
    use crate::operation::ErrorFrame;
    use crate::server::{Outbox, ServerConfig, Service, serve_connection};

    /// Prevents tests from running at the same time, because they check the sum of all shares.
    static TEST_LOCK: Mutex<()> = Mutex::new(());

    /// A message that copies its bytes from the frame.
    #[derive(Debug, Default, RiakMessage)]
    #[riak(crate = "crate", code = 1, response = Copy)]
    struct Copy(#[riak(tag = 1)] Vec<u8>);

    fn request(len: usize) -> Frame {
        Frame { code: 1, body: Copy(vec![0; len]).encode_to_vec().into() }
    }

    #[test]
    fn requests_share_the_memory_of_one_message() {
        const MIB: usize = 1 << 20;
        let _lock = TEST_LOCK.lock().unwrap();
        let limits = DecodeLimits::new().memory(16 * MIB);
        let decode = |len| super::decode::<Copy>(&request(len), &limits);
        let mut held: Vec<_> = (0..4).map(|_| decode(3 * MIB).unwrap()).collect();
        assert_eq!(decode(3 * MIB).unwrap_err().to_string(), "overload");
        // A small request needs no share.
        assert!(decode(1_000).unwrap().1.is_none());
        held.pop();
        assert_eq!(decode(3 * MIB).unwrap().0.0.len(), 3 * MIB);
        drop(held);
        assert!(decode(20 * MIB).unwrap_err().to_string().contains("DecodeLimits::memory"));
        assert!(decode(15 * MIB).is_ok());
        assert_eq!(DECODED_BYTES.load(Ordering::Relaxed), 0);
    }

    /// A service that inspects requests decodes them before the next service does.
    #[test]
    fn a_request_may_be_decoded_again() {
        const MIB: usize = 1 << 20;
        let _lock = TEST_LOCK.lock().unwrap();
        let limits = DecodeLimits::new().memory(16 * MIB);
        let outbox = Outbox::new(&ServerConfig::new().decode_limits(limits));
        for _ in 0..2 {
            assert_eq!(outbox.decode::<Copy>(&request(10 * MIB)).unwrap().0.len(), 10 * MIB);
        }
        drop(outbox);
        assert_eq!(DECODED_BYTES.load(Ordering::Relaxed), 0);
    }

    /// Reserves a share, and fails with an error that closes the connection.
    struct FailingService;

    impl Service for FailingService {
        fn serves(&self, _: u8) -> bool {
            true
        }

        fn error_frame(&self, _: Option<u8>) -> Option<ErrorFrame> {
            Some(ErrorFrame::RIAK)
        }

        async fn call(&self, _: Frame, outbox: &mut Outbox) -> Result<(), Failure> {
            outbox.lock().memory = Share::take(&DECODED_BYTES, MAX_BYTES_WITHOUT_SHARE, usize::MAX);
            Err(ErrorReply::new(vec![b'x'; 1000]).and_close().into())
        }
    }

    #[test]
    fn a_client_that_does_not_read_its_error_holds_no_request_memory() {
        let _lock = TEST_LOCK.lock().unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        runtime.unwrap().block_on(async {
            let (mut client, server) = tokio::io::duplex(100);
            client.write_all(&[0, 0, 0, 1, 7]).await.unwrap();
            let config = ServerConfig::new();
            let mut serving = std::pin::pin!(serve_connection(server, &FailingService, &config));
            let waiting = tokio::time::timeout(std::time::Duration::from_secs(60), serving.as_mut());
            assert!(waiting.await.is_err(), "the connection has ended");
            assert_eq!(DECODED_BYTES.load(Ordering::Relaxed), 0);
        });
    }
}
