//! The two thread-local variables of typed writes.
//!
//! Both pass information through code of the program, whose signatures have no argument for it. To keep the undeclared fields
//! of a `Patient { contact: Contact { email: Latest<String> } }`, a write makes these calls:
//!
//! ```text
//! Shapes::of                         opens the request in OUTLINE
//!   the program's Format::encode     may not show that its type is `Serialize`, but calls one of this crate's formats
//!     Json::encode                   answers the request in OUTLINE, by serializing the patient with a `Tracer`
//!       the program's Contact::serialize
//!         Latest::serialize          counts its placement in PLACEMENTS, because a serializer sees only a plain string
//! ```
//!
//! None of these calls is `async`, so a task cannot move to another thread between them.

use std::cell::Cell;

use super::format::Node;

thread_local! {
    /// How many values with each [`Placement`] this thread has serialized. The counts are never reset: a serializer compares them
    /// before and after a struct, to learn which members that struct has.
    pub(super) static PLACEMENTS: Cell<PlacementCounts> = const { Cell::new(PlacementCounts { in_place: 0, replacing: 0 }) };
    pub(super) static OUTLINE: Cell<OutlineRequest> = const { Cell::new(OutlineRequest::None) };
}

/// Where a write has found a `Latest`, `MergeSet` or `MergeMap`. That decides whether the struct around it keeps its undeclared
/// fields.
#[derive(Clone, Copy)]
pub(super) enum Placement {
    /// Where it was read.
    InPlace,
    /// In the place of another value.
    Replacing,
}

#[derive(Clone, Copy)]
pub(super) struct PlacementCounts {
    pub(super) in_place: u32,
    pub(super) replacing: u32,
}

/// Counts a value that is being serialized.
#[inline]
pub(super) fn count_placement(placement: Option<Placement>) {
    let mut counts = PLACEMENTS.get();
    match placement {
        Some(Placement::InPlace) => counts.in_place = counts.in_place.wrapping_add(1),
        Some(Placement::Replacing) => counts.replacing = counts.replacing.wrapping_add(1),
        None => return,
    }
    PLACEMENTS.set(counts);
}

/// The state of a request for an *outline*, which is a tree of the structs, maps and lists in a value.
pub(super) enum OutlineRequest {
    None,
    Open,
    Answered(Node),
}
