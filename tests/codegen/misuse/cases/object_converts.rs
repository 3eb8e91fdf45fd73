use riak_client::RiakObject;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
pub struct Address {
    pub city: String,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users")]
pub struct User {
    #[riak(key)]
    pub name: String,
    #[serde(flatten)]
    #[riak(converts)]
    //~^ ERROR: the stored fields of a flattened member are not known: write `converts` before the struct
    pub address: Address,
    #[serde(skip)]
    #[riak(converts, index)]
    //~^ ERROR: this member is not read from the value, so it converts nothing
    pub email: Option<String>,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "shops")]
pub struct Shop(
    #[riak(key)] pub String,
    #[riak(converts)] pub Address,
    //~^ ERROR: the members of a tuple struct are stored without names: write `converts` before the struct
);

fn main() {}
