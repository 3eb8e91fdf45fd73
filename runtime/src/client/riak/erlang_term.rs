//! Decodes the [Erlang term](https://www.erlang.org/doc/apps/erts/erl_ext_dist.html) in a continuation.
//!
//! Riak writes two kinds of Erlang terms there: a key, `<<"k2">>`, or a pair of an index term and a key,
//! `{<<"ada">>, <<"k2">>}`. This pair consists of these bytes:
//!
//! ```text
//! 131                              version of the encoding
//! 104, 2                           a tuple of two
//! 109, 0, 0, 0, 3, 'a', 'd', 'a'   3 bytes: the index term
//! 109, 0, 0, 0, 2, 'k', '2'        2 bytes: the key
//! ```

/// The last result of a page. The next page begins after it.
pub(super) struct Position<'t> {
    /// The result's term, if the query is for a range of terms.
    pub(super) term: Option<IndexTerm<'t>>,
    pub(super) key: &'t [u8],
}

/// A term of an index, in Riak's order: integers are less than all bytes.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum IndexTerm<'t> {
    /// Riak's integers have any size. Integers that need more than 128 bits are replaced by the nearest `i128`.
    Integer(i128),
    Bytes(&'t [u8]),
}

/// The first byte of an encoded Erlang term.
pub(super) const VERSION: u8 = 131;

/// The byte before a value, which says its type.
const SMALL_INTEGER: u8 = 97;
const INTEGER: u8 = 98;
pub(super) const SMALL_TUPLE: u8 = 104;
pub(super) const BINARY: u8 = 109;
const SMALL_BIG_INTEGER: u8 = 110;
pub(super) const LARGE_BIG_INTEGER: u8 = 111;

impl<'t> Position<'t> {
    /// Decodes an Erlang term; `None` if it is neither a key nor a pair of an index term and a key.
    pub(super) fn decode(erlang_term: &'t [u8]) -> Option<Self> {
        let (term, key) = match erlang_term {
            [VERSION, SMALL_TUPLE, 2, pair @ ..] => {
                let (term, key) = IndexTerm::decode(pair)?;
                (Some(term), key)
            }
            [VERSION, key @ ..] => (None, key),
            _ => return None,
        };
        match IndexTerm::decode(key)? {
            (IndexTerm::Bytes(key), []) => Some(Self { term, key }),
            _ => None,
        }
    }
}

impl<'t> IndexTerm<'t> {
    /// Decodes the integer or the bytes at the beginning of `input`. Also returns the rest of `input`.
    fn decode(input: &'t [u8]) -> Option<(Self, &'t [u8])> {
        match *input {
            [SMALL_INTEGER, value, ref rest @ ..] => Some((Self::Integer(value.into()), rest)),
            [INTEGER, a, b, c, d, ref rest @ ..] => {
                Some((Self::Integer(i32::from_be_bytes([a, b, c, d]).into()), rest))
            }
            [SMALL_BIG_INTEGER, length, sign, ref rest @ ..] => Self::decode_big_integer(length.into(), sign, rest),
            [LARGE_BIG_INTEGER, a, b, c, d, sign, ref rest @ ..] => {
                Self::decode_big_integer(u32::from_be_bytes([a, b, c, d]), sign, rest)
            }
            [BINARY, a, b, c, d, ref rest @ ..] => {
                let (bytes, rest) = rest.split_at_checked(u32::from_be_bytes([a, b, c, d]).try_into().ok()?)?;
                Some((Self::Bytes(bytes), rest))
            }
            _ => None,
        }
    }

    /// Decodes an integer whose absolute value is in little-endian order. `sign` is 0 for positive integers.
    fn decode_big_integer(length: u32, sign: u8, rest: &'t [u8]) -> Option<(Self, &'t [u8])> {
        let (bytes, rest) = rest.split_at_checked(length.try_into().ok()?)?;
        let factor = if sign == 0 { 1 } else { -1 };
        let add = |value: i128, byte: &u8| value.saturating_mul(256).saturating_add(factor * i128::from(*byte));
        Some((Self::Integer(bytes.iter().rev().fold(0, add)), rest))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_integer_without_an_i128_is_replaced_by_the_nearest() {
        for (sign, expected) in [(0, i128::MAX), (1, i128::MIN)] {
            let encoded = [&[SMALL_BIG_INTEGER, 17, sign][..], &[255; 17]].concat();
            let (term, rest) = IndexTerm::decode(&encoded).unwrap();
            assert!(term == IndexTerm::Integer(expected) && rest.is_empty(), "sign {sign}");
        }
    }
}
