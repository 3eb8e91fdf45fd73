//! `Request` impls, with the properties of each operation as a constant.

use std::fmt;

use proc_macro2::{Literal, TokenStream};
use quote::{ToTokens, quote};

use super::Emitter;
use super::form::{Form, member};
use super::scope::{Scope, ident};
use crate::model::{
    EndFlag, ErrorFields, Field, FieldRule, FieldTest, IntegerEncoding, Kind, Message, MessageId, Mode, Operation,
    Presence, Retry, Service, Timeout, Type,
};

/// The properties of an operation's responses, as expressions. `None` means the default of the runtime's type
/// `Operation`.
pub(super) struct ResponseExprs {
    /// The code of the regular response.
    pub(super) response: TokenStream,
    pub(super) alternatives: Option<TokenStream>,
    pub(super) error: Option<TokenStream>,
    /// The number of the error frame's field for flags.
    pub(super) error_flags: Option<TokenStream>,
    pub(super) mode: Option<TokenStream>,
}

impl Emitter<'_> {
    /// Emits the `Request` impls of a service's operations.
    pub(super) fn requests(&self, scope: &Scope<'_>, service: &Service) -> TokenStream {
        service.operations.iter().map(|operation| self.request(scope, service, operation)).collect()
    }

    fn request(&self, scope: &Scope<'_>, service: &Service, operation: &Operation) -> TokenStream {
        let request = scope.runtime("Request");
        let owned = self.message_type(scope, operation.request, Form::Owned);
        let response = self.message_type(scope, operation.response, Form::Owned);
        let constant = self.operation_constant(scope, service, operation);
        let operation_type = scope.runtime("Operation");
        let (as_owned, methods) = (as_owned(scope), self.request_methods(scope, operation, Form::Owned));
        let borrowed = self.options.borrowed.then(|| {
            let message = self.schema.message(operation.request);
            let view = scope.sibling_path(&message.path, &message.ref_name);
            let methods = self.request_methods(scope, operation, Form::Borrowed);
            quote! {
                impl #request for #view<'_> {
                    type Owned = #owned;
                    type Response = #response;
                    const OPERATION: &'static #operation_type = <#owned as #request>::OPERATION;
                    #methods
                }
            }
        });
        let regular = (operation.response_code, operation.response);
        let responses = [regular].into_iter().chain(operation.alternatives.iter().copied());
        let checks = responses.filter_map(|response| self.foreign_code_check(scope, response));
        quote! {
            impl #request for #owned {
                type Owned = Self;
                type Response = #response;
                const OPERATION: &'static #operation_type = &#constant;
                #as_owned
                #methods
            }

            #borrowed
            #(#checks)*
        }
    }

    /// Emits a compile-time check that a response from another crate has the expected code. The schema does not contain
    /// the code if that crate sets it in an overlay.
    fn foreign_code_check(&self, scope: &Scope<'_>, (code, id): (u8, MessageId)) -> Option<TokenStream> {
        let message = self.schema.message(id);
        let root = message.path.root.as_ref()?;
        let (ty, coded) = (self.message_type(scope, id, Form::Owned), scope.runtime("Coded"));
        let text = format!(
            "{} has the code {code} in this schema, and another one in {root}: write that one, or respond with a message \
             of your own",
            message.full_name
        );
        let code = Literal::u8_unsuffixed(code);
        Some(quote!(
            const _: () = ::core::assert!(<#ty as #coded>::CODE == #code, #text);
        ))
    }

    /// Emits the methods of `Request` that depend on the request's fields.
    pub(super) fn request_methods(&self, scope: &Scope<'_>, operation: &Operation, form: Form) -> TokenStream {
        let request = self.schema.message(operation.request);
        let mut methods = TokenStream::new();
        if let Mode::Conditional { stream_if, .. } = operation.mode {
            methods.extend(asks_for_stream(scope, &request.fields[stream_if]));
        }
        if let Some(index) = operation.timeout {
            methods.extend(server_timeout(scope, &request.fields[index]));
        }
        if operation.retry == Retry::IfContext {
            methods.extend(has_context(request));
        }
        methods.extend(bucket_type(scope, request, self.has_slices(form)));
        methods
    }

    /// Emits the constant with all properties of an operation.
    fn operation_constant(&self, scope: &Scope<'_>, service: &Service, operation: &Operation) -> TokenStream {
        let name = format!("{}.{}", service.name, operation.name);
        let response = Literal::u8_unsuffixed(operation.response_code);
        let alternatives = operation.alternatives.iter().map(|response| self.alternative(scope, operation, *response));
        let responses = ResponseExprs {
            response: quote!(#response),
            alternatives: (!operation.alternatives.is_empty()).then(|| quote!(&[#(#alternatives),*])),
            error: self.error_frame(scope, service),
            error_flags: self.error_flags(scope, service),
            mode: self.mode(scope, operation),
        };
        self.operation(scope, &name, operation, &responses)
    }

    /// Emits the value of type `Operation`.
    pub(super) fn operation(
        &self,
        scope: &Scope<'_>,
        name: &str,
        operation: &Operation,
        responses: &ResponseExprs,
    ) -> TokenStream {
        let ResponseExprs { response, alternatives, error, error_flags, mode } = responses;
        let operation_type = scope.runtime("Operation");
        let request = Literal::u8_unsuffixed(operation.request_code);
        let some = scope.prelude("Some");
        // Default values are left out.
        let mut properties = TokenStream::new();
        properties.extend(property(scope, "Cost", operation.cost));
        properties.extend(property(scope, "Retry", operation.retry));
        properties.extend(property(scope, "Absent", operation.absent));
        properties.extend(operation.bodyless.then(|| quote!(bodyless: true,)));
        properties.extend(operation.handshake.then(|| quote!(handshake: true,)));
        properties.extend(operation.since.as_ref().map(|since| quote!(since: #some(#since),)));
        properties.extend(operation.served_by.as_ref().map(|part| quote!(served_by: #some(#part),)));
        properties.extend(operation.timeout_field(self.schema).map(|timeout| timeout_properties(scope, timeout)));
        properties.extend(operation.streams_by_default(self.schema).then(|| quote!(streams_by_default: true,)));
        properties.extend(error_flags.as_ref().map(|number| quote!(error_flags: #some(#number),)));
        let rules = operation.rules.iter().map(|rule| field_rule(scope, rule));
        properties.extend((!operation.rules.is_empty()).then(|| quote!(rules: &[#(#rules),*],)));
        let (alternatives, error, mode) = (
            alternatives.as_ref().map(|alternatives| quote!(alternatives: #alternatives,)),
            error.as_ref().map(|error| quote!(error: #some(#error),)),
            mode.as_ref().map(|mode| quote!(mode: #mode,)),
        );
        quote! {
            #operation_type {
                #alternatives
                #error
                #mode
                #properties
                ..#operation_type::new(#name, #request, #response)
            }
        }
    }

    /// Emits the properties of a service's error frame. Returns `None` if errors close the connection.
    pub(super) fn error_frame(&self, scope: &Scope<'_>, service: &Service) -> Option<TokenStream> {
        let error = service.error_fields(self.schema)?;
        let frame = scope.item("operation", "ErrorFrame");
        if error == ErrorFields::RIAK {
            return Some(quote!(#frame::RIAK));
        }
        let (code, text) = (Literal::u8_unsuffixed(error.code), Literal::u32_unsuffixed(error.text));
        let number = option_expr(scope, error.number.map(Literal::u32_unsuffixed));
        Some(quote!(#frame { code: #code, text: #text, number: #number }))
    }

    /// Emits the number of the error frame's field for the flags of errors, if there is one.
    pub(super) fn error_flags(&self, scope: &Scope<'_>, service: &Service) -> Option<TokenStream> {
        if service.has_default_error() {
            return Some(default_error_flags(scope));
        }
        Some(Literal::u32_unsuffixed(service.declared_error_flags(self.schema)?).to_token_stream())
    }

    /// Emits an alternative response.
    fn alternative(&self, scope: &Scope<'_>, operation: &Operation, (code, message): (u8, MessageId)) -> TokenStream {
        let alternative = scope.item("operation", "Alternative");
        let code = Literal::u8_unsuffixed(code);
        let end = operation.alternative_end_flag(self.schema, message).map(|flag| stream_end(scope, flag));
        let end = option_expr(scope, end);
        quote!(#alternative { code: #code, end: #end })
    }

    fn mode(&self, scope: &Scope<'_>, operation: &Operation) -> Option<TokenStream> {
        self.mode_with(scope, operation, |done| stream_end(scope, operation.end_flag(self.schema, done)))
    }

    /// Emits the mode. Returns `None` if there is a single response. `end` maps the index of the end flag to an
    /// expression of type `StreamEnd`.
    pub(super) fn mode_with(
        &self,
        scope: &Scope<'_>,
        operation: &Operation,
        end: impl Fn(Option<usize>) -> TokenStream,
    ) -> Option<TokenStream> {
        let mode = || scope.item("operation", "Mode");
        match operation.mode {
            Mode::Unary => None,
            Mode::Stream { done } => {
                let (mode, end) = (mode(), end(done));
                Some(quote!(#mode::Stream(#end)))
            }
            Mode::Conditional { done, stream_if } => {
                let (mode, end) = (mode(), end(done));
                let number = self.schema.message(operation.request).fields[stream_if].number;
                let number = Literal::u32_unsuffixed(number);
                Some(quote!(#mode::Conditional { end: #end, stream_if: #number }))
            }
        }
    }
}

/// Emits a property. Returns `None` if it has its default value. Types and variants have the same names in the runtime
/// as in the model.
fn property<T: Copy + Default + PartialEq + fmt::Debug>(
    scope: &Scope<'_>,
    ty: &'static str,
    value: T,
) -> Option<TokenStream> {
    (value != T::default()).then(|| {
        let [name, value] = [ty.to_lowercase(), format!("{value:?}")].map(|name| ident(&name));
        let ty = scope.item("operation", ty);
        quote!(#name: #ty::#value,)
    })
}

/// Emits the number of the default error frame's field for the flags of errors.
pub(super) fn default_error_flags(scope: &Scope<'_>) -> TokenStream {
    let flags = scope.item("operation", "ErrorFlags");
    quote!(#flags::DEFAULT_FIELD)
}

/// Emits the number of the request's field for the server's timeout, and its encoding unless that is a plain varint.
fn timeout_properties(scope: &Scope<'_>, Timeout { number, encoding }: Timeout) -> TokenStream {
    let encoding = (encoding != IntegerEncoding::Varint).then(|| {
        // The variants have the same names in the runtime.
        let (ty, variant) = (scope.item("operation", "IntegerEncoding"), ident(&format!("{encoding:?}")));
        quote!(timeout_encoding: #ty::#variant,)
    });
    let (some, number) = (scope.prelude("Some"), Literal::u32_unsuffixed(number));
    quote!(timeout: #some(#number), #encoding)
}

/// Emits an expression of type `FieldRule`.
fn field_rule(scope: &Scope<'_>, FieldRule { if_set, needs, reason }: &FieldRule) -> TokenStream {
    let [rule_type, test_type] = ["FieldRule", "FieldTest"].map(|name| scope.item("operation", name));
    let test = |test: &FieldTest| {
        let (variant, number) = match *test {
            FieldTest::Present(number) => (quote!(Present), number),
            FieldTest::NonZero(number) => (quote!(NonZero), number),
        };
        let number = Literal::u32_unsuffixed(number);
        quote!(#test_type::#variant(#number))
    };
    let (if_set, needs) = (if_set.iter().map(test), needs.iter().map(test));
    quote!(#rule_type { if_set: &[#(#if_set),*], needs: &[#(#needs),*], reason: #reason })
}

/// Emits an expression of type `Option`.
pub(super) fn option_expr(scope: &Scope<'_>, value: Option<impl ToTokens>) -> TokenStream {
    let Some(value) = value else { return scope.prelude("None") };
    let some = scope.prelude("Some");
    quote!(#some(#value))
}

/// Emits the `StreamEnd` for the flag that marks the last response of a stream, or for a stream without a flag.
pub(super) fn stream_end(scope: &Scope<'_>, flag: EndFlag) -> TokenStream {
    let end = scope.item("operation", "StreamEnd");
    let EndFlag::Field { number, when_absent } = flag else { return quote!(#end::NO_FLAG) };
    let number = Literal::u32_unsuffixed(number);
    quote!(#end { field: #number, when_absent: #when_absent })
}

/// Emits `Request::as_owned` of an owned form.
pub(super) fn as_owned(scope: &Scope<'_>) -> TokenStream {
    let (option, some) = (scope.prelude("Option"), scope.prelude("Some"));
    quote! {
        fn as_owned(&self) -> #option<&Self> {
            #some(self)
        }
    }
}

/// Emits `Request::asks_for_stream`. `field` is the bool field that asks for a stream.
fn asks_for_stream(scope: &Scope<'_>, field: &Field) -> TokenStream {
    let (option, some) = (scope.prelude("Option"), scope.prelude("Some"));
    let member = member(field);
    let has_presence = field.presence == Presence::Explicit;
    let value = if has_presence { quote!(self.#member) } else { quote!(#some(self.#member)) };
    quote! {
        fn asks_for_stream(&self) -> #option<bool> {
            #value
        }
    }
}

/// Emits `Request::server_timeout`. `field` has the milliseconds, in any integer type. A negative number counts as
/// zero. In a field without presence, zero means that no timeout is set.
fn server_timeout(scope: &Scope<'_>, field: &Field) -> TokenStream {
    let (option, some) = (scope.prelude("Option"), scope.prelude("Some"));
    let (member, duration) = (member(field), scope.std("::core::time", "Duration"));
    let convert = match field.ty {
        Type::Uint32 | Type::Fixed32 => {
            // Names the trait, because another trait in scope, such as `num_traits::NumCast`, may have a `from` too.
            let from = scope.std("::core::convert", "From");
            quote!(#duration::from_millis(<u64 as #from<_>>::from(millis)))
        }
        Type::Uint64 | Type::Fixed64 => quote!(#duration::from_millis(millis)),
        _ => {
            // `TryFrom` is imported, because it is not in the prelude of edition 2018.
            let try_from = scope.std("::core::convert", "TryFrom");
            quote!(#duration::from_millis(<u64 as #try_from<_>>::try_from(millis).unwrap_or_default()))
        }
    };
    let value = match field.presence {
        Presence::Explicit if matches!(field.ty, Type::Uint64 | Type::Fixed64) => {
            quote!(self.#member.map(#duration::from_millis))
        }
        Presence::Explicit => quote!(self.#member.map(|millis| #convert)),
        Presence::Implicit => quote!({ let millis = self.#member; (millis != 0).then(|| #convert) }),
        _ => quote!({ let millis = self.#member; #some(#convert) }),
    };
    quote! {
        fn server_timeout(&self) -> #option<#duration> {
            #value
        }
    }
}

/// Emits `Request::has_context`. Returns `None` if the request has no field for a causal context.
fn has_context(request: &Message) -> Option<TokenStream> {
    let contexts: Vec<_> = request.fields.iter().filter_map(has_context_expr).collect();
    (!contexts.is_empty()).then(|| {
        quote! {
            fn has_context(&self) -> bool {
                #(#contexts)||*
            }
        }
    })
}

/// Emits `Request::bucket_type`. Returns `None` if the request has no singular field for the bucket type.
fn bucket_type(scope: &Scope<'_>, request: &Message, has_slices: bool) -> Option<TokenStream> {
    let is_bucket_type = |field: &&Field| field.kind == Kind::BucketType && field.ty == Type::Bytes;
    let field = request.fields.iter().find(is_bucket_type)?;
    let (option, some) = (scope.prelude("Option"), scope.prelude("Some"));
    let member = member(field);
    let value = match field.presence {
        Presence::Explicit if has_slices => quote!(self.#member),
        Presence::Required if has_slices => quote!(#some(self.#member)),
        Presence::Implicit if has_slices => quote!((!self.#member.is_empty()).then_some(self.#member)),
        Presence::Explicit => quote!(self.#member.as_deref()),
        Presence::Required => quote!(#some(&self.#member)),
        Presence::Implicit => quote!((!self.#member.is_empty()).then(|| &*self.#member)),
        Presence::Repeated { .. } | Presence::Map { .. } | Presence::Oneof(_) => return None,
    };
    Some(quote! {
        fn bucket_type(&self) -> #option<&[u8]> {
            #value
        }
    })
}

/// Emits the expression that reports whether the request has a causal context in this field. Returns `None` if the
/// field cannot hold a context. An empty context counts as absent, as it does for the server.
fn has_context_expr(field: &Field) -> Option<TokenStream> {
    let member = member(field);
    match field.presence {
        _ if !matches!(field.kind, Kind::VClock | Kind::Context) => None,
        Presence::Explicit => Some(quote!(self.#member.as_ref().is_some_and(|context| !context.is_empty()))),
        Presence::Required | Presence::Implicit => Some(quote!(!self.#member.is_empty())),
        Presence::Repeated { .. } | Presence::Map { .. } | Presence::Oneof(_) => None,
    }
}
