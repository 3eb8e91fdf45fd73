//! An empty target, for which cargo builds the dependencies of the cases.

// Without this import, cargo would report the dependency as unused.
use riak_client as _;
