//! Runs the recipe "Deleting for good" of `docs/consistency.md`, and looks for the id in all that stays stored.

include!(concat!(env!("OUT_DIR"), "/erasing.rs"));

#[tokio::test]
async fn only_the_key_of_an_erased_player_stays() {
    const ID: u64 = 987_654_321_987_654_321;
    let node = riak_testkit::Node::start().await.unwrap();
    let riak = Riak::connect(node.addr()).await.unwrap();
    let players = riak.typed::<Player>();
    for (id, friends) in [(ID, [1, 2]), (1, [ID, 2]), (2, [ID, 1])] {
        players.create(&Player { id, friends: friends.into() }).await.unwrap();
    }
    erase_player(&riak, ID).await.unwrap();
    forget_former_friends(&riak, std::time::Duration::ZERO).await.unwrap();

    assert_eq!(players.all().keys().all().await.unwrap(), [1, 2, ID]);
    let friends = players.all().await.unwrap().into_iter().map(|player| player.friends.iter().copied().collect());
    assert_eq!(friends.collect::<Vec<Vec<u64>>>(), [[2], [1]]);
    for id in [1, 2, ID] {
        let stored = format!("{:?}", riak.kv().get(players.location(id).get()).await.unwrap().content);
        assert!(stored.contains("application/") && !stored.contains(&ID.to_string()), "{stored}");
    }
}
