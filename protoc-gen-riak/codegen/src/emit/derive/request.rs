//! The functions that `#[derive(RiakMessage)]` calls for a message with the attribute `response`, which makes it a request.
//!
//! They differ only in their parameters, which were added one by one to a public interface. All of them collect their
//! arguments in [`Responses`], and emit the impl that `request_impl.rs` shows.

use proc_macro2::{Span, TokenStream};

use super::emit_block;
use super::operation_literal::Responses;
use crate::emit::Options;
use crate::emit::declared::Declared;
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
