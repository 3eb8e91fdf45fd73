// Without this attribute, the errors below are warnings, and the file compiles.
#![deny(warnings)]

use std::collections::BTreeSet;

use riak_client::{Counter, RiakMap};
use serde::{Deserialize, Serialize};

#[derive(Default, Serialize, Deserialize, RiakMap)]
#[serde(rename_all = "camelCase", default)]
//~^ ERROR: this lint expectation is unfulfilled
pub struct Account {
    pub email: String,
    #[serde(skip)]
    //~^ ERROR: this lint expectation is unfulfilled
    pub password_hash: String,
    #[serde(rename = "visits")]
    //~^ ERROR: this lint expectation is unfulfilled
    pub count: Counter,
    #[serde(flatten)]
    //~^ ERROR: this lint expectation is unfulfilled
    pub address: Address,
    #[serde(alias = "labels", default, skip_serializing_if = "BTreeSet::is_empty")]
    //~^ ERROR: this lint expectation is unfulfilled
    pub tags: BTreeSet<String>,
}

#[derive(Default, Serialize, Deserialize, RiakMap)]
#[serde(deny_unknown_fields)]
//~^ ERROR: this lint expectation is unfulfilled
pub struct Address {
    #[serde(skip_serializing_if = "str::is_empty", skip_deserializing)]
    //~^ ERROR: this lint expectation is unfulfilled
    pub street: String,
    #[serde(default = "ground", with = "floors")]
    //~^ ERROR: this lint expectation is unfulfilled
    //~| ERROR: this lint expectation is unfulfilled
    #[riak(last_write_wins)]
    pub floor: i32,
}

fn ground() -> i32 {
    0
}

mod floors {
    pub(super) use serde::{Deserialize, Serialize};

    pub(super) fn serialize<S: serde::Serializer>(floor: &i32, to: S) -> Result<S::Ok, S::Error> {
        floor.serialize(to)
    }

    pub(super) fn deserialize<'de, D: serde::Deserializer<'de>>(from: D) -> Result<i32, D::Error> {
        i32::deserialize(from)
    }
}

/// These `serde` attributes cause no warning: a `riak` attribute confirms them, or they make no difference.
#[derive(Default, Serialize, Deserialize, RiakMap)]
#[serde(rename_all = "camelCase", default, rename = "profile")]
pub struct Profile {
    #[serde(skip)]
    #[riak(stored)]
    pub password_hash: String,
    #[serde(skip)]
    #[riak(skip)]
    pub session: u64,
    #[serde(rename = "lastVisit")]
    #[riak(rename = "lastVisit")]
    #[riak(last_write_wins)]
    pub last_visit: u64,
    #[serde(rename = "type", default)]
    pub r#type: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(rename(serialize = "city", deserialize = "city"))]
    pub city: String,
}

#[derive(Default, Serialize, Deserialize, RiakMap)]
#[allow(warnings)]
pub struct Session {
    #[serde(skip)]
    pub token: String,
}

#[derive(Default, Serialize, Deserialize, RiakMap)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[riak(stored)]
pub struct Settings {
    #[serde(skip)]
    pub theme: String,
}

fn main() {}
