//! Variants of an enum that use one field name for different types. What holds for one variant does not hold for another.

use super::wrong_guesses::State;
use super::*;

#[derive(Serialize, Deserialize)]
pub(super) enum Priority {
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
                assert_refused(update(&stored, close_all), "open[1]");
            }

            #[test]
            fn an_undeclared_field_is_found_after_an_omitted_default() {
                let stored = stored(&[("Item", json!({"id": 1})), ("Fee", json!({"id": 2, "count": 7}))]);
                let replace = |lists: &mut Lists| lists.open = vec![Entry::Item { id: 8, count: 1 }, Entry::Fee { id: 9 }];
                assert_refused(update(&stored, replace), "open[1]");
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
    assert_refused(update(&stored, renumber), "[1].status");
}

#[derive(Serialize, Deserialize)]
#[serde(tag = "type")]
enum Event {
    Task {
        status: Priority,
    },
    Order {
        status: State,
    },
    Item {
        #[serde(default = "one", skip_serializing_if = "is_one")]
        count: u32,
    },
    Fee {},
}

/// Checks a type that has a field `id` and an [`Event`], whose tag a write does not find. `store` returns its stored
/// form.
fn check_unrecognized_variants<T: Serialize + DeserializeOwned>(store: fn(u32, Value) -> Value) {
    let task = json!({"type": "Task", "status": "normal"});
    let item = json!({"type": "Item", "count": 0});
    let renumber = |first: &Value, second: Value| {
        let stored = json!([store(1, first.clone()), store(2, second.clone())]);
        let new = json!([store(8, second), store(9, first.clone())]);
        update(&stored, |rows: &mut Vec<T>| *rows = serde_json::from_value(new.clone()).unwrap())
    };
    assert_refused(renumber(&task, json!({"type": "Order", "status": "Paid"})), "[1]");
    assert_refused(renumber(&item, json!({"type": "Fee", "count": 7})), "[1]");
}

fn with_id(id: u32, mut event: Value) -> Value {
    event["id"] = json!(id);
    event
}

#[test]
fn undeclared_data_is_found_in_a_flattened_enum() {
    #[derive(Serialize, Deserialize)]
    struct Row {
        id: u32,
        #[serde(flatten)]
        event: Event,
    }

    check_unrecognized_variants::<Row>(with_id);
}

#[test]
fn undeclared_data_is_found_in_an_enum_inside_an_untagged_one() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Row {
        Second { id: u32, event: Event },
    }

    check_unrecognized_variants::<Row>(|id, event| json!({"id": id, "event": event}));
}

#[test]
fn an_unknown_variant_is_found_if_only_the_outer_tags_differ() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "action")]
    enum Action<S> {
        Created { status: S },
    }

    #[derive(Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Entry {
        Task { event: Action<Priority> },
        Order { event: Action<State> },
    }

    #[derive(Serialize, Deserialize)]
    struct Lists {
        open: Vec<Entry>,
        closed: Vec<Entry>,
    }

    let entry = |tag, status| json!({"type": tag, "event": {"action": "Created", "status": status}});
    let stored = json!({"open": [entry("Task", "normal"), entry("Order", "Paid")], "closed": []});
    let close_all = |lists: &mut Lists| lists.closed.append(&mut lists.open);
    assert_refused(update(&stored, close_all), "open[1].event.status");
}

/// An [`Event`] whose variant shows neither in a path nor in the errors of `serde`.
#[derive(Serialize, Deserialize)]
struct Flattened {
    id: u32,
    #[serde(flatten)]
    event: Event,
}

/// Adds to the `id` of each row.
fn renumber_events(events: &[Value]) -> Result<Value, String> {
    let stored = events.iter().zip(0..).map(|(event, id)| with_id(id, event.clone())).collect();
    update(&stored, |rows: &mut Vec<Flattened>| rows.iter_mut().for_each(|row| row.id += 1000))
}

#[test]
fn an_undeclared_field_is_found_if_it_equals_the_omitted_default_of_another_variant() {
    for len in [1, 200] {
        let mut events = vec![json!({"type": "Item"}); len];
        renumber_events(&events).unwrap();
        events.push(json!({"type": "Fee", "count": 1}));
        assert_refused(renumber_events(&events), &format!("[{len}].count"));
    }
}

#[test]
fn a_field_is_undeclared_data_in_the_rows_whose_conversion_ignores_it() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "(u32, bool, f32)")]
    struct Offer(u32, bool, f32);

    impl From<(u32, bool, f32)> for Offer {
        fn from((id, is_free, price): (u32, bool, f32)) -> Self {
            Self(id, is_free, if is_free { 1.0 } else { price.floor() })
        }
    }

    let stored = (0..=200).map(|id| json!([id, id == 200, 2.5])).collect();
    let renumber = |offers: &mut Vec<Offer>| offers.iter_mut().for_each(|offer| offer.0 += 1000);
    assert_refused(update(&stored, renumber), "[0][2]");
}

#[test]
fn a_row_is_read_as_the_variant_that_the_whole_value_has() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Versions {
        Second(Vec<Second>),
        First(Vec<First>),
    }

    #[derive(Serialize, Deserialize)]
    struct Second {
        id: u32,
        zip: u32,
    }

    #[derive(Serialize, Deserialize)]
    struct First {
        id: u32,
    }

    // The first row alone is of the second version, which declares `zip`.
    let stored = (0..200).map(|id| if id == 0 { json!({"id": id, "zip": 1}) } else { json!({"id": id}) }).collect();
    let renumber = |versions: &mut Versions| {
        let Versions::First(rows) = versions else { unreachable!() };
        rows[0].id = 1000;
    };
    assert_refused(update(&stored, renumber), "[0].zip");
}

/// `Unknown` is the type of the catch-all variant.
fn check_catch_all<Unknown: Serialize + DeserializeOwned>() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Entry<Unknown> {
        Note {
            text: String,
            status: State,
            lines: Vec<Address>,
        },
        #[serde(untagged)]
        Unknown(Unknown),
    }

    let edit = |entries: &mut Vec<Entry<Unknown>>| {
        let Entry::Note { text, .. } = &mut entries[0] else { unreachable!() };
        text.push('!');
    };
    for len in [1, 600] {
        let lines = vec![json!({"city": "Rom"}); len];
        let note = json!({"type": "Note", "text": "x".repeat(len), "status": "Open", "lines": lines});
        let call = json!({"type": "Call", "source": "web", "lines": [ulm()]});
        update(&json!([note, call]), edit).unwrap();
        for (field, value) in [("status", json!("Paid")), ("source", json!("web"))] {
            let mut note = note.clone();
            note[field] = value;
            assert_refused(update(&json!([note, call]), edit), &format!("[0].{field}"));
        }
        let mut note = note;
        note["lines"][0] = ulm();
        assert_refused(update(&json!([note, call]), edit), "[0].lines[0].zip");
    }
}

#[test]
fn a_catch_all_variant_does_not_make_undeclared_data_look_declared() {
    check_catch_all::<Value>();
    check_catch_all::<BTreeMap<String, Value>>();
}

#[test]
fn a_catch_all_of_texts_or_of_elements_does_not_hide_an_unknown_variant() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Entry {
        Note { text: String, status: State },
        Pair(String, State),
        Texts(BTreeMap<String, String>),
        Elements(Vec<Value>),
    }

    let edit = |entries: &mut Vec<Entry>| {
        let (Entry::Note { text, .. } | Entry::Pair(text, _)) = &mut entries[0] else { unreachable!() };
        text.push('!');
    };
    let text = "x".repeat(600);
    assert_refused(update(&json!([{"text": text, "status": "Paid"}]), edit), "[0].status");
    assert_refused(update(&json!([[text, "Paid"]]), edit), "[0][1]");
}

#[test]
fn rows_are_not_read_as_an_earlier_version_that_needs_fewer_fields() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Versions {
        Second { author: Author, rows: Vec<(u32, State)> },
        First { rows: Vec<(u32, String)> },
    }

    #[derive(Serialize, Deserialize)]
    struct Author {
        email: String,
        name: String,
    }

    let renumber = |versions: &mut Versions| {
        let Versions::Second { rows, .. } = versions else { unreachable!() };
        rows[0].0 = 1000;
    };
    for len in [2, 60, 200] {
        let rows: Value = (0..len).map(|id| json!([id, if id == 0 { "Paid" } else { "Open" }])).collect();
        let stored = json!({"author": {"email": "x".repeat(50), "name": "x".repeat(50)}, "rows": rows});
        assert_refused(update(&stored, renumber), "rows[0][1]");
    }
}

#[test]
fn rows_are_not_read_as_the_version_to_which_a_conversion_falls_back() {
    #[derive(Serialize, Deserialize)]
    struct Second {
        authors: Vec<Address>,
        rows: Vec<(u32, State)>,
    }

    #[derive(Serialize, Deserialize)]
    struct First {
        #[serde(default)]
        rows: Vec<(u32, String)>,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(untagged, try_from = "Value")]
    enum Versions {
        Second(Second),
        First(First),
    }

    impl TryFrom<Value> for Versions {
        type Error = serde_json::Error;

        fn try_from(stored: Value) -> Result<Self, Self::Error> {
            Second::deserialize(&stored).map(Self::Second).or_else(|_| First::deserialize(&stored).map(Self::First))
        }
    }

    let renumber = |versions: &mut Versions| {
        let Versions::Second(second) = versions else { unreachable!() };
        second.rows[0].0 = 1000;
    };
    for len in [2, 60, 200] {
        let rows: Value = (0..len).map(|id| json!([id, if id == 0 { "Paid" } else { "Open" }])).collect();
        assert_refused(update(&json!({"authors": [], "rows": rows}), renumber), "rows[0][1]");
    }
}

#[test]
fn an_unknown_variant_is_not_moved_in_a_flattened_map_inside_a_catch_all() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Board {
        Known {
            owner: Vec<Address>,
            #[serde(flatten)]
            rows: BTreeMap<String, Vec<State>>,
        },
        Raw(Value),
    }

    let rename = |board: &mut Board| {
        let Board::Known { rows, .. } = board else { unreachable!() };
        let row = rows.remove("0").unwrap();
        rows.insert("new".into(), row);
    };
    for len in [3, 200] {
        let mut stored: Value = (0..len).map(|id| (id.to_string(), json!(["Open"]))).collect();
        (stored["0"], stored["owner"]) = (json!(["Paid"]), json!([]));
        assert_refused(update(&stored, rename), "0[0]");
    }
}

#[test]
fn a_row_is_not_read_as_the_version_that_a_conversion_chooses_for_short_lists() {
    #[derive(Serialize, Deserialize)]
    enum StrictState {
        Open,
        Paid,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(untagged, try_from = "Value")]
    enum Versions {
        Second(Vec<(u32, State)>),
        First(Vec<(u32, StrictState)>),
    }

    impl TryFrom<Value> for Versions {
        type Error = serde_json::Error;

        fn try_from(stored: Value) -> Result<Self, Self::Error> {
            let second = Vec::deserialize(&stored).ok().filter(|rows| rows.len() > 1);
            second.map_or_else(|| Vec::deserialize(&stored).map(Self::First), |rows| Ok(Self::Second(rows)))
        }
    }

    let renumber = |versions: &mut Versions| {
        let Versions::Second(rows) = versions else { unreachable!() };
        rows[0].0 = 1000;
    };
    for len in [2, 200] {
        let stored = (0..len).map(|id| json!([id, if id == 0 { "Paid" } else { "Open" }])).collect();
        assert_refused(update(&stored, renumber), "[0][1]");
    }
}

#[test]
fn a_field_that_a_conversion_reads_only_in_the_first_row_is_undeclared_data_in_the_others() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "Vec<(u32, String)>")]
    struct Prices(Vec<(u32, String)>);

    impl From<Vec<(u32, String)>> for Prices {
        fn from(mut rows: Vec<(u32, String)>) -> Self {
            rows.iter_mut().skip(1).for_each(|row| row.1 = "same".into());
            Self(rows)
        }
    }

    for len in [2, 200] {
        let stored = (0..len).map(|id| json!([id, "euro"])).collect();
        assert_refused(update(&stored, |prices: &mut Prices| prices.0[1].0 = 1000), "[1][1]");
    }
}
