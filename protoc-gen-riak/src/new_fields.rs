//! The fields of `descriptor.proto` that are newer than the descriptors of the crate `protobuf`.
//!
//! They are read and written as unknown fields, by these numbers.

/// `FileDescriptorProto.edition`.
pub(crate) const FILE_EDITION: u32 = 14;
/// `FileDescriptorProto.option_dependency`.
pub(crate) const FILE_OPTION_DEPENDENCY: u32 = 15;
/// `DescriptorProto.visibility`.
pub(crate) const MESSAGE_VISIBILITY: u32 = 11;
/// `EnumDescriptorProto.visibility`.
pub(crate) const ENUM_VISIBILITY: u32 = 6;

/// `FieldOptions.debug_redact`.
pub(crate) const FIELD_DEBUG_REDACT: u32 = 16;
/// `FieldOptions.retention`, and its value `RETENTION_SOURCE`.
pub(crate) const FIELD_RETENTION: u32 = 17;
pub(crate) const RETENTION_SOURCE: u64 = 2;
/// `EnumValueOptions.debug_redact`.
pub(crate) const ENUM_VALUE_DEBUG_REDACT: u32 = 3;
/// The extension `pb.enumvalue.json` of `EnumValueOptions`, and its field `string`.
pub(crate) const ENUM_VALUE_JSON: u32 = 998;
pub(crate) const ENUM_VALUE_JSON_STRING: u32 = 1;

/// `features` in the options of each kind of declaration.
pub(crate) const FILE_FEATURES: u32 = 50;
pub(crate) const MESSAGE_FEATURES: u32 = 12;
pub(crate) const FIELD_FEATURES: u32 = 21;
pub(crate) const ONEOF_FEATURES: u32 = 1;
pub(crate) const ENUM_FEATURES: u32 = 7;

/// The values of `google.protobuf.Edition`.
pub(crate) const EDITION_PROTO2: u64 = 998;
pub(crate) const EDITION_2023: u64 = 1000;
pub(crate) const EDITION_2024: u64 = 1001;
pub(crate) const EDITION_2026: u64 = 1002;
