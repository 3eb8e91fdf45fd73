//! Updates that need no guess, and so have to succeed.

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
fn collections_with_undeclared_data_can_grow_shrink_and_be_sorted() {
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
fn renamed_fields_can_be_edited_at_any_level_and_in_an_older_sibling() {
    #[derive(Serialize, Deserialize)]
    struct Contact {
        #[serde(alias = "mail")]
        email: String,
        #[serde(default, alias = "friends", skip_serializing_if = "Vec::is_empty")]
        contacts: Vec<Contact>,
    }

    let stored = json!({"mail": "a", "friends": [{"mail": "b"}, {"mail": "c"}], "note": 1});
    let written = update(&stored, |contact: &mut Contact| contact.contacts[0].email = "d".into());
    assert_eq!(written, Ok(json!({"mail": "a", "friends": [{"email": "d"}, {"email": "c"}], "note": 1})));

    let newest = json!({"email": "e", "contacts": [{"email": "c"}], "new": 1});
    let written = merge(&[newest, stored], |contact: &mut Contact| contact.email.push('!'));
    assert_eq!(written, Ok(json!({"email": "e!", "contacts": [{"email": "c"}], "new": 1, "note": 1})));
}

#[test]
fn members_can_be_hashed_collections_or_have_a_nonce() {
    #[derive(Serialize, Deserialize)]
    struct Account {
        pin: Encrypted,
        tags: HashSet<u8>,
        homes: HashMap<u8, Address>,
        cards: HashSet<(u8, Option<Encrypted>)>,
        members: Vec<(u8, Encrypted)>,
    }

    let cards: Value = (0..9).map(|id| json!([id / 2, (id % 2 == 0).then_some(Encrypted(id))])).collect();
    let stored = json!({
        "pin": Encrypted(7), "tags": [1, 2, 3, 4, 5], "homes": {"1": {"city": "Ulm"}, "2": {}}, "cards": cards,
        "members": [[1, Encrypted(1)], [2, Encrypted(2)]],
    });
    let change = |account: &mut Account| {
        account.pin.0 += 1;
        account.tags.remove(&5);
        account.homes.remove(&2);
        account.cards.retain(|card| card.0 == 4);
        account.members.remove(0);
    };
    for _ in 0..50 {
        let written = update_bytes::<Json, _>(&[stored.to_string().into()], change).unwrap();
        let Account { pin, tags, homes, cards, members } = Json::decode(&written).unwrap();
        assert_eq!((pin, tags, homes.len()), (Encrypted(8), [1, 2, 3, 4].into(), 1));
        assert_eq!((cards, members), ([(4, Some(Encrypted(8)))].into(), vec![(2, Encrypted(2))]));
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
fn the_value_of_a_new_default_can_be_written_beside_an_undeclared_field() {
    #[derive(Serialize, Deserialize)]
    struct Job {
        runs: u32,
        #[serde(default = "one")]
        tries: u32,
    }

    fn one() -> u32 {
        1
    }

    let written = update(&json!({"runs": 0, "note": "x"}), |job: &mut Job| job.runs += 1);
    assert_eq!(written, Ok(json!({"runs": 1, "note": "x"})));
}

#[test]
fn aliases_with_equal_values_keep_their_names() {
    #[derive(Serialize, Deserialize)]
    struct Point {
        moves: u32,
        #[serde(default, alias = "a")]
        x: u32,
        #[serde(default, alias = "b")]
        y: u32,
    }

    for both in [0, 5] {
        let written = update(&json!({"moves": 1, "a": both, "b": both, "note": 1}), |it: &mut Point| it.moves = 2);
        assert_eq!(written, Ok(json!({"moves": 2, "a": both, "b": both, "note": 1})));
    }
}

#[test]
fn a_tree_with_two_aliases_is_compared_in_linear_time() {
    #[derive(Serialize, Deserialize)]
    struct Tree {
        id: u32,
        #[serde(alias = "a")]
        left: Option<Box<Self>>,
        #[serde(alias = "b")]
        right: Option<Box<Self>>,
    }

    let stored = (0..12).fold(Value::Null, |child, _| json!({"id": 0, "a": child, "b": child}));
    let written = update_bytes::<Json, _>(&[stored.to_string().into()], |tree: &mut Tree| tree.id = 1).unwrap();
    assert_eq!(written, stored.to_string().rsplit_once(":0}").map(|(start, _)| format!("{start}:1}}")).unwrap());
}

#[test]
fn the_elements_of_a_hashed_set_can_get_a_default_that_equals_another_field() {
    #[derive(PartialEq, Eq, Hash, Serialize, Deserialize)]
    struct Chat {
        id: u32,
        muted: bool,
        #[serde(default)]
        pinned: bool,
    }

    let stored = (0..3).map(|id| json!({"id": id, "muted": false})).collect();
    for _ in 0..40 {
        let written = update(&stored, |chats: &mut HashSet<Chat>| chats.retain(|chat| chat.id == 1));
        assert_eq!(written, Ok(json!([{"id": 1, "muted": false, "pinned": false}])));
    }
}

#[test]
fn a_list_with_an_unknown_variant_can_gain_known_ones() {
    use super::wrong_guesses::State;

    let stored = json!(["Open", "Paid"]);
    assert_eq!(update(&stored, |all: &mut Vec<State>| all.push(State::Open)), Ok(json!(["Open", "Paid", "Open"])));
    assert_refused(update(&stored, |all: &mut Vec<State>| all.push(State::Other)), "[1]");
    assert_eq!(update(&stored, |all: &mut Vec<State>| all.insert(0, State::Open)), Ok(json!(["Open", "Open", "Paid"])));
}

#[test]
fn sets_with_a_fixed_hasher_can_be_changed_beside_an_undeclared_field() {
    type Fixed = HashSet<u32, std::hash::BuildHasherDefault<std::hash::DefaultHasher>>;

    #[derive(Serialize, Deserialize)]
    struct Votes {
        yes: Fixed,
        no: Fixed,
    }

    for start in 0..40 {
        let stored =
            json!({"yes": Vec::from_iter(start..start + 7), "no": Vec::from_iter(start..start + 14), "note": 1});
        let written = update_bytes::<Json, _>(&[stored.to_string().into()], |it: &mut Votes| _ = it.yes.insert(99));
        let written: Value = Json::decode(&written.unwrap()).unwrap();
        assert_eq!([&written["no"], &written["note"]], [&stored["no"], &stored["note"]]);
    }
}
