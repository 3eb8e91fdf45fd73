//! Derives a set of frames from an enum. Each variant holds a message with a code.
//!
//! Invariant: a set with two messages of the same code does not compile.

use proc_macro2::TokenStream;
use quote::{quote, quote_spanned};
use syn::spanned::Spanned;
use syn::{DataEnum, Fields, Ident, Type};

use crate::attributes::Attributes;
use crate::context::Context;
use crate::description;
use crate::errors::Errors;
use crate::names::without_self;
use crate::targets::Target;

/// Emits the impls of a set of frames.
pub(crate) fn derive(context: &Context<'_>, data: &DataEnum, errors: &mut Errors) -> TokenStream {
    context.attributes.check(Target::Frames, errors);
    if !context.input.generics.params.is_empty() {
        errors.add(
            &context.input.generics,
            "a set of frames cannot have generic parameters: each of its messages owns its data",
        );
    }
    let mut variants: Vec<Variant<'_>> = Vec::new();
    for variant in &data.variants {
        Attributes::read(&variant.attrs, errors).check(Target::Frame, errors);
        Attributes::check_inner(variant, errors);
        match &variant.fields {
            Fields::Unnamed(fields) if fields.unnamed.len() == 1 => {
                variants.extend(fields.unnamed.iter().map(|field| (&variant.ident, &field.ty)));
            }
            _ => {
                let text = format!("a variant of a set of frames has one message: write `{}(Message)`", variant.ident);
                errors.add(variant, text);
            }
        }
    }
    if variants.is_empty() {
        errors.add(&context.input.ident, "a set of frames must have at least one message: add a variant");
    }
    if let Some(errors) = errors.tokens() {
        return errors;
    }
    let checks = distinct_codes(context, &variants);
    let inherent = inherent_impl(context, &variants);
    let answer = answer_impl(context, &variants);
    let conversions = conversions(context, &variants);
    let description = context.with_description.then(|| {
        let types = variants.iter().map(|(_, ty)| quote!(#ty));
        description::frames(context, &types.collect::<Vec<_>>())
    });
    quote! {
        const _: () = {
            #checks
            #inherent
            #answer
            #conversions
        };
        #description
    }
}

/// A variant of the set, and the type of its message.
type Variant<'i> = (&'i Ident, &'i Type);

/// Emits the code of a variant's message, which the compiler looks up.
fn code_of(context: &Context<'_>, ty: &Type) -> TokenStream {
    let (runtime, message) = (context.runtime(), without_self(ty, context.input));
    quote_spanned!(ty.span()=> <#message as #runtime::Coded>::CODE)
}

/// Emits an assertion for each variant that no earlier variant has the same code.
fn distinct_codes(context: &Context<'_>, variants: &[Variant<'_>]) -> TokenStream {
    let checks = variants.iter().enumerate().skip(1).map(|(index, (variant, ty))| {
        let code = code_of(context, ty);
        let others = variants[..index].iter().map(|(_, ty)| code_of(context, ty));
        let text = format!(
            "`{variant}` has the code of an earlier message of the set: give one of the two another, `#[riak(code = …)]`"
        );
        quote_spanned!(variant.span()=> const _: () = ::core::assert!(#(#code != #others)&&*, #text);)
    });
    checks.collect()
}

/// Emits the methods of the enum.
fn inherent_impl(context: &Context<'_>, variants: &[Variant<'_>]) -> TokenStream {
    let (name, runtime) = (context.ident(), context.runtime());
    let visibility = &context.input.vis;
    let code_arms = variants.iter().map(|(variant, ty)| {
        let code = code_of(context, ty);
        quote!(Self::#variant(_) => #code,)
    });
    let writes = variants.iter().map(|(variant, _)| quote!(Self::#variant(message) => buffer.push(code, message),));
    quote! {
        impl #name {
            /// Decodes a frame's body as the message that its code stands for.
            ///
            /// # Errors
            ///
            /// Returns an error if the set has no message with this code, or if the body is not a valid encoding of
            /// that message.
            #visibility fn decode(frame: &#runtime::Frame) -> ::core::result::Result<Self, #runtime::DecodeError> {
                <Self as #runtime::Answer>::from_frame(frame)
            }

            /// Returns the message's code.
            #[must_use]
            #visibility const fn code(&self) -> u8 {
                match self { #(#code_arms)* }
            }

            /// Appends the message as a frame.
            ///
            /// # Errors
            ///
            /// Returns an error if the message is too long for a frame.
            #visibility fn write_to(
                &self,
                buffer: &mut #runtime::WriteBuffer,
            ) -> ::core::result::Result<(), #runtime::FrameError> {
                let code = self.code();
                match self { #(#writes)* }
            }
        }
    }
}

/// Emits the `Answer` impl, which decodes a frame by its code.
fn answer_impl(context: &Context<'_>, variants: &[Variant<'_>]) -> TokenStream {
    let (name, runtime) = (context.ident(), context.runtime());
    let decodes = variants.iter().map(|(variant, ty)| {
        let code = code_of(context, ty);
        quote!(#code => frame.decode_within(limits).map(Self::#variant),)
    });
    quote! {
        impl #runtime::Answer for #name {
            fn from_frame_within(
                frame: &#runtime::Frame,
                limits: &#runtime::DecodeLimits,
            ) -> ::core::result::Result<Self, #runtime::DecodeError> {
                match frame.code {
                    #(#decodes)*
                    code => {
                        let kind = #runtime::DecodeErrorKind::UnexpectedCode { code };
                        ::core::result::Result::Err(#runtime::DecodeError::new(kind, 0))
                    }
                }
            }
        }
    }
}

/// Emits a `From` impl for each message type. A type that occurs in two variants gets no impl, because the variant
/// would be ambiguous.
fn conversions(context: &Context<'_>, variants: &[Variant<'_>]) -> TokenStream {
    let name = context.ident();
    let is_unique = |ty: &Type| {
        let text = quote!(#ty).to_string();
        variants.iter().filter(|(_, other)| quote!(#other).to_string() == text).count() == 1
    };
    let unique = variants.iter().filter(|(_, ty)| is_unique(ty));
    let impls = unique.map(|(variant, ty)| {
        quote! {
            impl ::core::convert::From<#ty> for #name {
                fn from(message: #ty) -> Self {
                    Self::#variant(message)
                }
            }
        }
    });
    impls.collect()
}
