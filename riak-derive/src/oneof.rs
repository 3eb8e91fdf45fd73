//! Derives a oneof from an enum. Each variant holds a field.
//!
//! The enum reads and writes its own fields. The enclosing message knows only their numbers.

use proc_macro2::TokenStream;
use quote::quote;
use riak_codegen::emit::derive_oneof;
use riak_codegen::model::{Field, Kind, Oneof, Presence, Schema};
use syn::ext::IdentExt;
use syn::{DataEnum, Fields, Type, Variant};

use crate::attributes::Attributes;
use crate::context::Context;
use crate::errors::Errors;
use crate::field::{self, Member};
use crate::numbers::{FieldNumbers, Reservations, explicit_numbers};
use crate::placeholders::{THIS_MESSAGE, empty_message, placeholder_message};
use crate::requirements::Requirements;
use crate::targets::Target;
use crate::{description, forms, table};

/// Emits the impls of a oneof.
pub(crate) fn derive(context: &Context<'_>, data: &DataEnum, errors: &mut Errors) -> TokenStream {
    context.attributes.check(Target::Oneof, errors);
    let mut requirements = Requirements::new(context, errors);
    let explicit = explicit_numbers(data.variants.iter().map(|variant| &*variant.attrs));
    let mut numbers = FieldNumbers::new(Reservations::default(), explicit);
    numbers.are_in_oneof = true;
    let name = context.input.ident.to_string();
    let mut message = empty_message(&name);
    let (mut variants, mut types) = (Vec::new(), Vec::new());
    for variant in &data.variants {
        let attributes = Attributes::read(&variant.attrs, errors);
        attributes.check(Target::Variant, errors);
        Attributes::check_inner(variant, errors);
        let Some(ty) = value_of(variant, errors) else { continue };
        field::collect_names(ty, &attributes, &mut requirements.declared.names);
        let Some(field) = field(variant, ty, &attributes, &mut requirements, &mut numbers, errors) else { continue };
        let declared = &mut requirements.declared;
        declared.secret = declared.secret.or(attributes.span("secret"));
        types.push(requirements.add_field(&field, ty));
        variants.push((message.fields.len(), variant.ident.to_string()));
        message.fields.push(field);
    }
    if data.variants.is_empty() {
        errors.add(&context.input.ident, "a oneof must have at least one field: add a variant");
    }
    message.oneofs.push(Oneof {
        name: name.clone(),
        rust_name: String::new(),
        enum_name: name.clone(),
        enum_ref_name: name,
        variants,
        docs: field::docs(&context.input.attrs),
    });
    if let Some(errors) = errors.tokens() {
        let placeholder_impls = placeholder_impls(context, data);
        return quote!(#errors #placeholder_impls);
    }
    let Requirements { declared, mut items, enums, .. } = requirements;
    let schema = Schema { messages: vec![message, placeholder_message()], enums, ..Schema::default() };
    items.extend(forms::check_oneof(context, &schema, &declared.spans, &declared.pairing));
    let members = &schema.message(THIS_MESSAGE).fields;
    let table = context.with_table.then(|| table::oneof(context, &declared, members, &types));
    let impls = derive_oneof(&schema, THIS_MESSAGE, &declared, table.as_ref(), &items, &context.options());
    let description = context.with_description.then(|| description::oneof(context, &schema, &declared, &types));
    quote!(#impls #description)
}

/// Emits placeholder impls for a oneof with errors, so that uses of the oneof cause no follow-up errors.
pub(crate) fn placeholder_impls(context: &Context<'_>, data: &DataEnum) -> TokenStream {
    let (ident, runtime) = (context.ident(), context.runtime());
    let numbers = explicit_numbers(data.variants.iter().map(|variant| &*variant.attrs));
    if !context.input.generics.params.is_empty() {
        return TokenStream::new();
    }
    quote! {
        impl #runtime::wire::Oneof for #ident {
            const NUMBERS: &'static [::core::primitive::u32] = &[#(#numbers),*];

            fn encode<'w>(&self, out: #runtime::wire::Writer<'w>) -> #runtime::wire::Writer<'w> {
                out
            }
        }

        impl<'a> #runtime::wire::ReadOneof<'a> for #ident {
            fn merge_field(
                _: &mut ::core::option::Option<Self>,
                _: ::core::primitive::u32,
                _: &mut impl #runtime::wire::KeepUnknown<'a>,
                _: &mut #runtime::wire::Reader<'a>,
                _: &mut #runtime::wire::Context<'a>,
            ) -> ::core::result::Result<::core::primitive::bool, #runtime::DecodeError> {
                ::core::result::Result::Ok(false)
            }
        }
    }
}

/// Returns the type of a variant's value. Records an error if the variant does not have exactly one value.
fn value_of<'v>(variant: &'v Variant, errors: &mut Errors) -> Option<&'v Type> {
    if let Fields::Unnamed(fields) = &variant.fields
        && fields.unnamed.len() == 1
    {
        return fields.unnamed.first().map(|field| &field.ty);
    }
    let name = &variant.ident;
    let text = if matches!(variant.fields, Fields::Unit) {
        format!("a variant of a oneof has one field: write `{name}(bool)`, or the name of an empty message")
    } else {
        format!("a variant of a oneof has one field: write `{name}(Type)`")
    };
    errors.add(variant, text);
    None
}

/// Converts a variant to a field of the oneof. Returns `None` if it has errors.
fn field(
    variant: &Variant,
    ty: &Type,
    attributes: &Attributes,
    requirements: &mut Requirements<'_>,
    numbers: &mut FieldNumbers,
    errors: &mut Errors,
) -> Option<Field> {
    let ident = variant.ident.unraw();
    let snake = riak_codegen::ident::snake_case(&ident.to_string());
    let plain = syn::Ident::new(snake.strip_prefix("r#").unwrap_or(&snake), ident.span());
    let member = Member {
        rust_name: variant.ident.to_string(),
        ident: Some(&plain),
        ty,
        rust_attributes: &variant.attrs,
        attributes,
    };
    let mut field = member.field(requirements, numbers, errors)?;
    if field.presence != Presence::Required {
        errors.add(ty, "a field of a oneof is a single value: nest a message that has the list or map");
    }
    field.presence = Presence::Oneof(0);
    // Schemas allow this kind only outside of oneofs.
    if field.kind == Kind::Quorum {
        field.kind = Kind::Plain;
    }
    Some(field)
}
