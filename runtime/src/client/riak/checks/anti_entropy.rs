//! Returns an error for anti-entropy folds if Tictac AAE is off.
//!
//! If Tictac AAE is off, Riak returns an empty result for each fold. Invariant: only an empty result causes further
//! requests.

use super::counts::{KEY_COUNTS, counts_in};
use crate::Frame;
use crate::client::riak::fields::{Fields, Raw, encode};
use crate::client::riak::requests::{MERGE_ROOT, TYPE_PROPS};
use crate::client::riak::schema::{
    buckets, code, get_type, key_values, merge_root, props, props_response, response_to, tree, tree_size,
};
use crate::client::{Call, CallError, Outgoing, ServerErrorKind};

// The codes of the other responses to folds.
const TREE: u8 = response_to(code::AAE_MERGE_ROOT_N_VAL);
const KEY_VALUES: u8 = response_to(code::AAE_FIND_TOMBS);
const BUCKETS: u8 = response_to(code::AAE_LIST_BUCKETS);

/// The default `n_val` of Riak's default bucket type.
const DEFAULT_N_VAL: u64 = 3;

/// The reason of [`CallError::Misconfigured`] if Tictac AAE is off.
const AAE_OFF_REASON: &str = "the nodes run without Tictac AAE, as they do by default, and then no fold finds \
     anything: set `tictacaae_active = active` in riak.conf of every node, and restart them one by one";

/// Fails if the response to a fold is empty because Tictac AAE is off, or if that may be the reason.
pub(super) async fn fail_if_off(call: &impl Call, fold: &Outgoing<'_>, response: &Frame) -> Result<(), CallError> {
    if !is_empty(response) {
        return Ok(());
    }
    match is_aae_off(call, fold).await {
        Ok(false) => Ok(()),
        Ok(true) => Err(CallError::Misconfigured { reason: AAE_OFF_REASON }),
        // Each release of Riak serves all folds or none, so this is another server, such as the fake of a test.
        Err(error) if error.is(ServerErrorKind::NotServed) => Ok(()),
        Err(error) => {
            let text = format!(
                "the fold has found nothing, as it would without Tictac AAE, and the request that tells the two apart \
                 has failed: {error}"
            );
            Err(error.of_operation(text))
        }
    }
}

/// Reports whether a response is from a fold that has found nothing.
fn is_empty(response: &Frame) -> bool {
    let fields = Fields(&response.body);
    match response.code {
        TREE => has_no_root(fields),
        KEY_VALUES => !fields.has(key_values::KEYS_VALUE),
        KEY_COUNTS => counts_in(&response.body).all(|count| count == 0),
        BUCKETS => !fields.has(buckets::BUCKET_LIST),
        _ => false,
    }
}

fn has_no_root(tree: Fields<'_>) -> bool {
    tree.bytes(tree::LEVEL_ONE).is_none_or(<[u8]>::is_empty)
}

/// Reports whether Tictac AAE is off. If Tictac AAE is on, the cached hash tree has a root, even in an empty cluster.
async fn is_aae_off(call: &impl Call, fold: &Outgoing<'_>) -> Result<bool, CallError> {
    // A cluster has trees only for values of `n_val` that its buckets have.
    let request = encode([(get_type::TYPE, Raw::Delimited(b"default"))]).into();
    let found = call.unary(&Outgoing::own(TYPE_PROPS, &request, None).until(fold.deadline())).await;
    let n_val = found.ok().and_then(|found| Fields(found.body()).message(props_response::PROPS)?.varint(props::N_VAL));
    let request = encode([(merge_root::N_VAL, Raw::Varint(n_val.unwrap_or(DEFAULT_N_VAL)))]).into();
    let root = call.unary(&Outgoing::own(MERGE_ROOT, &request, None).until(fold.deadline())).await?.into_frame().body;
    // The hash trees that Riak caches have the size `Large`.
    Ok(Fields(&root).enum_value(tree::SIZE) == Some(tree_size::LARGE) && has_no_root(Fields(&root)))
}
