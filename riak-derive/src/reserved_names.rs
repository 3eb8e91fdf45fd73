//! [`with_raw_names`]: lets a declaration use names that are keywords in a later edition than its own, such as `gen`.
//!
//! The span of a token decides its edition. The derives give many identifiers a span of this crate, whose edition makes `gen` a
//! keyword. `syn` also refuses most of these keywords in any edition. A raw identifier such as `r#gen` is never a keyword.

use proc_macro2::{Delimiter, Ident, TokenStream, TokenTree};

use crate::names::with_contents;

/// Reports whether an identifier is a name in the edition 2015, and a keyword in the edition of this crate.
pub(crate) fn is_newer_keyword(ident: &Ident) -> bool {
    ["async", "await", "dyn", "gen", "try"].iter().any(|word| ident == word)
}

/// Makes the [newer keywords](is_newer_keyword) raw, in a declaration or in the value of an attribute.
///
/// Skips the arguments of macros, because a `macro_rules!` rule for `gen` does not match `r#gen`. Also skips blocks, as in
/// `[u8; { … }]`, because `async` and `await` can be keywords there.
pub(crate) fn with_raw_names(tokens: TokenStream) -> TokenStream {
    make_raw(tokens, true)
}

fn make_raw(tokens: TokenStream, is_top_level: bool) -> TokenStream {
    let tokens: Vec<TokenTree> = tokens.into_iter().collect();
    let convert = |(index, token): (usize, &TokenTree)| {
        let (before, after) = (&tokens[..index], &tokens[index + 1..]);
        let is_preceded_by = |symbol| matches!(before, [.., TokenTree::Punct(punct)] if punct.as_char() == symbol);
        match token {
            // A trait object. `'dyn` is a lifetime.
            TokenTree::Ident(ident) if ident == "dyn" && !is_preceded_by('\'') && begins_bound(after) => token.clone(),
            TokenTree::Ident(ident) if is_newer_keyword(ident) => {
                Ident::new_raw(&ident.to_string(), ident.span()).into()
            }
            TokenTree::Group(group) => {
                let is_macro_arguments = is_preceded_by('!');
                // The braces at the end of a declaration enclose its members. A type or path never ends with a block.
                let is_block = group.delimiter() == Delimiter::Brace && !(is_top_level && after.is_empty());
                if is_macro_arguments || is_block {
                    return token.clone();
                }
                with_contents(group, make_raw(group.stream(), false))
            }
            _ => token.clone(),
        }
    };
    tokens.iter().enumerate().map(convert).collect()
}

/// Reports whether the tokens after `dyn` can be the bounds of a trait object.
///
/// A macro cannot ask for the edition of a token. So `dyn(…)` and `dyn::…` count as trait objects, as in the edition 2018
/// and later.
fn begins_bound(tokens: &[TokenTree]) -> bool {
    match tokens {
        [TokenTree::Ident(_), ..] => true,
        [TokenTree::Group(group), ..] => group.delimiter() != Delimiter::Brace,
        [TokenTree::Punct(first), TokenTree::Punct(second), ..] if first.as_char() == ':' => second.as_char() == ':',
        [TokenTree::Punct(punct), ..] => punct.as_char() == '\'',
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tested on tokens instead of a derived type, because `syn` parses such blocks only with its feature `full`.
    #[test]
    fn blocks_stay_unchanged() {
        let declaration = |member: &str| -> TokenStream {
            let block = "{ async fn wait() { async {}.await } 1 }";
            format!("struct Task<const N: usize = {block}> {{ {member}: [u8; {block}] }}").parse().unwrap()
        };
        assert_eq!(with_raw_names(declaration("gen")).to_string(), declaration("r#gen").to_string());
    }
}
