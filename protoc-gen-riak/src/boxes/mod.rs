//! The setting `boxed`, which puts messages into a `Box`, and the warning that suggests the setting.
//!
//! The fields of messages in other crates are not changed.

mod sizes;

use riak_codegen::model::{Field, MessageId, Schema};

use sizes::Sizes;

use crate::Diagnostic;
use crate::lookup::{is_within, join, without_dot};
use crate::resolve::is_generated;

/// The size in bytes above which a message causes a warning.
const LARGE_MESSAGE_SIZE: u64 = 4096;

/// The number of bytes that a `Box` for each nested message must save. Otherwise, there is no warning.
const MIN_SAVED_SIZE: u64 = 128;

/// Puts messages into a `Box`, in all fields that match a path in `rules`. Returns a warning for each rule without
/// effect.
pub(crate) fn apply(schema: &mut Schema, rules: &[String]) -> Vec<Diagnostic> {
    let mut is_used = vec![false; rules.len()];
    for message in schema.messages.iter_mut().filter(|message| message.path.root.is_none()) {
        for field in message.fields.iter_mut().filter(|field| field.embedded().is_some()) {
            let name = format!("{}.{}", message.full_name, field.name);
            for (rule, is_used) in rules.iter().zip(&mut is_used) {
                if is_within(&name, without_dot(rule)) {
                    field.boxed = true;
                    *is_used = true;
                }
            }
        }
    }
    let unused = rules.iter().zip(is_used).filter(|(_, is_used)| !is_used);
    let warning = |rule| {
        let advice = oneof_advice(schema, rule).unwrap_or_default();
        format!("the rule boxed={rule} has no effect: it matches no singular message field{advice}")
    };
    unused.map(|(rule, _)| Diagnostic::new("", 0, 0, warning(rule))).collect()
}

/// If the path of a rule is at or below a oneof with message fields, returns a sentence with the paths of these fields.
fn oneof_advice(schema: &Schema, rule: &str) -> Option<String> {
    let messages = schema.messages.iter().filter(|message| message.path.root.is_none());
    let mut oneofs = messages.flat_map(|message| message.oneofs.iter().map(move |oneof| (message, oneof)));
    let (message, oneof) =
        oneofs.find(|(message, oneof)| is_within(without_dot(rule), &join(&message.full_name, &oneof.name)))?;
    let fields = oneof.variants.iter().map(|(index, _)| &message.fields[*index]);
    let message_fields = fields.filter(|field| field.embedded().is_some());
    let rules: Vec<String> =
        message_fields.map(|field| format!("boxed=.{}.{}", message.full_name, field.name)).collect();
    (!rules.is_empty())
        .then(|| format!(". The path of a field does not include its oneof: set {}", rules.join(" and ")))
}

/// Returns a warning for each message that takes much memory because of its nested messages.
///
/// A message that contains such a message is measured as if the advice had been followed, so that it gets a warning of
/// its own only if it needs one.
pub(crate) fn suggest(schema: &Schema) -> Vec<Diagnostic> {
    let mut sizes = Sizes::new(schema);
    let mut warnings = Vec::new();
    let mut stack: Vec<MessageId> = (0..schema.messages.len()).rev().map(MessageId).collect();
    // An explicit stack replaces recursion, so that deeply nested schemas cannot overflow the call stack.
    while let Some(&id) = stack.last() {
        if sizes.layouts[id.0].is_some() {
            stack.pop();
            continue;
        }
        let message = schema.message(id);
        let nested = message.fields.iter().filter(|field| !field.boxed).filter_map(Field::embedded);
        let without_size: Vec<MessageId> = nested.filter(|id| sizes.layouts[id.0].is_none()).collect();
        if !without_size.is_empty() {
            stack.extend(without_size);
            continue;
        }
        stack.pop();
        let (mut layout, boxed) = (sizes.of_message(message, false), sizes.of_message(message, true));
        let is_large = layout.size > LARGE_MESSAGE_SIZE && layout.size - boxed.size >= MIN_SAVED_SIZE;
        if is_large && is_generated(schema, message) {
            let (name, kib) = (&message.full_name, layout.size.saturating_add(512) / 1024);
            let text = format!(
                "the message {name} takes about {kib} KiB, for example on the stack: set boxed=.{name} to put the \
                 messages in it into a Box"
            );
            warnings.push(Diagnostic::new(&schema.files[message.file.0].name, 0, 0, text));
            layout = boxed;
        }
        sizes.layouts[id.0] = Some(layout);
    }
    warnings
}

#[cfg(test)]
mod tests {
    use std::fmt::Write as _;

    use crate::Config;
    use crate::generate::tests::resolved;

    /// Returns a schema with a message of 100 strings, and messages that contain it several times.
    fn schema_with_large_messages() -> String {
        let mut text = "package p;\nmessage Page {\n".to_owned();
        for number in 1..=100 {
            writeln!(text, "optional string line{number} = {number};").unwrap();
        }
        text + "}\nmessage Book { optional Page first = 1; repeated Page others = 2; oneof last { Page empty = 3; int32 number = 4; } }\n\
                message Shelf { optional Book left = 1; optional Book right = 2; map<string, Page> pages = 3; }\n"
    }

    #[test]
    fn large_messages_cause_a_warning_until_they_are_boxed() {
        let (_, warnings) = resolved(&schema_with_large_messages(), &Config::new());
        assert_eq!(
            warnings,
            [
                "the message p.Book takes about 5 KiB, for example on the stack: set boxed=.p.Book to put the messages in \
                 it into a Box"
            ]
        );
        let (schema, warnings) = resolved(&schema_with_large_messages(), &Config::new().boxed(".p.Book"));
        assert_eq!(warnings, [""; 0]);
        let book = schema.messages.iter().find(|message| message.full_name == "p.Book").unwrap();
        let boxed: Vec<&str> =
            book.fields.iter().filter(|field| field.boxed).map(|field| field.name.as_str()).collect();
        assert_eq!(boxed, ["first", "empty"]);
    }

    #[test]
    fn paths_that_match_no_singular_message_field_cause_a_warning() {
        for path in [".p.Book.others", ".p.Bok.first"] {
            let config = Config::new().boxed(path).boxed(".p.Book.first").boxed(".p.Shelf").boxed(".p.Book.empty");
            let (_, warnings) = resolved(&schema_with_large_messages(), &config);
            let expected = format!("the rule boxed={path} has no effect: it matches no singular message field");
            assert_eq!(warnings, [expected]);
        }
    }

    #[test]
    fn the_warning_about_the_path_of_a_oneof_names_the_paths_that_work() {
        let schema = "package p; message A {}
            message B { optional A a = 1; oneof one { A b = 2; bool c = 3; A d = 4; } oneof flags { bool e = 5; } }";
        let warning = |path| format!("the rule boxed={path} has no effect: it matches no singular message field");
        for path in [".p.B.one", "p.B.one", ".p.B.one.b"] {
            let advice = ". The path of a field does not include its oneof: set boxed=.p.B.b and boxed=.p.B.d";
            assert_eq!(resolved(schema, &Config::new().boxed(path)).1, [warning(path) + advice]);
        }
        assert_eq!(resolved(schema, &Config::new().boxed(".p.B.flags")).1, [warning(".p.B.flags")]);

        let (schema, warnings) = resolved(schema, &Config::new().boxed(".p.B.b").boxed(".p.B.d"));
        assert_eq!(warnings, [""; 0]);
        let boxed = schema.messages.iter().flat_map(|message| &message.fields).filter(|field| field.boxed);
        assert_eq!(boxed.map(|field| field.name.as_str()).collect::<Vec<_>>(), ["b", "d"]);
    }
}
