//! [`Protocol`]: the messages, codes and operations of Riak's schema, and of the user's own schema.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::LazyLock;

use protoc_gen_riak::resolve::{Options, resolve};
use protoc_gen_riak::source::{self, Sources};
use protoc_gen_riak::{Diagnostics, builtin};
use riak_client::operation::{ErrorFrame, Operation};
use riak_client::{DecodeError, Frame};
use riak_codegen::model::{Kind, MessageId, Schema};
use riak_codegen::suggest::did_you_mean;

use crate::message::DEFAULT_ERROR;
use crate::{operation, quote};

/// Returns Riak's own protocol, from the built-in schemas.
#[must_use]
pub fn riak() -> &'static Protocol {
    static RIAK: LazyLock<Protocol> =
        LazyLock::new(|| Protocol::load(&[], &[], true).expect("the built-in schemas are valid"));
    &RIAK
}

/// A schema, with the message codes of its operations and errors.
pub struct Protocol {
    /// The messages and services.
    pub schema: Schema,
    /// The operations, by the codes of their requests.
    operations: BTreeMap<u8, DynamicOperation>,
    /// The frames that report errors, by their codes.
    errors: BTreeMap<u8, ErrorFrame>,
    /// Whether bytes that the schema does not explain are hidden: unknown fields and extensions, the value of an `Any`,
    /// and the body of a frame with an unknown code.
    pub(crate) hides_unexplained: bool,
}

struct DynamicOperation {
    /// The name of the method, such as `list_keys`.
    method: String,
    operation: &'static Operation,
}

impl Protocol {
    pub(crate) fn load(files: &[PathBuf], include: &[PathBuf], with_riak: bool) -> Result<Self, Diagnostics> {
        let mut loaded = if with_riak {
            source::load_with_riak(files, include)?
        } else {
            source::load(&Sources {
                include: include.into(),
                files: files.into(),
                builtin: builtin::FILES,
                ..Sources::default()
            })?
        };
        // Nothing here shows comments, and converting them to documentation would take a third of the time.
        let infos = loaded.set.file.iter_mut().flat_map(|file| &mut file.source_code_info);
        for location in infos.flat_map(|info| &mut info.location) {
            (location.leading_comments, location.trailing_comments) = (None, None);
        }
        let (schema, _) = resolve(&loaded.set, &loaded.to_generate, &Options::default())?;
        let services = || schema.files.iter().flat_map(|file| &file.services);
        let mut operations = BTreeMap::new();
        for service in services() {
            for declared in &service.operations {
                let method = declared.rust_name.trim_start_matches("r#").to_owned();
                let operation = operation::convert(&schema, service, declared);
                operations.insert(operation.request, DynamicOperation { method, operation });
            }
        }
        let errors = services().filter_map(|service| operation::error_frame(&schema, service));
        let errors = errors.map(|error| (error.code, error)).collect();
        Ok(Self { schema, operations, errors, hides_unexplained: false })
    }

    /// Makes the fields with `debug_redact` secrets, whatever their types, and hides the bytes that the schema does not
    /// explain, because nothing marks the secrets in them.
    pub(crate) fn hide_possible_secrets(&mut self) {
        self.hides_unexplained = true;
        for message in &mut self.schema.messages {
            for field in &mut message.fields {
                if field.redacted {
                    field.kind = Kind::Secret;
                }
            }
        }
    }

    /// Returns the operation whose request has this code.
    #[must_use]
    pub fn operation(&self, code: u8) -> Option<&'static Operation> {
        self.operations.get(&code).map(|found| found.operation)
    }

    /// Returns the name of the operation whose request has this code, such as `list-keys`.
    #[must_use]
    pub fn operation_name(&self, code: u8) -> Option<String> {
        Some(self.operations.get(&code)?.method.replace('_', "-"))
    }

    /// Reports whether frames with this code report errors.
    #[must_use]
    pub fn is_error(&self, code: u8) -> bool {
        self.errors.contains_key(&code)
    }

    /// Returns the text of an error; `None` if the frame does not report an error.
    ///
    /// # Errors
    ///
    /// If the body is malformed.
    #[must_use]
    pub fn error_text<'a>(&self, frame: &'a Frame) -> Option<Result<&'a [u8], DecodeError>> {
        let error = self.errors.get(&frame.code)?;
        Some(error.read(&frame.body).map(|(text, _)| text))
    }

    /// Returns the name of the message with this code.
    #[must_use]
    pub fn name(&self, code: u8) -> Option<&str> {
        let default_error = self.is_error(code).then_some(DEFAULT_ERROR);
        self.frame(code).map(|frame| &*frame.name).or(default_error)
    }

    /// Returns the message that is the body of frames with this code. `None` if there is no such code, or the body is
    /// not protobuf.
    #[must_use]
    pub fn body(&self, code: u8) -> Option<MessageId> {
        self.frame(code).filter(|frame| !frame.raw)?.message
    }

    fn frame(&self, code: u8) -> Option<&riak_codegen::model::Frame> {
        let index = self.schema.frames.binary_search_by_key(&code, |frame| frame.code).ok()?;
        self.schema.frames.get(index)
    }

    /// Returns the message with this full name.
    ///
    /// # Errors
    ///
    /// If there is no such message. The text names the message with the most similar name.
    pub fn message(&self, name: &str) -> Result<MessageId, String> {
        let name = name.trim_start_matches('.');
        let names = || self.schema.messages.iter().map(|message| &*message.full_name);
        let found = names().position(|full_name| full_name == name).map(MessageId);
        found.ok_or_else(|| format!("there is no message {}{}", quote::argument(name), did_you_mean(name, names())))
    }

    /// Returns the message code of a request. `name` is the name of an operation, such as `list-keys`, or of a message,
    /// such as `RpbListKeysReq`.
    ///
    /// # Errors
    ///
    /// If there is no such request. The text names the request with the most similar name, or else some requests of
    /// the schema. If the request is one of Riak's, the text also says why it is missing.
    pub fn request(&self, name: &str) -> Result<u8, String> {
        self.find_request(name).ok_or_else(|| {
            let names = self.operations.keys().filter_map(|code| self.name(*code));
            let hint = did_you_mean(name, names.chain(self.operations.values().map(|found| &*found.method)));
            let hint = if hint.is_empty() { self.example_requests() } else { hint };
            let text = format!("there is no request {}{}", quote::argument(name), hint.replace('_', "-"));
            if riak().find_request(name).is_none() {
                return text;
            }
            // Every release has this method, so a schema with the method includes a copy of Riak's schema.
            if self.operations.values().any(|found| found.operation.name == "RiakKv.Get") {
                return format!(
                    "{text}\nyour copy of Riak's schema lacks {name}: without --proto, the built-in schema is used"
                );
            }
            format!("{text}\nRiak's schema was left out because it conflicts with yours: {name} works without --proto")
        })
    }

    fn find_request(&self, name: &str) -> Option<u8> {
        let method = name.replace('-', "_").to_lowercase();
        let mut operations = self.operations.iter();
        let found = operations.find(|(code, found)| found.method == method || self.name(**code) == Some(name));
        found.map(|(code, _)| *code)
    }

    /// Returns a suffix for an error message, which names up to four requests of the schema.
    fn example_requests(&self) -> String {
        let mut names = vec!["get", "put", "delete", "list_keys"];
        if names.iter().any(|name| self.find_request(name).is_none()) {
            names = self.operations.values().map(|found| &*found.method).take(4).collect();
        }
        match &names[..] {
            [] => "; the schema has no requests".to_owned(),
            [only] => format!("; the only one is {only}"),
            [others @ .., last] => format!("; some are {} and {last}", others.join(", ")),
        }
    }

    /// Reports whether the response to a request is a stream. `false` if the request is malformed or unknown.
    #[must_use]
    pub fn is_streamed(&self, request: &Frame) -> bool {
        self.operation(request.code).is_some_and(|operation| operation.is_streamed(&request.body).unwrap_or(false))
    }

    /// Reports whether a response is the last response to a request.
    #[must_use]
    pub fn is_last_response(&self, request: &Frame, response: &Frame) -> bool {
        if self.is_error(response.code) || !self.is_streamed(request) {
            return true;
        }
        let end = self.operation(request.code).and_then(|operation| operation.stream_end(response.code));
        // A malformed body has no flag.
        end.is_none_or(|end| end.is_last(&response.body).unwrap_or(false))
    }
}
