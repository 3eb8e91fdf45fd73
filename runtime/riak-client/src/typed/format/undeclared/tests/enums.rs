//! Variants of an enum that use one field name for different types. What a probe shows for one variant does not hold for
//! another.

use super::wrong_guesses::State;
use super::*;

#[derive(Serialize, Deserialize)]
enum Priority {
    #[serde(alias = "normal")]
    Normal,
}

fn one() -> u32 {
    1
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_one(count: &u32) -> bool {
    *count == 1
}

macro_rules! tests_with_tag {
    ($module:ident, #[$tag:meta], $store:expr) => {
        mod $module {
            use super::*;

            #[derive(Serialize, Deserialize)]
            #[$tag]
            enum Entry {
                Task { status: Priority },
                Order { status: State },
                Item { id: u32, #[serde(default = "one", skip_serializing_if = "is_one")] count: u32 },
                Fee { id: u32 },
                Tags { names: HashSet<String> },
                Route { names: Vec<String> },
                #[serde(other)]
                Other,
            }

            #[derive(Serialize, Deserialize)]
            struct Lists {
                open: Vec<Entry>,
                closed: Vec<Entry>,
            }

            fn stored(entries: &[(&str, Value)]) -> Value {
                let open: Value = entries.iter().map(|(tag, fields)| $store(tag, fields.clone())).collect();
                json!({"open": open, "closed": []})
            }

            #[test]
            fn an_unknown_variant_is_found_after_an_alias() {
                let stored = stored(&[("Task", json!({"status": "normal"})), ("Order", json!({"status": "Paid"}))]);
                let close_all = |lists: &mut Lists| lists.closed.append(&mut lists.open);
                assert_refused(update(&stored, close_all), "`open[1]", "(`status`)");
            }

            #[test]
            fn an_undeclared_field_is_found_after_an_omitted_default() {
                let stored = stored(&[("Item", json!({"id": 1, "count": 1})), ("Fee", json!({"id": 2, "count": 7}))]);
                let replace = |lists: &mut Lists| lists.open = vec![Entry::Item { id: 8, count: 1 }, Entry::Fee { id: 9 }];
                assert_refused(update(&stored, replace), "`open[1]", "(`count`)");
            }

            #[test]
            fn lists_keep_their_hidden_data_after_a_set() {
                let tags = ("Tags", json!({"names": ["a", "b", "c", "d", "e"]}));
                let there = ("Route", json!({"names": ["a", "b"], "line": 1}));
                let back = ("Route", json!({"names": ["b", "a"], "line": 2}));
                let before = stored(&[tags, there.clone(), back.clone()]);
                let swap = |lists: &mut Lists| lists.open.swap(1, 2);
                let written = update_bytes::<Json, _>(&[before.to_string().into()], swap).unwrap();
                let written: Value = Json::decode(&written).unwrap();
                assert_eq!(written["open"].as_array().unwrap()[1..], *stored(&[back, there])["open"].as_array().unwrap());
            }
        }
    };
}

tests_with_tag!(internally, #[serde(tag = "type")], |tag, mut fields: Value| {
    fields["type"] = json!(tag);
    fields
});
tests_with_tag!(adjacently, #[serde(tag = "type", content = "content")], |tag, fields: Value| {
    json!({"type": tag, "content": fields})
});

#[test]
fn an_unknown_variant_is_found_after_an_alias_in_an_untagged_enum() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Entry {
        Task { id: u32, task: u32, status: Priority },
        Order { id: u32, order: u32, status: State },
    }

    let stored = json!([{"id": 1, "task": 1, "status": "normal"}, {"id": 2, "order": 1, "status": "Paid"}]);
    let renumber = |entries: &mut Vec<Entry>| {
        entries.reverse();
        for entry in entries {
            let (Entry::Task { id, .. } | Entry::Order { id, .. }) = entry;
            *id += 1;
        }
    };
    assert_refused(update(&stored, renumber), "`[1]", "(`status`)");
}

#[test]
fn rows_that_begin_with_a_checked_name_or_with_any_text_share_their_probes() {
    #[derive(Serialize, Deserialize)]
    #[serde(try_from = "String")]
    struct Login(String);

    impl TryFrom<String> for Login {
        type Error = &'static str;

        fn try_from(text: String) -> Result<Self, Self::Error> {
            if text.chars().all(char::is_alphanumeric) { Ok(Self(text)) } else { Err("not a login") }
        }
    }

    #[derive(Serialize, Deserialize)]
    struct Row<T> {
        name: T,
        visits: u32,
        priority: Priority,
    }

    fn decodes<T: Serialize + DeserializeOwned>(len: u32) -> usize {
        let row = |id| json!({"name": format!("user{id}"), "visits": 0, "priority": "normal"});
        let stored: Value = (0..len).map(row).collect();
        let visit = |rows: &mut Vec<Row<T>>| rows.iter_mut().for_each(|row| row.visits += 1);
        DECODES.set(0);
        update_bytes::<CountedJson, _>(&[stored.to_string().into()], visit).unwrap();
        DECODES.get()
    }

    assert!(decodes::<Login>(900) <= decodes::<Login>(2));
    assert_eq!(decodes::<String>(20), decodes::<String>(2));
}
