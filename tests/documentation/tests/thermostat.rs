//! Tests the thermostat of `docs/your-own-protocol.md`: the program with generated code and the one with a derive.
//!
//! The build script copies the programs from the page.

use std::net::SocketAddr;
use std::time::Duration;

use tokio::net::TcpListener;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinHandle;

#[allow(unreachable_pub, clippy::float_cmp, reason = "the page is a program, not a module")]
mod generated_code {
    include!(concat!(env!("OUT_DIR"), "/thermostat_generated.rs"));

    /// Serves a thermostat with this target.
    pub(super) fn serve(listener: super::TcpListener, target: &watch::Sender<f64>) -> super::JoinHandle<()> {
        tokio::spawn(Server::default().serve(listener, ThermostatService(Home(target.clone()))))
    }

    /// Forwards the targets of the thermostat at this address to `targets`.
    pub(super) fn follow_address(address: super::SocketAddr, targets: mpsc::Sender<f64>) -> super::JoinHandle<()> {
        tokio::spawn(follow(Thermostat::new(Cluster::lazy(address).unwrap()), targets))
    }

    #[test]
    fn the_program_runs() {
        main().unwrap();
    }
}

#[allow(clippy::float_cmp, reason = "as above")]
mod derived {
    include!(concat!(env!("OUT_DIR"), "/thermostat_derived.rs"));

    #[test]
    fn the_program_runs() {
        main().unwrap();
    }
}

/// Listens at an address. Retries while an earlier server still uses the address.
async fn listen(address: SocketAddr) -> TcpListener {
    loop {
        match TcpListener::bind(address).await {
            Ok(listener) => return listener,
            Err(_) => tokio::time::sleep(Duration::from_millis(10)).await,
        }
    }
}

#[tokio::test]
async fn the_client_follows_a_server_that_was_restarted() {
    let target = watch::Sender::new(20.0);
    let reserved = riak_testkit::ReservedAddr::new().unwrap();
    let address = reserved.addr();
    let server = generated_code::serve(listen(address).await, &target);

    let (sender, mut targets) = mpsc::channel(16);
    let following = generated_code::follow_address(address, sender);
    assert_eq!(targets.recv().await, Some(20.0));
    server.abort();
    assert!(server.await.unwrap_err().is_cancelled());
    target.send_replace(18.0);

    let server = generated_code::serve(listen(address).await, &target);
    assert_eq!(targets.recv().await, Some(18.0));

    // The server ends the stream when the client disconnects.
    assert_eq!(target.receiver_count(), 1);
    following.abort();
    while target.receiver_count() > 0 {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    server.abort();
}
