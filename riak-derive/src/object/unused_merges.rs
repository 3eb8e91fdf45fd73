//! Warns about an `impl Merge` that is never called, because no `#[riak(merge)]` selects it.
//!
//! ```text
//! #[riak(merge = newest)]
//! struct Ticket { tags: Tags }
//!
//! impl Merge for Ticket { … }  // A warning, unless the struct has `#[riak(merge)]`.
//! impl Merge for Tags { … }    // A warning, unless the struct has `#[riak(merge)]`, or `tags` has any `merge`.
//! ```
//!
//! In stable Rust, a macro can neither emit a warning, nor see which traits a type implements. So it emits code that
//! `#[expect]`s a lint, and that causes this lint only if the type has no merge. If the type has one, the compiler warns that
//! the expected lint is missing, and prints the `reason` of the attribute. That reason is the text of our warning.

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::spanned::Spanned;

use super::{Member, MergeRule, Object};
use crate::names::{call_site_ident, without_lints};
use crate::warning::are_allowed;

const HOW_TO_ALLOW: &str = "If that is meant, write `#[allow(unfulfilled_lint_expectations)]`";

/// Emits the warnings about a struct and its members. Each applies only if a type has a merge, which only the compiler knows.
pub(super) fn warnings(object: &Object<'_>) -> TokenStream {
    let consequence = match object.merge {
        _ if are_allowed(&object.input.attrs) => return TokenStream::new(),
        MergeRule::Struct(_) => return TokenStream::new(),
        MergeRule::None => "so siblings are an error",
        MergeRule::Newest => "so `merge = newest` loses one of two concurrent writes",
        MergeRule::Members => "because the members have merges",
    };
    let ident = &object.input.ident;
    let text = format!(
        "`{ident}` implements `Merge`, but that merge is never called, {consequence}. To call it, make `#[riak(merge)]` \
         before the struct its only `merge`. {HOW_TO_ALLOW}"
    );
    let mut warnings = warning_if_merges(object, &quote!(*object), ident.span(), &text);
    let is_unmerged =
        |member: &&Member| member.merge.is_none() && member.can_differ_in_siblings() && !member.allows_warnings;
    for Member { ident, name, .. } in object.members.iter().filter(is_unmerged) {
        let text = format!(
            "the type of `{name}` has a merge, but that merge is never called, {consequence}. To call it, write \
             `#[riak(merge)]` before the member, and none before the struct. {HOW_TO_ALLOW}"
        );
        warnings.extend(warning_if_merges(object, &quote!(object.#ident), ident.span(), &text));
    }
    warnings
}

/// Emits the code that warns at `span` if the type of `place` has a merge. For the place `object.tags`, that is in short:
///
/// ```text
/// #[expect(enum_intrinsics_non_enums, reason = "the text of the warning")]
/// fn _never_called(object: &Ticket) {
///     _ = discriminant(&MergeProbe::of(&raw const object.tags)[()]);
/// }
/// ```
///
/// Indexing the probe with `[()]` gives an enum if `Tags` has a merge, and otherwise a struct. `discriminant` of a struct causes
/// the expected lint.
///
/// The probe takes the member and not its type, because that type may contain `Self` or cause lints of its own.
fn warning_if_merges(object: &Object<'_>, place: &TokenStream, span: Span, text: &str) -> TokenStream {
    let (client, ident) = (&object.client, call_site_ident(object.input));
    let (parameters, arguments, predicates) = object.input.generics.split_for_impl();
    let signature = without_lints(quote!(#parameters(object: &#ident #arguments) #predicates));
    // `client` is the path of the crate `riak_client`. It keeps its spans, because in edition 2015, its leading `::` means
    // something else.
    let probe = without_lints(quote!(::typed::merge::probe::MergeProbe::of(&raw const #place)[()]));
    let probe = quote!(&#client #probe);
    // Only these tokens get the user's span, without which the compiler would report neither lint.
    let expectation = quote_spanned!(span=> #[expect(enum_intrinsics_non_enums, reason = #text)]);
    let call = quote_spanned!(span=> discriminant(#probe));
    quote! {
        const _: () = {
            // If the user has a constant named `object`, the parameter would be a pattern that matches it. A function of that
            // name hides the constant, and can itself be shadowed by the parameter.
            use ::core::mem::{discriminant, drop as object};

            #expectation
            fn _never_called #signature {
                _ = #call;
            }
        };
    }
}
