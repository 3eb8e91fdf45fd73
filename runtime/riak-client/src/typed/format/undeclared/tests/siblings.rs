//! Merges of siblings, also of a map whose entries hold undeclared data.

use riak_runtime::wire::UnknownFields;
use riak_runtime::{Decode, Message};

use super::*;

type Homes = BTreeMap<String, Address>;

#[test]
fn a_merged_map_has_each_entry_with_undeclared_data() {
    let rome = json!({"city": "Rom", "floor": 3});
    let siblings = [json!({"a": ulm(), "b": bonn()}), json!({"b": bonn(), "c": rome, "d": ulm()})];
    let unite = |homes: &mut Homes| {
        homes.insert("d".into(), address("Ulm"));
        homes.insert("c".into(), address("Rom"));
    };
    assert_eq!(merge(&siblings, unite), Ok(json!({"a": ulm(), "b": bonn(), "c": rome, "d": ulm()})));
    assert_refused(merge(&siblings, |_: &mut Homes| ()), "c.floor");
}

#[test]
fn siblings_with_different_values_of_one_entry_merge_only_if_the_replaced_one_has_no_undeclared_data() {
    let siblings = [json!({"a": {"city": "Bonn"}}), json!({"a": ulm()})];
    let take_older = |homes: &mut Homes| drop(homes.insert("a".into(), address("Ulm")));
    assert_eq!(merge(&siblings, take_older), Ok(json!({"a": ulm()})));
    assert_refused(merge(&siblings, |_: &mut Homes| ()), "a.zip");
}

#[test]
fn a_null_differs_from_a_value() {
    let [erased, number] = [json!({"age": 1, "phone": null}), json!({"age": 1, "phone": 5})];
    for siblings in [[erased.clone(), number.clone()], [number, erased]] {
        assert_refused(merge(&siblings, |user: &mut User| user.age = 2), "phone");
    }
}

#[test]
fn an_element_that_both_siblings_have_does_not_hide_the_move_of_an_equal_one() {
    let stored = json!({"work": ulm(), "former": [{"city": "Ulm"}]});
    let leave = |user: &mut User| user.former.extend(user.work.take());
    assert_refused(merge(&[stored.clone(), stored], leave), "work.zip");
}

#[test]
fn the_last_entry_of_a_nested_map_can_be_removed() {
    let stored = json!({"old": {"a": ulm()}, "new": {}});
    let clear = |maps: &mut BTreeMap<String, Homes>| maps.values_mut().for_each(Homes::clear);
    assert_eq!(update(&stored, clear), Ok(json!({"old": {}, "new": {}})));
    let rename = |maps: &mut BTreeMap<String, Homes>| {
        let homes = maps.insert("old".into(), Homes::new());
        maps.insert("new".into(), homes.unwrap());
    };
    assert_refused(update(&stored, rename), "old.a.zip");
}

#[test]
fn a_merge_does_not_remove_an_unknown_variant() {
    #[derive(Serialize, Deserialize)]
    enum Status {
        Open,
        #[serde(other)]
        Other,
    }

    let siblings = [json!({"b": "Paid"}), json!({"a": "Paid", "b": "Paid"})];
    assert_refused(merge(&siblings, |_: &mut BTreeMap<String, Status>| ()), "a");
    let result = merge(&[json!(["Paid"]), json!(["Paid", "Held"])], |_: &mut Vec<Status>| ());
    assert!(result.unwrap_err().contains("not stored"));
}

#[test]
fn a_merge_does_not_remove_an_element_with_undeclared_data() {
    let siblings = [json!([{"city": "Rom"}]), json!([{"city": "Rom"}, ulm()])];
    assert_refused(merge(&siblings, |_: &mut Vec<Address>| ()), "[1].zip");
}

#[test]
fn a_merged_set_has_each_element_with_undeclared_data() {
    let unchanged = |_: &mut BTreeSet<Address>| ();
    let (newest, rome) = (json!([ulm(), {"city": "Bonn"}]), json!({"city": "Rom", "floor": 3}));
    assert_eq!(merge(&[newest.clone(), json!([{"city": "Bonn"}])], unchanged), Ok(json!([{"city": "Bonn"}, ulm()])));
    assert_refused(merge(&[newest, json!([rome])], unchanged), "[0].floor");
}

#[test]
fn a_format_of_the_program_decodes_only_whole_siblings() {
    struct Initials;

    impl Format<String> for Initials {
        const CONTENT_TYPE: &'static str = "text/plain";

        fn encode(value: &String) -> Result<Blob, ValueFault> {
            Ok(value.clone().into())
        }

        fn decode(bytes: &Blob) -> Result<String, ValueFault> {
            assert_eq!(bytes.len(), 4);
            Ok(bytes.to_str()?.to_owned())
        }
    }

    // These bytes are also two fields of protobuf.
    assert_eq!(update_bytes::<Initials, _>(&["HAHB".into(), "HCHD".into()], |_| ()).unwrap(), "HAHB");
}

#[test]
fn a_null_differs_from_a_value_in_a_field_that_is_not_written() {
    #[derive(Serialize, Deserialize)]
    struct Card {
        #[serde(default, skip_serializing)]
        #[expect(dead_code, reason = "only read")]
        pin: Option<u32>,
    }

    let (erased, set) = (json!({"pin": null}), json!({"pin": 5}));
    for siblings in [vec![set.clone(), erased.clone()], vec![json!({}), erased, set]] {
        assert_refused(merge(&siblings, |_: &mut Card| ()), "pin");
    }
}

/// Protobuf, with a capital in its content type.
struct Capitalized;

impl Format<UnknownFields> for Capitalized {
    const CONTENT_TYPE: &'static str = "application/x-Protobuf";

    fn encode(value: &UnknownFields) -> Result<Blob, ValueFault> {
        Ok(value.encode_to_vec().into())
    }

    fn decode(bytes: &Blob) -> Result<UnknownFields, ValueFault> {
        Ok(UnknownFields::decode(bytes.as_slice())?)
    }
}

#[test]
fn the_content_type_of_protobuf_can_have_capitals() {
    let [newest, older] = [&[8, 1][..], &[8, 1, 16, 7]].map(Blob::copy_from_slice);
    let fault = update_bytes::<Capitalized, _>(&[newest, older], |_| ()).unwrap_err();
    assert!(fault.reason.contains("the number 2"), "{fault}");
}

#[test]
fn a_merge_that_builds_a_new_message_does_not_lose_an_unknown_field_of_all_siblings() {
    let newest = Blob::from(*b"\x38\x01");
    for older in [newest.clone(), Blob::from(*b"\x38\x01\x38\x02")] {
        let rebuild = |message: &mut UnknownFields| *message = UnknownFields::default();
        let fault = update_bytes::<Capitalized, _>(&[newest.clone(), older], rebuild).unwrap_err();
        assert!(fault.reason.contains("the number 7"), "{fault}");
    }
}

#[test]
fn equal_elements_of_siblings_do_not_share_their_undeclared_data() {
    let siblings = [json!([ulm(), {"city": "Ulm"}]), json!([{"city": "Ulm"}, ulm()])];
    assert_refused(merge(&siblings, |_: &mut Vec<Address>| ()), "[0].zip");

    let identical = [siblings[0].clone(), siblings[0].clone()];
    let written = merge(&identical, |all: &mut Vec<Address>| all.push(address("Rom")));
    assert_eq!(written, Ok(json!([ulm(), {"city": "Ulm"}, {"city": "Rom"}])));
}
