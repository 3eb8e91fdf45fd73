//! Riak's requests as a user derives them: with `served_by`, but without `cost`, `bucket_type` or `timeout`.
//!
//! A put and its content have fields of the standard library's types. All other fields are kept as unknown fields.

#![allow(clippy::struct_field_names, reason = "Riak's names")]

use riak_runtime::RiakMessage;
use riak_runtime::wire::UnknownFields;

macro_rules! messages {
    ($($Message:ident ($($attribute:tt)*);)*) => {$(
        #[derive(Clone, Debug, Default, RiakMessage)]
        #[riak($($attribute)*)]
        pub(crate) struct $Message {
            #[riak(unknown)]
            fields: UnknownFields,
        }
    )*};
}

messages! {
    RpbSetBucketReq(code = 21, response = SetBucketResp, served_by = "core");
    RpbSetBucketTypeReq(code = 32, response = SetBucketResp, served_by = "core");
    SetBucketResp(code = 22);
    RpbGetReq(code = 9, response = GetResp, served_by = "kv");
    RpbReplGetReq(code = 128, response = GetResp, served_by = "repl");
    GetResp(code = 10);
    PutResp(code = 12);
    RpbDelReq(code = 13, response = DelResp, served_by = "kv");
    DelResp(code = 14);
    RpbIndexReq(code = 25, response = IndexResp, served_by = "kv", retry = "read_only");
    IndexResp(code = 26);
    RpbCSBucketReq(code = 40, response = ScanResp, served_by = "kv", stream, done = "done");
    RpbCounterUpdateReq(code = 50, response = CounterResp, served_by = "kv");
    CounterResp(code = 51);
    DtUpdateReq(code = 82, response = UpdateResp, served_by = "kv");
    UpdateResp(code = 83);

    RpbAaeFoldMergeRootNValReq(code = 210, response = Tree, served_by = "kv");
    RpbAaeFoldMergeBranchNValReq(code = 211, response = Tree, served_by = "kv");
    RpbAaeFoldFetchClocksNValReq(code = 212, response = KeyValues, served_by = "kv");
    RpbAaeFoldMergeTreesRangeReq(code = 213, response = Tree, served_by = "kv");
    RpbAaeFoldFetchClocksRangeReq(code = 214, response = KeyValues, served_by = "kv");
    RpbAaeFoldFindKeysReq(code = 215, response = KeyCounts, served_by = "kv");
    RpbAaeFoldObjectStatsReq(code = 216, response = KeyCounts, served_by = "kv");
    RpbAaeFoldReplKeysReq(code = 217, response = KeyCounts, served_by = "kv");
    RpbAaeFoldFindTombsReq(code = 218, response = KeyValues, served_by = "kv");
    RpbAaeFoldRepairKeysReq(code = 219, response = KeyCounts, served_by = "kv");
    RpbAaeFoldListBucketsReq(code = 223, response = Buckets, served_by = "kv");
    RpbAaeFoldReapTombsReq(code = 230, response = KeyCounts, served_by = "kv");
    RpbAaeFoldEraseKeysReq(code = 231, response = KeyCounts, served_by = "kv");
    Tree(code = 220);
    KeyValues(code = 221);
    KeyCounts(code = 222);
    Buckets(code = 224);
}

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 41)]
pub(crate) struct ScanResp {
    #[riak(tag = 3)]
    done: Option<bool>,
}

#[derive(Clone, Debug, Default, RiakMessage)]
#[riak(code = 11, response = PutResp, served_by = "kv")]
pub(crate) struct RpbPutReq {
    #[riak(tag = 1)]
    bucket: String,
    #[riak(tag = 2)]
    key: Option<String>,
    #[riak(tag = 4)]
    content: Content,
    #[riak(unknown)]
    others: UnknownFields,
}

#[derive(Clone, Debug, Default, RiakMessage)]
struct Content {
    #[riak(tag = 1)]
    value: Vec<u8>,
    /// Encoded pairs, which are long values for the outline of a put.
    #[riak(tag = 9)]
    usermeta: Vec<Vec<u8>>,
    #[riak(unknown)]
    others: UnknownFields,
}
