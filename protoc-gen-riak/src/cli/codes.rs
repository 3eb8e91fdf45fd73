//! `protoc-gen-riak codes`: prints the message-code table of a schema.
//!
//! The output has one line, or one JSON object, for each code, in ascending order.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fmt::Write as _;

use riak_codegen::model::{Cost, Direction, Mode, Operation, Retry, Schema};

use super::flags::Flags;
use super::report::json_string;
use super::{Failure, print_result};
use crate::printable::printable;

/// Runs the command.
pub(super) fn run(args: &[OsString]) -> Result<(), Failure> {
    let flags = Flags::parse(args)?;
    if flags.out.is_some() || flags.check {
        let option = if flags.check { "--check" } else { "-o" };
        return Err(Failure::Usage(format!("only the command generate has the option {option}")));
    }
    let format = match flags.format.as_deref() {
        None | Some("text") => format_text,
        Some("json") => format_json,
        Some(other) => {
            return Err(Failure::Usage(format!("there is no format {other}: write text or json")));
        }
    };
    let (schema, warnings) = flags.config.schema(&flags.files, &flags.include)?;
    flags.error_format.print_warnings(&warnings);
    print_result(&format(&schema))
}

/// One row of the table.
struct Row<'s> {
    code: u8,
    name: &'s str,
    file: &'s str,
    direction: &'static str,
    operation: Option<&'s Operation>,
}

fn rows(schema: &Schema) -> Vec<Row<'_>> {
    let operations: BTreeMap<u8, &Operation> = schema
        .files
        .iter()
        .flat_map(|file| &file.services)
        .flat_map(|service| &service.operations)
        .map(|operation| (operation.request_code, operation))
        .collect();
    schema
        .frames
        .iter()
        .map(|frame| Row {
            code: frame.code,
            name: &frame.name,
            file: frame.message.map_or("", |id| &schema.files[schema.message(id).file.0].name),
            direction: match frame.direction {
                Direction::Request => "request",
                Direction::Response => "response",
                Direction::Both => "both",
                Direction::Nested => "nested",
            },
            operation: operations.get(&frame.code).copied(),
        })
        .collect()
}

/// Describes the number of responses.
fn response_count(operation: &Operation) -> &'static str {
    match operation.mode {
        Mode::Unary => "one",
        Mode::Stream { .. } => "many",
        Mode::Conditional { .. } => "many if asked",
    }
}

fn retry(operation: &Operation) -> &'static str {
    match operation.retry {
        Retry::Safe | Retry::ReadOnly => "safe",
        Retry::IfUnsent => "if unsent",
        Retry::IfContext => "if context",
        _ => "never",
    }
}

fn format_text(schema: &Schema) -> String {
    let rows = rows(schema);
    let width = |column: fn(&Row<'_>) -> usize| rows.iter().map(column).max().unwrap_or(0);
    let (name_width, file_width) = (width(|row| row.name.len()), width(|row| row.file.len()));
    let mut text = String::new();
    for Row { code, name, file, direction, operation } in &rows {
        let mut line = format!("{code:>3}  {name:<name_width$}  {file:<file_width$}  {direction:<8}");
        if let Some(operation) = operation {
            let cost = if operation.cost == Cost::Long { ", long" } else { "" };
            let _ = write!(
                line,
                "  {} -> {}, {}, retry {}{cost}",
                operation.name,
                operation.response_code,
                response_count(operation),
                retry(operation),
            );
        }
        text.push_str(&printable(line.trim_end()));
        text.push('\n');
    }
    text
}

fn format_json(schema: &Schema) -> String {
    let objects: Vec<String> = rows(schema)
        .iter()
        .map(|row| {
            let mut object = format!(
                "{{\"code\": {}, \"name\": {}, \"file\": {}, \"direction\": {}",
                row.code,
                json_string(row.name),
                json_string(row.file),
                json_string(row.direction),
            );
            if let Some(operation) = row.operation {
                let alternatives: Vec<String> =
                    operation.alternatives.iter().map(|(code, _)| code.to_string()).collect();
                let _ = write!(
                    object,
                    ", \"operation\": {}, \"response\": {}, \"alternatives\": [{}], \"frames\": {}, \
                     \"retry\": {}, \"long\": {}",
                    json_string(&operation.name),
                    operation.response_code,
                    alternatives.join(", "),
                    json_string(response_count(operation)),
                    json_string(retry(operation)),
                    operation.cost == Cost::Long,
                );
            }
            object.push('}');
            object
        })
        .collect();
    format!("[\n  {}\n]\n", objects.join(",\n  "))
}
