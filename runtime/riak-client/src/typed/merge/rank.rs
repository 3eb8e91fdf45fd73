//! [`Rank`]: how an object has begun, which decides whose values without stamps win in a merge.
//!
//! An object's rank is stored as the name of a metadata entry, and stays through its updates:
//!
//! | written by | name |
//! |--|--|
//! | `update_or_create`, if it has found no object | `X-Riak-Meta-Fallback-At-1799152415123456` |
//! | `create` | none |
//! | `replace` | `X-Riak-Meta-Replaced-At-1799152415123456` |
//!
//! The stamp is not the entry's value, because a client that does not know the entry refuses siblings whose values of it differ.

use std::cmp::Reverse;

use super::stamp::Stamp;
use crate::riak::RpbPair;
use crate::riak_kv::RpbContent;
use crate::typed::ValueFault;
use crate::typed::object::comparable_name;

/// Siblings are merged from the greatest rank to the least.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::typed) enum Rank {
    /// The earlier fallback is greater, because the later writer would have found it.
    Fallback(Reverse<Stamp>),
    Creation,
    Replacement(Stamp),
}

impl Rank {
    pub(in crate::typed) fn of(content: &RpbContent) -> Self {
        content.usermeta.iter().filter_map(Self::parse).max().unwrap_or(Self::Creation)
    }

    /// Returns the rank that a metadata entry stores; `None` for any other entry.
    pub(in crate::typed) fn parse(pair: &RpbPair) -> Option<Self> {
        match str::from_utf8(&comparable_name(&pair.key)).ok()?.split_once("-at-")? {
            ("fallback", micros) => Some(Self::Fallback(Reverse(Stamp(micros.parse().ok()?)))),
            ("replaced", micros) => Some(Self::Replacement(Stamp(micros.parse().ok()?))),
            _ => None,
        }
    }

    /// Returns the metadata entry of an object that begins as a fallback now.
    pub(in crate::typed) fn fallback_entry() -> RpbPair {
        entry("Fallback", Stamp::now())
    }

    /// Returns the metadata entry of an object that replaces `siblings` now.
    pub(in crate::typed) fn replacement_entry(siblings: &[RpbContent]) -> Result<RpbPair, ValueFault> {
        let previous = match siblings.iter().map(Self::of).max() {
            Some(Self::Replacement(stamp)) => stamp,
            _ => Stamp::NONE,
        };
        Ok(entry("Replaced", previous.next()?))
    }
}

fn entry(kind: &str, Stamp(micros): Stamp) -> RpbPair {
    RpbPair { value: Some("true".into()), ..RpbPair::new(format!("X-Riak-Meta-{kind}-At-{micros}")) }
}
