//! `Flags` impls: the bool fields of a message. One of them may mark the last response of a stream.
//!
//! A message gets the impl, in its owned form, if it has a code, may be a response and has a singular bool field. The
//! same conditions apply to generated and hand-written messages.

use proc_macro2::TokenStream;
use quote::quote;

use super::Emitter;
use super::form::Form;
use super::impl_header::ImplHeader;
use super::operation::stream_end;
use super::scope::Scope;
use crate::model::{Direction, EndFlag, Message};

impl Emitter<'_> {
    /// Emits the `Flags` impl of the owned form. Borrowed forms do not need the impl, because responses are decoded as
    /// owned messages.
    pub(super) fn flags_impl(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let flags: Vec<_> = message.fields.iter().filter(|field| field.is_flag()).collect();
        if flags.is_empty() || form == Form::Borrowed || !self.may_be_response(message) {
            return TokenStream::new();
        }
        let [flags_trait, end] = ["Flags", "StreamEnd"].map(|name| scope.item("operation", name));
        let flags = flags.into_iter().map(|field| {
            let (name, end) = (&field.name, stream_end(scope, EndFlag::of(Some(field))));
            quote!((#name, #end))
        });
        let ImplHeader { generics, name, bounds } = self.plain_header(message, form);
        quote! {
            impl #generics #flags_trait for #name #bounds {
                const FLAGS: &'static [(&'static str, #end)] = &[#(#flags),*];
            }
        }
    }

    /// Reports whether a server may send the message as a frame. Always true for a hand-written message, because a
    /// derive does not see the requests.
    fn may_be_response(&self, message: &Message) -> bool {
        message.code.is_some_and(|code| {
            let frame = self.schema.frames.iter().find(|frame| frame.code == code);
            frame.is_none_or(|frame| matches!(frame.direction, Direction::Response | Direction::Both))
        })
    }
}
