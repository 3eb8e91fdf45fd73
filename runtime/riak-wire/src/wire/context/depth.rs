//! [`Depth`]: how many levels deeper the input may nest, and which pass over the input is running.
//!
//! Nearly all inputs are decoded in one pass. A second pass follows only if a required field seems to be missing, and
//! it has more to do for each nested message. Both facts share one integer, so that a single comparison finds both
//! rare cases, the depth limit and the second pass:
//!
//! | pass | value | 100 levels left | no level left |
//! |--|--|--|--|
//! | first | levels left | `100` | `0` |
//! | second | `i32::MIN` + levels left | `i32::MIN + 100` | `i32::MIN` |

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Depth(i32);

impl Depth {
    #[inline]
    pub(super) fn for_first_pass(max_levels: u32) -> Self {
        Self(i32::try_from(max_levels).unwrap_or(i32::MAX))
    }

    pub(super) fn for_second_pass(max_levels: u32) -> Self {
        // At most -1.
        Self(i32::MIN + Self::for_first_pass(max_levels).0)
    }

    #[inline]
    pub(super) fn is_first_pass(self) -> bool {
        self.0 >= 0
    }

    /// Reports whether no level is left.
    #[inline]
    pub(super) fn is_at_limit(self) -> bool {
        self.0 == 0 || self.0 == i32::MIN
    }

    /// Equals `is_first_pass() && !is_at_limit()`.
    #[inline]
    pub(super) fn allows_fast_path(self) -> bool {
        self.0 > 0
    }

    /// Returns the depth inside a nested message. The caller has checked that a level is left.
    #[inline]
    pub(super) fn inner(self) -> Self {
        Self(self.0 - 1)
    }

    /// Returns the depth in the enclosing message.
    #[inline]
    pub(super) fn outer(self) -> Self {
        Self(self.0 + 1)
    }
}
