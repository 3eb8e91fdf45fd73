//! The independent implementation: prost's wire format, driven by descriptors made by `protoc`.
//!
//! prost checks neither required fields nor the numbers of enums, so this module does. Results are compared by the
//! bytes that the peer encodes, with fields in the order of their numbers.

use std::sync::LazyLock;

use prost_reflect::prost::{DecodeError, Message as _};
use prost_reflect::{Cardinality, DynamicMessage, FieldDescriptor, Kind, ReflectMessage as _, Value};
pub use prost_reflect::{DescriptorPool, MessageDescriptor};
use protobuf::descriptor::FileDescriptorSet;
use protobuf::descriptor::field_descriptor_proto::Type;

static POOL: LazyLock<DescriptorPool> = LazyLock::new(|| {
    let schemas = include_bytes!(concat!(env!("OUT_DIR"), "/schemas.bin"));
    let mut set = <FileDescriptorSet as protobuf::Message>::parse_from_bytes(schemas).expect("protoc wrote it");
    // The overlay widens this field with the kind `WIDE`, which means nothing to `protoc`.
    let messages = set.file.iter_mut().flat_map(|file| &mut file.message_type);
    let fields = messages.filter(|message| message.name() == "RpbKeysCount").flat_map(|message| &mut message.field);
    fields.filter(|field| field.name() == "count").for_each(|field| field.set_type(Type::TYPE_UINT64));
    let schemas = protobuf::Message::write_to_bytes(&set).expect("it was just decoded");
    DescriptorPool::decode(&schemas[..]).expect("protoc wrote it")
});

/// Returns the names of all messages of the schemas, except the messages in files that define options.
pub fn names() -> Vec<String> {
    // Files that define options extend the messages of descriptor.proto.
    let defines_options =
        |file: &prost_reflect::FileDescriptor| file.name().starts_with("google/") || file.extensions().next().is_some();
    let files = POOL.files().filter(|file| !defines_options(file));
    let mut names = Vec::new();
    let mut queue: Vec<MessageDescriptor> = files.flat_map(|file| file.messages().collect::<Vec<_>>()).collect();
    while let Some(message) = queue.pop() {
        if !message.is_map_entry() {
            names.push(message.full_name().to_owned());
        }
        queue.extend(message.child_messages());
    }
    names
}

/// Returns the descriptor of a message.
///
/// # Panics
///
/// If the schema has no such message.
#[must_use]
pub fn descriptor(name: &str) -> MessageDescriptor {
    POOL.get_message_by_name(name).unwrap_or_else(|| panic!("the schema has no message {name}"))
}

/// The result of decoding bytes with the peer.
pub struct PeerResult {
    /// The bytes that the peer encodes the message to.
    pub bytes: Vec<u8>,
    /// Whether all required fields are present.
    pub is_complete: bool,
    /// Whether all values of enums are in the schema.
    pub has_known_enums: bool,
}

/// Decodes bytes and encodes the message again.
///
/// # Errors
///
/// If the peer cannot decode them.
pub fn read(descriptor: &MessageDescriptor, bytes: &[u8]) -> Result<PeerResult, DecodeError> {
    let message = DynamicMessage::decode(descriptor.clone(), bytes)?;
    Ok(PeerResult {
        bytes: message.encode_to_vec(),
        is_complete: is_complete(&message),
        has_known_enums: has_known_enums(&message),
    })
}

fn is_complete(message: &DynamicMessage) -> bool {
    let required = |field: &FieldDescriptor| field.cardinality() == Cardinality::Required;
    message.descriptor().fields().filter(required).all(|field| message.has_field(&field))
        && messages_in(message).all(is_complete)
}

fn has_known_enums(message: &DynamicMessage) -> bool {
    let known = |(field, value): (FieldDescriptor, &Value)| match field.kind() {
        Kind::Enum(values) => {
            values_in(value).iter().filter_map(Value::as_enum_number).all(|number| values.get_value(number).is_some())
        }
        _ => true,
    };
    message.fields().all(known) && messages_in(message).all(has_known_enums)
}

/// Returns the messages that are values of this message's fields.
fn messages_in(message: &DynamicMessage) -> impl Iterator<Item = &DynamicMessage> {
    message.fields().flat_map(|(_, value)| values_in(value)).filter_map(Value::as_message)
}

/// Returns the values of a list, or the single value.
fn values_in(value: &Value) -> &[Value] {
    value.as_list().unwrap_or(std::slice::from_ref(value))
}
