//! Random messages, generated from their descriptors.
//!
//! No message or field is handled by name, so fields that are added to the schema are generated, too.

use prost_reflect::{Cardinality, EnumDescriptor, FieldDescriptor, Kind, MessageDescriptor, Value};

use crate::choices::Choices;

/// The fields of a message, ordered by number.
pub type Fields = Vec<Field>;

/// A field with one value, or one value of a repeated field.
#[derive(Clone, Debug)]
pub struct Field {
    pub number: u32,
    pub value: Wire,
    pub nature: Nature,
}

/// How a decoder may encounter a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Nature {
    /// Singular: of several values, the last one counts, or messages are merged.
    Single,
    /// Repeated.
    Repeated,
    /// Repeated, and several values may be packed.
    Packable,
    /// Unknown: the schema lacks the field number, or the enum lacks the value.
    Unknown,
}

/// A value in the terms of the wire format.
#[derive(Clone, Debug)]
pub enum Wire {
    Varint(u64),
    /// A varint of which decoders use the lower 32 bits.
    Varint32(u64),
    Fixed32([u8; 4]),
    Fixed64([u8; 8]),
    Bytes(Vec<u8>),
    Message(Fields),
    Group(Fields),
}

/// The maximum nesting depth.
const MAX_DEPTH: usize = 5;
/// The approximate maximum number of bytes in all values of a message.
const MAX_BYTES: usize = 100_000;

/// Lengths around thresholds: inline or allocated, shared or copied, one or two bytes of
/// length prefix, by reference or copied.
pub const LENGTHS: &[usize] =
    &[0, 1, 2, 7, 8, 15, 16, 22, 23, 24, 25, 31, 32, 33, 127, 128, 511, 512, 513, 2048, 16383, 16384, 20000];

/// The numbers of values of a repeated field, most of them small.
const VALUE_COUNTS: &[usize] = &[0, 1, 1, 1, 2, 2, 3, 3, 4, 5, 9, 33, 200];

/// Field numbers at which tags become longer, and the largest valid number.
const UNKNOWN_FIELD_NUMBERS: &[u32] = &[15, 16, 99, 2047, 2048, 18_999, 20_000, 536_870_911];

/// The chance, in 256, of the features that only [`Sampler::for_own_codec`] generates.
const RARE_FEATURE_CHANCE: u8 = 32;

/// Texts, most of them names that occur in schemas, so that random descriptors can refer to each other.
const WORDS: &[&str] = &[
    "A",
    "B",
    "a",
    "b",
    ".A",
    ".A.B",
    ".a.A",
    "a.b",
    "value",
    "self",
    "type",
    "Self",
    "_",
    "x_y",
    "XY",
    "x1",
    "a.proto",
    "b.proto",
    "",
    ".",
    "0",
    "-1",
    "1e9",
    "x y",
    "é",
    "\"\\",
    "\u{0}",
    "r#type",
    "google.protobuf",
];

/// Generates messages from a sequence of random choices.
pub struct Sampler<'t, 'b> {
    choices: &'t mut Choices<'b>,
    /// How many more bytes the values may have in total.
    remaining: usize,
    /// Whether the peer decodes the messages as well.
    is_for_peer: bool,
}

impl<'t, 'b> Sampler<'t, 'b> {
    /// Creates a sampler of messages that the peer and this codec have to decode alike.
    pub fn new(choices: &'t mut Choices<'b>) -> Self {
        Self { choices, remaining: MAX_BYTES, is_for_peer: true }
    }

    /// Creates a sampler of messages that only this codec decodes. In these messages, singular fields may also have two
    /// values, all fields may have unknown enum numbers, and texts may be long.
    pub fn for_own_codec(choices: &'t mut Choices<'b>) -> Self {
        Self { is_for_peer: false, ..Self::new(choices) }
    }

    /// Generates a message of this type.
    pub fn message(&mut self, descriptor: &MessageDescriptor) -> Fields {
        self.fields(descriptor, MAX_DEPTH)
    }

    fn fields(&mut self, descriptor: &MessageDescriptor, depth: usize) -> Fields {
        let mut fields = Vec::new();
        let density = *self.choices.one_of(&[40, 128, 220]);
        let mut known: Vec<FieldDescriptor> = descriptor.fields().collect();
        known.sort_by_key(FieldDescriptor::number);
        for field in &known {
            self.field(field, density, depth, &mut fields);
        }
        if self.choices.chance(40) {
            for _ in 0..=self.choices.below(4) {
                self.unknown(descriptor, depth, &mut fields);
            }
        }
        fields
    }

    fn field(&mut self, field: &FieldDescriptor, density: u8, depth: usize, output: &mut Fields) {
        let is_message = matches!(field.kind(), Kind::Message(_));
        let count = match field.cardinality() {
            // A required field is left out now and then, which has to be detected.
            Cardinality::Required => usize::from(!self.choices.chance(1)),
            Cardinality::Optional => usize::from(self.choices.chance(density)),
            Cardinality::Repeated if is_message => self.choices.below(4).min(self.remaining),
            Cardinality::Repeated => (*self.choices.one_of(VALUE_COUNTS)).min(self.remaining),
        };
        if is_message && depth == 0 && field.cardinality() != Cardinality::Required {
            return;
        }
        let nature = match field.cardinality() {
            Cardinality::Repeated => match field.kind() {
                Kind::Bytes | Kind::String | Kind::Message(_) => Nature::Repeated,
                _ => Nature::Packable,
            },
            _ => Nature::Single,
        };
        let has_second_value =
            !self.is_for_peer && count == 1 && nature == Nature::Single && self.choices.chance(RARE_FEATURE_CHANCE);
        for _ in 0..count + usize::from(has_second_value) {
            let (value, nature) = match self.unknown_enum(field) {
                // Unknown numbers may be in a packed run, too.
                Some(value) if nature == Nature::Packable => (value, nature),
                Some(value) => (value, Nature::Unknown),
                None => (self.value(field, depth), nature),
            };
            output.push(Field { number: field.number(), value, nature });
        }
    }

    fn value(&mut self, field: &FieldDescriptor, depth: usize) -> Wire {
        let declared = field.default_value();
        if self.choices.chance(20)
            && let Some(value) = scalar(&declared, &field.kind())
        {
            return value;
        }
        match field.kind() {
            Kind::Bool => Wire::Varint(self.choices.below(2) as u64),
            Kind::Int32 => Wire::Varint32(i64::from(i32::from_le_bytes(lower_bytes(self.number()))).cast_unsigned()),
            Kind::Uint32 | Kind::Sint32 => Wire::Varint32(self.number() & 0xffff_ffff),
            Kind::Int64 | Kind::Uint64 | Kind::Sint64 => Wire::Varint(self.number()),
            Kind::Fixed32 | Kind::Sfixed32 => Wire::Fixed32(lower_bytes(self.number())),
            Kind::Fixed64 | Kind::Sfixed64 => Wire::Fixed64(self.number().to_le_bytes()),
            Kind::Float => Wire::Fixed32(lower_bytes(self.choices.word())),
            Kind::Double => Wire::Fixed64(self.choices.word().to_le_bytes()),
            Kind::Bytes => Wire::Bytes(self.bytes()),
            Kind::String if !self.is_for_peer && self.choices.chance(RARE_FEATURE_CHANCE) => {
                Wire::Bytes(self.bytes().into_iter().map(|byte| b'a' + byte % 26).collect())
            }
            Kind::String => Wire::Bytes(self.choices.one_of(WORDS).as_bytes().to_vec()),
            Kind::Enum(values) => Wire::Varint(*self.choices.one_of(&numbers(&values))),
            Kind::Message(nested) if field.is_group() => Wire::Group(self.fields(&nested, depth.saturating_sub(1))),
            Kind::Message(nested) => Wire::Message(self.fields(&nested, depth.saturating_sub(1))),
        }
    }

    /// Returns a number that the enum lacks. The peer decodes it as a value, and this codec as an unknown field, but
    /// both encode it in the same way. If the peer decodes the message, only optional fields get such numbers, because
    /// the order of values or a missing required field would make a difference.
    fn unknown_enum(&mut self, field: &FieldDescriptor) -> Option<Wire> {
        let Kind::Enum(values) = field.kind() else { return None };
        let may_be_unknown = !self.is_for_peer || field.cardinality() == Cardinality::Optional;
        let is_unknown = may_be_unknown && self.choices.chance(10);
        is_unknown.then(|| Wire::Varint(numbers(&values).into_iter().max().unwrap_or_default() + 1))
    }

    /// Generates a number, often one at which the length of a varint changes.
    fn number(&mut self) -> u64 {
        let word = self.choices.word();
        let power_of_two = 1u64 << (word >> 8 & 63);
        match word & 7 {
            0 | 1 => word >> 8 & 0x7f,
            2 => power_of_two,
            3 => power_of_two - 1,
            4 => power_of_two.wrapping_neg(),
            5 => u64::MAX,
            _ => word >> (word & 63),
        }
    }

    fn bytes(&mut self) -> Vec<u8> {
        let len = (*self.choices.one_of(LENGTHS)).min(self.remaining);
        self.remaining -= len;
        let first = self.choices.byte();
        let pattern: Vec<u8> = (0..=250).map(|byte| first.wrapping_add(byte)).collect();
        let mut bytes = pattern.repeat(len.div_ceil(pattern.len()));
        bytes.truncate(len);
        bytes
    }

    /// Generates a field that the schema of the message lacks.
    fn unknown(&mut self, descriptor: &MessageDescriptor, depth: usize, output: &mut Fields) {
        let number = *self.choices.one_of(UNKNOWN_FIELD_NUMBERS);
        if descriptor.get_field(number).is_some() || descriptor.get_extension(number).is_some() {
            return;
        }
        let value = match self.choices.below(5) {
            0 => Wire::Varint(self.number()),
            1 => Wire::Fixed32(lower_bytes(self.choices.word())),
            2 => Wire::Fixed64(self.choices.word().to_le_bytes()),
            3 => Wire::Bytes(self.bytes()),
            _ => {
                let mut fields = Vec::new();
                if depth > 0 {
                    self.unknown(descriptor, depth - 1, &mut fields);
                }
                Wire::Group(fields)
            }
        };
        output.push(Field { number, value, nature: Nature::Unknown });
    }
}

/// Returns the lower four bytes.
fn lower_bytes(word: u64) -> [u8; 4] {
    let [first, second, third, fourth, ..] = word.to_le_bytes();
    [first, second, third, fourth]
}

/// Returns the numbers of an enum as varints.
fn numbers(descriptor: &EnumDescriptor) -> Vec<u64> {
    descriptor.values().map(|value| i64::from(value.number()).cast_unsigned()).collect()
}

/// Converts a scalar to its wire form. Returns `None` for bytes, lists and messages.
fn scalar(value: &Value, kind: &Kind) -> Option<Wire> {
    let zigzag = |value: i64| ((value << 1) ^ (value >> 63)).cast_unsigned();
    Some(match (value, kind) {
        (Value::Bool(value), _) => Wire::Varint(u64::from(*value)),
        (Value::I32(value), Kind::Sint32) => Wire::Varint32(zigzag(i64::from(*value))),
        (Value::I64(value), Kind::Sint64) => Wire::Varint(zigzag(*value)),
        (Value::I32(value), Kind::Sfixed32) => Wire::Fixed32(value.to_le_bytes()),
        (Value::I64(value), Kind::Sfixed64) => Wire::Fixed64(value.to_le_bytes()),
        (Value::U32(value), Kind::Fixed32) => Wire::Fixed32(value.to_le_bytes()),
        (Value::U64(value), Kind::Fixed64) => Wire::Fixed64(value.to_le_bytes()),
        (Value::I32(value), _) => Wire::Varint32(i64::from(*value).cast_unsigned()),
        (Value::EnumNumber(value), _) => Wire::Varint(i64::from(*value).cast_unsigned()),
        (Value::I64(value), _) => Wire::Varint(value.cast_unsigned()),
        (Value::U32(value), _) => Wire::Varint32(u64::from(*value)),
        (Value::U64(value), _) => Wire::Varint(*value),
        (Value::F32(value), _) => Wire::Fixed32(value.to_le_bytes()),
        (Value::F64(value), _) => Wire::Fixed64(value.to_le_bytes()),
        _ => return None,
    })
}
