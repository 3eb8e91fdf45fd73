//! [`Budget`]: how many calls may be retried.
//!
//! When all nodes are slow, retries make them slower. So each call deposits a fraction of a token, and each retry
//! withdraws a whole token. Invariant: over any time there are no more retries than the reserve plus the share of the
//! calls made.

use std::sync::atomic::{AtomicU32, Ordering};

/// The parts that make up a token.
const PARTS_PER_TOKEN: u32 = 1000;

/// The minimum capacity in tokens, so that deposits accumulate even if the reserve is zero.
const MIN_CAPACITY: u32 = 5;

/// How much of the budget a call may use.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Allowance {
    All,
    /// The call leaves half of the reserve to other calls.
    AboveHalfReserve,
}

#[derive(Debug)]
pub(crate) struct Budget {
    parts: AtomicU32,
    /// The reserve, in parts.
    reserve: u32,
    capacity: u32,
    /// The parts that each call deposits.
    parts_per_call: u32,
}

impl Budget {
    /// Creates a budget of `percent` retries for each hundred calls, on top of `reserve`.
    pub(crate) fn new(percent: u32, reserve: u32) -> Self {
        let reserve = reserve.saturating_mul(PARTS_PER_TOKEN);
        let parts_per_call = percent.min(100) * (PARTS_PER_TOKEN / 100);

        let capacity = if parts_per_call == 0 { reserve } else { reserve.max(MIN_CAPACITY * PARTS_PER_TOKEN) };
        Self { parts: AtomicU32::new(reserve), reserve, capacity, parts_per_call }
    }

    /// Deposits the share of a new call.
    pub(crate) fn deposit(&self) {
        // The budget is usually full. A full budget is not written to, because all cores share its cache line.
        let parts = self.parts.load(Ordering::Relaxed);
        if parts < self.capacity {
            let add = |parts: u32| Some(parts.saturating_add(self.parts_per_call).min(self.capacity));
            // The closure never returns `None`, so this cannot fail.
            let _ = self.parts.try_update(Ordering::Relaxed, Ordering::Relaxed, add);
        }
    }

    /// Returns how many retries are allowed now.
    pub(crate) fn retries(&self, allowance: Allowance) -> u32 {
        self.usable_tokens(self.parts.load(Ordering::Relaxed), allowance)
    }

    /// Withdraws a token. Returns whether there was one, so that a call may be retried.
    pub(crate) fn withdraw(&self, allowance: Allowance) -> bool {
        let take = |parts: u32| (self.usable_tokens(parts, allowance) > 0).then(|| parts - PARTS_PER_TOKEN);
        self.parts.try_update(Ordering::Relaxed, Ordering::Relaxed, take).is_ok()
    }

    /// Returns how many tokens a call may withdraw while the budget holds `parts`.
    fn usable_tokens(&self, parts: u32, allowance: Allowance) -> u32 {
        let tokens = parts / PARTS_PER_TOKEN;
        match allowance {
            Allowance::All => tokens,
            Allowance::AboveHalfReserve => tokens.saturating_sub(self.reserve / PARTS_PER_TOKEN / 2),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Allowance::{AboveHalfReserve, All};
    use super::*;

    #[test]
    fn half_of_the_reserve_is_left_to_other_calls() {
        for (reserve, usable, left) in [(0, 0, 0), (1, 1, 0), (5, 3, 2), (100, 50, 50)] {
            let budget = Budget::new(10, reserve);
            assert_eq!(budget.retries(AboveHalfReserve), usable);
            while budget.withdraw(AboveHalfReserve) {}
            assert_eq!((budget.retries(AboveHalfReserve), budget.retries(All)), (0, left));
        }
        // The budget cannot hold even half of this reserve.
        assert!(Budget::new(10, u32::MAX).withdraw(AboveHalfReserve));
    }

    #[test]
    fn retries_are_a_share_of_the_calls() {
        let budget = Budget::new(10, 5);
        let spend = || std::iter::repeat_with(|| budget.withdraw(All)).take_while(|&granted| granted).count();
        assert_eq!(spend(), 5);
        for _ in 0..29 {
            budget.deposit();
        }
        assert_eq!(spend(), 2);
        // Unspent deposits do not grow beyond the reserve.
        for _ in 0..10_000 {
            budget.deposit();
        }
        assert_eq!(spend(), 5);
    }

    #[test]
    fn without_a_reserve_the_share_of_calls_can_be_retried() {
        let (budget, none) = (Budget::new(50, 0), Budget::new(0, 0));
        assert!(!budget.withdraw(All) && !none.withdraw(All));
        for budget in [&budget, &none] {
            budget.deposit();
            budget.deposit();
        }
        assert_eq!((budget.retries(All), none.retries(All)), (1, 0));
        assert!(budget.withdraw(All) && !budget.withdraw(All) && !none.withdraw(All));
        assert_eq!(budget.retries(All), 0);
    }
}
