//! [`Choices`]: random choices, read from bytes.
//!
//! A property test or a fuzzer generates the bytes, and thereby controls the choices and can minimise a failure. Once
//! the bytes are used up, every choice is the first option, which has to be the simplest one.

use std::env;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

/// Returns the bytes of random choices, which are the same for a seed in every run.
#[must_use]
pub fn random(seed: u64) -> Vec<u8> {
    let mut choices = vec![0; 600];
    fastrand::Rng::with_seed(seed).fill(&mut choices);
    choices
}

/// Checks a property with random choices for `cases` seeds. The environment variable `AGREEMENT_CASES` overrides the
/// number.
///
/// # Panics
///
/// If the property does not hold. The panic comes from the shortest prefix of the choices with which the property also
/// fails. After the prefix, every choice is the simplest option.
pub fn check(name: &str, cases: u64, property: impl Fn(&[u8])) {
    let cases = env::var("AGREEMENT_CASES").map_or(cases, |cases| cases.parse().expect("AGREEMENT_CASES is a number"));
    let failure = |choices: &[u8]| catch_unwind(AssertUnwindSafe(|| property(choices))).err();
    for choices in (0..cases).map(random) {
        if failure(&choices).is_none() {
            continue;
        }
        let shortest = (0..=choices.len()).find_map(|length| Some((length, failure(&choices[..length])?)));
        let (length, panic) = shortest.expect("the property depends only on its input");
        eprintln!("{name}, with the choices {:?}:", &choices[..length]);
        resume_unwind(panic);
    }
}

/// The bytes of the remaining choices.
#[derive(Debug)]
pub struct Choices<'a>(&'a [u8]);

impl<'a> Choices<'a> {
    /// Reads the choices from `bytes`.
    #[must_use]
    pub fn new(bytes: &'a [u8]) -> Self {
        Self(bytes)
    }

    /// Returns the next byte.
    pub fn byte(&mut self) -> u8 {
        let Some((first, rest)) = self.0.split_first() else { return 0 };
        self.0 = rest;
        *first
    }

    /// Returns true with a probability of `of_256` in 256.
    pub fn chance(&mut self, of_256: u8) -> bool {
        // True for large bytes, because `byte` returns 0 once the bytes are used up, and the result is then false.
        255 - self.byte() < of_256
    }

    /// Returns a number below `count`, which is at most 256.
    pub fn below(&mut self, count: usize) -> usize {
        usize::from(self.byte()) * count / 256
    }

    /// Returns one of `choices`, of which there are at most 256.
    pub fn one_of<'c, T>(&mut self, choices: &'c [T]) -> &'c T {
        &choices[self.below(choices.len())]
    }

    /// Returns a number from eight bytes.
    pub fn word(&mut self) -> u64 {
        u64::from_le_bytes(std::array::from_fn(|_| self.byte()))
    }
}
