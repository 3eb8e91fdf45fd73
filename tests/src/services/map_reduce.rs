//! Jobs of map-reduce.

use riak_client::riak_kv::{RpbMapRedReq, RpbMapRedResp};
use riak_client::riak_services::RiakMapReduceServer;
use riak_runtime::server::{Failure, Replies};

use super::ConnectionService;
use crate::map_reduce;

impl RiakMapReduceServer for ConnectionService {
    async fn run(&self, request: RpbMapRedReq, replies: &mut Replies<'_, RpbMapRedResp>) -> Result<(), Failure> {
        let mut outcome = map_reduce::run(&self.store, &request).await?;
        for frame in outcome.take_responses() {
            replies.send(&frame?).await?;
        }
        Ok(outcome.end?)
    }
}
