//! `#[derive(RiakTerm)]`: checks the declaration, and emits the impl of `RiakTerm`.
//!
//! A *term* is the bytes that stand for a value in a key or an index. Two kinds of type can derive the trait, and each has a
//! module that emits the items of the impl:
//!
//! | declaration               | value          | term     | module        |
//! |---------------------------|----------------|----------|---------------|
//! | `struct UserId(u64);`     | `UserId(7)`    | `"7"`    | [`newtype`]   |
//! | `enum Status { Paid, … }` | `Status::Paid` | `"Paid"` | [`unit_enum`] |
//!
//! Invariant: different values have different terms.

mod derived_order;
mod newtype;
mod rename_rule;
mod unit_enum;
mod warnings;

use proc_macro2::TokenStream;
use quote::quote;
use riak_codegen::emit::disambiguate_where;
use syn::{Data, DeriveInput};

use self::newtype::Newtype;
use self::rename_rule::RenameRule;
use crate::attributes::Attributes;
use crate::errors::Errors;
use crate::targets::Target;

/// The type's `#[riak(…)]` attributes.
struct Settings {
    /// `crate = …`: the path of `riak-client`.
    client: TokenStream,
    /// `text`, for structs: the term is the text from the member's `Display`, instead of the member's own term.
    is_text: bool,
    /// `sorts_like_member`, for structs: the hand-written `PartialOrd` is that of the member.
    sorts_like_member: bool,
    /// `rename_all = "…"`, for enums: how the names of the variants become terms.
    rename_all: Option<RenameRule>,
}

/// Emits the impl, preceded by any errors and warnings.
pub(crate) fn derive(input: &DeriveInput) -> TokenStream {
    let mut errors = Errors::default();
    let settings = read_settings(input, &mut errors);
    check_members(input, &mut errors);
    let client = &settings.client;
    let mut generics = input.generics.clone();
    let mut warnings = TokenStream::new();
    let items = match &input.data {
        Data::Struct(data) => Newtype::of(input, data, &settings).map(|newtype| {
            newtype.add_bounds(&mut generics);
            newtype.impl_items()
        }),
        Data::Enum(data) => {
            warnings = warnings::serde_warnings(&input.attrs, data, settings.rename_all);
            let rule = settings.rename_all.unwrap_or(RenameRule::UNCHANGED);
            Some(unit_enum::impl_items(data, rule, client, &mut errors))
        }
        Data::Union(_) => None,
    };
    if items.is_none() {
        let text = "a term is one value: write a struct with one member, or an enum without any, or \
                    `impl riak_client::RiakTerm` to say how the members become a term";
        errors.add(&input.ident, text);
    }

    let errors = errors.tokens();
    // `RiakTerm` requires `'static`, so a type with a lifetime cannot even have a placeholder impl.
    if input.generics.lifetimes().next().is_some() {
        return quote!(#errors);
    }
    let items = if errors.is_some() { Some(placeholder_items(client)) } else { items };
    let (ident, (parameters, arguments, predicates)) = (&input.ident, generics.split_for_impl());
    let predicates = disambiguate_where(quote!(#predicates));
    quote! {
        #errors
        #warnings
        #[automatically_derived]
        impl #parameters #client::RiakTerm for #ident #arguments #predicates { #items }
    }
}

/// Reads the type's attributes. Records an error for a lifetime, and for each attribute that does not fit the type.
fn read_settings(input: &DeriveInput, errors: &mut Errors) -> Settings {
    let attributes = Attributes::read(&input.attrs, errors);
    attributes.check(Target::Term, errors);
    let client = attributes.client(errors);
    if let Some(lifetime) = input.generics.lifetimes().next() {
        errors.add(lifetime, "a term is read from Riak, so it must own its data: write `String` instead of `&str`");
    }
    let is_text = attributes.flag("text", errors);
    let sorts_like_member = attributes.flag("sorts_like_member", errors);
    let rename_all = attributes.get("rename_all").and_then(|entry| errors.handle(RenameRule::read(entry)));

    let (is_struct, is_enum) = (matches!(input.data, Data::Struct(_)), matches!(input.data, Data::Enum(_)));
    if is_struct && rename_all.is_some() {
        errors.add(&attributes.get("rename_all"), "`rename_all` renames the variants of an enum: remove it");
    }
    if is_enum && is_text {
        let text = "the terms of an enum are the names of its variants: remove `text`, or `impl riak_client::RiakTerm` \
                    instead of the derive";
        errors.add(&attributes.get("text"), text);
    }
    if is_enum && sorts_like_member {
        let text = "`sorts_like_member` is for a struct with one member: remove it";
        errors.add(&attributes.get("sorts_like_member"), text);
    }
    Settings { client, is_text, sorts_like_member, rename_all }
}

/// Records an error for each `#[riak(…)]` attribute on a member of a struct, because the derive would ignore it.
fn check_members(input: &DeriveInput, errors: &mut Errors) {
    let Data::Struct(data) = &input.data else { return };
    for field in &data.fields {
        let attributes = Attributes::of("riak", &field.attrs);
        // A struct can also derive `RiakMessage`, which reads the attributes of a member with `tag`.
        if attributes.get("tag").is_some() {
            continue;
        }
        for entry in attributes.entries() {
            let name = entry.name.to_string();
            let advice = if Target::Term.accepts(&name) { "write it before the struct" } else { "remove it" };
            errors.add(&entry.name, format!("`{name}` has no effect on the member of a term: {advice}"));
        }
    }
}

/// Emits the required methods for a type with errors, so that uses of the type cause no follow-up errors.
fn placeholder_items(client: &TokenStream) -> TokenStream {
    quote! {
        const DEFAULT_IS_NOTHING: bool = true;

        fn order() -> ::std::option::Option<#client::typed::Order<Self>> {
            ::std::unreachable!()
        }

        fn to_term(&self) -> #client::Blob {
            ::std::unreachable!()
        }

        fn from_term(_: &#client::Blob) -> ::std::result::Result<Self, #client::typed::ValueFault> {
            ::std::unreachable!()
        }
    }
}
