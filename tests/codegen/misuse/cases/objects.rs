use std::net::IpAddr;

use riak_client::{ObjectError, Riak, RiakObject};
use serde::{Deserialize, Serialize};

#[derive(RiakObject)]
//~^ ERROR: `WithoutSerde` cannot be stored as `Json`
//~| E0277
#[riak(bucket = "users")]
struct WithoutSerde {
    #[riak(key)]
    name: String,
}

#[derive(Serialize, Deserialize)]
struct UserId(String);

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users")]
struct KeyOfOtherType {
    #[riak(key)]
    id: UserId,
    //~^ ERROR: Riak has no keys and no ordered terms of the type `UserId`
    //~| E0277
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "visitors")]
struct IndexWithoutOrder {
    #[riak(key)]
    name: String,
    #[riak(index)]
    address: IpAddr,
    //~^ ERROR: Riak has no keys and no ordered terms of the type `IpAddr`
    //~| NOTE: if no feature has this type
    //~| ERROR: Riak has no ordered terms of the type `IpAddr`
    //~| NOTE: if no feature has this type
    //~| E0277
}

#[derive(Serialize, Deserialize, RiakObject)]
//~^ ERROR: `MergeMissing` has no merge
//~| NOTE: or write `impl riak_client::Merge for MergeMissing`
#[riak(bucket = "carts", merge)]
struct MergeMissing {
    #[riak(key)]
    owner: String,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users")]
struct User {
    #[riak(key)]
    name: String,
    #[riak(index)]
    age: u32,
}

#[derive(riak_client::RiakTerm)]
struct Cents(i64);

fn query(riak: &Riak) {
    let users = riak.typed::<User>();
    let _ = users.by_age("18");
    //~^ ERROR: an index with terms of the type `u32` cannot be queried for a `&str`
    //~| NOTE: only ranges of primitive integers, dates and times can exclude their end
    let _ = users.by_key("a".."b");
    //~^ ERROR: an index with terms of the type `String` cannot be queried for a `std::ops::Range<&str>`
    //~| NOTE: only ranges of primitive integers, dates and times can exclude their end
    let _ = users.index::<Cents>("balance", Cents(1)..Cents(5));
    //~^ ERROR: an index with terms of the type `Cents` cannot be queried for a `std::ops::Range<Cents>`
    //~| NOTE: only ranges of primitive integers, dates and times can exclude their end
    let _ = users.get(7);
    //~^ ERROR: a `{integer}` is no key or term of the type `String`
}

async fn load<T>(riak: &Riak, key: &str) -> Result<Option<T>, ObjectError> {
    riak.typed::<T>().get(key).await
    //~^ ERROR: `T` is no Riak object
}

fn main() {}
