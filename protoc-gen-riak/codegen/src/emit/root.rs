//! The root module: declares the other modules and checks the runtime's version and features.
//!
//! Invariant: module declarations mirror the directories of the modules' files. Otherwise, the compiler would not find
//! the files when the root module is used with `include!`.

use std::collections::BTreeMap;

use proc_macro2::{Literal, TokenStream};
use quote::quote;

use super::docs::{code_span, docs, line};
use super::scope::{gate, ident, path};
use super::{Emitter, Items};
use crate::model::{Docs, Field, Message, Mode, Oneof, Schema, Service, Type};

/// The version of the runtime's interface that the emitted code uses. The emitted code compares it with the runtime's
/// `GENERATED_CODE_VERSION`.
const GENERATED_CODE_VERSION: u32 = 1;

/// A function that emits items.
type Emit<'a> = dyn FnMut(&mut dyn Items) + 'a;

/// A module and its submodules: the module of a schema file, or a directory of modules.
#[derive(Default)]
pub(super) struct ModuleTree {
    pub(super) children: BTreeMap<String, ModuleTree>,
    /// The name of the schema file that the module is made from, and the comment at its top. `None` for a directory.
    source: Option<(String, Docs)>,
}

impl Emitter<'_> {
    /// Emits the root module.
    pub(super) fn root(&self, tree: &ModuleTree, items: &mut dyn Items) {
        items.add(self.allow_lints());
        items.add_module(quote!(_allow_lints!), &mut |items| self.declare_modules(tree, None, items));
        let tables =
            [("any_message", "AnyMessage", self.has_any_message()), ("message_code", "MessageCode", self.has_frames())];
        let tables = tables.into_iter().filter(|(.., is_emitted)| *is_emitted);
        let (modules, names): (Vec<_>, Vec<_>) = tables.map(|(module, name, _)| (ident(module), ident(name))).unzip();
        let allow_unused = (!self.options.lints).then(|| quote!(#[allow(unused_imports)]));
        let types = self.types(tree.children.keys());
        let tables = quote!(#(mod #modules;)* #(#allow_unused pub use #modules::#names;)* #types);
        // A separate call, because the macro's rule for modules matches only if all items are public modules.
        if !tables.is_empty() {
            items.add_module(quote!(_allow_lints!), &mut |items| items.add(tables.clone()));
        }
        let runtime = path(&self.options.runtime);
        let version = Literal::u32_unsuffixed(GENERATED_CODE_VERSION);
        let text = "this code was generated for another version of riak-runtime: \
                    use the same version of protoc-gen-riak and riak-runtime, and generate it again";
        items.add(quote!(
            const _: () = ::core::assert!(#runtime::GENERATED_CODE_VERSION == #version, #text);
        ));
        items.add(self.feature_checks());
    }

    /// Emits macros that explain a feature of the runtime that clients or servers need, if it is missing.
    fn feature_checks(&self) -> TokenStream {
        let options = self.options;
        let has_services = options.owned && self.schema.files.iter().any(|file| file.emit && !file.services.is_empty());
        let checks = [
            (options.client, &options.client_feature, "require_connection_feature"),
            (options.server, &options.server_feature, "require_server_feature"),
        ];
        let checks = checks.into_iter().filter(|(is_emitted, ..)| has_services && *is_emitted);
        let checks = checks.map(|(_, feature, check)| {
            let (gate, runtime, check) = (gate(feature.as_deref()), path(&options.runtime), ident(check));
            quote!(#gate #runtime::#check!();)
        });
        checks.collect()
    }

    /// Emits a macro that adds the same `#[allow(…)]` to each of its items. Its name begins with an underscore, because
    /// clippy's `arbitrary_source_item_ordering` expects other macros behind the modules.
    fn allow_lints(&self) -> TokenStream {
        let files = || self.schema.files.iter().filter(|file| file.emit);
        let has_messages = files().any(|file| !file.messages.is_empty());
        let has_services_or_codes = self.has_frames() || self.schema.services().next().is_some();
        let has_double_underscores = self.schema.services().any(has_method_with_double_underscore);
        let is_emitted = |message: &&Message| self.schema.files[message.file.0].emit && message.path.root.is_none();
        let messages = || self.schema.messages.iter().filter(is_emitted);
        let mut enums = files().flat_map(|file| &file.enums).chain(messages().flat_map(|message| &message.enums));
        let has_closed_enums = enums.any(|&id| self.schema.enumeration(id).closed);
        let has_oneofs = messages().any(|message| !message.oneofs.is_empty());
        let clippy_lints = if self.options.lints { PEDANTIC_AND_NURSERY_LINTS } else { CLIPPY_GROUPS };
        let mut lints = [clippy_lints, RESTRICTION_LINTS].concat();
        // An `#[allow]` of a lint that the crate forbids is an error, so these lints are allowed only where it is necessary.
        lints.extend((self.has_frames() || has_closed_enums).then_some("clippy::as_conversions"));
        lints.extend(self.has_frames().then_some("clippy::wildcard_enum_match_arm"));
        lints.extend((has_closed_enums || has_oneofs).then_some("clippy::exhaustive_enums"));
        if has_services_or_codes {
            lints.extend(SERVICE_LINTS);
        }
        if !self.options.lints {
            lints.extend(COMPILER_LINTS);
            let has_copyable_type = messages().any(|message| self.has_copyable_type(message));
            lints.extend(has_copyable_type.then_some("missing_copy_implementations"));
            // The enums of possible responses and of all messages have variants of any size.
            let has_large_variant = has_services_or_codes || messages().any(may_have_large_variant);
            lints.extend(has_large_variant.then_some("variant_size_differences"));
        }
        // In the impls of messages, a lifetime is used only once, but the signature of the trait needs it.
        lints.extend(has_messages.then_some("single_use_lifetimes"));
        lints.extend(has_double_underscores.then_some("non_snake_case"));
        let lints = lints.into_iter().map(path);
        // The minimum version of Rust lacks these lints. A crate may forbid `unknown_lints` or `warnings`, so only clippy
        // sees the attribute, and the setting `lints` leaves it out.
        let newer_lints = quote!(unknown_lints, clippy::inline_modules, clippy::inline_trait_bounds);
        let allow_newer = (!self.options.lints).then(|| quote!(#[cfg_attr(clippy, allow(#newer_lints))]));
        let allow = quote!(#[allow(#(#lints),*)] #allow_newer);
        // Clippy's `module_inception` is in `clippy::all`, but skips a module whose `pub mod` comes from a macro.
        let modules_rule = self.options.lints.then_some(quote! {
            ($($(#[$docs:meta])* pub mod $name:ident $body:tt)*) => { $(#allow $(#[$docs])* pub mod $name $body)* };
        });
        quote! {
            /// Allows the lints that generated code triggers.
            macro_rules! _allow_lints {
                #modules_rule
                ($($item:item)*) => { $(#allow $item)* };
            }
        }
    }

    /// Emits the declarations of the submodules of `tree`, whose own name is `parent`.
    pub(super) fn declare_modules(&self, tree: &ModuleTree, parent: Option<&String>, items: &mut dyn Items) {
        for (name, child) in &tree.children {
            let module = ident(name);
            self.submodule(parent, name, items, &mut |items| {
                if let Some((source, comment)) = &child.source {
                    let title = line(&format!("Messages, enums and services of {}.", code_span(source)));
                    let (blank, comment) = ((!comment.lines.is_empty()).then(|| line("")), docs(comment));
                    return items.add(quote!(#title #blank #comment pub mod #module;));
                }
                let docs = line("A package or directory of the schema.");
                items.add_module(quote!(#docs pub mod #module), &mut |items| {
                    self.declare_modules(child, Some(name), items);
                });
            });
        }
    }

    /// Emits the module `name` with `emit`. If clippy would report that it is named like its parent, the module is passed
    /// through the macro of [`allow_lints`](Self::allow_lints).
    pub(super) fn submodule(&self, parent: Option<&String>, name: &String, items: &mut dyn Items, emit: &mut Emit<'_>) {
        if self.options.lints && parent == Some(name) {
            items.add_module(quote!(_allow_lints!), emit);
        } else {
            emit(items);
        }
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

impl ModuleTree {
    pub(super) fn new(schema: &Schema) -> Self {
        let mut tree = Self::default();
        for file in schema.files.iter().filter(|file| file.emit) {
            let mut node = &mut tree;
            for segment in &file.module {
                node = node.children.entry(segment.clone()).or_default();
            }
            node.source = Some((file.name.clone(), file.docs.clone()));
        }
        tree
    }

    /// Returns the submodules of a file's module, for example if there are both `a.proto` and `a/b.proto`.
    pub(super) fn submodules_of(&self, module: &[String]) -> Option<&Self> {
        module.iter().try_fold(self, |tree, segment| tree.children.get(segment))
    }
}

/// Reports whether the name of any method of a service contains two consecutive underscores. The names of additional
/// methods have a suffix that begins with an underscore, which may follow a name that ends in an underscore.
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
    "clippy::empty_structs_with_brackets",
    "clippy::exhaustive_structs",
    "clippy::impl_trait_in_params",
    "clippy::implicit_return",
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

/// The lints of clippy that only services and message codes trigger.
const SERVICE_LINTS: [&str; 3] =
    ["clippy::let_underscore_untyped", "clippy::missing_docs_in_private_items", "clippy::pub_use"];

/// The lints of the compiler that the module of a schema file triggers.
///
/// `redundant_imports` is not among them, although `Future` is in the prelude of the edition 2024: the compiler does not
/// check imports in the expansion of a macro, which declares all modules.
const COMPILER_LINTS: [&str; 4] = ["dead_code", "deprecated", "missing_docs", "unreachable_pub"];
