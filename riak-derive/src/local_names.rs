//! [`with_local_names`]: keeps items in the user's scope from capturing the variables of derived code.
//!
//! Macro hygiene does not cover items. If a unit struct named `message` is in scope, as the columns of a `diesel` table are,
//! `let message = …` declares no variable, but is a pattern for that struct. A variable may hide a function, however. So the
//! derived code is put into a block that imports a function under the name of each of its variables.

use std::collections::HashSet;

use proc_macro2::TokenStream;
use quote::{ToTokens, format_ident, quote};
use syn::{Data, DeriveInput, Field};

use crate::names::type_names;

/// The variables and parameters in the code of `#[derive(RiakMessage)]`.
pub(crate) const MESSAGE_VARIABLES: &str = "add buffer code ctx default f frame input key limits message millis missing \
                                     number out place schema_name streams tag unknown value zero";

/// The same for `#[derive(RiakObject)]`.
pub(crate) const OBJECT_VARIABLES: &str = "changed_object f newer_sibling object objects older_sibling range recording_mode \
                                           stored_object value vclock_of_siblings";

/// The same for `#[derive(Merge)]`.
pub(crate) const MERGE_VARIABLES: &str = "changed_object newer_sibling older_sibling recording_mode stored_object";

/// The same for `#[derive(RiakMap)]`.
pub(crate) const MAP_VARIABLES: &str = "changes fields stored update";

/// The same for `#[derive(RiakTerm)]`.
pub(crate) const TERM_VARIABLES: &str = "as_declared error name one order other place term variant";

/// Wraps the impls for `input` in a block in which these names can be variables, whatever else is in scope.
pub(crate) fn with_local_names<'n>(
    input: &DeriveInput,
    names: impl Iterator<Item = &'n str>,
    impls: &TokenStream,
) -> TokenStream {
    // The impls repeat the types of members, which may need an item of the user, as `[u8; limits()]` does.
    let members: Vec<&Field> = match &input.data {
        Data::Struct(data) => data.fields.iter().collect(),
        Data::Enum(data) => data.variants.iter().flat_map(|variant| &variant.fields).collect(),
        Data::Union(_) => Vec::new(),
    };
    let mut names_in_types = HashSet::new();
    for member in members {
        type_names(member.ty.to_token_stream(), &mut names_in_types);
    }
    let names = names.filter(|name| !names_in_types.contains(*name)).map(|name| format_ident!("{name}"));
    quote! {
        const _: () = {
            use ::core::mem::{#(drop as #names),*};
            #impls
        };
    }
}
