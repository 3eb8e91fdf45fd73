//! [`UpdateRecorder`]: the updates of data types that a client sends.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use riak_client::client::{Answered, Call, FrameStream, Outgoing};
use riak_client::riak_dt::{DtUpdateReq, MapOp};
use riak_client::{CallError, Coded, Decode, DecodeLimits};

/// Forwards calls, and records the updates of data types among them.
#[derive(Clone, Debug)]
pub(crate) struct UpdateRecorder<C> {
    call: C,
    sent: Arc<Mutex<Vec<DtUpdateReq>>>,
}

impl<C> UpdateRecorder<C> {
    pub(crate) fn new(call: C) -> Self {
        Self { call, sent: Arc::default() }
    }

    /// Returns the updates since the last call of this method.
    pub(crate) fn take_updates(&self) -> Vec<DtUpdateReq> {
        std::mem::take(&mut self.sent.lock().unwrap())
    }

    /// Returns the changes of the single update of a map since the last call.
    pub(crate) fn take_single_update(&self) -> MapOp {
        let [update] = <[DtUpdateReq; 1]>::try_from(self.take_updates()).expect("there is one update");
        update.op.map_op.expect("it is one of a map")
    }
}

impl<C: Call> Call for UpdateRecorder<C> {
    async fn unary(&self, request: &Outgoing<'_>) -> Result<Answered, CallError> {
        if request.operation().request == DtUpdateReq::CODE {
            let body = request.body().unwrap();
            self.sent.lock().unwrap().push(DtUpdateReq::decode(&body).unwrap());
        }
        self.call.unary(request).await
    }

    async fn stream(&self, request: &Outgoing<'_>) -> Result<FrameStream, CallError> {
        self.call.stream(request).await
    }

    fn decode_limits(&self) -> DecodeLimits {
        self.call.decode_limits()
    }

    fn timeout(&self) -> Option<Duration> {
        self.call.timeout()
    }

    fn wrapped_call(&self) -> Option<&(impl Call + ?Sized)> {
        Some(&self.call)
    }
}
