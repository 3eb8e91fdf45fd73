//! [`MergeRule`]: what the attributes `merge` of a struct and its members say about siblings.
//!
//! | before the struct | before the stored members | the rule |
//! |--|--|--|
//! | nothing | nothing | none: siblings are an error |
//! | `merge = newest` | nothing, or `merge = newest` | the newest sibling wins |
//! | nothing | `merge = newest` before each | the same |
//! | nothing | a merge before each | the members are merged |
//! | `merge = newest` | a merge before some | these are merged, and the newest sibling has the others |
//! | `merge` | nothing, or `merge = newest` | the struct's `impl Merge` |
//!
//! Invariant: no concurrent change of a member is dropped unless an attribute says so.

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, quote_spanned};

use super::{Member, ObjectPart};
use crate::attributes::Attributes;
use crate::errors::Errors;
use crate::names::with_span;

pub(super) enum MergeRule {
    None,
    Newest,
    /// The functions of the members.
    Members,
    /// The struct's `impl Merge`. The span is that of the attribute.
    Struct(Span),
}

/// The attribute `merge` of a member.
pub(super) enum MemberMerge {
    Absent,
    Newest,
    Function(TokenStream),
}

impl MergeRule {
    pub(super) fn read(attributes: &Attributes, members: &[Member], errors: &mut Errors) -> Self {
        let has_functions = members.iter().any(|member| member.merge.function().is_some());
        let of_members = if has_functions { Self::Members } else { Self::Newest };
        let Some(entry) = attributes.get("merge") else {
            let Some(merged) = members.iter().find(|member| !matches!(member.merge, MemberMerge::Absent)) else {
                return Self::None;
            };
            check_all_have_a_merge(members, merged, errors);
            return of_members;
        };
        match errors.handle(entry.optional(|entry| entry.path("merge = newest"))) {
            Some(None) if has_functions => {
                errors.add(&entry.name, "the type's own merge merges the members, too: remove `merge` here or there");
            }
            Some(None) => return Self::Struct(entry.name.span()),
            Some(Some(path)) if !path.is_ident("newest") => {
                let text = "a struct has `merge`, which calls its `impl Merge`, or `merge = newest`: write other merges \
                            before its members";
                errors.add(&path, text);
            }
            _ => {}
        }
        of_members
    }
}

/// Records an error for each member that has no merge, although `merged` has one.
fn check_all_have_a_merge(members: &[Member], merged: &Member, errors: &mut Errors) {
    for member in members.iter().filter(|member| matches!(member.merge, MemberMerge::Absent)) {
        if can_differ_in_siblings(member) {
            let text = format!(
                "`{}` has a merge, but `{}` has none, so its concurrent changes would be lost: give it one, such as \
                 `#[riak(merge = max)]`. If the last write may win, write `#[riak(merge = newest)]` before this member, \
                 or before the struct for all members without a merge",
                merged.name, member.name
            );
            errors.add(&member.ident, text);
        }
    }
}

/// Reports whether the program stores a value of this member in each sibling. All siblings have the same key.
fn can_differ_in_siblings(member: &Member) -> bool {
    match member.part {
        ObjectPart::Value => true,
        ObjectPart::Field => !(member.is_plain_field() && member.is_skipped),
        ObjectPart::Key | ObjectPart::VClock | ObjectPart::LastModified | ObjectPart::VTag => false,
    }
}

impl MemberMerge {
    pub(super) fn read(attributes: &Attributes, client: &TokenStream, errors: &mut Errors) -> Self {
        let Some(entry) = attributes.get("merge") else { return Self::Absent };
        // After an error, `Newest` causes no follow-up errors.
        let Some(path) = errors.handle(entry.optional(|entry| entry.path("merge = union"))) else {
            return Self::Newest;
        };
        let span = entry.value_span().resolved_at(Span::call_site());
        let client = with_span(span, client);
        let Some(path) = path else { return Self::Function(quote_spanned!(span=> #client::typed::Merge::merge)) };
        Self::Function(match path.get_ident().map(ToString::to_string).as_deref() {
            Some("newest") => return Self::Newest,
            Some("max") => quote_spanned!(span=> #client::typed::merge::max),
            Some("union") => quote_spanned!(span=> #client::typed::merge::union),
            _ => path.into_token_stream(),
        })
    }

    /// Returns the function that merges the member of two siblings.
    pub(super) fn function(&self) -> Option<&TokenStream> {
        match self {
            Self::Function(function) => Some(function),
            Self::Absent | Self::Newest => None,
        }
    }
}
