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
//! Invariant: no built-in merge undoes a change that an update has written. An update that such a merge could undo is
//! refused. The exception is [`max`], whose name says which value wins.

mod check;
mod entry;
mod grow_only;
mod identity;
mod key;
mod key_path;
mod latest;
mod list_migration;
mod map;
mod plain_form;
#[doc(hidden)]
pub mod probe;
mod rank;
mod removals;
mod set;
mod stamp;
pub(super) mod stored_form;
#[cfg(test)]
mod tests;

pub use self::check::{MergeFault, check_merge};
pub use self::entry::Entry;
#[doc(hidden)]
pub use self::grow_only::GrowOnly;
pub(super) use self::identity::{SerializedMembers, read_from_store};
#[doc(hidden)]
pub use self::key_path::MemberCounts;
pub use self::latest::Latest;
pub use self::list_migration::deserialize_list_or_map;
pub use self::map::MergeMap;
pub(super) use self::rank::Rank;
pub use self::set::MergeSet;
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
    /// Whether `record_changes` does anything. It costs an update a second decoding.
    #[doc(hidden)]
    const RECORDS_CHANGES: bool = true;

    /// Whether the type has `#[derive(Merge)]`.
    #[doc(hidden)]
    const IS_STRUCT: bool = false;

    /// Merges the value of an older sibling into this one.
    #[doc(hidden)]
    fn merge_sibling(&mut self, older: Self);

    /// Stamps the differences from `stored`, which is `None` in a new entry of a map. Fails if a merge could undo one.
    #[doc(hidden)]
    fn record_changes(&mut self, stored: Option<&Self>, recording: Recording) -> Result<(), ValueFault>;

    /// Counts the members that were read in the place of `stored`, and those that are new. A value that is no struct counts as one.
    #[doc(hidden)]
    fn count_members(&self, _stored: &Self) -> MemberCounts {
        MemberCounts::UNKNOWN
    }
}

#[diagnostic::do_not_recommend]
impl<T: Merge> MergeMember for T {
    const RECORDS_CHANGES: bool = false;

    fn merge_sibling(&mut self, older: Self) {
        self.merge(older);
    }

    fn record_changes(&mut self, _: Option<&Self>, _: Recording) -> Result<(), ValueFault> {
        Ok(())
    }
}

/// [`MergeMember::record_changes`] for a whole object.
#[doc(hidden)]
pub type RecordChanges<T> = fn(&mut T, Option<&T>, Recording) -> Result<(), ValueFault>;

/// How [`MergeMember::record_changes`] treats differences.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Recording {
    comparison: Comparison,
    /// Whether values without stamps get none, so that programs with the plain types can still read them.
    keeps_plain: bool,
    /// Whether the value is a whole entry that the program inserts into a map, and so is meant as a change.
    is_inserted_entry: bool,
}

/// Which two versions of an object are compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Comparison {
    /// A changed object, and the stored one.
    Update,
    /// A changed object, and the fallback that it was made from. That is not stored, so setting even an equal value is a change.
    Fallback,
    /// An object that overwrites each member, and the stored one, if there is any.
    Replacement,
    /// No comparison: the value begins as an entry of a map, or as a fallback. Its members are marked as initial values.
    Insertion,
    /// An object that was encoded and decoded, and the original. Nothing is stamped, and lost stamps are an error.
    ReadBack,
}

impl From<Comparison> for Recording {
    fn from(comparison: Comparison) -> Self {
        Self { comparison, keeps_plain: false, is_inserted_entry: false }
    }
}

impl Recording {
    /// Returns the recording for the members of a struct with `#[derive(Merge)]`, or for the entries of a map.
    #[must_use]
    pub fn of_children(self) -> Self {
        Self { is_inserted_entry: false, ..self }
    }

    /// Fails if a member whose merge compares its values contains a NaN, because no comparison shows whether it has changed.
    fn refuse_nan(self, value: &impl PartialEq) -> Result<(), ValueFault> {
        let reason = "not stored, since the member contains a NaN, which `merge = immutable` and `merge = grow_only` cannot \
                      compare: make the member a `Latest` or a `MergeMap` with `#[riak(merge)]`, or write `None` for a NaN, \
                      and `replace` an object that has one";
        // An insertion has no way to report the error. The write that follows it reports it.
        let is_write = self.comparison != Comparison::Insertion;
        if is_write && has_nan(value) { Err(ValueFault::new(reason)) } else { Ok(()) }
    }

    /// Fails with `reason` if a change that a member does not allow was made by an update.
    fn refuse_if(self, is_forbidden_change: impl FnOnce() -> bool, reason: &str) -> Result<(), ValueFault> {
        let is_update = matches!(self.comparison, Comparison::Update | Comparison::Fallback);
        if is_update && is_forbidden_change() { Err(ValueFault::new(reason)) } else { Ok(()) }
    }
}

/// Fails unless the stamps of a member were read back.
fn check_stamps(are_read_back: bool) -> Result<(), ValueFault> {
    let reason = "not stored, since the stamps of this member would not be read back, so a concurrent write could undo its \
                  change: remove `serde`'s `skip_serializing_if`, `serialize_with` or `with`";
    if are_read_back { Ok(()) } else { Err(ValueFault::new(reason)) }
}

/// Records the changes of a member with `#[riak(merge = keep_plain)]`.
#[doc(hidden)]
pub fn record_if_stamped<T: MergeMember>(
    value: &mut T,
    stored: Option<&T>,
    recording: Recording,
) -> Result<(), ValueFault> {
    value.record_changes(stored, Recording { keeps_plain: true, ..recording })
}

/// Merges a member with `#[riak(merge = immutable)]`. Siblings differ in it only if they have begun differently.
#[doc(hidden)]
pub fn keep_newer<T>(_newer: &mut T, _older: T) {}

/// Fails if a member with `#[riak(merge = immutable)]` has changed.
#[doc(hidden)]
pub fn refuse_change<T: PartialEq>(value: &mut T, stored: Option<&T>, recording: Recording) -> Result<(), ValueFault> {
    let reason = "not stored, since the member has changed, but has `merge = immutable`: to change it, or to give it a \
                  default that varies, such as the present time, make it a `Latest` with `#[riak(merge)]`";
    recording.refuse_nan(value)?;
    recording.refuse_if(|| stored.is_some_and(|stored| stored != value), reason)
}

/// Reports whether a value contains a NaN, and so is not even equal to itself.
#[expect(clippy::eq_op)]
fn has_nan<T: PartialEq>(value: &T) -> bool {
    value != value
}

/// Puts the name of a member before the place of a fault inside that member.
#[doc(hidden)]
pub fn within(member: &str, result: Result<(), ValueFault>) -> Result<(), ValueFault> {
    result.map_err(|ValueFault { field, reason }| {
        let field = field.map_or_else(|| member.to_owned(), |inner| format!("{member}.{inner}"));
        ValueFault { field: Some(field), reason }
    })
}

/// Keeps the greater value: `#[riak(merge = max)]`.
pub fn max<T: Ord>(newer: &mut T, older: T) {
    if older > *newer {
        *newer = older;
    }
}
