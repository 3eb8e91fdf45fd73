//! Updates in which a plausible guess would move, invent or lose data.

use super::everyday::{Encrypted, Price};
use super::*;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub(super) enum State {
    Open,
    #[serde(other)]
    Other,
}

/// An enum of numbers, which knows only `100`.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(from = "u8")]
pub(super) struct Code(u8);

impl From<u8> for Code {
    fn from(number: u8) -> Self {
        Self(if number == 100 { number } else { 0 })
    }
}

#[derive(Serialize, Deserialize)]
struct Order {
    id: u32,
    state: State,
}

#[derive(Serialize, Deserialize)]
struct Login {
    name: String,
    #[serde(default, skip_serializing)]
    #[expect(dead_code, reason = "only read")]
    hash: String,
}

#[test]
fn an_edited_element_does_not_get_the_unwritten_field_of_a_removed_one() {
    let stored = json!([{"name": "ada", "hash": "A"}, {"name": "bob", "hash": "B"}]);
    let change = |logins: &mut Vec<Login>| {
        logins.remove(0);
        logins[0].name.push('!');
    };
    assert_refused(update(&stored, change), "[0].hash");
    assert_eq!(update(&stored, |logins: &mut Vec<Login>| drop(logins.remove(0))), Ok(json!([stored[1]])));
}

#[test]
fn halving_elements_that_differ_only_in_an_unwritten_field_is_refused_after_a_few_decodes() {
    let decodes = |len: usize| {
        let stored: Value = (0..len).map(|at| json!({"name": "ada", "hash": at.to_string()})).collect();
        DECODES.set(0);
        let halve = |logins: &mut Vec<Login>| logins.truncate(len / 2);
        let error = update_bytes::<CountedJson, _>(&[stored.to_string().into()], halve).unwrap_err();
        assert!(error.to_string().contains("tells equal elements apart"), "{error}");
        DECODES.get()
    };
    assert_eq!(decodes(10_000), decodes(1000));
}

#[test]
fn another_customer_in_the_same_city_does_not_get_the_street() {
    #[derive(Serialize, Deserialize)]
    struct Customer {
        name: Address,
        address: Address,
    }

    let stored = json!({"name": {"city": "ada"}, "address": {"city": "Ulm", "street": "Elm"}});
    let other = || Customer { name: address("bob"), address: address("Ulm") };
    let assign = |order: &mut BTreeMap<String, Customer>| drop(order.insert("customer".into(), other()));
    assert_refused(update(&json!({"customer": stored}), assign), "customer.address.street");
    assert_refused(update(&json!([stored]), |all: &mut Vec<Customer>| all[0] = other()), "[0].address.street");
}

#[test]
fn an_unknown_variant_is_never_stored_as_other() {
    let stored = json!({"a": [{"id": 2, "state": "Paid"}, {"id": 1, "state": "Other"}], "b": []});
    let change = |change: fn(&mut Vec<Order>, &mut Vec<Order>)| {
        update(&stored, |lists: &mut BTreeMap<String, Vec<Order>>| {
            let mut lists = lists.values_mut();
            change(lists.next().unwrap(), lists.next().unwrap());
        })
    };
    assert_refused(change(|a, b| b.push(a.remove(0))), "a[0].state");
    assert_refused(change(|a, b| b.push(Order { id: 3, state: a[0].state })), "a[0].state");
    assert_refused(change(|a, _| a[0].id = 3), "a[0].state");
    assert_refused(change(|a, _| (a[0].id, _) = (3, a.pop())), "a[0].state");
}

#[test]
fn a_union_of_siblings_does_not_store_an_unknown_variant_as_other() {
    let unite = |states: &mut BTreeSet<State>| _ = states.insert(State::Other);
    assert_eq!(merge(&[json!(["Open"]), json!(["Paid"])], unite), Ok(json!(["Open", "Paid"])));
    assert_refused(merge(&[json!(["Held"]), json!(["Paid"])], unite), "[0]");
}

#[test]
fn a_nonce_does_not_turn_off_the_check_of_other_members() {
    #[derive(Serialize, Deserialize)]
    struct Account {
        pin: Encrypted,
        #[serde(flatten)]
        price: Price,
    }

    let stored = json!({"pin": Encrypted(7), "version": 1, "amount": 2});
    assert_refused(update(&stored, |account: &mut Account| account.price.amount += 5), "amount");

    let error = Json::encode(&(Encrypted(7), Some(None::<u8>))).unwrap_err().to_string();
    assert!(error.starts_with("`[1]`") && error.contains("another value"), "{error}");
}

#[test]
fn an_absent_field_is_not_written_as_null() {
    #[derive(Serialize, Deserialize)]
    struct Contact {
        age: u32,
        mail: Option<String>,
    }

    let written = update(&json!({"age": 1, "email": "a"}), |contact: &mut Contact| contact.age = 2);
    assert_eq!(written, Ok(json!({"age": 2, "email": "a"})));
}

#[test]
fn an_element_that_equals_one_with_undeclared_data_cannot_be_added() {
    let insert = |list: &mut Vec<Address>| list.insert(0, address("Ulm"));
    assert_refused(update(&json!([ulm()]), insert), "[0].zip");
    let twins = json!([ulm(), {"city": "Ulm"}, bonn()]);
    assert_refused(update(&twins, |list: &mut Vec<Address>| list.reverse()), "[0].zip");
}

#[test]
fn a_map_with_an_unknown_variant_as_its_key_cannot_be_changed() {
    let count = |counts: &mut BTreeMap<State, u32>| counts.values_mut().for_each(|count| *count += 1);
    assert_refused(update(&json!({"Open": 1, "Paid": 2}), count), "Paid");
}

#[test]
fn a_stored_version_does_not_change_the_meaning_of_an_encrypted_member() {
    #[derive(Deserialize)]
    struct StoredSalary {
        version: u8,
        amount: Encrypted,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredSalary")]
    struct Salary {
        version: u8,
        amount: Encrypted,
    }

    impl From<StoredSalary> for Salary {
        fn from(StoredSalary { version, amount }: StoredSalary) -> Self {
            Self { version: 2, amount: Encrypted(if version == 1 { amount.0 * 100 } else { amount.0 }) }
        }
    }

    let stored = json!({"version": 1, "amount": Encrypted(2)});
    assert_refused(update(&stored, |salary: &mut Salary| salary.amount.0 += 5), "version");
}

#[test]
fn a_map_in_one_variant_is_not_taken_for_the_struct_in_another() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum Owner {
        Team(BTreeMap<String, Address>),
        Person { name: String, home: Address },
    }

    let stored = json!({"a": {"x": bonn()}, "b": {"name": "ada", "home": ulm()}});
    let change = |owners: &mut BTreeMap<String, Owner>| {
        for owner in owners.values_mut() {
            match owner {
                Owner::Team(homes) => drop(homes.insert("y".into(), address("Rom"))),
                Owner::Person { name, .. } => *name = "bob".into(),
            }
        }
    };
    assert_refused(update(&stored, change), "b.home.zip");
}

#[test]
fn a_struct_that_differs_only_in_a_collection_may_be_another_one() {
    let stored = json!({"ada": {"age": 1, "home": ulm(), "former": [{"city": "Rom"}]}});
    let other = || User { age: 1, home: address("Ulm"), ..User::default() };
    let assign = |users: &mut BTreeMap<String, User>| drop(users.insert("ada".into(), other()));
    assert_refused(update(&stored, assign), "ada.home.zip");

    let stored = json!({"ada": {"age": 1, "former": [ulm(), bonn()]}});
    let sort = |users: &mut BTreeMap<String, User>| users.values_mut().for_each(|user| user.former.sort());
    assert_refused(update(&stored, sort), "ada.former[0].zip");
}

#[test]
fn a_changed_tuple_may_be_another_one() {
    let rename = |all: &mut BTreeMap<String, (String, Address)>| all.values_mut().for_each(|it| it.0 = "bob".into());
    assert_refused(update(&json!({"a": ["ada", ulm()]}), rename), "a[1].zip");
}

#[test]
fn an_unknown_variant_in_a_reordered_set_is_not_copied_as_other() {
    let copy = |(set, list): &mut (BTreeSet<State>, Vec<State>)| list.extend(set.iter());
    assert_refused(update(&json!([["Paid", "Open"], []]), copy), "[0][0]");
}

#[test]
fn other_undeclared_data_in_a_set_does_not_hide_the_copy_of_an_unknown_variant() {
    #[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    struct Task {
        state: State,
    }

    let stored = json!([[{"done": true, "state": "Paid"}, {"state": "Open"}], null]);
    let copy = |(tasks, last): &mut (BTreeSet<Task>, Option<State>)| *last = tasks.last().map(|task| task.state);
    assert_refused(update(&stored, copy), "[0][0].done");
}

#[test]
fn an_unknown_variant_under_an_alias_is_kept_but_not_copied() {
    #[derive(Serialize, Deserialize)]
    struct Task {
        visits: u32,
        #[serde(alias = "status")]
        state: State,
        #[serde(skip_serializing_if = "Option::is_none")]
        last: Option<State>,
    }

    let stored = json!({"visits": 0, "status": "Paid"});
    assert_eq!(update(&stored, |task: &mut Task| task.visits = 1), Ok(json!({"visits": 1, "status": "Paid"})));
    assert_refused(update(&stored, |task: &mut Task| task.state = State::Open), "status");
    assert_refused(update(&stored, |task: &mut Task| task.last = Some(task.state)), "status");
}

#[test]
fn a_struct_with_a_fallback_is_not_taken_for_a_map() {
    #[derive(Serialize, Deserialize)]
    #[serde(untagged)]
    enum OrRaw<T> {
        Known(T),
        Raw(Value),
    }

    #[derive(Serialize, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Strict {
        age: u32,
        home: Address,
    }

    #[derive(Serialize, Deserialize)]
    struct Lenient(#[serde(deserialize_with = "or_none")] Option<Address>);

    fn or_none<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<Address>, D::Error> {
        Ok(Address::deserialize(Value::deserialize(deserializer)?).ok())
    }

    fn assign<T>(value: impl Fn() -> T) -> impl Fn(&mut BTreeMap<String, T>) {
        move |map| drop(map.insert("a".into(), value()))
    }

    let stored = json!({"a": ulm()});
    assert_refused(update(&stored, assign(|| OrRaw::Known(address("Rom")))), "a.zip");
    assert_refused(update(&stored, assign(|| Lenient(Some(address("Rom"))))), "a.zip");
    let older = || OrRaw::Known(Strict { age: 2, home: address("Ulm") });
    assert_refused(update(&json!({"a": {"age": 1, "home": ulm()}}), assign(older)), "a.home.zip");
}

#[test]
fn a_stored_other_does_not_hide_the_copy_of_an_unknown_variant() {
    #[derive(Serialize, Deserialize)]
    struct Task {
        state: State,
        history: Vec<State>,
    }

    let record = |task: &mut Task| {
        task.history.remove(0);
        task.history.push(task.state);
    };
    let stored = json!({"state": "Paid", "history": ["Open"], "note": "Other"});
    assert_refused(update(&stored, record), "state");
    let clear = |task: &mut Task| task.history.clear();
    assert_eq!(update(&stored, clear), Ok(json!({"state": "Paid", "history": [], "note": "Other"})));
}

#[test]
fn an_unknown_number_that_is_read_as_zero_is_not_copied_as_zero() {
    let copy = |codes: &mut BTreeMap<String, Code>| _ = codes.insert("b".into(), codes["a"]);
    assert_refused(update(&json!({"a": 7}), copy), "a");
    let overwrite = |codes: &mut BTreeMap<String, Code>| _ = codes.insert("a".into(), Code(100));
    assert_eq!(update(&json!({"a": 7}), overwrite), Ok(json!({"a": 100})));
}

#[test]
fn an_unknown_name_that_is_read_as_an_empty_text_is_not_copied_as_one() {
    #[derive(Clone, Serialize, Deserialize)]
    #[serde(from = "String")]
    struct Color(String);

    impl From<String> for Color {
        fn from(name: String) -> Self {
            Self(if name == "red" { name } else { String::new() })
        }
    }

    let copy = |colors: &mut BTreeMap<String, Color>| _ = colors.insert("b".into(), colors["a"].clone());
    assert_refused(update(&json!({"a": "teal"}), copy), "a");
}

#[test]
fn a_text_in_one_variant_does_not_hide_the_move_of_an_unknown_variant_into_another() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Event {
        Import { state: String },
        Ticket { state: State },
    }

    let archive = |(state, events): &mut (State, Vec<Event>)| {
        events.push(Event::Import { state: "Other".into() });
        events.push(Event::Ticket { state: std::mem::replace(state, State::Open) });
    };
    assert_refused(update(&json!(["Paid", []]), archive), "[0]");
}

#[test]
fn a_default_that_varies_does_not_make_undeclared_data_look_used() {
    #[derive(Serialize, Deserialize)]
    struct Visit {
        #[serde(default = "random_id")]
        id: u64,
        home: Address,
        states: (State, State),
    }

    fn random_id() -> u64 {
        fastrand::u64(..)
    }

    let stored = json!({"home": ulm(), "states": ["Open", "Open"], "note": "x"});
    let written = update(&stored, |visit: &mut Visit| visit.id = 1);
    assert_eq!(written, Ok(json!({"id": 1, "home": ulm(), "states": ["Open", "Open"], "note": "x"})));
    assert_refused(update(&stored, |visit: &mut Visit| visit.home = address("Rom")), "home.zip");
    let stored = json!({"home": {}, "states": ["Paid", "Open"]});
    assert_refused(update(&stored, |visit: &mut Visit| visit.states.1 = visit.states.0), "states[0]");
}

#[test]
fn a_known_number_of_a_variant_is_not_taken_for_an_unknown_one() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "Value")]
    struct Named(State);

    impl From<Value> for Named {
        fn from(stored: Value) -> Self {
            Self(if stored == 1 || stored == "Open" { State::Open } else { State::Other })
        }
    }

    let edit_last = |rows: &mut Vec<(u8, Named)>| rows[1].0 = 9;
    let keep_edited_last = |rows: &mut Vec<(u8, Named)>| {
        edit_last(rows);
        rows.remove(0);
    };
    assert_refused(update(&json!([[1, 1], [2, 7]]), keep_edited_last), "[0][1]");
}

#[test]
fn a_tuple_with_optional_elements_is_neither_a_set_nor_a_list() {
    #[derive(Serialize, Deserialize)]
    struct Point(u8, u8, #[serde(default, skip_serializing)] serde::de::IgnoredAny);

    #[derive(Serialize, Deserialize)]
    struct Homes(
        Address,
        #[serde(default, skip_serializing_if = "Option::is_none")] Option<Address>,
        #[serde(default, skip_serializing_if = "Option::is_none")] Option<Address>,
    );

    let swap = |points: &mut Vec<Point>| points[0] = Point(2, 1, serde::de::IgnoredAny);
    assert_refused(update(&json!([[1, 2, 3]]), swap), "[0][2]");
    let assign = |all: &mut BTreeMap<String, Homes>| all.values_mut().for_each(|homes| homes.1 = Some(address("Rom")));
    assert_refused(update(&json!({"a": [ulm(), bonn()]}), assign), "a[0].zip");
}

#[test]
fn an_emptied_struct_is_reported_as_changed() {
    let clear = |homes: &mut BTreeMap<String, Address>| homes.values_mut().for_each(|home| home.city.clear());
    assert_refused(update(&json!({"a": ulm()}), clear), "a.zip");
}

#[test]
fn a_set_that_refuses_repetitions_does_not_make_undeclared_data_look_used() {
    #[derive(Serialize, Deserialize)]
    #[serde(try_from = "Vec<u8>")]
    struct Unique(HashSet<u8>);

    impl TryFrom<Vec<u8>> for Unique {
        type Error = &'static str;

        fn try_from(list: Vec<u8>) -> Result<Self, Self::Error> {
            let set: HashSet<_> = list.iter().copied().collect();
            if set.len() == list.len() && !set.is_empty() { Ok(Self(set)) } else { Err("repeated or empty") }
        }
    }

    #[derive(Serialize, Deserialize)]
    struct Post {
        views: u32,
        tags: Unique,
        title: Option<String>,
    }

    let stored = [Blob::from(r#"{"views":1,"tags":[1,2],"note":"x"}"#)];
    for _ in 0..500 {
        let written = update_bytes::<Json, Post>(&stored, |post| post.views = 2).unwrap();
        assert!(written.ends_with(br#""note":"x"}"#));
    }
}

#[test]
fn a_set_whose_elements_have_a_nonce_does_not_make_undeclared_data_look_used() {
    #[derive(PartialEq, Eq, Hash, Serialize, Deserialize)]
    struct Card {
        id: u32,
        is_active: bool,
        pin: Encrypted,
    }

    for len in [2, 5, 50] {
        let card = |id| json!({"id": id, "is_active": id % 7 == 0, "pin": Encrypted(7)});
        let stored = json!({"cards": (0..len).map(card).collect::<Value>(), "home": ulm()});
        for _ in 0..100 {
            #[derive(Serialize, Deserialize)]
            struct Wallet {
                home: Address,
                cards: HashSet<Card>,
            }

            let assign = |wallet: &mut Wallet| wallet.home = address("Rom");
            let fault = update_bytes::<Json, _>(&[stored.to_string().into()], assign).unwrap_err();
            assert!(fault.field.as_deref() == Some("home.zip"), "{fault}");
        }
    }
}

#[test]
fn a_key_that_equals_the_fallback_does_not_hide_the_copy_of_an_unknown_variant() {
    let copy = |states: &mut BTreeMap<String, State>| _ = states.insert("Other".into(), states["a"]);
    assert_refused(update(&json!({"a": "Paid"}), copy), "a");
}

#[test]
fn a_required_field_that_is_not_written_is_undeclared_data() {
    #[derive(Serialize, Deserialize)]
    struct Member {
        name: String,
        nickname: Option<String>,
        #[serde(skip_serializing)]
        #[expect(dead_code, reason = "only read")]
        roles: Vec<u8>,
    }

    let stored = json!({"name": "ada", "roles": [1]});
    let rename = |member: &mut Member| member.name = "bob".into();
    assert_eq!(update(&stored, rename), Ok(json!({"name": "bob", "roles": [1]})));
    assert_refused(update(&json!([stored]), |all: &mut Vec<Member>| rename(&mut all[0])), "[0].roles");
}

#[test]
fn a_text_that_fails_a_lenient_check_is_undeclared_data() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "Option<String>")]
    struct Login(Option<String>);

    impl From<Option<String>> for Login {
        fn from(text: Option<String>) -> Self {
            Self(text.filter(|text| text.chars().all(char::is_alphanumeric)))
        }
    }

    assert_refused(update(&json!([[1, "a.b"]]), |rows: &mut Vec<(u8, Login)>| rows[0].0 = 2), "[0][1]");
}
