//! Types with their own code for reading or writing, which sorts, skips or converts what is stored.

use serde::Deserializer;

use super::wrong_guesses::State;
use super::*;

#[test]
fn a_list_that_the_type_sorts_by_a_key_is_not_paired_by_position() {
    #[derive(Serialize, Deserialize)]
    struct Task {
        id: String,
        rank: u32,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "Vec<Task>")]
    struct ByRank(Vec<Task>);

    impl From<Vec<Task>> for ByRank {
        fn from(mut tasks: Vec<Task>) -> Self {
            tasks.sort_by_key(|task| task.rank);
            Self(tasks)
        }
    }

    let task = |id, rank| json!({"id": id, "rank": rank, "owner": id});
    let tasks = json!([task("a", 2), task("b", 2), task("c", 1)]);
    assert_eq!(update(&tasks, |tasks: &mut ByRank| _ = tasks.0.remove(0)), Ok(json!([tasks[0], tasks[1]])));
}

#[test]
fn an_unknown_key_is_not_lost_beside_a_stored_fallback() {
    type Counts = BTreeMap<State, u32>;
    for counts in [json!({"Other": 2, "Paid": 30}), json!({"Other": 1, "Paid": 1})] {
        let add = |counts: &mut Counts| *counts.get_mut(&State::Other).unwrap() += 5;
        assert_refused(update(&counts, add), "");
        assert_refused(update(&counts, Counts::clear), "");
        assert_refused(update(&json!([[0, counts]]), |rows: &mut Vec<(u32, Counts)>| rows[0].0 = 1), "[0][1]");
    }
}

/// Reads anything but a small integer as `None`.
fn lenient<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<u8>, D::Error> {
    Ok(u8::deserialize(Value::deserialize(deserializer)?).ok())
}

#[test]
fn a_number_that_a_lenient_field_cannot_read_is_undeclared_data() {
    #[derive(Serialize, Deserialize)]
    struct Line {
        id: u32,
        #[serde(default, deserialize_with = "lenient")]
        count: Option<u8>,
        #[serde(default, deserialize_with = "lenient", skip_serializing_if = "Option::is_none")]
        size: Option<u8>,
    }

    let remove_and_edit = |lines: &mut Vec<Line>| {
        lines.remove(0);
        lines[0].id = 3;
    };
    for field in ["count", "size"] {
        for number in [json!(2.5), json!(300), json!(-1)] {
            let stored = json!([{"id": 1, field: number}, {"id": 2, field: null}]);
            assert_refused(update(&stored, remove_and_edit), &format!("[0].{field}"));
        }
    }
}

#[test]
fn an_unknown_number_is_found_among_hundreds_of_declared_ones() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "u16")]
    struct Status(u16);

    impl From<u16> for Status {
        fn from(code: u16) -> Self {
            Self(if (100..300).contains(&code) { code } else { 0 })
        }
    }

    let copy = |all: &mut BTreeMap<String, Status>| _ = all.insert("b".into(), Status(all["a"].0));
    for code in [42, 404] {
        assert_refused(update(&json!({"a": code}), copy), "a");
    }
}

#[test]
fn an_earlier_struct_that_is_written_as_a_scalar_keeps_its_undeclared_data() {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum StoredPrice {
        Number(u32),
        Struct { cents: u32 },
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredPrice")]
    struct Price(u32);

    impl From<StoredPrice> for Price {
        fn from((StoredPrice::Number(cents) | StoredPrice::Struct { cents }): StoredPrice) -> Self {
            Self(cents)
        }
    }

    type Prices = BTreeMap<String, Price>;
    let add = |prices: &mut Prices| prices.values_mut().for_each(|price| price.0 += 1);
    let rename = |prices: &mut Prices| *prices = [("b".into(), prices.remove("a").unwrap())].into();
    let stored = json!({"a": {"cents": 5, "currency": "USD"}});
    assert_refused(update(&stored, add), "a");
    assert_refused(update(&stored, rename), "a");
}

#[test]
fn a_struct_can_be_changed_if_it_declares_none_of_the_stored_fields() {
    #[derive(Serialize, Deserialize)]
    struct Settings {
        language: Option<String>,
    }

    let written = update(&json!({"dark": true}), |settings: &mut Settings| settings.language = Some("de".into()));
    assert_eq!(written, Ok(json!({"dark": true, "language": "de"})));
}

#[test]
fn a_struct_can_be_changed_if_it_is_read_through_a_value_or_beside_a_catch_all() {
    #[derive(Serialize, Deserialize)]
    struct Contact {
        name: String,
        #[serde(alias = "mail")]
        email: Option<String>,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(try_from = "Value")]
    struct Converted(Contact);

    impl TryFrom<Value> for Converted {
        type Error = serde_json::Error;

        fn try_from(stored: Value) -> Result<Self, Self::Error> {
            Contact::deserialize(stored).map(Self)
        }
    }

    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum OrRaw {
        Known(Contact),
        Raw(Value),
    }

    let rename = |value: &mut OrRaw| {
        let OrRaw::Known(contact) = value else { unreachable!() };
        contact.name = "b".into();
    };
    for (stored, expected) in [
        (json!({"name": "a", "note": 1}), json!({"name": "b", "note": 1})),
        (json!({"name": "a", "mail": "m"}), json!({"name": "b", "mail": "m"})),
    ] {
        assert_eq!(update(&stored, |contact: &mut Converted| contact.0.name = "b".into()), Ok(expected.clone()));
        assert_eq!(update(&stored, rename), Ok(expected));
    }
}

#[test]
fn a_list_keeps_its_undeclared_data_if_another_member_depends_on_its_order() {
    #[derive(Deserialize)]
    struct StoredLog {
        rows: Vec<Row>,
    }

    #[derive(Serialize, Deserialize)]
    struct Row {
        id: u32,
        note: Option<String>,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredLog")]
    struct Log {
        rows: Vec<Row>,
        latest: Option<u32>,
    }

    impl From<StoredLog> for Log {
        fn from(StoredLog { rows }: StoredLog) -> Self {
            Self { latest: rows.last().map(|row| row.id), rows }
        }
    }

    let stored = json!({"rows": [{"id": 1, "zip": 1}, {"id": 2}, {"id": 3}], "latest": 3});
    let written = update(&stored, |log: &mut Log| _ = log.rows.remove(1));
    assert_eq!(written, Ok(json!({"rows": [{"id": 1, "zip": 1}, {"id": 3, "note": null}], "latest": 3})));
}

#[test]
fn a_map_that_collects_unknown_keys_is_no_struct() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "BTreeMap<String, Vec<u8>>")]
    struct Groups(BTreeMap<String, Vec<u8>>);

    impl From<BTreeMap<String, Vec<u8>>> for Groups {
        fn from(mut stored: BTreeMap<String, Vec<u8>>) -> Self {
            let food = stored.remove("Food").unwrap_or_default();
            Self([("Food".into(), food), ("Other".into(), stored.into_values().flatten().collect())].into())
        }
    }

    let add = |groups: &mut Groups| groups.0.get_mut("Food").unwrap().push(2);
    assert_refused(update(&json!({"Food": [], "Gym": [1]}), add), "Gym");
}

#[test]
fn a_number_that_the_type_limits_stays_as_it_is_stored() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "i32")]
    struct Quota(i32);

    impl From<i32> for Quota {
        fn from(quota: i32) -> Self {
            Self(quota.clamp(0, 1000))
        }
    }

    for quota in [5000, -50] {
        let add = |quotas: &mut BTreeMap<String, Quota>| _ = quotas.insert("b".into(), Quota(7));
        assert_eq!(update(&json!({"a": quota}), add), Ok(json!({"a": quota, "b": 7})));
    }
}

#[test]
fn a_cbor_tag_that_tells_elements_apart_does_not_move() {
    let tagged = |tag, city| ciborium::Value::Tag(tag, ciborium::Value::serialized(&address(city)).unwrap().into());
    let replace_first = |tags: [u64; 2]| {
        let mut stored = Vec::new();
        ciborium::into_writer(&[tagged(tags[0], "Ulm"), tagged(tags[1], "Bonn")], &mut stored).unwrap();
        update_bytes::<Cbor, _>(&[stored.into()], |all: &mut Vec<Address>| all[0] = address("Rom"))
    };
    assert_eq!(replace_first([99, 98]).unwrap_err().field.as_deref(), Some("[0]"));
}

#[test]
fn a_sorted_list_of_two_is_recognized_although_another_member_depends_on_its_stored_order() {
    #[derive(Deserialize)]
    struct StoredLog {
        rows: Vec<Address>,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredLog")]
    struct Log {
        rows: Vec<Address>,
        latest: Option<String>,
    }

    impl From<StoredLog> for Log {
        fn from(StoredLog { mut rows }: StoredLog) -> Self {
            let latest = rows.last().map(|row| row.city.clone());
            rows.sort();
            Self { rows, latest }
        }
    }

    let stored = json!({"rows": [ulm(), {"city": "Bonn"}]});
    assert_eq!(update(&stored, |log: &mut Log| _ = log.rows.pop()).unwrap()["rows"], json!([{"city": "Bonn"}]));
}

#[test]
fn a_list_that_the_type_reverses_is_not_paired_by_position() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "Vec<Address>")]
    struct NewestFirst(Vec<Address>);

    impl From<Vec<Address>> for NewestFirst {
        fn from(stored: Vec<Address>) -> Self {
            Self(stored.into_iter().rev().collect())
        }
    }

    #[derive(Deserialize)]
    #[serde(untagged)]
    enum StoredLog {
        Current { version: u8, rows: Vec<Address> },
        Earlier { rows: NewestFirst },
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredLog")]
    struct Log {
        version: u8,
        rows: Vec<Address>,
    }

    impl From<StoredLog> for Log {
        fn from(stored: StoredLog) -> Self {
            match stored {
                StoredLog::Current { version, rows } => Self { version, rows },
                StoredLog::Earlier { rows } => Self { version: 2, rows: rows.0 },
            }
        }
    }

    for rows in [json!([ulm(), bonn()]), json!([ulm(), {"city": "Rom"}, bonn()])] {
        let add = |log: &mut Log| log.rows.push(address("Linz"));
        assert_refused(update(&json!({"rows": rows}), add), "rows[0].zip");
    }
}
