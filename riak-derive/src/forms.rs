//! Compares the owned and the borrowed form of a message or oneof. A derive sees only one form at a time. Therefore it
//! emits traits by which the forms refer to each other, and constants that the compiler evaluates to compare them.
//!
//! Invariant: the descriptions of two members of the same name are equal if, and only
//! if, the members are the same on the wire.
//!
//! A difference on the wire is an error. Forms that differ in a [`Mark`] can still be converted, so that is a warning.

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use riak_codegen::emit::Pairing;
use riak_codegen::model::{Field, Kind, Literal, Message, Mode, Presence, Schema, Type};

use crate::context::Context;
use crate::message::{DerivedMessage, UNIQUE_KINDS};
use crate::names::with_span;
use crate::operation::DerivedRequest;
use crate::placeholders::THIS_MESSAGE;
use crate::types::type_name;
use crate::warning::{are_allowed, warning_unless};

/// A member that is encoded.
struct WireMember {
    /// The Rust name; empty for the properties of the message itself.
    name: String,
    /// The description of the wire format.
    description: String,
    span: Span,
}

/// An attribute that gives fields a meaning, and does not change the wire format.
struct Mark {
    attribute: &'static str,
    /// The Rust names of the fields with this meaning, in alphabetical order and in backticks.
    fields: String,
}

impl Mark {
    fn new<'f>(attribute: &'static str, fields: impl Iterator<Item = &'f Field>) -> Self {
        let mut names: Vec<String> = fields.map(|field| format!("`{}`", field.rust_name)).collect();
        names.sort_unstable();
        Self { attribute, fields: names.join(", ") }
    }

    fn of_kind(attribute: &'static str, kind: Kind, message: &Message) -> Self {
        Self::new(attribute, message.fields.iter().filter(|field| field.kind == kind))
    }
}

/// Returns the marks of a message or oneof. Those of requests have no effect in a form without `response`.
fn marks(message: &Message, request: Option<&DerivedRequest>) -> Vec<Mark> {
    let mut marks = vec![Mark::of_kind("secret", Kind::Secret, message)];
    let Some(request) = request else { return marks };
    marks.extend(UNIQUE_KINDS.map(|(attribute, kind)| Mark::of_kind(attribute, kind, message)));
    let stream_if = match request.operation.mode {
        Mode::Conditional { stream_if, .. } => Some(&message.fields[stream_if]),
        Mode::Unary | Mode::Stream { .. } => None,
    };
    marks.push(Mark::new("stream_if", stream_if.into_iter()));
    marks
}

/// Emits the comparison of a message with its other form. The borrowed form lists its members, and the owned form
/// asserts that it has the same members.
pub(crate) fn message(
    context: &Context<'_>,
    derived: &DerivedMessage,
    request: Option<&DerivedRequest>,
) -> TokenStream {
    let runtime = context.runtime();
    let marks = marks(derived.schema.message(THIS_MESSAGE), request);
    let ident = context.ident();
    let span = |name| context.attributes.span(name).unwrap_or_else(Span::call_site);
    match &derived.declared.pairing {
        Pairing::Alone => TokenStream::new(),
        Pairing::Owned(owned) => {
            let span = span("owned");
            let constants = constants(context, &members(derived, span), &marks);
            let (generics, arguments, bounds) = context.input.generics.split_for_impl();
            // Use the span of the attribute, so that the compiler reports there that the owned form has no
            // `borrowed = …`.
            let spanned_runtime = with_span(span, &runtime);
            let form_trait = quote_spanned!(span=> #spanned_runtime::forms::BorrowedForm<#owned>);
            quote! {
                impl #generics #form_trait for #ident #arguments #bounds {
                    #constants
                }
            }
        }
        Pairing::Borrowed(view) => {
            let span = span("borrowed");
            let other = quote_spanned!(span=> <#view<'static> as #runtime::forms::BorrowedForm<#ident>>::DECLARATION);
            let assertions = assertions(context, &members(derived, span), &marks, &other, span);
            quote! {
                impl<'a> #runtime::forms::OwnedForm<#view<'a>> for #ident {}
                #assertions
            }
        }
    }
}

/// Returns the members of a message. Differences that concern the message as a whole are reported at `span`.
fn members(derived: &DerivedMessage, span: Span) -> Vec<WireMember> {
    let message = derived.schema.message(THIS_MESSAGE);
    let fields = message.fields.iter().zip(&derived.declared.spans);
    let mut members: Vec<WireMember> =
        fields.map(|(field, span)| wire_member(&derived.schema, field, &field.rust_name, *span)).collect();
    // The two forms of a oneof are compared separately.
    members.extend(message.separate_oneofs.iter().map(|oneof| WireMember {
        name: oneof.rust_name.clone(),
        description: "oneof".to_owned(),
        span,
    }));
    let mut frame = message.code.map_or_else(|| "no code".to_owned(), |code| format!("code = {code}"));
    if message.bodyless {
        frame.push_str(", bodyless");
    }
    if derived.is_raw() {
        frame.push_str(", raw");
    }
    members.push(WireMember { name: String::new(), description: frame, span });
    members
}

/// Emits the list of a oneof's members. If the oneof has an owned form, emits assertions that both forms have the same
/// members.
pub(crate) fn oneof(context: &Context<'_>, schema: &Schema, spans: &[Span], pairing: &Pairing) -> TokenStream {
    let message = schema.message(THIS_MESSAGE);
    let variants = message.oneofs.iter().flat_map(|oneof| &oneof.variants);
    let members: Vec<WireMember> = variants
        .zip(spans)
        .map(|((index, variant), span)| wire_member(schema, &message.fields[*index], variant, *span))
        .collect();
    let (runtime, marks) = (context.runtime(), marks(message, None));
    if let Pairing::Owned(owned) = pairing {
        let span = context.attributes.span("owned").unwrap_or_else(Span::call_site);
        let other = quote_spanned!(span=> <#owned as #runtime::forms::OwnedOneof>::DECLARATION);
        return assertions(context, &members, &marks, &other, span);
    }
    // A type that borrows cannot be the owned form of another type.
    if context.input.generics.lifetimes().next().is_some() {
        return TokenStream::new();
    }
    let ident = context.ident();
    let constants = constants(context, &members, &marks);
    let (generics, arguments, bounds) = context.input.generics.split_for_impl();
    quote! {
        impl #generics #runtime::forms::OwnedOneof for #ident #arguments #bounds {
            #constants
        }
    }
}

/// Emits the constants by which a form describes itself to the other form.
fn constants(context: &Context<'_>, members: &[WireMember], marks: &[Mark]) -> TokenStream {
    let runtime = context.runtime();
    let members = members.iter().map(|WireMember { name, description, .. }| quote!((#name, #description)));
    // `#[allow]` at either form turns the warnings off.
    let marks = marks.iter().filter(|_| !are_allowed(&context.input.attrs));
    let marks = marks.map(|Mark { attribute, fields }| quote!((#attribute, #fields)));
    quote! {
        const MEMBERS: #runtime::forms::Members = &[#(#members),*];
        const MARKS: #runtime::forms::Members = &[#(#marks),*];
    }
}

/// Emits assertions that the other form has these members and no others. Emits warnings for the marks that
/// differ. `other` is the expression for the members and the marks of the other form.
fn assertions(
    context: &Context<'_>,
    members: &[WireMember],
    marks: &[Mark],
    other: &TokenStream,
    span: Span,
) -> TokenStream {
    let runtime = context.runtime();
    let member_assertions = members.iter().map(|WireMember { name, description, span }| {
        let text = if name.is_empty() {
            format!("this form has {description}, and the other does not: declare the same in both")
        } else {
            format!(
                "`{name}` is `{description}` here, and not in the other form: give it the same number, wire type, label and \
                 default in both, or `skip` it in both"
            )
        };
        // The text is not the format string, because a default may contain braces.
        quote_spanned! {*span=>
            const _: () = ::core::assert!(#runtime::forms::has_member(OTHER_FORM.0, #name, #description), "{}", #text);
        }
    });
    let count = members.len();
    let text = "the other form has fields that this one lacks: declare them in both, or `skip` them in both";
    let count_assertion = quote_spanned!(span=> const _: () = ::core::assert!(OTHER_FORM.0.len() <= #count, #text););
    let warnings = marks.iter().filter(|_| !are_allowed(&context.input.attrs)).map(|Mark { attribute, fields }| {
        let here = if fields.is_empty() { "no field" } else { fields };
        let text = format!(
            "`{attribute}` applies to {here} here, but not so in the other form, which therefore behaves differently: \
             write the same `{attribute}` in both forms"
        );
        let is_same = quote!(!#runtime::forms::mark_differs(OTHER_FORM.1, #attribute, #fields));
        warning_unless(&runtime, &is_same, span, &text)
    });
    quote! {
        const _: () = {
            const OTHER_FORM: (#runtime::forms::Members, #runtime::forms::Members) = #other;
            #(#warnings)*
            #(#member_assertions)*
            #count_assertion
        };
    }
}

/// Describes the wire format of a field.
fn wire_member(schema: &Schema, field: &Field, name: &str, span: Span) -> WireMember {
    let label = match field.presence {
        Presence::Required => "required ".to_owned(),
        Presence::Explicit => "optional ".to_owned(),
        Presence::Implicit => "implicit ".to_owned(),
        Presence::Repeated { packed: false } => "repeated ".to_owned(),
        Presence::Repeated { packed: true } => "packed ".to_owned(),
        Presence::Map { key } => format!("map by {} of ", type_name(key)),
        Presence::Oneof(_) => String::new(),
    };
    let ty = match field.ty {
        Type::Message(_) => "message",
        Type::Group(_) => "group",
        Type::Enum(_) => "enum",
        ty => type_name(ty),
    };
    let default = match &field.default {
        None => String::new(),
        Some(default) => format!(" = {}", default_text(schema, field, default)),
    };
    let description = format!("{}: {label}{ty}{default}", field.number);
    WireMember { name: name.to_owned(), description, span }
}

/// Returns the default of a field as text.
pub(crate) fn default_text(schema: &Schema, field: &Field, default: &Literal) -> String {
    match default {
        Literal::Int(value) => value.to_string(),
        Literal::Uint(value) => value.to_string(),
        Literal::Bool(value) => value.to_string(),
        Literal::Float(value) if value.is_nan() => "nan".to_owned(),
        Literal::Float(value) => format!("{value:?}"),
        Literal::Text(value) => format!("{value:?}"),
        Literal::Bytes(value) => format!("\"{}\"", value.escape_ascii()),
        Literal::Enum(index) => match field.ty {
            Type::Enum(id) => schema.enumeration(id).values[*index].rust_name.clone(),
            _ => String::new(),
        },
    }
}
