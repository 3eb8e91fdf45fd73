//! `riak-node inspect`, between a client and a node, and between peers with another protocol.

use std::assert_matches;
use std::net::SocketAddr;

use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbListKeysReq, RpbPutReq};
use riak_client::{DataType, Location, Riak, Update};
use riak_testkit::{Node, ReservedAddr};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use super::{ServerProcess, outcome};

/// Makes calls of each kind: with one response, with a stream, and with an error.
async fn make_calls(addr: SocketAddr) {
    let riak = Riak::connect(addr).await.unwrap();
    let mut put = RpbPutReq::new("users", RpbContent::new("hello"));
    put.key = Some("ada".into());
    riak.kv().put(put).await.unwrap();
    riak.kv().get(RpbGetReq::new("users", "ada")).await.unwrap();
    riak.kv().get(RpbGetReq::new("users", "nobody")).await.unwrap();
    let mut keys = riak.kv().list_keys(RpbListKeysReq::new("users")).await.unwrap();
    while let Some(part) = keys.next().await {
        part.unwrap();
    }
    riak.convergent().update(&Location::new("a", "b").of_type("counters"), Update::increment(1)).await.unwrap();
    let counter = riak.convergent().fetch(&Location::new("a", "b").of_type("counters")).await.unwrap();
    assert_matches!(counter, Some(DataType::Counter(1..)));
    let get = RpbGetReq { r#type: Some("none".into()), ..RpbGetReq::new("users", "ada") };
    riak.kv().get(get).await.unwrap_err();
}

#[tokio::test]
async fn each_request_is_a_line_with_its_response() {
    let node = Node::builder().start().await.unwrap();
    let mut inspect = ServerProcess::start_inspect(node.addr(), &[]);
    make_calls(inspect.addr).await;
    let (status, text) = inspect.stop("INT");
    assert_eq!(status.code(), Some(0));
    for line in [
        "put users/ada 5 B → ok, ",
        "get users/ada → 1 value, 5 B, ",
        "get users/nobody → not found, ",
        "list-keys users → 1 key, 5 B, ",
        "update counters/a/b +1 → ",
        "fetch counters/a/b → ",
        "get none/users/ada → error: ",
    ] {
        assert!(text.lines().any(|seen| seen.starts_with(line) && seen.ends_with('s')), "{line} is not in\n{text}");
    }
}

#[tokio::test]
async fn all_fields_are_printed_on_request() {
    let node = Node::builder().start().await.unwrap();
    let mut full = ServerProcess::start_inspect(node.addr(), &["-v"]);
    make_calls(full.addr).await;
    let text = full.stop("TERM").1;
    assert!(text.contains("  RpbGetResp (code 10, ") && text.contains("\n      value: hello\n"), "{text}");
    let mut json = ServerProcess::start_inspect(node.addr(), &["--json"]);
    make_calls(json.addr).await;
    let text = json.stop("TERM").1;
    let lines: Vec<serde_json::Value> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let put = lines.iter().find(|line| line["operation"] == "put").unwrap();
    assert_eq!(put["request"]["body"]["content"]["value"], "hello");
    assert!(put["ms"].as_f64().unwrap() > 0.0 && put["closed_by"].is_null());
    let keys = lines.iter().find(|line| line["operation"] == "list-keys").unwrap();
    assert_eq!(keys["answers"][0]["body"]["keys"][0], "ada");
}

#[tokio::test]
async fn a_recording_can_be_replayed() {
    let file = std::env::temp_dir().join(format!("riak-node-{}.jsonl", std::process::id()));
    let path = file.to_str().unwrap();
    let node = Node::builder().start().await.unwrap();
    let mut inspect = ServerProcess::start_inspect(node.addr(), &["--record", path]);
    make_calls(inspect.addr).await;
    // Sends a password to a node without security, and a request that ends the connection.
    let mut socket = TcpStream::connect(inspect.addr).await.unwrap();
    socket.write_all(b"\x00\x00\x00\x0e\xfd\x0a\x03app\x12\x06s3cret\x00\x00\x00\x02\x09\xff").await.unwrap();
    socket.read_to_end(&mut Vec::new()).await.unwrap();
    let text = inspect.stop("INT").1;
    assert!(text.contains("authenticate user=app password=*** → error: "), "{text}");
    let recorded = std::fs::read_to_string(&file).unwrap();
    assert!(recorded.lines().last().unwrap().ends_with("\"closed\": true }"), "{recorded}");
    assert!(!recorded.contains("733363726574"), "the password is in the recording");
    let requests = recorded.lines().count();
    assert_eq!(outcome(&["replay", path]), (0, format!("{requests} requests, 0 with other answers\n")));
    // Changes the value in the recorded response to the get, so that the node's response differs.
    let (before, after) = recorded.split_once("\"name\": \"get-2\"").unwrap();
    std::fs::write(&file, format!("{before}\"name\": \"get-2\"{}", after.replace("68656c6c6f", "68656c6c70"))).unwrap();
    let (code, text) = outcome(&["replay", path]);
    assert_eq!(code, 1);
    assert!(text.contains("get-2: RpbGetResp.content[0].value: recorded \"hellp\", now \"hello\""), "{text}");
    std::fs::remove_file(file).unwrap();
}

/// An existing file is not overwritten if the command is started twice, if the name is that of another file, or if the
/// port is in use.
#[tokio::test]
async fn a_recording_that_fails_to_start_leaves_the_file_unchanged() {
    let file = std::env::temp_dir().join(format!("riak-node-{}-kept.jsonl", std::process::id()));
    let path = file.to_str().unwrap();
    let node = Node::builder().start().await.unwrap();
    let addr = node.addr().to_string();
    let refused = |hint: &str, args: &[&str]| {
        let before = std::fs::read(&file).unwrap();
        let (code, text) = outcome(&[&["inspect", &addr, "--record", path], args].concat());
        assert!(code == 1 && text.contains(hint), "{text}");
        // The first command may not have written everything yet.
        assert!(std::fs::read(&file).unwrap().starts_with(&before), "{hint}: the file is another one now");
    };
    std::fs::write(&file, "call Grace\n").unwrap();
    refused("no recording", &["--port", "0"]);
    std::fs::remove_file(&file).unwrap();

    let mut inspect = ServerProcess::start_inspect(node.addr(), &["--record", path]);
    make_calls(inspect.addr).await;
    refused("another riak-node", &["--port", "0"]);
    make_calls(inspect.addr).await;
    inspect.stop("INT");
    let (code, text) = outcome(&["replay", path]);
    assert!(code == 0 && text.starts_with("14 requests"), "{text}");
    refused("in use", &["--port", &node.addr().port().to_string()]);
    // An earlier recording is replaced.
    ServerProcess::start_inspect(node.addr(), &["--record", path]).stop("INT");
    assert_eq!(std::fs::read(&file).unwrap(), b"");
    std::fs::remove_file(file).unwrap();
}

/// If the reader of the pipe ended, the proxy would end as well, and break the application's connections.
#[cfg(unix)]
#[test]
fn a_recording_to_a_pipe_is_refused() {
    let (code, text) = outcome(&["inspect", "127.0.0.1", "--port", "0", "--record", "/dev/stdout"]);
    assert!(code == 1 && text.contains("/dev/stdout: a recording needs a file"), "{text}");
}

/// Starts a server that echoes all bytes, and closes its side after the client has closed.
async fn start_echo_server() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addr = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((mut socket, _)) = listener.accept().await {
            tokio::spawn(async move {
                let (mut from, mut to) = socket.split();
                let _ = tokio::io::copy(&mut from, &mut to).await;
            });
        }
    });
    addr
}

#[tokio::test]
async fn all_bytes_are_forwarded_unchanged() {
    let mut inspect = ServerProcess::start_inspect(start_echo_server().await, &[]);
    // Frames that are followed by TLS and other bytes, and a connection that does not begin with a frame.
    let start_tls = [&[0, 0, 0, 1, 1][..], &[0, 0, 0, 1, 255], &[22, 3, 1, 2, 0]].concat();
    let mut noise = vec![0; 300_000];
    fastrand::Rng::with_seed(7).fill(&mut noise);
    for beginning in [&start_tls[..], &[0, 0, 0, 0], b"GET / HTTP/1.1\r\n\r\n"] {
        let sent = [beginning, &noise].concat();
        let (mut from, mut to) = TcpStream::connect(inspect.addr).await.unwrap().into_split();
        let bytes = sent.clone();
        // The client closes its side before it has all responses.
        let writing = tokio::spawn(async move {
            to.write_all(&bytes).await.unwrap();
            to.shutdown().await.unwrap();
        });
        let mut received = Vec::new();
        from.read_to_end(&mut received).await.unwrap();
        writing.await.unwrap();
        assert!(received == sent, "{beginning:?}: {} of {} bytes", received.len(), sent.len());
    }
    let text = inspect.stop("INT").1;
    assert!(text.contains("TLS from here on"), "{text}");
    assert!(text.contains("what is no frame of Riak's protocol"), "{text}");
}

#[tokio::test]
async fn requests_without_a_response_are_printed_with_the_side_that_closed() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut inspect = ServerProcess::start_inspect(listener.local_addr().unwrap(), &[]);
    for ended_by_node in [true, false] {
        let mut client = TcpStream::connect(inspect.addr).await.unwrap();
        client.write_all(&[0, 0, 0, 1, 1]).await.unwrap();
        let (mut node, _) = listener.accept().await.unwrap();
        node.read_exact(&mut [0; 5]).await.unwrap();
        if ended_by_node {
            drop(node);
            assert_eq!(client.read(&mut [0]).await.unwrap(), 0);
        } else {
            drop(client);
            assert_eq!(node.read(&mut [0]).await.unwrap(), 0);
        }
    }
    inspect.read_until(&["the node closed the connection", "the client closed the connection"]);
}

#[tokio::test]
async fn a_node_that_cannot_be_reached_is_reported() {
    let down = ReservedAddr::new().unwrap();
    let mut inspect = ServerProcess::start_inspect(down.addr(), &[]);
    let mut client = TcpStream::connect(inspect.addr).await.unwrap();
    assert_eq!(client.read(&mut [0]).await.unwrap_or(0), 0);
    inspect.read_until(&["the node cannot be reached"]);
}

/// A service of the user's own, whose message codes are those of requests of Riak.
#[tokio::test]
async fn streams_and_errors_of_another_schema_are_printed() {
    let schema = tempfile::Builder::new().suffix(".proto").tempfile().unwrap().into_temp_path();
    let text = r#"
        syntax = "proto3";
        import "riak_options.proto";
        message SetReq { option (riak.code) = 1; }
        message SetResp { option (riak.code) = 2; }
        message WatchReq { option (riak.code) = 3; }
        message Target { option (riak.code) = 4; uint32 celsius = 1; }
        service Thermostat {
          rpc Set(SetReq) returns (SetResp);
          rpc Watch(WatchReq) returns (stream Target);
        }
        message GetReq { option (riak.code) = 5; }
        message Problem { option (riak.code) = 6; string reason = 1; string room = 2; }
        service Rooms {
          option (riak.error) = { type: "Problem" text: "reason" };
          rpc Get(GetReq) returns (Target);
        }"#;
    std::fs::write(&schema, text).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let args = ["--proto", schema.to_str().unwrap()];
    let mut inspect = ServerProcess::start_inspect(listener.local_addr().unwrap(), &args);
    let mut client = TcpStream::connect(inspect.addr).await.unwrap();
    let (mut server, _) = listener.accept().await.unwrap();
    let mut exchange = async |request: &[u8], response: &[u8]| {
        client.write_all(request).await.unwrap();
        server.read_exact(&mut vec![0; request.len()]).await.unwrap();
        server.write_all(response).await.unwrap();
        client.read_exact(&mut vec![0; response.len()]).await.unwrap();
    };
    exchange(b"\0\0\0\x01\x01", b"\0\0\0\x0b\0\x0a\x06no job\x10\0").await;
    // The text is not the first field, as when the server adds it to a message of the user's.
    exchange(b"\0\0\0\x01\x05", b"\0\0\0\x0e\x06\x12\x03spa\x0a\x06no spa").await;
    // A complete stream, and a stream that the client cancels.
    exchange(b"\0\0\0\x01\x03", b"\0\0\0\x03\x04\x08\x14\0\0\0\x07\x04\xf8\xff\xff\xff\x0f\x01").await;
    exchange(b"\0\0\0\x01\x03", &b"\0\0\0\x03\x04\x08\x15".repeat(4)).await;
    drop(client);
    assert_eq!(server.read(&mut [0]).await.unwrap(), 0);
    drop(server);
    let text = inspect.read_until(&["the client closed the connection"]);
    let lines: Vec<&str> = text.lines().filter_map(|line| Some(line.rsplit_once(", ")?.0)).collect();
    let cancelled = "watch → 4 answers (celsius=21, celsius=21, celsius=21, …), then the client closed the connection";
    assert_eq!(lines, ["set → error: no job", "get → error: no spa", "watch → celsius=20", cancelled]);
}

/// Fields with `debug_redact` may have any type. The recording is valid, so that it can be replayed.
#[tokio::test]
async fn redacted_fields_are_neither_printed_nor_recorded() {
    let dir = tempfile::tempdir().unwrap();
    let [schema, recording] = ["login.proto", "login.jsonl"].map(|name| dir.path().join(name));
    let text = r#"
        syntax = "proto3";
        import "riak_options.proto";
        message LoginReq {
          option (riak.code) = 232;
          string user = 1;
          string token = 2 [debug_redact = true];
          uint32 pin = 3 [debug_redact = true];
          Card card = 4 [debug_redact = true];
          repeated Card used = 5;
        }
        message Card { string owner = 1; fixed32 number = 2 [debug_redact = true]; map<string, bytes> notes = 3; }
        message LoginResp { option (riak.code) = 233; bytes session = 1 [debug_redact = true]; }
        service Door { rpc Login(LoginReq) returns (LoginResp); }"#;
    std::fs::write(&schema, text).unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let [schema, recording] = [&schema, &recording].map(|path| path.to_str().unwrap());
    let args = ["-v", "--proto", schema, "--record", recording];
    let mut inspect = ServerProcess::start_inspect(listener.local_addr().unwrap(), &args);
    let mut client = TcpStream::connect(inspect.addr).await.unwrap();
    let (mut node, _) = listener.accept().await.unwrap();
    let card = b"\x0a\x03ada\x15wxyz\x1a\x08\x0a\x01a\x12\x03box";
    let fields = [b"\x0a\x03ada\x12\x06s3cret\x18\xd2\x09\x22\x14", &card[..], b"\x2a\x14", card].concat();
    // The last request is cut off within the token.
    for body in [&fields, &fields[..9]] {
        let request = [&u32::try_from(body.len() + 1).unwrap().to_be_bytes()[..], &[232], body].concat();
        client.write_all(&request).await.unwrap();
        node.read_exact(&mut vec![0; request.len()]).await.unwrap();
        node.write_all(b"\0\0\0\x06\xe9\x0a\x03key").await.unwrap();
        client.read_exact(&mut [0; 10]).await.unwrap();
    }
    drop(client);
    let printed = inspect.stop("INT").1;
    let request =
        "    user: ada\n    token: ***\n    pin: ***\n    card: ***\n    used:\n      owner: ada\n      number: ***\n";
    assert!(printed.contains(request) && printed.contains("    session: ***\n"), "{printed}");
    let recorded = std::fs::read_to_string(recording).unwrap();
    let bodies: Vec<_> = recorded.split("\"hex\": \"").skip(1).map(|rest| rest.split('"').next().unwrap()).collect();
    let hidden_card = b"\x0a\x03***\x15\0\0\0\0\x1a\x08\x0a\x01*\x12\x03***";
    let visible_card = b"\x0a\x03ada\x15\0\0\0\0\x1a\x08\x0a\x01a\x12\x03box";
    let request = [b"\x0a\x03ada\x12\x06******\x18\0\x22\x14", &hidden_card[..], b"\x2a\x14", visible_card].concat();
    let expected = [&request[..], b"\x0a\x03***", b"*********", b"\x0a\x03***"];
    assert_eq!(bodies, expected.map(riak_dynamic::hex::to_hex));
}
