//! Emits the code that sets a converted field to zero *after* a message has been decoded without it.
//!
//! An `implicit` field is not written if it is zero, so an absent field means zero. Usually, the decoder sets such a field
//! to zero first, and the input overwrites it. That is wrong for a *converted* field, whose Rust value comes from the
//! function `from_wire` in a module of the user. If the program never writes zero, `from_wire` may panic for it. So the
//! decoder converts a zero only once it knows that the field is absent.
//!
//! For `#[riak(tag = 3, implicit, uint64, with = "seconds")] ttl: Duration`, `Decode::merge` gets the marked lines:
//!
//! ```text
//! let mut is_absent_3 = ctx.missing(1) != 0;      // before_loop
//! while let Some(tag) = input.tag(ctx)? {
//!     is_absent_3 &= tag != 24;                   // for_each_tag; 24 is the tag of field 3
//!     match tag { … }
//! }
//! if is_absent_3 { /* self.ttl = zero */ }        // after_loop
//! ```

use proc_macro2::TokenStream;
use quote::{format_ident, quote};

use super::Emitter;
use super::absent::set_to_zero;
use super::field;
use super::form::member;
use super::scope::Scope;
use crate::model::{Field, Message, Presence};

/// The statements for three places in `Decode::merge`. All are empty if the message has no field that is zeroed late.
#[derive(Default)]
pub(super) struct LateZeros {
    /// Declares a flag for each field.
    ///
    /// These statements call `ctx.missing`, and must come after the calls of `ctx.missing` for the required fields. The
    /// runtime numbers all calls in their order, and the checks of required fields assume that their calls are the first.
    pub(super) before_loop: TokenStream,
    /// Clears the flag of the field whose tag has been read.
    pub(super) for_each_tag: TokenStream,
    /// Sets each field to zero whose flag is still set.
    pub(super) after_loop: TokenStream,
}

/// Reports whether a field is set to zero after decoding instead of before: whether it is `implicit` and converted.
pub(super) fn is_zeroed_late(field: &Field) -> bool {
    field.presence == Presence::Implicit && field.with.is_some()
}

impl Emitter<'_> {
    /// Emits the statements for all fields of a message that are zeroed late.
    pub(super) fn late_zeros(&self, scope: &Scope<'_>, message: &Message) -> LateZeros {
        let mut statements = LateZeros::default();
        let is_first_occurrence = is_first_occurrence();
        for field in message.fields.iter().filter(|field| is_zeroed_late(field)) {
            let is_absent = format_ident!("is_absent_{}", field.number);
            let (tag, member) = (field::tag(field), member(field));
            let set_to_zero = self.with_field_span(message, field, set_to_zero(scope, field, &quote!(self.#member)));
            // Protobuf allows a nested message to occur several times, and `merge` is called for each occurrence. A later
            // occurrence without the field must keep the value from an earlier one, so its flag starts as `false`.
            statements.before_loop.extend(quote!(let mut #is_absent = #is_first_occurrence;));
            statements.for_each_tag.extend(quote!(#is_absent &= tag != #tag;));
            statements.after_loop.extend(quote!(if #is_absent { #set_to_zero }));
        }
        statements
    }
}

/// Emits a condition that is true if `merge` is reading the first occurrence of its message.
///
/// The condition reuses the runtime's tracking of required fields. `ctx.missing(bits)` takes one bit for each field. In the
/// first occurrence, it returns all of these bits. In a later one, it returns only the bits that the previous occurrence
/// has reported as missing. The bit that is passed here is never reported, so the result is then zero.
fn is_first_occurrence() -> TokenStream {
    quote!(ctx.missing(1) != 0)
}
