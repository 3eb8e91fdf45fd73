//! Tests that vectors grow seldom, and only within the budget.

use super::*;
use crate::DecodeLimits;

#[test]
fn capacity_is_charged_and_bounded() {
    let input = [0; 1000];
    let limits = DecodeLimits::new().memory(64 * 1024);
    let (mut ctx, reader) = Context::new(&input, None, &limits);
    let mut values: Vec<[u8; 100]> = Vec::new();
    let refused = (0..10_000).find(|_| {
        let refused = reserve_one(&mut values, &reader, &mut ctx).is_err();
        if !refused {
            values.push([0; 100]);
        }
        refused
    });
    assert!(refused.is_some());
    assert!(values.capacity() * 100 <= 64 * 1024);
}

#[test]
fn predictions_are_limited_by_the_budget() {
    let input = [0; 10];
    let limits = DecodeLimits::new().memory(64 * 1024);
    let (mut ctx, _) = Context::new(&input, None, &limits);
    let mut all: Vec<Vec<[u8; 100]>> = Vec::new();
    for _ in 0..100 {
        let mut values = vec![[0; 100]];
        reserve_estimated(&mut values, 2, 1_000_000, &mut ctx);
        all.push(values);
    }
    let capacity: usize = all.iter().map(|values| values.capacity() - 1).sum();
    assert!(capacity * 100 <= 64 * 1024, "{capacity}");
}

#[test]
#[cfg_attr(miri, ignore = "takes minutes under Miri")]
fn short_runs_do_not_move_the_vector_each_time() {
    let input = vec![0; 1_000_000];
    let (mut ctx, _) = Context::new(&input, None, &DecodeLimits::DEFAULT);
    let mut values: Vec<u64> = Vec::new();
    let mut moves = 0;
    for _ in 0..10_000 {
        let before = values.capacity();
        reserve_affordable(&mut values, 2, &mut ctx);
        moves += usize::from(values.capacity() != before);
        values.extend([1, 2]);
    }
    assert!(moves < 20, "{moves}");
}

#[test]
fn the_budget_can_be_used_up_to_the_last_byte() {
    // Memory for 327 vectors of two values and one of a single value, each with the overhead of its allocation.
    let limits = DecodeLimits::new().memory(327 * (200 + 24) + 100 + 24);
    let (mut ctx, _) = Context::new(&[], None, &limits);
    let mut capacity_of_two = || {
        let mut values: Vec<[u8; 100]> = Vec::new();
        reserve_affordable(&mut values, 2, &mut ctx);
        values.capacity()
    };
    assert!((0..327).all(|_| capacity_of_two() == 2));
    assert_eq!([capacity_of_two(), capacity_of_two()], [1, 0]);
}
