//! [`Nesting`]: the properties that a message gets from the messages in it, at any depth.
//!
//! They are computed once for all messages, because a search for each message would take quadratic time.

use std::collections::{HashMap, HashSet};

use crate::model::{Field, Message, MessageId, Presence, Schema, Type};

/// The messages with each property.
#[derive(Default)]
pub(super) struct Nesting {
    /// The messages that may lack required fields when they are decoded.
    pub(super) with_required_fields: HashSet<MessageId>,
    /// The messages whose `Default` is, or contains, that of another crate's type, which may be hand-written.
    with_foreign_default: HashSet<MessageId>,
}

impl Nesting {
    pub(super) fn new(schema: &Schema) -> Self {
        let is_required = |field: &Field| field.presence == Presence::Required;
        let has_foreign_default = |message: &Message| {
            message.path.root.is_some() || message.fields.iter().any(|field| is_implicit_foreign_enum(schema, field))
        };
        Self {
            with_required_fields: containers(schema, |message| message.fields.iter().any(is_required), |_| true),
            with_foreign_default: containers(schema, has_foreign_default, is_required),
        }
    }

    /// Reports whether the `Default` of a field is, or contains, that of another crate's type.
    ///
    /// Only implicit enums and required messages can do so. All other enums and messages start as `None` or in an empty
    /// collection, or are required enums, which decoding always overwrites.
    pub(super) fn has_foreign_default(&self, schema: &Schema, field: &Field) -> bool {
        match (field.presence, field.ty) {
            (Presence::Required, Type::Message(id) | Type::Group(id)) => self.with_foreign_default.contains(&id),
            _ => is_implicit_foreign_enum(schema, field),
        }
    }
}

fn is_implicit_foreign_enum(schema: &Schema, field: &Field) -> bool {
    field.presence == Presence::Implicit
        && matches!(field.ty, Type::Enum(id) if schema.enumeration(id).path.root.is_some())
}

/// Returns the messages that have a property, and all messages that contain one of them through fields that pass it on.
fn containers(
    schema: &Schema,
    has_property: impl Fn(&Message) -> bool,
    passes_on: impl Fn(&Field) -> bool,
) -> HashSet<MessageId> {
    let mut parents: HashMap<MessageId, Vec<MessageId>> = HashMap::new();
    let mut queue = Vec::new();
    for (index, message) in schema.messages.iter().enumerate() {
        for field in message.fields.iter().filter(|field| passes_on(field)) {
            if let Type::Message(id) | Type::Group(id) = field.ty {
                parents.entry(id).or_default().push(MessageId(index));
            }
        }
        if has_property(message) {
            queue.push(MessageId(index));
        }
    }
    let mut found = HashSet::new();
    while let Some(id) = queue.pop() {
        if found.insert(id) {
            queue.extend(parents.get(&id).into_iter().flatten());
        }
    }
    found
}
