//! The requests that the runtime sends to Riak on its own behalf. None of them changes anything.

use super::fields::{Raw, encode};
use super::schema::{code, get, object, response_to};
use crate::client::{Call, CallError, Outgoing};
use crate::operation::{Absent, Cost, ErrorFrame, Retry};
use crate::{Blob, Operation};

/// Describes a request that changes nothing, as `proto/riak_services.proto` does.
pub(crate) const fn read_only(name: &'static str, request: u8, served_by: &'static str) -> Operation {
    Operation {
        error: Some(ErrorFrame::RIAK),
        retry: Retry::ReadOnly,
        served_by: Some(served_by),
        ..Operation::new(name, request, response_to(request))
    }
}

pub(crate) const PING: &Operation =
    &Operation { bodyless: true, absent: Absent::Ok, ..read_only("RiakServer.Ping", code::SERVER_PING, "api") };
pub(crate) const SERVER_INFO: &Operation = &read_only("RiakServer.GetServerInfo", code::SERVER_GET_SERVER_INFO, "api");
pub(crate) const GET: &Operation =
    &Operation { timeout: Some(get::TIMEOUT), absent: Absent::NotFound, ..read_only("RiakKv.Get", code::KV_GET, "kv") };
pub(crate) const PREFLIST: &Operation = &read_only("RiakKv.Preflist", code::KV_PREFLIST, "kv");
pub(crate) const TYPE_PROPS: &Operation = &read_only("RiakBucket.GetTypeProps", code::BUCKET_GET_TYPE_PROPS, "core");
pub(crate) const MEMBERSHIP: &Operation = &read_only("RiakRepl.Membership", code::REPL_MEMBERSHIP, "kv");
pub(crate) const CLUSTER_ID: &Operation = &read_only("RiakRepl.GetClusterId", code::REPL_GET_CLUSTER_ID, "repl");
pub(crate) const MERGE_ROOT: &Operation =
    &Operation { cost: Cost::Long, ..read_only("RiakAae.MergeRootNVal", code::AAE_MERGE_ROOT_N_VAL, "kv") };

/// The bucket of the keys that a cluster reads to test its nodes. Nothing is stored there.
pub(crate) const PROBE_BUCKET: &[u8] = b"riak-client";

/// Encodes a request about one object, with further `fields`.
pub(crate) fn encode_object_request(bucket: &[u8], key: &[u8], fields: &[(u32, Raw<'_>)]) -> Blob {
    let location = [(object::BUCKET, Raw::Delimited(bucket)), (object::KEY, Raw::Delimited(key))];
    encode(location.into_iter().chain(fields.iter().copied())).into()
}

/// Makes a unary call, and returns the body of its response.
pub(crate) async fn send(call: &impl Call, operation: &'static Operation, body: Blob) -> Result<Blob, CallError> {
    Ok(call.unary(&Outgoing::own(operation, &body, None)).await?.into_frame().body)
}
