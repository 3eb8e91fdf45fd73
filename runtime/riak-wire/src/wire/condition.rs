//! [`Condition`]: lets derived code warn about something that only the compiler knows, such as the fields of another type.
//!
//! The compiler's lints depend on types, and not on the values of constants. So this turns a `bool` into a type.
//!
//! `warning_unless` in `riak-derive` passes `ENUM_IF_FALSE` to `mem::discriminant`, and expects the lint
//! `enum_intrinsics_non_enums`. If the condition is true, the argument is no enum, so the lint occurs as expected.
//! Otherwise, the compiler reports the unfulfilled expectation, whose reason is the text of the warning.

/// A constant condition.
#[doc(hidden)]
#[derive(Debug)]
pub struct Condition<const HOLDS: bool>;

impl Condition<true> {
    /// A value of a type that is no enum.
    pub const ENUM_IF_FALSE: bool = true;
}

impl Condition<false> {
    /// A value of an enum.
    pub const ENUM_IF_FALSE: Option<()> = None;
}
