//! The model of a shop, whose enum and structs lack a derive.

use riak_client::{ObjectError, Riak, RiakMap, RiakObject, RiakTerm};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
struct OrderId(u64);

#[derive(Serialize, Deserialize)]
enum Status {
    Placed,
    Paid,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "orders")]
struct Order {
    #[riak(key)]
    id: OrderId,
    //~^ ERROR: Riak has no keys and no ordered terms of the type `OrderId`
    //~| E0277
    #[riak(index)]
    status: Status,
    //~^ ERROR: Riak has no keys and no ordered terms of the type `Status`
    //~| ERROR: Riak has no ordered terms of the type `Status`
    //~| E0277
}

#[derive(RiakObject)]
//~^ ERROR: `Product` cannot be stored as `Json`
//~| E0277
#[riak(bucket = "products")]
struct Product {
    #[riak(key)]
    name: String,
}

#[derive(Default)]
struct Address {
    city: String,
}

#[derive(Default, RiakMap)]
struct Profile {
    address: Address,
    //~^ ERROR: `Address` cannot be a field of a Riak map
    //~| E0277
    //~| E0277
    previous: Option<Address>,
    //~^ ERROR: `Address` cannot be a field of a Riak map
    //~| E0277
    //~| E0277
}

struct Text;

#[derive(RiakTerm)]
//~^ E0277
#[riak(text)]
struct Label(Text);
//~^ E0277
//~| E0277

async fn paid(riak: &Riak) -> Result<Vec<Order>, ObjectError> {
    let orders = riak.typed::<Order>();
    orders.update(OrderId(7), |order| order.status = Status::Paid).await?;
    riak.typed::<Product>().create(&Product { name: "nuts".into() }).await?;
    println!("{:?}", riak.typed_map::<Profile>("profiles", "ada").get().await?.map(|profile| profile.address.city));
    orders.by_status(Status::Placed..=Status::Paid).await
    //~^ E0599
}

fn main() {}
