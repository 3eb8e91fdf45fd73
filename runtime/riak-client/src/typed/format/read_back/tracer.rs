//! [`Tracer`]: a serializer that describes a value as `serde` sees it, and so tells apart what a format encodes alike.
//!
//! For example, JSON has `null` for `None`, `Some(None)` and `Some(NaN)`, and `5` for both `5_u32` and `5_u64`.
//!
//! Invariant: hashes ignore the order of sequences and maps, because it differs between two equal `HashSet`s or
//! `HashMap`s. Floats and texts can be equal although their hashes differ: see [`Float::is_close_to`] and [`text_label`].

use std::hash::Hash;

use serde::de::value::Error;
use serde::ser::{self, Serialize, Serializer};

use crate::typed::format::item::hash;
use crate::typed::thread_state::{PLACEMENTS, PlacementCounts};

/// Why a type is refused that only `serde_json` can serialize. Other formats would store it as a map with a private key.
const PRIVATE_TO_JSON: &str = "not stored, since only JSON can hold a `RawValue`, or a number in a `serde_json::Value` while \
     `serde_json` has the feature `arbitrary_precision`: use `ciborium::Value` in CBOR, and `rmpv::Value` in MessagePack";

/// A part of a value. Its children have the order in which a format writes them.
#[derive(Default)]
pub(in crate::typed) struct Node {
    /// A hash of the whole part.
    pub(in crate::typed) hash: u64,
    /// A hash of the part without its children: of its type, and of the name of its struct or variant. For a scalar other
    /// than a float, it also covers the value.
    pub(in crate::typed) label: u64,
    /// The value, if the part is a float.
    pub(in crate::typed) float: Option<Float>,
    pub(in crate::typed) role: Role,
    /// Whether `serde` has named each field of the part. That is not so in a map, or in a struct with `flatten`.
    pub(in crate::typed) is_struct: bool,
    pub(in crate::typed) shape: Shape,
    pub(in crate::typed) children: Vec<Self>,
}

/// How a part can change and still be the same thing.
#[derive(Clone, Copy, Default, PartialEq)]
pub(in crate::typed) enum Shape {
    /// It changes only as a whole: a scalar, a tuple, a variant, or a struct without merging members.
    #[default]
    Whole,
    /// A `Some` around a value that changes only as a whole.
    Optional,
    List,
    Map,
    /// A struct with a merging member that was read in this place.
    ReadStruct,
    /// A struct whose merging members have all taken the places of others that were read.
    NewStruct,
}

#[derive(Clone, Copy)]
pub(in crate::typed) struct Float {
    value: f64,
    /// The `EPSILON` of its type.
    epsilon: f64,
}

impl Float {
    /// Reports whether two floats differ only by rounding errors, as after a conversion to a `Decimal` or to another unit
    /// and back. The tolerance admits a conversion that keeps 15 digits of an `f64`.
    pub(in crate::typed) fn is_close_to(self, other: Self) -> bool {
        (self.value - other.value).abs() <= 32.0 * self.epsilon * self.value.abs().min(other.value.abs())
    }
}

/// Returns the label of a text. It ignores the sign of a zero, because a `Decimal` writes `-0.00`, and reads it as `0.00`.
fn text_label(text: &str) -> u64 {
    let is_zero = |digits: &&str| digits.parse() == Ok(0.0);
    hash((Type::Text, text.strip_prefix('-').filter(is_zero).unwrap_or(text)))
}

/// What a [`Node`] is in its parent.
#[derive(Clone, Copy, Default, PartialEq, Hash)]
pub(in crate::typed) enum Role {
    /// An element of a sequence, whose order is ignored.
    #[default]
    Element,
    /// A field, an element of a tuple, a value of a map, or the data of a variant, with a hash of its name or position.
    Member(u64),
    /// A field that `skip_serializing_if` has left out, with a hash of its name.
    Skipped(u64),
}

pub(in crate::typed) struct Tracer {
    is_human_readable: bool,
    /// The nodes whose parents are not complete yet; `None` if only the hash is needed.
    nodes: Option<Vec<Node>>,
    /// Whether the elements of sequences are left out.
    is_outline: bool,
}

impl Tracer {
    /// Returns the hash of a value, without allocations.
    pub(in crate::typed) fn hash<T: Serialize + ?Sized>(value: &T, is_human_readable: bool) -> Result<u64, Error> {
        value.serialize(&mut Self { is_human_readable, nodes: None, is_outline: false })
    }

    pub(in crate::typed) fn tree<T: Serialize>(value: &T, is_human_readable: bool) -> Result<Node, Error> {
        Self { is_human_readable, nodes: Some(Vec::new()), is_outline: false }.into_tree(value)
    }

    /// Returns a tree without the elements of sequences, for its [`Shape`]s.
    pub(in crate::typed) fn outline<T: Serialize>(value: &T, is_human_readable: bool) -> Result<Node, Error> {
        Self { is_human_readable, nodes: Some(Vec::new()), is_outline: true }.into_tree(value)
    }

    fn into_tree<T: Serialize>(mut self, value: &T) -> Result<Node, Error> {
        value.serialize(&mut self)?;
        Ok(self.last_node().map_or_default(std::mem::take))
    }

    #[inline]
    fn last_node(&mut self) -> Option<&mut Node> {
        self.nodes.as_mut()?.last_mut()
    }

    #[inline]
    fn scalar(&mut self, value: impl Hash) -> u64 {
        let hash = hash(value);
        if let Some(nodes) = &mut self.nodes {
            nodes.push(Node { hash, label: hash, ..Node::default() });
        }
        hash
    }

    #[inline]
    fn float(&mut self, value: f64, epsilon: f64) -> u64 {
        let kind = (Type::Float, epsilon.to_bits());
        // All `NaN`s count as equal, because CBOR does not keep their bits.
        let whole = self.scalar((kind, if value.is_nan() { f64::NAN } else { value }.to_bits()));
        if let Some(node) = self.last_node() {
            (node.label, node.float) = (hash(kind), Some(Float { value, epsilon }));
        }
        whole
    }

    /// Traces a value in a wrapper that formats leave out, such as `Some`.
    #[inline]
    fn wrapped<T: Serialize + ?Sized>(&mut self, wrapper: impl Hash + Copy, value: &T) -> Result<u64, Error> {
        let whole = hash((wrapper, value.serialize(&mut *self)?));
        if let Some(node) = self.last_node() {
            (node.hash, node.label) = (whole, hash((wrapper, node.label)));
        }
        Ok(whole)
    }

    #[inline]
    fn container(&mut self, label: impl Hash, variant: Option<&'static str>) -> Container<'_> {
        let (label, shape, members_before) = (hash(label), Shape::Whole, PLACEMENTS.get());
        Container { tracer: self, label, variant, is_struct: false, shape, members_before, len: 0, sum: 0, key: 0 }
    }
}

/// A sequence, map, tuple or struct whose children are being traced.
pub(in crate::typed) struct Container<'t> {
    tracer: &'t mut Tracer,
    label: u64,
    /// The variant whose data this is. Formats write a variant as a map with one entry.
    variant: Option<&'static str>,
    is_struct: bool,
    shape: Shape,
    members_before: PlacementCounts,
    len: usize,
    /// The sum of the hashes of the children with their roles.
    sum: u64,
    /// The hash of the last key of a map.
    key: u64,
}

impl Container<'_> {
    #[inline]
    fn child<T: Serialize + ?Sized>(&mut self, role: Role, value: &T) -> Result<(), Error> {
        let child = value.serialize(&mut *self.tracer)?;
        self.add(role, child);
        Ok(())
    }

    /// Adds the value that was traced last.
    #[inline]
    fn add(&mut self, role: Role, child: u64) {
        self.len += 1;
        self.sum = self.sum.wrapping_add(if role == Role::Element { child } else { hash((role, child)) });
        if let Some(node) = self.tracer.last_node() {
            node.role = role;
        }
    }

    fn finish(self) -> u64 {
        let (label, whole) = (self.label, hash((self.label, self.sum)));
        if let Some(nodes) = &mut self.tracer.nodes {
            let children = nodes.split_off(nodes.len() - self.len);
            let (before, after) = (self.members_before, PLACEMENTS.get());
            let shape = match self.shape {
                Shape::Whole if after.in_place != before.in_place => Shape::ReadStruct,
                Shape::Whole if after.replacing != before.replacing => Shape::NewStruct,
                shape => shape,
            };
            nodes.push(Node { hash: whole, label, is_struct: self.is_struct, shape, children, ..Node::default() });
        }
        let Some(variant) = self.variant else { return whole };
        let mut parent = self.tracer.container((Type::Variant, variant), None);
        parent.add(Role::Member(0), whole);
        parent.finish()
    }
}

#[derive(Clone, Copy, Hash)]
enum Type {
    Bool,
    Signed,
    Unsigned,
    Float,
    Char,
    Text,
    Bytes,
    None,
    Some,
    Unit,
    Newtype,
    Variant,
    Sequence,
    Tuple,
    Map,
    Struct,
}

macro_rules! serialize_scalars {
    ($($method:ident($type:ty) => $kind:ident,)+) => {$(
        #[inline]
        fn $method(self, value: $type) -> Result<u64, Error> {
            Ok(self.scalar((Type::$kind, size_of::<$type>(), value)))
        }
    )+};
}

/// Implements methods of `Serializer` that cannot fail, and return the result of one call.
macro_rules! serialize_with {
    ($($method:ident($($argument:tt: $type:ty),*) -> $result:ty = $call:ident $call_arguments:tt;)+) => {$(
        #[inline]
        fn $method(self, $($argument: $type),*) -> Result<$result, Error> {
            Ok(self.$call $call_arguments)
        }
    )+};
}

impl<'t> Serializer for &'t mut Tracer {
    type Ok = u64;
    type Error = Error;
    type SerializeSeq = Container<'t>;
    type SerializeTuple = Container<'t>;
    type SerializeTupleStruct = Container<'t>;
    type SerializeTupleVariant = Container<'t>;
    type SerializeMap = Container<'t>;
    type SerializeStruct = Container<'t>;
    type SerializeStructVariant = Container<'t>;

    serialize_scalars! {
        serialize_bool(bool) => Bool, serialize_char(char) => Char, serialize_bytes(&[u8]) => Bytes,
        serialize_i8(i8) => Signed, serialize_i16(i16) => Signed, serialize_i32(i32) => Signed,
        serialize_i64(i64) => Signed, serialize_i128(i128) => Signed,
        serialize_u8(u8) => Unsigned, serialize_u16(u16) => Unsigned, serialize_u32(u32) => Unsigned,
        serialize_u64(u64) => Unsigned, serialize_u128(u128) => Unsigned,
    }

    serialize_with! {
        serialize_f32(value: f32) -> u64 = float(value.into(), f32::EPSILON.into());
        serialize_f64(value: f64) -> u64 = float(value, f64::EPSILON);
        serialize_none() -> u64 = scalar(Type::None);
        serialize_unit() -> u64 = scalar(Type::Unit);
        serialize_unit_struct(name: &'static str) -> u64 = scalar((Type::Unit, name));
        serialize_unit_variant(name: &'static str, _: u32, variant: &'static str) -> u64 =
            scalar((Type::Unit, name, variant));
        serialize_tuple(_: usize) -> Container<'t> = container(Type::Tuple, None);
        serialize_tuple_struct(name: &'static str, _: usize) -> Container<'t> = container((Type::Tuple, name), None);
        serialize_tuple_variant(name: &'static str, _: u32, variant: &'static str, _: usize) -> Container<'t> =
            container((Type::Tuple, name), Some(variant));
        serialize_struct_variant(name: &'static str, _: u32, variant: &'static str, _: usize) -> Container<'t> =
            container((Type::Struct, name), Some(variant));
    }

    #[inline]
    fn serialize_str(self, value: &str) -> Result<u64, Error> {
        let whole = self.scalar((Type::Text, value));
        if let Some(node) = self.last_node() {
            node.label = text_label(value);
        }
        Ok(whole)
    }

    #[inline]
    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<u64, Error> {
        let whole = self.wrapped(Type::Some, value)?;
        if let Some(node @ Node { shape: Shape::Whole, .. }) = self.last_node() {
            node.shape = Shape::Optional;
        }
        Ok(whole)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, name: &'static str, value: &T) -> Result<u64, Error> {
        self.wrapped((Type::Newtype, name), value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Result<u64, Error> {
        let mut container = self.container((Type::Variant, name, variant), None);
        container.child(Role::Member(0), value)?;
        Ok(container.finish())
    }

    #[inline]
    fn serialize_seq(self, _: Option<usize>) -> Result<Container<'t>, Error> {
        Ok(Container { shape: Shape::List, ..self.container(Type::Sequence, None) })
    }

    #[inline]
    fn serialize_map(self, len: Option<usize>) -> Result<Container<'t>, Error> {
        // A struct with `flatten` is written as a map of unknown length.
        Ok(Container { shape: len.map_or(Shape::Whole, |_| Shape::Map), ..self.container(Type::Map, None) })
    }

    #[inline]
    fn serialize_struct(self, name: &'static str, _: usize) -> Result<Container<'t>, Error> {
        if !self.is_human_readable && name.starts_with("$serde_json::private::") {
            return Err(ser::Error::custom(PRIVATE_TO_JSON));
        }
        Ok(self.container((Type::Struct, name), None))
    }

    fn is_human_readable(&self) -> bool {
        self.is_human_readable
    }
}

/// Implements one of `serde`'s traits for containers, with these methods besides `end`.
macro_rules! serialize_container {
    ($($trait:ident)+ => $methods:tt) => {
        $(serialize_container!(@one $trait $methods);)+
    };
    (@one $trait:ident { $($methods:tt)* }) => {
        impl ser::$trait for Container<'_> {
            type Ok = u64;
            type Error = Error;

            $($methods)*

            #[inline]
            fn end(self) -> Result<u64, Error> {
                Ok(self.finish())
            }
        }
    };
}

serialize_container!(SerializeSeq => {
    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        if self.tracer.is_outline { Ok(()) } else { self.child(Role::Element, value) }
    }
});

serialize_container!(SerializeTuple => {
    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.child(Role::Member(self.len as u64), value)
    }
});

serialize_container!(SerializeTupleStruct SerializeTupleVariant => {
    fn serialize_field<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.child(Role::Member(self.len as u64), value)
    }
});

serialize_container!(SerializeMap => {
    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), Error> {
        Tracer::hash(key, self.tracer.is_human_readable).map(|key| self.key = key)
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Error> {
        self.child(Role::Member(self.key), value)
    }
});

serialize_container!(SerializeStruct SerializeStructVariant => {
    fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Result<(), Error> {
        self.is_struct = true;
        self.child(Role::Member(hash(name)), value)
    }

    fn skip_field(&mut self, name: &'static str) -> Result<(), Error> {
        self.child(Role::Skipped(hash(name)), &())
    }
});
