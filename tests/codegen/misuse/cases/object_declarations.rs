use std::time::SystemTime;

use riak_client::{RiakObject, VClock};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users")]
struct TwoKeys {
    #[riak(key)]
    name: String,
    #[riak(key)]
    //~^ ERROR: an object has one `key`, which is `name`: remove one of the two
    email: String,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users")]
struct NoKey {
//~^ ERROR: no member is the key: write `#[riak(key)]` before one, and also `#[serde(skip)]` if the value should not contain the key
    name: String,
}

#[derive(Serialize, Deserialize, RiakObject)]
struct NoBucket {
//~^ ERROR: in which bucket are the objects? write `#[riak(bucket = "users")]`; if it is known only at run time, name the usual one here, and the other with `in_bucket(…)`
    #[riak(key)]
    name: String,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users", bukket_type = "accounts", bucket_type = "")]
//~^ ERROR: unknown attribute `bukket_type`: did you mean `bucket_type`?
//~| ERROR: Riak has no empty names
struct Names {
    #[riak(key, vtga)]
    //~^ ERROR: unknown attribute `vtga`: did you mean `vtag`?
    name: String,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users")]
struct Indexes {
    #[riak(key)]
    name: String,
    #[riak(index = "age_int")]
    //~^ ERROR: the type of the member says whether it is `_int` or `_bin`: write `index = "age"`
    age: u32,
    #[riak(index = "email")]
    email: String,
    #[riak(index = "Email")]
    //~^ ERROR: `email` already has the index `Email`: write `index = "another"`, or put both in a `Vec`
    other_email: String,
    #[riak(index)]
    digest: Vec<u8>,
    //~^ ERROR: these would be many numbers: write `Blob` for bytes, or `Vec<u16>` for numbers
    #[riak(index)]
    price: Option<f64>,
    //~^ ERROR: Riak orders whole numbers, text and bytes: make this one of them, such as a price in cents
    #[riak(index)]
    //~^ ERROR: Riak would damage this name, because it lowercases each byte: write one in ASCII, as in `index = "email"`
    größe: u32,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users")]
struct WrittenByRiak {
    #[riak(key)]
    name: String,
    #[riak(last_modified)]
    modified: Option<SystemTime>,
    //~^ ERROR: Riak sets this member, so it is not part of the value: add `#[serde(skip)]`
    #[serde(skip)]
    #[riak(vclock, vtag)]
    //~^ ERROR: a member is stored in only one place: remove one of the two attributes
    clock: Option<VClock>,
}

#[derive(RiakObject)]
#[riak(bucket = "users")]
struct StoredNowhere {
    #[riak(key)]
    name: String,
    #[riak(value)]
    value: Vec<String>,
    age: u32,
    //~^ ERROR: this member would not be stored, because another member is the value: move it into the value, or write `#[riak(meta)]`
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users", merge)]
//~^ ERROR: the type's own merge merges the members, too: remove `merge` here or there
struct MergedTwice {
    #[riak(key)]
    name: String,
    #[riak(merge = max)]
    age: u32,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "events")]
enum Event {
//~^ ERROR: an object is a struct, because it has a key: make this type a member of one, with `#[riak(value)]`
    Login(String),
}

#[derive(Serialize, RiakObject)]
#[riak(bucket = "users")]
struct Borrowed<'a> {
//~^ ERROR: an object is read from Riak, so it must own its data: write `String` instead of `&str`
    #[riak(key)]
    name: &'a str,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users")]
struct Unnamed(#[riak(key)] String, #[riak(index)] u32);
//~^ ERROR: the member has no name that Riak could use: write `index = "email"`

#[derive(RiakObject)]
#[riak(bucket = "users")]
struct WithoutEffect {
    #[riak(key, skip)]
    //~^ ERROR: another attribute stores this member, so it is not skipped: remove `skip`
    name: String,
    #[riak(skip)]
    //~^ ERROR: `serde` decides what the value contains: write `#[serde(skip)]` instead
    session: u64,
    #[riak(rename = "mail")]
    //~^ ERROR: `rename` names an `index` or `meta` that has no name of its own: remove it
    email: String,
    #[riak(index, rename = "years_int")]
    //~^ ERROR: the type of the member says whether it is `_int` or `_bin`: write `rename = "years"`
    age: u32,
}

#[derive(RiakObject)]
#[riak(bucket = "users")]
struct SameQuery {
    #[riak(key)]
    name: String,
    #[riak(index, rename = "mail")]
    email: String,
    #[riak(index = "email")]
    //~^ ERROR: the index of `email` already has the query `by_email`: write `#[riak(index, rename = "email")]`
    other_emails: Vec<String>,
}

fn main() {}
