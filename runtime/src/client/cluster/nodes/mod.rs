//! Which nodes a cluster has.

mod discover; // updates the list from a source, such as DNS
mod member; // the state of one node
pub(super) mod membership; // checks that the listed nodes belong to the same cluster
mod node_list; // the list itself

pub use discover::{Discover, DiscoverError, Discovering, Dns};
pub(super) use discover::{Discovery, resume_discovery};
pub(super) use member::Member;
pub(super) use node_list::NodeList;
