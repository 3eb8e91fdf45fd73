//! Derives a protobuf enum from a Rust enum.
//!
//! The derive has to know the number of each variant, so discriminants are literals. A variant marked `other` makes the
//! enum open.

use std::collections::BTreeSet;

use proc_macro2::TokenStream;
use quote::{ToTokens, quote};
use riak_codegen::emit::derive_enumeration;
use riak_codegen::model::{Docs, Enum, EnumValue, RustPath};
use syn::ext::IdentExt;
use syn::{DataEnum, Expr, Fields, LitInt, Variant};

use crate::attributes::Attributes;
use crate::context::Context;
use crate::errors::Errors;
use crate::targets::Target;
use crate::{conditional_numbers, description, field};

/// Emits the impls of an enum.
pub(crate) fn derive(context: &Context<'_>, data: &DataEnum, errors: &mut Errors) -> TokenStream {
    context.attributes.check(Target::Enum, errors);
    if !context.input.generics.params.is_empty() {
        errors.add(&context.input.generics, "a protobuf enum cannot have generic parameters: remove them");
    }
    let name = context.input.ident.to_string();
    let mut item = Enum {
        full_name: context.full_name(&riak_codegen::emit::Pairing::Alone, errors),
        path: RustPath { name, ..RustPath::default() },
        closed: true,
        docs: field::docs(&context.input.attrs),
        ..Enum::default()
    };
    let mut aliases = Vec::new();
    let other = add_variants(&mut item, &mut aliases, data, errors);
    conditional_numbers::check_variants(data.variants.iter(), errors);
    // Counts variants, not values, since a variant with an error has no value.
    if data.variants.len() == usize::from(other.is_some()) {
        errors.add(&context.input.ident, "a protobuf enum must have at least one value: add a variant");
    }
    if let Some(errors) = errors.tokens() {
        let placeholder_impl = placeholder_impl(context);
        return quote!(#errors #placeholder_impl);
    }
    let description = context.with_description.then(|| description::enumeration(context, &item, &aliases));
    item.values.extend(aliases);
    let impls = derive_enumeration(&item, other.as_deref(), &context.options());
    quote!(#impls #description)
}

/// Adds the variants to the enum, and their aliases to `aliases`. Returns the name of the variant that holds unknown
/// numbers, which makes the enum open.
fn add_variants(item: &mut Enum, aliases: &mut Vec<EnumValue>, data: &DataEnum, errors: &mut Errors) -> Option<String> {
    let mut other = None;
    let mut next = Some(0_i32);
    for variant in &data.variants {
        let attributes = Attributes::read(&variant.attrs, errors);
        attributes.check(Target::of_value(&attributes), errors);
        Attributes::check_inner(variant, errors);
        let number = number_of(variant, next, errors);
        if attributes.flag("other", errors) {
            check_other(variant, errors);
            if other.replace(variant.ident.to_string()).is_some() {
                errors.add(variant, "another variant already keeps other numbers: remove one of the two");
            }
            item.closed = false;
            continue;
        }
        if !matches!(variant.fields, Fields::Unit) {
            let text = "a value of a protobuf enum is only a number: for fields, derive a `#[riak(oneof)]`; to keep \
                        other numbers, write `#[riak(other)]`";
            errors.add(variant, text);
        }
        // Wraps like the `self as i32` with which a closed enum is written.
        next = number.map(|number| number.wrapping_add(1));
        let Some(number) = number else { continue };
        // Distinct discriminants can have the same number, because numbers wrap and skip the variant with `other`.
        if let Some(earlier) = item.values.iter().rfind(|value| value.number == number) {
            let (earlier, name) = (&earlier.rust_name, &variant.ident);
            let text =
                format!("`{earlier}` and `{name}` both have the number {number}: give one of the two another number");
            errors.add(name, text);
        }
        let rename = attributes.get("rename").and_then(|rename| errors.handle(rename.name("rename = \"NAME\"", false)));
        let value = EnumValue {
            name: rename.unwrap_or_else(|| variant.ident.unraw().to_string()),
            rust_name: variant.ident.to_string(),
            json_name: None,
            number,
            docs: field::docs(&variant.attrs),
            deprecated: false,
        };
        let alias_names = attributes.get("alias").and_then(|alias| {
            errors.handle(alias.list("alias(\"OTHER_NAME\")", |input| {
                input.parse_terminated(<syn::LitStr as syn::parse::Parse>::parse, syn::Token![,])
            }))
        });
        let mut names = BTreeSet::from([value.name.clone()]);
        for name in alias_names.into_iter().flatten().map(|name| name.value()) {
            if names.insert(name.clone()) {
                aliases.push(EnumValue { name, docs: Docs::default(), ..value.clone() });
            }
        }
        item.values.push(value);
    }
    other
}

/// Returns the number of a variant: its discriminant, or `next` if it has none. Returns `None` only if an error has
/// been recorded for this discriminant or an earlier one.
fn number_of(variant: &Variant, next: Option<i32>, errors: &mut Errors) -> Option<i32> {
    let Some((_, expression)) = &variant.discriminant else { return next };
    let number = number(expression);
    if number.is_none() {
        errors.add(expression, "the number of a value must be an integer literal that fits into an `i32`");
    }
    number
}

/// Checks that a variant with `other` can hold a number.
fn check_other(variant: &Variant, errors: &mut Errors) {
    let keeps_number = matches!(&variant.fields, Fields::Unnamed(fields)
        if fields.unnamed.len() == 1
            && fields.unnamed.iter().all(|field| crate::types::last_name(&field.ty).as_deref() == Some("i32")));
    if !keeps_number {
        errors
            .add(variant, format!("the variant for other numbers must hold an `i32`: write `{}(i32)`", variant.ident));
    }
}

/// Emits a placeholder impl for an enum with errors, so that uses of the enum cause no follow-up errors.
pub(crate) fn placeholder_impl(context: &Context<'_>) -> TokenStream {
    let (ident, runtime) = (context.ident(), context.runtime());
    if !context.input.generics.params.is_empty() {
        return TokenStream::new();
    }
    // The compiler accepts a false bound if it has a higher-ranked lifetime.
    quote! {
        impl #runtime::wire::Enumeration for #ident
        where
            for<'fault> Self: ::core::marker::Copy + ::core::default::Default,
        {
            const DECLARED_VALUES: &'static [Self] = &[];

            fn number(self) -> ::core::primitive::i32 {
                0
            }

            fn from_number(_: ::core::primitive::i32) -> ::core::option::Option<Self> {
                ::core::option::Option::None
            }

            fn from_schema_name(_: &::core::primitive::str) -> ::core::option::Option<Self> {
                ::core::option::Option::None
            }
        }

        impl #runtime::wire::OpenEnumeration for #ident
        where
            for<'fault> Self: ::core::marker::Copy + ::core::default::Default,
        {
        }
    }
}

/// Returns the value of a literal discriminant. A literal from a macro's argument may be in an invisible group.
fn number(expression: &Expr) -> Option<i32> {
    match expression {
        Expr::Paren(inner) => number(&inner.expr),
        Expr::Group(inner) => number(&inner.expr),
        expression => syn::parse2::<LitInt>(expression.to_token_stream()).ok()?.base10_parse().ok(),
    }
}
