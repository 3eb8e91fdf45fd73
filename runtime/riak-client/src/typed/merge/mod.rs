//! Merges siblings, which are concurrent writes of an object. [`Latest`], [`MergeSet`] and [`MergeMap`] keep every change.
//!
//! A merge sees only values, so it cannot tell which sibling has changed one. These three types therefore store a *stamp*,
//! the time of a change, beside each changed value and each removal. Before an update writes, it compares its object with the
//! one that it has read, and stamps the differences. So it does not matter how the program has made a change.
//!
//! The types are stored like the plain ones until they get a stamp. CBOR and `MessagePack` have the same structure as JSON:
//!
//! | type | with stamps |
//! |--|--|
//! | `Latest` | `{"$at":1799152415123456,"$value":"closed"}` |
//! | `MergeSet` | `["a",{"$removed":["b",1799152415123456]},{"$forgotten":1790000000000000}]` |
//! | `MergeMap` | `{"a":…,"$removed":{"b":1799152415123456},"$forgotten":1790000000000000}` |
//!
//! A stamp is the later of the writer's clock, in microseconds since 1970, and the previous stamp plus one. Of values with
//! equal stamps, that wins whose JSON is greater, compared first with sorted bytes. An entry that is also among the removals was
//! inserted again. `$forgotten` is the stamp of the last removal that [was forgotten](MergeMap::forget_removals), if any was.
//!
//! # The order of values
//!
//! | kind, from the strongest | of an object | of an entry of a map | is stored with |
//! |--|--|--|--|
//! | *change* | what an update sets, and `replace` | what an update sets | a stamp |
//! | *creation* | `create` | `insert` of a struct | for an entry, the stamp 0 among the removals |
//! | *fallback* | the initial object of `update_or_create` | `or_insert` | for an object, a metadata entry |
//!
//! Only a change has a stamp. A merge takes all other single values, the `immutable` ones included, from the first of two objects
//! or entries. The stronger kind comes first, and of two creations, that in the newer sibling.
//!
//! A *copy* is a clone of a `Latest` or `MergeSet` that was read, such as `book.origin = book.source.clone()`. If it fills a field that is not
//! stored yet, it loses to each change of that field. A `Latest` gets the stamp 1 for that.
//!
//! So for each field, element and entry, a merge gives what running the two writes one after the other would give, if a write
//! counts as the values that it sets. That rule does not cover `delete`, `save_blindly`, `max`, `newest`, merges of your own, the
//! structs in a `grow_only` map, and what `replace` drops from a `grow_only` field or without having read it.
//!
//! Invariant: no built-in merge undoes a change that an update has written, except in favour of a concurrent change. An update
//! that such a merge could undo is refused.

mod check;
mod entry;
mod grow_only;
mod identity;
mod key;
mod latest;
mod list_migration;
mod map;
mod origin;
mod plain_form;
mod plain_members;
#[doc(hidden)]
pub mod probe;
mod rank;
mod removals;
mod set;
mod stamp;
pub(super) mod stored_form;
#[cfg(test)]
mod tests;
mod tracking;

pub use self::check::{MergeFault, check_merge};
pub use self::entry::Entry;
pub use self::latest::Latest;
pub use self::list_migration::deserialize_list_or_map;
pub use self::map::MergeMap;
pub use self::plain_members::max;
pub(super) use self::rank::Rank;
pub use self::set::MergeSet;
pub(super) use self::tracking::WriteKind;
#[doc(hidden)]
pub use self::{
    grow_only::GrowOnly,
    identity::Path,
    plain_members::{keep_newer, keep_plain, refuse_change, refuse_decrease},
    tracking::{Recording, Start, Walk, WalkMembers, within},
};
use super::ValueFault;

/// What becomes of the siblings of an object, which are concurrent writes. The derive's attribute
/// [`merge`](macro@crate::RiakObject#merge) selects the rule.
#[derive(Debug)]
#[non_exhaustive]
pub enum MergeRule<T> {
    /// Siblings are the error [`ObjectError::Siblings`](super::ObjectError::Siblings).
    None,
    /// The newest sibling wins, by the system clocks of the nodes. Such a type can be updated in any bucket.
    Newest,
    /// The function merges an older value into a newer one, as [`Merge::merge`] does.
    Function(fn(&mut T, T)),
}

/// A merge of the program's own for siblings, which are concurrent writes. `#[riak(merge)]` before a struct or a member
/// selects it. The client does not check that it keeps changes.
///
/// Siblings are merged from the newest to the oldest, except that beside a member with stamps, `grow_only` or `immutable`, a
/// [stronger kind](self#the-order-of-values) of object counts as newer. Merging a sibling again must change nothing. The result should not depend
/// on the order either, because the clocks of the nodes decide which sibling is the newest. [`check_merge`] tests both.
///
/// If a merge cannot rank two values, such as two with equal times, it should keep `self`: the newer sibling, or the object
/// that is being saved. All clients sort siblings alike, so they still agree, but the other sibling's value is lost.
///
/// `check_merge` refuses a tie between two values whichever value is kept. So make sure that your merge keeps `self`, and leave
/// only the ties out of the test.
///
/// ```
/// use riak_client::typed::{Merge, check_merge};
///
/// /// How often each page was read, by the node that has counted.
/// #[derive(Clone, Debug, PartialEq)]
/// struct Reads([u64; 3]);
///
/// impl Merge for Reads {
///     fn merge(&mut self, other: Self) {
///         for (mine, theirs) in self.0.iter_mut().zip(other.0) {
///             *mine = theirs.max(*mine);
///         }
///     }
/// }
///
/// check_merge(&[Reads([1, 0, 5]), Reads([2, 0, 0]), Reads([0, 7, 4])], Reads::merge)?;
/// # Ok::<(), riak_client::typed::MergeFault>(())
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no merge of its own",
    label = "`merge` needs an `impl Merge`",
    note = "to keep all changes, make the members `Latest`, `MergeSet` or `MergeMap`, and move `#[riak(merge)]` before each",
    note = "or write `impl riak_client::Merge for {Self}`"
)]
pub trait Merge {
    /// Merges `other` into this value. `other` is the older value: an older sibling, or in a `save` the stored object. So if
    /// `other` always wins, as with a map's `extend`, the merge undoes the changes of a `save`.
    ///
    /// The merge of a whole object has to keep the object's key. Both values have that key.
    fn merge(&mut self, other: Self);
}

/// The types of members with `#[riak(merge)]`: [`Latest`], [`MergeSet`], [`MergeMap`], structs with
/// [`#[derive(Merge)]`](macro@crate::Merge), and types that implement [`Merge`].
///
/// Only derived code calls this trait. A merge of the program's own cannot merge the first four, because an update would
/// not find them there to stamp their changes.
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no merge",
    label = "`merge` needs one",
    note = "to keep all changes, write `MergeSet<T>` for a set, and `MergeMap<Id, Latest<T>>` for a map or a list: the \
            values of a `MergeMap` need a merge, too",
    note = "write `Latest<T>` for a value that is replaced as a whole, such as a text, an `Option`, or an amount with its \
            currency, and `#[derive(Merge)]` before a struct whose members change independently",
    note = "write `#[riak(merge = grow_only)]` for a collection to which you only add, and `#[riak(merge = immutable)]` \
            for a value that never changes",
    note = "the `T` in `Latest<T>` needs `PartialEq` and `Serialize`",
    note = "for counts, use `#[derive(RiakMap)]`"
)]
pub trait MergeMember: Sized {
    /// Whether `walk` does anything. It costs an update a second decoding.
    #[doc(hidden)]
    const RECORDS_CHANGES: bool = true;

    /// Whether the type has `#[derive(Merge)]`.
    #[doc(hidden)]
    const IS_STRUCT: bool = false;

    /// How many values of the types `Latest`, `MergeSet` and `MergeMap` the type consists of, without the entries of maps.
    #[doc(hidden)]
    const MERGING_MEMBERS: usize = 1;

    /// Merges the value of an older sibling into this one.
    #[doc(hidden)]
    fn merge_sibling(&mut self, older: Self);

    /// Takes a walk through the value. [`Walk`] says what `other` is.
    #[doc(hidden)]
    fn walk(&mut self, other: Option<&Self>, walk: Walk) -> Result<(), ValueFault>;

    /// Reports whether the value, or one of its merging members, was read at `path`. With `None`, any path counts.
    #[doc(hidden)]
    fn was_read_at(&self, _path: Option<Path>) -> bool {
        false
    }
}

#[diagnostic::do_not_recommend]
impl<T: Merge> MergeMember for T {
    const RECORDS_CHANGES: bool = false;
    const MERGING_MEMBERS: usize = 0;

    fn merge_sibling(&mut self, older: Self) {
        self.merge(older);
    }

    fn walk(&mut self, _: Option<&Self>, _: Walk) -> Result<(), ValueFault> {
        Ok(())
    }
}
