//! Indexes that are computed from several members, and that stay right after a merge.

use std::assert_matches;
use std::cmp::Reverse;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use riak_client::riak::{RpbBucketProps, RpbPair};
use riak_client::riak_kv::RpbContent;
use riak_client::typed::Parts;
use riak_client::{Fetched, Latest, MergeSet, Newest, ObjectError, Riak, RiakObject, RiakTerm, VClock};
use riak_testkit::{ConditionalPutMode, Node};
use rust_decimal::Decimal;
use serde::{Deserialize, Serialize};

use super::lost_updates::Recorded;
use super::sorted_terms;
use crate::in_memory::start_in_memory;
use crate::{another_client, connect};

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, RiakTerm)]
enum Status {
    Open,
    Closed,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "queued-tickets", bucket_type = "siblings")]
#[riak(index(queue = (team, status, Reverse(updated_at)), newest = Reverse(updated_at)))]
#[riak(index(tagged: Vec<(String, Reverse<u32>)> = Self::tags_if_open))]
struct Ticket {
    #[riak(key)]
    id: u32,
    #[riak(merge)]
    team: Latest<String>,
    #[riak(merge)]
    status: Latest<Status>,
    #[riak(merge)]
    tags: MergeSet<String>,
    #[riak(merge = max)]
    updated_at: SystemTime,
    #[serde(skip)]
    #[riak(vclock)]
    clock: Option<VClock>,
}

impl Ticket {
    fn tags_if_open(&self) -> Vec<(String, Reverse<u32>)> {
        self.tags.iter().filter(|_| self.status == Status::Open).map(|tag| (tag.clone(), Reverse(self.id))).collect()
    }
}

fn second(number: u32) -> SystemTime {
    UNIX_EPOCH + Duration::from_secs(number.into())
}

fn ticket(id: u32, team: &str, status: Status) -> Ticket {
    let tags = ["a, b".into(), "c".into()].into();
    Ticket { id, team: team.into(), status: status.into(), tags, updated_at: second(id), clock: None }
}

fn ids(tickets: Result<Vec<Ticket>, ObjectError>) -> Vec<u32> {
    tickets.unwrap().iter().map(|ticket| ticket.id).collect()
}

#[tokio::test]
async fn a_query_takes_the_first_parts_and_a_range_of_the_next() {
    let riak = connect().await;
    let tickets = riak.typed::<Ticket>();
    for id in 0..12 {
        let status = if id < 9 { Status::Open } else { Status::Closed };
        tickets.create(&ticket(id, ["bill", "bill#Open", "billing"][id as usize % 3], status)).await.unwrap();
    }
    assert_eq!(ids(tickets.by_queue(..).await), [9, 6, 3, 0, 10, 7, 4, 1, 11, 8, 5, 2]);
    assert_eq!(ids(tickets.by_queue(("bill",)).await), [9, 6, 3, 0]);
    assert_eq!(ids(tickets.by_queue(("bill", Status::Open)).await), [6, 3, 0]);
    assert_eq!(ids(tickets.by_queue(("bill", Status::Open, second(3)..)).await), [6, 3]);
    assert_eq!(ids(tickets.by_queue(("bill", Status::Open, second(3)..second(6))).await), [3]);
    assert_eq!(ids(tickets.by_queue(("bill", Status::Open, second(6)..second(3))).await), [0; 0]);
    assert_eq!(ids(tickets.by_queue(("bill", Status::Open, second(3))).await), [3]);
    assert_eq!(ids(tickets.by_newest(second(9)..).await), [11, 10, 9]);
    assert_eq!(ids(tickets.by_tagged(("a, b", 6..)).await), [8, 7, 6]);
    assert_eq!(tickets.by_tagged(..).keys().all().await.unwrap(), [8, 7, 6, 5, 4, 3, 2, 1, 0]);
    let (term, _) = tickets.by_queue(("bill#Open",)).with_terms().next().await.unwrap().unwrap();
    assert_eq!(term, ("bill#Open".to_owned(), Status::Closed, Reverse(second(10))));

    let first = tickets.by_queue(("billing", Status::Open)).page(2).await.unwrap();
    let last = tickets.by_queue(("billing", Status::Open)).after(first.next).page(2).await.unwrap();
    assert_eq!((ids(Ok(first.objects)), ids(Ok(last.objects)), last.next), (vec![8, 5], vec![2], None));

    // The terms are computed anew, and are not in the value.
    tickets.update(0, |ticket| ticket.status.set(Status::Closed)).await.unwrap();
    let content = riak.objects().fetch(&tickets.location(0)).await.unwrap().resolve(&Newest).0.unwrap();
    let time = "8029-98-98T99:99:99.999999999Z~#";
    assert_eq!(sorted_terms(&content), [format!("newest_bin={time}"), format!("queue_bin=bill#Closed#{time}")]);
    assert!(!content.value.to_str().unwrap().contains("queue"));

    // An old instance changes a member, and leaves the term.
    let moved = |found: Option<RpbContent>| {
        let found = found?;
        Some(RpbContent { value: found.value.to_str().unwrap().replace("bill", "sales").into(), ..found })
    };
    riak.objects().update(&tickets.location(3), &Newest, moved).await.unwrap();
    assert_eq!(ids(tickets.by_queue(("bill", Status::Open)).await), [6]);
}

#[tokio::test]
async fn a_part_that_riak_would_sort_differently_needs_one_value() {
    #[derive(Debug, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "offers", bucket_type = "siblings", index(priced = (shop, price)))]
    struct Offer {
        #[riak(key)]
        id: (String, u32),
        shop: Option<String>,
        price: Decimal,
    }

    let offers = connect().await.typed::<Offer>();
    for number in [10, 9] {
        offers.create(&Offer { id: ("ada".into(), number), shop: None, price: number.into() }).await.unwrap();
    }
    assert_eq!(offers.by_priced((None::<String>, Decimal::TEN)).await.unwrap().len(), 1);
    for query in [offers.by_priced(..), offers.by_priced((Some("x"),)), offers.by_priced((Some("x"), Decimal::ONE..))] {
        assert!(query.await.unwrap_err().to_string().contains("such as a price in cents"));
    }
    let keys = offers.by_key(Parts(("ada",))).keys().all().await.unwrap();
    assert_eq!(keys, [("ada".to_owned(), 9), ("ada".to_owned(), 10)]);
    // A range of whole tuples is filtered by the values.
    let (low, high) = ((None, Decimal::TWO), (None, Decimal::TEN));
    assert_eq!(offers.index::<(Option<String>, Decimal)>("priced", low..=high).await.unwrap().len(), 2);
}

#[tokio::test]
async fn concurrent_updates_leave_the_merged_object_listed() {
    let riak = connect().await;
    let (tickets, others) = (riak.typed::<Ticket>(), another_client(&riak).typed::<Ticket>());
    for id in 0..50 {
        tickets.create(&ticket(id, "sales", Status::Closed)).await.unwrap();
        let reopen = tickets.update(id, |ticket| ticket.status.set(Status::Open));
        tokio::try_join!(reopen, others.update(id, |ticket| ticket.team = "billing".into())).unwrap();
    }
    assert_eq!(ids(tickets.by_queue(("billing", Status::Open)).await), (0..50).rev().collect::<Vec<_>>());
}

#[tokio::test]
async fn only_a_write_that_makes_siblings_costs_further_requests() {
    let riak = Recorded::client(&connect().await);
    let tickets = riak.typed::<Ticket>();
    let gets_and_puts = || riak.carrier().take_counts()[..2].to_vec();
    tickets.create(&ticket(1, "sales", Status::Closed)).await.unwrap();
    let (read, second_read) = (tickets.get(1).await.unwrap().unwrap(), tickets.get(1).await.unwrap().unwrap());
    gets_and_puts();
    tickets.update(1, |ticket| ticket.team = "billing".into()).await.unwrap();
    assert_eq!(gets_and_puts(), [1, 1]);
    // The merged object has the terms of the other sibling.
    tickets.save(&read).await.unwrap();
    assert_eq!(gets_and_puts(), [1, 1]);
    tickets.save(&Ticket { status: Status::Open.into(), ..second_read }).await.unwrap();
    assert_eq!(gets_and_puts(), [1, 2]);
    assert_eq!(ids(tickets.by_queue(("billing", Status::Open)).await), [1]);

    tickets.save_blindly(&Ticket { updated_at: second(9), ..ticket(1, "sales", Status::Closed) }).await.unwrap();
    assert_eq!(ids(tickets.by_queue(("billing", Status::Open, second(9))).await), [1]);
}

/// Makes the siblings that a partition leaves: no writer has seen them.
async fn partition(riak: &Riak, id: u32) {
    let tickets = riak.typed::<Ticket>();
    let side = async |name: &str, change: fn(&mut Ticket)| {
        let copies = tickets.in_bucket(name.to_owned());
        copies.update_or_create(&ticket(id, "sales", Status::Closed), change).await.unwrap();
        riak.objects().fetch(&copies.location(id)).await.unwrap().resolve(&Newest).0.unwrap()
    };
    let reopened = side("left", |ticket| ticket.status.set(Status::Open)).await;
    let moved = side("right", |ticket| ticket.team = "billing".into()).await;
    riak.objects().update(&tickets.location(id), &Newest, |_| Some(reopened.clone())).await.unwrap();
    riak.objects().store_blindly(&tickets.location(id), moved).await.unwrap();
}

#[tokio::test]
async fn merge_siblings_repairs_the_index_and_goes_on_after_an_unreadable_object() {
    let riak = connect().await;
    let tickets = riak.typed::<Ticket>();
    tickets.create(&ticket(0, "sales", Status::Open)).await.unwrap();
    for id in 1..=3 {
        partition(&riak, id).await;
    }
    assert_eq!(ids(tickets.by_queue(("billing", Status::Open)).await), [0; 0]);
    riak.objects().store_blindly(&tickets.location(1), RpbContent::new("no JSON")).await.unwrap();
    let error = tickets.merge_siblings().await.unwrap_err();
    assert!(error.to_string().contains("queued-tickets/1"), "{error}");
    assert_eq!(ids(tickets.by_queue(("billing", Status::Open)).await), [3, 2]);

    partition(&riak, 1).await;
    assert_eq!((tickets.merge_siblings().await.unwrap(), tickets.merge_siblings().await.unwrap()), (1, 0));
    assert_matches!(tickets.fetch(1).await.unwrap(), Fetched::Found(_));
}

#[tokio::test]
async fn a_write_succeeds_although_its_siblings_cannot_be_merged() {
    let riak = connect().await;
    let tickets = riak.typed::<Ticket>();
    riak.objects().store_blindly(&tickets.location(1), RpbContent::new("no JSON")).await.unwrap();
    tickets.save_blindly(&ticket(1, "sales", Status::Open)).await.unwrap();
    assert_matches!(riak.objects().fetch(&tickets.location(1)).await.unwrap(), Fetched::Siblings(_));
}

#[tokio::test(start_paused = true)]
async fn a_write_without_time_for_its_merge_says_that_it_was_applied() {
    let mode = ConditionalPutMode::ApiOnly { gap: Duration::from_millis(10) };
    let node = Node::builder().bucket_type("siblings", &RpbBucketProps::default()).conditional_put_mode(mode);
    let (node, riak) = start_in_memory(node, "timeout=500ms").await;
    let (tickets, others) = (riak.typed::<Ticket>(), another_client(&riak).typed::<Ticket>());
    tickets.create(&ticket(1, "sales", Status::Closed)).await.unwrap();
    others.update(1, |_| ()).await.unwrap();
    node.set_delay(Duration::from_millis(200));
    let reopen = tickets.update(1, |ticket| ticket.status.set(Status::Open));
    let (reopened, moved) = tokio::join!(reopen, others.update(1, |ticket| ticket.team = "billing".into()));
    let error = reopened.and(moved).unwrap_err();
    assert!(error.may_have_been_applied() && error.is_timeout(), "{error}");
    assert!(
        error.to_string().contains("was written") && error.to_string().contains("`update(key, |_| ())`"),
        "{error}"
    );

    node.set_delay(Duration::ZERO);
    assert_eq!(ids(tickets.by_queue(("billing", Status::Open)).await), [0; 0]);
    tickets.update(1, |_| ()).await.unwrap();
    assert_eq!(ids(tickets.by_queue(("billing", Status::Open)).await), [1]);
}

#[tokio::test]
async fn a_write_whose_merge_is_refused_says_that_it_was_applied() {
    let riak = connect().await;
    let tickets = riak.typed::<Ticket>();
    partition(&riak, 1).await;
    for source in ["web", "mail"] {
        let mut content = riak.objects().fetch(&tickets.location(1)).await.unwrap().resolve(&Newest).0.unwrap();
        content.usermeta = vec![RpbPair { value: Some(source.into()), ..RpbPair::new("source") }];
        riak.objects().store_blindly(&tickets.location(1), content).await.unwrap();
    }
    let error = tickets.save_blindly(&ticket(1, "sales", Status::Closed)).await.unwrap_err();
    assert!(error.may_have_been_applied() && !error.is_retryable(), "{error}");
    assert!(error.to_string().contains("was written") && error.to_string().contains("`source`"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn merge_siblings_writes_several_objects_at_a_time() {
    let (node, riak) = start_in_memory(Node::builder().bucket_type("siblings", &RpbBucketProps::default()), "").await;
    let tickets = riak.typed::<Ticket>();
    for id in (0..300).chain(0..300) {
        tickets.save_blindly(&ticket(id, "sales", Status::Open)).await.unwrap();
    }
    node.set_delay(Duration::from_millis(20));
    let start = tokio::time::Instant::now();
    assert_eq!(tickets.merge_siblings().await.unwrap(), 300);
    // One object at a time takes 12 s for its reads and puts alone.
    assert!(start.elapsed() < Duration::from_secs(3), "{:?}", start.elapsed());
}

#[tokio::test]
async fn the_advice_for_a_reversed_enum_and_for_an_alias_is_right() {
    #[derive(Clone, Copy, Debug, PartialEq, PartialOrd, Serialize, Deserialize, RiakTerm)]
    enum Priority {
        #[riak(rename = "1-low")]
        Low,
        #[riak(rename = "2-medium")]
        Medium,
        #[riak(rename = "3-high")]
        High,
    }

    type Slot = (String, u32);

    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "tasks", bucket_type = "siblings", index(urgent = Reverse(priority), closed_last = Reverse(status)))]
    #[riak(index(numbered: (Reverse<u8>,) = Self::number))]
    struct Task {
        #[riak(key)]
        id: u32,
        priority: Priority,
        status: Status,
        #[riak(index)]
        slot: Slot,
    }

    impl Task {
        fn number(&self) -> (Reverse<u8>,) {
            (Reverse(self.priority as u8),)
        }
    }

    let tasks = connect().await.typed::<Task>();
    for (id, priority) in (0..).zip([Priority::Low, Priority::Medium, Priority::High]) {
        tasks.create(&Task { id, priority, status: Status::Open, slot: ("ada".into(), id) }).await.unwrap();
    }
    assert_eq!(tasks.by_numbered(..).keys().all().await.unwrap(), [2, 1, 0]);
    assert_eq!(tasks.index::<(Reverse<Priority>,)>("urgent", ..).keys().all().await.unwrap(), [2, 1, 0]);
    assert_eq!(tasks.by_slot(Parts(("ada",))).keys().all().await.unwrap(), [0, 1, 2]);
}

/// The environment variable `PAGED_OBJECTS` sets the number of objects.
#[tokio::test]
async fn a_page_takes_as_many_requests_as_with_a_plain_index() {
    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "paged", bucket_type = "siblings", index(queue = (team, status, Reverse(id))))]
    struct Paged {
        #[riak(key, index)]
        id: u32,
        team: u32,
        status: Status,
    }

    let riak = Recorded::client(&connect().await);
    let objects = riak.typed::<Paged>();
    for id in 0..std::env::var("PAGED_OBJECTS").map_or(400, |count| count.parse().unwrap()) {
        let status = if id % 2 == 0 { Status::Open } else { Status::Closed };
        objects.save_blindly(&Paged { id, team: id % 3, status }).await.unwrap();
    }
    // The first query of a process also checks that the bucket type exists.
    objects.by_id(0).await.unwrap();
    riak.carrier().take_codes();
    assert_eq!(objects.by_id(100..).page(20).await.unwrap().objects.len(), 20);
    let plain = riak.carrier().take_codes();
    assert_eq!(objects.by_queue((1, Status::Open)).page(20).await.unwrap().objects.len(), 20);
    assert_eq!((plain.len(), riak.carrier().take_codes()), (21, plain));
}
