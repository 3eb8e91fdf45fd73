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

/// Checks a type that has a field `id` and an [`Event`], whose tag a write does not find. `store` returns its stored form.
fn check_unrecognized_variants<T: Serialize + DeserializeOwned>(store: fn(u32, Value) -> Value) {
    let task = json!({"type": "Task", "status": "normal"});
    let item = json!({"type": "Item", "count": 1});
    let renumber = |first: &Value, second: Value| {
        let stored = json!([store(1, first.clone()), store(2, second.clone())]);
        let new = json!([store(8, second), store(9, first.clone())]);
        update(&stored, |rows: &mut Vec<T>| *rows = serde_json::from_value(new.clone()).unwrap())
    };
    assert_refused(renumber(&task, json!({"type": "Order", "status": "Paid"})), "`[1]", "(`status`)");
    assert_refused(renumber(&item, json!({"type": "Fee", "count": 7})), "`[1]", "(`count`)");
    renumber(&task, json!({"type": "Order", "status": "Open"})).unwrap();
    renumber(&item, json!({"type": "Fee"})).unwrap();
}

fn with_id(id: u32, mut event: Value) -> Value {
    event["id"] = json!(id);
    event
}

#[test]
fn hidden_data_is_found_in_a_flattened_enum() {
    #[derive(Serialize, Deserialize)]
    struct Row {
        id: u32,
        #[serde(flatten)]
        event: Event,
    }

    check_unrecognized_variants::<Row>(with_id);
}

#[test]
fn hidden_data_is_found_in_an_enum_inside_an_untagged_one() {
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
    assert_refused(update(&stored, close_all), "`open[1]", "(`status`)");
}

/// Returns how often an update decodes the whole value.
fn decodes<T: Serialize + DeserializeOwned>(stored: &Value, change: impl FnOnce(&mut T)) -> usize {
    DECODES.set(0);
    update_bytes::<CountedJson, T>(&[stored.to_string().into()], change).unwrap();
    DECODES.get()
}

#[test]
fn the_rows_of_a_struct_share_their_probes_whatever_their_texts_are() {
    #[derive(Serialize, Deserialize)]
    struct Team {
        name: String,
        rows: Vec<Row>,
    }

    #[derive(Serialize, Deserialize)]
    struct Row {
        title: String,
        priority: Priority,
    }

    let push = |len: u32| {
        let row = |id| json!({"title": format!("title {id}"), "name": format!("name {id}"), "priority": "normal"});
        let stored = json!({"name": "team", "rows": (0..len).map(row).collect::<Value>()});
        decodes(&stored, |team: &mut Team| team.rows.push(Row { title: "new".into(), priority: Priority::Normal }))
    };
    assert_eq!(push(900), push(2));
}

#[test]
fn the_content_of_a_variant_is_no_tag() {
    #[derive(Serialize, Deserialize)]
    enum Row {
        Click { id: u32, priority: Priority },
        View(u32, Priority),
    }

    let push = |len: u32| {
        let rows = |id| [json!({"Click": {"id": id, "priority": "normal"}}), json!({"View": [id, "normal"]})];
        decodes(&(0..len).flat_map(rows).collect(), |rows: &mut Vec<Row>| rows.push(Row::View(0, Priority::Normal)))
    };
    assert_eq!(push(300), push(2));
}

#[derive(Serialize, Deserialize)]
#[serde(from = "String")]
struct Lowercase(String);

impl From<String> for Lowercase {
    fn from(text: String) -> Self {
        Self(text.to_lowercase())
    }
}

/// Returns how often an update of all rows decodes them. `store` returns the stored form of a `T` for a name.
fn decodes_of_rows<T: Serialize + DeserializeOwned>(len: u32, store: fn(Value) -> Value) -> usize {
    let name = |id: u32| id.to_string().bytes().map(|digit| char::from(digit - b'0' + b'A')).collect::<String>();
    let stored = (0..len).map(|id| json!([id, store(name(id).into())])).collect();
    decodes(&stored, |rows: &mut Vec<(u32, T)>| rows.iter_mut().for_each(|(id, _)| *id += len))
}

#[test]
fn a_thousand_respelled_names_need_no_probe_each() {
    assert_eq!(decodes_of_rows::<Lowercase>(1000, |name| name), decodes_of_rows::<Lowercase>(20, |name| name));
}

#[test]
fn the_respelled_names_of_many_fields_do_not_use_up_the_probes() {
    #[derive(Serialize, Deserialize)]
    struct Four<T> {
        a: T,
        b: T,
        c: T,
        d: T,
    }

    let store = |name| (0..3).fold(name, |it, _| json!({"a": it, "b": it, "c": it, "d": it}));
    assert!(decodes_of_rows::<Four<Four<Four<Lowercase>>>>(16, store) < 1000);
}

#[test]
fn a_tree_of_variants_needs_no_probe_for_each_path() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Node {
        Left { visits: u32, priority: Priority, children: Vec<Self> },
        Right { visits: u32, priority: Priority, children: Vec<Self> },
    }

    fn children(depth: u32) -> Value {
        let node = |tag| json!({"type": tag, "visits": 0, "priority": "normal", "children": children(depth - 1)});
        if depth == 0 { json!([]) } else { json!([node("Left"), node("Right")]) }
    }

    fn visit(nodes: &mut [Node]) {
        for node in nodes {
            let (Node::Left { visits, children, .. } | Node::Right { visits, children, .. }) = node;
            *visits += 1;
            visit(children);
        }
    }

    let visit_all = |depth| decodes(&children(depth), |nodes: &mut Vec<Node>| visit(nodes));
    // Twice the depth has nine times the nodes.
    assert!(visit_all(6) <= 3 * visit_all(3));
}

#[test]
fn rows_inside_an_untagged_enum_share_their_probes_whatever_their_keys_are() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Versions {
        Second { rows: Vec<Row> },
    }

    #[derive(Serialize, Deserialize)]
    struct Row {
        visits: u32,
        priority: Priority,
        #[serde(flatten)]
        others: BTreeMap<String, u32>,
    }

    let visit_all = |len: u32| {
        let row = |id| json!({"priority": "normal", "visits": 0, format!("x{id}"): 1});
        let stored = json!({"rows": (0..len).map(row).collect::<Value>()});
        decodes(&stored, |Versions::Second { rows }| rows.iter_mut().for_each(|row| row.visits += 1))
    };
    assert_eq!(visit_all(900), visit_all(2));
}
