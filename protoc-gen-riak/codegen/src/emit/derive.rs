//! Emits the impls of hand-written messages, oneofs, enums and requests, for derives.
//!
//! The impls of each type are in a `const` block, so that they add no name to the user's module.

use proc_macro2::{Span, TokenStream};
use quote::quote;

use super::declared::{Declared, ImplHeader, Pairing, respan};
use super::form::{Form, member, member_token, message_to_owned, owned_impl, unknown_fields_member, view_impl};
use super::operation::{ResponseExprs, as_owned, default_error_flags, error_flags_constant, stream_end};
use super::read::messages_with_required_fields;
use super::scope::{Scope, ident};
use super::{Emitter, Options, enumeration};
use crate::model::{Enum, Field, Kind, Message, MessageId, Operation, Presence, Schema, Type};

impl Emitter<'_> {
    /// Emits all impls of a hand-written message, except for `Request`.
    fn declared_message(&self, scope: &Scope<'_>, message: &Message, declared: &Declared) -> TokenStream {
        let form = declared.form();
        let mut items = TokenStream::new();
        if message.fields.iter().any(|field| field.kind == Kind::Secret) {
            items.extend(declared.with_secret_span(self.debug_impl(scope, message, form)));
        }
        items.extend(self.declared_getters(scope, message, form));
        items.extend(self.message_impl(scope, message, form));
        items.extend(self.decode_impl(scope, message, form));
        match (&declared.pairing, form) {
            (Pairing::Alone, Form::Borrowed) => {}
            (Pairing::Owned(owned), _) => items.extend(self.declared_view(scope, message, declared, owned)),
            (Pairing::Borrowed(view), _) => {
                items.extend(self.declared_owned(scope, message, &quote!(#view<'a>)));
            }
            (Pairing::Alone, Form::Owned) => {
                items.extend(self.declared_owned(scope, message, &quote!(Self)));
                items.extend(self.self_view(scope, message));
            }
        }
        items.extend(self.coded_impl(scope, message, form));
        items.extend(self.flags_impl(scope, message, form));
        items
    }

    /// Emits the getters of members with defaults.
    fn declared_getters(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        let getters = self.getters(scope, message);
        if getters.is_empty() {
            return getters;
        }
        let ImplHeader { generics, name, bounds } = self.encoding_header(message, form, &quote!(Sized));
        quote!(impl #generics #name #bounds { #getters })
    }

    /// Emits the `Owned` impl of a type that owns its data.
    fn declared_owned(&self, scope: &Scope<'_>, message: &Message, view: &TokenStream) -> TokenStream {
        let decode = scope.runtime("Decode");
        let mut header = self.plain_header(message, Form::Owned);
        if let Some(declared) = self.declared.filter(|declared| declared.is_generic()) {
            let bound = quote!(Self: for<'a> #decode<'a> + Send + Sync + 'static);
            let bounds = declared.predicates.iter().chain([&bound]);
            header.bounds = quote!(where #(#bounds,)*);
        }
        owned_impl(scope, &header, view)
    }

    /// Emits the `View` impl of a type that is its own borrowed form.
    fn self_view(&self, scope: &Scope<'_>, message: &Message) -> TokenStream {
        let bound = scope.runtime("Message");
        let mut header = self.encoding_header(message, Form::Owned, &bound);
        let clone = quote!(::core::clone::Clone);
        // The compiler accepts a false bound if it has a higher-ranked lifetime: a type that is not `Clone` then merely
        // lacks this impl.
        let clone_bound = quote!(for<'view> Self: #clone);
        header.bounds = self.declared.map(|declared| declared.bounds(&bound, &[clone_bound])).unwrap_or_default();
        view_impl(scope, &header, &quote!(Self), &quote!(#clone::clone(self)))
    }

    /// Emits the `View` impl of a borrowed form.
    fn declared_view(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        declared: &Declared,
        owned: &TokenStream,
    ) -> TokenStream {
        let view = scope.runtime("View");
        let mut members: Vec<TokenStream> = message
            .fields
            .iter()
            .map(|field| {
                let member = member(field);
                let value = declared_member_to_owned(scope, field, &member);
                self.with_field_span(message, field, quote!(#member: #value))
            })
            .collect();
        members.extend(message.separate_oneofs.iter().map(|oneof| {
            let member = member_token(&oneof.rust_name);
            quote!(#member: self.#member.as_ref().map(#view::owned))
        }));
        members.extend(unknown_fields_member(message).map(|member| quote!(#member: self.#member.owned())));
        members.extend(self.is_raw(message).then(|| quote!(body: self.body.into())));
        // Skipped members get the values that decoding the owned form gives them.
        let default = (!declared.skipped.is_empty()).then(|| {
            let default = scope.prelude("Default");
            quote!(let mut default = <#owned as #default>::default();)
        });
        members.extend(declared.skipped.iter().map(|skipped| {
            let member = member_token(skipped);
            quote!(#member: ::core::mem::take(&mut default.#member))
        }));
        let header = self.encoding_header(message, Form::Borrowed, &view);
        view_impl(scope, &header, owned, &quote!(#default #owned { #(#members),* }))
    }

    /// Emits the `Request` impl of a hand-written message.
    fn declared_request(
        &self,
        scope: &Scope<'_>,
        operation: &Operation,
        declared: &Declared,
        asked: &Asked,
        error: Option<&TokenStream>,
        alternatives: Option<&TokenStream>,
    ) -> TokenStream {
        let message = self.schema.message(operation.request);
        let [request, coded, operation_type] = ["Request", "Coded", "Operation"].map(|name| scope.runtime(name));
        let owned_trait = scope.runtime("Owned");
        let ImplHeader { generics, name, mut bounds } = self.encoding_header(message, declared.form(), &owned_trait);
        if declared.form() == Form::Owned && declared.is_generic() {
            let mut extra = vec![quote!(Self: #owned_trait)];
            if asked.depends {
                let response = &asked.response;
                extra.push(quote!(#response: #owned_trait + #coded));
            }
            bounds = declared.bounds(&scope.runtime("Message"), &extra);
        }
        let response = &asked.response;
        // Use the span of the response's type in the attribute, so that the compiler reports errors in the type there.
        let response_span = Span::call_site().located_at(asked.place);
        let (owned, operation_value, items) = if let Pairing::Owned(owned) = &declared.pairing {
            let (option, encoding) = (scope.prelude("Option"), scope.item("operation", "IntegerEncoding"));
            let items = quote! {
                const ERROR_FLAGS: #option<u32> = <#owned as #request>::ERROR_FLAGS;
                const TIMEOUT_ENCODING: #encoding = <#owned as #request>::TIMEOUT_ENCODING;
                const STREAMS_BY_DEFAULT: bool = <#owned as #request>::STREAMS_BY_DEFAULT;
            };
            (owned.clone(), quote!(<#owned as #request>::OPERATION), items)
        } else {
            // An error frame of the program's own has no field for flags.
            let error_flags = error.is_none().then(|| error_flags_constant(scope, &default_error_flags(scope)));
            let end = asked.end.clone().unwrap_or_else(|| stream_end(scope, None));
            let error = error.cloned().unwrap_or_else(|| {
                let frame = scope.item("operation", "ErrorFrame");
                quote!(#frame::RIAK)
            });
            let responses = ResponseExprs {
                response: respan(quote!(<#response as #coded>::CODE), response_span),
                alternatives: alternatives.cloned(),
                error: Some(error),
                mode: self.mode_with(scope, operation, |_| end.clone()),
            };
            let value = self.operation(scope, &operation.name, operation, &responses);
            let (constants, as_owned) = (self.request_constants(scope, operation), as_owned(scope));
            (quote!(Self), quote!(&#value), quote!(#error_flags #constants #as_owned))
        };
        let methods = self.request_methods(scope, operation);
        let response = respan(quote!(#response), response_span);
        quote! {
            impl #generics #request for #name #bounds {
                type Owned = #owned;
                type Response = #response;
                const OPERATION: &'static #operation_type = #operation_value;
                #items
                #methods
            }
        }
    }

    /// Emits the impls of a hand-written oneof: an enum with one field per variant.
    fn declared_oneof(&self, scope: &Scope<'_>, message: &Message, declared: &Declared) -> TokenStream {
        let form = declared.form();
        let oneof = &message.oneofs[0];
        let [oneof_trait, read_trait, reader, context] =
            ["Oneof", "ReadOneof", "Reader", "Context"].map(|name| scope.wire(name));
        let (keep, bound) = (scope.wire("KeepUnknown"), scope.runtime("Message"));
        let ImplHeader { generics, name, bounds } = self.encoding_header(message, form, &bound);
        let mut numbers: Vec<u32> = message.fields.iter().map(|field| field.number).collect();
        numbers.sort_unstable();
        let numbers = numbers.into_iter().map(proc_macro2::Literal::u32_unsuffixed);
        let (methods, table) = (self.variants_encode(scope, message, oneof), self.table);
        let encode = quote! {
            impl #generics #oneof_trait for #name #bounds {
                const NUMBERS: &'static [::core::primitive::u32] = &[#(#numbers),*];
                #table

                #methods
            }
        };
        let decode = scope.runtime("Decode");
        let (ImplHeader { generics, name, bounds }, lifetime) = self.decoding_header(message, form, &decode);
        let body = self.variants_merge(scope, message, oneof);
        let [option, result] = ["Option", "Result"].map(|name| scope.prelude(name));
        let error = scope.runtime("DecodeError");
        let has_enums = message.fields.iter().any(|field| matches!(field.ty, Type::Enum(_)));
        let unknown = ident(if has_enums { "unknown" } else { "_unknown" });
        let read = quote! {
            impl #generics #read_trait<#lifetime> for #name #bounds {
                fn merge_field(
                    place: &mut #option<Self>,
                    tag: ::core::primitive::u32,
                    #unknown: &mut impl #keep<#lifetime>,
                    mut input: &mut #reader<#lifetime>,
                    ctx: &mut #context<#lifetime>,
                ) -> #result<::core::primitive::bool, #error> {
                    #body
                }
            }
        };
        let view = match (&declared.pairing, form) {
            (Pairing::Owned(owned), _) => self.declared_oneof_view(scope, message, owned),
            (_, Form::Owned) => self.self_view(scope, message),
            (_, Form::Borrowed) => TokenStream::new(),
        };
        let has_secrets = message.fields.iter().any(|field| field.kind == Kind::Secret);
        let debug = has_secrets.then(|| {
            let header = self.encoding_header(message, form, &quote!(::core::fmt::Debug));
            declared.with_secret_span(self.oneof_debug_impl(scope, message, oneof, form, &header))
        });
        quote!(#debug #encode #read #view)
    }

    fn declared_oneof_view(&self, scope: &Scope<'_>, message: &Message, owned: &TokenStream) -> TokenStream {
        let arms = message.oneofs[0].variants.iter().map(|(index, variant)| {
            let field = &message.fields[*index];
            let (variant, value) = (ident(variant), declared_value_to_owned(scope, field, &quote!(value)));
            self.with_field_span(message, field, quote!(Self::#variant(value) => #owned::#variant(#value),))
        });
        let header = self.encoding_header(message, Form::Borrowed, &scope.runtime("View"));
        view_impl(scope, &header, owned, &quote!(match self { #(#arms)* }))
    }
}

/// Emits the expression that converts a member to its owned form, for any pair of types that the two forms may have.
fn declared_member_to_owned(scope: &Scope<'_>, field: &Field, member: &TokenStream) -> TokenStream {
    let value = declared_value_to_owned(scope, field, &quote!(value));
    let borrows_data = matches!(field.ty, Type::String | Type::Bytes | Type::Message(_) | Type::Group(_));
    match field.presence {
        _ if field.with.is_some() => quote!(self.#member.clone()),
        Presence::Required | Presence::Implicit => match field.ty {
            Type::String | Type::Bytes => quote!((&*self.#member).into()),
            _ if borrows_data => declared_value_to_owned(scope, field, &quote!(&self.#member)),
            _ => quote!(self.#member),
        },
        Presence::Explicit if !borrows_data => quote!(self.#member),
        Presence::Repeated { .. } if !borrows_data => quote!(self.#member.clone()),
        Presence::Explicit => quote!(self.#member.as_ref().map(|value| #value)),
        Presence::Repeated { .. } => quote!(<[_]>::iter(&self.#member).map(|value| #value).collect()),
        Presence::Map { key } => {
            let key = if key == Type::String { quote!((&**key).into()) } else { quote!(*key) };
            quote!(self.#member.iter().map(|(key, value)| (#key, #value)).collect())
        }
        Presence::Oneof(_) => unreachable!("members of a oneof are converted with it"),
    }
}

/// Emits the expression that converts a single value to its owned form. `value` is a reference.
fn declared_value_to_owned(scope: &Scope<'_>, field: &Field, value: &TokenStream) -> TokenStream {
    match field.ty {
        _ if field.with.is_some() => quote!(#value.clone()),
        Type::String | Type::Bytes => quote!((&**#value).into()),
        Type::Message(_) | Type::Group(_) => message_to_owned(scope, field, value),
        _ => quote!(*#value),
    }
}

/// Wraps the items of one hand-written type and their imports in a block.
fn block(scope: &Scope<'_>, items: &TokenStream) -> TokenStream {
    let imports = scope.imports();
    quote! {
        const _: () = {
            // The module may have `#![no_implicit_prelude]`, so the traits are imported for their methods.
            use ::core::{clone::Clone as _, convert::{From as _, Into as _}, iter::Iterator as _};
            #imports
            #items
        };
    }
}

/// Emits the block of a hand-written type, with the items that `items` returns.
fn declared_block(
    schema: &Schema,
    declared: &Declared,
    table: Option<&TokenStream>,
    options: &Options,
    items: impl FnOnce(&Emitter<'_>, &Scope<'_>) -> TokenStream,
) -> TokenStream {
    let emitter = Emitter {
        schema,
        options,
        declared: Some(declared),
        table,
        incomplete: &messages_with_required_fields(schema),
    };
    let scope = declared.scope(&options.runtime);
    let items = items(&emitter, &scope);
    block(&scope, &items)
}

/// Emits the impls of a hand-written message without a table.
#[must_use]
pub fn derive_message(
    schema: &Schema,
    id: MessageId,
    declared: &Declared,
    extra: &TokenStream,
    options: &Options,
) -> TokenStream {
    derive_message_with_table(schema, id, declared, None, extra, options)
}

/// Emits the impls of a hand-written message.
///
/// `id` is the message in `schema`, `declared` is its declaration, `table` is the constant `TABLE`, and `extra` are
/// items to emit in the same block.
#[must_use]
pub fn derive_message_with_table(
    schema: &Schema,
    id: MessageId,
    declared: &Declared,
    table: Option<&TokenStream>,
    extra: &TokenStream,
    options: &Options,
) -> TokenStream {
    declared_block(schema, declared, table, options, |emitter, scope| {
        let impls = emitter.declared_message(scope, schema.message(id), declared);
        quote!(#extra #impls)
    })
}

/// Emits the impls of a hand-written oneof without a table.
#[must_use]
pub fn derive_oneof(
    schema: &Schema,
    id: MessageId,
    declared: &Declared,
    extra: &TokenStream,
    options: &Options,
) -> TokenStream {
    derive_oneof_with_table(schema, id, declared, None, extra, options)
}

/// Emits the impls of a hand-written oneof.
///
/// `id` is a message in `schema` that contains only the oneof. `table` is the constant `FIELDS`, and `extra` are items
/// to emit in the same block.
#[must_use]
pub fn derive_oneof_with_table(
    schema: &Schema,
    id: MessageId,
    declared: &Declared,
    table: Option<&TokenStream>,
    extra: &TokenStream,
    options: &Options,
) -> TokenStream {
    declared_block(schema, declared, table, options, |emitter, scope| {
        let impls = emitter.declared_oneof(scope, schema.message(id), declared);
        quote!(#extra #impls)
    })
}

/// Emits the impl of a hand-written enum. `other` is the variant that holds unknown numbers, which makes the enum open.
#[must_use]
pub fn derive_enumeration(item: &Enum, other: Option<&str>, options: &Options) -> TokenStream {
    let mut scope = Scope::in_block(&options.runtime);
    scope.declare(&item.path.name);
    block(&scope, &enumeration::declared_impl(options, &scope, item, other))
}

/// The parts of a hand-written request that a schema cannot express.
#[derive(Clone, Debug)]
pub struct Asked {
    /// The type of the regular response.
    pub response: TokenStream,
    /// Whether the type of the response depends on a parameter of the request.
    pub depends: bool,
    /// The span of the type of the response.
    pub place: Span,
    /// The expression of type `StreamEnd` that identifies the last response of a stream, if the response has a flag for
    /// it.
    pub end: Option<TokenStream>,
}

/// Emits the `Request` impl of a hand-written message. Errors are expected in Riak's error frame.
#[must_use]
pub fn derive_request(
    schema: &Schema,
    operation: &Operation,
    declared: &Declared,
    asked: &Asked,
    options: &Options,
) -> TokenStream {
    derive_request_with_error(schema, operation, declared, asked, None, options)
}

/// Emits the `Request` impl of a hand-written message. `error` is an expression of type `ErrorFrame`. Without it,
/// errors are expected in Riak's error frame.
#[must_use]
pub fn derive_request_with_error(
    schema: &Schema,
    operation: &Operation,
    declared: &Declared,
    asked: &Asked,
    error: Option<&TokenStream>,
    options: &Options,
) -> TokenStream {
    derive_request_with_alternatives(schema, operation, declared, asked, error, None, options)
}

/// Like [`derive_request_with_error`]. `alternatives` is an expression of type `&[Alternative]`, for the responses that may
/// come instead of the regular response.
#[must_use]
pub fn derive_request_with_alternatives(
    schema: &Schema,
    operation: &Operation,
    declared: &Declared,
    asked: &Asked,
    error: Option<&TokenStream>,
    alternatives: Option<&TokenStream>,
    options: &Options,
) -> TokenStream {
    declared_block(schema, declared, None, options, |emitter, scope| {
        emitter.declared_request(scope, operation, declared, asked, error, alternatives)
    })
}
