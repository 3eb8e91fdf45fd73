//! Updates that need no guess, and so have to succeed.

use super::wrong_guesses::{Code, State};
use super::*;

/// A number that is written with another nonce each time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(from = "(u64, u64)", into = "(u64, u64)")]
pub(super) struct Encrypted(pub(super) u64);

impl From<(u64, u64)> for Encrypted {
    fn from((nonce, cipher): (u64, u64)) -> Self {
        Self(nonce ^ cipher)
    }
}

impl From<Encrypted> for (u64, u64) {
    fn from(Encrypted(number): Encrypted) -> Self {
        let nonce = fastrand::u64(..);
        (nonce, nonce ^ number)
    }
}

/// Version 1 stored euros, and version 2 stores cents.
#[derive(Deserialize)]
struct StoredPrice {
    version: u8,
    amount: u32,
}

#[derive(Serialize, Deserialize)]
#[serde(from = "StoredPrice")]
pub(super) struct Price {
    version: u8,
    pub(super) amount: u32,
}

impl From<StoredPrice> for Price {
    fn from(StoredPrice { version, amount }: StoredPrice) -> Self {
        Self { version: 2, amount: if version == 1 { amount * 100 } else { amount } }
    }
}

/// A time that is written without a fraction of zero.
#[derive(Serialize, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Time(pub(super) String);

impl TryFrom<String> for Time {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.ends_with('Z').then(|| Self(text.replace(".000", ""))).ok_or("no time")
    }
}

#[test]
fn anything_can_change_beside_a_new_field_of_the_outermost_struct() {
    let stored = json!({"age": 1, "home": {"city": "Ulm"}, "former": [{"city": "Rom"}, {}], "new": {"a": [1]}});
    let change = |user: &mut User| {
        user.work = Some(std::mem::take(&mut user.home));
        user.former[1] = address("Bonn");
        user.named.insert("a".into(), user.former.remove(0));
    };
    let (work, former, named) = (json!({"city": "Ulm"}), json!([{"city": "Bonn"}]), json!({"a": {"city": "Rom"}}));
    assert_eq!(
        update(&stored, change),
        Ok(json!({"age": 1, "work": work, "former": former, "named": named, "new": {"a": [1]}}))
    );
}

#[test]
fn collections_with_hidden_data_can_grow_shrink_and_be_sorted() {
    let user = |former, named: &Value| json!({"age": 1, "former": former, "named": named});
    let named = json!({"a": ulm(), "b": bonn()});
    let stored = user(json!([ulm(), bonn()]), &named);
    let check = |change: fn(&mut User), expected| assert_eq!(update(&stored, change), Ok(expected));
    check(|user| user.former.sort(), user(json!([bonn(), ulm()]), &named));
    check(|user| user.former.push(address("")), user(json!([ulm(), bonn(), {}]), &named));
    check(|user| drop((user.former.pop(), user.named.remove("a"))), user(json!([ulm()]), &json!({"b": bonn()})));

    // A list in a map is in no nested struct either.
    let sort = |lists: &mut BTreeMap<String, Vec<Address>>| lists.values_mut().for_each(|list| list.sort());
    assert_eq!(update(&json!({"a": [ulm(), bonn()]}), sort), Ok(json!({"a": [bonn(), ulm()]})));
}

#[test]
fn values_in_another_spelling_can_be_edited_in_ten_thousand_rows() {
    #[derive(Serialize, Deserialize)]
    struct Row {
        id: u32,
        at: Time,
        share: f32,
        #[serde(skip_serializing_if = "Option::is_none")]
        note: Option<String>,
        absent: Option<u32>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        tags: Vec<u32>,
        #[serde(default, skip_serializing_if = "String::is_empty")]
        name: String,
    }

    let row = |at: u32, id| {
        let time = format!("2026-01-01T{:02}:{:02}:{:02}.000Z", at / 3600, at / 60 % 60, at % 60);
        json!({"id": id, "at": time, "share": f64::from(at) + 0.100_000_000_1, "note": null, "tags": [], "name": ""})
    };
    let rows = |first_id| (0..10_000).map(|at| row(at, first_id + at)).collect::<Value>();
    let renumber = |rows: &mut Vec<Row>| rows.iter_mut().for_each(|row| row.id += 1);
    let written = update_bytes::<Json, _>(&[rows(0).to_string().into()], renumber).unwrap();
    assert!(Json::decode(&written) == Ok(rows(1)), "the rows differ");
}

#[test]
fn renamed_fields_can_be_edited_at_any_level_and_in_an_older_sibling() {
    #[derive(Serialize, Deserialize)]
    struct Contact {
        #[serde(alias = "mail")]
        email: String,
        #[serde(default, alias = "friends", skip_serializing_if = "Vec::is_empty")]
        contacts: Vec<Contact>,
    }

    let stored = json!({"mail": "a", "friends": [{"mail": "b"}, {"mail": "c", "note": 1}]});
    let written = update(&stored, |contact: &mut Contact| contact.contacts[0].email = "d".into());
    assert_eq!(written, Ok(json!({"mail": "a", "friends": [{"mail": "d"}, {"mail": "c", "note": 1}]})));

    let newest = json!({"email": "e", "contacts": [{"email": "c"}], "new": 1});
    let written = merge(&[newest, stored], |contact: &mut Contact| contact.email.push('!'));
    assert_eq!(written, Ok(json!({"email": "e!", "contacts": [{"email": "c", "note": 1}], "new": 1})));
}

#[test]
fn a_nested_earlier_version_can_be_edited() {
    let price = |version, amount| json!({"version": version, "amount": amount});
    let add = |prices: &mut Vec<Price>| prices[0].amount += 5;
    assert_eq!(update(&json!([price(1, 2)]), add), Ok(json!([price(2, 205)])));
    let add_to_all = |prices: &mut BTreeMap<String, Price>| prices.values_mut().for_each(|price| price.amount += 5);
    assert_eq!(update(&json!({"a": price(1, 2)}), add_to_all), Ok(json!({"a": price(2, 205)})));

    // Beside an amount of zero, the version has no effect.
    assert_eq!(update(&json!([price(1, 0)]), add), Ok(json!([price(2, 5)])));
}

#[test]
fn an_earlier_version_with_other_fields_is_replaced() {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum StoredName {
        Whole { name: String },
        Parts { first: String, last: String },
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredName")]
    struct Name {
        name: String,
    }

    impl From<StoredName> for Name {
        fn from(stored: StoredName) -> Self {
            match stored {
                StoredName::Whole { name } => Self { name },
                StoredName::Parts { first, last } => Self { name: format!("{first} {last}") },
            }
        }
    }

    let stored = json!({"first": "A", "last": "L"});
    assert_eq!(
        update(&json!([stored]), |names: &mut Vec<Name>| names[0].name.push('!')),
        Ok(json!([{"name": "A L!"}]))
    );
    let stored = json!({"first": "A", "last": "L", "note": 1});
    assert_eq!(update(&stored, |name: &mut Name| name.name.push('!')), Ok(json!({"name": "A L!", "note": 1})));
}

#[test]
fn members_can_be_hashed_collections_or_have_a_nonce() {
    #[derive(Serialize, Deserialize)]
    struct Account {
        pin: Encrypted,
        tags: HashSet<u8>,
        homes: HashMap<u8, Address>,
        price: Price,
    }

    let stored = json!({
        "pin": Encrypted(7), "tags": [1, 2, 3, 4, 5], "homes": {"1": ulm(), "2": bonn(), "3": {}},
        "price": {"version": 2, "amount": 1, "tax": 19}, "note": "x",
    });
    for _ in 0..50 {
        let change = |account: &mut Account| {
            account.pin.0 += 1;
            account.tags.remove(&5);
            account.homes.remove(&2);
        };
        let written = update_bytes::<Json, _>(&[stored.to_string().into()], change).unwrap();
        let (account, value): (Account, Value) = (Json::decode(&written).unwrap(), Json::decode(&written).unwrap());
        assert_eq!((account.pin, account.tags), (Encrypted(8), [1, 2, 3, 4].into()));
        assert_eq!(
            [&value["homes"], &value["price"], &value["note"]],
            [&json!({"1": ulm(), "3": {}}), &stored["price"], &stored["note"]]
        );
    }
}

/// The first step of a deploy, as `docs/stored-values.md` describes it.
#[test]
fn a_new_nested_field_that_is_never_set_does_not_hinder_old_instances() {
    #[derive(Serialize, Deserialize)]
    struct NewAddress {
        city: String,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        is_verified: Option<bool>,
    }

    let add = |all: &mut Vec<NewAddress>| all.push(NewAddress { city: "Ulm".into(), is_verified: None });
    let stored = update(&json!([]), add).unwrap();
    assert_eq!(update(&stored, |all: &mut Vec<Address>| all[0].city.push('!')), Ok(json!([{"city": "Ulm!"}])));
}

#[test]
fn a_set_can_be_changed_after_its_elements_have_got_a_field() {
    #[derive(Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    enum Level {
        #[default]
        Read,
    }

    #[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    struct Grant {
        user: u32,
        #[serde(default)]
        level: Level,
    }

    let stored = json!([{"user": 2}, {"user": 1, "level": "Read"}]);
    assert_eq!(update(&stored, |grants: &mut BTreeSet<Grant>| _ = grants.pop_last()), Ok(json!([stored[1]])));
}

#[test]
fn the_fallback_of_an_unknown_variant_can_be_written_where_it_cannot_stand_for_that_variant() {
    #[derive(Serialize, Deserialize)]
    struct Task {
        state: State,
        topic: String,
    }

    let written = update(&json!({"state": "Paid", "topic": ""}), |task: &mut Task| task.topic = "Other".into());
    assert_eq!(written, Ok(json!({"state": "Paid", "topic": "Other"})));
    let written = update(&written.unwrap(), |task: &mut Task| task.state = State::Open);
    assert_eq!(written, Ok(json!({"state": "Open", "topic": "Other"})));
}

#[test]
fn floats_that_are_stored_as_integers_stay_integers_in_a_changed_list() {
    let change = |floats: &mut Vec<f32>| {
        floats.reverse();
        floats[1] = 0.5;
    };
    assert_eq!(update(&json!([1, 2, 3, 1]), change), Ok(json!([1, 0.5, 2, 1])));

    // A long list is not parsed into items.
    let mut expected: Value = (0..1000).rev().collect();
    expected[1] = json!(0.5);
    assert_eq!(update(&(0..1000).collect(), change), Ok(expected));
}

#[test]
fn ten_thousand_times_can_be_converted_from_numbers_to_texts() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "Value")]
    struct Seconds(String);

    impl From<Value> for Seconds {
        fn from(stored: Value) -> Self {
            Self(stored.as_str().map_or_else(|| format!("{stored} s"), str::to_owned))
        }
    }

    let rows = |id: u32| (1..=10_000).map(|at| json!([id, at])).collect::<Value>();
    let renumber = |rows: &mut Vec<(u32, Seconds)>| rows.iter_mut().for_each(|row| row.0 = 2);
    let written = update_bytes::<Json, _>(&[rows(1).to_string().into()], renumber).unwrap();
    assert!(Json::decode(&written) == Ok(rows(2)), "the rows differ");
}

#[test]
fn ten_thousand_texts_that_a_lenient_type_respells_can_be_edited() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "String")]
    struct Lenient(Option<String>);

    impl From<String> for Lenient {
        fn from(text: String) -> Self {
            Self(Time::try_from(text).ok().map(|time| time.0))
        }
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "String")]
    struct Uppercase(String);

    impl From<String> for Uppercase {
        fn from(text: String) -> Self {
            Self(text.to_uppercase())
        }
    }

    let name = |at: u32| at.to_string().bytes().map(|digit| char::from(digit - b'0' + b'a')).collect::<String>();
    let rows = |id: u32| (0..10_000).map(|at| json!([id, format!("{at}.000Z"), name(at)])).collect::<Value>();
    let renumber = |rows: &mut Vec<(u32, Lenient, Uppercase)>| rows.iter_mut().for_each(|row| row.0 = 2);
    let written = update_bytes::<Json, _>(&[rows(1).to_string().into()], renumber).unwrap();
    assert!(Json::decode(&written) == Ok(rows(2)), "the rows differ");
}

#[test]
fn a_list_with_a_maximum_length_can_be_sorted() {
    #[derive(Serialize, Deserialize)]
    #[serde(try_from = "Vec<Address>")]
    struct AtMostThree(Vec<Address>);

    impl TryFrom<Vec<Address>> for AtMostThree {
        type Error = &'static str;

        fn try_from(list: Vec<Address>) -> Result<Self, Self::Error> {
            if list.len() <= 3 { Ok(Self(list)) } else { Err("too long") }
        }
    }

    let sort = |lists: &mut BTreeMap<String, AtMostThree>| lists.values_mut().for_each(|list| list.0.sort());
    assert_eq!(update(&json!({"a": [ulm(), bonn()]}), sort), Ok(json!({"a": [bonn(), ulm()]})));
}

#[test]
fn many_zeros_can_be_written_beside_an_unknown_number_that_is_read_as_zero() {
    let written = update(&json!([7, []]), |(_, zeros): &mut (Code, Vec<u32>)| zeros.resize(200, 0));
    assert_eq!(written, Ok(json!([7, vec![0; 200]])));
}

#[test]
fn a_list_that_drops_repeated_elements_can_be_reordered() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "Vec<State>")]
    struct OrderedSet(Vec<State>);

    impl From<Vec<State>> for OrderedSet {
        fn from(mut states: Vec<State>) -> Self {
            let mut seen = BTreeSet::new();
            states.retain(|&state| seen.insert(state));
            Self(states)
        }
    }

    assert_eq!(update(&json!(["Open", "Paid"]), |set: &mut OrderedSet| set.0.reverse()), Ok(json!(["Paid", "Open"])));
}
