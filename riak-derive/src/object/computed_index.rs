//! [`ComputedIndex`]: an index that is declared before the struct, and whose terms each write computes from the object.
//!
//! ```text
//! #[riak(index(queue = (team, status, Reverse(updated_at))))]     // a tuple of members
//! #[riak(index(newest = Reverse(updated_at)))]                    // a tuple with one part
//! #[riak(index(due: Option<SystemTime> = Ticket::due_if_open))]   // the result of a function
//! ```

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, quote, quote_spanned};
use riak_codegen::ident::snake_case;
use syn::ext::IdentExt;
use syn::parse::{Parse, ParseStream};
use syn::{Token, WherePredicate, parenthesized, parse_quote, token};

use super::Member;
use super::objects_type::Argument;
use crate::attributes::Attributes;
use crate::errors::Errors;
use crate::names::with_span;

const EXAMPLE: &str =
    "index(queue = (team, Reverse(updated_at)))`, or with a function, `index(due: Option<u64> = due_time)";

pub(super) struct ComputedIndex {
    /// The name in Riak, without `_int` or `_bin`.
    pub(super) name: String,
    pub(super) span: Span,
    source: Source,
}

enum Source {
    Members {
        parts: Vec<Part>,
        argument: Argument,
    },
    /// A function from a reference to the struct to `ty`.
    Function {
        path: syn::ExprPath,
        ty: TokenStream,
    },
}

/// A member in a tuple: `team`, or `Reverse(updated_at)`.
struct Part {
    member: syn::Member,
    is_reversed: bool,
}

impl Parse for Part {
    fn parse(input: ParseStream<'_>) -> syn::Result<Self> {
        let member: syn::Member = input.parse()?;
        if !matches!(&member, syn::Member::Named(name) if name == "Reverse") {
            return Ok(Self { member, is_reversed: false });
        }
        let content;
        parenthesized!(content in input);
        Ok(Self { member: content.parse()?, is_reversed: true })
    }
}

impl Parse for ComputedIndex {
    fn parse(input: ParseStream<'_>) -> syn::Result<Self> {
        let name = input.call(Ident::parse_any)?;
        let ty = if input.parse::<Option<Token![:]>>()?.is_some() { Some(input.parse::<syn::Type>()?) } else { None };
        input.parse::<Token![=]>()?;
        let source = if let Some(ty) = ty {
            Source::Function { path: input.parse()?, ty: ty.into_token_stream() }
        } else if input.peek(token::Paren) {
            let content;
            parenthesized!(content in input);
            let parts = content.parse_terminated(Part::parse, Token![,])?.into_iter().collect();
            Source::Members { parts, argument: Argument::Parts }
        } else {
            Source::Members { parts: vec![input.parse()?], argument: Argument::OnlyPart }
        };
        Ok(Self { name: name.unraw().to_string(), span: name.span().resolved_at(Span::call_site()), source })
    }
}

impl ComputedIndex {
    /// Reads the attributes `index` of a struct.
    pub(super) fn read_all(attributes: &Attributes, members: &[Member], errors: &mut Errors) -> Vec<Self> {
        let mut indexes: Vec<Self> = Vec::new();
        for entry in attributes.entries().filter(|entry| entry.name == "index") {
            let list = entry.list(EXAMPLE, |input| input.parse_terminated(Self::parse, Token![,]));
            let list = list.map_err(|error| syn::Error::new(error.span(), format!("this is written `{EXAMPLE}`")));
            for index in errors.handle(list).into_iter().flatten() {
                index.check_name(members, &indexes, errors);
                index.check_parts(members, errors);
                indexes.push(index);
            }
        }
        indexes
    }

    fn check_name(&self, members: &[Member], others: &[Self], errors: &mut Errors) {
        let (name, method) = (self.name.to_ascii_lowercase(), self.query_method_name());
        let of_members =
            members.iter().filter_map(|member| Some((&member.index.as_ref()?.name, member.query_method_name()?)));
        let mut taken = of_members.chain(others.iter().map(|other| (&other.name, other.query_method_name())));
        if name == "key"
            || taken.any(|(other, other_method)| other.eq_ignore_ascii_case(&name) || other_method == method)
        {
            errors.add_at_span(
                self.span,
                format!("there is an index `{name}` or a query `{method}` already: choose another name"),
            );
        } else if !name.is_ascii() || name.ends_with("_int") || name.ends_with("_bin") {
            errors.add_at_span(
                self.span,
                "write a name in ASCII, and without `_int` or `_bin`, which follows from the type",
            );
        }
    }

    fn check_parts(&self, members: &[Member], errors: &mut Errors) {
        let Source::Members { parts, .. } = &self.source else { return };
        if !(1..=6).contains(&parts.len()) {
            errors.add_at_span(self.span, "an index has one to six parts");
        }
        for Part { member, .. } in parts {
            match members.iter().find(|candidate| candidate.ident == *member) {
                None => errors.add(member, format!("the struct has no such member: write `{EXAMPLE}`")),
                Some(found) if found.part.is_set_by_riak() => {
                    errors
                        .add(member, "Riak sets this member after the write, so index a member that your program sets");
                }
                Some(_) => {}
            }
        }
    }

    pub(super) fn query_method_name(&self) -> String {
        snake_case(&format!("by_{}", self.name))
    }

    pub(super) fn argument(&self) -> Argument {
        match &self.source {
            Source::Members { argument, .. } => *argument,
            Source::Function { ty, .. } => Argument::for_type(ty),
        }
    }

    /// Returns the path of the user's function, if the index has one.
    pub(super) fn function(&self) -> Option<String> {
        let Source::Function { path, .. } = &self.source else { return None };
        Some(path.to_token_stream().to_string())
    }

    /// Returns each part with its member.
    fn parts<'m>(&self, members: &'m [Member]) -> Vec<(&Part, &'m Member)> {
        let Source::Members { parts, .. } = &self.source else { return Vec::new() };
        parts
            .iter()
            .filter_map(|part| Some((part, members.iter().find(|member| member.ident == part.member)?)))
            .collect()
    }

    /// Emits the type that has the terms of one object.
    pub(super) fn ty(&self, members: &[Member], client: &TokenStream) -> TokenStream {
        if let Source::Function { ty, .. } = &self.source {
            return ty.clone();
        }
        let types = self.parts(members).into_iter().map(|(part, Member { ty, span, .. })| {
            let client = with_span(*span, client);
            let ty = quote_spanned!(*span=> <#ty as #client::typed::IndexedMember>::Part);
            if part.is_reversed { quote!(::std::cmp::Reverse<#ty>) } else { ty }
        });
        quote!((#(#types,)*))
    }

    /// Returns the bounds that a generic struct needs.
    pub(super) fn bounds(&self, members: &[Member], client: &TokenStream) -> Vec<WherePredicate> {
        let parts = self.parts(members).into_iter();
        parts.map(|(_, Member { ty, .. })| parse_quote!(#ty: #client::typed::IndexedMember)).collect()
    }

    /// Emits the statement of `write_to` that writes the terms.
    pub(super) fn write_statement(&self, members: &[Member], client: &TokenStream) -> TokenStream {
        let terms = if let Source::Function { path, .. } = &self.source {
            quote!(#path(self))
        } else {
            let values = self.parts(members).into_iter().map(|(part, Member { ident, ty, span, .. })| {
                let client = with_span(*span, client);
                let member = quote_spanned!(*span=> <#ty as #client::typed::IndexedMember>);
                let value = quote!(#member::to_part(&self.#ident));
                if part.is_reversed { quote!(::std::cmp::Reverse(#value)) } else { value }
            });
            quote!((#(#values,)*))
        };
        let (name, ty) = (&self.name, self.ty(members, client));
        quote!(object.index::<#ty>(#name, &#terms);)
    }
}
