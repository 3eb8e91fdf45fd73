//! Warnings about `serde` attributes of an object's members that lose data without an error.
//!
//! | `serde` attribute | of a member | what is lost | no warning with |
//! |--|--|--|--|
//! | `alias`, `rename` | whose index or metadata is named after it | the terms under its old name | `rename = "…"`, or a name at `index` and `meta` |
//! | `skip_serializing`, `skip_deserializing` | that is stored only in the value | its stored value, at each update | `skip` |

use proc_macro2::TokenStream;

use super::{Member, NameOrigin, Object};
use crate::warning::{name_in, warning};

/// Emits the warnings about an object's members.
pub(super) fn serde_warnings(object: &Object<'_>) -> TokenStream {
    object.members.iter().flat_map(|member| [renamed_member(member), dropped_value(member)]).flatten().collect()
}

/// Warns if a member seems to have been renamed, and its index or metadata with it.
fn renamed_member(member: &Member) -> Option<TokenStream> {
    let mut terms = [("index", &member.index), ("meta", &member.meta)].into_iter();
    let (kind, _) = terms.find(|(_, term)| term.as_ref().is_some_and(|term| term.origin == NameOrigin::Member))?;
    let name = &member.name;
    // The names of indexes and metadata are not case-sensitive.
    let mut entries = ["alias", "rename"].into_iter().filter_map(|attribute| member.serde.get(attribute));
    let entry = entries.find(|entry| !entry.text().eq_ignore_ascii_case(name))?;
    let old_name = name_in(entry);
    let text = format!(
        "`{kind}` does not follow `serde`: its name is `{name}`, so what is stored under another name is not found, \
         and never replaced. If the member was renamed, keep its stored names with `#[serde(rename = \"{old_name}\")]` \
         and `#[riak(rename = \"…\")]`, which takes its former name in Rust, whatever `serde` has made of that. \
         Otherwise, write `#[riak({kind} = \"{name}\")]`"
    );
    Some(warning(entry, &text))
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
        "`serde` also writes and reads the stored object, so each update erases the stored value of `{}`. To keep the \
         value, remove `{}`, and use another type for other purposes. Write `#[riak(skip)]` if the value is meant to \
         be dropped",
        member.name, entry.name
    );
    Some(warning(entry, &text))
}
