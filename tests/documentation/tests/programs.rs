//! Runs the `main` of a page's program with an in-memory node, and returns what it prints.

use std::cell::{Cell, RefCell};
use std::error::Error;
use std::net::SocketAddr;

use riak_client::riak_kv::{RpbGetReq, RpbGetResp, RpbPutReq};
use riak_testkit::Node;
use tokio::runtime::Runtime;

thread_local! {
    static NODE_ADDRESS: Cell<Option<SocketAddr>> = const { Cell::new(None) };
    static OUTPUT: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// Returns the address that the build script has put in place of the one on the page.
pub(crate) fn node_address() -> String {
    NODE_ADDRESS.get().unwrap().to_string()
}

pub(crate) fn record(line: String) {
    OUTPUT.with_borrow_mut(|lines| lines.push(line));
}

/// The build script has put this macro in place of `println`.
macro_rules! capture_line {
    ($($arguments:tt)*) => { crate::programs::record(format!($($arguments)*)) };
}
pub(crate) use capture_line;

pub(crate) type Main = fn() -> Result<(), Box<dyn Error>>;

/// A node with a runtime of its own. A program starts its own runtime, so it cannot run in an async test.
pub(crate) struct TestNode {
    node: Node,
    _runtime: Runtime,
}

impl TestNode {
    /// Starts a node as the README says.
    pub(crate) fn start() -> Self {
        let runtime = Runtime::new().unwrap();
        Self { node: runtime.block_on(Node::start()).unwrap(), _runtime: runtime }
    }

    pub(crate) fn put(&self, request: &RpbPutReq) {
        self.node.store().put(request).unwrap();
    }

    pub(crate) fn get(&self, request: &RpbGetReq) -> RpbGetResp {
        self.node.store().get(request).unwrap()
    }

    /// Runs a program, and returns the lines that it prints.
    pub(crate) fn run(&self, main: Main) -> Vec<String> {
        NODE_ADDRESS.set(Some(self.node.addr()));
        main().unwrap();
        OUTPUT.take()
    }
}
