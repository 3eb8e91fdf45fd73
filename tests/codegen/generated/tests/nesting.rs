//! Tests that all formats have the same limit for nesting, and that no input overflows the stack.

use std::thread;

use clap::Parser;
use generated::nesting::{EXTRA, Tree, TreeRef};
use riak_dynamic::arguments::SchemaArgs;
use riak_runtime::json::ProtoJson;
use riak_runtime::table::ProtoOptions;
use riak_runtime::text::ProtoText;
use riak_runtime::{Decode, DecodeErrorKind, DecodeLimits, Frame, Framed, Message, View};
use serde::Deserialize;

use super::bytes::message;

#[allow(unreachable_pub, clippy::pedantic, reason = "usually the root module of a crate")]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/nesting/mod.rs"));
}

const LIMIT: usize = DecodeLimits::DEFAULT.depth as usize;
const FAR_BEYOND: usize = 30 * LIMIT;

/// Half of what Rust gives a thread.
const STACK_SIZE: usize = 1 << 20;

const SECRET: &str = "hunter2";

/// A way in which messages can contain each other.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Shape {
    Message,
    List,
    Map,
    Group,
    Oneof,
    Any,
    Struct,
    ListValue,
    Extension,
    UnknownGroup,
    UnknownMessage,
}

impl Shape {
    /// Returns a `Tree` with this many levels of messages in it. Where it can, the innermost message has a secret.
    fn bytes(self, levels: usize) -> Vec<u8> {
        let innermost = match self {
            // A `Value` needs a value.
            Self::Struct | Self::ListValue if levels.is_multiple_of(2) => vec![0x20, 1],
            Self::Struct | Self::ListValue => Vec::new(),
            _ => message().bytes(8, SECRET).0,
        };
        (1..=levels).rev().fold(innermost, |inner, level| self.around(&inner, level, level == levels))
    }

    /// Returns the fields of the message around `inner`, which is at this level.
    fn around(self, inner: &[u8], level: usize, is_innermost: bool) -> Vec<u8> {
        let field = |number, bytes: &[u8]| message().bytes(number, bytes).0;
        let entry = |number| field(number, &message().bytes(1, "k").bytes(2, inner).0);
        let group = |number: u8| [&[number << 3 | 3], inner, &[number << 3 | 4]].concat();
        let any = |name: &str| message().bytes(1, format!("a/{name}")).bytes(2, inner).0;
        match self {
            Self::Message => field(1, inner),
            Self::List => field(2, inner),
            Self::Map => entry(3),
            Self::Group => group(4),
            Self::Any if level == 1 => field(6, inner),
            Self::Any if is_innermost => any("nesting.Tree"),
            Self::Any => any("google.protobuf.Any"),
            Self::Struct | Self::ListValue if level == 1 => field(7, inner),
            Self::ListValue if level > 2 => field(if level.is_multiple_of(2) { 1 } else { 6 }, inner),
            Self::Struct | Self::ListValue if level.is_multiple_of(2) => entry(1),
            // In a `Value`, the field 5 has the `Struct`.
            Self::Oneof | Self::Struct | Self::ListValue => field(5, inner),
            Self::Extension => field(10, inner),
            Self::UnknownGroup => group(11),
            Self::UnknownMessage => field(11, inner),
        }
    }

    /// Returns the start of a text, and the part that opens further levels.
    fn text(self) -> (&'static str, &'static str) {
        match self {
            Self::Message => ("", "child {"),
            Self::List => ("", "children: [{"),
            Self::Map => ("", "named { value {"),
            Self::Group => ("", "group {"),
            Self::Oneof => ("", "chosen {"),
            Self::Any => ("any {", "[a/google.protobuf.Any] {"),
            Self::Struct => ("data {", "fields { value { struct_value {"),
            Self::ListValue => ("data { fields { value {", "list_value { values {"),
            Self::Extension => ("", "[nesting.extra] {"),
            Self::UnknownGroup | Self::UnknownMessage => ("", "unknown {"),
        }
    }

    /// Like [`Self::text`], for JSON.
    fn json(self) -> (&'static str, &'static str) {
        match self {
            Self::Message => ("", r#"{"child":"#),
            Self::List => ("", r#"{"children":["#),
            Self::Map => ("", r#"{"named":{"k":"#),
            Self::Group => ("", r#"{"group":"#),
            Self::Oneof => ("", r#"{"chosen":"#),
            Self::Any => (r#"{"any":"#, r#"{"@type":"a/google.protobuf.Any","value":"#),
            Self::Struct => (r#"{"data":"#, r#"{"k":"#),
            Self::ListValue => (r#"{"data":{"k":"#, "["),
            Self::Extension => ("", r#"{"[nesting.extra]":"#),
            Self::UnknownGroup | Self::UnknownMessage => ("", r#"{"unknown":"#),
        }
    }

    fn is_unknown(self) -> bool {
        matches!(self, Self::UnknownGroup | Self::UnknownMessage)
    }

    /// Reports whether the decoder keeps the inner levels as bytes, so that it accepts any depth.
    fn stays_encoded(self) -> bool {
        matches!(self, Self::Any | Self::Extension | Self::UnknownMessage)
    }
}

/// Runs `test` for each shape, on a thread with a small stack and the name of the shape.
fn for_each_shape(test: impl Fn(Shape) + Sync) {
    use Shape::{Any, Extension, Group, List, ListValue, Map, Message, Oneof, Struct, UnknownGroup, UnknownMessage};
    for shape in [Message, List, Map, Group, Oneof, Any, Struct, ListValue, Extension, UnknownGroup, UnknownMessage] {
        let thread = thread::Builder::new().name(format!("{shape:?}")).stack_size(STACK_SIZE);
        thread::scope(|scope| drop(thread.spawn_scoped(scope, || test(shape)).unwrap()));
    }
}

/// Reads JSON without the parser's own limit, which would hide that of the messages.
fn read_json(json: &str) -> Result<Tree, String> {
    let mut parser = serde_json::Deserializer::from_str(json);
    parser.disable_recursion_limit();
    let options = ProtoOptions::new().ignore_unknown(true);
    serde::de::DeserializeSeed::deserialize(options.read(), &mut parser).map_err(|error| error.to_string())
}

fn read_text(text: &str) -> Result<Tree, String> {
    ProtoOptions::new().ignore_unknown(true).read().text(text).map_err(|error| error.to_string())
}

#[track_caller]
fn assert_too_deep<T>(result: Result<T, String>) {
    let error = result.err().expect("the input is accepted");
    assert!(error.contains("more than 100 levels"), "{error}");
}

/// Passes a message through all that cannot fail, and checks that no output for logs has the secret.
fn use_in_every_way(tree: &Tree, bytes: &[u8]) {
    let framed = Framed::<Tree>::decode(bytes.to_vec().into()).unwrap();
    let borrowed = TreeRef::decode(bytes).unwrap();
    assert!(tree.clone() == *tree && borrowed.clone() == *framed.get() && borrowed.owned() == *tree);
    assert!(tree.encode_to_vec() == bytes && borrowed.encode_to_vec() == bytes);

    let all_fields = ProtoOptions::new().unknown_fields(true);
    assert!(format!("{:#}", all_fields.write(tree)).contains(SECRET) || tree.data.is_some());
    let for_logs = all_fields.without_secrets(true);
    let json = serde_json::to_string(&for_logs.write(tree)).unwrap_or_else(|error| error.to_string());
    for log in [for_logs.write(tree).to_string(), for_logs.write(&borrowed).to_string(), json] {
        assert!(!log.contains(SECRET), "{log}");
    }
    assert!(!format!("{tree:?} {framed:?}").contains(SECRET));
}

#[test]
fn all_formats_accept_messages_at_the_limit() {
    for_each_shape(|shape| {
        let bytes = shape.bytes(LIMIT);
        let tree = Tree::decode(&bytes).unwrap();
        use_in_every_way(&tree, &bytes);
        assert_eq!(EXTRA.get(&tree).unwrap().is_some(), shape == Shape::Extension);

        let expected = if shape.is_unknown() { Tree::default() } else { tree.clone() };
        let (text, json) = (ProtoText(&tree).to_string(), serde_json::to_string(&ProtoJson(&tree)).unwrap());
        assert!(read_text(&text).unwrap() == expected, "{text}");
        assert!(read_json(&json).unwrap() == expected, "{json}");
        if !shape.is_unknown() {
            assert!(!text.contains("type_url"), "{text}");
            assert_too_deep(read_text(&format!("child {{ {text} }}")));
            assert_too_deep(read_json(&format!(r#"{{"child":{json}}}"#)));
        }
    });
}

#[test]
fn deeper_bytes_are_refused_or_stay_encoded() {
    for_each_shape(|shape| {
        for levels in [LIMIT + 1, FAR_BEYOND] {
            let bytes = shape.bytes(levels);
            if !shape.stays_encoded() {
                let errors = [Tree::decode(&bytes).err(), TreeRef::decode(&bytes).err()];
                assert!(errors.iter().all(|it| it.as_ref().is_some_and(|it| *it.kind() == DecodeErrorKind::TooDeep)));
                continue;
            }
            let tree = Tree::decode(&bytes).unwrap();
            use_in_every_way(&tree, &bytes);
            assert_eq!(EXTRA.get(&tree).unwrap().is_some(), shape == Shape::Extension);
            if !shape.is_unknown() {
                assert_too_deep(serde_json::to_string(&ProtoJson(&tree)).map_err(|error| error.to_string()));
            }
            if shape == Shape::Any {
                let text = ProtoText(&tree).to_string();
                assert_eq!((text.matches('{').count().min(LIMIT), text.matches(" type_url: ").count()), (LIMIT, 1));
                assert_eq!(read_text(&text).unwrap(), tree);
            }
        }
    });
}

#[test]
fn deeper_json_and_text_are_refused() {
    for_each_shape(|shape| {
        let nest = |(start, level): (&str, &str)| start.to_owned() + &level.repeat(FAR_BEYOND);
        assert_too_deep(read_text(&nest(shape.text())));
        let json = nest(shape.json());
        assert!(ProtoJson::<Tree>::deserialize(&mut serde_json::Deserializer::from_str(&json)).is_err());
        if shape.is_unknown() {
            // The parser skips the value without recursion.
            assert!(read_json(&json).unwrap_err().contains("EOF"));
        } else {
            assert_too_deep(read_json(&json));
        }
    });
}

#[test]
fn the_commands_have_the_same_limit() {
    #[derive(Parser)]
    struct Command {
        #[command(flatten)]
        schema: SchemaArgs,
    }

    let protocol = Command::parse_from(["riak-cli", "--proto", "nesting.proto"]).schema.protocol_for_logs().unwrap();
    for_each_shape(|shape| {
        for levels in [LIMIT, LIMIT + 1, FAR_BEYOND] {
            let frame = Frame { code: 232, body: shape.bytes(levels).into() };
            // In logs, an unknown group is hidden as a whole.
            let is_valid = levels == LIMIT || shape.stays_encoded() || shape.is_unknown();
            assert_eq!(protocol.read_valid_frame(&frame, &DecodeLimits::DEFAULT).is_ok(), is_valid, "{levels}");
            let json = riak_dynamic::json::object(&protocol.read_frame(&frame), riak_dynamic::json::Binary::Base64);
            assert!(!json.to_string().contains(SECRET));
            let hidden = protocol.without_secrets(&frame);
            assert!(!String::from_utf8_lossy(&hidden.body).contains(SECRET));
            assert!(levels > LIMIT || Tree::decode(&hidden.body).is_ok());
        }
    });
}
