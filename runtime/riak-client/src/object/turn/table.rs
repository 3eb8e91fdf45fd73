//! [`KeyQueues`]: the queue of each key that a client is writing.

use std::collections::HashMap;
use std::hash::BuildHasher;
use std::sync::{Arc, Mutex};

use rapidhash::fast::RandomState;

use super::lock;
use super::queue::{KeyQueue, Ticket};
use crate::Location;

/// The queues of a client's keys.
#[derive(Default)]
pub(crate) struct KeyQueues(Mutex<Table>);

#[derive(Default)]
struct Table {
    /// The queues, by a random hash of their location. Two keys with the same hash would only wait for each other.
    queues: HashMap<u64, Arc<KeyQueue>, RandomState>,
    /// Unused queues are removed when the table reaches this length. It is then set to twice the remaining length, so
    /// that the cleanup takes amortized constant time.
    cleanup_len: usize,
    last_ticket: Ticket,
}

impl KeyQueues {
    /// Returns the queue of a key, and the ticket of a new operation. The queue stays in the table while an operation or a
    /// write uses it.
    pub(super) fn enter(&self, location: &Location) -> (Arc<KeyQueue>, Ticket) {
        let Table { queues, cleanup_len, last_ticket } = &mut *lock(&self.0);
        let hash = queues.hasher().hash_one([location.type_name(), location.bucket(), location.key()]);
        if queues.len() >= *cleanup_len {
            queues.retain(|_, queue| Arc::strong_count(queue) > 1);
            *cleanup_len = 2 * queues.len() + 16;
            queues.shrink_to(2 * *cleanup_len);
        }
        *last_ticket += 1;
        (Arc::clone(queues.entry(hash).or_default()), *last_ticket)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_names_of_the_default_bucket_type_have_one_queue() {
        let (queues, ada) = (KeyQueues::default(), Location::new("users", "ada"));
        let queue = queues.enter(&ada).0;
        assert!(Arc::ptr_eq(&queue, &queues.enter(&ada.clone().of_type("default")).0));
        for other in [ada.of_type("other"), Location::new("user", "sada"), Location::new("users", "bob")] {
            assert!(!Arc::ptr_eq(&queue, &queues.enter(&other).0), "{other}");
        }
    }

    #[test]
    fn only_queues_in_use_are_kept() {
        let queues = KeyQueues::default();
        let queue_of = |number: u32| queues.enter(&Location::new("b", number.to_string())).0;
        let (first, burst) = (queue_of(0), (1..1000).map(queue_of).collect::<Vec<_>>());
        drop(burst);
        (1000..10_000).for_each(|number| drop(queue_of(number)));
        assert!(queues.0.lock().unwrap().queues.capacity() < 100);
        assert!(Arc::ptr_eq(&first, &queue_of(0)));
    }
}
