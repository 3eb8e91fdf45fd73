//! quick-protobuf: borrowed values in `Cow`.

use std::hint::black_box;

use quick_protobuf::{BytesReader, MessageRead, MessageWrite, Writer};

use crate::measure::{Case, Group};

/// Adds the measurements of a message. There is no length prefix, unlike in the crate's `serialize_into_vec` and
/// `deserialize_from_slice`.
pub(crate) fn add<M: MessageRead<'static> + MessageWrite + 'static>(case: &mut Case) {
    let body = case.body;
    let append = |message: &M, buffer: &mut Vec<u8>| {
        message.write_message(&mut Writer::new(buffer)).expect("a Vec grows");
    };
    let encode = move |message: &M| {
        let mut buffer = Vec::with_capacity(message.get_size());
        append(message, &mut buffer);
        buffer
    };
    let decode = move || M::from_reader(&mut BytesReader::from_bytes(black_box(body)), body);
    super::add(case, "quick-protobuf", Group::DecodeBorrowed, decode, encode, append);
}
