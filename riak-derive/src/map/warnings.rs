//! Warnings about `serde` attributes, which change how Riak objects are stored, but not Riak maps.
//!
//! An attribute that makes no difference for the map causes no warning. A member whose attribute `#[riak(…)]` confirms
//! how the member is stored causes no warning either.

use proc_macro2::TokenStream;
use syn::ext::IdentExt;
use syn::{Attribute, Data, DeriveInput, Field};

use crate::attributes::Attributes;
use crate::warning::{are_allowed, warning};

/// Emits the warnings about a struct.
pub(super) fn serde_warnings(input: &DeriveInput) -> TokenStream {
    let Data::Struct(data) = &input.data else { return TokenStream::new() };
    if is_confirmed(&input.attrs, &["stored"]) {
        return TokenStream::new();
    }
    let fields = data.fields.iter().filter(|field| !is_confirmed(&field.attrs, &["stored", "skip", "rename"]));
    let fields: Vec<(&Field, String)> =
        fields.map(|field| (field, field.ident.as_ref().map_or_default(|ident| ident.unraw().to_string()))).collect();

    let struct_attributes = Attributes::of("serde", &input.attrs);
    let struct_warnings = struct_attributes.entries().filter(|entry| match entry.name.to_string().as_str() {
        "rename_all" => entry.texts().iter().any(|rule| fields.iter().any(|(_, member)| is_renamed(member, rule))),
        "bound" | "crate" | "default" | "expecting" | "rename" => false,
        _ => true,
    });
    let struct_warnings = struct_warnings.map(|entry| {
        let text = "a Riak map does not follow `serde`: its fields are called as the members are, and hold what their \
                    types say. Write `#[riak(stored)]` before the struct if that is meant, and \
                    `#[riak(rename = \"…\")]` before a member for another name";
        warning(entry.name.span(), text)
    });
    let member_warnings = fields.iter().map(|(field, member)| {
        let attributes = Attributes::of("serde", &field.attrs);
        let with_effect = attributes.entries().filter(|entry| match entry.name.to_string().as_str() {
            "alias" | "rename" => entry.texts().iter().any(|name| name != member),
            // A member that is `None` or empty is read back the same, whether or not the map stores it.
            "skip_serializing_if" => !["is_none", "is_empty"].iter().any(|test| entry.text().ends_with(test)),
            "default" => !entry.text().is_empty(),
            "borrow" | "bound" | "getter" => false,
            _ => true,
        });
        let text = format!(
            "a Riak map does not follow `serde`: this member is stored, as `{member}`. Write `#[riak(stored)]` before \
             it if that is meant, `#[riak(skip)]` to keep it out of the map, or `#[riak(rename = \"…\")]` for another \
             name"
        );
        with_effect.map(|entry| warning(entry.name.span(), &text)).collect::<TokenStream>()
    });
    struct_warnings.chain(member_warnings).collect()
}

/// Reports whether `#[riak(…)]` has one of these names, or an `#[allow]` turns the warnings off.
fn is_confirmed(attributes: &[Attribute], names: &[&str]) -> bool {
    let riak = Attributes::of("riak", attributes);
    names.iter().any(|name| riak.get(name).is_some()) || are_allowed(attributes)
}

/// Reports whether `serde`'s `rename_all` with this rule changes the name of a member.
fn is_renamed(member: &str, rule: &str) -> bool {
    match rule {
        "lowercase" | "snake_case" => false,
        "camelCase" | "kebab-case" => member.contains('_'),
        _ => true,
    }
}
