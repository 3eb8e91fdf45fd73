//! Summarises a run as JSON: its failed calls, wrong results, time, requests and connections. `.ci/compare-client`
//! compares these figures between two versions of the client.

use serde_json::{Value, json};

use crate::calls::Answer;
use crate::history::{History, Outcome};
use crate::rules::{is_late, unexcused_untruth};
use crate::scenario::Job;

pub(crate) fn to_json(history: &History<'_>) -> Value {
    let scenario = history.scenario;
    json!({
        "seed": scenario.seed,
        "kind": format!("{:?}", scenario.kind),
        "scenario": scenario.summary(),
        "requests": history.requests,
        "connections": history.peak_connections,
        "jobs": scenario.jobs().map(|job| job_to_json(history, job)).collect::<Vec<_>>(),
    })
}

fn job_to_json(history: &History<'_>, job: &Job) -> Value {
    let outcomes = || history.log.outcomes.iter().filter(|outcome| outcome.job.id == job.id);
    let calls = |matches: &dyn Fn(&Outcome) -> bool| {
        outcomes().filter(|outcome| matches(outcome)).map(|outcome| (outcome.key, outcome.mark)).collect::<Vec<_>>()
    };
    let (start, end) =
        (outcomes().map(|outcome| outcome.period.start).min(), outcomes().map(|outcome| outcome.period.end).max());
    let first_error = outcomes().find_map(|outcome| match &outcome.answer {
        Answer::Failed(error) => Some(error.cause().to_string()),
        _ => None,
    });
    json!({
        "job": format!("{:?} of {} keys ({:?}, {} bytes, n_val {})", job.method, job.keys, job.before, job.size, job.n_val),
        "calls": job.keys * job.callers,
        // A call that goes on past its limit has not succeeded, even if it ends well after the faults have.
        "failed": calls(&|outcome| matches!(outcome.answer, Answer::Failed(_)) || is_late(history, outcome)),
        "untrue": calls(&|outcome| unexcused_untruth(history, outcome).is_some()),
        "error": first_error,
        // A job that never ends has no outcome.
        "seconds": start.zip(end).map_or(3600.0, |(start, end)| end.saturating_sub(start).as_secs_f64()),
    })
}
