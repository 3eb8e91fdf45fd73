//! The model of a shop, without the features of `riak-client` for these types.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use riak_client::{Counter, ObjectError, Riak, RiakMap, RiakObject, RiakTerm};
use rust_decimal::Decimal;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

#[derive(Clone, Debug, Serialize, Deserialize, RiakObject)]
//~^ E0599
#[riak(bucket = "orders")]
struct Order {
    #[riak(key)]
    id: Uuid,
    //~^ ERROR: Riak has no keys and no ordered terms of the type `Uuid`
    //~| E0277
    #[riak(index)]
    created: DateTime<Utc>,
    //~^ ERROR: Riak has no keys and no ordered terms of the type `DateTime<Utc>`
    //~| ERROR: Riak has no ordered terms of the type `DateTime<Utc>`
    //~| E0277
    #[riak(index)]
    total: Option<Decimal>,
    //~^ ERROR: Riak has no ordered terms of the type `std::option::Option<Decimal>`
    //~| E0277
    //~| E0277
}

#[derive(Clone, Debug, Default, RiakMap)]
struct Cart {
    owner: Option<Uuid>,
    //~^ ERROR: `Uuid` cannot be a field of a Riak map
    //~| E0277
    //~| E0277
    items: BTreeMap<Uuid, Counter>,
    //~^ ERROR: `BTreeMap<Uuid, riak_client::Counter>` cannot be a field of a Riak map
    //~| E0277
    //~| E0277
}

#[derive(RiakTerm)]
struct ProductId(Uuid);
//~^ ERROR: Riak has no keys and no ordered terms of the type `Uuid`

async fn recent(riak: &Riak, id: Uuid, since: DateTime<Utc>) -> Result<Vec<Order>, ObjectError> {
    let orders = riak.typed::<Order>();
    if let Some(order) = orders.get(id).await? {
        println!("{} {:?}", order.id, order.total);
    }
    orders.update(&id, |order| order.total = None).await?;
    orders.delete(id).await?;
    let mut found = orders.by_created(since..).stream();
    while let Some(order) = found.next().await {
        println!("{}", order?.created);
    }
    riak.typed_map::<Cart>("carts", "ada").edit(|cart| *cart.items.entry(id).or_default() += 1).await?;
    orders.by_total(Decimal::ONE).await
    //~^ E0599
}

fn main() {}
