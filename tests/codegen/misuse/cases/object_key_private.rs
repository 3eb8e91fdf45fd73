use riak_client::{RiakObject, RiakTerm};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, RiakTerm)]
struct OrderId(u64);

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "orders")]
pub struct Order {
    #[riak(key)]
    id: OrderId,
    //~^ E0446
}

fn main() {}
