//! [`Declared`]: what the emitter has to know about a hand-written type, beyond its protobuf fields.
//!
//! `#[derive(RiakMessage)]` fills it in from the user's declaration. The emitter needs it to repeat the type's generics in
//! each impl, to report errors at the user's tokens, and to avoid the user's names.
//!
//! A message can have two *forms*: a struct that owns its data, such as `User`, and a struct that borrows it from the
//! decoded input, such as `UserRef<'a>`.

use std::iter;

use proc_macro2::{Ident, Punct, Spacing, Span, TokenStream};
use quote::quote;

use super::Emitter;
use super::form::Form;
use super::scope::Scope;

/// The parts of a hand-written declaration that a schema cannot express.
///
/// The examples at the fields are for this declaration:
///
/// ```text
/// struct Page<'a, M, N: Owned, E> where E: Copy {
///     #[riak(tag = 1)]       title: &'a str,
///     #[riak(tag = 2)]       items: Vec<M>,
///     #[riak(tag = 3)]       next: Option<N>,
///     #[riak(tag = 4, enum)] state: Option<E>,
///     #[riak(skip)]          hits: u32,
/// }
/// ```
#[derive(Clone, Debug, Default)]
pub struct Declared {
    /// The lifetime of the borrowed data: `'a`. `None` if the type owns its data.
    pub lifetime: Option<TokenStream>,
    /// The generic parameters, as written after `impl`: `'a, M, N: Owned, E`.
    pub parameters: TokenStream,
    /// The generic arguments, as written after the type's name: `'a, M, N, E`.
    pub arguments: TokenStream,
    /// The same with `'static` for the lifetime: `'static, M, N, E`.
    pub static_arguments: TokenStream,
    /// The predicates of the user's `where` clause: `[E: Copy]`.
    pub predicates: Vec<TokenStream>,
    /// The nested messages that depend on a type parameter, and for which the impls add a bound such as `M: Message`:
    /// `[M]`.
    pub dependent: Vec<TokenStream>,
    /// The nested messages, or their type parameters, that the user has already bound by `Decode` or `Owned`: `[N]`. The
    /// impls that encode and decode add no bound for them, because a second bound would be ambiguous.
    pub bound: Vec<TokenStream>,
    /// The types of enum fields that depend on a parameter, and for which the impls add a bound: `[E]`.
    pub enums: Vec<TokenStream>,
    /// Whether the declaration has type parameters, as opposed to only lifetimes and constants: `true`.
    pub of_types: bool,
    /// The names of types, traits and lifetimes that the declaration uses: `Page`, `a`, `M`, `Owned`, `Vec` and so on.
    /// Emitted code must not shadow them.
    pub names: Vec<String>,
    /// The span of each field's type, in the order of [`Message::fields`](crate::model::Message::fields).
    pub spans: Vec<Span>,
    /// Statements that fail to compile if the type of a nested message is no message. Each function and constant that uses
    /// such a type begins with them, so that the compiler prints one error for the field.
    pub checks: TokenStream,
    /// The members that are not encoded: `["hits"]`.
    pub skipped: Vec<String>,
    /// The span of the first `secret` attribute of a field, if any.
    pub secret: Option<Span>,
    /// The other form of the same message: [`Pairing::Alone`].
    pub pairing: Pairing,
}

/// The other form of a hand-written message. A variant is named after that *other* form, as its attribute is.
#[derive(Clone, Debug, Default)]
pub enum Pairing {
    /// There is no other form. A type that owns its data is its own borrowed form, and a type that borrows has no owned
    /// form.
    #[default]
    Alone,
    /// The type owns its data, and has `#[riak(borrowed = UserRef)]`. The tokens are `UserRef`, without a lifetime.
    Borrowed(TokenStream),
    /// The type borrows its data, and has `#[riak(owned = User)]`. The tokens are `User`.
    Owned(TokenStream),
}

impl Declared {
    /// Returns which of the two forms this type is.
    pub(super) fn form(&self) -> Form {
        if self.lifetime.is_some() { Form::Borrowed } else { Form::Owned }
    }

    /// Reports whether the type has a generic parameter of any kind, including a lifetime.
    pub(super) fn is_generic(&self) -> bool {
        !self.parameters.is_empty()
    }

    /// Returns a lifetime that the declaration does not use. For `"a"`, that is the first unused of `'a`, `'a1`, `'a2`, ….
    pub(super) fn unused_lifetime(&self, preferred: &str) -> TokenStream {
        let numbered = (1..).map(|number| format!("{preferred}{number}"));
        let mut candidates = iter::once(preferred.to_owned()).chain(numbered);
        let name = candidates.find(|name| !self.names.contains(name)).unwrap_or_default();
        let (apostrophe, name) = (Punct::new('\'', Spacing::Joint), Ident::new(&name, Span::call_site()));
        quote!(#apostrophe #name)
    }

    /// Creates the scope that collects the imports of the type's impls. The scope never imports a name that the
    /// declaration uses, but writes a full path instead. `runtime` is the path of the runtime crate.
    pub(super) fn scope<'r>(&self, runtime: &'r str) -> Scope<'r> {
        let mut scope = Scope::in_block(runtime);
        self.names.iter().for_each(|name| scope.declare(name));
        scope
    }
}

impl Emitter<'_> {
    /// Returns [`Declared::checks`] of a hand-written type.
    pub(super) fn checks(&self) -> Option<&TokenStream> {
        self.declared.map(|declared| &declared.checks)
    }

    /// Emits `value` as the receiver of a method that takes `&mut self`: `(&mut value)` for a hand-written type.
    ///
    /// Only with the explicit borrow does the inherent method always win. Otherwise, a trait in the user's scope could take
    /// the call: `yansi::Paint`, for example, gives all types a method `clear(&self)`.
    pub(super) fn mut_receiver(&self, value: TokenStream) -> TokenStream {
        if self.declared.is_some() { quote!((&mut #value)) } else { value }
    }
}
