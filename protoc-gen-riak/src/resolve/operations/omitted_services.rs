//! Decides which services are left out of the generated code, and warns about them.
//!
//! A service without any `riak.` option may be a gRPC service, so it is left out if information is missing. In a
//! service with such an option, missing information is an error.

use std::collections::HashSet;

use riak_codegen::model::MessageId;

use super::services::{DeclSite, ServiceResolver};
use crate::builtin::SERVICES_FILE;
use crate::descriptor::ServiceDescriptorProto;
use crate::resolve::declarations::TypeDecl;
use crate::resolve::report::{Report, SourceLocation};

/// A service that is left out.
pub(crate) struct OmittedService {
    pub(super) full_name: String,
    pub(super) location: SourceLocation,
    pub(super) reason: OmissionReason,
}

/// The reason why a service is left out.
pub(super) enum OmissionReason {
    /// None of its messages has a message code, so this is probably a gRPC service.
    NoCodes,
    /// Some of its messages have message codes, so this is probably no gRPC service. The text says what is missing.
    Incomplete(String),
}

impl ServiceResolver<'_, '_> {
    /// Returns the reason why a service without Riak's options has to be left out, if there is one.
    pub(super) fn omission_reason(&self, service: &ServiceDescriptorProto) -> Option<OmissionReason> {
        let types = service.method.iter().flat_map(|method| [method.input_type(), method.output_type()]);
        let mut seen = HashSet::new();
        let messages = types.filter_map(|name| self.message(name)).filter(|id| seen.insert(*id));
        let (with_code, without_code): (Vec<MessageId>, Vec<MessageId>) =
            messages.partition(|id| self.message_codes.contains_key(id));
        if with_code.is_empty() {
            return Some(OmissionReason::NoCodes);
        }
        if let Some(method) = service.method.iter().find(|method| method.client_streaming()) {
            let text = format!("the request of {} is a stream, and a request is one frame", method.name());
            return Some(OmissionReason::Incomplete(text));
        }
        if !without_code.is_empty() {
            let names: Vec<&str> = without_code.iter().map(|id| self.schema.message(*id).full_name.as_str()).collect();
            let text = format!("neither an option nor a table has the message code of {}", names.join(", "));
            return Some(OmissionReason::Incomplete(text));
        }
        let mut requests = HashSet::new();
        for id in service.method.iter().filter_map(|method| self.message(method.input_type())) {
            let message = self.schema.message(id);
            if !requests.insert(id) || self.requests.contains_key(&id) {
                let text = format!("{} is the request of another method", message.full_name);
                return Some(OmissionReason::Incomplete(text));
            }
            if message.path.root.is_some() {
                let text = format!("its request {} is a message of another crate", message.full_name);
                return Some(OmissionReason::Incomplete(text));
            }
        }
        None
    }

    /// Records that a service is left out, if that needs a warning.
    pub(super) fn omit(&mut self, site: DeclSite<'_>, service: &ServiceDescriptorProto, reason: OmissionReason) {
        // The overlay's own warning lists the services that have lost all of their methods.
        let is_reported = site.file.proto.name() == SERVICES_FILE && service.method.is_empty();
        if site.file.emit && !is_reported && !self.has_replacement(service) {
            let location = site.name_location();
            self.omitted.push(OmittedService { full_name: site.full_name, location, reason });
        }
    }

    /// Reports whether another schema declares the same service with `riak.` options. People do this for published
    /// schemas, which they cannot change.
    fn has_replacement(&self, service: &ServiceDescriptorProto) -> bool {
        !service.method.is_empty()
            && service.method.iter().all(|method| {
                let request = self.message(method.input_type()).and_then(|id| self.requests.get(&id));
                request.is_some_and(|(sent_by, _)| sent_by.rsplit('.').take(2).eq([method.name(), service.name()]))
            })
    }

    fn message(&self, name: &str) -> Option<MessageId> {
        match self.decls.symbol(name) {
            Some(TypeDecl::Message(id)) => Some(id),
            Some(TypeDecl::Enum(_) | TypeDecl::MapEntry(_)) | None => None,
        }
    }
}

/// Adds a warning for each service that was probably meant for Riak's frames, and a single warning for all others,
/// because a schema may have dozens of gRPC services.
pub(crate) fn report(services: &[OmittedService], report: &mut Report) {
    let mut without_codes = Vec::new();
    for OmittedService { full_name, location, reason } in services {
        match reason {
            OmissionReason::NoCodes => without_codes.push((full_name, location)),
            OmissionReason::Incomplete(reason) => {
                report.warn(location, format!("service {full_name} is left out: {reason}"));
            }
        }
    }
    if let Some(((first, location), others)) = without_codes.split_first() {
        let others = if others.is_empty() { String::new() } else { format!(", like {} more", others.len()) };
        let text = format!(
            "service {first} is left out{others}: neither an option nor a table has the codes of its messages. For a gRPC \
             service, use the crate tonic-prost-build"
        );
        report.warn(location, text);
    }
}
