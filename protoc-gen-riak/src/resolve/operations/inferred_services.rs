//! Chooses the service for an operation that is inferred from a table of message codes, and creates it if necessary.
//!
//! A *row* of the table is `code,name,file`. The column `file` of the request's row decides. For a `GetReq` that is
//! declared in `shop.proto`:
//!
//! | row              | the column `file`             | service  | a new service is put into |
//! |------------------|-------------------------------|----------|---------------------------|
//! | `1,GetReq`       | is missing                    | `Shop`   | `shop.proto`              |
//! | `1,GetReq,admin` | names the file `admin.proto`  | `Admin`  | `admin.proto`             |
//! | `1,GetReq,Store` | matches no file of the schema | `Store`  | `shop.proto`              |
//!
//! If the schema itself declares a service of that name, the operation is added to that service.

use riak_codegen::ident::upper_camel_case;
use riak_codegen::model::{ErrorFrame, FileId, Operation, Service, Type};
use riak_codegen::text::is_unprintable;

use super::frames::{Claim, Role};
use super::infer::Inference;
use super::table_rows::files_named;
use crate::lookup::join;
use crate::resolve::declarations::docs;
use crate::resolve::options::codes::CodeRow;
use crate::riak_schema::is_in_riaks_table;

/// The service that a row asks for. Rows with the same key get the same service.
#[derive(PartialEq, Eq, Hash)]
pub(super) struct ServiceKey {
    /// The file after which the service is named. `None` if the column matches no file, so that requests from several
    /// files can share the service.
    file: Option<FileId>,
    name: String,
}

/// The position of a service in the schema: `schema.files[file].services[index]`.
#[derive(Clone, Copy)]
pub(super) struct ServiceId {
    file: FileId,
    index: usize,
}

impl Inference<'_> {
    /// Adds an operation to the service that `row`, the row of its request, asks for.
    pub(super) fn add_to_service(&mut self, row: &CodeRow, operation: Operation) {
        let request_file = self.schema.message(operation.request).file;
        let key = self.service_key(row, request_file);
        // A service in a file for which no code is emitted would be lost.
        let file = key.file.filter(|file| self.schema.files[file.0].emit).unwrap_or(request_file);

        let existing = self.services.get(&key).copied().or_else(|| self.find_declared_service(&key.name, file));
        let service = existing.unwrap_or_else(|| self.create_service(&key.name, file));
        self.services.insert(key, service);
        self.schema.files[service.file.0].services[service.index].operations.push(operation);
    }

    fn service_key(&self, row: &CodeRow, request_file: FileId) -> ServiceKey {
        let (file, name) = match row.file.as_deref() {
            Some(column) => (files_named(self.schema, row).first().copied(), column),
            None => (Some(request_file), self.schema.files[request_file.0].module.last().map_or("", String::as_str)),
        };
        // The column may have directories, as in `acme/shop`. The name of a Rust module may be escaped, as in `r#type`.
        let name = name.rsplit('/').next().unwrap_or(name).trim_start_matches("r#");
        ServiceKey { file, name: upper_camel_case(name) }
    }

    /// Finds a service with this name that a `.proto` file declares: in `preferred_file`, or otherwise in any other
    /// file for which code is emitted.
    fn find_declared_service(&self, name: &str, preferred_file: FileId) -> Option<ServiceId> {
        let files = [preferred_file].into_iter().chain((0..self.schema.files.len()).map(FileId));
        files.filter(|file| self.schema.files[file.0].emit).find_map(|file| {
            let index = self.schema.files[file.0].services.iter().position(|service| service.name == name)?;
            // `schema` also has the services that were created for rows, while `names` has only the declared ones.
            let is_declared = self.names.services[file.0].iter().any(|declared| declared.name == name);
            is_declared.then_some(ServiceId { file, index })
        })
    }

    /// Adds a service without operations to a file. If the name is taken, the service gets a similar name.
    fn create_service(&mut self, name: &str, file: FileId) -> ServiceId {
        let names = self.names.add_service(file, name);
        let error = self.infer_error_frame();
        let file_name = self.schema.files[file.0].name.replace(is_unprintable, " ");
        let docs =
            docs::from_comment(&format!("The operations of {file_name}, inferred from the names of its messages."));
        let full_name = join(&self.schema.files[file.0].package, &names.name);
        let services = &mut self.schema.files[file.0].services;
        services.push(Service {
            name: names.name,
            full_name,
            server_name: names.server,
            docs,
            error,
            ..Service::default()
        });
        ServiceId { file, index: services.len() - 1 }
    }

    /// Returns the *error frame*, which a server sends instead of a response if a request fails, and records its code
    /// as that of a response. As in Riak, this is the message with the code 0, provided that it has a `bytes` field for
    /// the text of the error and a `uint32` field for its number.
    fn infer_error_frame(&mut self) -> Option<ErrorFrame> {
        let entry = self.registry.entry(0)?;
        let (id, location) = (entry.message?, entry.location.clone());
        let message = self.schema.message(id);
        let first_field = |ty| message.fields.iter().position(|field| field.ty == ty && field.presence.is_singular());
        let (text, number) = (first_field(Type::Bytes)?, first_field(Type::Uint32)?);
        // This is a guess, except for Riak's own `RpbErrorResp`.
        if !is_in_riaks_table(0, &message.full_name) {
            let warning =
                format!("{} (0) may be sent instead of any response, given its code and fields", message.full_name);
            self.report.warn(&location, warning);
        }
        let claim = Claim { code: 0, message: id, role: Role::Response, raw: false, emit: true, location };
        let is_accepted = self.registry.claim(&claim, &self.schema.messages, self.report);
        is_accepted.then_some(ErrorFrame { code: 0, message: id, text, number: Some(number), flags: None })
    }
}
