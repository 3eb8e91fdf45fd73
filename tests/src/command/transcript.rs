//! Transcripts: files with a recorded exchange in each line, as JSON.
//!
//! | member | content |
//! |--|--|
//! | `name` | names the exchange |
//! | `note` | what is special about it; may be missing |
//! | `send` | what was sent: frames as `code`, `name` and `hex` (the body), or `raw`: bytes as they were written |
//! | `recv` | the responses, as `code`, `name` and `hex` |
//! | `closed` | whether the node then closed the connection |

use riak_dynamic::{Protocol, hex, json};
use riak_runtime::Frame;
use serde_json::Value;

/// The beginning of each line that [`line()`] returns.
pub(crate) const LINE_START: &str = "{\"name\": \"";

/// One line of a transcript.
pub(crate) struct RecordedExchange {
    pub(crate) name: String,
    pub(crate) send: Vec<SentData>,
    pub(crate) recv: Vec<Frame>,
    pub(crate) closed: bool,
}

/// A frame or other bytes that the client sent.
pub(crate) enum SentData {
    Frame(Frame),
    /// Bytes that need not be frames.
    Raw(Vec<u8>),
}

impl RecordedExchange {
    /// Reads a line.
    ///
    /// # Errors
    ///
    /// If the line is malformed. The caller puts the line's number in front of the text.
    pub(crate) fn parse(line: &str) -> Result<Self, String> {
        let line: Value =
            serde_json::from_str(line).map_err(|error| format!("is {} ({error})", json::refusal(&error)))?;
        let list = |member: &str| line[member].as_array().ok_or_else(|| format!("has no list `{member}`"));
        let sent = |sent: &Value| match sent.get("raw") {
            Some(raw) => bytes(raw).map(SentData::Raw),
            None => frame(sent).map(SentData::Frame),
        };
        Ok(Self {
            name: line["name"].as_str().unwrap_or("unnamed").to_owned(),
            send: list("send")?.iter().map(sent).collect::<Result<_, _>>()?,
            recv: list("recv")?.iter().map(frame).collect::<Result<_, _>>()?,
            closed: line["closed"].as_bool().unwrap_or(false),
        })
    }
}

fn frame(value: &Value) -> Result<Frame, String> {
    let code = value["code"].as_u64().and_then(|code| u8::try_from(code).ok());
    let code = code.ok_or("has a frame without a `code` from 0 to 255")?;
    Ok(Frame { code, body: bytes(&value["hex"])?.into() })
}

fn bytes(value: &Value) -> Result<Vec<u8>, String> {
    let digits = value.as_str().ok_or("has a frame without its bytes as `hex` or `raw`")?;
    hex::parse(digits).map_err(|error| format!("has a frame whose bytes cannot be read: {error}"))
}

/// Returns the line of an exchange, without a line break. It ends with `false}`, which is changed if the node closes
/// the connection later.
pub(crate) fn line(protocol: &Protocol, name: &str, send: &Frame, recv: &[Frame]) -> String {
    let frame = |frame: &Frame| {
        let name = protocol.name(frame.code).map_or_default(|name| format!("\"name\": \"{name}\", "));
        format!("{{\"code\": {}, {name}\"hex\": \"{}\"}}", frame.code, hex::to_hex(&frame.body))
    };
    let (send, recv) = (frame(send), recv.iter().map(frame).collect::<Vec<_>>().join(", "));
    format!("{LINE_START}{name}\", \"note\": \"\", \"send\": [{send}], \"recv\": [{recv}], \"closed\": false}}")
}
