//! Similar elements, such as those that differ only in the order of their arrays, which a write must not take for each
//! other.

use fastrand::Rng;

use super::*;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Route {
    stops: Vec<u32>,
    #[serde(default)]
    night: bool,
}

/// A newer version of [`Route`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct NumberedRoute {
    stops: Vec<u32>,
    #[serde(default)]
    night: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    number: Option<u32>,
}

#[derive(Serialize, Deserialize)]
struct Team {
    members: HashSet<u32>,
}

/// Returns some of the permutations of three stops. Some lack `night`, and some have a `number`.
fn random_routes(rng: &mut Rng) -> Vec<Value> {
    let mut all = [[1, 2, 3], [1, 3, 2], [2, 1, 3], [2, 3, 1], [3, 1, 2], [3, 2, 1]];
    rng.shuffle(&mut all);
    let (len, with_night, with_number) = (rng.usize(2..=6), rng.u8(..3), rng.u8(..3));
    let route = |(number, stops)| {
        let mut route = json!({"stops": stops});
        if rng.u8(..2) < with_night {
            route["night"] = json!(false);
        }
        if rng.u8(..2) < with_number {
            route["number"] = json!(number);
        }
        route
    };
    all.iter().take(len).enumerate().map(route).collect()
}

fn check_removal<F: Format<Value> + Format<HashSet<Route>> + Format<HashSet<NumberedRoute>>>() {
    for seed in 0..300 {
        let mut rng = Rng::with_seed(seed);
        let stored = random_routes(&mut rng);
        let removed: Route = serde_json::from_value(stored[rng.usize(..stored.len())].clone()).unwrap();
        let stored = F::encode(&Value::from(stored)).unwrap();
        let mut expected: HashSet<NumberedRoute> = F::decode(&stored).unwrap();
        expected.retain(|route| route.stops != removed.stops);
        let written = update_bytes::<F, HashSet<Route>>(&[stored], |routes| assert!(routes.remove(&removed)));
        match written {
            Ok(bytes) => assert_eq!(F::decode(&bytes), Ok(expected), "seed {seed}"),
            Err(fault) => {
                assert!(fault.field.as_ref().is_some_and(|field| field.ends_with("number")), "seed {seed}: {fault}");
            }
        }
    }
}

#[test]
fn a_set_loses_the_element_that_the_program_has_removed_or_is_refused() {
    check_removal::<Json>();
    check_removal::<Cbor>();
    check_removal::<MessagePack>();
}

/// The type reorders this list, so that its elements are paired with the wrong stored elements.
#[test]
fn a_wrong_pairing_is_not_stored() {
    #[derive(Serialize, Deserialize)]
    #[serde(from = "Vec<Route>")]
    struct Sorted(Vec<Route>);

    impl From<Vec<Route>> for Sorted {
        fn from(mut routes: Vec<Route>) -> Self {
            routes.sort_by(|one, other| one.stops.cmp(&other.stops));
            Self(routes)
        }
    }

    let [there, back] = [[1, 2], [2, 1]].map(|stops| json!({"stops": stops, "night": false}));
    assert_eq!(update(&json!([back, there]), |routes: &mut Sorted| routes.0.truncate(1)), Ok(json!([there])));
}

#[test]
fn equal_elements_of_a_list_keep_their_fields_whatever_the_order_of_their_sets() {
    let stored = json!([{"members": [1, 2], "name": "a"}, {"members": [2, 1], "name": "b"}]);
    for _ in 0..100 {
        let add = |teams: &mut BTreeMap<String, Vec<Team>>| drop(teams.insert("new".into(), Vec::new()));
        let written = update_bytes::<Json, _>(&[json!({"old": stored}).to_string().into()], add).unwrap();
        let written: Value = serde_json::from_slice(&written).unwrap();
        assert_eq!([&written["old"][0]["name"], &written["old"][1]["name"]], ["a", "b"]);
    }
}

#[test]
fn an_element_of_a_set_keeps_its_fields_beside_an_alias() {
    #[derive(PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    struct Tag {
        #[serde(alias = "label")]
        name: String,
    }

    // The old form has no scalar in common with the stored form, and has another order.
    let stored = json!([{"label": "b"}, {"label": "a", "color": 1}]);
    assert_eq!(update(&stored, |tags: &mut BTreeSet<Tag>| drop(tags.pop_last())), Ok(json!([stored[1]])));
}

#[test]
fn an_element_that_becomes_equal_to_another_does_not_get_its_fields() {
    let stored = json!([{"members": [0]}, {"members": [0, 1], "name": "b"}]);
    for _ in 0..100 {
        let join = |teams: &mut Vec<Team>| assert!(teams[0].members.insert(1));
        assert_refused(update(&stored, join), "[1].name");
    }
}

#[test]
fn an_edit_is_not_taken_for_a_move_of_a_similar_element() {
    #[derive(Serialize, Deserialize)]
    struct Trip {
        stops: Vec<u32>,
        home: Address,
    }

    let trip = |stops: &[u32], zip: u32| json!({"stops": stops, "home": {"city": "Ulm", "zip": zip}});
    let edit = |trips: &mut Vec<Trip>| (trips[0].stops, trips[1].stops) = (vec![1, 2, 3], vec![2, 1]);
    assert_refused(update(&json!([trip(&[1, 2], 1), trip(&[2, 1, 3], 2)]), edit), "[1].home.zip");
}

#[test]
fn a_merge_keeps_the_fields_of_each_element_of_a_set_or_is_refused() {
    let [there, back] = [[1, 2], [3, 1]].map(|stops| json!({"stops": stops, "night": false, "number": stops[0]}));
    let siblings = [json!([back, there]), json!([there])].map(|sibling| Blob::from(sibling.to_string()));
    for _ in 0..100 {
        match update_bytes::<Json, HashSet<Route>>(&siblings, |_| ()) {
            Ok(bytes) => {
                assert_eq!(<Json as Format<HashSet<NumberedRoute>>>::decode(&bytes), Json::decode(&siblings[0]));
            }
            Err(fault) => assert!(fault.field.as_ref().is_some_and(|field| field.ends_with("number")), "{fault}"),
        }
    }
}

#[test]
fn a_deep_tree_with_sets_can_be_updated() {
    #[derive(Serialize, Deserialize)]
    struct Tree {
        id: u32,
        members: HashSet<u32>,
        children: Vec<Tree>,
    }

    let node = |id, children| json!({"id": id, "members": [1, 2, 3, 4], "children": children, "note": id});
    let stored = (1..40).fold(node(0, json!([])), |tree, id| node(id, json!([node(100 + id, json!([])), tree])));
    let written = update_bytes::<Json, Tree>(&[stored.to_string().into()], |tree| tree.id += 1).unwrap();
    assert_eq!(written.to_string_lossy().matches("note").count(), 79);
}

#[test]
fn an_inserted_element_does_not_get_the_nested_fields_of_a_changed_element() {
    #[derive(Serialize, Deserialize)]
    struct Parcel {
        id: u32,
        weight: u32,
        to: Address,
    }

    let change = |parcels: &mut Vec<Parcel>| {
        parcels[0].weight += 1;
        parcels.insert(0, Parcel { id: 9, weight: 1, to: address("Ulm") });
    };
    assert_refused(update(&json!([{"id": 1, "weight": 1, "to": ulm()}]), change), "[0].to.zip");
}
