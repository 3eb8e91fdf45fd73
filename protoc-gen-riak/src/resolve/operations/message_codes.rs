//! Finds the codes of messages: in the options of the schema, or otherwise in the code table.

use std::collections::HashMap;

use riak_codegen::model::{MessageId, Schema};

use super::services::operation_options;
use super::table_rows::messages_named;
use crate::resolve::declarations::{Decls, TypeDecl};
use crate::resolve::options::annotations;
use crate::resolve::options::codes::CodeTable;

/// The code of a message, which may be out of range.
#[derive(Clone, Copy, Debug)]
pub(super) struct MessageCode {
    pub(super) number: u64,
    pub(super) source: CodeSource,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum CodeSource {
    /// An option of the message, or of a method.
    Option,
    Table,
}

/// Returns the codes from the options of messages, or otherwise from the options of methods, or otherwise from the
/// table. A row that is ambiguous or contradicts the schema is reported when the table is applied to the schema.
pub(super) fn message_codes(
    decls: &Decls<'_>,
    schema: &Schema,
    table: Option<&CodeTable>,
) -> HashMap<MessageId, MessageCode> {
    let in_option = |number| MessageCode { number, source: CodeSource::Option };
    let codes = decls.messages.iter().enumerate().filter_map(|(index, decl)| {
        let foreign_options = &decls.files[decl.file.0].foreign_options;
        let code = annotations::read_code(&decl.proto.options().unknown_fields, foreign_options)?;
        Some((MessageId(index), in_option(code)))
    });
    let mut codes: HashMap<MessageId, MessageCode> = codes.collect();
    let operations = decls.files.iter().flat_map(|file| {
        let methods = file.proto.service.iter().flat_map(|service| &service.method);
        methods.filter_map(move |method| Some((method, operation_options(file, method)?.ok()?)))
    });
    for (method, operation) in operations {
        for (name, code) in [(method.input_type(), operation.request), (method.output_type(), operation.response)] {
            if let (Some(TypeDecl::Message(id)), Some(code)) = (decls.symbol(name), code) {
                codes.entry(id).or_insert(in_option(code.into()));
            }
        }
    }
    for row in table.into_iter().flat_map(|table| &table.rows) {
        if let [id] = messages_named(schema, row)[..] {
            codes.entry(id).or_insert(MessageCode { number: row.code.into(), source: CodeSource::Table });
        }
    }
    codes
}
