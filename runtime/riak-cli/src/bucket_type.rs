//! The properties of a bucket type: whether it is for data types, what an export records, and the command that creates
//! the same type in another cluster.

use riak_client::riak::{RpbBucketProps, RpbGetBucketTypeReq};
use riak_client::{Blob, CallError, Location, Riak, ServerErrorKind};
use riak_dynamic::json::{self, Binary};
use riak_dynamic::protocol;
use riak_dynamic::quote::excerpt;
use serde_json::{Map, Value as Json, json};

use crate::escape;
use crate::failure::Failure;
use crate::outage::repeat_read;
use crate::text::{self, shell_word};

/// The properties that decide how objects are stored and read, with their defaults, which an export leaves out.
const RECORDED_PROPS: [(&str, &str); 15] = [
    ("allow_mult", ""),
    ("basic_quorum", "false"),
    ("consistent", "false"),
    ("datatype", ""),
    ("dw", "quorum"),
    ("hll_precision", ""),
    ("last_write_wins", "false"),
    ("n_val", ""),
    ("notfound_ok", "true"),
    ("pr", "0"),
    ("pw", "0"),
    ("r", "quorum"),
    ("rw", "quorum"),
    ("w", "quorum"),
    ("write_once", "false"),
];

/// What to do about the properties that no export records. Riak takes functions in another form than `call`, and
/// fails with `badarg` if the module of `chash_keyfun` is not loaded.
const UNRECORDED_PROPS_ADVICE: &str = r#"The command below lacks the type's hooks and chash_keyfun, its backend,
and other properties, such as node_confirms, sync_on_write and small_vclock.
`riak admin bucket-type status TYPE` shows them in the other cluster. If the type has its own, set them before the import,
because a later change of chash_keyfun or backend hides objects. On all nodes, define the backend in riak.conf, install the
modules of the functions, and load them with `riak eval 'code:load_file(MODULE).'`. Then add the missing properties to the list.
The backend and the functions have this form, with postcommit like precommit:
  {backend, <<"NAME">>}, {chash_keyfun, {MODULE, FUNCTION}},
  {precommit, [{struct, [{<<"mod">>, <<"MODULE">>}, {<<"fun">>, <<"FUNCTION">>}]}]}"#;

/// Reports whether the bucket type of a location has the property `datatype`.
pub(crate) async fn is_for_data_types(riak: &Riak, location: &Location) -> Result<bool, CallError> {
    // The default bucket type is for plain values, although the fetch below would succeed in it: it can also have the
    // counters of Riak 1.4.
    if location.bucket_type().is_none_or(|name| **name == *b"default") {
        return Ok(false);
    }
    // Reading the type's properties needs a permission that the user may lack. This fetch needs only the permission to
    // read objects, and Riak refuses it in a type without `datatype`.
    match riak.convergent().fetch(location).await {
        Err(error) if error.is(ServerErrorKind::WrongDataType) => Ok(false),
        fetched => fetched.map(|_| true),
    }
}

/// Returns the properties that an export records. There are none if the user may not read them.
pub(crate) async fn recorded_props(riak: &Riak, name: &Blob) -> Result<Map<String, Json>, Failure> {
    let (buckets, request) = (riak.buckets(), RpbGetBucketTypeReq::new(name.clone()));
    let mut props = match repeat_read(riak, || buckets.get_type_props(&request)).await {
        Err(error) if error.is(ServerErrorKind::PermissionDenied) => Map::new(),
        response => props_by_name(&response?.props),
    };
    props.retain(|name, value| {
        RECORDED_PROPS.iter().any(|(recorded, default)| recorded == name && *default != value_text(value))
    });
    Ok(props)
}

/// Says how to create a bucket type with the properties that an export has recorded, for objects of this data type.
pub(crate) fn how_to_create(name: &Blob, props: &Map<String, Json>, datatype: Option<&str>) -> String {
    let mut props = props.clone();
    let mut hint = "";
    if let Some(datatype) = datatype {
        props.entry("datatype").or_insert_with(|| json!(datatype));
        hint = match datatype {
            "gset" => "\nGrow-only sets exist since Riak 2.2.5.",
            "hll" => "\nHyperLogLogs exist since Riak 2.2.0.",
            _ => "",
        };
    } else if props.is_empty() {
        hint = "\nAdd the properties that the type has in the other cluster, such as {allow_mult, false}.";
    } else {
        // In an export whose first line has properties but no `allow_mult`, it is false. In a new type, it is true.
        props.entry("allow_mult").or_insert(Json::Bool(false));
    }
    let assignments: Vec<String> = props.iter().map(|(prop, value)| assignment(prop, value)).collect();
    let separator = if assignments.is_empty() { "" } else { ":" };
    if props.get("last_write_wins") == Some(&Json::Bool(true)) {
        // Otherwise, Riak refuses to create the type. No response contains this property.
        props.insert("dvv_enabled".to_owned(), Json::Bool(false));
    }
    let option = format!("{}{separator}{}", text::to_line(name), assignments.join(","));
    let pair = |(prop, value): (&String, _)| format!("{{{}, {}}}", erlang_word(prop), erlang_word(&value_text(value)));
    let pairs = props.iter().map(pair).collect::<Vec<_>>().join(", ");
    let name = erlang_binary(name);
    // In `OpenRiak` 3.4.2, `riak admin bucket-type create` refuses each type without a `datatype`.
    format!(
        "{UNRECORDED_PROPS_ADVICE}\n\
         On one node, create the type:\n  \
         riak eval 'riak_core_bucket_type:create({name}, [{}]).'\n  \
         riak eval 'riak_core_bucket_type:activate({name}).'\n\
         In Riak 2, enter the quoted expressions in `riak attach`. A riak-node has it with --bucket-type {}{hint}",
        excerpt(&pairs),
        shell_word(&excerpt(&escape::control_characters(&option))),
        name = excerpt(&name),
    )
}

/// Returns a number or an atom as Erlang writes it, and any other text as a binary.
fn erlang_word(text: &str) -> String {
    let is_atom = text.starts_with(|first: char| first.is_ascii_lowercase())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    if is_atom || text.parse::<u32>().is_ok() { text.to_owned() } else { erlang_binary(text.as_bytes()) }
}

/// Returns bytes as a binary of Erlang, with no character that a shell interprets between single quotes.
///
/// Unusual names are written as numbers, which depend on no locale. So are long names, so that an excerpt is a syntax
/// error instead of another name.
fn erlang_binary(bytes: &[u8]) -> String {
    if bytes.len() <= 255 && bytes.iter().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(byte)) {
        return format!("<<\"{}\">>", bytes.escape_ascii());
    }
    format!("<<{}>>", bytes.iter().map(u8::to_string).collect::<Vec<_>>().join(","))
}

/// Returns bucket properties as JSON, by their names.
pub(crate) fn props_by_name(props: &RpbBucketProps) -> Map<String, Json> {
    let riak = protocol::riak();
    let id = riak.message("RpbBucketProps").expect("Riak's schema has it");
    match json::object(&riak.read(id, &riak_client::Message::encode_to_vec(props)), Binary::Base64) {
        Json::Object(props) => props,
        _ => Map::new(),
    }
}

/// Returns a property as it is written in an argument: `allow_mult=true`.
pub(crate) fn assignment(name: &str, value: &Json) -> String {
    format!("{name}={}", value_text(value))
}

fn value_text(value: &Json) -> String {
    match value.as_str() {
        Some(text) => text::printable(text.as_bytes()).into_owned(),
        None => escape::control_characters(&value.to_string()).into_owned(),
    }
}
