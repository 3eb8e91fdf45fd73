//! Riak's message codes and field numbers, and the test of whether an operation is Riak's.
//!
//! Invariant: the numbers agree with `proto/`, because `generate.rs` generates them from these files.

pub(crate) use super::generated::*;
use crate::Operation;

/// Reports whether an operation is one of Riak's. `served_by` alone does not show that, because other protocols may set it.
pub(crate) const fn is_riak(operation: &Operation) -> bool {
    operation.served_by.is_some() && has_riaks_codes(operation)
}

/// Reports whether the request and the response have Riak's codes, which an operation of another protocol can have, too.
pub(crate) const fn has_riaks_codes(operation: &Operation) -> bool {
    matches!(response_code(operation.request), Some(response) if response == operation.response)
}

/// Returns the code of the regular response to one of Riak's requests.
pub(crate) const fn response_to(request: u8) -> u8 {
    response_code(request).expect("the request is a constant of `code`")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_operation_is_riaks_only_with_served_by_and_both_codes() {
        let operation = |served_by, request, response| Operation { served_by, ..Operation::new("", request, response) };
        assert!(is_riak(&operation(Some("kv"), 11, 12)));
        assert!(!is_riak(&operation(None, 11, 12)));
        assert!(!is_riak(&operation(Some("kv"), 11, 13)));
        assert!(!is_riak(&operation(Some("kv"), 232, 233)));
    }
}
