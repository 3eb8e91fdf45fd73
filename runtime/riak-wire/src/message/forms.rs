//! Checks at compile time that the owned and the borrowed form of a derived message name each other and have the same
//! wire format. Only derived code uses it.
//!
//! Invariant: the check runs at compile time, and adds no code to the program.

use super::const_eq;

/// The encoded members of a declaration: the name of each, and its wire format as a text with number, label, type and
/// default.
pub type Members = &'static [(&'static str, &'static str)];

/// Implemented by the borrowed form of the message `Owned`. Derived.
#[diagnostic::on_unimplemented(
    message = "`{Self}` does not name `{Owned}` as its owned form",
    label = "the two forms of a message name each other",
    note = "write `#[riak(owned = {Owned})]` at the declaration of `{Self}`, a struct with `#[derive(RiakMessage)]`; if it \
            names another message there, leave `borrowed` out here, or write the name of a type of its own"
)]
pub trait BorrowedForm<Owned: OwnedForm<Self>>: Sized {
    /// The members and their wire format.
    const MEMBERS: Members;
    /// The attributes that do not change the wire format, such as `secret`, each with the fields that have it.
    const MARKS: Members;
    /// Both lists. Derived code names the trait only once, so that a missing impl is a single error.
    const DECLARATION: (Members, Members) = (Self::MEMBERS, Self::MARKS);
}

/// Implemented by the owned form of the message `Borrowed`. Derived.
#[diagnostic::on_unimplemented(
    message = "`{Self}` does not name `{Borrowed}` as its borrowed form",
    label = "the two forms of a message name each other",
    note = "write `#[riak(borrowed = …)]`, with the name of `{Borrowed}` without its lifetime, at the declaration of \
            `{Self}`, a struct with `#[derive(RiakMessage)]`; if it names another type there, leave `owned` out here"
)]
pub trait OwnedForm<Borrowed> {}

/// Implemented by oneofs that a borrowed oneof can name as its owned form. Derived.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is no owned form of a oneof that is written by hand",
    note = "of two `#[riak(oneof)]` enums, the `FooRef<'a>` has `owned = Foo`, and the `Foo` has no attribute for it; both \
            need `#[derive(RiakMessage)]`"
)]
pub trait OwnedOneof {
    /// The members and their wire format.
    const MEMBERS: Members;
    /// The attributes that do not change the wire format, such as `secret`, each with the fields that have it.
    const MARKS: Members;
    /// Both lists. Derived code names the trait only once, so that a missing impl is a single error.
    const DECLARATION: (Members, Members) = (Self::MEMBERS, Self::MARKS);
}

/// Reports whether `members` has a member with this name and this wire format.
#[must_use]
pub const fn has_member(members: Members, name: &str, wire_format: &str) -> bool {
    let mut index = 0;
    while index < members.len() {
        if const_eq(members[index].0, name) {
            return const_eq(members[index].1, wire_format);
        }
        index += 1;
    }
    false
}

/// Reports whether `marks` has this attribute, with other fields.
#[must_use]
pub const fn mark_differs(marks: Members, attribute: &str, fields: &str) -> bool {
    let mut index = 0;
    while index < marks.len() {
        if const_eq(marks[index].0, attribute) {
            return !const_eq(marks[index].1, fields);
        }
        index += 1;
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn members_are_found_by_name() {
        let form: Members = &[("a", "1: optional string"), ("ab", "2: required bool")];
        assert!(has_member(form, "ab", "2: required bool"));
        assert!(!has_member(form, "a", "2: required bool"));
        assert!(!has_member(form, "a", "1: optional strin"));
        assert!(!has_member(form, "abc", "2: required bool"));
        assert!(!has_member(form, "", "2: required bool"));
    }
}
