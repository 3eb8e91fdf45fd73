//! Random updates by an old version of a type. The model is the new version, to which the same changes are applied: its
//! additional fields move with their structs, and a new struct has none.

use fastrand::Rng;

use super::*;

const SEEDS: u64 = 1200;

/// The number of kinds of changes, and of those among them that are never refused if they are alone.
const CHANGES: u8 = 20;
const CERTAIN_CHANGES: u8 = 11;

/// Declares a version of the types, in which each struct has these additional fields.
macro_rules! version {
    ($module:ident { $($field:ident)? }) => {
        mod $module {
            use super::*;

            #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
            pub(super) struct Cart {
                total: u32,
                gift: Option<Product>,
                pub(super) lines: Vec<Line>,
                saved: HashMap<String, Line>,
                offers: HashSet<Product>,
                $(#[serde(skip_serializing_if = "Option::is_none")] $field: Option<u32>,)?
            }

            #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
            pub(super) struct Line {
                count: u32,
                product: Product,
                $(#[serde(skip_serializing_if = "Option::is_none")] $field: Option<u32>,)?
            }

            #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
            pub(super) struct Product {
                id: u32,
                $(#[serde(skip_serializing_if = "Option::is_none")] $field: Option<u32>,)?
            }

            impl Cart {
                /// Makes a change of this kind. New numbers are random, so that no new struct equals an old one.
                pub(super) fn change(&mut self, kind: u8, rng: &mut Rng) {
                    let (number, len) = (rng.u32(1000..), self.lines.len());
                    let product = Product { id: number, $($field: None)? };
                    let line = Line { count: 1, product: product.clone(), $($field: None)? };
                    let (at, name) = (rng.usize(..len.max(1)), rng.u8(..4).to_string());
                    match kind {
                        0 => self.total = number,
                        1 => self.lines.push(line),
                        2 => self.lines.insert(at, line),
                        3 => self.lines.reverse(),
                        4 => rng.shuffle(&mut self.lines),
                        5 => self.lines.retain(|line| line.product.id % 2 == number % 2),
                        6 => drop(self.saved.insert(number.to_string(), line)),
                        7 => drop(self.saved.remove(&name)),
                        8 => drop(self.offers.insert(product)),
                        9 => self.offers.retain(|offer| offer.id % 2 == number % 2),
                        10 => self.gift = None,
                        11 => self.gift = Some(product),
                        12 => drop(self.saved.insert(name, line)),
                        13 => self.lines.extend(self.saved.remove(&name)),
                        14 => self.offers.extend(self.gift.take()),
                        15 => drop(self.saved.get_mut(&name).map(|line| line.count = number)),
                        _ if len == 0 => {}
                        16 => drop(self.lines.remove(at)),
                        17 => self.lines[at] = line,
                        18 => self.lines[at].count = number,
                        _ => drop(self.saved.insert(name, self.lines.remove(at))),
                    }
                }
            }
        }
    };
}

version!(old {});
version!(new { secret });

fn random_cart(rng: &mut Rng) -> new::Cart {
    // Each struct has a secret with this probability in percent.
    let share = [0, 20, 60, 100][rng.usize(..4)];
    let (mut secrets, mut ids) = (rng.fork(), 0..1000);
    let mut with_secret = |mut value: Value| {
        value["secret"] = json!((secrets.u8(..100) < share).then(|| secrets.u32(..)));
        value
    };
    let mut product = || json!({"id": ids.next()});
    let mut products: Vec<_> = (0..6).map(|_| product()).collect();
    // Two lines can be equal in the old version.
    products[1] = products[rng.usize(..2)].clone();
    let mut line = |product| {
        let product = with_secret(product);
        with_secret(json!({"count": 1, "product": product}))
    };
    let lines: Vec<_> = products.into_iter().take(rng.usize(..=6)).map(&mut line).collect();
    let saved: BTreeMap<_, _> = (0..rng.u8(..=4)).map(|name| (name.to_string(), line(product()))).collect();
    let offers: Vec<_> = (0..rng.u8(..=4)).map(|_| with_secret(product())).collect();
    let gift = rng.bool().then(|| with_secret(product()));
    let cart = with_secret(json!({"total": 0, "gift": gift, "lines": lines, "saved": saved, "offers": offers}));
    serde_json::from_value(cart).unwrap()
}

fn check<F: Format<old::Cart> + Format<new::Cart>>() {
    let mut refusals = 0;
    for seed in 0..SEEDS {
        let mut rng = Rng::with_seed(seed);
        let mut model = random_cart(&mut rng);
        let stored = F::encode(&model).unwrap();
        let has_secrets = stored.windows(6).any(|bytes| bytes == b"secret");
        let kinds: Vec<_> = (0..rng.u8(1..=3)).map(|_| rng.u8(..CHANGES)).collect();
        let (mut same_rng, mut expected) = (rng.clone(), old::Cart::default());
        let written = update_bytes::<F, old::Cart>(&[stored], |cart| {
            for &kind in &kinds {
                cart.change(kind, &mut rng);
                model.change(kind, &mut same_rng);
            }
            expected.clone_from(cart);
        });
        let Ok(written) = written else {
            assert!(has_secrets && !matches!(kinds[..], [..CERTAIN_CHANGES]), "seed {seed}: {kinds:?}: {written:?}");
            refusals += 1;
            continue;
        };
        assert_eq!(F::decode(&written), Ok(expected), "seed {seed}: {kinds:?}");
        // Lines that are equal in the old version keep their order among each other.
        let mut read: new::Cart = F::decode(&written).unwrap();
        read.lines.sort();
        model.lines.sort();
        assert_eq!(read, model, "seed {seed}: {kinds:?}");
    }
    assert!((SEEDS / 10..SEEDS / 2).contains(&refusals), "{refusals} refusals");
}

#[test]
fn an_update_of_json_agrees_with_the_model_or_is_refused() {
    check::<Json>();
}

#[test]
fn an_update_of_cbor_agrees_with_the_model_or_is_refused() {
    check::<Cbor>();
}

#[test]
fn an_update_of_message_pack_agrees_with_the_model_or_is_refused() {
    check::<MessagePack>();
}
