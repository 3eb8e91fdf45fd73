//! A job reads a query page by page, and updates each result, which removes the siblings that have lost the merge.

use std::collections::BTreeSet;
use std::fmt::Debug;

use fastrand::Rng;
use riak_client::riak_kv::RpbContent;
use riak_client::typed::Terms;
use riak_client::{Riak, Typed};

use super::order::{Order, Stored};
use super::seeds;
use crate::connect;

const ORDERS: u32 = 20;

/// Stores up to three siblings for each order. Returns those that were stored with their terms.
async fn store_siblings<const MERGES: bool>(
    riak: &Riak,
    orders: &Typed<Stored<MERGES>>,
    random: &mut Rng,
) -> Vec<Order> {
    let mut with_terms = Vec::new();
    for id in 0..ORDERS {
        for write in 0..random.u64(1..=3) {
            let order = Order::random(id, write, random);
            if random.u8(..8) == 0 {
                // An older program knows no indexes.
                let content = RpbContent::new(serde_json::to_vec(&order).unwrap());
                riak.objects().store_blindly(&orders.location(id), content).await.unwrap();
            } else {
                orders.save_blindly(&Stored(order.clone())).await.unwrap();
                with_terms.push(order);
            }
        }
    }
    with_terms
}

/// Runs the job over a random range of an index, in a new bucket.
async fn check_job<const MERGES: bool, I: Terms<Term: Clone + Debug + PartialOrd>>(
    riak: &Riak,
    index: &str,
    member: fn(&Order) -> &I,
    random: &mut Rng,
) {
    let orders = riak.typed::<Stored<MERGES>>().of_type("siblings").in_bucket(format!("job-{index}-{MERGES}"));
    let with_terms = store_siblings(riak, &orders, random).await;
    let terms: Vec<_> = with_terms.iter().flat_map(|order| member(order).terms()).collect();
    let (range, size) = (random.choice(terms).unwrap().clone().., random.u32(1..6));
    println!("{index}: {range:?}, pages of {size}");
    let query = || orders.index::<I>(index, range.clone());
    // `queries` compares such a stream with the model.
    let expected: Vec<Order> = query().await.unwrap().into_iter().map(Stored::into_order).collect();

    let (mut updated, mut next) = (Vec::new(), None);
    loop {
        let page = query().after(next).page(size).await.unwrap();
        for Stored(order) in page.objects {
            orders.update(order.id, |stored| stored.0.write += 1).await.unwrap();
            updated.push(order.id);
        }
        next = page.next;
        if next.is_none() {
            break;
        }
    }

    assert_eq!(updated.iter().collect::<BTreeSet<_>>(), expected.iter().map(|order| &order.id).collect());
    for merged in &expected {
        let siblings = with_terms.iter().filter(|sibling| sibling.id == merged.id);
        let entries: Vec<_> = siblings.flat_map(|sibling| member(sibling).terms()).collect();
        // Without an entry for its merged value, the order gets one from the update, perhaps on a later page.
        let has_entry = member(merged).terms().any(|term| range.contains(term) && entries.contains(&term));
        let count = updated.iter().filter(|id| **id == merged.id).count();
        assert!(count <= if has_entry { 1 } else { 2 }, "{count} updates of {merged:?}");
    }
}

async fn check_jobs<const MERGES: bool>(riak: &Riak, random: &mut Rng) {
    check_job::<MERGES, _>(riak, "cents", |order| &order.cents, random).await;
    check_job::<MERGES, _>(riak, "version", |order| &order.version, random).await;
    check_job::<MERGES, _>(riak, "shelves", |order| &order.shelves, random).await;
    check_job::<MERGES, _>(riak, "tags", |order| &order.tags, random).await;
    check_job::<MERGES, _>(riak, "views", |order| &order.views, random).await;
    check_job::<MERGES, _>(riak, "flags", |order| &order.flags, random).await;
}

#[test]
fn a_job_that_updates_the_results_of_pages_meets_each_object_once() {
    for seed in seeds() {
        tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
            let (riak, mut random) = (connect().await, Rng::with_seed(seed));
            check_jobs::<false>(&riak, &mut random).await;
            check_jobs::<true>(&riak, &mut random).await;
        });
    }
}
