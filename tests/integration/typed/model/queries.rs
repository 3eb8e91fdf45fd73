//! Compares each form of query with the model.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::ops::RangeBounds;

use fastrand::Rng;
use futures_util::future::LocalBoxFuture;
use riak_client::typed::{IndexQuery, TermKind, TermRange, Terms};
use riak_client::{Inputs, MapReduceError, Riak, RiakTerm, Typed, starting_with};

use super::objects::{KEYS, Model};
use super::order::{Order, Stored};

/// How many queries follow a round of writes.
const QUERIES: usize = 6;

/// Makes random queries.
pub(super) async fn check_some<const MERGES: bool>(
    riak: &Riak,
    orders: &Typed<Stored<MERGES>>,
    model: &Model,
    random: &mut Rng,
) {
    for _ in 0..QUERIES {
        let queries = Queries { riak, orders, model, page_size: random.u32(1..4) };
        let random = &mut random.fork();
        match random.u8(..21) {
            0 => queries.of_random_range("cents", |order| &order.cents, random),
            1 => queries.of_random_range("customer", |order| &order.customer, random),
            2 => queries.of_random_range("token", |order| &order.token, random),
            3 => queries.of_random_range("is_gift", |order| &order.is_gift, random),
            4 => queries.of_random_range("device", |order| &order.device, random),
            5 => queries.of_random_range("total", |order| &order.total, random),
            6 => queries.of_random_range("placed", |order| &order.placed, random),
            7 => queries.of_random_range("shipped", |order| &order.shipped, random),
            8 => queries.of_random_range("due", |order| &order.due, random),
            9 => queries.of_random_range("status", |order| &order.status, random),
            10 => queries.of_random_range("version", |order| &order.version, random),
            11 => queries.of_random_range("rank", |order| &order.rank, random),
            12 => queries.of_random_range("shelves", |order| &order.shelves, random),
            13 => queries.of_random_range("tags", |order| &order.tags, random),
            14 => queries.of_random_range("views", |order| &order.views, random),
            15 => queries.of_random_range("flags", |order| &order.flags, random),
            16 => queries.of_random_range("$key", |order| &order.id, random),
            17 => {
                let query = || orders.index::<BTreeSet<String>>("tags", starting_with("a"));
                queries.check(Case::new("tags", |order| &order.tags, query, |tag: &String| tag.starts_with('a')))
            }
            18 => queries.of_random_range("größe", |order| &order.cents, random),
            19 => queries.of_random_range("labels", |order| &order.labels, random),
            _ => queries.check(Case::new("$bucket", |order| &order.id, || orders.all(), |_| true)),
        }
        .await;
    }
}

type Query<const MERGES: bool, I> = IndexQuery<Stored<MERGES>, I>;

/// A query, and the same selection for the model.
struct Case<'a, const MERGES: bool, I: Terms> {
    index: &'static str,
    member: fn(&Order) -> &I,
    query: Box<dyn Fn() -> Query<MERGES, I::Term> + 'a>,
    contains: Box<Contains<'a, I::Term>>,
}

type Contains<'a, T> = dyn Fn(&T) -> bool + 'a;

impl<'a, const MERGES: bool, I: Terms> Case<'a, MERGES, I> {
    fn new(
        index: &'static str,
        member: fn(&Order) -> &I,
        query: impl Fn() -> Query<MERGES, I::Term> + 'a,
        contains: impl Fn(&I::Term) -> bool + 'a,
    ) -> Self {
        Self { index, member, query: Box::new(query), contains: Box::new(contains) }
    }

    fn of_range(
        orders: &'a Typed<Stored<MERGES>>,
        index: &'static str,
        member: fn(&Order) -> &I,
        range: impl TermRange<I::Term> + RangeBounds<I::Term> + Clone + Debug + 'a,
    ) -> Self
    where
        I::Term: PartialOrd,
    {
        println!("{index}: {range:?}");
        let for_model = range.clone();
        Self::new(index, member, move || orders.index::<I>(index, range.clone()), move |term| for_model.contains(term))
    }

    /// Returns the terms of these orders that are in the range.
    fn terms_in_range<'o>(&self, orders: impl IntoIterator<Item = &'o Order>) -> BTreeSet<SortableTerm>
    where
        I: 'o,
    {
        let terms = orders.into_iter().flat_map(|order| (self.member)(order).terms());
        terms.filter(|term| (self.contains)(term)).map(|term| self.sortable(term)).collect()
    }

    fn is_of_keys(&self) -> bool {
        self.index.starts_with('$')
    }

    fn sortable(&self, term: &I::Term) -> SortableTerm {
        let term = term.to_term();
        if I::Term::KIND == TermKind::Integer && !self.is_of_keys() {
            return SortableTerm::Number(term.to_str().unwrap().parse().unwrap());
        }
        SortableTerm::Bytes(term.to_vec())
    }
}

/// A term that is sorted as in Riak.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum SortableTerm {
    Number(i128),
    Bytes(Vec<u8>),
}

/// The terms of an object that are in the range of a query.
struct Listed<'a> {
    merged: &'a Order,
    of_merged: BTreeSet<SortableTerm>,
    of_siblings: BTreeSet<SortableTerm>,
}

#[derive(Clone, Copy)]
struct Queries<'a, const MERGES: bool> {
    riak: &'a Riak,
    orders: &'a Typed<Stored<MERGES>>,
    model: &'a Model,
    page_size: u32,
}

// The futures are boxed, so that those of all types of terms have one type.
impl<'a, const MERGES: bool> Queries<'a, MERGES> {
    fn of_random_range<I: Terms<Term: Clone + Debug + PartialOrd> + 'a>(
        self,
        index: &'static str,
        member: fn(&Order) -> &I,
        random: &mut Rng,
    ) -> LocalBoxFuture<'a, ()> {
        let mut random_term = || loop {
            let order = Order::random(random.choice(KEYS).unwrap(), 0, random);
            if let Some(term) = member(&order).terms().next() {
                break term.clone();
            }
        };
        let (first, last) = (random_term(), random_term());
        self.check(match random.u8(..5) {
            0 => Case::of_range(self.orders, index, member, first.clone()..=first),
            1 => Case::of_range(self.orders, index, member, first..=last),
            2 => Case::of_range(self.orders, index, member, first..),
            3 => Case::of_range(self.orders, index, member, ..=last),
            _ => Case::of_range(self.orders, index, member, ..),
        })
    }

    fn check<I: Terms + 'a>(self, case: Case<'a, MERGES, I>) -> LocalBoxFuture<'a, ()> {
        Box::pin(async move {
            let listed = self.model.values().map(|object| Listed {
                merged: &object.merged,
                of_merged: case.terms_in_range([&object.merged]),
                of_siblings: case.terms_in_range(if case.is_of_keys() { &object.siblings } else { &object.with_terms }),
            });
            let listed: Vec<_> = listed.filter(|object| !object.of_siblings.is_empty()).collect();
            self.check_keys(&case, &listed).await;
            let entries = listed.iter().map(|object| object.of_siblings.len()).sum();
            let selected: Vec<_> = listed.into_iter().filter(|object| !object.of_merged.is_empty()).collect();
            self.check_objects(&case, &selected, entries).await;
            Self::check_terms(&case, &selected).await;
        })
    }

    /// Checks the forms that read no objects, and so find each object with a sibling in the range.
    async fn check_keys<I: Terms>(self, case: &Case<'a, MERGES, I>, listed: &[Listed<'_>]) {
        let expected: BTreeSet<u32> = listed.iter().map(|object| object.merged.id).collect();
        let mut keys: BTreeSet<u32> = (case.query)().keys().all().await.unwrap().into_iter().collect();
        if case.is_of_keys() {
            // Deleted objects are listed until Riak removes them, which can happen at any time.
            keys.retain(|id| self.model.contains_key(id));
            return assert_eq!(keys, expected);
        }
        assert_eq!(keys, expected);
        let job = self.riak.map_reduce_over(Inputs::query((case.query)())).reduce_set_union().reduce_count_inputs();
        match job.all::<usize>().await {
            Ok(count) => assert_eq!(count, [expected.len()]),
            Err(MapReduceError::Job(reason)) => {
                let may_be_refused = ["token", "total", "status", "version", "rank"].contains(&case.index);
                assert!(may_be_refused || expected.is_empty() && reason.contains("no term is in"), "{reason}");
            }
            Err(error) => panic!("{error}"),
        }
    }

    async fn check_objects<I: Terms>(self, case: &Case<'a, MERGES, I>, selected: &[Listed<'_>], entries: usize) {
        let in_order_of = |term: fn(&Listed<'_>) -> Option<SortableTerm>| {
            let mut in_order: Vec<_> = selected.iter().collect();
            in_order.sort_by_key(|object| (term(object), object.merged.id.to_string()));
            in_order.iter().map(|object| object.merged.clone()).collect::<Vec<_>>()
        };
        let assert_found = |found: Vec<Stored<MERGES>>, expected: &[Order], form: &str| {
            let found: Vec<_> = found.into_iter().map(Stored::into_order).collect();
            let ids = |orders: &[Order]| orders.iter().map(|order| order.id).collect::<Vec<_>>();
            assert_eq!(ids(&found), ids(expected), "{form}");
            assert_eq!(found, expected, "{form}");
        };
        assert_found((case.query)().await.unwrap(), &in_order_of(|object| object.of_siblings.first().cloned()), "all");

        let expected = in_order_of(|Listed { of_merged, of_siblings, .. }| {
            of_merged.intersection(of_siblings).next().or(of_siblings.first()).cloned()
        });
        let (mut on_pages, mut next) = (Vec::new(), None);
        loop {
            let page = (case.query)().after(next).page(self.page_size).await.unwrap();
            // Riak lists at most one deleted object for each key, and one entry for each term of each sibling.
            let may_be_short = page.next.is_none() || entries + KEYS.len() >= 20 * self.page_size as usize;
            let size = u32::try_from(page.objects.len()).unwrap();
            assert!(size == self.page_size || (size < self.page_size && may_be_short), "a page of {size}");
            on_pages.extend(page.objects);
            next = page.next;
            if next.is_none() {
                break assert_found(on_pages, &expected, "pages");
            }
            let mut rest = (case.query)().after(next.clone()).await.unwrap();
            // A stream has another order than pages.
            rest.sort_by_key(|found| expected.iter().position(|order| order.id == found.0.id));
            assert_found(rest, &expected[on_pages.len()..], "the stream after a page");
        }
    }

    async fn check_terms<I: Terms>(case: &Case<'a, MERGES, I>, selected: &[Listed<'_>]) {
        let mut expected = Vec::new();
        for Listed { merged, of_merged, of_siblings } in selected {
            let mut terms: BTreeSet<_> = of_merged.intersection(of_siblings).collect();
            if !of_merged.contains(of_siblings.first().unwrap()) {
                terms.extend(of_merged.first());
            }
            expected.extend(terms.into_iter().map(|term| (merged.id, term.clone())));
        }
        let found = (case.query)().with_terms().all().await.unwrap();
        let mut found: Vec<_> = found.iter().map(|(term, order)| (order.0.id, case.sortable(term))).collect();
        found.sort();
        assert_eq!(found, expected);
    }
}
