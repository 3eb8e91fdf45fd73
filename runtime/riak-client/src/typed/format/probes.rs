//! [`Probes`]: finds out whether a Rust type reads a field of an encoded struct.
//!
//! `serde` does not list the fields of a type under `flatten`, `tag` or `untagged`. But it refuses a field that a struct reads
//! if that field comes twice, and skips any other field. So a *probe* repeats a field, and decodes the whole value. For a type
//! that declares only `age`:
//!
//! | probe | decoding | so the field is |
//! |--|--|--|
//! | `{"age":36,"note":"x","age":36}` | fails | declared |
//! | `{"age":36,"note":"x","note":"x"}` | succeeds | undeclared |
//!
//! A probe is slow, so its result is cached for the other rows of a list.

use riak_runtime::Blob;

use super::item::{Hashes, Item, KeyValue};

/// Limits the probes of [`Probes::is_declared`]. Further fields count as undeclared, which can refuse a write, but loses no data.
const MAX_PROBES: usize = 64;

/// The probes of one encoded value.
pub(super) struct Probes<'v> {
    root: Item<'v>,
    /// Reports whether the type can decode a whole value.
    is_readable: fn(&Blob) -> bool,
    count: usize,
    /// The ids of the fields that have turned out to be declared.
    declared_ids: Hashes,
    /// The hashes of the names that have turned out to be undeclared. They count as undeclared in every struct, which is safe.
    pub(super) undeclared_names: Hashes,
    /// The ids of the fields that have turned out to be written, but not read.
    pub(super) ignored_ids: Hashes,
}

impl<'v> Probes<'v> {
    pub(super) fn new(root: Item<'v>, is_readable: fn(&Blob) -> bool) -> Self {
        let (declared_ids, undeclared_names, ignored_ids) = Default::default();
        Self { root, is_readable, count: 0, declared_ids, undeclared_names, ignored_ids }
    }

    /// Reports whether the struct that `map` is read into declares `field`.
    ///
    /// Fields with the same `id` share a positive result. So an id must not be shared by structs of different types, because a
    /// write would drop a field that wrongly counts as declared.
    pub(super) fn is_declared(&mut self, map: Item<'v>, field: KeyValue<'v>, id: u64) -> bool {
        let is_known = self.declared_ids.contains(&id) || self.undeclared_names.contains(&field.key.hash);
        if !is_known && self.count < MAX_PROBES {
            self.count += 1;
            if self.accepts_twice(map, [field]) {
                self.undeclared_names.insert(field.key.hash);
            } else {
                self.declared_ids.insert(id);
            }
        }
        self.declared_ids.contains(&id)
    }

    /// Reports whether the struct that has written `map` does not read `field`, as with `skip_deserializing`. Fields with the
    /// same `id` share a positive result.
    pub(super) fn is_ignored(&mut self, map: Item<'v>, field: KeyValue<'v>, id: u64) -> bool {
        // A struct that is read through a map accepts any field twice, so the other fields have to be refused.
        let others = map.entries().filter(|other| other.key.hash != field.key.hash);
        if self.accepts_twice(map, [field]) && !self.accepts_twice(map, others) {
            self.ignored_ids.insert(id);
        }
        self.ignored_ids.contains(&id)
    }

    fn accepts_twice(&self, map: Item<'v>, fields: impl IntoIterator<Item = KeyValue<'v>>) -> bool {
        (self.is_readable)(&self.root.with_repeated(map, fields).into())
    }
}
