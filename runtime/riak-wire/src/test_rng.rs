//! Random values for tests.

pub(crate) use fastrand::Rng;

/// The random values that many tests need.
pub(crate) trait RngExt {
    /// Returns an element of a list that is not empty.
    fn one_of<T: Copy>(&mut self, choices: &[T]) -> T;

    fn bytes(&mut self, count: usize) -> Vec<u8>;

    /// Returns random bytes whose length is one of `lengths`.
    fn bytes_of(&mut self, lengths: &[usize]) -> Vec<u8> {
        let count = self.one_of(lengths);
        self.bytes(count)
    }
}

impl RngExt for Rng {
    fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.usize(..choices.len())]
    }

    fn bytes(&mut self, count: usize) -> Vec<u8> {
        let mut bytes = vec![0; count];
        self.fill(&mut bytes);
        bytes
    }
}

/// Returns how often a test repeats a step: less often under Miri, where each step is slow.
pub(crate) fn repetitions(count: usize) -> usize {
    if cfg!(miri) { count / 100 } else { count }
}
