//! [`Operation`]: an update, edit, store or delete, as the queue of its key sees it.

use riak_runtime::client::RequestSettings;
use tokio::time::Instant;

/// The number of an operation, in the order of the calls.
pub(crate) type Ticket = u64;

/// The number of a turn. An operation that has lost its turn gets another turn with another number.
pub(crate) type TurnNumber = u64;

#[derive(Clone, Copy)]
pub(crate) struct Operation {
    pub(crate) ticket: Ticket,
    pub(crate) role: Role,
}

/// How an operation relates to a *group*, which is several edits of a map that share a read and a write.
#[derive(Clone, Copy)]
pub(crate) enum Role {
    /// Is not an edit, and so never joins a group.
    Exclusive,
    /// An edit whose function has not run yet. It may join a group with the same key.
    Edit(GroupKey),
    /// An edit whose function has run, and which waits for the write of its group.
    Member {
        /// The turn in which the group has read the map.
        group: TurnNumber,
        deadline: Option<Instant>,
    },
}

/// What the edits of a group have in common.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum GroupKey {
    /// The quorums and the rule for retries.
    Settings(RequestSettings),
    /// The `Call` of this edit allows no shared requests, so the edit is alone in its group.
    Alone(Ticket),
}

impl Operation {
    pub(crate) fn is_member(&self) -> bool {
        matches!(self.role, Role::Member { .. })
    }
}
