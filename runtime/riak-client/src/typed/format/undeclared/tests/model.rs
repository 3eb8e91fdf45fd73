//! Random updates by a type that declares only a part of the value. The oracle is a type that declares everything, and to
//! which the same steps are applied. Domains are tiny, so that many parts look alike.

use fastrand::Rng;

use super::*;

/// Declares a version of the types. A `secret` is undeclared in the partial version, and a `pin` is only read.
macro_rules! version {
    ($module:ident, secret: #[$secret:meta], pin: #[$pin:meta], variants: { $($variants:tt)* }) => {
        #[allow(dead_code, reason = "the partial version does not use all that it reads")]
        mod $module {
            use super::*;

            #[derive(Clone, Copy, Serialize, Deserialize)]
            enum State { Open, Done, $($variants)* }

            #[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
            struct Home { city: u8, #[$secret] secret: Option<u8> }

            #[derive(Clone, Serialize, Deserialize)]
            struct Size(u8, u8, #[serde(default)] #[$pin] Option<u8>);

            #[derive(Clone, Serialize, Deserialize)]
            struct Person {
                age: u8,
                state: State,
                home: Home,
                size: Size,
                marks: Vec<u8>,
                tags: HashSet<u8>,
                #[$secret] secret: Option<u8>,
                #[$pin] pin: Option<u8>,
            }

            #[derive(Clone, Serialize, Deserialize)]
            pub(super) struct Club {
                count: u8,
                state: State,
                history: Vec<State>,
                list: Vec<Person>,
                former: Vec<Person>,
                map: HashMap<String, Person>,
                owner: Person,
                guest: Option<Person>,
                homes: HashSet<Home>,
                #[$secret] secret: Option<u8>,
            }

            impl Club {
                /// Adds the people of an older sibling whose key or age is missing.
                pub(super) fn merge(&mut self, older: Self) {
                    let ages: Vec<_> = self.list.iter().map(|person| person.age).collect();
                    self.list.extend(older.list.into_iter().filter(|person| !ages.contains(&person.age)));
                    older.map.into_iter().for_each(|(name, person)| _ = self.map.entry(name).or_insert(person));
                }

                pub(super) fn apply(&mut self, Step { kind, at, value }: Step) {
                    let home = |city| Home { city, secret: None };
                    let person = Person {
                        age: value, state: State::Open, home: home(0), size: Size(1, 2, None), marks: vec![1, 0],
                        tags: [0, 1].into(), secret: None, pin: None,
                    };
                    let name = ["a", "b"][at];
                    match kind {
                        0 => self.count = value,
                        1 => self.list.push(person),
                        2 => self.list.insert(0, person),
                        3 => self.list.sort_by_key(|person| person.age),
                        4 => self.list.reverse(),
                        5 => self.history.push(self.state),
                        6 => self.history.push(State::Done),
                        7 => self.state = State::Open,
                        8 => _ = self.history.pop(),
                        9 => drop(self.map.insert(name.into(), person)),
                        10 => drop(self.map.remove(name)),
                        11 => self.map.get_mut(name).into_iter().for_each(|person| person.age = value + 1),
                        12 => self.list.extend(self.map.remove(name)),
                        13 => self.map.extend(self.guest.take().map(|guest| (name.into(), guest))),
                        14 => self.owner = person,
                        15 => self.owner.age = value + 1,
                        16 => self.owner.home = home(value),
                        17 => self.guest.take().into_iter().for_each(|guest| self.owner = guest),
                        18 => self.guest = None,
                        19 => self.owner.marks.push(value),
                        20 => self.guest.iter_mut().for_each(|guest| std::mem::swap(guest, &mut self.owner)),
                        21 => _ = self.owner.tags.insert(value + 1),
                        22 => self.owner.state = State::Done,
                        23 if self.homes.iter().all(|home| home.city != value) => _ = self.homes.insert(home(value)),
                        24 => self.homes.retain(|home| home.city != value),
                        _ if at >= self.list.len() => {}
                        25 => drop(self.list.remove(at)),
                        26 => self.list[at].age = value + 1,
                        27 => self.list[at].marks.sort_unstable(),
                        28 => self.list[at].state = State::Done,
                        29 => self.list[at].size.0 = value,
                        30 => self.list[at] = person,
                        31 => self.history.push(self.list[at].state),
                        32 => self.former.push(self.list.remove(at)),
                        _ => {}
                    }
                }
            }
        }
    };
}

version!(partial, secret: #[serde(skip)], pin: #[serde(skip_serializing)], variants: { #[serde(other)] Other });
version!(
    full,
    secret: #[serde(skip_serializing_if = "Option::is_none")],
    pin: #[serde(skip_serializing_if = "Option::is_none")],
    variants: { Paid, Held }
);

#[derive(Clone, Copy, Debug)]
struct Step {
    /// An arm in `Club::apply`.
    kind: u8,
    /// Selects an element or a key.
    at: usize,
    value: u8,
}

/// The kinds of steps that one update combines: in lists, with variants, in the map, in nested structs, and in the set.
const KINDS: [&[u8]; 5] = [
    &[1, 2, 3, 4, 25, 26, 27, 28, 29, 30, 32],
    &[0, 5, 6, 7, 8, 22, 25, 28, 31],
    &[0, 9, 10, 11, 12, 13, 18, 25],
    &[0, 14, 15, 16, 17, 18, 19, 20, 21, 22],
    &[0, 18, 21, 23, 24],
];

fn random_steps(rng: &mut Rng) -> Vec<Step> {
    let (kinds, len) = (KINDS[rng.usize(..KINDS.len())], rng.u8(1..=3));
    (0..len).map(|_| Step { kind: kinds[rng.usize(..kinds.len())], at: rng.usize(..2), value: rng.u8(..2) }).collect()
}

fn random_club(rng: &mut Rng) -> full::Club {
    let (percent, mut hidden) = ([0, 5, 15, 50][rng.usize(..4)], rng.fork());
    let mut hide = move || (hidden.u8(..100) < percent).then(|| hidden.u8(1..3));
    let state = |hidden: Option<u8>| ["Open", "Paid", "Held"][usize::from(hidden.unwrap_or(0))];
    let mut people: Vec<_> = (0..7)
        .map(|_| {
            json!({
                "age": rng.u8(..3), "state": state(hide()), "home": {"city": rng.u8(..4) / 3, "secret": hide()},
                "size": [1, 2, hide()], "marks": if rng.u8(..4) == 0 { [0, 1] } else { [1, 0] }, "tags": [0, 1],
                "secret": hide(), "pin": hide(),
            })
        })
        .collect();
    let (owner, guest) = (people.pop(), people.pop());
    let map: BTreeMap<_, _> = ["a", "b"].into_iter().take(rng.usize(..=2)).map(|name| (name, people.pop())).collect();
    let history: Vec<_> = (0..rng.u8(..3)).map(|_| state(hide())).collect();
    let homes: Vec<_> = (0..rng.u8(..4)).map(|city| json!({"city": city, "secret": hide()})).collect();
    let club = json!({
        "count": 0, "state": state(hide()), "history": history, "list": people[..rng.usize(1..=3)], "former": [],
        "map": map, "owner": owner, "guest": guest, "homes": homes, "secret": hide(),
    });
    serde_json::from_value(club).unwrap()
}

/// Returns a club as JSON in which sets are sorted.
fn sorted(club: &impl Serialize) -> Value {
    fn sort(name: &str, value: &mut Value) {
        match value {
            Value::Array(set) if ["tags", "homes"].contains(&name) => set.sort_by_key(|it| visible(it).to_string()),
            Value::Array(list) => list.iter_mut().for_each(|element| sort("", element)),
            Value::Object(fields) => fields.iter_mut().for_each(|(name, value)| sort(name, value)),
            _ => {}
        }
    }
    let mut value = json!(club);
    sort("", &mut value);
    value
}

/// Returns a part of a club without its undeclared data.
fn visible(value: &Value) -> Value {
    let field = |(name, value): (&String, &Value)| match name.as_str() {
        "secret" | "pin" => None,
        "size" => Some((name.clone(), json!([value[0], value[1]]))),
        _ => Some((name.clone(), visible(value))),
    };
    match value {
        Value::Array(elements) => elements.iter().map(visible).collect(),
        Value::Object(fields) => fields.iter().filter_map(field).collect(),
        _ if value == "Paid" || value == "Held" => json!("Other"),
        _ => value.clone(),
    }
}

/// Reports whether a part of `before` has been exchanged for one that differs from it only in undeclared data. No
/// comparison of what the type writes can see that. Adding or removing one of several such elements is not excused.
fn is_exchanged_invisibly(before: &Value, after: &Value) -> bool {
    let in_field = |place| {
        let parts = before.pointer(place).zip(after.pointer(place));
        parts.is_some_and(|(before, after)| before != after && visible(before) == visible(after))
    };
    let in_list = |name: &str| {
        let [before, after] = [before, after].map(|club| club[name].as_array().unwrap());
        after.iter().any(|element| {
            let [before, after] = [before, after]
                .map(|list| list.iter().filter(|it| visible(it) == visible(element)).collect::<Vec<_>>());
            if after.len() == before.len() {
                after != before
            } else {
                after.len() < before.len() && !before.contains(&element)
            }
        })
    };
    ["/state", "/owner", "/guest", "/map/a", "/map/b"].into_iter().any(in_field)
        || ["list", "former", "history", "homes"].into_iter().any(in_list)
}

/// Reports whether `result` is `expected`, except that it may also have undeclared data that `older` has in an equal part.
fn has_all_of(result: &Value, expected: &Value, older: &[&Value]) -> bool {
    let older: Vec<_> = older.iter().copied().filter(|older| !older.is_null()).collect();
    match (result, expected) {
        (Value::Object(fields), Value::Object(expected_fields)) => {
            fields.keys().chain(expected_fields.keys()).all(|name| {
                has_all_of(&result[name], &expected[name], &older.iter().map(|older| &older[name]).collect::<Vec<_>>())
            })
        }
        (Value::Array(_), Value::Array(size)) if size.len() == 2 && result[2].is_number() && size[0].is_number() => {
            older.contains(&result) && result[0] == size[0]
        }
        (Value::Array(elements), Value::Array(expected)) => {
            elements.len() == expected.len()
                && elements.iter().zip(expected).all(|(element, expected)| {
                    let candidates = older.iter().filter_map(|older| older.as_array()).flatten();
                    has_all_of(
                        element,
                        expected,
                        &candidates.filter(|it| visible(it) == visible(element)).collect::<Vec<_>>(),
                    )
                })
        }
        _ => result == expected || (expected.is_null() && older.contains(&result)),
    }
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    Right,
    Refused,
    /// See [`is_exchanged_invisibly`].
    Invisible,
    Wrong(u64),
}

fn run<F: Format<partial::Club> + Format<full::Club>>(seed: u64) -> Outcome {
    let mut rng = Rng::with_seed(seed);
    let mut siblings = vec![random_club(&mut rng)];
    if rng.u8(..3) == 0 {
        // Both siblings descend from one value, or they are unrelated.
        siblings.push(if rng.u8(..4) == 0 { random_club(&mut rng) } else { siblings[0].clone() });
        for sibling in &mut siblings {
            sibling.apply(random_steps(&mut rng)[0]);
        }
    }
    let steps = random_steps(&mut rng);
    let stored: Vec<_> = siblings.iter().map(|sibling| F::encode(sibling).unwrap()).collect();
    let written = update_bytes::<F, partial::Club>(&stored, |club| {
        stored[1..].iter().for_each(|older| club.merge(F::decode(older).unwrap()));
        for &step in &steps {
            club.apply(step);
        }
    });
    let mut oracle = siblings[0].clone();
    siblings[1..].iter().for_each(|older| oracle.merge(older.clone()));
    for &step in &steps {
        oracle.apply(step);
    }

    let (siblings, expected): (Vec<_>, _) = (siblings.iter().map(sorted).collect(), sorted(&oracle));
    let has_undeclared_data = siblings.iter().any(|sibling| *sibling != visible(sibling));
    // The full type cannot read `Other`.
    let result = written.map(|bytes| <F as Format<full::Club>>::decode(&bytes).map(|club| sorted(&club)));
    let is_invisible = || siblings.iter().any(|sibling| is_exchanged_invisibly(sibling, &expected));
    match result {
        Err(_) if has_undeclared_data => Outcome::Refused,
        Ok(Ok(result)) if has_all_of(&result, &expected, &siblings[1..].iter().collect::<Vec<_>>()) => Outcome::Right,
        Ok(Ok(result)) if visible(&result) == visible(&expected) && is_invisible() => Outcome::Invisible,
        result => {
            println!(
                "{seed}: {steps:?}\n{}\nexpected {expected}\n{:?}",
                json!(siblings),
                result.map(|it| it.map(|it| it.to_string()))
            );
            Outcome::Wrong(seed)
        }
    }
}

fn check(updates: u64) {
    let mut counts = BTreeMap::<_, u64>::new();
    for (seed, run) in (0..updates).zip([run::<Json>, run::<Cbor>, run::<MessagePack>].into_iter().cycle()) {
        *counts.entry(run(seed)).or_default() += 1;
    }
    println!("{counts:?}");
    assert!(!counts.keys().any(|outcome| matches!(outcome, Outcome::Wrong(_))), "{counts:?}");
    assert!(
        counts[&Outcome::Right] > updates / 2 && counts.get(&Outcome::Invisible) < Some(&(updates / 20)),
        "{counts:?}"
    );
}

#[test]
fn updates_agree_with_a_type_that_declares_everything_or_are_refused() {
    check(1500);
}

#[test]
#[ignore = "takes minutes without `--release`"]
fn fifty_thousand_updates_agree_with_a_type_that_declares_everything_or_are_refused() {
    check(50_000);
}
