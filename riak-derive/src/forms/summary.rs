//! [`Summary`]: everything in which the two forms of a message or oneof have to agree, as texts.
//!
//! The *forms* are a type that owns its data and a type that borrows it. They are compared in constant expressions, and
//! the texts also serve in the error messages. The summary of
//!
//! ```text
//! #[riak(code = 232)]
//! struct Login { #[riak(tag = 1)] user: String, #[riak(tag = 2, secret)] password: Option<String> }
//! ```
//!
//! has the wire formats `1: required string` for `user`, `2: optional string` for `password` and `code = 232` for the
//! message itself, and the mark that `secret` applies to `password`.
//!
//! Invariant: two members have the same text if, and only if, they are the same on the wire.

use proc_macro2::Span;
use quote::ToTokens;
use riak_codegen::model::{Field, Kind, Message, Mode, Presence, Schema, Type};

use crate::context::Context;
use crate::field::default_text;
use crate::message::{DerivedMessage, UNIQUE_KINDS};
use crate::operation::DerivedRequest;
use crate::placeholders::THIS_MESSAGE;
use crate::types::type_name;

/// The [`WireFormat::name`] of the message itself. No member can have this name.
const WHOLE_MESSAGE: &str = "";

/// The attributes of a request that only take effect at its owned form.
const OPERATION_ATTRIBUTES: [&str; 10] =
    ["stream", "done", "retry", "cost", "absent", "error", "alternative", "served_by", "since", "handshake"];

/// The properties of one form that the other form has to share.
pub(super) struct Summary {
    pub(super) wire_formats: Vec<WireFormat>,
    pub(super) marks: Vec<Mark>,
}

/// How a member is encoded, or how the whole message is sent.
pub(super) struct WireFormat {
    /// The Rust name of the member or variant, or [`WHOLE_MESSAGE`].
    pub(super) name: String,
    /// Such as `2: optional uint32 = 10`, or `code = 232, bodyless`.
    pub(super) text: String,
    /// Where a difference is reported.
    pub(super) span: Span,
}

/// An attribute that does not change the wire format.
pub(super) struct Mark {
    pub(super) attribute: &'static str,
    /// For an attribute of fields, their Rust names, sorted and in backticks. For an attribute of the request, its tokens.
    /// Empty if the form does not have the attribute.
    pub(super) value: String,
    /// The error for the case that the other form differs.
    pub(super) mismatch_text: String,
}

impl Summary {
    /// Summarises a message. Differences in its oneofs or in the message as a whole are reported at `span`.
    pub(super) fn of_message(
        context: &Context<'_>,
        derived: &DerivedMessage,
        request: Option<&DerivedRequest>,
        span: Span,
    ) -> Self {
        let (schema, message) = (&derived.schema, derived.schema.message(THIS_MESSAGE));
        let mut wire_formats = Vec::new();
        for (field, &span) in message.fields.iter().zip(&derived.declared.spans) {
            wire_formats.push(WireFormat { name: field.rust_name.clone(), text: field_text(schema, field), span });
        }
        // The fields of a oneof are compared by the derives of its own two forms.
        for oneof in &message.separate_oneofs {
            wire_formats.push(WireFormat { name: oneof.rust_name.clone(), text: "oneof".to_owned(), span });
        }
        wire_formats.push(WireFormat { name: WHOLE_MESSAGE.to_owned(), text: whole_message_text(derived), span });
        let mut marks = field_marks(message, request);
        marks.extend(request.into_iter().flat_map(|_| operation_marks(context)));
        Self { wire_formats, marks }
    }

    /// Summarises a oneof, which `schema` models as a message with nothing but that oneof. `spans` has a span for each
    /// variant.
    pub(super) fn of_oneof(schema: &Schema, spans: &[Span]) -> Self {
        let message = schema.message(THIS_MESSAGE);
        let variants = message.oneofs.iter().flat_map(|oneof| &oneof.variants);
        let wire_formats = variants.zip(spans).map(|((field_index, name), &span)| {
            let text = field_text(schema, &message.fields[*field_index]);
            WireFormat { name: name.clone(), text, span }
        });
        Self { wire_formats: wire_formats.collect(), marks: field_marks(message, None) }
    }
}

impl WireFormat {
    /// Returns the error for the case that the other form differs.
    pub(super) fn mismatch_text(&self) -> String {
        let Self { name, text, .. } = self;
        if name == WHOLE_MESSAGE {
            return format!("this form has {text}, and the other does not: declare the same in both");
        }
        format!(
            "`{name}` is `{text}` here, and not in the other form: give it the same number, wire type, label and default in \
             both, or `skip` it in both"
        )
    }
}

impl Mark {
    fn of_fields<'f>(attribute: &'static str, fields: impl Iterator<Item = &'f Field>) -> Self {
        let mut names: Vec<String> = fields.map(|field| format!("`{}`", field.rust_name)).collect();
        names.sort_unstable();
        let value = names.join(", ");
        let here = if value.is_empty() { "no field" } else { &value };
        let mismatch_text = format!(
            "`{attribute}` applies to {here} here, but not so in the other form, which would behave differently: write the \
             same `{attribute}` in both forms"
        );
        Self { attribute, value, mismatch_text }
    }
}

/// Returns the marks for the attributes of a request. A borrowed form lists only those that it repeats.
fn operation_marks(context: &Context<'_>) -> impl Iterator<Item = Mark> {
    let is_borrowed = context.attributes.get("owned").is_some();
    OPERATION_ATTRIBUTES.into_iter().filter_map(move |attribute| {
        let entry = context.attributes.get(attribute);
        let value = entry.to_token_stream().to_string().replace(['"', ' '], "");
        let mismatch_text = format!(
            "the borrowed form has another `{attribute}`, which would be ignored, because both forms have the operation of \
             the owned form: remove `{attribute}` from the borrowed form"
        );
        (entry.is_some() || !is_borrowed).then_some(Mark { attribute, value, mismatch_text })
    })
}

/// Returns the marks for the attributes of fields. All but `secret` only have an effect on a request, so other types lack
/// them.
fn field_marks(message: &Message, request: Option<&DerivedRequest>) -> Vec<Mark> {
    let of_kind =
        |attribute, kind| Mark::of_fields(attribute, message.fields.iter().filter(|field| field.kind == kind));
    let mut marks = vec![of_kind("secret", Kind::Secret)];
    let Some(request) = request else { return marks };
    marks.extend(UNIQUE_KINDS.map(|(attribute, kind)| of_kind(attribute, kind)));
    let stream_if = match request.operation.mode {
        Mode::Conditional { stream_if, .. } => Some(&message.fields[stream_if]),
        Mode::Unary | Mode::Stream { .. } => None,
    };
    marks.push(Mark::of_fields("stream_if", stream_if.into_iter()));
    marks
}

/// Returns how a message is sent, such as `no code` or `code = 232, bodyless`.
fn whole_message_text(derived: &DerivedMessage) -> String {
    let message = derived.schema.message(THIS_MESSAGE);
    let code = message.code.map_or_else(|| "no code".to_owned(), |code| format!("code = {code}"));
    let bodyless = if message.bodyless { ", bodyless" } else { "" };
    let raw = if derived.is_raw() { ", raw" } else { "" };
    format!("{code}{bodyless}{raw}")
}

/// Returns the number, label, type and default of a field, such as `2: optional uint32 = 10`.
fn field_text(schema: &Schema, field: &Field) -> String {
    let label = match field.presence {
        Presence::Required => "required ".to_owned(),
        Presence::Explicit => "optional ".to_owned(),
        Presence::Implicit => "implicit ".to_owned(),
        Presence::Repeated { packed: false } => "repeated ".to_owned(),
        Presence::Repeated { packed: true } => "packed ".to_owned(),
        Presence::Map { key } => format!("map by {} of ", type_name(key)),
        Presence::Oneof(_) => String::new(),
    };
    // The name of a nested type is left out, because it can differ between the forms, as `Address` and `AddressRef` do.
    let ty = match field.ty {
        Type::Message(_) => "message",
        Type::Group(_) => "group",
        Type::Enum(_) => "enum",
        ty => type_name(ty),
    };
    let default = match &field.default {
        None => String::new(),
        Some(default) => format!(" = {}", default_text(schema, field, default)),
    };
    format!("{}: {label}{ty}{default}", field.number)
}
