//! `riak-node` as a node.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use riak_client::riak::RpbGetBucketTypeReq;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbListKeysReq, RpbPutReq};
use riak_client::{Location, Riak, ServerErrorKind};
use riak_testkit::ReservedAddr;
use tokio::net::TcpStream;

use super::{PROGRAM, ServerProcess, outcome};
use crate::put;

#[tokio::test]
async fn two_concurrent_conditional_writes_can_succeed() {
    let node = ServerProcess::start_node(&["--put-gap", "500ms"]);
    // A node handles one request of a connection at a time, so each write has its own connection.
    let (one, other) = (Riak::connect(node.addr).await.unwrap(), Riak::connect(node.addr).await.unwrap());
    let name = Location::new("names", "ada").of_type("siblings");
    let created = tokio::join!(
        one.objects().create(&name, RpbContent::new("1")),
        other.objects().create(&name, RpbContent::new("2")),
    );
    assert!(created.0.is_ok() && created.1.is_ok(), "{created:?}");
}

#[tokio::test]
async fn typed_commands_stop_and_start_a_node_of_a_cluster() {
    // With latency, each node has a proxy in front of it.
    for latency in ["0ms", "1ms"] {
        let mut nodes = ServerProcess::start_node(&["--nodes", "3", "--console", "--latency", latency]);
        let first = Riak::connect(nodes.addr).await.unwrap();
        first.kv().put(put("k", "v")).await.unwrap();
        let members = first.replication().membership().await.unwrap();
        let ports: Vec<u32> = members.up_nodes.iter().map(|member| member.port).collect();
        assert_eq!(ports.len(), 3);
        nodes.write_line("stop 1");
        while first.server().ping().await.is_ok() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let second = ports.iter().find(|port| **port != u32::from(nodes.addr.port())).unwrap();
        let second = Riak::connect(format!("riak://127.0.0.1:{second}")).await.unwrap();
        assert_eq!(second.kv().get(RpbGetReq::new("b", "k")).await.unwrap().content[0].value, "v");
        nodes.write_line("start 1");
        while first.server().ping().await.is_err() {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }
}

#[tokio::test]
async fn data_in_a_file_survives_a_kill() {
    let file = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    let args = ["--data", file.to_str().unwrap(), "--nodes", "2"];
    let first = ServerProcess::start_node(&[&args[..], &["--bucket-type", "own:n_val=2,notfound_ok=false"]].concat());
    Riak::connect(first.addr).await.unwrap().kv().put(put("k", "v")).await.unwrap();
    let (code, text) = outcome(&[&args[..], &["--port", "0"]].concat());
    assert!(code == 1 && text.contains(args[1]), "{text}");
    // Dropping the process kills it.
    drop(first);
    let second = ServerProcess::start_node(&[&args[..], &["--bucket-type", "own:n_val=1"]].concat());
    let riak = Riak::connect(second.addr).await.unwrap();
    assert_eq!(riak.kv().get(RpbGetReq::new("b", "k")).await.unwrap().content[0].value, "v");
    let own_type = riak.buckets().get_type_props(RpbGetBucketTypeReq::new("own")).await.unwrap();
    assert_eq!(own_type.props.n_val, Some(1), "what the command line says counts");
    assert_eq!(own_type.props.notfound_ok, Some(false), "the other properties stay");
    drop(second);
    let (code, text) = outcome(&[&args[..], &["--port", "0", "--bucket-type", "own:datatype=map"]].concat());
    assert!(code == 1 && text.contains("its property datatype cannot be changed"), "{text}");
    let mut third = ServerProcess::start_node(&args);
    let mut lines = BufReader::new(third.child.stdout.as_mut().unwrap()).lines().map_while(Result::ok);
    let types = lines.find(|line| line.starts_with("bucket types: ")).unwrap();
    assert!(types.ends_with(", hlls, own"), "{types}");
}

#[tokio::test]
async fn the_built_in_types_keep_the_properties_that_no_option_names() {
    let node = ServerProcess::start_node(&["--bucket-type", "maps:n_val=1"]);
    let riak = Riak::connect(node.addr).await.unwrap();
    let props = async |name| riak.buckets().get_type_props(RpbGetBucketTypeReq::new(name)).await.unwrap().props;
    let (siblings, maps) = (props("siblings").await, props("maps").await);
    assert_eq!((siblings.allow_mult, siblings.datatype), (Some(true), None));
    assert_eq!((maps.n_val, maps.datatype), (Some(1), Some("map".into())));
}

#[test]
fn refused_arguments_show_no_password() {
    for (text, error) in [
        ("riak://ada:Hunter2@db", "a riak:// URL with a password"),
        ("riak://ada@db?password=Hunter2", "a riak:// URL with a password"),
        ("ada:Hunter2@db", "the argument is not shown"),
        ("ada:Hunter=1,Hunter,b@db?tls=full", "the argument is not shown"),
    ] {
        for args in [
            &["inspect", text][..],
            &["replay", "file", text],
            &[text],
            &[&format!("--listen={text}")],
            &[&format!("--{text}")],
            &["--bucket-type", text],
            &["--fail", text],
        ] {
            let (code, shown) = outcome(args);
            assert!(code == 2 && shown.contains(error) && !shown.contains("Hunter"), "{args:?}: {shown}");
        }
        for args in [&["replay", text][..], &["decode", "--file", text], &["decode", "--proto", text, "00"]] {
            let (code, shown) = outcome(args);
            assert!(code != 0 && !shown.contains("Hunter"), "{args:?}: {shown}");
        }
    }
}

#[test]
fn a_valid_argument_with_a_password_does_not_hide_the_error_of_another() {
    let (code, text) = outcome(&["--tls", "--user", "ada:Hunter@2", "--nodes", "0"]);
    assert!(code == 2 && text.contains("invalid value '0' for '--nodes") && !text.contains("Hunter"), "{text}");
}

#[test]
fn errors_quote_only_an_excerpt_of_a_long_argument() {
    let long = "x ".repeat(5_000);
    for args in [&[&*long][..], &["--fail", &long], &["replay", &long], &["decode", "--message", &long, "00"]] {
        let (code, text) = outcome(args);
        assert!(code != 0 && text.len() < 700, "{text}");
    }
    let (_, text) = outcome(&["--bucket-type", &format!("t:{}", r#"{"a":"#.repeat(200))]);
    assert!(text.contains("the properties are too deep"), "{text}");
}

/// A client that can connect gets responses, so the node does not listen while it waits for a data file that another
/// node has open.
#[tokio::test]
async fn a_node_that_reads_its_data_accepts_no_connections() {
    let file = tempfile::NamedTempFile::new().unwrap().into_temp_path();
    let data = file.to_str().unwrap();
    let _first = ServerProcess::start_node(&["--data", data]);
    let reserved = ReservedAddr::new().unwrap();
    let free = reserved.addr();
    for latency in ["0ms", "1ms"] {
        let args = ["--data", data, "--latency", latency, "--port", &free.port().to_string()];
        let mut waiting = Command::new(PROGRAM).args(args).stderr(Stdio::null()).spawn().unwrap();
        while waiting.try_wait().unwrap().is_none() {
            // macOS does not refuse a connection to a port that is bound without listening, but ignores it.
            let connected = tokio::time::timeout(Duration::from_secs(3), TcpStream::connect(free)).await;
            assert!(!matches!(connected, Ok(Ok(_))));
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
}

#[tokio::test]
async fn faults_are_injected_by_name() {
    let node = ServerProcess::start_node(&["--fail", "put:1={n_val_violation,3}", "--latency", "20ms"]);
    let riak = Riak::connect(node.addr).await.unwrap();
    let start = Instant::now();
    let error = riak.kv().put(RpbPutReq::new("b", RpbContent::new("v"))).await.unwrap_err();
    assert!(error.is(ServerErrorKind::QuorumInvalid), "{error}");
    assert!(start.elapsed() >= Duration::from_millis(40), "the request and its response are late");
    riak.kv().put(RpbPutReq::new("b", RpbContent::new("v"))).await.unwrap();
    let members = riak.replication().membership().await.unwrap();
    assert_eq!(u32::from(node.addr.port()), members.up_nodes[0].port, "clients are sent through the faults");
}

#[test]
fn a_port_in_use_is_reported_with_a_remedy() {
    let node = ServerProcess::start_node(&[]);
    let port = node.addr.port().to_string();
    for args in
        [&["--port", &port][..], &["--port", &port, "--latency", "1ms"], &["inspect", "127.0.0.1", "--port", &port]]
    {
        let (code, text) = outcome(args);
        assert_eq!(code, 1, "{text}");
        assert!(text.contains(&format!("port {port} is in use")) && text.contains("--port 0"), "{text}");
    }
    let before = (node.addr.port() - 1).to_string();
    let (_, text) = outcome(&["--port", &before, "--nodes", "2"]);
    assert!(text.contains(&format!("one of the ports {before} to {port} is in use")), "{text}");
}

#[test]
fn help_is_a_command_as_well() {
    let (code, text) = outcome(&["help"]);
    assert!(code == 0 && text.contains("Usage: riak-node"), "{text}");
    let (code, text) = outcome(&["help", "inspect"]);
    assert!(code == 0 && text.contains("--record"), "{text}");
}

#[test]
fn errors_suggest_the_most_similar_word() {
    for (args, hint) in [
        (&["--latncy", "5ms"][..], "--latency"),
        (&["inspcet", "127.0.0.1"], "inspect"),
        (&["--bucket-type", "users:alow_mult=true"], "did you mean \"allow_mult\"?"),
        (&["--fail", "gte"], "did you mean \"get\"?"),
        (&["--latency", "5"], "5ms"),
        (&["--cut", "0.1"], "0.5%"),
        (&["--listen", "127.0.0.1:9000"], "--port 9000"),
        (&["--user", "ada:secret"], "--tls"),
        (&["--tls", "--user", ":secret"], "NAME:PASSWORD"),
        (&["inspect"], "HOST"),
        (&["inspect", "http://127.0.0.1:8098/"], "protocol buffers"),
    ] {
        let (code, text) = outcome(args);
        assert_eq!(code, 2, "{text}");
        assert!(text.contains(hint), "{text}");
    }
}

#[cfg(not(any(feature = "tls", feature = "tls-ring")))]
#[test]
fn a_build_without_tls_says_how_to_install_tls() {
    let (code, text) = outcome(&["--port", "0", "--tls"]);
    assert_eq!(code, 1);
    assert!(text.contains("cargo install --path tests --locked --features tls"), "{text}");
}

#[tokio::test]
async fn the_block_list_is_written_as_in_riak_conf() {
    let node = ServerProcess::start_node(&["--api-block-list", "mapreduce, list"]);
    let riak = Riak::connect(node.addr).await.unwrap();
    let error = riak.kv().list_keys(RpbListKeysReq::new("b")).await.unwrap_err();
    assert!(error.is(ServerErrorKind::Disabled), "{error}");
    for (args, expected) in [
        (&["--api-block-list", "mapred"][..], "write mapreduce, list, index or aaefold"),
        (&["--api-block-list", "list", "--tls"], "--tls"),
    ] {
        let (code, text) = outcome(args);
        assert!(code == 2 && text.contains(expected), "{text}");
    }
}
