//! Compares each form of query with the model.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::ops::RangeBounds;
use std::slice;

use fastrand::Rng;
use futures_util::future::LocalBoxFuture;
use riak_client::typed::{IndexQuery, Matches, Page, TermKind, TermRange, Terms};
use riak_client::{Blob, Inputs, MapReduceError, ObjectError, Riak, RiakTerm, Typed, starting_with};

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
        let case = match random.u8(..21) {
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
                Box::new(TypedCase::new("tags", |order| &order.tags, query, |tag: &String| tag.starts_with('a')))
            }
            18 => queries.of_random_range("größe", |order| &order.cents, random),
            19 => queries.of_random_range("labels", |order| &order.labels, random),
            _ => Box::new(TypedCase::new("$bucket", |order| &order.id, || orders.all(), |_| true)),
        };
        queries.check(&*case).await;
    }
}

/// A query, and the same selection for the model.
struct TypedCase<'a, const MERGES: bool, I: Terms> {
    index: &'static str,
    member: fn(&Order) -> &I,
    query: Box<dyn Fn() -> IndexQuery<Stored<MERGES>, I::Term> + 'a>,
    contains: Box<Contains<'a, I::Term>>,
}

type Contains<'a, T> = dyn Fn(&T) -> bool + 'a;

impl<'a, const MERGES: bool, I: Terms> TypedCase<'a, MERGES, I> {
    fn new(
        index: &'static str,
        member: fn(&Order) -> &I,
        query: impl Fn() -> IndexQuery<Stored<MERGES>, I::Term> + 'a,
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

    fn sortable(&self, term: &I::Term) -> SortableTerm {
        let term = term.to_term();
        if I::Term::KIND == TermKind::Integer && !self.is_of_keys() {
            return SortableTerm::Number(term.to_str().unwrap().parse().unwrap());
        }
        SortableTerm::Bytes(term.to_vec())
    }
}

/// A [`TypedCase`] without the type of its terms, so that the checks are not compiled for each of these types.
trait Case<const MERGES: bool> {
    fn index(&self) -> &'static str;

    fn is_of_keys(&self) -> bool {
        self.index().starts_with('$')
    }

    /// Returns the terms of these orders that are in the range.
    fn terms_in_range(&self, orders: &[Order]) -> BTreeSet<SortableTerm>;

    fn inputs(&self) -> Inputs;

    fn keys(&self) -> Matches<'_, u32>;

    fn objects(&self, after: Option<Blob>) -> Response<'_, Vec<Stored<MERGES>>>;

    fn page(&self, after: Option<Blob>, size: u32) -> Response<'_, Page<Stored<MERGES>>>;

    fn keys_with_terms(&self) -> Response<'_, Vec<(u32, SortableTerm)>>;
}

type Response<'a, T> = LocalBoxFuture<'a, Result<T, ObjectError>>;

impl<const MERGES: bool, I: Terms> Case<MERGES> for TypedCase<'_, MERGES, I> {
    fn index(&self) -> &'static str {
        self.index
    }

    fn terms_in_range(&self, orders: &[Order]) -> BTreeSet<SortableTerm> {
        let mut terms = BTreeSet::new();
        for order in orders {
            for term in (self.member)(order).terms() {
                if (self.contains)(term) {
                    terms.insert(self.sortable(term));
                }
            }
        }
        terms
    }

    fn inputs(&self) -> Inputs {
        Inputs::query((self.query)())
    }

    fn keys(&self) -> Matches<'_, u32> {
        (self.query)().keys()
    }

    fn objects(&self, after: Option<Blob>) -> Response<'_, Vec<Stored<MERGES>>> {
        (self.query)().after(after).into_future()
    }

    fn page(&self, after: Option<Blob>, size: u32) -> Response<'_, Page<Stored<MERGES>>> {
        Box::pin((self.query)().after(after).page(size))
    }

    fn keys_with_terms(&self) -> Response<'_, Vec<(u32, SortableTerm)>> {
        Box::pin(async {
            let found = (self.query)().with_terms().all().await?;
            Ok(found.iter().map(|(term, order)| (order.0.id, self.sortable(term))).collect())
        })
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

impl<'a, const MERGES: bool> Queries<'a, MERGES> {
    fn of_random_range<I: Terms<Term: Clone + Debug + PartialOrd> + 'a>(
        self,
        index: &'static str,
        member: fn(&Order) -> &I,
        random: &mut Rng,
    ) -> Box<dyn Case<MERGES> + 'a> {
        let mut random_term = || loop {
            let order = Order::random(random.choice(KEYS).unwrap(), 0, random);
            if let Some(term) = member(&order).terms().next() {
                break term.clone();
            }
        };
        let (first, last) = (random_term(), random_term());
        Box::new(match random.u8(..5) {
            0 => TypedCase::of_range(self.orders, index, member, first.clone()..=first),
            1 => TypedCase::of_range(self.orders, index, member, first..=last),
            2 => TypedCase::of_range(self.orders, index, member, first..),
            3 => TypedCase::of_range(self.orders, index, member, ..=last),
            _ => TypedCase::of_range(self.orders, index, member, ..),
        })
    }

    async fn check(self, case: &dyn Case<MERGES>) {
        let listed = self.model.values().map(|object| Listed {
            merged: &object.merged,
            of_merged: case.terms_in_range(slice::from_ref(&object.merged)),
            of_siblings: case.terms_in_range(if case.is_of_keys() { &object.siblings } else { &object.with_terms }),
        });
        let listed: Vec<_> = listed.filter(|object| !object.of_siblings.is_empty()).collect();
        self.check_keys(case, &listed).await;
        let entries = listed.iter().map(|object| object.of_siblings.len()).sum();
        let selected: Vec<_> = listed.into_iter().filter(|object| !object.of_merged.is_empty()).collect();
        self.check_objects(case, &selected, entries).await;
        Self::check_terms(case, &selected).await;
    }

    /// Checks the forms that read no objects, and so find each object with a sibling in the range.
    async fn check_keys(self, case: &dyn Case<MERGES>, listed: &[Listed<'_>]) {
        let expected: BTreeSet<u32> = listed.iter().map(|object| object.merged.id).collect();
        let mut keys: BTreeSet<u32> = case.keys().all().await.unwrap().into_iter().collect();
        if case.is_of_keys() {
            // Deleted objects are listed until Riak removes them, which can happen at any time.
            keys.retain(|id| self.model.contains_key(id));
            return assert_eq!(keys, expected);
        }
        assert_eq!(keys, expected);
        let job = self.riak.map_reduce_over(case.inputs()).reduce_count_inputs();
        match job.all::<usize>().await {
            Ok(count) => assert_eq!(count, [expected.len()]),
            Err(MapReduceError::Job(reason)) => {
                let may_be_refused = ["token", "total", "status", "version", "rank"].contains(&case.index());
                assert!(may_be_refused || expected.is_empty() && reason.contains("no term is in"), "{reason}");
            }
            Err(error) => panic!("{error}"),
        }
    }

    async fn check_objects(self, case: &dyn Case<MERGES>, selected: &[Listed<'_>], entries: usize) {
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
        assert_found(
            case.objects(None).await.unwrap(),
            &in_order_of(|object| object.of_siblings.first().cloned()),
            "all",
        );

        let expected = in_order_of(|Listed { of_merged, of_siblings, .. }| {
            of_merged.intersection(of_siblings).next().or(of_siblings.first()).cloned()
        });
        let (mut on_pages, mut next) = (Vec::new(), None);
        loop {
            let page = case.page(next, self.page_size).await.unwrap();
            // Riak lists at most one deleted object for each key, and one entry for each term of each sibling.
            let may_be_short = page.next.is_none() || entries + KEYS.len() >= 20 * self.page_size as usize;
            let size = u32::try_from(page.objects.len()).unwrap();
            assert!(size == self.page_size || (size < self.page_size && may_be_short), "a page of {size}");
            on_pages.extend(page.objects);
            next = page.next;
            if next.is_none() {
                break assert_found(on_pages, &expected, "pages");
            }
            let mut rest = case.objects(next.clone()).await.unwrap();
            // A stream has another order than pages.
            rest.sort_by_key(|found| expected.iter().position(|order| order.id == found.0.id));
            assert_found(rest, &expected[on_pages.len()..], "the stream after a page");
        }
    }

    async fn check_terms(case: &dyn Case<MERGES>, selected: &[Listed<'_>]) {
        let mut expected = Vec::new();
        for Listed { merged, of_merged, of_siblings } in selected {
            let mut terms: BTreeSet<_> = of_merged.intersection(of_siblings).collect();
            if !of_merged.contains(of_siblings.first().unwrap()) {
                terms.extend(of_merged.first());
            }
            expected.extend(terms.into_iter().map(|term| (merged.id, term.clone())));
        }
        let mut found = case.keys_with_terms().await.unwrap();
        found.sort();
        assert_eq!(found, expected);
    }
}
