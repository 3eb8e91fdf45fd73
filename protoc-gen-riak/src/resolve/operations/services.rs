//! Resolves services.
//!
//! A service with one of the options in `riak_options.proto` uses Riak's frames, so missing information in such a
//! service is an error. A service without these options may be a gRPC service. Such a service is resolved after the
//! other services, if possible, and otherwise left out with a warning.
//!
//! An error does not end resolving. A method with an error is left out.

use std::collections::HashMap;

use protobuf::descriptor::{MethodDescriptorProto, ServiceDescriptorProto};
use riak_codegen::model::{
    DEFAULT_ERROR_CODE, ErrorFrame, Kind, MessageId, Operation, Presence, Schema, Service, Type,
};

use super::frames::{self, Claim, CodeRegistry, Role};
use super::message_codes::{MessageCode, message_codes};
use super::method::DeclaredMethod;
use super::omitted_services::OmittedService;
use crate::builtin::SERVICES_FILE;
use crate::lookup::join;
use crate::path::{child, file, method, service, step};
use crate::resolve::declarations::fields::field_named;
use crate::resolve::declarations::names::Names;
use crate::resolve::declarations::{Decls, FileDecl};
use crate::resolve::options::annotations::{self, error, number};
use crate::resolve::options::codes::CodeTable;
use crate::resolve::report::{Report, SourceLocation};

/// Resolves the services of all files.
pub(crate) struct ServiceResolver<'r, 'd> {
    pub(crate) decls: &'d Decls<'d>,
    pub(crate) names: &'r Names,
    pub(crate) schema: &'r mut Schema,
    pub(crate) registry: &'r mut CodeRegistry,
    pub(crate) report: &'r mut Report,
    pub(super) message_codes: HashMap<MessageId, MessageCode>,
    /// The full name and the position of the method that sends each request.
    pub(super) requests: HashMap<MessageId, (String, SourceLocation)>,
    omitted: Vec<OmittedService>,
}

/// A service or method, for the positions of errors in it.
pub(super) struct DeclSite<'s> {
    pub(super) file: &'s FileDecl<'s>,
    /// The path of the service or method in the file's descriptor.
    pub(super) path: Vec<i32>,
    /// The full name of the service or method.
    pub(super) full_name: String,
}

impl DeclSite<'_> {
    /// Returns the position of a field in an option, or the nearest known position.
    fn option_location(&self, options: i32, extension: u32, field: u32) -> SourceLocation {
        let steps = [options, step(extension), step(field)];
        self.file.locations.find(&child(&self.path, &steps))
    }

    /// Returns the position of a field in the method's `riak.operation`.
    pub(super) fn operation_location(&self, field: u32) -> SourceLocation {
        self.option_location(method::OPTIONS, number::OPERATION, field)
    }

    pub(super) fn name_location(&self) -> SourceLocation {
        self.file.locations.name_location(&self.path)
    }

    /// Adds a warning about the generated code, unless the code is in another crate.
    pub(super) fn warn(&self, report: &mut Report, location: &SourceLocation, text: String) {
        if self.file.emit {
            report.warn(location, text);
        }
    }
}

/// The error for a method that is left out because of an error that has already been reported.
pub(super) struct AlreadyReported;

pub(super) type Resolved<T> = Result<T, AlreadyReported>;

impl<'r, 'd> ServiceResolver<'r, 'd> {
    /// Resolves all services, and adds them to the schema. `table` has the codes of messages without a code in an
    /// option. Returns the services that are left out.
    pub(crate) fn resolve(
        decls: &'d Decls<'d>,
        names: &'r Names,
        table: Option<&CodeTable>,
        schema: &'r mut Schema,
        registry: &'r mut CodeRegistry,
        report: &'r mut Report,
    ) -> Vec<OmittedService> {
        let message_codes = message_codes(decls, schema, table);
        let (requests, omitted) = (HashMap::new(), Vec::new());
        let mut resolver = Self { decls, names, schema, registry, report, message_codes, requests, omitted };
        let services = |file: usize| (0..decls.files[file].proto.service.len()).map(move |index| (file, index));
        let (with_options, without): (Vec<_>, Vec<_>) = (0..decls.files.len())
            .flat_map(services)
            .partition(|&(file, index)| has_options(&decls.files[file].proto.service[index]));
        let mut indexed_services: Vec<(usize, usize, Service)> = Vec::new();
        for (file, index) in with_options.into_iter().chain(without) {
            indexed_services.extend(resolver.service(file, index).map(|service| (file, index, service)));
        }
        indexed_services.sort_by_key(|(file, index, _)| (*file, *index));
        for (file, _, service) in indexed_services {
            resolver.schema.files[file].services.push(service);
        }
        resolver.omitted
    }

    fn service(&mut self, file: usize, index: usize) -> Option<Service> {
        let decls = self.decls;
        let decl = &decls.files[file];
        let proto = &decl.proto.service[index];
        let site = DeclSite {
            file: decl,
            path: vec![file::SERVICE, step(index)],
            full_name: join(decl.proto.package(), proto.name()),
        };
        if !has_options(proto)
            && let Some(reason) = self.omission_reason(proto)
        {
            // The overlay's own warning lists the services that have lost all of their methods.
            let is_reported = decl.proto.name() == SERVICES_FILE && proto.method.is_empty();
            if decl.emit && !is_reported && !self.has_replacement(proto) {
                let location = site.name_location();
                self.omitted.push(OmittedService { full_name: site.full_name, location, reason });
            }
            return None;
        }
        let error = annotations::read_error(proto.options.special_fields.unknown_fields());
        let error = error.and_then(|error| self.error_frame(&site, &error).ok());
        let mut operations = Vec::new();
        for (number, proto) in proto.method.iter().enumerate() {
            let site = DeclSite {
                file: decl,
                path: child(&site.path, &[service::METHOD, step(number)]),
                full_name: join(&site.full_name, proto.name()),
            };
            let options = operation_options(proto).unwrap_or_default();
            operations.extend(self.operation(DeclaredMethod { site, proto, options }));
        }
        self.check_extern(&site, &operations);
        let names = &self.names.services[file][index];
        Some(Service {
            name: names.name.clone(),
            server_name: names.server.clone(),
            dispatcher_name: String::new(),
            docs: decl.locations.docs(&site.path),
            deprecated: proto.options.deprecated(),
            error,
            operations,
        })
    }

    fn error_frame(&mut self, site: &DeclSite<'_>, declared: &annotations::ErrorFrame) -> Resolved<ErrorFrame> {
        let location = |field| site.option_location(service::OPTIONS, number::ERROR, field);
        let name = declared.type_name.as_deref().unwrap_or_default();
        let message = self.decls.message_named(&site.full_name, name);
        let message = message.or_else(|error| self.report_error(&location(error::TYPE), error))?;
        let code = self.code(&location(error::CODE), declared.code, message)?;
        let mut field = |option, name: &str, requirement: &str, fits: fn(Type) -> bool| {
            self.named_field(&location(option), (message, name), "an error frame", requirement, fits)
        };
        let is_text = |ty| matches!(ty, Type::Bytes | Type::String);
        let is_number = |ty| matches!(ty, Type::Uint32 | Type::Int32);
        let text = declared.text.as_deref().unwrap_or_default();
        let text = field(error::TEXT, text, "singular bytes or a singular string", is_text);
        let number = declared.number.as_deref();
        let number = number.map(|name| field(error::NUMBER, name, "a singular uint32 or int32", is_number));
        let flags = declared.flags.as_deref();
        let flags = flags.map(|name| field(error::FLAGS, name, "a singular uint32 or int32", is_number));
        self.claim(site, code, message, Role::Response, false, &location(error::CODE))?;
        let (text, number, flags) = (text?, number.transpose()?, flags.transpose()?);
        if let Some(flags) = flags {
            self.schema.messages[message.0].fields[flags].kind = Kind::ErrorFlags;
        }
        let body = self.schema.message(message);
        for (index, field) in body.fields.iter().enumerate() {
            if field.presence == Presence::Required && index != text && ![number, flags].contains(&Some(index)) {
                let text = format!(
                    "{}.{} is required, and a generated server sends errors without it: make it optional",
                    body.full_name, field.name
                );
                site.warn(self.report, &location(error::TYPE), text);
            }
        }
        Ok(ErrorFrame { code, message, text, number })
    }

    /// Returns the code of a message. `option` is the code in an option at `location`. If it is `None`, the code comes
    /// from another declaration in the schema.
    pub(super) fn code(&mut self, location: &SourceLocation, option: Option<u64>, message: MessageId) -> Resolved<u8> {
        let Some(number) = option.or_else(|| self.message_codes.get(&message).map(|code| code.number)) else {
            let name = &self.schema.message(message).full_name;
            let text = format!("{name} has no message code: add the option riak.code to it, or name the code here");
            return self.report_error(location, text);
        };
        let name = &self.schema.message(message).full_name;
        frames::code(number, name).map_err(|error| {
            self.report.error_once(location, error);
            AlreadyReported
        })
    }

    /// Finds the message field that the option at `location` names. Checks that the field has the type that the option
    /// needs.
    pub(super) fn named_field(
        &mut self,
        location: &SourceLocation,
        (message, name): (MessageId, &str),
        needed_by: &str,
        requirement: &str,
        fits: fn(Type) -> bool,
    ) -> Resolved<usize> {
        let message = self.schema.message(message);
        let index = match field_named(message, name) {
            Ok(index) => index,
            Err(error) => return self.report_error(location, error),
        };
        let field = &message.fields[index];
        if !(field.presence.is_singular() && fits(field.ty)) {
            let text = format!("{}.{name} is not {requirement}, which {needed_by} needs", message.full_name);
            return self.report_error(location, text);
        }
        Ok(index)
    }

    /// Checks that the requests of a service are in the same crate, because Rust allows only the crate that declares a
    /// type to implement a foreign trait for that type.
    fn check_extern(&mut self, site: &DeclSite<'_>, operations: &[Operation]) {
        if !site.file.emit {
            return;
        }
        let foreign = operations.iter().find_map(|operation| {
            let message = self.schema.message(operation.request);
            Some((message, message.path.root.as_ref()?))
        });
        if let Some((message, root)) = foreign {
            let text = format!(
                "service {} sends {}, which an extern path maps to {root}: only that crate can make it a \
                 request, so map {} to it as well",
                site.full_name,
                message.full_name,
                site.file.proto.name()
            );
            self.report.error(&site.name_location(), text);
        }
    }

    pub(super) fn claim(
        &mut self,
        site: &DeclSite<'_>,
        code: u8,
        message: MessageId,
        role: Role,
        raw: bool,
        location: &SourceLocation,
    ) -> Resolved<()> {
        let claim = Claim { code, message, role, raw, emit: site.file.emit, location: location.clone() };
        if self.registry.claim(&claim, &self.schema.messages, self.report) { Ok(()) } else { Err(AlreadyReported) }
    }

    pub(super) fn report_error<T>(&mut self, location: &SourceLocation, error: impl Into<String>) -> Resolved<T> {
        self.report.error(location, error);
        Err(AlreadyReported)
    }
}

/// Returns the option `riak.operation` of a method.
pub(super) fn operation_options(method: &MethodDescriptorProto) -> Option<annotations::Operation> {
    annotations::read_operation(method.options.special_fields.unknown_fields())
}

/// Reports whether a service or one of its methods has one of Riak's options.
fn has_options(service: &ServiceDescriptorProto) -> bool {
    annotations::read_error(service.options.special_fields.unknown_fields()).is_some()
        || service.method.iter().any(|method| operation_options(method).is_some())
}

/// Adds a warning for each service that cannot send errors, because a response has the code of its error frame.
pub(crate) fn report_unsent_errors(schema: &Schema, registry: &CodeRegistry, report: &mut Report) {
    let emitted = schema.files.iter().filter(|file| file.emit).flat_map(|file| &file.services);
    for service in emitted.filter(|service| !service.sends_errors()) {
        let (code, rule, step) = match service.error {
            Some(error) => (error.code, "as errors do", "respond with another message, or name another one"),
            None => (
                DEFAULT_ERROR_CODE,
                "which errors have by default",
                "give the message another code, or name a frame for errors",
            ),
        };
        let Some(entry) = registry.entry(code) else { continue };
        let text = format!(
            "{} has the code {code}, {rule}, so that an error of a handler of {} closes the connection: {step} in the \
             option riak.error",
            entry.name, service.name
        );
        report.warn(&entry.location, text);
    }
}
