//! Requests as browsers make them, to a shop with an in-memory node, or with the real node that `RIAK_ADDR` names.

use axum::Router;
use axum::body::Body;
use axum::http::{Request, StatusCode};
use riak_client::client::ConnectionError;
use riak_client::{CallError, Latest, Location, MergeMap, NotSent, ObjectError, Riak, RiakObject, ServerError};
use riak_testkit::Node;
use serde_json::{Value, json};
use tower::ServiceExt;

use super::{Lines, status};

/// A shop whose customers and products have names that no earlier test has used.
#[derive(Clone)]
struct Shop {
    router: Router,
    prefix: String,
}

impl Shop {
    /// Also returns the node, which stops when it is dropped.
    async fn start() -> (Node, Self) {
        let node = Node::start().await.unwrap();
        let address = std::env::var("RIAK_ADDR").unwrap_or(node.addr().to_string());
        let time = std::time::SystemTime::UNIX_EPOCH.elapsed().unwrap();
        let router = super::shop(Riak::connect(address).await.unwrap());
        (node, Self { router, prefix: format!("{}-", time.as_nanos()) })
    }

    /// Makes a request, and returns the status and the body of the response.
    async fn request(&self, method: &str, path: &str, body: Value) -> (StatusCode, Value) {
        let request = Request::builder().method(method).uri(path).header("content-type", "application/json");
        let request = request.body(Body::from(body.to_string())).unwrap();
        let response = self.router.clone().oneshot(request).await.unwrap();
        let status = response.status();
        let body = axum::body::to_bytes(response.into_body(), usize::MAX).await.unwrap();
        (status, serde_json::from_slice(&body).unwrap_or_default())
    }

    async fn set_price(&self, product: &str, cents: u64) {
        let path = format!("/products/{product}");
        assert_eq!(self.request("PUT", &path, json!({ "cents": cents })).await.0, StatusCode::OK);
    }

    /// Adds items, and returns the cart.
    async fn add(&self, customer: &str, product: &str, count: i64) -> Value {
        let path = format!("/carts/{}{customer}/{product}", self.prefix);
        let (status, cart) = self.request("POST", &path, json!({ "count": count })).await;
        assert_eq!(status, StatusCode::OK);
        cart
    }

    async fn cart(&self, customer: &str) -> Value {
        let (status, cart) = self.request("GET", &format!("/carts/{}{customer}", self.prefix), Value::Null).await;
        assert_eq!(status, StatusCode::OK);
        cart
    }

    /// Makes an order, and returns its lines; `None` if there is nothing to order.
    async fn order(&self, customer: &str, number: u64) -> Option<Value> {
        let path = format!("/orders/{}{customer}/{number}", self.prefix);
        let (status, mut order) = self.request("PUT", &path, Value::Null).await;
        assert!([StatusCode::OK, StatusCode::NOT_FOUND].contains(&status), "{status}");
        (status == StatusCode::OK).then(|| order["lines"].take())
    }
}

fn count(lines: Value) -> i64 {
    serde_json::from_value::<Lines>(lines).unwrap().values().map(|line| line.count).sum()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_item_is_in_one_order_or_in_the_cart() {
    let (_node, shop) = Shop::start().await;
    shop.set_price("nuts", 450).await;
    shop.set_price("tea", 320).await;
    for customer in 0..20 {
        let customer = format!("ada{customer}");
        let mut tasks = tokio::task::JoinSet::new();
        for product in ["nuts", "nuts", "tea", "tea"] {
            let (shop, customer) = (shop.clone(), customer.clone());
            tasks.spawn(async move {
                for _ in 0..10 {
                    shop.add(&customer, product, 1).await;
                }
            });
        }
        for _device in 0..3 {
            let (shop, customer) = (shop.clone(), customer.clone());
            tasks.spawn(async move {
                for _ in 0..3 {
                    let next = shop.cart(&customer).await["next_order"].as_u64().unwrap();
                    shop.order(&customer, next).await;
                }
            });
        }
        tasks.join_all().await;

        let mut cart = shop.cart(&customer).await;
        let mut found = count(cart["lines"].take());
        for number in 1..cart["next_order"].as_u64().unwrap() {
            found += count(shop.order(&customer, number).await.unwrap());
        }
        assert_eq!(found, 40, "{customer}");
    }
}

#[tokio::test]
async fn many_orders_later_the_cart_is_the_same() {
    let (_node, shop) = Shop::start().await;
    shop.set_price("nuts", 450).await;
    shop.set_price("tea", 320).await;
    shop.add("ada", "tea", 1).await;
    for number in 1..=15 {
        shop.add("ada", "nuts", 3).await;
        let cart = shop.add("ada", "nuts", -1).await;
        assert_eq!(cart["next_order"], number);
        let lines = shop.order("ada", number).await.unwrap();
        assert_eq!(lines, cart["lines"]);
        assert_eq!(lines["nuts"], json!({ "count": 2, "cents": 450 }));
        assert_eq!(lines.get("tea").is_some(), number == 1);
        assert_eq!(shop.order("ada", number).await.unwrap(), lines);
    }
    assert_eq!(shop.cart("ada").await, json!({ "lines": {}, "next_order": 16 }));
    assert_eq!(shop.order("ada", 16).await, None);
    let (_, orders) = shop.request("GET", &format!("/orders/{}ada", shop.prefix), Value::Null).await;
    assert_eq!(orders.as_array().unwrap().len(), 15);
}

#[tokio::test]
async fn products_are_listed_page_by_page() {
    let (_node, shop) = Shop::start().await;
    for product in 0..30 {
        shop.set_price(&format!("{}{product}", shop.prefix), 450).await;
    }
    let (mut path, mut listed) = ("/products".to_owned(), 0);
    loop {
        let (status, page) = shop.request("GET", &path, Value::Null).await;
        assert_eq!(status, StatusCode::OK);
        let names = page["products"].as_array().unwrap().iter().map(|product| product["name"].as_str().unwrap());
        listed += names.filter(|name| name.starts_with(&shop.prefix)).count();
        let Some(next) = page["next"].as_str() else { break };
        path = format!("/products?after={next}");
    }
    assert_eq!(listed, 30);
    assert_eq!(shop.request("GET", "/products?after=damaged", Value::Null).await.0, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn bad_input_is_not_an_error_of_the_server() {
    #[derive(serde::Serialize, serde::Deserialize, RiakObject)]
    #[riak(bucket = "wish-lists", bucket_type = "siblings")]
    struct WishList {
        #[riak(key)]
        customer: String,
        #[riak(merge)]
        notes: MergeMap<String, Latest<String>>,
    }

    let (node, shop) = Shop::start().await;
    shop.set_price("nuts", 450).await;
    shop.add("a%0Ab", "nuts", 1).await;
    let with_line_break = format!("/orders/{}a%0Ab/1", shop.prefix);
    for (method, path) in [("PUT", &*with_line_break), ("GET", "/products?after=g20AAAAF"), ("POST", "/carts//nuts")] {
        assert_eq!(shop.request(method, path, json!({ "count": 1 })).await.0, StatusCode::BAD_REQUEST, "{path}");
    }

    let lists = Riak::connect(node.addr()).await.unwrap().typed::<WishList>();
    lists.erase("erased").await.unwrap();
    for (customer, product, expected) in [("", "nuts", 400), ("ada", "$removed", 400), ("erased", "nuts", 410)] {
        let mut list = WishList { customer: customer.into(), notes: MergeMap::new() };
        list.notes.insert(product.into(), "roasted".into());
        let error = lists.create(&list).await.unwrap_err();
        assert!(error.is_bad_input() && status(&error) == expected, "{error}");
    }
}

/// Clients and proxies repeat a request after a 503 or 504.
#[test]
fn requests_that_may_have_been_applied_are_not_repeated() {
    let server_error = |text: &'static str| CallError::Server(ServerError::new(text, 0));
    let closed = || ConnectionError::Closed { within_frame: false };
    let timeout = |sent| CallError::Timeout { after: std::time::Duration::from_secs(1), sent };
    for (error, expected) in [
        (server_error("Key cannot be zero-length"), 400),
        (CallError::NotSent(NotSent::Refused { reason: "the continuation is damaged" }), 400),
        (server_error("overload"), 500),
        (server_error("timeout"), 500),
        (server_error("{w_val_unsatisfied,2,1}"), 500),
        (CallError::Lost(closed()), 500),
        (timeout(true), 500),
        (timeout(false), 504),
        (CallError::NotSent(NotSent::Connection(closed())), 503),
        (server_error("all_nodes_down"), 503),
        (server_error("modified"), 409),
        (server_error("failed"), 409),
        (server_error("{too_large,{2,1}}"), 413),
        (server_error("no_type"), 500),
    ] {
        assert_eq!(status(&error.clone().into()), expected, "{error}");
        assert!(expected < 503 || !error.may_have_been_applied(), "{error}");
    }
    assert_eq!(status(&ObjectError::NotFound(Location::new("b", "k"))), 404);
}
