//! Constants that users add to derived types, directly or with a trait, do not replace the constants of our traits.

/// Declares a type of each kind, and tests them. `$add` is the macro that gives them constants.
macro_rules! declare_and_test {
    ($add:ident) => {
        use std::collections::BTreeSet;

        use riak_client::typed::{check_map_round_trip, check_round_trip};
        use riak_client::{RiakMap, RiakObject, RiakTerm};
        use riak_runtime::json::ProtoJson;
        use riak_runtime::{Blob, Message, Request, RiakMessage};

        #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
        #[riak(code = 240, response = Page<Item>, stream, done = done, borrowed = ListRef)]
        struct List {
            #[riak(tag = 1, enum)]
            order: Option<Order>,
            #[riak(oneof, tags(2, 3))]
            filter: Option<Filter>,
            #[riak(tag = 4, timeout)]
            timeout: Option<u32>,
        }

        #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
        #[riak(code = 240, response = Page<Item>, stream, done = done, owned = List)]
        struct ListRef<'a> {
            #[riak(tag = 1, enum)]
            order: Option<Order>,
            #[riak(oneof, tags(2, 3))]
            filter: Option<FilterRef<'a>>,
            #[riak(tag = 4, timeout)]
            timeout: Option<u32>,
        }

        #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
        #[riak(code = 241)]
        struct Page<M> {
            #[riak(tag = 1)]
            first: M,
            #[riak(tag = 2)]
            done: Option<bool>,
        }

        #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
        struct Item(#[riak(tag = 1)] Blob);

        #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
        #[riak(enum)]
        enum Order {
            #[default]
            Oldest = 0,
        }

        #[derive(Clone, Debug, PartialEq, RiakMessage)]
        #[riak(oneof)]
        enum Filter {
            #[riak(tag = 2)]
            Prefix(String),
            #[riak(tag = 3)]
            Like(Item),
        }

        #[derive(Clone, Debug, PartialEq, RiakMessage)]
        #[riak(oneof, owned = Filter)]
        enum FilterRef<'a> {
            #[riak(tag = 2)]
            Prefix(&'a str),
            #[riak(tag = 3)]
            Like(Item),
        }

        #[derive(Clone, Debug, PartialEq, RiakMessage)]
        #[riak(frames)]
        enum Frames {
            List(List),
            Page(Page<Item>),
        }

        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, RiakTerm)]
        struct Id(u64);

        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, RiakTerm)]
        #[riak(text)]
        struct Code(u64);

        #[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, RiakTerm)]
        enum Plan {
            #[default]
            Free,
        }

        #[derive(Clone, Debug, Default, PartialEq, RiakObject)]
        #[riak(bucket = "items", bucket_type = "accounts", format = protobuf)]
        struct Stored {
            #[riak(key)]
            id: Id,
            #[riak(index, merge = max)]
            plan: Plan,
            #[riak(value, merge = immutable)]
            item: Item,
        }

        #[derive(Clone, Debug, Default, PartialEq, RiakMap)]
        #[riak(bucket_type = "carts")]
        struct Cart {
            #[riak(last_write_wins)]
            owner: Id,
            codes: BTreeSet<Code>,
        }

        with_names_of_constants!($add: List, ListRef<'_>, Page<Item>, Item, Order, Filter, FilterRef<'_>, Frames);
        with_names_of_constants!($add: Id, Code, Plan, Stored, Cart);

        #[test]
        fn messages_keep_their_names_and_operations() {
            let list = List { order: Some(Order::Oldest), filter: Some(Filter::Prefix("a".into())), timeout: None };
            crate::assert_round_trips(&list);
            let json = serde_json::to_string(&ProtoJson(&list)).unwrap();
            assert_eq!(serde_json::from_str::<ProtoJson<List>>(&json).unwrap().0, list);
            let error = serde_json::from_str::<ProtoJson<List>>(r#"{"size":1}"#).unwrap_err().to_string();
            assert!(error.contains(<List as Message>::NAME), "{error}");
            assert_eq!(<ListRef<'_> as Request>::OPERATION.response, 241);
            assert_eq!([Frames::List(list).code(), Frames::Page(Page::default()).code()], [240, 241]);
        }

        #[test]
        fn objects_and_maps_keep_their_buckets_and_values() {
            assert_eq!(<Stored as RiakObject>::BUCKET, "items");
            assert_eq!(<Cart as RiakMap>::BUCKET_TYPE, "carts");
            assert_eq!(check_round_trip([Stored { id: Id(7), ..Stored::default() }]), Ok(()));
            assert_eq!(check_map_round_trip([Cart { owner: Id(7), codes: [Code(8)].into() }]), Ok(()));
        }
    };
}

/// Calls `$add` for each type, with the names of all constants in the traits of the runtime and the client.
macro_rules! with_names_of_constants {
    ($add:ident: $($ty:ty),*) => {$(
        $add! {
            $ty: NAME BEHIND BUCKET BUCKET_TYPE CODE CONTENT_TYPE DECLARATION DECLARED_VALUES DEFAULT_IS_NOTHING
            DESCRIPTION FIELD FIELDS FLAGS HAS_INTEGER_REGISTERS KIND LEAST MARKS MEMBERS MERGE NUMBERS OPERATION
            ORDER SEVERAL ONEOF_0_TAGS TABLE TYPE
        }
    )*};
}

mod inherent {
    macro_rules! add_constants {
        ($ty:ty: $($name:ident)*) => {
            #[allow(dead_code, reason = "only the names matter")]
            impl $ty {
                $(const $name: &'static str = "own";)*
            }
        };
    }

    declare_and_test!(add_constants);
}

mod of_a_trait {
    macro_rules! declare_trait {
        ($_:ty: $($name:ident)*) => {
            #[allow(dead_code, reason = "only the names matter")]
            trait Event {
                $(const $name: &'static str = "own";)*
            }
        };
    }

    macro_rules! implement_trait {
        ($ty:ty: $($_:ident)*) => {
            impl Event for $ty {}
        };
    }

    with_names_of_constants!(declare_trait: ());
    declare_and_test!(implement_trait);
}
