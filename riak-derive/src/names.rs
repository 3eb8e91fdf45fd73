//! Functions on token streams: collect names, and replace lifetimes, paths and spans.

use std::collections::HashSet;

use proc_macro2::{Delimiter, Group, Ident, Span, TokenStream, TokenTree};
use quote::{ToTokens, quote};
use syn::ext::IdentExt;
use syn::{DeriveInput, Generics, LifetimeParam, Type};

use crate::reserved_names::is_newer_keyword;

/// Collects the identifiers in tokens. Identifiers after `::` are skipped, because they are resolved relative to the
/// path before the `::`.
pub(crate) fn all_names(tokens: TokenStream, names: &mut Vec<String>) {
    let mut colons = 0;
    for token in tokens {
        match &token {
            TokenTree::Ident(ident) if colons < 2 => names.push(ident.to_string()),
            TokenTree::Group(group) => all_names(group.stream(), names),
            _ => {}
        }
        let is_colon = matches!(&token, TokenTree::Punct(punct) if punct.as_char() == ':');
        colons = if is_colon { colons + 1 } else { 0 };
    }
}

/// Collects all identifiers in tokens, except the names of lifetimes.
pub(crate) fn type_names(tokens: TokenStream, names: &mut HashSet<String>) {
    let mut follows_apostrophe = false;
    for token in tokens {
        match &token {
            TokenTree::Ident(ident) if !follows_apostrophe => {
                names.insert(ident.to_string());
            }
            TokenTree::Group(group) => type_names(group.stream(), names),
            _ => {}
        }
        follows_apostrophe = matches!(&token, TokenTree::Punct(punct) if punct.as_char() == '\'');
    }
}

/// Reports whether a type contains a parameter of the type that is declared with these generics.
pub(crate) fn depends_on_parameter(ty: &Type, generics: &Generics) -> bool {
    let mut names = HashSet::new();
    type_names(ty.to_token_stream(), &mut names);
    let types = generics.type_params().map(|parameter| &parameter.ident);
    let mut parameters = types.chain(generics.const_params().map(|parameter| &parameter.ident));
    names.contains("Self") || parameters.any(|parameter| names.contains(&parameter.to_string()))
}

/// Replaces the lifetimes of `generics` by `'static`, for items that cannot declare them, such as constants. Other
/// lifetimes stay, such as that of `for<'x> fn(&'x str)`.
pub(crate) fn with_static(tokens: TokenStream, generics: &Generics) -> TokenStream {
    let is_parameter =
        |name: &Ident| generics.lifetimes().any(|parameter| parameter.lifetime.ident.unraw() == name.unraw());
    let mut result = Vec::new();
    let mut follows_apostrophe = false;
    for token in tokens {
        let token = match token {
            TokenTree::Ident(ident) if follows_apostrophe && is_parameter(&ident) => {
                Ident::new("static", ident.span()).into()
            }
            TokenTree::Group(group) => with_contents(&group, with_static(group.stream(), generics)),
            token => token,
        };
        follows_apostrophe = matches!(&token, TokenTree::Punct(punct) if punct.as_char() == '\'');
        result.push(token);
    }
    result.into_iter().collect()
}

/// Replaces a name by a path. The path gets the span of the name.
pub(crate) fn with_path(tokens: TokenStream, name: &str, path: &TokenStream) -> TokenStream {
    let replace = |token: TokenTree| match token {
        TokenTree::Ident(ident) if ident == name => {
            let name_span = ident.span();
            let tokens = path.clone().into_iter().map(|mut token| {
                token.set_span(token.span().located_at(name_span));
                token
            });
            tokens.collect()
        }
        TokenTree::Group(group) => with_contents(&group, with_path(group.stream(), name, path)).into(),
        token => TokenStream::from(token),
    };
    tokens.into_iter().map(replace).collect()
}

/// Replaces the tokens in a group, and keeps its delimiters and span.
pub(crate) fn with_contents(group: &Group, contents: TokenStream) -> TokenTree {
    let mut replaced = Group::new(group.delimiter(), contents);
    replaced.set_span(group.span());
    replaced.into()
}

/// Returns the type's name with the span of the macro call, so that lints about user code, such as the use of a
/// deprecated type, do not apply.
pub(crate) fn call_site_ident(input: &DeriveInput) -> Ident {
    let mut ident = input.ident.clone();
    ident.set_span(Span::call_site());
    ident
}

/// Replaces `Self` in a field's type by the user's type, for emitted code in which `Self` means something else.
/// A type that contains `!` is returned unchanged, because a macro's patterns may not match the replacement.
///
/// Do not infer a wire type from the result, because a message may have the name of a scalar, such as `Bytes`.
pub(crate) fn without_self(ty: &Type, input: &DeriveInput) -> TokenStream {
    let tokens = ty.to_token_stream();
    if tokens.to_string().contains('!') {
        return tokens;
    }
    let ident = call_site_ident(input);
    let (_, arguments, _) = input.generics.split_for_impl();
    with_path(tokens, "Self", &quote!(#ident #arguments))
}

/// Reports whether a name has the shape of a protobuf identifier. Letters outside ASCII
/// are accepted, although schemas do not allow them.
pub(crate) fn is_name(name: &str) -> bool {
    let is_allowed = |char: char| char.is_alphanumeric() || char == '_';
    name.chars().all(is_allowed) && !name.is_empty() && !name.starts_with(|first: char| first.is_ascii_digit())
}

/// Strips the angle brackets from generics.
pub(crate) fn without_brackets(tokens: TokenStream) -> TokenStream {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let inner = tokens.get(1..tokens.len().saturating_sub(1)).unwrap_or_default();
    inner.iter().cloned().collect()
}

/// Gives the tokens another span, so that the compiler reports errors in the tokens at that span.
pub(crate) fn with_span(span: Span, tokens: &TokenStream) -> TokenStream {
    let tokens = tokens.clone().into_iter();
    tokens
        .map(|mut token| {
            token.set_span(span);
            token
        })
        .collect()
}

/// Gives the lifetime parameters the span of the derive, so that `single_use_lifetimes` is not reported for impls such as
/// `impl<'a, M> Message for Page<'a, M>`. An `#[allow]` would be an error in a crate that forbids the lint.
pub(crate) fn hide_lifetimes_from_lints(generics: &mut Generics) {
    for LifetimeParam { lifetime, .. } in generics.lifetimes_mut() {
        lifetime.set_span(lifetime.span().resolved_at(Span::call_site()));
    }
}

/// Gives all tokens, including tokens from the declaration, the span of the derive. The reason is that the compiler
/// does not report uses of deprecated items in code that a macro emits. An `#[allow(deprecated)]` would be an error in
/// a crate that forbids the lint.
///
/// The derive's own [warnings](crate::warning) are lints, too. So each keeps its spans, from its `#[expect]` to its `;`.
pub(crate) fn without_lints(tokens: TokenStream) -> TokenStream {
    let mut is_in_warning = false;
    let with_derive_span = |token: TokenTree| {
        if is_in_warning || is_expect_attribute(&token) {
            is_in_warning = !matches!(&token, TokenTree::Punct(punct) if punct.as_char() == ';');
            return token;
        }
        let span = token.span().resolved_at(Span::call_site());
        let mut token = match token {
            TokenTree::Group(group) => Group::new(group.delimiter(), without_lints(group.stream())).into(),
            // The span decides which crate `$crate` refers to, and whether a word such as `gen` is a keyword.
            TokenTree::Ident(ident) if ident == "$crate" || is_newer_keyword(&ident) => return TokenTree::Ident(ident),
            token => token,
        };
        token.set_span(span);
        token
    };
    tokens.into_iter().map(with_derive_span).collect()
}

/// Reports whether a token is the `[expect(…)]` of an attribute.
fn is_expect_attribute(token: &TokenTree) -> bool {
    let tokens: Vec<TokenTree> = match token {
        TokenTree::Group(group) if group.delimiter() == Delimiter::Bracket => group.stream().into_iter().collect(),
        _ => return false,
    };
    matches!(&tokens[..], [TokenTree::Ident(name), TokenTree::Group(_)] if name == "expect")
}

/// Applies [`without_lints`] to the code for a declaration that may have or use deprecated items.
pub(crate) fn without_lints_if_deprecated(input: &DeriveInput, tokens: TokenStream) -> TokenStream {
    let mut names = HashSet::new();
    type_names(input.to_token_stream(), &mut names);
    // The name `deprecated` occurs as an attribute of the type or of a member, or in `#[allow(deprecated)]`.
    if names.contains("deprecated") { without_lints(tokens) } else { tokens }
}
