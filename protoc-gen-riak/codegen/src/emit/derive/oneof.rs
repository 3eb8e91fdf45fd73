//! Emits the impls of a hand-written oneof, an enum such as:
//!
//! ```text
//! #[riak(oneof)]
//! enum Payment { #[riak(tag = 4)] Cents(u32), #[riak(tag = 5)] Voucher(String) }
//! ```
//!
//! The derive of a struct that contains this enum cannot see the variants. So the enum encodes and decodes its fields itself,
//! through the traits `Oneof` and `ReadOneof`. In all functions here, `message` is a message with nothing but this oneof.

use proc_macro2::{Literal, TokenStream};
use quote::quote;

use crate::emit::Emitter;
use crate::emit::declared::{Declared, Pairing};
use crate::emit::form::Form;
use crate::emit::impl_header::ImplHeader;
use crate::emit::scope::{Scope, ident};
use crate::model::{Field, Message, Type};

impl Emitter<'_> {
    /// Emits all impls of a hand-written oneof.
    pub(super) fn derived_oneof_impls(&self, scope: &Scope<'_>, message: &Message, declared: &Declared) -> TokenStream {
        let form = declared.form();
        let encode = self.oneof_encode_impl(scope, message, form);
        let decode = self.oneof_decode_impl(scope, message, form);
        // `View` converts a type that borrows its data to the type that owns it.
        let view = match (&declared.pairing, form) {
            (Pairing::Owned(owned_type), _) => self.derived_oneof_view_impl(scope, message, owned_type),
            (_, Form::Owned) => self.view_impl_by_clone(scope, message, declared),
            (_, Form::Borrowed) => TokenStream::new(),
        };
        // The user derives `Debug`, unless it would print a secret.
        let has_secrets = message.fields.iter().any(Field::is_secret);
        let debug = has_secrets.then(|| {
            let header = self.encoding_header(message, form, &quote!(::core::fmt::Debug));
            declared.with_secret_span(self.oneof_debug_impl(scope, message, &message.oneofs[0], form, &header))
        });
        quote!(#debug #encode #decode #view)
    }

    /// Emits the impl of `Oneof`, which lists the field numbers and encodes the variant.
    fn oneof_encode_impl(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let oneof_trait = scope.wire("Oneof");
        let ImplHeader { generics, name, bounds } = self.encoding_header(message, form, &scope.runtime("Message"));
        let mut numbers: Vec<u32> = message.fields.iter().map(|field| field.number).collect();
        numbers.sort_unstable();
        let numbers = numbers.into_iter().map(Literal::u32_unsuffixed);
        let encode = self.writer_method(scope, "encode", &[self.write_own_variant(scope, message, &message.oneofs[0])]);
        let json_table = self.json_table;
        quote! {
            impl #generics #oneof_trait for #name #bounds {
                const NUMBERS: &'static [::core::primitive::u32] = &[#(#numbers),*];
                #json_table

                #encode
            }
        }
    }

    /// Emits the impl of `ReadOneof`, whose method reads a field and returns `true` if the tag is that of a variant.
    fn oneof_decode_impl(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let [read_oneof, keep_unknown, reader, context] =
            ["ReadOneof", "KeepUnknown", "Reader", "Context"].map(|name| scope.wire(name));
        let [option, result] = ["Option", "Result"].map(|name| scope.prelude(name));
        let [decode, error] = ["Decode", "DecodeError"].map(|name| scope.runtime(name));
        let (ImplHeader { generics, name, bounds }, lifetime) = self.decoding_header(message, form, &decode);
        let (checks, body) = (self.checks(), self.variants_merge(scope, message));
        // Only an enum field uses the parameter: a number that its enum lacks is kept among the unknown fields.
        let has_enums = message.fields.iter().any(|field| matches!(field.ty, Type::Enum(_)));
        let unknown = ident(if has_enums { "unknown" } else { "_unknown" });
        quote! {
            impl #generics #read_oneof<#lifetime> for #name #bounds {
                fn merge_field(
                    place: &mut #option<Self>,
                    tag: ::core::primitive::u32,
                    #unknown: &mut impl #keep_unknown<#lifetime>,
                    mut input: &mut #reader<#lifetime>,
                    ctx: &mut #context<#lifetime>,
                ) -> #result<::core::primitive::bool, #error> {
                    #checks
                    #body
                }
            }
        }
    }
}
