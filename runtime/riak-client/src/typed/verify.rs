//! Step 5 of a write, **verify**: decodes the content that is about to be stored, and refuses it unless the object comes back.
//!
//! | the object has | its content is read back with | so the write is refused, because |
//! |--|--|--|
//! | `Some(None)` | `None` | the value is another one |
//! | `Latest(None)` with a stamp, and `skip_serializing_if` | no stamp | a concurrent write could undo the change |
//! | an indexed time with nanoseconds, which its format rounds | another index term | queries would miss the object |
//!
//! A type need not be `Clone`, so the writes that have to change a borrowed object also get their [copy](Typed::copy) here.

use riak_runtime::Blob;

use super::line_breaks::check_line_breaks;
use super::merge::Walk;
use super::object::{Purpose, WriteTo};
use super::read::Result;
use super::round_trip::check_same_terms;
use super::{ObjectError, ObjectWriter, RiakObject, RiakTerm, Typed};
use crate::riak_kv::RpbContent;

impl<T: RiakObject, C> Typed<T, C> {
    /// The check of a copy that is made by encoding and decoding: it must not lose a field.
    pub(super) const COPY: Purpose<'static> = Purpose::Copy { dropped_fields: T::DROPPED_FIELDS };

    /// Returns `content`, unless it would be read back with other values, stamps or index terms than `object` has. Also fails
    /// if its terms or metadata have a line break that the `old` siblings lack.
    pub(super) fn verify(&self, key: &Blob, object: &T, content: RpbContent, old: &[RpbContent]) -> Result<RpbContent> {
        let read_back = self.read_back(key, object, &content, Purpose::Verify)?;
        let write_to: WriteTo<'_> = &|writer| read_back.write_to(writer);
        let refusal = |fault| self.bucket.refusal(key, None, fault);
        check_line_breaks(write_to, &content, old).map_err(refusal)?;
        check_same_terms(write_to, &content).map_err(refusal)?;
        Ok(content)
    }

    /// Returns a copy of an object. Fails if the copy would lack the value of a field with `skip_deserializing`.
    pub(super) fn copy(&self, key: &Blob, object: &T) -> Result<T> {
        self.read_back(key, object, &self.serialize(object, Purpose::Save)?, Self::COPY)
    }

    /// Decodes the `content` of `object`. Fails if the result lacks stamps, or if the slower `check` finds it too different.
    pub(super) fn read_back(&self, key: &Blob, object: &T, content: &RpbContent, check: Purpose<'_>) -> Result<T> {
        let written_trace = self.trace(object)?;
        let mut read_back = self.decode_as_stored(key, content)?;
        // Some differences are harmless, such as a nonce. Only the format can tell, by comparing the values part by part.
        if self.trace(&read_back)? != written_trace {
            self.serialize(object, check)?;
        }
        self.walk(key, &mut read_back, Some(object), Walk::CheckReadBack)?;
        Ok(read_back)
    }

    /// Decodes content that is not stored yet. If that fails, the write is refused, because each later update of the object
    /// and each query that finds it would fail.
    pub(super) fn decode_as_stored(&self, key: &Blob, content: &RpbContent) -> Result<T> {
        self.decode(key, content, None, None).map_err(ObjectError::explain_not_stored)
    }

    /// Returns a hash of all that the value of an object passes to a serializer.
    fn trace(&self, object: &T) -> Result<u64> {
        let mut trace = 0;
        self.serialize(object, Purpose::Trace(&mut trace))?;
        Ok(trace)
    }

    /// Serializes an object, without the undeclared fields, indexes and metadata of any stored siblings.
    pub(super) fn serialize(&self, object: &T, purpose: Purpose<'_>) -> Result<RpbContent> {
        let mut content = RpbContent::default();
        match object.write_to(&mut ObjectWriter { content: &mut content, purpose }) {
            Ok(()) => Ok(content),
            Err(fault) => Err(self.bucket.refusal(&object.key().to_term(), content.content_type.as_ref(), fault)),
        }
    }
}
