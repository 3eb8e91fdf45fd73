//! `raw`: a message whose body is not protobuf, and is kept as bytes.

use riak_codegen::model::{Direction, Frame};
use syn::Fields;

use crate::attributes::Attributes;
use crate::context::Context;
use crate::errors::Errors;
use crate::placeholders::THIS_MESSAGE;
use crate::types::{self, RustType};

/// Checks the declaration of a raw message, and returns the row of the code table by which the emitter recognises it.
pub(crate) fn frame(context: &Context<'_>, fields: &Fields, errors: &mut Errors) -> Frame {
    let entry = context.attributes.get("raw");
    if fields.len() != 1 || !fields.iter().all(is_body) {
        errors
            .add(&entry, "a `raw` message has one member without attributes: write `body: Blob`, or `body: &'a [u8]`");
    }
    if context.attributes.get("code").is_none() {
        errors.add(&entry, "only the body of a frame can be `raw`: add `code = 232`");
    }
    let name = context.input.ident.to_string();
    let code = context.attributes.get("code").and_then(|entry| entry.code().ok()).unwrap_or_default();
    Frame { code, variant: name.clone(), name, message: Some(THIS_MESSAGE), direction: Direction::Both, raw: true }
}

fn is_body(field: &syn::Field) -> bool {
    let is_slice = matches!(types::ungroup(&field.ty), syn::Type::Reference(_))
        && types::value(&field.ty, false).is_ok_and(|value| value.rust == RustType::Bytes);
    field.ident.as_ref().is_some_and(|name| name == "body")
        && (is_slice || types::is_named(&field.ty, "Blob"))
        && Attributes::of("riak", &field.attrs).entries().next().is_none()
}
