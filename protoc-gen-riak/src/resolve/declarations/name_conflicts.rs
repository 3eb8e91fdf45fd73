//! Warns about declarations that would have the same Rust name. `names` adds an underscore to the name of one of them.
//!
//! A new declaration may thus take the Rust name of an older one. Programs that use this name may still compile, but
//! with another message.

use std::collections::HashMap;

use riak_codegen::emit::{self, accessors};
use riak_codegen::ident::{snake_case, upper_camel_case};
use riak_codegen::model::{EnumId, Field, Message, MessageId, Presence, Schema};

use super::names::{Names, derived, server_trait};
use super::{Decls, FileDecl, MessageDecl};
use crate::descriptor::{FieldDescriptorProto, ServiceDescriptorProto};
use crate::lookup::join;
use crate::path::{self, child, file, step};
use crate::resolve::report::{Report, SourceLocation};

/// A name in a Rust module.
struct Item {
    name: String,
    /// The name that the item would have if no other item had this name.
    usual_name: String,
    /// The declaration of the item, as warnings call it, such as `the message shop.Order`.
    declaration: String,
    location: SourceLocation,
}

/// Reports the conflicts in the files for which code is emitted.
pub(crate) fn report(decls: &Decls<'_>, names: &Names, emit: &emit::Options, report: &mut Report) {
    let files = decls.files.iter().zip(&names.files);
    let modules = files.clone().map(|(decl, module)| Item {
        name: module.join("::"),
        usual_name: names.usual_module(decl.proto.name()).join("::"),
        declaration: format!("the module of {}", decl.proto.name()),
        location: decl.locations.whole_file(),
    });
    let modules: Vec<Item> = modules.collect();
    report_in_module(&[], &modules, report);

    let mut submodules: HashMap<&[String], Vec<Item>> = HashMap::new();
    for (module, item) in names.files.iter().zip(modules) {
        if let Some((name, parent)) = module.split_last() {
            submodules.entry(parent).or_default().push(Item { name: name.clone(), usual_name: name.clone(), ..item });
        }
    }
    let finder = ConflictFinder { decls, names, emit };
    for (index, (decl, module)) in files.enumerate().filter(|(_, (decl, _))| decl.emit) {
        let mut items = submodules.remove(module.as_slice()).unwrap_or_default();
        items.extend(finder.services(decl, index));
        finder.report_types(decl, module, (&decl.messages, &decl.enums), items, report);
    }
}

/// Reports the conflicts between the names that the fields of each message get: of members, of variants, and of
/// methods.
pub(crate) fn report_fields(decls: &Decls<'_>, messages: &[Message], emit: &emit::Options, report: &mut Report) {
    let messages = decls.messages.iter().zip(messages);
    for (decl, message) in messages.filter(|(decl, _)| decls.files[decl.file.0].emit) {
        let indexes: HashMap<&str, usize> = decl.proto.field.iter().map(FieldDescriptorProto::name).zip(0..).collect();
        let path = |field: &Field| child(&decl.path, &[path::message::FIELD, step(indexes[field.name.as_str()])]);
        let item = |part: &str, field: &Field, name: &str, usual_name: String| Item {
            name: name.to_owned(),
            usual_name,
            declaration: format!("{part} {}.{}", decl.full_name, field.name),
            location: decls.files[decl.file.0].locations.name_location(&path(field)),
        };
        let is_member = |field: &&Field| !matches!(field.presence, Presence::Oneof(_));
        let members = message.fields.iter().filter(is_member);
        let members = members.map(|field| item("the field", field, &field.rust_name, snake_case(&field.name)));
        report_in_module(&[], &members.collect::<Vec<_>>(), report);

        for oneof in &message.oneofs {
            let variants = oneof.variants.iter().map(|(index, variant)| {
                let field = &message.fields[*index];
                item("the variant of", field, variant, upper_camel_case(&field.name))
            });
            report_in_module(&[], &variants.collect::<Vec<_>>(), report);
        }

        if emit.owned {
            let setters = if emit.setters { accessors::setters(message) } else { Vec::new() };
            let methods = [("the getter of", accessors::getters(message)), ("the setter of", setters)];
            let methods = methods.iter().flat_map(|(part, methods)| methods.iter().map(move |method| (part, method)));
            // If the member itself has another name, one warning is enough.
            let methods =
                methods.filter(|(_, it)| !is_member(&it.field) || it.field.rust_name == snake_case(&it.field.name));
            let methods = methods.map(|(part, it)| item(part, it.field, &it.name, it.usual_name.clone()));
            report_in_module(&[], &methods.collect::<Vec<_>>(), report);
        }
    }
}

/// Reports the conflicts between the methods of each service.
pub(crate) fn report_methods(decls: &Decls<'_>, schema: &Schema, report: &mut Report) {
    for (decl, file) in decls.files.iter().zip(&schema.files).filter(|(decl, _)| decl.emit) {
        for service in &file.services {
            let items = service.operations.iter().map(|operation| Item {
                name: operation.rust_name.clone(),
                usual_name: snake_case(&operation.name),
                declaration: format!("the method {}.{}", service.name, operation.name),
                location: decl.locations.whole_file(),
            });
            report_in_module(&[], &items.collect::<Vec<_>>(), report);
        }
    }
}

struct ConflictFinder<'c> {
    decls: &'c Decls<'c>,
    names: &'c Names,
    emit: &'c emit::Options,
}

impl ConflictFinder<'_> {
    /// Reports conflicts between these types and the other `items` of their module, and inside the types.
    fn report_types(
        &self,
        decl: &FileDecl<'_>,
        module: &[String],
        (messages, enums): (&[MessageId], &[EnumId]),
        mut items: Vec<Item>,
        report: &mut Report,
    ) {
        for id in enums {
            let (declared, path) = (&self.decls.enums[id.0], self.names.enumeration(*id));
            if path.root.is_none() {
                items.push(Item {
                    name: path.name.clone(),
                    usual_name: upper_camel_case(declared.proto.name()),
                    declaration: format!("the enum {}", declared.full_name),
                    location: decl.locations.name_location(&declared.path),
                });
            }
        }
        for id in messages {
            let (declared, names) = (&self.decls.messages[id.0], self.names.message(*id));
            // An extern path gives the type the name that it has in another crate.
            if names.path.root.is_some() {
                continue;
            }
            let mut add = |part: &str, name: &str, usual_name: String| {
                let location = decl.locations.name_location(&declared.path);
                items.push(Item {
                    name: name.to_owned(),
                    usual_name,
                    declaration: format!("{part} {}", declared.full_name),
                    location,
                });
            };
            let usual_name = upper_camel_case(declared.proto.name());
            if self.emit.borrowed {
                // If the message itself has another name, one warning is enough.
                let is_usual = names.path.name == usual_name;
                let usual_ref = if is_usual { derived(&usual_name, "Ref") } else { names.ref_name.clone() };
                add("the borrowed form of", &names.ref_name, usual_ref);
            }
            add("the message", &names.path.name, usual_name);
            if has_module(declared) {
                add("the module of the types inside", &names.nested_module, snake_case(declared.proto.name()));
                let inner: Vec<String> = module.iter().chain([&names.nested_module]).cloned().collect();
                self.report_types(decl, &inner, (&declared.messages, &declared.enums), Vec::new(), report);
            }
        }
        report_in_module(module, &items, report);
    }

    /// Returns the names of the services of a file.
    fn services(&self, decl: &FileDecl<'_>, index: usize) -> Vec<Item> {
        let mut items = Vec::new();
        for (number, (proto, names)) in decl.proto.service.iter().zip(&self.names.services[index]).enumerate() {
            let full_name = join(decl.proto.package(), ServiceDescriptorProto::name(proto));
            let location = decl.locations.name_location(&[file::SERVICE, step(number)]);
            let mut add = |part: &str, name: &str, usual_name: String| {
                let (name, declaration) = (name.to_owned(), format!("{part} {full_name}"));
                items.push(Item { name, usual_name, declaration, location: location.clone() });
            };
            add("the service", &names.name, upper_camel_case(proto.name()));
            if self.emit.server {
                add("the server trait of", &names.server, server_trait(&names.name));
            }
        }
        items
    }
}

/// Reports whether a message has a module for the types inside it.
fn has_module(decl: &MessageDecl<'_>) -> bool {
    let is_in_oneof = |field: &FieldDescriptorProto| field.oneof_index.is_some() && !field.proto3_optional();
    !decl.messages.is_empty()
        || !decl.enums.is_empty()
        || !decl.proto.extension.is_empty()
        || decl.proto.field.iter().any(is_in_oneof)
}

/// Reports the items of a module that do not have their usual names, because other items have these names.
fn report_in_module(module: &[String], items: &[Item], report: &mut Report) {
    let path = |name: &str| module.iter().map(String::as_str).chain([name]).collect::<Vec<_>>().join("::");
    // In reverse, so that the first item with a name stays in the map.
    let by_name: HashMap<&str, &Item> = items.iter().rev().map(|item| (item.name.as_str(), item)).collect();
    for item in items.iter().filter(|item| item.name != item.usual_name) {
        let Some(other) = by_name.get(item.usual_name.as_str()) else { continue };
        let text = format!(
            "{} is `{}` in Rust, because {} is `{}`: if one of them is new, check the programs that use this name",
            item.declaration,
            path(&item.name),
            other.declaration,
            path(&other.name),
        );
        report.warn(&item.location, text);
    }
}
