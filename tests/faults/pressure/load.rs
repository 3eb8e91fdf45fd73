//! [`Load`]: the calls of a program, and the checks of what it sees:
//!
//! 1. each call has ended a second after its deadline: [`Load::limit`]
//! 2. no read misses an existing object: [`Load::read`]
//! 3. three seconds after a step, the client makes at least 80 % of the calls that a new client makes in the same time:
//!    [`Load::check_recovery`]
//! 4. no acknowledged write is lost: [`Load::check_writes`]
//!
//! That the program does not abort is checked by the process that has started it.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use riak_client::riak_kv::RpbContent;
use riak_client::{CallOptions, Fetched, Location, Riak};
use tokio::runtime::Handle;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

/// The usual time limit of a call.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(2);

/// How long a client has to recover after a step.
const RECOVERY: Duration = Duration::from_secs(3);

/// The number of calls by each caller of a new client after which the client must have recovered. Until then, it may take
/// longer than [`RECOVERY`], because everything does on a busy machine. On a quiet one, this takes five seconds.
const MAX_RECOVERY_CALLS: usize = 300;

/// The number of objects at the start.
const OBJECTS: usize = 200;

/// The number of tasks that write and read the objects for checks.
const CHECKERS: usize = 64;

/// One of this many calls is a write.
const CALLS_PER_WRITE: usize = 16;

pub(crate) struct Load {
    /// The runtime of all calls. Steps block its threads.
    pub(crate) runtime: Handle,
    pub(crate) riak: Riak,
    /// The nodes and options of all clients.
    url: String,
    /// The number of calls so far, which gives each write a new key.
    calls: AtomicUsize,
    /// The keys of the acknowledged writes.
    written: Mutex<Vec<String>>,
    /// The number of writes that [`check_writes`](Self::check_writes) has read.
    checked: AtomicUsize,
    /// What fails the step: the number of times, by description.
    faults: Mutex<BTreeMap<String, usize>>,
}

/// Tasks that make one call after the other with the same client.
pub(crate) struct Callers {
    tasks: JoinSet<()>,
    is_stopped: Arc<AtomicBool>,
    /// The number of successful calls.
    succeeded: Arc<AtomicUsize>,
}

impl Callers {
    /// Waits until the calls in flight have ended.
    pub(crate) async fn stop(self) {
        self.is_stopped.store(true, Ordering::Relaxed);
        self.tasks.join_all().await;
    }

    fn succeeded(&self) -> usize {
        self.succeeded.load(Ordering::Relaxed)
    }
}

impl Load {
    /// Connects the client, and writes the first objects.
    pub(crate) async fn start(runtime: Handle, url: String) -> Arc<Self> {
        let riak = Riak::lazy(url.as_str()).unwrap();
        let load = Arc::new(Self {
            runtime,
            riak,
            url,
            calls: AtomicUsize::new(0),
            written: Mutex::default(),
            checked: AtomicUsize::new(0),
            faults: Mutex::default(),
        });
        let writes = (0..OBJECTS).map(|_| {
            let load = Arc::clone(&load);
            async move { while !load.write(&load.riak).await {} }
        });
        let mut tasks = JoinSet::new();
        writes.for_each(|write| drop(tasks.spawn_on(write, &load.runtime)));
        tasks.join_all().await;
        load
    }

    /// Starts tasks that use the client.
    pub(crate) fn start_callers(self: &Arc<Self>, riak: &Riak, count: usize) -> Callers {
        let (is_stopped, succeeded) = (Arc::<AtomicBool>::default(), Arc::<AtomicUsize>::default());
        let mut tasks = JoinSet::new();
        for _ in 0..count {
            let (load, riak) = (Arc::clone(self), riak.clone());
            let (is_stopped, succeeded) = (Arc::clone(&is_stopped), Arc::clone(&succeeded));
            let calls = async move {
                while !is_stopped.load(Ordering::Relaxed) {
                    if load.call(&riak).await {
                        succeeded.fetch_add(1, Ordering::Relaxed);
                    } else {
                        sleep(Duration::from_millis(10)).await;
                    }
                }
            };
            tasks.spawn_on(calls, &self.runtime);
        }
        Callers { tasks, is_stopped, succeeded }
    }

    /// Reads or writes an object, and returns whether the call succeeded.
    async fn call(&self, riak: &Riak) -> bool {
        if self.calls.load(Ordering::Relaxed).is_multiple_of(CALLS_PER_WRITE) {
            self.write(riak).await
        } else {
            self.read(riak, TIMEOUT).await
        }
    }

    async fn write(&self, riak: &Riak) -> bool {
        let key = self.calls.fetch_add(1, Ordering::Relaxed).to_string();
        let write = async { riak.objects().store_blindly(&location(&key), RpbContent::new("v")).await };
        let succeeded = self.limit(TIMEOUT, write).await.is_some_and(|result| result.is_ok());
        if succeeded {
            self.written.lock().unwrap().push(key);
        }
        succeeded
    }

    /// Reads an object, and returns whether the call succeeded. Check 2: the object is not missing.
    pub(crate) async fn read(&self, riak: &Riak, time_limit: Duration) -> bool {
        let number = self.calls.fetch_add(1, Ordering::Relaxed);
        let key = {
            let written = self.written.lock().unwrap();
            written[number % written.len()].clone()
        };
        let limited = riak.with(CallOptions::new().timeout(time_limit));
        match self.limit(time_limit, async { limited.objects().fetch(&location(&key)).await }).await {
            Some(Ok(Fetched::NotFound)) => {
                self.fault("an existing object is not found");
                false
            }
            result => result.is_some_and(|result| result.is_ok()),
        }
    }

    /// Waits for a call with a time limit. Check 1: the call ends within a second of a timer for the same time. This
    /// second is longer on a machine that is late: it consists of timers, one after the other, and those at whose end
    /// tasks wait for a thread do not count, because the task of the connection may be among them.
    pub(crate) async fn limit<T>(&self, time_limit: Duration, call: impl Future<Output = T>) -> Option<T> {
        let mut call = pin!(call);
        let (mut wait, mut waits) = (time_limit, 0);
        while waits <= 10 {
            // If the timer has fired as well, the result of the call is returned.
            if let Ok(result) = timeout(wait, &mut call).await {
                return Some(result);
            }
            wait = Duration::from_millis(100);
            waits += usize::from(self.runtime.metrics().global_queue_depth() == 0);
        }
        self.fault("a call has not ended a second after its deadline");
        None
    }

    /// Check 3: compares the client with a new client, both with this number of callers. Both begin at the same time, so
    /// that a busy machine slows down both of them.
    pub(crate) async fn check_recovery(self: &Arc<Self>, callers: usize) {
        let new = Riak::lazy(self.url.as_str()).unwrap();
        let clients = [&self.riak, &new].map(|riak| self.start_callers(riak, callers));
        sleep(RECOVERY).await;
        loop {
            let before = clients.each_ref().map(Callers::succeeded);
            sleep(Duration::from_secs(1)).await;
            let after = clients.each_ref().map(Callers::succeeded);
            let [present, new] = [0, 1].map(|client| after[client] - before[client]);
            println!("calls in a second: {present}, and {new} by a new client");
            if present > 0 && 100 * present >= 80 * new {
                break;
            }
            if after[1] >= callers * MAX_RECOVERY_CALLS {
                self.fault("the client makes less than 80 % of the calls of a new client");
                break;
            }
        }
        for callers in clients {
            callers.stop().await;
        }
    }

    /// Check 4: reads the objects that were written since the last check.
    pub(crate) async fn check_writes(self: &Arc<Self>) {
        let written = self.written.lock().unwrap().clone();
        let unchecked = &written[self.checked.swap(written.len(), Ordering::Relaxed)..];
        let mut checkers = JoinSet::new();
        for keys in unchecked.chunks(unchecked.len().div_ceil(CHECKERS).max(1)) {
            let (load, keys) = (Arc::clone(self), keys.to_vec());
            let check = async move {
                for key in keys {
                    if load.find(&key).await == Fetched::NotFound {
                        load.fault("an acknowledged write is lost");
                    }
                }
            };
            checkers.spawn_on(check, &self.runtime);
        }
        checkers.join_all().await;
    }

    /// Reads an object until the call succeeds.
    async fn find(&self, key: &str) -> Fetched {
        loop {
            match self.riak.objects().fetch(&location(key)).await {
                Ok(fetched) => return fetched,
                Err(_) => sleep(Duration::from_millis(100)).await,
            }
        }
    }

    /// Counts a fault, and prints the first of its kind.
    fn fault(&self, description: &str) {
        let mut faults = self.faults.lock().unwrap();
        if !faults.contains_key(description) {
            println!("fault: {description}");
        }
        *faults.entry(description.to_owned()).or_default() += 1;
    }

    /// Prints how often each fault has occurred, and returns whether there are any.
    pub(crate) fn print_faults(&self) -> bool {
        let faults = self.faults.lock().unwrap();
        faults.iter().for_each(|(fault, count)| println!("{count} times: {fault}"));
        !faults.is_empty()
    }
}

fn location(key: &str) -> Location {
    Location::new("pressure", key.to_owned())
}
