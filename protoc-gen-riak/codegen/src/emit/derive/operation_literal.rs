//! Emits the value of the constant `Request::OPERATION` for a hand-written request.
//!
//! For `#[riak(code = 232, response = CountResp)] struct CountReq`, the value is:
//!
//! ```text
//! Operation { request: 232, response: <CountResp as Coded>::CODE, error: Some(ErrorFrame::RIAK), … }
//! ```
//!
//! Generated code has the same literal, and [`Emitter::operation`] writes it for both. But the generator knows the codes of
//! responses from the schema, while a derive sees only the request. So this file gives that method expressions such as
//! `<CountResp as Coded>::CODE`, which the compiler evaluates.

use proc_macro2::{Span, TokenStream};
use quote::quote;

use crate::emit::Emitter;
use crate::emit::operation::{ResponseExprs, default_error_flags, stream_end};
use crate::emit::scope::Scope;
use crate::emit::spans::respan;
use crate::model::{EndFlag, Operation};

/// The frames that may answer a request.
#[derive(Clone, Debug)]
pub struct Responses {
    /// The type of the regular response.
    pub regular_type: TokenStream,
    /// Whether that type contains a generic parameter of the request.
    pub is_regular_type_generic: bool,
    /// The position of that type in the attribute. Tokens that name the type get this span, so that the compiler reports
    /// there, and not at `#[derive(…)]`, if the type is no message with a code.
    pub regular_type_span: Span,
    /// An expression of type `StreamEnd`, if a flag of the response marks the end of a stream.
    pub stream_end: Option<TokenStream>,
    /// An expression of type `ErrorFrame`, if the server has an error frame of its own instead of Riak's.
    pub error_frame: Option<TokenStream>,
    /// An expression of type `&[Alternative]`, if other responses may come instead of the regular one.
    pub alternatives: Option<TokenStream>,
}

impl Emitter<'_> {
    /// Emits the struct literal `Operation { … }`. The request's code and the rules for retries come from `operation`. All
    /// that concerns responses comes from `responses`, because the derive's schema does not contain their types.
    pub(super) fn operation_literal(
        &self,
        scope: &Scope<'_>,
        operation: &Operation,
        responses: &Responses,
    ) -> TokenStream {
        let (response_type, coded_trait) = (&responses.regular_type, scope.runtime("Coded"));
        let error_frame = responses.error_frame.clone().unwrap_or_else(|| {
            let error_frame_type = scope.item("operation", "ErrorFrame");
            quote!(#error_frame_type::RIAK)
        });
        let stream_end = responses.stream_end.clone().unwrap_or_else(|| stream_end(scope, EndFlag::NoField));
        let expressions = ResponseExprs {
            response: respan(quote!(<#response_type as #coded_trait>::CODE), responses.regular_type_span),
            alternatives: responses.alternatives.clone(),
            error: Some(error_frame),
            // In Riak's error frame, this project's servers use a further field to say whether a request may have been
            // applied. The user's own error frame has no such field.
            error_flags: responses.error_frame.is_none().then(|| default_error_flags(scope)),
            // The mode says whether the responses are a stream. If so, the closure is asked how the stream ends.
            mode: self.mode_with(scope, operation, |_| stream_end.clone()),
        };
        self.operation(scope, &operation.name, operation, &expressions)
    }
}
