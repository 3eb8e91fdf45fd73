//! [`StreamEnd`]: how the last response of a stream is recognised, and [`Flags`]: the fields that
//! can mark the last response.
//!
//! Invariant: a response is only searched for one field, and not decoded.

use std::marker::PhantomData;

use super::{flag, is_field};
use crate::DecodeLimits;
use crate::error::DecodeError;
use crate::message::const_eq;
use crate::wire::{Context, Reader, VARINT};

/// The rule by which the last response of a stream is recognised.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StreamEnd {
    /// The number of the response's bool field that is true in the last response.
    pub field: u32,
    /// The value of the field if it is absent: its proto2 default.
    pub when_absent: bool,
}

impl StreamEnd {
    /// The rule for responses without such a field: the stream ends with a frame that carries no response. This frame
    /// has the message code of the responses, and its body has only the field 536,870,911, the largest number in
    /// protobuf, with the value true.
    pub const NO_FLAG: Self = Self { field: (1 << 29) - 1, when_absent: false };

    /// Returns the stream end for a bool field of the response, looked up by name in the response's [`Flags`]. A
    /// derived request names the field as `done = "…"`.
    ///
    /// # Panics
    ///
    /// If the response has no such bool. The panic is a compile error, since this function is only called in constants.
    #[must_use]
    pub const fn of_flag(flags: &'static [(&'static str, Self)], name: &str) -> Self {
        let Some(end) = Self::named(flags, name) else {
            panic!("the response has no bool field with the name in `done`: name one that is true in the last response")
        };
        end
    }

    /// Returns the stream end for the bool field with this name, if there is one.
    #[doc(hidden)]
    #[must_use]
    pub const fn named(flags: &'static [(&'static str, Self)], name: &str) -> Option<Self> {
        let mut index = 0;
        while index < flags.len() {
            if const_eq(flags[index].0, name) {
                return Some(flags[index].1);
            }
            index += 1;
        }
        None
    }

    /// Returns the stream end of an alternative response with these `flags`: the field with the name that this stream end
    /// has among the flags of the `regular` response.
    #[doc(hidden)]
    #[must_use]
    pub const fn in_alternative(
        self,
        regular: &'static [(&'static str, Self)],
        flags: &'static [(&'static str, Self)],
    ) -> Option<Self> {
        let mut index = 0;
        while index < regular.len() {
            if regular[index].1.field == self.field {
                return Self::named(flags, regular[index].0);
            }
            index += 1;
        }
        None
    }

    /// Returns the stream end for a bool field of the response, looked up by number in the response's [`Flags`]. A
    /// derived request names the field as `done = 3`.
    ///
    /// # Panics
    ///
    /// If the response has no such bool. The panic is a compile error, since this function is only called in constants.
    #[must_use]
    pub const fn of_number(flags: &'static [(&'static str, Self)], number: u32) -> Self {
        let mut index = 0;
        while index < flags.len() {
            if flags[index].1.field == number {
                return flags[index].1;
            }
            index += 1;
        }
        panic!("the response has no bool field with the number in `done`: name one that is true in the last response")
    }

    /// Reports whether the response with this body is the last response of the stream.
    ///
    /// # Errors
    ///
    /// If the body is malformed.
    pub fn is_last(self, body: &[u8]) -> Result<bool, DecodeError> {
        flag(body, self.field, self.when_absent)
    }

    /// Reports whether this body ends the stream and has no other field, which means that its frame carries no
    /// response.
    #[must_use]
    pub fn is_alone(self, body: &[u8]) -> bool {
        let (ctx, mut input): (_, Reader<'_>) = Context::new(body, None, &DecodeLimits::DEFAULT);
        let mut value = self.when_absent;
        loop {
            match input.tag(&ctx) {
                Ok(None) => return value,
                Ok(Some(tag)) if is_field(tag, self.field, VARINT) => {}
                _ => return false,
            }
            let Ok(number) = input.varint(&ctx) else { return false };
            value = number != 0;
        }
    }
}

/// A message with bool fields, one of which may mark the last response of a stream.
///
/// Generated and derived messages implement it if they have a code and such fields.
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no bool field that could end a stream",
    note = "`done` names a bool field of a message with a code, generated or derived",
    note = "in a derived message, declare it as an `Option<bool>`, because Riak sends it only in the last response"
)]
pub trait Flags {
    /// The names of the singular bool fields, each with the stream end that it stands for.
    const FLAGS: &'static [(&'static str, StreamEnd)];
}

/// Looks up the [`Flags`] of a type that may have none. `FlagsOf::<M>::FLAGS` is the inherent constant if `M` has flags,
/// and otherwise the constant of [`NoFlags`].
#[doc(hidden)]
#[derive(Debug)]
pub struct FlagsOf<M>(PhantomData<M>);

impl<M: Flags> FlagsOf<M> {
    /// The flags of the message.
    pub const FLAGS: &'static [(&'static str, StreamEnd)] = M::FLAGS;
}

/// See [`FlagsOf`].
#[doc(hidden)]
pub trait NoFlags {
    /// No flags.
    const FLAGS: &'static [(&'static str, StreamEnd)] = &[];
}

impl<M> NoFlags for FlagsOf<M> {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_last_response_is_recognised_by_a_field_or_the_default_of_the_field() {
        let end = StreamEnd { field: 3, when_absent: true };
        assert!(end.is_last(&[]).unwrap());
        assert!(!end.is_last(&[0x0a, 1, 7, 0x18, 0]).unwrap());
        assert!(end.is_last(&[0x18, 0, 0x18, 1]).unwrap());
        // A field with another wire type is a different field.
        assert!(!StreamEnd { field: 3, when_absent: false }.is_last(&[0x1a, 1, 1]).unwrap());
        assert!(end.is_last(&[0x18]).is_err());
    }

    #[test]
    fn a_frame_may_contain_only_the_end_of_the_stream() {
        let end = StreamEnd { field: 3, when_absent: false };
        assert!(end.is_alone(&[0x18, 1]));
        for body in [&[][..], &[0x18, 0], &[0x18, 1, 0x20, 1], &[0x0a, 0, 0x18, 1], &[0x18], &[0x80]] {
            assert!(!end.is_alone(body), "{body:?}");
        }
        assert!(StreamEnd { when_absent: true, ..end }.is_alone(&[]));
        let bytes = [0xf8, 0xff, 0xff, 0xff, 0x0f, 1];
        assert!(StreamEnd::NO_FLAG.is_alone(&bytes) && StreamEnd::NO_FLAG.is_last(&bytes).unwrap());
    }
}
