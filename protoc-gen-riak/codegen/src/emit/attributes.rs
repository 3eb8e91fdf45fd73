//! Attributes that settings add to types, fields and values.
//!
//! Invariant: no type derives a trait twice. Borrowed forms get no added attributes, because many derives do not work
//! for a type that borrows, such as `Deserialize`.

use std::collections::BTreeSet;

use proc_macro2::TokenStream;
use quote::quote;

use super::Emitter;
use super::form::Form;
use crate::model::Attribute;

/// The derives that settings need not add to messages, because `message.rs` emits them or an impl for every owned message.
pub(super) const REDUNDANT_MESSAGE_DERIVES: &[&str] = &["Clone", "Debug", "Default", "PartialEq"];
/// The same for oneofs, in `oneof.rs`.
pub(super) const REDUNDANT_ONEOF_DERIVES: &[&str] = &["Clone", "Debug", "PartialEq"];
/// The same for enums, in `enumeration.rs`.
pub(super) const REDUNDANT_ENUM_DERIVES: &[&str] =
    &["Clone", "Copy", "Debug", "Default", "Eq", "Hash", "Ord", "PartialEq", "PartialOrd"];

impl Emitter<'_> {
    /// Emits the attributes added to a type, without `redundant` derives.
    pub(super) fn type_attributes(&self, full_name: &str, redundant: &[&str], form: Form) -> TokenStream {
        let added = self.schema.attributes.types.get(full_name).filter(|_| form == Form::Owned);
        added.map_or_default(|added| attributes(added, redundant))
    }

    /// Emits the attributes added to a member or value of the type `parent`.
    pub(super) fn member_attributes(&self, parent: &str, name: &str, form: Form) -> TokenStream {
        let members = &self.schema.attributes.members;
        if members.is_empty() || form == Form::Borrowed {
            return TokenStream::new();
        }
        let added = members.get(&format!("{parent}.{name}"));
        added.map_or_default(|added| attributes(added, &[]))
    }
}

fn attributes(added: &[Attribute], redundant: &[&str]) -> TokenStream {
    let mut seen: BTreeSet<&str> = redundant.iter().copied().collect();
    let mut emitted = TokenStream::new();
    for attribute in added {
        match attribute {
            Attribute::Derive(traits) => {
                let new: Vec<TokenStream> =
                    traits.iter().filter(|path| seen.insert(canonical_path(path))).map(|path| tokens(path)).collect();
                if !new.is_empty() {
                    emitted.extend(quote!(#[derive(#(#new),*)]));
                }
            }
            Attribute::Other(text) => emitted.extend(tokens(text)),
        }
    }
    emitted
}

/// Returns the same text for the different paths of a derive, such as `Hash` and `::std::hash::Hash`. The derive of
/// another crate keeps its path, because it may implement another trait of the same name.
fn canonical_path(path: &str) -> &str {
    let path = path.trim_start_matches("::");
    match path.rsplit_once("::") {
        Some((_, name)) if path.starts_with("std::") || path.starts_with("core::") => name,
        _ => path,
    }
}

/// Returns the tokens of an attribute's text.
fn tokens(text: &str) -> TokenStream {
    text.parse().expect("an attribute of the model is valid Rust")
}
