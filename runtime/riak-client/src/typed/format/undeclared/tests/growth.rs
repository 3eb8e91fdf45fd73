//! Updates of many rows that are stored otherwise than the type writes them. The bytes that they decode grow linearly.

use super::everyday::{Encrypted, Time};
use super::*;

#[derive(Serialize, Deserialize)]
struct Row<T> {
    id: u32,
    value: T,
}

/// Edits each row of a list and of a map. `written` is what the type writes for the last `stored` value.
#[track_caller]
fn assert_rows_can_be_edited<T: Serialize + DeserializeOwned>(stored: fn(u32) -> Value, written: &Value) {
    let row = |id| json!({"id": id, "value": stored(id)});
    let list = assert_linear(
        |len| (0..len).map(row).collect(),
        |rows: &mut Vec<Row<T>>| rows.iter_mut().for_each(|row| row.id += 1),
    );
    let map = assert_linear(
        |len| (0..len).map(|id| (id.to_string(), row(id))).collect(),
        |rows: &mut HashMap<u32, Row<T>>| rows.values_mut().for_each(|row| row.id += 1),
    );
    assert_eq!([&list[999], &map["999"]], [&json!({"id": 1000, "value": written}); 2]);
}

#[derive(Serialize, Deserialize)]
#[serde(from = "String")]
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Lowercase(String);

impl From<String> for Lowercase {
    fn from(text: String) -> Self {
        Self(text.to_lowercase())
    }
}

#[test]
fn rows_with_nulls_sets_and_other_spellings() {
    assert_rows_can_be_edited::<Address>(|id| json!({"city": "Ulm", id.to_string(): null}), &json!({"city": "Ulm"}));
    assert_rows_can_be_edited::<BTreeSet<u32>>(|id| json!([id + 1, id]), &json!([999, 1000]));
    assert_rows_can_be_edited::<f64>(|id| json!(id), &json!(999.0));
    assert_rows_can_be_edited::<Time>(|_| json!("2026-01-01T10:00:00.000Z"), &json!("2026-01-01T10:00:00Z"));
    assert_rows_can_be_edited::<Lowercase>(|id| json!(format!("A{id}")), &json!("a999"));
    assert_rows_can_be_edited::<BTreeMap<Lowercase, u8>>(|id| json!({format!("A{id}"): 1}), &json!({"a999": 1}));
}

#[test]
fn rows_whose_type_has_added_and_renamed_fields() {
    #[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    struct Contact {
        #[serde(alias = "mail")]
        email: String,
        #[serde(default = "three")]
        tries: u8,
    }

    fn three() -> u8 {
        3
    }

    let contact = |email| json!({"email": email, "tries": 3});
    assert_rows_can_be_edited::<Contact>(|id| json!({"mail": format!("a{id}")}), &contact("a999"));
    let unsorted = |id| json!([{"mail": format!("b{id}")}, {"mail": format!("a{id}")}]);
    assert_rows_can_be_edited::<BTreeSet<Contact>>(unsorted, &json!([contact("a999"), contact("b999")]));
}

#[test]
fn rows_with_a_nonce() {
    let store = |len| (0..len).map(|id| json!({"id": id, "value": Encrypted(7)})).collect();
    let written = assert_linear(store, |rows: &mut Vec<Row<Encrypted>>| _ = rows.remove(0));
    assert_eq!((&written[0]["id"], Encrypted::deserialize(&written[0]["value"]).ok()), (&json!(1), Some(Encrypted(7))));
}

#[test]
fn rows_with_a_blank_undeclared_field() {
    let store = |len| (0..len).map(|id| (id.to_string(), json!({"city": "Ulm", "zip": 0}))).collect();
    let written = assert_linear(store, |homes: &mut BTreeMap<u32, Address>| _ = homes.pop_first());
    assert_eq!([&written["0"], &written["999"]["zip"]], [&json!(null), &json!(0)]);
}

#[test]
fn numbers_are_spellings_only_if_they_have_the_same_value() {
    let edit = |number: &str| {
        let stored = format!(r#"[{{"id":1,"value":{number}}}]"#).into();
        update_bytes::<Json, _>(&[stored], |rows: &mut Vec<Row<f64>>| rows[0].id = 2)
    };
    for number in ["1.50", "15e-1", "100", "1E2", "0.10000000000000001", "1.799152415123456E15", "0.000"] {
        assert!(edit(number).is_ok(), "{number}");
    }
    for number in ["9007199254740993", "0.123456789012345678901", "1e-400"] {
        assert!(edit(number).is_err(), "{number}");
    }
}
