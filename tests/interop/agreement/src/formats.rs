//! Property: a message that is written as JSON or in the text format is read back as the same message.
//!
//! `proto/formats.proto` has fields of all kinds, and the well-known types that JSON writes in their own way.

use riak_runtime::json::ProtoJson;
use riak_runtime::table::ProtoOptions;
use riak_runtime::text::ProtoText;
use riak_runtime::well_known::AnyExt;
use riak_runtime::{Decode, Message};

use generated::formats::{EXTENSION_MESSAGE, Everything};
use generated::google::protobuf::any::Any;

#[allow(missing_docs, unreachable_pub, clippy::pedantic, reason = "generated for a library")]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/formats/mod.rs"));
}

/// A format that messages are written in.
struct Format {
    /// Returns `None` for values that the format cannot express.
    write: fn(&Everything) -> Option<String>,
    read: fn(&str) -> Result<Everything, String>,
}

const JSON: Format = Format {
    write: |message| serde_json::to_string(&ProtoJson(message)).ok(),
    read: |text| serde_json::from_str(text).map(|ProtoJson(read)| read).map_err(|error| error.to_string()),
};

const TEXT: Format = Format {
    write: |message| Some(ProtoText(message).to_string()),
    read: |text| text.parse().map(|ProtoText(read)| read).map_err(|error| error.to_string()),
};

/// Checks JSON. The first byte decides whether the rest is read as a message in the binary format or as JSON.
///
/// # Panics
///
/// If a message is read back as another one.
pub fn check_json(data: &[u8]) {
    JSON.check(data);
}

/// Checks the text format in the same way as [`check_json`] checks JSON.
///
/// # Panics
///
/// If a message is read back as another one.
pub fn check_text(data: &[u8]) {
    TEXT.check(data);
}

impl Format {
    fn check(&self, data: &[u8]) {
        let Some((kind, data)) = data.split_first() else { return };
        let message = if kind.is_multiple_of(2) {
            Everything::decode(data).ok()
        } else {
            std::str::from_utf8(data).ok().and_then(|text| (self.read)(text).ok())
        };
        let Some(message) = message.and_then(|message| self.read_back(&message)) else { return };

        // In an `Any` or an extension, the message is stored in the binary format.
        let mut outer = Everything { any: Some(Any::pack(&message)), ..Everything::default() };
        EXTENSION_MESSAGE.set(&mut outer, Some(message));
        if let Some(read) = self.read_back(&outer) {
            assert!(read.encode_to_vec() == outer.encode_to_vec(), "{outer:?} is read back as {read:?}");
        }
    }

    /// Writes and reads a message. The returned message has no unknown fields, and the value of an `Any` in it is
    /// encoded as this codec encodes it.
    fn read_back(&self, message: &Everything) -> Option<Everything> {
        let text = (self.write)(message)?;
        let read = match (self.read)(&text) {
            Ok(read) => read,
            // `serde_json` limits the depth itself.
            Err(error) if error.contains("recursion limit") => return None,
            Err(error) => panic!("{text} is not read back: {error}"),
        };
        assert_eq!(
            without_unknown_fields(&read),
            without_unknown_fields(message),
            "{text} is read back as another message"
        );
        let rewritten = (self.write)(&read).map(|text| (self.read)(&text).map(|read| read.encode_to_vec()));
        assert!(rewritten == Some(Ok(read.encode_to_vec())), "{read:?} is read back as another message");
        Some(read)
    }
}

/// Returns a message as text, without the unknown fields, which JSON and the text format do not preserve.
fn without_unknown_fields(message: &Everything) -> String {
    ProtoOptions::new().write(message).to_string()
}
