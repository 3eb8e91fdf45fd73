//! The names of secondary indexes, and [`IndexType`], which the name of an index ends with: `age_int`.

use riak_client::Blob;

use crate::text::printable;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum IndexType {
    Int,
    Bin,
}

impl IndexType {
    /// Returns the type of an index, and checks that it can have this term. An empty term, which stands for an open end
    /// of a range or for no term at all, is valid for both types.
    pub(crate) fn of(name: &str, term: &[u8]) -> Result<Self, String> {
        let lower_case = name.to_ascii_lowercase();
        let is_whole_number = term != b"-" && term.strip_prefix(b"-").unwrap_or(term).iter().all(u8::is_ascii_digit);
        match lower_case.rsplit_once('_') {
            Some((_, "int")) if is_whole_number => Ok(Self::Int),
            Some((_, "int")) => Err(format!("a term of {name} is a whole number, not {}", printable(term))),
            Some((_, "bin")) => Ok(Self::Bin),
            _ => {
                let suffix = if is_whole_number && !term.is_empty() { "int" } else { "bin" };
                Err(format!("the name of an index ends in _int for numbers, or in _bin for text: {name}_{suffix}"))
            }
        }
    }
}

/// Returns the name under which Riak stores an index: in lower case. Riak takes each byte for a character of Latin-1.
pub(crate) fn stored_name(name: &[u8]) -> Blob {
    let to_lower = |byte: &u8| match byte {
        b'A'..=b'Z' | 0xc0..=0xd6 | 0xd8..=0xde => byte + 0x20,
        _ => *byte,
    };
    name.iter().map(to_lower).collect::<Vec<u8>>().into()
}
