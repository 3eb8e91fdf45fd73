//! How TLS connections end: with a `close_notify`, without which a strict peer reports a truncated connection.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use riak_client::riak_kv::RpbListKeysReq;
use riak_client::server::{ServerConfig, serve_connection};
use riak_client::{ClientConfig, Riak};
use riak_runtime::client::Node as NodeAddress;
use riak_runtime::tls::TlsConfig;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio_rustls::rustls::version::{TLS12, TLS13};

use super::authority::Authority;
use super::faults::{acceptor, discard_frame};

/// How a client ends its connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ClientEnd {
    /// Closes after a call, and ends its runtime at once.
    Closes,
    /// Is dropped after a call.
    IsDropped,
    /// Drops a stream, whose connection is then closed, because Riak cannot cancel requests.
    DropsStream,
    /// Cannot authenticate.
    IsRefused,
}

/// Serves one client, and reads until the client ends the stream. Fails if the client sends no `close_notify`.
async fn serve_client(
    listener: TcpListener,
    acceptor: tokio_rustls::TlsAcceptor,
    client: ClientEnd,
) -> io::Result<usize> {
    let (mut socket, _) = listener.accept().await?;
    discard_frame(&mut socket).await?;
    socket.write_all(&[0, 0, 0, 1, 255]).await?;
    let mut secured = acceptor.accept(socket).await?;
    discard_frame(&mut secured).await?;
    if client == ClientEnd::IsRefused {
        // A crash report, which quotes the request.
        let text = b"Error processing incoming message: function_clause:[{<<\"alice\">>,<<\"secret\">>}]";
        let body = [&[0, 0x0a, u8::try_from(text.len()).unwrap()], &text[..], &[0x10, 0]].concat();
        secured.write_u32(u32::try_from(body.len()).unwrap()).await?;
        secured.write_all(&body).await?;
    } else {
        secured.write_all(&[0, 0, 0, 1, 254]).await?;
        secured.flush().await?;
        discard_frame(&mut secured).await?;
        // A ping's response, or a part of a list of keys.
        secured.write_all(if client == ClientEnd::DropsStream { &[0, 0, 0, 1, 18] } else { &[0, 0, 0, 1, 2] }).await?;
    }
    secured.flush().await?;
    // Fails if the client closes the socket without a `close_notify`.
    secured.read_to_end(&mut Vec::new()).await
}

async fn run_client(config: ClientConfig, client: ClientEnd) {
    let riak = Riak::lazy(config).unwrap();
    match client {
        ClientEnd::Closes => {
            riak.server().ping().await.unwrap();
            riak.close().await;
        }
        ClientEnd::IsDropped => drop(riak.server().ping().await.unwrap()),
        ClientEnd::DropsStream => {
            let mut keys = riak.kv().list_keys(RpbListKeysReq::new("b")).await.unwrap();
            keys.next().await.unwrap().unwrap();
        }
        ClientEnd::IsRefused => {
            let error = riak.server().ping().await.unwrap_err();
            let text = format!("{error} {error:?}");
            assert!(text.contains("Error processing") && !text.contains("secret"), "{text}");
        }
    }
}

#[test]
fn a_strict_server_sees_the_end_of_each_connection() {
    let serving = tokio::runtime::Runtime::new().unwrap();
    let authority = Authority::new();
    for client in [ClientEnd::Closes, ClientEnd::IsDropped, ClientEnd::DropsStream, ClientEnd::IsRefused] {
        for version in [&TLS12, &TLS13] {
            let listener = serving.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
            let node = NodeAddress::new("localhost", listener.local_addr().unwrap().port());
            let served: JoinHandle<io::Result<usize>> =
                serving.spawn(serve_client(listener, acceptor(&authority, version), client));
            let config =
                ClientConfig::new([node]).credentials("alice", "secret").tls(TlsConfig::new().ca_pem(authority.pem()));
            // The client's tasks end with the runtime, as in a program.
            let calling = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            calling.block_on(async {
                run_client(config, client).await;
                if client != ClientEnd::Closes {
                    tokio::time::sleep(Duration::from_millis(300)).await;
                }
            });
            drop(calling);
            let end = serving.block_on(served).unwrap();
            assert_eq!(end.map_err(|error| error.to_string()), Ok(0), "{client:?} {version:?}");
        }
    }
}

#[tokio::test]
async fn a_strict_client_sees_the_end_of_the_servers_responses() {
    let authority = Authority::new();
    let tls = TlsConfig::new().ca_pem(authority.pem()).build().unwrap();
    for sends_close_notify in [true, false] {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let acceptor = acceptor(&authority, &TLS13);
        let serving = tokio::spawn(async move {
            let (socket, _) = listener.accept().await?;
            let secured = acceptor.accept(socket).await?;
            let service = Arc::new(riak_client::riak_services::RiakServerService(EmptyService));
            serve_connection(secured, &service, &ServerConfig::new()).await
        });
        let socket = TcpStream::connect(address).await.unwrap();
        let mut client = tls.handshake(socket, "localhost").await.unwrap();
        // A ping, which this service does not have.
        client.write_all(&[0, 0, 0, 1, 1]).await.unwrap();
        client.flush().await.unwrap();
        discard_frame(&mut client).await.unwrap();
        if sends_close_notify {
            client.shutdown().await.unwrap();
            assert_eq!(client.read_to_end(&mut Vec::new()).await.unwrap(), 0);
        } else {
            drop(client);
        }
        // A client that disconnects is no error of the server.
        serving.await.unwrap().unwrap();
    }
}

/// Implements no method of its service, so each request gets an error.
struct EmptyService;

impl riak_client::riak_services::RiakServerHandler for EmptyService {}
