//! Folds that would hang, find nothing, count wrongly, or include more keys than they name.

use std::assert_matches;
use std::time::Duration;

use riak_client::MessageCode;
use riak_client::riak_kv::rpb_aae_fold_erase_keys_req::ChangeMethod;
use riak_client::riak_kv::rpb_aae_fold_tree_resp::RpbTreeSize;
use riak_client::riak_kv::*;
use riak_runtime::client::{CallError, CallExt, NotSent, ServerErrorKind};
use riak_runtime::server::{ErrorReply, Failure};
use riak_runtime::{Coded, Decode, Frame, Message, RiakMessage};

use crate::clients::Client;
use crate::server::{Server, empty_response, frame};

const FOLDS: &[u8] = &[210, 211, 212, 213, 214, 215, 216, 217, 218, 219, 223, 230, 231];

/// Responds like a node without objects. Its hash tree has a `root` only if Tictac AAE is on.
fn find_nothing(request: &Frame, root: &'static [u8]) -> Result<Frame, Failure> {
    let response = MessageCode::try_from(request.code).unwrap().operation().unwrap().response;
    Ok(match response {
        RpbAaeFoldTreeResp::CODE if request.code == RpbAaeFoldMergeRootNValReq::CODE => {
            frame(&RpbAaeFoldTreeResp::new(RpbTreeSize::Large).with_level_one(root))
        }
        RpbAaeFoldTreeResp::CODE => frame(&RpbAaeFoldTreeResp::new(RpbTreeSize::Large)),
        RpbAaeFoldKeyValueResp::CODE => frame(&RpbAaeFoldKeyValueResp::new("clock")),
        RpbAaeFoldKeyCountResp::CODE => counts(0),
        _ => empty_response(request)?,
    })
}

fn counts(total: u64) -> Frame {
    let objects = RpbKeysCount::new("total_count", total.min(1));
    frame(&RpbAaeFoldKeyCountResp::new("stats").with_keys_count([RpbKeysCount::new("total_size", total), objects]))
}

async fn start_with_aae() -> Server {
    Server::recording(FOLDS, |request| find_nothing(request, &[0; 64])).await
}

/// Returns a request that only counts. Its fields have the same numbers in all folds over a bucket.
fn whole_bucket() -> RpbAaeFoldEraseKeysReq {
    RpbAaeFoldEraseKeysReq { bucket: "b".into(), change_method: ChangeMethod::Count, ..Default::default() }
}

/// Makes each fold over a bucket with the type, bucket and bounds of `fields`, and returns the errors.
async fn bucket_folds(client: &Client, fields: &RpbAaeFoldEraseKeysReq) -> Vec<Option<CallError>> {
    let mut errors = Vec::new();
    macro_rules! folds {
        ($($Request:ident)*) => {$(
            // The default supplies the required fields that only this fold has.
            let body = [$Request::default().encode_to_vec(), fields.encode_to_vec()].concat();
            errors.push(client.call(&$Request::decode(&body).unwrap()).await.err());
        )*};
    }
    folds! {
        RpbAaeFoldMergeTreesRangeReq RpbAaeFoldFetchClocksRangeReq RpbAaeFoldObjectStatsReq RpbAaeFoldReplKeysReq
        RpbAaeFoldFindTombsReq RpbAaeFoldRepairKeysReq RpbAaeFoldReapTombsReq RpbAaeFoldEraseKeysReq
        RpbAaeFoldFindKeysReq
    }
    errors
}

async fn all_folds(client: &Client) -> Vec<Option<CallError>> {
    let mut errors = bucket_folds(client, &whole_bucket()).await;
    errors.push(client.call(&RpbAaeFoldMergeRootNValReq::new(3)).await.err());
    errors.push(client.call(&RpbAaeFoldMergeBranchNValReq::new(3)).await.err());
    errors.push(client.call(&RpbAaeFoldFetchClocksNValReq::new(3)).await.err());
    errors.push(client.call(&RpbAaeFoldListBucketsReq::default()).await.err());
    errors
}

#[tokio::test(start_paused = true)]
async fn a_fold_without_tictac_aae_is_an_error_and_an_empty_fold_is_not() {
    let off = Server::recording(FOLDS, |request| find_nothing(request, b"")).await;
    for client in off.clients() {
        for error in all_folds(&client).await {
            assert_matches!(error, Some(CallError::Misconfigured { .. }), "{client:?}");
        }
        let streamed = client.carrier.call_stream(RpbAaeFoldListBucketsReq::default()).await;
        assert_matches!(streamed.err(), Some(CallError::Misconfigured { .. }));
    }
    let on = start_with_aae().await;
    for client in on.clients() {
        assert!(all_folds(&client).await.iter().all(Option::is_none), "{client:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn an_empty_fold_is_an_error_if_the_client_cannot_tell_whether_tictac_aae_is_on() {
    let server = Server::recording(FOLDS, |request| match request.code {
        RpbAaeFoldMergeRootNValReq::CODE => Err(ErrorReply::new("timeout").into()),
        _ => Ok(counts(0)),
    });
    let server = server.await;
    for client in server.clients() {
        let error = client.call(&RpbAaeFoldObjectStatsReq::new("b", false, false)).await.unwrap_err();
        assert!(error.is_timeout() && error.to_string().contains("Tictac AAE"), "{client:?}: {error}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_fold_in_a_wrong_bucket_type_is_not_sent() {
    let server = start_with_aae().await;
    for client in server.clients() {
        for error in bucket_folds(&client, &whole_bucket().with_type("misspelt")).await {
            assert!(error.is_some_and(|error| error.is(ServerErrorKind::NoSuchBucketType)), "{client:?}");
        }
        for error in bucket_folds(&client, &whole_bucket().with_type("")).await {
            assert_matches!(error, Some(CallError::NotSent(NotSent::Refused { .. })), "{client:?}");
        }
    }
    assert_eq!(server.take(), []);
}

#[tokio::test(start_paused = true)]
async fn a_bound_that_riak_would_ignore_is_refused_even_with_the_option_unchecked() {
    let server = start_with_aae().await;
    let by_time = || RpbAaeFoldEraseKeysReq { modified_range: true, ..whole_bucket() };
    for client in server.clients().into_iter().flat_map(|client| [client.unchecked(), client]) {
        for (fields, cause) in [
            (whole_bucket().with_start_key("a"), "`key_range` is false"),
            (whole_bucket().with_start_key("").with_end_key("z"), "`key_range` is false"),
            (whole_bucket().with_last_mod_start(0).with_last_mod_end(9), "`modified_range` is false"),
            (by_time(), "`modified_range` needs both"),
            (by_time().with_last_mod_start(0), "`modified_range` needs both"),
        ] {
            for error in bucket_folds(&client, &fields).await {
                assert_matches!(error, Some(CallError::NotSent(NotSent::Refused { reason })) if reason.contains(cause));
            }
        }
        let by_n_val = RpbAaeFoldFetchClocksNValReq::new(3).with_last_mod_start(1).with_last_mod_end(9);
        assert!(client.refusal(&by_n_val).await.contains("`modified_range` is false"));
    }
    assert_eq!(server.take(), []);
}

#[tokio::test(start_paused = true)]
async fn segments_without_their_flag_are_refused_in_the_folds_that_have_them() {
    let server = start_with_aae().await;
    for client in server.clients() {
        let errors = bucket_folds(&client, &whole_bucket().with_id_filter([0_u32])).await;
        let is_refused =
            |error: &Option<CallError>| error.as_ref().is_some_and(|it| it.to_string().contains("`segment_filter`"));
        // In the other folds, the field is one of a fork.
        let expected = [true, true, false, false, true, false, true, true, false];
        assert_eq!(errors.iter().map(is_refused).collect::<Vec<_>>(), expected, "{client:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_timeout_of_a_call_also_covers_the_requests_of_its_checks() {
    let server = start_with_aae().await;
    server.node.set_delay(Duration::from_millis(400));
    for mut client in server.clients() {
        client.options.timeout = Some(Duration::from_millis(500));
        let start = tokio::time::Instant::now();
        let error = client.call(&RpbAaeFoldObjectStatsReq::new("b", false, false)).await.unwrap_err();
        assert!(error.is_timeout() && start.elapsed() <= Duration::from_millis(510), "{client:?}: {error}");
    }
}

#[tokio::test(start_paused = true)]
async fn bounds_with_their_flags_and_empty_bounds_are_sent() {
    let server = start_with_aae().await;
    for client in server.clients() {
        for fields in [
            whole_bucket().with_start_key("").with_end_key("").with_last_mod_start(0).with_last_mod_end(0),
            RpbAaeFoldEraseKeysReq { key_range: true, ..whole_bucket().with_start_key("a").with_end_key("z") },
            RpbAaeFoldEraseKeysReq { segment_filter: true, ..whole_bucket().with_id_filter([0_u32, 7]) },
            RpbAaeFoldEraseKeysReq {
                modified_range: true,
                ..whole_bucket().with_last_mod_start(0).with_last_mod_end(9)
            },
        ] {
            assert!(bucket_folds(&client, &fields).await.iter().all(Option::is_none), "{client:?}: {fields:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn the_default_method_deletes_nothing() {
    let server = Server::recording(FOLDS, |_| Ok(counts(1))).await;
    let erase = RpbAaeFoldEraseKeysReq { bucket: "b".into(), ..Default::default() };
    let reap = RpbAaeFoldReapTombsReq { bucket: "b".into(), ..Default::default() };
    for client in server.clients().into_iter().flat_map(|client| [client.unchecked(), client]) {
        for reason in [
            client.refusal(&erase).await,
            client.refusal(&erase.clone().with_job_id(0)).await,
            client.refusal(&reap).await,
        ] {
            assert!(["`Job`", "`Local`", "`Count`", "`job_id`"].iter().all(|name| reason.contains(name)), "{reason}");
        }
        let local = RpbAaeFoldEraseKeysReq { change_method: ChangeMethod::Local, ..erase.clone() };
        for chosen in [erase.clone().with_job_id(1), local, whole_bucket()] {
            assert_eq!(server.arrival(&client, &chosen).await, chosen);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn tombstones_are_found_in_the_response_of_an_old_release() {
    let old = RpbAaeFoldKeyCountResp::new("find_keys").with_keys_count([RpbKeysCount::new("gone", 77)]);
    let server = Server::recording(FOLDS, move |_| Ok(frame(&old))).await;
    for client in server.clients() {
        let search = RpbAaeFoldFindTombsReq { bucket: "b".into(), ..Default::default() }.with_type("sets");
        let found = client.call(&search).await.unwrap();
        assert_eq!(found.keys_value, [RpbKeysValue::new("b", "gone", "").with_type("sets")]);
    }
}

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 216, response = NarrowCounts, served_by = "kv")]
struct NarrowStats {
    #[riak(tag = 2)]
    bucket: String,
}

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 222)]
struct NarrowCounts {
    #[riak(tag = 2)]
    keys_count: Vec<NarrowCount>,
}

#[derive(Clone, Debug, Default, RiakMessage)]
struct NarrowCount {
    #[riak(tag = 3, implicit)]
    count: u32,
}

#[tokio::test(start_paused = true)]
async fn a_large_count_is_returned_in_full_or_is_an_error() {
    for total in [u32::MAX.into(), 1 << 32, 5_000_000_000] {
        let server = Server::recording(FOLDS, move |_| Ok(counts(total))).await;
        for client in server.clients() {
            let stats = client.call(&RpbAaeFoldObjectStatsReq::new("b", false, false)).await.unwrap();
            assert_eq!(stats.keys_count[0].count, total, "{client:?}");
            let streamed = client.carrier.call_stream(NarrowStats::default()).await.map(drop);
            match (client.carrier.call(NarrowStats::default()).await, u32::try_from(total)) {
                (Ok(narrow), Ok(total)) => assert_eq!((narrow.keys_count[0].count, streamed.is_ok()), (total, true)),
                (Err(error), Err(_)) => assert!(error.to_string().contains("as a u64") && streamed.is_err(), "{error}"),
                (result, _) => panic!("{total}: {result:?}"),
            }
        }
    }
}
