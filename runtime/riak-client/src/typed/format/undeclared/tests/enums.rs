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
