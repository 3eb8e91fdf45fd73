//! Refuses automatic numbers that differ between builds, because they follow an item with a condition.
//!
//! The compiler evaluates conditions before a derive runs, and removes what is disabled. So only the builds in which a
//! condition is true get the error.

use quote::ToTokens;
use syn::spanned::Spanned;
use syn::{Attribute, Fields, Variant};

use crate::attributes::Attributes;
use crate::errors::Errors;

/// Records an error for each variant without a number that exists in builds without the previous variant.
pub(crate) fn check_variants<'v>(variants: impl Iterator<Item = &'v Variant>, errors: &mut Errors) {
    // The variant with `other` takes no number.
    let variants: Vec<&Variant> =
        variants.filter(|variant| Attributes::of("riak", &variant.attrs).get("other").is_none()).collect();
    for (previous, variant) in variants.iter().zip(variants.iter().skip(1)) {
        let own_conditions = conditions(&variant.attrs);
        let may_lack_previous = conditions(&previous.attrs).iter().any(|other| !own_conditions.contains(other));
        if may_lack_previous && variant.discriminant.is_none() {
            let (name, previous) = (&variant.ident, &previous.ident);
            let text = format!(
                "`{name}` follows `{previous}`, which has a `#[cfg]`, so it has another number in a build without that \
                 variant: write its number, `{name} = …`"
            );
            errors.add(name, text);
        }
    }
}

/// Records an error for each field that `auto_tags` numbers after a member whose number, or lack of one, depends on a
/// `cfg_attr`.
pub(crate) fn check_fields(type_attributes: &[Attribute], fields: &Fields, errors: &mut Errors) {
    // If `auto_tags` has a condition too, the type may be a message only in the builds in which all conditions are true.
    if type_attributes.iter().any(|attribute| is_conditional(attribute, &["auto_tags"])) {
        return;
    }
    let mut follows_condition = false;
    for field in fields {
        let attributes = Attributes::of("riak", &field.attrs);
        let has_any = |names: &[&str]| names.iter().any(|name| attributes.get(name).is_some());
        if has_any(&["skip", "unknown"]) {
            follows_condition |= field.attrs.iter().any(numbers_conditionally);
            continue;
        }
        if follows_condition && !has_any(&["tag", "tags"]) {
            let text = "a `cfg_attr` decides whether a field before this one has a number, or which, so `auto_tags` gives \
                        this field another number in other builds: write `#[riak(tag = …)]`";
            errors.add_at_span(field.ident.as_ref().map_or_else(|| field.ty.span(), Spanned::span), text);
        }
        follows_condition = field.attrs.iter().any(numbers_conditionally);
    }
}

/// Returns the `#[cfg]` attributes of an item, as text.
fn conditions(attributes: &[Attribute]) -> Vec<String> {
    let conditions = attributes.iter().filter(|attribute| attribute.path().is_ident("cfg"));
    conditions.map(|attribute| attribute.meta.to_token_stream().to_string()).collect()
}

/// Reports whether an attribute comes from a `cfg_attr`, and decides about the number of its member.
fn numbers_conditionally(attribute: &Attribute) -> bool {
    is_conditional(attribute, &["skip", "unknown", "tag", "tags"])
}

/// Reports whether an attribute comes from a `cfg_attr`, and has one of these entries.
fn is_conditional(attribute: &Attribute, names: &[&str]) -> bool {
    // Only the source shows a `cfg_attr`: the attribute that replaces it keeps its brackets.
    let source = attribute.bracket_token.span.join().source_text().unwrap_or_default();
    let is_from_cfg_attr = source.trim_start_matches('[').trim_start().starts_with("cfg_attr");
    let entries = Attributes::of("riak", std::slice::from_ref(attribute));
    is_from_cfg_attr && names.iter().any(|name| entries.get(name).is_some())
}
