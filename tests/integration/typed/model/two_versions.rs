//! Random writes of a merging document by an old version of its type. The oracle is the new version, which takes the same
//! steps on a copy of the siblings. Domains are tiny, so that many parts look alike.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use fastrand::Rng;
use riak_client::riak_kv::RpbContent;
use riak_client::typed::ValueErrorKind;
use riak_client::{Fetched, Latest, Merge, MergeMap, MergeSet, ObjectError, Riak, RiakObject, VClock};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::connect;

#[derive(Clone, Copy, Debug)]
struct Step {
    /// An arm in `Patient::apply`.
    kind: u8,
    key: u8,
    value: u8,
}

/// The steps up to this kind are those that an old version has to succeed in, if it takes only one.
const LAST_EVERYDAY_KIND: u8 = 12;
const KINDS: u8 = 27;

/// Declares a version of the document. The members named `secret` are skipped in the old version.
macro_rules! version {
    ($module:ident, secret: #[$secret:meta]) => {
        #[allow(dead_code, reason = "the old version does not use its secrets")]
        mod $module {
            use super::*;

            #[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
            pub(super) struct Visit {
                pub(super) id: u32,
                #[$secret]
                pub(super) secret: u8,
            }

            #[derive(Clone, Default, Serialize, Deserialize, Merge)]
            pub(super) struct Contact {
                email: Latest<u8>,
                tags: MergeSet<u8>,
                #[$secret]
                #[riak(merge)]
                pub(super) secret: Latest<u8>,
            }

            #[derive(Clone, Default, Serialize, Deserialize, RiakObject)]
            #[riak(bucket = "patients", bucket_type = "siblings")]
            pub(super) struct Patient {
                #[serde(skip)]
                #[riak(key)]
                pub(super) id: String,
                #[riak(merge)]
                pub(super) home: Contact,
                #[riak(merge)]
                pub(super) work: Contact,
                #[riak(merge)]
                pub(super) relatives: MergeMap<u8, Contact>,
                #[riak(merge)]
                pub(super) next: Latest<Option<Visit>>,
                #[riak(merge)]
                pub(super) planned: Latest<Vec<Visit>>,
                #[riak(merge)]
                pub(super) notes: MergeMap<u8, Latest<Visit>>,
                #[riak(merge = grow_only)]
                pub(super) log: Vec<u32>,
                #[serde(skip)]
                #[riak(vclock)]
                pub(super) clock: Option<VClock>,
            }

            impl Patient {
                /// `id` differs in each step, so that no two visits are equal.
                pub(super) fn apply(&mut self, Step { kind, key, value }: Step, id: u32) {
                    let (contact, visit) =
                        (Contact { email: value.into(), ..Contact::default() }, Visit { id, secret: 0 });
                    let is_old = stringify!($module) == "old";
                    match kind {
                        0 => self.home.email.set(value),
                        1 => self.work.email = value.into(),
                        2 => _ = self.home.tags.insert(value),
                        3 => _ = self.home.tags.remove(&value),
                        4 => self.relatives.get_mut(&key).into_iter().for_each(|it| it.email.set(value)),
                        5 => _ = self.relatives.remove(&key),
                        6 => self.relatives.entry(key).or_default().email.set(value),
                        7 => self.next.set(None),
                        8 => self.planned.push(visit),
                        9 => _ = self.planned.pop(),
                        10 => self.planned.reverse(),
                        11 => _ = self.notes.remove(&key),
                        12 => self.log.push(id),
                        13 => self.home = contact,
                        14 => mem::swap(&mut self.home, &mut self.work),
                        15 => _ = self.relatives.insert(key, contact),
                        16 => self.relatives.remove(&key).into_iter().for_each(|it| self.work = it),
                        17 => _ = self.relatives.remove(&key).map(|it| self.relatives.insert(key ^ 1, it)),
                        18 => _ = self.relatives.insert(key, mem::take(&mut self.work)),
                        19 => self.relatives = mem::take(&mut self.relatives).into_iter().collect(),
                        20 if is_old => self.relatives.get_mut(&key).into_iter().for_each(|it| *it = contact.clone()),
                        20 => _ = self.relatives.contains_key(&key).then(|| self.relatives.insert(key, contact)),
                        21 => self.next.set(Some(visit)),
                        22 => self.planned.extend(self.next.take()),
                        23 => self.next.set(self.planned.pop()),
                        24 => self.planned.first_mut().into_iter().for_each(|it| it.id = id),
                        25 => _ = self.notes.insert(key, visit.into()),
                        _ => self.planned.extend(self.notes.remove(&key).map(Latest::into_inner)),
                    }
                }
            }
        }
    };
}

version!(old, secret: #[serde(skip)]);
version!(new, secret: #[serde(default)]);

fn random_step(rng: &mut Rng, kinds: u8) -> Step {
    Step { kind: rng.u8(..kinds), key: rng.u8(..2), value: rng.u8(..3) }
}

/// Changes what only the new version declares.
fn change_secret(patient: &mut new::Patient, rng: &mut Rng) {
    let (secret, key) = (rng.u8(1..4), rng.u8(..2));
    match rng.u8(..6) {
        0 => patient.home.secret.set(secret),
        1 => patient.work.secret.set(secret),
        2 => patient.relatives.entry(key).or_default().secret.set(secret),
        3 => patient.next.set(Some(new::Visit { id: rng.u32(..), secret })),
        4 => patient.planned.push(new::Visit { id: rng.u32(..), secret }),
        _ => _ = patient.notes.insert(key, new::Visit { id: rng.u32(..), secret }.into()),
    }
}

/// Returns a part of a document without stamps and removals.
fn plain(value: &Value) -> Value {
    match value {
        Value::Object(fields) if fields.contains_key("$value") => plain(&value["$value"]),
        Value::Object(fields) => {
            fields.iter().filter(|(name, _)| !name.starts_with('$')).map(|(name, it)| (name, plain(it))).collect()
        }
        Value::Array(elements) => elements.iter().filter(|it| it.get("$removed").is_none()).map(plain).collect(),
        _ => value.clone(),
    }
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Outcome {
    Right,
    Refused,
    Wrong(u64),
}

/// Stores one to three versions of a document as siblings. Returns them from the oldest to the newest.
async fn store_siblings(riak: &Riak, id: &str, rng: &mut Rng) -> Vec<RpbContent> {
    let patients = riak.typed::<new::Patient>();
    let mut first = new::Patient { id: id.into(), ..new::Patient::default() };
    (0..rng.u8(..9)).for_each(|_| change_secret(&mut first, rng));
    patients.create(&first).await.unwrap();
    let mut reads = Vec::new();
    for _ in 0..[1, 1, 2, 3][rng.usize(..4)] {
        reads.push(patients.get(id).await.unwrap().unwrap());
    }
    for mut patient in reads {
        (0..rng.u8(..3)).for_each(|_| patient.apply(random_step(rng, KINDS), rng.u32(..)));
        (0..rng.u8(..3)).for_each(|_| change_secret(&mut patient, rng));
        patients.save(&patient).await.unwrap();
    }
    let mut siblings = match riak.objects().fetch(&patients.location(id)).await.unwrap() {
        Fetched::Found(found) => vec![found.content],
        Fetched::Siblings(siblings) => siblings.contents,
        _ => panic!("the patient is stored"),
    };
    siblings.sort_by_key(|sibling| (sibling.last_mod, sibling.last_mod_usecs));
    siblings
}

/// Reports whether siblings have inserted relatives under one key, whose secrets differ and have no stamps. Only the new
/// version can choose between them.
fn have_rival_secrets(siblings: &[RpbContent]) -> bool {
    let documents: Vec<Value> = siblings.iter().map(|it| serde_json::from_slice(&it.value).unwrap()).collect();
    ["/relatives/0/secret", "/relatives/1/secret"]
        .iter()
        .any(|path| documents.iter().filter_map(|it| it.pointer(path)?.as_u64()).collect::<BTreeSet<_>>().len() > 1)
}

async fn run(riak: &Riak, seed: u64) -> Outcome {
    let (mut rng, id) = (Rng::with_seed(seed), seed.to_string());
    let (old, new) = (riak.typed::<old::Patient>(), riak.typed::<new::Patient>());
    let siblings = store_siblings(riak, &id, &mut rng).await;
    let steps: Vec<_> = (0..rng.u8(1..=3)).map(|_| (random_step(&mut rng, KINDS), rng.u32(..))).collect();
    let mut oracle = new.get(&id).await.unwrap().unwrap();
    let before = json!(oracle);
    for &(step, id) in &steps {
        oracle.apply(step, id);
    }

    let change = |patient: &mut old::Patient| steps.iter().for_each(|&(step, id)| patient.apply(step, id));
    let written = if rng.bool() {
        old.update(&id, change).await.map(drop)
    } else {
        let mut patient = old.get(&id).await.unwrap().unwrap();
        change(&mut patient);
        old.save(&patient).await
    };
    let (result, expected) = (json!(new.get(&id).await.unwrap().unwrap()), json!(oracle));
    new.delete(&id).await.unwrap();

    let is_everyday = matches!(steps[..], [(step, _)] if step.kind <= LAST_EVERYDAY_KIND);
    let has_to_succeed = is_everyday && !have_rival_secrets(&siblings);
    match written {
        Ok(()) if plain(&result) == plain(&expected) => Outcome::Right,
        Err(ObjectError::Value(error))
            if error.kind == ValueErrorKind::Refused && result == before && !has_to_succeed =>
        {
            Outcome::Refused
        }
        written => {
            let siblings: Vec<_> = siblings.iter().map(|sibling| sibling.value.to_string()).collect();
            println!("{seed}: {steps:?}: {written:?}\n{}\nexpected {expected}\nfound    {result}", siblings.join("\n"));
            Outcome::Wrong(seed)
        }
    }
}

async fn check(writes: u64) {
    let (riak, mut counts) = (connect().await, BTreeMap::<_, u64>::new());
    for seed in 0..writes {
        *counts.entry(run(&riak, seed).await).or_default() += 1;
    }
    println!("{counts:?}");
    assert!(!counts.keys().any(|outcome| matches!(outcome, Outcome::Wrong(_))), "{counts:?}");
    assert!(counts[&Outcome::Right] > writes / 3, "{counts:?}");
}

#[tokio::test]
async fn writes_agree_with_the_new_version_or_are_refused() {
    check(500).await;
}

#[tokio::test]
#[ignore = "takes minutes"]
async fn fifty_thousand_writes_agree_with_the_new_version_or_are_refused() {
    check(50_000).await;
}
