//! [`WriteQueue`]: the writes of an import that have not ended yet.
//!
//! The writes run in a task of their own, so that they go on while the import waits for input, and after Ctrl-C. The
//! client decides how many are in flight, by their size and by the speed of the link.

use std::collections::HashMap;
use std::pin::pin;
use std::sync::atomic::AtomicBool;

use futures_util::{StreamExt, stream};
use riak_client::jobs::{Job, ResultOrder, run_jobs};
use riak_client::{CallError, Location, NotSent, Riak};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::watch;

use crate::cluster::MAX_IN_FLIGHT;
use crate::object::ExportedObject;
use crate::store::{ImportOutcome, ObjectWriter, Overwrite, StoreError};

pub(crate) type WriteResult = Result<ImportOutcome, StoreError>;

pub(crate) struct WriteQueue {
    writer: ObjectWriter,
    interrupt: watch::Sender<bool>,
    // Both channels are bounded by `has_room_for`.
    writes: UnboundedSender<ObjectWrite>,
    results: UnboundedReceiver<(Location, WriteResult)>,
    /// The objects whose results have not been returned, and whether their writes increment a counter.
    pending: HashMap<Location, bool>,
}

impl WriteQueue {
    /// Creates an empty queue.
    pub(crate) fn new(riak: &Riak, overwrite: Overwrite) -> Self {
        let (interrupt, is_interrupted) = watch::channel(false);
        let (write_sender, mut queued) = unbounded_channel::<ObjectWrite>();
        let (result_sender, results) = unbounded_channel();
        let queued = stream::poll_fn(move |cx| queued.poll_recv(cx));
        let ended = run_jobs(riak.carrier(), queued, MAX_IN_FLIGHT, ResultOrder::OfArrival);
        tokio::spawn(async move {
            let mut ended = pin!(ended);
            while let Some((_, write, result)) = ended.next().await {
                // Fails only if the import has ended.
                let _ = result_sender.send((write.object.location(), result.unwrap_or_else(|error| Err(error.into()))));
            }
        });
        let writer = ObjectWriter::new(riak, overwrite, is_interrupted);
        Self { writer, interrupt, writes: write_sender, results, pending: HashMap::new() }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    /// Reports whether a write of this object may be added. Two writes of one object at a time would create siblings.
    pub(crate) fn has_room_for(&self, location: &Location) -> bool {
        self.pending.len() < MAX_IN_FLIGHT && !self.pending.contains_key(location)
    }

    /// Adds the write of an object whose JSON has `len` bytes.
    pub(crate) fn push(&mut self, object: ExportedObject, len: usize) {
        self.pending.insert(object.location(), object.has_counter());
        self.writes
            .send(ObjectWrite { writer: self.writer.clone(), object, len, was_created: AtomicBool::new(false) })
            .expect("a write does not panic");
    }

    /// Waits for the next write that ends; `None` if the queue is empty. Cancel safe.
    pub(crate) async fn next_result(&mut self) -> Option<(Location, WriteResult)> {
        if self.is_empty() {
            return None;
        }
        let (location, result) = self.results.recv().await.expect("a write does not panic");
        self.pending.remove(&location);
        Some((location, result))
    }

    /// Lets no more attempts begin. The writes that would need one end with [`StoreError::Interrupted`].
    pub(crate) fn interrupt(&self) {
        self.interrupt.send_replace(true);
    }

    /// Gives up on the writes that have not ended, and returns the objects of those that increment a counter.
    pub(crate) fn abandon(&mut self) -> impl Iterator<Item = Location> {
        self.pending.drain().filter(|(_, has_counter)| *has_counter).map(|(location, _)| location)
    }
}

struct ObjectWrite {
    writer: ObjectWriter,
    object: ExportedObject,
    len: usize,
    /// Whether a run of this job has sent the object's first value.
    was_created: AtomicBool,
}

impl Job for ObjectWrite {
    /// Has the errors that congestion cannot cause. After other errors, the client may run the job again.
    type Output = WriteResult;

    const IS_READ: bool = false;

    async fn run(&self) -> Result<WriteResult, CallError> {
        match self.writer.clone().store(self.object.clone(), &self.was_created).await {
            Err(StoreError::Call(error)) if !is_unreachable(&error) => Err(error),
            result => Ok(result),
        }
    }

    fn request_len(&self) -> usize {
        self.len
    }

    fn response_len(_: &WriteResult) -> usize {
        0
    }
}

/// Reports whether a call has failed because no connection could be made.
fn is_unreachable(error: &CallError) -> bool {
    matches!(error.cause(), CallError::NotSent(NotSent::Connection(_) | NotSent::Connecting { .. }))
}
