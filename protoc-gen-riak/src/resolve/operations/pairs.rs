//! Pairs the requests in a code table with their responses, and makes an operation of each pair.
//!
//! A *code table* gives each message the code that identifies it on the wire, but does not say which response answers
//! which request. That is inferred from the names. A request and its response form an *operation*, which becomes a
//! method of the client. For example, these two *rows* of `code,name,file` become the operation `ListKeys`:
//!
//! ```text
//! 17,RpbListKeysReq,riak_kv
//! 18,RpbListKeysResp,riak_kv
//! ```
//!
//! Whether the response is a stream is inferred from two `bool` fields:
//!
//! | the response has `done` | the request has `stream` | the response is                   |
//! |-------------------------|--------------------------|-----------------------------------|
//! | no                      | either                   | one frame                         |
//! | yes                     | no                       | a stream                          |
//! | yes                     | yes                      | a stream if `stream` is set       |
//!
//! Each operation is a guess, so it causes a warning, unless Riak's own code table has the same request.

use riak_codegen::model::{MessageId, Mode, Operation, Schema};

use super::frames::{Claim, Role};
use super::ignored_end_flags::flag_named;
use super::infer::Inference;
use super::inferred_names::operation_name;
use super::table_rows::{is_named, short_name};
use crate::resolve::declarations::externs::is_generated;
use crate::resolve::options::codes::CodeRow;
use crate::resolve::report::{Report, SourceLocation};
use crate::riak_schema::is_in_riaks_table;

/// The warning about an inferred pair. It is reported after all methods are named, because a method gets another name if
/// its usual name is taken, such as `new_` for `new`.
pub(crate) struct PairWarning {
    request_code: u8,
    location: SourceLocation,
    text: String,
}

impl PairWarning {
    /// Reports the warning, with the name that the pair's method has in `schema`.
    pub(crate) fn report(&self, schema: &Schema, report: &mut Report) {
        let mut operations = schema.services().flat_map(|service| &service.operations);
        // The operation is missing only if its codes have caused an error.
        if let Some(operation) = operations.find(|operation| operation.request_code == self.request_code) {
            report.warn(&self.location, format!("{}; the method is `{}`", self.text, operation.rust_name));
        }
    }
}

impl Inference<'_> {
    /// Adds an operation for a row whose name ends in `Req`, if there is a matching response. Returns the warning about
    /// the pair, unless Riak's own table has the row.
    pub(super) fn add_paired_operation(&mut self, row: &CodeRow) -> Option<PairWarning> {
        let request = self.request_without_operation(row)?;
        let shown_row = format!("{} ({})", row.name, row.code);
        let responses = self.possible_responses(row, request);
        let show = |&(code, id): &(u8, MessageId)| format!("{} ({code})", self.schema.message(id).full_name);
        let shown_responses = responses.iter().map(show).collect::<Vec<_>>().join(" or ");
        let [(response_code, response)] = responses[..] else {
            let reason = if responses.is_empty() {
                format!("no code belongs to a message {} of the request's package", response_name(&row.name))
            } else {
                format!("the response could be {shown_responses}, and no rpc says which")
            };
            let consequence = "gets a type and a code, but no method; declare an rpc to give it one";
            self.warn(row, format!("{reason}: {shown_row} {consequence}"));
            return None;
        };
        let mode = self.mode(request, response);
        self.add_operation(row, Operation { response, response_code, mode, ..self.request_half(row, request) });
        (!is_in_riaks_table(row.code, &row.name)).then(|| {
            let frames = describe_frames(mode);
            let text = format!("{shown_row} gets the response {shown_responses} in {frames}, according to their names");
            PairWarning { request_code: row.code, location: row.location.clone(), text }
        })
    }

    /// Adds an operation for a row such as `104,TsTtbMsg`, whose body is not protobuf. Its response has the same code.
    pub(super) fn add_raw_operation(&mut self, row: &CodeRow, message: MessageId) {
        let request_half = self.request_half(row, message);
        self.add_operation(row, Operation { response: message, response_code: row.code, raw: true, ..request_half });
    }

    /// Returns the message with the code of a row, if this crate has yet to generate an operation that sends it.
    fn request_without_operation(&self, row: &CodeRow) -> Option<MessageId> {
        // The registry has all that is known about each code, such as whether an operation sends it as a request.
        let entry = self.registry.entry(row.code)?;
        let (message, has_operation) = (entry.message?, entry.request);
        // Rust does not let this crate implement the trait `Request` for a type of another crate.
        let is_in_this_crate = entry.emit && is_generated(self.schema, self.schema.message(message));
        (is_in_this_crate && !has_operation).then_some(message)
    }

    /// Returns the code and the id of each message that could be the response to `request`, the message of `row`.
    ///
    /// The response to `a.GetReq` is `a.GetResp`. If no such message has a code, it is another `GetResp` of the package
    /// `a`, such as `a.Responses.GetResp`, unless that one has a request of its own. A message whose row differs from
    /// `row` only in its suffix takes precedence. A message of another package is never the response.
    fn possible_responses(&self, row: &CodeRow, request: MessageId) -> Vec<(u8, MessageId)> {
        let expected_name = response_name(&self.schema.message(request).full_name);
        let in_package = || self.messages_with_codes().filter(|&(_, id)| self.may_share_package(request, id));
        if let Some(response) = in_package().find(|&(_, id)| self.schema.message(id).full_name == expected_name) {
            return vec![response];
        }
        let has_matching_row = |code| self.row_with_code(code).is_some_and(|it| it.name == response_name(&row.name));
        let is_named_like_request = |id: MessageId| {
            let response = self.schema.message(id);
            // The name of an empty message is the one in its row, which may lack the package and the outer messages.
            match (self.is_declared(request), self.is_declared(id)) {
                (true, true) => short_name(&response.full_name) == short_name(&expected_name),
                (false, true) => is_named(response, &expected_name),
                (_, false) => is_named(self.schema.message(request), &request_name(&response.full_name)),
            }
        };
        let mut responses: Vec<_> = in_package()
            .filter(|&(code, id)| has_matching_row(code) || is_named_like_request(id))
            .filter(|&(code, id)| !self.has_other_request(code, id, request))
            .collect();
        if responses.iter().any(|&(code, _)| has_matching_row(code)) {
            responses.retain(|&(code, _)| has_matching_row(code));
        }
        responses
    }

    /// Reports whether a schema declares a message. Otherwise, it is the empty message of a row.
    fn is_declared(&self, id: MessageId) -> bool {
        id.0 < self.decls.messages.len()
    }

    /// Reports whether two messages are in the same package, or the package of one of them is unknown.
    fn may_share_package(&self, one: MessageId, other: MessageId) -> bool {
        self.package(one).zip(self.package(other)).is_none_or(|(one, other)| one == other)
    }

    /// Returns the package of a message with a code. It is unknown for the empty message of a row that names no file.
    fn package(&self, id: MessageId) -> Option<&str> {
        let has_file = self.is_declared(id) || self.row_with_code(self.registry.code_of(id)?)?.file.is_some();
        has_file.then(|| self.decls.files[self.schema.message(id).file.0].proto.package())
    }

    /// Reports whether a response belongs to another request than `request`, by its name in the schema or in the table.
    fn has_other_request(&self, code: u8, response: MessageId, request: MessageId) -> bool {
        let name_in_schema = request_name(&self.schema.message(response).full_name);
        let is_other_row = |name: String| {
            !is_named(self.schema.message(request), &name) && self.table.rows.iter().any(|row| row.name == name)
        };
        self.messages_with_codes().any(|(_, id)| self.schema.message(id).full_name == name_in_schema)
            || self.row_with_code(code).is_some_and(|row| is_other_row(request_name(&row.name)))
    }

    fn messages_with_codes(&self) -> impl Iterator<Item = (u8, MessageId)> {
        (0..=u8::MAX).filter_map(|code| Some((code, self.registry.entry(code)?.message?)))
    }

    fn row_with_code(&self, code: u8) -> Option<&CodeRow> {
        self.table.rows.iter().find(|row| row.code == code)
    }

    /// Decides whether the response is a stream. In the result, `done` and `stream_if` are the indexes of the fields.
    fn mode(&self, request: MessageId, response: MessageId) -> Mode {
        let Some(done) = flag_named(self.schema.message(response), "done") else { return Mode::Unary };
        match flag_named(self.schema.message(request), "stream") {
            Some(stream_if) => Mode::Conditional { done: Some(done), stream_if },
            None => Mode::Stream { done: Some(done) },
        }
    }

    /// Returns an operation with all that follows from its request. The caller has to set the response.
    fn request_half(&self, row: &CodeRow, request: MessageId) -> Operation {
        let message = self.schema.message(request);
        Operation {
            name: operation_name(self.table, row),
            request,
            request_code: row.code,
            docs: message.docs.clone(),
            deprecated: message.deprecated,
            ..Operation::default()
        }
    }

    /// Records the two codes of an operation as those of a request and a response, and adds the operation to a service.
    /// If the codes contradict the schema, the registry reports an error, and the operation is left out.
    fn add_operation(&mut self, row: &CodeRow, operation: Operation) {
        for (code, message, role) in [
            (operation.request_code, operation.request, Role::Request),
            (operation.response_code, operation.response, Role::Response),
        ] {
            let claim = Claim { code, message, role, raw: operation.raw, emit: true, location: row.location.clone() };
            let is_accepted = self.registry.claim(&claim, &self.schema.messages, self.report);
            if !is_accepted {
                return;
            }
        }
        self.add_to_service(row, operation);
    }
}

/// Describes the frames of a response, for the warning.
fn describe_frames(mode: Mode) -> &'static str {
    match mode {
        Mode::Conditional { .. } => "one frame, or several with \"stream\", the last with \"done\"",
        Mode::Stream { .. } => "several frames, the last with \"done\"",
        Mode::Unary => "one frame",
    }
}

fn response_name(request: &str) -> String {
    format!("{}Resp", request.strip_suffix("Req").unwrap_or(request))
}

fn request_name(response: &str) -> String {
    format!("{}Req", response.strip_suffix("Resp").unwrap_or(response))
}
