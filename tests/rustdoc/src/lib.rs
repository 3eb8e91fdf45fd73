//! Runs the examples in the documentation of `riak-client`, each against an in-memory node of its own.
//!
//! An example needs two hidden lines. Further hidden lines after the first one can store the objects that it expects.
//!
//! ```text
//! # riak_rustdoc::run(async |riak| {
//! riak.server().ping().await?;
//! # Ok(()) });
//! ```
//!
//! An example that shows how to connect imports this crate's [`Riak`], so that it never calls the address in its text:
//!
//! ```text
//! use riak_client::Riak;
//!
//! # riak_rustdoc::run(async |_| { use riak_rustdoc::Riak;
//! let riak = Riak::connect("riak://riak-1.example.com?timeout=2s").await?;
//! # Ok(()) });
//! ```

use std::error::Error;
use std::pin::{Pin, pin};

use riak_client::ClientConfig;
use riak_testkit::Node;

/// The result of an example.
pub type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

/// Runs an example with the client of a new node, which has the same bucket types as `riak-node`.
///
/// # Panics
///
/// Panics if the example fails.
pub fn run(example: impl AsyncFnOnce(riak_client::Riak) -> Result) {
    block_on(pin!(async { example(Riak::connect("127.0.0.1").await?).await }));
}

/// Not generic, so that tokio's code is compiled once, and not for each example.
fn block_on(example: Pin<&mut dyn Future<Output = Result>>) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime can be created");
    if let Err(error) = runtime.block_on(example) {
        panic!("the example has failed: {error}");
    }
}

/// Stands in for [`riak_client::Riak`] in examples that connect.
#[derive(Debug)]
pub struct Riak;

impl Riak {
    /// Starts a node, and connects to it instead of the nodes in `url`. The node runs until the example ends.
    ///
    /// # Errors
    ///
    /// Fails if the URL is invalid, or the node cannot be started.
    pub async fn connect(url: &str) -> Result<riak_client::Riak> {
        // The example's timeout must not fail it on a busy machine.
        let mut config = url.parse::<ClientConfig>()?.timeout(None);
        let node = Node::start().await?;
        config.nodes = vec![node.addr().into()];
        tokio::spawn(async move {
            std::future::pending::<()>().await;
            drop(node);
        });
        Ok(riak_client::Riak::connect(config).await?)
    }
}
