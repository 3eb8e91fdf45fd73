//! Tests of the kinds that errors get from their texts and numbers.
//!
//! Each text was sent by a server, or is in the server's sources.

use super::{ServerErrorKind as Kind, *};
use crate::client::error::CallError;

fn kind(text: &str) -> Kind {
    ServerError::new(text.to_owned(), 0).kind()
}

#[test]
fn numbers_have_a_kind_for_operations_of_riak_ts_only() {
    let kind_of = |served_by, text: &'static str, number| {
        let operation = Operation { served_by, ..crate::client::outgoing::tests::CONDITIONAL.clone() };
        ServerError::new(text, number).of(&operation).kind()
    };
    assert_eq!(kind_of(Some("ts"), "no rows", 1021), Kind::NotFound);
    assert_eq!(kind_of(Some("ts"), "Unexpected token 'SELEKT'.", 1020), Kind::InvalidRequest);
    assert_eq!(kind_of(Some("ts"), "Invalid data found at row index(es) 2", 1003), Kind::InvalidRequest);
    assert_eq!(kind_of(Some("ts"), "query buffer manager is not ready", 1023), Kind::Overload);
    let wrong_key = "Invalid value for key column #1: expected sint64, got varchar";
    assert_eq!(kind_of(Some("ts"), wrong_key, 1026), Kind::InvalidRequest);
    // These errors have no number of their own.
    assert_eq!(kind_of(Some("ts"), "overload", 1001), Kind::Overload);
    assert_eq!(kind_of(Some("ts"), "primary_not_available", 1001), Kind::Unavailable);
    assert_eq!(kind_of(Some("ts"), "timeout", 1005), Kind::Timeout);
    assert_eq!(kind_of(Some("shop"), "the invoice is locked", 1013), Kind::Other);
    assert_eq!(kind_of(None, "the invoice is locked", 1013), Kind::Other);
}

#[test]
fn a_reason_has_the_same_kind_inside_a_tuple() {
    for (reason, expected) in [
        ("timeout", Kind::Timeout),
        ("overload", Kind::Overload),
        ("insufficient_vnodes_available", Kind::Unavailable),
        ("", Kind::Other),
        ("badarg", Kind::Other),
    ] {
        for text in [reason, &format!("{{error,{reason}}}"), &format!("{{format,{reason}}}")] {
            assert_eq!(kind(text), expected, "{text}");
        }
    }
    assert_eq!(kind("{error,timeout"), Kind::Other);
    assert_eq!(kind("{errors,timeout}"), Kind::Other);
    assert_eq!(ServerError::new(&b"\xff\xfe"[..], 0).kind(), Kind::Other);
}

#[test]
fn terms_are_recognised_despite_line_breaks() {
    let element = "x".repeat(80);
    for broken in ["{precondition,\n    {not_present,\n        <<", "{precondition,{not_present,\r\n\t<<"] {
        let error = ServerError::new(format!("{broken}\"{element}\">>}}}}"), 0);
        assert_eq!(error.kind(), Kind::ContextNeeded, "{broken:?}");
        assert!(error.text.starts_with(broken.as_bytes()), "the text stays as it is");
    }
    assert_eq!(kind("{error,\n    insufficient_vnodes_available}"), Kind::Unavailable);
    assert_eq!(kind("{error,{insufficient_vnodes,\n    0,need,1}}"), Kind::Unavailable);
    assert_eq!(kind("{precommit_fail,\n    [{field_parsing_failed"), Kind::HookRejected);
    assert_eq!(kind("{\n precondition,{not_present,x}}"), Kind::ContextNeeded);
    // Texts that only share a beginning with a known text are not recognised.
    for other in ["{precondition,{not_", "{precondition ,{not_present,x}}", "time out", "{precondition,"] {
        assert_eq!(kind(other), Kind::Other, "{other}");
    }
}

#[test]
fn an_error_names_its_node() {
    let error = ServerError::new("overload", 0).at(Node::new("a", 1));
    assert_eq!(error.to_string(), "a:1 responded with an error: overload");
    let error = ServerError::new("no such table", 1019);
    assert_eq!(error.to_string(), "the server responded with an error (number 1019): no such table");
    let security = ServerError::new("Security is enabled, please STARTTLS first", 0);
    assert_eq!(
        security.to_string(),
        "the server responded with an error: Security is enabled, please STARTTLS first (connect with TLS and a user)"
    );
    let erlang = ServerError::new("{pr_val_unsatisfied,2,1}", 0);
    assert_eq!(
        erlang.to_string(),
        "the server responded with an error: {pr_val_unsatisfied,2,1} (primary replicas needed for the read: 2, \
         responded: 1; wait until the nodes are up, or read with a lower `pr`)"
    );
    let silent = ServerError::new("", 0);
    assert_eq!(silent.to_string(), "the server responded with an error, and does not say which");
}

#[test]
fn an_error_with_the_flag_shutting_down_keeps_the_text_of_a_handler() {
    for (text, number, flags, expected) in [
        ("overload", 0, 3, "a:1 responded with an error: overload"),
        ("overload", 0, 7, "a:1 is closing the connection (idle timeout or shutdown)"),
        ("maintenance", 9, 4, "a:1 is closing the connection (number 9): maintenance"),
        ("", 0, 4, "a:1 is closing the connection"),
    ] {
        let error = ServerError { flags, ..ServerError::new(text, number) };
        assert_eq!(error.at(Node::new("a", 1)).to_string(), expected);
    }
}

#[test]
fn an_error_advises_how_to_change_the_request() {
    for (text, expected) in [
        // Riak sends this text for counters of Riak 1.4, which have no bucket type, and for counters of Riak 2, which
        // have one.
        ("\"Counters require bucket property 'allow_mult=true'\"", "set this property"),
        ("Counters require bucket property 'allow_mult=true'", "bucket of a type"),
        ("\"non-counter operation on default bucket\"", "of_type"),
        ("{precommit_fail,[{unknown_field_type,<<\"age\">>}]}", "`_bin` or `_int`"),
        ("{precommit_fail,\n    [{field_parsing_failed,{<<\"age_int\">>,<<\"old\">>}}]}", "decimal number"),
        ("`undefined` is not a supported type", "the property `datatype`"),
        ("no_type", "`riak-admin bucket-type` in Riak 2"),
        ("no_type", "for a data type, first add a pair such as `{datatype, map}`"),
        ("no_type", r#"`riak eval 'riak_core_bucket_type:create(<<"NAME">>, [{allow_mult, true}]).'`"#),
        ("Security not enabled; STARTTLS not allowed.", "`riak-admin` in Riak 2"),
        ("{too_many_siblings,101}", "objects().update"),
        ("{indexes_not_supported,riak_kv_bitcask_backend}", "leveled, or before Riak 2.9 leveldb"),
        ("Error no bucket type `<<\"gsets\">>`", "`gset` since 2.2.5"),
        (
            "Error processing incoming message: error:function_clause:[{riak_pb_dt_codec,\n    decode_operation,\n    []}]",
            "grow-only sets since 2.2.5",
        ),
        ("Invalid equality query undefined", "`key`"),
        ("Invalid range query: <<\"a\">> -> undefined", "`range_min` and `range_max`"),
        ("Error processing incoming message: error:badarg:[{riak_index,decode_continuation,1}]", "begin without one"),
    ] {
        let error = ServerError::new(text, 0);
        assert!(error.to_string().contains(expected), "{error}");
    }
}

/// The beginning of the text was captured from Riak 2.2.3 and 2.9.10.
#[test]
fn a_counter_of_more_than_64_bits_is_reported_without_the_stack_trace() {
    for counter in ["9223372036854775808", "-9223372036854775809"] {
        let indent = " ".repeat(50);
        let text = format!(
            "Error processing incoming message: error:badarg:[{{protobuffs,encode_internal,\n{indent}[1,{counter},\n\
             {indent}sint64],\n{indent}[{{file,\"src/protobuffs.erl\"}}]}}]"
        );
        let error = ServerError::new(text, 0);
        assert!(error.is_crash() && !error.is_certain_refusal());
        assert_eq!(
            error.to_string(),
            "the server responded with an error: a counter has more than 64 bits (Riak cannot send it: change the \
             counter back into this range, or delete it)"
        );
    }
}

#[test]
fn a_query_that_a_stopping_node_has_ended_gets_advice_and_no_retry() {
    let long_crash =
        format!("{{worker_crash,\n    {{shutdown,[{}]}},\n    fold}}", "{bitcask,fold_keys,3},".repeat(100));
    for (reason, cause) in [
        ("vnode_shutdown", "stopped"),
        ("{worker_crash,shutdown,fold}", "stopped or failed"),
        (&long_crash, "stopped or failed"),
    ] {
        for text in [reason.to_owned(), format!("{{error,{reason}}}")] {
            let error = ServerError::new(text, 0);
            let advice = format!("(a node has {cause} during the query: repeat the query when all nodes are up)");
            assert!(error.to_string().ends_with(&advice), "{error}");
            assert_eq!(error.kind(), Kind::Other);
            assert!(!error.is_transient() && !error.is_certain_refusal() && !error.is_crash());
        }
    }
}

/// Readers need not know Erlang.
#[test]
fn every_erlang_term_is_explained() {
    for (text, expected) in [
        ("{r_val_unsatisfied,2,1}", "(replicas needed for the read: 2, responded: 1)"),
        ("{error,\n    {pr_val_unsatisfied,3,0}}", "(primary replicas needed for the read: 3, responded: 0;"),
        ("{w_val_unsatisfied,2,1}", "(replicas needed for the write: 2, responded: 1)"),
        ("{pw_val_unsatisfied,2,1}", "(primary replicas needed for the write: 2, responded: 1;"),
        ("{dw_val_unsatisfied,2,1}", "(replicas that have to store the write: 2, stored: 1)"),
        ("{node_confirms_val_unsatisfied,2,1}", "(nodes needed for the write: 2, responded: 1)"),
        ("{insufficient_vnodes,1,need,2}", "(replicas that are up: 1, needed: 2)"),
        ("{insufficient_nodes,1,need,2}", "(nodes with a replica that are up: 1, needed: 2)"),
        ("{error,insufficient_vnodes_available}", "too few nodes"),
        ("all_nodes_down", "no node"),
        ("{coord_handoff_failed,noproc}", "coordinates the write"),
        ("{n_val_violation,3}", "n_val"),
        ("pw_val_violation", "n_val"),
        ("{precommit_fail,no}", "pre-commit hook"),
        ("{invalid_hook_def,no_hook}", "`precommit`"),
        ("{precondition,{not_present,<<\"x\">>}}", "context"),
        ("{too_large,{52428801,52428800}}", "send less"),
        ("{unknown_content_type,<<\"text/plain\">>}", "application/json"),
        ("queue_not_defined", "replication queue"),
        ("{error,locked}", "stale lock files"),
        ("{error,{error,locked}}", "stale lock files"),
        ("Operation '{riak_kv,list_keys}' is not enabled", "the operator"),
    ] {
        let error = ServerError::new(text, 0);
        assert!(error.to_string().contains(expected), "{error}");
    }
}

/// A put with a condition reads first, and so does a delete without a clock.
#[test]
fn a_write_whose_read_lacked_replicas_was_not_applied() {
    for (text, expected) in [
        ("{pr_val_unsatisfied,2,1}", false),
        ("{error,{r_val_unsatisfied,2,1}}", false),
        // Sent by `OpenRiak` 3.4 with `conditional_put_mode = prefer_token`, also if it checks a forwarded put again.
        ("{format,timeout}", true),
        ("{format,{r_val_unsatisfied,2,1}}", true),
        ("{format,{insufficient_vnodes,0,need,2}}", true),
        ("{format,\n    {pr_val_unsatisfied,2,1}}", true),
        ("timeout", true),
        ("{pw_val_unsatisfied,2,1}", true),
        ("{w_val_unsatisfied,2,1}", true),
    ] {
        let error = CallError::Server(ServerError::new(text, 0));
        assert_eq!(error.may_have_been_applied(), expected, "{text}");
        assert!(error.is_transient(), "{text}");
    }
}

/// The node closes the connection, but has not begun with the request.
#[test]
fn a_crash_of_a_starting_node_is_a_refusal() {
    let text = "Error processing incoming message: error:function_clause:[{orddict,fetch,\n        \
                [riak_kv_pb_object,[]],\n        [{file,\"orddict.erl\"},{line,80}]}]";
    // Operators can add services of their own to a node.
    let added_service = Operation::new("Jobs.Stop", 1, 2);
    for error in [ServerError::new(text, 0), ServerError::new(text, 0).of(&added_service)] {
        assert!(error.is_crash());
        let error = CallError::Server(error);
        assert!(error.means(Kind::NotServed) && error.is_transient() && !error.may_have_been_applied(), "{error}");
        // Logs have this text.
        assert!(!error.to_string().contains("riak_kv_pb_object"), "{error}");
    }
    let other = CallError::Server(ServerError::new(text.replace("orddict,fetch", "riak_index,fetch"), 0));
    assert!(other.is(Kind::Crashed) && other.may_have_been_applied(), "{other}");
}

#[test]
fn a_missing_key_is_a_refusal_only_if_it_is_one_of_riaks_services() {
    let crash = |stage: &str, key: &str| {
        ServerError::new(format!("Error processing {stage} message: error:{{badkey,{key}}}:[{{erlang,map_get,[]}}]"), 0)
    };
    for service in ["riak_kv_pb_object", "\n      riak_api_basic_pb_service", "riak_core_pb_bucket_type"] {
        assert!(crash("incoming", service).is_crash());
        let error = CallError::Server(crash("incoming", service));
        assert!(error.means(Kind::NotServed) && error.is_transient() && !error.may_have_been_applied(), "{error}");
    }
    for (stage, key) in [
        ("incoming", "n_val"),
        ("incoming", "riak_kv_pb_object_cache"),
        ("incoming", "<<\"riak_kv_pb_object\">>"),
        ("stream", "riak_kv_pb_object"),
    ] {
        let error = CallError::Server(crash(stage, key));
        assert!(error.is(Kind::Crashed) && error.may_have_been_applied(), "{error}");
    }
}

/// A fetch from a replication queue removes the object from the queue, and then reads it.
#[test]
fn an_error_of_a_request_that_is_applied_first_is_no_refusal() {
    let operation = Operation { retry: Retry::Once, ..crate::client::outgoing::tests::CONDITIONAL.clone() };
    for (text, expected) in [
        ("{r_val_unsatisfied,2,1}", true),
        ("{insufficient_vnodes,0,need,2}", true),
        ("all_nodes_down", true),
        ("timeout", true),
        ("queue_not_defined", false),
        ("Unknown message code: 202", false),
    ] {
        let error = ServerError::new(text, 0).of(&operation);
        assert!(!error.is_restarting());
        assert_eq!(CallError::Server(error).may_have_been_applied(), expected, "{text}");
    }
}

/// Riak's reports of a crash quote the request, and a key has up to 64 KiB.
#[test]
fn no_error_is_longer_than_a_screen() {
    let mut error = ServerError::new(format!("Error processing incoming message: {}", "x".repeat(70_000)), 0);
    error.subject = Some(Box::new("k".repeat(60_000).into()));
    let text = CallError::Server(error).to_string();
    assert!(text.chars().count() < 1200 && text.contains("69635 more characters"), "{text}");
}

/// For each text that Riak KV sends: the kind, whether a retry may succeed, and whether data may have been written.
#[test]
fn every_text_has_a_kind_that_says_whether_to_retry() {
    let retryable = [Kind::Timeout, Kind::Overload, Kind::Unavailable, Kind::QuorumUnmet, Kind::NotServed];
    let may_be_applied = [Kind::Timeout, Kind::Overload, Kind::QuorumUnmet, Kind::Conflict, Kind::Crashed, Kind::Other];
    for (expected, texts) in [
        (Kind::Timeout, "timeout|{error,timeout}"),
        (Kind::Overload, "overload|mailbox_overload|{error,mailbox_overload}"),
        (Kind::Unavailable, "all_nodes_down|unavailable|{insufficient_vnodes,1,need,2}|{insufficient_nodes,1,need,2}"),
        (Kind::Unavailable, "{error,insufficient_vnodes_available}|{insufficient_vnodes_available,3}"),
        (Kind::QuorumUnmet, "{r_val_unsatisfied,2,1}|{pr_val_unsatisfied,2,1}|{w_val_unsatisfied,2,1}"),
        (Kind::QuorumUnmet, "{pw_val_unsatisfied,2,1}|{dw_val_unsatisfied,2,1}|{node_confirms_val_unsatisfied,2,1}"),
        (Kind::QuorumUnmet, "{coord_handoff_failed,noproc}"),
        (Kind::QuorumInvalid, "{n_val_violation,3}|{r_val_violation,4}|{pr_val_violation,4}|{w_val_violation,4}"),
        (Kind::QuorumInvalid, "{pw_val_violation,4}|{dw_val_violation,4}|{rw_val_violation,4}"),
        (Kind::QuorumInvalid, "{node_confirms_val_violation,4}|w_val_violation|pw_val_violation"),
        (Kind::TooManySiblings, "{too_many_siblings,101}"),
        (Kind::NoIndexes, "{indexes_not_supported,riak_kv_bitcask_backend}"),
        (Kind::HookRejected, "precommit_fail|{precommit_fail,no}|{invalid_hook_def,no_hook}"),
        (Kind::ConditionFailed, "modified|match_found"),
        (Kind::NotFound, r#"notfound|No index <<"famous">> found."#),
        (Kind::Conflict, r#"failed|<<"failed">>"#),
        (Kind::ContextNeeded, r#"{precondition,{not_present,<<"x">>}}"#),
        (Kind::NoSuchBucketType, r#"no_type|No bucket-type named 'x'|Invalid bucket type: <<"x">>"#),
        (Kind::NoSuchBucketType, r#"Error no bucket type `<<"x">>`|Invalid bucket properties: not_active"#),
        (Kind::InvalidProperties, "Invalid bucket properties: [{n_val,not_integer}]"),
        (Kind::WrongDataType, r#""Bucket must be allow_mult=true"|`undefined` is not a supported type"#),
        (Kind::WrongDataType, "Operation type is `set` but  bucket type is `map`."),
        (Kind::WrongDataType, r#""Counters require bucket property 'allow_mult=true'""#),
        (Kind::WrongDataType, r#""non-counter operation on default bucket""#),
        (Kind::EmptyName, "Bucket cannot be zero-length|Key cannot be zero-length|Type cannot be zero-length"),
        (Kind::Disabled, "Operation '{riak_kv,list_keys}' is not enabled"),
        (Kind::Disabled, "Security not enabled; service riak_kv_pb_mapred blocked."),
        (Kind::Disabled, "Security not enabled; service of_a_later_release blocked."),
        (
            Kind::NotServed,
            "Unknown message code: 11|Unknown message code.|Bucket datatype `counter` is not a supported type",
        ),
        (Kind::PermissionDenied, "Permission denied: User 'u' does not have"),
        (Kind::AuthenticationFailed, "Authentication failed"),
        (Kind::Crashed, "Error processing incoming message: error:badarg:[]|Error processing stream message: badarg"),
        (Kind::InvalidRequest, "Invalid AAE fold definition|queue_not_defined|Invalid equality query undefined"),
        (Kind::InvalidRequest, "Can not use term regular expression in integer query"),
        (Kind::InvalidRequest, "Invalid term regular expression <<\"[\">> : {\"missing terminating ]\",1}"),
        (Kind::Other, "timeout of something else|"),
    ] {
        for text in texts.split('|') {
            let kind = kind(text);
            assert_eq!(kind, expected, "{text}");
            assert_eq!(kind.is_retryable(), retryable.contains(&kind), "{text}");
            assert_eq!(!kind.is_refusal(), may_be_applied.contains(&kind), "{text}");
        }
    }
}

/// The node closes the connection. A value in the text of another crash proves nothing.
#[test]
fn a_refused_permission_whose_text_crashes_riak_is_a_refusal() {
    let crash = "Error processing incoming message: error:badarg:";
    for text in [
        "[{io_lib,format,\n      [<<\"Permission denied: User 'shop' does not have 'riak_kv.put' on default/a~b\">>,\n  []]",
        "[{io_lib,format,\n      [<<80,101,114,109,105,115,\n        115,105,111,110,32,100,\n        101,110,105,101,100,58,32",
        "[{unicode,\n      characters_to_binary,\n      [[\"Permission denied: User \'\",\n        <<\"shop\">>,",
    ] {
        let error = CallError::Server(ServerError::new(format!("{crash}{text}"), 0));
        assert!(error.is(Kind::PermissionDenied) && error.server_error().unwrap().is_crash(), "{text}");
        assert!(!error.may_have_been_applied() && !error.is_transient(), "{text}");
        assert!(error.to_string().contains("riak admin security grant"), "{error}");
    }
    let quoted = "[{riak_object,apply,[<<\"io_lib,format,[<<\"Permission denied: User 'shop'\">>]}]";
    let error = CallError::Server(ServerError::new(format!("{crash}{quoted}"), 0));
    assert!(error.is(Kind::Crashed) && error.may_have_been_applied());
}

/// The text was captured from `OpenRiak` 3.4.2, for a put with a clock of 1,024 entries. The node closes the connection.
#[test]
fn a_refused_vector_clock_is_a_refusal() {
    let text = "Error processing incoming message: throw:bad_vclock_encoding_validation:[{riak_object,\n    decode_binary_clock,";
    let error = CallError::Server(ServerError::new(text, 0));
    assert!(error.is(Kind::InvalidRequest) && error.server_error().unwrap().is_crash(), "{error}");
    assert!(!error.may_have_been_applied() && !error.is_transient(), "{error}");
    let text = error.to_string();
    assert!(text.contains(": bad_vclock_encoding_validation (") && text.contains("unsafe_vclock_decoding"), "{text}");
}

/// A cluster makes the call again if the server is restarting, whatever the operation's retry class is.
#[test]
fn a_server_that_shuts_down_may_have_applied_the_request() {
    let operation = Operation::new("Jobs.Stop", 1, 2);
    let is_restarting = |flags: u8| {
        let response = Frame { code: 0, body: vec![0x18, flags].into() };
        ServerError::read(&operation, ErrorFrame::RIAK, Some(3), &response).unwrap().is_restarting()
    };
    assert!(is_restarting(4 + 1));
    assert!(!is_restarting(4) && !is_restarting(1));
}
