//! Compares both implementations with random values of every message of the schema, and passes random descriptors to
//! the generator.

use std::collections::BTreeSet;

use riak_agreement::{KINDS, agreement, choices, generating, peer};

#[test]
fn every_message_of_the_schema_is_covered() {
    let covered: BTreeSet<String> = KINDS.iter().map(|kind| kind.name.to_owned()).collect();
    assert_eq!(covered.len(), KINDS.len(), "a message is listed twice");
    assert_eq!(covered, peer::names().into_iter().collect());
}

#[test]
fn random_messages_agree_between_both_implementations() {
    for kind in KINDS {
        // A few cases for each message suffice, because there are many messages.
        choices::check(kind.name, 16, |choices| agreement::check_kind(kind, choices));
    }
}

#[test]
fn random_descriptors_result_in_code_or_errors() {
    choices::check("descriptors", 100, generating::check_descriptors);
}
