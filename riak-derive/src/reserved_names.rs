//! [`with_raw_names`]: lets a declaration use names that are keywords in a later edition than its own, such as `gen`.
//!
//! The span of a token decides its edition. The derives give many names their own span, which has the edition of this crate,
//! and `syn` refuses most of these names in any edition. A raw identifier such as `r#gen` is the same name in all editions.

use proc_macro2::{Delimiter, Ident, TokenStream, TokenTree};

use crate::names::with_contents;

/// Reports whether an identifier is a name in the edition 2015, and a keyword in the edition of this crate.
pub(crate) fn is_reserved(ident: &Ident) -> bool {
    ["async", "await", "dyn", "gen", "try"].iter().any(|word| ident == word)
}

/// Makes the reserved names raw, in a declaration or in the value of an attribute.
///
/// The arguments of macros stay unchanged, because the pattern `gen` does not match `r#gen`. So do blocks, as in
/// `[u8; { … }]`, in which `async` and `await` can be keywords.
pub(crate) fn with_raw_names(tokens: TokenStream) -> TokenStream {
    make_raw(tokens, true)
}

fn make_raw(tokens: TokenStream, is_top_level: bool) -> TokenStream {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let with_raw_name = |(index, token): (usize, &TokenTree)| {
        let follows = |sign| matches!(&tokens[..index], [.., TokenTree::Punct(punct)] if punct.as_char() == sign);
        match token {
            TokenTree::Ident(ident) if ident == "dyn" && !follows('\'') && begins_bound(&tokens[index + 1..]) => {
                token.clone()
            }
            TokenTree::Ident(ident) if is_reserved(ident) => Ident::new_raw(&ident.to_string(), ident.span()).into(),
            TokenTree::Group(group) if !follows('!') && (is_top_level || group.delimiter() != Delimiter::Brace) => {
                with_contents(group, make_raw(group.stream(), false))
            }
            _ => token.clone(),
        }
    };
    tokens.iter().enumerate().map(with_raw_name).collect()
}

/// Reports whether the tokens after `dyn` can be the bounds of a trait object.
///
/// A macro cannot ask for the edition of a token. So `dyn(…)` and `dyn::…` count as trait objects, as they do since the
/// edition 2018.
fn begins_bound(tokens: &[TokenTree]) -> bool {
    match tokens {
        [TokenTree::Ident(_), ..] => true,
        [TokenTree::Group(group), ..] => group.delimiter() != Delimiter::Brace,
        [TokenTree::Punct(first), TokenTree::Punct(second), ..] if first.as_char() == ':' => second.as_char() == ':',
        [TokenTree::Punct(punct), ..] => punct.as_char() == '\'',
        _ => false,
    }
}
