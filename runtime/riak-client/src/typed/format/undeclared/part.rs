//! [`Part`]: a stored item together with its *reencoded* item, which is what the program's type writes after reading it.
//!
//! The [`Layout`] of a part pairs the children of these two items. Invariant: children are paired only if that is
//! certain.
//!
//! | stored | reencoded | layout |
//! |--|--|--|
//! | `{"a":1,"zip":2}` | `{"a":1}` | fields: `a` with `a`, and `zip` with nothing |
//! | `[1.50,2]` | `[1.5,2]` | elements, by their positions |
//! | `[2,1]` | `[1,2]` | opaque, because the type has reordered this set |
//! | `"Paid"` | `"Other"` | opaque, like all scalars |
//!
//! Three methods describe what the type does to a part, whatever the program changes:
//!
//! | stored | reencoded | `is_written_back` | `may_lose_data` | `is_read_as_default` |
//! |--|--|--|--|--|
//! | `[2,1]` | `[1,2]` | yes | no | no |
//! | `null` | `0` | no | no, because `null` is no data | no |
//! | an encrypted text | the same with another nonce | no | no, because the type has decrypted it | no |
//! | `"Paid"` | `"Other"` | no | yes | no |
//! | `7`, with `skip_deserializing` | `0` | no | yes | yes |

use super::{Item, Kind, Prober, RoundTrip, Step, StoredMap, probe, stored_array, stored_map};

#[derive(Clone, Copy)]
pub(super) struct Part<'v> {
    /// Answers questions about the type.
    pub(super) prober: &'v Prober<'v>,
    pub(super) stored: &'v Item<'v>,
    /// `None` if no reencoded item is paired with the stored one. The part then does not count as written or as
    /// unchanged.
    pub(super) reencoded: Option<&'v Item<'v>>,
    /// The reencoded container around this part. For the `zip` of the first table, that is `{"a":1}`. If the container
    /// has no reencoded item either, this is the next one further out.
    pub(super) reencoded_ancestor: &'v Item<'v>,
}

pub(super) enum Layout<'v> {
    Fields(StoredMap<'v>),
    Elements(Vec<Part<'v>>),
    /// The part has no paired children, so it can only be kept or replaced as a whole.
    Opaque,
}

impl<'v> Part<'v> {
    pub(super) fn outermost(prober: &'v Prober<'v>, value: &'v RoundTrip<Item<'v>>) -> Self {
        Self { prober, stored: &value.stored, reencoded: Some(&value.reencoded), reencoded_ancestor: &value.reencoded }
    }

    /// Returns a part for an item that the type has written. The item is both `stored` and `reencoded`, so that it can
    /// be probed.
    pub(super) fn from_output(prober: &'v Prober<'v>, item: &'v Item<'v>) -> Self {
        Self { prober, stored: item, reencoded: Some(item), reencoded_ancestor: item }
    }

    pub(super) fn child(self, stored: &'v Item<'v>, reencoded: Option<&'v Item<'v>>) -> Self {
        Self { stored, reencoded, reencoded_ancestor: self.output(), ..self }
    }

    /// Returns the reencoded item of this part, or else the reencoded container around it.
    pub(super) fn output(self) -> &'v Item<'v> {
        self.reencoded.unwrap_or(self.reencoded_ancestor)
    }

    /// Returns the path from the whole reencoded value to [`Part::output`].
    pub(super) fn output_path(self) -> Vec<Step<'v>> {
        self.prober.root_of(self.output()).path_to(self.output())
    }

    pub(super) fn layout(self) -> Layout<'v> {
        match self.reencoded.filter(|reencoded| reencoded.kind == self.stored.kind) {
            Some(map) if map.kind == Kind::Map => stored_map::pair(self, map),
            Some(array) if array.kind == Kind::Array => stored_array::pair(self, array),
            _ => Layout::Opaque,
        }
    }

    /// Reports whether the program has left this part as it has read it. So `new`, which it writes in this place, has
    /// to equal the reencoded item, apart from the order of maps and sets.
    pub(super) fn is_unchanged(self, new: &'v Item<'v>) -> bool {
        self.reencoded.is_some_and(|reencoded| self.prober.baseline_of(reencoded).is_same(reencoded, new))
    }

    /// Reports whether the type writes all that is stored, although perhaps in another order, or `[1.0]` for `[1]`.
    pub(super) fn is_written_back(self) -> bool {
        self.reencoded.is_some_and(|reencoded| reencoded.unordered_hash == self.stored.unordered_hash)
    }

    /// Reports whether the reencoded item differs from the stored one in a way that could lose data.
    pub(super) fn may_lose_data(self) -> bool {
        let Self { stored, reencoded, .. } = self;
        // Such as a stored `null` that is written as `0`, or a stored `[]` that is left out.
        let has_no_content =
            || stored.kind == Kind::Null || (stored.is_blank() && reencoded.is_none_or(Item::is_blank));
        !(self.is_written_back() || has_no_content() || self.differs_by_chance())
    }

    /// Reports whether the reencoded item is encrypted with a nonce, or is a text whose order is random.
    pub(super) fn differs_by_chance(self) -> bool {
        self.reencoded.is_some_and(|reencoded| {
            let baseline = self.prober.baseline_of(reencoded);
            baseline.has_nonce(reencoded) || baseline.is_shuffled(reencoded, self.stored)
        })
    }

    /// Reports whether the program gets a default for this part, such as `0` or `None`, whatever is stored. That
    /// includes a part that the type does not write at all, since its value cannot show anywhere.
    pub(super) fn is_read_as_default(self) -> bool {
        // An enum may write `0` for an unknown number too. A skipped field accepts even `[]` in its place, and an enum
        // does not.
        self.reencoded.is_none_or(|reencoded| reencoded.is_blank() && probe::accepts_array(self))
    }

    /// Returns the opaque parts at any depth that the type writes as something else, such as `"Paid"` as `"Other"`.
    pub(super) fn rewritten_leaves(self) -> Vec<Self> {
        let Some(reencoded) = self.reencoded else { return Vec::new() };
        // If the part only loses undeclared fields, nothing is rewritten. That test needs no memory, unlike `layout`.
        if !self.may_lose_data() || stored_array::is_equal_except_for_extra_fields(self.stored, reencoded) {
            return Vec::new();
        }
        match self.layout() {
            Layout::Fields(map) => map.fields.iter().flat_map(|field| field.value.rewritten_leaves()).collect(),
            Layout::Elements(elements) => elements.into_iter().flat_map(Self::rewritten_leaves).collect(),
            Layout::Opaque => vec![self],
        }
    }
}
