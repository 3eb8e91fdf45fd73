//! One suite of Riak's pitfalls, for every kind of client: see [`clients`].

mod clients;
mod derived;
mod server;

mod data_types;
mod folds;
mod membership;
mod properties;
mod puts;
mod queries;
mod replication;
mod scope;

#[allow(unreachable_pub, dead_code, reason = "usually the root module of a crate")]
mod built_in {
    include!(concat!(env!("OUT_DIR"), "/built_in/mod.rs"));
}

#[allow(unreachable_pub, dead_code, reason = "usually the root module of a crate")]
mod release {
    include!(concat!(env!("OUT_DIR"), "/release/mod.rs"));
}
