//! Commit hooks, which Riak drops without their flag.

use riak_client::riak::{RpbBucketProps, RpbCommitHook, RpbSetBucketReq, RpbSetBucketTypeReq};
use riak_runtime::Coded;

use crate::server::{Server, empty_response, with_field_of_fork};

#[tokio::test(start_paused = true)]
async fn each_list_of_hooks_gets_its_flag() {
    let server = Server::recording(&[RpbSetBucketReq::CODE, RpbSetBucketTypeReq::CODE], empty_response).await;
    let hooks = || [RpbCommitHook::default().with_name("audit")];
    let props = || with_field_of_fork(&RpbBucketProps::default().with_n_val(3));
    for client in server.clients() {
        for (sent, expected) in [
            (props(), props()),
            (props().with_has_precommit(true), props().with_has_precommit(true)),
            (props().with_precommit(hooks()), props().with_precommit(hooks()).with_has_precommit(true)),
            (
                props().with_postcommit(hooks()).with_has_postcommit(false),
                props().with_postcommit(hooks()).with_has_postcommit(true),
            ),
        ] {
            let of_bucket = |props| with_field_of_fork(&RpbSetBucketReq::new("b", props));
            assert_eq!(server.arrival(&client, &of_bucket(sent.clone())).await, of_bucket(expected.clone()));
            assert_eq!(server.arrival(&client, &RpbSetBucketTypeReq::new("t", sent)).await.props, expected);
        }
    }
}
