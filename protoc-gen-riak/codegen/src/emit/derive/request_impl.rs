//! Emits the `Request` impl of a hand-written message.
//!
//! The impl connects a request with its *operation*: the codes of the request and of its responses, whether the responses
//! are a stream, and whether a client may retry. For `#[riak(code = 232, response = CountResp)] struct CountReq`, it is:
//!
//! ```text
//! impl Request for CountReq {
//!     type Owned = Self;
//!     type Response = CountResp;
//!     const OPERATION: &'static Operation = &Operation { request: 232, response: <CountResp as Coded>::CODE, … };
//!     …
//! }
//! ```
//!
//! A request can be declared as two structs: `CountReq`, which owns its data, and `CountReqRef<'a>`, which borrows it and
//! has the attribute `#[riak(owned = CountReq)]`. Only the first describes the operation, and the second refers to it.
//! Clients can also send a struct that borrows and has no such attribute.

use proc_macro2::TokenStream;
use quote::quote;

use super::operation_literal::Responses;
use crate::emit::Emitter;
use crate::emit::declared::{Declared, Pairing};
use crate::emit::form::Form;
use crate::emit::impl_header::ImplHeader;
use crate::emit::operation::as_owned;
use crate::emit::scope::{Scope, ident};
use crate::emit::spans::respan;
use crate::model::Operation;

impl Emitter<'_> {
    /// Emits the whole impl. `operation` is what the attributes of the request say, and `declared` has its generics.
    pub(super) fn derived_request_impl(
        &self,
        scope: &Scope<'_>,
        operation: &Operation,
        declared: &Declared,
        responses: &Responses,
    ) -> TokenStream {
        let request_trait = scope.runtime("Request");
        let ImplHeader { generics, name, bounds } = self.request_header(scope, operation, declared, responses);
        let response_type = respan(responses.regular_type.clone(), responses.regular_type_span);
        // `Pairing::Owned` stands for the attribute `owned = …`, which only a struct that borrows its data has.
        let operation_items = if let Pairing::Owned(owning_struct) = &declared.pairing {
            refer_to_operation_of(scope, owning_struct)
        } else {
            self.describe_operation(scope, operation, declared, responses)
        };
        // These read fields of the request, such as its timeout, so both forms need their own.
        let methods = self.request_methods(scope, operation, declared.form());
        quote! {
            impl #generics #request_trait for #name #bounds {
                type Response = #response_type;
                #operation_items
                #methods
            }
        }
    }

    /// Returns the generics and bounds of the impl.
    fn request_header(
        &self,
        scope: &Scope<'_>,
        operation: &Operation,
        declared: &Declared,
        responses: &Responses,
    ) -> ImplHeader {
        let [owned_trait, coded_trait] = ["Owned", "Coded"].map(|name| scope.runtime(name));
        let mut header = self.encoding_header(self.schema.message(operation.request), declared.form(), &owned_trait);
        if declared.form() == Form::Owned && declared.is_generic() {
            // `Request` requires these traits of its associated types. Whether generic types have them depends on their
            // arguments.
            let mut bounds = vec![quote!(Self: #owned_trait)];
            if responses.is_regular_type_generic {
                let response_type = &responses.regular_type;
                bounds.push(quote!(#response_type: #owned_trait + #coded_trait));
            }
            header.bounds = declared.where_clause_with(&scope.runtime("Message"), &bounds);
        }
        header
    }

    /// Emits the items that describe the operation, for a request that names no owned form.
    fn describe_operation(
        &self,
        scope: &Scope<'_>,
        operation: &Operation,
        declared: &Declared,
        responses: &Responses,
    ) -> TokenStream {
        let operation_type = scope.runtime("Operation");
        let operation_value = self.operation_literal(scope, operation, responses);
        let (owned_type, as_owned_method) = match declared.form() {
            Form::Owned => (quote!(Self), Some(as_owned(scope))),
            Form::Borrowed => {
                let name = ident(&self.schema.message(operation.request).path.name);
                let (encoded, arguments) = (scope.item("operation", "EncodedRequest"), &declared.static_arguments);
                (quote!(#encoded<#name<#arguments>>), None)
            }
        };
        quote! {
            type Owned = #owned_type;
            const OPERATION: &'static #operation_type = &#operation_value;
            #as_owned_method
        }
    }
}

/// Emits the items that describe the operation, for a request that borrows its data. They refer to those of
/// `owning_struct`, so that the two structs cannot disagree.
fn refer_to_operation_of(scope: &Scope<'_>, owning_struct: &TokenStream) -> TokenStream {
    let [request_trait, operation_type] = ["Request", "Operation"].map(|name| scope.runtime(name));
    quote! {
        type Owned = #owning_struct;
        const OPERATION: &'static #operation_type = <#owning_struct as #request_trait>::OPERATION;
    }
}
