//! Refuses requests that ignore the field `done` of their response, as the generator does.
//!
//! In Riak's streams, the bool field `done` is true in the last response. In other protocols, a field with this name may
//! mean anything, for example the state of a task. So the error is only for requests that may be sent to Riak: they have
//! `served_by`, the code of one of Riak's streams, or a code that Riak leaves to extensions.

use std::ops::RangeInclusive;

use proc_macro2::{Span, TokenStream};
use quote::quote_spanned;
use riak_codegen::model::{Message, Mode, Operation};

use crate::context::Context;
use crate::names::depends_on_parameter;
use crate::operation::flags_of;

/// The codes of Riak's requests that get a stream. If that depends on a field of the request, its number follows.
const RIAK_STREAMS: [(u8, Option<u32>); 7] =
    [(15, Some(2)), (17, None), (23, None), (25, Some(8)), (40, None), (90, Some(2)), (98, None)];

/// The codes that Riak leaves to extensions.
const EXTENSION_CODES: RangeInclusive<u8> = 232..=252;

/// Emits an assertion that fails if the response has a bool `done`, which only the compiler knows.
pub(crate) fn check(
    context: &Context<'_>,
    request: &Message,
    operation: &Operation,
    response: &syn::Type,
) -> Option<TokenStream> {
    let Context { input, attributes, .. } = context;
    // A borrowed form has the operation of its owned form.
    let is_decided = attributes.get("done").is_some() || attributes.get("owned").is_some();
    let can_look_up = !depends_on_parameter(response, &input.generics);
    if is_decided || !can_look_up || !may_get_riak_stream(request, operation) {
        return None;
    }
    let text = if operation.mode == Mode::Unary {
        "this request gets a single response, whose field `done` ends a stream in Riak's protocol: if the server sends \
         several responses, other calls get the wrong ones. For a stream, write `stream, done = \"done\"`, or \
         `stream_if` in place of `stream`; for a single response, write `done = \"\"`"
    } else {
        "the field `done` of the response does not end this stream, as it would in Riak's protocol, so that the client \
         waits for another frame: write `done = \"done\"`, or `done = \"\"` if the server sends this frame"
    };
    let span = ["stream", "stream_if", "response"].into_iter().find_map(|name| attributes.span(name))?;
    let (runtime, flags) = (context.runtime(), flags_of(context, response));
    Some(quote_spanned! {Span::call_site().located_at(span)=>
        const _: () = ::core::assert!(#runtime::operation::StreamEnd::named(#flags, "done").is_none(), #text);
    })
}

/// Reports whether Riak may respond to a request with a stream.
fn may_get_riak_stream(request: &Message, operation: &Operation) -> bool {
    match RIAK_STREAMS.iter().find(|(code, _)| *code == operation.request_code) {
        Some((_, Some(stream_if))) if operation.mode == Mode::Unary => {
            request.fields.iter().any(|field| field.number == *stream_if && field.is_flag())
        }
        Some(_) => true,
        None => operation.served_by.is_some() || EXTENSION_CODES.contains(&operation.request_code),
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn the_streams_are_those_of_the_schema() {
        let proto = Path::new(env!("CARGO_MANIFEST_DIR")).join("../proto");
        let schema = riak_declare::schema(proto.clone(), vec![proto.join("riak_services.proto")]).unwrap();
        let operations = schema.services().flat_map(|service| &service.operations);
        let mut streams: Vec<(u8, Option<u32>)> = operations
            .filter_map(|operation| match operation.mode {
                Mode::Unary => None,
                Mode::Stream { .. } => Some((operation.request_code, None)),
                Mode::Conditional { stream_if, .. } => {
                    Some((operation.request_code, Some(schema.message(operation.request).fields[stream_if].number)))
                }
            })
            .collect();
        streams.sort_unstable();
        assert_eq!(streams, RIAK_STREAMS);
    }
}
