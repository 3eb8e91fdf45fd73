//! Derived types decode and encode random messages, valid and damaged, in the same way as generated types.

use std::thread;

use riak_agreement::peer;
use riak_type_pairs::derived::TYPE_PAIRS;

use crate::random;

/// The number of random messages of each type.
const MESSAGES_PER_TYPE: u64 = 100;

#[test]
fn random_messages_are_decoded_alike() {
    let threads = thread::available_parallelism().map_or(1, usize::from);
    thread::scope(|scope| {
        for first in 0..threads {
            scope.spawn(move || {
                for type_pair in TYPE_PAIRS.iter().skip(first).step_by(threads) {
                    random::compare(type_pair, &peer::descriptor(type_pair.name), MESSAGES_PER_TYPE);
                }
            });
        }
    });
}
