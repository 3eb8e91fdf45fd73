//! The inputs of jobs, read from the store.
//!
//! Invariant: a key from a listing or an index query is `{Bucket, Key}`, or `{{{Type, Bucket}, Key}, undefined}` in a
//! bucket with a type. A key that the job itself lists keeps the form that it has in the job.

use riak_client::riak_kv::RpbListKeysReq;
use riak_runtime::Blob;
use riak_runtime::server::ErrorReply;

use super::fault;
use super::job::Inputs;
use super::key_filters;
use crate::bucket::Bucket;
use crate::erlang::term::Term;
use crate::refusal::Refusal;
use crate::store::Store;

/// The inputs that are read before the job's timeout expires.
pub(super) struct InputList {
    pub(super) inputs: Vec<Term>,
    pub(super) timed_out: bool,
}

/// Reads the inputs. `timeout` is in milliseconds.
///
/// # Errors
///
/// If the node does not support such inputs.
pub(super) fn read(store: &Store, inputs: Inputs, timeout: u32) -> Result<InputList, ErrorReply> {
    match inputs {
        Inputs::Keys(inputs) => Ok(InputList { inputs, timed_out: false }),
        Inputs::Bucket(bucket, filters) => {
            let request = RpbListKeysReq {
                r#type: Some(bucket.bucket_type.clone()),
                timeout: Some(timeout),
                ..RpbListKeysReq::new(&bucket.name)
            };
            let found = store.list_keys(&request).map_err(|refusal| store_error(&refusal))?;
            let keys = key_filters::apply(&bucket, &filters, found.parts.concat())?;
            Ok(InputList { inputs: with_bucket(&bucket, keys), timed_out: found.timed_out })
        }
        Inputs::Index(bucket, range) => {
            let request = range.query(&bucket, timeout);
            let found = store.index(&request).map_err(|refusal| store_error(&refusal))?;
            let keys = found.parts.into_iter().flat_map(|part| part.keys).collect();
            Ok(InputList { inputs: with_bucket(&bucket, keys), timed_out: found.timed_out })
        }
        Inputs::Search => {
            let reason = Term::pair(Term::atom("error"), Term::string(b"search not enabled"));
            Err(fault::invalid_inputs(&reason))
        }
        Inputs::Generated(module, function, argument) => {
            let call = Term::Tuple(vec![Term::atom("modfun"), module.clone(), function.clone(), argument]);
            Err(fault::invalid_inputs(&format!("{{{call},error,undef,[{{{module},{function},3}}]}}")))
        }
    }
}

fn with_bucket(bucket: &Bucket, keys: Vec<Blob>) -> Vec<Term> {
    let (name, has_type) = (bucket.to_term(), !bucket.has_default_type());
    let input = |key| {
        let input = Term::pair(name.clone(), Term::Binary(key));
        if has_type { Term::pair(input, Term::atom("undefined")) } else { input }
    };
    keys.into_iter().map(input).collect()
}

/// Returns the error of inputs that the store refuses.
pub(super) fn store_error(refusal: &Refusal) -> ErrorReply {
    match refusal {
        // In Riak, the process that sends the inputs crashes, because it finds no `n_val`.
        Refusal::NoType | Refusal::NoTypeNamed(_) => {
            fault::invalid_inputs(&"{badarg,[{lists,keyfind,[n_val,1,{error,no_type}]}]}")
        }
        Refusal::Timeout => Refusal::Timeout.into(),
        other => fault::invalid_inputs(&format!("{{error,{other}}}")),
    }
}
