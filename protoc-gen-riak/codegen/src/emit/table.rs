//! The tables of messages and enums, which the runtime uses for JSON and the text format.
//!
//! Invariant: the fields of a table are in ascending order of their numbers, and the fields of a oneof are in a
//! separate list.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use proc_macro2::{Literal, TokenStream};
use quote::{ToTokens as _, quote};

use super::field::by_number;
use super::form::Form;
use super::scope::{Scope, gate, ident};
use super::{Emitter, Options, number};
use crate::ident::json_name;
use crate::model::{Enum, Field, Kind, Message, MessageId, Presence, Type};

/// Emits a field's entry in a table. `module` is the runtime's module `table`, and `target` an expression for the table
/// of the field's message or enum, if it has one.
#[must_use]
pub fn table_field(module: &TokenStream, field: &Field, json: Option<&str>, target: &TokenStream) -> TokenStream {
    let (number, name) = (Literal::u32_unsuffixed(field.number), &field.name);
    let ty = table_type(module, field.ty, target);
    let json = json.map_or_else(|| json_name(name), str::to_owned);
    let json = (json != *name).then(|| quote!(.json(#json)));
    let count = match field.presence {
        Presence::Required | Presence::Explicit | Presence::Oneof(_) => TokenStream::new(),
        Presence::Implicit => quote!(.implicit()),
        Presence::Repeated { packed: false } => quote!(.repeated()),
        Presence::Repeated { packed: true } => quote!(.packed()),
        Presence::Map { key } => {
            let key = table_type(module, key, &TokenStream::new());
            quote!(.map(&#key))
        }
    };
    let secret = (field.kind == Kind::Secret).then(|| quote!(.secret()));
    quote!(#module::Field::new(#number, #name, #ty) #json #count #secret)
}

/// Reports whether two fields have a name in common, so that their table needs `.ambiguous()`. Each field is given by its
/// name in the schema and its name in JSON.
#[must_use]
pub fn have_common_name(fields: impl IntoIterator<Item = [String; 2]>) -> bool {
    let mut names = BTreeSet::new();
    fields.into_iter().any(|[name, json]| json != name && !names.insert(json) || !names.insert(name))
}

fn table_type(module: &TokenStream, ty: Type, target: &TokenStream) -> TokenStream {
    let ty = match ty {
        Type::Enum(_) => quote!(Enum(#target)),
        Type::Message(_) => quote!(Message(#target)),
        Type::Group(_) => quote!(Group(#target)),
        // Scalar types have the same names in the runtime as in the model.
        scalar => ident(&format!("{scalar:?}")).into_token_stream(),
    };
    quote!(#module::Type::#ty)
}

/// Emits the constant with the table of an enum, if the options ask for it.
pub(super) fn enum_table(options: &Options, scope: &Scope<'_>, item: &Enum) -> TokenStream {
    gated_by_json_feature(options, scope, |json, module| {
        let kind = if item.closed { quote!(closed) } else { quote!(open) };
        let mut names = BTreeSet::new();
        let values = item.values.iter().map(|value| {
            // JSON and text contain the number of a value that has the name of a value before it.
            let name = if names.insert(&value.name) { &*value.name } else { "" };
            let number = number::int(value.number);
            quote!((#name, #number))
        });
        let name = &item.full_name;
        let json_names = json.enum_names.get(name).map(|values| {
            let (names, numbers): (Vec<_>, Vec<_>) = values.iter().map(|(name, n)| (name, number::int(*n))).unzip();
            quote!(.json(&[#((#names, #numbers)),*]))
        });
        quote! {
            const TABLE: &'static #module::EnumTable = &#module::EnumTable::#kind(#name, &[#(#values),*]) #json_names;
        }
    })
}

/// Emits an item that is gated by the feature for JSON, if there is such a feature. Emits nothing if no tables are
/// wanted. `emit` gets the runtime's module `table`.
fn gated_by_json_feature(
    options: &Options,
    scope: &Scope<'_>,
    emit: impl FnOnce(&Json, &TokenStream) -> TokenStream,
) -> TokenStream {
    let Some(json) = &options.json else { return TokenStream::new() };
    let feature = options.json_feature.as_deref();
    let gate = gate(feature);
    let item = scope.gated_by_feature(feature, || emit(json, &scope.runtime("table")));
    quote!(#gate #item)
}

/// The data for JSON tables that the model does not have.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Json {
    /// The JSON names that a schema sets with `json_name`, by the full names of the fields.
    pub names: BTreeMap<String, String>,
    /// The JSON names that a schema sets with `(pb.enumvalue.json).string`, each with the number of its value, by the full
    /// names of the enums.
    pub enum_names: BTreeMap<String, Vec<(String, i32)>>,
    /// The reserved names of messages, by their full names.
    pub reserved: BTreeMap<String, Vec<String>>,
    /// The full names of the `string` fields that are stored as bytes, and are [`Type::Bytes`] in the model.
    pub text_in_bytes: BTreeSet<String>,
}

impl Json {
    /// Returns a field with the type that it has in the schema. If logs must not contain it, its kind is a secret.
    fn declared<'f>(&self, options: &Options, full_name: &str, field: &'f Field) -> Cow<'f, Field> {
        let mut field = Cow::Borrowed(field);
        if self.text_in_bytes.contains(full_name) {
            field.to_mut().ty = Type::String;
        }
        if options.redacted.contains(full_name) {
            field.to_mut().kind = Kind::Secret;
        }
        field
    }
}

impl Emitter<'_> {
    /// Emits the constant with the table of a message, if the options ask for it. The borrowed form refers to the table
    /// of the owned form, if there is one.
    pub(super) fn table(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        if self.declared.is_some() {
            return self.json_table.cloned().unwrap_or_default();
        }
        gated_by_json_feature(self.options, scope, |json, module| {
            let table = if form == Form::Borrowed && self.options.owned {
                // The table is returned by a function, because the compiler evaluates constants that other constants
                // name, even if they are unused.
                let owned = Form::Owned.name(message);
                quote!(#module::table::<#owned>())
            } else {
                self.fields(scope, message, json)
            };
            quote!(const TABLE: &'static #module::Table = #table;)
        })
    }

    fn fields(&self, scope: &Scope<'_>, message: &Message, json: &Json) -> TokenStream {
        let module = scope.runtime("table");
        let full_name = |field: &Field| format!("{}.{}", message.full_name, field.name);
        let names = message.fields.iter().map(|field| {
            let json = json.names.get(&full_name(field)).cloned();
            [field.name.clone(), json.unwrap_or_else(|| json_name(&field.name))]
        });
        let ambiguous = have_common_name(names).then(|| quote!(.ambiguous()));
        let entries = |is_wanted: &dyn Fn(&Field) -> bool| {
            let fields = by_number(&message.fields).into_iter().filter(|field| is_wanted(field));
            let entries = fields.map(|field| {
                let full_name = full_name(field);
                let (name, field) = (json.names.get(&full_name), json.declared(self.options, &full_name, field));
                table_field(&module, &field, name.map(String::as_str), &self.target_table(scope, &field))
            });
            quote!(&[#(#entries),*])
        };
        let fields = entries(&|field| !matches!(field.presence, Presence::Oneof(_)));
        let oneofs = (0..message.oneofs.len()).map(|index| entries(&|field| field.presence == Presence::Oneof(index)));
        let oneofs = (!message.oneofs.is_empty()).then(|| quote!(.oneofs(&[#(#oneofs),*])));
        let reserved = json.reserved.get(&message.full_name).map(|names| quote!(.reserved(&[#(#names),*])));
        let (root, message_trait) = (scope.relative(&[]), scope.runtime("Message"));
        quote!(&#module::Table::new(<Self as #message_trait>::NAME, &#root TYPES, #fields) #oneofs #reserved #ambiguous)
    }

    /// Returns an expression for the table of a field's type.
    fn target_table(&self, scope: &Scope<'_>, field: &Field) -> TokenStream {
        match field.ty {
            Type::Enum(id) => {
                let (ty, enumeration) = (scope.type_path(&self.schema.enumeration(id).path), scope.wire("Enumeration"));
                quote!(<#ty as #enumeration>::TABLE)
            }
            Type::Message(id) | Type::Group(id) => self.message_table(scope, id),
            _ => TokenStream::new(),
        }
    }

    fn message_table(&self, scope: &Scope<'_>, id: MessageId) -> TokenStream {
        let (module, ty) = (scope.runtime("table"), self.owned_or_static_type(scope, self.schema.message(id)));
        quote!(#module::table::<#ty>)
    }

    /// Emits the list of all messages, for the root module, which declares these `modules`.
    #[cfg(feature = "files")]
    pub(super) fn types<'m>(&self, modules: impl Iterator<Item = &'m String>) -> TokenStream {
        let mut scope = Scope::new(&[], &self.options.runtime);
        modules.for_each(|name| scope.declare(name));
        let types = gated_by_json_feature(self.options, &scope, |json, module| {
            let messages = self.schema.messages.iter().enumerate();
            let emitted =
                messages.filter(|(_, message)| message.path.root.is_none() && self.schema.files[message.file.0].emit);
            let lookups = emitted.map(|(id, _)| self.message_table(&scope, MessageId(id)));
            let declared = &self.options.extensions.declared;
            let extensions = declared.iter().map(|super::Extension { message, field, .. }| {
                let extended = &self.schema.message(*message).full_name;
                let field = json.declared(self.options, &field.name, field);
                let field = table_field(module, &field, Some(&field.name), &self.target_table(&scope, &field));
                quote!((#extended, #field))
            });
            let extensions = (!declared.is_empty()).then(|| quote!(.extensions(&[#(#extensions),*])));
            quote! {
                /// All messages, for an `Any` in JSON, and extensions.
                pub static TYPES: #module::Types = #module::Types::new(&[#(#lookups),*]) #extensions;
            }
        });
        let imports = scope.imports();
        quote!(#imports #types)
    }
}
