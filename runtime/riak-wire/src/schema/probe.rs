//! Looks up a type that a derived type refers to. If that type is derived, returns its description; if it is another
//! message, its name in the schema; and otherwise only its name in Rust.
//!
//! Invariant: `refer` compiles for every type, so that a description never prevents compilation. This is autoref
//! specialisation: of three methods of the same name, the compiler picks the first that applies: the inherent method,
//! the method of a trait on `Probe<T>`, or the method of a trait on `&Probe<T>`.

use std::marker::PhantomData;

use super::{Described, Refer, Reference};
use crate::Message;
use crate::operation::ErrorFrame;

/// Looks up the description of `T`. Used by derived code.
#[derive(Debug)]
pub struct Probe<T: ?Sized>(PhantomData<fn(&T)>);

impl<T: ?Sized> Probe<T> {
    /// Creates the probe.
    #[must_use]
    pub const fn new() -> Self {
        Self(PhantomData)
    }
}

impl<T: ?Sized> Default for Probe<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: Described> Probe<T> {
    /// Returns the reference for a type that is described.
    #[must_use]
    pub fn refer(&self) -> Reference {
        Self::described()
    }

    /// Like [`refer`](Self::refer), but does not compile for a type without [`Described`].
    #[must_use]
    pub fn described() -> Reference {
        let name = match T::DESCRIPTION {
            super::Description::Message(message) => message.name,
            super::Description::Enum(item) => item.name,
            super::Description::Oneof(_) | super::Description::Frames(_) => "",
        };
        Reference { name, rust: std::any::type_name::<T>(), description: Some(T::DESCRIPTION) }
    }

    /// Calls `add` for each error frame, as [`Described::error_frames`] does.
    pub fn error_frames(&self, add: &mut dyn FnMut(&'static str, ErrorFrame)) {
        T::error_frames(add);
    }

    /// Calls `add` for each alternative response, as [`Described::alternative_responses`] does.
    pub fn alternative_responses(&self, add: &mut dyn FnMut(&'static str, Refer)) {
        T::alternative_responses(add);
    }
}

/// The reference for a message that is not described.
pub trait Named {
    /// Returns the reference, with the name in the schema.
    fn refer(&self) -> Reference;
}

impl<T: Message> Named for Probe<T> {
    fn refer(&self) -> Reference {
        Reference { name: T::NAME, rust: std::any::type_name::<T>(), description: None }
    }
}

/// The reference for any other type.
pub trait Unnamed {
    /// Returns the reference, with the name in Rust only.
    fn refer(&self) -> Reference;

    /// Does nothing, because error frames are only printed for requests with a description.
    fn error_frames(&self, add: &mut dyn FnMut(&'static str, ErrorFrame)) {
        let _ = add;
    }

    /// Does nothing, for the same reason.
    fn alternative_responses(&self, add: &mut dyn FnMut(&'static str, Refer)) {
        let _ = add;
    }
}

impl<T: ?Sized> Unnamed for &Probe<T> {
    fn refer(&self) -> Reference {
        Reference { name: "", rust: std::any::type_name::<T>(), description: None }
    }
}
