//! [`KnownText`]: the error texts that Riak sends, with their meaning.
//!
//! The texts are from the server's sources, from 1.4 to 3.4: plain sentences, Erlang terms, or sentences in quotes. The
//! first text that matches counts, so a specific text comes before a general one. A test checks this.

use super::ServerErrorKind as Kind;

/// An error text that Riak sends.
pub(super) struct KnownText {
    /// The text. `*` stands for any text.
    pattern: &'static str,
    pub(super) kind: Kind,
    /// What the text means or what to do; empty if the advice of the kind applies. Each `#` stands for the next number in
    /// the text.
    advice: &'static str,
    pub(super) detail: Option<Detail>,
}

/// What a text says besides its kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Detail {
    /// Servers of this crate send the text as well, for any service.
    SentByAnyService,
    /// A read has failed, which may be the first step of a write.
    ReadFailed,
    /// The node knows no replica that is up, as while it starts.
    NoReplica,
    /// The node has refused the request, but crashed on the text of the error, and closes the connection.
    CrashedOnRefusal,
    /// The node has refused the request's vector clock by crashing, and closes the connection.
    CrashedOnClock,
    /// The node has crashed because it has not registered the service yet, and closes the connection. This happens to
    /// requests of any service.
    CrashedOnStart,
    /// The node has crashed because the response has a counter that does not fit into its field. Riak 3 sends the
    /// number nevertheless.
    CrashedOnLargeCounter,
    /// The text is the JSON of a failed map-reduce job, with the reason in its member `error`.
    InJobError,
    /// The rest of the text, and the number, are those of a call that the server has made while it handled the request.
    OfAnotherCall,
}

impl KnownText {
    /// Returns the first known text that matches.
    pub(super) fn find(text: &[u8]) -> Option<&'static Self> {
        KNOWN_TEXTS.iter().find(|known| matches_pattern(text, known.pattern.as_bytes()))
    }

    /// Returns the advice with the numbers of the text that was received.
    pub(super) fn advice_for(&self, text: &[u8]) -> String {
        let text = String::from_utf8_lossy(text);
        let mut numbers = text.split(|char: char| !char.is_ascii_digit()).filter(|number| !number.is_empty());
        let mut parts = self.advice.split('#');
        let mut advice = parts.next().unwrap_or_default().to_owned();
        advice.extend(parts.flat_map(|part| [numbers.next().unwrap_or("?"), part]));
        advice
    }

    const fn with(self, detail: Detail) -> Self {
        Self { detail: Some(detail), ..self }
    }
}

const fn known(pattern: &'static str, kind: Kind, advice: &'static str) -> KnownText {
    KnownText { pattern, kind, advice, detail: None }
}

/// Returns the text of a crash that Riak sends in place of "Permission denied".
const fn crashed_denial(pattern: &'static str) -> KnownText {
    known(pattern, Kind::PermissionDenied, "").with(Detail::CrashedOnRefusal)
}

/// Returns the text of a crash in the lookup of a service, which comes before the request is decoded.
const fn crashed_on_start(pattern: &'static str) -> KnownText {
    known(pattern, Kind::NotServed, "").with(Detail::CrashedOnStart)
}

/// Returns the text of a service that an entry of `api_block_list` blocks. A macro, because `concat!` takes only literals.
macro_rules! blocked {
    ($service:literal, $entry:literal, $warning:literal) => {
        known(
            concat!("Security not enabled; service ", $service, " blocked."),
            Kind::Disabled,
            concat!(
                "enable security, or take `",
                $entry,
                "` out of `api_block_list` in riak.conf and restart the nodes; an empty list works only in \
                 advanced.config, as `{riak_kv, [{api_block_list, []}]}`",
                $warning
            ),
        )
    };
}

const KNOWN_TEXTS: &[KnownText] = &[
    // Sent by servers of this crate. First, because some of the patterns below match any part of a text.
    known("a call to another server has failed: *", Kind::Other, "").with(Detail::OfAnotherCall),
    known("timeout", Kind::Timeout, ""),
    known("overload", Kind::Overload, "").with(Detail::SentByAnyService),
    // Sent for listings, folds and index queries if a partition is overloaded.
    known("mailbox_overload", Kind::Overload, "too many requests wait for a partition"),
    known("all_nodes_down", Kind::Unavailable, "no node that could store the object is up").with(Detail::NoReplica),
    // Sent for strongly consistent bucket types while they have no leader.
    known("unavailable", Kind::Unavailable, "too few replicas are up to agree on a value"),
    // Sent for queries of Riak TS.
    known("primary_not_available", Kind::Unavailable, PRIMARY_DOWN),
    // Sent for the part of a query that was planned for one node.
    known("primary_partition_unavailable", Kind::Unavailable, PRIMARY_DOWN),
    known("insufficient_vnodes_available", Kind::Unavailable, "too few nodes are up to read all data"),
    known("{insufficient_vnodes_available*", Kind::Unavailable, "too few nodes are up to read all data"),
    known("{insufficient_vnodes,0,*", Kind::Unavailable, REPLICAS_UP).with(Detail::NoReplica),
    known("{insufficient_vnodes,*", Kind::Unavailable, REPLICAS_UP),
    // Sent if the bucket has the property `node_confirms`.
    known("{insufficient_nodes,*", Kind::Unavailable, "nodes with a replica that are up: #, needed: #"),
    known("{coord_handoff_failed,*", Kind::QuorumUnmet, "the node that coordinates the write did not respond"),
    known("precommit_fail", Kind::HookRejected, HOOK_REJECTED),
    // Sent for puts that a built-in pre-commit hook refuses.
    known(
        "{precommit_fail,*{unknown_field_type,*",
        Kind::HookRejected,
        "end the name of the index in `_bin` or `_int`",
    ),
    known(
        "{precommit_fail,*{field_parsing_failed,*",
        Kind::HookRejected,
        "make the term of the `_int` index a whole decimal number",
    ),
    known("{precommit_fail,*", Kind::HookRejected, HOOK_REJECTED),
    known("{invalid_hook_def,*", Kind::HookRejected, "correct the bucket property `precommit`"),
    known("{precondition,{not_present,*", Kind::ContextNeeded, ""),
    known("modified", Kind::ConditionFailed, ""),
    known("match_found", Kind::ConditionFailed, ""),
    known("notfound", Kind::NotFound, ""),
    known("No index <<*", Kind::NotFound, ""),
    known("failed", Kind::Conflict, ""),
    known("<<\"failed\">>", Kind::Conflict, ""),
    known("{too_large,*", Kind::TooLarge, ""),
    known("Invalid message packet, reason: *", Kind::TooLarge, "").with(Detail::SentByAnyService),
    known("{too_many_siblings,*", Kind::TooManySiblings, ""),
    known("{indexes_not_supported,*", Kind::NoIndexes, ""),
    known(r#"{"phase":"index","error":"{indexes_not_supported,*"#, Kind::NoIndexes, "").with(Detail::InJobError),
    known("no_type", Kind::NoSuchBucketType, ""),
    known("No bucket-type named '*", Kind::NoSuchBucketType, ""),
    known("Invalid bucket type: *", Kind::NoSuchBucketType, ""),
    // Sent for data types only.
    known(
        "Error no bucket type *",
        Kind::NoSuchBucketType,
        "create and activate the bucket type with `riak admin bucket-type`, or `riak-admin bucket-type` in Riak 2; the \
         data type `hll` exists since Riak 2.2.0, and `gset` since 2.2.5",
    ),
    known("Invalid bucket properties: not_active", Kind::NoSuchBucketType, ""),
    known("Invalid bucket properties: *", Kind::InvalidProperties, ""),
    known("Operation type is *", Kind::WrongDataType, ""),
    known("Bucket must be allow_mult=true", Kind::WrongDataType, ""),
    // Sent for a counter in a bucket of the default type without `allow_mult`.
    known(
        "Counters require bucket property 'allow_mult=true'",
        Kind::WrongDataType,
        "set this property of the bucket, or count in a bucket of a type that was created for counters",
    ),
    // Sent for all other data types, which the default bucket type cannot store.
    known(
        "non-counter operation on default bucket",
        Kind::WrongDataType,
        "name a bucket type that was created for this data type, as `Location::of_type` does",
    ),
    // Riak 1.x ends this text with a full stop, later releases with a colon and the code.
    known("Unknown message code*", Kind::NotServed, "").with(Detail::SentByAnyService),
    known("queue_not_defined", Kind::InvalidRequest, "the node has no replication queue of this name"),
    known(
        "{unknown_content_type,*",
        Kind::InvalidRequest,
        "a map-reduce query is `application/json` or `application/x-erlang-binary`",
    ),
    known("Invalid AAE fold definition*", Kind::InvalidRequest, ""),
    // Sent for index queries that lack a term. The text continues with the value that Riak found in its place.
    known("Invalid equality query *", Kind::InvalidRequest, "set the request's `key` to the term"),
    known("Invalid range query: *", Kind::InvalidRequest, "set the request's `range_min` and `range_max`"),
    known("Invalid term regular expression *", Kind::InvalidRequest, "correct the request's `term_regex`"),
    known(
        "Can not use term regular expression in integer query",
        Kind::InvalidRequest,
        "leave `term_regex` out, or query an index whose name ends in `_bin`",
    ),
    known("Bucket cannot be zero-length", Kind::EmptyName, ""),
    known("Key cannot be zero-length", Kind::EmptyName, ""),
    known("Type cannot be zero-length", Kind::EmptyName, ""),
    known("Security is enabled, please STARTTLS first", Kind::SecurityRequired, ""),
    known("Security is enabled, please authenticate first", Kind::SecurityRequired, ""),
    known("Security not enabled; STARTTLS not allowed.", Kind::SecurityOff, ""),
    known("Authentication failed", Kind::AuthenticationFailed, ""),
    known("Permission denied*", Kind::PermissionDenied, ""),
    // Sent instead if the bucket's name has a `~`, which Erlang takes for a placeholder, or is not UTF-8. Erlang prints
    // the text as numbers if it has unprintable characters. The patterns begin at the start of the text, because texts
    // of other crashes can quote a value.
    crashed_denial("Error processing incoming message: error:badarg:[{io_lib,format,[<<\"Permission denied: User *"),
    crashed_denial(
        "Error processing incoming message: error:badarg:[{io_lib,format,[<<80,101,114,109,105,115,115,105,111,110,32,*",
    ),
    crashed_denial(
        "Error processing incoming message: error:badarg:[{unicode,characters_to_binary,[[\"Permission denied: User *",
    ),
    crashed_on_start("Error processing incoming message: error:function_clause:[{orddict,fetch,*"),
    // Sent instead by nodes that keep their services in a map. Any other key may be missing in a handler that has run.
    crashed_on_start("Error processing incoming message: error:{badkey,riak_api_basic_pb_service}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_core_pb_bucket}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_core_pb_bucket_type}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_kv_pb_aaefold}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_kv_pb_bucket}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_kv_pb_bucket_key_apl}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_kv_pb_counter}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_kv_pb_crdt}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_kv_pb_csbucket}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_kv_pb_index}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_kv_pb_mapred}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_kv_pb_object}:*"),
    crashed_on_start("Error processing incoming message: error:{badkey,riak_repl_pb_get}:*"),
    known("Operation '{*}' is not enabled", Kind::Disabled, "the operator has disabled this kind of request"),
    blocked!("riak_kv_pb_mapred", "mapreduce", "; map-reduce lets every client run any code on the nodes"),
    blocked!("riak_kv_pb_bucket", "list", ""),
    blocked!("riak_kv_pb_index", "index", ""),
    blocked!("riak_kv_pb_aaefold", "aaefold", ""),
    known(
        "Security not enabled; service * blocked.",
        Kind::Disabled,
        "`api_block_list` in riak.conf blocks the request",
    ),
    // Sent since 3.4.2, which checks a vector clock before it reads or writes the object.
    known(
        "Error processing incoming message: throw:bad_vclock_encoding_validation:*",
        Kind::InvalidRequest,
        "send the vector clock of a read unchanged; if it has 1,024 entries or more, the nodes need \
         `{riak_kv, [{unsafe_vclock_decoding, true}]}` in advanced.config until a write has pruned it",
    )
    .with(Detail::CrashedOnClock),
    known(
        "Error processing *decode_continuation*",
        Kind::Crashed,
        "the continuation is none that Riak has returned, or has changed on its way: begin without one",
    ),
    known(
        "Error processing incoming message: error:badarg:[{protobuffs,encode_internal,[*,sint64]*",
        Kind::Crashed,
        "Riak cannot send it: change the counter back into this range, or delete it",
    )
    .with(Detail::CrashedOnLargeCounter),
    known(
        "Error processing incoming message: *[{riak_pb_dt_codec,decode_operation,*",
        Kind::Crashed,
        "the node does not know the operation: HyperLogLogs exist since Riak 2.2.0, and grow-only sets since 2.2.5",
    ),
    known("Error processing incoming message: *", Kind::Crashed, "").with(Detail::SentByAnyService),
    known("Error processing stream message: *", Kind::Crashed, ""),
    known("Cannot send another request while one is in progress", Kind::Crashed, "").with(Detail::SentByAnyService),
    // Sent for a bucket type without the property `datatype`.
    known(
        "*`undefined` is not a supported type*",
        Kind::WrongDataType,
        "name a bucket type that was created for this data type, with the property `datatype`",
    ),
    known("*is not a supported type*", Kind::NotServed, ""),
    known("{r_val_unsatisfied,*", Kind::QuorumUnmet, "replicas needed for the read: #, responded: #")
        .with(Detail::ReadFailed),
    known(
        "{pr_val_unsatisfied,*",
        Kind::QuorumUnmet,
        "primary replicas needed for the read: #, responded: #; wait until the nodes are up, or read with a lower `pr`",
    )
    .with(Detail::ReadFailed),
    known("{w_val_unsatisfied,*", Kind::QuorumUnmet, "replicas needed for the write: #, responded: #"),
    known(
        "{pw_val_unsatisfied,*",
        Kind::QuorumUnmet,
        "primary replicas needed for the write: #, responded: #; wait until the nodes are up, or write with a lower `pw`",
    ),
    known("{dw_val_unsatisfied,*", Kind::QuorumUnmet, "replicas that have to store the write: #, stored: #"),
    known("{node_confirms_val_unsatisfied,*", Kind::QuorumUnmet, "nodes needed for the write: #, responded: #"),
    // The next two texts begin with the name of another quorum, such as `rw`.
    known("*_val_unsatisfied,*", Kind::QuorumUnmet, "replicas needed: #, responded: #"),
    known("*_val_violation*", Kind::QuorumInvalid, ""),
    // Sent for writes if the backend bitcask cannot lock a partition.
    known("locked", Kind::Other, STALE_LOCK),
    known("{error,locked}", Kind::Other, STALE_LOCK),
    // Sent for listings and other folds by the worker pool of a partition. The second text continues with a stack trace.
    known("vnode_shutdown", Kind::Other, "a node has stopped during the query: repeat the query when all nodes are up"),
    known(
        "{worker_crash,*",
        Kind::Other,
        "a node has stopped or failed during the query: repeat the query when all nodes are up",
    ),
];

const STALE_LOCK: &str = "bitcask cannot lock a partition, probably because a crash has left stale lock files: stop the \
                          node, and delete the files `bitcask.*.lock` in its data directory";

const PRIMARY_DOWN: &str = "a node that has the data is down";

const REPLICAS_UP: &str = "replicas that are up: #, needed: #";

const HOOK_REJECTED: &str = "a pre-commit hook of the bucket has refused the write";

/// Returns the kind of a Riak TS error number; `None` if the number is not known.
pub(super) fn kind_of_number(number: u32) -> Option<Kind> {
    Some(match number {
        // The row, the key or the query is at fault.
        1003 | 1011 | 1018 | 1020 | 1022 | 1025 | 1026 => Kind::InvalidRequest,
        1006..=1008 | 1019 => Kind::NoSuchTable,
        1013 => Kind::Timeout,
        1021 => Kind::NotFound,
        // The node's buffers for queries are used up or not ready yet.
        1023 | 1027 => Kind::Overload,
        _ => return None,
    })
}

/// Reports whether a text matches a pattern, in which `*` stands for any text.
pub(super) fn matches_pattern(text: &[u8], pattern: &[u8]) -> bool {
    match (text, pattern) {
        (_, [b'*']) | ([], []) => true,
        // Erlang breaks long terms into lines, and indents them.
        ([b'\r' | b'\n', rest @ ..], _) => matches_pattern(rest.trim_ascii_start(), pattern),
        (_, [b'*', rest @ ..]) => (0..text.len()).any(|at| text[at] == rest[0] && matches_pattern(&text[at..], rest)),
        ([first, text @ ..], [expected, rest @ ..]) => first == expected && matches_pattern(text, rest),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_is_hidden_by_an_earlier_one() {
        for known in KNOWN_TEXTS {
            let text = known.pattern.replace('*', "1");
            let found = KnownText::find(text.as_bytes()).unwrap();
            assert_eq!(found.pattern, known.pattern, "{text}");
        }
    }
}
