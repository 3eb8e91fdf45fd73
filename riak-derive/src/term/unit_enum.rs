//! Emits the items of `impl RiakTerm` for an enum whose variants have no fields.
//!
//! A *term* is the bytes that stand for a value in a key or an index. The term of a variant is its name, unless an attribute
//! renames it. For `enum Level { Low, High }`, `to_term` and `from_term` map `Level::Low` to `"Low"` and back.
//!
//! Riak sorts terms by their bytes, so "High" comes before "Low". A range query for `Low..=High` would find nothing there.
//! For such an enum, `order` returns a function that compares the values, with which the client filters the whole index.

use proc_macro2::TokenStream;
use quote::quote;
use syn::{DataEnum, Fields, Ident, LitStr};

use super::rename_rule::RenameRule;
use crate::attributes::Attributes;
use crate::errors::Errors;
use crate::targets::Target;

/// Emits the items of the impl. `rule` is that of `rename_all`, and `client` is the path of `riak-client`.
pub(super) fn impl_items(data: &DataEnum, rule: RenameRule, client: &TokenStream, errors: &mut Errors) -> TokenStream {
    let variants: Vec<&Ident> = data.variants.iter().map(|variant| &variant.ident).collect();
    let terms = read_terms(data, rule, errors);
    let mut sorted_by_term: Vec<_> = terms.iter().map(LitStr::value).zip(variants.iter().copied()).collect();
    sorted_by_term.sort_unstable_by(|(one, _), (other, _)| one.cmp(other));
    let sorted_by_term: Vec<_> = sorted_by_term.into_iter().map(|(_, variant)| variant).collect();
    let order_function = order_function(&variants, &sorted_by_term, client);
    let term_list = terms.iter().map(|term| format!("`{}`", term.value())).collect::<Vec<_>>().join(", ");
    let reason = format!("the stored text is none of {term_list}");
    quote! {
        const DEFAULT_IS_NOTHING: bool = true;
        const SHAPE: #client::typed::TermShape = {
            use #client::typed::value_order::{NoOrder as _, ValueOrder, shape_of};
            shape_of(&[#(Self::#sorted_by_term as ::core::primitive::i128),*], ValueOrder::<Self>::ORDER)
        };

        #order_function

        fn to_term(&self) -> #client::Blob {
            let name: &'static str = match *self {
                #(Self::#variants => #terms,)*
            };
            #client::Blob::from_static(name.as_bytes())
        }

        fn from_term(term: &#client::Blob) -> ::std::result::Result<Self, #client::typed::ValueFault> {
            match term.to_str() {
                #(::std::result::Result::Ok(#terms) => ::std::result::Result::Ok(Self::#variants),)*
                _ => ::std::result::Result::Err(#client::typed::ValueFault::new(#reason)),
            }
        }
    }
}

/// Returns the term of each variant, in the order of declaration. Records an error for each variant that has fields, or
/// the same term as an earlier variant.
fn read_terms(data: &DataEnum, rule: RenameRule, errors: &mut Errors) -> Vec<LitStr> {
    let mut terms: Vec<LitStr> = Vec::new();
    for variant in &data.variants {
        let attributes = Attributes::read(&variant.attrs, errors);
        attributes.check(Target::TermVariant, errors);
        if !matches!(variant.fields, Fields::Unit) {
            errors.add(&variant.fields, "a variant with a value has no term: write `impl riak_client::RiakTerm`");
        }
        let rename = attributes.get("rename").and_then(|entry| errors.handle(entry.string("rename = \"paid\"")));
        let term = rename.unwrap_or_else(|| LitStr::new(&rule.apply(&variant.ident), variant.ident.span()));
        if terms.iter().any(|other| other.value() == term.value()) {
            errors.add(&term, format!("another variant has the term `{}`: write another one", term.value()));
        }
        terms.push(term);
    }
    terms
}

/// Emits `order`, which returns `None` if the values sort like their terms, and otherwise the order of the values.
///
/// The order of the values is the enum's `PartialOrd`, or without one the order of declaration. A derive cannot see that
/// impl, so the emitted code decides:
///
/// - `ValueOrder::<Self>::ORDER` is `Some` if the enum has `PartialOrd`. Otherwise, it is the `None` of the trait `NoOrder`.
/// - `order_of` gets the variants sorted by their terms, and checks whether their values are then ascending too.
fn order_function(variants: &[&Ident], sorted_by_term: &[&Ident], client: &TokenStream) -> TokenStream {
    let positions = 0..variants.len();
    quote! {
        fn order() -> ::std::option::Option<#client::typed::Order<Self>> {
            use #client::typed::value_order::{NoOrder as _, ValueOrder, order_of};
            let as_declared: #client::typed::Order<Self> = |one, other| {
                let place = |variant: &Self| match *variant { #(Self::#variants => #positions,)* };
                ::std::option::Option::Some(place(one).cmp(&place(other)))
            };
            order_of(&[#(Self::#sorted_by_term),*], ValueOrder::<Self>::ORDER.unwrap_or(as_declared))
        }
    }
}
