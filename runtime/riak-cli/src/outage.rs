//! [`Outage`]: repeats the reads of `export`, `import` and `ls` while nodes restart.
//!
//! The client waits for a node only in calls with a deadline. A deadline does not suit a listing, which may take any time
//! while the nodes are up.

use std::sync::Once;
use std::time::Duration;

use riak_client::client::Call;
use riak_client::{CallError, Riak};
use tokio::time::{Instant, sleep};

use crate::failure::print_message;

/// How long a request is repeated, unless the URL has a `timeout`. A node restarts in less time.
const DEFAULT_MAX_WAIT: Duration = Duration::from_secs(60);

/// The pause before a request is repeated.
const PAUSE: Duration = Duration::from_millis(250);

/// After this time, the user is told why the command waits.
const NOTICE_DELAY: Duration = Duration::from_secs(5);

/// Returns how long a command waits for nodes that restart.
pub(crate) fn max_wait(riak: &Riak<impl Call>) -> Duration {
    riak.carrier().timeout().unwrap_or(DEFAULT_MAX_WAIT)
}

/// Makes a read, and repeats it during an [`Outage`].
pub(crate) async fn repeat_read<T, F>(riak: &Riak, read: impl Fn() -> F) -> Result<T, CallError>
where
    F: Future<Output = Result<T, CallError>>,
{
    let mut outage = Outage::new(riak);
    loop {
        match read().await {
            Err(error) => outage.wait_after(error).await?,
            result => return result,
        }
    }
}

/// The consecutive failures of one request.
pub(crate) struct Outage {
    max_wait: Duration,
    first_attempt_at: Instant,
    /// `None` before the first failure.
    began_at: Option<Instant>,
}

impl Outage {
    /// Call this before the first attempt.
    pub(crate) fn new(riak: &Riak) -> Self {
        Self { max_wait: max_wait(riak), first_attempt_at: Instant::now(), began_at: None }
    }

    /// Waits until the request that has failed with `error` should be repeated.
    ///
    /// # Errors
    ///
    /// Returns `error` if it is permanent, or if the outage has lasted for [`max_wait`].
    pub(crate) async fn wait_after(&mut self, error: CallError) -> Result<(), CallError> {
        static NOTICE: Once = Once::new();
        // An attempt that has timed out has already waited for the nodes.
        let began_at = if error.is_timeout() { self.first_attempt_at } else { Instant::now() };
        let duration = self.began_at.get_or_insert(began_at).elapsed();
        if !error.is_transient() || duration >= self.max_wait {
            return Err(error);
        }
        if duration >= NOTICE_DELAY {
            let seconds = self.max_wait.as_secs();
            NOTICE.call_once(|| print_message(&format!("riak-cli: trying again for up to {seconds} seconds: {error}")));
        }
        sleep(PAUSE).await;
        Ok(())
    }
}
