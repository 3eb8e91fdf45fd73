//! Enums. A closed enum becomes a Rust enum, and an open enum a newtype.
//!
//! An open enum can hold any number. A closed enum can be matched without a wildcard: if the schema adds a value, the
//! compiler reports each `match` that has to handle it.

use std::collections::{BTreeMap, BTreeSet};

use proc_macro2::TokenStream;
use quote::quote;

use super::attributes::REDUNDANT_ENUM_DERIVES;
use super::docs::{deprecated, docs, docs_or};
use super::form::Form;
use super::number;
use super::scope::{Scope, ident};
use super::table::enum_table;
use super::{Emitter, Options};
use crate::model::{Enum, EnumValue};

impl Emitter<'_> {
    /// Emits an enum and its impls.
    pub(super) fn enumeration(&self, scope: &Scope<'_>, item: &Enum) -> TokenStream {
        if item.closed { closed_enum(self, scope, item) } else { open_enum(self, scope, item) }
    }
}

/// Splits the values into those with a new number and aliases of earlier values.
fn split_aliases(item: &Enum) -> (Vec<&EnumValue>, Vec<&EnumValue>) {
    let mut seen = BTreeSet::new();
    item.values.iter().partition(|value| seen.insert(value.number))
}

fn header(item: &Enum) -> TokenStream {
    let docs = docs_or(&item.docs, &format!("The enum `{}`.", item.full_name));
    let deprecated = deprecated(item.deprecated);
    quote!(#docs #deprecated)
}

fn closed_enum(emitter: &Emitter<'_>, scope: &Scope<'_>, item: &Enum) -> TokenStream {
    let (name, header) = (ident(&item.path.name), header(item));
    let attributes = emitter.type_attributes(&item.full_name, REDUNDANT_ENUM_DERIVES, Form::Owned);
    let (values, aliases) = split_aliases(item);
    let variants = values.iter().enumerate().map(|(index, value)| {
        let (name, docs) = (ident(&value.rust_name), docs(&value.docs));
        let deprecated = deprecated(value.deprecated);
        let default = (index == 0).then(|| quote!(#[default]));
        let number = number::int(value.number);
        let attributes = emitter.member_attributes(&item.full_name, &value.name, Form::Owned);
        quote!(#docs #deprecated #default #attributes #name = #number,)
    });
    let by_number: BTreeMap<i32, &EnumValue> = values.iter().map(|value| (value.number, *value)).collect();
    let constants = aliases.iter().map(|alias| {
        let (name, target) = (ident(&alias.rust_name), ident(&by_number[&alias.number].rust_name));
        let docs = docs_or(&alias.docs, &format!("Alias of the value {}.", alias.number));
        let deprecated = deprecated(alias.deprecated);
        quote! {
            #docs
            #deprecated
            #[allow(non_upper_case_globals)]
            pub const #name: Self = Self::#target;
        }
    });
    let names = values.iter().map(|value| {
        let (variant, name) = (ident(&value.rust_name), &value.name);
        quote!(Self::#variant => #name,)
    });
    let numbers = declared_impl(emitter.options, scope, item, None);
    let allow = values.iter().any(|value| value.deprecated).then(|| quote!(#[allow(deprecated)]));
    quote! {
        #header
        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
        #attributes
        #[repr(i32)]
        pub enum #name { #(#variants)* }

        #allow
        impl #name {
            #(#constants)*

            /// The value's name in the schema.
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self { #(#names)* }
            }
        }

        #allow
        #numbers
    }
}

/// Emits the `Enumeration` impl of an enum. `number` is the expression that converts `self` to its number.
/// `from_number` is the expression that converts the variable `number` to a value of the enum. `constant` returns the
/// expression for a declared value that is not an alias.
fn enumeration_impl(
    options: &Options,
    scope: &Scope<'_>,
    item: &Enum,
    number: &TokenStream,
    from_number: &TokenStream,
    constant: fn(&EnumValue) -> TokenStream,
) -> TokenStream {
    let (name, table) = (ident(&item.path.name), enum_table(options, scope, item));
    let (enumeration, option) = (scope.wire("Enumeration"), scope.prelude("Option"));
    let [some, none, text] = ["Some", "None", "str"].map(|name| scope.prelude(name));
    let (values, _) = split_aliases(item);
    let by_number: BTreeMap<i32, TokenStream> = values.iter().map(|value| (value.number, constant(value))).collect();
    let declared = values.iter().map(|value| &by_number[&value.number]);
    // The values of a derived enum can be renamed to the same name.
    let mut names = BTreeSet::new();
    let from_name = item.values.iter().filter(|value| names.insert(&value.name)).map(|value| {
        let (name, value) = (&value.name, &by_number[&value.number]);
        quote!(#name => #some(#value),)
    });
    let open_impl = (!item.closed).then(|| {
        let open = scope.wire("OpenEnumeration");
        quote!(impl #open for #name {})
    });
    quote! {
        impl #enumeration for #name {
            const DECLARED_VALUES: &'static [Self] = &[#(#declared),*];
            #table

            #[inline]
            fn number(self) -> i32 {
                #number
            }

            #[inline]
            fn from_number(number: i32) -> #option<Self> {
                #from_number
            }

            #[inline]
            fn from_schema_name(schema_name: &#text) -> #option<Self> {
                match schema_name { #(#from_name)* _ => #none, }
            }
        }

        #open_impl
    }
}

/// Emits the `Enumeration` impl of a Rust enum. `other` is the variant that holds unknown numbers, which makes the enum
/// open.
pub(super) fn declared_impl(options: &Options, scope: &Scope<'_>, item: &Enum, other: Option<&str>) -> TokenStream {
    let some = scope.prelude("Some");
    let values = split_aliases(item).0;
    let values = values.iter().map(|value| (ident(&value.rust_name), number::int(value.number)));
    let from = values.clone().map(|(variant, number)| quote!(#number => #some(Self::#variant),));
    let Some(other) = other.map(ident) else {
        let none = scope.prelude("None");
        let from = quote!(match number { #(#from)* _ => #none, });
        return enumeration_impl(options, scope, item, &quote!(self as i32), &from, variant);
    };
    let to = values.map(|(variant, number)| quote!(Self::#variant => #number,));
    let number = quote!(match self { #(#to)* Self::#other(number) => number, });
    let from = quote!(match number { #(#from)* number => #some(Self::#other(number)), });
    enumeration_impl(options, scope, item, &number, &from, variant)
}

/// Returns the expression for a value of a Rust enum.
fn variant(value: &EnumValue) -> TokenStream {
    let name = ident(&value.rust_name);
    quote!(Self::#name)
}

/// Returns the expression for a value of a newtype. The constant of the value is not used, because it may be deprecated.
fn newtype(value: &EnumValue) -> TokenStream {
    let number = number::int(value.number);
    quote!(Self(#number))
}

fn open_enum(emitter: &Emitter<'_>, scope: &Scope<'_>, item: &Enum) -> TokenStream {
    let (name, header) = (ident(&item.path.name), header(item));
    let attributes = emitter.type_attributes(&item.full_name, REDUNDANT_ENUM_DERIVES, Form::Owned);
    let (values, _) = split_aliases(item);
    let fmt = scope.std("::core", "fmt");
    let constants = item.values.iter().map(|value| {
        let (name, docs) = (ident(&value.rust_name), docs_or(&value.docs, &format!("`{}`.", value.name)));
        let deprecated = deprecated(value.deprecated);
        let number = number::int(value.number);
        let attributes = emitter.member_attributes(&item.full_name, &value.name, Form::Owned);
        quote!(#docs #deprecated #attributes pub const #name: Self = Self(#number);)
    });
    let names = values.iter().map(|value| {
        let (number, name) = (number::int(value.number), &value.name);
        let some = scope.prelude("Some");
        quote!(#number => #some(#name),)
    });
    let [option, some, none] = ["Option", "Some", "None"].map(|name| scope.prelude(name));
    let numbers =
        enumeration_impl(emitter.options, scope, item, &quote!(self.0), &quote!(#some(Self(number))), newtype);
    quote! {
        #header
        ///
        /// Numbers that the schema does not name are kept.
        #[derive(Clone, Copy, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
        #attributes
        pub struct #name(pub i32);

        impl #name {
            #(#constants)*

            /// The value's name in the schema, if it has one.
            #[must_use]
            pub const fn name(self) -> #option<&'static str> {
                match self.0 {
                    #(#names)*
                    _ => #none,
                }
            }
        }

        impl #fmt::Debug for #name {
            fn fmt(&self, f: &mut #fmt::Formatter<'_>) -> #fmt::Result {
                match self.name() {
                    #some(name) => f.write_str(name),
                    #none => ::core::write!(f, "{}", self.0),
                }
            }
        }

        #numbers
    }
}
