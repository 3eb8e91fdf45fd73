//! [`run_jobs`]: makes the calls of a bulk or query ahead of the caller, who takes their results.
//!
//! Invariants: each job has one result. The jobs that have begun, and whose results have not been taken, are no more than
//! the concurrency, and no larger together than a quarter of `max_queued_bytes`, as far as the size of their responses can
//! be foreseen. Of these jobs, no more are in flight than the `CallWindow` admits.

use std::collections::{BTreeMap, VecDeque};
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::stream::{self, FuturesUnordered};
use futures_util::{Stream, StreamExt};
use riak_runtime::client::{Call, CallError, NotSent};
use tokio::time::{Instant, sleep};

use crate::call_window::{CallWindow, Load, Phase};

/// The time limit of calls without a shorter timeout: the default of `attempt_timeout` and `wait_timeout`.
const MAX_TIME_LIMIT: Duration = Duration::from_secs(10);

/// How late an error may arrive because the system or the runtime is busy.
const MAX_SCHEDULING_DELAY: Duration = Duration::from_millis(10);

/// The time between two attempts to get into a queue that is full.
const FULL_QUEUE_PAUSE: Duration = Duration::from_millis(10);

/// The calls for one result of a bulk or query.
pub trait Job: Send + Sync {
    /// The result.
    type Output: Send;

    /// Whether the job only reads, so that it may be repeated after any error.
    const IS_READ: bool;

    /// Whether the job may take minutes, so that its time says nothing about the load.
    const IS_LONG: bool = false;

    /// Makes the calls.
    fn run(&self) -> impl Future<Output = Result<Self::Output, CallError>> + Send;

    /// Returns the size of the request in bytes.
    fn request_len(&self) -> usize;

    /// Returns the size of the response in bytes.
    fn response_len(output: &Self::Output) -> usize;
}

/// In which order [`run_jobs`] returns results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResultOrder {
    /// In the order of the jobs.
    OfJobs,
    /// As they arrive.
    OfArrival,
}

/// A job with its position among all jobs, from 0, and its result.
pub type JobResult<J> = (usize, J, Result<<J as Job>::Output, CallError>);

/// Runs up to `concurrency` jobs at a time, whose calls go through `call`. They make progress while the stream is polled.
///
/// A job that has failed because of the other jobs, or because the stream was not polled, is made once more with the
/// minimal load, unless it may have been applied.
pub fn run_jobs<J: Job, S: Stream<Item = J> + Send, C: Call>(
    call: &C,
    jobs: S,
    concurrency: usize,
    order: ResultOrder,
) -> impl Stream<Item = JobResult<J>> + Send + use<J, S, C> {
    let timeout = call.timeout().unwrap_or(Duration::MAX);
    let time_limit = if J::IS_LONG { timeout } else { timeout.min(MAX_TIME_LIMIT) };
    let mut runner = Runner {
        jobs: Box::pin(jobs.enumerate().fuse()),
        start: move |task: Task<J>| task.run(time_limit),
        max_held: Load {
            // Dropping the stream cancels all calls, and a single connection closes if more than `max_owed` are cancelled.
            calls: concurrency.min(call.max_owed().unwrap_or(usize::MAX)),
            // Other calls need room in the queue, too.
            bytes: call.max_queued_bytes() / 4,
        },
        order,
        timeout,
        window: CallWindow::new(time_limit),
        next_job: None,
        to_repeat: VecDeque::new(),
        running: FuturesUnordered::new(),
        finished: BTreeMap::new(),
        in_flight: Load::default(),
        held: Load::default(),
        taken: 0,
    };
    stream::poll_fn(move |cx| runner.poll_next(cx))
}

/// A job that has not begun yet.
struct NextJob<J> {
    index: usize,
    job: J,
    request_len: usize,
}

/// A job that has begun.
struct Task<J> {
    index: usize,
    job: J,
    /// The size of the request and the expected size of the response.
    bytes: usize,
    started_at: Instant,
    phase: Phase,
    /// The load in flight at the start, including this job.
    load: Load,
    is_repeated: bool,
}

type EndedTask<J> = (Task<J>, Result<<J as Job>::Output, CallError>);

impl<J: Job> Task<J> {
    /// Runs the job. If the queue is full although no other job is in flight, a smaller window would not help. The job is
    /// then repeated until the queue has room, for `max_wait` at most.
    async fn run(self, max_wait: Duration) -> EndedTask<J> {
        loop {
            match self.job.run().await {
                Err(error)
                    if self.load.calls == 1
                        && any_attempt(&error, is_queue_full)
                        && may_be_repeated::<J>(&error)
                        && self.started_at.elapsed() < max_wait => {}
                result => return (self, result),
            }
            sleep(FULL_QUEUE_PAUSE).await;
        }
    }
}

/// The state of [`run_jobs`]. A job moves through the fields from `jobs` to `finished`.
struct Runner<J: Job, S, Start, Running> {
    /// Creates the future of a task.
    start: Start,
    max_held: Load,
    order: ResultOrder,
    timeout: Duration,
    window: CallWindow,
    jobs: Pin<Box<stream::Fuse<S>>>,
    next_job: Option<NextJob<J>>,
    running: FuturesUnordered<Running>,
    to_repeat: VecDeque<Task<J>>,
    /// By their index.
    finished: BTreeMap<usize, EndedTask<J>>,
    /// The load of `running`.
    in_flight: Load,
    /// The load of `running`, `to_repeat` and `finished`.
    held: Load,
    /// The number of results that the caller has taken.
    taken: usize,
}

impl<J, S, Start, Running> Runner<J, S, Start, Running>
where
    J: Job,
    S: Stream<Item = (usize, J)>,
    Start: Fn(Task<J>) -> Running,
    Running: Future<Output = EndedTask<J>>,
{
    fn poll_next(&mut self, cx: &mut Context<'_>) -> Poll<Option<JobResult<J>>> {
        loop {
            while let Some(task) = if self.to_repeat.is_empty() { self.admit_new(cx) } else { self.admit_repeated() } {
                self.in_flight = task.load;
                self.running.push((self.start)(task));
            }
            let Poll::Ready(Some((task, result))) = self.running.poll_next_unpin(cx) else { break };
            self.end(task, result);
        }
        let is_next = |index: usize| self.order == ResultOrder::OfArrival || index == self.taken;
        match self.finished.first_entry().filter(|first| is_next(*first.key())) {
            Some(first) => {
                let (task, result) = first.remove();
                self.held = self.held.without_call(task.bytes);
                self.taken += 1;
                Poll::Ready(Some((task.index, task.job, result)))
            }
            None if self.held.calls == 0 && self.jobs.is_done() => Poll::Ready(None),
            None => Poll::Pending,
        }
    }

    /// Begins the next job, if there is one and there is room for it.
    fn admit_new(&mut self, cx: &mut Context<'_>) -> Option<Task<J>> {
        let has_room = |bytes| {
            self.held.with_call(bytes).fits(self.max_held) && self.window.phase.admits(self.in_flight.with_call(bytes))
        };
        if self.next_job.is_none()
            && has_room(0)
            && let Poll::Ready(Some((index, job))) = self.jobs.poll_next_unpin(cx)
        {
            self.next_job = Some(NextJob { index, request_len: job.request_len(), job });
        }
        let bytes = self.next_job.as_ref()?.request_len + self.window.expected_response_len;
        let NextJob { index, job, .. } = self.next_job.take_if(|_| has_room(bytes))?;
        self.held = self.held.with_call(bytes);
        let (phase, load) = (self.window.phase, self.in_flight.with_call(bytes));
        Some(Task { index, job, bytes, started_at: Instant::now(), phase, load, is_repeated: false })
    }

    /// Begins a failed job again, if the load is minimal or is not the cause of failures.
    fn admit_repeated(&mut self) -> Option<Task<J>> {
        let phase = if self.window.phase == Phase::Failing { Phase::Failing } else { Phase::Minimal };
        let load = Some(self.in_flight.with_call(self.to_repeat.front()?.bytes)).filter(|load| phase.admits(*load))?;
        Some(Task { started_at: Instant::now(), phase, load, is_repeated: true, ..self.to_repeat.pop_front()? })
    }

    /// Records what the end of a task shows about the load, and keeps its result or repeats it.
    fn end(&mut self, task: Task<J>, result: Result<J::Output, CallError>) {
        self.in_flight = self.in_flight.without_call(task.bytes);
        let took = task.started_at.elapsed();
        match &result {
            Ok(output) => self.window.record_response(task.load, J::response_len(output), took),
            Err(error) if is_refused_by_node(error) => self.window.record_response(task.load, 0, took),
            Err(error) if any_attempt(error, is_congestion) || took > self.window.target_time => {
                self.window.record_congestion(task.phase);
                if self.should_repeat(&task, error, took) {
                    return self.to_repeat.push_back(task);
                }
            }
            Err(_) => {}
        }
        self.finished.insert(task.index, (task, result));
    }

    /// Decides whether a task that has failed with signs of congestion is made once more.
    fn should_repeat(&self, task: &Task<J>, error: &CallError, took: Duration) -> bool {
        let had_raised_load = matches!(task.phase, Phase::Measured(_));
        // While the stream is not polled, the deadline of a call passes before a failed attempt is retried.
        let was_not_polled = took > self.timeout.saturating_add(MAX_SCHEDULING_DELAY);
        (had_raised_load || was_not_polled) && may_be_repeated::<J>(error) && !task.is_repeated
    }
}

/// Reports whether a node has processed a request, and found the request itself at fault.
fn is_refused_by_node(error: &CallError) -> bool {
    error.server_error().is_some() && !error.is_retryable()
}

fn may_be_repeated<J: Job>(error: &CallError) -> bool {
    J::IS_READ || !error.may_have_been_applied()
}

/// Reports whether too many calls at once can be the cause of an error.
fn is_congestion(error: &CallError) -> bool {
    error.is_timeout() || is_queue_full(error)
}

fn is_queue_full(error: &CallError) -> bool {
    matches!(error, CallError::NotSent(NotSent::QueueFull { .. }))
}

/// Reports whether the error of any attempt at a call matches.
fn any_attempt(error: &CallError, matches: fn(&CallError) -> bool) -> bool {
    match error {
        CallError::Tried(tried) => tried.attempts().iter().any(|attempt| matches(&attempt.error)),
        error => matches(error),
    }
}
