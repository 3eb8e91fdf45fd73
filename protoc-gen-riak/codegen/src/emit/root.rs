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
use crate::model::{Docs, Schema};

/// The version of the runtime's interface that the emitted code uses. The emitted code compares it with the runtime's
/// `GENERATED_CODE_VERSION`.
const GENERATED_CODE_VERSION: u32 = 2;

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
        items.add(self.allow_lints_macro());
        items.add_module(quote!(_allow_lints!), &mut |items| self.declare_modules(tree, None, items));
        let tables = self.tables_of_messages(tree);
        // A separate call, because the macro avoids `module_inception` only in a call with nothing but public modules.
        if !tables.is_empty() {
            items.add_module(quote!(_allow_lints!), &mut |items| items.add(tables.clone()));
        }
        let runtime = path(&self.options.runtime);
        let version = Literal::u32_unsuffixed(GENERATED_CODE_VERSION);
        let text = "this code was generated for another version of riak-runtime: \
                    use the same version of protoc-gen-riak and riak-runtime, and generate it again";
        let check = quote!(
            const _: () = ::core::assert!(#runtime::GENERATED_CODE_VERSION == #version, #text);
        );
        items.add_module(quote!(_allow_lints!), &mut |items| items.add(check.clone()));
        items.add(self.feature_checks());
    }

    /// Emits the items that list the messages of all files, such as `mod message_code; pub use message_code::MessageCode;`.
    fn tables_of_messages(&self, tree: &ModuleTree) -> TokenStream {
        let tables =
            [("any_message", "AnyMessage", self.has_any_message()), ("message_code", "MessageCode", self.has_frames())];
        let emitted = tables.into_iter().filter(|(.., is_emitted)| *is_emitted);
        let (modules, names): (Vec<_>, Vec<_>) = emitted.map(|(module, name, _)| (ident(module), ident(name))).unzip();
        let allow_unused = (!self.options.lints).then(|| quote!(#[allow(unused_imports)]));
        let types = self.types(tree.children.keys());
        quote!(#(mod #modules;)* #(#allow_unused pub use #modules::#names;)* #types)
    }

    /// Emits checks that fail to compile if the runtime lacks a Cargo feature that the clients or servers need.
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

    /// Emits the declarations of the submodules of `tree`. `parent` is the name of the module that contains them.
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
