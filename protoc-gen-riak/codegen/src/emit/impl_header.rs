//! [`ImplHeader`]: the generics, the type and the `where` clause of an emitted impl.
//!
//! A type that is generated from a schema has at most the lifetime `'a`. A hand-written type, for which `Emitter::declared`
//! is set, can have any generics. Each impl repeats them, and adds the bounds that it needs. For a hand-written
//! `struct Page<M> { #[riak(tag = 1)] items: Vec<M> }`, the three kinds of header are:
//!
//! ```text
//! encoding_header   impl<M> Message for Page<M> where M: Message
//! decoding_header   impl<'a, M> Decode<'a> for Page<M> where M: Decode<'a>, Self: Default
//! plain_header      impl<M> … for Page<M>
//! ```
//!
//! `M` is a *dependent message*: the type of a nested message that depends on a type parameter.

use proc_macro2::TokenStream;
use quote::quote;

use super::Emitter;
use super::declared::Declared;
use super::form::Form;
use super::scope::path;
use super::where_clause::where_clause;
use crate::model::Message;

/// The parts of `impl #generics Trait for #name #bounds`.
#[derive(Default)]
pub(super) struct ImplHeader {
    /// The parameters in angle brackets, such as `<M>`, or nothing.
    pub(super) generics: TokenStream,
    /// The type with its arguments, such as `Page<M>`.
    pub(super) name: TokenStream,
    /// The `where` clause, or nothing.
    pub(super) bounds: TokenStream,
}

impl Emitter<'_> {
    /// Returns the header of an impl that adds no bounds to those that the user has written. `form` selects the struct
    /// that owns its data or the struct that borrows it.
    pub(super) fn plain_header(&self, message: &Message, form: Form) -> ImplHeader {
        let name = form.name(message);
        let Some(declared) = self.declared else {
            let elided_lifetime = form.anonymous_lifetime();
            return ImplHeader { name: quote!(#name #elided_lifetime), ..ImplHeader::default() };
        };
        let Declared { parameters, arguments, predicates, .. } = declared;
        let (generics, name) = if declared.can_elide_generics() {
            (TokenStream::new(), quote!(#name<'_>))
        } else if declared.is_generic() {
            (quote!(<#parameters>), quote!(#name<#arguments>))
        } else {
            (TokenStream::new(), quote!(#name))
        };
        ImplHeader { generics, name, bounds: where_clause(predicates) }
    }

    /// Returns the header of an impl that does not decode, such as `Message` or `Debug`. Each dependent message
    /// has to implement `nested_trait`.
    pub(super) fn encoding_header(&self, message: &Message, form: Form, nested_trait: &TokenStream) -> ImplHeader {
        let mut header = self.plain_header(message, form);
        if let Some(declared) = self.declared {
            header.bounds = declared.where_clause_with(nested_trait, &self.enum_predicates(declared));
        }
        header
    }

    /// Returns the header of an impl that decodes, and the lifetime of the input, which the header declares. Each
    /// dependent message has to implement `decode_trait` for that lifetime.
    pub(super) fn decoding_header(
        &self,
        message: &Message,
        form: Form,
        decode_trait: &TokenStream,
    ) -> (ImplHeader, TokenStream) {
        let name = form.name(message);
        let Some(declared) = self.declared else {
            let arguments = form.generics();
            let header = ImplHeader { generics: quote!(<'a>), name: quote!(#name #arguments), ..ImplHeader::default() };
            return (header, quote!('a));
        };
        let Declared { parameters, arguments, .. } = declared;
        // A type that borrows does so from the input. A type that owns its data needs a new lifetime for the input.
        let lifetime = declared.lifetime.clone().unwrap_or_else(|| declared.unused_lifetime("a"));
        let generics = match declared.form() {
            Form::Borrowed => quote!(<#parameters>),
            Form::Owned => quote!(<#lifetime, #parameters>),
        };
        let name = if declared.is_generic() { quote!(#name<#arguments>) } else { quote!(#name) };
        let mut predicates = self.enum_predicates(declared);
        // `Decode` requires `Default`, which a type with type parameters may have only for some arguments. A hand-written
        // oneof, which is modelled as a message with one oneof, needs no `Default`: its decoding starts with a variant.
        let (has_type_parameters, is_oneof) = (declared.of_types, !message.oneofs.is_empty());
        if has_type_parameters && !is_oneof {
            predicates.push(quote!(Self: ::core::default::Default));
        }
        let bounds = declared.where_clause_with(&quote!(#decode_trait<#lifetime>), &predicates);
        (ImplHeader { generics, name, bounds }, lifetime)
    }

    /// Returns `E: Enumeration` for each enum field whose type `E` depends on a parameter.
    ///
    /// Scalar fields cannot get a similar predicate. It would have to name a trait of the field's codec, and the compiler
    /// would then treat the predicate as the only impl of that trait for the codec.
    fn enum_predicates(&self, declared: &Declared) -> Vec<TokenStream> {
        let runtime = path(&self.options.runtime);
        declared.enums.iter().map(|ty| quote!(#ty: #runtime::wire::Enumeration)).collect()
    }
}

impl Declared {
    /// Returns a `where` clause with the user's predicates, `M: nested_trait` for each dependent message `M`, and `extra`.
    pub(super) fn where_clause_with(&self, nested_trait: &TokenStream, extra: &[TokenStream]) -> TokenStream {
        let mut predicates = self.predicates.clone();
        predicates.extend(self.dependent.iter().map(|ty| quote!(#ty: #nested_trait)));
        predicates.extend_from_slice(extra);
        where_clause(&predicates)
    }

    /// Reports whether an impl can be for `Type<'_>`, because the generics are nothing but one lifetime without bounds.
    fn can_elide_generics(&self) -> bool {
        /// An apostrophe and a name.
        const TOKENS_IN_LIFETIME: usize = 2;
        let parameter_tokens = self.parameters.clone().into_iter().count();
        self.lifetime.is_some() && parameter_tokens == TOKENS_IN_LIFETIME && self.predicates.is_empty()
    }
}
