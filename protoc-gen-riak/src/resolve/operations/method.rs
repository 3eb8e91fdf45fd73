//! Creates an operation from a method and its `riak.operation` option.
//!
//! Invariant: the fields in an operation exist and have the right type, and its codes are the codes of its messages.

use riak_codegen::model::{Field, Kind, MessageId, Mode, Operation, Presence, Retry, Type};

use super::frames::{Claim, Role};
use super::services::{DeclSite, Resolved, ServiceResolver};
use crate::descriptor::method_options::IdempotencyLevel;
use crate::descriptor::option_numbers::operation;
use crate::descriptor::{MethodDescriptorProto, riak_options};
use crate::resolve::declarations::TypeDecl;
use crate::resolve::options::annotations;

/// A method, with its position and its options.
pub(super) struct DeclaredMethod<'s> {
    pub(super) site: DeclSite<'s>,
    pub(super) proto: &'s MethodDescriptorProto,
    /// The values of the option `riak.operation`, or their defaults.
    pub(super) options: riak_options::Operation,
}

impl ServiceResolver<'_, '_> {
    pub(super) fn operation(&mut self, method: &DeclaredMethod<'_>) -> Resolved<Operation> {
        let DeclaredMethod { site, proto, options } = method;
        let request = self.method_type(site, proto.input_type())?;
        let response = self.method_type(site, proto.output_type())?;
        if proto.client_streaming() {
            let text =
                format!("the request of {} is a stream: a request is one frame, so remove \"stream\"", site.full_name);
            return self.report_error(&site.name_location(), text);
        }
        let request_code = self.code(&site.operation_location(operation::REQUEST), options.request, request);
        let response_code = self.code(&site.operation_location(operation::RESPONSE), options.response, response);
        self.report_ignored_end_flag(method, response);
        let mode = self.mode(method, request, response);
        let timeout = (request, options.timeout.as_deref());
        let timeout = self.operation_field(site, operation::TIMEOUT, timeout, "a singular integer", Type::is_integer);
        let retry = self.retry(method, request);
        let rules = self.field_rules(method, request);
        let bodyless_check = self.check_bodyless(method, request);
        let alternatives = self.alternatives(method, response);
        let alternative_messages = alternatives.iter().map(|&(_, message)| message);
        let raw_check = self.check_raw_bodies(method, [request, response].into_iter().chain(alternative_messages));
        // All errors have been reported, so the function can return at the first of them.
        let (request_code, response_code) = (request_code?, response_code?);
        let (mode, timeout, retry, rules) = (mode?, timeout?, retry?, rules?);
        raw_check?;
        bodyless_check?;
        self.record_request(site, request)?;
        for (code, message, role, field) in [
            (request_code, request, Role::Request, operation::REQUEST),
            (response_code, response, Role::Response, operation::RESPONSE),
        ] {
            let location = site.operation_location(field);
            self.claim(&Claim { code, message, role, raw: options.raw(), emit: site.file.emit, location })?;
        }
        if options.bodyless() {
            self.schema.messages[request.0].bodyless = true;
        }
        Ok(Operation {
            name: proto.name().to_owned(),
            rust_name: String::new(),
            request,
            request_code,
            response,
            response_code,
            mode,
            alternatives,
            answer_name: String::new(),
            absent: annotations::absent(options),
            cost: annotations::cost(options),
            retry,
            since: options.since.clone(),
            served_by: options.served_by.clone(),
            handshake: options.handshake(),
            raw: options.raw(),
            bodyless: options.bodyless(),
            timeout,
            rules,
            docs: site.file.locations.docs(&site.path),
            deprecated: proto.options().deprecated(),
        })
    }

    /// Returns whether the response is a stream, and how its last frame is marked.
    fn mode(&mut self, method: &DeclaredMethod<'_>, request: MessageId, response: MessageId) -> Resolved<Mode> {
        let DeclaredMethod { site, proto, options } = method;
        // An empty name says that no field ends the stream.
        let end_flag = options.done.as_deref().filter(|name| !name.is_empty());
        if !proto.server_streaming() {
            for (field, name, is_set) in [
                (operation::DONE, "done", end_flag.is_some()),
                (operation::STREAM_IF, "stream_if", options.stream_if.is_some()),
            ] {
                if is_set {
                    let text = format!(
                        "{} has \"{name}\" and returns no stream: write returns (stream …), or remove \"{name}\"",
                        site.full_name
                    );
                    return self.report_error(&site.operation_location(field), text);
                }
            }
            return Ok(Mode::Unary);
        }
        let mut flag = |option, message, name| {
            self.operation_field(site, option, (message, name), "a singular bool", |ty| ty == Type::Bool)
        };
        let done = flag(operation::DONE, response, end_flag);
        let stream_if = flag(operation::STREAM_IF, request, options.stream_if.as_deref());
        let done = done?;
        if let Some(done) = done {
            self.report_required_fields(site, response, done);
        }
        Ok(match stream_if? {
            Some(stream_if) => Mode::Conditional { done, stream_if },
            None => Mode::Stream { done },
        })
    }

    /// Adds a warning if clients in other languages cannot decode the last frame of a stream. If the handler does not
    /// set the end flag, a generated server sends a last frame that only has the flag, without required fields.
    fn report_required_fields(&mut self, site: &DeclSite<'_>, response: MessageId, done: usize) {
        let message = self.schema.message(response);
        let required = |(index, field): &(usize, &Field)| *index != done && field.presence == Presence::Required;
        let Some((_, field)) = message.fields.iter().enumerate().find(required) else { return };
        let (flag, name) = (&message.fields[done].name, &message.full_name);
        let text = format!(
            "{name}.{} is required, and the last frame of {} has only \"{flag}\" unless the handler sets it in a response: \
             for clients in other languages, make the field optional, or set \"{flag}\" in the last response",
            field.name, site.full_name
        );
        site.warn(self.report, &site.operation_location(operation::DONE), text);
    }

    /// Finds the field that an option of a method names. Returns `None` if the option is not set.
    fn operation_field(
        &mut self,
        site: &DeclSite<'_>,
        option: u32,
        (message, name): (MessageId, Option<&str>),
        expected: &str,
        fits: fn(Type) -> bool,
    ) -> Resolved<Option<usize>> {
        let Some(name) = name else { return Ok(None) };
        self.named_field(&site.operation_location(option), (message, name), &site.full_name, expected, fits).map(Some)
    }

    /// Returns the retry class from `riak.operation`, or otherwise from protobuf's `idempotency_level`.
    fn retry(&mut self, method: &DeclaredMethod<'_>, request: MessageId) -> Resolved<Retry> {
        let DeclaredMethod { site, proto, options } = method;
        let retry = match (annotations::retry(options), retry_of(proto)) {
            // `Safe` and `ReadOnly` do not contradict each other: `ReadOnly` applies, because it is more specific.
            (None | Some(Retry::Safe), Retry::ReadOnly) => Retry::ReadOnly,
            (declared, implied) => declared.unwrap_or(implied),
        };
        let message = self.schema.message(request);
        if retry == Retry::IfContext && !message.fields.iter().any(is_context) {
            let text = format!(
                "{} has retry: IF_CONTEXT, but {} has no causal context: mark the field that contains it with \
                 [(riak.kind) = VCLOCK] or CONTEXT, or choose another \"retry\"",
                site.full_name, message.full_name
            );
            return self.report_error(&site.operation_location(operation::RETRY), text);
        }
        Ok(retry)
    }

    /// Checks that a request without a body has no required field, because servers could not decode it.
    fn check_bodyless(&mut self, method: &DeclaredMethod<'_>, request: MessageId) -> Resolved<()> {
        let DeclaredMethod { site, options, .. } = method;
        let message = self.schema.message(request);
        let required = message.fields.iter().find(|field| field.presence == Presence::Required);
        if let (true, Some(field)) = (options.bodyless(), required) {
            let text = format!(
                "{} is sent without a body, and {} requires \"{}\": make the field optional, or remove \"bodyless\"",
                site.full_name, message.full_name, field.name
            );
            return self.report_error(&site.operation_location(operation::BODYLESS), text);
        }
        Ok(())
    }

    fn alternatives(&mut self, method: &DeclaredMethod<'_>, response: MessageId) -> Vec<(u8, MessageId)> {
        let DeclaredMethod { site, options, .. } = method;
        let mut found: Vec<(u8, MessageId)> = Vec::new();
        for alternative in &options.alternative {
            let location = site.operation_location(operation::ALTERNATIVE);
            let name = alternative.r#type.as_deref().unwrap_or_default();
            match self.decls.message_named(&site.full_name, name) {
                Ok(message) if message == response || found.iter().any(|&(_, known)| known == message) => {
                    let name = &self.schema.message(message).full_name;
                    let text = format!("{name} is already a response of {}: name each response once", site.full_name);
                    self.report.error(&location, text);
                }
                Ok(message) => {
                    let Ok(code) = self.code(&location, alternative.code, message) else { continue };
                    let (role, raw, emit) = (Role::Response, options.raw(), site.file.emit);
                    if self.claim(&Claim { code, message, role, raw, emit, location }).is_ok() {
                        found.push((code, message));
                    }
                }
                Err(error) => self.report.error(&location, error),
            }
        }
        found
    }

    /// Checks that the messages of a raw operation have no fields.
    fn check_raw_bodies(
        &mut self,
        DeclaredMethod { site, options, .. }: &DeclaredMethod<'_>,
        messages: impl Iterator<Item = MessageId>,
    ) -> Resolved<()> {
        for id in messages {
            let message = self.schema.message(id);
            if options.raw() && !message.fields.is_empty() {
                let text = format!(
                    "{} is raw, and {} has fields: the body of a raw frame is not protobuf",
                    site.full_name, message.full_name
                );
                return self.report_error(&site.name_location(), text);
            }
        }
        Ok(())
    }

    /// Records the request of an operation. Reports an error if another operation has the same request, because servers
    /// could not distinguish the operations.
    fn record_request(&mut self, site: &DeclSite<'_>, request: MessageId) -> Resolved<()> {
        let location = site.name_location();
        if let Some((other, first_location)) = self.requests.get(&request) {
            let text = format!(
                "{} is already the request of {other} ({}): each request belongs to one operation",
                self.schema.message(request).full_name,
                first_location.short()
            );
            return self.report_error(&location, text);
        }
        self.requests.insert(request, (site.full_name.clone(), location));
        Ok(())
    }

    fn method_type(&mut self, site: &DeclSite<'_>, name: &str) -> Resolved<MessageId> {
        if let Some(TypeDecl::Message(id)) = self.decls.symbol(name) {
            return Ok(id);
        }
        let text = format!("message \"{name}\" of method {} is not known", site.full_name);
        self.report_error(&site.name_location(), text)
    }
}

/// Reports whether a field of a request can contain a causal context.
fn is_context(field: &Field) -> bool {
    matches!(field.kind, Kind::VClock | Kind::Context) && field.presence.is_singular()
}

/// Returns the retry class for protobuf's `idempotency_level`.
fn retry_of(method: &MethodDescriptorProto) -> Retry {
    match method.options().idempotency_level() {
        IdempotencyLevel::NoSideEffects => Retry::ReadOnly,
        IdempotencyLevel::Idempotent => Retry::Safe,
        IdempotencyLevel::IdempotencyUnknown => Retry::Never,
    }
}
