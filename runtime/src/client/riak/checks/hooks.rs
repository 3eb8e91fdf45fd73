//! Sets the flags without which Riak ignores the commit hooks in a change of properties.

use crate::client::riak::fields::{Fields, Raw, TRUE};
use crate::client::riak::schema::{props, set_props};

/// Each list of hooks, and its flag.
const HOOKS: [(u32, u32); 2] = [(props::PRECOMMIT, props::HAS_PRECOMMIT), (props::POSTCOMMIT, props::HAS_POSTCOMMIT)];

/// Returns a request that sets the properties of a bucket or bucket type, with the flags for its hooks; `None` if it has
/// no hooks.
pub(super) fn with_flags(request: Fields<'_>) -> Option<Vec<u8>> {
    let props = request.message(set_props::PROPS)?;
    // A flag without hooks would remove the present hooks, so each flag is set only for its own list.
    let flags: Vec<u32> = HOOKS.into_iter().filter(|(list, _)| props.has(*list)).map(|(_, flag)| flag).collect();
    if flags.is_empty() {
        return None;
    }
    let props = props.edited(&flags, flags.iter().map(|flag| (*flag, TRUE)));
    Some(request.with(set_props::PROPS, Raw::Delimited(&props)))
}
