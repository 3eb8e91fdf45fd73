//! An empty target, for which cargo builds the dependencies of the cases.
