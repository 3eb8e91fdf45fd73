//! The *plain client*: a minimal client that shows whether a job could have succeeded despite the faults.
//!
//! If a call of the client under test fails where the plain client succeeds, it breaks the [rule](crate::rules) "no
//! worse". Each caller of the plain client sends only the requests that its job needs, one at a time, over a single
//! connection to a healthy node. It runs on a separate simulated cluster, whose faults stay the same throughout.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{Either, join, join_all, select};
use riak_client::client::Connection;
use riak_client::riak_kv::{RpbGetReq, RpbPutReq};
use riak_client::{Blob, Quorum, Riak, WithQuorums};
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

use crate::conditions::Conditions;
use crate::data::{Mark, WriteRequest, delete_request, index_request, location, store_original};
use crate::method::{Effect, Keys, Method};
use crate::scenario::{ClusterSetup, Job, Scenario};
use crate::world::{World, simulate};

/// A job for the plain client.
pub(crate) struct Comparison<'a> {
    pub(crate) scenario: &'a Scenario,
    pub(crate) job: &'a Job,
    /// The key that has failed. It has no meaning if the method takes many keys.
    pub(crate) key: usize,
    /// The other jobs that run at the same time, and compete for connections and links.
    pub(crate) other_jobs: Vec<&'a Job>,
    pub(crate) node: usize,
    /// Whether the job includes the start of a client with several nodes, which the rule "true" makes ask for their cluster.
    pub(crate) asks_for_cluster: bool,
    /// Whether the client under test has had the time to log in before, so that the plain client need not either.
    pub(crate) is_logged_in: bool,
    /// The time that the requests for one key may take.
    pub(crate) limit: Duration,
}

impl Comparison<'_> {
    /// Returns the keys of the calls that a job makes at once: one call for each loop, or one for all keys.
    fn keys_of_calls(&self, job: &Job) -> Vec<Range<usize>> {
        let first = if job.id == self.job.id { self.key } else { 0 };
        match job.method.keys() {
            Keys::One => (first..).take(job.loops.min(job.keys)).map(|key| key..key + 1).collect(),
            Keys::Many => std::iter::once(0..job.keys).collect(),
        }
    }

    pub(crate) fn succeeds_under(&self, conditions: &Conditions) -> bool {
        simulate(self.scenario.seed, async {
            let login_time = if self.is_logged_in { Duration::ZERO } else { self.scenario.cluster.login_time };
            let world = World::start(ClusterSetup { login_time, ..self.scenario.cluster }, self.scenario.seed).await;
            for job in self.other_jobs.iter().chain([&self.job]) {
                for key in self.keys_of_calls(job).into_iter().flatten() {
                    store_original(&world.members, job, key);
                }
            }
            world.set_conditions(conditions.clone()).await;
            let client =
                PlainClient { comparison: self, world, connections: Semaphore::new(self.scenario.client.pool_max) };
            let other_jobs = join_all(self.other_jobs.iter().map(|job| client.run(job, Duration::from_hours(1))));
            let load = join(other_jobs, std::future::pending::<()>());
            match select(Box::pin(load), Box::pin(client.run(self.job, self.limit))).await {
                Either::Right((has_succeeded, _)) => has_succeeded,
                Either::Left(_) => unreachable!("the load never ends"),
            }
        })
    }
}

struct PlainClient<'a> {
    comparison: &'a Comparison<'a>,
    world: Arc<World>,
    /// It has no more connections than the client under test may have to one node.
    connections: Semaphore,
}

impl PlainClient<'_> {
    async fn run(&self, job: &Job, limit: Duration) -> bool {
        let calls = self.comparison.keys_of_calls(job).into_iter();
        let callers =
            calls.flat_map(|keys| (1..=job.callers).map(move |mark| self.run_caller(job, keys.clone(), mark, limit)));
        join_all(callers).await.iter().all(Option::is_some)
    }

    async fn run_caller(&self, job: &Job, keys: Range<usize>, mark: Mark, limit: Duration) -> Option<()> {
        let mut deadline = Instant::now() + limit;
        let _permit = timeout_at(deadline, self.connections.acquire()).await.ok()?;
        let connection = timeout_at(deadline, self.world.connect(self.comparison.node)).await.ok()?.ok()?;
        let riak = Riak::over(connection).with_quorums(self.comparison.scenario.client.quorums);
        if self.comparison.asks_for_cluster {
            // Only the time counts, because some builds refuse the request.
            let _ = timeout_at(deadline, riak.replication().get_cluster_id()).await.ok()?;
        }
        let caller = PlainCaller { riak, job, mark };
        if job.method.effect().lists() {
            timeout_at(deadline, caller.query()).await.ok()??;
            deadline = Instant::now() + limit;
        }
        for key in keys {
            timeout_at(deadline, caller.handle_key(key)).await.ok()??;
            deadline = Instant::now() + limit;
        }
        Some(())
    }
}

/// A caller whose methods return `None` if they fail.
struct PlainCaller<'a> {
    riak: Riak<WithQuorums<Connection>>,
    job: &'a Job,
    mark: Mark,
}

impl PlainCaller<'_> {
    async fn query(&self) -> Option<()> {
        self.riak.kv().index(index_request(self.job)).await.ok().map(drop)
    }

    async fn handle_key(&self, key: usize) -> Option<()> {
        // These methods get a clock from bytes, which does not show whether the object is erased.
        if matches!(self.job.method, Method::ObjectsStore | Method::ObjectsDelete) {
            self.read(key).await?;
        }
        match self.job.method.effect() {
            Effect::List => Some(()),
            Effect::ListAndRead if !self.job.before.exists() => Some(()),
            Effect::Read | Effect::ListAndRead => self.read(key).await.map(drop),
            Effect::Write => self.write(key, |put| put).await,
            // Riak's own condition would overwrite an object that its read misses.
            Effect::Create => match self.read(key).await? {
                Read::Found(_) => Some(()),
                Read::NotFound => self.write(key, |put| RpbPutReq { if_none_match: Some(true), ..put }).await,
            },
            Effect::ReadAndWrite => match self.read(key).await? {
                Read::Found(vclock) => {
                    self.write(key, |put| RpbPutReq { vclock, if_not_modified: Some(true), ..put }).await
                }
                Read::NotFound => self.write(key, |put| RpbPutReq { if_none_match: Some(true), ..put }).await,
            },
            Effect::Delete => self.delete(key).await,
            Effect::ReadAndDelete => self.read(key).await.and(self.delete(key).await),
            // The request uses its connection and the link like any other.
            Effect::Crash => self.write(key, |put| put).await.and(None),
        }
    }

    /// Reads a key. A result that is wrong, or right by chance, is no success, because the rule "true" comes first.
    async fn read(&self, key: usize) -> Option<Read> {
        let get = location(self.job, key).get();
        let found = self.riak.kv().get(&get).await.ok()?;
        if !found.content.is_empty() {
            return Some(Read::Found(found.vclock));
        }
        if self.job.before.exists() {
            return None;
        }
        self.riak.kv().get(RpbGetReq { pr: Some(Quorum::QUORUM), ..get }).await.ok().map(|_| Read::NotFound)
    }

    async fn write(&self, key: usize, with_condition: impl FnOnce(RpbPutReq) -> RpbPutReq) -> Option<()> {
        match WriteRequest::new(self.job, key, self.mark) {
            WriteRequest::Put(put) => self.riak.kv().put(with_condition(*put)).await.ok().map(drop),
            WriteRequest::Update(update) => self.riak.data_types().update(*update).await.ok().map(drop),
        }
    }

    async fn delete(&self, key: usize) -> Option<()> {
        self.riak.kv().delete(delete_request(self.job, key)).await.ok().map(drop)
    }
}

enum Read {
    /// The key exists, with this clock.
    Found(Option<Blob>),
    NotFound,
}
