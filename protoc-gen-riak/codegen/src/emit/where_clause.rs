//! Emits `where` clauses that are valid even if the first predicate begins with `<`.

use proc_macro2::{TokenStream, TokenTree};
use quote::quote;

/// Returns a `where` clause, or nothing if there are no predicates.
pub(super) fn where_clause(predicates: &[TokenStream]) -> TokenStream {
    if predicates.is_empty() { TokenStream::new() } else { disambiguate_where(quote!(where #(#predicates,)*)) }
}

/// Turns `where <T>::Item: …` into the equivalent `where for<> <T>::Item: …`, because Rust reserves `where <T>` for generic
/// parameters. `tokens` is a clause, or a declaration with a clause. Clauses inside braces stay unchanged.
#[must_use]
pub fn disambiguate_where(tokens: TokenStream) -> TokenStream {
    let mut result = Vec::new();
    for token in tokens {
        let follows_where = matches!(result.last(), Some(TokenTree::Ident(ident)) if ident == "where");
        // Compared as text, because `macro_rules!` passes a type as a group without delimiters, which hides its `<`.
        if follows_where && token.to_string().starts_with('<') {
            result.extend(quote!(for<>));
        }
        result.push(token);
    }
    result.into_iter().collect()
}
