//! Warnings about `serde` attributes that give the variants of an enum other names than their terms.
//!
//! Terms do not follow `serde`, because stored terms must not change. A `rename` or `rename_all` in `#[riak(…)]` confirms
//! the terms, and turns the warning off.

use proc_macro2::TokenStream;
use syn::{Attribute, DataEnum, Variant};

use super::rename_rule::RenameRule;
use crate::attributes::{Attributes, Entry};
use crate::warning::{are_allowed, other_serde_name, warning};

/// Emits the warnings about an enum with these attributes. `rule` is that of `#[riak(rename_all = "…")]`.
pub(super) fn serde_warnings(attributes: &[Attribute], data: &DataEnum, rule: Option<RenameRule>) -> TokenStream {
    if are_allowed(attributes) {
        return TokenStream::new();
    }
    let is_unconfirmed = |variant: &&Variant| {
        Attributes::of("riak", &variant.attrs).get("rename").is_none() && !are_allowed(&variant.attrs)
    };
    let variants: Vec<&Variant> = data.variants.iter().filter(is_unconfirmed).collect();
    let serde = Attributes::of("serde", attributes);
    let of_enum = serde.get("rename_all").filter(|_| rule.is_none()).and_then(|entry| renamed_enum(entry, &variants));
    let rule = rule.unwrap_or(RenameRule::UNCHANGED);
    of_enum.into_iter().chain(variants.iter().filter_map(|variant| renamed_variant(variant, rule))).collect()
}

/// Warns if `serde`'s `rename_all` changes the name of one of these variants.
fn renamed_enum(rename_all: &Entry, variants: &[&Variant]) -> Option<TokenStream> {
    let term = |variant: &Variant| RenameRule::UNCHANGED.apply(&variant.ident);
    let following = variants.iter().filter(|variant| Attributes::of("serde", &variant.attrs).get("rename").is_none());
    let (rule_name, example) = rename_all.texts().into_iter().find_map(|name| {
        let rule = RenameRule::named(&name)?;
        Some((name, following.clone().find(|variant| rule.apply(&variant.ident) != term(variant))?))
    })?;
    let text = format!(
        "terms do not follow `serde`: they are the names of the variants, such as `{}`. Write \
         `#[riak(rename_all = \"PascalCase\")]` to keep them. With `#[riak(rename_all = \"{rule_name}\")]`, they are \
         the names that `serde` writes, but keys and queries no longer find what this type has already stored",
        term(example)
    );
    Some(warning(rename_all.name.span(), &text))
}

/// Warns if `serde` knows a variant by another name than its term.
fn renamed_variant(variant: &Variant, rule: RenameRule) -> Option<TokenStream> {
    let (serde, term) = (Attributes::of("serde", &variant.attrs), rule.apply(&variant.ident));
    let (entry, other) = other_serde_name(&serde, |name| name != term)?;
    let text = format!(
        "terms do not follow `serde`: this variant is `{term}`, so queries do not find the term `{other}`. If the \
         variant was renamed, keep its stored names with `#[serde(rename = \"{other}\")]` and \
         `#[riak(rename = \"…\")]`, which takes its former term: its former name in Rust, unless `#[riak(rename_all)]` \
         has changed that. Otherwise, write `#[riak(rename = \"{term}\")]`"
    );
    Some(warning(entry.name.span(), &text))
}
