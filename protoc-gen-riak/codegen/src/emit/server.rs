//! Servers: a trait for each service, and a struct that dispatches requests to the trait's methods by message code.
//!
//! A method that is not implemented returns the error for an unknown message code, and keeps the connection open. If a
//! request can ask for a single response or a stream, the streaming method by default sends the response of the
//! non-streaming method as a stream.

use proc_macro2::{Ident, Literal, TokenStream};
use quote::quote;

use super::Emitter;
use super::client::with_suffix;
use super::docs::{deprecated, docs_or, line, wrapped_lines};
use super::form::Form;
use super::operation;
use super::scope::{Scope, gate, ident};
use crate::model::{Mode, Operation, Retry, Service};

/// The documentation of a streaming method, after the comment in the schema.
const STREAM_DOCS: &str = "The client's call returns once the first response arrives, so send one without delay.";

impl Emitter<'_> {
    /// Emits the trait of a service and its dispatcher.
    pub(super) fn server(&self, scope: &Scope<'_>, service: &Service) -> TokenStream {
        let feature = self.options.server_feature.as_deref();
        let gate = gate(feature);
        scope.gated_by_feature(feature, || {
            let [send, sync] = ["Send", "Sync"].map(|name| scope.prelude(name));
            let name = ident(&service.server_name);
            let docs = docs_or(&service.docs, &format!("The service `{}`.", service.name));
            let blank = line("");
            let default_docs = line("By default, each method responds with the error \"Unknown message code\".");
            let is_conditional = |operation: &Operation| matches!(operation.mode, Mode::Conditional { .. });
            let stream_default_docs =
                service.operations.iter().any(is_conditional).then(|| {
                    line("By default, a method `…_stream` sends the response of the method without `_stream`.")
                });
            let deprecated = deprecated(service.deprecated);
            let methods = service.operations.iter().map(|operation| self.server_methods(scope, &name, operation));
            let dispatcher = self.dispatcher(scope, service);
            let replies = self.reply_impls(scope, service);
            quote! {
                #docs
                #blank
                #default_docs
                #stream_default_docs
                #gate
                #deprecated
                pub trait #name: #send + #sync + 'static { #(#methods)* }

                #dispatcher
                #replies
            }
        })
    }

    fn server_methods(&self, scope: &Scope<'_>, server: &Ident, operation: &Operation) -> TokenStream {
        let request = self.message_type(scope, operation.request, Form::Owned);
        let code = Literal::u8_unsuffixed(operation.request_code);
        let docs = docs_or(&operation.docs, &format!("The operation `{}`.", operation.name));
        let [result, send] = ["Result", "Send"].map(|name| scope.prelude(name));
        let [failure, unserved] = ["Failure", "unserved"].map(|name| scope.item("server", name));
        let future = scope.std("::core::future", "Future");
        let future = quote!(impl #future);
        let unary_method = |name: &str| {
            let name = ident(name);
            let response = self.response_type(scope, operation);
            quote! {
                #docs
                fn #name(&self, request: #request) -> #future<Output = #result<#response, #failure>> + #send {
                    let _ = &request;
                    #unserved(#code)
                }
            }
        };
        let stream_method = |name: &str, default: &TokenStream| {
            let name = ident(name);
            let (blank, stream_docs) = (line(""), wrapped_lines(STREAM_DOCS));
            let replies = scope.item("server", "Replies");
            let response = self.message_type(scope, operation.response, Form::Owned);
            quote! {
                #docs
                #blank
                #stream_docs
                fn #name(
                    &self,
                    request: #request,
                    replies: &mut #replies<'_, #response>,
                ) -> #future<Output = #result<(), #failure>> + #send {
                    #default
                }
            }
        };
        let name = &operation.rust_name;
        match operation.mode {
            Mode::Unary => unary_method(name),
            Mode::Stream { .. } => stream_method(
                name,
                &quote! {
                    let _ = (&request, replies);
                    #unserved(#code)
                },
            ),
            Mode::Conditional { .. } => {
                let default = self.single_response_stream(scope, server, operation);
                let (unary, stream) = (unary_method(name), stream_method(&with_suffix(name, "_stream"), &default));
                quote!(#unary #stream)
            }
        }
    }

    /// Emits a future that sends the single response to a request as a stream.
    fn single_response_stream(&self, scope: &Scope<'_>, server: &Ident, operation: &Operation) -> TokenStream {
        let name = ident(&operation.rust_name);
        let response = quote!(#server::#name(self, request).await?);
        let Some((_, _, regular)) =
            self.response_variants(operation).into_iter().next().filter(|_| !operation.alternatives.is_empty())
        else {
            return quote!(async move { replies.send(&#response).await });
        };
        let (responses, code) = (ident(&operation.answer_name), Literal::u8_unsuffixed(operation.request_code));
        let failure = if operation.retry == Retry::ReadOnly {
            let unserved = scope.item("server", "unserved");
            quote!(#unserved(#code).await)
        } else {
            // The handler has run, and clients conclude from "Unknown message code" that nothing was applied.
            let (err, reply) = (scope.prelude("Err"), scope.item("server", "ErrorReply"));
            quote!(#err(#reply::new("the server cannot send its alternative response in a stream").into()))
        };
        quote! {
            async move {
                match #response {
                    #responses::#regular(response) => replies.send(&response).await,
                    _ => #failure,
                }
            }
        }
    }

    /// Returns the type that a method returns: a message, or the enum of all possible responses.
    fn response_type(&self, scope: &Scope<'_>, operation: &Operation) -> TokenStream {
        if operation.alternatives.is_empty() {
            return self.message_type(scope, operation.response, Form::Owned);
        }
        let name = ident(&operation.answer_name);
        quote!(#name)
    }

    fn dispatcher(&self, scope: &Scope<'_>, service: &Service) -> TokenStream {
        let gate = gate(self.options.server_feature.as_deref());
        let (server, name) = (ident(&service.server_name), ident(&service.dispatcher_name));
        let handler = self.parameter(service, "S");
        let item = |name| scope.item("server", name);
        let [service_trait, outbox, failure, unserved] = ["Service", "Outbox", "Failure", "unserved"].map(item);
        let [frame, error_frame] = [scope.runtime("Frame"), scope.item("operation", "ErrorFrame")];
        let [result, option] = ["Result", "Option"].map(|name| scope.prelude(name));
        let codes = service.operations.iter().map(|operation| Literal::u8_unsuffixed(operation.request_code));
        let error = operation::option_expr(scope, self.error_frame(scope, service));
        let error_flags = self.error_flags(scope, service).map(|field| {
            let some = scope.prelude("Some");
            quote! {
                fn error_flags(&self, _: #option<u8>) -> #option<u32> {
                    #some(#field)
                }
            }
        });
        let arms = service.operations.iter().map(|operation| self.dispatch_arm(scope, &server, operation));
        let dispatch = if service.operations.is_empty() {
            quote!(let _ = outbox; #unserved(request.code).await)
        } else {
            quote!(match request.code { #(#arms)* code => #unserved(code).await, })
        };
        let docs =
            line(&format!("Serves a [`{}`]: passes each request to its method by message code.", service.server_name));
        quote! {
            #docs
            #gate
            #[derive(Clone, Copy, Debug)]
            pub struct #name<#handler>(pub #handler);

            #gate
            impl<#handler: #server> #service_trait for #name<#handler> {
                fn serves(&self, code: u8) -> bool {
                    [#(#codes),*].contains(&code)
                }

                fn error_frame(&self, _: #option<u8>) -> #option<#error_frame> {
                    #error
                }

                #error_flags

                async fn call(&self, request: #frame, outbox: &mut #outbox) -> #result<(), #failure> {
                    #dispatch
                }
            }
        }
    }

    fn dispatch_arm(&self, scope: &Scope<'_>, server: &Ident, operation: &Operation) -> TokenStream {
        let code = Literal::u8_unsuffixed(operation.request_code);
        let request = self.message_type(scope, operation.request, Form::Owned);
        let name = ident(&operation.rust_name);
        // Called through the trait, because an operation may have the name of another trait's method, such as `into`.
        let unary = quote! {
            let response = #server::#name(&self.0, request).await?;
            outbox.answer(&response)
        };
        let stream = |name: &str| {
            let name = ident(name);
            quote! {
                let mut replies = outbox.replies::<#request>();
                #server::#name(&self.0, request, &mut replies).await?;
                replies.finish().await
            }
        };
        let body = match operation.mode {
            Mode::Unary => unary,
            Mode::Stream { .. } => stream(&operation.rust_name),
            Mode::Conditional { .. } => {
                let stream = stream(&with_suffix(&operation.rust_name, "_stream"));
                let some = scope.prelude("Some");
                let request_trait = scope.runtime("Request");
                let is_stream = if operation.streams_by_default(self.schema) {
                    quote!(!= #some(false))
                } else {
                    quote!(== #some(true))
                };
                quote! {
                    if #request_trait::asks_for_stream(&request) #is_stream { #stream } else { #unary }
                }
            }
        };
        quote! {
            #code => {
                let request = outbox.decode::<#request>(&request)?;
                #body
            }
        }
    }

    /// Emits the `Reply` impls of the enums of alternative responses.
    fn reply_impls(&self, scope: &Scope<'_>, service: &Service) -> TokenStream {
        let gate = gate(self.options.server_feature.as_deref());
        service
            .operations
            .iter()
            .filter(|operation| !operation.alternatives.is_empty())
            .map(|operation| {
                let name = ident(&operation.answer_name);
                let [reply, result] = [scope.item("server", "Reply"), scope.prelude("Result")];
                let [buffer, error] = ["WriteBuffer", "FrameError"].map(|name| scope.runtime(name));
                let arms = self
                    .response_variants(operation)
                    .into_iter()
                    .map(|(code, _, variant)| quote!(Self::#variant(response) => out.push(#code, response),));
                quote! {
                    #gate
                    impl #reply for #name {
                        fn push(&self, out: &mut #buffer) -> #result<(), #error> {
                            match self { #(#arms)* }
                        }
                    }
                }
            })
            .collect()
    }
}
