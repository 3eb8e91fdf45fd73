//! Adds operations to a schema, based on its code table.
//!
//! A table only maps codes to messages. Request and response pairs are inferred from names, and streams from fields.
//! Options in the schema take precedence. Invariant: each inference causes a warning, unless Riak's own table has the
//! same row, and a row that contradicts the schema is an error.

use std::collections::{BTreeMap, HashMap};

use riak_codegen::model::{Direction, Docs, File, FileId, MessageId, Schema};
use riak_codegen::suggest::did_you_mean;

use super::frames::{Claim, CodeRegistry, Role, named_direction};
use super::inferred_services::{ServiceId, ServiceKey};
use super::pairs::PairWarning;
use super::table_rows::{can_refer_to, files_named, is_named, messages_named};
use crate::lookup::last_part;
use crate::resolve::declarations::Decls;
use crate::resolve::declarations::messages::empty_message;
use crate::resolve::declarations::names::Names;
use crate::resolve::options::codes::{CodeRow, CodeTable};
use crate::resolve::report::Report;
use crate::riak_schema::is_in_riaks_table;

/// The state of applying a table to a schema.
pub(crate) struct Inference<'r> {
    pub(super) table: &'r CodeTable,
    pub(super) decls: &'r Decls<'r>,
    pub(super) names: &'r mut Names,
    pub(super) schema: &'r mut Schema,
    pub(super) registry: &'r mut CodeRegistry,
    pub(super) report: &'r mut Report,
    /// The additional file for messages that belong to no file, or `None` if it has not been created yet.
    extra_file: Option<FileId>,
    /// The services to which operations were added.
    pub(super) services: HashMap<ServiceKey, ServiceId>,
}

impl<'r> Inference<'r> {
    pub(crate) fn new(
        table: &'r CodeTable,
        decls: &'r Decls<'r>,
        names: &'r mut Names,
        schema: &'r mut Schema,
        registry: &'r mut CodeRegistry,
        report: &'r mut Report,
    ) -> Self {
        Self { table, decls, names, schema, registry, report, extra_file: None, services: HashMap::new() }
    }

    /// Applies the table. Returns the warnings that the caller has to report after it has named the methods.
    pub(crate) fn apply(mut self) -> Vec<PairWarning> {
        let mut unread_rows: BTreeMap<String, Vec<&CodeRow>> = BTreeMap::new();
        let mut raw = Vec::new();
        for row in &self.table.rows {
            match self.find_message(row) {
                RowMessage::Message(id) => self.claim(row, id, false),
                RowMessage::Contradiction | RowMessage::Extern => {}
                RowMessage::NotRead(file) => {
                    self.registry.reserve(row.code, &row.name, &row.location);
                    unread_rows.entry(file).or_default().push(row);
                }
                RowMessage::Empty(file) => {
                    let is_raw = named_direction(&row.name) == Direction::Both && row.name.ends_with("Msg");
                    let id = self.add_message(row, file);
                    self.claim(row, id, is_raw);
                    if is_raw {
                        raw.push((row, id));
                    }
                    self.warn_about_missing_message(row, is_raw);
                }
            }
        }
        for (file, mut rows) in unread_rows {
            rows.retain(|row| !is_in_riaks_table(row.code, &row.name));
            let Some(first) = rows.first() else { continue };
            let text = format!(
                "{file}.proto is not among the schemas: {} of its codes have a name, but no message ({})",
                rows.len(),
                rows.iter().map(|row| row.name.as_str()).collect::<Vec<_>>().join(", ")
            );
            self.report.warn(&first.location, text);
        }
        let mut pair_warnings = Vec::new();
        for row in &self.table.rows {
            if named_direction(&row.name) == Direction::Request {
                pair_warnings.extend(self.add_paired_operation(row));
            }
        }
        for (row, id) in raw {
            self.add_raw_operation(row, id);
        }
        self.warn_without_requests();
        pair_warnings
    }

    /// Adds a warning if no operation was inferred because no message name in the table ends in `Req`.
    fn warn_without_requests(&mut self) {
        let has_operations = self.schema.services().any(|service| !service.operations.is_empty());
        let has_request = self.table.rows.iter().any(|row| named_direction(&row.name) == Direction::Request);
        if let Some(first) = self.table.rows.first().filter(|_| !has_operations && !has_request) {
            let text = "this table has no request, such as GetReq with the response GetResp: its messages get codes, \
                        but no methods; declare an rpc for each request to give it one";
            self.report.warn(&first.location, text);
        }
    }

    /// Finds the message that a row refers to.
    fn find_message(&mut self, row: &CodeRow) -> RowMessage {
        if let Some(entry) = self.registry.entry(row.code) {
            if entry.message.map_or(entry.name == last_part(&row.name), |id| can_refer_to(self.schema, row, id)) {
                return entry.message.map_or(RowMessage::Extern, RowMessage::Message);
            }
            let text = format!(
                "code {} belongs to {} in the schema ({}), and to {} here",
                row.code,
                entry.message.map_or(&entry.name, |id| &self.schema.message(id).full_name),
                entry.location.short(),
                row.name
            );
            self.report.error(&row.location, text);
            return RowMessage::Contradiction;
        }
        let candidates = messages_named(self.schema, row);
        let file = row.file.is_some().then(|| files_named(self.schema, row).first().copied());
        match (candidates.as_slice(), file) {
            (&[id], _) => RowMessage::Message(id),
            ([], None) => RowMessage::Empty(self.counterpart_file(row)),
            ([], Some(Some(file))) if self.schema.files[file.0].emit => RowMessage::Empty(Some(file)),
            ([], Some(Some(_))) => RowMessage::Extern,
            ([], Some(None)) => RowMessage::NotRead(row.file.clone().unwrap_or_default()),
            _ => {
                let names: Vec<&str> = candidates.iter().map(|id| &*self.schema.message(*id).full_name).collect();
                let (name, names) = (&row.name, names.join(", "));
                let text =
                    format!("several messages are called {name} ({names}): write the full name of one, or its file");
                self.report.error(&row.location, text);
                RowMessage::Contradiction
            }
        }
    }

    /// For a row without a file, returns the file of the matching response or request.
    fn counterpart_file(&self, row: &CodeRow) -> Option<FileId> {
        let counterpart = match named_direction(&row.name) {
            Direction::Request => format!("{}Resp", row.name.strip_suffix("Req")?),
            Direction::Response => format!("{}Req", row.name.strip_suffix("Resp")?),
            _ => return None,
        };
        let found = self.schema.messages.iter().find(|message| is_named(message, &counterpart))?;
        self.schema.files[found.file.0].emit.then_some(found.file)
    }

    fn claim(&mut self, row: &CodeRow, message: MessageId, raw: bool) {
        let file = self.schema.message(message).file;
        let claim = Claim {
            code: row.code,
            message,
            role: Role::Unknown,
            raw,
            emit: self.schema.files[file.0].emit,
            location: row.location.clone(),
        };
        self.registry.claim(&claim, &self.schema.messages, self.report);
    }

    /// Adds an empty message to a file. If `file` is `None`, adds it to the additional file.
    fn add_message(&mut self, row: &CodeRow, file: Option<FileId>) -> MessageId {
        let file = file.unwrap_or_else(|| self.extra_file());
        let id = MessageId(self.schema.messages.len());
        let names = self.names.add_message(file, &row.name);
        let docs = format!("Frame {}, for which the schema has no message.", row.code);
        let docs = Docs { lines: vec![docs] };
        self.schema.messages.push(empty_message(row.name.clone(), &names, file, docs));
        self.schema.files[file.0].messages.push(id);
        id
    }

    /// Returns the additional file, and creates it if necessary.
    fn extra_file(&mut self) -> FileId {
        if let Some(file) = self.extra_file {
            return file;
        }
        let file = self.names.add_file("frames");
        let module = self.names.files[file.0].clone();
        self.schema.files.push(File {
            name: format!("{}.proto", module.join("/")),
            module,
            docs: Docs { lines: vec!["Frames for which no schema has a message.".to_owned()] },
            emit: true,
            ..File::default()
        });
        self.extra_file = Some(file);
        file
    }

    fn warn_about_missing_message(&mut self, row: &CodeRow, raw: bool) {
        let consequence = if raw {
            "its body is treated as bytes that are not protobuf, and it gets the response in a frame of the same code"
        } else if named_direction(&row.name) == Direction::Both {
            "it is treated as a frame without a body, and gets no method unless you declare the message and an rpc"
        } else {
            "it is treated as a frame without a body"
        };
        let is_in_table = |name: &&str| self.table.rows.iter().any(|row| last_part(&row.name) == *name);
        let names = self.schema.messages.iter().map(|message| last_part(&message.full_name));
        let hint = did_you_mean(last_part(&row.name), names.filter(|name| !is_in_table(name)));
        let text = format!("the schema has no message {} ({}): {consequence}{hint}", row.name, row.code);
        self.warn(row, text);
    }

    /// Adds a warning about a row that is not in Riak's own table.
    pub(super) fn warn(&mut self, row: &CodeRow, text: String) {
        if !is_in_riaks_table(row.code, &row.name) {
            self.report.warn(&row.location, text);
        }
    }
}

/// The result of looking up the message of a row.
enum RowMessage {
    Message(MessageId),
    /// The message is not declared. An empty message is added to this file, or to the additional file if this is
    /// `None`.
    Empty(Option<FileId>),
    /// The message is in a schema that was not read.
    NotRead(String),
    /// An extern path maps the message to another crate.
    Extern,
    /// The row contradicts the schema. This has already been reported.
    Contradiction,
}
