//! Parts of a value that look alike but have different types, so that they must not share an answer of the type.

use super::everyday::Time;
use super::wrong_guesses::State;
use super::*;

#[test]
fn a_struct_that_is_left_out_is_not_taken_for_a_removed_option() {
    #[derive(Serialize, Deserialize)]
    struct Places {
        #[serde(skip_serializing_if = "Option::is_none")]
        work: Option<Address>,
        #[serde(default, skip_serializing_if = "Address::is_empty")]
        home: Address,
    }

    let clear = |places: &mut Places| (places.work, places.home) = (None, address(""));
    assert_refused(update(&json!({"work": bonn(), "home": ulm()}), clear), "home.zip");
}

#[test]
fn a_struct_in_one_variant_is_not_taken_for_the_option_in_another() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "kind")]
    enum Place {
        Work {
            #[serde(skip_serializing_if = "Option::is_none")]
            at: Option<Address>,
        },
        Home {
            #[serde(default, skip_serializing_if = "Address::is_empty")]
            at: Address,
        },
    }

    let stored = json!([{"kind": "Work", "at": bonn()}, {"kind": "Home", "at": ulm()}]);
    let clear = |all: &mut Vec<Place>| *all = vec![Place::Work { at: None }, Place::Home { at: address("") }];
    assert!(update(&stored, clear).is_err());
}

#[test]
fn a_field_that_one_struct_reads_can_be_undeclared_in_another() {
    #[derive(Serialize, Deserialize)]
    struct Office {
        city: String,
        #[serde(default, skip_serializing_if = "String::is_empty")]
        zip: String,
    }

    let stored = json!([{"city": "Ulm", "zip": ""}, {"city": "Bonn", "zip": "1"}]);
    let change = |both: &mut (Office, Address)| (both.0.city, both.1.city) = ("Rom".into(), "Graz".into());
    assert_refused(update(&stored, change), "[1].zip");
}

#[test]
fn dropping_a_field_leaves_fields_with_similar_names() {
    #[derive(Serialize, Deserialize)]
    struct Account {
        username: String,
    }

    let stored = [Blob::from(r#"{"username":"a","user_name":"b","userName":"c"}"#)];
    let rename = |account: &mut Account| account.username = "d".into();
    // The second list has the name of a required field.
    for dropped_fields in [&["user_name"][..], &["username", "user_name"]] {
        let written = update_with_rules::<Json, _>(Rules { dropped_fields, ..NO_RULES }, &stored, rename).unwrap();
        assert_eq!(Json::decode(&written), Ok(json!({"username": "d", "userName": "c"})));
    }
}

#[test]
fn a_respelled_field_of_one_variant_is_not_taken_for_the_undeclared_data_of_another() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Event {
        Paid { amount: f32 },
        Refund { by: String },
        Due { at: Time },
        Moved { at: State },
    }

    let stored = json!([{"type": "Paid", "amount": 0.5}, {"type": "Refund", "by": "ada", "amount": 7}]);
    let assign = |events: &mut Vec<Event>| events[1] = Event::Refund { by: "bob".into() };
    assert_refused(update(&stored, assign), "[1].amount");

    let stored = json!({"a": [{"type": "Due", "at": "10:00:00.000Z"}, {"type": "Moved", "at": "Paid"}]});
    let rename = |lists: &mut BTreeMap<String, Vec<Event>>| {
        let events = lists.remove("a").unwrap();
        lists.insert("b".into(), events);
    };
    assert_refused(update(&stored, rename), "a[0].at");
}
