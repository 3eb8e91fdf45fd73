//! What the runtime knows of Riak, so that every client of Riak is equally safe, whatever the Rust types of its messages.
//!
//! | module | job |
//! |--|--|
//! | `schema`, `generated` | name the message codes and field numbers, and say which operations are Riak's |
//! | `fields` | reads and changes an encoded message by these numbers |
//! | `checks` | refuses or corrects the requests that Riak mishandles |
//! | `requests` | the requests that the runtime sends on its own behalf |
//! | `release` | what a release of Riak supports |
//! | `erlang_term`, `new_continuation` | the format of continuations |
//!
//! Invariant: no type of Riak's messages is declared here, so a change of Riak's schemas changes no public item.

pub(super) mod checks;
mod erlang_term;
pub(super) mod fields;
#[cfg(test)]
mod generate;
#[rustfmt::skip]
mod generated;
mod new_continuation;
pub(super) mod release;
pub(super) mod requests;
pub(super) mod schema;

pub use checks::{Checked, parse_integer};
pub use new_continuation::continuation_after;
pub(super) use schema::is_riak;
