//! Arbitrary bytes as CBOR and `MessagePack`: see [`riak_agreement::stored_values`].
#![no_main]

use libfuzzer_sys::fuzz_target;
use riak_agreement::stored_values;

fuzz_target!(|data: &[u8]| stored_values::check(data));
