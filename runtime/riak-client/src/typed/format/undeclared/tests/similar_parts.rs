//! Parts of a value that look alike but have different types, so that they must not share the answer of a probe.

use super::everyday::{Price, Time};
use super::wrong_guesses::State;
use super::*;

const ALPHABET: &str = "abcdefghijklmnopqrstuvwxyz";

/// A collection of letters that is written as an array, and can also be read from a text.
#[derive(Serialize)]
struct Letters<C>(C);

type Set = Letters<HashSet<char>>;
type List = Letters<Vec<char>>;

impl<'de, C: FromIterator<char>> Deserialize<'de> for Letters<C> {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged)]
        enum Form {
            Text(String),
            Array(Vec<char>),
        }

        Ok(Self(match Form::deserialize(deserializer)? {
            Form::Text(text) => text.chars().collect(),
            Form::Array(letters) => letters.into_iter().collect(),
        }))
    }
}

#[test]
fn a_list_beside_a_set_can_be_reordered() {
    #[derive(Serialize, Deserialize)]
    struct Both {
        set: Set,
        list: List,
    }

    let stored = json!({"set": ALPHABET, "list": "xy"}).to_string().into();
    let written = update_bytes::<Json, Both>(&[stored], |both| both.list.0.reverse()).unwrap();
    let Both { set, list } = Json::decode(&written).unwrap();
    assert_eq!((set.0, list.0), (ALPHABET.chars().collect(), vec!['y', 'x']));
}

#[test]
fn a_list_in_one_variant_is_not_taken_for_the_set_in_another() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "kind")]
    enum Either {
        Set { letters: Set },
        List { letters: List },
    }

    let reverse = |all: &mut Vec<Either>| {
        if let Either::List { letters } = &mut all[1] {
            letters.0.reverse();
        }
    };
    let write = |note: Value| {
        let stored = json!([{"kind": "Set", "letters": ALPHABET}, {"kind": "List", "letters": "xy", "note": note}]);
        update_bytes::<Json, _>(&[stored.to_string().into()], reverse)
    };
    let written: Value = Json::decode(&write(Value::Null).unwrap()).unwrap();
    assert_eq!(written[1]["letters"], json!(["y", "x"]));
    // The element has changed, so it cannot keep its hidden data.
    assert!(write(json!(1)).unwrap_err().reason.contains("(`note`)"));
}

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
    assert_refused(update(&json!({"work": bonn(), "home": ulm()}), clear), "`home`", "`zip`");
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
    assert_refused(update(&stored, change), "`[1]`", "`zip`");
}

#[test]
fn dropping_a_field_leaves_fields_with_similar_names() {
    #[derive(Serialize, Deserialize)]
    struct Account {
        username: String,
    }

    let stored = RpbContent::new(r#"{"username":"a","user_name":"b","userName":"c"}"#);
    // The second list has the name of a required field.
    for dropped in [&["user_name"][..], &["username", "user_name"]] {
        let written = write_over::<Json, Account>(r#"{"username":"d"}"#.into(), &[&stored], dropped).unwrap();
        assert_eq!(written, r#"{"username":"d","userName":"c"}"#);
    }
}

#[test]
fn a_converted_struct_does_not_replace_the_unknown_variant_beside_it() {
    #[derive(Serialize, Deserialize)]
    struct Order {
        price: Price,
        state: State,
    }

    let stored = json!({"price": {"version": 1, "amount": 2}, "state": "Paid"});
    let expected = json!({"price": {"version": 2, "amount": 205}, "state": "Paid"});
    assert_eq!(update(&stored, |order: &mut Order| order.price.amount += 5), Ok(expected));
}

#[test]
fn a_respelled_field_of_one_variant_is_not_taken_for_the_hidden_data_of_another() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Event {
        Paid { amount: f32 },
        Refund { by: String },
        Due { at: Time },
        Moved { at: State },
    }

    let stored = json!([{"type": "Paid", "amount": 0.1}, {"type": "Refund", "by": "ada", "amount": 7}]);
    let assign = |events: &mut Vec<Event>| events[1] = Event::Refund { by: "bob".into() };
    assert_refused(update(&stored, assign), "`[1]`", "`amount`");

    let stored = json!({"a": [{"type": "Due", "at": "10:00:00.000Z"}, {"type": "Moved", "at": "Paid"}]});
    let rename = |lists: &mut BTreeMap<String, Vec<Event>>| {
        let events = lists.remove("a").unwrap();
        lists.insert("b".into(), events);
    };
    assert_refused(update(&stored, rename), "`a[1]`", "`at`");
}
