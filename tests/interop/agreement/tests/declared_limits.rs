//! Valid messages are decoded up to the memory limit that a program sets, and no input takes more memory than that.
//! Time and memory depend only on the length of the input.
//!
//! Tests of memory run in a child process with limited address space, so that an excessive allocation ends the process.

use std::assert_matches;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::process::Command;
use std::time::{Duration, Instant};

use riak_agreement::heap;
use riak_runtime::wire::{UnknownFields, UnknownFieldsRef};
use riak_runtime::{Blob, Decode, DecodeErrorKind, DecodeLimits, FrameReader, RiakMessage};

use crate::{field, nested};

const MIB: usize = 1 << 20;

/// The address space of the test program itself, in bytes: libraries, the stacks of two threads, and the allocator's
/// reserve.
const PROGRAM_MEMORY: usize = 96 * MIB;

/// The environment variable that is set in child processes.
const CHILD_VARIABLE: &str = "RIAK_TEST_CHILD";

/// Runs a test in a process of its own whose address space is `allowed` bytes larger than [`PROGRAM_MEMORY`].
#[track_caller]
fn run_with_address_space(allowed: usize, name: &str, run: impl FnOnce()) {
    if std::env::var_os(CHILD_VARIABLE).is_some() {
        return run();
    }
    let module = module_path!().split_once("::").map(|(_, module)| format!("{module}::"));
    let output = Command::new("sh")
        .args(["-c", r#"ulimit -v "$0" && exec "$@""#, &((PROGRAM_MEMORY + allowed) / 1024).to_string()])
        .arg(std::env::current_exe().unwrap())
        .args(["--exact", &format!("{}{name}", module.unwrap_or_default()), "--test-threads=1"])
        // Otherwise each thread reserves 64 MiB of addresses, which it does not use.
        .envs([(CHILD_VARIABLE, "1"), ("MALLOC_ARENA_MAX", "1")])
        .output()
        .unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(
        output.status.success() && text.contains("1 passed"),
        "{}: {text}{}",
        output.status,
        String::from_utf8_lossy(&output.stderr)
    );
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Address {
    #[riak(tag = 1, implicit)]
    street: String,
    #[riak(tag = 2, implicit)]
    house: String,
    #[riak(tag = 3, implicit)]
    floor: String,
    #[riak(tag = 4, implicit)]
    door: String,
    #[riak(tag = 5, implicit)]
    city: String,
    #[riak(tag = 6, implicit)]
    zip: String,
    #[riak(tag = 7, implicit)]
    state: String,
    #[riak(tag = 8, implicit)]
    country: String,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Person {
    #[riak(tag = 1, implicit)]
    name: String,
    #[riak(tag = 2)]
    home: Option<Address>,
    #[riak(tag = 3)]
    work: Option<Address>,
    #[riak(tag = 4)]
    bill: Option<Address>,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct People {
    #[riak(tag = 1)]
    people: Vec<Person>,
}

/// Has sixty optional messages, which take 3 KB even if they are absent.
#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Row {
    #[riak(tag = 1)]
    id: Option<u64>,
    #[riak(tag = 2)]
    first: Option<TwentyCells>,
    #[riak(tag = 3)]
    second: Option<TwentyCells>,
    #[riak(tag = 4)]
    third: Option<TwentyCells>,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Cell {
    #[riak(tag = 1, implicit)]
    name: String,
    #[riak(tag = 2)]
    count: Option<u64>,
}

macro_rules! cells {
    ($($tag:literal $name:ident),*) => {
        #[derive(Debug, Default, PartialEq, RiakMessage)]
        struct TwentyCells {
            $(#[riak(tag = $tag)] $name: Option<Cell>,)*
        }
    };
}

cells!(1 a, 2 b, 3 c, 4 d, 5 e, 6 f, 7 g, 8 h, 9 i, 10 j, 11 k, 12 l, 13 m, 14 n, 15 o, 16 p, 17 q, 18 r, 19 s, 20 t);

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Rows {
    #[riak(tag = 1)]
    rows: Vec<Row>,
}

#[test]
fn sparse_messages_are_decoded_however_many_there_are() {
    let person = field(0x0a, &field(0x0a, b"Ann"));
    let row = field(0x0a, &[0x08, 7]);
    for count in [1, 2, 1_000, 30_000] {
        let people = People::decode(&person.repeat(count)).unwrap();
        assert!(people.people.len() == count && people.people[count - 1].name == "Ann");
        let rows = Rows::decode(&row.repeat(count)).unwrap();
        assert!(rows.rows.len() == count && rows.rows[count - 1].id == Some(7));
    }
}

#[test]
#[ignore = "takes 3 GB of memory: .ci/run long_tests runs it"]
fn a_million_sparse_messages_are_decoded() {
    let people = People::decode(&field(0x0a, &field(0x0a, b"Ann")).repeat(1_000_000)).unwrap();
    assert_eq!((people.people.len(), people.people.capacity()), (1_000_000, 1_000_000));
    drop(people);
    let rows = Rows::decode(&field(0x0a, &[0x08, 7]).repeat(1_000_000)).unwrap();
    assert_eq!((rows.rows.len(), rows.rows.capacity()), (1_000_000, 1_000_000));
}

/// A field of each kind that takes memory.
#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Everything {
    #[riak(tag = 1)]
    messages: Vec<Person>,
    #[riak(tag = 2)]
    nested: Option<Box<Everything>>,
    #[riak(tag = 3)]
    texts: Vec<String>,
    #[riak(tag = 4)]
    blobs: Vec<Blob>,
    #[riak(tag = 5)]
    vectors: Vec<Vec<u8>>,
    #[riak(tag = 6, packed)]
    numbers: Vec<u64>,
    #[riak(tag = 7)]
    map: BTreeMap<u32, Person>,
    #[riak(tag = 8, group)]
    groups: Vec<Group>,
    #[riak(tag = 9)]
    all: Vec<Everything>,
    #[riak(unknown)]
    unknown: UnknownFields,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Group {
    #[riak(tag = 1, group)]
    inner: Option<Box<Group>>,
    #[riak(tag = 2)]
    id: Option<u64>,
    #[riak(tag = 3)]
    message: Option<Box<Everything>>,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct UnknownRef<'a> {
    #[riak(unknown)]
    unknown: UnknownFieldsRef<'a>,
}

/// Returns about `len` bytes of groups, each with this many levels.
fn groups(levels: usize, len: usize) -> Vec<u8> {
    let inner = levels - 1;
    let group = [&[0x43][..], &vec![0x0b; inner], &vec![0x0c; inner], &[0x44]].concat();
    group.repeat(len / group.len())
}

/// Returns for each kind of field an input of about `len` bytes that takes as much memory as possible.
fn inputs(len: usize) -> Vec<(&'static str, Vec<u8>)> {
    let repeated = |unit: &[u8]| unit.repeat(len / unit.len());
    let entry = |key: usize| {
        let key = [0x08, key.to_le_bytes()[0] | 0x80, (key >> 7).to_le_bytes()[0] | 0x80, (key >> 14).to_le_bytes()[0]];
        field(0x3a, &key.map(|byte| byte))
    };
    // At each level, the decoder reserves memory for many elements, because the first element is short.
    let expecting = (0..90).fold(Vec::new(), |inner, _| [&[0x4a, 0][..], &field(0x4a, &inner)].concat());
    vec![
        ("messages", repeated(&[0x0a, 0])),
        ("boxes", repeated(&field(0x4a, &nested(20, 0x12, Vec::new())))),
        ("texts", repeated(&[0x1a, 1, b'x'])),
        ("blobs", repeated(&field(0x22, &[7; 24]))),
        ("vectors", repeated(&[0x2a, 1, 7])),
        ("packed numbers", field(0x32, &vec![0; len])),
        ("numbers", repeated(&[0x30, 0])),
        ("entries", (0..len / 6).flat_map(entry).collect()),
        ("groups", groups(1, len)),
        ("messages in turn with others", repeated(&[0x0a, 0, 0x4a, 0])),
        ("messages that expect others", repeated(&field(0x4a, &expecting))),
        ("unknown fields", repeated(&[0x78, 0])),
        ("an unknown field", field(0x7a, &vec![0; len])),
    ]
}

/// Decodes an input with several memory limits, and checks that the decoder exceeds none of them.
fn assert_within_limits<'a, M: Decode<'a> + Debug>(name: &str, input: &'a [u8], refused_count: &mut usize) {
    for memory in [MIB, 8 * MIB, 32 * MIB] {
        let limits = DecodeLimits::new().memory(memory);
        let (decoded, peak) = heap::peak(|| M::decode_within(input, &limits).map(drop));
        // The error itself takes some bytes, and the content of blobs does not count.
        let allowed = memory + if name == "blobs" { input.len() } else { 100 };
        assert!(peak <= allowed, "{name}: {peak} bytes where {memory} are allowed");
        if let Err(error) = decoded {
            assert_eq!(*error.kind(), DecodeErrorKind::TooManyElements, "{name}");
            assert!(error.to_string().contains("DecodeLimits::memory"), "{error}");
            *refused_count += 1;
        }
    }
}

#[test]
fn inputs_that_exceed_the_memory_limit_are_refused() {
    run_with_address_space(48 * MIB, "inputs_that_exceed_the_memory_limit_are_refused", || {
        let mut refused_count = 0;
        for (name, input) in inputs(2 * MIB) {
            assert_within_limits::<Everything>(name, &input, &mut refused_count);
            assert_within_limits::<UnknownRef<'_>>(name, &input, &mut refused_count);
        }
        assert!(refused_count > 20, "{refused_count}");
    });
}

/// The default limit depends on the memory that the process may use.
#[test]
fn a_short_input_does_not_end_a_process_with_little_memory() {
    run_with_address_space(160 * MIB, "a_short_input_does_not_end_a_process_with_little_memory", || {
        for (name, input) in inputs(3 * MIB) {
            let decoded = Everything::decode(&input).map(drop);
            let is_refused = decoded.is_err_and(|error| *error.kind() == DecodeErrorKind::TooManyElements);
            assert!(is_refused || !name.starts_with("messages"), "{name}");
        }
    });
}

#[test]
fn a_length_prefix_alone_allocates_no_memory_for_its_frame() {
    run_with_address_space(96 * MIB, "a_length_prefix_alone_allocates_no_memory_for_its_frame", || {
        let readers: Vec<FrameReader> = (0..30)
            .map(|_| {
                let mut reader = FrameReader::default();
                reader.spare()[..4].copy_from_slice(&(64_u32 << 20).to_be_bytes());
                reader.advance(4);
                assert!(reader.next_frame().unwrap().is_none() && !reader.spare().is_empty());
                reader
            })
            .collect();
        assert_eq!(readers.len(), 30);
    });
}

/// The inputs lack the required `id`, so the decoder reads them a second time to find the missing field.
#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Named {
    #[riak(tag = 1)]
    id: u64,
    #[riak(tag = 2)]
    names: BTreeMap<String, u32>,
    #[riak(tag = 3)]
    others: BTreeMap<String, Other>,
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Other {
    #[riak(tag = 1)]
    id: u64,
}

#[test]
fn a_long_key_is_copied_at_most_once_for_the_error_of_a_missing_field() {
    let key = vec![b'k'; 4 * MIB];
    // The first entry is complete. The value of the second one lacks its `id`, and the error records the key.
    for (entry, copies) in [(field(0x12, &field(0x0a, &key)), 1), (field(0x1a, &field(0x0a, &key)), 2)] {
        let (decoded, peak) = heap::peak(|| Named::decode(&entry).map(drop));
        assert_matches!(decoded.unwrap_err().kind(), DecodeErrorKind::MissingField { .. });
        assert!(peak < copies * key.len() + MIB, "{peak} for {copies} copies");
        let limits = DecodeLimits::new().memory(copies * key.len() - 1);
        assert_eq!(*Named::decode_within(&entry, &limits).unwrap_err().kind(), DecodeErrorKind::TooManyElements);
    }
}

#[test]
fn a_group_ends_at_its_own_end_tag() {
    use DecodeErrorKind::{TooDeep, Truncated, UnexpectedEndGroup};

    let bytes = [0x43, 0x0b, 0x10, 5, 0x0c, 0x10, 7, 0x44, 0x43, 0x1a, 2, 0x43, 0x44, 0x44];
    let groups = Everything::decode(&bytes).unwrap().groups;
    assert_eq!((groups.len(), groups[0].id, groups[0].inner.as_ref().unwrap().id), (2, Some(7), Some(5)));
    assert_eq!(groups[1].message.as_ref().unwrap().groups, [Group::default()]);
    for (input, expected) in [
        (&[0x43][..], Truncated),
        (&[0x43, 0x0b, 0x0c], Truncated),
        (&[0x44], UnexpectedEndGroup),
        (&[0x43, 0x44, 0x44], UnexpectedEndGroup),
        (&[0x43, 0x0c], UnexpectedEndGroup),
        (&[0x43, 0x0b, 0x44], UnexpectedEndGroup),
        // An end tag in a nested message does not end the group around the message, even at the end of the input.
        (&[0x43, 0x1a, 1, 0x44], UnexpectedEndGroup),
        (&[0x43, 0x1a, 1, 0x44, 0x44], UnexpectedEndGroup),
        (&self::groups(101, 202), TooDeep),
    ] {
        assert_eq!(*Everything::decode(input).unwrap_err().kind(), expected, "{input:02x?}");
    }
    assert!(Everything::decode(&self::groups(100, 200)).is_ok());
}

/// Checks that decoding the first input takes less than `factor` times as long as decoding the second one. Each input
/// is decoded as many times as the number beside it, and no message is dropped before the end. The shortest times of
/// three attempts count, or of up to 20 on a busy machine.
fn assert_cost(name: &str, factor: u32, inputs: [(&[u8], usize); 2]) {
    let mut shortest = [Duration::MAX; 2];
    for attempt in 1..=20 {
        for (shortest, (input, times)) in shortest.iter_mut().zip(inputs) {
            let start = Instant::now();
            let _kept: Vec<Everything> = (0..times).map(|_| Everything::decode(input).unwrap()).collect();
            *shortest = start.elapsed().min(*shortest);
        }
        if attempt >= 3 && shortest[0] < factor * shortest[1] {
            return;
        }
    }
    panic!("{name}: {shortest:?}");
}

/// The factors are far above the measured factors. They are far below the factors that two kinds of bugs would cause:
/// reading each level again for every outer level, or reading all bytes again for every element.
#[test]
fn decoding_time_is_proportional_to_length_at_any_depth() {
    let (len, count) = (100_000, 50);
    let messages = |levels: usize| {
        let message = field(0x4a, &nested(levels - 1, 0x12, Vec::new()));
        message.repeat(len / message.len())
    };
    assert_cost("deep groups", 12, [(&groups(95, len), 1), (&groups(1, len), 1)]);
    assert_cost("deep messages", 12, [(&messages(95), 1), (&messages(1), 1)]);
    for ((name, part), (_, whole)) in inputs(len / count).iter().zip(inputs(len)) {
        assert_cost(name, 15, [(&whole, 1), (part, count)]);
    }
}
