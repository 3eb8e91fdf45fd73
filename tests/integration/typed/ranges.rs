//! A range query returns the values in the range by Rust's order, whatever order Riak has for their terms.

use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::fmt::Debug;
use std::net::IpAddr;
use std::ops::RangeBounds;
use std::slice;

use riak_client::riak::RpbPair;
use riak_client::riak_kv::RpbContent;
use riak_client::typed::{IndexQuery, Order, TermKind, TermRange, ValueFault};
use riak_client::{Blob, Location, Riak, RiakObject, RiakTerm, starting_with};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::connect;

/// An object with an index and a key of the type `T`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "things")]
struct Thing<T> {
    #[riak(key)]
    value: T,
    #[riak(index)]
    same: T,
}

type Query<T> = IndexQuery<Thing<T>, T>;

/// A type that can be the key and the index term of a [`Thing`].
pub(super) trait Term:
    RiakTerm + Serialize + DeserializeOwned + Clone + Debug + PartialOrd + Sync + 'static
{
}

impl<T: RiakTerm + Serialize + DeserializeOwned + Clone + Debug + PartialOrd + Sync + 'static> Term for T {}

/// A query of a range, and the values in that range.
struct Case<T: Term> {
    query: Box<dyn Fn() -> Query<T>>,
    expected: Vec<T>,
    range: String,
}

impl<T: Term> Case<T> {
    /// Returns the cases that query a range by the index and by the key.
    fn of_range(
        riak: &Riak,
        values: &[T],
        range: impl RangeBounds<T> + TermRange<T> + Clone + Debug + 'static,
    ) -> [Self; 2] {
        [true, false].map(|is_by_key| {
            let (things, range) = (riak.typed::<Thing<T>>(), range.clone());
            Self {
                expected: values.iter().filter(|value| range.contains(value)).cloned().collect(),
                range: format!("{range:?}"),
                query: Box::new(
                    move || if is_by_key { things.by_key(range.clone()) } else { things.by_same(range.clone()) },
                ),
            }
        })
    }

    /// Checks that `found` has the expected values, in any order.
    #[track_caller]
    fn assert_found(&self, found: &[T]) {
        let is_complete = self.expected.iter().all(|value| found.contains(value));
        assert!(
            is_complete && found.len() == self.expected.len(),
            "{}: {found:?}, not {:?}",
            self.range,
            self.expected
        );
    }

    /// Checks the results as objects, with their terms, and in pages.
    async fn check_objects(&self) {
        let objects = (self.query)().stream().all().await.unwrap();
        self.assert_found(&objects.into_iter().map(|thing| thing.value).collect::<Vec<_>>());
        let with_terms = (self.query)().with_terms().all().await.unwrap();
        self.assert_found(&with_terms.into_iter().map(|(term, _)| term).collect::<Vec<_>>());
        for size in [1, 3, 100] {
            let (mut found, mut next) = (Vec::new(), None);
            loop {
                let page = (self.query)().after(next).page(size).await.unwrap();
                let is_full = page.objects.len() == size as usize;
                found.extend(page.objects.into_iter().map(|thing| thing.value));
                next = page.next;
                if next.is_none() {
                    break;
                }
                assert!(is_full, "a page is full unless it is the last one");
            }
            self.assert_found(&found);
        }
    }
}

/// Stores an object for each value, and returns the cases of all ranges between two values.
async fn store_cases<T: Term>(values: &[T]) -> Vec<Case<T>> {
    let riak = connect().await;
    let things = riak.typed::<Thing<T>>();
    let mut cases = Vec::from(Case::of_range(&riak, values, ..));
    for first in values {
        things.save_blindly(&Thing { value: first.clone(), same: first.clone() }).await.unwrap();
        cases.extend(Case::of_range(&riak, values, first.clone()..));
        cases.extend(Case::of_range(&riak, values, ..=first.clone()));
        for last in values {
            cases.extend(Case::of_range(&riak, values, first.clone()..=last.clone()));
        }
    }
    for value in values {
        assert_eq!(things.by_same(value).keys().all().await.unwrap(), slice::from_ref(value));
        assert_eq!(things.by_key(value).keys().all().await.unwrap(), slice::from_ref(value));
    }
    cases
}

/// Stores an object for each value, and checks the keys in all ranges between two values.
pub(super) async fn check_all<T: Term>(values: &[T]) {
    for case in store_cases(values).await {
        case.assert_found(&(case.query)().keys().all().await.unwrap());
    }
}

/// Three types suffice, because these results depend on a type only by whether Riak or the client selects the terms.
#[tokio::test]
async fn objects_terms_and_pages_are_those_in_the_range() {
    for case in store_cases(&[-10, -9, 0, 7, 10, 100]).await {
        case.check_objects().await;
    }
    for case in store_cases(&[Priority::Low, Priority::Medium, Priority::High, Priority::Urgent]).await {
        case.check_objects().await;
    }
    for case in store_cases(&["a", "ab", "b"].map(String::from)).await {
        case.check_objects().await;
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, RiakTerm)]
enum Priority {
    Low,
    Medium,
    #[riak(rename = "HIGH")]
    High,
    Urgent,
}

#[tokio::test]
async fn variants_are_in_the_order_of_their_declaration() {
    check_all(&[Priority::Low, Priority::Medium, Priority::High, Priority::Urgent]).await;
}

/// As text, the address 10.0.0.10 is before 10.0.0.9.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd, Serialize, Deserialize, RiakTerm)]
#[riak(text)]
struct Address(IpAddr);

#[tokio::test]
async fn terms_of_parsed_values_are_ordered_like_the_values() {
    let address = |text: &str| Address(text.parse().unwrap());
    check_all(&["9.0.0.1", "10.0.0.9", "10.0.0.10", "10.0.0.200", "::1"].map(address)).await;
}

/// Riak orders keys as text.
#[tokio::test]
async fn numeric_keys_are_ordered_as_numbers() {
    #[derive(Clone, Copy, Debug, PartialEq, PartialOrd, Serialize, Deserialize, RiakTerm)]
    struct Number(u64);

    check_all(&[-10, -9, 0, 7, 10, 100]).await;
    check_all(&[2, 10, 11, u64::MAX].map(Number)).await;
    let riak = connect().await;
    let things = riak.typed::<Thing<u32>>();
    for value in [9, 10, 11] {
        things.save_blindly(&Thing { value, same: value }).await.unwrap();
    }
    assert_eq!(things.by_key(9..11).keys().all().await.unwrap().len(), 2);
    assert_eq!(things.by_key(..10).keys().all().await.unwrap(), [9]);
}

#[tokio::test]
async fn keys_beyond_the_greatest_i128_are_ordered_as_numbers() {
    #[derive(Clone, Copy, Debug, PartialEq, PartialOrd, Serialize, Deserialize, RiakTerm)]
    struct Id(u128);

    let greatest = i128::MAX.unsigned_abs();
    let values = [7, greatest, greatest + 1, 0xa << 124, 0xb << 124, u128::MAX];
    for case in store_cases(&values).await {
        case.check_objects().await;
    }
    check_all(&values).await;
    check_all(&values.map(Id)).await;
    check_all(&[i128::MIN, i128::MIN + 1, -1, i128::MAX - 1, i128::MAX]).await;
}

/// The derived `PartialOrd` compares the discriminants, so `Poor` is the least variant.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd, Serialize, Deserialize, RiakTerm)]
enum Grade {
    Best = 3,
    Fair = 2,
    Poor = 1,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize, RiakTerm)]
enum Size {
    Big,
    Small,
}

impl PartialOrd for Size {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        (*other as u8).partial_cmp(&(*self as u8))
    }
}

/// Has the order of its inner type.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd, Serialize, Deserialize, RiakTerm)]
struct Shirt(Size);

/// Implements index terms itself.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd, Serialize, Deserialize)]
struct Year(u16);

impl RiakTerm for Year {
    fn to_term(&self) -> Blob {
        self.0.to_string().into()
    }

    fn from_term(term: &Blob) -> Result<Self, ValueFault> {
        Ok(Self(term.to_str()?.parse()?))
    }

    fn order() -> Option<Order<Self>> {
        Some(Self::partial_cmp)
    }
}

#[tokio::test]
async fn a_custom_order_applies() {
    check_all(&[Grade::Poor, Grade::Fair, Grade::Best]).await;
    check_all(&[Size::Small, Size::Big]).await;
    check_all(&[Shirt(Size::Small), Shirt(Size::Big)]).await;
    check_all(&[Year(476), Year(999), Year(1453), Year(2026)]).await;
}

#[tokio::test]
async fn a_hand_written_impl_needs_an_order_if_its_terms_sort_differently() {
    /// The key of a customer's order, with terms such as `ada/7`.
    #[derive(Clone, Debug, PartialEq, PartialOrd, Serialize, Deserialize)]
    struct OrderId<const HAS_ORDER: bool>(String, u32);

    impl<const HAS_ORDER: bool> RiakTerm for OrderId<HAS_ORDER> {
        fn to_term(&self) -> Blob {
            format!("{}/{}", self.0, self.1).into()
        }

        fn from_term(term: &Blob) -> Result<Self, ValueFault> {
            let (customer, number) = term.to_str()?.split_once('/').ok_or_else(|| ValueFault::new("no slash"))?;
            Ok(Self(customer.into(), number.parse()?))
        }

        fn order() -> Option<Order<Self>> {
            HAS_ORDER.then_some(Self::partial_cmp)
        }
    }

    check_all(&[2, 7, 10, 11].map(|number| OrderId::<true>("ada".into(), number))).await;

    let (things, id) = (connect().await.typed::<Thing<OrderId<false>>>(), |number| OrderId("ada".into(), number));
    things.replace(&Thing { value: id(7), same: id(7) }).await.unwrap();
    assert_eq!(things.by_key(id(2)..=id(10)).await.unwrap(), []);
}

#[tokio::test]
async fn the_order_of_a_hand_written_impl_also_applies_in_an_integer_index() {
    /// The best rank has the least number.
    #[derive(Clone, Debug, PartialEq, PartialOrd, Serialize, Deserialize)]
    struct Rank(std::cmp::Reverse<u32>);

    impl RiakTerm for Rank {
        const KIND: TermKind = TermKind::Integer;

        fn to_term(&self) -> Blob {
            self.0.0.to_term()
        }

        fn from_term(term: &Blob) -> Result<Self, ValueFault> {
            u32::from_term(term).map(std::cmp::Reverse).map(Self)
        }

        fn order() -> Option<Order<Self>> {
            Some(Self::partial_cmp)
        }
    }

    check_all(&[10, 2, 1].map(std::cmp::Reverse).map(Rank)).await;
}

#[tokio::test]
async fn keys_that_are_numbers_need_no_hand_written_order() {
    #[derive(Clone, Debug, PartialEq, PartialOrd, Serialize, Deserialize)]
    struct Floor(u32);

    impl RiakTerm for Floor {
        const KIND: TermKind = TermKind::Integer;

        fn to_term(&self) -> Blob {
            self.0.to_term()
        }

        fn from_term(term: &Blob) -> Result<Self, ValueFault> {
            u32::from_term(term).map(Self)
        }

        fn order() -> Option<Order<Self>> {
            None
        }
    }

    check_all(&[2, 9, 10, 100].map(Floor)).await;
}

/// Orders texts by their length first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakTerm)]
struct Version(String);

impl PartialOrd for Version {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        (self.0.len(), &self.0).partial_cmp(&(other.0.len(), &other.0))
    }
}

/// Orders numbers in reverse.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakTerm)]
struct Rank(u8);

impl PartialOrd for Rank {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        other.0.partial_cmp(&self.0)
    }
}

#[tokio::test]
async fn a_hand_written_order_of_a_struct_applies() {
    #[derive(Clone, Debug, PartialEq, PartialOrd, Serialize, Deserialize, RiakTerm)]
    struct Seat(Rank);

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakTerm)]
    #[riak(text)]
    struct Letter(char);

    impl PartialOrd for Letter {
        fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
            other.0.partial_cmp(&self.0)
        }
    }

    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakTerm)]
    struct Reversed<T: PartialOrd>(T);

    impl<T: PartialOrd> PartialOrd for Reversed<T> {
        fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
            other.0.partial_cmp(&self.0)
        }
    }

    check_all(&[10, 9].map(Reversed)).await;
    check_all(&["1.2", "1.9", "1.10", "1.11"].map(|text| Version(text.into()))).await;
    check_all(&[10, 9, 1].map(Rank)).await;
    check_all(&[10, 9, 1].map(Rank).map(Seat)).await;
    check_all(&['b', 'a'].map(Letter)).await;
}

#[test]
fn a_derived_order_is_that_of_the_member_and_costs_nothing() {
    #[derive(PartialEq, PartialOrd, RiakTerm)]
    struct Name(String);

    #[derive(PartialEq, PartialOrd)]
    // Another attribute.
    #[derive(riak_client::RiakTerm)]
    struct Age(u8);

    macro_rules! id {
        ($name:ident) => {
            #[derive(RiakTerm, PartialEq, PartialOrd)]
            struct $name(String);
        };
    }
    id!(ShopId);

    assert!(Name::order().is_none() && ShopId::order().is_none() && Age::order_in_integer_index().is_none());
}

#[test]
fn an_attribute_says_that_a_struct_sorts_like_its_member() {
    #[derive(PartialEq, RiakTerm)]
    #[cfg_attr(test, derive(PartialOrd))]
    #[riak(sorts_like_member)]
    struct Age(u8);

    #[derive(PartialEq, RiakTerm)]
    #[cfg_attr(test, derive(PartialOrd))]
    #[riak(sorts_like_member)]
    struct Urgency(Priority);

    assert!(Age::order_in_integer_index().is_none());
    // A member keeps an order of its own.
    assert!(Urgency::order().is_some());
}

/// With these types, the client reads only the terms in the range.
#[test]
fn terms_that_ascend_with_their_values_need_no_order() {
    #[derive(RiakTerm)]
    enum Status {
        Open,
        Paid,
        Sent,
    }
    /// Stands for the type of another crate.
    struct Uuid;

    impl std::fmt::Display for Uuid {
        fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            f.write_str("00000000-0000-0000-0000-000000000000")
        }
    }

    impl std::str::FromStr for Uuid {
        type Err = std::convert::Infallible;

        fn from_str(_: &str) -> Result<Self, Self::Err> {
            Ok(Self)
        }
    }

    #[derive(RiakTerm)]
    #[riak(text)]
    struct UserId(Uuid);
    assert!(Status::order().is_none() && UserId::order().is_none() && String::order().is_none());
    assert_eq!([Status::Open, Status::Paid, Status::Sent].map(|status| status.to_term()), ["Open", "Paid", "Sent"]);
}

#[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "tickets")]
struct Ticket {
    #[riak(key)]
    id: u32,
    #[riak(index = "priority")]
    priorities: BTreeSet<Priority>,
}

#[tokio::test]
async fn an_object_with_several_terms_in_a_range_comes_once() {
    let riak = connect().await;
    let tickets = riak.typed::<Ticket>();
    let both = Ticket { id: 1, priorities: [Priority::Low, Priority::High].into() };
    tickets.replace(&both).await.unwrap();
    tickets.replace(&Ticket { id: 2, priorities: [Priority::Urgent].into() }).await.unwrap();
    let range = || tickets.by_priority(Priority::Low..=Priority::High);
    assert_eq!(range().await.unwrap(), [both]);
    assert_eq!(range().keys().all().await.unwrap(), [1]);
    assert_eq!(range().page(10).await.unwrap().objects.len(), 1);
    let mut terms: Vec<_> = range().with_terms().all().await.unwrap().into_iter().map(|(term, _)| term).collect();
    terms.sort_by(|one, other| one.partial_cmp(other).unwrap());
    assert_eq!(terms, [Priority::Low, Priority::High]);
}

/// Another program may have more variants. Whether they are in the range is unknown.
#[tokio::test]
async fn an_unknown_term_is_an_error_among_the_results() {
    let riak = connect().await;
    let tickets = riak.typed::<Ticket>();
    tickets.replace(&Ticket { id: 1, priorities: [Priority::High].into() }).await.unwrap();
    let index = RpbPair { value: Some("Severe".into()), ..RpbPair::new("priority_bin") };
    let foreign = RpbContent { indexes: vec![index], ..RpbContent::new(r#"{"id": 2, "priorities": []}"#) };
    riak.objects().store_blindly(&Location::new("tickets", "2"), foreign).await.unwrap();
    let range = || tickets.by_priority(Priority::Low..);
    let is_fault = |error: &dyn std::error::Error| {
        let text = error.to_string();
        assert!(text.starts_with("default/tickets/2: `priority_bin`: the stored text is none of"), "{text}");
    };
    let (mut found, mut faults, mut keys) = (0, 0, range().keys());
    while let Some(key) = keys.next().await {
        match key {
            Ok(_) => found += 1,
            Err(error) => {
                is_fault(&error);
                faults += 1;
            }
        }
    }
    assert_eq!((found, faults), (1, 1));
    is_fault(&range().page(10).await.unwrap_err());
    let page = range().page_of_results(10).await.unwrap();
    assert_eq!((page.objects.len(), page.objects.iter().filter(|object| object.is_ok()).count()), (2, 1));
    assert_eq!(tickets.by_priority(Priority::High).keys().all().await.unwrap(), [1]);
}

#[tokio::test]
async fn a_prefix_query_finds_all_terms_with_the_prefix() {
    #[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "orders")]
    struct Receipt {
        #[riak(key)]
        id: String,
        #[riak(index)]
        newest: String,
    }
    let riak = connect().await;
    let orders = riak.typed::<Receipt>();
    let of =
        |customer: &str, rest: &str| Receipt { id: format!("{customer}-{rest}"), newest: format!("{customer}/{rest}") };
    for rest in ["", "1", "~", "~~", "é", "日本", "\u{10ffff}\u{10ffff}"] {
        for customer in ["ad", "ada", "ada0", "adb"] {
            orders.save_blindly(&of(customer, rest)).await.unwrap();
        }
    }
    assert_eq!(orders.by_newest(starting_with("ada/")).keys().all().await.unwrap().len(), 7);
    assert_eq!(orders.by_newest(starting_with("ada/日")).await.unwrap(), [of("ada", "日本")]);
    assert_eq!(orders.by_newest(starting_with("ada")).keys().all().await.unwrap().len(), 14);
    assert_eq!(orders.by_key(starting_with("ada-")).keys().all().await.unwrap().len(), 7);
    assert_eq!(orders.by_newest(starting_with("")).keys().all().await.unwrap().len(), 28);
}
