//! Responses to requests for data types: their content and order.
//!
//! `command::replay` compares the node with recorded exchanges. These tests cover cases that no recording has.

use riak_client::riak_dt::map_field::MapFieldType;
use riak_client::riak_dt::map_update::FlagOp;
use riak_client::riak_dt::{DtFetchReq, DtUpdateReq};

use super::requests::*;

#[test]
fn a_missing_data_type_has_a_type_and_no_value() {
    let store = store();
    for (name, _, data_type) in KINDS {
        let response = store.fetch(&fetch(name)).unwrap();
        assert_eq!((response.r#type, response.value, response.context), (data_type, None, None));
    }
}

#[test]
fn responses_have_a_context_and_a_body_if_requested() {
    let store = store();
    let ops = [
        ("counters", counter(2), false),
        ("sets", set(&["a"], &[]), true),
        ("maps", map(vec![count("n", 1)], vec![]), true),
        ("hlls", hll(&["a"]), false),
    ];
    for (kind, op, has_context) in ops {
        let request = DtUpdateReq { return_body: Some(true), ..update(kind, op.clone()) };
        let response = store.update(&request).unwrap();
        assert_eq!((response.context.is_some(), &response.key), (has_context, &None), "{kind}");
        let present = [
            response.counter_value.is_some(),
            !response.set_value.is_empty(),
            !response.map_value.is_empty(),
            response.hll_value.is_some(),
        ];
        assert_eq!(present.iter().filter(|present| **present).count(), 1, "{kind}: {response:?}");
        let without_context = DtUpdateReq { include_context: Some(false), ..request };
        assert_eq!(store.update(&without_context).unwrap().context, None);
        assert_eq!(context(&store, kind).is_some(), has_context);
        let without_context = DtFetchReq { include_context: Some(false), ..fetch(kind) };
        assert_eq!(store.fetch(&without_context).unwrap().context, None);
        // Without a body, a response holds nothing but a generated key.
        assert_eq!(store.update(&update(kind, op.clone())).unwrap(), <_>::default());
        let key = store.update(&DtUpdateReq::new("b", kind, op)).unwrap().key.unwrap();
        let mut keys = store.keys(kind, "b");
        keys.sort();
        let mut expected = [key, "k".into()];
        expected.sort();
        assert_eq!(keys, expected);
    }
}

#[test]
fn fields_are_sorted_by_name_and_then_by_kind() {
    let store = store();
    let updates = vec![
        elements("b", &["2", "1"], &[]),
        flag("b", FlagOp::Enable),
        nested("b", map_op(vec![count("z", 1), count("a", 2)], vec![])),
        register("b", "v"),
        count("b", 7),
        count("a", 1),
    ];
    store.update(&update("maps", map(updates, vec![]))).unwrap();
    let entries = found_map(&store);
    let fields: Vec<_> = entries.iter().map(|entry| (entry.field.name.clone(), entry.field.r#type)).collect();
    let order = [
        ("a", MapFieldType::Counter),
        ("b", MapFieldType::Counter),
        ("b", MapFieldType::Register),
        ("b", MapFieldType::Map),
        ("b", MapFieldType::Flag),
        ("b", MapFieldType::Set),
    ];
    assert_eq!(fields, order.map(|(name, kind)| (name.into(), kind)));
    assert_eq!(entries[5].set_value, ["1", "2"]);
    let inner: Vec<_> = entries[3].map_value.iter().map(|entry| entry.counter_value).collect();
    assert_eq!(inner, [Some(2), Some(1)]);
}

/// Requests for objects check names. Requests for data types check only the type, which has to exist.
#[test]
fn empty_names_are_valid() {
    let store = store();
    let request = DtUpdateReq { key: Some("".into()), ..DtUpdateReq::new("", "counters", counter(3)) };
    assert_eq!(store.update(&request).unwrap().key, None);
    let found = store.fetch(&DtFetchReq::new("", "", "counters")).unwrap();
    assert_eq!(found.value.unwrap().counter_value, Some(3));
    assert_eq!((store.buckets("counters"), store.keys("counters", "")), (blobs(&[""]), blobs(&[""])));
}
