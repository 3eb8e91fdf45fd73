//! Warnings about an `impl Merge` that no attribute selects, so that the newest sibling replaces the others.
//!
//! | `Merge` is implemented by | no warning with |
//! |--|--|
//! | the struct | `merge` before the struct |
//! | the type of a stored member | `merge` before the struct, or any `merge` before the member |
//!
//! The derive does not call such a merge, because that would change what existing programs store.

use proc_macro2::{Span, TokenStream};
use quote::quote;
use syn::spanned::Spanned;

use super::{Member, Object, ObjectPart};
use crate::names::{call_site_ident, without_lints};
use crate::warning::{are_allowed, warning_if_enum};

/// Emits the warnings about a struct and its members. Each applies only if a type implements `Merge`, which only the
/// compiler knows.
pub(super) fn warnings(object: &Object<'_>) -> TokenStream {
    // For a generic struct, that can depend on the arguments.
    let is_generic = !object.input.generics.params.is_empty();
    if object.merge.is_some() || is_generic || are_allowed(&object.input.attrs) {
        return TokenStream::new();
    }
    let members = object.members.iter().filter(|member| !member.has_merge_attribute && !member.allows_warnings);
    let of_members =
        members.filter(|member| can_differ_in_siblings(member)).map(|member| unused_merge_of(object, member));
    [unused_struct_merge(object)].into_iter().chain(of_members).collect()
}

/// Reports whether the program stores a value of this member in each sibling. All siblings have the same key.
fn can_differ_in_siblings(member: &Member) -> bool {
    match member.part {
        ObjectPart::Value => true,
        ObjectPart::Field => !(member.is_plain_field() && member.is_skipped),
        ObjectPart::Key | ObjectPart::VClock | ObjectPart::LastModified | ObjectPart::VTag => false,
    }
}

fn unused_struct_merge(object: &Object<'_>) -> TokenStream {
    let has_member_merges = object.members.iter().any(|member| member.merge.is_some());
    let text = format!(
        "`{}` implements `Merge`, but that merge is not called for its siblings, so concurrent changes can be lost. To call \
         it, first {}test it with `riak_client::typed::check_merge` on conflicting values, and then write `#[riak(merge)]` \
         before the struct. If the merge has another purpose, write `#[allow(unfulfilled_lint_expectations)]` before the \
         struct, which turns off all warnings of this derive",
        object.input.ident,
        if has_member_merges { "move the merges of the members into it, " } else { "" }
    );
    warning_if_merges(object, &quote!(*object), object.input.ident.span(), &text)
}

fn unused_merge_of(object: &Object<'_>, member: &Member) -> TokenStream {
    let Member { ident, name, .. } = member;
    let text = format!(
        "the type of the member `{name}` implements `Merge`, but that merge is not called, so only the value of the newest \
         sibling is kept. To call it, first test it with `riak_client::typed::check_merge` on conflicting values, and then \
         write `#[riak(merge)]` before the member. Write `#[riak(merge = newest)]` if the newest value is meant to win"
    );
    warning_if_merges(object, &quote!(object.#ident), ident.span(), &text)
}

/// Emits a warning at a span, if the type of `place` implements `Merge`. In `place`, `object` is a reference to the struct.
///
/// The check refers to a member instead of its type, because the type may contain `Self` or cause lints of its own.
fn warning_if_merges(object: &Object<'_>, place: &TokenStream, span: Span, text: &str) -> TokenStream {
    let (client, ident) = (&object.client, call_site_ident(object.input));
    let place = without_lints(place.clone());
    let probe = quote!(&#client::typed::merge_probe::MergeProbe::of(&raw const #place)[()]);
    let in_function = |call| {
        quote! {
            // `object` is imported for the reason in `local_names`.
            use ::core::mem::drop as object;

            fn _never_called(object: &#ident) {
                _ = #call;
            }
        }
    };
    warning_if_enum(object.input, probe, in_function, span, text)
}
