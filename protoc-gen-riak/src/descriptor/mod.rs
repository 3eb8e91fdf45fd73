//! Protobuf's descriptors, the messages of a `protoc` plugin and Riak's options, as this generator emits them.
//!
//! The code is checked in, because the generator cannot run before it is built. The test `descriptors_are_fresh` keeps it
//! current. Generated messages have getters only for fields with a `default`, so this file adds the others that are used.

// The generated `mod.rs` is left out, because its check of `GENERATED_CODE_VERSION` would break the build of the generator
// whenever that version is raised.
#[rustfmt::skip]
#[allow(clippy::all, clippy::pedantic, deprecated, missing_docs, reason = "generated code")]
mod generated {
    pub(super) mod compiler {
        pub mod plugin;
    }
    pub(super) mod descriptor;
    pub mod option_numbers;
    pub mod riak_options;
}
pub(crate) mod known_options;
pub(crate) mod wire;

use std::sync::LazyLock;

pub use generated::compiler::plugin;
pub use generated::descriptor::*;
pub use generated::{option_numbers, riak_options};

use field_descriptor_proto::{Label, Type};
use plugin::CodeGeneratorRequest;
use riak_options::Operation;
use source_code_info::Location;

/// Defines getters that return the default of a field's type if the field is absent.
macro_rules! getters {
    ($($message:ty { $($field:ident: $ty:tt $($boxed:ty)?),* })*) => {
        $(impl $message { $(getters!(@one $field $ty $($boxed)?);)* })*
    };
    (@one $field:ident str) => {
        #[must_use]
        pub fn $field(&self) -> &str {
            self.$field.as_deref().unwrap_or_default()
        }
    };
    (@one $field:ident & $message:ty) => {
        #[must_use]
        pub fn $field(&self) -> &$message {
            static DEFAULT: LazyLock<$message> = LazyLock::new(Default::default);
            self.$field.as_deref().unwrap_or_else(|| &DEFAULT)
        }
    };
    (@one $field:ident $ty:ty) => {
        #[must_use]
        pub fn $field(&self) -> $ty {
            self.$field.unwrap_or_default()
        }
    };
}

getters! {
    CodeGeneratorRequest { parameter: str }
    FileDescriptorProto { name: str, package: str, syntax: str, options: &FileOptions, source_code_info: &SourceCodeInfo }
    DescriptorProto { name: str, options: &MessageOptions }
    FieldDescriptorProto { name: str, json_name: str, number: i32, label: Label, r#type: Type, type_name: str }
    FieldDescriptorProto { extendee: str, default_value: str, proto3_optional: bool, options: &FieldOptions }
    OneofDescriptorProto { name: str, options: &OneofOptions }
    EnumDescriptorProto { name: str, options: &EnumOptions }
    EnumValueDescriptorProto { name: str, number: i32, options: &EnumValueOptions }
    ServiceDescriptorProto { name: str, options: &ServiceOptions }
    MethodDescriptorProto { name: str, input_type: str, output_type: str, options: &MethodOptions }
    FileOptions { features: &FeatureSet }
    MessageOptions { features: &FeatureSet, map_entry: bool }
    FieldOptions { features: &FeatureSet }
    OneofOptions { features: &FeatureSet }
    EnumOptions { features: &FeatureSet }
    Operation { handshake: bool, raw: bool, bodyless: bool }
    Location { leading_comments: str, trailing_comments: str }
}

/// Returns the messages of a file, including nested ones.
pub(crate) fn messages(file: &FileDescriptorProto) -> impl Iterator<Item = &DescriptorProto> {
    let mut pending: Vec<_> = file.message_type.iter().collect();
    std::iter::from_fn(move || pending.pop().inspect(|message| pending.extend(&message.nested_type)))
}

/// Returns the fields and extensions of a file, including those of nested messages.
pub(crate) fn fields(file: &FileDescriptorProto) -> impl Iterator<Item = &FieldDescriptorProto> {
    messages(file).flat_map(|message| &message.field).chain(extensions(file))
}

pub(crate) fn extensions(file: &FileDescriptorProto) -> impl Iterator<Item = &FieldDescriptorProto> {
    file.extension.iter().chain(messages(file).flat_map(|message| &message.extension))
}
