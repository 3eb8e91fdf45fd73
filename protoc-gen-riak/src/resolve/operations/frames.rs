//! The message-code table, which maps codes to messages.
//!
//! Each declaration that gives a message a code is a claim. Invariant: each code has one message, and each message one
//! code. A claim that contradicts an earlier claim causes an error with both positions, and is ignored.

use std::collections::{BTreeMap, HashMap, HashSet};

use riak_codegen::ident::{Scope, upper_camel_case};
use riak_codegen::model::{Direction, Frame, Message, MessageId, Schema, Type};

use crate::descriptor::option_numbers::option;
use crate::lookup::last_part;
use crate::path::{child, message, step};
use crate::resolve::declarations::Decls;
use crate::resolve::options::annotations;
use crate::resolve::report::{Report, SourceLocation};

/// The side that sends the frame, as far as the claim specifies it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Request,
    Response,
    /// The message is a frame, but the sender is unknown.
    Either,
    /// The claim only has the code. It is unknown whether the message is a frame.
    Unknown,
}

/// A claim: a code given to a message.
#[derive(Clone, Debug)]
pub(crate) struct Claim {
    pub(crate) code: u8,
    pub(crate) message: MessageId,
    pub(crate) role: Role,
    pub(crate) raw: bool,
    /// Whether the claim is made in a file for which code is emitted.
    pub(crate) emit: bool,
    pub(crate) location: SourceLocation,
}

/// The information about one code, merged from all claims.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts from several claims")]
pub(crate) struct CodeEntry {
    pub(crate) name: String,
    pub(crate) message: Option<MessageId>,
    pub(crate) request: bool,
    pub(crate) response: bool,
    /// Whether the message is known to be a frame. If not, the message may only occur inside other messages.
    pub(crate) is_frame: bool,
    pub(crate) raw: bool,
    pub(crate) emit: bool,
    pub(crate) location: SourceLocation,
}

/// The codes of a schema.
#[derive(Debug, Default)]
pub(crate) struct CodeRegistry {
    entries: BTreeMap<u8, CodeEntry>,
    by_message: HashMap<MessageId, u8>,
}

impl CodeRegistry {
    pub(crate) fn entry(&self, code: u8) -> Option<&CodeEntry> {
        self.entries.get(&code)
    }

    pub(crate) fn code_of(&self, message: MessageId) -> Option<u8> {
        self.by_message.get(&message).copied()
    }

    /// Records a claim, and returns whether it is valid.
    pub(crate) fn claim(&mut self, claim: &Claim, messages: &[Message], report: &mut Report) -> bool {
        let &Claim { code, message, .. } = claim;
        let full_name = &messages[message.0].full_name;
        if let Some(entry) = self.entries.get(&code).filter(|entry| entry.message != Some(message)) {
            let text = format!(
                "code {code} of {full_name} is already the code of {} ({}): each code belongs to one message",
                entry.name,
                entry.location.short()
            );
            report.error_once(&claim.location, text);
            return false;
        }
        if let Some(other) = self.by_message.get(&message).filter(|other| **other != code) {
            let text = format!(
                "{full_name} already has the code {other} ({}) and cannot have {code} as well: declare another \
                 message with the same fields",
                self.entries[other].location.short()
            );
            report.error_once(&claim.location, text);
            return false;
        }
        self.by_message.insert(message, code);
        let entry = self.entries.entry(code).or_insert_with(|| CodeEntry {
            name: last_part(full_name).to_owned(),
            message: Some(message),
            raw: claim.raw,
            location: claim.location.clone(),
            ..CodeEntry::default()
        });
        if entry.raw != claim.raw && matches!(claim.role, Role::Request | Role::Response) {
            if entry.request || entry.response {
                let (here, there) = if claim.raw { ("raw", "not") } else { ("not raw", "raw") };
                let text = format!(
                    "{full_name} is {here} here, and {there} elsewhere ({}): a code has one kind of body",
                    entry.location.short()
                );
                report.error(&claim.location, text);
                return false;
            }
            entry.raw = claim.raw;
        }
        entry.request |= claim.role == Role::Request;
        entry.response |= claim.role == Role::Response;
        entry.is_frame |= claim.role != Role::Unknown;
        entry.emit |= claim.emit;
        true
    }

    /// Records a code whose message is in a schema that was not read.
    pub(crate) fn reserve(&mut self, code: u8, name: &str, location: &SourceLocation) {
        self.entries.entry(code).or_insert_with(|| CodeEntry {
            name: name.to_owned(),
            emit: true,
            location: location.clone(),
            ..CodeEntry::default()
        });
    }

    /// Writes the codes into the schema.
    pub(crate) fn finish(self, schema: &mut Schema) {
        let nested = nested_messages(&schema.messages);
        for (&id, &code) in &self.by_message {
            schema.messages[id.0].code = Some(code);
        }
        let mut variants = Scope::new();
        schema.frames = self
            .entries
            .into_iter()
            .filter(|(_, entry)| entry.emit)
            .map(|(code, entry)| Frame {
                code,
                variant: variants.take(&upper_camel_case(&entry.name)),
                direction: direction(&entry, &nested),
                name: entry.name,
                message: entry.message,
                raw: entry.raw,
            })
            .collect();
    }
}

/// Claims the codes that messages declare with `(riak.code)`.
pub(crate) fn claim_declared(decls: &Decls<'_>, schema: &Schema, registry: &mut CodeRegistry, report: &mut Report) {
    for (index, decl) in decls.messages.iter().enumerate() {
        let options = &decl.proto.options().unknown_fields;
        let file = &decls.files[decl.file.0];
        let Some(number) = annotations::read_code(options, &file.foreign_options) else { continue };
        let option = [message::OPTIONS, step(option::CODE)];
        let location = file.locations.find(&child(&decl.path, &option));
        match code(number, &decl.full_name) {
            Ok(code) => {
                let message = MessageId(index);
                let claim = Claim { code, message, role: Role::Either, raw: false, emit: file.emit, location };
                registry.claim(&claim, &schema.messages, report);
            }
            Err(error) => report.error_once(&location, error),
        }
    }
}

/// Returns the messages that other messages contain.
fn nested_messages(messages: &[Message]) -> HashSet<MessageId> {
    let mut nested = HashSet::new();
    for (index, message) in messages.iter().enumerate() {
        for field in &message.fields {
            if let Type::Message(id) | Type::Group(id) = field.ty
                && id.0 != index
            {
                nested.insert(id);
            }
        }
    }
    nested
}

/// Returns the side that sends a frame. It is taken from the operations, or otherwise from the name of the message. If
/// both are unknown, both sides may send the frame. If only a code table has the message, and other messages contain
/// it, the message is nested.
fn direction(entry: &CodeEntry, nested: &HashSet<MessageId>) -> Direction {
    match (entry.request, entry.response) {
        (true, false) => Direction::Request,
        (false, true) => Direction::Response,
        (true, true) => Direction::Both,
        (false, false) => {
            let is_nested = !entry.is_frame && entry.message.is_some_and(|id| nested.contains(&id));
            match named_direction(&entry.name) {
                Direction::Both if is_nested => Direction::Nested,
                named => named,
            }
        }
    }
}

/// Returns the side that sends a frame with this name. If the name ends in neither `Req` nor `Resp`, both sides may
/// send the frame.
pub(crate) fn named_direction(name: &str) -> Direction {
    if name.ends_with("Req") {
        Direction::Request
    } else if name.ends_with("Resp") {
        Direction::Response
    } else {
        Direction::Both
    }
}

/// Converts a number to a code.
///
/// # Errors
///
/// Returns an error message if the number is not a code.
pub(crate) fn code(number: u64, full_name: &str) -> Result<u8, String> {
    u8::try_from(number)
        .map_err(|_| format!("{number} is not a code for {full_name}: a code is from 1 to 255; 0 is for errors"))
}
