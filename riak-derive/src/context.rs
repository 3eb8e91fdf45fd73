//! [`Context`]: the parts of a declaration that do not depend on its fields, for messages, oneofs and enums alike.

use proc_macro2::{TokenStream, TokenTree};
use quote::ToTokens;
use riak_codegen::emit::{Declared, Options, Pairing};
use syn::ext::IdentExt;
use syn::{DeriveInput, Ident};

use crate::attributes::Attributes;
use crate::errors::Errors;
use crate::names::{all_names, call_site_ident, with_static, without_brackets};

/// The derived type and the settings of the derive.
pub(crate) struct Context<'i> {
    pub(crate) input: &'i DeriveInput,
    pub(crate) attributes: &'i Attributes,
    /// The path of the runtime.
    pub(crate) runtime: &'static str,
    /// Whether to emit the type's schema description.
    pub(crate) with_description: bool,
    /// Whether to emit the type's table, for JSON.
    pub(crate) with_table: bool,
}

impl Context<'_> {
    pub(crate) fn runtime(&self) -> TokenStream {
        self.runtime.parse().unwrap_or_default()
    }

    /// Returns the type's name for use in emitted code.
    pub(crate) fn ident(&self) -> Ident {
        call_site_ident(self.input)
    }

    pub(crate) fn options(&self) -> Options {
        Options { runtime: self.runtime.to_owned(), json: self.with_table, ..Options::default() }
    }

    /// Returns the protobuf name: the value of `rename`, else the name of the owned form, else the name of the type.
    pub(crate) fn full_name(&self, pairing: &Pairing, errors: &mut Errors) -> String {
        if let Some(rename) = self.attributes.get("rename") {
            return errors.handle(rename.name("rename = \"package.Name\"", true)).unwrap_or_default();
        }
        let owned = match pairing {
            Pairing::Owned(owned) => {
                let idents = owned.clone().into_iter().filter_map(|token| match token {
                    TokenTree::Ident(ident) => Some(ident),
                    _ => None,
                });
                idents.last()
            }
            _ => None,
        };
        owned.as_ref().unwrap_or(&self.input.ident).unraw().to_string()
    }

    /// Returns the type's declaration, without anything that depends on its fields.
    pub(crate) fn declaration(&self, errors: &mut Errors) -> Declared {
        let generics = &self.input.generics;
        let mut lifetimes = generics.lifetimes();
        let lifetime = lifetimes.next().map(|lifetime| lifetime.lifetime.to_token_stream());
        if let Some(second) = lifetimes.next() {
            errors.add(second, "a message borrows from one input: leave all lifetimes but one out");
        }
        let (parameters, arguments, _) = generics.split_for_impl();
        let predicates = generics.where_clause.iter().flat_map(|clause| &clause.predicates);
        let mut names = vec![self.input.ident.to_string()];
        all_names(generics.to_token_stream(), &mut names);
        all_names(generics.where_clause.to_token_stream(), &mut names);
        let pairing = self.pairing(errors);
        if let Pairing::Borrowed(other) | Pairing::Owned(other) = &pairing {
            all_names(other.clone(), &mut names);
        }
        // Errors in the attribute are reported by the code that uses its value.
        let response = self.attributes.get("response").and_then(|entry| entry.ty("").ok());
        all_names(response.to_token_stream(), &mut names);
        let alternatives = self.attributes.get("alternative").and_then(|entry| entry.types("").ok());
        alternatives.iter().flatten().for_each(|ty| all_names(ty.to_token_stream(), &mut names));
        Declared {
            lifetime,
            parameters: without_brackets(parameters.to_token_stream()),
            arguments: without_brackets(arguments.to_token_stream()),
            static_arguments: with_static(without_brackets(arguments.to_token_stream()), generics),
            predicates: predicates.map(ToTokens::to_token_stream).collect(),
            of_types: generics.type_params().next().is_some(),
            names,
            pairing,
            ..Declared::default()
        }
    }

    fn pairing(&self, errors: &mut Errors) -> Pairing {
        let [borrowed, owned] = ["borrowed", "owned"].map(|name| self.attributes.get(name));
        let lifetime = self.input.generics.lifetimes().next();
        let parameter = self.input.generics.type_params().next();
        if let (Some(entry), Some(parameter)) = (borrowed.or(owned), parameter) {
            let text = format!(
                "the two forms of a message have no type parameters: leave `{}` out, or write the type that \
                 `{}` stands for",
                entry.name, parameter.ident
            );
            errors.add(entry, text);
            return Pairing::Alone;
        }
        match (borrowed, owned) {
            (Some(entry), _) if lifetime.is_some() => {
                errors.add(entry, "this type borrows: write `owned = Foo` here, and `borrowed` at the owned type");
                Pairing::Alone
            }
            (_, Some(entry)) if lifetime.is_none() => {
                errors.add(
                    entry,
                    "this type owns its data: write `borrowed = FooRef` here, and `owned` at the type that borrows",
                );
                Pairing::Alone
            }
            (Some(entry), _) => errors
                .handle(entry.path("borrowed = FooRef"))
                .map_or(Pairing::Alone, |path| Pairing::Borrowed(path.to_token_stream())),
            (None, Some(entry)) => errors
                .handle(entry.path("owned = Foo"))
                .map_or(Pairing::Alone, |path| Pairing::Owned(path.to_token_stream())),
            (None, None) => Pairing::Alone,
        }
    }
}
