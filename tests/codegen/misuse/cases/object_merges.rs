// Without this attribute, the errors below are warnings, and the file compiles.
#![deny(warnings)]

use riak_client::{Merge, RiakObject, RiakTerm};
use serde::{Deserialize, Serialize};

macro_rules! impl_merge {
    ($($ty:ty),*) => {$(
        impl Merge for $ty {
            fn merge(&mut self, _: Self) {}
        }
    )*};
}

impl_merge!(Count, Bike, Dock, Trip, Ticket, Retired, Merged, Allowed);

#[derive(Clone, Copy, Default, Serialize, Deserialize, RiakTerm)]
pub struct Count(u64);

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "bikes", bucket_type = "accounts")]
pub struct Bike {
    //~^ ERROR: this lint expectation is unfulfilled
    //~| NOTE: first test it with `riak_client::typed::check_merge` on conflicting values, and then write `#[riak(merge)]` before the struct. If the merge has another purpose
    #[riak(key)]
    pub id: u64,
    pub dock: String,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "docks")]
pub struct Dock {
    //~^ ERROR: this lint expectation is unfulfilled
    //~| NOTE: first move the merges of the members into it, test it with
    #[riak(key)]
    pub id: u64,
    #[riak(merge = max)]
    pub size: u32,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "stations")]
pub struct Station {
    #[riak(key)]
    pub id: u64,
    pub rentals: Count,
    //~^ ERROR: this lint expectation is unfulfilled
    //~| NOTE: the type of the member `rentals` implements `Merge`
    #[riak(merge)]
    pub returns: Count,
    #[serde(skip)]
    #[riak(index)]
    pub repairs: Count,
    //~^ ERROR: this lint expectation is unfulfilled
    //~| NOTE: first test it with `riak_client::typed::check_merge` on conflicting values, and then write `#[riak(merge)]` before the member
    #[serde(skip)]
    #[riak(meta)]
    pub thefts: Count,
    //~^ ERROR: this lint expectation is unfulfilled
    #[serde(flatten)]
    pub r#dock: Dock,
    //~^ ERROR: this lint expectation is unfulfilled
}

#[derive(RiakObject)]
#[riak(bucket = "counts")]
pub struct CountOf(
    #[riak(key)] pub String,
    #[riak(value)] pub Count,
    //~^ ERROR: this lint expectation is unfulfilled
    //~| NOTE: Write `#[riak(merge = newest)]` if the newest value is meant to win
);

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "retired")]
pub struct Retired {
    //~^ ERROR: this lint expectation is unfulfilled
    #[riak(key)]
    pub id: u64,
    #[deprecated]
    pub rentals: Count,
    //~^ ERROR: this lint expectation is unfulfilled
}

macro_rules! object {
    ($name:ident { $($member:ident: $ty:ty),* }) => {
        #[derive(Serialize, Deserialize, RiakObject)]
        #[riak(bucket = "trips")]
        pub struct $name {
            #[riak(key)]
            pub id: u64,
            $(pub $member: $ty),*
        }
    };
}

object!(Trip { dock: String });
//~^ ERROR: this lint expectation is unfulfilled
object!(Tour { stops: Count });
//~^ ERROR: this lint expectation is unfulfilled

// The declarations below cause no warning: an attribute selects the merge or confirms that it is unused, an `allow` turns
// the warning off, or no merge could keep more.

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "merged", merge)]
pub struct Merged {
    #[riak(key)]
    pub id: u64,
    pub rentals: Count,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "confirmed")]
pub struct Confirmed {
    #[riak(key)]
    pub id: Count,
    #[riak(merge = newest)]
    pub rentals: Count,
    #[riak(merge = Merge::merge)]
    pub returns: Count,
    #[allow(warnings)]
    pub repairs: Count,
    #[serde(skip)]
    pub cached: Count,
    #[serde(skip_serializing)]
    #[riak(skip)]
    pub dropped: Count,
    pub thefts: Option<Count>,
    pub previous: Option<Box<Self>>,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[allow(unfulfilled_lint_expectations)]
#[riak(bucket = "allowed")]
pub struct Allowed {
    #[riak(key)]
    pub id: u64,
    pub rentals: Count,
}

#[allow(warnings)]
pub mod tickets {
    #[derive(serde::Serialize, serde::Deserialize, riak_client::RiakObject)]
    #[riak(bucket = "tickets")]
    pub struct Ticket {
        #[riak(key)]
        pub id: u64,
    }
}
use tickets::Ticket;

fn main() {}
