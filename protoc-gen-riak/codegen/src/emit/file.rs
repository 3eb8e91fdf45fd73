//! The module of one schema file: its enums, messages, services and nested modules.
//!
//! Types nested in a message are in a module next to the message's struct, named after it.

use std::collections::BTreeSet;

use proc_macro2::{Literal, TokenStream};
use quote::quote;

use super::docs::line;
use super::root::ModuleTree;
use super::scope::{Scope, ident};
use super::{Emitter, Items};
use crate::model::{EnumId, File, Message, MessageId, Type};

impl Emitter<'_> {
    /// Emits the module of one file, which declares its `submodules`.
    pub(super) fn file(&self, file: &File, submodules: &ModuleTree, items: &mut dyn Items) {
        let mut scope = Scope::new(&file.module, &self.options.runtime);
        self.declare(&mut scope, &file.messages, &file.enums);
        for name in submodules.children.keys() {
            scope.declare(name);
        }
        for service in &file.services {
            scope.declare(&service.name);
            scope.declare(&service.server_name);
            scope.declare(&service.dispatcher_name);
            for operation in &service.operations {
                scope.declare(&operation.answer_name);
            }
        }
        self.items(&scope, &file.messages, &file.enums, items);
        self.extensions_in(&file.module).for_each(|extension| items.add(self.extension(&scope, extension)));
        for service in &file.services {
            if !self.options.owned {
                continue;
            }
            items.add(self.requests(&scope, service));
            items.add(self.response_enums(&scope, service));
            if self.options.client {
                items.add(self.client(&scope, service));
            }
            if self.options.server {
                items.add(self.server(&scope, service));
            }
        }
        items.add(self.foreign_message_checks(&scope, file));
        items.add_imports(scope.imports());
        self.nested_modules(&file.module, &file.messages, items);
        self.declare_modules(submodules, file.module.last(), items);
    }

    /// Emits compile-time checks that the messages that a file uses from other crates have the expected names. The path
    /// of such a message follows from the name of its file, so that it may be the path of another message.
    fn foreign_message_checks(&self, scope: &Scope<'_>, file: &File) -> TokenStream {
        let mut fields = Vec::new();
        let mut messages = file.messages.clone();
        while let Some(id) = messages.pop() {
            let message = self.schema.message(id);
            fields.extend(&message.fields);
            messages.extend(&message.messages);
        }
        let types = fields.iter().filter_map(|field| match field.ty {
            Type::Message(id) | Type::Group(id) => Some(id),
            _ => None,
        });
        let responses =
            file.services.iter().flat_map(|service| &service.operations).map(|operation| operation.response);
        let used: BTreeSet<MessageId> = types.chain(responses).collect();
        used.into_iter().filter_map(|id| self.foreign_message_check(scope, self.schema.message(id))).collect()
    }

    fn foreign_message_check(&self, scope: &Scope<'_>, message: &Message) -> Option<TokenStream> {
        let root = message.path.root.as_ref()?;
        // An extern path of a single type may name a type that is written by hand, with another name.
        if !message.path.module.starts_with(&self.schema.files[message.file.0].module) {
            return None;
        }
        let (module, ty, name) = (message.path.module.join("::"), &message.path.name, &message.full_name);
        let text = format!(
            "{root}::{module}::{ty} is not the message {name}: write the path of its type, as in \
             `extern_path=.{name}={root}::other::{ty}`"
        );
        let (ty, trait_name) = (self.owned_or_static_type(scope, message), scope.runtime("Message"));
        let name = Literal::byte_string(name.as_bytes());
        Some(quote!(
            const _: () = ::core::assert!(::core::matches!(<#ty as #trait_name>::NAME.as_bytes(), #name), #text);
        ))
    }

    /// Declares in `scope` the names of these messages and enums.
    fn declare(&self, scope: &mut Scope<'_>, messages: &[MessageId], enums: &[EnumId]) {
        for &id in messages {
            let message = self.schema.message(id);
            scope.declare(&message.path.name);
            scope.declare(&message.ref_name);
            if self.has_nested(message) {
                scope.declare(&message.nested_module);
            }
        }
        for &id in enums {
            scope.declare(&self.schema.enumeration(id).path.name);
        }
    }

    fn items(&self, scope: &Scope<'_>, messages: &[MessageId], enums: &[EnumId], items: &mut dyn Items) {
        for &id in enums {
            let item = self.schema.enumeration(id);
            items.add(self.enumeration(scope, item));
        }
        for &id in messages {
            self.message(scope, self.schema.message(id), items);
        }
    }

    /// Emits the modules of the items that are declared inside these messages.
    fn nested_modules(&self, parent: &[String], messages: &[MessageId], items: &mut dyn Items) {
        let messages = messages.iter().map(|&id| self.schema.message(id));
        for message in messages.filter(|message| self.has_nested(message)) {
            let name = ident(&message.nested_module);
            let docs = line(&format!("Types declared inside the message `{}`.", message.full_name));
            self.submodule(parent.last(), &message.nested_module, items, &mut |items| {
                items.add_module(quote!(#docs pub mod #name), &mut |items| self.nested_module(parent, message, items));
            });
        }
    }

    fn nested_module(&self, parent: &[String], message: &Message, items: &mut dyn Items) {
        let mut path = parent.to_vec();
        path.push(message.nested_module.clone());
        let mut scope = Scope::new(&path, &self.options.runtime);
        self.declare(&mut scope, &message.messages, &message.enums);
        for oneof in &message.oneofs {
            scope.declare(&oneof.enum_name);
            scope.declare(&oneof.enum_ref_name);
        }
        self.items(&scope, &message.messages, &message.enums, items);
        self.extensions_in(&path).for_each(|extension| items.add(self.extension(&scope, extension)));
        for oneof in &message.oneofs {
            self.forms().for_each(|form| items.add(self.oneof_enum(&scope, message, oneof, form)));
        }
        items.add_imports(scope.imports());
        self.nested_modules(&path, &message.messages, items);
    }

    /// Reports whether anything is declared inside a message.
    fn has_nested(&self, message: &Message) -> bool {
        let path = &message.path;
        let module = || path.module.iter().chain([&message.nested_module]).cloned().collect::<Vec<_>>();
        !(message.messages.is_empty() && message.enums.is_empty() && message.oneofs.is_empty())
            || !self.schema.extensions.is_empty() && self.extensions_in(&module()).next().is_some()
    }
}
