//! Protobuf's descriptors and the messages of a `protoc` plugin, as this generator emits them.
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
}

use std::sync::LazyLock;

pub use generated::compiler::plugin;
pub use generated::descriptor::*;

use field_descriptor_proto::{Label, Type};
use plugin::CodeGeneratorRequest;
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
    Location { leading_comments: str, trailing_comments: str }
}
