//! `MessageCode`: the schema's message codes as an enum, with the operation of each request.

use proc_macro2::{Literal, TokenStream};
use quote::quote;

use super::docs::line;
use super::scope::{Scope, ident};
use super::{Emitter, Part};
use crate::model::{Direction, Frame};

impl Emitter<'_> {
    /// Emits the module of the message-code table.
    pub(super) fn message_code(&self) -> TokenStream {
        let module = Part::MessageCode.path(self.schema);
        let scope = Scope::new(&module, &self.options.runtime);
        let frames = &self.schema.frames;
        let variants = frames.iter().map(|frame| {
            let (name, code) = (ident(&frame.variant), Literal::u8_unsuffixed(frame.code));
            let docs = line(&format!("`{}`, {}.", frame.name, sender(frame)));
            quote!(#docs #name = #code,)
        });
        let names = frames.iter().map(|frame| {
            let (variant, name) = (ident(&frame.variant), &frame.name);
            quote!(Self::#variant => #name,)
        });
        let directions = directions(&scope, frames);
        let codes = frames.iter().map(|frame| {
            let (variant, code) = (ident(&frame.variant), Literal::u8_unsuffixed(frame.code));
            quote!(#code => Ok(Self::#variant),)
        });
        let all_variants = frames.iter().map(|frame| ident(&frame.variant));
        let count = Literal::usize_unsuffixed(frames.len());
        let [direction, unknown] = [scope.item("operation", "Direction"), scope.item("operation", "UnknownCode")];
        let operations = self.operations(&scope);
        let operation = scope.runtime("Operation");
        // `TryFrom` is imported, because it is not in the prelude of edition 2018.
        let try_from = scope.std("::core::convert", "TryFrom");
        let imports = scope.imports();
        // If all 256 codes are in use, the compiler would warn of an unreachable arm.
        let wildcard = u8::try_from(frames.len()).is_ok().then(|| quote!(_ => Err(#unknown(code)),));
        // `try_from` does not return `Self::Error`, because a message may be called `Error`.
        quote! {
            #imports

            /// The message codes of the schema.
            #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
            #[non_exhaustive]
            #[repr(u8)]
            pub enum MessageCode { #(#variants)* }

            impl MessageCode {
                /// All codes, in ascending order. Do not name the length of this array,
                /// because it grows when codes are added.
                pub const ALL: [Self; #count] = [#(Self::#all_variants),*];

                /// Returns the name that the schema gives the code's message.
                #[must_use]
                pub const fn name(self) -> &'static str {
                    match self { #(#names)* }
                }

                /// Returns which side sends frames with this code.
                #[must_use]
                pub const fn direction(self) -> #direction {
                    match self { #directions }
                }

                /// Returns the properties of requests with this code; `None` if no service of the schema has such a
                /// request. For proxies, which need not know the message types.
                // Inlined, so that it is compiled only in crates that use it.
                #[inline]
                #[must_use]
                pub const fn operation(self) -> Option<&'static #operation> {
                    #operations
                }
            }

            impl From<MessageCode> for u8 {
                fn from(code: MessageCode) -> Self {
                    code as Self
                }
            }

            impl #try_from<u8> for MessageCode {
                type Error = #unknown;

                fn try_from(code: u8) -> Result<Self, #unknown> {
                    match code {
                        #(#codes)*
                        #wildcard
                    }
                }
            }
        }
    }

    /// Emits the expression that maps a code, `self`, to the operation of its request.
    fn operations(&self, scope: &Scope<'_>) -> TokenStream {
        let frames = &self.schema.frames;
        let arms: Vec<_> = frames
            .iter()
            .filter_map(|frame| {
                let operation = self
                    .schema
                    .services()
                    .flat_map(|service| &service.operations)
                    .find(|operation| operation.request_code == frame.code)?;
                let variant = ident(&frame.variant);
                // Written as a path, because a message may be called `u8`.
                let path = &self.schema.message(operation.request).path;
                let (modules, message) = (scope.relative(&path.module), ident(&path.name));
                let request = scope.runtime("Request");
                Some(quote!(Self::#variant => Some(<#modules #message as #request>::OPERATION),))
            })
            .collect();
        if arms.is_empty() {
            return quote!(None);
        }
        // If requests and responses share their codes, each code has an operation, and a wildcard arm would be
        // unreachable.
        let wildcard = (arms.len() < frames.len()).then(|| quote!(_ => None,));
        quote!(match self { #(#arms)* #wildcard })
    }
}

/// Returns the side that sends a frame, for a comment.
fn sender(frame: &Frame) -> &'static str {
    match frame.direction {
        Direction::Request => "a request",
        Direction::Response => "a response",
        Direction::Both => "a request and its response",
        Direction::Nested => "which other messages contain",
    }
}

/// Emits one match arm per direction, with all codes that have this direction.
fn directions(scope: &Scope<'_>, frames: &[Frame]) -> TokenStream {
    let direction = scope.item("operation", "Direction");
    let directions = [Direction::Request, Direction::Response, Direction::Both, Direction::Nested];
    let arms = directions.map(|wanted| {
        let variants = frames.iter().filter(|frame| frame.direction == wanted);
        let variants: Vec<_> = variants.map(|frame| ident(&frame.variant)).collect();
        if variants.is_empty() {
            return TokenStream::new();
        }
        // The variants of `Direction` have the same names in the runtime.
        let name = ident(&format!("{wanted:?}"));
        quote!(#(Self::#variants)|* => #direction::#name,)
    });
    arms.into_iter().collect()
}
