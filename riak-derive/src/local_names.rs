//! [`with_local_names`]: keeps items in the user's scope from capturing the variables of derived code.
//!
//! Macro hygiene does not cover items. If a unit struct named `message` is in scope, as the columns of a `diesel` table are,
//! `let message = …` declares no variable, but is a pattern for that struct. A variable may hide a function, however. So the
//! derived code is put into a block that imports a function under the name of each of its variables.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};

/// The variables and parameters in the code of `#[derive(RiakMessage)]`.
pub(crate) const OF_MESSAGE: &str = "add buffer code ctx default f frame input is_first key limits message millis missing \
                                     number out place schema_name streams tag unknown value zero";

/// The same for `#[derive(RiakObject)]`.
pub(crate) const OF_OBJECT: &str = "f object objects older range value";

/// The same for `#[derive(RiakMap)]`.
pub(crate) const OF_MAP: &str = "changes fields stored update";

/// The same for `#[derive(RiakTerm)]`.
pub(crate) const OF_TERM: &str = "as_declared error name one order other place term variant";

/// Wraps impls in a block in which these names can be variables, whatever else is in scope.
pub(crate) fn with_local_names<'n>(names: impl Iterator<Item = &'n str>, impls: &TokenStream) -> TokenStream {
    let names = names.map(|name| format_ident!("{name}"));
    quote! {
        const _: () = {
            use ::core::mem::{#(drop as #names),*};
            #impls
        };
    }
}
