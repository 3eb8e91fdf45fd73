//! A struct as a message of the model.
//!
//! Invariant: the resulting schema contains the derived message first. Placeholders for the messages and enums of its
//! fields follow, because the derive does not see their declarations.

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use riak_codegen::emit::{Declared, derive_message_with_table};
use riak_codegen::model::{Kind, Message, Presence, Schema, SeparateOneof};
use syn::spanned::Spanned;
use syn::{Fields, Ident, parse_quote};

use crate::attributes::Attributes;
use crate::context::Context;
use crate::errors::Errors;
use crate::field::{self, Member};
use crate::numbers::{FieldNumbers, Reservations};
use crate::placeholders::{THIS_MESSAGE, empty_message, placeholder_message};
use crate::requirements::Requirements;
use crate::targets::Target;
use crate::types::{Container, Shape};
use crate::warning::are_allowed;
use crate::{conditional_numbers, forms, operation, raw, schema, table};

/// The kinds that at most one field of a message may have, with their attributes.
pub(crate) const UNIQUE_KINDS: [(&str, Kind); 3] =
    [("timeout", Kind::Millis), ("context", Kind::Context), ("bucket_type", Kind::BucketType)];

/// A struct as a message of the model.
pub(crate) struct DerivedMessage {
    pub(crate) schema: Schema,
    pub(crate) declared: Declared,
    /// Additional items for the block of impls.
    pub(crate) items: TokenStream,
    /// The members on the wire, in declaration order, with the Rust types of their values.
    pub(crate) members: Vec<(MemberIndex, TokenStream)>,
    pub(crate) reserved: Reservations,
}

impl DerivedMessage {
    /// Reports whether the body is not protobuf.
    pub(crate) fn is_raw(&self) -> bool {
        self.schema.frames.iter().any(|frame| frame.raw)
    }
}

/// The position of a member in the model's message.
#[derive(Clone, Copy)]
pub(crate) enum MemberIndex {
    /// In [`Message::fields`].
    Field(usize),
    /// In [`Message::separate_oneofs`].
    Oneof(usize),
}

/// Emits the impls of a message. If there are errors, emits them with the impls of a message without fields, so that
/// uses of the type cause no follow-up errors.
pub(crate) fn derive(context: &Context<'_>, fields: &Fields, errors: &mut Errors) -> TokenStream {
    let impls = impls(context, fields, errors);
    let Some(errors) = errors.tokens() else { return impls };
    let response = context.attributes.get("response").and_then(|entry| entry.ty("").ok());
    let response = response.map(|response| quote!(, response = #response));
    let mut ignored_errors = Errors::default();
    let attributes = Attributes::read(&[parse_quote!(#[riak(code = 0 #response)])], &mut ignored_errors);
    let placeholder = self::impls(&Context { attributes: &attributes, ..*context }, &Fields::Unit, &mut ignored_errors);
    quote!(#errors #placeholder)
}

/// Emits the impls of a message; none if there are errors.
fn impls(context: &Context<'_>, fields: &Fields, errors: &mut Errors) -> TokenStream {
    let attributes = context.attributes;
    attributes.check(Target::of_struct(attributes), errors);
    let raw_frame = attributes.flag("raw", errors).then(|| raw::frame(context, fields, errors));
    let mut derived = convert(context, if raw_frame.is_some() { &Fields::Unit } else { fields }, errors);
    derived.schema.frames.extend(raw_frame);
    let code = attributes.get("code").and_then(|code| errors.handle(code.code()));
    derived.schema.messages[THIS_MESSAGE.0].code = code;
    derived.schema.messages[THIS_MESSAGE.0].bodyless = attributes.flag("bodyless", errors);
    check_bodyless(attributes, &derived.schema.messages[THIS_MESSAGE.0], errors);
    let (request, derived_request) = operation::derive(context, &derived, code, errors);
    if errors.tokens().is_some() {
        return TokenStream::new();
    }
    derived.items.extend(forms::check_message(context, &derived, derived_request.as_ref()));
    if attributes.get("auto_tags").is_some() && !are_allowed(&context.input.attrs) {
        derived.items.extend(conditional_numbers::field_warnings(&context.input.attrs, fields));
    }
    let table = context.with_table.then(|| table::message(context, &derived));
    let (schema, declared, options) = (&derived.schema, &derived.declared, context.options());
    let impls = derive_message_with_table(schema, THIS_MESSAGE, declared, table.as_ref(), &derived.items, &options);
    let description = context.with_description.then(|| schema::message(context, &derived, derived_request.as_ref()));
    quote!(#impls #request #description)
}

/// Checks that a `bodyless` request has no required field: servers could not decode it.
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

/// Converts the members of a struct to the model.
fn convert(context: &Context<'_>, fields: &Fields, errors: &mut Errors) -> DerivedMessage {
    let attributes = context.attributes;
    let requirements = Requirements::new(context, errors);
    let reserved = attributes.get("reserved").and_then(|entry| errors.handle(Reservations::read(entry)));
    let reserved = reserved.unwrap_or_default();
    let explicit = explicit_numbers(fields.iter().map(|field| &*field.attrs));
    let mut numbers = FieldNumbers::new(reserved.clone(), explicit);
    numbers.are_automatic = attributes.flag("auto_tags", errors);
    let mut message = empty_message(&context.input.ident.to_string());
    message.full_name = context.full_name(&requirements.declared.pairing, errors);
    message.docs = field::docs(&context.input.attrs);
    let mut members = Members { message, numbers, requirements, converted: Vec::new() };
    for (index, declaration) in fields.iter().enumerate() {
        members.add(index, declaration, errors);
    }
    let Members { message, requirements: Requirements { declared, items, enums, .. }, converted, .. } = members;
    let schema = Schema { messages: vec![message, placeholder_message()], enums, ..Schema::default() };
    DerivedMessage { schema, declared, items, members: converted, reserved }
}

/// The members of a struct that have been converted so far.
struct Members {
    message: Message,
    numbers: FieldNumbers,
    requirements: Requirements,
    /// See [`DerivedMessage::members`].
    converted: Vec<(MemberIndex, TokenStream)>,
}

impl Members {
    /// Adds a member. Its attributes decide whether it is a field, a oneof, the unknown fields or skipped.
    fn add(&mut self, index: usize, declaration: &syn::Field, errors: &mut Errors) {
        let attributes = Attributes::read(&declaration.attrs, errors);
        field::names(&declaration.ty, &attributes, &mut self.requirements.declared.names);
        let target = Target::of_member(&attributes);
        attributes.check(target, errors);
        let member = Member {
            rust_name: declaration.ident.as_ref().map_or_else(|| index.to_string(), Ident::to_string),
            ident: declaration.ident.as_ref(),
            ty: &declaration.ty,
            rust_attributes: &declaration.attrs,
            attributes: &attributes,
        };
        if let Some(entry) = attributes.get("flatten") {
            let text = "protobuf has no `flatten`: all fields of a message share one range of numbers, and those of \
                        another type cannot be seen from here. Nest it as a message, `#[riak(tag = …)]`, or write \
                        its fields here";
            errors.add(entry, text);
            return;
        }
        match target {
            Target::Skipped => {
                attributes.flag("skip", errors);
                self.requirements.declared.skipped.push(member.rust_name);
            }
            Target::UnknownFields => self.add_unknown_fields(&member, errors),
            Target::OneofMember => self.add_oneof(&member, errors),
            _ => self.add_field(&member, errors),
        }
        if !matches!(target, Target::Skipped | Target::UnknownFields) {
            // The compiler removes a field whose condition is false, so only the builds that have the field notice.
            self.numbers.is_previous_conditional =
                declaration.attrs.iter().any(|attribute| attribute.path().is_ident("cfg"));
        }
    }

    /// Adds the member that holds unknown fields.
    fn add_unknown_fields(&mut self, member: &Member<'_>, errors: &mut Errors) {
        member.attributes.flag("unknown", errors);
        if Shape::of(member.ty, false).is_ok_and(|shape| shape.is_known()) {
            let text = "unknown fields are kept in a `riak_runtime::wire::UnknownFields`, or in an \
                        `UnknownFieldsRef<'a>` if the type borrows";
            errors.add(member.ty, text);
        }
        if let Some(other) = self.message.unknown.replace(member.rust_name.clone()) {
            let text = format!("`{other}` already keeps unknown fields: remove one of the two");
            errors.add_at_span(member.span(), text);
        }
    }

    /// Adds a member that is a separate oneof.
    fn add_oneof(&mut self, member: &Member<'_>, errors: &mut Errors) {
        member.attributes.flag("oneof", errors);
        if let Some(oneof) = separate_oneof(member, &mut self.numbers, &mut self.requirements, errors) {
            let index = MemberIndex::Oneof(self.message.separate_oneofs.len());
            self.converted.push((index, value_type(member.ty, false)));
            self.message.separate_oneofs.push(oneof);
        }
    }

    /// Adds a member that is a field.
    fn add_field(&mut self, member: &Member<'_>, errors: &mut Errors) {
        let Some(field) = member.field(&mut self.requirements, &mut self.numbers, errors) else { return };
        for (name, kind) in UNIQUE_KINDS {
            let other = self.message.fields.iter().find(|other| field.kind == kind && other.kind == kind);
            if let Some(other) = other {
                let text = format!("`{}` is already the `{name}` of this type: remove one of the two", other.name);
                errors.add(&member.attributes.get(name), text);
            }
        }
        let declared = &mut self.requirements.declared;
        declared.spans.push(member.ty.span());
        declared.secret = declared.secret.or(member.attributes.span("secret"));
        let index = MemberIndex::Field(self.message.fields.len());
        self.converted.push((index, value_type(member.ty, field.with.is_some())));
        self.message.fields.push(field);
    }
}

/// Returns the explicit numbers of all fields, without numbers that do not parse.
pub(crate) fn explicit_numbers<'f>(fields: impl Iterator<Item = &'f [syn::Attribute]>) -> Vec<u32> {
    let mut ignored_errors = Errors::default();
    let numbers = fields.filter_map(|attributes| {
        let attributes = Attributes::read(attributes, &mut ignored_errors);
        attributes.get("tag")?.number::<u32>("tag = 3").ok()
    });
    numbers.collect()
}

/// Returns the type of a member's values, without the container around them.
pub(crate) fn value_type(ty: &syn::Type, foreign: bool) -> TokenStream {
    Shape::of(ty, foreign).map_or_else(|_| ty.to_token_stream(), |shape| shape.value.ty.to_token_stream())
}

/// Converts a member that is a separate oneof.
fn separate_oneof(
    member: &Member<'_>,
    numbers: &mut FieldNumbers,
    requirements: &mut Requirements,
    errors: &mut Errors,
) -> Option<SeparateOneof> {
    let example = "oneof, tags(4, 5)";
    let name = member.name(errors);
    numbers.claim_name(&name, member.tokens(), errors);
    let Some(tags) = member.attributes.get("tags") else {
        let text = format!("the member must list the numbers of the oneof's fields: write `#[riak({example})]`");
        errors.add_at_span(member.span(), text);
        return None;
    };
    // prost writes `tags = "4, 5"`.
    let own_numbers = tags.string("").ok().map(|numbers| format!("oneof, tags({})", numbers.value()));
    let example = own_numbers.as_deref().unwrap_or(example);
    let list =
        tags.list(example, |input| input.parse_terminated(<syn::LitInt as syn::parse::Parse>::parse, syn::Token![,]));
    let mut listed = Vec::new();
    for literal in errors.handle(list)? {
        let number: u32 = errors.handle(literal.base10_parse())?;
        numbers.claim(number, &name, &literal, errors);
        listed.push(number);
    }
    let shape = errors.handle(Shape::of(member.ty, false))?;
    let Container::Option = shape.container else {
        errors.add(member.ty, "a oneof may be absent: write `Option<…>` around its type");
        return None;
    };
    let Some(number) = listed.iter().min().copied() else {
        errors.add(tags, format!("a oneof must have at least one field: write `#[riak({example})]`"));
        return None;
    };
    requirements.assert_oneof_numbers(shape.value.ty, &listed, tags, errors);
    Some(SeparateOneof { name, rust_name: member.rust_name.clone(), number })
}
