//! [`RuntimeGuard`]: which tokio runtime drives a pool's connections; [`SoleTask`]: a task that is restarted if its
//! runtime has ended.
//!
//! A connection ends with the runtime that drives it, and makes no progress while that runtime is not polled. If all
//! calls come from this runtime, that does no harm, because the calls end or pause with the runtime. If several
//! runtimes use a pool, a separate runtime with a thread of its own drives the connections. All such pools share this
//! separate runtime.
//!
//! Invariant: no call uses a connection that is driven by the runtime of another caller.

use std::future::Future;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};

use tokio::runtime::{Builder, Handle, Id};
use tokio::task::AbortHandle;

#[derive(Debug, Default)]
pub(in crate::client) struct RuntimeGuard {
    /// The runtime of the first call.
    first_runtime: OnceLock<Id>,
    /// Whether the shared runtime drives the connections.
    is_shared: AtomicBool,
}

impl RuntimeGuard {
    /// Records that the current runtime makes a call. Returns whether the pool has to
    /// [switch](Self::switch_to_shared) to the shared runtime, because another runtime has made calls before.
    #[inline(always)]
    pub(super) fn must_switch(&self) -> bool {
        if self.is_shared.load(Ordering::Relaxed) {
            return false;
        }
        let Ok(runtime) = Handle::try_current() else { return false };
        let id = runtime.id();
        *self.first_runtime.get_or_init(|| id) != id && shared_runtime().is_some()
    }

    /// Lets the shared runtime drive all new connections. Returns `false` if it already did.
    pub(super) fn switch_to_shared(&self) -> bool {
        !self.is_shared.swap(true, Ordering::Relaxed)
    }

    /// Spawns a task unless it is running: on the current runtime, or on the shared one if other runtimes have come here.
    pub(in crate::client) fn keep_running<F>(&self, task: &SoleTask, future: impl FnOnce() -> F)
    where
        F: Future<Output = ()> + Send + 'static,
    {
        if self.must_switch() {
            self.switch_to_shared();
        }
        let shared = self.shared();
        task.start(shared.is_some(), || shared.cloned().unwrap_or_else(Handle::current).spawn(future()).abort_handle());
    }

    /// Returns the shared runtime if it drives the connections; `None` if the runtime of the callers does.
    pub(super) fn shared(&self) -> Option<&'static Handle> {
        if self.is_shared.load(Ordering::Relaxed) { shared_runtime() } else { None }
    }
}

/// A task that runs at most once at a time, and is aborted when this is dropped.
#[derive(Debug, Default)]
pub(in crate::client) struct SoleTask(Mutex<Option<SpawnedTask>>);

#[derive(Debug)]
struct SpawnedTask {
    handle: AbortHandle,
    is_on_shared_runtime: bool,
}

impl SoleTask {
    /// Spawns the task unless it is running. A task from before the switch to the shared runtime is replaced, because its
    /// own runtime may never be polled again.
    pub(super) fn start(&self, is_on_shared_runtime: bool, spawn: impl FnOnce() -> AbortHandle) {
        let mut task = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if task
            .as_ref()
            .is_none_or(|task| task.handle.is_finished() || task.is_on_shared_runtime != is_on_shared_runtime)
        {
            *task = Some(SpawnedTask { handle: spawn(), is_on_shared_runtime });
        }
    }
}

impl Drop for SpawnedTask {
    fn drop(&mut self) {
        self.handle.abort();
    }
}

/// Returns a runtime that never ends; `None` if no thread can be started for it.
fn shared_runtime() -> Option<&'static Handle> {
    static SHARED: OnceLock<Option<Handle>> = OnceLock::new();
    let start = || {
        let runtime = Builder::new_current_thread().enable_all().build().ok()?;
        let handle = runtime.handle().clone();
        let drive = move || runtime.block_on(std::future::pending::<()>());
        std::thread::Builder::new().name("riak-client".to_owned()).spawn(drive).ok()?;
        Some(handle)
    };
    SHARED.get_or_init(start).as_ref()
}
