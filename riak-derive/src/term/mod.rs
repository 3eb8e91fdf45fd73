//! `#[derive(RiakTerm)]`: makes the values of a type keys and index terms.
//!
//! Invariant: different values have different terms.

mod derived_order;
mod rename_rule;
mod warnings;

use proc_macro2::TokenStream;
use quote::quote;
use syn::{Data, DataEnum, DataStruct, DeriveInput, Field, Fields, Generics, LitStr, Member, Type, parse_quote};

use self::derived_order::is_order_derived;
use self::rename_rule::RenameRule;
use crate::attributes::Attributes;
use crate::errors::Errors;
use crate::targets::Target;
use crate::types::{is_named, last_name};

pub(crate) fn derive(input: &DeriveInput) -> TokenStream {
    let mut errors = Errors::default();
    let attributes = Attributes::read(&input.attrs, &mut errors);
    attributes.check(Target::Term, &mut errors);
    let client = attributes.client(&mut errors);

    if let Some(lifetime) = input.generics.lifetimes().next() {
        let text = "a term is read from Riak, so it must own its data: write `String` instead of `&str`";
        errors.add(lifetime, text);
    }

    let mut generics = input.generics.clone();
    let is_text = attributes.flag("text", &mut errors);
    let sorts_like_member = attributes.flag("sorts_like_member", &mut errors);
    let rule = attributes.get("rename_all").and_then(|entry| errors.handle(RenameRule::read(entry)));
    let mut warnings = TokenStream::new();
    let functions = match &input.data {
        Data::Struct(data) => {
            if rule.is_some() {
                errors.add(&attributes.get("rename_all"), "`rename_all` renames the variants of an enum: remove it");
            }
            let has_order_of_member = sorts_like_member || is_order_derived(input);
            newtype_functions(data, is_text, has_order_of_member, &mut generics, &client)
        }
        Data::Enum(data) => {
            if is_text {
                let text = "the terms of an enum are the names of its variants: remove `text`, or `impl \
                            riak_client::RiakTerm` instead of the derive";
                errors.add(&attributes.get("text"), text);
            }
            if sorts_like_member {
                let text = "`sorts_like_member` is for a struct with one member: remove it";
                errors.add(&attributes.get("sorts_like_member"), text);
            }
            warnings = warnings::serde_warnings(&input.attrs, data, rule);
            Some(enum_functions(data, rule.unwrap_or(RenameRule::UNCHANGED), &client, &mut errors))
        }
        Data::Union(_) => None,
    };
    if functions.is_none() {
        let text = "a term is one value: write a struct with one member, or an enum without any, or \
                    `impl riak_client::RiakTerm` to say how the members become a term";
        errors.add(&input.ident, text);
    }
    let ident = &input.ident;
    let (parameters, arguments, predicates) = generics.split_for_impl();
    let errors = errors.tokens();
    // An impl is emitted despite the errors, so that uses of the type cause no follow-up errors.
    let functions = if errors.is_none() { functions } else { Some(placeholder_functions(&client)) };
    let impls = quote! {
        #[automatically_derived]
        impl #parameters #client::RiakTerm for #ident #arguments #predicates {
            #functions
        }
    };
    if input.generics.lifetimes().next().is_some() { quote!(#errors) } else { quote!(#errors #warnings #impls) }
}

fn placeholder_functions(client: &TokenStream) -> TokenStream {
    quote! {
        fn to_term(&self) -> #client::Blob {
            ::std::unreachable!()
        }

        fn from_term(_: &#client::Blob) -> ::std::result::Result<Self, #client::typed::ValueFault> {
            ::std::unreachable!()
        }
    }
}

/// Emits the functions of a newtype. Returns `None` if the struct does not have exactly one value. If `is_text` is set,
/// the term is the text of that value. Otherwise, it is the value's own term.
fn newtype_functions(
    data: &DataStruct,
    is_text: bool,
    has_order_of_member: bool,
    generics: &mut Generics,
    client: &TokenStream,
) -> Option<TokenStream> {
    // A `PhantomData` member distinguishes types such as `Id<User>` and `Id<Order>`, and is not part of the term.
    let is_marker = |field: &Field| last_name(&field.ty).as_deref() == Some("PhantomData");
    let (markers, values): (Vec<_>, Vec<_>) =
        data.fields.members().zip(&data.fields).partition(|(_, field)| is_marker(field));
    let [(member, Field { ty, .. })] = values.as_slice() else { return None };
    let markers = markers.iter().map(|(marker, _)| marker);
    if generics.type_params().next().is_some() {
        let predicates = &mut generics.make_where_clause().predicates;
        if is_text {
            predicates.push(parse_quote!(#ty: ::std::fmt::Display));
            predicates.push(parse_quote!(#ty: ::std::str::FromStr<Err: ::std::fmt::Display>));
        } else {
            predicates.push(parse_quote!(#ty: #client::RiakTerm));
        }
        predicates.push(parse_quote!(Self: ::std::marker::Send + 'static));
    }
    let (constants, to_term, from_term) = if is_text {
        (
            None,
            quote!(<#ty as ::std::string::ToString>::to_string(&self.#member).into()),
            quote! {
                <#ty as ::std::str::FromStr>::from_str(term.to_str()?)
                    .map_err(|error| #client::typed::ValueFault::new(::std::format!("{term:?}: {error}")))?
            },
        )
    } else {
        (
            Some(quote! {
                const KIND: #client::typed::TermKind = <#ty as #client::RiakTerm>::KIND;
                const DEFAULT_IS_NOTHING: bool = <#ty as #client::RiakTerm>::DEFAULT_IS_NOTHING;
            }),
            quote!(<#ty as #client::RiakTerm>::to_term(&self.#member)),
            quote!(<#ty as #client::RiakTerm>::from_term(term)?),
        )
    };
    let order = newtype_order(member, ty, is_text, has_order_of_member, client);
    Some(quote! {
        #constants

        #order

        fn to_term(&self) -> #client::Blob {
            #to_term
        }

        fn from_term(term: &#client::Blob) -> ::std::result::Result<Self, #client::typed::ValueFault> {
            ::std::result::Result::Ok(Self {
                #member: #from_term,
                #(#markers: ::std::marker::PhantomData,)*
            })
        }
    })
}

/// Emits the functions that return the order of a newtype: a hand-written `PartialOrd` if the type has one, and otherwise
/// the order of its member. With `has_order_of_member`, the type's `PartialOrd` is known to be that of the member.
fn newtype_order(
    member: &Member,
    ty: &Type,
    is_text: bool,
    has_order_of_member: bool,
    client: &TokenStream,
) -> TokenStream {
    let value_order = quote!(#client::typed::value_order);
    let own_order = (!has_order_of_member).then(|| quote!(#value_order::ValueOrder::<Self>::ORDER));
    let function = |name: TokenStream, member_order: TokenStream| {
        let own_order = own_order.iter();
        quote! {
            fn #name() -> ::std::option::Option<#client::typed::Order<Self>> {
                use #value_order::NoOrder as _;
                #(if let ::std::option::Option::Some(order) = #own_order {
                    return ::std::option::Option::Some(order);
                })*
                #member_order?;
                ::std::option::Option::Some(|one, other| #member_order?(&one.#member, &other.#member))
            }
        }
    };
    if !is_text {
        let delegate = |name: TokenStream| function(name.clone(), quote!(<#ty as #client::RiakTerm>::#name()));
        return [quote!(order), quote!(order_in_integer_index)].map(delegate).into_iter().collect();
    }
    // The texts of these types all have the same length, and sort like the values.
    if is_named(ty, "Uuid") || is_named(ty, "Ulid") {
        return function(quote!(order), quote!(::std::option::Option::None::<#client::typed::Order<#ty>>));
    }
    function(quote!(order), quote!(#value_order::ValueOrder::<#ty>::ORDER))
}

fn enum_functions(data: &DataEnum, rule: RenameRule, client: &TokenStream, errors: &mut Errors) -> TokenStream {
    let (mut variants, mut terms) = (Vec::new(), Vec::<LitStr>::new());
    for variant in &data.variants {
        let attributes = Attributes::read(&variant.attrs, errors);
        attributes.check(Target::TermVariant, errors);
        if !matches!(variant.fields, Fields::Unit) {
            errors.add(&variant.fields, "a variant with a value has no term: write `impl riak_client::RiakTerm`");
        }
        let rename = attributes.get("rename").and_then(|entry| errors.handle(entry.string("rename = \"paid\"")));
        let name = || LitStr::new(&rule.apply(&variant.ident), variant.ident.span());
        let term = rename.unwrap_or_else(name);
        if terms.iter().any(|other| other.value() == term.value()) {
            errors.add(&term, format!("another variant has the term `{}`: write another one", term.value()));
        }
        variants.push(&variant.ident);
        terms.push(term);
    }
    let term_list = terms.iter().map(|term| format!("`{}`", term.value())).collect::<Vec<_>>().join(", ");
    let mut by_term: Vec<_> = terms.iter().map(LitStr::value).zip(&variants).collect();
    by_term.sort_unstable_by(|(one, _), (other, _)| one.cmp(other));
    let by_term = by_term.iter().map(|(_, variant)| variant);
    let positions = 0..variants.len();
    quote! {
        fn order() -> ::std::option::Option<#client::typed::Order<Self>> {
            use #client::typed::value_order::{NoOrder as _, ValueOrder, order_of};
            let as_declared: #client::typed::Order<Self> = |one, other| {
                let place = |variant: &Self| match *variant { #(Self::#variants => #positions,)* };
                ::std::option::Option::Some(place(one).cmp(&place(other)))
            };
            order_of(&[#(Self::#by_term),*], ValueOrder::<Self>::ORDER.unwrap_or(as_declared))
        }

        fn to_term(&self) -> #client::Blob {
            let name: &'static str = match *self {
                #(Self::#variants => #terms,)*
            };
            #client::Blob::from_static(name.as_bytes())
        }

        fn from_term(term: &#client::Blob) -> ::std::result::Result<Self, #client::typed::ValueFault> {
            match term.to_str() {
                #(::std::result::Result::Ok(#terms) => ::std::result::Result::Ok(Self::#variants),)*
                _ => ::std::result::Result::Err(#client::typed::ValueFault::new(::std::format!(
                    "{:?} is none of {}", term, #term_list
                ))),
            }
        }
    }
}
