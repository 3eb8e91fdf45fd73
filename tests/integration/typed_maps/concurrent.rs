//! Concurrent edits of a map: each sends only its own changes, and all changes are kept.

use riak_client::MapUpdate;

use super::Profile;
use crate::{block_on, connect};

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
