//! Conditional puts: `if_none_match` and `if_not_modified`, and puts to strongly consistent objects, which always have
//! a condition.
//!
//! Invariant: a tombstone counts as no object, as in a plain read.

use std::time::Duration;

use riak_client::riak_kv::RpbPutReq;

use crate::object::Stored;
use crate::refusal::Refusal;
use crate::vclock::Vclock;

/// How a node checks the condition of a put: the setting `conditional_put_mode` of `OpenRiak` 3.4. Earlier releases
/// have only the first mode.
///
/// ```
/// use std::time::Duration;
///
/// use riak_client::riak_kv::RpbContent;
/// use riak_client::{Location, Newest, Riak};
/// use riak_testkit::{ConditionalPutMode, Node};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let mode = ConditionalPutMode::ApiOnly { gap: Duration::from_millis(500) };
/// let node = Node::builder().conditional_put_mode(mode).start().await?;
/// // A node works on one request of a connection at a time.
/// let (one, other) = (Riak::connect(node.addr()).await?, Riak::connect(node.addr()).await?);
/// let name = Location::new("names", "ada");
/// let create = |value| move |found: Option<RpbContent>| found.is_none().then(|| RpbContent::new(value));
/// let written = tokio::try_join!(
///     one.objects().update(&name, &Newest, create("1")),
///     other.objects().update(&name, &Newest, create("2")),
/// )?;
/// assert!(written.0.is_some() && written.1.is_some());
/// assert_eq!(node.store().object("default", "names", "ada").unwrap().siblings.len(), 1, "one is lost");
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ConditionalPutMode {
    /// The node reads the object and writes it in two steps. Concurrent writes in between go unnoticed. The setting
    /// `api_only`, which is the default.
    ApiOnly {
        /// The time between the two steps. Default: 1 ms, so that a program whose clients race fails its tests, as it would
        /// on a real node.
        gap: Duration,
    },
    /// Conditional puts to one object are serialized. A real cluster does this with the setting `prefer_token`, as long
    /// as three nodes can store the object.
    PreferToken,
}

impl Default for ConditionalPutMode {
    fn default() -> Self {
        Self::ApiOnly { gap: Duration::from_millis(1) }
    }
}

impl ConditionalPutMode {
    /// Returns the time between the check and the write of this put; `None` if they are one step.
    pub(crate) fn gap(self, request: &RpbPutReq) -> Option<Duration> {
        match self {
            Self::ApiOnly { gap } if is_conditional(request) && !gap.is_zero() => Some(gap),
            _ => None,
        }
    }
}

/// Reports whether a put has a condition.
pub(crate) fn is_conditional(request: &RpbPutReq) -> bool {
    request.if_none_match == Some(true) || request.if_not_modified == Some(true)
}

/// Checks the conditions of a put against the stored object.
///
/// # Errors
///
/// [`Refusal::MatchFound`], [`Refusal::Modified`] or [`Refusal::NotFound`].
pub(crate) fn check(request: &RpbPutReq, context: &Vclock, stored: Option<&Stored>) -> Result<(), Refusal> {
    let none_match = request.if_none_match == Some(true);
    let not_modified = request.if_not_modified == Some(true);
    match stored.filter(|stored| !stored.is_tombstone()) {
        Some(_) if none_match => Err(Refusal::MatchFound),
        Some(stored) if not_modified && stored.clock() != *context => Err(Refusal::Modified),
        // If both conditions are set and there is no object, `if_none_match` holds, and the put is accepted.
        None if not_modified && !none_match => Err(Refusal::NotFound),
        _ => Ok(()),
    }
}

/// Checks a put or delete of a strongly consistent object: the request must have the object's current vclock.
///
/// # Errors
///
/// [`Refusal::Failed`] if the request has another vclock, or none.
pub(crate) fn check_consistent(context: &Vclock, stored: Option<&Stored>) -> Result<(), Refusal> {
    let current = stored.map_or_default(Stored::clock);
    if current == *context { Ok(()) } else { Err(Refusal::Failed) }
}

#[cfg(test)]
mod tests {
    use riak_client::riak_kv::RpbContent;

    use super::*;
    use crate::object::{Object, Sibling};
    use crate::vclock::Dot;

    #[test]
    fn conditions_treat_a_tombstone_as_absent() {
        let clock = Vclock::from(Dot { actor: [1; 12], counter: 1 });
        let sibling = Sibling { dot: None, content: RpbContent::new("v") };
        let stored = Object { clock: clock.clone(), siblings: vec![sibling] };
        let mut tombstone = stored.clone();
        tombstone.siblings[0].content.deleted = Some(true);
        let [stored, tombstone] = [&stored, &tombstone].map(Stored::from);
        let put = RpbPutReq { key: Some("k".into()), ..RpbPutReq::default() };
        let none_match = RpbPutReq { if_none_match: Some(true), ..put.clone() };
        let not_modified = RpbPutReq { if_not_modified: Some(true), ..put.clone() };
        let both = RpbPutReq { if_none_match: Some(true), ..not_modified.clone() };
        let stale = Vclock::default();
        for (request, context, object, expected) in [
            (&none_match, &stale, None, Ok(())),
            (&none_match, &clock, Some(&stored), Err(Refusal::MatchFound)),
            (&none_match, &stale, Some(&tombstone), Ok(())),
            (&not_modified, &clock, Some(&stored), Ok(())),
            (&not_modified, &stale, Some(&stored), Err(Refusal::Modified)),
            (&not_modified, &clock, None, Err(Refusal::NotFound)),
            (&not_modified, &clock, Some(&tombstone), Err(Refusal::NotFound)),
            (&both, &clock, None, Ok(())),
            (&both, &clock, Some(&stored), Err(Refusal::MatchFound)),
            (&put, &stale, Some(&stored), Ok(())),
        ] {
            assert_eq!(check(request, context, object), expected, "{request:?}");
        }
        for (context, object, expected) in [
            (&clock, Some(&stored), Ok(())),
            (&stale, Some(&stored), Err(Refusal::Failed)),
            (&clock, None, Err(Refusal::Failed)),
            (&stale, None, Ok(())),
        ] {
            assert_eq!(check_consistent(context, object), expected);
        }
    }
}
