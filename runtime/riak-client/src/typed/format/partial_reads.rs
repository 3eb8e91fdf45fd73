//! [`PartialReads`]: finds the items of a CBOR value that an update would drop, because the type has left them unread.
//!
//! Both `(u8, u8)` and `Size(u8, u8, #[serde(skip_deserializing)] u8)` read two elements of `[1, 2, 3]`. The pair has to
//! fail. `Size` must not, because it has stored that array itself. A deserializer cannot tell them apart, so it only
//! records each partial read. If there are any, `Cbor::decode` encodes the value, decodes the result, and compares the
//! partial reads of the two passes.
//!
//! They are compared by Rust type. Positions would not match, because sets change their order and fields have aliases.
//! With one total, a `Size` from `#[serde(default)]` would make up for a truncated pair.

use std::any::type_name;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::mem::Discriminant;

/// An array, a map or an enum whose last items the type has not asked for.
pub(super) struct PartialRead {
    pub(super) container: ContainerKind,
    pub(super) target: Target,
    pub(super) unread_items: usize,
    /// Whether the unread item is the null in `{"Variant": null}`. In a stored value, that is no loss. In the type's own
    /// output, it shows that the variant writes data, such as an `Option` with `skip_deserializing`.
    pub(super) is_null_data: bool,
    /// The position, as the number of bytes from the container's first item to the end of the whole value.
    pub(super) bytes_to_end: usize,
}

/// What the type has asked the deserializer for.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum ContainerKind {
    /// A tuple without a name, or a `[T; N]`.
    Tuple,
    /// Any other array, such as a tuple struct.
    Array,
    Map,
    Enum,
}

/// Identifies the Rust type that a container was read into, and its variant if that type is an enum.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Target {
    /// Not a `TypeId`, because the result of a visitor need not be `'static`.
    type_name: &'static str,
    discriminant_hash: u64,
}

impl Target {
    #[cold]
    pub(super) fn new<T>(discriminant: Discriminant<T>) -> Self {
        let discriminant_hash = BuildHasherDefault::<DefaultHasher>::new().hash_one(discriminant);
        Self { type_name: type_name::<T>(), discriminant_hash }
    }
}

/// The partial reads of one pass over a value, in the order in which their containers end.
#[derive(Default)]
pub(super) struct PartialReads(RefCell<Vec<PartialRead>>);

/// How much one [`Target`] may leave unread.
#[derive(Default)]
struct Allowance {
    containers: usize,
    items_per_container: usize,
}

impl PartialReads {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.0.borrow().is_empty()
    }

    pub(super) fn push(&self, read: PartialRead) {
        self.0.borrow_mut().push(read);
    }

    pub(super) fn remove_null_data(&self) {
        self.0.borrow_mut().retain(|read| !read.is_null_data);
    }

    /// Removes the partial reads within `suffix`, the last bytes of the value.
    pub(super) fn remove_within(&self, suffix: &[u8]) {
        let mut reads = self.0.borrow_mut();
        while reads.pop_if(|read| read.bytes_to_end < suffix.len()).is_some() {}
    }

    /// Returns the first partial read that leaves more unread than its type does in `rewritten`, its own output.
    pub(super) fn first_loss(self, rewritten: Self) -> Option<PartialRead> {
        let mut allowances = BTreeMap::<Target, Allowance>::new();
        for read in rewritten.0.into_inner() {
            let allowance = allowances.entry(read.target).or_default();
            allowance.containers += 1;
            allowance.items_per_container = allowance.items_per_container.max(read.unread_items);
        }
        self.0.into_inner().into_iter().find(|read| match allowances.get_mut(&read.target) {
            Some(allowance) if allowance.containers > 0 => {
                // Unrelated types can be read through the same tuple, as with `#[serde(from)]`, so tuples are counted.
                // Other types are not, because a set merges elements that differ only in their unread items.
                allowance.containers -= usize::from(read.container == ContainerKind::Tuple);
                read.unread_items > allowance.items_per_container
            }
            _ => true,
        })
    }
}
