//! Operations that concurrent clients must not do twice: the programs of `docs/data-types.md`.

use std::assert_matches;
use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;

use riak_client::{Counter, Merge, ObjectError, Riak, RiakMap, RiakObject};
use riak_testkit::{Cluster, Node};
use serde::{Deserialize, Serialize};
use tokio::task::JoinSet;

const DEVICE_COUNT: u32 = 5;

#[derive(Debug, Default, RiakMap)]
struct Carts {
    items: BTreeMap<u32, BTreeMap<String, Counter>>,
    ordered: BTreeSet<u32>,
}

impl Carts {
    fn open_cart(&self) -> u32 {
        self.ordered.last().map_or(1, |last| last + 1)
    }
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "orders")]
struct Order {
    #[riak(key)]
    id: String,
    customer: String,
    cart: u32,
}

async fn add_item(riak: &Riak, item: &str, count: i64) -> Result<(), ObjectError> {
    let add = |carts: &mut Carts| {
        let cart = carts.open_cart();
        *carts.items.entry(cart).or_default().entry(item.to_owned()).or_default() += count;
    };
    riak.typed_map::<Carts>("carts", "ada").edit(add).await.map(drop)
}

async fn order_cart(riak: &Riak, customer: &str, cart: u32) -> Result<(), ObjectError> {
    let id = format!("{customer}-{cart}");
    riak.typed::<Order>().replace(&Order { id, customer: customer.into(), cart }).await?;
    let close = |carts: &mut Carts| {
        carts.ordered.insert(cart);
    };
    riak.typed_map::<Carts>("carts", customer).edit(close).await?;
    Ok(())
}

/// Starts three nodes. Their bucket types `accounts` and `maps` keep siblings, and `default` does not.
async fn start_cluster() -> Cluster {
    let builder = Node::builder().bucket_type("accounts", &<_>::default());
    builder.nodes(3).start().await.unwrap()
}

/// Runs an operation of all devices concurrently. Each device has its own connections to one of the nodes.
async fn on_each_device<F>(cluster: &Cluster, act: impl Fn(Riak, u32) -> F)
where
    F: Future<Output = Result<(), ObjectError>> + Send + 'static,
{
    let mut tasks = JoinSet::new();
    for device in 0..DEVICE_COUNT {
        let node = &cluster[device as usize % cluster.len()];
        tasks.spawn(act(Riak::connect(node.addr()).await.unwrap(), device));
    }
    tasks.join_all().await.into_iter().collect::<Result<(), _>>().unwrap();
}

/// Returns the orders and carts that each node reads.
async fn orders(cluster: &Cluster) -> Vec<(Order, BTreeMap<String, i64>)> {
    let mut found = Vec::new();
    for node in cluster.iter() {
        let riak = Riak::connect(node.addr()).await.unwrap();
        let mut orders = Vec::new();
        for order in riak.typed::<Order>().all().await.unwrap() {
            let carts = riak.typed_map::<Carts>("carts", order.customer.as_str()).get().await.unwrap().unwrap();
            let items = carts.items[&order.cart].iter().map(|(item, count)| (item.clone(), count.value()));
            orders.push((order, items.collect()));
        }
        found.push(orders);
    }
    assert!(found.iter().all(|orders| *orders == found[0]), "{found:?}");
    found.remove(0)
}

fn expected_order(cart: u32, items: &[(&str, i64)]) -> (Order, BTreeMap<String, i64>) {
    let items = items.iter().map(|(item, count)| ((*item).to_owned(), *count)).collect();
    (Order { id: format!("ada-{cart}"), customer: "ada".into(), cart }, items)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn five_devices_order_a_cart_once() {
    let cluster = start_cluster().await;
    on_each_device(&cluster, |riak, _| async move { add_item(&riak, "nuts", 1).await }).await;
    on_each_device(&cluster, |riak, _| async move { order_cart(&riak, "ada", 1).await }).await;
    assert_eq!(orders(&cluster).await, [expected_order(1, &[("nuts", 5)])]);

    // One device adds an item while the others order cart 2. Then all devices order cart 1 again, which must have no
    // effect.
    on_each_device(&cluster, |riak, _| async move { add_item(&riak, "tea", 1).await }).await;
    on_each_device(&cluster, |riak, device| async move {
        if device == 0 { add_item(&riak, "salt", 1).await } else { order_cart(&riak, "ada", 2).await }
    })
    .await;
    on_each_device(&cluster, |riak, _| async move { order_cart(&riak, "ada", 1).await }).await;
    let riak = Riak::connect(cluster[0].addr()).await.unwrap();
    let carts = riak.typed_map::<Carts>("carts", "ada").get().await.unwrap().unwrap();
    assert_eq!(carts.open_cart(), 3);
    let salt: i64 = carts.items.values().filter_map(|items| items.get("salt")).map(|it| it.value()).sum();
    assert_eq!((orders(&cluster).await.len(), salt), (2, 1), "{carts:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn both_sides_of_a_partition_accept_the_same_order() {
    let cluster = start_cluster().await;
    on_each_device(&cluster, |riak, _| async move { add_item(&riak, "nuts", 1).await }).await;
    cluster.cut_off(&[0]);
    // Both sides of the partition have the cart, but one has more items.
    add_item(&Riak::connect(cluster[0].addr()).await.unwrap(), "tea", 1).await.unwrap();
    on_each_device(&cluster, |riak, _| async move { order_cart(&riak, "ada", 1).await }).await;
    cluster.heal();
    on_each_device(&cluster, |riak, _| async move { add_item(&riak, "nuts", 2).await }).await;
    assert_eq!(orders(&cluster).await, [expected_order(1, &[("nuts", 5), ("tea", 1)])]);
    on_each_device(&cluster, |riak, _| async move { order_cart(&riak, "ada", 2).await }).await;
    let expected = [expected_order(1, &[("nuts", 5), ("tea", 1)]), expected_order(2, &[("nuts", 10)])];
    assert_eq!(orders(&cluster).await, expected);
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "addresses", bucket_type = "accounts", merge)]
struct Address {
    #[riak(key)]
    email: String,
    owner: (u64, String),
}

impl Merge for Address {
    fn merge(&mut self, other: Self) {
        self.owner = std::cmp::min(&self.owner, &other.owner).clone();
    }
}

fn address(email: &str, millis: u64, account: u32) -> Address {
    Address { email: email.into(), owner: (millis, format!("account-{account}")) }
}

/// Returns the owner of an address that each node reads.
async fn address_owner(cluster: &Cluster, email: &str) -> String {
    let mut owners = BTreeSet::new();
    for node in cluster.iter() {
        let found = Riak::connect(node.addr()).await.unwrap().typed::<Address>().get(email).await;
        owners.insert(found.unwrap().expect("somebody has it").owner.1);
    }
    assert_eq!(owners.len(), 1, "{owners:?}");
    owners.pop_first().unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_address_belongs_to_only_one_account() {
    let cluster = start_cluster().await;
    // All devices claim the address concurrently. The claim with the earliest time is not the first one to arrive.
    on_each_device(&cluster, |riak, device| async move {
        let claim = address("ada@example.com", 100 - u64::from(device), device);
        match riak.typed::<Address>().create(&claim).await {
            Err(ObjectError::Exists(_)) => Ok(()),
            result => result,
        }
    })
    .await;
    let first = address_owner(&cluster, "ada@example.com").await;
    let late_claim = address("ada@example.com", 200, 9);
    let riak = Riak::connect(cluster[2].addr()).await.unwrap();
    let refused = riak.typed::<Address>().create(&late_claim).await.unwrap_err();
    assert_matches!(refused, ObjectError::Exists(_));
    assert_eq!(address_owner(&cluster, "ada@example.com").await, first);

    // A node that is cut off does not have the owner of the address.
    cluster.cut_off(&[0]);
    for (node, millis) in [(1, 300), (0, 400)] {
        let riak = Riak::connect(cluster[node].addr()).await.unwrap();
        let claim = address("bob@example.com", millis, u32::try_from(node).unwrap());
        riak.typed::<Address>().create(&claim).await.unwrap();
    }
    cluster.heal();
    assert_eq!(address_owner(&cluster, "bob@example.com").await, "account-1");
    // The next update leaves one value.
    riak.typed::<Address>().update("bob@example.com", |_| ()).await.unwrap();
    assert_eq!(address_owner(&cluster, "bob@example.com").await, "account-1");
}
