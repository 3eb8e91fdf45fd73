//! A file as a whole: its syntax and package, the nesting of its types, and duplicate names.
//!
//! Invariant: the chosen syntax can express everything that the types contain.

use super::collect::{Item, Schema};
use super::write::DeclarationWriter;
use super::{Description, EnumDescription, Label, MessageDescription, SchemaError, Type};

/// The syntax of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Syntax {
    Proto2,
    Proto3,
    Edition2023,
}

/// A file to be written.
pub(super) struct File<'s> {
    pub(super) schema: &'s Schema,
    pub(super) syntax: Syntax,
    /// The package; empty if there is none.
    pub(super) package: String,
    /// The types by name, without the package; each name once.
    pub(super) items: Vec<(String, Item)>,
}

impl<'s> File<'s> {
    pub(super) fn new(schema: &'s Schema) -> Result<Self, SchemaError> {
        let mut file = Self { schema, syntax: syntax(&schema.items)?, package: String::new(), items: Vec::new() };
        file.package = file.find_package()?;
        let mut duplicates = Vec::new();
        for item in &schema.items {
            let name = file.without_package(item.name()).to_owned();
            match file.items.iter().find(|(other, _)| *other == name) {
                None => file.items.push((name, *item)),
                Some((_, other)) => duplicates.push((*item, *other)),
            }
        }
        // Two types can be compared only now, because how a type is written depends on the types that it refers to.
        for (one, other) in &duplicates {
            file.check_same_declaration(one, other)?;
        }
        file.check_names()?;
        Ok(file)
    }

    pub(super) fn text(&self) -> Result<String, SchemaError> {
        let mut writer = DeclarationWriter::new(self);
        writer.head();
        for (name, item) in self.items.iter().filter(|(name, _)| self.parent(name).is_none()) {
            writer.blank_line();
            self.item(&mut writer, name, item)?;
        }
        if let Some(service) = &self.schema.service {
            let messages = self.messages().map(|(_, message)| message);
            writer.service(service, &messages.filter(|message| message.request.is_some()).collect::<Vec<_>>())?;
        }
        Ok(writer.finish())
    }

    /// Writes a type, with the types nested in it.
    fn item(&self, writer: &mut DeclarationWriter<'_>, name: &str, item: &Item) -> Result<(), SchemaError> {
        let simple = name.rsplit('.').next().unwrap_or(name);
        match item {
            Item::Enum(item) => writer.enumeration(simple, item),
            Item::Message(message) => {
                writer.open(simple, message);
                for (inner, item) in self.items.iter().filter(|(inner, _)| self.parent(inner) == Some(name)) {
                    writer.blank_line();
                    self.item(writer, inner, item)?;
                }
                writer.members(message)?;
                writer.close();
            }
        }
        Ok(())
    }

    /// Returns a name without the file's package.
    fn without_package<'n>(&self, name: &'n str) -> &'n str {
        name.strip_prefix(&*self.package).and_then(|rest| rest.strip_prefix('.')).unwrap_or(name)
    }

    /// Returns the message that contains the type with this name. The name is given without the package.
    pub(super) fn parent<'n>(&self, name: &'n str) -> Option<&'n str> {
        let (parent, _) = name.rsplit_once('.')?;
        self.messages().any(|(other, _)| other == parent).then_some(parent)
    }

    /// Returns the text that refers to a type.
    pub(super) fn reference(&self, name: &str) -> String {
        let unqualified = self.without_package(name);
        let simple = |name: &str| name.rsplit('.').next().unwrap_or_default().to_owned();
        let is_unique = self.items.iter().filter(|(other, _)| simple(other) == simple(unqualified)).count() == 1;
        // A name in lower case could be mistaken for a keyword. A type with the name of a map's entry message would be
        // shadowed by that message.
        if self.declares(unqualified)
            && is_unique
            && !unqualified.contains('.')
            && unqualified.starts_with(|first: char| first.is_ascii_uppercase())
            && !self.is_map_entry(unqualified)
        {
            return unqualified.to_owned();
        }
        self.absolute(name)
    }

    /// Returns the text that refers to a type from any scope: its absolute name.
    pub(super) fn absolute(&self, name: &str) -> String {
        let unqualified = self.without_package(name);
        if self.declares(unqualified) && !self.package.is_empty() {
            return format!(".{}.{unqualified}", self.package);
        }
        format!(".{name}")
    }

    /// Reports whether this file declares a type with this name. The name is given without the package.
    fn declares(&self, unqualified: &str) -> bool {
        self.items.iter().any(|(name, _)| name == unqualified)
    }

    /// Returns the package of all names: the part before the name of the outermost message.
    fn find_package(&self) -> Result<String, SchemaError> {
        let (items, configured) = (&self.schema.items, self.schema.package.as_deref());
        let names = items.iter().map(|item| (package_of(item.name(), items), item.name()));
        // Names without a package belong to the configured package.
        let mut names = names.filter(|(package, _)| configured.is_none() || !package.is_empty());
        let Some((package, first)) = names.next() else { return Ok(configured.unwrap_or_default().to_owned()) };
        let other_item = names.find(|(other, _)| *other != package).map(|(_, name)| name.to_owned());
        let other_package = configured.filter(|configured| *configured != package);
        match other_item.or_else(|| other_package.map(|configured| format!("{configured}.…"))) {
            Some(second) => Err(SchemaError::Packages { first: first.to_owned(), second }),
            None => Ok(package.to_owned()),
        }
    }

    /// Checks that two types with the same name have the same declaration, apart from comments. This is true of the
    /// owned and the borrowed type of a message.
    fn check_same_declaration(&self, one: &Item, other: &Item) -> Result<(), SchemaError> {
        let text = |item: &Item| -> Result<String, SchemaError> {
            let mut writer = DeclarationWriter::new(self);
            self.item(&mut writer, "", item)?;
            Ok(writer.finish().lines().filter(|line| !line.trim_start().starts_with("//")).collect())
        };
        if text(one)? == text(other)? {
            return Ok(());
        }
        Err(SchemaError::SameName { name: one.name().to_owned() })
    }

    /// Returns the messages, each with its name without the package.
    pub(super) fn messages(&self) -> impl Iterator<Item = (&str, &'static MessageDescription)> {
        self.items.iter().filter_map(|(name, item)| match item {
            Item::Message(message) => Some((name.as_str(), *message)),
            Item::Enum(_) => None,
        })
    }

    /// Returns the message with this name.
    pub(super) fn message(&self, name: &str) -> Option<&'static MessageDescription> {
        self.messages().find(|(other, _)| *other == self.without_package(name)).map(|(_, message)| message)
    }
}

/// Returns the package of a name: everything before the outermost message that contains it.
fn package_of<'n>(name: &'n str, items: &[Item]) -> &'n str {
    let is_message = |name: &&str| items.iter().any(|item| matches!(item, Item::Message(_)) && item.name() == *name);
    let outermost = name.match_indices('.').map(|(dot, _)| &name[..dot]).find(is_message).unwrap_or(name);
    outermost.rsplit_once('.').map_or("", |(package, _)| package)
}

/// Returns the first syntax that can express everything.
fn syntax(items: &[Item]) -> Result<Syntax, SchemaError> {
    let (mut needs_proto2, mut needs_proto3, mut has_group) = (false, false, false);
    for item in items {
        let message = match item {
            Item::Enum(item) => {
                needs_proto2 |= !item.open;
                needs_proto3 |= item.open;
                continue;
            }
            Item::Message(message) => message,
        };
        for field in message.fields() {
            needs_proto2 |= field.label == Label::Required || field.default.is_some();
            needs_proto3 |= field.label == Label::Implicit;
            has_group |= matches!(field.ty, Type::Group(_));
            if let Type::Enum(ty) = field.ty
                && let Some(Description::Enum(EnumDescription { open: false, name, values, .. })) = ty().description
                && matches!(field.label, Label::Map(_))
                && values.first().is_some_and(|value| value.number != 0)
            {
                return Err(SchemaError::MapEnum { field: format!("{}.{}", message.name, field.name), name });
            }
        }
    }
    Ok(match (needs_proto2, needs_proto3, has_group) {
        (_, false, false) => Syntax::Proto2,
        (false, true, false) => Syntax::Proto3,
        _ => Syntax::Edition2023,
    })
}
