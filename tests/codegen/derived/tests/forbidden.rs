//! Every derive compiles in a module that forbids the lints that strict crates forbid. In such a module, a warning
//! about emitted code is an error, and so is an `#[allow]` of a forbidden lint.
//!
//! The word `deprecated` in a declaration turns off most lints in its derived code. So each form of each derive also has to
//! be declared without that word.

#[forbid(
    dead_code,
    deprecated,
    elided_lifetimes_in_paths,
    explicit_outlives_requirements,
    let_underscore_drop,
    missing_copy_implementations,
    missing_debug_implementations,
    missing_docs,
    non_snake_case,
    path_statements,
    private_interfaces,
    redundant_lifetimes,
    single_use_lifetimes,
    trivial_casts,
    trivial_numeric_casts,
    unreachable_code,
    unreachable_patterns,
    unreachable_pub,
    unsafe_code,
    unused_assignments,
    unused_import_braces,
    unused_imports,
    unused_lifetimes,
    unused_macro_rules,
    unused_must_use,
    unused_mut,
    unused_parens,
    unused_results,
    unused_variables
)]
#[allow(unfulfilled_lint_expectations)]
#[forbid(clippy::complexity, clippy::pedantic, clippy::perf, clippy::style, clippy::suspicious)]
// `serde`'s derives allow one lint of `clippy::correctness`, so these are its lints for the expressions that derives emit.
#[forbid(
    clippy::absurd_extreme_comparisons,
    clippy::approx_constant,
    clippy::async_yields_async,
    clippy::bad_bit_mask,
    clippy::derive_ord_xor_partial_ord,
    clippy::derived_hash_with_manual_eq,
    clippy::eq_op,
    clippy::erasing_op,
    clippy::ifs_same_cond,
    clippy::impossible_comparisons,
    clippy::ineffective_bit_mask,
    clippy::never_loop,
    clippy::out_of_bounds_indexing,
    clippy::panicking_unwrap,
    clippy::redundant_comparisons,
    clippy::reversed_empty_ranges,
    clippy::self_assignment,
    clippy::unit_cmp,
    clippy::unit_hash
)]
#[forbid(clippy::unwrap_used, clippy::expect_used, clippy::panic)]
mod strict {
    use riak_client::{RiakMap, RiakObject, VClock};
    use serde::{Deserialize, Serialize};

    use without_serde::Plan;

    /// The generated queries of this type are never called.
    #[derive(Debug, Default, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "users", index(oldest = (Reverse(age), name), length: usize = Self::length))]
    struct User {
        #[riak(key)]
        name: String,
        #[riak(index, merge = max)]
        age: u32,
        #[serde(skip)]
        #[riak(meta, merge = immutable)]
        plan: Plan,
        #[riak(merge)]
        address: Address,
        #[serde(skip)]
        #[riak(vclock)]
        clock: Option<VClock>,
    }

    impl User {
        fn length(&self) -> usize {
            self.name.len()
        }
    }

    #[derive(Debug, Default, Serialize, Deserialize, riak_client::Merge)]
    struct Address {
        city: riak_client::Latest<String>,
        #[riak(merge = grow_only)]
        earlier: Vec<String>,
    }

    /// The derive warns about `#[serde(skip)]`, unless `unfulfilled_lint_expectations` is allowed.
    #[derive(Debug, Default, PartialEq, Serialize, Deserialize, RiakMap)]
    struct Account {
        #[serde(skip)]
        password_hash: String,
    }

    /// `serde`'s derives allow these lints, so only a module without `serde`'s derives can forbid the lints.
    #[forbid(non_camel_case_types, non_upper_case_globals, unused_extern_crates, unused_qualifications)]
    #[forbid(clippy::all)]
    pub(super) mod without_serde {
        use std::collections::{BTreeMap, BTreeSet};

        use riak_client::riak_kv::RpbLink;
        use riak_client::typed::check_map_round_trip;
        use riak_client::{Counter, RiakMap, RiakObject, RiakTerm};
        use riak_runtime::{Blob, DecodeError, Message, Owned, RiakMessage};

        #[derive(Clone, Copy, Debug, Default, PartialEq, RiakTerm)]
        pub(super) enum Plan {
            #[default]
            Free,
            #[deprecated]
            Trial,
        }

        #[derive(Debug, Default, RiakObject)]
        #[riak(bucket = "links", format = protobuf)]
        struct Link<T: RiakTerm + Default = Blob> {
            #[riak(key)]
            id: T,
            #[deprecated]
            #[riak(index)]
            age: u32,
            #[riak(value)]
            to: RpbLink,
        }

        #[derive(Debug, Default, PartialEq, RiakMap)]
        struct Cart {
            items: BTreeMap<Id, Counter>,
            tags: BTreeSet<Blob>,
            #[deprecated]
            note: Option<String>,
        }

        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, RiakTerm)]
        struct Id(#[deprecated] u64);

        #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
        #[riak(code = 250, response = Price, retry = "safe", borrowed = PriceOfRef)]
        struct PriceOf {
            #[riak(tag = 1)]
            item: Blob,
            #[deprecated]
            #[riak(tag = 2, enum)]
            currency: Option<Currency>,
            #[riak(oneof, tags(3, 4))]
            discount: Option<Discount>,
        }

        #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
        #[riak(code = 250, response = Price, retry = "safe", owned = PriceOf)]
        struct PriceOfRef<'a> {
            #[riak(tag = 1)]
            item: &'a [u8],
            #[deprecated]
            #[riak(tag = 2, enum)]
            currency: Option<Currency>,
            #[riak(oneof, tags(3, 4))]
            discount: Option<Discount>,
        }

        #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
        #[riak(code = 251)]
        struct Price(#[riak(tag = 1)] u64);

        #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
        #[riak(enum)]
        enum Currency {
            #[default]
            Euro = 0,
        }

        #[derive(Clone, Copy, Debug, PartialEq, RiakMessage)]
        #[riak(oneof)]
        enum Discount {
            #[riak(tag = 3)]
            Percent(u32),
            #[riak(tag = 4)]
            #[deprecated]
            Cents(u64),
        }

        #[derive(Clone, Debug, PartialEq, RiakMessage)]
        #[riak(frames)]
        enum Frames {
            PriceOf(PriceOf),
            Price(Price),
        }

        /// Uses each of the types.
        pub(in super::super) fn check() -> Result<(), DecodeError> {
            let discount = Some(Discount::Percent(5));
            let price = PriceOf { item: "nuts".into(), discount, ..PriceOf::default() };
            assert_eq!(PriceOf::decode_blob(&price.encode_to_vec().into())?, price);
            let frames = [Frames::PriceOf(price), Frames::Price(Price(7))];
            assert_eq!((frames[0].code(), frames[1].code()), (250, 251));
            assert_eq!(check_map_round_trip([Cart::default()]), Ok(()));
            assert_eq!(check_map_round_trip([super::Account { password_hash: "x".into() }]), Ok(()));
            assert_eq!(super::User::default().plan, Plan::Free);
            assert_eq!(Link::<Blob>::default().to, RpbLink::default());
            Ok(())
        }
    }

    #[forbid(non_camel_case_types, non_upper_case_globals, unused_extern_crates, unused_qualifications)]
    #[forbid(clippy::all)]
    pub(super) mod without_deprecated {
        use std::collections::{BTreeMap, BTreeSet};
        use std::marker::PhantomData;

        use riak_client::typed::{check_map_round_trip, check_round_trip};
        use riak_client::{Counter, RiakMap, RiakObject, RiakTerm};
        use riak_runtime::{Blob, Decode, DecodeError, Message, RiakMessage, View};

        #[derive(Clone, Copy, Debug, Default, PartialEq, RiakTerm)]
        enum Plan {
            #[default]
            Free,
        }

        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, RiakTerm)]
        struct Id(u64);

        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, RiakTerm)]
        #[riak(text)]
        struct Code(u64);

        #[derive(Clone, Copy, Debug, Default, PartialEq, RiakTerm)]
        struct Marked<T, M>(T, PhantomData<M>);

        #[derive(Clone, Debug, Default, PartialEq, RiakObject)]
        #[riak(bucket = "prices", format = protobuf, merge = newest)]
        struct Offer<T: RiakTerm + Default = Blob> {
            #[riak(key)]
            id: T,
            #[riak(index)]
            plan: Plan,
            #[riak(value)]
            price: Price,
        }

        #[derive(Clone, Debug, Default, PartialEq, RiakMap)]
        struct Cart<T> {
            items: BTreeMap<Id, Counter>,
            codes: BTreeSet<Code>,
            #[riak(last_write_wins)]
            note: Option<T>,
        }

        #[derive(Clone, Debug, Default, PartialEq, RiakMap)]
        struct Labelled<'a> {
            count: Counter,
            #[riak(skip)]
            label: &'a str,
        }

        #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
        #[riak(code = 250, response = Price, retry = "safe", borrowed = PriceOfRef)]
        struct PriceOf {
            #[riak(tag = 1)]
            item: Blob,
            #[riak(tag = 2, enum)]
            currency: Option<Currency>,
            #[riak(oneof, tags(3, 4))]
            discount: Option<Discount>,
        }

        #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
        #[riak(code = 250, response = Price, retry = "safe", owned = PriceOf)]
        struct PriceOfRef<'a> {
            #[riak(tag = 1)]
            item: &'a [u8],
            #[riak(tag = 2, enum)]
            currency: Option<Currency>,
            #[riak(oneof, tags(3, 4))]
            discount: Option<DiscountRef<'a>>,
        }

        #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
        #[riak(code = 251)]
        struct Price(#[riak(tag = 1)] u64);

        /// Has no owned form.
        #[derive(Debug, Default, PartialEq, RiakMessage)]
        struct Note<'a> {
            #[riak(tag = 1)]
            text: &'a str,
        }

        #[derive(Default, PartialEq, RiakMessage)]
        #[riak(code = 252)]
        struct Page<'a, M> {
            #[riak(tag = 1, secret)]
            token: &'a str,
            #[riak(tag = 2, default = 10)]
            size: Option<u32>,
            #[riak(tag = 3)]
            items: Vec<M>,
            #[riak(oneof, tags(4, 5))]
            next: Option<Next<'a>>,
        }

        #[derive(Debug, Default, PartialEq, RiakMessage)]
        #[riak(code = 253, raw)]
        struct Raw<'a> {
            body: &'a [u8],
        }

        #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
        #[riak(enum)]
        enum Currency {
            #[default]
            Euro = 0,
        }

        #[derive(Clone, Debug, PartialEq, RiakMessage)]
        #[riak(oneof)]
        enum Discount {
            #[riak(tag = 3)]
            Percent(u32),
            #[riak(tag = 4)]
            Coupon(String),
        }

        #[derive(Clone, Debug, PartialEq, RiakMessage)]
        #[riak(oneof, owned = Discount)]
        enum DiscountRef<'a> {
            #[riak(tag = 3)]
            Percent(u32),
            #[riak(tag = 4)]
            Coupon(&'a str),
        }

        #[derive(Debug, PartialEq, RiakMessage)]
        #[riak(oneof)]
        enum Next<'a> {
            #[riak(tag = 4)]
            Key(&'a str),
            #[riak(tag = 5)]
            Offset(u64),
        }

        #[derive(Clone, Debug, PartialEq, RiakMessage)]
        #[riak(frames)]
        enum Frames {
            PriceOf(PriceOf),
            Price(Price),
        }

        /// Uses each of the types.
        pub(in super::super) fn check() -> Result<(), DecodeError> {
            let discount = Some(Discount::Coupon("spring".into()));
            let price = PriceOf { item: "nuts".into(), discount, ..PriceOf::default() };
            assert_eq!(PriceOfRef::decode(&price.encode_to_vec())?.owned(), price);
            let page = Page { token: "x", size: None, items: vec![Note { text: "new" }], next: Some(Next::Key("k")) };
            assert_eq!(Page::decode(&page.encode_to_vec())?, page);
            assert_eq!(page.size(), 10);
            assert_eq!(Raw::decode(b"text")?, Raw { body: b"text" });
            let frames = [Frames::PriceOf(price), Frames::Price(Price(7))];
            assert_eq!((frames[0].code(), frames[1].code()), (250, 251));
            assert_eq!(check_round_trip([Offer { id: Marked(Id(7), PhantomData::<()>), ..Offer::default() }]), Ok(()));
            assert_eq!(check_map_round_trip([Cart { note: Some(Id(7)), ..Cart::default() }]), Ok(()));
            assert_eq!(check_map_round_trip([Labelled::default()]), Ok(()));
            Ok(())
        }
    }
}

#[test]
fn derives_compile_where_lints_are_forbidden() {
    strict::without_serde::check().unwrap();
    strict::without_deprecated::check().unwrap();
}
