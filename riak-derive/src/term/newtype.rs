//! Emits the items of `impl RiakTerm` for a struct with one member, such as `struct UserId(u64)`.
//!
//! A *term* is the bytes that stand for a value in a key or an index. The struct has the term of its member. With
//! `#[riak(text)]`, the term is the member's text instead, from `Display` and `FromStr`.
//!
//! # Order
//!
//! Riak answers a range query by the order of the terms, which may differ from the order of the values. `RiakTerm::order`
//! returns `None` if the two are the same. Otherwise, it returns a function that compares values, and the client reads the
//! whole index and filters it. So a needless `Some` is slow, but a wrong `None` gives wrong results. For `UserId`:
//!
//! ```text
//! fn order() -> Option<Order<Self>> {
//!     if let Some(order) = ValueOrder::<Self>::ORDER { return Some(order); }   // the struct's own `PartialOrd`, if any
//!     u64::order()?;                                                           // `None` if that is the member's answer
//!     Some(|one, other| u64::order()?(&one.0, &other.0))                       // otherwise, compare the members
//! }
//! ```
//!
//! A derive cannot see which traits a type implements, so it leaves that to the compiler. `ValueOrder::<T>::ORDER` is an
//! inherent constant, `Some(T::partial_cmp)`, if `T` has `PartialOrd`. For any other `T`, the name resolves to the constant
//! of the trait `NoOrder`, which is `None`.

use proc_macro2::TokenStream;
use quote::quote;
use syn::{DataStruct, DeriveInput, Generics, Member, Type, parse_quote};

use super::Settings;
use super::derived_order::is_order_derived;
use crate::types::{is_named, last_name};

/// A struct with one member that holds a value.
pub(super) struct Newtype<'i> {
    member: Member,
    member_type: &'i Type,
    /// The `PhantomData` members. They distinguish types such as `Id<User>` and `Id<Order>`, and are not part of the term.
    markers: Vec<Member>,
    /// Whether the struct's `PartialOrd` is known to be that of the member, because it is derived or the user says so.
    has_order_of_member: bool,
    settings: &'i Settings,
}

impl<'i> Newtype<'i> {
    /// Returns `None` unless the struct has exactly one member besides `PhantomData`.
    pub(super) fn of(input: &DeriveInput, data: &'i DataStruct, settings: &'i Settings) -> Option<Self> {
        let members = data.fields.members().zip(&data.fields);
        let (markers, values): (Vec<_>, Vec<_>) =
            members.partition(|(_, field)| last_name(&field.ty).as_deref() == Some("PhantomData"));
        let [(member, field)] = values.as_slice() else { return None };
        let markers = markers.into_iter().map(|(marker, _)| marker).collect();
        let has_order_of_member = settings.sorts_like_member || is_order_derived(input);
        Some(Self { member: member.clone(), member_type: &field.ty, markers, has_order_of_member, settings })
    }

    /// Adds the bounds that the impl needs to the struct's `generics`, if these have type parameters.
    pub(super) fn add_bounds(&self, generics: &mut Generics) {
        if generics.type_params().next().is_none() {
            return;
        }
        let Self { member_type, settings: Settings { client, is_text, .. }, .. } = self;
        let predicates = &mut generics.make_where_clause().predicates;
        if *is_text {
            predicates.push(parse_quote!(#member_type: ::std::fmt::Display));
            predicates.push(parse_quote!(#member_type: ::std::str::FromStr));
        } else {
            predicates.push(parse_quote!(#member_type: #client::RiakTerm));
        }
        predicates.push(parse_quote!(Self: ::std::marker::Send + 'static));
    }

    /// Emits all constants and functions of the impl.
    pub(super) fn impl_items(&self) -> TokenStream {
        if self.settings.is_text { self.text_items() } else { self.delegating_items() }
    }

    /// Emits the items of a struct that has the term of its member.
    fn delegating_items(&self) -> TokenStream {
        let Self { member, member_type, settings: Settings { client, .. }, .. } = self;
        let member_impl = quote!(<#member_type as #client::RiakTerm>);
        // The second function does for `_int` indexes what `order` does for keys and `_bin` indexes.
        let order_functions = [quote!(order), quote!(order_in_integer_index)]
            .map(|name| self.order_function(&name, &quote!(#member_impl::#name())));
        let conversions =
            self.conversions(&quote!(#member_impl::to_term(&self.#member)), &quote!(#member_impl::from_term(term)?));
        quote! {
            const KIND: #client::typed::TermKind = #member_impl::KIND;
            const DEFAULT_IS_NOTHING: bool = #member_impl::DEFAULT_IS_NOTHING;
            const SHAPE: #client::typed::TermShape = #member_impl::SHAPE;
            #(#order_functions)*
            #conversions
        }
    }

    /// Emits the items of a struct with `#[riak(text)]`.
    fn text_items(&self) -> TokenStream {
        let Self { member, member_type, settings: Settings { client, .. }, .. } = self;
        let member_order = if is_named(member_type, "Uuid") || is_named(member_type, "Ulid") {
            // The texts of these types have a fixed length and sort like the values, which is what `None` says.
            quote!(::std::option::Option::None::<#client::typed::Order<#member_type>>)
        } else {
            // Other texts may sort differently, as "10" comes before "9". So the member's `PartialOrd` decides, if it has one.
            quote!(#client::typed::value_order::ValueOrder::<#member_type>::ORDER)
        };
        let order_function = self.order_function(&quote!(order), &member_order);
        let to_term = quote!(<#member_type as ::std::string::ToString>::to_string(&self.#member).into());
        // The error of `FromStr` is dropped, because it may quote the stored text.
        let reason = format!("the stored text is not a valid `{}`", quote!(#member_type).to_string().replace(' ', ""));
        let parse_member = quote! {
            <#member_type as ::std::str::FromStr>::from_str(term.to_str()?)
                .map_err(|_| #client::typed::ValueFault::new(#reason))?
        };
        let conversions = self.conversions(&to_term, &parse_member);
        quote!(const DEFAULT_IS_NOTHING: bool = true; #order_function #conversions)
    }

    /// Emits `to_term` with this body, and `from_term`, in which `parse_member` makes the member from the variable `term`.
    fn conversions(&self, to_term: &TokenStream, parse_member: &TokenStream) -> TokenStream {
        let Self { member, markers, settings: Settings { client, .. }, .. } = self;
        quote! {
            fn to_term(&self) -> #client::Blob { #to_term }

            fn from_term(term: &#client::Blob) -> ::std::result::Result<Self, #client::typed::ValueFault> {
                ::std::result::Result::Ok(Self { #member: #parse_member, #(#markers: ::std::marker::PhantomData,)* })
            }
        }
    }

    /// Emits a function like `order` at the top of this file. `member_order` is an `Option<Order<_>>` for the member.
    fn order_function(&self, name: &TokenStream, member_order: &TokenStream) -> TokenStream {
        let Self { member, settings: Settings { client, .. }, .. } = self;
        let value_order = quote!(#client::typed::value_order);
        // A hand-written `PartialOrd` can sort in any way, so it takes precedence over the order of the member.
        let return_own_order = (!self.has_order_of_member).then_some(quote! {
            if let ::std::option::Option::Some(order) = #value_order::ValueOrder::<Self>::ORDER {
                return ::std::option::Option::Some(order);
            }
        });
        // `member_order` is evaluated again in the closure, because `Order` is a function pointer and cannot capture it.
        quote! {
            fn #name() -> ::std::option::Option<#client::typed::Order<Self>> {
                use #value_order::NoOrder as _;
                #return_own_order
                #member_order?;
                ::std::option::Option::Some(|one, other| #member_order?(&one.#member, &other.#member))
            }
        }
    }
}
