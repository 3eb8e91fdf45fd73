//! [`Protocol::without_secrets`]: frames for recordings.
//!
//! A secret is replaced, not removed, so that the message stays valid and can be sent again: text becomes stars, and a
//! number becomes zero. If the secret is a message, all its fields are replaced.
//!
//! Invariant: a message that is malformed loses its whole body if it can have a secret, because the error may be within
//! the secret. What [`Protocol::read_frame`] hides is replaced here.

use riak_codegen::model::{Kind, MessageId, Type};
use riak_runtime::Frame;

use crate::message::{MAX_DEPTH, Shape};
use crate::protocol::Protocol;
use crate::wire::{Fields, Raw, put};

/// The message is malformed, or nests too deeply.
struct Unreadable;

impl Protocol {
    /// Returns a frame in which each secret is replaced.
    #[must_use]
    pub fn without_secrets(&self, frame: &Frame) -> Frame {
        let stars = || vec![b'*'; frame.body.len()];
        let body = match self.shape_of_body(frame.code) {
            Some(shape) if self.can_have_secrets(shape) => {
                let mut body = Vec::with_capacity(frame.body.len());
                self.copy(shape, &frame.body, false, 0, &mut body).map_or_else(|Unreadable| stars(), |()| body)
            }
            None if self.hides_body(frame.code) => stars(),
            _ => return frame.clone(),
        };
        Frame { code: frame.code, body: body.into() }
    }

    fn can_have_secrets(&self, shape: Shape) -> bool {
        self.hides_unexplained || matches!(shape, Shape::Message(id) if self.has_secrets(id, &mut Vec::new()))
    }

    /// Reports whether a message can have a secret, itself or in a message within it. `visited` are the messages that
    /// were looked at before.
    fn has_secrets(&self, id: MessageId, visited: &mut Vec<MessageId>) -> bool {
        if visited.contains(&id) {
            return false;
        }
        visited.push(id);
        self.schema.message(id).fields.iter().any(|field| match field.ty {
            _ if field.kind == Kind::Secret => true,
            Type::Message(id) | Type::Group(id) => self.has_secrets(id, visited),
            _ => false,
        })
    }

    /// Copies the fields of a message to `out`, and replaces their secrets. `is_secret` says whether all fields are
    /// secrets.
    fn copy(
        &self,
        shape: Shape,
        bytes: &[u8],
        is_secret: bool,
        depth: u32,
        out: &mut Vec<u8>,
    ) -> Result<(), Unreadable> {
        if depth > MAX_DEPTH {
            return Err(Unreadable);
        }
        for field in (Fields { rest: bytes }) {
            let (number, raw) = field.map_err(|_| Unreadable)?;
            let info = self.explain(shape, number, raw);
            let is_secret = is_secret || info.as_ref().map_or(self.hides_unexplained, |info| info.kind == Kind::Secret);
            let nested = info.and_then(|info| info.nested(raw));
            let mut copy = Vec::new();
            let raw = match (raw, nested) {
                (Raw::Delimited(bytes), Some(nested)) => {
                    self.copy(nested, bytes, is_secret, nested.depth_inside(depth), &mut copy)?;
                    Raw::Delimited(&copy)
                }
                (Raw::Group(bytes), nested) if is_secret || nested.is_some() => {
                    self.copy(nested.unwrap_or(Shape::Unknown), bytes, is_secret, depth + 1, &mut copy)?;
                    Raw::Group(&copy)
                }
                (raw, _) if !is_secret => raw,
                (Raw::Varint(_), _) => Raw::Varint(0),
                (Raw::Fixed32(_), _) => Raw::Fixed32(0),
                (Raw::Fixed64(_), _) => Raw::Fixed64(0),
                (Raw::Delimited(bytes) | Raw::Group(bytes), _) => {
                    copy.resize(bytes.len(), b'*');
                    Raw::Delimited(&copy)
                }
            };
            put(number, raw, out);
        }
        Ok(())
    }
}
