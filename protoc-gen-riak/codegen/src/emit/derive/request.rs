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
//! The generator knows the response's code from the schema. A derive sees only the request, so it emits expressions such
//! as `<CountResp as Coded>::CODE`, which the compiler evaluates.
//!
//! A request can be declared as two structs: `CountReq`, which owns its data, and `CountReqRef<'a>`, which borrows it and
//! has the attribute `#[riak(owned = CountReq)]`. Only the first describes the operation, and the second refers to it.

use proc_macro2::{Span, TokenStream};
use quote::quote;

use super::emit_block;
use crate::emit::declared::{Declared, ImplHeader, Pairing, respan};
use crate::emit::form::Form;
use crate::emit::operation::{ResponseExprs, as_owned, default_error_flags, error_flags_constant, stream_end};
use crate::emit::scope::Scope;
use crate::emit::{Emitter, Options};
use crate::model::{Operation, Schema};

/// The regular response that a hand-written request asks for, as its attribute `#[riak(response = …)]` names it.
// The names of this type and of its fields are public, so they cannot change.
#[derive(Clone, Debug)]
pub struct Asked {
    /// The type of the response.
    pub response: TokenStream,
    /// Whether that type contains a generic parameter of the request, as `Page<T>` does.
    pub depends: bool,
    /// The span of that type in the attribute.
    pub place: Span,
    /// An expression of type `StreamEnd`, if the response has a flag such as `done` that marks the end of a stream.
    pub end: Option<TokenStream>,
}

/// The frames that may answer a request.
struct Responses<'r> {
    /// The type of the regular response.
    regular_type: &'r TokenStream,
    /// Whether that type contains a generic parameter of the request.
    is_regular_type_generic: bool,
    /// The position of that type in the attribute. Tokens that name the type get this span, so that the compiler reports
    /// there, and not at `#[derive(…)]`, if the type is no message with a code.
    regular_type_span: Span,
    /// An expression of type `StreamEnd`, if a flag of the response marks the end of a stream.
    stream_end: Option<&'r TokenStream>,
    /// An expression of type `ErrorFrame`, if the server has an error frame of its own instead of Riak's.
    error_frame: Option<&'r TokenStream>,
    /// An expression of type `&[Alternative]`, if other responses may come instead of the regular one.
    alternatives: Option<&'r TokenStream>,
}

/// Like [`derive_request_with_alternatives`], for a request with one type of response and Riak's error frame.
#[must_use]
pub fn derive_request(
    schema: &Schema,
    operation: &Operation,
    declared: &Declared,
    response: &Asked,
    options: &Options,
) -> TokenStream {
    derive_request_with_error(schema, operation, declared, response, None, options)
}

/// Like [`derive_request_with_alternatives`], for a request with one type of response.
#[must_use]
pub fn derive_request_with_error(
    schema: &Schema,
    operation: &Operation,
    declared: &Declared,
    response: &Asked,
    error_frame: Option<&TokenStream>,
    options: &Options,
) -> TokenStream {
    derive_request_with_alternatives(schema, operation, declared, response, error_frame, None, options)
}

/// Emits the `Request` impl of a hand-written message.
///
/// `error_frame` is an expression of type `ErrorFrame`. Without it, errors are expected in Riak's error frame.
/// `alternatives` is an expression of type `&[Alternative]`, for the responses that may come instead of the regular one.
#[must_use]
pub fn derive_request_with_alternatives(
    schema: &Schema,
    operation: &Operation,
    declared: &Declared,
    response: &Asked,
    error_frame: Option<&TokenStream>,
    alternatives: Option<&TokenStream>,
    options: &Options,
) -> TokenStream {
    let responses = Responses {
        regular_type: &response.response,
        is_regular_type_generic: response.depends,
        regular_type_span: Span::call_site().located_at(response.place),
        stream_end: response.end.as_ref(),
        error_frame,
        alternatives,
    };
    emit_block(schema, declared, None, options, |emitter, scope| {
        emitter.derived_request_impl(scope, operation, declared, &responses)
    })
}

impl Emitter<'_> {
    fn derived_request_impl(
        &self,
        scope: &Scope<'_>,
        operation: &Operation,
        declared: &Declared,
        responses: &Responses<'_>,
    ) -> TokenStream {
        let request_trait = scope.runtime("Request");
        let ImplHeader { generics, name, bounds } = self.request_header(scope, operation, declared, responses);
        let response_type = respan(responses.regular_type.clone(), responses.regular_type_span);
        // `Pairing::Owned` stands for the attribute `owned = …`, which only a struct that borrows its data has.
        let operation_items = if let Pairing::Owned(owning_struct) = &declared.pairing {
            refer_to_operation_of(scope, owning_struct)
        } else {
            self.describe_operation(scope, operation, responses)
        };
        // These read fields of the request, such as its timeout, so both forms need their own.
        let methods = self.request_methods(scope, operation);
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
        responses: &Responses<'_>,
    ) -> ImplHeader {
        let [owned_trait, coded_trait] = ["Owned", "Coded"].map(|name| scope.runtime(name));
        let mut header = self.encoding_header(self.schema.message(operation.request), declared.form(), &owned_trait);
        if declared.form() == Form::Owned && declared.is_generic() {
            // `Request` requires these traits of its associated types. Whether generic types have them depends on their
            // arguments.
            let mut bounds = vec![quote!(Self: #owned_trait)];
            if responses.is_regular_type_generic {
                let response_type = responses.regular_type;
                bounds.push(quote!(#response_type: #owned_trait + #coded_trait));
            }
            header.bounds = declared.bounds(&scope.runtime("Message"), &bounds);
        }
        header
    }

    /// Emits the items that describe the operation, for a request that owns its data.
    fn describe_operation(&self, scope: &Scope<'_>, operation: &Operation, responses: &Responses<'_>) -> TokenStream {
        let operation_type = scope.runtime("Operation");
        let operation_value = self.operation_literal(scope, operation, responses);
        // In Riak's error frame, this project's servers use a further field to say whether a request may have been applied.
        // The user's own error frame has no such field.
        let has_riaks_error_frame = responses.error_frame.is_none();
        let error_flags = has_riaks_error_frame.then(|| error_flags_constant(scope, &default_error_flags(scope)));
        let (constants, as_owned) = (self.request_constants(scope, operation), as_owned(scope));
        quote! {
            type Owned = Self;
            const OPERATION: &'static #operation_type = &#operation_value;
            #error_flags
            #constants
            #as_owned
        }
    }

    /// Emits the struct literal `Operation { … }`. The request's code and the rules for retries come from `operation`. All
    /// that concerns responses comes from `responses`, because the derive's schema does not contain their types.
    fn operation_literal(&self, scope: &Scope<'_>, operation: &Operation, responses: &Responses<'_>) -> TokenStream {
        let (response_type, coded_trait) = (responses.regular_type, scope.runtime("Coded"));
        let error_frame = responses.error_frame.cloned().unwrap_or_else(|| {
            let error_frame_type = scope.item("operation", "ErrorFrame");
            quote!(#error_frame_type::RIAK)
        });
        let stream_end = responses.stream_end.cloned().unwrap_or_else(|| stream_end(scope, None));
        let expressions = ResponseExprs {
            response: respan(quote!(<#response_type as #coded_trait>::CODE), responses.regular_type_span),
            alternatives: responses.alternatives.cloned(),
            error: Some(error_frame),
            // The mode says whether the responses are a stream. If so, the closure is asked how the stream ends.
            mode: self.mode_with(scope, operation, |_| stream_end.clone()),
        };
        self.operation(scope, &operation.name, operation, &expressions)
    }
}

/// Emits the items that describe the operation, for a request that borrows its data. They refer to those of
/// `owning_struct`, so that the two structs cannot disagree.
fn refer_to_operation_of(scope: &Scope<'_>, owning_struct: &TokenStream) -> TokenStream {
    let [request_trait, operation_type] = ["Request", "Operation"].map(|name| scope.runtime(name));
    let (option, integer_encoding) = (scope.prelude("Option"), scope.item("operation", "IntegerEncoding"));
    let owned = quote!(<#owning_struct as #request_trait>);
    quote! {
        type Owned = #owning_struct;
        const OPERATION: &'static #operation_type = #owned::OPERATION;
        const ERROR_FLAGS: #option<u32> = #owned::ERROR_FLAGS;
        const TIMEOUT_ENCODING: #integer_encoding = #owned::TIMEOUT_ENCODING;
        const STREAMS_BY_DEFAULT: bool = #owned::STREAMS_BY_DEFAULT;
    }
}
