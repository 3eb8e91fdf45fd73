//! Maps whose field names are data: a `BTreeMap` or `HashMap` in place of a struct.

use std::collections::{BTreeMap, HashMap, HashSet};

use riak_client::typed::check_map_round_trip;
use riak_client::{Counter, DataType, MapUpdate};

use super::Address;
use crate::{block_on, connect};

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
        block_on(cart.edit(|other| [1, 2].into_iter().for_each(|product| add(other, product)))).unwrap();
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
async fn an_edit_without_a_change_creates_no_map_whatever_the_order_of_its_default() {
    #[derive(Debug, PartialEq, riak_client::RiakMap)]
    struct Rooms {
        open: HashSet<u8>,
        seats: HashMap<u8, HashSet<u8>>,
    }
    impl Default for Rooms {
        fn default() -> Self {
            Self { open: (0..20).collect(), seats: (0..20).map(|room| (room, (0..20).collect())).collect() }
        }
    }
    let riak = connect().await;
    let rooms = riak.typed_map::<Rooms>("rooms", "first-floor");
    rooms.edit(|_| ()).await.unwrap();
    assert_eq!(rooms.get().await.unwrap(), None);
    rooms.edit(|rooms| _ = rooms.open.insert(20)).await.unwrap();
    assert_eq!(rooms.get().await.unwrap(), Some(Rooms { open: (0..21).collect(), ..Rooms::default() }));
}
