//! Recognises the options of `riak_options.proto`, and copies of that file, for both the parser and the resolver.

use super::option_numbers::option;

/// An option that `riak_options.proto` declares.
#[derive(Debug)]
pub(crate) struct RiakOption {
    pub(crate) name: &'static str,
    pub(crate) number: u32,
    pub(crate) extendee: &'static str,
    /// The short name of the option's message or enum. `None` for a scalar type, which unrelated options can have, too.
    pub(crate) type_name: Option<&'static str>,
}

/// Invariant: the numbers differ, and the resolver's `shares_wire_type_with` and `is_number_set_in` handle each of them.
pub(crate) const RIAK_OPTIONS: [RiakOption; 5] = [
    RiakOption {
        name: "operation",
        number: option::OPERATION,
        extendee: ".google.protobuf.MethodOptions",
        type_name: Some("Operation"),
    },
    RiakOption {
        name: "error",
        number: option::ERROR,
        extendee: ".google.protobuf.ServiceOptions",
        type_name: Some("ErrorFrame"),
    },
    RiakOption {
        name: "field",
        number: option::FIELD,
        extendee: ".google.protobuf.FileOptions",
        type_name: Some("FieldFact"),
    },
    RiakOption { name: "code", number: option::CODE, extendee: ".google.protobuf.MessageOptions", type_name: None },
    RiakOption {
        name: "kind",
        number: option::KIND,
        extendee: ".google.protobuf.FieldOptions",
        type_name: Some("Kind"),
    },
];

/// Reports whether an option with this short name and number is one of Riak's. `may_be_renamed` allows any name.
pub(crate) fn is_riak_option(name: &str, number: u32, may_be_renamed: bool) -> bool {
    RIAK_OPTIONS.iter().any(|option| option.number == number && (may_be_renamed || option.name == name))
}

/// Reports whether a file with these top-level messages is `riak_options.proto`, in any version, or a copy of it.
pub(crate) fn is_options_file<'a>(message_names: impl Iterator<Item = &'a str>) -> bool {
    message_names.filter(|name| matches!(*name, "ErrorFrame" | "FieldFact")).count() == 2
}

/// Reports whether the built-in `riak_options.proto` declares an option with this full name, such as `riak.code`.
pub(crate) fn is_riak_option_name(full_name: &str) -> bool {
    RIAK_OPTIONS.iter().any(|option| full_name.strip_prefix("riak.") == Some(option.name))
}
