//! The functions that `#[derive(RiakMessage)]` calls to emit the impls of a hand-written type.
//!
//! The derive translates the user's declaration into two values:
//!
//! - A [`Schema`] with one message, as if the type had been read from a `.proto` file. So derived and generated types get
//!   their encoders and decoders from the same code, the methods of [`Emitter`].
//! - A [`Declared`], with what only Rust can express: generic parameters, skipped members, and the spans for errors.
//!
//! For `struct Point { #[riak(tag = 1)] x: u32 }`, the result is:
//!
//! ```text
//! const _: () = {
//!     use ::riak_runtime::{Decode, Message, Owned, View, wire};
//!     impl Message for Point { … }
//!     impl<'a> Decode<'a> for Point { … }
//!     impl Owned for Point { … }
//!     impl View for Point where for<'view> Self: Clone { … }
//! };
//! ```
//!
//! The block keeps the imports out of the user's module.

mod message;
mod oneof;
mod operation_literal;
mod request_impl;
mod view;

use proc_macro2::TokenStream;
use quote::quote;

pub use operation_literal::Responses;

use super::declared::Declared;
use super::nesting::Nesting;
use super::scope::Scope;
use super::{Emitter, Options, enumeration};
use crate::model::{Enum, MessageId, Operation, Schema};

/// Emits the impls of a hand-written struct, which is the message `id` in `schema`.
///
/// `json_table` is the declaration of the constant `Message::TABLE`, which gives JSON and the text format the names and
/// types of the fields. `helper_items` are items that the impls refer to, such as the codec of a field that a module
/// converts. They are emitted in the same block.
#[must_use]
pub fn derive_message(
    schema: &Schema,
    id: MessageId,
    declared: &Declared,
    json_table: Option<&TokenStream>,
    helper_items: &TokenStream,
    options: &Options,
) -> TokenStream {
    emit_block(schema, declared, json_table, options, |emitter, scope| {
        let impls = emitter.derived_message_impls(scope, schema.message(id), declared);
        quote!(#helper_items #impls)
    })
}

/// Emits the impls of a hand-written oneof: an enum with one field in each variant.
///
/// A schema has no oneofs outside of messages, so `id` is a message that contains nothing but this oneof. `json_table` is
/// the declaration of the constant `Oneof::FIELDS`. The other parameters are those of [`derive_message`].
#[must_use]
pub fn derive_oneof(
    schema: &Schema,
    id: MessageId,
    declared: &Declared,
    json_table: Option<&TokenStream>,
    helper_items: &TokenStream,
    options: &Options,
) -> TokenStream {
    emit_block(schema, declared, json_table, options, |emitter, scope| {
        let impls = emitter.derived_oneof_impls(scope, schema.message(id), declared);
        quote!(#helper_items #impls)
    })
}

/// Emits the `Request` impl of a hand-written message with the attribute `response`.
#[must_use]
pub fn derive_request(
    schema: &Schema,
    operation: &Operation,
    declared: &Declared,
    responses: &Responses,
    options: &Options,
) -> TokenStream {
    emit_block(schema, declared, None, options, |emitter, scope| {
        emitter.derived_request_impl(scope, operation, declared, responses)
    })
}

/// Emits the `Enumeration` impl of a hand-written enum. `other_variant` is the name of the variant that holds unknown
/// numbers, if the enum has one.
#[must_use]
pub fn derive_enumeration(item: &Enum, other_variant: Option<&str>, options: &Options) -> TokenStream {
    let mut scope = Scope::in_block(&options.runtime);
    // If the enum is named `Option`, for example, the block must not import another item under that name.
    scope.declare(&item.path.name);
    let enumeration_impl = enumeration::declared_impl(options, &scope, item, other_variant);
    wrap_with_imports(&scope, &enumeration_impl)
}

/// Sets up the emitter for a hand-written type, and returns the block with the items that `emit_items` returns.
fn emit_block(
    schema: &Schema,
    declared: &Declared,
    json_table: Option<&TokenStream>,
    options: &Options,
    emit_items: impl FnOnce(&Emitter<'_>, &Scope<'_>) -> TokenStream,
) -> TokenStream {
    let emitter = Emitter { schema, options, declared: Some(declared), json_table, nesting: &Nesting::new(schema) };
    let scope = declared.scope(&options.runtime);
    let items = emit_items(&emitter, &scope);
    wrap_with_imports(&scope, &items)
}

/// Wraps items in a block with their imports. The scope records each name that it is asked for, so the items have to be
/// emitted before this is called.
fn wrap_with_imports(scope: &Scope<'_>, items: &TokenStream) -> TokenStream {
    let imports = scope.imports();
    quote! {
        const _: () = {
            // The user's module may have `#![no_implicit_prelude]`, so these traits are imported for their methods.
            use ::core::{clone::Clone as _, convert::{From as _, Into as _}, iter::Iterator as _};
            #imports
            #items
        };
    }
}
