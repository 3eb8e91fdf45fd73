//! [`MapReduce`]: a builder for map-reduce jobs, which run Erlang functions on the nodes.
//!
//! Invariant: the job is sent when its results are requested. An invalid part of the job is reported then.

mod erlang_text;
mod inputs;
mod request;
mod results;

use std::time::Duration;

use futures_util::TryStreamExt;
use riak_runtime::client::{Call, Responses};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::Riak;
use crate::riak_kv::{RpbMapRedReq, RpbMapRedResp};

pub use inputs::{IndexBound, Inputs};
use request::JobRequest;
pub use results::{MapReduceError, MapReduceResults, PhaseResults};

/// The Erlang module with Riak's built-in functions.
const BUILT_IN_MODULE: &str = "riak_kv_mapreduce";

/// The timeout of a job if neither the job nor the client has one. If the caller stops waiting, the connection is
/// closed, which stops the job.
const DEFAULT_TIMEOUT: Duration = Duration::from_hours(24);

/// How long the client waits for each result of a job without a timeout, to detect nodes that hang.
const MAX_RESULT_INTERVAL: Duration = Duration::from_hours(1);

/// A job of map-reduce: see [`Riak::map_reduce_over`].
#[must_use = "a job does nothing until its results are asked for"]
pub struct MapReduce<'c, C> {
    riak: &'c Riak<C>,
    inputs: Inputs,
    phases: Vec<Phase>,
    timeout: Option<Duration>,
    /// The first invalid part of the job.
    fault: Option<String>,
}

/// A phase of a job.
struct Phase {
    kind: PhaseKind,
    /// A JSON object with the function or link, and the options of the phase.
    members: Value,
}

impl Phase {
    /// Reports whether Riak would reduce the results of this phase on each node, before it passes them to the next phase.
    fn has_prereduce(&self) -> bool {
        self.kind == PhaseKind::Map && self.members["arg"]["do_prereduce"] == true
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum PhaseKind {
    Map,
    Reduce,
    Link,
}

impl PhaseKind {
    /// Returns the name in a job's JSON.
    fn name(self) -> &'static str {
        match self {
            Self::Map => "map",
            Self::Reduce => "reduce",
            Self::Link => "link",
        }
    }
}

impl<C: Call> Riak<C> {
    /// Begins a map-reduce job over these inputs. Riak runs its Erlang functions on the nodes that store the objects.
    /// `OpenRiak` 3.4.2 blocks map-reduce by default, and 4.0 is to remove it: see "Releases of Riak" in
    /// `docs/operating.md`.
    ///
    /// ```
    /// # riak_rustdoc::run(async |riak| {
    /// use riak_client::Inputs;
    ///
    /// // Prints the sum of the objects' values, which are numbers of bytes.
    /// let bytes: Vec<i64> = riak
    ///     .map_reduce_over(Inputs::index("downloads", "day_int", 20_261_201..=20_261_231))
    ///     .map_object_value()
    ///     .reduce_string_to_integer()
    ///     .all()
    ///     .await?;
    /// println!("about {} bytes", bytes.iter().sum::<i64>());
    /// # Ok(()) });
    /// ```
    ///
    /// Each phase gets the results of the phase before it; the caller gets the results of the last phase. A job without
    /// phases returns the bucket and the key of each input, followed by `null` and the bucket type if the input has a
    /// bucket type.
    ///
    /// **If a node stops during a job, the job can succeed without some objects**, whatever its phases. If you need every
    /// object, use a [query](crate::typed::IndexQuery), and first check for the events that make queries incomplete: see
    /// "What Riak can still get wrong" in `docs/consistency.md`.
    ///
    /// An overloaded Riak drops the results of a reduce phase that it cannot pass on, without an error. So any phase
    /// after a reduce phase is refused, and so is the argument `do_prereduce` of a map phase, which adds a reduce phase.
    /// The setting `mapred_always_prereduce` of `riak_kv` adds that phase to all jobs, and the client cannot detect it:
    /// leave it off in each node's `advanced.config`, as it is by default.
    ///
    /// Results must be UTF-8, because Riak returns them as JSON: read pictures or CBOR with a query. In a bucket type, a
    /// job also fails if a reduce phase returns the keys of objects, as `reduce_sort` does if it is the only phase. To get
    /// the keys, run the job without phases, and read `(String, String, Option<String>, String)`.
    ///
    /// A job reads all objects in its inputs, so use it for reports, not while a user waits. Dropping the results stops
    /// the job.
    ///
    /// [`Riak::map_reduce`] sends a job that is already JSON or an Erlang term, such as one with JavaScript for Riak before
    /// 3.0. It adds no time limit and no checks.
    pub fn map_reduce_over(&self, inputs: Inputs) -> MapReduce<'_, C> {
        MapReduce { riak: self, inputs, phases: Vec::new(), timeout: None, fault: None }
    }
}

/// Declares methods for Riak's built-in functions.
macro_rules! built_in {
    ($($(#[$doc:meta])* $step:ident $name:ident $(($argument:literal))?;)*) => {$(
        $(#[$doc])*
        pub fn $name(self) -> Self {
            self.$step(BUILT_IN_MODULE, stringify!($name))$(.arg($argument))?
        }
    )*};
}

impl<C: Call> MapReduce<'_, C> {
    built_in! {
        /// Adds a phase that returns the values of the objects. Objects that do not exist are left out. An erased
        /// object has an empty value, and so has a deleted one until Riak has removed it. An object with siblings ends the job
        /// with an error.
        map map_object_value ("filter_notfound");
        /// Adds a phase for objects whose values are Erlang lists, and returns the elements of all of them. Objects
        /// that do not exist are left out.
        map map_object_value_list ("filter_notfound");
        /// Adds a phase that passes the objects to the next phase. Objects cannot be returned as JSON: as results of
        /// the last phase, they fail the job and close the connection.
        map map_identity;
        /// Adds a phase that returns the bucket and the key of each input. It has to be the first phase. Riak cannot
        /// write the results for inputs in a bucket type as JSON, so the job fails if this is its last phase. A job
        /// without phases can return such inputs.
        reduce reduce_identity;
        /// Adds a phase that returns the number of its inputs. Integers are added up instead of counted. The keys of
        /// [`Inputs::keys`] count even if they do not exist.
        reduce reduce_count_inputs;
        /// Adds a phase that turns text into whole numbers.
        reduce reduce_string_to_integer;
        /// Adds a phase that returns the sum of all numbers. The values of objects are text, so add those up in the program,
        /// as in the example of [`Riak::map_reduce_over`].
        reduce reduce_sum;
        /// Adds a phase for inputs that are Erlang lists of pairs of a name and a number. Returns the sum of the
        /// numbers for each name.
        reduce reduce_plist_sum;
        /// Adds a phase that sorts its inputs in ascending order. The values of objects are sorted as text: 10, 100, 5, 9.
        reduce reduce_sort;
        /// Adds a phase that returns each distinct input once.
        reduce reduce_set_union;
    }

    /// Adds a phase that calls an Erlang function with each object: `module:function(Object, KeyData, Argument)`, which
    /// returns a list of results. The operator has to install the module on every node.
    pub fn map(self, module: &str, function: &str) -> Self {
        self.phase(PhaseKind::Map, json!({ "language": "erlang", "module": module, "function": function }))
    }

    /// Adds a phase that calls an Erlang function with lists of inputs: `module:function(Inputs, Argument)`. Riak also
    /// passes the results of earlier calls to later calls, together with further inputs.
    pub fn reduce(self, module: &str, function: &str) -> Self {
        self.phase(PhaseKind::Reduce, json!({ "language": "erlang", "module": module, "function": function }))
    }

    /// Adds a phase that follows the links of the objects to this bucket with this tag; `"_"` stands for any bucket or
    /// tag. Riak refuses this phase if security is on.
    ///
    /// Links have no bucket type, so Riak would read their targets in the default type. If an input is in another bucket
    /// type, a map or link phase after this one is therefore refused. End the job with this phase, read the bucket, key
    /// and tag of each link with `all::<(String, String, String)>()`, and run a second job over
    /// `Inputs::keys(…).of_type(…)`.
    pub fn link(self, bucket: &str, tag: &str) -> Self {
        self.phase(PhaseKind::Link, json!({ "bucket": bucket, "tag": tag }))
    }

    fn phase(mut self, kind: PhaseKind, members: Value) -> Self {
        if let Some(reason) = self.reason_to_refuse(kind) {
            self.fault.get_or_insert_with(|| reason.to_owned());
        }
        self.phases.push(Phase { kind, members });
        self
    }

    /// Returns why Riak could return a wrong result if a phase of this kind came next.
    fn reason_to_refuse(&self, next: PhaseKind) -> Option<&'static str> {
        match (self.phases.last()?.kind, next) {
            (PhaseKind::Reduce, PhaseKind::Map | PhaseKind::Link) => Some(
                "under load, Riak loses the inputs of a map or link phase that follows a reduce phase, without an \
                 error: end the job before that phase, and run a second job over `Inputs::keys`",
            ),
            (PhaseKind::Reduce, PhaseKind::Reduce) => Some(
                "under load, Riak loses the inputs of a reduce phase that follows a reduce phase, without an error: end \
                 the job with the first one, and reduce its results in the program",
            ),
            (PhaseKind::Link, PhaseKind::Map | PhaseKind::Link) if self.inputs.has_bucket_type() => Some(
                "links have no bucket type, so Riak would read other objects in the default type: end the job with \
                 `link`, and run a second job over `Inputs::keys(…).of_type(…)`",
            ),
            _ => None,
        }
    }

    /// Sets the argument of the last phase's function. A map phase with `{"do_prereduce": true}` is refused: see
    /// [`Riak::map_reduce_over`].
    pub fn arg(self, argument: impl Serialize) -> Self {
        let argument = serde_json::to_value(argument);
        self.member("arg", argument.map_err(|error| format!("an argument is no JSON: {error}")))
    }

    /// Keeps the results of the phase that was added last, even if other phases follow: see [`MapReduce::by_phase`].
    pub fn keep(self) -> Self {
        self.member("keep", Ok(Value::Bool(true)))
    }

    fn member(mut self, name: &'static str, value: Result<Value, String>) -> Self {
        let fault = match (value, self.phases.last_mut()) {
            (Ok(value), Some(phase)) => {
                phase.members[name] = value;
                return self;
            }
            (Ok(_), None) => format!("`{name}` applies to a phase: call it after the method that adds the phase"),
            (Err(fault), _) => fault,
        };
        self.fault.get_or_insert(fault);
        self
    }

    /// Sets the time limit that is sent with the job, and that Riak enforces. The default is the timeout of the client's
    /// calls. If these calls have no timeout, the job gets a day, provided that each result arrives within an hour.
    ///
    /// This is not a deadline, because a frozen node enforces nothing. For a deadline, set a timeout with [`Riak::with`].
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// Runs the job, and returns all results of the last phase.
    ///
    /// Riak returns the value of an object as text, which is parsed as JSON only if `T` does not accept text. So a
    /// `serde_json::Value` is a string. A job does not return keys, indexes and metadata with a value, so fields with
    /// `#[serde(skip)]` have their defaults: use a [query](crate::typed::IndexQuery) for such types.
    ///
    /// # Errors
    ///
    /// Fails if the call or a phase fails, or if a result is not a `T`.
    pub async fn all<T: DeserializeOwned>(self) -> Result<Vec<T>, MapReduceError> {
        self.stream().await?.try_collect().await
    }

    /// Runs the job, and returns the results of the last phase as they arrive. See [`MapReduce::all`] for their type.
    ///
    /// ```
    /// # riak_rustdoc::run(async |riak| {
    /// use riak_client::{Inputs, Location};
    ///
    /// let users = Inputs::keys(["ada", "alan"].map(|name| Location::new("users", name)));
    /// let mut values = riak.map_reduce_over(users).map_object_value().stream::<String>().await?;
    /// while let Some(value) = values.next().await {
    ///     println!("{}", value?);
    /// }
    /// # Ok(()) });
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if the job is invalid or cannot be sent, or if the first response is an error.
    pub async fn stream<T: DeserializeOwned>(self) -> Result<MapReduceResults<T>, MapReduceError> {
        let last = self.phases.len().saturating_sub(1);
        Ok(MapReduceResults::new(self.run().await?, last))
    }

    /// Runs the job, and returns the results of all phases that are [kept](MapReduce::keep), and of the last phase.
    ///
    /// ```
    /// # riak_rustdoc::run(async |riak| {
    /// use riak_client::Inputs;
    ///
    /// let results = riak
    ///     .map_reduce_over(Inputs::bucket("users"))
    ///     .map_object_value()
    ///     .keep()
    ///     .reduce_count_inputs()
    ///     .by_phase()
    ///     .await?;
    /// let (users, count) = (results.of::<String>(0)?, results.of::<u64>(1)?);
    /// # Ok(()) });
    /// ```
    ///
    /// # Errors
    ///
    /// Fails if the call or a phase fails.
    pub async fn by_phase(self) -> Result<PhaseResults, MapReduceError> {
        PhaseResults::collect(self.run().await?).await
    }

    async fn run(self) -> Result<Responses<RpbMapRedResp>, MapReduceError> {
        // An invalid job is reported before anything is listed.
        let mut job = self.job()?;
        if let Some(distinct) = self.inputs.without_repeats(self.riak).await? {
            job["inputs"] = distinct.to_json().map_err(MapReduceError::Job)?;
        }
        let message = RpbMapRedReq::new(job.to_string(), "application/json");
        let request =
            JobRequest { message, max_result_interval: self.effective_timeout().unwrap_or(MAX_RESULT_INTERVAL) };
        self.riak.map_reduce().run(&request).await.map_err(MapReduceError::from)
    }

    /// Returns the timeout of the job; `None` if neither the job nor the client has one.
    fn effective_timeout(&self) -> Option<Duration> {
        self.timeout.or_else(|| self.riak.carrier().timeout())
    }

    /// Returns the job as JSON.
    fn job(&self) -> Result<Value, MapReduceError> {
        if let Some(fault) = &self.fault {
            return Err(MapReduceError::Job(fault.clone()));
        }
        if self.phases.iter().any(Phase::has_prereduce) {
            let reason = "under load, Riak loses the results of a map phase with `do_prereduce`, without an error: remove \
                          it from the argument";
            return Err(MapReduceError::Job(reason.to_owned()));
        }
        let inputs = self.inputs.to_json().map_err(MapReduceError::Job)?;
        let phases = self.phases.iter().map(|phase| json!({ phase.kind.name(): phase.members }));
        let timeout = self.effective_timeout().unwrap_or(DEFAULT_TIMEOUT);
        // Riak interprets 0 as its default timeout, and its timers are limited to seven weeks.
        let timeout = u32::try_from(timeout.as_millis()).unwrap_or(u32::MAX).max(1);
        Ok(json!({ "inputs": inputs, "query": phases.collect::<Vec<_>>(), "timeout": timeout }))
    }
}

opaque_debug!(MapReduce<'c, C>: inputs);
