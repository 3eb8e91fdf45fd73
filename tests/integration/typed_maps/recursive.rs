//! Generic maps that contain or name themselves.

use std::collections::{BTreeMap, HashMap};
use std::hash::RandomState;
use std::marker::PhantomData;

use riak_client::data_type::MapFieldType;
use riak_client::riak_dt::{MapEntry, MapUpdate};
use riak_client::typed::{MapValue, ValueFault};
use riak_client::{Counter, RiakMap};

use crate::{another_client, block_on, connect};

#[derive(Clone, Debug, Default, PartialEq, RiakMap)]
struct Folder<T> {
    #[riak(last_write_wins)]
    note: T,
    children: BTreeMap<String, Folder<T>>,
}

/// Stores a map, and returns what a read finds.
async fn store_and_read<T: RiakMap + Clone + Send + Sync>(map: &T) -> T {
    let riak = connect().await;
    let stored = riak.typed_map::<T>("recursive", "k");
    stored.edit(|stored| stored.clone_from(map)).await.unwrap();
    stored.get().await.unwrap().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_edits_of_a_tree_are_merged() {
    let riak = connect().await;
    let root = riak.typed_map::<Folder<Counter>>("folders", "root");
    let visit = |root: &mut Folder<Counter>| {
        root.children.entry("a".into()).or_default().children.entry("b".into()).or_default().note += 1;
    };
    let edit = root.edit(|mine| {
        block_on(another_client(&riak).typed_map("folders", "root").edit(visit)).unwrap();
        visit(mine);
    });
    edit.await.unwrap();
    assert_eq!(root.get().await.unwrap().unwrap().children["a"].children["b"].note.value(), 2);
}

#[tokio::test]
async fn keys_and_hashers_may_be_parameters() {
    #[derive(Clone, Default, RiakMap)]
    struct Tree<A, B, S> {
        #[riak(last_write_wins)]
        size: u32,
        groups: Option<std::collections::BTreeMap<A, HashMap<B, Self, S>>>,
    }

    let leaves = HashMap::from([("leaf".to_owned(), Tree { size: 1, groups: None })]);
    let tree: Tree<u8, String, RandomState> = Tree { size: 2, groups: Some([(7, leaves)].into()) };
    let read = store_and_read(&tree).await;
    assert_eq!((read.size, read.groups.unwrap()[&7]["leaf"].size), (2, 1));
}

#[tokio::test]
async fn a_member_may_name_the_lifetime_of_the_struct() {
    #[derive(Clone, Default, RiakMap)]
    struct Section<'a> {
        #[riak(skip)]
        source: &'a str,
        /// The type declares a lifetime of its own.
        #[riak(last_write_wins)]
        length: <for<'x> fn(&'x str) as Measure>::Output,
        parts: BTreeMap<String, Section<'a>>,
    }

    trait Measure {
        type Output;
    }

    impl Measure for fn(&str) {
        type Output = u32;
    }

    let source = String::from("text");
    let part = Section { source: &source, length: 4, parts: BTreeMap::new() };
    let read = store_and_read(&Section { parts: [("one".into(), part)].into(), ..Section::default() }).await;
    assert_eq!((read.parts["one"].source, read.parts["one"].length), ("", 4));
}

trait Entity {}

/// A field of a map only if `T` is an [`Entity`].
#[derive(Clone, Debug, Default, PartialEq)]
struct Id<T>(u32, PhantomData<T>);

impl<T: Entity> MapValue for Id<T> {
    const TYPE: MapFieldType = MapFieldType::Register;
    const DEFAULT_IS_NOTHING: bool = true;

    fn read(stored: &MapEntry) -> Result<Self, ValueFault> {
        u32::read(stored).map(|id| Self(id, PhantomData))
    }

    fn change(&self, stored: Option<&MapEntry>, update: MapUpdate) -> Option<MapUpdate> {
        self.0.change(stored, update)
    }
}

mod other {
    pub(super) type HashMap<K, V> = std::collections::BTreeMap<K, super::Id<V>>;
}

mod collections {
    pub(super) type HashMap<K, V> = super::other::HashMap<K, V>;
}

/// Cannot be used as a map, but the declaration has to compile, although `B` has no `MapValue` bound.
#[derive(Default, RiakMap)]
struct _Swapped<A, B> {
    first: A,
    #[riak(skip)]
    second: B,
    children: BTreeMap<String, _Swapped<B, A>>,
}

#[tokio::test]
async fn a_member_that_only_names_the_type_keeps_its_bound() {
    #[derive(Clone, Debug, Default, PartialEq, RiakMap)]
    struct Folder<T> {
        parent: Option<Id<Self>>,
        links: BTreeMap<String, Id<Folder<T>>>,
        /// Another type with the same name.
        others: BTreeMap<String, self::Folder<T>>,
    }

    impl Entity for Folder<u8> {}

    let folder = Folder::<u8> {
        parent: Some(Id(1, PhantomData)),
        links: [("link".into(), Id(2, PhantomData))].into(),
        others: [("other".into(), self::Folder { note: 3, children: BTreeMap::new() })].into(),
    };
    assert_eq!(store_and_read(&folder).await, folder);
}

#[tokio::test]
async fn another_type_named_hash_map_keeps_its_bound() {
    #[derive(Clone, Debug, Default, PartialEq, RiakMap)]
    struct Page<T> {
        #[riak(last_write_wins)]
        title: T,
        links: other::HashMap<u8, Self>,
    }

    impl Entity for Page<u8> {}

    let page = Page { title: 1_u8, links: [(2, Id(3, PhantomData))].into() };
    assert_eq!(store_and_read(&page).await, page);
}

#[tokio::test]
async fn a_hash_map_in_the_users_module_collections_keeps_its_bound() {
    #[derive(Clone, Debug, Default, PartialEq, RiakMap)]
    struct Page<T> {
        #[riak(last_write_wins)]
        title: T,
        links: self::collections::HashMap<u8, Self>,
        backlinks: collections::HashMap<u8, Self>,
    }

    impl Entity for Page<u8> {}

    let links = || [(2, Id(3, PhantomData))].into();
    let page = Page { title: 1_u8, links: links(), backlinks: links() };
    assert_eq!(store_and_read(&page).await, page);
}
