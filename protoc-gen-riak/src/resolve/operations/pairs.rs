//! Infers operations from a code table: the response to each request, and whether the response is a stream.
//!
//! Invariant: each inferred operation causes a warning, unless Riak's own table has the same request.

use riak_codegen::ident::{snake_case, upper_camel_case};
use riak_codegen::model::{Direction, ErrorFrame, Field, FileId, MessageId, Mode, Operation, Service, Type};
use riak_codegen::text::is_unprintable;

use super::frames::{Claim, Role, named_direction};
use super::ignored_end_flags::flag_named;
use super::infer::Inference;
use super::table_rows::file_named;
use crate::lookup::last_part;
use crate::resolve::declarations::docs;
use crate::resolve::options::codes::CodeRow;
use crate::riak_schema::is_in_riaks_table;

impl Inference<'_> {
    /// Adds an operation for a request, if there is a matching response.
    pub(super) fn add_paired_operation(&mut self, row: &CodeRow) {
        let entry = self.registry.entry(row.code).filter(|entry| !entry.request && entry.emit);
        let Some(request) = entry.and_then(|entry| entry.message) else {
            return;
        };
        let message = self.schema.message(request);
        // A type of another crate cannot implement `Request` here.
        if !self.schema.files[message.file.0].emit || message.path.root.is_some() {
            return;
        }
        let counterpart = format!("{}Resp", row.name.strip_suffix("Req").unwrap_or(&row.name));
        let Some((code, response)) = self.find_response(request) else {
            let text = format!(
                "no code belongs to a message {counterpart}: {} ({}) gets a type and a code, but no method",
                row.name, row.code
            );
            self.warn(row, text);
            return;
        };
        let may_stream = self.table.rows.iter().any(|row| row.code == code && row.may_stream);
        let (mode, frames) = self.mode(request, response, may_stream);
        let text = format!(
            "{} ({}) gets the response {counterpart} ({code}) in {frames}, according to their names",
            row.name, row.code
        );
        self.warn(row, text);
        let operation = self.operation(row, request, (code, response), mode, false);
        self.add_operation(row, request, operation);
    }

    /// Finds the response to a request by its name. A response in the scope of the request takes precedence. Otherwise,
    /// the response may be in another scope, if that scope has no matching request.
    fn find_response(&self, request: MessageId) -> Option<(u8, MessageId)> {
        let messages = &self.schema.messages;
        let with_code = |full_name: &str| {
            let found = messages.iter().position(|message| message.full_name == full_name).map(MessageId)?;
            Some((self.registry.code_of(found)?, found))
        };
        let response = format!("{}Resp", messages[request.0].full_name.strip_suffix("Req")?);
        let is_unpaired = |full_name: &str| {
            let stem = full_name.strip_suffix("Resp").filter(|_| last_part(full_name) == last_part(&response));
            stem.is_some_and(|stem| with_code(&format!("{stem}Req")).is_none())
        };
        let unpaired = || messages.iter().filter(|message| is_unpaired(&message.full_name));
        with_code(&response).or_else(|| unpaired().filter_map(|message| with_code(&message.full_name)).min())
    }

    /// Returns whether the response is a stream, with a description of its frames for the warning.
    fn mode(&self, request: MessageId, response: MessageId, may_stream: bool) -> (Mode, &'static str) {
        let flag = |id, name| flag_named(self.schema.message(id), name);
        match (flag(response, "done"), flag(request, "stream")) {
            (Some(done), Some(stream_if)) => {
                (Mode::Conditional { done, stream_if }, "one frame, or several with \"stream\", the last with \"done\"")
            }
            (Some(done), None) => (Mode::Stream { done }, "several frames, the last with \"done\""),
            (None, _) if may_stream => (Mode::Unary, "one frame (several in the table, but no field marks the last)"),
            (None, _) => (Mode::Unary, "one frame"),
        }
    }

    pub(super) fn operation(
        &self,
        row: &CodeRow,
        request: MessageId,
        (response_code, response): (u8, MessageId),
        mode: Mode,
        raw: bool,
    ) -> Operation {
        let name = self.method_name(row);
        Operation {
            docs: self.schema.message(request).docs.clone(),
            deprecated: self.schema.message(request).deprecated,
            name,
            request,
            request_code: row.code,
            response,
            response_code,
            mode,
            raw,
            ..Operation::default()
        }
    }

    /// Returns the method name, such as `ListKeys` for `RpbListKeysReq`: without the suffix, and without the first word
    /// if every request of its file starts with it.
    fn method_name(&self, row: &CodeRow) -> String {
        let base_name = |row: &CodeRow| {
            let name = row.name.strip_suffix("Req").or_else(|| row.name.strip_suffix("Msg"));
            // The name may also be nested: `Get.Req` is the request of `Get`.
            let name = name.map(|name| last_part(name.trim_end_matches('.'))).filter(|name| !name.is_empty());
            snake_case(name.unwrap_or(&row.name)).replace("r#", "")
        };
        let is_beside = |other: &&CodeRow| other.file == row.file && named_direction(&other.name) == Direction::Request;
        let own = base_name(row);
        let word = own.split('_').next().unwrap_or_default();
        let shared = self.table.rows.iter().filter(is_beside).all(|other| {
            base_name(other).strip_prefix(word).is_some_and(|rest| rest.starts_with('_') && rest.len() > 1)
        });
        let rest = own.strip_prefix(word).unwrap_or_default().trim_start_matches('_');
        if shared && !rest.is_empty() { upper_camel_case(rest) } else { upper_camel_case(&own) }
    }

    /// Adds an operation to the service of the file that its row names, or otherwise to the service of the request's
    /// file.
    pub(super) fn add_operation(&mut self, row: &CodeRow, request: MessageId, operation: Operation) {
        for (code, message, role) in [
            (operation.request_code, request, Role::Request),
            (operation.response_code, operation.response, Role::Response),
        ] {
            let claim = Claim { code, message, role, raw: operation.raw, emit: true, location: row.location.clone() };
            if !self.registry.claim(&claim, &self.schema.messages, self.report) {
                return;
            }
        }
        let declared = self.schema.message(request).file;
        let named = row.file.as_deref().and_then(|column| file_named(self.schema, column));
        let file = named.filter(|file| self.schema.files[file.0].emit).unwrap_or(declared);
        let service_name = match &row.file {
            Some(column) => column.clone(),
            None => self.schema.files[file.0].module.last().cloned().unwrap_or_default(),
        };
        let service_name = service_name.rsplit('/').next().unwrap_or(&service_name);
        let name = upper_camel_case(service_name.trim_start_matches("r#"));
        // If the third column matches no file, it is the name of a service, whose messages may be in several files.
        let group = (if row.file.is_some() { named } else { Some(file) }, name);
        let known = self.services.get(&group).copied().or_else(|| self.declared_service(&group.1, file));
        let (file, index) = known.unwrap_or_else(|| self.add_service(&group.1, file));
        self.services.insert(group, (file, index));
        self.schema.files[file.0].services[index].operations.push(operation);
    }

    /// Finds a declared service with this name in `file`, or otherwise in another emitted file, such as an overlay.
    fn declared_service(&self, name: &str, file: FileId) -> Option<(FileId, usize)> {
        let all = (0..self.schema.files.len()).map(FileId);
        [file].into_iter().chain(all).filter(|file| self.schema.files[file.0].emit).find_map(|file| {
            // Skips services that the schema does not declare: they were added for an earlier table.
            let is_declared = self.names.services[file.0].iter().any(|declared| declared.name == name);
            let mut services = self.schema.files[file.0].services.iter();
            let index = services.position(|service| service.name == name).filter(|_| is_declared)?;
            Some((file, index))
        })
    }

    /// Adds a service to a file. If the name is taken, the service gets a similar name.
    fn add_service(&mut self, name: &str, file: FileId) -> (FileId, usize) {
        let names = self.names.add_service(file, name);
        let error = self.error_frame();
        let service = Service {
            name: names.name,
            server_name: names.server,
            docs: docs::from_comment(&format!(
                "The operations of {}, inferred from the names of its messages.",
                self.schema.files[file.0].name.replace(is_unprintable, " ")
            )),
            error,
            ..Service::default()
        };
        let services = &mut self.schema.files[file.0].services;
        services.push(service);
        (file, services.len() - 1)
    }

    /// Returns the message with code 0 as the error frame, if it has a field for the text and a field for the number.
    fn error_frame(&mut self) -> Option<ErrorFrame> {
        let entry = self.registry.entry(0)?;
        let (id, location) = (entry.message?, entry.location.clone());
        let message = self.schema.message(id);
        let singular = |ty: Type| {
            let fits = |field: &Field| field.ty == ty && field.presence.is_singular();
            message.fields.iter().position(fits)
        };
        let text = singular(Type::Bytes)?;
        let number = Some(singular(Type::Uint32)?);
        if !is_in_riaks_table(0, &message.full_name) {
            let warning =
                format!("{} (0) may be sent instead of any response, given its code and fields", message.full_name);
            self.report.warn(&location, warning);
        }
        let claim = Claim { code: 0, message: id, role: Role::Response, raw: false, emit: true, location };
        let claimed = self.registry.claim(&claim, &self.schema.messages, self.report);
        claimed.then_some(ErrorFrame { code: 0, message: id, text, number })
    }
}
