//! [`IndexTerm`]: a term of a secondary index, and how it is parsed from a put.
//!
//! Invariant: all terms of an index have the type that the suffix of its name stands for, so they are in the order of
//! that type.

use num_bigint::BigInt;
use riak_client::riak::RpbPair;
use riak_runtime::Blob;

use crate::erlang::integer;
use crate::refusal::IndexFault;

/// A term of a secondary index.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum IndexTerm {
    /// A term of an `_int` index.
    Integer(BigInt),
    /// A term of a `_bin` index.
    Bytes(Blob),
}

impl IndexTerm {
    /// Parses a term of this index, whose name is in lower case.
    ///
    /// # Errors
    ///
    /// If the name has no known suffix, or the term is not of the index's type.
    pub(crate) fn parse(index: &Blob, term: &Blob) -> Result<Self, IndexFault> {
        // Entries of the two built-in indexes can be put, but no query returns them.
        let is_built_in = matches!(index.as_slice(), b"$bucket" | b"$key");
        // The name has to consist of more than the suffix.
        let ends_with = |suffix: &[u8]| index.len() > suffix.len() && index.ends_with(suffix);
        if is_built_in || ends_with(b"_bin") {
            Ok(Self::Bytes(term.clone()))
        } else if ends_with(b"_int") {
            integer::parse(term)
                .map(Self::Integer)
                .ok_or_else(|| IndexFault::NotParsed { index: index.clone(), term: term.clone() })
        } else {
            Err(IndexFault::UnknownType(index.clone()))
        }
    }

    /// Returns the term as clients see it: integers in decimal.
    pub(crate) fn to_blob(&self) -> Blob {
        match self {
            Self::Integer(integer) => integer.to_string().into(),
            Self::Bytes(bytes) => bytes.clone(),
        }
    }
}

/// Converts the name of an index to lower case. Like Riak, it takes the bytes for Latin-1, which also changes many names
/// in UTF-8.
pub(crate) fn normalize_name(name: &[u8]) -> Blob {
    let lower =
        |byte: &u8| char::from(*byte).to_lowercase().find_map(|lower| u8::try_from(lower).ok()).unwrap_or(*byte);
    name.iter().map(lower).collect::<Vec<u8>>().into()
}

/// Parses the index entries of a put. Names are converted to lower case; entries are sorted and deduplicated.
///
/// # Errors
///
/// All errors, also sorted and deduplicated.
pub(crate) fn parse_entries(pairs: &[RpbPair]) -> Result<Vec<(Blob, IndexTerm)>, Vec<IndexFault>> {
    let (mut entries, mut faults) = (Vec::with_capacity(pairs.len()), Vec::new());
    for pair in pairs {
        let index = normalize_name(&pair.key);
        match IndexTerm::parse(&index, pair.value.as_ref().unwrap_or(&Blob::new())) {
            Ok(term) => entries.push((index, term)),
            Err(fault) => faults.push(fault),
        }
    }
    entries.sort();
    entries.dedup();
    faults.sort();
    faults.dedup();
    if faults.is_empty() { Ok(entries) } else { Err(faults) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pair(index: &str, term: &str) -> RpbPair {
        RpbPair { value: Some(term.into()), ..RpbPair::new(index) }
    }

    #[test]
    fn entries_are_sorted_and_deduplicated() {
        let sent = ["b_bin z", "B_bin a", "n_int 10", "n_int 9", "b_bin a", "n_int +9", "$key k"];
        let pairs = sent.map(|entry| entry.split_once(' ').map(|(index, term)| pair(index, term)).unwrap());
        let entries = parse_entries(&pairs).unwrap();
        let shown = |(index, term): &(Blob, IndexTerm)| {
            format!("{} {}", index.to_string_lossy(), term.to_blob().to_string_lossy())
        };
        let shown: Vec<_> = entries.iter().map(shown).collect();
        assert_eq!(shown, ["$key k", "b_bin a", "b_bin z", "n_int 9", "n_int 10"]);
    }

    #[test]
    fn a_suffix_alone_is_not_a_name() {
        for index in ["_bin", "_int", "bin", ""] {
            let faults = parse_entries(&[pair(index, "1")]).unwrap_err();
            assert_eq!(faults, [IndexFault::UnknownType(Blob::from(index.to_owned()))]);
        }
    }
}
