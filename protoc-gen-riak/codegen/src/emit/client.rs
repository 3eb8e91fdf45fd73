//! Clients: a struct for each service, with a method for each operation.
//!
//! A method accepts the owned or the borrowed form of a request, and returns the owned response. An operation that can
//! return either a single response or a stream has one method for each of these cases. The future of a call borrows
//! nothing from the client, which may be a temporary value.

use proc_macro2::{Ident, TokenStream};
use quote::quote;

use super::Emitter;
use super::docs::{code_span, deprecated, docs_or, line, lines, link_to, plain_text, wrapped_lines};
use super::form::Form;
use super::scope::{Scope, gate, ident};
use crate::ident::{Scope as Names, strip_raw};
use crate::model::{Cost, MessageId, Mode, Operation, Retry, Service};

/// Which of an operation's methods is emitted.
#[derive(Clone, Copy)]
struct MethodKind {
    /// Whether the method returns the enum of all possible responses.
    returns_response_enum: bool,
    /// Whether the method returns a stream.
    returns_stream: bool,
}

impl Emitter<'_> {
    /// Emits the client of a service.
    pub(super) fn client(&self, scope: &Scope<'_>, service: &Service) -> TokenStream {
        let feature = self.options.client_feature.as_deref();
        let gate = gate(feature);
        scope.gated_by_feature(feature, || {
            let [call, clone] = [scope.item("client", "Call"), scope.prelude("Clone")];
            let name = ident(&service.name);
            let parameters = ["C", "R"].map(|letter| self.parameter(service, letter));
            let parameter = &parameters[0];
            let docs = docs_or(&service.docs, &format!("The client of the service `{}`.", service.name));
            let deprecated = deprecated(service.deprecated);
            let methods = service.operations.iter().map(|operation| self.client_methods(scope, &parameters, operation));
            // Without operations, nothing reads the field, and an underscore in its name prevents a warning.
            let is_read = !service.operations.is_empty();
            let (field, value) = if is_read { (quote!(call), None) } else { (quote!(_call), Some(quote!(: call))) };
            quote! {
                #docs
                #gate
                #deprecated
                #[derive(Clone, Copy, Debug)]
                pub struct #name<#parameter> {
                    #field: #parameter,
                }

                #gate
                impl<#parameter: #call + #clone> #name<#parameter> {
                    /// Creates a client that makes its calls through `call`: a connection,
                    /// a pool, a cluster, or a reference to one.
                    pub const fn new(call: #parameter) -> Self {
                        Self { #field #value }
                    }

                    #(#methods)*
                }
            }
        })
    }

    /// Emits an operation's methods. `parameters` are the names of two type parameters: the `Call` implementation, and
    /// the request.
    fn client_methods(&self, scope: &Scope<'_>, parameters: &[Ident; 2], operation: &Operation) -> TokenStream {
        let mut responses = vec![("", self.message_type(scope, operation.response, Form::Owned))];
        if !operation.alternatives.is_empty() {
            let response = ident(&operation.answer_name);
            responses.push(("_any", quote!(#response)));
        }
        let streaming: &[(&str, bool)] = match operation.mode {
            Mode::Unary => &[("", false)],
            Mode::Stream { .. } => &[("", true)],
            Mode::Conditional { .. } => &[("", false), ("_stream", true)],
        };
        let mut methods = TokenStream::new();
        for (response_suffix, response) in &responses {
            for (stream_suffix, returns_stream) in streaming {
                let name = with_suffix(&operation.rust_name, &format!("{response_suffix}{stream_suffix}"));
                let returns_response_enum = !response_suffix.is_empty();
                let kind = MethodKind { returns_response_enum, returns_stream: *returns_stream };
                methods.extend(self.client_method(scope, parameters, operation, &name, response, kind));
            }
        }
        methods
    }

    fn client_method(
        &self,
        scope: &Scope<'_>,
        [call, request_parameter]: &[Ident; 2],
        operation: &Operation,
        name: &str,
        response: &TokenStream,
        kind: MethodKind,
    ) -> TokenStream {
        let request = self.message_type(scope, operation.request, Form::Owned);
        let [result, error] = [scope.prelude("Result"), scope.item("client", "CallError")];
        let future = scope.std("::core::future", "Future");
        let docs = self.method_docs(scope, operation, kind);
        let name = ident(name);
        let deprecated = deprecated(operation.deprecated);
        let empty = self.is_empty(operation.request) || operation.bodyless;
        let (generics, captured, parameter, argument) = if empty {
            (None, quote!(#call), None, quote!(#request::default()))
        } else {
            let trait_name = scope.runtime("Request");
            let generics = quote!(<#request_parameter: #trait_name<Owned = #request>>);
            let captured = quote!(#call, #request_parameter);
            (Some(generics), captured, Some(quote!(request: #request_parameter)), quote!(request))
        };
        let client = scope.runtime("client");
        let (output, function) = if kind.returns_stream {
            let responses = scope.item("client", "Responses");
            (quote!(#responses<#response>), quote!(#client::stream))
        } else {
            (response.clone(), quote!(#client::unary))
        };
        quote! {
            #docs
            #deprecated
            pub fn #name #generics(
                &self,
                #parameter
            ) -> impl #future<Output = #result<#output, #error>> + use<#captured> {
                #function(self.call.clone(), #argument)
            }
        }
    }

    /// Reports whether a message has no fields, so that a method needs no parameter.
    fn is_empty(&self, id: MessageId) -> bool {
        let message = self.schema.message(id);
        message.fields.is_empty() && !self.is_raw(message)
    }

    /// Emits the documentation of a method: the comment in the schema, and the properties of the operation.
    fn method_docs(&self, scope: &Scope<'_>, operation: &Operation, kind: MethodKind) -> TokenStream {
        let linked = |id| {
            let name = &self.schema.message(id).path.name;
            link_to(name, &self.message_type(scope, id, Form::Owned))
        };
        let mut sentences = vec![format!(
            "Sends {} (code {}) and receives {}{} (code {}).",
            linked(operation.request),
            operation.request_code,
            if kind.returns_stream { "a stream of " } else { "" },
            linked(operation.response),
            operation.response_code,
        )];
        if kind.returns_stream {
            sentences.push("Waits until the server sends the first response.".to_owned());
        }
        if kind.returns_response_enum {
            sentences.push(format!("Returns any of the possible responses: [`{}`].", operation.answer_name));
        } else if !operation.alternatives.is_empty() {
            let error = scope.item("client", "CallError");
            let error = link_to("CallError::Alternative", &quote!(#error::Alternative));
            sentences.push(format!("Any other possible response is an error: {error}."));
        }
        if operation.cost == Cost::Long {
            sentences.push("May take minutes.".to_owned());
        }
        sentences.push(describe_retries(operation.retry).to_owned());
        if let Some(since) = &operation.since {
            sentences.push(format!("Since {}.", plain_text(since)));
        }
        if let Some(served_by) = &operation.served_by {
            sentences.push(format!("Served by {}.", code_span(served_by)));
        }
        let comment = docs_or(&operation.docs, &format!("The operation `{}`.", operation.name));
        let (properties, blank) = (wrapped_lines(&sentences.join(" ")), line(""));
        let errors = lines(
            ["", "# Errors", "", "Returns an error if the call fails or the server responds with one."].into_iter(),
        );
        let refusal = (!operation.rules.is_empty())
            .then(|| line("A request is not sent if it sets a field without the fields that this field needs."));
        quote!(#comment #blank #properties #errors #refusal)
    }

    /// Returns the name of a type parameter for a service's items: `letter`, or
    /// another name if `letter` would shadow a type that the service uses.
    pub(super) fn parameter(&self, service: &Service, letter: &str) -> Ident {
        let messages = service.operations.iter().flat_map(|operation| [operation.request, operation.response]);
        let names = messages.map(|id| self.schema.message(id).path.name.as_str());
        ident(&Names::with_taken(names.chain([service.name.as_str()])).take(letter))
    }
}

/// Appends a suffix to the name of a method. The result is never a keyword.
pub(super) fn with_suffix(name: &str, suffix: &str) -> String {
    if suffix.is_empty() { name.to_owned() } else { format!("{}{suffix}", strip_raw(name)) }
}

/// Says when a cluster retries a request of this class. The runtime's test `retry_classes` has the same cases.
fn describe_retries(retry: Retry) -> &'static str {
    match retry {
        Retry::Safe | Retry::ReadOnly => "May be retried automatically.",
        Retry::IfContext => {
            "May be retried automatically if it has a causal context, and otherwise only if it cannot have been \
             applied: it was not sent, or the server refused it."
        }
        Retry::Never | Retry::IfUnsent => {
            "Retried automatically only if it cannot have been applied: it was not sent, or the server refused it."
        }
        Retry::Once => {
            "Retried automatically only if it cannot have been applied: it was not sent, or the server refused it. Not \
             retried if the server responds that too few replicas are available, because it may have been applied."
        }
    }
}
