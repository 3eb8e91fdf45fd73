//! Gives emitted tokens the spans of a hand-written declaration, so that the compiler reports errors where the user can
//! fix them.
//!
//! For example, the type of `#[riak(tag = 1)] home: Address` may not be a message. The error then arises in the emitted
//! call that writes `home`. With the span of the field, it points at `Address` instead of at `#[derive(RiakMessage)]`.

use proc_macro2::{Group, Span, TokenStream, TokenTree};

use super::Emitter;
use super::declared::Declared;
use crate::model::{Field, Message};

impl Emitter<'_> {
    /// Makes errors in `tokens` point at the type of `field`, which must be a reference into `message.fields`. Changes
    /// nothing for a message that is generated from a schema.
    pub(super) fn with_field_span(&self, message: &Message, field: &Field, tokens: TokenStream) -> TokenStream {
        let Some(declared) = self.declared else { return tokens };
        let index = message.fields.iter().position(|other| std::ptr::eq(other, field));
        located_at(tokens, index.and_then(|index| declared.spans.get(index)).copied())
    }
}

impl Declared {
    /// Makes errors in an emitted `Debug` impl point at the `secret` attribute, which is the reason for that impl. If the
    /// user derives `Debug` as well, the compiler reports the conflict there.
    pub(super) fn with_secret_span(&self, debug_impl: TokenStream) -> TokenStream {
        located_at(debug_impl, self.secret)
    }
}

/// Moves tokens to a location, if there is one. The names in them resolve at the call site of the derive.
fn located_at(tokens: TokenStream, location: Option<Span>) -> TokenStream {
    match location {
        Some(location) => respan(tokens, Span::call_site().located_at(location)),
        None => tokens,
    }
}

/// Sets the span of all tokens, including those inside groups.
pub(super) fn respan(tokens: TokenStream, span: Span) -> TokenStream {
    let respan_token = |mut token: TokenTree| {
        if let TokenTree::Group(group) = &token {
            token = Group::new(group.delimiter(), respan(group.stream(), span)).into();
        }
        token.set_span(span);
        token
    };
    tokens.into_iter().map(respan_token).collect()
}
