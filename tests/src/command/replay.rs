//! `riak-node replay`: sends recorded requests again, and compares the responses.

use std::collections::HashMap;
use std::fs;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use riak_codegen::model::Kind;
use riak_dynamic::arguments::SchemaArgs;
use riak_dynamic::json::{self, Binary};
use riak_dynamic::message::{Field, Message, Value};
use riak_dynamic::wire::{Fields, Raw, put};
use riak_dynamic::{Protocol, quote};
use riak_runtime::Frame;
use serde_json::{Map, Value as Json, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

use crate::display::shortened;
use crate::transcript::{RecordedExchange, SentData};
use crate::{address, bucket_type, print, text};

/// Timeout for a response. Riak's own limit is a minute.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(70);

/// How long to wait for the node to close a connection that the recorded node closed.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// The beginnings of errors that end with a stack trace.
const STACK_TRACE_PREFIXES: [&str; 3] =
    ["Error processing incoming message: ", "Error processing stream message: ", "{invalid_json,"];

/// Send recorded requests to a node, and print where its responses differ from the recorded ones
#[derive(clap::Args)]
#[command(after_help = "\
Recorded writes change the node's data again. Differences that any two nodes have are ignored:
clocks, times, generated keys, the names of nodes, stack traces, and the order of lists.")]
pub(crate) struct ReplayArgs {
    /// A recording of `riak-node inspect --record`
    file: PathBuf,
    /// The node; without one, a new and empty one in this program
    #[arg(value_name = "HOST[:PORT]", value_parser = address::parse_node_address)]
    node: Option<String>,
    #[command(flatten)]
    schema: SchemaArgs,
}

pub(crate) async fn run(args: ReplayArgs) -> Result<ExitCode, String> {
    let protocol = args.schema.protocol_for_logs()?;
    let path = args.file.to_string_lossy();
    let path = quote::argument(&path);
    let bytes = fs::read(&args.file).map_err(|error| format!("{path}: {error}"))?;
    let text = text::read(&bytes).ok_or_else(|| {
        format!("{path}: this is no text in UTF-8; name a file that `riak-node inspect --record` has written")
    })?;
    let lines = text.lines().enumerate().filter(|(_, line)| !line.trim().is_empty());
    let recorded: Vec<RecordedExchange> = lines
        .map(|(at, line)| RecordedExchange::parse(line).map_err(|error| format!("{path}: line {} {error}", at + 1)))
        .collect::<Result<_, _>>()?;
    if recorded.is_empty() {
        return Err(format!("{path}: there are no requests in this file, so that nothing is compared"));
    }
    // Keeps the node that this program starts alive until the end of the function.
    let mut own_node = None;
    let address = if let Some(address) = args.node {
        address
    } else {
        let node = bucket_type::node_with(&[])?.start().await.map_err(|error| error.to_string())?;
        own_node.insert(node).addr().to_string()
    };
    let mut replay = Replay { protocol, address, socket: None, tokens: HashMap::new() };
    let mut different = 0;
    for exchange in &recorded {
        let differences = replay.replay_exchange(exchange).await?;
        different += usize::from(!differences.is_empty());
        for difference in differences {
            print(&format!("{}: {difference}\n", exchange.name))?;
        }
    }
    print(&format!("{} requests, {different} with other answers\n", recorded.len()))?;
    Ok(if different == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

struct Replay {
    protocol: &'static Protocol,
    address: String,
    socket: Option<TcpStream>,
    /// Maps the vclocks, contexts and keys of the recorded node to those of this node.
    tokens: HashMap<Vec<u8>, Vec<u8>>,
}

impl Replay {
    /// Sends the requests of an exchange again, and returns the differences between the responses.
    async fn replay_exchange(&mut self, recorded: &RecordedExchange) -> Result<Vec<String>, String> {
        let connection_error =
            |error: std::io::Error| format!("{}: the connection to the node failed: {error}", recorded.name);
        // The node may have closed the previous connection although the recorded node kept it open.
        let is_open = |socket: &TcpStream| socket.try_read(&mut [0]).is_err();
        let mut socket = match self.socket.take().filter(is_open) {
            Some(socket) => socket,
            None => TcpStream::connect(&self.address)
                .await
                .map_err(|error| format!("cannot connect to {}: {error}", self.address))?,
        };
        let mut bytes = Vec::new();
        for sent in &recorded.send {
            match sent {
                SentData::Frame(frame) => {
                    let body = self.with_own_tokens(frame);
                    let length = u32::try_from(body.len() + 1).map_err(|error| error.to_string())?;
                    bytes.extend(length.to_be_bytes());
                    bytes.push(frame.code);
                    bytes.extend(body);
                }
                SentData::Raw(raw) => bytes.extend(raw),
            }
        }
        socket.write_all(&bytes).await.map_err(connection_error)?;
        let stream = self.ended_stream(recorded);
        let mut responses: Vec<Frame> = Vec::new();
        let last_difference = loop {
            let is_last = match (responses.last(), stream) {
                (Some(last), Some(request)) => self.protocol.is_last_response(request, last),
                _ => responses.len() >= recorded.recv.len(),
            };
            // After the last response, only the end of the connection can follow.
            let limit = if is_last { CLOSE_TIMEOUT } else { RESPONSE_TIMEOUT };
            if is_last && !recorded.closed {
                break None;
            }
            match timeout(limit, read_frame(&mut socket)).await {
                Ok(Some(response)) => responses.push(response),
                Ok(None) if recorded.closed => break None,
                Ok(None) => break Some("the node closed the connection, which the recorded one did not"),
                Err(_) if is_last => {
                    break Some("the node left the connection open, which the recorded one closed");
                }
                Err(_) => break Some("the node does not respond"),
            }
        };
        let mut differences = self.compare(&recorded.recv, &responses);
        differences.extend(last_difference.map(str::to_owned));
        // The connection cannot be used again if raw bytes may have left half a frame on it, or if a response is
        // outstanding.
        let is_raw = recorded.send.iter().any(|sent| matches!(sent, SentData::Raw(_)));
        let is_within_stream =
            stream.is_none() && last_request(recorded).is_some_and(|last| self.protocol.is_streamed(last));
        if !recorded.closed && last_difference.is_none() && !is_raw && !is_within_stream && !recorded.recv.is_empty() {
            self.socket = Some(socket);
        }
        Ok(differences)
    }

    /// Returns the request whose responses are a stream. `None` if the responses are no stream, or the client cancelled
    /// the recorded stream before its end.
    fn ended_stream<'r>(&self, recorded: &'r RecordedExchange) -> Option<&'r Frame> {
        let request = last_request(recorded).filter(|request| self.protocol.is_streamed(request))?;
        let last = recorded.recv.last()?;
        self.protocol.is_last_response(request, last).then_some(request)
    }

    /// Returns the body of a request with this node's clocks, contexts and keys.
    fn with_own_tokens(&self, request: &Frame) -> Vec<u8> {
        let mut fields = Fields { rest: &request.body };
        let mut body = Vec::new();
        loop {
            let before = fields.rest;
            let read = fields.next();
            let replacement = match read {
                Some(Ok((number, Raw::Delimited(value)))) => {
                    self.tokens.get(value).map(|replacement| (number, replacement))
                }
                Some(_) => None,
                None => return body,
            };
            match replacement {
                Some((number, replacement)) => put(number, Raw::Delimited(replacement), &mut body),
                None => body.extend(&before[..before.len() - fields.rest.len()]),
            }
        }
    }

    fn compare(&mut self, recorded: &[Frame], ours: &[Frame]) -> Vec<String> {
        let (recorded, ours) = (self.comparable(recorded), self.comparable(ours));
        let mut differences = Vec::new();
        for at in 0..recorded.len().max(ours.len()) {
            match (recorded.get(at), ours.get(at)) {
                (Some(theirs), Some(ours)) if theirs.name == ours.name => {
                    let tokens = theirs.tokens.iter().zip(&ours.tokens).filter(|(theirs, _)| !theirs.is_empty());
                    self.tokens.extend(tokens.map(|(theirs, ours)| (theirs.clone(), ours.clone())));
                    difference(theirs.name, &self.with_own_keys(&theirs.body), &ours.body, &mut differences);
                }
                (Some(theirs), Some(ours)) => {
                    let [theirs, ours] =
                        [theirs, ours].map(|response| format!("{} {}", response.name, display_value(&response.body)));
                    differences.push(format!("recorded {theirs}, now {ours}"));
                }
                (Some(theirs), None) => differences.push(format!("recorded {}, now nothing", theirs.name)),
                (None, Some(ours)) => differences.push(format!("recorded nothing, now {}", ours.name)),
                (None, None) => {}
            }
        }
        differences
    }

    /// Returns responses without the parts that always differ. Lists in a stream are joined, because each node splits
    /// them differently.
    fn comparable(&self, frames: &[Frame]) -> Vec<Comparable> {
        let is_list = |message: &Message<'_>| {
            let mut fields = message.fields.iter();
            fields.all(|field| field.is_repeated || field.name == "done" || field.kind == Kind::Continuation)
        };
        let mut messages: Vec<(u8, Message<'_>)> = Vec::new();
        for frame in frames {
            let mut message = self.protocol.read_frame(frame);
            if message.name == "RpbMapRedResp" {
                list_results(&mut message);
            }
            match messages.last_mut() {
                Some((code, last)) if *code == frame.code && is_list(last) && is_list(&message) => {
                    last.fields.extend(message.fields);
                }
                _ => messages.push((frame.code, message)),
            }
        }
        let comparable = messages.iter().map(|(code, message)| {
            let mut tokens = Vec::new();
            let body = without_tokens(message, &mut tokens);
            Comparable { name: self.protocol.name(*code).unwrap_or("an unknown message"), body, tokens }
        });
        comparable.collect()
    }

    /// Returns a recorded value in which keys that the recorded node generated are replaced by the keys of this node.
    fn with_own_keys(&self, value: &Json) -> Json {
        match value {
            Json::String(text) => {
                if let Some(own) = self.tokens.get(text.as_bytes()) {
                    return json::bytes(own, Binary::Hex);
                }
                // The results of map-reduce have keys in their JSON.
                let own = |part| self.tokens.get(str::as_bytes(part)).and_then(|own| str::from_utf8(own).ok());
                let parts = text.split('"').map(|part| own(part).unwrap_or(part));
                json!(parts.collect::<Vec<_>>().join("\""))
            }
            Json::Array(values) => Json::Array(sorted(values.iter().map(|value| self.with_own_keys(value)).collect())),
            Json::Object(object) => {
                object.iter().map(|(name, value)| (name.clone(), self.with_own_keys(value))).collect()
            }
            _ => value.clone(),
        }
    }
}

/// A response without the parts that always differ.
struct Comparable {
    name: &'static str,
    body: Json,
    /// The removed tokens, which later requests may contain.
    tokens: Vec<Vec<u8>>,
}

/// Reads a frame; `None` if the node has closed the connection.
async fn read_frame(socket: &mut TcpStream) -> Option<Frame> {
    let length = socket.read_u32().await.ok()?;
    let code = socket.read_u8().await.ok()?;
    let mut body = Vec::new();
    let length = u64::from(length.checked_sub(1)?);
    let read = socket.take(length).read_to_end(&mut body).await.ok()?;
    (read as u64 == length).then(|| Frame { code, body: body.into() })
}

fn without_tokens(message: &Message<'_>, tokens: &mut Vec<Vec<u8>>) -> Json {
    let mut object = Map::new();
    let is_generated = |name: &str| name == "key" && matches!(message.name, "RpbPutResp" | "DtUpdateResp");
    for field in &message.fields {
        let value = match (&field.value, field.kind) {
            _ if matches!(&*field.name, "vtag" | "last_mod" | "last_mod_usecs" | "node" | "cluster_id") => {
                json!(format!("a {}", field.name))
            }
            (Value::Bytes(token), Kind::VClock | Kind::Context | Kind::Continuation | Kind::CoverContext) => {
                tokens.push(token.to_vec());
                json!(format!("a {}", field.name))
            }
            (Value::Bytes(key), _) if is_generated(&field.name) => {
                tokens.push(key.to_vec());
                json!("a key")
            }
            (Value::Bytes(text), Kind::Text) => json!(comparable_text(&String::from_utf8_lossy(text))),
            (Value::Message(message), _) => without_tokens(message, tokens),
            (value, _) => json::value(value, Binary::Hex),
        };
        match object.entry(field.name.to_string()).or_insert_with(|| json!([])) {
            Json::Array(values) if field.is_repeated => values.push(value),
            single => *single = value,
        }
    }
    object.values_mut().for_each(|value| {
        if let Json::Array(values) = value {
            *values = sorted(std::mem::take(values));
        }
    });
    Json::Object(object)
}

/// Returns an error text without its stack trace and its line breaks, which differ between nodes.
fn comparable_text(text: &str) -> String {
    if let Some(trace) = STACK_TRACE_PREFIXES.iter().find(|trace| text.starts_with(**trace)) {
        return (*trace).to_owned();
    }
    if let Ok(Json::Object(error)) = serde_json::from_str(text)
        && let (Some(phase), Some(reason)) = (error.get("phase"), error.get("error").and_then(Json::as_str))
    {
        let reason = reason.split("[{").next().unwrap_or_default();
        return format!("phase {phase}: {}", comparable_text(reason));
    }
    text.lines().map(str::trim_start).collect()
}

/// Returns the elements of a list in JSON, or the members of an object, in which names may repeat.
fn elements(json: &str) -> Vec<&str> {
    let inner = json.trim().get(1..json.trim().len().saturating_sub(1)).unwrap_or_default();
    let (mut depth, mut in_string, mut is_escaped) = (0, false, false);
    let parts = inner.split(|char| {
        let was_escaped = is_escaped;
        is_escaped = char == '\\' && !was_escaped;
        match char {
            '"' if !was_escaped => in_string = !in_string,
            '[' | '{' if !in_string => depth += 1,
            ']' | '}' if !in_string => depth -= 1,
            _ => {}
        }
        char == ',' && depth == 0 && !in_string
    });
    parts.filter(|part| !part.is_empty()).collect()
}

/// Turns the results of a phase of map-reduce into a list, because each node splits them differently.
fn list_results(message: &mut Message<'_>) {
    let phase = message.values("phase").find_map(|phase| match phase {
        Value::Uint(phase) => Some(format!("phase {phase}")),
        _ => None,
    });
    let results = message.values("response").find_map(|response| match response {
        Value::Bytes(text) => str::from_utf8(text).ok().filter(|text| text.starts_with(['[', '{'])),
        _ => None,
    });
    if let (Some(phase), Some(results)) = (phase, results) {
        let field = |result| Field {
            name: phase.clone().into(),
            kind: Kind::Plain,
            is_repeated: true,
            value: Value::Bytes(str::as_bytes(result)),
        };
        message.fields = elements(results).into_iter().map(field).collect();
    }
}

fn sorted(mut values: Vec<Json>) -> Vec<Json> {
    values.sort_by_cached_key(Json::to_string);
    values
}

/// Adds a line for each difference between two values.
fn difference(path: &str, recorded: &Json, ours: &Json, differences: &mut Vec<String>) {
    match (recorded, ours) {
        _ if recorded == ours => {}
        (Json::Object(recorded), Json::Object(ours)) => {
            let names = recorded.keys().chain(ours.keys().filter(|name| !recorded.contains_key(*name)));
            for name in names {
                let member = |object: &Map<String, Json>| object.get(name).cloned().unwrap_or(Json::Null);
                difference(&format!("{path}.{name}"), &member(recorded), &member(ours), differences);
            }
        }
        (Json::Array(recorded), Json::Array(ours)) if recorded.len() == ours.len() => {
            for (at, (recorded, ours)) in recorded.iter().zip(ours).enumerate() {
                difference(&format!("{path}[{at}]"), recorded, ours, differences);
            }
        }
        _ => differences.push(format!("{path}: recorded {}, now {}", display_value(recorded), display_value(ours))),
    }
}

/// Returns the text of a value in a reported difference.
fn display_value(value: &Json) -> String {
    match value {
        Json::Null => "nothing".to_owned(),
        Json::Array(values) if values.len() > 1 => format!("{} values", values.len()),
        value => shortened(&value.to_string()),
    }
}

/// Returns the last request that was sent, unless raw bytes followed it.
fn last_request(recorded: &RecordedExchange) -> Option<&Frame> {
    match recorded.send.last()? {
        SentData::Frame(request) => Some(request),
        SentData::Raw(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unavoidable_differences_are_ignored() {
        let are_equal = |one: &str, other: &str| comparable_text(one) == comparable_text(other);
        assert!(are_equal("{query,[\"x\",\n        [34]]}", "{query,[\"x\",[34]]}"));
        assert!(are_equal("Error processing stream message: a", "Error processing stream message: b"));
        let error = |error: &str, stack: &str| json!({ "phase": 0, "error": error, "stack": stack }).to_string();
        assert!(are_equal(&error("{badarith,[{erlang,'+'}]}", "a"), &error("{badarith,[{erlang,'+',\n [1]}]}", "b")));
        assert!(!are_equal(&error("{badarith,[{a}]}", ""), &error("function_clause", "")));
        assert!(!are_equal("timeout", "overload"));
    }

    #[test]
    fn json_is_split_into_elements() {
        assert_eq!(elements(r#"["a,\"]",{"b":[1,2]},3]"#), [r#""a,\"]""#, r#"{"b":[1,2]}"#, "3"]);
        assert_eq!(elements(r#"{"b":"k1","b":"k2"}"#), [r#""b":"k1""#, r#""b":"k2""#]);
        assert_eq!(elements("[]"), [""; 0]);
    }
}
