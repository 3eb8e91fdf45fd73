//! `Decode` impls. Fields are merged in place, and required fields are checked once, at the end.
//!
//! Each field has a match arm for its tag, and a second arm if it may be packed. A field with a known number but
//! another wire type is an unknown field, as protobuf requires.

use proc_macro2::{Literal, TokenStream};
use quote::{format_ident, quote};

use super::Emitter;
use super::field::{self, by_number, packable};
use super::form::{Form, member_token};
use super::impl_header::ImplHeader;
use super::late_zeros::LateZeros;
use super::number::{self, hex};
use super::oneof::oneof_path;
use super::oneof_read::{OneofReader, OneofTarget};
use super::read::unknown_fields;
use super::scope::{Scope, ident};
use crate::model::{Field, Message, Presence};

/// The number of required fields that one word of the bit set tracks.
pub(super) const WORD_BITS: usize = 64;

impl Emitter<'_> {
    /// Emits the `Decode` impl of one form.
    pub(super) fn decode_impl(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let [decode, error] = ["Decode", "DecodeError"].map(|name| scope.runtime(name));
        let (ImplHeader { generics, name, bounds }, lifetime) = self.decoding_header(message, form, &decode);
        let [reader, context] = ["Reader", "Context"].map(|name| scope.wire(name));
        let result = scope.prelude("Result");
        let body = if self.is_raw(message) {
            raw_body(scope, form, &self.mut_receiver(quote!(input)))
        } else {
            self.merge_body(scope, message, form)
        };
        let checks = self.checks();
        let absent_fields = self.absent_field_methods(scope, message, &lifetime);
        quote! {
            impl #generics #decode<#lifetime> for #name #bounds {
                #[inline]
                fn merge(
                    &mut self,
                    mut input: #reader<#lifetime>,
                    ctx: &mut #context<#lifetime>,
                ) -> #result<(), #error> {
                    #checks
                    #body
                }

                #absent_fields
            }
        }
    }

    fn merge_body(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let fields = by_number(&message.fields);
        let required: Vec<&Field> =
            fields.iter().filter(|field| field.presence == Presence::Required).copied().collect();
        let words = required.chunks(WORD_BITS).enumerate();
        let inits = words.clone().map(|(index, chunk)| {
            let (name, all_bits) = (missing_ident(index), bit_mask(chunk.len()));
            quote!(let mut #name = ctx.missing(#all_bits);)
        });
        let checks = words.map(|(index, chunk)| {
            let name = missing_ident(index);
            let index = Literal::usize_unsuffixed(index);
            let names = chunk.iter().map(|field| &field.name);
            let full_name = &message.full_name;
            quote! {
                if #name != 0 {
                    ctx.lacks(#index, #full_name, &[#(#names),*], #name)?;
                }
            }
        });
        let oneofs = oneof_targets(scope, message, form).enumerate();
        let oneofs: Vec<_> = oneofs.map(|(index, target)| self.oneof_reader(message, index, target)).collect();
        let constants = oneofs.iter().map(|oneof| &oneof.tags_constant);
        let mut arms: TokenStream = fields
            .iter()
            .map(|field| {
                let bit = required.binary_search_by_key(&field.number, |other| other.number).ok();
                self.with_field_span(message, field, self.field_arms(scope, message, field, form, bit, &oneofs))
            })
            .collect();
        let separate_oneofs = message.separate_oneofs.iter().map(|oneof| {
            let (read, member) = (scope.wire("read_oneof"), member_token(&oneof.rust_name));
            let unknown = unknown_fields(scope, message);
            quote!(_ if #read(tag, &mut self.#member, #unknown, &mut input, ctx)? => {})
        });
        let [some, ok] = ["Some", "Ok"].map(|name| scope.prelude(name));
        let read_unknown = scope.wire("read_unknown");
        let unknown = unknown_fields(scope, message);
        let text_extensions = (!message.text_extensions.is_empty()).then(|| {
            let tags = message.text_extensions.iter().map(|number| hex(field::delimited_tag(*number)));
            let read_unknown_text = scope.wire("read_unknown_text");
            quote!(#(#tags)|* => #read_unknown_text(tag, #unknown, &mut input, ctx)?,)
        });
        arms.extend(text_extensions);
        arms.extend(separate_oneofs);
        let read = if arms.is_empty() {
            quote!(#read_unknown(tag, #unknown, &mut input, ctx)?;)
        } else {
            quote!(match tag {
                #arms
                _ => #read_unknown(tag, #unknown, &mut input, ctx)?,
            })
        };
        let LateZeros { before_loop, for_each_tag, after_loop } = self.late_zeros(scope, message);
        let input = self.mut_receiver(quote!(input));
        quote! {
            #(#constants)*
            #(#inits)*
            #before_loop
            while let #some(tag) = #input.tag(ctx)? { #for_each_tag #read }
            #(#checks)*
            #after_loop
            #ok(())
        }
    }

    /// Emits the match arm of one field, or two arms if the field may be packed.
    ///
    /// `bit` is the position of a required field in the bit set.
    fn field_arms(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        field: &Field,
        form: Form,
        bit: Option<usize>,
        oneofs: &[OneofReader<'_>],
    ) -> TokenStream {
        let tag = hex(field::tag(field));
        let read = match field.presence {
            Presence::Oneof(index) => self.oneof_read(scope, message, field, &oneofs[index]),
            Presence::Map { key } => self.map_read(scope, message, field, key),
            Presence::Repeated { .. } => {
                let unpacked_read = self.repeated_read(scope, message, field, false);
                if !packable(field.ty) {
                    return quote!(#tag => #unpacked_read?,);
                }
                let (packed_tag, packed_read) =
                    (hex(field::packed_tag(field)), self.repeated_read(scope, message, field, true));
                return quote!(#tag => #unpacked_read?, #packed_tag => #packed_read?,);
            }
            Presence::Required | Presence::Explicit | Presence::Implicit => {
                return self.single_read(scope, message, field, form, bit);
            }
        };
        quote!(#tag => #read)
    }

    /// Emits the match that reads a field of a separate oneof into `*place`. A field that the oneof does not have is
    /// not consumed.
    pub(super) fn variants_merge(&self, scope: &Scope<'_>, message: &Message) -> TokenStream {
        let target = OneofTarget { path: quote!(Self), place: quote!(*place), unknown: quote!(unknown) };
        let reader = self.oneof_reader(message, 0, target);
        let arms = message.fields.iter().map(|field| {
            let tag = hex(field::tag(field));
            let read = self.oneof_read(scope, message, field, &reader);
            self.with_field_span(message, field, quote!(#tag => #read))
        });
        let (ok, constant) = (scope.prelude("Ok"), &reader.tags_constant);
        quote! {
            #constant
            match tag {
                #(#arms)*
                _ => return #ok(false),
            }
            #ok(true)
        }
    }
}

/// Returns the members of a generated message into which its oneofs are read.
fn oneof_targets(scope: &Scope<'_>, message: &Message, form: Form) -> impl Iterator<Item = OneofTarget> {
    message.oneofs.iter().map(move |oneof| {
        let (path, member) = (oneof_path(scope, message, oneof, form), ident(&oneof.rust_name));
        OneofTarget { path, place: quote!(self.#member), unknown: unknown_fields(scope, message) }
    })
}

/// Emits the `merge` body of a message in another encoding than protobuf, which stores all bytes. `input` is the reader.
fn raw_body(scope: &Scope<'_>, form: Form, input: &TokenStream) -> TokenStream {
    let ok = scope.prelude("Ok");
    match form {
        Form::Owned => quote! { self.body = ctx.blob(#input.rest()); #ok(()) },
        Form::Borrowed => quote! { let _ = ctx; self.body = #input.rest(); #ok(()) },
    }
}

/// Returns the name of a variable with the bits of missing required fields.
pub(super) fn missing_ident(word: usize) -> proc_macro2::Ident {
    if word == 0 { format_ident!("missing") } else { format_ident!("missing_{word}") }
}

/// Returns a word with its lowest `count` bits set.
fn bit_mask(count: usize) -> Literal {
    let bits = u64::MAX >> (WORD_BITS - count);
    if count <= 8 { number::binary(bits) } else { number::hex(bits) }
}
