//! Lists that resemble sets. A write must not drop a change of their order.

use super::wrong_guesses::State;
use super::*;

/// The order of a `HashSet` is random, so each update is repeated.
const RUNS: usize = 30;

#[derive(Serialize, Deserialize)]
struct Counted<T> {
    count: u32,
    set: T,
}

#[derive(Serialize, Deserialize)]
struct Post {
    id: u32,
    tags: HashSet<u32>,
}

/// Refuses a repeated id.
#[derive(Serialize, Deserialize)]
#[serde(try_from = "Vec<Post>")]
struct Unique(Vec<Post>);

impl TryFrom<Vec<Post>> for Unique {
    type Error = &'static str;

    fn try_from(posts: Vec<Post>) -> Result<Self, Self::Error> {
        let ids: HashSet<_> = posts.iter().map(|post| post.id).collect();
        if ids.len() == posts.len() { Ok(Self(posts)) } else { Err("an id is repeated") }
    }
}

fn update_json<T: Serialize + DeserializeOwned>(stored: &Value, change: impl Fn(&mut T)) -> Result<Value, ValueFault> {
    Json::decode(&update_bytes::<Json, T>(&[stored.to_string().into()], change)?)
}

#[test]
fn a_checked_list_whose_elements_contain_sets_can_be_reversed_and_shortened() {
    let stored = json!([{"id": 1, "tags": [1, 2, 3, 4, 5], "likes": 7}, {"id": 2, "tags": []}]);
    for _ in 0..RUNS {
        let reversed = update_json(&stored, |posts: &mut Unique| posts.0.reverse()).unwrap();
        assert_eq!((&reversed[0], &reversed[1]["id"], &reversed[1]["likes"]), (&stored[1], &json!(1), &json!(7)));
        let shortened = update_json(&stored, |posts: &mut Unique| _ = posts.0.pop()).unwrap();
        assert_eq!((&shortened[0]["likes"], shortened.get(1)), (&json!(7), None));
    }
}

#[test]
fn a_set_of_mirrored_pairs_does_not_prevent_a_change() {
    #[derive(Serialize, Deserialize)]
    struct Graph {
        version: u32,
        edges: HashSet<(u8, u8)>,
    }

    let stored = json!({"version": 1, "edges": [[1, 2], [2, 1]], "note": "x"});
    for _ in 0..RUNS {
        let written = update_json(&stored, |graph: &mut Graph| graph.version = 2).unwrap();
        assert_eq!((&written["note"], written["edges"][0] != written["edges"][1]), (&json!("x"), true));
    }
}

#[test]
fn a_large_set_with_a_minimum_length_keeps_its_undeclared_data() {
    #[derive(Serialize, Deserialize)]
    #[serde(try_from = "HashSet<Address>")]
    struct AtLeastTwo(HashSet<Address>);

    impl TryFrom<HashSet<Address>> for AtLeastTwo {
        type Error = &'static str;

        fn try_from(set: HashSet<Address>) -> Result<Self, Self::Error> {
            if set.len() >= 2 { Ok(Self(set)) } else { Err("too short") }
        }
    }

    let set: Value = [ulm()].into_iter().chain((0..200).map(|id| json!({"city": id.to_string()}))).collect();
    for _ in 0..RUNS {
        let written = update_json(&json!({"count": 1, "set": set}), |it: &mut Counted<AtLeastTwo>| it.count += 1);
        assert_eq!(written, Ok(json!({"count": 2, "set": set})));
    }
}

#[test]
fn a_swap_in_a_tuple_with_an_unread_element_is_refused() {
    #[derive(Serialize, Deserialize)]
    struct Size(u8, u8, #[serde(skip_deserializing)] u8);

    let stored = Cbor::encode(&json!([[1, 2, 7]])).unwrap();
    let swap = |sizes: &mut Vec<Size>| sizes[0] = Size(2, 1, 0);
    let fault = update_bytes::<Cbor, _>(&[stored], swap).unwrap_err();
    assert!(fault.reason.contains("let a newer instance write"), "{fault}");
}

#[test]
fn a_list_is_not_taken_for_the_set_that_another_variant_has_in_its_place() {
    #[derive(Serialize, Deserialize)]
    #[serde(tag = "type")]
    enum Block<T> {
        Tags { items: HashSet<String> },
        List { items: Vec<T> },
    }

    /// Writes its fields in another order than they are stored.
    #[derive(Serialize, Deserialize)]
    struct Stop {
        km: u32,
        city: String,
    }

    #[track_caller]
    fn assert_reversed_or_refused<T: Serialize + DeserializeOwned>([first, second]: [Value; 2]) {
        let tags = json!({"type": "Tags", "items": ["a", "b"]});
        let stored = json!([tags, {"type": "List", "items": [first, second]}]);
        let reverse = |blocks: &mut Vec<Block<T>>| {
            let Block::List { items } = &mut blocks[1] else { unreachable!() };
            items.reverse();
        };
        for _ in 0..RUNS {
            match update_json(&stored, reverse) {
                Ok(written) => assert_eq!(written[1]["items"], json!([second, first])),
                Err(fault) => assert!(fault.reason.contains("let a newer instance write"), "{fault}"),
            }
        }
    }

    assert_reversed_or_refused::<State>([json!("Paid"), json!("Open")]);
    assert_reversed_or_refused::<Stop>([json!({"city": "Ulm", "km": 2, "zip": 1}), json!({"city": "Rom", "km": 1})]);
}

#[test]
fn a_set_is_recognized_inside_a_list_whose_order_is_random() {
    /// A `HashMap` that is stored as the list of its values.
    #[derive(Deserialize)]
    #[serde(from = "Vec<Post>")]
    struct ById(HashMap<u32, Post>);

    impl From<Vec<Post>> for ById {
        fn from(posts: Vec<Post>) -> Self {
            Self(posts.into_iter().map(|post| (post.id, post)).collect())
        }
    }

    impl Serialize for ById {
        fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            serializer.collect_seq(self.0.values())
        }
    }

    let posts: Value = (0..200).map(|id| json!({"id": id, "tags": [id, 1001, 1002], "likes": 7})).collect();
    for _ in 0..5 {
        let written = update_json(&json!({"count": 1, "set": posts}), |it: &mut Counted<ById>| it.count += 1);
        assert_eq!(written, Ok(json!({"count": 2, "set": posts})));
    }
}

#[test]
fn an_unchanged_struct_with_a_hashed_member_gains_no_default() {
    #[derive(Serialize, Deserialize)]
    struct Settings {
        seen: HashSet<u8>,
        #[serde(default)]
        path: Vec<u8>,
    }

    for _ in 0..40 {
        let stored = r#"{"a":{"seen":[1,2],"route":[9]},"b":{"seen":[]}}"#.into();
        let written = update_bytes::<Json, _>(&[stored], |all: &mut BTreeMap<String, Settings>| _ = all.remove("b"));
        let written: Value = Json::decode(&written.unwrap()).unwrap();
        assert_eq!((written["a"].get("path"), &written["a"]["route"]), (None, &json!([9])));
    }
}

#[test]
fn a_default_map_that_the_program_reorders_is_written() {
    /// Keeps the order of its entries, as an `IndexMap` does.
    fn columns() -> ciborium::Value {
        ciborium::Value::Map(vec![("name".into(), 1.into()), ("date".into(), 2.into())])
    }

    #[derive(Serialize, Deserialize)]
    struct View {
        #[serde(default = "columns")]
        columns: ciborium::Value,
    }

    let reverse = |view: &mut View| view.columns.as_map_mut().unwrap().reverse();
    let written = update_bytes::<Json, _>(&[r#"{"note":1}"#.into()], reverse).unwrap();
    assert_eq!(written.as_slice(), br#"{"note":1,"columns":{"date":2,"name":1}}"#);
}

#[derive(Serialize, Deserialize)]
struct Route {
    stops: Vec<u8>,
}

/// Elements are matched without the order of their arrays, so all three routes count as equal.
#[test]
fn a_move_among_elements_that_differ_only_in_an_inner_order_is_refused() {
    let stored = json!([{"stops": [1, 2]}, {"stops": [2, 1], "driver": "ada"}, {"stops": [2, 1]}]);
    assert_refused(update(&stored, |routes: &mut Vec<Route>| routes.rotate_left(1)), "[1].driver");
}

#[test]
fn equal_elements_do_not_prevent_a_change_of_the_order_in_another_element() {
    let with = |stops| json!([{"stops": stops}, {"stops": [2, 1], "driver": "ada"}, {"stops": [2, 1]}]);
    let reverse_first = |routes: &mut Vec<Route>| routes[0].stops.reverse();
    assert_eq!(update(&with([3, 4]), reverse_first), Ok(with([4, 3])));
}
