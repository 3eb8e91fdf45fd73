//! The merge of two concurrent writes is what running them one after the other would give.
//!
//! Each write runs on a copy of the stored object under a key of its own, and the two results are stored as siblings.

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use chrono::{DateTime, FixedOffset};
use riak_client::riak::RpbPair;
use riak_client::riak_kv::RpbContent;
use riak_client::{Latest, Merge, MergeMap, MergeSet, Newest, Riak, RiakObject, VClock};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::sorted_terms;
use crate::connect;

#[derive(Clone, Debug, Default, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "paired", bucket_type = "siblings")]
struct Team {
    #[serde(skip)]
    #[riak(key)]
    id: u32,
    #[riak(merge = immutable)]
    author: String,
    #[riak(merge)]
    title: Latest<String>,
    #[riak(merge)]
    meets_at: Latest<DateTime<FixedOffset>>,
    #[riak(merge)]
    tags: MergeSet<String>,
    #[riak(merge = grow_only)]
    log: Vec<u8>,
    #[riak(merge)]
    notes: MergeMap<u8, Latest<String>>,
    #[riak(merge)]
    members: MergeMap<u8, Member>,
    #[riak(merge)]
    seats: MergeMap<u8, Seat>,
    #[riak(merge)]
    votes: MergeMap<u8, Vote>,
    /// Changed only by the further, unrelated update.
    #[riak(merge)]
    visits: Latest<u8>,
    #[serde(skip)]
    #[riak(vclock)]
    clock: Option<VClock>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, Merge)]
struct Member {
    #[riak(merge = immutable)]
    name: String,
    role: Latest<String>,
    is_muted: Latest<bool>,
    skills: MergeSet<String>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize, Merge)]
struct Seat {
    holder: Latest<String>,
    role: Latest<String>,
}

/// Has no member that could hold a stamp for its creation.
#[derive(Clone, Debug, Default, Serialize, Deserialize, Merge)]
struct Vote {
    #[riak(merge = immutable)]
    topic: String,
    voters: MergeSet<u8>,
}

/// Returns a member whose values all show its name.
fn member(name: &str) -> Member {
    Member { name: name.into(), role: name.into(), skills: [name.into()].into(), ..Member::default() }
}

fn seat(name: &str) -> Seat {
    Seat { holder: name.into(), role: name.into() }
}

fn team(name: &str) -> Team {
    let (meets_at, tags) = (time("12:00:00+00:00").into(), [name.into()].into());
    Team { author: name.into(), title: name.into(), meets_at, tags, ..Team::default() }
}

fn full_team(name: &str) -> Team {
    let (notes, members, seats) = ([(1, name.into())].into(), [(1, member(name))].into(), [(1, seat(name))].into());
    Team { notes, members, seats, ..team(name) }
}

fn time(of_day: &str) -> DateTime<FixedOffset> {
    format!("2027-01-09T{of_day}").parse().unwrap()
}

/// A change returns `None` if it finds no entry to change, which makes its write fail.
type Change = fn(&mut Team) -> Option<()>;

#[derive(Clone, Copy)]
enum Write {
    Create(fn() -> Team),
    Replace(fn() -> Team),
    Update(Change),
    Save(Change),
    UpdateOrCreate(fn() -> Team, Change),
}

use Write::{Create, Replace, Save, Update, UpdateOrCreate};

/// Returns a change that cannot fail.
macro_rules! change {
    (|$team:ident| $change:expr) => {
        |$team: &mut Team| {
            $change;
            Some(())
        }
    };
}

/// Returns an array of writes, each with its text.
macro_rules! writes {
    ($($write:expr,)*) => { [$((stringify!($write), $write)),*] };
}

const ON_OBJECTS: [(&str, Write); 15] = writes![
    Create(|| team("a")),
    Create(|| full_team("b")),
    Replace(|| team("c")),
    Replace(|| full_team("d")),
    UpdateOrCreate(Team::default, change!(|team| team.tags.insert("added".into()))),
    UpdateOrCreate(|| team("e"), change!(|team| team.title.set("e".into()))),
    UpdateOrCreate(|| team("e"), change!(|team| team.tags.remove("e"))),
    UpdateOrCreate(|| full_team("f"), change!(|team| team.members.insert(1, member("g")))),
    UpdateOrCreate(|| team("h"), change!(|team| team.members.insert(1, member("h")))),
    UpdateOrCreate(|| team("i"), change!(|team| team.members.entry(1).or_insert(member("i")).is_muted.set(true))),
    Update(change!(|team| team.title = "updated".into())),
    Update(change!(|team| team.meets_at.set(time("21:00:00+09:00")))),
    Update(change!(|team| team.tags.clear())),
    Update(change!(|team| team.log.push(7))),
    Save(change!(|team| team.title.set("saved".into()))),
];

const ON_STRUCTS: [(&str, Write); 16] = writes![
    Update(change!(|team| team.members.insert(1, member("a")))),
    Update(change!(|team| team.members.extend([(1, member("b"))]))),
    Update(change!(|team| team.members.append(&mut [(1, member("c"))].into()))),
    Update(change!(|team| team.members = [(1, member("d"))].into())),
    Update(change!(|team| (team.members.remove(&1), team.members.insert(1, member("e"))))),
    Save(change!(|team| team.members.insert(1, member("f")))),
    Update(change!(|team| team.members.entry(1).or_insert(member("g")).is_muted.set(true))),
    Update(change!(|team| team.members.entry(1).or_insert(member("g")).skills.remove("g"))),
    Save(change!(|team| team.members.entry(1).or_default().role = "set".into())),
    Update(|team| team.members.remove(&1).map(drop)),
    Update(|team| team.members.get_mut(&1).map(|member| member.role = "edited".into())),
    Save(|team| team.members.get_mut(&1).map(|member| _ = member.skills.insert("added".into()))),
    Update(change!(|team| team.members = team.members.clone().into_iter().collect())),
    Update(|team| team.members.get(&1).cloned().map(|member| _ = team.members.insert(1, member))),
    Replace(|| full_team("h")),
    Replace(|| team("i")),
];

const ON_OTHER_ENTRIES: [(&str, Write); 10] = writes![
    Update(change!(|team| team.notes.insert(1, "a".into()))),
    Update(change!(|team| team.notes.insert(1, Latest::default()))),
    Update(change!(|team| team.notes.entry(1).or_insert("b".into()))),
    Update(change!(|team| team.notes.entry(1).or_default().set("c".into()))),
    Update(|team| team.notes.remove(&1).map(drop)),
    Update(change!(|team| team.votes.insert(1, Vote { topic: "d".into(), ..Vote::default() }))),
    Update(change!(|team| team.votes.entry(1).or_default().voters.insert(7))),
    Update(|team| team.seats.insert(1, seat("e")).map(drop)),
    Update(|team| team.seats.get_mut(&1).map(|old| old.role.set("edited".into()))),
    Update(|team| team.seats.remove(&1).map(drop)),
];

const UNRELATED: Write = Update(change!(|team| team.visits.set(1)));

/// An object as a list of its single values and elements, such as `/members/1/role: "admin"` and `/tags/"new": true`.
type Parts = BTreeMap<String, Value>;

fn add_parts(path: &str, value: &Value, parts: &mut Parts) {
    match value {
        Value::Object(stamped) if stamped.contains_key("$at") => add_parts(path, &stamped["$value"], parts),
        Value::Object(fields) => {
            for (name, field) in fields.iter().filter(|(name, _)| !name.starts_with('$') && *name != "visits") {
                add_parts(&format!("{path}/{name}"), field, parts);
            }
        }
        Value::Array(elements) => {
            let present = elements.iter().filter(|element| !element.is_object());
            parts.extend(present.map(|element| (format!("{path}/{element}"), json!("present"))));
        }
        single => _ = parts.insert(path.to_owned(), single.clone()),
    }
}

/// One of two concurrent writes, and what it stores when it runs alone.
struct Side {
    write: Write,
    content: RpbContent,
    parts: Parts,
}

struct Bench {
    riak: Riak,
    last_key: Cell<u32>,
}

impl Bench {
    async fn new() -> Self {
        Self { riak: connect().await, last_key: Cell::new(0) }
    }

    /// Stores the contents as siblings under a new key, the oldest first.
    async fn store(&self, siblings: impl IntoIterator<Item = &RpbContent>) -> u32 {
        self.last_key.update(|key| key + 1);
        let (id, teams) = (self.last_key.get(), self.riak.typed::<Team>());
        for content in siblings {
            self.riak.objects().store_blindly(&teams.location(id), content.clone()).await.unwrap();
        }
        id
    }

    /// Returns what is stored after the writes; `None` if one of them fails, or if nothing is stored.
    async fn run(&self, siblings: impl IntoIterator<Item = &RpbContent>, writes: &[Write]) -> Option<RpbContent> {
        let (id, teams) = (self.store(siblings).await, self.riak.typed::<Team>());
        for write in writes {
            match *write {
                Create(new) => teams.create(&Team { id, ..new() }).await.ok()?,
                Replace(new) => teams.replace(&Team { id, ..new() }).await.unwrap(),
                Update(change) => {
                    teams.get(id).await.unwrap()?;
                    teams.update_returning(id, change).await.unwrap()?;
                }
                Save(change) => {
                    let mut team = teams.get(id).await.unwrap()?;
                    change(&mut team)?;
                    teams.save(&team).await.unwrap();
                }
                UpdateOrCreate(new, change) => {
                    teams.update_or_create_returning(&Team { id, ..new() }, change).await.unwrap()?;
                }
            }
        }
        self.riak.objects().fetch(&teams.location(id)).await.unwrap().resolve(&Newest).0
    }

    async fn read(&self, siblings: impl IntoIterator<Item = &RpbContent>) -> Parts {
        let mut parts = Parts::new();
        if let Some(team) = self.riak.typed::<Team>().get(self.store(siblings).await).await.unwrap() {
            add_parts("", &json!(team), &mut parts);
        }
        parts
    }

    /// Runs each write alone on the stored object. An element is `None` if its write fails.
    async fn sides(&self, stored: Option<&RpbContent>, writes: &[(&str, Write)]) -> Vec<Option<Side>> {
        let mut sides = Vec::new();
        for (_, write) in writes {
            let content = self.run(stored, &[*write]).await;
            let parts = self.read(&content).await;
            sides.push(content.map(|content| Side { write: *write, content, parts }));
        }
        sides
    }

    /// Returns the merges of two contents: in both orders, after a further update of the older one, and after an update has
    /// stored the merge and the older one has arrived again.
    async fn merges(&self, one: &RpbContent, other: &RpbContent) -> Vec<Parts> {
        let mut results = Vec::new();
        for (older, newer) in [(one, other), (other, one)] {
            let updated = self.run([older], &[UNRELATED]).await.unwrap();
            let merged = self.run([older, newer], &[UNRELATED]).await.unwrap();
            for siblings in [&[older, newer][..], &[newer, &updated], &[&merged], &[&merged, older]] {
                results.push(self.read(siblings.iter().copied()).await);
            }
        }
        results
    }

    /// Returns the parts in which a merge of two writes breaks the rule. `before` has the parts of `stored`.
    async fn faults(&self, stored: Option<&RpbContent>, before: &Parts, [one, other]: [&Side; 2]) -> BTreeSet<String> {
        let alone = [one.parts.clone(), other.parts.clone()];
        let mut serial = Vec::new();
        for order in [[one.write, other.write], [other.write, one.write]] {
            if let Some(content) = self.run(stored, &order).await {
                serial.push(self.read([&content]).await);
            }
        }
        // Only one of two `create`s or two removals can succeed.
        let serial = if serial.is_empty() { &alone[..] } else { &serial };
        // The collections of two creations are united.
        let is_united = |path: &str| {
            let owner = path.rsplitn(3, '/').nth(2).filter(|owner| owner.len() > "/members".len()).unwrap_or("");
            let is_of_new_entry =
                path.split('/').nth(2) == Some("1") && alone.iter().any(|it| !has(it, &entry_of(path)));
            let is_element = alone.iter().any(|parts| parts.get(path).is_some_and(|part| part == "present"));
            let is_created_twice = |owner: &str| !has(before, owner) && alone.iter().all(|parts| has(parts, owner));
            is_created_twice("") && is_of_new_entry || is_element && is_created_twice(owner)
        };
        let mut faults = BTreeSet::new();
        for merged in self.merges(&one.content, &other.content).await {
            for path in merged.keys().chain(serial.iter().flat_map(Parts::keys)) {
                let is_in = |results: &[Parts]| results.iter().any(|parts| parts.get(path) == merged.get(path));
                if !(is_in(serial) || merged.contains_key(path) && is_united(path) && is_in(&alone)) {
                    faults.insert(format!("{path} is {:?}", merged.get(path)));
                }
            }
        }
        faults
    }
}

fn has(parts: &Parts, owner: &str) -> bool {
    parts.keys().any(|path| path.starts_with(owner))
}

/// Returns `/members/1` for `/members/1/role`.
fn entry_of(path: &str) -> String {
    path.split('/').take(3).collect::<Vec<_>>().join("/")
}

/// An object as the first release has stored it, with the halved stamps that it gave to the members of a new entry.
fn released() -> RpbContent {
    let initial = |value| json!({"$at": 899_576_207_561_728_u64, "$value": value});
    let member = json!({"name": "old", "role": initial("old"), "is_muted": false, "skills": ["old"]});
    let value = json!({
        "author": "old", "title": {"$at": 1_799_152_415_123_456_u64, "$value": "old"}, "meets_at": "2027-01-09T12:00:00Z",
        "tags": ["old"], "log": [], "notes": {"1": initial("old")}, "members": {"1": member}, "votes": {}, "visits": 0,
        "seats": {"1": {"holder": initial("old"), "role": initial("old")}},
    });
    RpbContent::new(value.to_string()).with_content_type("application/json")
}

/// Checks each pair of `writes` on each stored object. Returns the number of pairs in which both writes succeed alone.
async fn check_pairs(writes: &[(&str, Write)]) -> usize {
    let bench = Bench::new().await;
    let clear = Update(change!(|team| (team.members.clear(), team.notes.clear())));
    let starts = [
        ("nothing", None),
        ("no entries", bench.run([], &[Create(|| team("old"))]).await),
        ("entries", bench.run([], &[UpdateOrCreate(|| full_team("old"), |_| Some(()))]).await),
        ("removed entries", bench.run([], &[Replace(|| full_team("old")), clear]).await),
        ("an object of the first release", Some(released())),
    ];
    let (mut count, mut report) = (0, Vec::new());
    for (start, stored) in &starts {
        let (stored, before) = (stored.as_ref(), bench.read(stored).await);
        // Each write runs twice, so that the two sides of a pair have different stamps even if they are the same write.
        let (earlier, later) = (bench.sides(stored, writes).await, bench.sides(stored, writes).await);
        for (position, ((one_text, _), one)) in writes.iter().zip(&earlier).enumerate() {
            for ((other_text, _), other) in writes.iter().zip(&later).skip(position) {
                let (Some(one), Some(other)) = (one, other) else { continue };
                let faults = bench.faults(stored, &before, [one, other]).await;
                count += 1;
                if !faults.is_empty() {
                    report.push(format!("on {start}: {one_text}\n  beside {other_text}\n  {faults:?}"));
                }
            }
        }
    }
    assert!(report.is_empty(), "{} of {count} pairs:\n{}", report.len(), report.join("\n"));
    count
}

#[tokio::test]
async fn all_pairs_of_writes_give_the_result_of_some_order() {
    let counts = tokio::join!(check_pairs(&ON_OBJECTS), check_pairs(&ON_STRUCTS), check_pairs(&ON_OTHER_ENTRIES));
    assert_eq!(counts, (419, 431, 176));
}

/// Returns these parts of each merge of two writes, each of which has read its own stored object.
async fn outcomes(bench: &Bench, sides: [(Option<&RpbContent>, Write); 2], paths: &[&str]) -> BTreeSet<String> {
    let one = bench.run(sides[0].0, &[sides[0].1]).await.unwrap();
    let other = bench.run(sides[1].0, &[sides[1].1]).await.unwrap();
    let select = |parts: Parts| json!(paths.iter().map(|path| parts.get(*path)).collect::<Vec<_>>()).to_string();
    bench.merges(&one, &other).await.into_iter().map(select).collect()
}

/// Asserts that the merges of two writes on one stored object have exactly the expected outcomes.
async fn assert_merges(start: &[Write], [one, other]: [Write; 2], paths: &[&str], expected: &[Value]) {
    let bench = Bench::new().await;
    let stored = bench.run([], start).await;
    let outcomes = outcomes(&bench, [(stored.as_ref(), one), (stored.as_ref(), other)], paths).await;
    assert_eq!(outcomes, expected.iter().map(Value::to_string).collect());
}

const MEMBER: [&str; 3] = ["/members/1/name", "/members/1/role", "/members/1/is_muted"];

#[tokio::test]
async fn a_fallback_loses_to_an_object_that_its_read_has_missed() {
    let bench = Bench::new().await;
    let add_tag = UpdateOrCreate(Team::default, change!(|team| team.tags.insert("added".into())));
    let retitle = Update(change!(|team| team.title.set("old".into())));
    for first in [Create(|| team("old")), Replace(|| team("old")), UpdateOrCreate(|| team("old"), |_| Some(()))] {
        let mut stored = bench.run([], &[first]).await.unwrap();
        // Makes the first fallback the earlier one, whatever the clock does.
        if let [RpbPair { key, .. }] = &mut stored.usermeta[..]
            && key.starts_with(b"X-Riak-Meta-Fallback-At-")
        {
            *key = "X-Riak-Meta-Fallback-At-5".into();
        }
        let paths = ["/author", "/title", r#"/tags/"added""#];
        let merged = outcomes(&bench, [(Some(&stored), retitle), (None, add_tag)], &paths).await;
        assert_eq!(merged, [json!(["old", "old", "present"]).to_string()].into());
    }
}

#[tokio::test]
async fn a_replace_wins_over_an_object_that_its_read_has_missed() {
    let bench = Bench::new().await;
    let stored = bench.run([], &[Replace(|| full_team("100")), Replace(|| full_team("200"))]).await.unwrap();
    // Moves the stamps to 1970, so that the test does not depend on the clock.
    let mut value: Value = serde_json::from_slice(&stored.value).unwrap();
    (value["title"]["$at"], value["members"]["$removed"]["1"]) = (json!(5), json!(5));
    let mut stored = RpbContent { value: value.to_string().into(), ..stored };
    stored.usermeta[0].key = "X-Riak-Meta-Replaced-At-5".into();
    let sides = [(Some(&stored), UNRELATED), (None, Replace(|| full_team("300")))];
    let merged = outcomes(&bench, sides, &["/author", "/title", MEMBER[0], MEMBER[1]]).await;
    assert_eq!(merged, [json!(["300", "300", "300", "300"]).to_string()].into());
}

#[tokio::test]
async fn a_change_beats_a_creation_which_beats_a_fallback() {
    let mute = Update(change!(|team| team.members.entry(1).or_insert(member("guest")).is_muted.set(true)));
    for (_, insert) in &ON_STRUCTS[..4] {
        let bench = Bench::new().await;
        let stored = bench.run([], &[Create(|| team("old"))]).await;
        let inserted = bench.read(&bench.run(&stored, &[*insert]).await).await;
        let expected = json!([inserted[MEMBER[0]], inserted[MEMBER[1]], true]);
        assert_merges(&[Create(|| team("old"))], [*insert, mute], &MEMBER, &[expected]).await;
    }
    let insert_and_set = Update(|team| {
        team.members.extend([(1, member("a"))]);
        team.members.get_mut(&1).map(|member| member.is_muted.set(true))
    });
    let expected = [json!(["a", "a", true]), json!(["b", "b", true])];
    assert_merges(&[Create(|| team("old"))], [insert_and_set, ON_STRUCTS[1].1], &MEMBER, &expected).await;
}

#[tokio::test]
async fn one_of_two_creations_gives_all_single_values() {
    let skills = [r#"/members/1/skills/"a""#, r#"/members/1/skills/"b""#];
    let expected = ["a", "b"].map(|name| json!([name, name, "present", "present"]));
    let inserts = [ON_STRUCTS[0].1, ON_STRUCTS[1].1];
    assert_merges(&[Create(|| team("old"))], inserts, &[MEMBER[0], MEMBER[1], skills[0], skills[1]], &expected).await;
    let after_removal = [Create(|| full_team("old")), Update(change!(|team| team.members.clear()))];
    assert_merges(&after_removal, inserts, &[MEMBER[0], MEMBER[1], skills[0], skills[1]], &expected).await;
    let creates = [Create(|| team("a")), Create(|| team("b"))];
    assert_merges(&[], creates, &["/author", "/title", r#"/tags/"a""#, r#"/tags/"b""#], &expected).await;
}

#[tokio::test]
async fn a_new_struct_inherits_no_edit_and_one_that_was_read_keeps_it() {
    let start = [Create(|| Team { seats: [(1, seat("ada")), (2, seat("bob"))].into(), ..team("old") })];
    let promote = Update(|team| team.seats.get_mut(&1).map(|seat| seat.role.set("admin".into())));
    let paths = ["/seats/1/holder", "/seats/1/role"];
    let replacements: [Change; 4] = [
        change!(|team| (team.seats.remove(&1), team.seats.insert(1, seat("bob")))),
        change!(|team| team.seats.insert(1, team.seats[&2].clone())),
        change!(|team| team.seats = team.seats.values().skip(1).map(|seat| (1, seat.clone())).collect()),
        change!(|team| team.seats.insert(1, serde_json::from_value(json!(seat("bob"))).unwrap())),
    ];
    let edits: [Change; 3] = [
        |team| team.seats.get_mut(&1).map(|old| old.holder = "bob".into()),
        change!(|team| team.seats.insert(1, Seat { holder: "bob".into(), ..team.seats[&1].clone() })),
        change!(|team| {
            team.seats =
                team.seats.iter().map(|(key, it)| (*key, Seat { holder: "bob".into(), ..it.clone() })).collect();
        }),
    ];
    for (changes, role) in [(&replacements[..], "bob"), (&edits, "admin")] {
        for write in changes.iter().flat_map(|change| [Update(*change), Save(*change)]) {
            assert_merges(&start, [write, promote], &paths, &[json!(["bob", role])]).await;
        }
    }
}

#[tokio::test]
async fn a_removal_wins_over_an_edit_that_changes_all_members() {
    let assign = Update(|team| {
        let member = team.members.get_mut(&1)?;
        (member.role, member.is_muted) = ("new".into(), true.into());
        member.skills.clear();
        Some(())
    });
    let remove = Update(change!(|team| team.members.clear()));
    assert_merges(&[Create(|| full_team("old"))], [remove, assign], &MEMBER[..1], &[json!([null])]).await;
}

#[tokio::test]
async fn an_assignment_that_may_be_an_edit_or_a_new_entry_is_refused() {
    let teams = connect().await.typed::<Team>();
    teams.create(&full_team("old")).await.unwrap();
    let assign = |team: &mut Team| team.seats.values_mut().for_each(|old| *old = seat("bob"));
    let error = teams.update(0, assign).await.unwrap_err().to_string();
    assert!(error.contains("`seats`: not stored, since all merging members of an entry were assigned"), "{error}");
}

#[tokio::test]
async fn a_change_that_equality_ignores_is_kept() {
    let writes = [ON_OBJECTS[11].1, ON_OBJECTS[10].1];
    let expected = [json!(["2027-01-09T21:00:00+09:00", "updated"])];
    assert_merges(&[Create(|| team("old"))], writes, &["/meets_at", "/title"], &expected).await;
}

#[tokio::test]
async fn sorting_a_list_that_only_grows_is_refused() {
    let teams = connect().await.typed::<Team>();
    teams.create(&Team { log: vec![3, 1], ..team("old") }).await.unwrap();
    let error = teams.update(0, |team| team.log.sort_unstable()).await.unwrap_err().to_string();
    assert!(error.contains("`log`: not stored, since the order of the list has changed"), "{error}");
}

/// These forms are in users' buckets, so every later release has to read them.
#[tokio::test]
async fn the_marks_of_the_three_kinds_are_pinned() {
    let bench = Bench::new().await;
    let insert = change!(|team| team.seats.insert(1, seat("ada")));
    for (write, mark) in [(UpdateOrCreate(Team::default, insert), "Fallback"), (Replace(Team::default), "Replaced")] {
        let terms = sorted_terms(&bench.run([], &[write, UNRELATED]).await.unwrap());
        assert_eq!(terms.join(" ").replace(char::is_numeric, ""), format!("X-Riak-Meta-{mark}-At-=true"));
    }
    let created = bench.run([], &[Create(Team::default), Update(insert)]).await.unwrap();
    assert_eq!(created.usermeta, []);
    let seats = &serde_json::from_slice::<Value>(&created.value).unwrap()["seats"];
    assert_eq!(*seats, json!({"1": {"holder": "ada", "role": "ada"}, "$removed": {"1": 0}}));
}
