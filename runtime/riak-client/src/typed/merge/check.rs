//! [`check_merge`]: tests a merge of the program's own.

use std::fmt;

/// Values for which a merge is not commutative, associative or idempotent: see [`check_merge`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MergeFault(String);

impl fmt::Display for MergeFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for MergeFault {}

/// Checks with these values that a merge does not depend on the order of siblings, nor on how many of them are merged
/// at a time, and that merging a sibling again changes nothing.
///
/// Three values are enough to find each fault, so call this function in a property test with three random values.
/// A merge that keeps `self` in a tie loses the other value, and is refused: see [`Merge`](super::Merge).
///
/// ```
/// use riak_client::typed::check_merge;
///
/// // Siblings have a common past, which a sum counts twice.
/// let fault = check_merge(&[1, 2], |sum, other| *sum += other).unwrap_err();
/// assert_eq!(fault.to_string(), "1 merged with itself is 2: a sibling that comes again must change nothing");
/// ```
///
/// # Errors
///
/// Fails with the values that show the fault.
pub fn check_merge<T: Clone + fmt::Debug + PartialEq>(
    values: &[T],
    merge: impl Fn(&mut T, T),
) -> Result<(), MergeFault> {
    let merged = |one: &T, other: &T| {
        let mut result = one.clone();
        merge(&mut result, other.clone());
        result
    };
    for a in values {
        let twice = merged(a, a);
        if twice != *a {
            return Err(MergeFault(format!(
                "{a:?} merged with itself is {twice:?}: a sibling that comes again must change nothing"
            )));
        }
        for b in values {
            let (ab, ba) = (merged(a, b), merged(b, a));
            if ab != ba {
                return Err(MergeFault(format!(
                    "{a:?} and {b:?} are merged to {ab:?}, and in the other order to {ba:?}"
                )));
            }
            for c in values {
                let (left, right) = (merged(&ab, c), merged(a, &merged(b, c)));
                if left != right {
                    return Err(MergeFault(format!(
                        "{a:?}, {b:?} and {c:?} are merged to {left:?}, and to {right:?} if the last two are \
                         merged first"
                    )));
                }
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::typed::merge::max;

    #[test]
    fn each_fault_of_a_merge_is_found() {
        check_merge(&[3, 1, 2], max).unwrap();
        let fault = |merge: fn(&mut i32, i32)| check_merge(&[1, 5, 9], merge).unwrap_err().to_string();
        assert!(fault(|one, other| *one = other).contains("in the other order"));
        assert!(fault(|one, other| *one += other).contains("merged with itself"));
        // A mean depends on which siblings are merged first.
        assert!(fault(|one, other| *one = i32::midpoint(*one, other)).contains("if the last two are merged first"));
    }
}
