//! [`ServerSpeed`]: estimates how fast a server responds on one connection.
//!
//! The connection measures in *rounds*. A round is a group of requests that are in flight together, and lasts until as
//! many responses have arrived. The estimates say how long a round of several requests may take before pipelining
//! counts as costing time. For example:
//!
//! | a single request took | average time for each response | the server responds at once | a round may take |
//! |-----------------------|--------------------------------|-----------------------------|------------------|
//! | 2 ms                  | 1 ms                           | no                          | 3 ms             |
//! | 0.1 ms                | 0.01 ms                        | yes                         | 10 ms            |

use std::time::Duration;

use super::Round;

/// A server *responds at once* if its average time for each response is at most this.
const MAX_INSTANT_RESPONSE_TIME: Duration = Duration::from_micros(200);

/// How long a round may take if the server responds at once. Shorter delays are caused by this process, whose threads
/// wait for a processor.
const MAX_SCHEDULING_DELAY: Duration = Duration::from_millis(10);

/// The greatest number of responses that the average stands for.
const MAX_RECENT_RESPONSES: u32 = 512;

#[derive(Debug, Default)]
pub(super) struct ServerSpeed {
    /// The shortest recent time for a single request, including the round trip. `None` until one has been measured.
    single_request_time: Option<Duration>,
    /// The total time of recent rounds. Divided by `recent_responses`, it gives the average time for each response.
    recent_time: Duration,
    /// The number of responses in these rounds.
    recent_responses: u32,
    /// Whether that average shows that the server responds at once. It is stored, so that not every call has to
    /// divide.
    pub(super) responds_at_once: bool,
    /// The greatest recent number of responses that have arrived in one read from the socket.
    pub(super) responses_per_read: usize,
}

impl ServerSpeed {
    /// Records that this many responses have arrived together.
    pub(super) fn record_read(&mut self, responses: usize) {
        // The estimate rises at once, and falls by at most an eighth, rounded up.
        let lowest = self.responses_per_read - self.responses_per_read.div_ceil(8);
        self.responses_per_read = responses.max(lowest);
    }

    /// Records a round that has ended. It must have at least one response.
    pub(super) fn record_round(&mut self, round: Round, took: Duration) {
        if round.requests == 1 {
            // The estimate falls at once, and rises by at most an eighth, because one slow request does not show that
            // the others are slow.
            self.single_request_time = Some(self.single_request_time.map_or(took, |last| took.min(last + last / 8)));
        }
        let responses = u32::try_from(round.responses).unwrap_or(u32::MAX);
        self.recent_responses = self.recent_responses.saturating_add(responses);
        self.recent_time += took;
        self.responds_at_once = self.recent_time / self.recent_responses <= MAX_INSTANT_RESPONSE_TIME;
        // Halving both sums keeps the average, and gives later rounds more weight than earlier ones.
        while self.recent_responses > MAX_RECENT_RESPONSES {
            self.recent_responses /= 2;
            self.recent_time /= 2;
        }
    }

    /// Returns how long a round of several requests may take.
    pub(super) fn max_round_time(&self) -> Duration {
        let single = self.single_request_time.unwrap_or_default();
        if self.responds_at_once { MAX_SCHEDULING_DELAY } else { single + single / 2 }
    }
}
