//! Decides which lints generated code allows.
//!
//! Users cannot edit generated code, so it must not warn. But an `#[allow]` of a lint that the user's crate forbids is an
//! error. So lints that only some schemas trigger, and that crates often forbid, are allowed only for those schemas.
//!
//! The setting `lints` makes the code *strict*, for crates that forbid more: it then allows neither `clippy::all` nor
//! [`COMPILER_LINTS`].
//!
//! If generated code triggers a new lint, the test `compiles_with_every_lint_and_futures_are_send` fails with its name.

use proc_macro2::TokenStream;
use quote::quote;

use super::Emitter;
use super::scope::path;
use crate::model::{Field, Message, Mode, Oneof, Service, Type};

impl Emitter<'_> {
    /// Emits the `#[allow(…)]` attribute for the items of the root module.
    pub(super) fn allow_attribute(&self) -> TokenStream {
        let lints = self.allowed_lints().map(path);
        quote!(#[allow(#(#lints),*)])
    }

    fn allowed_lints(&self) -> impl Iterator<Item = &'static str> {
        let files = || self.schema.files.iter().filter(|file| file.emit);
        let is_emitted = |message: &&Message| self.schema.files[message.file.0].emit && message.path.root.is_none();
        let messages = || self.schema.messages.iter().filter(is_emitted);
        let mut enums = files().flat_map(|file| &file.enums).chain(messages().flat_map(|message| &message.enums));

        let is_strict = self.options.lints;
        let has_codes = self.has_frames();
        let has_services_or_codes = has_codes || self.schema.services().next().is_some();
        let has_closed_enums = enums.any(|&id| self.schema.enumeration(id).closed);
        let has_oneofs = messages().any(|message| !message.oneofs.is_empty());
        let has_copyable_type = messages().any(|message| self.has_copyable_type(message));
        // `AnyMessage` and the enums of an operation's responses have variants of any size.
        let has_large_variant = has_services_or_codes || messages().any(may_have_large_variant);

        let allowed_if = [
            (!is_strict, CLIPPY_GROUPS),
            (is_strict, PEDANTIC_AND_NURSERY_LINTS),
            (true, RESTRICTION_LINTS),
            (has_codes || has_closed_enums, &["clippy::as_conversions"]),
            (has_codes, &["clippy::wildcard_enum_match_arm"]),
            (has_closed_enums || has_oneofs, &["clippy::exhaustive_enums"]),
            (has_services_or_codes, &["clippy::let_underscore_untyped", "clippy::missing_docs_in_private_items"]),
            (has_services_or_codes, &["clippy::pub_use"]),
            (!is_strict, COMPILER_LINTS),
            (!is_strict && has_copyable_type, &["missing_copy_implementations"]),
            (!is_strict && has_large_variant, &["variant_size_differences"]),
            // In the impls of messages, a lifetime is used only once, but the signature of the trait needs it.
            (files().any(|file| !file.messages.is_empty()), &["single_use_lifetimes"]),
            (self.schema.services().any(has_method_with_double_underscore), &["non_snake_case"]),
        ];
        allowed_if.into_iter().filter(|(condition, _)| *condition).flat_map(|(_, lints)| lints).copied()
    }

    /// Reports whether the struct of a message, or the enum of one of its oneofs, could be `Copy`. Neither is `Copy`,
    /// because the next version of the schema may add a string.
    fn has_copyable_type(&self, message: &Message) -> bool {
        // The compiler ignores types with parameters, such as the borrowed structs.
        let is_struct_copyable = self.options.owned
            && message.unknown.is_none()
            && !self.is_raw(message)
            && message.fields.iter().all(|field| field.presence.is_singular() && has_copy_values(field));
        is_struct_copyable || message.oneofs.iter().any(|oneof| variants(message, oneof).all(has_copy_values))
    }
}

/// Reports whether a service gets a method such as `list__stream`. An operation that can stream or has several responses
/// gets a second method with a suffix such as `_stream`, even if its name already ends in an underscore.
fn has_method_with_double_underscore(service: &Service) -> bool {
    service.operations.iter().any(|operation| {
        let has_stream_method = matches!(operation.mode, Mode::Conditional { .. });
        (has_stream_method || !operation.alternatives.is_empty()) && operation.rust_name.ends_with('_')
    })
}

/// Reports whether a oneof of a message may have a variant that is more than three times larger than the others.
fn may_have_large_variant(message: &Message) -> bool {
    message.oneofs.iter().any(|oneof| {
        let has = |condition: fn(&Field) -> bool| variants(message, oneof).any(condition);
        // The compiler only compares the variants of an enum with a separate tag. If a variant is a string or bytes, the
        // tag is stored in unused bit patterns of that variant. Of the other types, only `bool` is much smaller than the
        // rest. A message can have any size.
        has(|field| field.embedded().is_some() && !field.boxed)
            || has(|field| field.ty == Type::Bool) && !has(|field| matches!(field.ty, Type::String | Type::Bytes))
    })
}

fn variants<'m>(message: &'m Message, oneof: &'m Oneof) -> impl Iterator<Item = &'m Field> {
    oneof.variants.iter().map(|(index, _)| &message.fields[*index])
}

/// Reports whether a single value of the field is `Copy`.
fn has_copy_values(field: &Field) -> bool {
    !matches!(field.ty, Type::String | Type::Bytes | Type::Message(_) | Type::Group(_))
}

/// The groups of clippy that are allowed without the setting `lints`.
const CLIPPY_GROUPS: &[&str] = &["clippy::all", "clippy::nursery", "clippy::pedantic"];

/// The lints that are allowed in place of these groups with the setting `lints`. None of them may be in `clippy::all`,
/// because a crate that forbids a group must not allow any of its lints.
const PEDANTIC_AND_NURSERY_LINTS: &[&str] = &[
    "clippy::derive_partial_eq_without_eq",
    "clippy::doc_link_with_quotes",
    "clippy::doc_markdown",
    "clippy::fn_params_excessive_bools",
    "clippy::manual_string_new",
    "clippy::many_single_char_names",
    "clippy::match_same_arms",
    "clippy::missing_const_for_fn",
    "clippy::pub_underscore_fields",
    "clippy::semicolon_if_nothing_returned",
    "clippy::similar_names",
    "clippy::struct_excessive_bools",
    "clippy::struct_field_names",
    "clippy::too_long_first_doc_paragraph",
    "clippy::too_many_lines",
    "clippy::unreadable_literal",
    "clippy::use_self",
    "clippy::used_underscore_binding",
    "clippy::used_underscore_items",
];

/// The lints of the group `clippy::restriction` that generated code triggers. They have to be named, because an
/// `#[allow]` of the group is an error in a crate that forbids any of them, such as `clippy::unwrap_used`.
const RESTRICTION_LINTS: &[&str] = &[
    "clippy::absolute_paths",
    "clippy::allow_attributes",
    "clippy::allow_attributes_without_reason",
    "clippy::arbitrary_source_item_ordering",
    "clippy::decimal_literal_representation",
    "clippy::default_numeric_fallback",
    "clippy::definition_in_module_root",
    "clippy::empty_structs_with_brackets",
    "clippy::exhaustive_structs",
    "clippy::impl_trait_in_params",
    "clippy::implicit_return",
    "clippy::inline_modules",
    "clippy::inline_trait_bounds",
    "clippy::min_ident_chars",
    "clippy::missing_inline_in_public_items",
    "clippy::missing_trait_methods",
    "clippy::module_name_repetitions",
    "clippy::non_ascii_literal",
    "clippy::pattern_type_mismatch",
    "clippy::question_mark_used",
    "clippy::self_named_module_files",
    "clippy::shadow_reuse",
    "clippy::single_char_lifetime_names",
    "clippy::std_instead_of_alloc",
];

/// The lints of the compiler that the module of a schema file triggers.
///
/// `redundant_imports` is not among them, although `Future` is in the prelude of the edition 2024: the compiler does not
/// check imports in the expansion of a macro, and `_allow_lints!` declares all modules.
const COMPILER_LINTS: &[&str] = &["dead_code", "deprecated", "missing_docs", "unreachable_pub"];
