//! An erased object stays erased, through each write of `riak-client` and each command.
//!
//! The first test uses the real node that the environment variable `RIAK_ADDR` names, if it is set.

use std::time::UNIX_EPOCH;

use riak_client::riak_kv::{RpbContent, RpbDelReq, RpbPutReq};
use riak_client::{CallError, Latest, Location, Newest, NotSent, ObjectError, Riak, RiakObject, VClock};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{Outcome, command_for, node, riak, riak_with_input, run};

const SECRET: &str = "ada@example.com";

#[derive(Clone, Debug, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users", bucket_type = "siblings")]
struct User {
    #[riak(key)]
    id: String,
    #[riak(index, merge)]
    email: Latest<String>,
    #[serde(skip)]
    #[riak(vclock)]
    clock: Option<VClock>,
}

/// A type whose `save` reads first.
#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users", bucket_type = "siblings", merge = newest)]
struct NewestUser {
    #[riak(key)]
    id: String,
    email: String,
}

/// This form is in users' buckets, so every later release has to read it.
fn marker() -> RpbContent {
    RpbContent::new("").with_content_type("application/x-riak-erased")
}

/// What a write reports.
#[derive(Debug, PartialEq)]
enum Report {
    Success,
    Erased,
}

fn of_call<T>(result: Result<T, CallError>) -> Report {
    let Err(error) = result else { return Report::Success };
    assert!(matches!(error.cause(), CallError::NotSent(NotSent::Erased)), "{error}");
    assert!(!error.may_have_been_applied() && !error.is_retryable(), "{error}");
    Report::Erased
}

fn of_typed<T>(result: Result<T, ObjectError>) -> Report {
    let Err(error) = result else { return Report::Success };
    assert!(matches!(error, ObjectError::Erased(_)) && error.is_bad_input(), "{error}");
    Report::Erased
}

fn of_command(outcome: &Outcome) -> Report {
    if outcome.code == 0 {
        return Report::Success;
    }
    outcome.assert_fails(1, "is erased, and is not written again: `riak-cli import --reuse-erased-keys`");
    Report::Erased
}

/// What is stored after a write.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Stored {
    OnlyMarker,
    /// The marker, and the late write if there was one.
    Unchanged,
    MarkerAndHiddenValues,
    OnlyNewValue,
    Nothing,
}

/// An erased key, and what a program may have kept of its object.
struct Case {
    url: String,
    riak: Riak,
    users: UserObjects,
    location: Location,
    /// A user with this key, and without a clock.
    user: User,
    /// The user as it was read before the erasure.
    stale: User,
    /// The line of an export from before the erasure.
    backup: Vec<u8>,
    /// The clock of a read after the erasure.
    clock: VClock,
}

impl Case {
    async fn prepare(url: &str, riak: &Riak, bucket: &str, id: String, has_late_write: bool) -> Self {
        let users = riak.typed::<User>().in_bucket(bucket.to_owned());
        let (location, user) = (users.location(id.as_str()), User { id, email: SECRET.to_owned().into(), clock: None });
        users.create(&user).await.unwrap();
        let stale = users.get(user.id.as_str()).await.unwrap().unwrap();
        let values = [json!({ "value": json!({ "id": user.id, "email": SECRET }).to_string() })];
        let backup = json!({ "type": "siblings", "bucket": bucket, "key": user.id, "values": values });
        users.erase(user.id.as_str()).await.unwrap();
        if has_late_write {
            users.save_blindly(&user).await.unwrap();
        }
        let clock = riak.objects().fetch(&location).await.unwrap().vclock().unwrap().clone();
        let backup = format!("{backup}\n").into_bytes();
        Self { url: url.to_owned(), riak: riak.clone(), users, location, user, stale, backup, clock }
    }

    /// Runs a command for the erased key.
    fn command(&self, name: &str, arguments: &[&str]) -> Outcome {
        let object = [name, "-t", "siblings", self.location.bucket().to_str().unwrap(), &self.user.id];
        run(command_for(&self.url, &[&object, arguments].concat()), b"")
    }

    fn import(&self, arguments: &[&str]) -> Report {
        let outcome = run(command_for(&self.url, &[&["import"], arguments].concat()), &self.backup);
        outcome.text();
        let is_skipped = outcome.stderr.contains(&format!("{}: skipped, because it is erased", self.user.id));
        assert_eq!(outcome.stderr.contains("objects written: 0, skipped as erased: 1"), is_skipped, "{outcome:?}");
        if is_skipped { Report::Erased } else { Report::Success }
    }

    /// Checks that `get --json` prints only the marker, and returns the clock that it prints.
    fn printed_clock(&self) -> String {
        let outcome = self.command("get", &["--json"]);
        let object: Value = serde_json::from_slice(&outcome.stdout).unwrap();
        assert!(outcome.code == 3 && !object.to_string().contains(SECRET), "{outcome:?}");
        assert_eq!(object["values"].as_array().unwrap().len(), 1);
        object["vclock"].to_string()
    }

    /// Makes the write with this name.
    async fn write(&self, name: &str) -> Report {
        let Self { riak, users, location: at, user, stale, clock, .. } = self;
        let (objects, id, value) = (riak.objects(), user.id.as_str(), || RpbContent::new(SECRET));
        let (old_clock, bytes) = (stale.clock.as_ref().unwrap(), VClock::from_bytes(clock.clone()).unwrap());
        let (bucket, key) = (at.bucket().clone(), at.key().clone());
        let put = RpbPutReq::new(bucket.clone(), value()).with_key(key.clone()).with_type("siblings");
        let delete = RpbDelReq::new(bucket.clone(), key).with_type("siblings");
        let newest = riak.typed::<NewestUser>().in_bucket(bucket);
        let accept = |_: &mut User| Ok::<_, ObjectError>(());
        match name {
            "create" => of_typed(users.create(user).await),
            "replace" => of_typed(users.replace(user).await),
            "save" => of_typed(users.save(user).await),
            "save, newest" => of_typed(newest.save(&NewestUser { id: id.into(), email: SECRET.into() }).await),
            "save, stale" => of_typed(users.save(stale).await),
            "save, clock" => of_typed(users.save(&User { clock: Some(clock.clone()), ..user.clone() }).await),
            "save, bytes" => of_typed(users.save(&User { clock: Some(bytes), ..user.clone() }).await),
            "update" => of_typed(users.update(id, |_| ()).await),
            "update_returning" => of_typed(users.update_returning(id, |_| ()).await),
            "try_update" => of_typed(users.try_update(id, accept).await),
            "try_update_returning" => of_typed(users.try_update_returning(id, accept).await),
            "update_or_create" => of_typed(users.update_or_create(user, |_| ()).await),
            "update_or_create_returning" => of_typed(users.update_or_create_returning(user, |_| ()).await),
            "resolve" => of_typed(users.resolve(id, |_| user.clone()).await),
            "delete" => of_typed(users.delete(id).await),
            "erase" => of_typed(users.erase(id).await),
            "merge_siblings" => of_typed(users.merge_siblings().await),
            "merge_siblings_of" => of_typed(users.merge_siblings_of([id]).await),
            "save_blindly" => of_typed(users.save_blindly(user).await),
            "reuse_erased_key" => of_typed(users.reuse_erased_key(user).await),
            "objects.create" => of_call(objects.create(at, value()).await),
            "objects.update" => of_call(objects.update(at, &Newest, |found| found).await),
            "objects.try_update" => of_call(objects.try_update(at, &Newest, |_| Ok(Some(value()))).await),
            "objects.update_returning" => of_call(objects.update_returning(at, &Newest, |_| (Some(value()), ())).await),
            "objects.store" => of_call(objects.store(at, value(), clock).await),
            "objects.store, stale" => of_call(objects.store(at, value(), old_clock).await),
            "objects.store, bytes" => of_call(objects.store(at, value(), &bytes).await),
            "objects.delete" => of_call(objects.delete(at, clock).await),
            "objects.delete, stale" => of_call(objects.delete(at, old_clock).await),
            "objects.delete, bytes" => of_call(objects.delete(at, &bytes).await),
            "objects.erase" => of_call(objects.erase(at).await),
            "objects.reuse_erased_key" => of_call(objects.reuse_erased_key(at, value()).await),
            "objects.store_blindly" => of_call(objects.store_blindly(at, value()).await),
            "objects.delete_blindly" => of_call(objects.delete_blindly(at).await),
            "put_many" => of_call(riak.bulk().put_many([put]).all().await.remove(0)),
            "put_many, clock" => of_call(riak.bulk().put_many([put.with_vclock(bytes)]).all().await.remove(0)),
            "delete_many" => of_call(riak.bulk().delete_many([delete]).all().await.remove(0)),
            "delete_many, clock" => of_call(riak.bulk().delete_many([delete.with_vclock(bytes)]).all().await.remove(0)),
            "call_many, clock" => of_call(riak.bulk().call_many([put.with_vclock(bytes)]).all().await.remove(0)),
            "kv.put, clock" => of_call(riak.kv().put(put.with_vclock(bytes)).await),
            "kv.delete" => of_call(riak.kv().delete(delete).await),
            "cli put" => of_command(&self.command("put", &[SECRET])),
            "cli put --force" => of_command(&self.command("put", &[SECRET, "--force"])),
            "cli put --content-type" => of_command(&self.command("put", &["{}", "--content-type", "application/json"])),
            "cli put --vclock" => of_command(&self.command("put", &[SECRET, "--vclock", &self.printed_clock()])),
            "cli delete" => of_command(&self.command("delete", &[])),
            "cli delete --vclock" => of_command(&self.command("delete", &["--vclock", &self.printed_clock()])),
            "cli erase" => of_command(&self.command("erase", &[])),
            "cli import" => self.import(&[]),
            "cli import --replace" => self.import(&["--replace"]),
            "cli import --reuse-erased-keys" => self.import(&["--reuse-erased-keys"]),
            _ => panic!("there is no write {name}"),
        }
    }

    async fn stored(&self) -> Stored {
        let mut siblings = self.riak.kv().get(self.location.get()).await.unwrap().content;
        siblings.retain(|content| content.deleted != Some(true));
        let as_written = |content| RpbContent { vtag: None, last_mod: None, last_mod_usecs: None, ..content };
        let (markers, values): (Vec<_>, Vec<_>) =
            siblings.into_iter().map(as_written).partition(|content| *content == marker());
        assert!(values.iter().all(|content| content.value.to_string_lossy().contains(SECRET)), "{values:?}");
        match (markers.len(), values.len()) {
            (0, 0) => Stored::Nothing,
            (0, 1) => Stored::OnlyNewValue,
            (1, 0) => Stored::OnlyMarker,
            (1, _) => Stored::MarkerAndHiddenValues,
            counts => panic!("{}: markers and values: {counts:?}", self.location),
        }
    }
}

/// The names of all writes, with what they report and leave stored.
const WRITES: [(Report, Stored, &[&str]); 7] = [
    (
        Report::Erased,
        Stored::OnlyMarker,
        &[
            "create",
            "replace",
            "save",
            "save, newest",
            "save, stale",
            "save, clock",
            "save, bytes",
            "update",
            "update_returning",
            "try_update",
            "try_update_returning",
            "update_or_create",
            "update_or_create_returning",
            "resolve",
            "objects.create",
            "objects.update",
            "objects.try_update",
            "objects.update_returning",
            "objects.store",
            "objects.store, stale",
            "objects.store, bytes",
            "put_many, clock",
            "cli put",
            "cli put --force",
            "cli put --content-type",
            "cli put --vclock",
        ],
    ),
    (
        Report::Success,
        Stored::OnlyMarker,
        &[
            "delete",
            "erase",
            "merge_siblings",
            "merge_siblings_of",
            "objects.delete",
            "objects.delete, bytes",
            "objects.erase",
            "delete_many",
            "delete_many, clock",
            "cli delete",
            "cli delete --vclock",
            "cli erase",
        ],
    ),
    (Report::Erased, Stored::Unchanged, &["cli import", "cli import --replace"]),
    (Report::Success, Stored::Unchanged, &["objects.delete, stale"]),
    (Report::Success, Stored::MarkerAndHiddenValues, &["save_blindly", "objects.store_blindly", "put_many"]),
    (
        Report::Success,
        Stored::OnlyNewValue,
        &[
            "reuse_erased_key",
            "objects.reuse_erased_key",
            "cli import --reuse-erased-keys",
            "kv.put, clock",
            "call_many, clock",
        ],
    ),
    (Report::Success, Stored::Nothing, &["objects.delete_blindly", "kv.delete"]),
];

#[tokio::test(flavor = "multi_thread")]
async fn each_write_of_an_erased_key_alone_and_beside_a_late_write() {
    let node = node().await;
    let url = std::env::var("RIAK_ADDR").map_or(node.url(), |address| format!("riak://{address}"));
    let riak = Riak::connect(url.as_str()).await.unwrap();
    let run = async |has_late_write: bool| {
        let bucket = format!("users-{}-{has_late_write}", UNIX_EPOCH.elapsed().unwrap().as_nanos());
        let unchanged = if has_late_write { Stored::MarkerAndHiddenValues } else { Stored::OnlyMarker };
        for (report, stored, names) in &WRITES {
            for name in *names {
                let id = name.replace([' ', ','], "_");
                let case = Case::prepare(&url, &riak, &bucket, id, has_late_write).await;
                let expected = (report, if *stored == Stored::Unchanged { unchanged } else { *stored });
                assert_eq!((&case.write(name).await, case.stored().await), expected, "{name}, late: {has_late_write}");
            }
        }
    };
    run(false).await;
    run(true).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn hidden_values_are_neither_exported_nor_imported() {
    let (node, copy) = (node().await, crate::node().await);
    let client = Riak::connect(node.addr()).await.unwrap();
    let with_text = RpbContent { value: SECRET.into(), ..marker() };
    for (key, content) in [("ada", with_text), ("bob", marker()), ("bob", RpbContent::new(SECRET))] {
        client.objects().store_blindly(&Location::new("users", key).of_type("siblings"), content).await.unwrap();
    }
    let exported = riak(&node, &["export", "-t", "siblings", "users"]);
    assert!(!exported.text().contains(SECRET), "{}", exported.text());
    // As earlier releases have exported a late write.
    let values = json!([{ "value": SECRET }, { "value": "", "content_type": "application/x-riak-erased" }]);
    let old_line = json!({ "type": "siblings", "bucket": "users", "key": "carol", "values": values });
    riak_with_input(&copy, &["import"], format!("{}{old_line}\n", exported.text()).as_bytes()).text();
    let copied = Riak::connect(copy.addr()).await.unwrap();
    for key in ["ada", "bob", "carol"] {
        riak(&copy, &["get", "-t", "siblings", "users", key]).assert_fails(3, "the object is erased");
        let stored = copied.kv().get(Location::new("users", key).of_type("siblings").get()).await.unwrap().content;
        assert!(stored.len() == 1 && stored[0].value.is_empty(), "{stored:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_marker_is_written_only_where_it_protects_the_key() {
    let node = node().await;
    riak(&node, &["erase", "users", "ada"]).assert_fails(1, "keeps no siblings");
    riak(&node, &["erase", "-t", "maps", "users", "ada"]).assert_fails(1, "a data type cannot be erased");
    let put = ["put", "users", "ada", SECRET, "--content-type", "application/x-riak-erased"];
    riak(&node, &put).assert_fails(2, "use `riak-cli erase`");
    assert!(node.store().is_empty());
}
