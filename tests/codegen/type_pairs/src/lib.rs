//! Riak's messages as derived types. A build script writes their declarations from the client's own schemas.
//!
//! The derived and the generated type of a message are compared by their encoded bytes and their decoding errors, so no
//! `PartialEq` implementation has to be trusted.

use riak_agreement::decoding;
use riak_runtime::{Blob, Owned, View};

/// A message that exists twice: as a derived and as a generated type.
#[derive(Clone, Copy, Debug)]
pub struct TypePair {
    /// The name in the schema.
    pub name: &'static str,
    /// The message code, if the message is the body of a frame.
    pub code: Option<u8>,
    /// Decodes bytes as the derived type.
    pub derived: fn(&Blob) -> RoundTrip,
    /// Decodes bytes as the generated type.
    pub generated: fn(&Blob) -> RoundTrip,
}

/// The bytes that a decoded message is encoded to, or the error of decoding it.
pub type RoundTrip = Result<Vec<u8>, String>;

impl TypePair {
    /// Decodes bytes as the owned and the borrowed form of both types, and encodes the results again.
    ///
    /// # Errors
    ///
    /// If neither type can decode the bytes.
    ///
    /// # Panics
    ///
    /// If the two types differ.
    pub fn check(&self, bytes: &Blob) -> RoundTrip {
        let [derived, generated] = [(self.derived)(bytes), (self.generated)(bytes)];
        assert_eq!(derived, generated, "{}, read from {bytes:?}", self.name);
        derived
    }
}

/// Pairs a derived type with a generated one.
#[must_use]
pub const fn type_pair<D, G>(name: &'static str, code: Option<u8>) -> TypePair
where
    D: Owned,
    G: Owned,
    for<'a> D::Ref<'a>: View<Owned = D>,
    for<'a> G::Ref<'a>: View<Owned = G>,
{
    TypePair { name, code, derived: round_trip::<D>, generated: round_trip::<G> }
}

/// Decodes bytes as the owned and the borrowed form of a message, and encodes the results again. The package is removed
/// from error texts, because derived types may have none.
fn round_trip<M>(bytes: &Blob) -> RoundTrip
where
    M: Owned,
    for<'a> M::Ref<'a>: View<Owned = M>,
{
    let (package, _) = M::NAME.split_at(M::NAME.find(char::is_uppercase).unwrap_or_default());
    decoding::read::<M>(bytes, None).map_err(|error| {
        let text = error.to_string();
        if package.is_empty() { text } else { text.replace(package, "") }
    })
}

#[expect(missing_docs, reason = "fields say what they are by their names")]
pub mod own;

/// Types generated from the schemas that were printed from the types in [`own`].
pub mod generated {
    include!(concat!(env!("OUT_DIR"), "/generated/mod.rs"));
}

/// The derived types.
#[allow(missing_docs, non_camel_case_types, clippy::all, clippy::pedantic, reason = "named as in the schema")]
pub mod derived {
    use riak_runtime::schema::Schema;
    use riak_runtime::{Blob, Quorum, RiakMessage, wire};

    use super::{TypePair, type_pair};

    include!(concat!(env!("OUT_DIR"), "/derived.rs"));
}
