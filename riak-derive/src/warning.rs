//! Emits compiler warnings, for attributes that are valid but may lose data.

use proc_macro2::TokenStream;
use quote::quote_spanned;

use crate::attributes::Entry;

/// Emits a warning at an attribute.
pub(crate) fn warning(entry: &Entry, text: &str) -> TokenStream {
    // On stable Rust, a macro can only warn by triggering a lint. Crates may forbid `deprecated` and `unused`, but
    // hardly `unfulfilled_lint_expectations`, which this `#[expect]` triggers because the expected lint never occurs.
    quote_spanned! {entry.name.span()=>
        #[expect(special_module_name, reason = #text)]
        const _: () = ();
    }
}

/// Returns the name in a `serde` attribute, for the text of a warning. An attribute such as `rename(serialize = "a")` has
/// no single name.
pub(crate) fn name_in(entry: &Entry) -> String {
    Some(entry.text()).filter(|name| !name.is_empty()).unwrap_or_else(|| "…".to_owned())
}
