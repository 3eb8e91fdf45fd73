//! Generic types: messages that contain themselves, bounds that the derive adds, and names in bounds.
#![deny(warnings)]
#![forbid(unsafe_code)]

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::marker::PhantomData;

use riak_runtime::schema::Schema;
use riak_runtime::{Decode, Message, Owned, Request, RiakMessage};

use crate::assert_round_trips;

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Leaf(#[riak(tag = 1)] u32);

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Page<T> {
    #[riak(tag = 1)]
    items: Vec<T>,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Tree<T> {
    #[riak(tag = 1)]
    value: Option<T>,
    #[riak(tag = 2)]
    kids: Vec<Tree<T>>,
    #[riak(tag = 3)]
    named: BTreeMap<u32, Tree<T>>,
    #[riak(tag = 4)]
    boxed: Option<Box<Tree<T>>>,
    #[riak(tag = 5)]
    pages: Option<Page<Tree<T>>>,
    #[riak(tag = 6)]
    same: Vec<Self>,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Counted<const N: usize> {
    #[riak(tag = 1)]
    kids: Vec<Counted<N>>,
    #[riak(tag = 2)]
    five: Option<Box<Counted<5>>>,
}

#[test]
fn a_generic_message_contains_itself() {
    fn owned<M: Owned>(_: &M) {}
    let leaf = || Tree { value: Some(Leaf(3)), ..Tree::default() };
    let tree = Tree {
        value: None,
        kids: vec![leaf(), leaf()],
        named: [(7, leaf())].into(),
        boxed: Some(Box::new(leaf())),
        pages: Some(Page { items: vec![leaf()] }),
        same: vec![leaf()],
    };
    assert_round_trips(&tree);
    owned(&tree);
    assert_round_trips(&Counted::<2> { kids: vec![Counted::default()], five: Some(Box::default()) });
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Higher<T: Clone>(#[riak(tag = 1)] Option<T>)
where
    for<'a> &'a T: Debug;

trait Takes<'a> {}
impl Takes<'_> for () {}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Function<F: for<'a> Takes<'a> + Default>(#[riak(tag = 1)] u32, #[riak(skip)] F);

/// So a packed `Tree<Leaf>` can be unpacked as another tree, which the documentation of `AnyExt` says.
#[test]
fn all_instances_of_a_generic_message_have_one_name() {
    assert_eq!((Tree::<Leaf>::NAME, Page::<Leaf>::NAME), (Tree::<Tree<Leaf>>::NAME, Page::<Tree<Leaf>>::NAME));
}

#[test]
fn bounds_have_lifetimes_of_any_name() {
    assert_round_trips(&Higher(Some(Leaf(3))));
    assert_round_trips(&Function(3, ()));
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Skipping<T> {
    #[riak(tag = 1)]
    number: u32,
    #[riak(skip)]
    skipped: T,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Marked<T>(#[riak(tag = 1)] u32, #[riak(skip)] PhantomData<fn() -> T>);

#[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
#[riak(enum)]
enum Size {
    #[default]
    Small,
    Large,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Enums<E> {
    #[riak(tag = 1, enum)]
    size: Option<Size>,
    #[riak(tag = 2, enum)]
    any: Option<E>,
    #[riak(tag = 3, enum)]
    many: Vec<E>,
    #[riak(tag = 4, enum, packed)]
    sizes: Vec<Size>,
    #[riak(tag = 5, enum)]
    by_number: BTreeMap<u32, E>,
    #[riak(tag = 6, enum)]
    sizes_by_number: BTreeMap<u32, Size>,
    #[riak(tag = 7, enum)]
    required: Size,
}

#[test]
fn derive_adds_bounds_for_parameters() {
    assert_round_trips(&Skipping { number: 3, skipped: 0_u128 });
    assert_round_trips(&Marked::<u8>(3, PhantomData));
    let many = vec![Size::Large];
    let by_number: BTreeMap<u32, Size> = [(1, Size::Large)].into();
    assert_round_trips(&Enums {
        size: Some(Size::Large),
        any: Some(Size::Large),
        many: many.clone(),
        sizes: many,
        by_number: by_number.clone(),
        sizes_by_number: by_number,
        required: Size::Large,
    });
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 240, response = QuestionResp<T>)]
struct QuestionReq<T: Clone>(#[riak(tag = 1)] Option<T>);

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 241)]
struct QuestionResp<T>(#[riak(tag = 1)] Vec<T>, #[riak(tag = 7)] Option<bool>);

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 242, response = QuestionResp<T>, stream, done = 7)]
struct Listing<T> {
    #[riak(skip)]
    of: PhantomData<T>,
}

#[test]
fn the_response_may_depend_on_a_parameter() {
    fn codes<M: Request<Response = QuestionResp<Leaf>>>() -> (u8, u8) {
        (M::OPERATION.request, M::OPERATION.response)
    }
    assert_eq!(codes::<QuestionReq<Leaf>>(), (240, 241));
    assert_eq!(codes::<Listing<Leaf>>(), (242, 241));
}

#[derive(Clone, Debug, PartialEq, RiakMessage)]
#[riak(oneof)]
enum Either<T> {
    #[riak(tag = 1)]
    Left(T),
    #[riak(tag = 2)]
    Right(u32),
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Fork {
    #[riak(oneof, tags(1, 2))]
    either: Option<Either<Leaf>>,
}

#[test]
fn a_oneof_needs_no_default() {
    assert_round_trips(&Fork { either: Some(Either::Left(Leaf(3))) });
    assert_round_trips(&Fork { either: Some(Either::Right(3)) });
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Bound<T: Owned>(#[riak(tag = 1)] Option<T>, #[riak(tag = 2)] Vec<Page<T>>);

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Where<T>(#[riak(tag = 1)] Vec<T>, #[riak(tag = 2)] Option<Box<T>>)
where
    T: for<'x> Decode<'x>;

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Branch<T: Owned>(#[riak(tag = 1)] Vec<Twig<T>>);

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Twig<T: Owned> {
    #[riak(tag = 1)]
    leaf: Option<T>,
    #[riak(tag = 2)]
    branch: Option<Box<Branch<T>>>,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Ping<const N: usize>(#[riak(tag = 1)] Option<Box<Pong<N>>>);

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
struct Pong<const N: usize>(#[riak(tag = 1)] Option<Box<Ping<N>>>);

#[test]
fn generic_messages_contain_each_other() {
    let twig = Twig { leaf: Some(Leaf(3)), branch: None };
    let branch = Branch(vec![twig.clone()]);
    assert_round_trips(&Branch(vec![Twig { branch: Some(Box::new(branch)), ..twig }]));
    assert_round_trips(&Ping::<3>(Some(Box::default())));
    let text = Schema::new().with::<Branch<Leaf>>().with::<Tree<Leaf>>().with::<Enums<Size>>().print();
    assert!(text.unwrap().contains("repeated Twig field_0 = 1;"));
}

#[test]
fn declaration_may_have_the_bounds_that_the_derive_adds() {
    assert_round_trips(&Bound(Some(Leaf(3)), vec![Page { items: vec![Leaf(4)] }]));
    assert_round_trips(&Where(vec![Leaf(3)], Some(Box::new(Leaf(4)))));
}

#[test]
fn the_type_of_an_enum_with_a_default_may_name_the_lifetime() {
    #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
    #[riak(enum)]
    enum Level {
        #[default]
        Low = 0,
        High = 1,
    }

    trait Ranked {
        type Level;
    }

    impl Ranked for &str {
        type Level = Level;
    }

    #[derive(Default, RiakMessage)]
    struct Note<'a> {
        #[riak(tag = 1)]
        text: &'a str,
        #[riak(tag = 2, enum, default = High)]
        level: Option<<&'a str as Ranked>::Level>,
    }

    let bytes = Note { text: "hi", level: None }.encode_to_vec();
    assert_eq!(Note::decode(&bytes).unwrap().level(), Level::High);
}

#[test]
fn a_raw_lifetime_is_the_same_as_its_plain_form() {
    #[derive(Default, RiakMessage)]
    struct Text<'a>(#[riak(tag = 1)] &'a str);

    #[derive(Default, RiakMessage)]
    struct Note<'r#a>(#[riak(tag = 1)] Option<Text<'a>>);

    let bytes = Note(Some(Text("hi"))).encode_to_vec();
    assert_eq!(Note::decode(&bytes).unwrap().0.unwrap().0, "hi");
}

#[test]
fn a_map_may_contain_itself_with_the_plain_form_of_its_raw_lifetime() {
    #[derive(Debug, Default, PartialEq, riak_client::RiakMap)]
    struct Folder<'r#a, T> {
        #[riak(last_write_wins)]
        value: T,
        children: std::collections::BTreeMap<String, Folder<'a, T>>,
        #[riak(skip)]
        source: &'a str,
    }

    let leaf = Folder { value: 1_u32, ..Folder::default() };
    let root = Folder { value: 2, children: [("leaf".into(), leaf)].into(), source: "" };
    riak_client::typed::check_map_round_trip([root]).unwrap();
}

#[test]
fn a_module_may_have_the_name_of_the_lifetime() {
    mod msg {
        use riak_runtime::RiakMessage;

        #[derive(Debug, PartialEq, RiakMessage)]
        #[riak(oneof)]
        pub(super) enum Choice<'msg> {
            #[riak(tag = 1)]
            Text(&'msg str),
        }

        #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
        #[riak(enum)]
        pub(super) enum Level {
            #[default]
            Low = 0,
            High = 1,
        }

        #[derive(Debug, Default, PartialEq, RiakMessage)]
        pub(super) struct Title<'msg>(#[riak(tag = 1)] pub(super) &'msg str);

        pub(super) type Id = [u8; 16];

        pub(super) fn to_wire(id: &Id) -> &Id {
            id
        }

        pub(super) fn from_wire(bytes: &[u8]) -> Option<Id> {
            bytes.try_into().ok()
        }
    }

    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct Note<'msg> {
        #[riak(oneof, tags(1))]
        choice: Option<msg::Choice<'msg>>,
        #[riak(tag = 2, enum, default = High)]
        level: Option<msg::Level>,
        #[riak(tag = 3, bytes, with = "msg")]
        id: Option<msg::Id>,
        #[riak(tag = 4)]
        title: Option<msg::Title<'msg>>,
    }

    let note =
        Note { choice: Some(msg::Choice::Text("hi")), level: None, id: Some([7; 16]), title: Some(msg::Title("a")) };
    assert_eq!(Note::decode(&note.encode_to_vec()).unwrap(), note);
    assert_eq!(note.level(), msg::Level::High);
}

/// The compiler prints the tokens of these types with other spacing after the derive has copied them.
#[test]
fn a_converted_type_may_contain_a_macro_or_a_block() {
    mod id {
        pub(super) const LEN: usize = 16;

        pub(super) type Array<const N: usize> = [u8; N];

        pub(super) fn to_wire(id: &[u8; LEN]) -> &[u8] {
            id
        }

        pub(super) fn from_wire(bytes: &[u8]) -> Option<[u8; LEN]> {
            bytes.try_into().ok()
        }
    }

    macro_rules! array {
        ($len:expr) => {
            [u8; $len]
        };
    }

    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct Note<'a> {
        #[riak(tag = 1)]
        text: &'a str,
        #[riak(tag = 2, bytes, with = "id")]
        author: Option<array!(id::LEN)>,
        #[riak(tag = 3, bytes, with = "id")]
        reader: Option<id::Array<{ id::LEN }>>,
    }

    let note = Note { text: "hi", author: Some([1; 16]), reader: Some([2; 16]) };
    assert_eq!(Note::decode(&note.encode_to_vec()).unwrap(), note);
}
