//! The modules of the output. Each can be emitted on its own thread, because no module depends on another.

use proc_macro2::TokenStream;

use super::nesting::Nesting;
use super::root::ModuleTree;
use super::{Emitter, Options};
use crate::model::{MessageId, Schema};

/// Identifies a module of the output.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The module of the file at this index in [`Schema::files`].
    File(usize),
    /// The enum of message codes.
    MessageCode,
    /// The enum of all messages.
    AnyMessage,
    /// The root module, which declares the other modules.
    Root,
}

impl Part {
    /// Returns all parts: the files in the order of the schema, then the enums of codes and messages, then the root
    /// module.
    #[must_use]
    pub fn all(schema: &Schema, options: &Options) -> Vec<Self> {
        let files = schema.files.iter().enumerate().filter(|(_, file)| file.emit);
        let mut parts: Vec<Self> = files.map(|(index, _)| Self::File(index)).collect();
        let emitter = Emitter { schema, options, declared: None, json_table: None, nesting: &Nesting::default() };
        parts.extend(emitter.has_frames().then_some(Self::MessageCode));
        parts.extend(emitter.has_any_message().then_some(Self::AnyMessage));
        parts.push(Self::Root);
        parts
    }

    /// Returns an estimate of the module's size, roughly the number of its fields. Threads should start with the
    /// largest modules.
    #[must_use]
    pub fn size(self, schema: &Schema) -> usize {
        match self {
            Self::File(index) => {
                let file = &schema.files[index];
                let services = file.services.iter();
                estimated_size(schema, &file.messages)
                    + services.map(|service| 8 * service.operations.len()).sum::<usize>()
            }
            Self::MessageCode | Self::AnyMessage => schema.frames.len(),
            Self::Root => 0,
        }
    }

    /// Returns the path of the module: `["google", "protobuf", "any"]` is `google/protobuf/any.rs`. Empty for the root,
    /// `mod.rs`.
    #[must_use]
    pub fn path(self, schema: &Schema) -> Vec<String> {
        match self {
            Self::File(index) => schema.files[index].module.clone(),
            Self::MessageCode => vec!["message_code".to_owned()],
            Self::AnyMessage => vec!["any_message".to_owned()],
            Self::Root => Vec::new(),
        }
    }

    /// Returns the name of the schema file that the module is made from, if any.
    #[must_use]
    pub fn source(self, schema: &Schema) -> Option<&str> {
        match self {
            Self::File(index) => Some(&schema.files[index].name),
            Self::MessageCode | Self::AnyMessage | Self::Root => None,
        }
    }
}

/// Emits the modules of a schema, item by item.
pub struct Modules<'s> {
    schema: &'s Schema,
    options: &'s Options,
    tree: ModuleTree,
    nesting: Nesting,
}

impl<'s> Modules<'s> {
    /// Computes the data that all modules share.
    #[must_use]
    pub fn new(schema: &'s Schema, options: &'s Options) -> Self {
        Self { schema, options, tree: ModuleTree::new(schema), nesting: Nesting::new(schema) }
    }

    /// Emits the items of one module.
    pub fn emit(&self, part: Part, items: &mut dyn Items) {
        let Self { schema, options, nesting, .. } = self;
        let emitter = Emitter { schema, options, declared: None, json_table: None, nesting };
        match part {
            Part::File(index) => {
                let file = &self.schema.files[index];
                let no_submodules = ModuleTree::default();
                emitter.file(file, self.tree.submodules_of(&file.module).unwrap_or(&no_submodules), items);
            }
            Part::MessageCode => items.add(emitter.message_code()),
            Part::AnyMessage => items.add(emitter.any_message()),
            Part::Root => emitter.root(&self.tree, items),
        }
    }
}

/// Receives the items of a module one by one, so that an implementation can print each item, and the tokens of the
/// whole module are never in memory together.
pub trait Items {
    /// Adds items at the end.
    fn add(&mut self, items: TokenStream);

    /// Adds imports at the start. Called last, because the other items determine the imports.
    fn add_imports(&mut self, imports: TokenStream);

    /// Adds a module, or the call of a macro with items, at the end. `head` has the tokens before its braces, and `emit`
    /// adds its items.
    fn add_module(&mut self, head: TokenStream, emit: &mut dyn FnMut(&mut dyn Items));
}

/// Estimates the size of messages, including nested messages.
fn estimated_size(schema: &Schema, messages: &[MessageId]) -> usize {
    let messages = messages.iter().map(|&id| schema.message(id));
    messages.map(|message| 4 + message.fields.len() + estimated_size(schema, &message.messages)).sum()
}
