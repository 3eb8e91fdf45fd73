//! Emits a compile-time check that the two forms of a message or oneof agree.
//!
//! The *owned form*, such as `User`, owns its data. The *borrowed form*, such as `UserRef<'a>`, borrows it from the input.
//! The user writes both, but a derive sees only one at a time. So one form *publishes* its [`Summary`] as constants, and the
//! other form *compares* them with its own summary. For forms with `#[riak(tag = 1)] age: u32`:
//!
//! ```text
//! impl<'a> BorrowedForm<User> for UserRef<'a> {            // emitted for `UserRef`
//!     const MEMBERS: Members = &[("age", "1: required uint32"), ("", "no code")];
//!     const MARKS: Members = &[("secret", "")];
//! }
//!
//! const OTHER_FORM: (Members, Members) =                   // emitted for `User`
//!     <UserRef<'static> as BorrowedForm<User>>::DECLARATION;   // that is `(MEMBERS, MARKS)`
//! const _: () = assert!(has_member(OTHER_FORM.0, "age", "1: required uint32"), "…");
//! const _: () = assert!(has_member(OTHER_FORM.0, "", "no code"), "…");
//! const _: () = assert!(OTHER_FORM.0.len() <= 2, "…");
//! ```
//!
//! `MEMBERS` is the wire format. `MARKS` are attributes such as `secret`, which do not change the wire format. A mark is
//! only compared if both forms list it, because a borrowed form need not be a request, nor repeat all attributes of one.

mod summary;

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use riak_codegen::emit::Pairing;
use riak_codegen::model::Schema;

use self::summary::{Mark, Summary, WireFormat};
use crate::context::Context;
use crate::message::DerivedMessage;
use crate::names::with_span;
use crate::operation::DerivedRequest;

/// Emits a message's part of the check: the borrowed form publishes, and the owned form compares.
///
/// The two forms of a message have to name each other. The compiler checks that too: each form's code compiles only
/// with the impl that the other form emits, which is `BorrowedForm` or `OwnedForm`.
pub(crate) fn check_message(
    context: &Context<'_>,
    derived: &DerivedMessage,
    request: Option<&DerivedRequest>,
) -> TokenStream {
    let runtime = context.runtime();
    match &derived.declared.pairing {
        Pairing::Alone => TokenStream::new(),
        // This is the borrowed form, with `#[riak(owned = User)]`.
        Pairing::Owned(owned_form) => {
            // With the span of this attribute, the compiler reports here that the owned form lacks `borrowed = …`.
            let span = attribute_span(context, "owned");
            let runtime = with_span(span, &runtime);
            let form_trait = quote_spanned!(span=> #runtime::forms::BorrowedForm<#owned_form>);
            publish(context, &Summary::of_message(context, derived, request, span), &form_trait)
        }
        // This is the owned form, with `#[riak(borrowed = UserRef)]`.
        Pairing::Borrowed(borrowed_form) => {
            let (ident, span) = (context.ident(), attribute_span(context, "borrowed"));
            let published =
                quote_spanned!(span=> <#borrowed_form<'static> as #runtime::forms::BorrowedForm<#ident>>::DECLARATION);
            let comparison = compare(context, &Summary::of_message(context, derived, request, span), &published, span);
            quote!(impl<'a> #runtime::forms::OwnedForm<#borrowed_form<'a>> for #ident {} #comparison)
        }
    }
}

/// Emits a oneof's part of the check. `spans` has the span of each variant's type.
///
/// The roles are the reverse of a message's, because the owned form of a oneof does not name its borrowed form. So every
/// oneof that owns its data publishes, and a borrowed form compares.
pub(crate) fn check_oneof(context: &Context<'_>, schema: &Schema, spans: &[Span], pairing: &Pairing) -> TokenStream {
    let (runtime, summary) = (context.runtime(), Summary::of_oneof(schema, spans));
    if let Pairing::Owned(owned_form) = pairing {
        let span = attribute_span(context, "owned");
        let published = quote_spanned!(span=> <#owned_form as #runtime::forms::OwnedOneof>::DECLARATION);
        return compare(context, &summary, &published, span);
    }
    let owns_its_data = context.input.generics.lifetimes().next().is_none();
    if owns_its_data { publish(context, &summary, &quote!(#runtime::forms::OwnedOneof)) } else { TokenStream::new() }
}

/// Emits the impl of `form_trait`, whose constants show this form's summary to the other form.
fn publish(context: &Context<'_>, summary: &Summary, form_trait: &TokenStream) -> TokenStream {
    let (runtime, ident) = (context.runtime(), context.ident());
    let (generics, arguments, bounds) = context.input.generics.split_for_impl();
    let members = summary.wire_formats.iter().map(|WireFormat { name, text, .. }| quote!((#name, #text)));
    let marks = summary.marks.iter().map(|Mark { attribute, value, .. }| quote!((#attribute, #value)));
    quote! {
        impl #generics #form_trait for #ident #arguments #bounds {
            const MEMBERS: #runtime::forms::Members = &[#(#members),*];
            const MARKS: #runtime::forms::Members = &[#(#marks),*];
        }
    }
}

/// Emits the comparison with the other form, whose `(MEMBERS, MARKS)` are the expression `published`. Differences that
/// do not belong to one field are reported at `span`.
fn compare(context: &Context<'_>, summary: &Summary, published: &TokenStream, span: Span) -> TokenStream {
    let runtime = context.runtime();
    let other_members = |span| quote_spanned!(span=> OTHER_FORM.0);
    let has_same_marks = summary.marks.iter().map(|Mark { attribute, value, mismatch_text }| {
        quote_spanned! {Span::call_site().located_at(span)=>
            const _: () = ::core::assert!(!#runtime::forms::mark_differs(OTHER_FORM.1, #attribute, #value), #mismatch_text);
        }
    });
    let has_each_member = summary.wire_formats.iter().map(|wire_format @ WireFormat { name, text, span }| {
        let (members, error) = (other_members(*span), wire_format.mismatch_text());
        // The error is not the format string, because it may quote a default value with braces.
        quote_spanned! {*span=>
            const _: () = ::core::assert!(#runtime::forms::has_member(#members, #name, #text), "{}", #error);
        }
    });
    let (members, count) = (other_members(span), summary.wire_formats.len());
    let error = "the other form has fields that this one lacks: declare them in both, or `skip` them in both";
    let has_no_more_members = quote_spanned!(span=> const _: () = ::core::assert!(#members.len() <= #count, #error););
    quote! {
        const _: () = {
            const OTHER_FORM: (#runtime::forms::Members, #runtime::forms::Members) = #published;
            #(#has_same_marks)*
            #(#has_each_member)*
            #has_no_more_members
        };
    }
}

fn attribute_span(context: &Context<'_>, name: &str) -> Span {
    context.attributes.span(name).unwrap_or_else(Span::call_site)
}
