//! Map-reduce: jobs with the Erlang functions that a node ships.
//!
//! `json_job` and `term_job` read a [`Job`] from its two encodings, `inputs` reads its inputs from the store, and
//! `phases` passes them through the functions of `riak_kv_mapreduce`, which are in `map_functions` and
//! `reduce_functions`.
//!
//! Invariant: all values are Erlang terms, as in Riak, so that functions accept the same values and sort them in the
//! same order.
//!
//! Riak runs the phases concurrently. Here, each phase ends before the next one begins, so that results arrive in the
//! order of phases and inputs, and all results before an error are sent.

mod fault;
mod inputs;
mod job;
mod json_job;
mod key_filters;
mod map_functions;
#[cfg(any(feature = "tls", feature = "tls-ring"))]
mod permissions;
mod phases;
mod reduce_functions;
mod term_job;

use riak_client::riak_kv::{RpbMapRedReq, RpbMapRedResp};
use riak_runtime::server::ErrorReply;

use crate::bucket::Location;
use crate::erlang::json;
use crate::erlang::term::Term;
use crate::refusal::Refusal;
use crate::store::{Deadline, Store};
use job::Job;

/// The module whose functions a node ships.
const MODULE: &str = "riak_kv_mapreduce";

/// The encoding of results.
#[derive(Clone, Copy, Debug)]
enum Encoding {
    Json,
    /// JSON for the inputs of a job without phases, which Riak converts to lists.
    JsonKeys,
    Erlang,
}

/// The results of the phases with `keep`, and the error that has ended the job, if any.
#[derive(Debug)]
pub(crate) struct Outcome {
    encoding: Encoding,
    /// Each result with the number of its phase.
    kept_results: Vec<(u32, Term)>,
    pub(crate) end: Result<(), ErrorReply>,
}

/// Runs a job, which waits for frozen nodes until its timeout.
///
/// # Errors
///
/// If the job is refused before it starts.
pub(crate) async fn run(store: &Store, request: &RpbMapRedReq) -> Result<Outcome, ErrorReply> {
    let deadline = Deadline::of_scan(Some(read(request)?.1.timeout));
    let is_timeout =
        |result: &Result<Outcome, _>| result.as_ref().is_ok_and(|outcome| outcome.end == Err(Refusal::Timeout.into()));
    // Jobs only read, so that they can be run again.
    store.repeat_while(is_timeout, deadline, || run_once(store, request)).await
}

fn run_once(store: &Store, request: &RpbMapRedReq) -> Result<Outcome, ErrorReply> {
    let (encoding, job) = read(request)?;
    phases::check(&job.phases)?;
    let mut kept_results = Vec::new();
    let end = phases::run(store, job, &mut kept_results);
    Ok(Outcome { encoding, kept_results, end })
}

/// Returns the permissions that a user needs for a job, each with the bucket that it applies to, or `any`. An invalid
/// job needs none.
#[cfg(any(feature = "tls", feature = "tls-ring"))]
pub(crate) fn required_permissions(request: &RpbMapRedReq) -> Vec<(&'static str, String)> {
    read(request).map_or_else(|_| Vec::new(), |(_, job)| permissions::for_inputs(&job.inputs))
}

/// Reports whether a job has a link phase.
#[cfg(any(feature = "tls", feature = "tls-ring"))]
pub(crate) fn follows_links(request: &RpbMapRedReq) -> bool {
    read(request).is_ok_and(|(_, job)| job.phases.iter().any(|phase| matches!(phase.step, job::Step::Link(..))))
}

fn read(request: &RpbMapRedReq) -> Result<(Encoding, Job), ErrorReply> {
    match request.content_type.as_slice() {
        b"application/json" => {
            let job = json_job::read(&request.request)?;
            Ok((if job.phases.is_empty() { Encoding::JsonKeys } else { Encoding::Json }, job))
        }
        b"application/x-erlang-binary" => Ok((Encoding::Erlang, term_job::read(&request.request)?)),
        other => Err(fault::invalid_job("unknown_content_type", Term::binary(other))),
    }
}

impl Outcome {
    /// Returns the responses of the node: one for each result.
    pub(crate) fn take_responses(&mut self) -> impl Iterator<Item = Result<RpbMapRedResp, ErrorReply>> + use<> {
        let encoding = self.encoding;
        std::mem::take(&mut self.kept_results).into_iter().map(move |(phase, result)| {
            let response = match encoding {
                Encoding::Json => json::encode(&Term::List(vec![result]))?.into(),
                Encoding::JsonKeys => json::encode(&Term::List(vec![as_list(result)]))?.into(),
                Encoding::Erlang => Term::List(vec![result]).encode().into(),
            };
            Ok(RpbMapRedResp { phase: Some(phase), response: Some(response), ..RpbMapRedResp::default() })
        })
    }
}

/// Returns an input as `[bucket, key]`, with the key data and the type if there are any.
fn as_list(input: Term) -> Term {
    let Some(phases::ObjectInput { location, data }) = phases::ObjectInput::read(&input) else { return input };
    let Location { bucket, key } = location;
    let has_type = !bucket.has_default_type();
    let mut parts = vec![Term::Binary(bucket.name), Term::Binary(key)];
    if data.is_atom("undefined") {
        parts.extend(has_type.then(|| Term::atom("null")));
    } else {
        parts.push(data);
    }
    parts.extend(has_type.then_some(Term::Binary(bucket.bucket_type)));
    Term::List(parts)
}
