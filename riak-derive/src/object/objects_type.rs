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

use super::{Member, Object, objects_name, unused_name};
use crate::names::with_span;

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

    /// Emits the impl with the query methods, or `None` if no member has an index.
    pub(super) fn queries_impl(&self) -> Option<TokenStream> {
        let Self { object: object @ Object { client, members, .. }, name, transport, generics, .. } = self;
        let methods: TokenStream = members.iter().filter_map(|member| self.query_method(member)).collect();
        let (parameters, arguments, _) = generics.split_for_impl();
        // A query reads objects, so it needs the same bounds as the impl of `RiakObject`.
        let mut predicates = object.generics_with_bounds().make_where_clause().clone();
        predicates.predicates.push(parse_quote!(#transport: #client::client::Call + ::std::clone::Clone));
        (!methods.is_empty()).then(|| quote!(impl #parameters #name #arguments #predicates { #methods }))
    }

    /// Emits a method such as `by_email`, or `None` if the member has no index.
    fn query_method(&self, member: &Member) -> Option<TokenStream> {
        let Self { object: Object { input, client, .. }, user_type, transport, .. } = self;
        let (Member { ty, span, .. }, index) = (member, member.index.as_ref()?);
        // The name has the span of the attribute, so that editors jump from a call to the attribute.
        let method = Ident::new(&member.query_method_name()?, index.span.resolved_at(Span::call_site()));
        // A type parameter instead of `impl TermRange`, because clippy's `impl_trait_in_params` also applies to derived code.
        let range_type = unused_name(input, 'R');
        // The rest has the span of the member's type, so that the compiler reports there if that cannot be indexed.
        let (client, vis, index_name) = (with_span(*span, client), &input.vis, &index.name);
        // The type of one entry of the index: `String` for a `String`, and also for a `Vec<String>`.
        let term = quote_spanned!(*span=> <#ty as #client::typed::Terms>::Term);
        let doc = format!(" Queries the index `{index_name}` for a term, or for a range of terms.");
        Some(quote_spanned! {*span=>
            #[doc = #doc]
            #vis fn #method<#range_type: #client::typed::TermRange<#term>>(
                &self,
                range: #range_type,
            ) -> #client::typed::IndexQuery<#user_type, #term, #transport> {
                self.0.index::<#ty>(#index_name, range)
            }
        })
    }
}
