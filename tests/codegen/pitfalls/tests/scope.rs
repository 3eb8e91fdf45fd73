//! Which requests are checked, and what a wrapper of a carrier sees of them.

use std::assert_matches;
use std::sync::Mutex;

use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbContent, RpbIndexReq, RpbPutReq};
use riak_client::riak_repl::RpbReplGetReq;
use riak_runtime::client::{
    Answered, Call, CallError, CallExt, CallOptions, Checked, FrameStream, NotSent, Outgoing, With, frame,
};
use riak_runtime::{Blob, Coded, Message, Request, RiakMessage};

use crate::derived::PutResp;
use crate::server::{Server, empty_response};

/// Has the codes of a put, and no `served_by`. As a put, it would have a condition and no key.
#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 11, response = PutResp)]
struct Order {
    #[riak(tag = 10)]
    is_urgent: bool,
}

async fn start() -> Server {
    Server::recording(&[RpbPutReq::CODE, RpbIndexReq::CODE], empty_response).await
}

#[tokio::test(start_paused = true)]
async fn frames_and_requests_of_other_protocols_are_checked_only_through_checked() {
    let server = start().await;
    let order = Order { is_urgent: true };
    let body = Blob::from(order.encode_to_vec());
    for client in server.clients() {
        let checked = Checked::new(&client.carrier);
        let errors = [checked.call(&order).await.err(), frame(&checked, RpbPutReq::OPERATION, &body).await.err()];
        for error in errors {
            assert_matches!(error, Some(CallError::NotSent(NotSent::Refused { .. })));
        }
        client.carrier.call(&order).await.unwrap();
        frame(&client.carrier, RpbPutReq::OPERATION, &body).await.unwrap();
        frame(&With::new(checked, CallOptions::new().unchecked(true)), RpbPutReq::OPERATION, &body).await.unwrap();
        assert!(server.take().iter().map(|frame| &frame.body).eq([&body; 3]));
    }
}

/// Records for each request whether its message can be read, and its bucket type. Passes on a copy of its body.
struct Inspector<C>(C, Mutex<Vec<(bool, Option<Blob>)>>);

impl<C: Call> Call for Inspector<C> {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        let has_message = request.message::<RpbPutReq>().is_some() || request.message::<RpbIndexReq>().is_some();
        self.1.lock().unwrap().push((has_message, request.bucket_type().map(Blob::from)));
        self.0.unary(&request.with_body(&request.body().unwrap())).await
    }

    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        self.0.stream(&request.with_body(&request.body().unwrap())).await
    }

    fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
        Some(&self.0)
    }
}

#[tokio::test(start_paused = true)]
async fn a_wrapper_sees_the_message_unless_a_correction_has_changed_it() {
    let server = start().await;
    let inspector = Inspector(server.clients().remove(0).carrier, Mutex::default());
    let put = RpbPutReq::new("b", RpbContent::new("v"));
    inspector.call(&put).await.unwrap();
    inspector.call(RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq)).await.unwrap();
    inspector.call(put.with_if_none_match(false)).await.unwrap();
    assert_eq!(*inspector.1.lock().unwrap(), [(true, None), (true, None), (false, None)]);
}

#[tokio::test(start_paused = true)]
async fn a_wrapper_can_route_the_lookup_of_a_bucket_type_like_the_query() {
    let server = start().await;
    let inspector = Inspector(server.clients().remove(0).carrier, Mutex::default());
    inspector.call(RpbIndexReq::new("b", "$bucket", IndexQueryType::Eq).with_type("elsewhere")).await.unwrap_err();
    assert_eq!(*inspector.1.lock().unwrap(), [(false, Some("elsewhere".into()))]);
}

#[tokio::test(start_paused = true)]
async fn a_copy_of_a_request_of_replication_is_not_corrected_again() {
    let server = Server::recording(&[RpbReplGetReq::CODE], empty_response).await;
    let request = RpbReplGetReq::new("b", "k", "cluster");
    Inspector(Checked::new(server.clients().remove(0).carrier), Mutex::default()).call(&request).await.unwrap();
    assert_eq!(server.take()[0].body, [&[RpbReplGetReq::CODE], &request.encode_to_vec()[..]].concat());
}
