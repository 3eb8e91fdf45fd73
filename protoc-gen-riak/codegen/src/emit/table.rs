//! The tables of messages and enums, which the runtime uses for JSON and the text format.
//!
//! Invariant: the fields of a table are in ascending order of their numbers, and the fields of a oneof are in a
//! separate list.

use std::collections::BTreeSet;

use proc_macro2::{Literal, TokenStream};
use quote::{ToTokens as _, quote};

use super::field::by_number;
use super::form::Form;
use super::scope::{Scope, gate, ident};
use super::{Emitter, Options, number};
use crate::model::{Enum, Field, Message, MessageId, Presence, Type};

/// Emits a field's entry in a table. `module` is the runtime's module `table`, and `target` an expression for the table
/// of the field's message or enum, if it has one.
#[must_use]
pub fn table_field(module: &TokenStream, field: &Field, target: &TokenStream) -> TokenStream {
    let (number, name) = (Literal::u32_unsuffixed(field.number), &field.name);
    let ty = table_type(module, if field.is_text_in_bytes { Type::String } else { field.ty }, target);
    let json_name = &field.json_name;
    let json = (json_name != name).then(|| quote!(.json(#json_name)));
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
    let secret = field.is_secret().then(|| quote!(.secret()));
    quote!(#module::Field::new(#number, #name, #ty) #json #count #secret)
}

/// Reports whether two fields have a name in common, in the schema or in JSON, so that their table needs `.ambiguous()`.
#[must_use]
pub fn have_common_name(fields: &[Field]) -> bool {
    let mut names = BTreeSet::new();
    fields
        .iter()
        .any(|Field { name, json_name, .. }| json_name != name && !names.insert(json_name) || !names.insert(name))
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
    gated_by_json_feature(options, scope, |module| {
        let kind = if item.closed { quote!(closed) } else { quote!(open) };
        let mut names = BTreeSet::new();
        let values = item.values.iter().map(|value| {
            // JSON and text contain the number of a value that has the name of a value before it.
            let name = if names.insert(&value.name) { &*value.name } else { "" };
            let number = number::int(value.number);
            quote!((#name, #number))
        });
        let name = &item.full_name;
        let json_names =
            item.values.iter().filter_map(|value| Some((value.json_name.as_ref()?, number::int(value.number))));
        let (json_names, numbers): (Vec<_>, Vec<_>) = json_names.unzip();
        let json_names = (!json_names.is_empty()).then(|| quote!(.json(&[#((#json_names, #numbers)),*])));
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
    emit: impl FnOnce(&TokenStream) -> TokenStream,
) -> TokenStream {
    if !options.json {
        return TokenStream::new();
    }
    let feature = options.json_feature.as_deref();
    let gate = gate(feature);
    let item = scope.gated_by_feature(feature, || emit(&scope.runtime("table")));
    quote!(#gate #item)
}

impl Emitter<'_> {
    /// Emits the constant with the table of a message, if the options ask for it. The borrowed form refers to the table
    /// of the owned form, if there is one.
    pub(super) fn table(&self, scope: &Scope<'_>, message: &Message, form: Form) -> TokenStream {
        if self.declared.is_some() {
            return self.json_table.cloned().unwrap_or_default();
        }
        gated_by_json_feature(self.options, scope, |module| {
            let table = if form == Form::Borrowed && self.options.owned {
                // The table is returned by a function, because the compiler evaluates constants that other constants
                // name, even if they are unused.
                let owned = Form::Owned.name(message);
                quote!(#module::table::<#owned>())
            } else {
                self.fields(scope, message)
            };
            quote!(const TABLE: &'static #module::Table = #table;)
        })
    }

    fn fields(&self, scope: &Scope<'_>, message: &Message) -> TokenStream {
        let module = scope.runtime("table");
        let (mut plain, mut oneofs) = (Vec::new(), vec![Vec::new(); message.oneofs.len()]);
        for field in by_number(&message.fields) {
            let list = if let Presence::Oneof(index) = field.presence { &mut oneofs[index] } else { &mut plain };
            list.push(table_field(&module, field, &self.target_table(scope, field)));
        }
        let fields = quote!(&[#(#plain),*]);
        let oneofs = (!oneofs.is_empty()).then(|| quote!(.oneofs(&[#(&[#(#oneofs),*]),*])));
        let reserved_names = &message.reserved_names;
        let reserved = (!reserved_names.is_empty()).then(|| quote!(.reserved(&[#(#reserved_names),*])));
        let ambiguous = have_common_name(&message.fields).then(|| quote!(.ambiguous()));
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
        let types = gated_by_json_feature(self.options, &scope, |module| {
            let messages = self.schema.messages.iter().enumerate();
            let emitted =
                messages.filter(|(_, message)| message.path.root.is_none() && self.schema.files[message.file.0].emit);
            let lookups = emitted.map(|(id, _)| self.message_table(&scope, MessageId(id)));
            let declared = &self.schema.extensions;
            let extensions = declared.iter().map(|crate::model::Extension { message, field, .. }| {
                let extended = &self.schema.message(*message).full_name;
                let field = table_field(module, field, &self.target_table(&scope, field));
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
