//! Chooses the Rust name of each declaration, and the module that contains it.
//!
//! Each file is a module. The nested declarations and oneofs of a message are in a module next to the message's struct.
//! Invariant: names in a module are unique across types and modules, which share a namespace in Rust, and depend only
//! on the schema.

use std::collections::{BTreeMap, BTreeSet};

use riak_codegen::ident::{Scope, escape, snake_case, upper_camel_case};
use riak_codegen::model::{EnumId, FileId, MessageId, RustPath};

use super::{Decls, FileDecl};
use crate::descriptor::{OneofDescriptorProto, ServiceDescriptorProto};
use crate::resolve::options::{ExternTarget, Options};

/// Names of one message.
#[derive(Clone, Debug, Default)]
pub(crate) struct MessageNames {
    pub(crate) path: RustPath,
    pub(crate) ref_name: String,
    pub(crate) nested_module: String,
    /// The names of the owned and the borrowed enum of each oneof in the descriptor.
    pub(crate) oneofs: Vec<(String, String)>,
}

/// Names of one service: the client struct and the server trait.
#[derive(Clone, Debug)]
pub(crate) struct ServiceNames {
    pub(crate) name: String,
    pub(crate) server: String,
}

/// All names, indexed like the tables of [`Decls`].
#[derive(Debug)]
pub(crate) struct Names {
    pub(crate) files: Vec<Vec<String>>,
    pub(crate) messages: Vec<MessageNames>,
    pub(crate) enums: Vec<RustPath>,
    /// The names of services, by file and then in declaration order.
    pub(crate) services: Vec<Vec<ServiceNames>>,
    /// The names in use in the module of each file. They are needed to name items that are added later.
    pub(crate) scopes: Vec<Scope>,
}

impl Names {
    pub(crate) fn new(decls: &Decls<'_>, options: &Options) -> Self {
        let modules = file_modules(&decls.files);
        let mut naming = Namer {
            decls,
            options,
            messages: vec![MessageNames::default(); decls.messages.len()],
            enums: vec![RustPath::default(); decls.enums.len()],
        };
        let in_order: BTreeSet<&[String]> = modules.iter().map(Vec::as_slice).collect();
        let mut scopes = Vec::new();
        let mut services = Vec::new();
        for (file, module) in decls.files.iter().zip(&modules) {
            // In the sorted set, the submodules of a module come directly after the module.
            let submodules =
                in_order.range(module.as_slice()..).map_while(|other| other.strip_prefix(module.as_slice()));
            let mut scope = Scope::with_taken(submodules.filter_map(<[String]>::first).cloned());
            let parent = ParentModule { root: file.root.clone(), module };
            let declared: Vec<&str> = file.proto.service.iter().map(ServiceDescriptorProto::name).collect();
            let service_names = naming.name_module(&mut scope, &parent, &file.messages, &file.enums, &declared);
            services.push(service_names);
            scopes.push(scope);
        }
        let Namer { messages, enums, .. } = naming;
        Self { files: modules, messages, enums, services, scopes }
    }

    pub(crate) fn message(&self, id: MessageId) -> &MessageNames {
        &self.messages[id.0]
    }

    pub(crate) fn enumeration(&self, id: EnumId) -> &RustPath {
        &self.enums[id.0]
    }

    /// Returns the module that a file has unless another file has it.
    pub(super) fn usual_module(&self, file: &str) -> Vec<String> {
        let mut module = module_path(file);
        if is_called_mod(&module) && !self.files.contains(&module) {
            append_underscore(&mut module);
        }
        module
    }

    /// Chooses names for a message that is added to a file.
    pub(crate) fn add_message(&mut self, file: FileId, name: &str) -> MessageNames {
        let scope = &mut self.scopes[file.0];
        let rust_name = scope.take(&upper_camel_case(name));
        let names = MessageNames {
            ref_name: scope.take(&derived(&rust_name, "Ref")),
            nested_module: scope.take(&snake_case(name)),
            oneofs: Vec::new(),
            path: RustPath { root: None, module: self.files[file.0].clone(), name: rust_name },
        };
        self.messages.push(names.clone());
        names
    }

    /// Chooses names for a service that is added to a file.
    pub(crate) fn add_service(&mut self, file: FileId, name: &str) -> ServiceNames {
        let scope = &mut self.scopes[file.0];
        let name = scope.take(&upper_camel_case(name));
        let server = scope.take(&server_trait(&name));
        ServiceNames { name, server }
    }

    /// Chooses a module for an additional file, and returns the file's id.
    pub(crate) fn add_file(&mut self, name: &str) -> FileId {
        let mut module = vec![module_segment(name)];
        while self.files.iter().any(|taken| taken.starts_with(&module)) {
            module[0] = format!("{}_", module[0].trim_start_matches("r#"));
        }
        self.files.push(module);
        self.services.push(Vec::new());
        self.scopes.push(Scope::new());
        FileId(self.files.len() - 1)
    }
}

/// The module that contains the declarations to name.
struct ParentModule<'h> {
    root: Option<String>,
    module: &'h [String],
}

struct Namer<'n> {
    decls: &'n Decls<'n>,
    options: &'n Options,
    messages: Vec<MessageNames>,
    enums: Vec<RustPath>,
}

impl Namer<'_> {
    /// Names the items of a module. Items that the schema declares are named first. Items that are derived from them,
    /// such as `FooRef`, are named last.
    fn name_module(
        &mut self,
        scope: &mut Scope,
        parent: &ParentModule<'_>,
        messages: &[MessageId],
        enums: &[EnumId],
        services: &[&str],
    ) -> Vec<ServiceNames> {
        let decls = self.decls;
        let declared_messages = messages.iter().map(|id| decls.messages[id.0].proto.name());
        let declared_enums = enums.iter().map(|id| decls.enums[id.0].proto.name());
        let declared: Vec<&str> = declared_messages.chain(declared_enums).chain(services.iter().copied()).collect();
        let taken = scope.take_all(&declared, upper_camel_case);
        let (message_names, rest) = taken.split_at(messages.len());
        let (enum_names, service_names) = rest.split_at(enums.len());
        let refs = take_derived(scope, message_names, |name| derived(name, "Ref"));
        let servers = take_derived(scope, service_names, server_trait);
        let services = service_names.iter().cloned().zip(servers);
        let services = services.map(|(name, server)| ServiceNames { name, server }).collect();
        let modules = scope.take_all(&declared[..messages.len()], snake_case);
        for (id, name) in enums.iter().zip(enum_names) {
            self.enums[id.0] = self.path(parent, &decls.enums[id.0].full_name, name);
        }
        for (index, id) in messages.iter().enumerate() {
            let path = self.path(parent, &decls.messages[id.0].full_name, &message_names[index]);
            // For a type of another crate, the derived names must be the names in that crate.
            let is_renamed = path.name != message_names[index];
            let (ref_name, nested_module) = if is_renamed {
                (derived(&path.name, "Ref"), snake_case(&path.name))
            } else {
                (refs[index].clone(), modules[index].clone())
            };
            self.messages[id.0] = MessageNames { path, ref_name, nested_module, oneofs: Vec::new() };
            self.name_nested(*id);
        }
        services
    }

    /// Names the nested declarations of a message.
    fn name_nested(&mut self, id: MessageId) {
        let decl = &self.decls.messages[id.0];
        let names = &self.messages[id.0];
        let mut module = names.path.module.clone();
        module.push(names.nested_module.clone());
        let parent = ParentModule { root: names.path.root.clone(), module: &module };
        let mut scope = Scope::new();
        self.name_module(&mut scope, &parent, &decl.messages, &decl.enums, &[]);
        let declared: Vec<&str> = decl.proto.oneof_decl.iter().map(OneofDescriptorProto::name).collect();
        let enums = scope.take_all(&declared, upper_camel_case);
        self.messages[id.0].oneofs = enums
            .into_iter()
            .map(|name| {
                let borrowed = scope.take(&derived(&name, "Ref"));
                (name, borrowed)
            })
            .collect();
    }

    fn path(&self, parent: &ParentModule<'_>, full_name: &str, name: &str) -> RustPath {
        let (root, module, name) = match self.options.extern_type(full_name) {
            Some(ExternTarget::Type(root, name)) => (Some(root), Vec::new(), name),
            Some(ExternTarget::Root(root)) => (Some(root), parent.module.to_vec(), name.to_owned()),
            None => (parent.root.clone(), parent.module.to_vec(), name.to_owned()),
        };
        RustPath { root, module, name }
    }
}

/// Returns the name of an item that is derived from a type, such as `FooRef`. Removes trailing underscores, because
/// they would be in the middle of the name.
pub(crate) fn derived(name: &str, suffix: &str) -> String {
    format!("{}{suffix}", name.trim_end_matches('_'))
}

/// Returns the usual name of a service's trait: `RiakKvServer` for `RiakKv`, but `RiakServerHandler` for `RiakServer`.
pub(crate) fn server_trait(service: &str) -> String {
    derived(service, if service.trim_end_matches('_').ends_with("Server") { "Handler" } else { "Server" })
}

/// Takes a derived name for each of `names`. Names that end with an underscore come last.
fn take_derived(scope: &mut Scope, names: &[String], derive: fn(&str) -> String) -> Vec<String> {
    let mut taken = vec![String::new(); names.len()];
    for ends_with_underscore in [false, true] {
        for (name, slot) in names.iter().zip(&mut taken) {
            if name.ends_with('_') == ends_with_underscore {
                *slot = scope.take(&derive(name));
            }
        }
    }
    taken
}

/// The modules that are emitted in addition to the modules of files.
const TABLE_MODULES: [&str; 2] = ["any_message", "message_code"];

/// Converts the name of a file to the path of a module.
fn module_path(file: &str) -> Vec<String> {
    let stem = file.strip_suffix(".proto").unwrap_or(file);
    let mut module: Vec<String> = stem.split('/').map(module_segment).collect();
    if let Some(first) = module.first_mut().filter(|first| TABLE_MODULES.contains(&first.as_str())) {
        first.push('_');
    }
    module
}

/// Returns the module of each file. If two files would have the same module, the earlier file gets the name.
fn file_modules(files: &[FileDecl<'_>]) -> Vec<Vec<String>> {
    let mut taken: BTreeMap<Vec<String>, &FileDecl<'_>> = BTreeMap::new();
    let take = |taken: &mut BTreeMap<_, _>, module: &mut Vec<String>, file| {
        while taken.contains_key(module) {
            append_underscore(module);
        }
        taken.insert(module.clone(), file);
    };
    let mut modules: Vec<Vec<String>> = files.iter().map(|file| module_path(file.proto.name())).collect();
    for (module, file) in modules.iter_mut().zip(files) {
        take(&mut taken, module, file);
    }
    // The code of `Mod.proto` is in `mod.rs`, which is also a file name of the parent module. So the module is renamed if
    // its parent has a file: the root module, or the module of a schema in the same crate.
    let mut called_mod: Vec<_> = modules.iter_mut().zip(files).filter(|(module, _)| is_called_mod(module)).collect();
    // Parents come first, because they may be renamed as well.
    called_mod.sort_by_key(|(module, _)| module.len());
    for (module, file) in called_mod {
        let parent = &module[..module.len() - 1];
        let is_in_same_crate = |other: &&FileDecl<'_>| other.emit == file.emit && other.root == file.root;
        if parent.is_empty() || taken.get(parent).is_some_and(is_in_same_crate) {
            take(&mut taken, module, file);
        }
    }
    modules
}

fn is_called_mod(module: &[String]) -> bool {
    module.last().is_some_and(|name| name == "r#mod")
}

fn append_underscore(module: &mut [String]) {
    if let Some(last) = module.last_mut() {
        *last = format!("{}_", last.trim_start_matches("r#"));
    }
}

/// Converts a component of a file's path to a module name. `mod` becomes `mod_`, because `mod.rs` would be the module
/// of the directory. [`file_modules`] handles other spellings, such as `Mod`.
fn module_segment(part: &str) -> String {
    match part {
        "mod" => "mod_".to_owned(),
        _ => escape(&snake_case(part).replace("r#", "")),
    }
}

#[cfg(test)]
mod tests {
    use crate::descriptor::FileDescriptorProto;

    use super::*;
    use crate::resolve::declarations::locations::Locations;
    use crate::resolve::options::foreign::ForeignOptions;

    #[test]
    fn each_file_has_its_own_module() {
        let files = [
            "riak_kv.proto",
            "google/protobuf/any.proto",
            "a-b.proto",
            "a_b.proto",
            "x/type.proto",
            "mod.proto",
            "message_code.proto",
            "any_message/any_message.proto",
        ];
        let protos = files.map(|name| FileDescriptorProto { name: Some(name.to_owned()), ..Default::default() });
        let files = protos.each_ref().map(|proto| FileDecl {
            proto,
            locations: Locations::new(proto),
            foreign_options: ForeignOptions::default(),
            emit: true,
            root: None,
            messages: Vec::new(),
            enums: Vec::new(),
        });
        let modules: Vec<String> = file_modules(&files).iter().map(|module| module.join("::")).collect();
        assert_eq!(
            modules,
            [
                "riak_kv",
                "google::protobuf::any",
                "a_b",
                "a_b_",
                "x::r#type",
                "mod_",
                "message_code_",
                "any_message_::any_message"
            ]
        );
    }
}
