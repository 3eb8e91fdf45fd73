//! Which requests are checked, and what a wrapper of a carrier sees of them.

use std::assert_matches;
use std::sync::Mutex;

use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbContent, RpbIndexReq, RpbPutReq};
use riak_runtime::client::{Answered, Call, CallError, CallExt, Checked, FrameStream, NotSent, Outgoing, frame};
use riak_runtime::{Blob, Coded, Message, Request, RiakMessage};

use crate::clients::Carrier;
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
        assert!(server.take().iter().map(|frame| &frame.body).eq([&body, &body]));
    }
}

/// Records for each request whether its message can be read.
struct Inspector(Carrier, Mutex<Vec<bool>>);

impl Call for Inspector {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        let has_message = request.message::<RpbPutReq>().is_some() || request.message::<RpbIndexReq>().is_some();
        self.1.lock().unwrap().push(has_message);
        self.0.unary(request).await
    }

    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        self.0.stream(request).await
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
    assert_eq!(*inspector.1.lock().unwrap(), [true, true, false]);
}
