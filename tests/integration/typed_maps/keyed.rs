//! Maps whose field names are data: a `BTreeMap` or `HashMap` in place of a struct.

use std::collections::{BTreeMap, HashMap};

use riak_client::data_type::MapFieldType;
use riak_client::riak_dt::{MapEntry, MapField};
use riak_client::typed::{MapValue, check_map_round_trip};
use riak_client::{Counter, DataType, MapUpdate};

use super::Address;
use crate::{another_client, block_on, connect};

type Roster = BTreeMap<String, String>;

#[tokio::test]
async fn the_keys_are_the_names_of_the_top_level_fields() {
    let riak = connect().await;
    let roster = riak.typed_map::<Roster>("rosters", "ada");
    roster.edit(|_| ()).await.unwrap();
    assert_eq!(roster.get().await.unwrap(), None, "an edit without a change creates no map");

    let contacts = MapUpdate::new().assign("bob@x", "both").assign("eve@x", "from");
    riak.convergent().update(roster.location(), contacts).await.unwrap();
    let change = |roster: &mut Roster| {
        assert_eq!(roster.remove("eve@x").as_deref(), Some("from"));
        roster.insert("alan@x".into(), "to".into());
    };
    roster.edit(change).await.unwrap();
    let Some(DataType::Map(map)) = riak.convergent().fetch(roster.location()).await.unwrap() else {
        panic!("it is a map")
    };
    assert_eq!(map.entries.len(), 2);
    assert_eq!(map.fields().value::<String>("alan@x").unwrap(), "to");
    assert_eq!(map.fields().value::<String>("bob@x").unwrap(), "both");

    roster.edit(Roster::clear).await.unwrap();
    assert_eq!(roster.get().await.unwrap(), Some(Roster::new()));
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_edits_are_merged() {
    let riak = connect().await;
    let cart = riak.typed_map::<HashMap<u32, Counter>>("carts", "ada");
    let add = |cart: &mut HashMap<u32, Counter>, product| *cart.entry(product).or_default() += 1;
    let edit = cart.edit(|mine| {
        let add_both = |other: &mut _| [1, 2].into_iter().for_each(|product| add(other, product));
        block_on(another_client(&riak).typed_map("carts", "ada").edit(add_both)).unwrap();
        add(mine, 1);
    });
    edit.await.unwrap();
    assert_eq!(cart.get().await.unwrap(), Some(HashMap::from([(1, 2.into()), (2, 1.into())])));
}

#[tokio::test]
async fn a_field_of_another_type_is_an_error() {
    let riak = connect().await;
    let roster = riak.typed_map::<Roster>("rosters", "ada");
    riak.convergent().update(roster.location(), MapUpdate::new().increment("version", 1)).await.unwrap();
    let error = roster.edit(Roster::clear).await.unwrap_err().to_string();
    assert!(error.ends_with("`version`: it is a counter there, and declared as a register"), "{error}");
}

#[test]
fn the_values_can_be_structs() {
    let home = Address { street: "Main Street".into(), floor: Some(0), ..Address::default() };
    check_map_round_trip([BTreeMap::from([("home".to_owned(), home)]), BTreeMap::new()]).unwrap();
}

#[tokio::test]
async fn a_new_entry_that_is_false_is_stored() {
    let riak = connect().await;
    let settings = riak.typed_map::<BTreeMap<String, BTreeMap<String, bool>>>("settings", "ada");
    // The first edit has no context from its read, and the second edit has one.
    for channel in ["mail", "phone"] {
        let edit =
            settings.edit(|settings| _ = settings.entry("ads".into()).or_default().insert(channel.into(), false));
        edit.await.unwrap();
    }
    let disabled = BTreeMap::from([("mail".to_owned(), false), ("phone".to_owned(), false)]);
    assert_eq!(settings.get().await.unwrap().unwrap()["ads"], disabled);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_entry_that_is_false_does_not_undo_a_concurrent_enabling() {
    let riak = connect().await;
    let settings = riak.typed_map::<BTreeMap<String, bool>>("settings", "ada");
    let edit = settings.edit(|mine| {
        block_on(riak.convergent().update(settings.location(), MapUpdate::new().enable("mail"))).unwrap();
        mine.insert("mail".into(), false);
    });
    edit.await.unwrap();
    assert!(settings.get().await.unwrap().unwrap()["mail"]);
}

#[test]
fn many_names_may_exist_with_two_types() {
    let entry = |number: u32, ty| MapEntry::new(MapField::new(number.to_string(), ty));
    let entries = (0..10_000).flat_map(|number| [MapFieldType::Counter, MapFieldType::Set].map(|ty| entry(number, ty)));
    let map = MapEntry { map_value: entries.collect(), ..MapEntry::default() };
    assert_eq!(BTreeMap::<u32, Counter>::read(&map).unwrap().len(), 10_000);
}
