//! Emits what the runtime needs to print a request as an `rpc` in a `.proto` file.
//!
//! For `#[riak(code = 232, response = PriceResp, retry = "safe")] struct PriceReq`, that is:
//!
//! ```text
//! RequestDescription {
//!     answer: || …,       // a lookup: returns the description of `PriceResp`
//!     streams: false, done: None, stream_if: "", timeout: "",
//!     facts: "retry: SAFE",
//! }
//! ```
//!
//! The attributes `error` and `alternative` have no fields there. They become methods of the trait `Described`.
//!
//! The attributes have been checked before this code runs. So their parsers get `""` in place of the example that an error
//! message would show, and errors are ignored.

use proc_macro2::{Literal, TokenStream};
use quote::{ToTokens, quote};
use riak_codegen::model::{Message, Mode, Operation};
use syn::ext::IdentExt;

use super::{DescriptionEmitter, option_tokens, proto_spelling};
use crate::operation::DerivedRequest;

impl DescriptionEmitter<'_> {
    /// Emits the `RequestDescription` of `message`.
    pub(super) fn request(&self, message: &Message, request: &DerivedRequest) -> TokenStream {
        let (schema_path, operation) = (&self.schema_path, &request.operation);
        let response = self.lookup(&request.response.to_token_stream());
        // An empty name means that there is no such field.
        let field_name = |index: usize| message.fields[index].name.as_str();
        let timeout = operation.timeout.map_or("", field_name);
        let (streams, stream_if) = match operation.mode {
            Mode::Unary => (false, ""),
            Mode::Stream { .. } => (true, ""),
            Mode::Conditional { stream_if, .. } => (true, field_name(stream_if)),
        };
        let (done, other_options) = (option_tokens(self.done_field()), options_text(operation));
        quote! {
            #schema_path::RequestDescription {
                answer: #response,
                streams: #streams,
                done: #done,
                stream_if: #stream_if,
                timeout: #timeout,
                facts: #other_options,
            }
        }
    }

    /// Emits the value of `#[riak(done = …)]`: the number or name of the response's field that ends a stream.
    fn done_field(&self) -> Option<TokenStream> {
        let (schema_path, entry) = (&self.schema_path, self.context.attributes.get("done")?);
        if let Ok(number) = entry.number("").map(Literal::u32_unsuffixed) {
            return Some(quote!(#schema_path::Done::Number(#number)));
        }
        let name = if entry.is_empty_string() { String::new() } else { entry.word("").ok()?.unraw().to_string() };
        Some(quote!(#schema_path::Done::Name(#name)))
    }

    /// Emits the methods that report a request's `#[riak(error = …)]` and `#[riak(alternative = …)]`, if it has these.
    pub(super) fn request_methods(&self, request_name: &str, request: &DerivedRequest) -> TokenStream {
        let error_frame = self.context.attributes.get("error").and_then(|entry| entry.path("").ok());
        let errors = error_frame.map(|frame| self.error_frames_method(&quote!(add(#request_name, #frame);)));
        let lookups = request.alternatives.iter().map(|ty| self.lookup(&ty.to_token_stream()));
        let add_alternatives = quote!(#(add(#request_name, #lookups);)*);
        let alternatives = (!add_alternatives.is_empty()).then(|| self.alternative_responses_method(&add_alternatives));
        quote!(#errors #alternatives)
    }

    /// Emits `error_frames`. Its `body` calls `add` for each request with its own format of errors.
    pub(super) fn error_frames_method(&self, body: &TokenStream) -> TokenStream {
        let runtime = self.context.runtime();
        quote! {
            fn error_frames(
                add: &mut dyn ::core::ops::FnMut(&'static ::core::primitive::str, #runtime::operation::ErrorFrame),
            ) { #body }
        }
    }

    /// Emits `alternative_responses`. Its `body` calls `add` for each response that may come instead of the regular one.
    pub(super) fn alternative_responses_method(&self, body: &TokenStream) -> TokenStream {
        let schema_path = &self.schema_path;
        quote! {
            fn alternative_responses(
                add: &mut dyn ::core::ops::FnMut(&'static ::core::primitive::str, #schema_path::Refer)
            ) { #body }
        }
    }
}

/// Returns the options of a request that have no field of their own in `RequestDescription`, in the syntax of `.proto`
/// files: `retry: SAFE served_by: "kv"`.
fn options_text(operation: &Operation) -> String {
    let quoted = |text: &str| format!("\"{}\"", text.as_bytes().escape_ascii());
    let options = [
        proto_spelling(operation.absent).map(|absent| format!("absent: {absent}")),
        proto_spelling(operation.cost).map(|cost| format!("cost: {cost}")),
        proto_spelling(operation.retry).map(|retry| format!("retry: {retry}")),
        operation.since.as_deref().map(|since| format!("since: {}", quoted(since))),
        operation.served_by.as_deref().map(|part| format!("served_by: {}", quoted(part))),
        operation.handshake.then(|| "handshake: true".to_owned()),
        operation.raw.then(|| "raw: true".to_owned()),
        operation.bodyless.then(|| "bodyless: true".to_owned()),
    ];
    options.into_iter().flatten().collect::<Vec<_>>().join(" ")
}
