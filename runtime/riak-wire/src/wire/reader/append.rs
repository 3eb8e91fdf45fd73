//! Appends an empty message to a vector, so that its fields can be merged in place.
//!
//! `Vec::push` would move the message after it was merged, and `Vec::resize_with` checks the capacity once more
//! (measured: a seventh of the instructions that read a run of pairs).
//!
//! Invariant: a vector's length counts only messages that are initialised.

/// Appends the message that `create` returns.
///
/// # Panics
///
/// If the vector has no capacity for it. The functions that reserve capacity charge it to the budget of the
/// [`Context`](crate::wire::Context).
#[inline]
pub(in crate::wire) fn append_with<V>(values: &mut Vec<V>, create: impl FnOnce() -> V) -> &mut V {
    let len = values.len();
    assert!(len < values.capacity(), "capacity for the message was reserved");
    // SAFETY: the assertion shows that the vector has capacity after the last message, where nothing is initialised.
    // The length is increased only after the message has been written, so that nothing else is dropped if `create`
    // panics.
    unsafe {
        let message = values.as_mut_ptr().add(len);
        message.write(create());
        values.set_len(len + 1);
        &mut *message
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::panic::{AssertUnwindSafe, catch_unwind};
    use std::rc::Rc;

    use super::*;

    thread_local! {
        /// Whether creating a value panics.
        static PANIC_ON_CREATE: Cell<bool> = const { Cell::new(false) };
        /// Each value holds a clone, so that the reference count tells how many values exist.
        static LIVE_VALUES: Rc<()> = Rc::new(());
    }

    /// A value that owns memory, and is counted while it exists.
    #[derive(Debug)]
    struct Value {
        text: String,
        _counted: Rc<()>,
    }

    impl Default for Value {
        fn default() -> Self {
            assert!(!PANIC_ON_CREATE.get(), "the test makes the creation of a value panic");
            Self { text: "empty".to_owned(), _counted: LIVE_VALUES.with(Rc::clone) }
        }
    }

    fn append_default(values: &mut Vec<Value>) -> &mut Value {
        append_with(values, Value::default)
    }

    fn live_values() -> usize {
        LIVE_VALUES.with(|counted| Rc::strong_count(counted) - 1)
    }

    /// Fills the vector up to its capacity with `append`, and changes each new value.
    fn filled(mut values: Vec<Value>, append: fn(&mut Vec<Value>) -> &mut Value) -> Vec<Value> {
        for number in values.len()..values.capacity() {
            let value = append(&mut values);
            assert_eq!(value.text, "empty");
            value.text = number.to_string();
        }
        values
    }

    #[test]
    fn appending_is_equivalent_to_push() {
        fn push(values: &mut Vec<Value>) -> &mut Value {
            values.push(Value::default());
            values.last_mut().unwrap()
        }

        for (initial_len, capacity) in [(0, 0), (0, 1), (1, 2), (3, 70)] {
            let texts = [append_default, push].map(|append| {
                let mut values: Vec<Value> = Vec::with_capacity(capacity);
                values.extend((0..initial_len).map(|_| Value::default()));
                let values = filled(values, append);
                assert_eq!(live_values(), values.len());
                values.iter().map(|value| value.text.clone()).collect::<Vec<_>>()
            });
            assert_eq!(texts[0], texts[1]);
            assert_eq!(live_values(), 0);
        }
    }

    #[test]
    fn a_panic_does_not_change_the_vector() {
        let mut values: Vec<Value> = Vec::with_capacity(2);
        append_default(&mut values).text = "first".to_owned();
        PANIC_ON_CREATE.set(true);
        let panicked = catch_unwind(AssertUnwindSafe(|| append_default(&mut values).text.clear()));
        PANIC_ON_CREATE.set(false);
        assert!(panicked.is_err());
        assert_eq!((values.len(), values[0].text.as_str(), live_values()), (1, "first", 1));
        append_default(&mut values);
        // The vector is full.
        assert!(catch_unwind(AssertUnwindSafe(|| append_default(&mut values).text.clear())).is_err());
        assert_eq!((values.len(), live_values()), (2, 2));
    }
}
