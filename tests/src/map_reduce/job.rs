//! [`Job`]: a map-reduce job, decoded from JSON or Erlang terms.

use riak_client::riak_kv::RpbIndexReq;
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_runtime::Blob;
use riak_runtime::server::ErrorReply;

use super::fault;
use crate::bucket::{Bucket, DEFAULT_TYPE};
use crate::erlang::term::Term;
use crate::index::{IndexTerm, normalize_name};
use crate::refusal::IndexFault;

/// The default timeout of a job, in milliseconds.
pub(super) const DEFAULT_TIMEOUT_MS: u32 = 60_000;

/// A job.
#[derive(Debug)]
pub(super) struct Job {
    pub(super) inputs: Inputs,
    pub(super) phases: Vec<Phase>,
    /// In milliseconds.
    pub(super) timeout: u32,
}

/// The inputs of the first phase.
#[derive(Debug)]
pub(super) enum Inputs {
    /// Keys that the job lists, each with or without key data.
    Keys(Vec<Term>),
    /// The keys of a bucket that pass all filters.
    Bucket(Bucket, Vec<Term>),
    /// The results of an index query.
    Index(Bucket, IndexRange),
    /// The results of a search.
    Search,
    /// The results of an Erlang function: its module, name and argument.
    Generated(Term, Term, Term),
}

/// A range of terms of an index, both ends included.
#[derive(Debug)]
pub(super) struct IndexRange {
    index: Blob,
    first: Blob,
    last: Blob,
}

/// One step of a job.
#[derive(Debug)]
pub(super) struct Phase {
    pub(super) step: Step,
    /// Whether the client gets the results.
    pub(super) keep: bool,
}

/// The action of a phase.
#[derive(Debug)]
pub(super) enum Step {
    /// Calls a function with each object that the inputs name.
    Map(Function, Term),
    /// Calls a function with all inputs.
    Reduce(Function, Term),
    /// Follows the links of the objects to this bucket with this tag. `None` matches any bucket or tag.
    Link(Option<Blob>, Option<Blob>),
}

/// The function of a phase.
#[derive(Debug)]
pub(super) enum Function {
    /// A function of a module.
    Named(Blob, Blob),
    /// Erlang source code, or the bucket and key of an object that contains it.
    Source,
    /// A JavaScript function, as the phase specifies it.
    JavaScript(Term),
}

/// Reads a bucket: a name, or a pair of a type and a name.
pub(super) fn read_bucket(term: &Term) -> Option<Bucket> {
    match term {
        Term::Binary(name) => Some(Bucket::named(None, name)),
        Term::Tuple(pair) | Term::List(pair) => match &**pair {
            // In a job, Riak does not treat the type `default` as the absence of a type, so this bucket has no objects.
            // A bucket with an empty name is always empty, too.
            [Term::Binary(bucket_type), Term::Binary(_)] if *bucket_type == *DEFAULT_TYPE => {
                Some(Bucket::named(None, &Blob::new()))
            }
            [Term::Binary(bucket_type), Term::Binary(name)] => Some(Bucket::named(Some(bucket_type), name)),
            _ => None,
        },
        _ => None,
    }
}

impl IndexRange {
    /// Reads the ends of a range: binaries or integers.
    ///
    /// # Errors
    ///
    /// If an end does not fit the index.
    pub(super) fn read(index: &Term, ends: [&Term; 2]) -> Result<Self, ErrorReply> {
        let Term::Binary(index) = index else {
            return Err(fault::no_clause("riak_index", "normalize_index_field", index));
        };
        let index = normalize_name(index);
        let (mut terms, mut faults) = (Vec::new(), Vec::new());
        for end in ends {
            let text = match end {
                Term::Binary(text) => text.clone(),
                Term::Integer(integer) => integer.to_string().into(),
                _ => Blob::new(),
            };
            match IndexTerm::parse(&index, &text) {
                // Only binaries are terms of a binary index.
                Ok(term) if matches!((&term, end), (IndexTerm::Integer(_), _) | (_, Term::Binary(_))) => {
                    terms.push(term);
                }
                Err(IndexFault::UnknownType(index)) => {
                    faults.push(Term::pair(Term::atom("unknown_field_type"), Term::Binary(index)));
                }
                _ => {
                    let value = Term::pair(Term::Binary(index.clone()), end.clone());
                    faults.push(Term::pair(Term::atom("field_parsing_failed"), value));
                }
            }
        }
        // Riak sorts the ends, so they can be in any order. It sorts the errors as well.
        terms.sort();
        faults.sort_by(Term::order);
        faults.dedup();
        match (&*terms, &*faults) {
            ([first, last], []) => Ok(Self { index, first: first.to_blob(), last: last.to_blob() }),
            _ => Err(fault::invalid_job("inputs", Term::List(faults))),
        }
    }

    /// Returns the query for the range in a bucket. `timeout` is in milliseconds.
    pub(super) fn query(self, bucket: &Bucket, timeout: u32) -> RpbIndexReq {
        RpbIndexReq {
            timeout: Some(timeout),
            r#type: Some(bucket.bucket_type.clone()),
            range_min: Some(self.first),
            range_max: Some(self.last),
            ..RpbIndexReq::new(&bucket.name, self.index, IndexQueryType::Range)
        }
    }
}
