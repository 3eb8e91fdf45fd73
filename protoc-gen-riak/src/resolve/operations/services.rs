//! [`ServiceResolver`]: turns each `service` of the `.proto` files into a [`Service`], from which code is emitted.
//!
//! On the wire, a *message code* identifies each request and response. An *operation* is a method with these codes:
//!
//! ```proto
//! service Shop {
//!   rpc Get(GetReq) returns (GetResp) { option (riak.operation) = { request: 1 response: 2 }; }
//! }
//! ```
//!
//! The codes may also come from the messages' option `riak.code`, or from a table. What happens if they are missing
//! depends on whether the service has one of *Riak's options*, which are `riak.operation` and `riak.error`:
//!
//! - With such an option, the service is meant for this generator, so a missing code is an error.
//! - Without, it may be a gRPC service. It is left out with a warning.
//!
//! Resolving continues after an error, so that the user sees all errors at once.

use std::collections::{BTreeMap, HashMap};

use riak_codegen::model::{MessageId, Operation, Schema, Service, Type};
use riak_wire::DecodeError;

use super::frames::{self, Claim, CodeRegistry};
use super::message_codes::{MessageCode, message_codes};
use super::method::DeclaredMethod;
use super::omitted_services::OmittedService;
use crate::descriptor::MethodDescriptorProto;
use crate::descriptor::option_numbers::option;
use crate::descriptor::riak_options::Operation as OperationOption;
use crate::lookup::join;
use crate::path::{self, child, step};
use crate::resolve::declarations::fields::field_named;
use crate::resolve::declarations::names::Names;
use crate::resolve::declarations::{Decls, FileDecl};
use crate::resolve::options::annotations;
use crate::resolve::options::codes::CodeTable;
use crate::resolve::report::{Report, SourceLocation};

/// Resolves the services of all files. The modules `method`, `error_frames` and `omitted_services` add steps to it.
pub(crate) struct ServiceResolver<'r, 'd> {
    pub(crate) decls: &'d Decls<'d>,
    pub(crate) names: &'r Names,
    pub(crate) schema: &'r mut Schema,
    /// The codes that are in use so far. It rejects a second message for a code, and a second code for a message.
    pub(crate) registry: &'r mut CodeRegistry,
    pub(crate) report: &'r mut Report,
    /// The code that an option or the table gives each message. These codes have not been checked yet.
    pub(super) message_codes: HashMap<MessageId, MessageCode>,
    /// The full name and the position of the method that sends each request, for the methods resolved so far.
    pub(super) requests: HashMap<MessageId, (String, SourceLocation)>,
    /// The services that were left out and need a warning.
    pub(super) omitted: Vec<OmittedService>,
}

/// The error of a step that has already added its text to the [`Report`].
pub(super) struct AlreadyReported;

pub(super) type Resolved<T> = Result<T, AlreadyReported>;

impl<'r, 'd> ServiceResolver<'r, 'd> {
    /// Resolves all services, and adds them to the schema. Returns the services that are left out and need a warning.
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

        // A service is identified by the index of its file, and its index in that file.
        let services_in = |file: usize| (0..decls.files[file].proto.service.len()).map(move |index| (file, index));
        let all_services = (0..decls.files.len()).flat_map(services_in);
        // Only one method may send a request. Services with Riak's options come first, so that they get their requests.
        let (with_options, without_options): (Vec<_>, Vec<_>) =
            all_services.partition(|&(file, index)| has_riak_options(&decls.files[file], index));
        let mut in_declared_order = BTreeMap::new();
        for (file, index) in with_options.into_iter().chain(without_options) {
            in_declared_order.insert((file, index), resolver.service(file, index));
        }
        for ((file, _), service) in in_declared_order {
            resolver.schema.files[file].services.extend(service);
        }
        resolver.omitted
    }

    /// Resolves one service. Returns `None` if it is left out.
    fn service(&mut self, file_index: usize, index: usize) -> Option<Service> {
        let file = &self.decls.files[file_index];
        let proto = &file.proto.service[index];
        let full_name = join(file.proto.package(), proto.name());
        let site = DeclSite { file, path: vec![path::file::SERVICE, step(index)], full_name };
        if !has_riak_options(file, index)
            && let Some(reason) = self.omission_reason(proto)
        {
            self.omit(site, proto, reason);
            return None;
        }
        let error_option = annotations::read_error(&proto.options().unknown_fields, &file.foreign_options);
        let error = error_option.and_then(|option| self.error_frame(&site, &option).ok());
        let operations = self.operations(&site, &proto.method);
        self.check_requests_are_local(&site, &operations);

        let names = &self.names.services[file_index][index];
        Some(Service {
            name: names.name.clone(),
            server_name: names.server.clone(),
            // Chosen later, when all services are known.
            dispatcher_name: String::new(),
            docs: file.locations.docs(&site.path),
            full_name: site.full_name,
            deprecated: proto.options().deprecated(),
            error,
            errors_close_connection: false,
            operations,
        })
    }

    /// Returns an operation for each method that can be resolved.
    fn operations(&mut self, service: &DeclSite<'_>, methods: &[MethodDescriptorProto]) -> Vec<Operation> {
        let operations = methods.iter().enumerate().filter_map(|(index, proto)| {
            let path = child(&service.path, &[path::service::METHOD, step(index)]);
            let site = DeclSite { file: service.file, path, full_name: join(&service.full_name, proto.name()) };
            let options = operation_options(service.file, proto).transpose().or_else(|error| {
                self.report_error(&site.name_location(), format!("the option riak.operation is malformed: {error}"))
            });
            let options = options.ok()?.unwrap_or_default();
            self.operation(&DeclaredMethod { site, proto, options }).ok()
        });
        operations.collect()
    }

    /// Reports a service that is generated in this crate, but sends a request from another crate. The generated code
    /// would implement the runtime's trait `Request` for that type, which Rust's orphan rule forbids.
    fn check_requests_are_local(&mut self, service: &DeclSite<'_>, operations: &[Operation]) {
        let mut requests = operations.iter().map(|operation| self.schema.message(operation.request));
        if service.file.emit
            && let Some((request, other_crate)) =
                requests.find_map(|request| Some((request, request.path.root.as_ref()?)))
        {
            let text = format!(
                "service {} sends {}, which an extern path maps to {other_crate}: only that crate can make it a \
                 request, so map {} to it as well",
                service.full_name,
                request.full_name,
                service.file.proto.name()
            );
            self.report.error(&service.name_location(), text);
        }
    }
}

/// The steps that methods and error frames have in common. Each reports its error at the `location` of the option.
impl ServiceResolver<'_, '_> {
    /// Returns the code of a message: the code in the `option`, or otherwise the code that the message has elsewhere.
    pub(super) fn code(&mut self, location: &SourceLocation, option: Option<u32>, message: MessageId) -> Resolved<u8> {
        let name = &self.schema.message(message).full_name;
        let Some(unchecked) = option.map(u64::from).or_else(|| Some(self.message_codes.get(&message)?.number)) else {
            let text = format!("{name} has no message code: add the option riak.code to it, or name the code here");
            return self.report_error(location, text);
        };
        frames::code(unchecked, name).map_err(|text| {
            // The message's own option and each method that uses the message would report the same text.
            self.report.error_once(location, text);
            AlreadyReported
        })
    }

    /// Records in the registry that a message has a code. Fails if that contradicts an earlier claim.
    pub(super) fn claim(&mut self, claim: &Claim) -> Resolved<()> {
        if self.registry.claim(claim, &self.schema.messages, self.report) { Ok(()) } else { Err(AlreadyReported) }
    }

    /// Returns the index of the field `name` in `message`. The field must be singular, and `fits` must accept its type.
    /// `requirement` says so in words, such as "a singular bool".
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

    pub(super) fn report_error<T>(&mut self, location: &SourceLocation, error: impl Into<String>) -> Resolved<T> {
        self.report.error(location, error);
        Err(AlreadyReported)
    }
}

/// Where a service or a method is declared, so that errors can point at its name or its options.
pub(super) struct DeclSite<'s> {
    pub(super) file: &'s FileDecl<'s>,
    /// The path of the service or method in the file's descriptor, by which `file` looks up positions and comments.
    pub(super) path: Vec<i32>,
    pub(super) full_name: String,
}

impl DeclSite<'_> {
    pub(super) fn name_location(&self) -> SourceLocation {
        self.file.locations.name_location(&self.path)
    }

    /// Returns the position of a field of a method's `riak.operation`, or the nearest known position.
    pub(super) fn operation_location(&self, field: u32) -> SourceLocation {
        self.file.locations.find(&child(&self.path, &[path::method::OPTIONS, step(option::OPERATION), step(field)]))
    }

    /// Returns the position of a field of a service's `riak.error`, or the nearest known position.
    pub(super) fn error_location(&self, field: u32) -> SourceLocation {
        self.file.locations.find(&child(&self.path, &[path::service::OPTIONS, step(option::ERROR), step(field)]))
    }

    /// Adds a warning about the generated code, unless the code is in another crate.
    pub(super) fn warn(&self, report: &mut Report, location: &SourceLocation, text: String) {
        if self.file.emit {
            report.warn(location, text);
        }
    }
}

/// Returns the option `riak.operation` of a method.
pub(super) fn operation_options(
    file: &FileDecl<'_>,
    method: &MethodDescriptorProto,
) -> Option<Result<OperationOption, DecodeError>> {
    annotations::read_operation(&method.options().unknown_fields, &file.foreign_options)
}

/// Reports whether the service with this index, or one of its methods, has one of Riak's options.
fn has_riak_options(file: &FileDecl<'_>, index: usize) -> bool {
    let service = &file.proto.service[index];
    annotations::read_error(&service.options().unknown_fields, &file.foreign_options).is_some()
        || service.method.iter().any(|method| operation_options(file, method).is_some())
}
