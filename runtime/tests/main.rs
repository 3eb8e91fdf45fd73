//! Tests of the runtime's public interface. They are a single program, because linking several programs would take
//! several times as long.
//!
//! How a cluster behaves when its nodes fail is tested in `tests/faults/failing_nodes` of the repository.

// Servers, messages and helpers that the tests share.
#[cfg(feature = "server")]
mod echo;
#[cfg(all(feature = "client", feature = "server"))]
mod faulty_server;
#[cfg(all(feature = "client", feature = "server"))]
mod load;
#[cfg(feature = "server")]
mod raw;
#[cfg(feature = "server")]
#[allow(unreachable_pub, reason = "the type is public in riak-testkit")]
#[path = "../../tests/src/reserved_addr.rs"]
mod reserved_addr;
#[cfg(any(feature = "tls-no-provider", all(feature = "server", feature = "tracing")))]
mod subscriber;

mod cancellation;
mod client;
mod client_streams;
mod closing;
mod deadlines;
mod distance;
mod faults;
mod observed;
mod queued_calls;
mod refused;
mod retry_classes;
mod server;
mod server_ends;
mod server_opened;
mod server_streams;
mod server_threads;
mod services;
mod side_by_side;
mod threads;
mod unchecked_names;

/// Turns a hang into a failure with a message. No test takes nearly as long, even on a busy machine.
#[cfg(feature = "server")]
const HANG_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(120);
