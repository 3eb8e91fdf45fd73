//! Property: `riak-node decode` reads the bytes that other programs have printed or captured, and no other bytes.

use std::fmt::Write as _;

use crate::choices::Choices;

#[path = "../../../src/command/packet.rs"]
mod packet;
#[path = "../../../src/command/pasted.rs"]
mod pasted;

/// The formats in which programs print bytes.
const PRINTED_FORMATS: [fn(&[u8]) -> String; 15] = [
    plain,
    xxd,
    hexdump_canonical,
    hexdump,
    od,
    |bytes| od_bytes(bytes, 16),
    |bytes| od_bytes(bytes, 8),
    wireshark,
    python,
    |bytes| format!("\"{}\"", bytes.escape_ascii()),
    |bytes| format!("<<{}>>", separated(bytes, ",", |byte| byte.to_string())),
    |bytes| format!("<Buffer {}>", separated(bytes, " ", |byte| format!("{byte:02x}"))),
    |bytes| format!("[{}]", separated(bytes, ", ", |byte| byte.cast_signed().to_string())),
    |bytes| format!("[]byte{{{}}}", separated(bytes, ", ", |byte| format!("{byte:#x}"))),
    |bytes| format!("char bytes[] = {{\n  {}\n}};", separated(bytes, ",\n  ", |byte| byte.to_string())),
];

/// Checks a frame in one of the formats, a capture of its packets, or arbitrary bytes. The first byte says which.
///
/// # Panics
///
/// If the command reads different bytes from the printed ones.
pub fn check(data: &[u8]) {
    let Some((kind, data)) = data.split_first() else { return };
    if let Some(format) = PRINTED_FORMATS.get(usize::from(*kind)) {
        let frame = framed(data);
        let text = format(&frame);
        let read = pasted::parse(&text).unwrap_or_else(|error| panic!("{text}: {error}"));
        let is_ambiguous = read.note.is_some_and(|note| note.contains("two ways"));
        assert!(is_ambiguous || read.pieces == [frame], "{text} is read as {:02x?}", read.pieces);
    } else if *kind == u8::MAX {
        check_capture(data);
    } else {
        let _ = pasted::parse(&String::from_utf8_lossy(data));
        let _ = packet::captured(data).map(packet::streams);
    }
}

fn framed(body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len() + 1).unwrap_or(u32::MAX);
    [&length.to_be_bytes()[..], &[9], body].concat()
}

fn separated(bytes: &[u8], separator: &str, form: impl Fn(u8) -> String) -> String {
    bytes.iter().map(|byte| form(*byte)).collect::<Vec<_>>().join(separator)
}

fn plain(bytes: &[u8]) -> String {
    separated(bytes, "", |byte| format!("{byte:02x}"))
}

/// Returns the text column of a line of a dump.
fn printable(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| if matches!(byte, b' '..=b'~') { char::from(*byte) } else { '.' }).collect()
}

/// Returns a dump with a line for each 16 bytes. With `leaves_out_repeats`, a line `*` stands for all lines that would
/// repeat the previous line.
fn dump(bytes: &[u8], leaves_out_repeats: bool, line: impl Fn(usize, &[u8]) -> String) -> String {
    let (mut text, mut last, mut is_left_out) = (String::new(), None, false);
    for (at, row) in bytes.chunks(16).enumerate() {
        if leaves_out_repeats && last == Some(row) && row.len() == 16 {
            text += if is_left_out { "" } else { "*\n" };
            is_left_out = true;
            continue;
        }
        (last, is_left_out) = (Some(row), false);
        text += &line(at * 16, row);
        text.push('\n');
    }
    text
}

fn xxd(bytes: &[u8]) -> String {
    dump(bytes, false, |at, row| {
        let groups: Vec<String> = row.chunks(2).map(plain).collect();
        format!("{at:08x}: {:39}  {}", groups.join(" "), printable(row))
    })
}

fn hexdump_canonical(bytes: &[u8]) -> String {
    let lines = dump(bytes, true, |at, row| {
        let halves: Vec<String> =
            row.chunks(8).map(|half| separated(half, " ", |byte| format!("{byte:02x}"))).collect();
        format!("{at:08x}  {:48}  |{}|", halves.join("  "), printable(row))
    });
    format!("{lines}{:08x}\n", bytes.len())
}

/// Returns the bytes of a line as 16-bit little-endian numbers.
fn words(row: &[u8]) -> impl Iterator<Item = u16> {
    row.chunks(2).map(|word| u16::from_le_bytes([word[0], word.get(1).copied().unwrap_or(0)]))
}

fn hexdump(bytes: &[u8]) -> String {
    let line = |at: usize, row: &[u8]| {
        words(row).fold(format!("{at:07x}"), |mut line, word| {
            let _ = write!(line, " {word:04x}");
            line
        })
    };
    format!("{}{:07x}\n", dump(bytes, true, line), bytes.len())
}

fn od(bytes: &[u8]) -> String {
    let line = |at: usize, row: &[u8]| {
        words(row).fold(format!("{at:07o}"), |mut line, word| {
            let _ = write!(line, " {word:06o}");
            line
        })
    };
    format!("{}{:07o}\n", dump(bytes, true, line), bytes.len())
}

/// Returns the output of `od -t x1`, with offsets in this base.
fn od_bytes(bytes: &[u8], base: u32) -> String {
    let offset = |at: usize| if base == 16 { format!("{at:06x}") } else { format!("{at:07o}") };
    let line = |at: usize, row: &[u8]| format!("{} {}", offset(at), separated(row, " ", |byte| format!("{byte:02x}")));
    format!("{}{}\n", dump(bytes, true, line), offset(bytes.len()))
}

fn wireshark(bytes: &[u8]) -> String {
    dump(bytes, false, |at, row| {
        format!("{at:04x}   {:47}   {}", separated(row, " ", |byte| format!("{byte:02x}")), printable(row))
    })
}

fn python(bytes: &[u8]) -> String {
    let quote = if bytes.contains(&b'\'') && !bytes.contains(&b'"') { '"' } else { '\'' };
    let escaped = separated(bytes, "", |byte| match byte {
        b'\\' => "\\\\".to_owned(),
        b'\n' => "\\n".to_owned(),
        b'\r' => "\\r".to_owned(),
        b'\t' => "\\t".to_owned(),
        _ if char::from(byte) == quote => format!("\\{quote}"),
        b' '..=b'~' => char::from(byte).to_string(),
        _ => format!("\\x{byte:02x}"),
    });
    format!("b{quote}{escaped}{quote}")
}

const SYN_FLAG: u8 = 2;
const FIN_FLAG: u8 = 1;

/// Splits a frame into packets. Some of them arrive out of order or twice, and one may be lost.
fn check_capture(data: &[u8]) {
    let (choices, body) = data.split_at(data.len().min(32));
    let (mut choices, sent) = (Choices::new(choices), framed(body));
    let first = u32::from_le_bytes([0, choices.byte(), choices.byte(), choices.byte()]);
    let mut packets = vec![packet(first, SYN_FLAG, &[])];
    let mut offset = 0;
    while offset < sent.len() {
        let length = (1 + choices.below(200)).min(sent.len() - offset);
        let position = u32::try_from(offset + 1).unwrap_or(u32::MAX);
        packets.push(packet(first.wrapping_add(position), 0, &sent[offset..offset + length]));
        offset += length;
    }
    let end = u32::try_from(sent.len() + 1).unwrap_or(u32::MAX);
    packets.push(packet(first.wrapping_add(end), FIN_FLAG, &[]));
    let mut lost = None;
    if choices.chance(128) {
        let index = 1 + choices.below((packets.len() - 2).min(256));
        lost = Some(packets.remove(index));
    }
    for _ in 0..choices.below(8) {
        // The first packet begins the connection, so it keeps its place.
        let [from, to] = [(); 2].map(|()| 1 + choices.below((packets.len() - 1).min(256)));
        if choices.chance(128) {
            packets.swap(from, to);
        } else {
            packets.insert(to, packets[from].clone());
        }
    }
    let streams = packet::streams(packets.iter().map(|packet| packet::Packet::from(&**packet)));
    let Some([stream]) = streams.as_deref() else { panic!("{streams:?} are not one direction of a connection") };
    assert!(sent.starts_with(&stream.bytes), "{stream:?} was not sent");
    assert_eq!(stream.bytes.len() < sent.len(), lost.is_some(), "{stream:?}");
    assert_eq!(stream.fault.is_some(), lost.is_some(), "{stream:?}");
}

fn packet(sequence: u32, flags: u8, bytes: &[u8]) -> Vec<u8> {
    let length = u16::try_from(40 + bytes.len()).unwrap_or(u16::MAX).to_be_bytes();
    let ip = [0x45, 0, length[0], length[1], 0, 0, 0x40, 0, 64, 6, 0, 0, 127, 0, 0, 1, 127, 0, 0, 1];
    let tcp = [&[0x30, 0, 0x1f, 0x97][..], &sequence.to_be_bytes(), &[0; 4], &[0x50, flags, 2, 0, 0, 0, 0, 0]];
    [&ip[..], &tcp.concat(), bytes].concat()
}
