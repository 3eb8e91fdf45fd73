//! Name resolution inside one emitted module. Names are imported, or written as full paths if the schema uses the same
//! name.
//!
//! Invariant: a path that a scope returns resolves to the intended item, whatever names the schema uses. Every import
//! is used.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use proc_macro2::{Ident, Span, TokenStream};
use quote::{ToTokens, quote};

use crate::model::RustPath;

/// The names of one module that is being emitted.
#[derive(Default)]
pub(super) struct Scope<'s> {
    /// The path of the module below the root.
    module: &'s [String],
    /// The names that the module itself declares.
    declared: BTreeSet<String>,
    /// Whether the surrounding code may shadow names of the prelude.
    may_be_shadowed: bool,
    /// The path of the runtime.
    runtime: &'s str,
    /// The imports, by imported name.
    imports: RefCell<BTreeMap<String, Import>>,
    /// The traits of `wire` that are imported only for their methods.
    traits: RefCell<BTreeSet<&'static str>>,
    /// The feature that gates the items currently being emitted.
    feature: RefCell<Option<String>>,
}

/// The module of an imported name, and the features that gate its uses.
struct Import {
    /// The module, such as `::riak_runtime::operation` or `super::riak_kv`.
    module: String,
    /// The features that gate uses of the name; the empty string stands for an ungated use.
    features: BTreeSet<String>,
}

impl<'s> Scope<'s> {
    pub(super) fn new(module: &'s [String], runtime: &'s str) -> Self {
        Self { module, runtime, ..Self::default() }
    }

    /// Creates the scope of a block inside user code, which may shadow any name.
    pub(super) fn in_block(runtime: &'s str) -> Self {
        Self { may_be_shadowed: true, ..Self::new(&[], runtime) }
    }

    /// Records that the module declares `name`.
    pub(super) fn declare(&mut self, name: &str) {
        self.declared.insert(name.to_owned());
    }

    /// Runs `emit` for items that are gated by `feature`. Imports that only such items use are gated as well.
    pub(super) fn gated_by_feature<T>(&self, feature: Option<&str>, emit: impl FnOnce() -> T) -> T {
        let outer_feature = self.feature.replace(feature.map(ToOwned::to_owned));
        let result = emit();
        self.feature.replace(outer_feature);
        result
    }

    /// Returns the path of an item of the standard prelude.
    pub(super) fn prelude(&self, name: &str) -> TokenStream {
        // The full path is looked up even if the short name is enough, so that a name that is missing in the list fails
        // all tests.
        let full_path = in_prelude(name).unwrap_or_else(|| unreachable!("{name} is not used by generated code"));
        if !self.declared.contains(name) && !self.may_be_shadowed {
            return path(name);
        }
        match full_path.rsplit_once("::") {
            Some((module, _)) if self.may_be_shadowed => self.import_name(module.to_owned(), name),
            _ => path(full_path),
        }
    }

    /// Returns the path of an item in the runtime's root, such as `Blob`.
    pub(super) fn runtime(&self, name: &'static str) -> TokenStream {
        self.item("", name)
    }

    /// Returns the path of an item in a module of the runtime, such as `operation::Mode`.
    pub(super) fn item(&self, module: &'static str, name: &'static str) -> TokenStream {
        let module = match module {
            "" => self.runtime.to_owned(),
            module => format!("{}::{module}", self.runtime),
        };
        self.import(module, name)
    }

    /// Imports an item and returns its name. If the name is taken or in the prelude, returns the full path of the item
    /// instead.
    fn import(&self, module: String, name: &str) -> TokenStream {
        if in_prelude(name).is_some() {
            let (module, name) = (path(&module), path(name));
            return quote!(#module::#name);
        }
        self.import_name(module, name)
    }

    /// Imports an item like [`Scope::import`], but also if its name is in the prelude.
    fn import_name(&self, module: String, name: &str) -> TokenStream {
        let mut imports = self.imports.borrow_mut();
        let is_taken = imports.get(name).is_some_and(|import| import.module != module);
        if is_taken || self.declared.contains(name) {
            let (module, name) = (path(&module), path(name));
            return quote!(#module::#name);
        }
        let feature = self.feature.borrow().clone().unwrap_or_default();
        let import = imports.entry(name.to_owned()).or_insert_with(|| Import { module, features: BTreeSet::new() });
        import.features.insert(feature);
        path(name)
    }

    /// Returns the path of an item in the runtime's module `wire`, qualified with `wire::`.
    pub(super) fn wire(&self, name: &str) -> TokenStream {
        let wire = self.runtime("wire");
        let name = path(name);
        quote!(#wire::#name)
    }

    /// Returns the path of an item of the standard library outside the prelude.
    pub(super) fn std(&self, module: &str, name: &str) -> TokenStream {
        self.import(module.to_owned(), name)
    }

    /// Imports a trait of `wire` for its methods.
    pub(super) fn use_trait(&self, name: &'static str) {
        self.traits.borrow_mut().insert(name);
    }

    /// Returns the path for calling a function of `Reads` or `Writes` on a codec, such as `wire::Text`. Inside user code,
    /// the path names the trait, because another trait in scope may have a function such as `put` or `read` too.
    pub(super) fn as_trait(&self, codec: TokenStream, name: &'static str) -> TokenStream {
        if self.may_be_shadowed {
            let name = self.wire(name);
            return quote!(<#codec as #name<_>>);
        }
        self.use_trait(name);
        codec
    }

    /// Returns the path of a type, relative to this module.
    pub(super) fn type_path(&self, target: &RustPath) -> TokenStream {
        self.sibling_path(target, &target.name)
    }

    /// Returns the path of the item `name` in the module of `target`. An item in the module of another file is
    /// imported.
    pub(super) fn sibling_path(&self, target: &RustPath, name: &str) -> TokenStream {
        if let Some(root) = &target.root {
            let module: Vec<&str> =
                std::iter::once(root.as_str()).chain(target.module.iter().map(String::as_str)).collect();
            return self.import(module.join("::"), name);
        }
        let (ups, downs) = self.steps(&target.module);
        if ups > 0 && downs.len() == 1 {
            let module = format!("{}{}", "super::".repeat(ups), downs[0]);
            return self.import(module, name);
        }
        let (modules, name) = (self.relative(&target.module), ident(name));
        quote!(#modules #name)
    }

    /// Returns the relative path from this module to `target`: the number of parent modules to go up, and the modules
    /// to go down.
    fn steps<'t>(&self, target: &'t [String]) -> (usize, &'t [String]) {
        let common = self.module.iter().zip(target).take_while(|(here, there)| here == there).count();
        (self.module.len() - common, &target[common..])
    }

    /// Returns the path of a module relative to this one, with a trailing `::`.
    pub(super) fn relative(&self, target: &[String]) -> TokenStream {
        let (ups, downs) = self.steps(target);
        let ups = std::iter::repeat_n(quote!(super::), ups);
        let downs = downs.iter().map(|module| {
            let module = ident(module);
            quote!(#module::)
        });
        quote!(#(#ups)* #(#downs)*)
    }

    /// Emits the `use` statements that the emitted items need.
    pub(super) fn imports(&self) -> TokenStream {
        // There is one statement for each set of features, so that a build without these features has no unused
        // imports.
        let mut groups: BTreeMap<(BTreeSet<String>, String), Vec<String>> = BTreeMap::new();
        for (name, import) in self.imports.borrow().iter() {
            let is_ungated = import.features.contains("");
            let features = if is_ungated { BTreeSet::new() } else { import.features.clone() };
            groups.entry((features, import.module.clone())).or_default().push(name.clone());
        }
        let traits = self.traits.borrow();
        if !traits.is_empty() {
            let wire = (BTreeSet::new(), format!("{}::wire", self.runtime));
            groups.entry(wire).or_default().extend(traits.iter().map(|name| format!("{name} as _")));
        }
        let mut statements = TokenStream::new();
        for ((features, module), names) in groups {
            let gate = match features.len() {
                0 => TokenStream::new(),
                1 => quote!(#[cfg(#(feature = #features)*)]),
                _ => quote!(#[cfg(any(#(feature = #features),*))]),
            };
            let module = path(&module);
            let names = names.iter().map(|name| match name.strip_suffix(" as _") {
                Some(name) => {
                    let name = path(name);
                    quote!(#name as _)
                }
                None => path(name),
            });
            statements.extend(quote!(#gate use #module::{#(#names),*};));
        }
        statements
    }
}

/// Emits the `cfg` attribute of items that are gated by a feature.
pub(super) fn gate(feature: Option<&str>) -> TokenStream {
    feature.map_or_default(|feature| quote!(#[cfg(feature = #feature)]))
}

/// Returns the full path of a name that generated code uses from the prelude, and `None` for any other name. An import
/// must not shadow such a name.
fn in_prelude(name: &str) -> Option<&'static str> {
    Some(match name {
        "Clone" => "::core::clone::Clone",
        "Copy" => "::core::marker::Copy",
        "Debug" => "::core::fmt::Debug",
        "PartialEq" => "::core::cmp::PartialEq",
        "Option" => "::core::option::Option",
        "Some" => "::core::option::Option::Some",
        "None" => "::core::option::Option::None",
        "Result" => "::core::result::Result",
        "Ok" => "::core::result::Result::Ok",
        "Err" => "::core::result::Result::Err",
        "Default" => "::core::default::Default",
        "Into" => "::core::convert::Into",
        "IntoIterator" => "::core::iter::IntoIterator",
        "TryFrom" => "::core::convert::TryFrom",
        "From" => "::core::convert::From",
        "Send" => "::core::marker::Send",
        "Sync" => "::core::marker::Sync",
        "Box" => "::std::boxed::Box",
        "String" => "::std::string::String",
        "Vec" => "::std::vec::Vec",
        "str" => "::core::primitive::str",
        _ => return None,
    })
}

/// Creates an identifier. It is raw if `name` begins with `r#`.
pub(super) fn ident(name: &str) -> Ident {
    match name.strip_prefix("r#") {
        Some(name) => Ident::new_raw(name, Span::call_site()),
        None => Ident::new(name, Span::call_site()),
    }
}

/// Parses a path of identifiers, such as `::riak_runtime` or `crate::gen`.
pub(super) fn path(text: &str) -> TokenStream {
    if !text.contains(':') {
        return ident(text).into_token_stream();
    }
    let (leading, rest) = match text.strip_prefix("::") {
        Some(rest) => (quote!(::), rest),
        None => (TokenStream::new(), text),
    };
    let segments = rest.split("::").map(ident);
    quote!(#leading #(#segments)::*)
}
