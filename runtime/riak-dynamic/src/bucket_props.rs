//! Properties of buckets and bucket types as they are written on the command line: `allow_mult=true`.

use riak_client::riak::RpbBucketProps;
use riak_codegen::model::{Field, Presence, Type};
use riak_codegen::suggest::did_you_mean;
use riak_runtime::{Decode, Message};
use serde_json::Value as Json;

use crate::protocol;

/// Reads properties from their names and values.
///
/// # Errors
///
/// If a property does not exist, or cannot have the given value.
pub fn parse(pairs: &[(String, String)]) -> Result<RpbBucketProps, String> {
    let mut body = Vec::new();
    for (property, value) in pairs {
        put_property(property, value, &mut body)?;
    }
    let props = RpbBucketProps::decode(&body).map_err(|error| error.to_string())?;
    check(&props)?;
    Ok(props)
}

/// Returns the properties of a bucket type after `changes`. The other properties keep their `old` values, as with
/// `riak admin bucket-type update`.
///
/// ```
/// use riak_dynamic::bucket_props::{parse, update};
///
/// let props = |name: &str, value: &str| parse(&[(name.to_owned(), value.to_owned())]);
/// let updated = update(&props("n_val", "5")?, &props("allow_mult", "false")?)?;
/// assert_eq!((updated.n_val, updated.allow_mult), (Some(5), Some(false)));
/// # Ok::<(), String>(())
/// ```
///
/// # Errors
///
/// If a property is changed that Riak fixes when it creates a type, or if no type can have the resulting properties.
pub fn update(old: &RpbBucketProps, changes: &RpbBucketProps) -> Result<RpbBucketProps, String> {
    // Decoding two encoded messages as one merges them.
    let new = RpbBucketProps::decode(&[old.encode_to_vec(), changes.encode_to_vec()].concat());
    let new = new.map_err(|error| error.to_string())?;
    for (name, is_changed) in [
        ("datatype", new.datatype != old.datatype),
        ("consistent", new.consistent.unwrap_or(false) != old.consistent.unwrap_or(false)),
        ("write_once", new.write_once.unwrap_or(false) != old.write_once.unwrap_or(false)),
    ] {
        if is_changed {
            return Err(format!("the type exists, and its property {name} cannot be changed: choose another name"));
        }
    }
    check(&new).map(|()| new)
}

/// Refuses properties that no node accepts for a new type.
fn check(props: &RpbBucketProps) -> Result<(), String> {
    let invalid = |text: &str| Err(text.to_owned());
    if props.n_val == Some(0) {
        return invalid("n_val is 1 at least");
    }
    if props.datatype.is_some() && props.allow_mult == Some(false) {
        return invalid("a type with a datatype has allow_mult=true, which needs not be written");
    }
    match props.hll_precision {
        Some(..4 | 17..) => invalid("hll_precision is a number from 4 to 16"),
        _ => Ok(()),
    }
}

const DATA_TYPES: [&str; 5] = ["counter", "set", "map", "gset", "hll"];

/// Writes a property as a field of [`RpbBucketProps`].
fn put_property(property: &str, value: &str, out: &mut Vec<u8>) -> Result<(), String> {
    let riak = protocol::riak();
    let props = riak.schema.message(riak.message("RpbBucketProps")?);
    // Hooks and hash functions are messages, which have no form on the command line.
    let is_settable = |field: &&Field| !matches!(field.ty, Type::Message(_)) && field.presence == Presence::Explicit;
    let fields = || props.fields.iter().filter(is_settable);
    let Some(field) = fields().find(|field| field.name == property) else {
        let mut hint = did_you_mean(property, fields().map(|field| &*field.name));
        if hint.is_empty() {
            "; some are allow_mult, n_val, last_write_wins and datatype".clone_into(&mut hint);
        }
        return Err(format!("there is no property {property} that can be set{hint}"));
    };
    if property == "datatype" && !DATA_TYPES.contains(&value) {
        let hint = did_you_mean(value, DATA_TYPES);
        return Err(format!("{property} is counter, set, map, gset or hll, not {value}{hint}"));
    }
    // Riak itself spells the values in lower case, as in `repl=realtime`.
    if let Type::Enum(id) = field.ty
        && let Some(known) =
            riak.schema.enumeration(id).values.iter().find(|known| known.name.eq_ignore_ascii_case(value))
    {
        return riak.put_field(field, &known.number.into(), out);
    }
    let text = Json::from(value);
    // Values such as `true` and `3` are JSON. A value that is not JSON, such as the quorum `one`, is a text.
    // Of bytes, only the form `{"base64":"…"}` is JSON.
    let is_json = |json: &Json| field.ty != Type::Bytes || json.get("base64").is_some();
    let json = serde_json::from_str(value).ok().filter(is_json).unwrap_or(text);
    riak.put_field(field, &json, out)
}
