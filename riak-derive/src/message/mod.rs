//! `#[derive(RiakMessage)]` for a struct, in two steps.
//!
//! 1. [`read_message`] checks the declaration, and translates it to the *model*: the data that the generator builds from a
//!    `.proto` file. `struct Point { #[riak(tag = 1)] x: u32 }` becomes `message Point { required uint32 x = 1; }`.
//! 2. [`emit_impls`] passes the model to the generator's emitter, so that derived and generated types get the same codec.
//!
//! Checks do not stop at the first error, but record it in [`Errors`] and go on. If there is any, step 2 is skipped.

mod members;

use proc_macro2::TokenStream;
use quote::quote;
use riak_codegen::emit::{Declared, derive_message};
use riak_codegen::model::{Kind, Message, Presence, Schema};
use syn::{Fields, parse_quote};

use crate::attributes::Attributes;
use crate::context::Context;
use crate::errors::Errors;
use crate::numbers::Reservations;
use crate::operation::{self, DerivedRequest};
use crate::placeholders::THIS_MESSAGE;
use crate::targets::Target;
use crate::{conditional_numbers, description, forms, raw, table};

/// The kinds of field of which a message may have at most one, each with the attribute that selects it.
pub(crate) const UNIQUE_KINDS: [(&str, Kind); 3] =
    [("timeout", Kind::Millis), ("context", Kind::Context), ("bucket_type", Kind::BucketType)];

/// A struct, translated to the model.
pub(crate) struct DerivedMessage {
    /// Has the struct as the message [`THIS_MESSAGE`]. The other messages and the enums are placeholders for the types of
    /// its fields, whose declarations a derive cannot see.
    pub(crate) schema: Schema,
    /// What the model cannot express: generics, skipped members, and the spans for errors.
    pub(crate) declared: Declared,
    /// Items to emit beside the impls, such as the codec of a field with `#[riak(with = …)]`.
    pub(crate) helper_items: TokenStream,
    /// The fields and oneofs in the order of declaration, each with the Rust type of one value: `T` for a `Vec<T>`.
    pub(crate) members: Vec<(MemberIndex, TokenStream)>,
    /// The numbers and names in `#[riak(reserved(…))]`.
    pub(crate) reserved: Reservations,
}

impl DerivedMessage {
    /// Reports whether the struct has `#[riak(raw)]`: its body is plain bytes instead of protobuf.
    pub(crate) fn is_raw(&self) -> bool {
        self.schema.frames.iter().any(|frame| frame.raw)
    }
}

/// Where the model's message has a member of the struct.
#[derive(Clone, Copy)]
pub(crate) enum MemberIndex {
    /// In [`Message::fields`].
    Field(usize),
    /// In [`Message::separate_oneofs`].
    Oneof(usize),
}

/// Emits the impls of a struct, or its errors.
pub(crate) fn derive(context: &Context<'_>, fields: &Fields, errors: &mut Errors) -> TokenStream {
    try_derive(context, fields, errors).unwrap_or_else(|| {
        let (errors, placeholder_impls) = (errors.tokens(), placeholder_impls(context));
        quote!(#errors #placeholder_impls)
    })
}

/// Emits the impls of a struct. Returns `None` if `errors` is not empty after the checks.
fn try_derive(context: &Context<'_>, fields: &Fields, errors: &mut Errors) -> Option<TokenStream> {
    let derived = read_message(context, fields, errors);
    // A struct with `response = …` is a request. The attributes of requests are checked while their impl is emitted.
    let code = derived.schema.message(THIS_MESSAGE).code;
    let (request_impl, request) = operation::derive(context, &derived, code, errors);
    errors.tokens().is_none().then(|| emit_impls(context, &derived, request.as_ref(), &request_impl))
}

/// Translates the struct to the model. If it records errors, the result is incomplete.
fn read_message(context: &Context<'_>, fields: &Fields, errors: &mut Errors) -> DerivedMessage {
    let attributes = context.attributes;
    attributes.check(Target::of_struct(attributes), errors);
    // The only member of a raw message is its body, which is not a protobuf field. The model marks a message as raw by an
    // entry in `Schema::frames`.
    let raw_frame = attributes.flag("raw", errors).then(|| raw::frame(context, fields, errors));
    let protobuf_fields = if raw_frame.is_some() { &Fields::Unit } else { fields };
    let mut derived = members::read(context, protobuf_fields, errors);
    derived.schema.frames.extend(raw_frame);
    if attributes.get("auto_tags").is_some() {
        conditional_numbers::check_fields(&context.input.attrs, fields, errors);
    }

    let message = &mut derived.schema.messages[THIS_MESSAGE.0];
    message.code = attributes.get("code").and_then(|entry| errors.handle(entry.code()));
    message.bodyless = attributes.flag("bodyless", errors);
    check_bodyless(attributes, message, errors);
    derived
}

/// Checks that a `bodyless` request has no required field. It is sent without its fields, so servers could not decode it.
fn check_bodyless(attributes: &Attributes, message: &Message, errors: &mut Errors) {
    let required = message.fields.iter().find(|field| field.presence == Presence::Required);
    if let (Some(entry), Some(field)) = (attributes.get("bodyless"), required) {
        let text = format!(
            "a `bodyless` request is sent without its fields, but requires `{}`: make it an `Option`",
            field.name
        );
        errors.add(entry, text);
    }
}

/// Emits everything for a struct without errors. `request_impl` is its impl of `Request`, or empty if it is no request.
fn emit_impls(
    context: &Context<'_>,
    derived: &DerivedMessage,
    request: Option<&DerivedRequest>,
    request_impl: &TokenStream,
) -> TokenStream {
    let mut helper_items = derived.helper_items.clone();
    // If a second struct declares the same message, one borrowing and one owning its data, the two have to agree.
    helper_items.extend(forms::check_message(context, derived, request));
    let json_table = context.with_table.then(|| table::message(context, derived));
    let (model, declared, options) = (&derived.schema, &derived.declared, context.options());
    let codec = derive_message(model, THIS_MESSAGE, declared, json_table.as_ref(), &helper_items, &options);
    let description = context.with_description.then(|| description::message(context, derived, request));
    quote!(#codec #request_impl #description)
}

/// Emits impls for a struct with errors, so that uses of the type cause no follow-up errors. They are the impls that the
/// struct would have without members, and without attributes other than a message code and its `response`.
fn placeholder_impls(context: &Context<'_>) -> Option<TokenStream> {
    // The argument of `ty` is only for the text of an error, which is ignored here.
    let response = context.attributes.get("response").and_then(|entry| entry.ty("").ok());
    let response = response.map(|response| quote!(, response = #response));
    let mut ignored_errors = Errors::default();
    let attributes = Attributes::read(&[parse_quote!(#[riak(code = 0 #response)])], &mut ignored_errors);
    try_derive(&Context { attributes: &attributes, ..*context }, &Fields::Unit, &mut ignored_errors)
}
