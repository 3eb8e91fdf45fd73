//! Updates of many rows, each of which needs probes. The bytes that they decode have to grow linearly.

use super::enums::Priority;
use super::everyday::{Encrypted, Price, Time};
use super::wrong_guesses::State;
use super::*;

#[derive(Serialize, Deserialize)]
struct Row<T = Time> {
    id: u32,
    value: T,
}

fn time(id: u32) -> Value {
    format!("{id}.000Z").into()
}

fn row(id: u32) -> Value {
    json!({"id": id, "value": time(id)})
}

fn rows(len: u32) -> Value {
    (0..len).map(row).collect()
}

fn renumber<'r, T: 'r>(rows: impl IntoIterator<Item = &'r mut Row<T>>) {
    rows.into_iter().for_each(|row| row.id += 100_000);
}

/// Edits each row of a list, whose stored `value` has to stay as it is.
#[track_caller]
fn assert_rows_are_linear<T: Serialize + DeserializeOwned>(value: fn(u32) -> Value) {
    let store = |len| (0..len).map(|id| json!({"id": id, "value": value(id)})).collect();
    let written = assert_linear(store, |rows: &mut Vec<Row<T>>| renumber(rows));
    assert_eq!(written[999], json!({"id": 100_999, "value": value(999)}));
}

#[test]
fn rows_with_respelled_names_aliases_and_earlier_versions() {
    #[derive(Serialize, Deserialize)]
    struct Contact {
        #[serde(alias = "mail")]
        email: String,
    }

    assert_rows_are_linear::<Priority>(|_| json!("normal"));
    assert_rows_are_linear::<Contact>(|id| json!({"mail": id.to_string()}));
    assert_rows_are_linear::<Price>(|id| json!({"version": 1, "amount": id + 1}));
    assert_rows_are_linear::<Vec<Time>>(|id| json!([time(id), time(id + 1)]));
}

#[test]
fn rows_of_many_variants() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Event {
        Task { at: Priority },
        Due { at: Time },
    }

    assert_rows_are_linear::<Event>(|id| {
        if id % 2 == 0 { json!({"type": "Task", "at": "normal"}) } else { json!({"type": "Due", "at": time(id)}) }
    });
}

#[test]
fn rows_with_a_nonce() {
    let store = |len| (0..len).map(|id| json!({"id": id, "value": [Encrypted(7), time(id)]})).collect();
    assert_linear(store, |rows: &mut Vec<Row<(Encrypted, Time)>>| _ = rows.pop());
}

#[test]
fn rows_beside_other_large_members_and_under_an_alias() {
    #[derive(Serialize, Deserialize)]
    struct Log {
        text: String,
        #[serde(alias = "entries")]
        rows: Vec<Row>,
        archive: (u32, BTreeMap<String, Row>),
    }

    let store = |len| {
        let archive: Value = (0..len).map(|id| (id.to_string(), row(id))).collect();
        json!({"text": "x".repeat(100 * len as usize), "entries": rows(len), "archive": [1, archive], "note": rows(len)})
    };
    assert_linear(store, |log: &mut Log| renumber(log.rows.iter_mut().chain(log.archive.1.values_mut())));
}

#[test]
fn rows_beside_a_large_member_that_cannot_be_shortened() {
    #[derive(Serialize, Deserialize)]
    struct Log {
        rows: Vec<Row>,
        signed: (Time, Vec<Row>),
    }

    let store = |len| json!({"rows": rows(len), "signed": [format!("{}Z", "0".repeat(600)), rows(len)]});
    assert_linear(store, |log: &mut Log| renumber(&mut log.rows));
}

#[test]
fn rows_of_a_list_that_is_converted_to_a_map() {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Stored {
        List(Vec<Row<u32>>),
        Map(BTreeMap<String, Row<u32>>),
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "Stored")]
    struct ById(BTreeMap<String, Row<u32>>);

    impl From<Stored> for ById {
        fn from(stored: Stored) -> Self {
            match stored {
                Stored::List(rows) => Self(rows.into_iter().map(|row| (row.id.to_string(), row)).collect()),
                Stored::Map(rows) => Self(rows),
            }
        }
    }

    let list = |len| (0..len).map(|id| json!({"id": id, "value": 2})).collect::<Value>();
    let written = assert_linear(list, |rows: &mut ById| _ = rows.0.remove("1"));
    assert_eq!((written.get("1"), &written["2"]), (None, &json!({"id": 2, "value": 2})));
}

#[test]
fn rows_of_a_list_that_a_conversion_renames() {
    #[derive(Deserialize)]
    struct StoredOrder {
        items: Option<Vec<Row>>,
        lines: Option<Vec<Row>>,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredOrder")]
    struct Order {
        lines: Vec<Row>,
    }

    impl From<StoredOrder> for Order {
        fn from(StoredOrder { items, lines }: StoredOrder) -> Self {
            Self { lines: lines.or(items).unwrap_or_default() }
        }
    }

    let written = assert_linear(|len| json!({"items": rows(len)}), |order: &mut Order| _ = order.lines.pop());
    assert_eq!((written.get("items"), written["lines"].as_array().map(Vec::len)), (None, Some(999)));
}

#[test]
fn rows_of_a_list_that_a_conversion_sums_up() {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum StoredOrder {
        List(Vec<Row>),
        Struct { rows: Vec<Row> },
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredOrder")]
    struct Order {
        rows: Vec<Row>,
        count: usize,
    }

    impl From<StoredOrder> for Order {
        fn from((StoredOrder::List(rows) | StoredOrder::Struct { rows }): StoredOrder) -> Self {
            Self { count: rows.len(), rows }
        }
    }

    let written = assert_linear(rows, |order: &mut Order| order.rows[0].id = 5000);
    assert_eq!((&written["rows"][0]["id"], &written["count"]), (&json!(5000), &json!(1000)));
}

#[test]
fn rows_beside_many_other_fields() {
    #[derive(Serialize, Deserialize)]
    struct Log {
        rows: Vec<Row>,
    }

    for fields in [30, 70] {
        let store = |len| {
            let text = |id| "x".repeat(if id < 30 { 4 * len as usize / 10 } else { 1 });
            let mut log: Value = (0..fields).map(|id| (format!("text{id}"), text(id))).collect();
            log["rows"] = rows(len);
            log
        };
        assert_linear(store, |log: &mut Log| renumber(&mut log.rows));
    }
}

#[test]
fn rows_with_a_set_of_encrypted_elements() {
    #[derive(PartialEq, Eq, Hash, Serialize, Deserialize)]
    struct Key {
        name: String,
        secret: Sealed,
    }

    /// Is written with a nonce, and refuses any other text.
    #[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
    #[serde(try_from = "String", into = "String")]
    struct Sealed;

    impl TryFrom<String> for Sealed {
        type Error = &'static str;

        fn try_from(text: String) -> Result<Self, Self::Error> {
            text.starts_with("sealed").then_some(Self).ok_or("not sealed")
        }
    }

    impl From<Sealed> for String {
        fn from(Sealed: Sealed) -> Self {
            format!("sealed {}", fastrand::u64(..))
        }
    }

    let keys = || ["a", "b"].map(|name| json!({"name": name, "secret": Sealed}));
    let stored = (0..30).map(|id| json!({"id": id, "value": keys()})).collect::<Value>().to_string();
    update_bytes::<Json, _>(&[stored.into()], |rows: &mut Vec<Row<HashSet<Key>>>| renumber(rows)).unwrap();
}

#[test]
fn rows_inside_an_untagged_enum() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Versions {
        Second { groups: Vec<Vec<Row>> },
        First { seen: BTreeMap<String, Time> },
    }

    let change = |versions: &mut Versions| match versions {
        Versions::Second { groups } => renumber(groups.iter_mut().flatten()),
        Versions::First { seen } => seen.values_mut().for_each(|time| time.0.insert(0, 'x')),
    };
    assert_linear(|len| json!({"groups": [rows(len)]}), change);
    assert_linear(|len| json!({"seen": (0..len).map(|id| (id.to_string(), time(id))).collect::<Value>()}), change);
}

#[test]
fn rows_inside_a_catch_all_or_a_flattened_option() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum OrRaw {
        Known(Optional),
        Raw(Value),
    }

    #[derive(Serialize, Deserialize)]
    struct Optional {
        #[serde(flatten)]
        log: Option<Log>,
    }

    #[derive(Serialize, Deserialize)]
    struct Log {
        rows: Vec<Row>,
    }

    let change = |value: &mut OrRaw| {
        let OrRaw::Known(Optional { log: Some(log) }) = value else { unreachable!() };
        renumber(&mut log.rows);
    };
    assert_linear(|len| json!({"rows": rows(len)}), change);
}

#[test]
fn rows_beside_a_long_text_in_each_format() {
    let stored = json!(["x".repeat(1 << 20), rows(400)]);
    update(&stored, |(_, rows): &mut (String, Vec<Row>)| renumber(rows)).unwrap();
}

#[test]
fn rows_beside_a_long_text_inside_an_untagged_enum() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum OrRaw {
        Known { text: String, rows: Vec<Row> },
        Raw(Value),
    }

    let change = |value: &mut OrRaw| {
        let OrRaw::Known { rows, .. } = value else { unreachable!() };
        renumber(rows);
    };
    assert_linear(|len| json!({"text": "x".repeat(100 * len as usize), "rows": rows(len)}), change);
}

/// The new maps are probed in excerpts only if each decoder streams them. Otherwise the probes would reach their limit.
#[test]
fn entries_with_hidden_data_that_are_removed_from_many_maps_in_each_format() {
    #[derive(Serialize, Deserialize)]
    struct Diary {
        text: String,
        days: BTreeMap<String, BTreeMap<String, Address>>,
    }

    let diary = |day: Value| {
        let days: Value = (0..400).map(|id: u32| (id.to_string(), day.clone())).collect();
        json!({"text": "x".repeat(1 << 20), "days": days})
    };
    let remove = |diary: &mut Diary| diary.days.values_mut().for_each(|day| _ = day.remove("b"));
    let written = update(&diary(json!({"a": ulm(), "b": bonn()})), remove).unwrap();
    assert!(written == diary(json!({"a": ulm()})), "the values differ");
}

#[test]
fn entries_that_are_removed_from_many_maps() {
    let store = |len| (0..len).map(|id: u32| (id.to_string(), json!({"a": time(id), "b": time(id)}))).collect();
    assert_linear(store, |days: &mut BTreeMap<String, BTreeMap<String, Time>>| {
        for day in days.values_mut() {
            day.remove("b");
        }
    });
}

#[test]
fn known_variants_that_are_named_like_the_fallback_of_an_overwritten_one() {
    #[derive(Serialize, Deserialize)]
    enum Category {
        Other,
    }

    let store = |len| json!(["Paid", vec!["Other"; len as usize]]);
    assert_linear(store, |(state, _): &mut (State, Vec<Category>)| *state = State::Open);
}

#[test]
fn rows_in_short_nested_collections() {
    type Groups = BTreeMap<String, BTreeMap<String, Vec<Row>>>;
    let group = || (0..10).map(|id| (id.to_string(), rows(10))).collect::<Value>();
    let store = |len| (0..len / 100).map(|id| (id.to_string(), group())).collect();
    assert_linear(store, |groups: &mut Groups| renumber(groups.values_mut().flat_map(BTreeMap::values_mut).flatten()));
}

#[test]
fn nodes_of_a_tree() {
    #[derive(Serialize, Deserialize)]
    struct Node {
        row: Row,
        children: Vec<Self>,
    }

    fn tree(len: u32) -> Value {
        let children = if len < 2 { vec![] } else { vec![tree(len / 2); 2] };
        json!({"row": row(len), "children": children})
    }

    fn visit(node: &mut Node) {
        node.row.id += 100_000;
        node.children.iter_mut().for_each(visit);
    }

    assert_linear(tree, visit);
}

#[test]
fn an_element_that_is_added_to_a_set_of_respelled_times() {
    #[derive(PartialEq, Eq, Hash, Serialize, Deserialize)]
    #[serde(from = "Time")]
    struct Key(String);

    impl From<Time> for Key {
        fn from(time: Time) -> Self {
            Self(time.0)
        }
    }

    let written =
        assert_linear(|len| (0..len).map(time).collect(), |set: &mut HashSet<Key>| _ = set.insert(Key("Z".into())));
    assert_eq!(written.as_array().unwrap().len(), 1001);
}

#[test]
fn elements_and_entries_with_hidden_data_that_are_removed() {
    let element = |id| json!({"city": format!("c{id}"), format!("field{id}"): id});
    let store = |len| {
        let named: Value = (0..len).map(|id: u32| (id.to_string(), element(id))).collect();
        json!({"age": 1, "former": (0..len).map(element).collect::<Value>(), "named": named})
    };
    let written = assert_linear(store, |user: &mut User| {
        user.former.reverse();
        user.former.truncate(user.former.len() / 2);
        user.named.retain(|name, _| name.ends_with('1'));
    });
    let former: Value = (500..1000).rev().map(element).collect();
    let named: Value = (1..1000).step_by(10).map(|id| (id.to_string(), element(id))).collect();
    assert!(written == json!({"age": 1, "former": former, "named": named}), "the values differ");
}

#[test]
fn entries_with_hidden_data_that_are_removed_from_a_flattened_map() {
    #[derive(Serialize, Deserialize)]
    struct Team {
        size: u32,
        #[serde(flatten)]
        homes: BTreeMap<String, Address>,
    }

    let store = |len: u32| (0..len).map(|id| (id.to_string(), ulm())).chain([("size".into(), json!(len))]).collect();
    let written = assert_linear(store, |team: &mut Team| team.homes.retain(|name, _| name == "7"));
    assert_eq!(written, json!({"size": 1000, "7": ulm()}));
}

/// A list that has to have at least `MIN` rows.
#[derive(Serialize, Deserialize)]
#[serde(try_from = "Vec<Row>")]
struct AtLeast<const MIN: usize>(Vec<Row>);

impl<const MIN: usize> TryFrom<Vec<Row>> for AtLeast<MIN> {
    type Error = &'static str;

    fn try_from(rows: Vec<Row>) -> Result<Self, Self::Error> {
        if rows.len() >= MIN { Ok(Self(rows)) } else { Err("too short") }
    }
}

#[test]
fn rows_of_a_list_with_a_small_minimum_length() {
    assert_linear(rows, |list: &mut AtLeast<3>| renumber(&mut list.0));
}

#[test]
fn rows_that_cannot_be_read_alone_can_be_edited_only_in_small_numbers() {
    // Long texts keep the test fast, because the budget counts bytes.
    let row = |id| json!({"id": id, "value": format!("{id}{}.000Z", "0".repeat(400))});
    let stored = [Blob::from((0..1000).map(row).collect::<Value>().to_string())];
    update_bytes::<Json, _>(&stored, |list: &mut AtLeast<1000>| renumber(&mut list.0[..10])).unwrap();
    let fault = update_bytes::<Json, _>(&stored, |list: &mut AtLeast<1000>| renumber(&mut list.0)).unwrap_err();
    assert!(fault.reason.contains("has reached its limit"), "{fault}");
}
