//! Resolves the *error frame* of a service: the message that a server sends instead of a response if a request fails.
//!
//! A service declares it with an option, which names the message and up to three of its fields:
//!
//! ```proto
//! message Failure { string reason = 1; uint32 errno = 2; uint32 hints = 3; }
//! service Shop {
//!   option (riak.error) = { code: 0 type: "Failure" text: "reason" number: "errno" flags: "hints" };
//! }
//! ```
//!
//! `code` is the message code, which identifies the message on the wire. `number` is for the number of the error, and
//! `flags` for bits such as "a retry may succeed". Only `type` and `text` are required.
//! Constants such as `key::TEXT` identify these keys of the option, so that an error can point at the key.

use riak_codegen::model::{DEFAULT_ERROR_CODE, ErrorFrame, MessageId, Presence, Schema, Service, Type};

use super::frames::{Claim, CodeRegistry, Role};
use super::services::{DeclSite, Resolved, ServiceResolver};
use crate::descriptor::option_numbers::error_frame as key;
use crate::descriptor::riak_options::ErrorFrame as ErrorOption;
use crate::resolve::report::Report;

/// The indexes of the message's fields that the option names.
struct NamedFields {
    text: usize,
    number: Option<usize>,
    flags: Option<usize>,
}

impl ServiceResolver<'_, '_> {
    /// Resolves the `option` of the service at `site`. Registers the code of the message.
    pub(super) fn error_frame(&mut self, site: &DeclSite<'_>, option: &ErrorOption) -> Resolved<ErrorFrame> {
        let type_name = option.r#type.as_deref().unwrap_or_default();
        let message = self.decls.message_named(&site.full_name, type_name);
        let message = message.or_else(|text| self.report_error(&site.error_location(key::TYPE), text))?;

        let location = site.error_location(key::CODE);
        let code = self.code(&location, option.code, message)?;
        // Without `?`, so that the code is claimed, and a conflict is reported, even if a field is wrong.
        let fields = self.find_fields(site, option, message);
        self.claim(&Claim { code, message, role: Role::Response, raw: false, emit: site.file.emit, location })?;
        let fields = fields?;

        self.warn_about_required_fields(site, message, &fields);
        Ok(ErrorFrame { code, message, text: fields.text, number: fields.number, flags: fields.flags })
    }

    /// Finds the fields of the message `id` that the option names, and checks their types.
    fn find_fields(&mut self, site: &DeclSite<'_>, option: &ErrorOption, id: MessageId) -> Resolved<NamedFields> {
        let mut find = |key, name: &str, requirement: &str, fits: fn(Type) -> bool| {
            self.named_field(&site.error_location(key), (id, name), "an error frame", requirement, fits)
        };
        let is_text = |ty| matches!(ty, Type::Bytes | Type::String);
        let is_integer = |ty| matches!(ty, Type::Uint32 | Type::Int32);
        let text_name = option.text.as_deref().unwrap_or_default();
        let text = find(key::TEXT, text_name, "singular bytes or a singular string", is_text);
        let mut find_integer = |key, name| find(key, name, "a singular uint32 or int32", is_integer);
        let number = option.number.as_deref().map(|name| find_integer(key::NUMBER, name));
        let flags = option.flags.as_deref().map(|name| find_integer(key::FLAGS, name));
        // Only now may the function return, because all three errors have been reported.
        Ok(NamedFields { text: text?, number: number.transpose()?, flags: flags.transpose()? })
    }

    /// Warns about each required field that the option does not name, because a generated server does not set it.
    fn warn_about_required_fields(&mut self, site: &DeclSite<'_>, message: MessageId, named: &NamedFields) {
        let message = self.schema.message(message);
        for (index, field) in message.fields.iter().enumerate() {
            let is_named = [Some(named.text), named.number, named.flags].contains(&Some(index));
            if field.presence == Presence::Required && !is_named {
                let warning = format!(
                    "{}.{} is required, and a generated server sends errors without it: make it optional",
                    message.full_name, field.name
                );
                site.warn(self.report, &site.error_location(key::TYPE), warning);
            }
        }
    }
}

/// Reports whether a client would take the error frame of a service for one of its responses.
pub(crate) fn is_code_taken(service: &Service) -> bool {
    if let Some(error) = service.error {
        return service.operations.iter().any(|operation| operation.response_code == error.code);
    }
    service.operations.iter().any(|operation| {
        let alternatives = operation.alternatives.iter().map(|&(code, _)| code);
        alternatives.chain([operation.response_code]).any(|code| code == DEFAULT_ERROR_CODE)
    })
}

/// Adds a warning for each service that cannot send errors, because a regular response has the code of its error frame.
/// A client would take the error for that response. `registry` has the message with each code, and its position.
pub(crate) fn report_unsent_errors(schema: &Schema, registry: &CodeRegistry, report: &mut Report) {
    let emitted = schema.files.iter().filter(|file| file.emit).flat_map(|file| &file.services);
    for service in emitted.filter(|service| service.errors_close_connection) {
        let (code, reason, advice) = match service.error {
            Some(error) => (error.code, "as errors do", "respond with another message, or name another one"),
            None => (
                DEFAULT_ERROR_CODE,
                "which errors have by default",
                "give the message another code, or name a frame for errors",
            ),
        };
        let Some(entry) = registry.entry(code) else { continue };
        let text = format!(
            "{} has the code {code}, {reason}, so that an error of a handler of {} closes the connection: {advice} in \
             the option riak.error",
            entry.name, service.name
        );
        report.warn(&entry.location, text);
    }
}
