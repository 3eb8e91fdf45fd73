//! [`FieldRule`]: says that some fields of a request need others, and checks an encoded request.

use crate::DecodeLimits;
use crate::error::DecodeError;
use crate::wire::{Context, DELIMITED, FIXED32, FIXED64, VARINT};

/// Says that some fields of a request need others, such as the bound of a range and the flag without which the server
/// ignores it. A schema declares it as a `rule` in the option `riak.operation`.
///
/// ```
/// use riak_wire::operation::{FieldRule, FieldTest, Operation};
///
/// const RULE: FieldRule = FieldRule {
///     if_set: &[FieldTest::NonZero(1)],
///     needs: &[FieldTest::NonZero(2)],
///     reason: "`start` needs `is_range`",
/// };
/// let erase = Operation { rules: &[RULE], ..Operation::new("Store.Erase", 232, 233) };
/// assert_eq!(erase.broken_rule(b"\x0a\x01a"), Some(&RULE));
/// assert_eq!(erase.broken_rule(b"\x0a\x01a\x10\x01"), None);
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FieldRule {
    /// The rule applies to a request that passes any of these tests.
    pub if_set: &'static [FieldTest],
    /// Such a request has to pass all of these tests.
    pub needs: &'static [FieldTest],
    /// The text of the error for a request that breaks the rule.
    pub reason: &'static str,
}

/// A test of the field with this number in an encoded request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldTest {
    /// The field occurs, with any value.
    Present(u32),
    /// The last value of the field is not zero, false or empty.
    NonZero(u32),
}

impl FieldRule {
    pub(super) fn is_broken_by(&self, body: &[u8]) -> Result<bool, DecodeError> {
        let count_passed = |tests: &[FieldTest]| {
            tests.iter().map(|test| test.is_passed_by(body).map(usize::from)).sum::<Result<usize, _>>()
        };
        Ok(count_passed(self.if_set)? > 0 && count_passed(self.needs)? < self.needs.len())
    }
}

impl FieldTest {
    fn is_passed_by(self, body: &[u8]) -> Result<bool, DecodeError> {
        let (Self::Present(number) | Self::NonZero(number)) = self;
        let (mut ctx, mut input) = Context::new(body, None, &DecodeLimits::DEFAULT);
        let mut is_passed = false;
        while let Some(tag) = input.tag(&ctx)? {
            let is_zero = match tag & 7 {
                VARINT => input.varint(&ctx)? == 0,
                FIXED32 => input.array(&ctx)? == [0; 4],
                FIXED64 => input.array(&ctx)? == [0; 8],
                DELIMITED => input.delimited(&ctx)?.is_empty(),
                _ => input.skip_value(tag, &mut ctx).map(|()| false)?,
            };
            if tag >> 3 == number {
                is_passed = matches!(self, Self::Present(_)) || !is_zero;
            }
        }
        Ok(is_passed)
    }
}
