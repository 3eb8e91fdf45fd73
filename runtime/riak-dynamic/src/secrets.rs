//! [`Protocol::without_secrets`]: frames for recordings.
//!
//! A secret is replaced, not removed, so that the message stays valid and can be sent again: text becomes stars, and a
//! number becomes zero. If the secret is a message, all its fields are replaced.
//!
//! Invariant: a message that is malformed loses its whole body if it can have a secret, because the error may be within
//! the secret.

use riak_client::riak::RpbAuthReq;
use riak_codegen::model::{Kind, MessageId, Type};
use riak_runtime::{Coded, Frame};

use crate::message::{MAX_DEPTH, Shape};
use crate::protocol::Protocol;
use crate::wire::{Fields, Raw, put};

/// The message is malformed, or nests too deeply.
struct Unreadable;

impl Protocol {
    /// Returns a frame in which each secret is replaced. If the frame has the code of Riak's login, and the schema lacks
    /// that code, all its fields are secrets.
    #[must_use]
    pub fn without_secrets(&self, frame: &Frame) -> Frame {
        let (shape, is_secret) = match self.body(frame.code) {
            Some(id) if self.has_secrets(id, &mut Vec::new()) => (Shape::Message(id), false),
            None if self.is_unknown_login(frame.code) => (Shape::Unknown, true),
            _ => return frame.clone(),
        };
        let mut body = Vec::with_capacity(frame.body.len());
        if self.copy(shape, &frame.body, is_secret, 0, &mut body).is_err() {
            body = vec![b'*'; frame.body.len()];
        }
        Frame { code: frame.code, body: body.into() }
    }

    /// Reports whether this is the code of Riak's login, and the schema lacks it. Such a frame is a secret as a whole,
    /// because nothing marks its password.
    pub(crate) fn is_unknown_login(&self, code: u8) -> bool {
        code == RpbAuthReq::CODE && self.name(code).is_none()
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
        depth: usize,
        out: &mut Vec<u8>,
    ) -> Result<(), Unreadable> {
        if depth > MAX_DEPTH {
            return Err(Unreadable);
        }
        for field in (Fields { rest: bytes }) {
            let (number, raw) = field.map_err(|_| Unreadable)?;
            let info = self.field_info(shape, number);
            let is_secret = is_secret || info.as_ref().is_some_and(|info| info.kind == Kind::Secret);
            let nested = info.and_then(|info| info.nested(raw));
            let mut copy = Vec::new();
            let raw = match (raw, nested) {
                (Raw::Delimited(bytes), Some(nested)) => {
                    self.copy(nested, bytes, is_secret, depth + 1, &mut copy)?;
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
