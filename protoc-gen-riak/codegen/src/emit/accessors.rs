//! The names of a message's getters and setters.

use crate::ident::{Scope, snake_case};
use crate::model::{Field, Message, Presence};

/// The names of the methods and functions of messages, from inherent impls or traits. A getter with such a name would
/// shadow the method.
const METHOD_NAMES: &[&str] = &[
    "append_to",
    "at_least",
    "clone",
    "clone_from",
    "decode",
    "decode_blob",
    "decode_within",
    "default",
    "encode",
    "encode_to_vec",
    "encoded_len",
    "eq",
    "fmt",
    "merge",
    "ne",
    "new",
    "shorten",
];

/// A getter or a setter.
#[derive(Clone, Debug)]
pub struct Accessor<'m> {
    /// The field that the method reads or sets.
    pub field: &'m Field,
    /// The name of the method.
    pub name: String,
    /// The name that the method would have if no other method had this name.
    pub usual_name: String,
}

/// Returns the getters of a message: one for each field with a declared default, with the name of the field.
#[must_use]
pub fn getters(message: &Message) -> Vec<Accessor<'_>> {
    let fields = message.fields.iter().filter(|field| field.presence == Presence::Explicit && field.default.is_some());
    let wanted = fields.map(|field| (field, field.rust_name.clone()));
    with_unique_names(Scope::with_taken(METHOD_NAMES.iter().copied()), wanted.collect(), ToOwned::to_owned)
}

/// Returns the setters that a message has with [`Options::setters`](super::Options::setters): `with_field` for each
/// field that is not required.
#[must_use]
pub fn setters(message: &Message) -> Vec<Accessor<'_>> {
    let fields = message.fields.iter().filter(|field| field.presence != Presence::Required);
    let wanted = fields.map(|field| (field, format!("with_{}", field.name)));
    // Getters keep their names, so that the option changes no existing method.
    let taken = getters(message).into_iter().map(|getter| getter.name);
    with_unique_names(Scope::with_taken(taken), wanted.collect(), snake_case)
}

/// Converts the `wanted` name of each field's method with `convert`, and makes it unique in `scope`.
fn with_unique_names(
    mut scope: Scope,
    wanted: Vec<(&Field, String)>,
    convert: fn(&str) -> String,
) -> Vec<Accessor<'_>> {
    let names = scope.take_all(&wanted.iter().map(|(_, name)| name.as_str()).collect::<Vec<_>>(), convert);
    let accessors = wanted.into_iter().zip(names);
    accessors.map(|((field, wanted), name)| Accessor { field, name, usual_name: convert(&wanted) }).collect()
}
