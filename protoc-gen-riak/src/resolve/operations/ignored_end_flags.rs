//! Refuses methods that ignore the field `done` of their response.
//!
//! In Riak's streams, the bool field `done` is true in the last response. In other protocols, a field with this name may
//! mean anything, for example the state of a task. So the error is only for schemas that import Riak's messages, and
//! for messages whose codes are in a table, as Riak's are. The option `done` says what the field means.

use riak_codegen::model::{Message, MessageId};

use super::message_codes::CodeSource;
use super::method::DeclaredMethod;
use super::riak_codes::imports_riak_messages;
use super::services::ServiceResolver;

/// How a method ignores the field `done` of its response.
enum IgnoredEndFlag {
    /// The method returns a single response.
    SingleResponse,
    /// The method returns a stream, and another frame marks its end.
    OtherEnd,
}

impl ServiceResolver<'_, '_> {
    /// Reports an error if a method ignores the field `done` of its response.
    pub(super) fn report_ignored_end_flag(&mut self, method: &DeclaredMethod<'_>, response: MessageId) {
        let Some(ignored) = self.ignored_end_flag(method, response) else { return };
        let (name, response) = (&method.site.full_name, &self.schema.message(response).full_name);
        let text = match ignored {
            IgnoredEndFlag::SingleResponse => format!(
                "{name} returns a single {response}, whose field \"done\" ends a stream in Riak's protocol: if the server \
                 sends several responses, other calls get the wrong ones. For a stream, write returns (stream …) and \
                 option (riak.operation) = {{ done: \"done\" }}; for a single response, write {{ done: \"\" }}"
            ),
            IgnoredEndFlag::OtherEnd => format!(
                "the field \"done\" of {response} does not end the stream of {name}, as it would in Riak's protocol, so \
                 that the client waits for another frame: write option (riak.operation) = {{ done: \"done\" }}, or \
                 {{ done: \"\" }} if the server sends this frame"
            ),
        };
        self.report.error(&method.site.name_location(), text);
    }

    fn ignored_end_flag(&self, method: &DeclaredMethod<'_>, response: MessageId) -> Option<IgnoredEndFlag> {
        let has_end_flag = flag_named(self.schema.message(response), "done").is_some();
        let is_in_table = || self.message_codes.get(&response).is_some_and(|code| code.source == CodeSource::Table);
        let may_be_riaks = || is_in_table() || imports_riak_messages(self.decls, method.site.file);
        if method.options.done.is_some() || !has_end_flag || !may_be_riaks() {
            return None;
        }
        let is_stream = method.proto.server_streaming();
        Some(if is_stream { IgnoredEndFlag::OtherEnd } else { IgnoredEndFlag::SingleResponse })
    }
}

/// Returns the index of the field with this name, if the field can ask for a stream or mark its last response.
pub(super) fn flag_named(message: &Message, name: &str) -> Option<usize> {
    message.fields.iter().position(|field| field.name == name && field.is_flag())
}
