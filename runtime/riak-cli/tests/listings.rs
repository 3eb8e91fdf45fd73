//! Tests of `ls` and `props`.

use riak_client::riak::{RpbBucketProps, RpbGetBucketReq, RpbGetBucketResp, RpbPair, RpbSetBucketReq};
use riak_client::riak_kv::{RpbContent, RpbPutReq};
use riak_client::riak_services::{RiakBucketServer, RiakBucketService, RpbSetBucketResp};
use riak_client::server::Failure;
use riak_client::{MessageCode, Riak};
use riak_testkit::{Api, Node};

use crate::{node, riak, riak_with_input, without_indexes};

/// Keys, including a key that is not UTF-8, a key with a line break, and keys that look like an option or a URL.
const KEYS: [&[u8]; 8] = [
    b"ada",
    b"riak://ada:secret@db",
    b"\xff\0",
    b"two\nlines",
    b"--json",
    b" spaces ",
    br#"{"base64":"YQ=="}"#,
    "Zoë".as_bytes(),
];

/// Stores an object at each of the keys.
async fn with_keys(node: Node) -> Node {
    let client = Riak::connect(node.addr()).await.unwrap();
    for key in KEYS {
        let location = riak_client::Location::new("users", key);
        client.objects().store_blindly(&location, RpbContent::new(key)).await.unwrap();
    }
    node
}

#[tokio::test(flavor = "multi_thread")]
async fn listed_keys_are_valid_arguments() {
    for (node, args) in
        [(node().await, &["ls", "users"][..]), (without_indexes(node().await), &["ls", "users", "--scan"])]
    {
        let node = with_keys(node).await;
        let listed = riak(&node, args);
        let mut found: Vec<Vec<u8>> = Vec::new();
        for line in listed.text().lines() {
            let value = riak(&node, &["get", "users", line]);
            assert_eq!(value.code, 0, "{line}: {}", value.stderr);
            found.push(value.stdout);
        }
        found.sort();
        let mut keys = KEYS.map(<[u8]>::to_vec);
        keys.sort();
        assert_eq!(found, keys, "each value is its key");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scan_of_the_cluster_needs_the_option_scan() {
    let node = with_keys(without_indexes(node().await)).await;
    for args in [&["ls"][..], &["ls", "users"], &["export", "users"]] {
        riak(&node, args).assert_fails(2, "add --scan");
    }
    assert_eq!(riak(&node, &["ls", "--scan"]).text(), "users\n");
    let query = riak(&node, &["ls", "users", "--index", "age_int=1"]);
    query.assert_fails(1, "storage backend with indexes");
    query.assert_fails(1, "Riak does not move existing objects");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scan_replaces_a_blocked_query() {
    let node = Node::builder().api_block_list([Api::Index]).start().await.unwrap();
    riak(&node, &["put", "users", "ada", "x"]).text();
    for (args, expected) in [(&["ls"][..], "users\n"), (&["ls", "users"], "ada\n"), (&["export", "users"], r#""ada""#)]
    {
        let refused = riak(&node, args);
        refused.assert_fails(2, "api_block_list");
        refused.assert_fails(2, "add --scan");
        assert!(riak(&node, &[args, &["--scan"]].concat()).text().contains(expected), "{args:?}");
    }
    riak(&node, &["ls", "users", "--index", "age_int=1", "--scan"]).assert_fails(1, "take `index` out of");

    let node = Node::builder().api_block_list([Api::Index, Api::List]).start().await.unwrap();
    riak(&node, &["ls", "users", "--scan"]).assert_fails(1, "take `list` out of");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_listing_of_buckets_does_not_name_the_bucket_of_its_probe() {
    let node = node().await;
    for (refusal, code, advice) in [
        ("Security not enabled; service riak_kv_pb_index blocked.", 2, "add --scan"),
        ("Permission denied: User 'ada' does not have 'riak_kv.index' on default/any", 2, "add --scan"),
        ("Security is enabled, please STARTTLS first", 1, "connect with TLS"),
    ] {
        node.fail_next(MessageCode::RpbIndexReq, refusal, 1);
        let refused = riak(&node, &["ls"]);
        refused.assert_fails(code, advice);
        assert!(!refused.stderr.contains("/any"), "{}", refused.stderr);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn buckets_and_indexes_are_listed() {
    let node = node().await;
    for (key, age) in [("ada", "age_int=37"), ("bob", "age_int=18"), ("eve", "age_int=30")] {
        riak(&node, &["put", "users", key, "x", "--index", age]).text();
    }
    riak(&node, &["put", "_rsid_users", "k", "x"]).text();
    riak(&node, &["put", "-t", "accounts", "other", "k", "x"]).text();
    assert_eq!(riak(&node, &["ls"]).text(), "users\n");
    assert_eq!(riak(&node, &["ls", "-t", "accounts"]).text(), "other\n");
    let by_age = |terms: &str| riak(&node, &["ls", "users", "--index", &format!("age_int={terms}")]).text().to_owned();
    assert_eq!(by_age("18..30"), "bob\neve\n");
    assert_eq!(by_age("30.."), "eve\nada\n");
    assert_eq!(by_age("37"), "ada\n");
    assert_eq!(riak(&node, &["ls", "users", "--index", "AGE_Int=37"]).text(), "ada\n");
    assert_eq!(riak(&node, &["ls", "users", "--index", "$key=b..c", "--range"]).text(), "bob\n");
    for (wrong, hint) in [
        ("age=1", "age_int"),
        ("email=ada", "email_bin"),
        ("age_int=18-30", "a range is written 18..30"),
        ("age_int=30..9", "a range begins with its lower end: 9..30"),
        ("email_bin=a..b", "add --exact if it is one term, or --range"),
        ("email_bin=..", "add --exact"),
        ("$key=..", "add --exact"),
    ] {
        riak(&node, &["ls", "users", "--index", wrong]).assert_fails(2, hint);
    }
    riak(&node, &["ls", "-t", "nowhere", "users"]).assert_fails(1, "bucket type");
    assert_eq!(riak(&node, &["ls", "nobody"]).text(), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn each_term_that_can_be_stored_can_be_listed() {
    let node = node().await;
    let [binary, empty, like_base64] =
        ["/wA=", "", "eyJiYXNlNjQiOiJZUT09In0="].map(|text| format!(r#"{{"base64":"{text}"}}"#));
    let terms = ["src/../lib", "a..b", "..", "a", "a=b", &binary, &empty, &like_base64];
    for (number, term) in terms.iter().enumerate() {
        riak(&node, &["put", "b", &number.to_string(), "x", "--index", &format!("größe_bin={term}")]).text();
    }
    let ls = |terms: &str, args: &[&str]| {
        riak(&node, &[&["ls", "b", "--index", &format!("größe_bin={terms}")], args].concat())
    };
    for (number, term) in terms.iter().enumerate() {
        assert_eq!(ls(term, &["--exact"]).text(), format!("{number}\n"), "{term}");
    }
    assert_eq!(ls(&binary, &[]).text(), "5\n");
    assert_eq!(ls(r#"{"base64":"YS4uYg=="}"#, &[]).text(), "1\n");
    assert_eq!(ls(&format!(r#"{{"base64":"/w=="}}..{binary}"#), &["--range"]).text(), "5\n");
    assert_eq!(ls("a..b", &["--range"]).text(), "3\n1\n4\n");
    for (terms, error) in [("b..a", "its lower end: a..b"), ("a", "write FIRST..LAST"), ("a...b", "has `..` once")] {
        ls(terms, &["--range"]).assert_fails(2, error);
    }
    assert!(riak(&node, &["get", "b", "5", "--json"]).text().contains(&binary));
}

#[tokio::test(flavor = "multi_thread")]
async fn printed_properties_are_valid_arguments() {
    let node = node().await;
    let props = riak(&node, &["props", "users"]);
    assert!(props.text().lines().any(|line| line == "allow_mult=false"), "{}", props.text());
    assert_eq!(riak(&node, &["props", "users", "allow_mult=true", "r=one"]).text(), "");
    let props = riak(&node, &["props", "users"]);
    assert!(props.text().contains("allow_mult=true\n") && props.text().contains("\nr=one\n"), "{}", props.text());
    riak(&node, &["props", "users", "alow_mult=true"]).assert_fails(2, "did you mean \"allow_mult\"?");
    riak(&node, &["props", "users", "n_val=many"]).assert_fails(2, "number");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_values_of_enums_may_be_in_any_letter_case() {
    let node = node().await;
    for (name, value) in [("sync_on_write", "all"), ("sync_on_write", "ONE"), ("repl", "Realtime"), ("repl", "true")] {
        riak(&node, &["props", "users", &format!("{name}={value}")]).text();
        let props = riak(&node, &["props", "users"]);
        assert!(props.text().contains(&format!("{name}={}\n", value.to_uppercase())), "{}", props.text());
    }
    riak(&node, &["props", "users", "sync_on_write=some"]).assert_fails(2, "BACKEND or ONE or ALL");
}

/// Sets properties of the bucket `users` as a script does. Checks that this needs `--force` exactly if there is a `harm`.
#[track_caller]
fn set_props(node: &Node, assignments: &[&str], harm: Option<&str>) {
    let props = |args: &[&str]| riak(node, &[&["props", "users"], args].concat());
    let before = props(&[]);
    let mut set = props(assignments);
    if let Some(harm) = harm {
        set.assert_fails(2, harm);
        set.assert_fails(2, "add --force");
        assert_eq!(props(&[]).text(), before.text());
        set = props(&[assignments, &["--force"]].concat());
    }
    assert_eq!((set.text(), &*set.stderr), ("", ""));
    let after = props(&[]);
    assert!(assignments.iter().all(|new| after.text().lines().any(|line| line == *new)), "{}", after.text());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_n_val_or_backend_needs_force() {
    let node = node().await;
    set_props(&node, &["n_val=3", "r=one"], None);
    set_props(&node, &["n_val=5"], Some("raised from 3 to 5, `ls`, `export` and index queries can miss"));
    set_props(&node, &["n_val=2"], Some("lowered from 5 to 2"));
    set_props(&node, &["backend=level"], Some("backend is changed from the default"));
    set_props(&node, &["backend=level"], None);
    set_props(&node, &["backend=cask", "n_val=3"], Some("Also, if backend is changed from level"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bucket_stops_keeping_siblings_only_with_force() {
    let node = node().await;
    let states = [(false, false), (false, true), (true, false), (true, true)];
    let assignments = |(mult, wins)| [format!("allow_mult={mult}"), format!("last_write_wins={wins}")];
    for (old, new) in states.into_iter().flat_map(|old| states.map(|new| (old, new))) {
        let [allow_mult, last_write_wins] = assignments(old);
        riak(&node, &["props", "users", &allow_mult, &last_write_wins, "--force"]).text();
        let harm = (old == (true, false) && new != old).then_some("destroys its siblings");
        set_props(&node, &assignments(new).each_ref().map(String::as_str), harm);
    }
    // The bucket has `allow_mult` from its type.
    riak(&node, &["props", "-t", "accounts", "users", "allow_mult=false"]).assert_fails(2, "destroys its siblings");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_needs_force_if_the_present_properties_cannot_be_read() {
    let node = node().await;
    let refusal = "Permission denied: User 'ada' does not have 'riak_core.get_bucket' on default/users";
    node.fail_next(MessageCode::RpbGetBucketReq, refusal, usize::MAX);
    for assignment in ["n_val=3", "backend=level", "allow_mult=false", "last_write_wins=true"] {
        riak(&node, &["props", "users", assignment]).assert_fails(2, "add --force");
    }
    riak(&node, &["props", "users", "allow_mult=true"]).text();
}

/// Shows the harm of raising `n_val`. A cluster is needed, because an in-memory node that is alone has
/// all replicas.
#[tokio::test(flavor = "multi_thread")]
async fn listings_are_complete_with_the_old_n_val_or_after_reads() {
    let cluster = Node::builder().nodes(5).start().await.unwrap();
    let (node, keys) = (&cluster[0], (0..30).map(|key| key.to_string()).collect::<Vec<_>>());
    for key in &keys {
        riak(node, &["put", "users", key, "x"]).text();
    }
    let count_with = |n_val| {
        riak(node, &["props", "users", n_val, "--force"]).text();
        riak(node, &["ls", "users"]).text().lines().count()
    };
    assert!(count_with("n_val=5") < keys.len());
    assert_eq!(count_with("n_val=3"), keys.len());
    assert!(count_with("n_val=5") < keys.len());
    for key in &keys {
        riak(node, &["get", "users", key]).text();
    }
    assert_eq!(count_with("n_val=5"), keys.len());
}

/// Ignores new properties, as a real node ignores `node_confirms`. The bucket types `hll` and `set` have the data type
/// of their name.
struct FixedProps;

impl RiakBucketServer for FixedProps {
    async fn get_props(&self, get: RpbGetBucketReq) -> Result<RpbGetBucketResp, Failure> {
        let datatype = get.r#type.filter(|name| *name == "hll" || *name == "set");
        Ok(RpbGetBucketResp::new(RpbBucketProps { n_val: Some(3), datatype, ..RpbBucketProps::default() }))
    }

    async fn set_props(&self, _: RpbSetBucketReq) -> Result<RpbSetBucketResp, Failure> {
        Ok(RpbSetBucketResp::default())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_property_that_riak_ignores_is_an_error() {
    let node = Node::builder().with_service(RiakBucketService(FixedProps)).start().await.unwrap();
    for (bucket_type, type_in_url) in
        [(&[][..], "default"), (&["-t", "default"], "default"), (&["-t", "my accounts"], "my%20accounts")]
    {
        let args = ["props", "a/b", "n_val=3", "node_confirms=2", "sync_on_write=one", "has_precommit=false"];
        let ignored = riak(&node, &[&args, bucket_type].concat());
        for text in [
            "Riak has ignored has_precommit=false, node_confirms=2, sync_on_write=ONE",
            "node_confirms exists since Riak 2.2.5",
            &format!("curl -X PUT http://HOST:8098/types/{type_in_url}/buckets/a%2Fb/props --fail-with-body"),
            r#"-d '{"props":{"node_confirms":2,"sync_on_write":"one"}}'"#,
            "HTTPS",
            "-u USER",
            "Riak 3.2 does not report node_confirms or sync_on_write",
        ] {
            ignored.assert_fails(1, text);
        }
        // A reset can lose siblings, and without one, an update of the type does not reach the bucket.
        let text = ignored.stderr.to_lowercase();
        assert!(!text.contains("reset") && !text.contains("bucket-type update"), "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_command_for_hll_precision_is_advised_only_in_a_type_that_has_it() {
    let node = Node::builder().with_service(RiakBucketService(FixedProps)).start().await.unwrap();
    let rule = "only in bucket types with datatype=hll";
    let alone = riak(&node, &["props", "b", "hll_precision=12"]);
    alone.assert_fails(1, rule);
    assert!(!alone.stderr.contains("curl"), "{}", alone.stderr);

    let with_another = riak(&node, &["props", "-t", "set", "b", "hll_precision=12", "aae_tree_exclude=true"]);
    for text in [rule, "aae_tree_exclude exists since Riak 3.4.0", r#"-d '{"props":{"aae_tree_exclude":true}}'"#] {
        with_another.assert_fails(1, text);
    }

    let in_hll = riak(&node, &["props", "-t", "hll", "b", "hll_precision=12"]);
    in_hll.assert_fails(1, r#"-d '{"props":{"hll_precision":12}}'"#);
    assert!(!in_hll.stderr.contains(rule) && !in_hll.stderr.contains("does not report"), "{}", in_hll.stderr);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reset_lets_a_bucket_follow_its_type_again() {
    let (bucket, reset) = (r#"{"base64":"/wA="}"#, r#"{"type":"accounts","bucket":{"base64":"/wA="}}"#);
    let node = node().await;
    let has = |prop| riak(&node, &["props", "-t", "accounts", bucket]).text().lines().any(|line| line == prop);
    assert_eq!(riak(&node, &["props", "-t", "accounts", bucket, "r=2"]).stderr, "");
    riak(&node, &["call", "RpbSetBucketTypeReq", r#"{"type":"accounts","props":{"w":3}}"#]).text();
    assert!(has("r=2") && !has("w=3"));
    riak(&node, &["call", "RpbResetBucketReq", reset]).text();
    assert!(has("w=3") && !has("r=2"));
}

/// The permissions to read properties are not needed.
#[tokio::test(flavor = "multi_thread")]
async fn commands_need_only_the_permissions_of_their_requests() {
    let node = node().await;
    for request in [MessageCode::RpbGetBucketTypeReq, MessageCode::RpbGetBucketReq] {
        let refusal = "Permission denied: User 'ada' does not have 'riak_core.get_bucket' on accounts";
        node.fail_next(request, refusal, usize::MAX);
    }
    riak(&node, &["put", "-t", "accounts", "users", "ada", "x"]).text();
    riak(&node, &["put", "-t", "counters", "users", "ada", "x"]).assert_fails(1, "is a data type");
    assert_eq!(riak(&node, &["ls", "-t", "accounts", "users"]).text(), "ada\n");
    let exported = riak(&node, &["export", "-t", "accounts", "users"]);
    riak(&node, &["delete", "-t", "accounts", "users", "ada"]).text();
    riak_with_input(&node, &["import"], exported.text().as_bytes()).text();
    assert_eq!(riak(&node, &["get", "-t", "accounts", "users", "ada"]).text(), "x");
    let set = riak(&node, &["props", "-t", "accounts", "users", "n_val=2", "--force"]);
    assert_eq!((set.code, set.stderr.contains("cannot be read back")), (0, true), "{}", set.stderr);
    let copy = Node::start().await.unwrap();
    riak_with_input(&copy, &["import"], exported.text().as_bytes())
        .assert_fails(1, "Add the properties that the type has in the other cluster");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_closed_output_is_not_reported() {
    let node = node().await;
    let line = |key| format!("{{\"bucket\":\"users\",\"key\":\"{key:020000}\",\"values\":[{{\"value\":\"\"}}]}}\n");
    // The keys alone are more than a pipe holds.
    let lines = (0..100).map(line).collect::<Vec<_>>().concat();
    assert_eq!(riak_with_input(&node, &["import"], lines.as_bytes()).code, 0);
    for command in ["ls", "export"] {
        let mut child = crate::command(&node, &[command, "users"]);
        child.stdout(std::process::Stdio::piped()).stderr(std::process::Stdio::piped());
        let mut child = child.spawn().unwrap();
        drop(child.stdout.take());
        let output = child.wait_with_output().unwrap();
        assert_eq!((output.status.code(), String::from_utf8(output.stderr).unwrap()), (Some(141), String::new()));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn open_ranges_include_terms_of_512_bits() {
    let node = node().await;
    // 2^512 has 155 digits.
    let (number, bytes) = ("9".repeat(155), format!(r#"{{"base64":"{}w=="}}"#, "/".repeat(85)));
    for (key, term, range) in [
        ("high", format!("h_int={number}"), "h_int=0.."),
        ("low", format!("h_int=-{number}"), "h_int=..0"),
        ("bytes", format!("h_bin={bytes}"), "h_bin=~.."),
    ] {
        riak(&node, &["put", "hashes", key, "x", "--index", &term]).text();
        assert_eq!(riak(&node, &["ls", "hashes", "--index", range, "--range"]).text(), format!("{key}\n"));
    }
}

/// Stores 100 objects in `accounts/users`, with their number as key and as `n_int`. Every tenth has two values.
fn with_siblings(node: Node) -> Node {
    for number in 0..100 {
        let index = RpbPair { value: Some(number.to_string().into()), ..RpbPair::new("n_int") };
        for value in &["one", "other"][..if number % 10 == 0 { 2 } else { 1 }] {
            let content = RpbContent { indexes: vec![index.clone()], ..RpbContent::new(*value) };
            let put = RpbPutReq::new("users", content).with_type("accounts").with_key(format!("{number:02}"));
            node.store().put(&put).unwrap();
        }
    }
    node
}

fn keys_with_siblings(node: &Node, args: &[&str]) -> Vec<String> {
    let listed = riak(node, &[&["ls", "-t", "accounts", "users", "--siblings"], args].concat());
    let mut keys: Vec<String> = listed.text().lines().map(str::to_owned).collect();
    keys.sort();
    keys
}

#[tokio::test(flavor = "multi_thread")]
async fn only_keys_with_siblings_are_listed() {
    let all = ["00", "10", "20", "30", "40", "50", "60", "70", "80", "90"];
    assert_eq!(keys_with_siblings(&without_indexes(with_siblings(node().await)), &["--scan"]), all);
    let node = with_siblings(node().await);
    assert_eq!(keys_with_siblings(&node, &[]), all);
    assert_eq!(keys_with_siblings(&node, &["--index", "n_int=15..30"]), ["20", "30"]);

    // Neither resolved siblings, nor a deleted object, nor one value beside a tombstone are listed.
    riak(&node, &["put", "-t", "accounts", "users", "00", "both", "--force", "--keep-indexes"]).text();
    riak(&node, &["delete", "-t", "accounts", "users", "10"]).text();
    let tombstone = RpbContent { deleted: Some(true), ..RpbContent::new("") };
    node.store().put(&RpbPutReq::new("users", tombstone).with_type("accounts").with_key("01")).unwrap();
    assert!(riak(&node, &["get", "-t", "accounts", "users", "01", "--json"]).text().contains(r#""deleted":true"#));
    assert_eq!(keys_with_siblings(&node, &[]), all[2..]);
    riak(&node, &["ls", "--siblings"]).assert_fails(2, "BUCKET");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_object_that_cannot_be_read_is_not_taken_for_one_without_siblings() {
    let node = with_siblings(node().await);
    let args = ["ls", "-t", "accounts", "users", "--siblings", "--index", "n_int=10"];
    // More failures than the client retries.
    node.fail_next(MessageCode::RpbGetReq, "overload", 5);
    assert_eq!(riak(&node, &args).text(), "10\n");
    node.fail_next(MessageCode::RpbGetReq, "Permission denied", usize::MAX);
    riak(&node, &args).assert_fails(1, "accounts/users/10");
}
