//! [`ValueOrder`]: how a type compares its values. `#[derive(RiakTerm)]` needs it for types that may not implement
//! `PartialOrd`.
//!
//! Invariant: `ORDER` exists for every type. The compiler uses the constant of the inherent impl if its bound holds,
//! and otherwise the constant of the trait [`NoOrder`].

use std::cmp::Ordering;
use std::marker::PhantomData;

use super::{Order, TermShape};

/// The order of the values of the type `T`.
#[derive(Debug)]
pub struct ValueOrder<T>(PhantomData<T>);

impl<T: PartialOrd> ValueOrder<T> {
    /// How values are compared.
    pub const ORDER: Option<Order<T>> = Some(T::partial_cmp);
}

/// The order of types without `PartialOrd`.
pub trait NoOrder<T> {
    /// These types have no order.
    const ORDER: Option<Order<T>> = None;
}

impl<T> NoOrder<T> for ValueOrder<T> {}

/// Returns the shape of an enum. `by_term` has the discriminants of its variants, sorted by their terms. They stand for the
/// enum's `order`, which a constant cannot call.
#[must_use]
pub const fn shape_of<T>(by_term: &[i128], order: Option<Order<T>>) -> TermShape {
    let mut next = 1;
    while next < by_term.len() && by_term[next - 1] < by_term[next] {
        next += 1;
    }
    if order.is_some() && next < by_term.len() { TermShape::MissortedVariant } else { TermShape::Variant }
}

/// Compares the order of an enum's variants with the order of their terms. `by_term` has the variants, sorted by their
/// terms. Returns `order` if it sorts them differently, and `None` if the two orders are the same.
pub fn order_of<T>(by_term: &[T], order: Order<T>) -> Option<Order<T>> {
    (!by_term.is_sorted_by(|one, next| order(one, next) == Some(Ordering::Less))).then_some(order)
}
