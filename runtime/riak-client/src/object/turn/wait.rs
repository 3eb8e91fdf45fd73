//! How an operation waits for its [`Turn`], and when it gives up.
//!
//! | the operation | gives up |
//! |--|--|
//! | has a timeout | after half of the time that is left |
//! | has none | when one write or one function has blocked the key for [`MAX_STALL`], or after [`MAX_WAIT`] |
//! | is polled by a function that changes the same key | at once |
//! | has lost several turns, because it is polled rarely | at once |
//! | is a member of a group, and so waits for its own write | at its deadline, or after [`MAX_WAIT`] |

use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use riak_runtime::client::{Call, CallError, Excerpt, NotSent};
use tokio::time::{Instant, sleep_until};

use super::Turn;
use super::queue::{Obstacle, Stall, WaitStatus, Waiting};

/// How long an operation without a timeout waits while other operations make progress.
pub(super) const MAX_WAIT: Duration = Duration::from_secs(300);

/// How long an operation without a timeout waits for a single write or function. Riak forwards a write a second time
/// after three seconds.
const MAX_STALL: Duration = Duration::from_secs(5);

/// How long the runtime of a write in flight may idle. The write would neither be answered nor time out, so its connection is
/// then closed. The limit is long, because a runtime that is only busy looks the same. It is shorter than [`MAX_STALL`], so
/// that the waiters get their turns.
const MAX_IDLE_TIME: Duration = Duration::from_secs(4);

/// The advice for a function that waits for its own key.
pub(crate) const OWN_KEY: &str = "a function that changes a key must not wait for another write of that key: make that \
                                  write after the update or edit has returned";

/// The cause and the advice for an operation that has lost too many turns.
pub(super) const RARELY_POLLED: &str = "the future of this call was repeatedly not polled for seconds, so other changes of \
    the same key went first: spawn it as a task, and do not block the threads of its runtime";

/// How a wait has ended.
pub(super) enum WaitEnd {
    Turn,
    GroupEnded,
    WithinHolder,
    OvertakenTooOften,
    Stalled(Stall),
    TimedOut { after: Duration },
}

impl<C: Call> Turn<'_, C> {
    /// Waits for the turn, unless the operation has it.
    ///
    /// # Errors
    ///
    /// Fails as not applied if the operation gives up.
    pub(crate) async fn wait(&mut self) -> Result<(), CallError> {
        if self.try_run() {
            return Ok(());
        }
        // Under overload, a longer wait would give each operation the turn just before its deadline. Its put would then
        // time out, and arrive during the next operation.
        let max_wait = self.limit.time_left().map_or(MAX_WAIT, |left| left / 2);
        // Boxed, to keep the future of the common case small.
        let end = Box::pin(self.wait_at_most(max_wait)).await;
        let Some((cause, reason)) = failure(&end) else { return Ok(()) };
        Err(CallError::from(cause)
            .of_operation(format!("{} was not changed, because {reason}", Excerpt(self.location))))
    }

    /// Takes the turn if that needs no wait, and reports whether the operation has it.
    #[inline]
    pub(super) fn try_run(&mut self) -> bool {
        if !self.has_turn() {
            self.number = self.queue.update(|queue| queue.try_run(&self.operation));
        }
        self.has_turn()
    }

    pub(super) async fn wait_at_most(&mut self, max_wait: Duration) -> WaitEnd {
        let deadline = Instant::now() + max_wait;
        let mut timer = pin!(sleep_until(deadline));
        poll_fn(|cx| {
            let now = Instant::now();
            let Waiting { next_poll_at, stall, driver_to_probe } =
                match self.queue.update(|queue| queue.poll_waiter(&self.operation, cx.waker(), now)) {
                    // A task that runs late can get the turn after the deadline.
                    WaitStatus::Turn(_) if now > deadline => return Poll::Ready(WaitEnd::TimedOut { after: max_wait }),
                    WaitStatus::Turn(turn) => {
                        self.number = Some(turn);
                        return Poll::Ready(WaitEnd::Turn);
                    }
                    WaitStatus::GroupEnded => return Poll::Ready(WaitEnd::GroupEnded),
                    WaitStatus::WithinHolder => return Poll::Ready(WaitEnd::WithinHolder),
                    WaitStatus::OvertakenTooOften => return Poll::Ready(WaitEnd::OvertakenTooOften),
                    WaitStatus::Waiting(waiting) => waiting,
                };
            if let Some(driver) = driver_to_probe {
                driver.close_if_idle_for(MAX_IDLE_TIME);
            }
            if let Some(end) = self.reason_to_give_up(stall, max_wait, now >= deadline) {
                return Poll::Ready(end);
            }
            timer.as_mut().reset(next_poll_at.min(deadline));
            if timer.as_mut().poll(cx).is_ready() {
                cx.waker().wake_by_ref();
            }
            Poll::Pending
        })
        .await
    }

    fn reason_to_give_up(&self, stall: Option<Stall>, max_wait: Duration, is_late: bool) -> Option<WaitEnd> {
        let has_timeout = self.limit.deadline().is_some();
        // The write that a member waits for is its own.
        match stall.filter(|_| !self.operation.is_member()) {
            Some(stall) if !has_timeout && stall.duration >= MAX_STALL => Some(WaitEnd::Stalled(stall)),
            // The operation gives up in any case. Its error blames the stall if that has taken most of the wait.
            Some(stall) if is_late && stall.duration >= max_wait / 2 => Some(WaitEnd::Stalled(stall)),
            _ => is_late.then_some(WaitEnd::TimedOut { after: max_wait }),
        }
    }
}

/// Returns the cause and the reason of the error with which an operation gives up.
fn failure(end: &WaitEnd) -> Option<(NotSent, String)> {
    Some(match end {
        WaitEnd::Turn | WaitEnd::GroupEnded => return None,
        WaitEnd::WithinHolder => (NotSent::Refused { reason: OWN_KEY }, OWN_KEY.to_owned()),
        WaitEnd::OvertakenTooOften => (NotSent::Deadline, RARELY_POLLED.to_owned()),
        WaitEnd::Stalled(Stall { obstacle: Obstacle::Function, duration }) => (
            NotSent::Deadline,
            format!(
                "the function of this client's earlier change of the same key has run for {duration:.0?}, and {OWN_KEY}"
            ),
        ),
        WaitEnd::Stalled(Stall { obstacle: Obstacle::Write, duration }) => (
            NotSent::Deadline,
            format!(
                "this client's earlier write of the same key has had no response for {duration:.0?}, as when a node is \
                 frozen, or the future or the runtime of that write does not run: try again later"
            ),
        ),
        WaitEnd::TimedOut { after } => (
            NotSent::Deadline,
            format!(
                "the time ran out after {after:.0?} of waiting for this client's earlier changes of the same key: make \
                 fewer at once, or allow more time"
            ),
        ),
    })
}
