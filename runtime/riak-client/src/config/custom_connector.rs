//! [`CustomConnector`]: a program's own connector, with the traits that a configuration has.

use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::Arc;

use riak_runtime::client::Connector;

/// The connector of [`ClientConfig::custom_connector`](super::ClientConfig::custom_connector). Only its clones are
/// equal to it.
#[derive(Clone, Debug)]
pub(super) struct CustomConnector(pub(super) Arc<dyn Connector>);

impl PartialEq for CustomConnector {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for CustomConnector {}

// A configuration only hands its connector on, so a panic cannot leave the configuration in a broken state.
impl UnwindSafe for CustomConnector {}
impl RefUnwindSafe for CustomConnector {}
