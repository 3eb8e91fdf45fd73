// Without this attribute, the errors below are warnings, and the file compiles.
#![deny(warnings)]

use riak_client::{RiakObject, RiakTerm};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users")]
pub struct User {
    #[riak(key)]
    pub name: String,
    #[serde(alias = "mail")]
    //~^ ERROR: this lint expectation is unfulfilled
    #[riak(index)]
    pub email: String,
    #[serde(rename = "tel")]
    //~^ ERROR: this lint expectation is unfulfilled
    #[riak(meta)]
    pub phone: String,
    #[serde(rename(serialize = "town", deserialize = "town"))]
    //~^ ERROR: this lint expectation is unfulfilled
    #[riak(index = "town", meta)]
    pub city: String,
    #[serde(skip_serializing)]
    //~^ ERROR: this lint expectation is unfulfilled
    pub hash: Option<String>,
    #[serde(skip_deserializing)]
    //~^ ERROR: this lint expectation is unfulfilled
    pub is_admin: bool,
}

#[derive(Serialize, Deserialize, RiakTerm)]
#[serde(rename_all = "snake_case")]
//~^ ERROR: this lint expectation is unfulfilled
pub enum Delivery {
    InTransit,
}

#[derive(Serialize, Deserialize, RiakTerm)]
pub enum Payment {
    #[serde(alias = "Payed")]
    //~^ ERROR: this lint expectation is unfulfilled
    Paid,
    #[serde(rename = "Canceled")]
    //~^ ERROR: this lint expectation is unfulfilled
    Cancelled,
}

// The `serde` attributes below cause no warning: a `riak` attribute confirms them, or they lose nothing.

#[derive(Serialize, Deserialize, RiakObject)]
#[serde(rename_all = "camelCase")]
#[riak(bucket = "users")]
pub struct Customer {
    #[serde(skip_serializing, default, alias = "id")]
    #[riak(key)]
    pub name: String,
    #[serde(rename = "mail")]
    #[riak(index, meta, rename = "mail")]
    pub email: String,
    #[serde(alias = "tel")]
    #[riak(index = "phone")]
    pub phone: String,
    #[serde(rename = "City")]
    #[riak(index)]
    pub city: String,
    #[serde(rename = "road")]
    pub street: String,
    #[serde(skip_serializing)]
    #[riak(skip)]
    pub fax: Option<String>,
    #[serde(skip_serializing)]
    #[riak(meta)]
    pub hash: Option<String>,
    #[serde(skip)]
    pub is_new: bool,
    #[serde(skip_serializing, skip_deserializing)]
    pub is_changed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_note: Option<String>,
}

#[derive(Serialize, Deserialize, RiakTerm)]
#[serde(rename_all = "snake_case")]
#[riak(rename_all = "snake_case")]
pub enum Parcel {
    #[serde(rename = "in_transit")]
    InTransit,
    #[serde(alias = "lost")]
    #[riak(rename = "missing")]
    Missing,
}

#[derive(Serialize, Deserialize, RiakTerm)]
#[serde(rename_all = "snake_case")]
#[riak(rename_all = "PascalCase")]
pub enum Letter {
    InTransit,
}

#[derive(Serialize, Deserialize, RiakTerm)]
#[serde(rename_all = "lowercase")]
pub enum Color {
    #[riak(rename = "red")]
    Red,
}

fn main() {}
