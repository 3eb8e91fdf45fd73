//! [`MapReduceResults`] and [`PhaseResults`]: the results of a job as Rust types.
//!
//! Invariant: a result that cannot be converted to `T` is an error. No result is skipped. The text of an error quotes
//! no stored value, because errors are logged.

use std::collections::BTreeMap;
use std::fmt;
use std::marker::PhantomData;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures_util::{Stream, StreamExt};
use riak_runtime::client::{CallError, Excerpt, Responses};
use serde::de::value::SeqAccessDeserializer;
use serde::de::{Deserialize, DeserializeOwned, Deserializer, MapAccess, SeqAccess, Visitor};
use serde_json::{Value, json};

use super::erlang_text;
use crate::riak_kv::RpbMapRedResp;
use crate::typed::without_quoted_value;

/// The results of a job's last phase, as they arrive: see [`MapReduce::stream`](crate::map_reduce::MapReduce::stream).
///
/// Dropping them before the end closes their connection, which stops the job.
#[must_use = "a stream occupies its connection until it is dropped"]
pub struct MapReduceResults<T> {
    parts: Responses<RpbMapRedResp>,
    last_phase: usize,
    /// The results of the part that arrived last.
    part_results: std::vec::IntoIter<Value>,
    result: PhantomData<fn() -> T>,
}

impl<T: DeserializeOwned> MapReduceResults<T> {
    pub(super) fn new(parts: Responses<RpbMapRedResp>, last_phase: usize) -> Self {
        Self { parts, last_phase, part_results: Vec::new().into_iter(), result: PhantomData }
    }

    /// Returns the next result; `None` after the last result and after an error of the job.
    ///
    /// No result is lost if the future is dropped.
    pub async fn next(&mut self) -> Option<Result<T, MapReduceError>> {
        StreamExt::next(self).await
    }
}

impl<T: DeserializeOwned> Stream for MapReduceResults<T> {
    type Item = Result<T, MapReduceError>;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let results = self.get_mut();
        loop {
            if let Some(value) = results.part_results.next() {
                return Poll::Ready(Some(convert_result(results.last_phase, &value)));
            }
            let Some(part) = ready!(results.parts.poll_next_unpin(cx)) else { return Poll::Ready(None) };
            let (phase, values) = parse_part(&part?)?;
            if phase == results.last_phase {
                results.part_results = values.into_iter();
            }
        }
    }
}

opaque_debug!(MapReduceResults<T>);

/// The results of a job by phase: see [`MapReduce::by_phase`](crate::map_reduce::MapReduce::by_phase).
#[derive(Clone, Debug)]
pub struct PhaseResults(BTreeMap<usize, Vec<Value>>);

impl PhaseResults {
    pub(super) async fn collect(mut parts: Responses<RpbMapRedResp>) -> Result<Self, MapReduceError> {
        let mut results: BTreeMap<usize, Vec<Value>> = BTreeMap::new();
        while let Some(part) = parts.next().await {
            let (phase, values) = parse_part(&part?)?;
            results.entry(phase).or_default().extend(values);
        }
        Ok(Self(results))
    }

    /// Returns the results of a phase, counted from 0. The list is empty if the phase was not kept.
    ///
    /// # Errors
    ///
    /// Fails if a result is not a `T`.
    pub fn of<T: DeserializeOwned>(&self, phase: usize) -> Result<Vec<T>, MapReduceError> {
        let values = self.0.get(&phase).into_iter().flatten();
        values.map(|value| convert_result(phase, value)).collect()
    }
}

/// Returns the phase and the results in a part of the job's response.
fn parse_part(part: &RpbMapRedResp) -> Result<(usize, Vec<Value>), MapReduceError> {
    let phase = part.phase.and_then(|phase| usize::try_from(phase).ok()).unwrap_or(0);
    let Some(response) = &part.response else { return Ok((phase, Vec::new())) };
    let mut json = serde_json::Deserializer::from_slice(response);
    let values = json.deserialize_any(ErlangList).and_then(|values| json.end().map(|()| values));
    values.map(|values| (phase, values)).map_err(|error| MapReduceError::Result {
        phase,
        value: response.to_string(),
        reason: error.to_string(),
    })
}

/// Reads an Erlang list in JSON. Riak writes a list of pairs, such as the result of `reduce_plist_sum`, as an object,
/// in which a name may occur several times.
struct ErlangList;

impl<'de> Visitor<'de> for ErlangList {
    type Value = Vec<Value>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of results")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, list: A) -> Result<Vec<Value>, A::Error> {
        Vec::deserialize(SeqAccessDeserializer::new(list))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut pairs: A) -> Result<Vec<Value>, A::Error> {
        let mut values = Vec::new();
        while let Some((name, value)) = pairs.next_entry::<String, Value>()? {
            values.push(json!([name, value]));
        }
        Ok(values)
    }
}

fn convert_result<T: DeserializeOwned>(phase: usize, value: &Value) -> Result<T, MapReduceError> {
    let error = match T::deserialize(value) {
        Ok(result) => return Ok(result),
        Err(error) => error,
    };
    // Riak returns the value of an object as text, whatever its content type.
    let error = match value.as_str().map(serde_json::from_str) {
        Some(Ok(result)) => return Ok(result),
        Some(Err(text_error)) if text_error.is_data() => text_error,
        _ => error,
    };
    let mut reason = reason_without_value::<T>(&error.to_string());
    if value == "" {
        reason += " (an erased object has an empty value, and so has a deleted one until Riak has removed it: take the \
                   inputs from an index of your own, which has neither)";
    }
    Err(MapReduceError::Result { phase, value: value.to_string(), reason })
}

/// Returns why a result is not a `T`, from the text of `serde`'s error.
fn reason_without_value<T>(error: &str) -> String {
    if error.starts_with("missing field `") {
        return error.to_owned();
    }
    // The `Deserialize` impl of any type can quote its input, in any words.
    without_quoted_value(error).unwrap_or_else(|| format!("expected a `{}`", std::any::type_name::<T>()))
}

/// Why a job of map-reduce has failed.
///
/// The text quotes no stored values. `{:?}` prints the same text as `{}`, because `main` and `unwrap` use `{:?}`; `{:#?}`
/// shows the structure, whose fields can contain such values.
#[derive(Clone)]
#[non_exhaustive]
pub enum MapReduceError {
    /// The job is invalid, for this reason. Nothing was sent.
    Job(String),
    /// The call failed, or Riak refused the job.
    Call(CallError),
    /// The function of a phase failed.
    Phase {
        /// The phase, counted from 0.
        phase: usize,
        /// The reason that Erlang reports.
        reason: String,
        /// The input of the function, if Riak reports it.
        input: Option<String>,
    },
    /// A result is not of the type that was asked for.
    Result {
        /// The phase, counted from 0.
        phase: usize,
        /// The result in JSON.
        value: String,
        /// What is wrong with it.
        reason: String,
    },
}

impl From<CallError> for MapReduceError {
    fn from(error: CallError) -> Self {
        let Some(text) = error.server_error().map(|error| &error.text) else { return Self::Call(error) };
        // Riak returns the error as JSON if a function has failed.
        let failure: Value = serde_json::from_slice(text).unwrap_or_default();
        let text = |name: &str| failure.get(name).and_then(Value::as_str).map(str::to_owned);
        let phase = failure.get("phase").and_then(Value::as_u64).and_then(|phase| usize::try_from(phase).ok());
        match (phase, text("error")) {
            (Some(phase), Some(reason)) => Self::Phase { phase, reason, input: text("input") },
            _ => Self::Call(error),
        }
    }
}

/// How the reason of a phase begins if its function has expected a single value, and has found siblings.
const SIBLINGS_REASON: &str = "{badmatch,[{{dict,";

const HAS_SIBLINGS: &str = "has siblings, which the built-in functions cannot read: replace them, for example with \
                            `merge_siblings()`, or `erase` an erased object again";

/// Reports whether Riak has failed to write a result as JSON, or the error about an object with siblings, which can have any
/// bytes. Riak then returns a stack trace of its JSON library, and closes the connection.
fn is_json_encoding_error(error: &CallError) -> bool {
    let text = error.server_error().map_or_default(|error| error.text.to_string_lossy());
    text.starts_with("Error processing stream message: ")
        && ["mochijson2", "json_encode"].iter().any(|name| text.contains(name))
}

impl fmt::Display for MapReduceError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Job(reason) => write!(f, "the job was not sent: {reason}"),
            Self::Call(error) if is_json_encoding_error(error) => write!(
                f,
                "either an object {HAS_SIBLINGS}. Or Riak cannot write a result as JSON: values and keys have to be UTF-8, \
                 which the formats `cbor`, `msgpack` and `protobuf` are not, and whole objects need a further phase. \
                 Read such objects with a query or `get_many`, or let an Erlang function of yours make text of them. \
                 In a bucket type, Riak also cannot write the keys that a reduce phase such as `reduce_sort` returns: \
                 run the job without phases",
            ),
            Self::Call(error) => error.fmt(f),
            Self::Phase { phase, reason, input } => {
                write!(f, "phase {phase} has failed: {}", Excerpt(erlang_text::leading_atoms(reason)))?;
                let object = input.as_deref().and_then(erlang_text::object_name);
                object.map_or(Ok(()), |object| write!(f, ", for the object {}", Excerpt(object)))?;
                if reason.starts_with(SIBLINGS_REASON) {
                    write!(f, ": the object {HAS_SIBLINGS}")?;
                }
                Ok(())
            }
            Self::Result { phase, reason, .. } => {
                write!(f, "a result of phase {phase} is not of the type asked for: {}", Excerpt(reason))
            }
        }
    }
}

riak_runtime::debug_as_text! {
    MapReduceError: Job(reason) Call(error) Phase { phase, reason, input } Result { phase, value, reason }
}

// `source` returns `None`, since the text of this error includes the text of its cause.
impl std::error::Error for MapReduceError {}

#[cfg(test)]
mod tests {
    use super::*;

    /// The reason is from a real node, in short.
    #[test]
    fn a_phase_that_has_failed_on_siblings_names_them() {
        let text = |reason: &str| MapReduceError::Phase { phase: 0, reason: reason.into(), input: None }.to_string();
        assert!(text(r#"{badmatch,[{{dict,4,16},<<"a">>},{{dict,4,16},<<"b">>}]}"#).contains("has siblings"));
        assert_eq!(text("{badmatch,error}"), "phase 0 has failed: badmatch, error");
    }

    #[test]
    fn each_pair_of_an_erlang_list_is_a_result() {
        let results = |response: &'static str| {
            let part = RpbMapRedResp { phase: Some(1), response: Some(response.into()), ..RpbMapRedResp::default() };
            parse_part(&part).map(|(phase, values)| (phase, Value::from(values).to_string()))
        };
        assert_eq!(results("[1,[2]]").unwrap(), (1, "[1,[2]]".to_owned()));
        let pairs = results(r#"{"nuts":2,"salt":1,"nuts":3}"#).unwrap();
        assert_eq!(pairs, (1, r#"[["nuts",2],["salt",1],["nuts",3]]"#.to_owned()));
        assert!(results("[1").unwrap_err().to_string().contains("phase 1"));
    }
}
