//! The table of a derived type, which the runtime uses for JSON: a constant of the type's impl.
//!
//! Invariant: the table comes from the same model as the codec.

use proc_macro2::TokenStream;
use quote::quote;
use riak_codegen::emit::{Declared, have_common_name, table_field};
use riak_codegen::model::{Field, Type};

use crate::context::Context;
use crate::message::{DerivedMessage, MemberIndex};
use crate::names::with_static;
use crate::placeholders::THIS_MESSAGE;

/// Emits the table of a message.
pub(crate) fn message(context: &Context<'_>, derived: &DerivedMessage) -> TokenStream {
    let runtime = context.runtime();
    let message = derived.schema.message(THIS_MESSAGE);
    let (mut members, mut oneofs) = (Vec::new(), Vec::new());
    for (index, ty) in &derived.members {
        match *index {
            MemberIndex::Field(index) => members.push((&message.fields[index], ty)),
            MemberIndex::Oneof(_) => oneofs.push(quote!(<#ty as #runtime::wire::Oneof>::FIELDS)),
        }
    }
    let ambiguous = have_common_name(&message.fields).then(|| quote!(.ambiguous()));
    let (fields, oneofs) = (fields(&runtime, members), quote!(&[#(#oneofs),*]));
    let [fields, oneofs] = [fields, oneofs]
        .map(|tokens| if derived.declared.of_types { tokens } else { with_static(tokens, &context.input.generics) });
    let reserved = &derived.reserved.names;
    let reserved = (!reserved.is_empty()).then(|| quote!(.reserved(&[#(#reserved),*])));
    let (table, name) = (quote!(#runtime::table::Table), quote!(<Self as #runtime::Message>::NAME));
    let checks = &derived.declared.checks;
    quote! {
        const TABLE: &'static #table = {
            #checks
            &#table::new(#name, &#runtime::table::Types::NONE, #fields).separate_oneofs(#oneofs) #reserved #ambiguous
        };
    }
}

/// Emits the fields of a oneof, with the types of their values.
pub(crate) fn oneof(
    context: &Context<'_>,
    declared: &Declared,
    members: &[Field],
    types: &[TokenStream],
) -> TokenStream {
    let runtime = context.runtime();
    let fields = fields(&runtime, members.iter().zip(types).collect());
    let fields = if declared.of_types { fields } else { with_static(fields, &context.input.generics) };
    let checks = &declared.checks;
    quote!(const FIELDS: &'static [#runtime::table::Field] = { #checks #fields };)
}

fn fields(runtime: &TokenStream, mut members: Vec<(&Field, &TokenStream)>) -> TokenStream {
    members.sort_by_key(|(field, _)| field.number);
    let module = quote!(#runtime::table);
    let fields = members.into_iter().map(|(field, ty)| {
        let table = match field.ty {
            Type::Enum(_) => quote!(<#ty as #runtime::wire::Enumeration>::TABLE),
            Type::Message(_) | Type::Group(_) => quote!(#module::table::<#ty>),
            _ => TokenStream::new(),
        };
        table_field(&module, field, &table)
    });
    quote!(&[#(#fields),*])
}
