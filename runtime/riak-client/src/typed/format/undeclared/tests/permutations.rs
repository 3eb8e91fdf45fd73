//! Elements that differ only in the order of their arrays, which a write must not take for each other.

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
        assert_eq!(written.and_then(|bytes| F::decode(&bytes)), Ok(expected), "seed {seed}");
    }
}

#[test]
fn a_set_loses_the_element_that_the_program_has_removed() {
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
    #[derive(Serialize, Deserialize)]
    struct Team {
        members: HashSet<u32>,
    }

    let stored = json!([{"members": [1, 2], "name": "a"}, {"members": [2, 1], "name": "b"}]);
    for _ in 0..100 {
        let add = |teams: &mut BTreeMap<String, Vec<Team>>| drop(teams.insert("new".into(), Vec::new()));
        let written = update_bytes::<Json, _>(&[json!({"old": stored}).to_string().into()], add).unwrap();
        let written: Value = serde_json::from_slice(&written).unwrap();
        assert_eq!([&written["old"][0]["name"], &written["old"][1]["name"]], ["a", "b"]);
    }
}
