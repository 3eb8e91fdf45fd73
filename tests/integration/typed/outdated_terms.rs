//! Queries of objects whose terms could differ from their values, as when another program has changed only the value.

use riak_client::riak::RpbPair;
use riak_client::riak_kv::RpbContent;
use riak_client::{Riak, RiakObject};
use serde::{Deserialize, Serialize, Serializer};

use super::{User, user};
use crate::connect;

async fn store_with_ages(riak: &Riak, user: &User, ages: &[u32]) {
    let indexes = ages.iter().map(|age| RpbPair::new("age_int").with_value(age.to_string())).collect();
    let content = RpbContent { indexes, ..RpbContent::new(serde_json::to_vec(user).unwrap()) };
    riak.objects().store_blindly(&riak.typed::<User>().location(&user.name), content).await.unwrap();
}

#[tokio::test]
async fn an_object_is_returned_only_if_its_member_matches() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    store_with_ages(&riak, &user("ada", 37), &[36]).await;
    users.save(&user("bob", 36)).await.unwrap();
    for youngest in [36, 30] {
        let query = || users.by_age(youngest..=36);
        assert_eq!(query().await.unwrap(), [user("bob", 36)]);
        assert_eq!(query().page(1).await.unwrap().objects, [user("bob", 36)]);
        assert_eq!(query().with_terms().all().await.unwrap(), [(36, user("bob", 36))]);
    }
    assert_eq!(users.by_age(30..40).await.unwrap(), [user("ada", 37), user("bob", 36)]);
}

#[tokio::test]
async fn an_object_with_outdated_terms_is_returned_once_with_the_term_of_its_member() {
    let riak = connect().await;
    let users = riak.typed::<User>();
    let stored = [("ada", &[30, 31][..]), ("bob", &[30, 37]), ("eve", &[37, 39])];
    for (name, ages) in stored {
        store_with_ages(&riak, &user(name, 37), ages).await;
    }
    let expected = stored.map(|(name, _)| user(name, 37));
    assert_eq!(users.by_age(30..40).await.unwrap(), expected);
    assert_eq!(users.by_age(30..40).with_terms().all().await.unwrap(), expected.map(|user| (37, user)));
}

#[tokio::test]
async fn a_write_is_refused_if_its_term_is_more_exact_than_the_stored_member() {
    #[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "events", bucket_type = "siblings")]
    struct Event {
        #[riak(key)]
        id: u64,
        #[riak(index)]
        #[serde(serialize_with = "whole_seconds")]
        millis: u64,
    }

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    fn whole_seconds<S: Serializer>(millis: &u64, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u64(millis / 1000 * 1000)
    }

    let events = connect().await.typed::<Event>();
    let exact = Event { id: 1, millis: 5_100 };
    for result in [
        events.replace(&exact).await,
        events.create(&exact).await,
        events.save_blindly(&exact).await,
        events.update_or_create(&Event { id: 1, millis: 0 }, |event| event.millis = 5_100).await.map(drop),
    ] {
        let error = result.unwrap_err().to_string();
        assert!(error.contains("`millis_int`: not stored") && error.contains("round or normalize it"), "{error}");
    }
    assert_eq!(events.get(1).await.unwrap(), None);

    events.replace(&Event { id: 1, millis: 5_000 }).await.unwrap();
    assert_eq!(events.by_millis(5_000).await.unwrap(), [Event { id: 1, millis: 5_000 }]);
}
