//! [`SchemaError`]: why types cannot be printed as a schema.

use std::error::Error;
use std::fmt;

/// Why types cannot be printed as a [`Schema`](super::Schema).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SchemaError {
    /// A type or field refers to a type that is not derived.
    NotDerived {
        /// The type or field that refers to the other type.
        by: String,
        /// The name of the other type in Rust.
        rust: &'static str,
    },
    /// Two different types have the same name.
    SameName {
        /// The name.
        name: String,
    },
    /// Two messages have the same message code.
    SameCode {
        /// The message code.
        code: u8,
        /// One message.
        first: &'static str,
        /// The other message.
        second: &'static str,
    },
    /// Two types belong to different packages.
    Packages {
        /// The name of one type.
        first: String,
        /// The name of the other type, or the configured package.
        second: String,
    },
    /// A name is not valid in protobuf.
    Name {
        /// The name.
        name: String,
        /// The type or member that has this name.
        of: String,
    },
    /// Two items in one scope have the same name. In protobuf, the values of an enum belong to the same scope as the
    /// enum itself.
    SameValue {
        /// The name.
        value: String,
        /// The type that has this name, or that has a value with this name.
        first: &'static str,
        /// The other type.
        second: &'static str,
    },
    /// Two members of a message have the same name: two fields, or a field and a oneof.
    SameMember {
        /// The name.
        member: &'static str,
        /// The message.
        message: &'static str,
    },
    /// The service has the name of a type or an enum value.
    Service {
        /// The name.
        name: String,
        /// The type that has this name, or that has a value with this name.
        of: &'static str,
    },
    /// The values of a map are of a closed enum whose first value is not zero.
    MapEnum {
        /// The field.
        field: String,
        /// The enum.
        name: &'static str,
    },
    /// An open enum has no value with the number zero.
    NoZero {
        /// The enum.
        name: &'static str,
    },
    /// The field that ends a stream has no known name.
    StreamEnd {
        /// The request.
        request: &'static str,
    },
    /// The default of a field is not a value of its enum.
    NoSuchValue {
        /// The field.
        field: String,
        /// The variant.
        variant: &'static str,
    },
    /// A request reports errors in another frame than the schema says.
    ErrorFrame {
        /// The request.
        request: &'static str,
    },
    /// Two fields of a message, or two values of an enum, have names that some languages cannot distinguish.
    SimilarNames {
        /// The message or the enum.
        of: &'static str,
        /// One name.
        first: &'static str,
        /// The other name.
        second: &'static str,
    },
    /// The message that protobuf declares for a map has the name of another item.
    MapEntry {
        /// The field.
        field: String,
        /// The name.
        name: String,
    },
    /// The type to print is not a message, an enum or a set of frames.
    NoMessage {
        /// Its name in Rust.
        rust: &'static str,
    },
}

impl fmt::Display for SchemaError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NotDerived { by, rust } => write!(
                f,
                "{by} refers to {rust}, which is not derived: derive `RiakMessage` for it, or if it is a generated \
                 message, name its file with `import`"
            ),
            Self::SameName { name } => write!(
                f,
                "two different types are called {name}: give one another name, `#[riak(rename = …)]`; of \
                 a generic type, print one instance only"
            ),
            Self::SameCode { code, first, second } => {
                write!(f, "{first} and {second} both have the message code {code}: give each message its own code")
            }
            Self::Packages { first, second } => write!(
                f,
                "{first} and {second} are of different packages, and a file has one package: print them as separate \
                 files, with `import` for what others have"
            ),
            Self::Name { name, of } => write!(
                f,
                "{name:?} of {of} is not a valid name, which has ASCII letters, digits and underscores only: give it \
                 another one, `#[riak(rename = …)]`"
            ),
            Self::SameValue { value, first, second } => write!(
                f,
                "{first} and {second} both define the name {value}, since the values of an enum are in the enum's own \
                 scope: give one another name, `#[riak(rename = …)]` at the variant"
            ),
            Self::SameMember { member, message } => write!(
                f,
                "{message} has two members that are called {member}: give one another name, `#[riak(rename = …)]`; the \
                 fields of a oneof are members of the message, too"
            ),
            Self::Service { name, of } => {
                write!(f, "the service cannot be called {name}, a name that {of} defines: give `service` another name")
            }
            Self::MapEnum { field, name } => {
                write!(
                    f,
                    "{field} is a map to {name}, and the first value of such an enum must be zero: begin it with a variant `= 0`"
                )
            }
            Self::NoZero { name } => {
                write!(f, "{name} is an open enum, which must have a value zero: add a variant `= 0`")
            }
            Self::StreamEnd { request } => write!(
                f,
                "the field that ends the stream of {request} has no known name: derive the response, and name one of its \
                 bools by `done = \"name\"`"
            ),
            Self::NoSuchValue { field, variant } => {
                write!(f, "the default of {field}, {variant}, is not a value of its enum: name one that is")
            }
            Self::ErrorFrame { request } => write!(
                f,
                "{request} reports errors in another frame than the printed service: pass the message of its frame to \
                 `Schema::error`, and print requests with other frames as another service"
            ),
            Self::SimilarNames { of, first, second } => write!(
                f,
                "{of} has the names {first} and {second}, which are the same in some languages, and protoc refuses that: \
                 give one another name, `#[riak(rename = …)]`"
            ),
            Self::MapEntry { field, name } => write!(
                f,
                "{field} is a map, for which protobuf declares a message {name}, and there is another item of that name: \
                 give the field or that item another name, `#[riak(rename = …)]`"
            ),
            Self::NoMessage { rust } => write!(
                f,
                "{rust} is a part of a message, and cannot be printed by itself: print the message that has it"
            ),
        }
    }
}

impl Error for SchemaError {}
