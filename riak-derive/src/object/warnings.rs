//! Warnings about members of an object that lose or miss data without an error.
//!
//! | a member | what goes wrong | no warning with |
//! |--|--|--|
//! | with `serde`'s `alias` or `rename`, whose index or metadata is named after it | the terms under its old name are lost | `rename = "…"`, or a name at `index` and `meta` |
//! | with `serde`'s `skip_serializing` or `skip_deserializing`, that is stored only in the value | its value is not stored, or not read back | `skip` |
//! | whose index has the query `by_key` | it hides the query by key | another name in Rust |

use proc_macro2::TokenStream;

use super::{Member, NameOrigin, Object, ObjectPart};
use crate::warning::{are_allowed, other_serde_name, warning};

/// Emits the warnings about an object's members.
pub(super) fn warnings(object: &Object<'_>) -> TokenStream {
    if are_allowed(&object.input.attrs) {
        return TokenStream::new();
    }
    let members = object.members.iter().filter(|member| !member.allows_warnings);
    let warnings =
        members.flat_map(|member| [renamed_member(object, member), dropped_value(member), hidden_key_query(member)]);
    warnings.flatten().collect()
}

/// Warns if a member seems to have been renamed, and its index or metadata with it.
fn renamed_member(object: &Object<'_>, member: &Member) -> Option<TokenStream> {
    // If one member is the value, the names that `serde` gives the members are not stored.
    if object.value.is_some() {
        return None;
    }
    let mut terms = [("index", &member.index), ("meta", &member.meta)].into_iter();
    let (kind, _) = terms.find(|(_, term)| term.as_ref().is_some_and(|term| term.origin == NameOrigin::Member))?;
    let name = &member.name;
    // The names of indexes and metadata are not case-sensitive.
    let (entry, old_name) = other_serde_name(&member.serde, |other| !other.eq_ignore_ascii_case(name))?;
    let text = format!(
        "`{kind}` does not follow `serde`: its name is `{name}`, so what is stored under another name is not found, \
         and never replaced. If the member was renamed, keep its stored names with `#[serde(rename = \"{old_name}\")]` \
         and `#[riak(rename = \"…\")]`, which takes its former name in Rust, whatever `serde` has made of that. \
         Otherwise, write `#[riak({kind} = \"{name}\")]`"
    );
    Some(warning(entry.name.span(), &text))
}

/// Warns if a member is only read or only written. Such an attribute is usually meant for another use of the type, such
/// as a web response.
fn dropped_value(member: &Member) -> Option<TokenStream> {
    if !member.is_plain_field() || member.skip.is_some() || member.serde.get("skip").is_some() {
        return None;
    }
    // Both attributes together mean `skip`.
    let ((Some(entry), None) | (None, Some(entry))) =
        (member.serde.get("skip_serializing"), member.serde.get("skip_deserializing"))
    else {
        return None;
    };
    let text = format!(
        "`serde` also writes and reads the stored object, so `{}` is not stored, or is not read back. To keep its \
         value, remove `{}`, and use another type for other purposes. Write `#[riak(skip)]` if the value is meant to \
         be dropped",
        member.name, entry.name
    );
    Some(warning(entry.name.span(), &text))
}

/// Warns if the query of a member's index hides `Typed::by_key`. The index of the key itself finds the same objects.
fn hidden_key_query(member: &Member) -> Option<TokenStream> {
    let hides_query = member.part != ObjectPart::Key && member.query_method_name()? == "by_key";
    let index = member.index.as_ref().filter(|_| hides_query)?;
    let text = format!(
        "`by_key` queries this index, and hides the query for the keys of the objects. To have both, give the member a \
         name other than `key`, and keep its stored names with `#[riak(index, rename = \"{}\")]` and `serde`'s \
         `rename`",
        index.name
    );
    Some(warning(index.span, &text))
}
