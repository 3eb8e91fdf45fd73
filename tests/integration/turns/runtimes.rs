//! A write on a runtime that no longer runs does not block its key for other runtimes.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::mpsc;
use std::time::Duration;

use futures_util::FutureExt;
use riak_client::client::{Call, ConnectionConfig};
use riak_client::{ObjectError, Riak};
use riak_testkit::Node;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::oneshot;
use tokio::task::yield_now;
use tokio::time::sleep;

use super::{Visits, count, may_have_been_applied, nodes, park_after, visit};

/// Slightly less than the time after which a runtime counts as idle.
const BUSY_MILLIS: u64 = 3900;

type Edit = Pin<Box<dyn Future<Output = Result<i64, ObjectError>> + Send>>;

struct Runtimes {
    node: Node,
    /// Runs the node, on a single thread.
    background: Runtime,
    /// Runs only within `block_on`.
    idle: Runtime,
    /// Its clock is paused.
    other: Runtime,
}

impl Runtimes {
    fn start() -> Self {
        let current_thread =
            |is_paused| Builder::new_current_thread().enable_all().start_paused(is_paused).build().unwrap();
        let background = Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
        let node = background.block_on(nodes().start()).unwrap();
        Self { node, background, idle: current_thread(false), other: current_thread(true) }
    }

    fn connect(&self) -> Riak {
        self.idle.block_on(Riak::connect(self.node.addr())).unwrap()
    }

    /// Begins to add 100 to the count. Returns the edit when its update waits to be written to the socket.
    fn begin_edit(&self, riak: &Riak<impl Call + Clone + 'static>) -> Edit {
        let ((has_run, mut function_ran), riak) = (oneshot::channel(), riak.clone());
        let change = |visits: &mut Visits| {
            visits.count += 100;
            has_run.send(()).unwrap();
        };
        let mut edit: Edit =
            Box::pin(async move { Ok(riak.typed_map("visits", "home").edit(change).await?.count.value()) });
        self.idle.block_on(poll_fn(|cx| {
            assert!(edit.as_mut().poll(cx).is_pending());
            function_ran.poll_unpin(cx).map(Result::unwrap)
        }));
        edit
    }

    /// Lets the node apply the update of [`Self::begin_edit`], whose response then stays in the socket.
    fn deliver_update(&self) {
        let ((is_frozen, frozen), (thaw, thawed)) = (mpsc::channel(), mpsc::channel());
        self.background.spawn(async move { is_frozen.send(()).map(|()| thawed.recv()) });
        frozen.recv().unwrap();
        (0..10).for_each(|_| self.idle.block_on(yield_now()));
        thaw.send(()).unwrap();
        self.background.block_on(async {
            let observer = Riak::connect(self.node.addr()).await.unwrap();
            while observer.typed_map::<Visits>("visits", "home").get().await.unwrap().is_none() {}
        });
    }

    /// Visits on the other runtime. Its clock is resumed before the wait ends, because the calls use real sockets.
    fn visit_on_other(&self, riak: &Riak) -> i64 {
        self.other.block_on(async {
            let waiting = park_after(BUSY_MILLIS, visit(riak)).await;
            tokio::time::resume();
            waiting.await.unwrap()
        })
    }
}

#[test]
fn a_dropped_call_does_not_block_another_runtime_and_is_not_sent_later() {
    let runtimes = Runtimes::start();
    let riak = runtimes.connect();
    let edit = runtimes.begin_edit(&riak);
    runtimes.idle.block_on(async { drop(edit) });
    assert_eq!(runtimes.visit_on_other(&riak), 1);
    assert_eq!(runtimes.idle.block_on(visit(&riak)).unwrap(), 2);
    assert_eq!(runtimes.idle.block_on(count(&riak)), 2);
}

/// An aborted task keeps its future until its runtime runs.
#[test]
fn an_aborted_task_does_not_block_another_runtime() {
    let runtimes = Runtimes::start();
    let riak = runtimes.connect();
    runtimes.idle.spawn(runtimes.begin_edit(&riak)).abort();
    // The next edit sends the changes of the aborted edit, which are applied only once.
    assert_eq!(runtimes.visit_on_other(&riak), 101);
    assert_eq!(runtimes.idle.block_on(visit(&riak)).unwrap(), 102);
    assert_eq!(runtimes.idle.block_on(count(&riak)), 102);
}

#[test]
fn a_call_whose_runtime_has_idled_after_its_write_gets_an_error_that_says_so() {
    let runtimes = Runtimes::start();
    let riak = runtimes.connect();
    let edit = runtimes.begin_edit(&riak);
    runtimes.deliver_update();
    assert_eq!(runtimes.visit_on_other(&riak), 101);
    let error = runtimes.idle.block_on(edit).unwrap_err();
    assert!(error.to_string().contains("its runtime did not run for 4s") && may_have_been_applied(&error), "{error}");
    assert_eq!(runtimes.idle.block_on(count(&riak)), 101);
}

/// Each call waits only 0.1 s. The fifth finds that the runtime has idled for four seconds, and is cancelled before it reads.
#[test]
fn occasional_short_waits_close_the_connection_too() {
    let runtimes = Runtimes::start();
    let riak = runtimes.connect();
    let edit = runtimes.begin_edit(&riak);
    runtimes.deliver_update();
    runtimes.other.block_on(async {
        for _ in 0..4 {
            drop(park_after(100, visit(&riak)).await);
            sleep(Duration::from_millis(900)).await;
        }
        sleep(Duration::from_secs(1)).await;
        assert!(visit(&riak).now_or_never().is_none());
    });
    let error = runtimes.idle.block_on(edit).unwrap_err();
    assert!(error.to_string().contains("its runtime did not run"), "{error}");
}

#[test]
fn a_call_on_a_busy_runtime_keeps_its_connection() {
    let runtimes = Runtimes::start();
    let riak = runtimes.connect();
    let edit = runtimes.begin_edit(&riak);
    runtimes.other.block_on(async { drop(park_after(BUSY_MILLIS, visit(&riak)).await) });
    assert_eq!(runtimes.idle.block_on(edit).unwrap(), 100);
}

#[test]
fn a_connection_that_nothing_would_replace_stays_open() {
    let runtimes = Runtimes::start();
    let riak = runtimes.idle.block_on(Riak::connect_one(runtimes.node.addr(), ConnectionConfig::new())).unwrap();
    let edit = runtimes.begin_edit(&riak);
    let error = runtimes.other.block_on(visit(&riak)).unwrap_err();
    assert!(error.to_string().contains("has had no response") && !may_have_been_applied(&error), "{error}");
    assert_eq!(runtimes.idle.block_on(edit).unwrap(), 100);
}
