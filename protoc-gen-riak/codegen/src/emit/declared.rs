//! [`Declared`]: the declaration of a hand-written type. The user chooses its members, generics and names.
//!
//! Invariant: an import never shadows a name that the declaration uses, and each impl has the generics of the
//! declaration.

use std::iter;

use proc_macro2::{Ident, Punct, Spacing, Span, TokenStream, TokenTree};
use quote::quote;

use super::Emitter;
use super::form::Form;
use super::scope::{Scope, path};
use crate::model::{Field, Message};

/// The parts of a hand-written declaration that a schema cannot express.
#[derive(Clone, Debug, Default)]
pub struct Declared {
    /// The lifetime of the borrowed data, such as `'a`, or `None` if the type owns its data.
    pub lifetime: Option<TokenStream>,
    /// The generic parameters with their bounds, as written after `impl`.
    pub parameters: TokenStream,
    /// The generic arguments, as written after the type's name.
    pub arguments: TokenStream,
    /// The predicates of the `where` clause.
    pub predicates: Vec<TokenStream>,
    /// The types of nested messages that depend on a parameter and therefore need a bound.
    pub dependent: Vec<TokenStream>,
    /// The types that already have a bound in the declaration: nested messages, or the type parameters of nested
    /// messages.
    pub bound: Vec<TokenStream>,
    /// The types of enum fields that depend on a parameter.
    pub enums: Vec<TokenStream>,
    /// Whether the declaration has type parameters.
    pub of_types: bool,
    /// All names that the declaration uses, including lifetimes.
    pub names: Vec<String>,
    /// The span of each field's declaration, in the order of [`Message::fields`].
    pub spans: Vec<Span>,
    /// The members that are not encoded.
    pub skipped: Vec<String>,
    /// The span of the first `secret` attribute of a field, if any.
    pub secret: Option<Span>,
    /// The other form of the same message.
    pub pairing: Pairing,
}

/// The other form of a hand-written message.
#[derive(Clone, Debug, Default)]
pub enum Pairing {
    /// There is no other form. A type that owns its data is its own borrowed form, and a type that borrows has no owned
    /// form.
    #[default]
    Alone,
    /// The type owns its data. The tokens name the type of its borrowed form, without the lifetime.
    Borrowed(TokenStream),
    /// The type borrows its data. The tokens name the type of its owned form.
    Owned(TokenStream),
}

/// The header of an impl: `impl generics Trait for name bounds`.
#[derive(Default)]
pub(super) struct ImplHeader {
    pub(super) generics: TokenStream,
    pub(super) name: TokenStream,
    /// The `where` clause, if any.
    pub(super) bounds: TokenStream,
}

impl Declared {
    /// Returns the form of the type.
    pub(super) fn form(&self) -> Form {
        if self.lifetime.is_some() { Form::Borrowed } else { Form::Owned }
    }

    /// Reports whether the only generic parameter is a lifetime.
    pub(super) fn has_only_lifetime(&self) -> bool {
        let parameters = self.parameters.clone().into_iter().count();
        self.lifetime.is_some() && parameters == 2 && self.predicates.is_empty()
    }

    pub(super) fn is_generic(&self) -> bool {
        !self.parameters.is_empty()
    }

    /// Returns the `where` clause, in which each dependent nested message has the bound `bound`.
    pub(super) fn bounds(&self, bound: &TokenStream, extra: &[TokenStream]) -> TokenStream {
        let dependent = self.dependent.iter().map(|ty| quote!(#ty: #bound));
        let predicates = self.predicates.iter().cloned().chain(dependent).chain(extra.iter().cloned());
        where_clause(&predicates.collect::<Vec<_>>())
    }

    /// Returns the lifetime of the decoded input: that of the type, or a lifetime whose name the declaration does not
    /// use.
    fn input_lifetime(&self) -> TokenStream {
        self.lifetime.clone().unwrap_or_else(|| self.free_lifetime("a"))
    }

    /// Returns the lifetime `name`, or `name` with a number appended if the declaration uses that lifetime.
    pub(super) fn free_lifetime(&self, name: &str) -> TokenStream {
        let mut names = iter::once(name.to_owned()).chain((1..).map(|count| format!("{name}{count}")));
        let name = names.find(|name| !self.names.contains(name)).unwrap_or_default();
        let mark = Punct::new('\'', Spacing::Joint);
        let name = Ident::new(&name, Span::call_site());
        quote!(#mark #name)
    }

    /// Gives a `Debug` impl the span of the `secret` attribute, so that the compiler reports a conflicting `Debug` impl
    /// there.
    pub(super) fn with_secret_span(&self, debug: TokenStream) -> TokenStream {
        match self.secret {
            Some(span) => respan(debug, Span::call_site().located_at(span)),
            None => debug,
        }
    }

    pub(super) fn scope<'r>(&self, runtime: &'r str) -> Scope<'r> {
        let mut scope = Scope::in_block(runtime);
        self.names.iter().for_each(|name| scope.declare(name));
        scope
    }
}

impl Emitter<'_> {
    /// Returns the header of an impl that does not name the lifetime. The types that a hand-written type depends on get
    /// the bound `bound`.
    pub(super) fn encoding_header(&self, message: &Message, form: Form, bound: &TokenStream) -> ImplHeader {
        let name = form.name(message);
        let Some(declared) = self.declared else {
            let anonymous = form.anonymous_lifetime();
            return ImplHeader { name: quote!(#name #anonymous), ..ImplHeader::default() };
        };
        let (parameters, arguments) = (&declared.parameters, &declared.arguments);
        let (generics, name) = if declared.has_only_lifetime() {
            (TokenStream::new(), quote!(#name<'_>))
        } else if declared.is_generic() {
            (quote!(<#parameters>), quote!(#name<#arguments>))
        } else {
            (TokenStream::new(), quote!(#name))
        };
        ImplHeader { generics, name, bounds: declared.bounds(bound, &self.enum_bounds(declared)) }
    }

    /// Returns the header of an impl that only has the bounds of the declaration.
    pub(super) fn plain_header(&self, message: &Message, form: Form) -> ImplHeader {
        let header = self.encoding_header(message, form, &TokenStream::new());
        let predicates = self.declared.map(|declared| declared.predicates.as_slice()).unwrap_or_default();
        ImplHeader { bounds: where_clause(predicates), ..header }
    }

    /// Returns the bounds that require dependent enum types to be enums.
    ///
    /// Scalar types cannot get such a bound: given a bound on a wire type's trait, the compiler would treat the bound
    /// as the only impl of that trait.
    fn enum_bounds(&self, declared: &Declared) -> Vec<TokenStream> {
        let runtime = path(&self.options.runtime);
        declared.enums.iter().map(|ty| quote!(#ty: #runtime::wire::Enumeration)).collect()
    }

    /// Returns the header of an impl that decodes, and the lifetime of the input. The types that a hand-written type
    /// depends on get the bound `decode`.
    pub(super) fn decoding_header(
        &self,
        message: &Message,
        form: Form,
        decode: &TokenStream,
    ) -> (ImplHeader, TokenStream) {
        let name = form.name(message);
        let Some(declared) = self.declared else {
            let generics = form.generics();
            let header = ImplHeader { generics: quote!(<'a>), name: quote!(#name #generics), ..ImplHeader::default() };
            return (header, quote!('a));
        };
        let (parameters, arguments) = (&declared.parameters, &declared.arguments);
        let lifetime = declared.input_lifetime();
        let declares_lifetime = declared.lifetime.is_some();
        let generics = if declares_lifetime { quote!(<#parameters>) } else { quote!(<#lifetime, #parameters>) };
        let name = if declared.is_generic() { quote!(#name<#arguments>) } else { quote!(#name) };
        let mut extra = self.enum_bounds(declared);
        // `Decode` requires `Default`. A oneof needs none, because decoding starts with a variant.
        if declared.of_types && message.oneofs.is_empty() {
            extra.push(quote!(Self: ::core::default::Default));
        }
        let bounds = declared.bounds(&quote!(#decode<#lifetime>), &extra);
        (ImplHeader { generics, name, bounds }, lifetime)
    }

    /// Emits `value` as the receiver of a method that takes `&mut self`.
    ///
    /// A derive borrows the receiver explicitly, because only then does the inherent method always win. Otherwise, a trait
    /// in the user's scope could take the call: `yansi::Paint`, for example, gives all types a method `clear(&self)`.
    pub(super) fn mut_receiver(&self, value: TokenStream) -> TokenStream {
        if self.declared.is_some() { quote!((&mut #value)) } else { value }
    }

    /// Gives tokens the span of a field's declaration, so that the compiler reports errors in the field's type there.
    pub(super) fn with_field_span(&self, message: &Message, field: &Field, tokens: TokenStream) -> TokenStream {
        let Some(declared) = self.declared else { return tokens };
        let index = message.fields.iter().position(|other| std::ptr::eq(other, field));
        match index.and_then(|index| declared.spans.get(index)) {
            // Names still resolve at the call site of the derive.
            Some(span) => respan(tokens, Span::call_site().located_at(*span)),
            None => tokens,
        }
    }
}

fn where_clause(predicates: &[TokenStream]) -> TokenStream {
    if predicates.is_empty() { TokenStream::new() } else { quote!(where #(#predicates,)*) }
}

/// Sets the span of all tokens, including those inside groups.
pub(super) fn respan(tokens: TokenStream, span: Span) -> TokenStream {
    tokens
        .into_iter()
        .map(|mut token| {
            if let TokenTree::Group(group) = &token {
                let mut group = proc_macro2::Group::new(group.delimiter(), respan(group.stream(), span));
                group.set_span(span);
                return TokenTree::Group(group);
            }
            token.set_span(span);
            token
        })
        .collect()
}
