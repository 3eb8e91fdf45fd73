//! Convergent data types.
//!
//! Invariant: the response to a read always names the kind of the data type.

use riak_client::riak_dt::{DtFetchReq, DtFetchResp, DtUpdateReq, DtUpdateResp};
use riak_client::riak_services::RiakDtServer;
use riak_runtime::server::Failure;

use super::ConnectionService;
use crate::store::Deadline;

impl RiakDtServer for ConnectionService {
    async fn fetch(&self, request: DtFetchReq) -> Result<DtFetchResp, Failure> {
        // Riak ignores the timeout of this request.
        Ok(self.store.wait_for_replicas(Deadline::of_request(None), || self.store.fetch(&request)).await?)
    }

    async fn update(&self, request: DtUpdateReq) -> Result<DtUpdateResp, Failure> {
        let deadline = Deadline::of_request(request.timeout);
        Ok(self.store.wait_for_quorum(deadline, || self.store.begin_update(&request)).await?)
    }
}
