//! [`is_order_derived`]: finds out whether a type has `#[derive(PartialOrd)]`.
//!
//! A struct with a derived order sorts like its member, so Riak can select its ranges. With a hand-written order, the
//! client has to read the whole index. The type system does not tell the two apart, and the compiler removes the
//! attribute `derive` from the input of a derive. So this module reads the attribute from the source file.
//!
//! Invariant: in doubt, the order is not derived. That makes range queries slower, but never wrong.

use std::collections::HashSet;

use syn::parse::Parser;
use syn::{Attribute, DeriveInput};

use crate::names::type_names;

/// Reports whether the type that is being expanded derives `PartialOrd`.
pub(super) fn is_order_derived(input: &DeriveInput) -> bool {
    // In `#[derive(A)] #[derive(RiakTerm)] #[derive(B)]`, the compiler removes the first two attributes.
    derives_order(&input.attrs) || removed_attributes().is_some_and(|attributes| derives_order(&attributes))
}

fn derives_order(attributes: &[Attribute]) -> bool {
    let mut names = HashSet::new();
    for list in attributes.iter().filter_map(|attribute| attribute.meta.require_list().ok()) {
        if list.path.is_ident("derive") {
            type_names(list.tokens.clone(), &mut names);
        }
    }
    names.contains("PartialOrd")
}

/// Returns the attributes of the type, up to the one that calls this derive; `None` if the source is not available.
fn removed_attributes() -> Option<Vec<Attribute>> {
    let call = proc_macro::is_available().then(proc_macro::Span::call_site)?;
    let source = std::fs::read_to_string(call.local_file()?).ok()?;
    let line_start: usize = source.split_inclusive('\n').take(call.line().checked_sub(1)?).map(str::len).sum();
    let (column, _) = source[line_start..].char_indices().nth(call.column().checked_sub(1)?)?;
    let position = line_start + column;
    // The lines of a doctest, for example, are not those of its file.
    source[position..].starts_with(&call.source_text()?).then(|| attributes_around(&source, position))?
}

/// Parses the attribute at a byte position, and the attributes between it and the previous item.
fn attributes_around(source: &str, position: usize) -> Option<Vec<Attribute>> {
    let end = position + source[position..].find(']')?;
    let code = source[..=end].lines().rev().map(str::trim).filter(|line| !line.starts_with("//"));
    let mut lines: Vec<&str> = code.take_while(|line| !line.ends_with([';', '{', '}'])).collect();
    lines.reverse();
    let after_previous_item = lines.join("\n");
    // The text may begin with something else than attributes, such as `$(#[$doc])*` in a macro. So each `#[` is tried.
    let parse_from = |(start, _)| Attribute::parse_outer.parse_str(&after_previous_item[start..]).ok();
    // An attribute after `//` is in a comment, such as one at the end of the previous item's line.
    let is_code = |&(start, _): &(usize, &str)| {
        after_previous_item[..start].rsplit('\n').next().is_none_or(|start_of_line| !start_of_line.contains("//"))
    };
    after_previous_item.match_indices("#[").filter(is_code).find_map(parse_from)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_found_in(source: &str) -> bool {
        let attributes = attributes_around(source, source.find("RiakTerm").unwrap());
        attributes.is_some_and(|attributes| derives_order(&attributes))
    }

    #[test]
    fn a_derived_order_is_found_in_the_attributes_of_the_type() {
        for source in [
            "#[derive(PartialOrd, RiakTerm)] struct A(u8);",
            "#[derive(\r\n    RiakTerm,\r\n    std::cmp::PartialOrd,\r\n)]\r\nstruct A(u8);",
            "use a::b;\n#[derive(PartialOrd)]\n/// One; or two.\n#[display(\"{_0}\")]\n#[derive(RiakTerm)] struct A(u8);",
            "($name:ident) => { $(#[$doc])* #[derive(PartialOrd, $crate::RiakTerm)] struct $name(u8); }",
        ] {
            assert!(is_found_in(source), "{source}");
        }
    }

    #[test]
    fn comments_and_other_types_do_not_count() {
        for source in [
            "#[derive(PartialOrd)] struct B(u8); #[derive(RiakTerm)] struct A(u8);",
            "#[derive(PartialOrd)] enum B { C } #[derive(RiakTerm)] struct A(u8);",
            "#[derive(RiakTerm)] struct A(u8); #[derive(PartialOrd)] struct B(u8);",
            "#[derive(/* PartialOrd, */ RiakTerm)] struct A(u8);",
            "#[derive(Eq, // PartialOrd,\nRiakTerm)] struct A(u8);",
            "// #[derive(PartialOrd)]\n#[derive(RiakTerm)] struct A(u8);",
            "struct B(u8); // was #[derive(PartialOrd)]\n#[derive(RiakTerm)] struct A(u8);",
            "/* #[derive(PartialOrd)] */ #[derive(RiakTerm)] struct A(u8);",
            "#[cfg_attr(test, derive(PartialOrd))] #[derive(RiakTerm)] struct A(u8);",
        ] {
            assert!(!is_found_in(source), "{source}");
        }
    }
}
