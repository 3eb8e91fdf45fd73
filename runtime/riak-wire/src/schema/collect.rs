//! [`Schema`]: a set of types, with all types that they refer to.
//!
//! Invariant: the set is complete: each type that a message in it refers to is in it, or is recorded as defined
//! elsewhere.

use std::collections::{BTreeMap, BTreeSet};

use super::print::File;
use crate::operation::ErrorFrame;

use super::{Described, Description, EnumDescription, Member, MessageDescription, Refer, Reference, SchemaError, Type};

/// Derived types that are printed as one `.proto` file. See the [module](crate::schema) for an example.
#[derive(Clone, Debug, Default)]
pub struct Schema {
    pub(super) items: Vec<Item>,
    pub(super) package: Option<String>,
    pub(super) service: Option<String>,
    /// The message that reports errors, and its fields for the text and the number.
    pub(super) error: Option<(&'static MessageDescription, &'static str, Option<&'static str>)>,
    /// The error frames of the requests that define their own, by the name of the request.
    pub(super) error_frames: BTreeMap<&'static str, ErrorFrame>,
    /// The alternative responses, each with the name of its request.
    pub(super) alternatives: Vec<(&'static str, Reference)>,
    pub(super) imports: Vec<String>,
    /// The error of the first type that could not be added.
    first_error: Option<SchemaError>,
    /// The types added so far, by their names in the schema and in Rust.
    added_types: BTreeSet<(&'static str, &'static str)>,
    /// References to types that are not derived: the referring item, the name in Rust, and the name in the schema.
    underived: Vec<(String, &'static str, &'static str)>,
}

/// A message or an enum.
#[derive(Clone, Copy, Debug)]
pub(super) enum Item {
    Message(&'static MessageDescription),
    Enum(&'static EnumDescription),
}

impl Item {
    pub(super) fn name(&self) -> &'static str {
        match self {
            Self::Message(message) => message.name,
            Self::Enum(item) => item.name,
        }
    }
}

impl Schema {
    /// Creates a schema without types.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a type and all types that it refers to: the messages and enums of its fields, and its response if it is a
    /// request; for an enum with `#[riak(frames)]`, all of its messages. A type that was added before is not added
    /// again.
    #[must_use]
    pub fn with<T: Described>(mut self) -> Self {
        self.add(T::DESCRIPTION, std::any::type_name::<T>());
        T::error_frames(&mut |name, frame| {
            self.error_frames.insert(name, frame);
        });
        T::alternative_responses(&mut |request, response| {
            self.add_referenced(request, response);
            let response = response();
            if !self.alternatives.iter().any(|(name, other)| (*name, other.name) == (request, response.name)) {
                self.alternatives.push((request, response));
            }
        });
        self
    }

    /// Sets the package of types whose names have none.
    #[must_use]
    pub fn package(mut self, name: &str) -> Self {
        self.package = Some(name.to_owned());
        self
    }

    /// Prints the requests as methods of a service with this name, with their responses and whether they may be
    /// retried. Without a service, the text contains only messages and their codes.
    #[must_use]
    pub fn service(mut self, name: &str) -> Self {
        self.service = Some(name.to_owned());
        self
    }

    /// Sets the message that reports errors of the service, and its fields for the text and the number. Needed only if
    /// the requests have an [`error`](macro@crate::RiakMessage#response) frame of their own. Printing fails if a
    /// request has a different error frame.
    #[must_use]
    pub fn error<M: Described>(mut self, text: &'static str, number: Option<&'static str>) -> Self {
        let rust = std::any::type_name::<M>();
        match M::DESCRIPTION {
            Description::Message(message) if message.code.is_some() => {
                self.error = Some((message, text, number));
                self.add(M::DESCRIPTION, rust);
            }
            _ => {
                self.first_error.get_or_insert(SchemaError::NoMessage { rust });
            }
        }
        self
    }

    /// Imports a file, such as `riak_kv.proto`, for messages that types refer to and that are not derived.
    #[must_use]
    pub fn import(mut self, file: &str) -> Self {
        self.imports.push(file.to_owned());
        self
    }

    /// Prints the text of the `.proto` file.
    ///
    /// # Errors
    ///
    /// If one file cannot describe all types; [`SchemaError`] says why.
    pub fn print(&self) -> Result<String, SchemaError> {
        if let Some(fault) = &self.first_error {
            return Err(fault.clone());
        }
        if let Some((by, rust, _)) =
            self.underived.iter().find(|(_, _, name)| name.is_empty() || self.imports.is_empty())
        {
            return Err(SchemaError::NotDerived { by: by.clone(), rust });
        }
        self.check_codes()?;
        File::new(self)?.text()
    }

    fn check_codes(&self) -> Result<(), SchemaError> {
        let mut messages: BTreeMap<u8, &'static str> = BTreeMap::new();
        for item in &self.items {
            if let Item::Message(MessageDescription { name, code: Some(code), .. }) = item
                && let Some(first) = messages.insert(*code, name)
                // The owned and the borrowed type of a message have the same name.
                && first != *name
            {
                return Err(SchemaError::SameCode { code: *code, first, second: name });
            }
        }
        Ok(())
    }

    fn add(&mut self, description: Description, rust: &'static str) {
        match description {
            Description::Message(message) => self.add_item(Item::Message(message), rust),
            Description::Enum(item) => self.add_item(Item::Enum(item), rust),
            Description::Frames(messages) => messages.iter().for_each(|message| self.add_referenced(rust, *message)),
            Description::Oneof(_) => {
                self.first_error.get_or_insert(SchemaError::NoMessage { rust });
            }
        }
    }

    /// Adds a message or an enum, once for each Rust type. Types with the same name in the schema are compared when
    /// they are printed.
    fn add_item(&mut self, item: Item, rust: &'static str) {
        if !self.added_types.insert((item.name(), rust)) {
            return;
        }
        self.items.push(item);
        let Item::Message(message) = item else { return };
        for member in message.members {
            if let Member::Oneof(_, oneof) = member
                && !matches!(oneof().description, Some(Description::Oneof(_)))
            {
                self.underived.push((message.name.to_owned(), oneof().rust, ""));
            }
        }
        for field in message.fields() {
            if let Type::Message(ty) | Type::Group(ty) | Type::Enum(ty) = field.ty {
                self.add_referenced(&format!("{}.{}", message.name, field.name), ty);
            }
        }
        if let Some(request) = &message.request {
            self.add_referenced(message.name, request.answer);
        }
    }

    fn add_referenced(&mut self, by: &str, ty: Refer) {
        let reference = ty();
        match reference.description {
            Some(description) => self.add(description, reference.rust),
            None => self.underived.push((by.to_owned(), reference.rust, reference.name)),
        }
    }
}
