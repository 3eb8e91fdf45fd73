//! Emits the two macros that keep lints away from generated modules.
//!
//! `_allow_lints!` adds the same `#[allow(…)]` to each item of the root module, because a file that is used with `include!`
//! cannot have an `#![allow(…)]`.
//!
//! With the setting `lints`, nothing in `clippy::all` may be allowed. That includes `module_inception`, which reports a
//! module that is named like its parent. But this lint skips a module whose `pub mod` is written by a macro. So the types
//! inside the message `Shop` of `shop.proto` are emitted like this:
//!
//! ```text
//! macro_rules! _submodule { (pub mod $name:ident $body:tt) => { pub mod $name $body }; }
//! _submodule! { pub mod shop { … } }
//! ```
//!
//! Invariant: each file defines the macros that it calls, because users may include `shop.rs` without the root module.

use proc_macro2::TokenStream;
use quote::quote;

use super::{Emitter, Items};

/// A function that emits items.
type Emit<'a> = dyn FnMut(&mut dyn Items) + 'a;

impl Emitter<'_> {
    /// Emits the definition of `_allow_lints!`. Without the underscore in its name, clippy's
    /// `arbitrary_source_item_ordering` would report that it is defined before the modules.
    pub(super) fn allow_lints_macro(&self) -> TokenStream {
        let allow = self.allow_attribute();
        // The user chooses the name of the root module, so any module in it may be named like its parent.
        let modules_rule = self.options.lints.then(|| rule_that_declares_modules(Some(&allow)));
        quote! {
            /// Allows the lints that generated code triggers.
            #[allow(clippy::allow_attributes, clippy::definition_in_module_root, reason = "only this file uses it")]
            macro_rules! _allow_lints {
                #modules_rule
                ($($item:item)*) => { $(#allow $item)* };
            }
        }
    }

    /// Emits the module `name` with `emit`, inside `_submodule!` if `module_inception` would report it.
    pub(super) fn submodule(&self, parent: Option<&String>, name: &String, items: &mut dyn Items, emit: &mut Emit<'_>) {
        if !self.options.lints || parent != Some(name) {
            return emit(items);
        }
        let rule = rule_that_declares_modules(None);
        items.add(quote! {
            /// Keeps clippy from reporting that a module is named like its parent.
            macro_rules! _submodule { #rule }
        });
        items.add_module(quote!(_submodule!), emit);
    }
}

/// Emits a macro rule that matches public modules, and writes their `pub mod` itself.
fn rule_that_declares_modules(attributes: Option<&TokenStream>) -> TokenStream {
    quote! {
        ($($(#[$docs:meta])* pub mod $name:ident $body:tt)*) => { $(#attributes $(#[$docs])* pub mod $name $body)* };
    }
}
