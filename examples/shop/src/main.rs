//! A web shop whose customers fill and order their cart in several tabs, and on several devices, at the same time.
//! There is no login: the paths contain the customer's name.
//!
//! The shop needs a Riak node with the bucket type `maps` and with secondary indexes, such as the in-memory node:
//!
//! ```sh
//! cargo run -p riak-testkit --bin riak-node # in another terminal
//! cargo run -p riak-shop
//! curl -X PUT localhost:3000/products/nuts --json '{"cents": 450}'
//! curl localhost:3000/carts/ada/nuts --json '{"count": 2}' # prints the cart, and the number of the next order
//! curl -X PUT localhost:3000/orders/ada/1
//! ```
//!
//! `RIAK_URL='riak://node-1,node-2?timeout=3s&query_timeout=5s'` selects other nodes.
//! `SHOP_ADDR=127.0.0.1:4000` makes the shop listen at another address.

use std::collections::BTreeMap;

use axum::extract::{Path, Query, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post, put};
use axum::{Json, Router};
use riak_client::{Blob, Counter, ObjectError, Riak, RiakMap, RiakObject, ServerErrorKind};
use serde::{Deserialize, Serialize};

#[cfg(test)]
mod tests;

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "shop-products")]
struct Product {
    #[riak(key)]
    name: String,
    cents: u64,
}

/// The cart of a customer, with the orders that were made from it. Riak merges the changes of all tabs and devices.
///
/// Ordering removes nothing from the cart. An order stores how many items had been added until then, and contains those
/// that are not in earlier orders. So each item is in one order or still in the cart, even if several devices make the
/// same order while a tab adds items. A cart is never deleted, because Riak could then lose later edits of it.
#[derive(Default, RiakMap)]
struct Cart {
    items: BTreeMap<String, Item>,
    /// The latest orders, by number.
    orders: BTreeMap<u32, BTreeMap<String, Ordered>>,
}

/// The items of a product.
#[derive(Default, RiakMap)]
struct Item {
    /// How many were ever added, minus those that were removed.
    added: Counter,
    /// How many of them are in orders that were deleted from [`Cart::orders`].
    #[riak(last_write_wins)]
    ordered: i64,
    #[riak(last_write_wins)]
    cents: u64,
}

#[derive(Default, RiakMap)]
struct Ordered {
    /// The value of [`Item::added`] when the order was made.
    #[riak(last_write_wins)]
    added: i64,
    #[riak(last_write_wins)]
    cents: u64,
}

/// A copy of an order, for queries.
#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "shop-orders")]
struct Order {
    #[riak(key)]
    id: String,
    #[riak(index)]
    customer: String,
    lines: Lines,
}

/// The content of a cart or an order, by product.
type Lines = BTreeMap<String, Line>;

#[derive(Serialize, Deserialize)]
struct Line {
    count: i64,
    cents: u64,
}

impl Cart {
    fn next_order(&self) -> u32 {
        self.orders.last_key_value().map_or(1, |(last, _)| last + 1)
    }

    /// Returns how many items of a product are in the orders before `number`.
    fn ordered_before(&self, number: u32, product: &str) -> i64 {
        match self.orders.range(..number).rev().find_map(|(_, order)| order.get(product)) {
            Some(latest) => latest.added,
            None => self.items.get(product).map_or(0, |item| item.ordered),
        }
    }

    /// Adds `count` items, or removes them if `count` is negative.
    fn add(&mut self, product: Product, count: i64) {
        let ordered = self.ordered_before(self.next_order(), &product.name);
        let item = self.items.entry(product.name).or_default();
        // Negative if an item was removed while another device ordered it.
        let in_cart = item.added.value() - ordered;
        item.added += (in_cart.max(0) + count).max(0) - in_cart;
        item.cents = product.cents;
    }

    /// Returns what the next order would store if it were made now.
    fn open(&self) -> BTreeMap<String, Ordered> {
        let is_open = |(product, item): &(&String, &Item)| item.added > self.ordered_before(self.next_order(), product);
        let ordered = |item: &Item| Ordered { added: item.added.value(), cents: item.cents };
        self.items.iter().filter(is_open).map(|(product, item)| (product.clone(), ordered(item))).collect()
    }

    /// Orders the content of the cart. Does nothing if the order exists, or if the cart is empty.
    fn order(&mut self, number: u32) {
        let order = self.open();
        if number != self.next_order() || order.is_empty() {
            return;
        }
        self.orders.insert(number, order);
        // Each request reads the whole map, so it must not grow with every order.
        if self.orders.len() > 10
            && let Some((_, oldest)) = self.orders.pop_first()
        {
            for (product, ordered) in oldest {
                self.items.entry(product).or_default().ordered = ordered.added;
            }
        }
    }

    /// Returns the lines of an order that stores `order`.
    fn lines(&self, number: u32, order: &BTreeMap<String, Ordered>) -> Lines {
        let line = |(product, ordered): (&String, &Ordered)| {
            let count = ordered.added - self.ordered_before(number, product);
            (count > 0).then(|| (product.clone(), Line { count, cents: ordered.cents }))
        };
        order.iter().filter_map(line).collect()
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let url = std::env::var("RIAK_URL").unwrap_or("riak://127.0.0.1:8087?timeout=3s&query_timeout=5s".into());
    let riak = Riak::connect(url).await?;
    let address = std::env::var("SHOP_ADDR").unwrap_or("127.0.0.1:3000".into());
    let listener = tokio::net::TcpListener::bind(address).await?;
    axum::serve(listener, shop(riak)).await?;
    Ok(())
}

fn shop(riak: Riak) -> Router {
    Router::new()
        .route("/ready", get(ready))
        .route("/products", get(products))
        .route("/products/{name}", put(set_price))
        .route("/carts/{customer}", get(cart))
        .route("/carts/{customer}/{product}", post(add))
        .route("/orders/{customer}", get(orders))
        .route("/orders/{customer}/{number}", put(order))
        .with_state(riak)
}

/// Reports whether Riak serves requests. It does not matter whether the key exists.
async fn ready(State(riak): State<Riak>) -> Result<(), Failure> {
    riak.typed::<Product>().get("any").await?;
    Ok(())
}

#[derive(Deserialize)]
struct PageQuery {
    after: Option<Blob>,
}

#[derive(Serialize)]
struct ProductPage {
    products: Vec<Product>,
    /// The value of `after` for the next page.
    next: Option<Blob>,
}

async fn products(State(riak): State<Riak>, Query(query): Query<PageQuery>) -> Result<Json<ProductPage>, Failure> {
    let page = riak.typed::<Product>().by_key(..).after(query.after).page(20).await?;
    Ok(Json(ProductPage { products: page.objects, next: page.next }))
}

#[derive(Deserialize)]
struct Price {
    cents: u64,
}

async fn set_price(
    State(riak): State<Riak>,
    Path(name): Path<String>,
    Json(Price { cents }): Json<Price>,
) -> Result<(), Failure> {
    riak.typed::<Product>().replace(&Product { name, cents }).await?;
    Ok(())
}

#[derive(Serialize)]
struct CartPage {
    lines: Lines,
    /// The number with which the browser orders this cart.
    next_order: u32,
}

impl CartPage {
    fn of(cart: &Cart) -> Json<Self> {
        let next_order = cart.next_order();
        Json(Self { lines: cart.lines(next_order, &cart.open()), next_order })
    }
}

async fn cart(State(riak): State<Riak>, Path(customer): Path<String>) -> Result<Json<CartPage>, Failure> {
    let cart = riak.typed_map::<Cart>("shop-carts", customer).get().await?;
    Ok(CartPage::of(&cart.unwrap_or_default()))
}

#[derive(Deserialize)]
struct Change {
    count: i32,
}

async fn add(
    State(riak): State<Riak>,
    Path((customer, product)): Path<(String, String)>,
    Json(change): Json<Change>,
) -> Result<Json<CartPage>, Failure> {
    let product = riak.typed::<Product>().get(product).await?.ok_or(Failure(StatusCode::NOT_FOUND))?;
    let cart = riak.typed_map::<Cart>("shop-carts", customer);
    let cart = cart.edit(|cart| cart.add(product, change.count.into())).await?;
    Ok(CartPage::of(&cart))
}

/// Makes an order, or returns it if it exists. The shop repeats this request before it packs the order, because a
/// concurrent request may have changed the order after the copy was saved. A request that has timed out can still be
/// applied after that repetition, and can then change the order, or replace the newer copy.
async fn order(
    State(riak): State<Riak>,
    Path((customer, number)): Path<(String, u32)>,
) -> Result<Json<Order>, Failure> {
    let cart = riak.typed_map::<Cart>("shop-carts", customer.as_str());
    cart.edit(|cart| cart.order(number)).await?;
    // Read again, because another device may have ordered at the same time.
    let cart = cart.get().await?.unwrap_or_default();
    let order = cart.orders.get(&number).ok_or(Failure(StatusCode::NOT_FOUND))?;
    let order = Order { id: format!("{customer}-{number}"), customer, lines: cart.lines(number, order) };
    riak.typed::<Order>().replace(&order).await?;
    Ok(Json(order))
}

async fn orders(State(riak): State<Riak>, Path(customer): Path<String>) -> Result<Json<Vec<Order>>, Failure> {
    Ok(Json(riak.typed::<Order>().by_customer(customer).await?))
}

struct Failure(StatusCode);

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        self.0.into_response()
    }
}

impl From<ObjectError> for Failure {
    fn from(error: ObjectError) -> Self {
        eprintln!("{error}");
        Self(status(&error))
    }
}

/// Many HTTP clients retry a request after the status 503 or 504. So these stand only for errors after which the
/// request has certainly changed nothing. After the status 500, a write can still be applied later, even if a read does
/// not show it, and can then replace what was written since, such as a newer price.
fn status(error: &ObjectError) -> StatusCode {
    let is = |kind| error.call_error().is_some_and(|error| error.is(kind));
    match error {
        ObjectError::NotFound(_) => StatusCode::NOT_FOUND,
        ObjectError::Erased(_) => StatusCode::GONE,
        ObjectError::Exists(_) => StatusCode::CONFLICT,
        _ if is(ServerErrorKind::ConditionFailed) || is(ServerErrorKind::Conflict) => StatusCode::CONFLICT,
        _ if is(ServerErrorKind::TooLarge) => StatusCode::PAYLOAD_TOO_LARGE,
        // Such as an empty name, a line break in an indexed field, or a damaged position of a page.
        _ if error.is_bad_input() => StatusCode::BAD_REQUEST,
        _ if error.may_have_been_applied() => StatusCode::INTERNAL_SERVER_ERROR,
        _ if error.is_timeout() => StatusCode::GATEWAY_TIMEOUT,
        _ if error.is_retryable() => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::INTERNAL_SERVER_ERROR,
    }
}
