//! Concurrent edits of a map: each sends only its own changes, and all changes are kept.

use std::collections::BTreeMap;

use riak_client::{Counter, MapUpdate, RiakMap};

use super::Profile;
use crate::{another_client, block_on, connect};

#[tokio::test(flavor = "multi_thread")]
async fn edits_of_different_parts_are_all_kept() {
    let riak = connect().await;
    let ada = riak.typed_map::<Profile>("profiles", "ada");
    ada.edit(|profile| profile.tags = ["old", "older"].map(String::from).into()).await.unwrap();

    // Another client changes the map between the read and the update of this edit.
    let other = MapUpdate::new()
        .increment("visits", 5)
        .insert("tags", "theirs")
        .insert("tags", "old")
        .assign("name", "Ada")
        .map("address", |address| address.assign("street", "Main"));
    ada.edit(|profile| {
        block_on(riak.convergent().update(ada.location(), other)).unwrap();
        profile.visits += 1;
        profile.tags.remove("old");
        profile.tags.remove("older");
        profile.tags.insert("ours".into());
        profile.address.floor = Some(3);
    })
    .await
    .unwrap();

    let profile = ada.get().await.unwrap().unwrap();
    assert_eq!(profile.visits, 6);
    // `old` was added again after this client had read it.
    assert_eq!(profile.tags, ["old", "ours", "theirs"].map(String::from).into());
    assert_eq!((&*profile.name, &*profile.address.street), ("Ada", "Main"));
    assert_eq!(profile.address.floor, Some(3));
}

/// The recipe for orders in `docs/data-types.md` copies counters into registers.
#[tokio::test(flavor = "multi_thread")]
async fn two_copies_of_a_counter_add_up_unless_they_are_registers() {
    #[derive(Default, RiakMap)]
    struct Cart {
        added: Counter,
        #[riak(last_write_wins)]
        registers: BTreeMap<u32, i64>,
        counters: BTreeMap<u32, Counter>,
    }

    let riak = connect().await;
    let cart = riak.typed_map::<Cart>("carts", "ada");
    cart.edit(|cart| cart.added += 2).await.unwrap();
    let order = |cart: &mut Cart| {
        cart.registers.entry(1).or_insert(cart.added.value());
        cart.counters.entry(1).or_insert(cart.added);
    };
    // Another device places the same order between the read and the update of this edit.
    let concurrent_order = |read: &mut Cart| {
        block_on(another_client(&riak).typed_map("carts", "ada").edit(order)).unwrap();
        order(read);
    };
    cart.edit(concurrent_order).await.unwrap();
    let cart = cart.get().await.unwrap().unwrap();
    assert_eq!((cart.registers[&1], cart.counters[&1].value()), (2, 4));
}
