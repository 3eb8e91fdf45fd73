//! A map that was deleted while another client removed something from it. Riak applies that removal to later edits.

use super::Profile;
use crate::{another_client, block_on, connect};

#[tokio::test(flavor = "multi_thread")]
async fn an_edit_that_riak_drops_fails() {
    let riak = connect().await;
    let other = another_client(&riak);
    let ada = riak.typed_map::<Profile>("profiles", "ada");
    for number in 0..30 {
        ada.edit(|profile| profile.address.lines = ["a".into(), number.to_string()].into()).await.unwrap();
    }
    let remove_from_deleted_map = |profile: &mut Profile| {
        block_on(other.typed_map::<Profile>("profiles", "ada").delete()).unwrap();
        profile.address.lines.remove("a");
    };
    ada.edit(remove_from_deleted_map).await.unwrap();

    let mut errors = Vec::new();
    for _ in 0..5 {
        let result = ada.edit(|profile| _ = profile.address.lines.insert("a".into())).await;
        let is_stored = ada.get().await.unwrap().unwrap().address.lines.contains("a");
        assert_eq!(result.is_ok(), is_stored, "{result:?}");
        errors.extend(result.err());
    }
    assert!(!errors.is_empty(), "Riak has not kept the removal");
    for error in errors {
        let text = error.to_string();
        assert!(text.contains("has not kept the change of `address.lines`") && text.contains("was deleted"), "{text}");
        assert!(error.call_error().unwrap().may_have_been_applied() && !error.call_error().unwrap().is_retryable());
    }
    // What the removal has not named is kept.
    ada.edit(|profile| profile.name = "Ada".into()).await.unwrap();
}
