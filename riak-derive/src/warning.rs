//! Emits compiler warnings, for attributes that are valid but may lose data.
//!
//! Invariant: a warning is one item, `#[expect(…)] const _: () = …;`. [`without_lints`](crate::names::without_lints), which
//! hides derived code from lints, skips such items, because it would hide the warning, too.

use std::collections::HashSet;

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, quote_spanned};
use syn::Attribute;

use crate::attributes::{Attributes, Entry};
use crate::names::type_names;

/// Emits a warning at a span.
pub(crate) fn warning(span: Span, text: &str) -> TokenStream {
    // On stable Rust, a macro can only warn by triggering a lint. Crates may forbid `deprecated` and `unused`, but
    // hardly `unfulfilled_lint_expectations`, which this `#[expect]` triggers because the expected lint never occurs.
    quote_spanned! {span=>
        #[expect(special_module_name, reason = #text)]
        const _: () = ();
    }
}

/// Reports whether the attributes of a type, a member or a variant allow these warnings. The compiler would not apply
/// such an `#[allow]`, because a warning is an item beside the type.
pub(crate) fn are_allowed(attributes: &[Attribute]) -> bool {
    let mut lints = HashSet::new();
    for allow in attributes.iter().filter(|attribute| attribute.path().is_ident("allow")) {
        type_names(allow.meta.to_token_stream(), &mut lints);
    }
    lints.contains("warnings") || lints.contains("unfulfilled_lint_expectations")
}

/// Returns the first name in `serde`'s `alias` and `rename` that differs from the stored name, with its entry.
pub(crate) fn other_serde_name(serde: &Attributes, differs: impl Fn(&str) -> bool) -> Option<(&Entry, String)> {
    let mut entries = serde.entries().filter(|entry| entry.name == "alias" || entry.name == "rename");
    entries.find_map(|entry| Some((entry, entry.texts().into_iter().find(|name| differs(name))?)))
}
