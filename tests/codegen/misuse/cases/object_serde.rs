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
    #[serde(alias = "Fax", alias = "telefax")]
    //~^ ERROR: this lint expectation is unfulfilled
    //~| NOTE: `#[serde(rename = "telefax")]`
    #[riak(index)]
    pub fax: String,
    #[riak(index)]
    //~^ ERROR: this lint expectation is unfulfilled
    //~| NOTE: `by_key` queries this index, and hides the query for the keys of the objects
    pub key: String,
}

#[derive(Serialize, Deserialize, RiakTerm)]
#[serde(rename_all = "snake_case")]
//~^ ERROR: this lint expectation is unfulfilled
//~| NOTE: Write `#[riak(rename_all = "PascalCase")]` to keep them. With `#[riak(rename_all = "snake_case")]`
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
    #[serde(alias = "Open")]
    #[serde(alias = "New")]
    //~^ ERROR: this lint expectation is unfulfilled
    Open,
}

// The `serde` attributes below cause no warning: a `riak` attribute confirms them, an `allow` turns the warning off,
// or they lose nothing.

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
    #[serde(rename(serialize = "zip", deserialize = "zip"))]
    #[riak(index)]
    pub zip: String,
    #[serde(rename = "key")]
    #[riak(index, rename = "key")]
    pub api_key: String,
    #[allow(warnings)]
    #[serde(skip_serializing)]
    pub secret: Option<String>,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "photos")]
pub struct Photo {
    #[riak(key, index)]
    pub key: String,
    #[serde(rename = "model")]
    #[riak(meta)]
    pub camera: String,
    #[riak(value)]
    pub pixels: Vec<u32>,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[allow(clippy::all, warnings, reason = "the index has no old terms")]
#[riak(bucket = "users")]
pub struct Guest {
    #[riak(key)]
    pub name: String,
    #[serde(alias = "mail")]
    #[riak(index)]
    pub email: String,
}

#[derive(Serialize, Deserialize, RiakTerm)]
#[allow(unfulfilled_lint_expectations)]
#[serde(rename_all = "snake_case")]
pub enum Freight {
    InTransit,
}

#[derive(Serialize, Deserialize, RiakTerm)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "PascalCase"))]
pub enum Postcard {
    InTransit,
    #[serde(rename(serialize = "Lost", deserialize = "Lost"))]
    Lost,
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
