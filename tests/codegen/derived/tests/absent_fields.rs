//! What is encoded decodes to an equal value, whatever `Default` returns: an absent field is zero, `None` or empty.

use std::collections::{BTreeMap, HashMap};
use std::hash::{BuildHasher, DefaultHasher};
use std::num::NonZeroU32;
use std::time::Duration;

use riak_client::riak::RpbPair;
use riak_runtime::json::ProtoJson;
use riak_runtime::text::ProtoText;
use riak_runtime::wire::{Context, Reader, Reads, Uint32, UnknownFields, Writer, Writes};
use riak_runtime::{Blob, Decode, DecodeError, Framed, Message, RiakMessage, View};

use crate::assert_round_trips;

#[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
#[riak(enum)]
#[repr(i32)]
enum Priority {
    Low = 0,
    #[default]
    Normal = 1,
    #[riak(other)]
    Other(i32),
}

#[derive(Clone, Debug, PartialEq, RiakMessage)]
struct Settings {
    #[riak(tag = 1, implicit)]
    enabled: bool,
    #[riak(tag = 2, default = 3)]
    limit: Option<u32>,
    #[riak(tag = 3)]
    roles: Vec<String>,
    #[riak(tag = 4, enum, implicit)]
    priority: Priority,
}

impl Default for Settings {
    fn default() -> Self {
        Self { enabled: true, limit: Some(10), roles: vec!["reader".into()], priority: Priority::Normal }
    }
}

const EMPTY: Settings = Settings { enabled: false, limit: None, roles: Vec::new(), priority: Priority::Low };

#[test]
fn absent_fields_are_zero_none_or_empty() {
    assert_eq!(Settings::decode(&[]), Ok(EMPTY));
    assert_eq!(Settings::decode(&[]).unwrap().limit(), 3);
    assert_eq!(Box::<Settings>::decode(&[]), Ok(Box::new(EMPTY)));
    assert_eq!(Framed::<Settings>::decode(Blob::new()).unwrap().get(), &EMPTY);
    for settings in [EMPTY, Settings::default()] {
        assert_round_trips(&settings);
        let json = serde_json::to_string(&ProtoJson(&settings)).unwrap();
        assert_eq!(serde_json::from_str::<ProtoJson<Settings>>(&json).unwrap().0, settings);
        assert_eq!(ProtoText(&settings).to_string().parse::<ProtoText<Settings>>().unwrap().0, settings);
    }
}

#[derive(Clone, Debug, PartialEq, RiakMessage)]
#[riak(oneof)]
enum Choice {
    #[riak(tag = 8)]
    Plain(Settings),
    #[riak(tag = 9, group)]
    Group(Box<Settings>),
}

#[derive(Clone, Debug, PartialEq, RiakMessage)]
struct Nested<T> {
    #[riak(tag = 1)]
    required: T,
    #[riak(tag = 2)]
    boxed: Box<T>,
    #[riak(tag = 3)]
    optional: Option<Box<T>>,
    #[riak(tag = 4)]
    list: Vec<T>,
    #[riak(tag = 5, group)]
    groups: Vec<T>,
    #[riak(tag = 6)]
    map: BTreeMap<u32, T>,
    #[riak(tag = 7)]
    generated: RpbPair,
    #[riak(oneof, tags(8, 9))]
    choice: Option<Choice>,
    #[riak(unknown)]
    unknown: UnknownFields,
}

impl<T: Clone> Nested<T> {
    fn new(value: T, generated: RpbPair, choice: Option<Choice>) -> Self {
        Self {
            boxed: Box::new(value.clone()),
            optional: Some(Box::new(value.clone())),
            list: vec![value.clone(); 2],
            groups: vec![value.clone(); 2],
            map: BTreeMap::from([(1, value.clone())]),
            required: value,
            generated,
            choice,
            unknown: UnknownFields::new(),
        }
    }
}

impl<T: Clone + Default> Default for Nested<T> {
    fn default() -> Self {
        let pair = RpbPair::new("key").with_value("value");
        let mut nested = Self::new(T::default(), pair, Some(Choice::Plain(Settings::default())));
        nested.unknown.push(&[0x78, 1]);
        nested
    }
}

#[test]
fn nested_messages_round_trip_in_every_position() {
    assert_round_trips(&Nested::<Nested<Settings>>::default());
    for choice in [None, Some(Choice::Plain(EMPTY)), Some(Choice::Group(Box::new(EMPTY)))] {
        let nested = Nested::new(EMPTY, RpbPair::new(""), choice);
        assert_round_trips(&nested);
        assert_round_trips(&Nested::new(nested, RpbPair::new(""), None));
    }
}

/// The second part has a required field that the first lacks, so the decoder starts again.
#[test]
fn the_parts_of_a_message_are_merged() {
    let first = b"\x0a\x03\x1a\x01a\x12\x00\x3a\x00";
    let second = b"\x0a\x03\x1a\x01b\x3a\x03\x0a\x01k";
    let nested = Nested::<Settings>::decode(&[&first[..], second].concat()).unwrap();
    assert_eq!(nested.required, Settings { roles: vec!["a".into(), "b".into()], ..EMPTY });
    assert_eq!((nested.generated, nested.list, nested.optional), (RpbPair::new("k"), vec![], None));
}

mod millis {
    use std::time::Duration;

    pub(super) fn to_wire(duration: &Duration) -> u64 {
        duration.as_millis().try_into().unwrap_or(u64::MAX)
    }

    #[expect(clippy::unnecessary_wraps, reason = "the derive requires it")]
    pub(super) fn from_wire(millis: u64) -> Option<Duration> {
        Some(Duration::from_millis(millis))
    }
}

mod non_zero {
    use std::num::NonZeroU32;

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "the derive requires it")]
    pub(super) fn to_wire(number: &NonZeroU32) -> u32 {
        number.get()
    }

    pub(super) fn from_wire(number: u32) -> Option<NonZeroU32> {
        NonZeroU32::new(number)
    }
}

/// A type with a codec of its own, whose `Default` is not zero.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Floor(u32);

impl Default for Floor {
    fn default() -> Self {
        Self(1)
    }
}

impl Writes<Floor> for Uint32 {
    fn write<'w>(value: &Floor, out: Writer<'w>) -> Writer<'w> {
        Self::write(&value.0, out)
    }

    fn is_zero(value: &Floor) -> bool {
        value.0 == 0
    }
}

impl<'a> Reads<'a, Floor> for Uint32 {
    fn read(input: &mut Reader<'a>, ctx: &mut Context<'a>) -> Result<Floor, DecodeError> {
        Self::read(input, ctx).map(Floor)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
#[riak(enum)]
#[repr(i32)]
enum Color {
    #[default]
    Red = 1,
    Green = 2,
    #[riak(other)]
    Other(i32),
}

#[derive(Debug, PartialEq, RiakMessage)]
struct Converted(
    #[riak(tag = 1, implicit, uint64, with = "millis")] Duration,
    #[riak(tag = 2, implicit, uint32)] Floor,
    #[riak(tag = 3, implicit, uint32, with = "non_zero")] NonZeroU32,
    #[riak(tag = 4, implicit, enum)] Color,
);

impl Default for Converted {
    fn default() -> Self {
        Self(Duration::from_secs(5), Floor(3), NonZeroU32::MAX, Color::Green)
    }
}

#[test]
fn an_absent_value_is_converted_from_zero_if_its_type_has_one() {
    assert_round_trips(&Converted(Duration::ZERO, Floor(0), NonZeroU32::MIN, Color::Red));
    assert_eq!(Converted::decode(&[]), Ok(Converted(Duration::ZERO, Floor(0), NonZeroU32::MAX, Color::Green)));
}

#[test]
fn an_open_enum_that_declares_no_zero_has_its_default_if_it_is_absent() {
    #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
    #[riak(enum)]
    #[repr(i32)]
    enum Plan {
        #[default]
        Free = 1,
        Pro = 2,
        #[riak(other)]
        Other(i32),
    }

    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct Account(#[riak(tag = 1, enum, implicit)] Plan, #[riak(tag = 2, enum)] BTreeMap<u32, Plan>);

    assert_eq!(Account::decode(b"\x12\x00"), Ok(Account(Plan::Free, [(0, Plan::Free)].into())));
    for plan in [Plan::Free, Plan::Pro, Plan::Other(0), Plan::Other(3)] {
        let account = Account(plan, BTreeMap::new());
        assert_round_trips(&account);
        let json = serde_json::to_string(&ProtoJson(&account)).unwrap();
        assert_eq!(serde_json::from_str::<ProtoJson<Account>>(&json).unwrap().0, account);
        assert_eq!(ProtoText(&account).to_string().parse::<ProtoText<Account>>().unwrap().0, account);
    }
}

#[derive(Debug, Default, PartialEq)]
enum Role {
    #[default]
    Member,
    Unknown,
}

mod lenient {
    use super::Role;

    pub(super) fn to_wire(role: &Role) -> &'static str {
        if *role == Role::Member { "member" } else { "unknown" }
    }

    #[expect(clippy::unnecessary_wraps, reason = "the derive requires it")]
    pub(super) fn from_wire(text: &str) -> Option<Role> {
        Some(if text == "member" { Role::Member } else { Role::Unknown })
    }
}

#[test]
fn an_absent_field_does_not_get_the_fallback_of_a_lenient_module() {
    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct User(#[riak(tag = 1, implicit, string, with = "lenient")] Role);

    assert_eq!(User::decode(&[]), Ok(User(Role::Member)));
    assert_round_trips(&User(Role::Unknown));
}

/// Panics for zero, which it never writes.
mod from_one {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "the derive requires it")]
    pub(super) fn to_wire(index: &u32) -> u32 {
        index + 1
    }

    #[expect(clippy::unnecessary_wraps, reason = "the derive requires it")]
    pub(super) fn from_wire(number: u32) -> Option<u32> {
        Some(number.checked_sub(1).expect("numbers begin with 1"))
    }
}

#[derive(Clone, Debug, PartialEq, RiakMessage)]
struct Step {
    #[riak(tag = 1, implicit, uint32, with = "from_one")]
    index: u32,
    #[riak(tag = 2, implicit, uint64, with = "millis")]
    pause: Duration,
}

impl Default for Step {
    fn default() -> Self {
        Self { index: 0, pause: Duration::from_secs(1) }
    }
}

#[test]
fn a_module_converts_zero_only_if_the_field_is_absent() {
    for pause in [Duration::ZERO, Duration::from_secs(2)] {
        let step = Step { index: 0, pause };
        assert_round_trips(&step);
        assert_round_trips(&Box::new(step.clone()));
        assert_round_trips(&Nested::new(step, RpbPair::new(""), None));
    }
}

#[test]
fn a_converted_field_keeps_its_value_if_a_later_part_of_the_message_lacks_it() {
    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct Steps(#[riak(tag = 1)] Step, #[riak(tag = 2)] Option<Box<Step>>);

    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct Plan(#[riak(tag = 1)] Steps);

    let plan = |step: Step| Plan(Steps(step.clone(), Some(Box::new(step))));
    let pause = Duration::from_secs(2);
    let parts = [plan(Step { index: 1, pause }), plan(Step { index: 2, pause: Duration::ZERO })];
    let (parts, expected) = (parts.map(|part| part.encode_to_vec()).concat(), plan(Step { index: 2, pause }));
    assert_eq!(Plan::decode(&parts).unwrap(), expected);
    // An empty first part lacks a required field, so the decoder starts again, and records the parts.
    assert_eq!(Plan::decode(&[b"\x0a\x00", &parts[..]].concat()).unwrap(), expected);
    let zero = plan(Step { index: 1, pause: Duration::ZERO });
    assert_eq!(Plan::decode(&[b"\x0a\x00", &zero.encode_to_vec()[..]].concat()).unwrap(), zero);
}

/// A hasher without `Default`.
#[derive(Debug)]
struct Seeded;

impl BuildHasher for Seeded {
    type Hasher = DefaultHasher;

    fn build_hasher(&self) -> DefaultHasher {
        DefaultHasher::new()
    }
}

#[derive(Debug, RiakMessage)]
struct Maps {
    #[riak(tag = 1, enum)]
    priorities: HashMap<u32, Priority, Seeded>,
    #[riak(tag = 2)]
    settings: BTreeMap<u32, Settings>,
    #[riak(tag = 3, key = uint32, uint32)]
    floors: BTreeMap<Floor, Floor>,
}

impl Default for Maps {
    fn default() -> Self {
        let mut priorities = HashMap::with_hasher(Seeded);
        priorities.insert(7, Priority::Normal);
        Self { priorities, settings: BTreeMap::new(), floors: BTreeMap::new() }
    }
}

#[test]
fn the_absent_key_and_value_of_an_entry_are_zero() {
    let maps = Maps::decode(b"\x0a\x00\x12\x00\x1a\x00").unwrap();
    assert_eq!(Vec::from_iter(maps.priorities), [(0, Priority::Low)]);
    assert_eq!(Vec::from_iter(maps.settings), [(0, EMPTY)]);
    assert_eq!(Vec::from_iter(maps.floors), [(Floor(0), Floor(0))]);
}

#[derive(Debug, PartialEq, RiakMessage)]
#[riak(borrowed = CachedRef)]
struct Cached {
    #[riak(tag = 1, implicit)]
    name: String,
    #[riak(skip)]
    tries: u32,
}

impl Default for Cached {
    fn default() -> Self {
        Self { name: "owned".into(), tries: 3 }
    }
}

/// No member can be moved out of this type.
impl Drop for Cached {
    fn drop(&mut self) {
        self.name.clear();
    }
}

#[derive(Debug, PartialEq, RiakMessage)]
#[riak(owned = Cached)]
struct CachedRef<'a> {
    #[riak(tag = 1, implicit)]
    name: &'a str,
    #[riak(skip)]
    tries: u32,
}

impl Default for CachedRef<'_> {
    fn default() -> Self {
        Self { name: "borrowed", tries: 4 }
    }
}

#[derive(Debug, PartialEq, RiakMessage)]
struct Cache(#[riak(tag = 1)] Cached);

impl Default for Cache {
    fn default() -> Self {
        Self(Cached { name: "nested".into(), tries: 5 })
    }
}

#[test]
fn skipped_members_come_from_default() {
    assert_eq!(Cached::decode(&[]), Ok(Cached { name: String::new(), tries: 3 }));
    assert_eq!(CachedRef::decode(&[]), Ok(CachedRef { name: "", tries: 4 }));
    assert_eq!(CachedRef::decode(&[]).unwrap().owned(), Cached::decode(&[]).unwrap());
    assert_round_trips(&Cache(Cached { name: String::new(), tries: 5 }));
}

mod reversed {
    pub(super) fn to_wire(bytes: &[u8]) -> Vec<u8> {
        bytes.iter().rev().copied().collect()
    }

    #[expect(clippy::unnecessary_wraps, reason = "the derive requires it")]
    pub(super) fn from_wire(bytes: &[u8]) -> Option<Vec<u8>> {
        Some(to_wire(bytes))
    }
}

mod byte {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "the derive requires it")]
    pub(super) fn to_wire(byte: &u8) -> u32 {
        u32::from(*byte)
    }

    pub(super) fn from_wire(number: u32) -> Option<u8> {
        number.try_into().ok()
    }
}

#[test]
fn a_module_converts_a_list_of_bytes_as_a_whole_or_to_numbers() {
    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct Lists(
        #[riak(tag = 1, bytes, with = "reversed")] Vec<u8>,
        #[riak(tag = 2, bytes, with = "reversed")] Vec<Vec<u8>>,
        #[riak(tag = 3, uint32, with = "byte")] Vec<u8>,
    );

    let lists = Lists(vec![1, 2], vec![vec![3, 4]], vec![5, 6]);
    assert_eq!(lists.encode_to_vec(), [0x0a, 2, 2, 1, 0x12, 2, 4, 3, 0x18, 5, 0x18, 6]);
    assert_round_trips(&lists);
}

#[test]
fn the_default_of_a_float_may_be_its_largest_or_smallest_value() {
    #[derive(Default, RiakMessage)]
    struct Range {
        #[riak(tag = 1, default = -3.4028235e38)]
        min: Option<f32>,
        #[riak(tag = 2, default = 3.4028235e38)]
        max: Option<f32>,
    }

    let range = Range::default();
    assert_eq!([range.min(), range.max()].map(f32::to_bits), [f32::MIN, f32::MAX].map(f32::to_bits));
}
