//! Tests of the built-in merges: their laws, their stored form, and the types that they can hold.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::fmt::Debug;
use std::time::Duration;

use fastrand::Rng;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::*;
use crate::typed::{Format, Json};

thread_local! {
    /// The time that stamps get, in microseconds since 1970; `None` for the system's clock.
    pub(super) static CLOCK: Cell<Option<u64>> = const { Cell::new(None) };
}

fn update() -> Walk {
    Walk::RecordChanges(Recording { kind: WriteKind::Update, path: Path::of("object"), keeps_plain: false })
}

fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap()
}

fn parse<T: DeserializeOwned>(json: &str) -> T {
    serde_json::from_str(json).unwrap()
}

/// Returns what an update at this time would store.
fn updated<T: MergeMember + Serialize + DeserializeOwned>(stored: &T, time: u64, change: impl FnOnce(&mut T)) -> T {
    CLOCK.set(Some(time));
    let [mut changed, baseline]: [T; 2] = [(); 2].map(|()| parse(&json(stored)));
    changed.walk(None, Walk::MarkStart(Start::Read(Path::of("object")))).unwrap();
    change(&mut changed);
    changed.walk(Some(&baseline), update()).unwrap();
    parse(&json(&changed))
}

fn merged<T: MergeMember + Clone>(newer: &T, older: &T) -> T {
    let mut merged = newer.clone();
    merged.merge_sibling(older.clone());
    merged
}

/// Compares stamps and removals, too.
#[derive(Clone)]
struct Exact<T>(T);

impl<T: Serialize> PartialEq for Exact<T> {
    fn eq(&self, other: &Self) -> bool {
        json(&self.0) == json(&other.0)
    }
}

impl<T: Serialize> Debug for Exact<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&json(&self.0))
    }
}

/// Checks the laws on random histories, whose writers have clocks between 1 and 4, so that stamps tie and go backwards.
fn check_histories<T>(first: &T, change: impl Fn(&mut T, &mut Rng))
where
    T: MergeMember + Clone + PartialEq + Debug + Serialize + DeserializeOwned,
{
    for seed in 0..150 {
        let rng = &mut Rng::with_seed(seed);
        let mut versions = vec![first.clone()];
        for _ in 0..8 {
            let read = merged(rng.choice(&versions).unwrap(), rng.choice(&versions).unwrap());
            let written = updated(&read, rng.u64(1..=4), |value| (0..rng.u8(1..=2)).for_each(|_| change(value, rng)));
            assert_eq!(Exact(merged(&read, &written)), Exact(written.clone()), "seed {seed}: a change was undone");
            versions.push(written);
        }
        let versions: Vec<_> = rng.choose_multiple(versions.into_iter().map(Exact), 5);
        let result = check_merge(&versions, |newer, older| newer.0.merge_sibling(older.0));
        result.unwrap_or_else(|fault| panic!("seed {seed}: {fault}"));
    }
}

fn change_set(set: &mut MergeSet<u8>, rng: &mut Rng) {
    match rng.u8(..5) {
        0 | 1 => _ = set.insert(rng.u8(..3)),
        2 | 3 => _ = set.remove(&rng.u8(..3)),
        _ => *set = [rng.u8(..3)].into(),
    }
}

#[test]
fn merges_are_commutative_associative_and_idempotent() {
    check_histories(&Latest::new(0), |value, rng| *value = rng.u8(..3).into());
    check_histories(&MergeSet::from([0]), change_set);
    check_histories(&MergeMap::from([(0, Latest::new(0))]), |map, rng| match rng.u8(..6) {
        0 | 1 => _ = map.insert(rng.u8(..2), rng.u8(..3).into()),
        2 => map.entry(rng.u8(..2)).or_default().set(rng.u8(..3)),
        3 | 4 => _ = map.remove(&rng.u8(..2)),
        _ => *map = [(rng.u8(..2), rng.u8(..3).into())].into(),
    });
    check_histories(&MergeMap::<u8, MergeSet<u8>>::new(), |map, rng| match rng.u8(..4) {
        0 => _ = map.remove(&rng.u8(..2)),
        _ => change_set(map.entry(rng.u8(..2)).or_default(), rng),
    });
}

#[test]
fn a_tie_does_not_depend_on_the_order_of_a_hash_map() {
    let stored = Latest::new(HashMap::<u8, u8>::new());
    let winners = (0..20).map(|_| {
        let [one, other] = [0..9, 1..10].map(|keys| updated(&stored, 5, |map| map.extend(keys.map(|key| (key, key)))));
        merged(&one, &other).contains_key(&0)
    });
    assert_eq!(winners.collect::<HashSet<_>>().len(), 1);
}

#[test]
fn an_equal_value_is_no_change() {
    let closed = updated(&Latest::<String>::from("open"), 5, |status| *status = "closed".into());
    assert_eq!(json(&updated(&closed, 9, |status| *status = "closed".into())), json(&closed));
    let (mut nan, stored) = (Latest::new([f64::NAN, 1.0]), Latest::decoded([f64::NAN, 1.0]));
    nan.walk(Some(&stored), update()).unwrap();
    assert_eq!(json(&nan), "[null,1.0]");
    nan[1] = 2.0;
    nan.walk(Some(&stored), update()).unwrap();
    assert_eq!(json(&nan), r#"{"$at":9,"$value":[null,2.0]}"#);
}

#[test]
fn a_removal_wins_over_a_later_concurrent_edit() {
    let stored = MergeMap::from([(1, Latest::<String>::from("secret"))]);
    let (removed, edited) =
        (updated(&stored, 5, |map| map.clear()), updated(&stored, 9, |map| _ = map.insert(1, "x".into())));
    assert_eq!(json(&merged(&edited, &removed)), r#"{"$removed":{"1":5}}"#);
}

#[test]
fn the_default_in_a_new_entry_loses_to_a_value() {
    let stored = MergeMap::<u8, Latest<u8>>::new();
    let set = updated(&stored, 5, |map| map.entry(1).or_default().set(7));
    let later_default = updated(&stored, 9, |map| _ = map.entry(1).or_default());
    assert_eq!(merged(&later_default, &set)[&1], 7);
}

#[test]
fn an_element_that_was_forgotten_can_be_inserted_beside_a_concurrent_write() {
    let removed = updated(&updated(&MergeSet::from([1, 2]), 5, |set| _ = set.remove(&1)), 90, |set| set.clear());
    let forgotten = updated(&removed, 100, |set| set.forget_removals(Duration::from_micros(50)));
    assert_eq!(json(&forgotten), r#"[{"$removed":[2,90]},{"$forgotten":5}]"#);
    let inserted = updated(&forgotten, 101, |set| _ = set.insert(1));
    for merged in [merged(&inserted, &removed), merged(&removed, &inserted)] {
        assert_eq!(json(&merged), r#"[1,{"$removed":[2,90]},{"$forgotten":5}]"#);
    }
    // A slow clock does not make the next removal count as forgotten.
    assert!(merged(&inserted, &updated(&inserted, 1, |set| set.clear())).is_empty());
}

#[test]
fn keep_plain_stamps_only_what_has_stamps() {
    type Map = MergeMap<u8, Latest<u8>>;
    let write = |stored: &str| {
        CLOCK.set(Some(9));
        let mut changed = Map::from([(1, 7.into()), (3, 3.into())]);
        keep_plain(&mut changed, Some(&parse(stored)), update()).unwrap();
        json(&changed)
    };
    assert_eq!(write(r#"{"1":1,"2":2}"#), r#"{"1":7,"3":3}"#);
    assert_eq!(
        write(r#"{"1":{"$at":5,"$value":1},"2":2,"$removed":{"4":5}}"#),
        r#"{"1":{"$at":9,"$value":7},"3":3,"$removed":{"2":9,"4":5}}"#
    );
}

type Document = (Latest<String>, MergeSet<String>, MergeMap<u32, Latest<bool>>);

/// Returns a value with each part of the stored form.
fn document() -> Document {
    let map = MergeMap::from([(1, false.into()), (2, false.into()), (3, false.into()), (4, false.into())]);
    let map = updated(&updated(&map, 5, |map| _ = map.remove(&4)), 1_799_152_415_123_456, |map| {
        map.forget_removals(Duration::from_secs(1));
        map.remove(&3);
        map.insert(2, true.into());
    });
    let set = updated(&MergeSet::from(["a".into(), "b".into()]), 6, |set| _ = set.remove("b"));
    (updated(&"open".into(), 7, |status| *status = "closed".into()), set, map)
}

/// These bytes are in users' buckets, so every later release has to read them.
#[test]
fn the_stored_form_is_pinned() {
    let stored = concat!(
        r#"[{"$at":7,"$value":"closed"},["a",{"$removed":["b",6]}],"#,
        r#"{"1":false,"2":{"$at":1799152415123456,"$value":true},"$removed":{"3":1799152415123456},"$forgotten":5}]"#
    );
    assert_eq!(json(&document()), stored);
    assert_eq!(json(&parse::<Document>(stored)), stored);
    // Another program may sort the keys.
    assert_eq!(json(&parse::<Latest<u8>>(r#"{"$value":1,"$at":7}"#)), r#"{"$at":7,"$value":1}"#);
}

#[cfg(all(feature = "cbor", feature = "msgpack"))]
#[test]
fn the_binary_stored_forms_are_pinned() {
    fn check<F: Format<Document>>(stored: &'static [u8]) {
        assert_eq!(F::encode(&document()).unwrap().as_slice(), stored);
        assert_eq!(json(&F::decode(&stored.into()).unwrap()), json(&document()));
    }
    check::<crate::typed::Cbor>(
        b"\x83\xa2c$at\x07f$valuefclosed\x82aa\xa1h$removed\x82ab\x06\xa4\x01\xf4\x02\xa2c$at\x1b\x00\x06\x64\x51\xd0\x99\xa8\x00\
          f$value\xf5h$removed\xa1\x03\x1b\x00\x06\x64\x51\xd0\x99\xa8\x00j$forgotten\x05",
    );
    check::<crate::typed::MessagePack>(
        b"\x93\x82\xa3$at\x07\xa6$value\xa6closed\x92\xa1a\x81\xa8$removed\x92\xa1b\x06\x84\x01\xc2\x02\x82\xa3$at\
          \xcf\x00\x06\x64\x51\xd0\x99\xa8\x00\xa6$value\xc3\xa8$removed\x81\x03\xcf\x00\x06\x64\x51\xd0\x99\xa8\x00\xaa$forgotten\x05",
    );
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Shape {
    Unit,
    Newtype(u8),
    Tuple(u8, u8),
    Struct { side: u8 },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Id<T>(T);

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Price {
    cents: u64,
    currency: Option<String>,
}

/// Checks in each format that `plain` is stored like `wrapped`, and is read as it.
fn check_reads<P, W>(plain: &P, wrapped: &W)
where
    P: Serialize + DeserializeOwned,
    W: Serialize + DeserializeOwned + PartialEq + Debug,
{
    fn check<F: Format<P> + Format<W>, P, W: PartialEq + Debug>(plain: &P, wrapped: &W) {
        let stored = F::encode(plain).unwrap();
        assert_eq!(F::encode(wrapped).unwrap(), stored);
        assert_eq!(<F as Format<W>>::decode(&stored).unwrap(), *wrapped);
    }
    check::<Json, P, W>(plain, wrapped);
    #[cfg(feature = "cbor")]
    check::<crate::typed::Cbor, P, W>(plain, wrapped);
    #[cfg(feature = "msgpack")]
    check::<crate::typed::MessagePack, P, W>(plain, wrapped);
}

fn check_value<T: Clone + Ord + Debug + Serialize + DeserializeOwned>(value: T) {
    check_reads(&value, &Latest::new(value.clone()));
    check_reads(&vec![value.clone()], &MergeSet::from([value.clone()]));
    let mut stamped = Latest::new(value.clone());
    stamped.walk(None, update()).unwrap();
    check_reads(&stamped, &stamped);
    let removed = updated(&MergeSet::from([value]), 5, |set| set.clear());
    check_reads(&removed, &removed);
}

fn check_key<K: Clone + Ord + Debug + Serialize + DeserializeOwned>(key: K) {
    let (plain, map) = (BTreeMap::from([(key.clone(), 1)]), MergeMap::from([(key, Latest::new(1))]));
    check_reads(&plain, &map);
    check_value(plain);
    let removed = updated(&map, 5, |map| map.clear());
    check_reads(&removed, &removed);
}

#[test]
fn the_plain_form_of_each_type_is_read() {
    let price = Price { cents: 5, currency: None };
    check_value((true, -1, u64::MAX, 'x', ()));
    check_value(Id(Some(Id("text".to_owned()))));
    check_value(None::<Price>);
    check_value(Some(price.clone()));
    check_value(vec![price]);
    check_value(BTreeMap::<u8, u8>::new());
    check_value(std::net::Ipv4Addr::LOCALHOST);
    check_value(std::time::UNIX_EPOCH);
    check_value(riak_runtime::Blob::from(b"\xff\x00"));
    [Shape::Unit, Shape::Newtype(1), Shape::Tuple(1, 2), Shape::Struct { side: 1 }].into_iter().for_each(check_value);
    check_reads(&0.1_f32, &Latest::new(0.1_f32));
    check_key("7".to_owned());
    check_key(Id(u64::MAX));
    check_key(-1);
    check_key(true);
    check_key(Shape::Unit);
}

#[test]
fn only_an_option_may_be_absent() {
    #[derive(Debug, Deserialize)]
    struct Ticket {
        assignee: Latest<Option<String>>,
        title: Latest<String>,
    }
    let ticket: Ticket = parse(r#"{"title":"Help"}"#);
    assert_eq!((&*ticket.assignee, &**ticket.title), (&None, "Help"));
    assert!(serde_json::from_str::<Ticket>("{}").unwrap_err().to_string().contains("missing field `title`"));
}

#[test]
fn a_value_that_looks_like_stamps_is_refused() {
    let forged = || BTreeMap::from([("$at".to_owned(), 1), ("$value".to_owned(), 2)]);
    assert!(Json::encode(&Latest::new(serde_json::to_value(forged()).unwrap())).is_err());
    let fault = Json::encode(&MergeMap::from([("$removed".to_owned(), Latest::new(forged()))])).unwrap_err();
    assert!(fault.reason.contains("cannot have the key $removed"), "{fault}");
}

#[test]
fn a_list_with_a_repeated_key_is_refused() {
    let read = |list| {
        MergeMap::deserialize_list(&mut serde_json::Deserializer::from_str(list), |pair: &Latest<(u8, u8)>| pair.0)
    };
    assert_eq!(json(&read("[[2,0],[1,0]]").unwrap()), r#"{"1":[1,0],"2":[2,0]}"#);
    assert!(read("[[1,0],[1,5]]").unwrap_err().to_string().contains("two elements of the list have the same key"));
}

fn may_grow<T: GrowOnly>(stored: &T, mut changed: T) -> bool {
    changed.walk_collection(Some(stored), update()).is_ok()
}

#[test]
fn grow_only_refuses_removals_and_edits() {
    let list = vec![1, 1, 2];
    assert!(may_grow(&list, vec![1, 1, 2, 1, 3]));
    assert!(!may_grow(&list, vec![2, 1, 1]));
    assert!(!may_grow(&list, vec![0, 1, 1, 2]));
    assert!(!may_grow(&list, vec![1, 2, 2]));
    assert!(!may_grow(&BTreeSet::from([1]), BTreeSet::from([2])));
    let map = HashMap::from([("a", HashSet::from([1]))]);
    assert!(may_grow(&map, HashMap::from([("a", HashSet::from([1, 2])), ("b", HashSet::new())])));
    assert!(!may_grow(&map, HashMap::from([("a", HashSet::new())])));
    assert!(!may_grow(&map, HashMap::new()));
}

#[test]
fn grow_only_keeps_all_elements_and_merges_the_values_of_maps() {
    // Each sibling has changed another key.
    let (newer, older) = ([("a", vec![1, 2]), ("b", vec![1])], [("a", vec![1]), ("b", vec![1, 3]), ("c", vec![4])]);
    let expected = [("a", vec![1, 2]), ("b", vec![1, 3]), ("c", vec![4])];
    let (mut ordered, mut hashed) = (BTreeMap::from(newer.clone()), HashMap::from(newer));
    ordered.unite(older.clone().into());
    hashed.unite(older.into());
    assert_eq!((ordered, hashed), (expected.clone().into(), expected.into()));
    let mut list = vec![7, 5];
    list.unite(vec![5, 5, 6, 5]);
    assert_eq!(list, [7, 5, 5, 6, 5]);
}

#[test]
fn a_set_keeps_the_newer_of_two_equal_elements() {
    // Equal texts in different allocations, which only their addresses tell apart.
    let [newer, older] = ["a", "a"].map(String::from);
    let mut ordered = BTreeSet::from([newer.as_str()]);
    ordered.unite(BTreeSet::from([older.as_str(), "b"]));
    let mut hashed = HashSet::from([newer.as_str()]);
    hashed.unite(HashSet::from([older.as_str(), "b"]));
    assert_eq!((ordered.len(), hashed.len()), (2, 2));
    assert_eq!([ordered.get("a"), hashed.get("a")].map(|kept| kept.unwrap().as_ptr()), [newer.as_ptr(); 2]);
}

#[test]
fn a_change_is_found_by_all_that_is_stored() {
    /// Compares only its id.
    #[derive(Clone, Serialize, Deserialize)]
    struct Owner {
        id: u8,
        queue: Vec<u8>,
        skills: HashSet<u8>,
        levels: HashMap<u8, u8>,
    }

    impl PartialEq for Owner {
        fn eq(&self, other: &Self) -> bool {
            self.id == other.id
        }
    }

    let owner = || Owner { id: 1, queue: vec![1, 2], skills: (0..50).collect(), levels: (0..50).zip(0..).collect() };
    let is_stamped = |change: &dyn Fn(&mut Latest<Owner>)| json(&updated(&owner().into(), 5, change)).contains("$at");
    assert!(is_stamped(&|stored| stored.queue.push(1)));
    assert!(is_stamped(&|stored| _ = stored.skills.remove(&7)));
    assert!(is_stamped(&|stored| stored.levels.extend([(1, 2), (2, 1)])));
    assert!(is_stamped(&|stored| *stored = parse(&json(&Owner { queue: vec![], ..owner() }))));
    assert!(!is_stamped(&|stored| stored.set(owner())));
}

#[test]
fn an_equal_value_with_a_nonce_is_no_change() {
    #[derive(PartialEq)]
    struct Secret;

    impl Serialize for Secret {
        fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.serialize_u64(fastrand::u64(..))
        }
    }

    let mut secret = Latest::new(Secret);
    secret.walk(Some(&Latest::decoded(Secret)), update()).unwrap();
    assert!(!json(&secret).contains("$at"));
}

#[test]
fn an_update_forgets_its_own_removals() {
    let stored = updated(&MergeSet::from([1, 2, 3]), 70, |set| _ = set.remove(&1));
    for change in [
        |set: &mut MergeSet<u8>| _ = (set.remove(&2), set.forget_removals(Duration::ZERO)),
        |set: &mut MergeSet<u8>| _ = (set.forget_removals(Duration::ZERO), set.remove(&2)),
    ] {
        assert_eq!(json(&updated(&stored, 90, change)), r#"[3,{"$forgotten":70}]"#);
        assert_eq!(json(&updated(&stored, 5, change)), r#"[3,{"$forgotten":70}]"#, "with a slow clock");
        let mut merged = updated(&stored, 90, change);
        merged.merge_sibling(updated(&stored, 80, |set| _ = set.remove(&3)));
        assert!(!merged.contains(&3), "the removal of a concurrent write still counts");
    }
}

#[test]
fn a_change_that_cannot_get_a_greater_stamp_is_refused() {
    fn fault<T: MergeMember + DeserializeOwned>(stored: &str, change: fn(&mut T)) -> Option<ValueFault> {
        let stored = stored.replace("MAX", &u64::MAX.to_string());
        let mut changed = parse(&stored);
        change(&mut changed);
        changed.walk(Some(&parse(&stored)), update()).err()
    }
    let latest = r#"{"$at":MAX,"$value":1}"#;
    assert!(fault::<Latest<u8>>(latest, |value| value.set(2)).unwrap().reason.contains("greatest possible"));
    assert_eq!(fault::<Latest<u8>>(latest, |value| value.set(1)), None);
    assert!(fault::<MergeSet<u8>>(r#"[1,{"$removed":[1,MAX]}]"#, |set| set.clear()).is_some());
    assert!(fault::<MergeSet<u8>>(r#"[1,{"$forgotten":MAX}]"#, |set| set.clear()).is_some());
}

#[test]
fn a_stamp_is_read_from_a_whole_float() {
    let stored = r#"[{"$at":1.799152415123456E15,"$value":"a"},[{"$removed":["b",6.0]}],{"$removed":{"3":7.0}}]"#;
    let expected = r#"[{"$at":1799152415123456,"$value":"a"},[{"$removed":["b",6]}],{"$removed":{"3":7}}]"#;
    assert_eq!(json(&parse::<Document>(stored)), expected);
    for stamp in ["1.5", "-1", "1e30"] {
        let error = serde_json::from_str::<Latest<u8>>(&format!(r#"{{"$at":{stamp},"$value":1}}"#)).unwrap_err();
        assert!(error.to_string().contains("whole microseconds"), "{error}");
    }
}

#[test]
fn a_removed_number_is_read_under_flatten() {
    #[derive(Serialize, Deserialize)]
    struct Post {
        #[serde(flatten)]
        thread: Thread,
    }

    #[derive(Serialize, Deserialize)]
    struct Thread {
        comments: MergeMap<u64, Latest<u8>>,
    }

    let stored = r#"{"comments":{"1":1,"$removed":{"2":5}}}"#;
    assert_eq!(json(&parse::<Post>(stored)), stored);
}
