//! Map-reduce jobs as frames, and all frames of their responses.

use riak_client::AnyMessage;
use riak_client::riak::RpbPair;
use riak_client::riak_kv::{RpbContent, RpbDelReq, RpbLink, RpbMapRedReq, RpbPutReq};
use riak_runtime::{Coded, Frame, Message};
use riak_testkit::{Node, Store};

use crate::replay::peer::Peer;

const JSON: &str = "application/json";

fn store_object(store: &Store, kind: &str, key: &str, content: RpbContent) {
    let request = RpbPutReq { r#type: Some(kind.into()), key: Some(key.into()), ..RpbPutReq::new("b", content) };
    store.put(&request).unwrap();
}

/// Starts a node with a few objects: `ada` links to `bob` and `eve`, all have an index, and another bucket type has an
/// object `ada` as well.
async fn start_node() -> Node {
    let node = Node::builder().bucket_type("typed", &<_>::default()).start().await.unwrap();
    for (key, value) in [("ada", "36"), ("bob", "7"), ("eve", "7")] {
        let links = [("bob", "friend"), ("eve", "boss")].map(|(key, tag)| RpbLink {
            bucket: Some("b".into()),
            key: Some(key.into()),
            tag: Some(tag.into()),
            ..RpbLink::default()
        });
        let age = RpbPair { value: Some(value.into()), ..RpbPair::new("age_int") };
        let links = if key == "ada" { links.into() } else { Vec::new() };
        store_object(node.store(), "default", key, RpbContent { links, indexes: vec![age], ..RpbContent::new(value) });
    }
    // This copy has an empty vclock, so that the response to a plain get of it is `unchanged`.
    let copy = RpbPutReq { asis: Some(true), ..RpbPutReq::new("b", RpbContent::new("typed")) };
    let copy = RpbPutReq { r#type: Some("typed".into()), key: Some("ada".into()), ..copy };
    node.store().put(&copy).unwrap();
    node
}

/// Runs a job, and returns its results as `phase response`, its error as `error text`, and `closed` if the node closes
/// the connection.
async fn run_job(peer: &mut Peer, job: &[u8], content_type: &str) -> Vec<String> {
    let request = RpbMapRedReq::new(job, content_type);
    peer.send(&Frame { code: RpbMapRedReq::CODE, body: request.encode_to_vec().into() }).await;
    let mut response = Vec::new();
    while let Some(frame) = peer.read().await {
        match AnyMessage::decode(&frame).unwrap() {
            AnyMessage::RpbMapRedResp(part) if part.done == Some(true) => {
                assert_eq!((part.phase, part.response), (None, None));
                return response;
            }
            AnyMessage::RpbMapRedResp(part) => {
                response.push(format!("{} {}", part.phase.unwrap(), part.response.unwrap().to_string_lossy()));
            }
            AnyMessage::RpbErrorResp(error) => {
                response.push(format!("error {}", error.errmsg.to_string_lossy()));
                if !error.errmsg.starts_with(b"Error processing") {
                    return response;
                }
            }
            other => panic!("{other:?}"),
        }
    }
    response.push("closed".to_owned());
    response
}

/// Returns a phase with a function of Riak's module; `more` is for its other members.
fn phase(function: &str, more: &str) -> String {
    let kind = function.split('_').next().unwrap();
    let common = r#""language":"erlang","module":"riak_kv_mapreduce""#;
    format!(r#"{{"{kind}":{{{common},"function":"{function}"{more}}}}}"#)
}

#[tokio::test]
async fn jobs_return_the_results_of_the_phases_that_are_kept() {
    let node = start_node().await;
    let mut peer = Peer::connect(node.addr()).await;
    let value = phase("map_object_value", "");
    let kept_value = phase("map_object_value", r#","keep":true"#);
    let numbers = format!("{value},{}", phase("reduce_string_to_integer", ""));
    let found = phase("map_object_value", r#","arg":"filter_notfound""#);
    let link = r#"{"link":{"bucket":"b","tag":"friend"}}"#;
    for (inputs, query, expected) in [
        (r#"[["b","ada"],["b","bob"]]"#, value.clone(), &["0 [\"36\"]", "0 [\"7\"]"][..]),
        (r#"[["b","ada",null,"typed"]]"#, value.clone(), &["0 [\"typed\"]"]),
        (r#"["typed","b"]"#, value.clone(), &["0 [\"typed\"]"]),
        (r#""b""#, format!("{numbers},{}", phase("reduce_sum", "")), &["2 [50]"]),
        (
            r#""b""#,
            format!("{kept_value},{}", phase("reduce_set_union", r#","keep":false"#)),
            &["0 [\"7\"]", "0 [\"36\"]", "0 [\"7\"]"],
        ),
        (r#""b""#, phase("reduce_count_inputs", ""), &["0 [3]"]),
        (r#"{"bucket":"b","index":"age_int","start":30,"end":"40"}"#, value.clone(), &["0 [\"36\"]"]),
        (r#"{"bucket":"b","index":"AGE_int","key":36}"#, phase("reduce_identity", ""), &["0 [[\"b\",\"ada\"]]"]),
        (r#"{"bucket":"b","key_filters":[["starts_with","e"]]}"#, value.clone(), &["0 [\"7\"]"]),
        (r#"[["b","ada"]]"#, link.to_owned(), &["0 [[\"b\",\"bob\",\"friend\"]]"]),
        (r#"[["b","ada"]]"#, format!(r#"{{"link":{{}}}},{value}"#), &["1 [\"7\"]", "1 [\"7\"]"]),
        (r#"[["b","none"],["b","bob"]]"#, found, &["0 [\"7\"]"]),
        (r#"[["b","none",{"a":1}]]"#, phase("map_object_value", r#","arg":"include_keydata""#), &["0 [{\"a\":1}]"]),
        (r#"[["b","none"]]"#, phase("map_object_value", r#","arg":{"sub":["x"]}"#), &["0 [\"x\"]"]),
        (r#"[["b","none"]]"#, phase("reduce_count_inputs", r#","keep":false"#), &[]),
        // Each frame has one result, a pair, which is an object in JSON.
        (
            r#"{"bucket":"b","index":"age_int","start":0,"end":40}"#,
            phase("reduce_sort", ""),
            &["0 {\"b\":\"ada\"}", "0 {\"b\":\"bob\"}", "0 {\"b\":\"eve\"}"],
        ),
        (r#""b""#, phase("reduce_set_union", ""), &["0 {\"b\":\"ada\"}", "0 {\"b\":\"bob\"}", "0 {\"b\":\"eve\"}"]),
        // The filter never returns `true`.
        (r#"{"bucket":"b","key_filters":[["to_upper"]]}"#, value.clone(), &[]),
        // A job without phases returns its inputs.
        (
            r#"[["b","x"],["b","y",1],["b","z",2,"typed"]]"#,
            String::new(),
            &["0 [[\"b\",\"x\"]]", "0 [[\"b\",\"y\",1]]", "0 [[\"b\",\"z\",2,\"typed\"]]"],
        ),
    ] {
        let job = format!(r#"{{"inputs":{inputs},"query":[{query}]}}"#);
        let mut response = run_job(&mut peer, job.as_bytes(), JSON).await;
        let mut expected = expected.to_vec();
        if inputs == r#""b""# {
            // The order of a listing depends on the partitions.
            response.sort();
            expected.sort_unstable();
        }
        assert_eq!(response, expected, "{job}");
        peer.expect_idle(&job).await;
    }
}

#[tokio::test]
async fn a_phase_gets_an_object_that_was_just_deleted_without_its_value() {
    let node = start_node().await;
    node.store().delete(&RpbDelReq::new("b", "ada")).unwrap();
    let mut peer = Peer::connect(node.addr()).await;
    let job = format!(r#"{{"inputs":[["b","ada"]],"query":[{}]}}"#, phase("map_object_value", ""));
    assert_eq!(run_job(&mut peer, job.as_bytes(), JSON).await, ["0 [\"\"]"]);
}

#[tokio::test]
async fn jobs_fail_as_on_a_real_node() {
    let node = start_node().await;
    let mut peer = Peer::connect(node.addr()).await;
    let value = phase("map_object_value", "");
    let source = r#"{"map":{"language":"erlang","source":"fun(_,_,_) -> [] end."}}"#;
    let javascript = r#"{"map":{"language":"javascript","name":"Riak.mapValuesJson"}}"#;
    let (key, missing) = (r#"[["b","ada"]]"#, r#"[["b","none"]]"#);
    for (inputs, query, expected) in [
        ("[1]", &*value, r#"{inputs,["Unrecognized format of \"inputs\" field:","   ","1"]}"#),
        ("[]", &value, r#"{inputs,"No inputs were given.\n"}"#),
        (r#"{"bucket":"b","index":"age","key":1}"#, &value, r#"{inputs,[{unknown_field_type,<<"age">>}]}"#),
        (key, r#"{"map":1}"#, "{query,[\"Unrecognized format of query phase:\\n   \",\"{\\\"map\\\":1}\"]}"),
        (key, &phase("map_nothing", ""), "Phase 0: PhaseSpec specifies riak_kv_mapreduce:map_nothing/3, which"),
        (
            key,
            &format!("{},{value}", value.replace("riak_kv_mapreduce", "other")),
            "Phase {xform_map,0}: invalid module named in PhaseSpec function:\n must be a valid module name \
             (failed to load other: nofile)",
        ),
        (
            missing,
            &value,
            r#"{"phase":0,"error":"function_clause","input":"{{error,notfound},{<<\"b\">>,<<\"none\">>}"#,
        ),
        (key, &phase("map_object_value_list", ""), r#"{"phase":0,"error":"non_list_result","input":"{ok,{r_object"#),
        (key, source, r#"{"phase":0,"error":"[worker_startup_failed]""#),
        (
            key,
            javascript,
            "Phase 0: The PhaseSpec part of the argument for riak_kv_mrc_map must be of one of the following forms:\n",
        ),
        (
            r#"{"bucket":"b","key_filters":[["tokenize","d",2],["eq","a"]]}"#,
            &value,
            r#"{"phase":"listkeys","error":"function_clause","input":"{<<\"b\">>,[[<<\"tokenize\">>"#,
        ),
        (key, &format!("{value},{value}"), r#"{"phase":0,"error":"function_clause","input":"<<\"36\">>""#),
        (
            key,
            &format!("{value},{}", phase("reduce_sum", "")),
            r#"{"phase":1,"error":"{badarith,[{erlang,'+',[<<\"36\">>,0]}]}","input":null,"type":null,"stack":null}"#,
        ),
        (r#"["nope","b"]"#, &value, "Error sending inputs: {badarg,[{lists,keyfind,[n_val,1,{error,no_type}]}]}"),
        (r#"{"index":"i","query":"a:b"}"#, &value, r#"Error sending inputs: {error,"search not enabled"}"#),
    ] {
        let job = format!(r#"{{"inputs":{inputs},"query":[{query}]}}"#);
        let response = run_job(&mut peer, job.as_bytes(), JSON).await;
        let [text] = &*response else { panic!("{job}: {response:?}") };
        assert!(text.starts_with(&format!("error {expected}")), "{job}: {text}");
        peer.expect_idle(&job).await;
    }
    for (job, expected) in [("[]", "error not_json"), (r#"{"inputs":"b"}"#, "error missing_field")] {
        assert_eq!(run_job(&mut peer, job.as_bytes(), JSON).await, [expected]);
    }
}

#[tokio::test]
async fn results_before_an_error_are_sent() {
    let node = start_node().await;
    let mut peer = Peer::connect(node.addr()).await;
    let kept_value = phase("map_object_value", r#","keep":true"#);
    let job = format!(r#"{{"inputs":[["b","ada"],["b","none"]],"query":[{kept_value}]}}"#);
    let response = run_job(&mut peer, job.as_bytes(), JSON).await;
    assert_eq!(response[0], "0 [\"36\"]");
    assert!(response[1].starts_with("error {\"phase\":0,\"error\":\"function_clause\""), "{response:?}");
}

#[tokio::test]
async fn jobs_that_crash_a_real_nodes_process_close_the_connection() {
    let node = start_node().await;
    store_object(node.store(), "typed", "eve", RpbContent::new("1"));
    store_object(node.store(), "typed", "eve", RpbContent::new("2"));
    store_object(node.store(), "default", "latin1", RpbContent::new(b"f\xfcnf"));
    let value = phase("map_object_value", "");
    let no_text = "error Error processing stream message: error:function_clause:[{mochijson2,json_encode_string";
    for (key, query, expected) in [
        (r#""b","eve",null,"typed""#, value.clone(), no_text),
        (r#""b","latin1""#, value.clone(), no_text),
        // The phase fails, and its error shows the value.
        (r#""b","latin1""#, format!("{value},{}", phase("reduce_sum", "")), no_text),
        (
            r#""b","ada""#,
            phase("map_identity", ""),
            "error Error processing stream message: exit:{json_encode,{bad_term,{r_object,",
        ),
        (
            r#""b","ada""#,
            r#"{"reduce":{"language":"javascript","name":"Riak.reduceSum"}}"#.to_owned(),
            "error Error processing incoming message: error:function_clause:[{riak_kv_w_reduce,reduce_compat,",
        ),
        (
            r#""b","ada""#,
            r#"{"reduce":{"language":"erlang","source":"fun(A,_) -> A end."}}"#.to_owned(),
            "error Error processing incoming message: error:{badmatch,{allow_strfun,false}}:",
        ),
    ] {
        let mut peer = Peer::connect(node.addr()).await;
        let job = format!(r#"{{"inputs":[[{key}]],"query":[{query}]}}"#);
        let response = run_job(&mut peer, job.as_bytes(), JSON).await;
        assert!(response[0].starts_with(expected), "{response:?}");
        assert_eq!(response[1..], ["closed"]);
    }
}

/// Terms in Erlang's external format, without the version.
mod term {
    pub(super) fn atom(name: &str) -> Vec<u8> {
        [&[119, u8::try_from(name.len()).unwrap()], name.as_bytes()].concat()
    }

    pub(super) fn binary(text: &str) -> Vec<u8> {
        [&[109, 0, 0, 0, u8::try_from(text.len()).unwrap()], text.as_bytes()].concat()
    }

    pub(super) fn tuple(items: &[Vec<u8>]) -> Vec<u8> {
        [&[104, u8::try_from(items.len()).unwrap()], &*items.concat()].concat()
    }

    pub(super) fn list(items: &[Vec<u8>]) -> Vec<u8> {
        [&[108, 0, 0, 0, u8::try_from(items.len()).unwrap()], &*items.concat(), &[106]].concat()
    }
}

#[tokio::test]
async fn jobs_in_erlangs_format_get_results_in_erlangs_format() {
    use term::{atom, binary, list, tuple};
    let node = start_node().await;
    let mut peer = Peer::connect(node.addr()).await;
    let function = |name| tuple(&[atom("modfun"), atom("riak_kv_mapreduce"), atom(name)]);
    let inputs = list(&[tuple(&[binary("b"), binary("ada")])]);
    let link = tuple(&[atom("link"), atom("_"), binary("friend"), atom("false")]);
    let map = tuple(&[atom("map"), function("map_object_value"), atom("none"), atom("true")]);
    let job = |query: &[Vec<u8>]| {
        let properties = [tuple(&[atom("inputs"), inputs.clone()]), tuple(&[atom("query"), list(query)])];
        [&[131], &*list(&properties)].concat()
    };
    let encoded = "application/x-erlang-binary";
    let response = run_job(&mut peer, &job(&[link, map]), encoded).await;
    // The bytes of the list [<<"7">>].
    let seven = [&[131], &*list(&[binary("7")])].concat();
    assert_eq!(response, [format!("1 {}", String::from_utf8_lossy(&seven))]);
    assert_eq!(run_job(&mut peer, b"\x83", encoded).await, ["error badarg"]);
    assert_eq!(run_job(&mut peer, b"{}", "text/plain").await, ["error {unknown_content_type,<<\"text/plain\">>}"]);
}

/// The official client for Erlang compares these texts.
#[tokio::test]
async fn invalid_jobs_in_erlangs_format_get_riaks_error_texts() {
    use term::{atom, binary, list, tuple};
    let node = start_node().await;
    let mut peer = Peer::connect(node.addr()).await;
    for (inputs, query, expected) in [
        (
            atom("undefined"),
            list(&[]),
            "{inputs,{\"Inputs must be a binary bucket, a tuple of bucket and key-filters, a list of target tuples, or \
             a search, index, or modfun tuple:\",undefined}}",
        ),
        (
            list(&[binary("b")]),
            list(&[]),
            "{inputs,{\"Inputs target tuples must be {B,K} or {{B,K},KeyData}:\",[<<\"b\">>]}}",
        ),
        (binary("b"), atom("undefined"), "{query,{\"Query takes a list of step tuples\",undefined}}"),
    ] {
        let properties = [tuple(&[atom("inputs"), inputs]), tuple(&[atom("query"), query])];
        let job = [&[131], &*list(&properties)].concat();
        let response = run_job(&mut peer, &job, "application/x-erlang-binary").await;
        assert_eq!(response, [format!("error {expected}")]);
    }
}
