//! The match arms of `Decode::merge` that read the fields of a oneof.
//!
//! If the input has several fields of a oneof, the last one wins, and a message that occurs again is merged. A message
//! that is replaced may lack required fields, which must then be no error. So an arm that replaces the value first lets
//! the decoder *forget* what is missing in all messages of the oneof:
//!
//! ```text
//! const ONEOF_0_TAGS: &[u32] = &[0x0a, 0x12];
//! match tag {
//!     0x18 => { ctx.forget(ONEOF_0_TAGS); self.payment = Some(Payment::Cents(…)); }
//!     …
//! }
//! ```
//!
//! All arms share the list of tags, so that the size of the code is linear in the number of fields.

use std::collections::HashMap;

use proc_macro2::TokenStream;
use quote::{format_ident, quote};

use super::Emitter;
use super::field::{self, Shape};
use super::form::field_codec;
use super::number::hex;
use super::read::{closed_read, value_read};
use super::scope::{Scope, ident};
use crate::model::{Field, Message, Type};

/// The destination of a decoded oneof.
pub(super) struct OneofTarget {
    /// The path of the oneof's enum.
    pub(super) path: TokenStream,
    /// The place expression of the `Option` that holds the oneof.
    pub(super) place: TokenStream,
    /// The expression for the collection of unknown fields.
    pub(super) unknown: TokenStream,
}

/// What the arms of one oneof share.
pub(super) struct OneofReader<'m> {
    target: OneofTarget,
    /// The name of each field's variant, by field number.
    variants: HashMap<u32, &'m str>,
    /// The declaration of the list of tags, which has to precede the arms. Empty if there is nothing to forget.
    pub(super) tags_constant: TokenStream,
    /// The statement that forgets the missing fields. Empty if there is nothing to forget.
    forget: TokenStream,
}

impl Emitter<'_> {
    /// Prepares the arms for the oneof at this index in [`Message::oneofs`].
    pub(super) fn oneof_reader<'m>(&self, message: &'m Message, index: usize, target: OneofTarget) -> OneofReader<'m> {
        let variants =
            message.oneofs[index].variants.iter().map(|(field, name)| (&message.fields[*field], name.as_str()));
        let incomplete = variants.clone().filter(|(field, _)| self.has_required(field.ty));
        let tags: Vec<_> = incomplete.map(|(field, _)| hex(field::tag(field))).collect();
        let (tags_constant, forget) = if tags.is_empty() || variants.len() == 1 {
            Default::default()
        } else {
            let name = format_ident!("ONEOF_{index}_TAGS");
            (quote!(const #name: &[::core::primitive::u32] = &[#(#tags),*];), quote!(ctx.forget(#name);))
        };
        let variants = variants.map(|(field, name)| (field.number, name)).collect();
        OneofReader { target, variants, tags_constant, forget }
    }

    /// Emits the expression that reads a field of a oneof.
    pub(super) fn oneof_read(
        &self,
        scope: &Scope<'_>,
        message: &Message,
        field: &Field,
        reader: &OneofReader<'_>,
    ) -> TokenStream {
        let OneofReader { target: OneofTarget { path, place, unknown }, forget, .. } = reader;
        let (tag, variant) = (hex(field::tag(field)), ident(reader.variants[&field.number]));
        let some = scope.prelude("Some");
        match Shape::of(field.ty) {
            Shape::Scalar if self.may_be_closed_enum(field) => {
                let read = closed_read(scope, message, field, unknown);
                quote!(if let #some(value) = #read? { #forget #place = #some(#path::#variant(value)); },)
            }
            Shape::Scalar => {
                let codec = scope.as_trait(field_codec(scope, field), "Reads");
                let read = value_read(&codec, message, field);
                let set = quote!(#place = #some(#path::#variant(#read?)));
                if forget.is_empty() { quote!(#set,) } else { quote!({ #forget #set; },) }
            }
            shape => {
                let function = scope.wire(&format!("read_{}", shape.name()));
                let replace = scope.wire(&format!("read_member_{}", shape.name()));
                quote! {
                    if let #some(#path::#variant(value)) = &mut #place {
                        #function(#tag, value, true, &mut input, ctx)?;
                    } else {
                        #forget
                        #replace(#tag, &mut #place, #path::#variant, &mut input, ctx)?;
                    },
                }
            }
        }
    }

    /// Reports whether a message or any message nested in it has required fields.
    fn has_required(&self, ty: Type) -> bool {
        matches!(ty, Type::Message(id) | Type::Group(id) if self.nesting.with_required_fields.contains(&id))
    }
}
