//! `riak-node` at its limit of open files, which is low on some systems, so that a pool of connections reaches it.

use std::io::{BufRead, BufReader};
use std::net::SocketAddr;
use std::process::Command;
use std::time::Duration;

use riak_client::MessageCode;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use super::{PROGRAM, ServerProcess};

const MAX_OPEN_FILES: usize = 32;

/// Starts a node in a shell whose `ulimit` gets these flags.
fn start_limited_node(ulimit_flags: &str, args: &[&str]) -> ServerProcess {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("ulimit {ulimit_flags} {MAX_OPEN_FILES} && exec \"$0\" \"$@\""), PROGRAM]);
    ServerProcess::start_node_with(shell, args)
}

/// Opens more connections than fit into the limit, because a node also has other open files.
async fn connect_clients(node: SocketAddr) -> Vec<TcpStream> {
    let mut clients = Vec::new();
    for _ in 0..MAX_OPEN_FILES {
        clients.push(TcpStream::connect(node).await.unwrap());
    }
    clients
}

/// Sends a request, and checks that its response has this code and no body.
async fn call(io: &mut (impl AsyncRead + AsyncWrite + Unpin), code: MessageCode, body: &[u8], expected: MessageCode) {
    let length = u32::try_from(body.len() + 1).unwrap();
    io.write_all(&[&length.to_be_bytes()[..], &[code.into()], body].concat()).await.unwrap();
    io.flush().await.unwrap();
    let mut response = [0; 5];
    timeout(Duration::from_secs(300), io.read_exact(&mut response)).await.expect("the node hangs").unwrap();
    assert_eq!(response, [0, 0, 0, 1, expected.into()]);
}

async fn ping(io: &mut (impl AsyncRead + AsyncWrite + Unpin)) {
    call(io, MessageCode::RpbPingReq, &[], MessageCode::RpbPingResp).await;
}

/// Connects more clients than the node can accept. After the node's warning, each of them makes its requests and closes
/// its connection, which frees a file for a client that waits.
async fn check_waiting_clients_are_served(args: &[&str], make_requests: impl AsyncFn(TcpStream)) {
    let mut node = start_limited_node("-n", args);
    let clients = connect_clients(node.addr).await;
    let stderr = BufReader::new(node.child.stderr.take().unwrap());
    let warning = spawn_blocking(|| stderr.lines().next()).await.unwrap().unwrap().unwrap();
    assert!(warning.contains("no more connections can be accepted"), "{warning}");
    for client in clients {
        make_requests(client).await;
    }
}

#[tokio::test]
#[cfg_attr(target_os = "macos", ignore = "macOS closes a connection if `accept` finds no free file descriptor")]
async fn clients_wait_until_others_close_their_connections() {
    check_waiting_clients_are_served(&[], async |mut client| ping(&mut client).await).await;
}

#[tokio::test]
#[cfg_attr(target_os = "macos", ignore = "macOS closes a connection if `accept` finds no free file descriptor")]
async fn clients_wait_at_the_proxy_with_faults() {
    check_waiting_clients_are_served(&["--latency", "1us"], async |mut client| ping(&mut client).await).await;
}

#[cfg(any(feature = "tls", feature = "tls-ring"))]
#[tokio::test]
#[cfg_attr(target_os = "macos", ignore = "macOS closes a connection if `accept` finds no free file descriptor")]
async fn clients_wait_at_the_proxy_with_tls() {
    use riak_client::riak::RpbAuthReq;
    use riak_runtime::Message;
    use riak_runtime::tls::TlsConfig;

    let dir = tempfile::tempdir().unwrap();
    let option = format!("--tls={}", dir.path().display());
    let log_in_and_ping = async |mut client| {
        call(&mut client, MessageCode::RpbStartTls, &[], MessageCode::RpbStartTls).await;
        let authority = std::fs::read_to_string(dir.path().join("ca.pem")).unwrap();
        let tls = TlsConfig::new().ca_pem(authority).build().unwrap();
        let mut client = tls.handshake(client, "localhost").await.unwrap();
        let credentials = RpbAuthReq::new("riak", "riak").encode_to_vec();
        call(&mut client, MessageCode::RpbAuthReq, &credentials, MessageCode::RpbAuthResp).await;
        ping(&mut client).await;
    };
    check_waiting_clients_are_served(&[&option], &log_in_and_ping).await;
    check_waiting_clients_are_served(&[&option, "--latency", "1us"], &log_in_and_ping).await;
}

/// Most systems allow 1,024 open files, unless a program raises the limit.
#[tokio::test]
async fn a_node_raises_the_limit_of_its_connections() {
    let node = start_limited_node("-S -n", &[]);
    for client in &mut connect_clients(node.addr).await {
        ping(client).await;
    }
}
