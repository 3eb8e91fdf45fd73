//! Several writers at once, whose reads and queries are compared with a model in a `BTreeMap`.
//!
//! The seeds are fixed, and `MODEL_SEEDS` sets their number. `MODEL_SECONDS` runs random seeds for this long instead, and
//! `MODEL_SEED` repeats one. With `RIAK_ADDR`, the tests run on a real node.

mod during_queries;
mod maps;
mod objects;
mod order;
mod paging_job;
mod queries;
mod two_versions;

use std::time::{Duration, Instant};

/// `.ci/run` runs more.
const DEFAULT_SEEDS: u64 = 1;

/// Returns the seeds to run, and prints each of them, so that the output of a failed test ends with its seed.
fn seeds() -> impl Iterator<Item = u64> {
    let number = |name| std::env::var(name).ok().map(|text| text.parse::<u64>().expect(name));
    let seeds: Box<dyn Iterator<Item = u64>> = match (number("MODEL_SEED"), number("MODEL_SECONDS")) {
        (Some(seed), _) => Box::new(std::iter::once(seed)),
        (None, Some(seconds)) => {
            let (end, mut random) = (Instant::now() + Duration::from_secs(seconds), fastrand::Rng::new());
            Box::new(std::iter::from_fn(move || (Instant::now() < end).then(|| random.u64(..))))
        }
        (None, None) => Box::new(0..number("MODEL_SEEDS").unwrap_or(DEFAULT_SEEDS)),
    };
    seeds.inspect(|seed| println!("MODEL_SEED={seed}"))
}
