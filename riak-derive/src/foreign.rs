//! `with = "module"`: fields whose types belong to other crates, converted by two functions of a module.
//!
//! The emitted type reads and writes the foreign type like any of the runtime's wire types, so no other code has to
//! handle foreign types.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{format_ident, quote, quote_spanned};
use riak_codegen::model::{Field, Type};
use syn::spanned::Spanned;

use crate::types::{rust_type, type_name};

/// Emits the wire type of a foreign field. Returns its name and its items.
pub(crate) fn wire_type(
    runtime: &TokenStream,
    module: &syn::Path,
    field: &Field,
    ty: &TokenStream,
) -> (Ident, TokenStream) {
    let name = format_ident!("With{}", field.number);
    let wire = quote!(#runtime::wire);
    let codec = match field.ty {
        Type::String => format_ident!("Text"),
        ty => {
            let name = type_name(ty);
            format_ident!("{}{}", name[..1].to_uppercase(), &name[1..])
        }
    };
    let to_wire = quote_spanned!(module.span()=> #module::to_wire);
    let from_wire = quote_spanned!(module.span()=> #module::from_wire);
    // Use the span of the attribute, so that the compiler reports a function with the wrong signature there.
    let attribute_span = Span::call_site().located_at(module.span());
    let unsized_type = match field.ty {
        Type::String => Some(quote!(str)),
        Type::Bytes => Some(quote!([u8])),
        _ => None,
    };
    let (read_type, written_type, to_wire) = if let Some(ty) = &unsized_type {
        let to_wire = quote_spanned!(attribute_span=> &::core::convert::AsRef::<#ty>::as_ref(&#to_wire(value)));
        (quote!(&'wire #ty), quote!(&#ty), to_wire)
    } else {
        let scalar = format_ident!("{}", rust_type(type_name(field.ty)));
        (quote!(#scalar), quote!(#scalar), quote_spanned!(attribute_span=> &#to_wire(value)))
    };
    let from_wire = quote_spanned!(attribute_span=> let value: ::core::option::Option<#ty> = #from_wire(value););
    let field_name = &field.name;
    let items = quote! {
        enum #name {}

        impl #wire::Writes<#ty> for #name {
            #[inline]
            fn write<'w>(value: &#ty, out: #wire::Writer<'w>) -> #wire::Writer<'w> {
                <#wire::#codec as #wire::Writes<#written_type>>::write(#to_wire, out)
            }

            #[inline]
            fn is_zero(value: &#ty) -> bool {
                <#wire::#codec as #wire::Writes<#written_type>>::is_zero(#to_wire)
            }
        }

        impl<'wire> #wire::Reads<'wire, #ty> for #name {
            #[inline]
            fn read(
                input: &mut #wire::Reader<'wire>,
                ctx: &mut #wire::Context<'wire>,
            ) -> ::core::result::Result<#ty, #runtime::DecodeError> {
                let value = <#wire::#codec as #wire::Reads<'wire, #read_type>>::read(input, ctx)?;
                #from_wire
                value.ok_or_else(|| ctx.refuse(input, #field_name))
            }

            #[inline]
            fn zero() -> ::core::option::Option<#ty> {
                let value = <#wire::#codec as #wire::Reads<'wire, #read_type>>::zero()?;
                #from_wire
                // A lenient module converts zero to a fallback such as `Unknown`, which the encoder does not leave out.
                ::core::option::Option::filter(value, <Self as #wire::Writes<#ty>>::is_zero)
            }
        }
    };
    (name, items)
}
