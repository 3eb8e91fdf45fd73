//! Emits the type that `Riak::typed::<User>()` returns for a struct with `#[derive(RiakObject)]`.
//!
//! The type wraps the client's `Typed`, and adds a query method for each index. A wrapper is needed because the user's
//! crate cannot add inherent methods to `Typed`. For a `User` with `#[riak(index)] email: String`, in short:
//!
//! ```text
//! struct UserObjects<C = Cluster>(Typed<User, C>);     // with `Clone`, `Debug`, `From<Typed>` and `Deref` to `Typed`
//!
//! impl<C> UserObjects<C> where C: Call + Clone {
//!     fn by_email<R: TermRange<String>>(&self, range: R) -> IndexQuery<User, String, C> {
//!         self.0.index::<String>("email", range)
//!     }
//! }
//! ```
//!
//! `C` is the *transport*: the connection, pool or cluster that makes the calls. It comes after the struct's parameters.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::ext::IdentExt;
use syn::{Generics, parse_quote};

use super::computed_index::ComputedIndex;
use super::{Member, Object, objects_name, unused_name};
use crate::names::with_span;
use crate::types::has_tuple;

/// The parts from which the code of `UserObjects` is put together.
pub(super) struct ObjectsType<'o> {
    object: &'o Object<'o>,
    /// `UserObjects`.
    name: Ident,
    /// The user's struct with its generic arguments: `User`, or `User<T>`.
    user_type: TokenStream,
    /// `C`, or another name if the struct uses that one.
    transport: Ident,
    /// The generics of `UserObjects`: `<C = Cluster>`, or `<T, C = Cluster>`.
    generics: Generics,
}

/// An index for which a query method is emitted.
struct Query {
    /// The name has the span of the attribute, so that editors jump from a call to the attribute.
    method: Ident,
    index_name: String,
    /// The type that has the terms of one object.
    ty: TokenStream,
    /// Where the compiler reports if that type cannot be indexed.
    span: Span,
    argument: Argument,
}

/// What the argument of a query method selects.
#[derive(Clone, Copy)]
pub(super) enum Argument {
    /// Whole terms.
    Terms,
    /// The first parts of a tuple.
    Parts,
    /// The only part of a tuple, such as `Reverse(updated_at)`.
    OnlyPart,
}

impl Argument {
    pub(super) fn for_type(ty: &TokenStream) -> Self {
        if syn::parse2(ty.clone()).is_ok_and(|ty| has_tuple(&ty)) { Self::Parts } else { Self::Terms }
    }
}

impl Query {
    fn of_member(member: &Member) -> Option<Self> {
        let (Member { ty, span, .. }, index) = (member, member.index.as_ref()?);
        let method = Ident::new(&member.query_method_name()?, index.span.resolved_at(Span::call_site()));
        Some(Self {
            method,
            index_name: index.name.clone(),
            ty: ty.clone(),
            span: *span,
            argument: Argument::for_type(ty),
        })
    }

    fn of_computed(index: &ComputedIndex, object: &Object<'_>) -> Self {
        let (ty, argument) = (index.ty(&object.members, &object.client), index.argument());
        let method = Ident::new(&index.query_method_name(), index.span);
        Self { method, index_name: index.name.clone(), ty, span: index.span, argument }
    }
}

impl<'o> ObjectsType<'o> {
    pub(super) fn new(object: &'o Object<'o>) -> Self {
        let Object { input, client, .. } = object;
        let (ident, (_, arguments, _)) = (&input.ident, input.generics.split_for_impl());
        let (transport, mut generics) = (unused_name(input, 'C'), input.generics.clone());
        generics.params.push(parse_quote!(#transport = #client::client::Cluster));
        Self { object, name: objects_name(input), user_type: quote!(#ident #arguments), transport, generics }
    }

    /// Emits `type Objects<C> = UserObjects<C>;`, for the struct's impl of `RiakObject`.
    pub(super) fn associated_type(&self) -> TokenStream {
        let (Self { name, transport, .. }, (_, arguments, _)) = (self, self.generics.split_for_impl());
        quote!(type Objects<#transport> = #name #arguments;)
    }

    /// Emits `struct UserObjects`, with the visibility of the user's struct.
    pub(super) fn declaration(&self) -> TokenStream {
        let Self { object: Object { input, client, .. }, name, user_type, transport, generics } = self;
        let (ident, vis, predicates) = (input.ident.unraw(), &input.vis, &generics.where_clause);
        let doc = format!(" Objects of the type [`{ident}`]: the methods of `Typed`, and a query for each index.");
        quote!(#[doc = #doc] #vis struct #name #generics (#client::typed::Typed<#user_type, #transport>) #predicates;)
    }

    /// Emits the impls of `Clone`, `Debug`, `From` and `Deref`. `Clone` and `Debug` are not derived, because a derive would
    /// require them of the struct's type parameters.
    pub(super) fn trait_impls(&self) -> TokenStream {
        let Self { object: Object { client, .. }, name, user_type, transport, generics } = self;
        let (typed, name_text) = (quote!(#client::typed::Typed<#user_type, #transport>), name.to_string());
        let (parameters, arguments, predicates) = generics.split_for_impl();
        let mut clone_predicates = generics.clone().make_where_clause().clone();
        clone_predicates.predicates.push(parse_quote!(#transport: ::std::clone::Clone));
        quote! {
            #[automatically_derived]
            impl #parameters ::std::clone::Clone for #name #arguments #clone_predicates {
                fn clone(&self) -> Self {
                    Self(::std::clone::Clone::clone(&self.0))
                }
            }

            #[automatically_derived]
            impl #parameters ::std::fmt::Debug for #name #arguments #predicates {
                fn fmt(&self, f: &mut ::std::fmt::Formatter<'_>) -> ::std::fmt::Result {
                    (&mut f.debug_tuple(#name_text)).field(&self.0).finish()
                }
            }

            #[automatically_derived]
            impl #parameters ::std::convert::From<#typed> for #name #arguments #predicates {
                fn from(objects: #typed) -> Self {
                    Self(objects)
                }
            }

            #[automatically_derived]
            impl #parameters ::std::ops::Deref for #name #arguments #predicates {
                type Target = #typed;

                fn deref(&self) -> &Self::Target {
                    &self.0
                }
            }
        }
    }

    /// Emits the impl with the query methods, or `None` if the type has no index.
    pub(super) fn queries_impl(&self) -> Option<TokenStream> {
        let Self { object: object @ Object { client, members, .. }, name, transport, generics, .. } = self;
        let computed = object.computed_indexes.iter().map(|index| Query::of_computed(index, object));
        let queries = members.iter().filter_map(Query::of_member).chain(computed);
        let methods: TokenStream = queries.map(|query| self.query_method(&query)).collect();
        let (parameters, arguments, _) = generics.split_for_impl();
        // A query reads objects, so it needs the same bounds as the impl of `RiakObject`.
        let mut predicates = object.generics_with_bounds().make_where_clause().clone();
        predicates.predicates.push(parse_quote!(#transport: #client::client::Call + ::std::clone::Clone));
        (!methods.is_empty()).then(|| quote!(impl #parameters #name #arguments #predicates { #methods }))
    }

    /// Emits a method such as `by_email`.
    fn query_method(&self, Query { method, index_name, ty, span, argument }: &Query) -> TokenStream {
        let Self { object: Object { input, client, .. }, user_type, transport, .. } = self;
        // A type parameter instead of `impl TermRange`, because clippy's `impl_trait_in_params` also applies to derived code.
        let range_type = unused_name(input, 'R');
        let (client, vis) = (with_span(*span, client), &input.vis);
        // The type of one entry of the index: `String` for a `String`, and also for a `Vec<String>`.
        let term = quote_spanned!(*span=> <#ty as #client::typed::Terms>::Term);
        let (range, parts) = (quote_spanned!(*span=> range), quote_spanned!(*span=> #client::typed::Parts));
        let (selector_type, selector, selects) = match argument {
            Argument::Terms => (quote!(#range_type), range.clone(), "a term, or for a range of terms"),
            Argument::Parts => (
                quote!(#parts<#range_type>),
                quote!(#parts(#range)),
                "a tuple of its first parts, of which the last can be a range",
            ),
            Argument::OnlyPart => {
                (quote!(#parts<(#range_type,)>), quote!(#parts((#range,))), "a value, or for a range of values")
            }
        };
        let doc = format!(" Queries the index `{index_name}` for {selects}.");
        quote_spanned! {*span=>
            #[doc = #doc]
            #vis fn #method<#range_type>(&self, #range: #range_type) -> #client::typed::IndexQuery<#user_type, #term, #transport>
            where
                #selector_type: #client::typed::TermRange<#term>,
            {
                self.0.index::<#ty>(#index_name, #selector)
            }
        }
    }
}
