//! Warnings about a merge that no attribute selects, so that it is never called.
//!
//! | the merge is that of | no warning with |
//! |--|--|
//! | the struct | `merge` without a value before the struct |
//! | the type of a stored member | that, or any `merge` before the member |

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

/// Emits a warning at a span, if the type of `place` has a merge. In `place`, `object` is a reference to the struct.
///
/// A macro cannot see the traits of a type, so the emitted code lets the compiler decide. For a member `tags`, it is in short:
///
/// ```text
/// #[expect(enum_intrinsics_non_enums, reason = "the text of the warning")]
/// fn _never_called(object: &Ticket) {
///     _ = discriminant(&MergeProbe::of(&raw const object.tags)[()]);
/// }
/// ```
///
/// | the type has | the argument of `discriminant` is | the expected lint | the user sees |
/// |--|--|--|--|
/// | a merge | an enum | is missing | a warning about the missing lint, with the `reason` |
/// | no merge | a struct | occurs | nothing |
///
/// The probe takes the member and not its type, because that type may contain `Self` or cause lints of its own.
fn warning_if_merges(object: &Object<'_>, place: &TokenStream, span: Span, text: &str) -> TokenStream {
    let (client, ident) = (&object.client, call_site_ident(object.input));
    let (parameters, arguments, predicates) = object.input.generics.split_for_impl();
    let signature = without_lints(quote!(#parameters(object: &#ident #arguments) #predicates));
    // The path of the client keeps its spans, because they decide what a leading `::` means.
    let probe = without_lints(quote!(::typed::merge::probe::MergeProbe::of(&raw const #place)[()]));
    let probe = quote!(&#client #probe);
    // Only these tokens get the user's span, without which the compiler would report neither lint.
    let expectation = quote_spanned!(span=> #[expect(enum_intrinsics_non_enums, reason = #text)]);
    let call = quote_spanned!(span=> discriminant(#probe));
    quote! {
        const _: () = {
            // `object` is imported for the reason in `local_names`.
            use ::core::mem::{discriminant, drop as object};

            #expectation
            fn _never_called #signature {
                _ = #call;
            }
        };
    }
}
