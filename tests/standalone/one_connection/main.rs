//! A generated client makes calls with the runtime's feature `connection` alone: without pools, clusters or servers.

// The checked-in code for Riak's schemas, so that the generator need not be compiled once more.
#[path = "../../../runtime/riak-client/src/generated/mod.rs"]
#[rustfmt::skip]
mod generated;

use std::time::Duration;

use generated::riak::RpbErrorResp;
use generated::riak_kv::{RpbContent, RpbGetReq, RpbGetResp, RpbListKeysReq, RpbListKeysResp};
use generated::riak_services::RiakKv;
use riak_runtime::client::{CallOptions, Connection, ServerErrorKind, With};
use riak_runtime::{Coded, Decode, Message, WriteBuffer};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

#[test]
fn a_generated_client_gets_a_response_a_stream_and_an_error() {
    tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let connection = Connection::connect(listener.local_addr().unwrap()).await.unwrap();
        let (socket, _) = listener.accept().await.unwrap();
        let server = tokio::spawn(serve(socket));
        let kv = RiakKv::new(With::new(connection, CallOptions::new().timeout(Duration::from_hours(1))));

        let found = kv.get(RpbGetReq::new("users", "ada")).await.unwrap();
        assert_eq!(found.content[0].value, "ada");

        let chunks = kv.list_keys(RpbListKeysReq::new("users")).await.unwrap().all().await.unwrap();
        assert_eq!(chunks.into_iter().flat_map(|chunk| chunk.keys).collect::<Vec<_>>(), ["ada", "alan"]);

        let error = kv.get(RpbGetReq::new("users", "alan")).await.unwrap_err();
        assert!(error.is(ServerErrorKind::Overload), "{error}");
        server.await.unwrap();
    });
}

/// Responds to the three requests of the test.
async fn serve(mut socket: TcpStream) {
    let get: RpbGetReq = receive(&mut socket).await;
    send(&mut socket, RpbGetResp::default().with_content([RpbContent::new(get.key)])).await;

    receive::<RpbListKeysReq>(&mut socket).await;
    send(&mut socket, RpbListKeysResp::default().with_keys(["ada"])).await;
    send(&mut socket, RpbListKeysResp::default().with_keys(["alan"]).with_done(true)).await;

    receive::<RpbGetReq>(&mut socket).await;
    send(&mut socket, RpbErrorResp::new("overload", 0)).await;
}

async fn receive<M: Coded + for<'a> Decode<'a>>(socket: &mut TcpStream) -> M {
    let mut frame = vec![0; socket.read_u32().await.unwrap() as usize];
    socket.read_exact(&mut frame).await.unwrap();
    assert_eq!(frame[0], M::CODE);
    M::decode(&frame[1..]).unwrap()
}

async fn send<M: Coded + Message>(socket: &mut TcpStream, message: M) {
    let mut frame = WriteBuffer::new();
    frame.push(M::CODE, &message).unwrap();
    socket.write_all(&frame.to_vec()).await.unwrap();
}
