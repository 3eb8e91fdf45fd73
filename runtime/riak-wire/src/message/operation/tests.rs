//! Tests how the description of an operation interprets encoded requests and responses.

use super::*;

#[test]
fn a_field_number_out_of_range_matches_no_field() {
    let large = 1 << 29;
    assert!(!StreamEnd { field: large + 3, when_absent: false }.is_last(&[0x18, 1]).unwrap());
    let error = ErrorFrame { code: 0, text: large + 1, number: Some(large + 2) };
    assert_eq!(error.read(b"\x0a\x01x\x10\x01").unwrap(), (&b""[..], 0));
}

#[test]
fn requests_for_a_stream_are_recognised() {
    let end = StreamEnd { field: 3, when_absent: false };
    let is_streamed = |mode, body: &[u8]| Operation { mode, ..Operation::new("Store.Scan", 1, 2) }.is_streamed(body);
    let conditional = Mode::Conditional { end, stream_if: 4 };
    assert_eq!(is_streamed(conditional, b""), Ok(false));
    assert_eq!(is_streamed(conditional, b"\x20\x01"), Ok(true));
    // The last value counts.
    assert_eq!(is_streamed(conditional, b"\x20\x01\x0a\x01x\x20\x00"), Ok(false));
    assert!(is_streamed(conditional, b"\x20").is_err());
    assert_eq!(is_streamed(Mode::Unary, b"\x20\x01"), Ok(false));
    assert_eq!(is_streamed(Mode::Stream(end), b""), Ok(true));
}

#[test]
fn an_error_frame_gives_text_and_number() {
    let error = ErrorFrame { code: 0, text: 1, number: Some(2) };
    assert_eq!(error.read(b"\x0a\x07timeout\x10\x00").unwrap(), (&b"timeout"[..], 0));
    assert_eq!(error.read(b"\x10\xfb\x07\x18\x01").unwrap(), (&b""[..], 1019));
    // -2, as an int32 is written.
    let negative = b"\x10\xfe\xff\xff\xff\xff\xff\xff\xff\xff\x01";
    assert_eq!(error.read(negative).unwrap(), (&b""[..], 0xffff_fffe));
}

#[test]
fn an_absent_field_asks_for_a_stream_if_that_is_its_default() {
    let mode = Mode::Conditional { end: StreamEnd::NO_FLAG, stream_if: 4 };
    let operation = Operation { mode, streams_by_default: true, ..Operation::new("Store.Scan", 1, 2) };
    assert_eq!(operation.is_streamed(b""), Ok(true));
    assert_eq!(operation.is_streamed(b"\x20\x00"), Ok(false));
}

#[test]
fn a_timeout_is_read_in_the_encoding_of_its_field() {
    for (timeout_encoding, body, expected) in [
        (IntegerEncoding::Varint, &b"\x08\x46"[..], Some(70)),
        (IntegerEncoding::Varint, b"\x08\xfe\xff\xff\xff\xff\xff\xff\xff\xff\x01", Some(0)),
        (IntegerEncoding::Varint, b"\x0d\x46\0\0\0", None),
        (IntegerEncoding::Zigzag, b"\x08\x46", Some(35)),
        (IntegerEncoding::Zigzag, b"\x08\x45", Some(0)),
        (IntegerEncoding::Fixed32, b"\x0d\x46\0\0\0", Some(70)),
        (IntegerEncoding::Fixed64, b"\x09\x46\0\0\0\0\0\0\0", Some(70)),
    ] {
        let operation = Operation { timeout: Some(1), timeout_encoding, ..Operation::new("Store.Get", 1, 2) };
        assert_eq!(operation.timeout_in(body), expected, "{timeout_encoding:?} {body:?}");
    }
}

#[test]
fn a_rule_applies_if_any_field_is_set_and_needs_all_of_its_fields() {
    const RULE: FieldRule = FieldRule {
        if_set: &[FieldTest::NonZero(1), FieldTest::Present(2)],
        needs: &[FieldTest::NonZero(3), FieldTest::Present(4)],
        reason: "",
    };
    let operation = Operation { rules: &[RULE], ..Operation::new("Store.Erase", 1, 2) };
    for (body, is_broken) in [
        (&b""[..], false),
        (b"\x0a\x00", false),
        (b"\x0d\0\0\0\0", false),
        (b"\x0a\x01a", true),
        (b"\x09\0\0\0\0\0\0\0\x01", true),
        (b"\x10\x00", true),
        (b"\x10\x00\x18\x01", true),
        (b"\x10\x00\x18\x01\x20\x00", false),
        // The last value counts.
        (b"\x10\x00\x18\x01\x20\x00\x18\x00", true),
    ] {
        assert_eq!(operation.broken_rule(body).is_some(), is_broken, "{body:?}");
    }
}
