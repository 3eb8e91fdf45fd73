//! A write changes only what the program has changed: defaults, fallbacks, copies, and entries that are put back or moved.

use std::mem;
use std::sync::atomic::{AtomicU64, Ordering};

use riak_client::riak_kv::RpbContent;
use riak_client::typed::ValueErrorKind;
use riak_client::{Latest, Merge, MergeMap, MergeSet, Newest, ObjectError, Riak, RiakObject, Typed, VClock};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};

use crate::connect;

/// Declares an object type with these members.
macro_rules! document {
    ($name:ident { $($members:tt)* }) => {
        #[derive(Clone, Debug, Default, Serialize, Deserialize, RiakObject)]
        #[riak(bucket = "baselines", bucket_type = "siblings")]
        struct $name {
            #[serde(skip)]
            #[riak(key)]
            id: u32,
            #[serde(skip)]
            #[riak(vclock)]
            clock: Option<VClock>,
            $($members)*
        }
    };
}

document!(Untyped {});

type Change<T> = fn(&mut T);

/// Stores each value as a sibling, the oldest first.
async fn store(riak: &Riak, id: u32, siblings: &[Value]) {
    for value in siblings {
        let content = RpbContent::new(value.to_string()).with_content_type("application/json");
        add_sibling(riak, id, content).await;
    }
}

async fn add_sibling(riak: &Riak, id: u32, content: RpbContent) {
    riak.objects().store_blindly(&riak.typed::<Untyped>().location(id), content).await.unwrap();
}

async fn content(riak: &Riak, id: u32) -> RpbContent {
    riak.objects().fetch(&riak.typed::<Untyped>().location(id)).await.unwrap().resolve(&Newest).0.unwrap()
}

async fn stored(riak: &Riak, id: u32) -> Value {
    serde_json::from_slice(&content(riak, id).await.value).unwrap()
}

/// Applies two changes to the same `start`, in both orders, and with both `update` and `save`. Returns the four merges.
async fn race<T: RiakObject<Key = u32> + riak_client::typed::Save>(
    start: &Value,
    [one, other]: [fn(&mut T); 2],
) -> Vec<T> {
    let riak = connect().await;
    let (objects, mut merges) = (Typed::<T>::new(&riak), Vec::new());
    for (id, (saved, updated, saves_first)) in
        (0..).zip([(one, other, true), (one, other, false), (other, one, true), (other, one, false)])
    {
        // The update runs on a copy of the object, and its result then becomes a sibling.
        let copy = id + 100;
        for id in [id, copy] {
            store(&riak, id, std::slice::from_ref(start)).await;
        }
        let mut read = objects.get(id).await.unwrap().unwrap();
        saved(&mut read);
        if saves_first {
            objects.save(&read).await.unwrap();
        }
        objects.update(copy, updated).await.unwrap();
        add_sibling(&riak, id, content(&riak, copy).await).await;
        if !saves_first {
            objects.save(&read).await.unwrap();
        }
        merges.push(objects.update(id, |_| ()).await.unwrap());
    }
    merges
}

#[track_caller]
fn refusal<T: std::fmt::Debug>(result: Result<T, ObjectError>) -> String {
    let ObjectError::Value(error) = result.unwrap_err() else { panic!("the write has failed for another reason") };
    assert_eq!(error.kind, ValueErrorKind::Refused, "{error}");
    error.fault.to_string()
}

#[tokio::test]
async fn a_fallback_that_is_only_borrowed_loses_to_a_creation() {
    document!(Mail {
        #[riak(merge)] cc: Latest<Vec<u8>>,
    });
    let riak = connect().await;
    let mails = riak.typed::<Mail>();
    let changes: [(Change<Mail>, &[u8]); 4] = [
        (|mail| mail.cc.retain(|_| true), &[7]),
        (|mail| mail.cc.push(3), &[2, 1, 3]),
        (|mail| mail.cc.sort_unstable(), &[1, 2]),
        (|mail| mail.cc.set(vec![2, 1]), &[2, 1]),
    ];
    for (id, (change, expected)) in (0..).zip(changes) {
        mails.update_or_create(&Mail { id, cc: vec![2, 1].into(), clock: None }, change).await.unwrap();
        store(&riak, id, &[json!({"cc": [7]})]).await;
        assert_eq!(*mails.get(id).await.unwrap().unwrap().cc, expected);
    }
}

#[tokio::test]
async fn an_initial_entry_that_is_only_borrowed_loses_to_an_insertion() {
    document!(Mails {
        #[riak(merge)] cc: MergeMap<u8, Latest<Vec<u8>>>,
    });
    let changes: [fn(&mut Mails); 2] =
        [|it| it.cc.entry(1).or_default().retain(|_| false), |it| _ = it.cc.insert(1, vec![7].into())];
    for merged in race(&json!({"cc": {}}), changes).await {
        assert_eq!(*merged.cc[&1], [7]);
    }
}

/// Stands in for the present time.
fn next_tick() -> u64 {
    static TICKS: AtomicU64 = AtomicU64::new(100);
    TICKS.fetch_add(1, Ordering::Relaxed)
}

fn latest_tick() -> Latest<u64> {
    next_tick().into()
}

#[tokio::test]
async fn a_default_that_varies_is_no_change() {
    document!(Page {
        #[riak(merge)] title: Latest<String>,
        #[serde(default = "latest_tick")] #[riak(merge)] seen_at: Latest<u64>,
    });
    let unrelated: [fn(&mut Page); 2] = [
        |page| page.title.push('!'),
        |page| {
            page.title.push('!');
            *page.seen_at += 0;
        },
    ];
    for unrelated in unrelated {
        for merged in race(&json!({"title": "a"}), [unrelated, |page| page.seen_at.set(5)]).await {
            assert_eq!((merged.title.as_str(), *merged.seen_at), ("a!", 5));
        }
    }
}

#[tokio::test]
async fn a_copy_into_an_absent_latest_loses_to_each_edit() {
    document!(Book {
        #[riak(merge)] source: Latest<bool>,
        #[serde(default)] #[riak(merge)] origin: Latest<bool>,
    });
    let copy: fn(&mut Book) = |book| book.origin = book.source;
    // The edit sets the value that the absent field has as its default.
    let edit: fn(&mut Book) = |book| {
        book.source.set(false);
        book.origin = book.source;
    };
    for start in [json!({"source": true}), json!({"source": {"$at": 5_000_000_000_000_000_u64, "$value": true}})] {
        assert!(race(&start, [copy, edit]).await.iter().all(|book| !*book.origin));
        assert!(race(&start, [copy, |_| ()]).await.iter().all(|book| *book.origin), "a copy wins over the default");
    }
}

#[tokio::test]
async fn an_absent_option_is_told_from_a_stored_null() {
    document!(Book {
        #[riak(merge)] source: Latest<Option<u8>>,
        #[riak(merge)] origin: Latest<Option<u8>>,
    });
    let copy: fn(&mut Book) = |book| book.origin = book.source;
    let clear: fn(&mut Book) = |book| book.origin.set(None);
    assert!(race(&json!({"source": 1}), [copy, clear]).await.iter().all(|book| book.origin.is_none()));
    assert!(race(&json!({"source": 1, "origin": null}), [copy, clear]).await.iter().all(|book| book.origin == Some(1)));
}

#[tokio::test]
async fn a_copy_into_an_absent_set_restores_no_removed_element() {
    document!(Book {
        #[riak(merge)] tags: MergeSet<u8>,
        #[serde(default)] #[riak(merge)] labels: MergeSet<u8>,
    });
    let copy: fn(&mut Book) = |book| book.labels = book.tags.clone();
    let edit: fn(&mut Book) = |book| {
        book.tags.remove(&1);
        book.tags.insert(3);
        book.labels = book.tags.clone();
    };
    for merged in race(&json!({"tags": [1, 2]}), [copy, edit]).await {
        assert_eq!(merged.labels, [2, 3].into());
    }
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Merge)]
struct Seat {
    holder: Latest<String>,
    role: Latest<String>,
    #[serde(default)]
    #[riak(merge = max)]
    visits: u32,
}

fn seat(name: &str) -> Seat {
    Seat { holder: name.into(), role: name.into(), visits: 0 }
}

document!(Hall {
    #[riak(merge)] seats: MergeMap<u8, Seat>,
    #[serde(default)] #[riak(merge)] spare: MergeMap<u8, Seat>,
});

#[tokio::test]
async fn an_assigned_entry_is_refused_beside_a_member_with_max() {
    let riak = connect().await;
    store(&riak, 1, &[json!({"seats": {"1": seat("a")}})]).await;
    let assigned = riak.typed::<Hall>().update(1, |hall| *hall.seats.get_mut(&1).unwrap() = seat("b")).await;
    assert!(refusal(assigned).starts_with("`seats`: not stored, since all merging members"));
}

#[tokio::test]
async fn an_entry_from_another_map_is_a_new_entry() {
    let start = json!({"seats": {"1": seat("a")}, "spare": {"1": seat("b")}});
    let moves: [fn(&mut Hall); 2] = [
        |hall| _ = hall.seats.insert(1, hall.spare.remove(&1).unwrap()),
        |hall| mem::swap(&mut hall.seats, &mut hall.spare),
    ];
    for moved in moves {
        for merged in race(&start, [moved, |hall| hall.seats.get_mut(&1).unwrap().role.set("admin".into())]).await {
            assert_eq!(merged.seats[&1], seat("b"));
        }
    }
}

#[tokio::test]
async fn a_clone_from_before_a_removal_is_a_new_entry() {
    let riak = connect().await;
    let halls = riak.typed::<Hall>();
    store(&riak, 1, &[json!({"seats": {"1": seat("a")}})]).await;
    let outdated = halls.get(1).await.unwrap().unwrap().seats[&1].clone();
    let successor = json!({"holder": "b", "role": "b", "visits": 0, "phone": 555});
    store(&riak, 1, &[json!({"seats": {"1": successor, "$removed": {"1": 5}}})]).await;
    let put_back = halls.update(1, |hall| _ = hall.seats.insert(1, outdated.clone())).await;
    assert!(refusal(put_back).starts_with("`seats.1.phone`"));
}

#[tokio::test]
async fn an_entry_that_is_put_back_stays_an_edit() {
    #[derive(Clone, Debug, Serialize, Deserialize, Merge)]
    struct Room {
        name: Latest<String>,
        seats: MergeMap<u8, Seat>,
    }
    document!(House {
        #[riak(merge)] rooms: MergeMap<u8, Room>,
    });
    fn edited(house: &House) -> Room {
        let mut room = house.rooms[&1].clone();
        room.seats.extend([(1, seat("replaced")), (2, seat("inserted"))]);
        room
    }

    let ways: [fn(&mut House); 3] = [
        |house| _ = house.rooms.insert(1, edited(house)),
        |house| *house.rooms.get_mut(&1).unwrap() = edited(house),
        |house| {
            let room = edited(house);
            house.rooms = MergeMap::new();
            house.rooms.insert(1, room);
        },
    ];
    let concurrent: fn(&mut House) = |house| {
        let room = house.rooms.get_mut(&1).unwrap();
        room.name.set("hall".into());
        room.seats.entry(2).or_insert(seat("fallback"));
    };
    let start = json!({"rooms": {"1": {"name": "room", "seats": {"1": seat("a")}}}});
    for put_back in ways {
        for merged in race(&start, [put_back, concurrent]).await {
            assert_eq!(merged.rooms[&1].name, "hall");
            assert_eq!(merged.rooms[&1].seats, [(1, seat("replaced")), (2, seat("inserted"))].into());
        }
    }
}

#[tokio::test]
async fn a_maximum_is_lowered_only_by_replace_and_in_a_fallback() {
    document!(Score {
        #[riak(merge = max)]
        best: u32,
        #[serde(default = "next_tick")]
        #[riak(merge = max)]
        played_at: u64,
    });
    document!(Retired {
        #[riak(merge = riak_client::typed::merge::max)] best: Option<u32>,
    });
    let riak = connect().await;
    let scores = riak.typed::<Score>();
    store(&riak, 1, &[json!({"best": 5})]).await;
    scores.update(1, |score| score.best += 1).await.unwrap();
    let read = scores.get(1).await.unwrap().unwrap();
    assert!(
        refusal(scores.update(1, |score| score.best = 3).await)
            .starts_with("`best`: not stored, since the member is less")
    );
    assert!(refusal(scores.save(&Score { best: 3, ..read.clone() }).await).starts_with("`best`"));
    scores.replace(&Score { best: 2, ..read.clone() }).await.unwrap();
    assert_eq!(scores.update_or_create(&Score { id: 2, ..read }, |score| score.best = 1).await.unwrap().best, 1);
    for (id, best) in [(1, 2), (2, 1)] {
        assert_eq!(stored(&riak, id).await["best"], best);
        assert_eq!(content(&riak, id).await.usermeta, [], "`max` needs no rank");
    }
    assert_eq!(riak.typed::<Retired>().update(1, |score| score.best = None).await.unwrap().best, None);
}

#[tokio::test]
async fn a_nested_maximum_is_lowered_only_in_a_new_entry() {
    let riak = connect().await;
    let halls = riak.typed::<Hall>();
    store(&riak, 1, &[json!({"seats": {"1": Seat { visits: 5, ..seat("a") }}})]).await;
    let lower = |hall: &mut Hall| hall.seats.get_mut(&1).unwrap().visits = 3;
    assert!(refusal(halls.update(1, lower).await).starts_with("`seats.visits`"));
    halls.update_or_create(&Hall { id: 2, ..halls.get(1).await.unwrap().unwrap() }, lower).await.unwrap();
    assert_eq!(halls.update(1, |hall| _ = hall.seats.insert(1, seat("b"))).await.unwrap().seats[&1].visits, 0);
}

/// A text that used to be stored as a number.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(from = "Value")]
struct Zip(String);

impl From<Value> for Zip {
    fn from(stored: Value) -> Self {
        Self(stored.as_str().map_or_else(|| stored.to_string(), str::to_owned))
    }
}

#[tokio::test]
async fn a_conversion_has_to_keep_the_stamps() {
    fn new_latest<'de, D: Deserializer<'de>>(stored: D) -> Result<Latest<Zip>, D::Error> {
        Ok(Latest::<Zip>::deserialize(stored)?.into_inner().into())
    }
    fn new_set<'de, D: Deserializer<'de>>(stored: D) -> Result<MergeSet<Zip>, D::Error> {
        Ok(MergeSet::<Zip>::deserialize(stored)?.into_iter().collect())
    }
    document!(Outer {
        #[serde(deserialize_with = "new_latest")] #[riak(converts, merge)] zip: Latest<Zip>,
        #[serde(deserialize_with = "new_set")] #[riak(converts, merge)] former: MergeSet<Zip>,
    });
    document!(Inner {
        #[riak(converts, merge)] zip: Latest<Zip>,
        #[riak(converts, merge)] former: MergeSet<Zip>,
    });

    let riak = connect().await;
    let (outer, inner) = (riak.typed::<Outer>(), riak.typed::<Inner>());
    let plain = json!({"zip": 1, "former": [1, 2]});
    let cases = [
        ("zip", json!({"zip": {"$at": 5, "$value": 2}, "former": [1, 2]}), json!({"$at": 5, "$value": "2"})),
        ("former", json!({"zip": 1, "former": [1, {"$removed": [2, 5]}]}), json!(["1", {"$removed": ["2", 5]}])),
    ];
    for (id, (field, stamped, converted)) in (0..).zip(cases) {
        let advice = format!("`{field}`: convert the inner type");
        store(&riak, id, &[stamped]).await;
        outer.get(id).await.unwrap();
        assert!(outer.update(id, |_| ()).await.unwrap_err().to_string().contains(&advice));
        let dropping = outer.dropping_undeclared_fields();
        assert!(dropping.update(id, |_| ()).await.unwrap_err().to_string().contains(&advice));
        store(&riak, id, std::slice::from_ref(&plain)).await;
        assert!(outer.get(id).await.unwrap_err().to_string().contains(&advice));
        inner.update(id, |_| ()).await.unwrap();
        assert_eq!(stored(&riak, id).await[field], converted);
    }
}

#[tokio::test]
async fn a_conversion_may_drop_the_stamps_of_a_removed_field() {
    document!(Desk {
        #[riak(converts, merge)]
        seat: Seat,
    });
    let (riak, stamped) = (connect().await, json!({"$at": 5, "$value": 2}));
    store(&riak, 1, &[json!({"seat": {"holder": "a", "role": "a", "fax": stamped}})]).await;
    riak.typed::<Desk>().update(1, |_| ()).await.unwrap();
    assert_eq!(stored(&riak, 1).await, json!({"seat": seat("a")}));
}

#[tokio::test]
async fn the_times_of_python_and_jackson_are_spellings() {
    #[derive(Clone, Debug, Serialize, Deserialize)]
    struct Row {
        local: chrono::NaiveDateTime,
        utc: chrono::DateTime<chrono::Utc>,
        count: u8,
    }
    document!(Log { rows: Vec<Row> });
    let riak = connect().await;
    let row =
        |count| json!({"local": "2027-01-01T12:00:00.120000", "utc": "2027-01-01T12:00:00.120+0000", "count": count});
    store(&riak, 1, &[json!({"rows": [row(1), row(2)], "note": "x"})]).await;
    riak.typed::<Log>().update(1, |log| log.rows[1].count = 3).await.unwrap();
    let written = stored(&riak, 1).await;
    assert_eq!((&written["rows"][1]["count"], &written["note"]), (&json!(3), &json!("x")));
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
enum State {
    #[serde(alias = "New")]
    Open,
    #[serde(other)]
    Other,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Order {
    id: u8,
    state: State,
}

fn order(id: u8, state: &str) -> Value {
    json!({"id": id, "state": state})
}

#[tokio::test]
async fn an_altered_row_blocks_no_other_row() {
    document!(Orders { rows: Vec<Order> });
    document!(Growing {
        #[riak(merge = grow_only)] rows: Vec<Order>,
    });
    let riak = connect().await;
    let orders = riak.typed::<Orders>();
    store(&riak, 1, &[json!({"rows": [order(1, "Open"), order(2, "Paid"), order(3, "Open")]})]).await;
    orders.update(1, |it| it.rows = vec![it.rows[1].clone(), Order { id: 4, ..it.rows[2] }]).await.unwrap();
    assert_eq!(stored(&riak, 1).await["rows"], json!([order(2, "Paid"), order(4, "Open")]));
    assert!(refusal(orders.update(1, |it| it.rows[0].id = 5).await).starts_with("`rows[0].state`"));

    store(&riak, 2, &[3, 4].map(|id| json!({"rows": [order(2, "Paid"), order(id, "Open")]}))).await;
    riak.typed::<Growing>().update(2, |_| ()).await.unwrap();
    assert_eq!(stored(&riak, 2).await["rows"], json!([order(2, "Paid"), order(4, "Open"), order(3, "Open")]));
}

// Each refusal below names a way out that works.

#[tokio::test]
async fn an_alias_and_a_varying_default_need_converts() {
    document!(Orders { rows: Vec<Order> });
    document!(ConvertedOrders {
        #[riak(converts)] rows: Vec<Order>,
    });
    document!(Page {
        views: u8,
        #[serde(default = "next_tick")]
        seen_at: u64
    });
    document!(ConvertedPage {
        views: u8,
        #[serde(default = "next_tick")]
        #[riak(converts)]
        seen_at: u64
    });
    let riak = connect().await;
    store(&riak, 1, &[json!({"rows": [order(1, "New")]})]).await;
    store(&riak, 2, &[json!({"views": 1, "removed": 1})]).await;
    for error in [
        refusal(riak.typed::<Orders>().update(1, |it| it.rows[0].id = 2).await),
        refusal(riak.typed::<Page>().update(2, |page| page.views = 2).await),
    ] {
        assert!(error.find("`#[riak(converts)]`").is_some_and(|at| Some(at) < error.find("declare this")), "{error}");
    }
    riak.typed::<ConvertedOrders>().update(1, |it| it.rows[0].id = 2).await.unwrap();
    assert_eq!(stored(&riak, 1).await, json!({"rows": [order(2, "Open")]}));
    let page = riak.typed::<ConvertedPage>().update(2, |page| page.views = 2).await.unwrap();
    assert_eq!(stored(&riak, 2).await, json!({"views": 2, "removed": 1, "seen_at": page.seen_at}));
}

#[tokio::test]
async fn a_stored_value_that_the_type_omits_needs_no_skip_serializing_if() {
    macro_rules! version {
        ($users:ident, $user:ident, $(#[$is_active:meta], #[$tags:meta])?) => {
            #[derive(Clone, Debug, Serialize, Deserialize)]
            struct $user {
                age: u8,
                #[serde(default = "yes")] $(#[$is_active])? is_active: bool,
                #[serde(default)] $(#[$tags])? tags: Vec<u8>,
            }
            document!($users { users: std::collections::BTreeMap<u8, $user> });
        };
    }
    fn yes() -> bool {
        true
    }
    version!(Skipping, SkippingUser, #[serde(skip_serializing_if = "Clone::clone")], #[serde(skip_serializing_if = "Vec::is_empty")]);
    version!(Writing, WritingUser,);

    let riak = connect().await;
    let many: Value = (0..70).map(|key| (key.to_string(), json!({"age": 1, "tags": []}))).collect();
    for (id, users) in (0..).zip([json!({"1": {"age": 1, "is_active": true}}), many]) {
        store(&riak, id, &[json!({"users": users})]).await;
        let error =
            refusal(riak.typed::<Skipping>().update(id, |it| it.users.values_mut().for_each(|it| it.age = 2)).await);
        assert!(error.contains("remove its `skip_serializing_if`") && !error.contains("flatten"), "{error}");
        riak.typed::<Writing>().update(id, |it| it.users.values_mut().for_each(|it| it.age = 2)).await.unwrap();
    }
}

#[tokio::test]
async fn a_struct_is_removed_from_a_set_by_a_type_that_declares_its_fields() {
    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    struct City {
        name: String,
    }
    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    struct CityWithZip {
        name: String,
        zip: u32,
    }
    document!(Old {
        #[riak(merge)] cities: MergeSet<City>,
    });
    document!(New {
        #[riak(merge)] cities: MergeSet<CityWithZip>,
    });
    let riak = connect().await;
    store(&riak, 1, &[json!({"cities": [{"name": "Ulm", "zip": 1}]})]).await;
    let error = refusal(riak.typed::<Old>().update(1, |it| it.cities.clear()).await);
    assert!(
        error.starts_with("`cities[0].zip`: not stored: declare this data") && error.contains("`MergeSet`"),
        "{error}"
    );
    assert!(!error.contains("use an update"), "{error}");
    assert!(riak.typed::<New>().update(1, |it| it.cities.clear()).await.unwrap().cities.is_empty());
}

#[tokio::test]
async fn after_a_rollback_the_newer_type_merges_the_siblings() {
    document!(Old {
        #[riak(merge)] title: Latest<String>,
    });
    document!(New {
        #[riak(merge)] title: Latest<String>,
        #[riak(merge)] tags: MergeSet<u8>,
    });
    let riak = connect().await;
    let old = riak.typed::<Old>();
    store(&riak, 1, &[1, 2].map(|tag| json!({"title": "a", "tags": [tag]}))).await;
    let error = refusal(old.update(1, |it| it.title.push('!')).await);
    assert!(error.starts_with("`tags`: not stored: call `merge_siblings()` with a type that declares"), "{error}");
    assert_eq!(riak.typed::<New>().merge_siblings().await.unwrap(), 1);
    old.update(1, |it| it.title.push('!')).await.unwrap();
    assert_eq!(stored(&riak, 1).await["tags"], json!([1, 2]));
}

#[tokio::test]
async fn a_round_trip_through_json_changes_no_entry_and_no_default() {
    #[derive(Clone, Debug, Serialize, Deserialize, Merge)]
    struct Seat {
        role: Latest<String>,
        holder: Latest<String>,
    }
    document!(Team {
        #[riak(merge)] seats: MergeMap<u8, Seat>,
        #[serde(default)] #[riak(merge)] motto: Latest<String>,
    });
    let seat = json!({"role": "guest", "holder": "ada"});
    let round_trip = |team: &mut Team| {
        let parsed = serde_json::from_value(serde_json::to_value(&*team).unwrap()).unwrap();
        *team = Team { id: team.id, clock: team.clock.take(), ..parsed };
    };
    let edit = |team: &mut Team| {
        team.seats.get_mut(&1).unwrap().role.set("admin".into());
        team.seats.remove(&2);
        team.motto.set("go".into());
    };
    for team in race::<Team>(&json!({"seats": {"1": seat, "2": seat}}), [round_trip, edit]).await {
        assert_eq!((team.seats.len(), &**team.seats[&1].role, &**team.motto), (1, "admin", "go"));
    }
}

document!(Tagged {
    #[serde(default)] #[riak(merge)] tags: MergeSet<u8>,
    #[serde(default)] #[riak(merge)] labels: MergeSet<u8>,
});

#[tokio::test]
async fn a_filtered_copy_of_a_set_removes_nothing_that_its_target_never_had() {
    let copy = |it: &mut Tagged| {
        it.labels = it.tags.clone();
        it.labels.remove(&2);
    };
    for merged in race::<Tagged>(&json!({"tags": [1, 2], "labels": [1]}), [copy, |it| _ = it.labels.insert(2)]).await {
        assert_eq!(merged.labels, [1, 2].into());
    }
}

#[tokio::test]
async fn a_set_from_another_object_brings_no_removals() {
    let riak = connect().await;
    store(&riak, 1, &[json!({"tags": [1, {"$removed": [9, 5]}]})]).await;
    store(&riak, 2, &[json!({})]).await;
    let template = riak.typed::<Tagged>().get(1_u32).await.unwrap().unwrap();
    riak.typed::<Tagged>().update(2_u32, |it| it.tags = template.tags.clone()).await.unwrap();
    assert_eq!(stored(&riak, 2).await["tags"], json!([1]));
}

#[tokio::test]
async fn a_value_that_is_normalized_while_it_is_read_keeps_its_stamp() {
    fn lower<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Latest<String>, D::Error> {
        let mut email = Latest::<String>::deserialize(deserializer)?;
        email.make_ascii_lowercase();
        Ok(email)
    }
    document!(User {
        #[serde(deserialize_with = "lower")] #[riak(merge)] email: Latest<String>,
    });
    let changes: [Change<User>; 2] = [|user| user.email.set("old".into()), |user| user.email.set("edit".into())];
    for user in race(&json!({"email": {"$at": 50, "$value": "old"}}), changes).await {
        assert_eq!(user.email, "edit");
    }
}

#[tokio::test]
async fn stored_data_that_a_write_cannot_keep_is_no_bad_input() {
    let riak = connect().await;
    store(&riak, 1, &[json!({"newer": [1]}), json!({"newer": [2]})]).await;
    let error = riak.typed::<Tagged>().update(1_u32, |it| _ = it.tags.insert(1)).await.unwrap_err();
    assert!(!error.is_bad_input() && refusal::<()>(Err(error)).contains("newer"));
}
