//! All messages, enums and fields of a schema, with their Rust names.
//!
//! This module has all declarations in flat tables. `files` orders the schema's files and decides for which of them
//! code is emitted, and `missing_files` finds further files that this code needs. `names` chooses the Rust names, and
//! `name_conflicts` warns about names that two declarations would have. `messages` creates the messages and enums,
//! `members` the fields and oneofs of a message, and `extensions` the extensions. `fields` and `field_types` resolve a
//! single field, `kinds` applies the kinds of fields (`riak.kind`), and `redaction` applies `debug_redact`. `externs`,
//! `attributes` and `unused` apply and check the path rules in the options of a run.
//!
//! Invariant: the ids assigned here are also the ids in the finished schema. Messages are in the order of files and
//! declarations, and an outer message comes before its nested messages. The synthetic entry messages of map fields are
//! not included.

pub(crate) mod attributes;
mod cycles;
mod default_value;
pub(crate) mod docs;
pub(crate) mod extensions;
pub(crate) mod externs;
mod field_types;
pub(crate) mod fields;
pub(crate) mod files;
pub(crate) mod json;
pub(crate) mod kinds;
mod locations;
mod members;
pub(crate) mod messages;
pub(crate) mod missing_files;
pub(crate) mod name_conflicts;
pub(crate) mod names;
mod redaction;
pub(crate) mod unused;

use std::collections::{HashMap, HashSet};

use riak_codegen::model::{EnumId, FileId, MessageId};
use riak_codegen::suggest::nearest;

use crate::descriptor::{DescriptorProto, EnumDescriptorProto, FileDescriptorProto, OneofDescriptorProto};
use crate::features::Features;
use crate::lookup::{join, last_part, look_up, scopes, without_dot};
use crate::path::{child, file, message, step};
use crate::resolve::options::foreign::ForeignOptions;
use crate::resolve::report::Report;
use crate::suggestions::SuggestionBudget;
use locations::Locations;

/// A file, with the messages and enums that it declares outside of messages.
#[derive(Debug)]
pub(crate) struct FileDecl<'a> {
    pub(crate) proto: &'a FileDescriptorProto,
    pub(crate) locations: Locations<'a>,
    pub(crate) foreign_options: ForeignOptions<'a>,
    /// Whether code is emitted for the file.
    pub(crate) emit: bool,
    /// The crate to which an extern path maps the file.
    pub(crate) root: Option<String>,
    pub(crate) messages: Vec<MessageId>,
    pub(crate) enums: Vec<EnumId>,
}

/// A message, with the messages and enums that it declares.
#[derive(Debug)]
pub(crate) struct MessageDecl<'a> {
    pub(crate) proto: &'a DescriptorProto,
    pub(crate) full_name: String,
    pub(crate) file: FileId,
    /// The path of the message in the file's descriptor.
    pub(crate) path: Vec<i32>,
    pub(crate) features: Features,
    pub(crate) messages: Vec<MessageId>,
    pub(crate) enums: Vec<EnumId>,
}

impl MessageDecl<'_> {
    /// Returns the message as the scope of its fields and extensions.
    fn scope(&self) -> DeclScope<'_> {
        let Self { proto, full_name, path, .. } = self;
        DeclScope { file: self.file, name: full_name, path, features: self.features, oneofs: &proto.oneof_decl }
    }

    /// Returns the path of the field with this name.
    pub(crate) fn field_path(&self, name: &str) -> Vec<i32> {
        let index = self.proto.field.iter().take_while(|field| field.name() != name).count();
        child(&self.path, &[message::FIELD, step(index)])
    }
}

#[derive(Debug)]
pub(crate) struct EnumDecl<'a> {
    pub(crate) proto: &'a EnumDescriptorProto,
    pub(crate) full_name: String,
    pub(crate) file: FileId,
    pub(crate) path: Vec<i32>,
    pub(crate) closed: bool,
}

/// The declaration that a type name refers to.
#[derive(Clone, Copy, Debug)]
pub(crate) enum TypeDecl<'a> {
    Message(MessageId),
    Enum(EnumId),
    /// The entry of a map field.
    MapEntry(&'a DescriptorProto),
}

/// All files, messages and enums of a schema.
#[derive(Debug)]
pub(crate) struct Decls<'a> {
    pub(crate) files: Vec<FileDecl<'a>>,
    pub(crate) messages: Vec<MessageDecl<'a>>,
    pub(crate) enums: Vec<EnumDecl<'a>>,
    symbols: HashMap<String, TypeDecl<'a>>,
    /// The packages and their parent packages.
    packages: HashSet<&'a str>,
    suggestions: SuggestionBudget,
}

impl<'a> Decls<'a> {
    pub(crate) fn new(mut files: Vec<FileDecl<'a>>, report: &mut Report) -> Self {
        let packages = files.iter().flat_map(|file| scopes(file.proto.package())).collect();
        let mut decls = Self {
            files: Vec::new(),
            messages: Vec::new(),
            enums: Vec::new(),
            symbols: HashMap::new(),
            packages,
            suggestions: SuggestionBudget::default(),
        };
        for (index, file) in files.iter_mut().enumerate() {
            let proto = file.proto;
            let features = Features::of_file(proto).unwrap_or_else(|error| {
                let path = [if proto.syntax() == "editions" { file::EDITION } else { file::SYNTAX }];
                report.error(&file.locations.find(&path), error);
                Features::PROTO2
            });
            let scope = DeclScope { file: FileId(index), name: proto.package(), path: &[], features, oneofs: &[] };
            (file.messages, file.enums) =
                decls.declare(&scope, (&proto.message_type, file::MESSAGE), (&proto.enum_type, file::ENUM));
        }
        Self { files, ..decls }
    }

    /// Declares the messages and enums of a scope. Each list is passed with its field number in the descriptor of the
    /// scope.
    fn declare(
        &mut self,
        scope: &DeclScope<'_>,
        (messages, messages_number): (&'a [DescriptorProto], i32),
        (enums, enums_number): (&'a [EnumDescriptorProto], i32),
    ) -> (Vec<MessageId>, Vec<EnumId>) {
        let mut message_ids = Vec::new();
        for (index, proto) in messages.iter().enumerate() {
            let path = child(scope.path, &[messages_number, step(index)]);
            message_ids.extend(self.message(scope, proto, &path));
        }
        let mut enum_ids = Vec::new();
        for (index, proto) in enums.iter().enumerate() {
            let id = EnumId(self.enums.len());
            let full_name = scope.member(proto.name());
            self.symbols.insert(full_name.clone(), TypeDecl::Enum(id));
            self.enums.push(EnumDecl {
                proto,
                full_name,
                file: scope.file,
                path: child(scope.path, &[enums_number, step(index)]),
                closed: scope.features.overridden_in(proto.options().features()).closed_enums,
            });
            enum_ids.push(id);
        }
        (message_ids, enum_ids)
    }

    fn message(&mut self, scope: &DeclScope<'_>, proto: &'a DescriptorProto, path: &[i32]) -> Option<MessageId> {
        let full_name = scope.member(proto.name());
        if proto.options().map_entry() {
            self.symbols.insert(full_name, TypeDecl::MapEntry(proto));
            return None;
        }
        let id = MessageId(self.messages.len());
        let features = scope.features.overridden_in(proto.options().features());
        self.symbols.insert(full_name.clone(), TypeDecl::Message(id));
        self.messages.push(MessageDecl {
            proto,
            full_name: full_name.clone(),
            file: scope.file,
            path: path.to_vec(),
            features,
            messages: Vec::new(),
            enums: Vec::new(),
        });
        let inside = DeclScope { file: scope.file, name: &full_name, path, features, oneofs: &proto.oneof_decl };
        let (messages, enums) =
            self.declare(&inside, (&proto.nested_type, message::NESTED), (&proto.enum_type, message::ENUM));
        self.messages[id.0].messages = messages;
        self.messages[id.0].enums = enums;
        Some(id)
    }

    /// Looks up a full name, with or without a leading dot.
    pub(crate) fn symbol(&self, full_name: &str) -> Option<TypeDecl<'a>> {
        self.symbols.get(without_dot(full_name)).copied()
    }

    /// Looks up the message that a name refers to in a scope, by protobuf's rules: from the scope outwards, or from the
    /// root if the name has a leading dot.
    ///
    /// # Errors
    ///
    /// Returns an error if the name does not refer to a message.
    pub(crate) fn message_named(&self, scope: &str, name: &str) -> Result<MessageId, String> {
        let has_members = |full_name: &str, symbol: Option<_>| symbol.is_some() || self.packages.contains(full_name);
        let found = look_up(scope, name, |full_name| self.symbols.get(full_name).copied(), has_members, |_| true);
        match found {
            Ok(TypeDecl::Message(id)) => Ok(id),
            Ok(_) => Err(format!("\"{name}\" is no message")),
            Err(_) => {
                let full_names = self.messages.iter().map(|message| message.full_name.as_str());
                let names = full_names.flat_map(|full_name| [full_name, last_part(full_name)]);
                let hint = match self.suggestions.search(|| nearest(name.trim_start_matches('.'), names)) {
                    Some(similar) => format!("; did you mean \"{similar}\"?"),
                    None => ": declare it, or import the file that declares it".to_owned(),
                };
                Err(format!("message \"{name}\" is not known{hint}"))
            }
        }
    }
}

/// The package or message that contains a declaration.
struct DeclScope<'s> {
    file: FileId,
    /// The full name of the package or message. Empty for a file without a package.
    name: &'s str,
    path: &'s [i32],
    features: Features,
    /// Empty for a package.
    oneofs: &'s [OneofDescriptorProto],
}

impl DeclScope<'_> {
    fn member(&self, name: &str) -> String {
        join(self.name, name)
    }
}
