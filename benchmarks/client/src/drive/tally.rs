//! [`Tally`]: counts calls and their durations while many tasks or threads make calls.
//!
//! Each caller has its own [`CallerStats`], so that counting a call takes a single store. Only calls that complete
//! between the end of the warm-up and the end of the measurement are counted. One call in [`Tally::sample_interval`] is
//! timed.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use rustix::time::{ClockId, clock_gettime};

use crate::order::LoadResult;

/// A counter with a cache line to itself.
#[derive(Default)]
#[repr(align(64))]
struct Count(AtomicU64);

pub(crate) struct Tally {
    counts: Vec<Count>,
    is_counting: AtomicBool,
    is_over: AtomicBool,
    sample_interval: u32,
    times: Mutex<Vec<u64>>,
    failure: Mutex<Option<String>>,
}

/// A caller's own counters.
pub(crate) struct CallerStats {
    tally: Arc<Tally>,
    index: usize,
    count: u64,
    calls_until_timed: u32,
    times: Vec<u64>,
}

/// A snapshot of the measurement.
pub(crate) struct Snapshot {
    at: Instant,
    cpu_nanos: u64,
    calls: u64,
}

impl Tally {
    pub(crate) fn new(callers: usize) -> Arc<Self> {
        // Reading the clock at each call would cost more than some of the measured operations. The interval is a prime,
        // so that it does not coincide with any pattern.
        Self::with_sample_interval(callers, if callers > 1 { 13 } else { 1 })
    }

    /// Creates a tally that times one in `sample_interval` calls of each caller.
    pub(crate) fn with_sample_interval(callers: usize, sample_interval: u32) -> Arc<Self> {
        Arc::new(Self {
            counts: (0..callers).map(|_| Count::default()).collect(),
            is_counting: AtomicBool::new(false),
            is_over: AtomicBool::new(false),
            sample_interval,
            times: Mutex::default(),
            failure: Mutex::default(),
        })
    }

    pub(crate) fn new_caller_stats(self: &Arc<Self>, index: usize) -> CallerStats {
        CallerStats { tally: Arc::clone(self), index, count: 0, calls_until_timed: 1, times: Vec::new() }
    }

    /// Ends the warm-up.
    pub(crate) fn begin_measurement(&self) -> Snapshot {
        self.is_counting.store(true, Ordering::Relaxed);
        self.snapshot()
    }

    /// Ends the measurement.
    pub(crate) fn end_measurement(&self) -> Snapshot {
        let snapshot = self.snapshot();
        self.is_over.store(true, Ordering::Relaxed);
        snapshot
    }

    fn snapshot(&self) -> Snapshot {
        let calls = self.counts.iter().map(|count| count.0.load(Ordering::Relaxed)).sum();
        Snapshot { at: Instant::now(), cpu_nanos: cpu_nanos(), calls }
    }

    /// Returns the result. All [`CallerStats`] have to be dropped before.
    pub(crate) fn result(&self, start: &Snapshot, end: &Snapshot) -> Result<LoadResult, String> {
        if let Some(failure) = self.failure.lock().unwrap_or_else(PoisonError::into_inner).take() {
            return Err(failure);
        }
        let mut times = self.times.lock().unwrap_or_else(PoisonError::into_inner);
        times.sort_unstable();
        let percentile = |per_mille: usize| times.get(times.len() * per_mille / 1000).copied().unwrap_or(0);
        Ok(LoadResult {
            calls: end.calls - start.calls,
            elapsed: nanos(end.at - start.at),
            cpu: end.cpu_nanos - start.cpu_nanos,
            p50: percentile(500),
            p99: percentile(990),
            p999: Some(percentile(999)),
        })
    }
}

impl CallerStats {
    /// Reports whether to make another call.
    pub(crate) fn should_continue(&self) -> bool {
        !self.tally.is_over.load(Ordering::Relaxed)
    }

    /// Begins a call. Returns the time if this call is timed.
    pub(crate) fn begin_call(&mut self) -> Option<Instant> {
        if !self.tally.is_counting.load(Ordering::Relaxed) {
            return None;
        }
        self.calls_until_timed -= 1;
        if self.calls_until_timed > 0 {
            return None;
        }
        self.calls_until_timed = self.tally.sample_interval;
        Some(Instant::now())
    }

    /// Counts `calls` completed calls that began together.
    pub(crate) fn end_calls(&mut self, calls: usize, start: Option<Instant>) {
        self.count += calls as u64;
        self.tally.counts[self.index].0.store(self.count, Ordering::Relaxed);
        if let Some(start) = start {
            self.times.push(nanos(start.elapsed()));
        }
    }

    /// Stops all callers because of an error. Errors after the end of the measurement are ignored, because callers are
    /// dropped then.
    pub(crate) fn fail(&self, reason: String) {
        if !self.tally.is_over.swap(true, Ordering::Relaxed) {
            *self.tally.failure.lock().unwrap_or_else(PoisonError::into_inner) = Some(reason);
        }
    }
}

impl Drop for CallerStats {
    fn drop(&mut self) {
        self.tally.times.lock().unwrap_or_else(PoisonError::into_inner).append(&mut self.times);
    }
}

/// Returns the CPU time of this process so far: user and system time of all threads, as in
/// `getrusage`, but with a resolution of nanoseconds.
fn cpu_nanos() -> u64 {
    let time = clock_gettime(ClockId::ProcessCPUTime);
    // Neither value is negative.
    time.tv_sec.unsigned_abs() * 1_000_000_000 + time.tv_nsec.unsigned_abs()
}

pub(super) fn nanos(time: Duration) -> u64 {
    u64::try_from(time.as_nanos()).unwrap_or(u64::MAX)
}
