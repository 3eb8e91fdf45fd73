//! Step 5 of a write, **verify**: decodes the content that is about to be stored, and refuses it unless the object comes back.
//!
//! | the object has | its content is read back with | so the write is refused, because |
//! |--|--|--|
//! | `Some(None)` | `None` | the value is another one |
//! | `Latest(None)` with a stamp, and `skip_serializing_if` | no stamp | a concurrent write could undo the change |
//! | an indexed time with nanoseconds, which its format rounds | another index term | queries would miss the object |
//!
//! A *stamp* is the time of a member's last change, which is stored with the member for merging.
//!
//! Some writes have to change an object that they only borrow, and its type need not be `Clone`. So they [copy](Typed::copy)
//! the object by encoding and decoding it. That needs almost the same check, so it is in this file too.
//!
//! All encoding here goes through `serialize`, whose `Purpose` selects what the format does:
//!
//! | purpose | the format |
//! |--|--|
//! | `Save` | encodes the value, without a check |
//! | `Trace` | only hashes the calls that the value makes to a serializer |
//! | `Verify` | encodes the value, and fails if it would be read back as another value |
//! | `Copy` | does the same, and also fails if a field is written but not read |

use riak_runtime::Blob;

use super::line_breaks::check_line_breaks;
use super::merge::Walk;
use super::object::{Purpose, WriteTo};
use super::read::Result;
use super::round_trip::check_same_terms;
use super::{ObjectError, ObjectWriter, RiakObject, RiakTerm, Typed};
use crate::riak_kv::RpbContent;

impl<T: RiakObject, C> Typed<T, C> {
    /// The purpose for copying an object. The copy must not lose any field, except those that the type drops on purpose.
    pub(super) const COPY: Purpose<'static> = Purpose::Copy { dropped_fields: T::DROPPED_FIELDS };

    /// Returns `content`, which is the encoding of `object`, unless it would be read back with other values, stamps or index
    /// terms.
    ///
    /// Also fails if its terms or metadata have a new line break. `old` is the stored siblings that the write replaces, and
    /// a line break that they have already is allowed.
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

    /// Decodes `content`, which is the encoding of `object`, and returns the result. Fails if the result has other values or
    /// stamps than `object`.
    ///
    /// `check` is `Purpose::Verify` or `Self::COPY`. That check is slow, so it runs only if the hashes of the two objects
    /// differ.
    pub(super) fn read_back(&self, key: &Blob, object: &T, content: &RpbContent, check: Purpose<'_>) -> Result<T> {
        let written_trace = self.trace(object)?;
        let mut read_back = self.decode_as_stored(key, content)?;
        // Some differences are harmless, such as a nonce. Only the format can tell, by comparing the values part by part.
        if self.trace(&read_back)? != written_trace {
            // Called only for its error.
            self.serialize(object, check)?;
        }
        // Compares the stamps of the two objects, member by member.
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
