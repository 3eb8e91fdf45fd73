//! [`continuation_after`]: creates the continuation for an entry in the middle of a response.
//!
//! Riak sends a continuation only for the last entry of a response. A page of objects can end at an earlier entry. Asking
//! again for fewer entries would not help, because the index may have changed meanwhile. [`erlang_term`](super::erlang_term)
//! describes the format.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::erlang_term::{BINARY, LARGE_BIG_INTEGER, SMALL_TUPLE, VERSION};
use crate::Blob;

/// Returns the continuation with which a query of `index` goes on after an entry. A query for a range of terms needs the
/// entry's term.
#[must_use]
pub fn continuation_after(index: &[u8], term: Option<&[u8]>, key: &[u8]) -> Blob {
    let mut encoded = vec![VERSION];
    if let Some(term) = term {
        encoded.extend([SMALL_TUPLE, 2]);
        let has_integers = index.to_ascii_lowercase().ends_with(b"_int");
        encoded.extend(if has_integers { encode_integer(term) } else { encode_bytes(term) });
    }
    encoded.extend(encode_bytes(key));
    STANDARD.encode(encoded).into()
}

fn encode_bytes(bytes: &[u8]) -> Vec<u8> {
    [&[BINARY], &encode_length(bytes)[..], bytes].concat()
}

/// Encodes an integer that is given as decimal text. It uses the encoding that has room for integers of any size, which
/// Erlang also accepts for small ones.
fn encode_integer(text: &[u8]) -> Vec<u8> {
    // The absolute value, in little-endian order.
    let mut bytes = vec![0];
    for digit in text.iter().filter(|byte| byte.is_ascii_digit()) {
        let mut carry = digit - b'0';
        for byte in &mut bytes {
            [*byte, carry] = (u16::from(*byte) * 10 + u16::from(carry)).to_le_bytes();
        }
        if carry > 0 {
            bytes.push(carry);
        }
    }
    let sign = u8::from(text.starts_with(b"-"));
    [&[LARGE_BIG_INTEGER], &encode_length(&bytes)[..], &[sign], &bytes].concat()
}

fn encode_length(bytes: &[u8]) -> [u8; 4] {
    u32::try_from(bytes.len()).expect("a key or term is part of a frame, whose length has 32 bits").to_be_bytes()
}
