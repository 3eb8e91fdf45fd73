//! The phases of a job.
//!
//! Invariant: a phase gets all results of the previous phase, even if the client gets these results as well.

use riak_client::riak_kv::RpbContent;
use riak_runtime::Blob;
use riak_runtime::server::ErrorReply;

use super::fault::{self, Exception};
use super::inputs::{self, InputList};
use super::job::{Function, Job, Phase, Step, read_bucket};
use super::{MODULE, map_functions, reduce_functions};
use crate::bucket::Location;
use crate::erlang::json::{self, JsonError};
use crate::erlang::term::Term;
use crate::refusal::Refusal;
use crate::store::Store;

/// Riak's error for a map phase in JavaScript, which release 3.0 has removed.
const INVALID_PHASE_ERROR: &str =
    "The PhaseSpec part of the argument for riak_kv_mrc_map must be of one of the following forms:
   {modfun, Module :: atom(), Function :: atom()}
   {qfun, Function :: function()}
   {strfun, Source :: string()}
   {strfun, {Bucket :: binary(), Key :: binary()}}
";

/// The number of inputs that Riak collects before it calls a reduce function.
const DEFAULT_BATCH_SIZE: usize = 20;

/// Checks that the functions of all phases exist.
///
/// # Errors
///
/// The first error in Riak's order: reduce phases with source code are checked before the functions of other phases.
pub(super) fn check(phases: &[Phase]) -> Result<(), ErrorReply> {
    for phase in phases {
        match &phase.step {
            Step::Reduce(Function::Source, _) => {
                let trace = "error:{badmatch,{allow_strfun,false}}:[{riak_kv_w_reduce,reduce_compat,1}]";
                return Err(Refusal::Crash(trace.to_owned()).into());
            }
            Step::Reduce(Function::JavaScript(function), _) => {
                return Err(fault::no_clause("riak_kv_w_reduce", "reduce_compat", function));
            }
            _ => {}
        }
    }
    for (index, phase) in (0_i64..).zip(phases) {
        let (kind, label, arity, names, function) = match &phase.step {
            Step::Map(function, _) => ("xform_map", "PhaseSpec", 3, &map_functions::FUNCTION_NAMES[..], function),
            Step::Reduce(function, _) => ("reduce", "arg", 2, &reduce_functions::FUNCTION_NAMES[..], function),
            Step::Link(..) => continue,
        };
        let reason = match function {
            Function::JavaScript(_) => INVALID_PHASE_ERROR.to_owned(),
            Function::Named(module, _) if *module != MODULE => format!(
                "invalid module named in {label} function:\n must be a valid module name (failed to load {}: nofile)",
                Term::Atom(module.clone())
            ),
            Function::Named(_, name) if !names.iter().any(|existing| *name == **existing) => {
                format!("{label} specifies {MODULE}:{}/{arity}, which is not exported", Term::Atom(name.clone()))
            }
            _ => continue,
        };
        // Errors name the last phase by its number alone.
        let number = Term::integer(index);
        let is_last = usize::try_from(index + 1) == Ok(phases.len());
        let phase = if is_last { number } else { Term::pair(Term::atom(kind), number) };
        return Err(ErrorReply::new(format!("Phase {phase}: {reason}")));
    }
    Ok(())
}

/// Runs a job, and adds the results that it keeps to `kept_results`, each with the number of its phase.
///
/// # Errors
///
/// The error that has ended the job. Earlier results stay in `kept_results`.
pub(super) fn run(store: &Store, job: Job, kept_results: &mut Vec<(u32, Term)>) -> Result<(), ErrorReply> {
    let InputList { inputs: mut values, timed_out } = inputs::read(store, job.inputs, job.timeout)?;
    if job.phases.is_empty() {
        kept_results.extend(values.drain(..).map(|input| (0, input)));
    }
    for (index, phase) in (0..).zip(job.phases) {
        let mut results = Vec::new();
        let end = match &phase.step {
            // A reduce phase waits for the last input, which never arrives after a timeout.
            Step::Reduce(..) if timed_out => break,
            Step::Reduce(function, argument) => {
                reduce(index, function, argument, values).map(|reduced| results = reduced)
            }
            Step::Map(function, argument) => values
                .iter()
                .try_for_each(|input| map(store, index, function, argument, input).map(|new| results.extend(new))),
            Step::Link(bucket, tag) => values.iter().try_for_each(|input| {
                let found = ObjectInput::of_phase(index, input)?.object(store)?;
                let contents = found.map_or_default(|(contents, _)| contents);
                results.extend(links(&contents, bucket.as_ref(), tag.as_ref()));
                Ok(())
            }),
        };
        if phase.keep {
            kept_results.extend(results.iter().map(|result| (index, result.clone())));
        }
        end?;
        values = results;
    }
    if timed_out { Err(Refusal::Timeout.into()) } else { Ok(()) }
}

/// The input of a map or link phase.
pub(super) struct ObjectInput {
    pub(super) location: Location,
    pub(super) data: Term,
}

impl ObjectInput {
    /// Reads `{Bucket, Key}`, `{{Bucket, Key}, Data}`, `[Bucket, Key]` or `[Bucket, Key, Data]`.
    pub(super) fn read(input: &Term) -> Option<Self> {
        let undefined = Term::atom("undefined");
        let (bucket, key, data) = match input {
            Term::List(parts) => match &**parts {
                [bucket, key] => (bucket, key, &undefined),
                [bucket, key, data] => (bucket, key, data),
                _ => return None,
            },
            _ => match input.as_pair()? {
                (Term::Tuple(pair), data) => (pair.first()?, pair.get(1)?, data),
                (bucket, key) => (bucket, key, &undefined),
            },
        };
        let Term::Binary(key) = key else { return None };
        let location = Location { bucket: read_bucket(bucket)?, key: key.clone() };
        Some(Self { location, data: data.clone() })
    }

    /// Reads the input of this phase.
    ///
    /// # Errors
    ///
    /// If the term has another form. In Riak, the previous phase then cannot find a partition for the term.
    fn of_phase(phase: u32, input: &Term) -> Result<Self, ErrorReply> {
        Self::read(input).ok_or_else(|| {
            let raised = Exception::error("function_clause", "riak_kv_pipe_get", "bkey", vec![input.clone()]);
            fault::exception(phase.saturating_sub(1), raised, input)
        })
    }

    /// Reads the object: its versions and its vclock, or `None` if there is none.
    ///
    /// # Errors
    ///
    /// If there is no such bucket type.
    fn object(&self, store: &Store) -> Result<Option<(Vec<RpbContent>, Blob)>, ErrorReply> {
        match store.versions(&self.location) {
            Ok(found) => Ok(found),
            Err(refusal @ (Refusal::NoType | Refusal::Timeout)) => Err(inputs::store_error(&refusal)),
            // No replica has the object.
            Err(_) => Ok(None),
        }
    }
}

/// Passes one input through a map phase, and returns its results.
fn map(store: &Store, index: u32, function: &Function, argument: &Term, input: &Term) -> Result<Vec<Term>, ErrorReply> {
    let target = ObjectInput::of_phase(index, input)?;
    let found = target.object(store)?;
    let has_siblings = found.as_ref().is_some_and(|(contents, _)| contents.len() > 1);
    let object = found.map(|(contents, vclock)| map_functions::object(&target.location, &contents, &vclock));
    // The arguments of the phase's process, as errors show them.
    let received = || match &object {
        Some(object) => Term::Tuple(vec![Term::atom("ok"), object.clone(), target.data.clone()]),
        None => Term::Tuple(vec![map_functions::not_found(), target.location.to_term(), target.data.clone()]),
    };
    match function {
        // With siblings, all functions except `map_identity` fail. Riak's error contains partition ids, which are rarely
        // UTF-8. So Riak cannot write the error as JSON, and responds with the error of its JSON library.
        Function::Named(_, name) if has_siblings && *name != "map_identity" => Err(JsonError::text().into()),
        Function::Named(_, name) => {
            let object = object.clone().unwrap_or_else(map_functions::not_found);
            match map_functions::call(name, object, &target.data, argument) {
                Ok(Term::List(results)) => Ok(results),
                Ok(_) => Err(fault::result_is_no_list(index, &received())),
                Err(raised) => Err(fault::exception(index, raised, &received())),
            }
        }
        _ => {
            // In Riak, the process for the function does not start.
            let error = Term::List(vec![Term::atom("worker_startup_failed")]);
            Err(fault::cannot_forward(index, &error, input))
        }
    }
}

/// Returns the links of all versions that go to this bucket with this tag, sorted.
fn links(contents: &[RpbContent], bucket: Option<&Blob>, tag: Option<&Blob>) -> impl Iterator<Item = Term> + use<> {
    let mut links: Vec<[Blob; 3]> = Vec::new();
    for link in contents.iter().flat_map(|content| &content.links) {
        let parts = [&link.bucket, &link.key, &link.tag].map(|part| part.clone().unwrap_or_default());
        if bucket.is_none_or(|bucket| parts[0] == *bucket) && tag.is_none_or(|tag| parts[2] == *tag) {
            links.push(parts);
        }
    }
    links.sort();
    links.dedup();
    links.into_iter().map(|parts| Term::List(parts.map(Term::Binary).into()))
}

/// Passes all inputs through a reduce phase, and returns its results.
fn reduce(index: u32, function: &Function, argument: &Term, inputs: Vec<Term>) -> Result<Vec<Term>, ErrorReply> {
    // Jobs with other functions have been refused before.
    let Function::Named(_, name) = function else { return Ok(Vec::new()) };
    let at_end = |raised| fault::exception_at_end(index, raised);
    if inputs.is_empty() {
        return reduce_functions::call(name, inputs).map_err(at_end);
    }
    let size = batch_size(argument);
    let mut reduced = Vec::new();
    for batch in inputs.chunks(size) {
        reduced.extend_from_slice(batch);
        reduced = reduce_functions::call(name, reduced).map_err(|raised| match batch.last() {
            // A full batch is reduced when its last input arrives, and the remaining inputs after the end of the input.
            Some(last) if batch.len() == size => fault::exception(index, raised, last),
            _ => at_end(raised),
        })?;
    }
    Ok(reduced)
}

/// Returns how many inputs a reduce phase collects for each call, which its argument can set.
fn batch_size(argument: &Term) -> usize {
    let options = match argument {
        Term::List(options) => options,
        _ => json::members(argument).unwrap_or_default(),
    };
    let option = |name: &str| {
        options.iter().find_map(|option| match option.as_pair() {
            Some((Term::Atom(key) | Term::Binary(key), value)) if *key == name => Some(value.clone()),
            _ => option.is_atom(name).then(|| Term::atom("true")),
        })
    };
    if option("reduce_phase_only_1").is_some_and(|only| only.is_atom("true")) {
        return usize::MAX;
    }
    match option("reduce_phase_batch_size") {
        Some(Term::Integer(size)) => usize::try_from(size).map_or(1, |size| size.max(1)),
        _ => DEFAULT_BATCH_SIZE,
    }
}
