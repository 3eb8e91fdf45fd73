//! Compares the CPU time of calls with a `#[derive(RiakObject)]` type to that of the same calls written by hand, and
//! measures what it costs an update to take its turn, to check its bucket, to keep undeclared fields, and to stamp changes.
//! It also measures thousands of updates that wait for one key.
//!
//! `cargo bench -p riak-client --features derive --bench typed` prints the CPU time of the client's thread for each
//! call, with 64 calls in flight over one connection to a server that sends the same bytes in response to each request.
//! The variants are measured alternately, so that noise affects all of them equally. The benchmark reads the time from
//! `/proc`, so it runs only on Linux.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::pin::pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};
use riak_client::client::{Connection, ConnectionConfig};
use riak_client::frame::{FrameReader, WriteBuffer};
use riak_client::riak::{RpbBucketProps, RpbGetBucketReq, RpbGetBucketResp, RpbPair};
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbGetResp, RpbPutReq};
use riak_client::typed::{Format, Json, ValueFault};
use riak_client::{Blob, Coded, Latest, Location, Merge, MergeMap, MergeSet, Riak, RiakObject, Typed, VClock};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::task::JoinSet;

const ROUNDS: u32 = 60;
const CALLS_IN_FLIGHT: u32 = 64;
/// The number of calls that each task makes in a round.
const CALLS_PER_TASK: u32 = 60;

/// The number of requests that the servers have received.
static REQUESTS: AtomicU64 = AtomicU64::new(0);

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "users", bucket_type = "accounts")]
struct User {
    #[riak(key)]
    name: String,
    #[riak(index)]
    age: u32,
    #[riak(index = "email")]
    emails: Vec<String>,
    address: String,
}

fn user() -> User {
    let emails = vec!["ada@example.com".into(), "countess@example.com".into()];
    User { name: "ada".into(), age: 36, emails, address: "12 St James's Square, London".into() }
}

fn content(user: &User) -> RpbContent {
    let pair = |name: &'static str, term: &str| RpbPair { value: Some(term.into()), ..RpbPair::new(name) };
    let mut indexes = vec![pair("age_int", &user.age.to_string())];
    indexes.extend(user.emails.iter().map(|email| pair("email_bin", email)));
    RpbContent {
        content_type: Some("application/json".into()),
        indexes,
        ..RpbContent::new(serde_json::to_vec(user).expect("it can be written"))
    }
}

async fn get_by_hand(riak: &Riak<Connection>) {
    let get = RpbGetReq { r#type: Some("accounts".into()), ..RpbGetReq::new("users", "ada") };
    let found = riak.kv().get(&get).await.expect("a response");
    let user: User = serde_json::from_slice(&found.content[0].value).expect("a user");
    assert_eq!(user.age, 36);
}

async fn get_typed(users: &UserObjects<Connection>) {
    let user = users.get("ada").await.expect("a response").expect("a user");
    assert_eq!(user.age, 36);
}

async fn put_by_hand(riak: &Riak<Connection>, user: &User) {
    let put = RpbPutReq {
        r#type: Some("accounts".into()),
        key: Some(user.name.as_str().into()),
        ..RpbPutReq::new("users", content(user))
    };
    riak.kv().put(&put).await.expect("a response");
}

async fn put_typed(users: &UserObjects<Connection>, user: &User) {
    users.save_blindly(user).await.expect("a response");
}

/// Reads and writes as an update does, but neither takes a turn nor checks the bucket.
async fn update_by_hand(riak: &Riak<Connection>, location: &Location) {
    let RpbGetResp { mut content, vclock, .. } = riak.kv().get(location.get()).await.expect("a response");
    let put = RpbPutReq {
        r#type: location.bucket_type().cloned(),
        key: Some(location.key().clone()),
        vclock,
        if_not_modified: Some(true),
        ..RpbPutReq::new(location.bucket().clone(), content.remove(0))
    };
    riak.kv().put(&put).await.expect("a response");
}

async fn update_safely(riak: &Riak<Connection>, location: &Location) {
    let first = |mut siblings: Vec<RpbContent>| siblings.remove(0);
    riak.objects().update(location, &first, |found| found).await.expect("a response");
}

/// Starts a thread that serves one connection, and responds to each get with `stored`. Returns its address.
fn serve(stored: RpbContent) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = listener.local_addr().expect("an address");
    thread::spawn(move || respond(listener.accept().expect("a connection").0, stored));
    address
}

fn respond(mut socket: TcpStream, stored: RpbContent) {
    socket.set_nodelay(true).expect("an option");
    let found = RpbGetResp {
        content: vec![RpbContent { last_mod: Some(1_762_000_000), ..stored }],
        vclock: Some(vec![0x6b; 40].into()),
        ..RpbGetResp::default()
    };
    let mut frame = WriteBuffer::new();
    frame.push(RpbGetResp::CODE, &found).expect("a frame");
    let found = frame.to_vec();
    let mut frame = WriteBuffer::new();
    let keeps_siblings = RpbBucketProps { allow_mult: Some(true), ..RpbBucketProps::default() };
    frame.push(RpbGetBucketResp::CODE, &RpbGetBucketResp::new(keeps_siblings)).expect("a frame");
    let props = frame.to_vec();
    let mut reader = FrameReader::default();
    while let Ok(count @ 1..) = socket.read(reader.spare()) {
        reader.advance(count);
        let mut responses = Vec::new();
        while let Ok(Some(frame)) = reader.next_frame() {
            REQUESTS.fetch_add(1, Ordering::Relaxed);
            responses.extend_from_slice(match frame.code {
                RpbGetReq::CODE => &found,
                RpbGetBucketReq::CODE => &props,
                // The response to a put is empty.
                _ => &[0, 0, 0, 1, 12],
            });
        }
        if socket.write_all(&responses).is_err() {
            return;
        }
    }
}

/// Returns the CPU time of this thread, in nanoseconds.
fn cpu_time() -> u64 {
    // The kernel updates a thread's CPU time exactly only at a context switch.
    thread::yield_now();
    let times = std::fs::read_to_string("/proc/thread-self/schedstat").expect("Linux");
    times.split(' ').next().and_then(|time| time.parse().ok()).expect("a number")
}

#[derive(Clone, Copy)]
enum Variant {
    GetByHand,
    GetTyped,
    PutByHand,
    PutTyped,
    UpdateByHand,
    UpdateSafely,
}

/// Makes the calls of a round. Returns the CPU time for each call, in nanoseconds.
async fn round(riak: &Riak<Connection>, variant: Variant) -> u64 {
    let start_time = cpu_time();
    let mut tasks = JoinSet::new();
    for task in 0..CALLS_IN_FLIGHT {
        let location = Location::new("users", task.to_string()).of_type("accounts");
        let (riak, users, user) = (riak.clone(), riak.typed::<User>(), user());
        tasks.spawn(async move {
            for _ in 0..CALLS_PER_TASK {
                match variant {
                    Variant::GetByHand => get_by_hand(&riak).await,
                    Variant::GetTyped => get_typed(&users).await,
                    Variant::PutByHand => put_by_hand(&riak, &user).await,
                    Variant::PutTyped => put_typed(&users, &user).await,
                    Variant::UpdateByHand => update_by_hand(&riak, &location).await,
                    Variant::UpdateSafely => update_safely(&riak, &location).await,
                }
            }
        });
    }
    tasks.join_all().await;
    (cpu_time() - start_time) / u64::from(CALLS_IN_FLIGHT * CALLS_PER_TASK)
}

/// Returns how long `count` updates take to overtake one that is no longer polled, and how long another update takes to
/// overtake all of them.
async fn times_to_overtake(riak: &Riak<Connection>, location: &Location, count: u32) -> [Duration; 2] {
    let mut parked = pin!(update_safely(riak, location));
    assert!((&mut parked).now_or_never().is_none());
    let start = Instant::now();
    let mut updates: FuturesUnordered<_> = (0..count).map(|_| update_safely(riak, location)).collect();
    updates.next().await;
    let (behind_one, start) = (start.elapsed(), Instant::now());
    update_safely(riak, location).await;
    [behind_one, start.elapsed()]
}

async fn compare_waiters() {
    let riak = Riak::connect_one(serve(content(&user())), ConnectionConfig::new()).await.expect("a server");
    let location = Location::new("users", "ada").of_type("accounts");
    println!(
        "\n{:<20} {:>12} {:>24} {:>24}",
        "updates of one key", "each", "overtake one parked", "overtake all parked"
    );
    for count in [100, 1000, 10_000, 30_000] {
        let start_time = cpu_time();
        let update = async |(riak, location)| update_safely(&riak, &location).await;
        (0..count).map(|_| (riak.clone(), location.clone())).map(update).collect::<JoinSet<_>>().join_all().await;
        let each = (cpu_time() - start_time) / u64::from(count);
        let [behind_one, behind_all] = times_to_overtake(&riak, &location, count).await;
        println!("{count:<20} {each:>9} ns {behind_one:>24.2?} {behind_all:>24.2?}");
    }
}

#[derive(Serialize, Deserialize)]
struct Order {
    customer: String,
    revision: u64,
    lines: Vec<Line>,
    stock: HashMap<String, u32>,
}

#[derive(Serialize, Deserialize)]
struct Line {
    product: String,
    count: u32,
    cents: u64,
}

/// JSON without the check of how a value is read back.
struct UncheckedJson;

impl Format<Order> for UncheckedJson {
    const CONTENT_TYPE: &'static str = "application/json";

    fn encode(value: &Order) -> Result<Blob, ValueFault> {
        Ok(serde_json::to_vec(value)?.into())
    }

    fn decode(bytes: &Blob) -> Result<Order, ValueFault> {
        Json::decode(bytes)
    }
}

#[derive(RiakObject)]
#[riak(bucket = "orders", merge = newest)]
struct KeepingOrder(#[riak(key)] usize, #[riak(value)] Order);

/// The baseline, whose updates only decode, encode and decode again.
#[derive(RiakObject)]
#[riak(bucket = "orders", merge = newest, format = UncheckedJson)]
struct ReplacingOrder(#[riak(key)] usize, #[riak(value)] Order);

/// Returns the JSON of an order. `undeclared` is inserted into the order and into each line.
fn stored_order(lines: usize, stock: usize, undeclared: &str) -> String {
    let line = |number| format!(r#"{{"product":"product-{number}","count":2,"cents":{number}{undeclared}}}"#);
    let lines = (0..lines).map(line).collect::<Vec<_>>().join(",");
    let stock: Value = (0..stock).map(|number| (format!("product-{number}"), json!(number))).collect();
    format!(r#"{{"customer":"ada@example.com","revision":1,"lines":[{lines}],"stock":{stock}{undeclared}}}"#)
}

fn add_line(order: &mut Order) {
    order.revision += 1;
    order.lines.insert(0, Line { product: "nuts".into(), count: 1, cents: 499 });
}

/// Makes `count` updates of different keys at the same time. Returns the CPU time for each, in nanoseconds.
async fn update_round<T: RiakObject<Key = usize>>(
    orders: &Typed<T, Connection>,
    count: usize,
    change: fn(&mut T),
) -> u64 {
    let start_time = cpu_time();
    let updates = (0..count).map(|key| async move { drop(orders.update(key, change).await.expect("an update")) });
    futures_util::future::join_all(updates).await;
    (cpu_time() - start_time) / count as u64
}

async fn compare_updates() {
    const NOTE: &str = r#","note":"of a newer version""#;
    let indented = |json: String| format!("{:#}", json.parse::<Value>().expect("JSON"));
    println!("\n{:<46} {:>12} {:>12} {:>8}", "update", "replacing", "keeping", "ratio");
    for (name, stored) in [
        ("3 lines", stored_order(3, 0, "")),
        ("10,000 lines", stored_order(10_000, 0, "")),
        ("3 lines, HashMap of 5", stored_order(3, 5, "")),
        ("HashMap of 10,000", stored_order(0, 10_000, "")),
        ("3 lines, indented by another program", indented(stored_order(3, 0, ""))),
        ("10,000 lines, indented by another program", indented(stored_order(10_000, 0, ""))),
        ("3 lines, each with an undeclared field", stored_order(3, 0, NOTE)),
        ("1,000 lines, each with an undeclared field", stored_order(1000, 0, NOTE)),
        ("10,000 lines, each with an undeclared field", stored_order(10_000, 0, NOTE)),
    ] {
        let count = if stored.len() < 10_000 { CALLS_IN_FLIGHT as usize } else { 1 };
        let address = serve(RpbContent::new(stored).with_content_type("application/json"));
        let riak = Riak::connect_one(address, ConnectionConfig::new()).await.expect("a server");
        let (replacing, keeping) =
            (riak.typed::<ReplacingOrder>().dropping_undeclared_fields(), riak.typed::<KeepingOrder>());
        let mut times = [Vec::new(), Vec::new()];
        for _ in 0..ROUNDS {
            times[0].push(update_round(&replacing, count, |order| add_line(&mut order.1)).await);
            times[1].push(update_round(&keeping, count, |order| add_line(&mut order.1)).await);
        }
        let [replacing, keeping] = times.map(median);
        println!("{name:<46} {replacing:>9} ns {keeping:>9} ns {:>8.3}", ratio(keeping, replacing));
    }
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Comment {
    author: String,
    text: String,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "tickets")]
struct PlainTicket {
    #[riak(key)]
    #[serde(skip)]
    id: usize,
    #[riak(index)]
    status: String,
    tags: BTreeSet<String>,
    comments: BTreeMap<String, Comment>,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "tickets")]
struct Ticket {
    #[riak(key)]
    #[serde(skip)]
    id: usize,
    #[riak(index, merge)]
    status: Latest<String>,
    #[riak(merge)]
    tags: MergeSet<String>,
    #[riak(merge)]
    comments: MergeMap<String, Latest<Comment>>,
}

/// Returns the JSON of a ticket, with a stamp at each value if `has_stamps`.
fn stored_ticket(comments: usize, has_stamps: bool) -> String {
    let stamped =
        |value: Value| if has_stamps { json!({"$at": 1_799_152_415_123_456_u64, "$value": value}) } else { value };
    let comment = |number| json!({"author": "ada@example.com", "text": format!("Is the printer {number} plugged in?")});
    let comments: Value = (0..comments).map(|number| (format!("{number:08}"), stamped(comment(number)))).collect();
    format!(r#"{{"status":{},"tags":["billing","new"],"comments":{comments}}}"#, stamped("open".into()))
}

/// Makes the same change in either type of ticket.
macro_rules! answer {
    ($Ticket:ty) => {
        |ticket: &mut $Ticket| {
            ticket.status.push('!');
            ticket.tags.remove("new");
            ticket.comments.insert("new".into(), Comment { author: "bob".into(), text: "Yes".into() }.into());
        }
    };
}

async fn compare_tickets() {
    println!("\n{:<46} {:>12} {:>12} {:>8}", "update of a ticket", "plain", "merging", "ratio");
    for comments in [3, 100, 1000, 10_000] {
        let connect = async |has_stamps| {
            let address =
                serve(RpbContent::new(stored_ticket(comments, has_stamps)).with_content_type("application/json"));
            Riak::connect_one(address, ConnectionConfig::new()).await.expect("a server")
        };
        let (plain, merging) = (connect(false).await.typed::<PlainTicket>(), connect(true).await.typed::<Ticket>());
        let count = if comments < 100 { CALLS_IN_FLIGHT as usize } else { 1 };
        let mut times = [Vec::new(), Vec::new()];
        for _ in 0..ROUNDS {
            times[0].push(update_round(&plain, count, answer!(PlainTicket)).await);
            times[1].push(update_round(&merging, count, answer!(Ticket)).await);
        }
        let (name, [plain, merging]) = (format!("{comments} comments"), times.map(median));
        println!("{name:<46} {plain:>9} ns {merging:>9} ns {:>8.3}", ratio(merging, plain));
    }
}

#[derive(Serialize, Deserialize, Merge)]
struct Member {
    name: Latest<String>,
    role: Latest<String>,
    is_muted: Latest<bool>,
}

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "teams")]
struct Team {
    #[riak(key)]
    #[serde(skip)]
    id: usize,
    #[riak(merge)]
    members: MergeMap<u32, Member>,
    #[serde(skip)]
    #[riak(vclock)]
    clock: Option<VClock>,
}

fn mute_first(team: &mut Team) {
    team.members.get_mut(&0).expect("a member").is_muted.set(true);
}

/// Makes one write of a team in each of four ways. Returns their CPU times, in nanoseconds.
async fn team_round(riak: &Riak<Connection>) -> [u64; 4] {
    let teams = riak.typed::<Team>();
    let before_hand = cpu_time();
    let found = riak.kv().get(RpbGetReq::new("teams", "0")).await.expect("a response");
    let mut team: Team = serde_json::from_slice(&found.content[0].value).expect("a team");
    mute_first(&mut team);
    let content = RpbContent::new(serde_json::to_vec(&team).expect("it can be written"));
    let put = RpbPutReq { key: Some("0".into()), vclock: found.vclock, ..RpbPutReq::new("teams", content) };
    riak.kv().put(&put).await.expect("a response");
    drop(team);
    let before_update = cpu_time();
    teams.update(0, mute_first).await.expect("an update");
    let before_save = cpu_time();
    let mut team = teams.get(0).await.expect("a response").expect("a team");
    mute_first(&mut team);
    teams.save(&team).await.expect("a save");
    let before_replace = cpu_time();
    teams.replace(&team).await.expect("a replace");
    [
        before_update - before_hand,
        before_save - before_update,
        before_replace - before_save,
        cpu_time() - before_replace,
    ]
}

async fn compare_teams() {
    println!(
        "\n{:<46} {:>12} {:>8} {:>14} {:>8}",
        "map of derived structs", "by hand", "update", "get and save", "replace"
    );
    for (members, undeclared) in [(10, ""), (1000, ""), (10_000, ""), (1000, r#","language":"de""#)] {
        let member = |id| {
            let role = r#"{"$at":1799152415123456,"$value":"editor"}"#;
            format!(r#""{id}":{{"name":"user{id}@example.com","role":{role},"is_muted":false{undeclared}}}"#)
        };
        let stored = format!(r#"{{"members":{{{}}}}}"#, (0..members).map(member).collect::<Vec<_>>().join(","));
        let address = serve(RpbContent::new(stored).with_content_type("application/json"));
        let riak = Riak::connect_one(address, ConnectionConfig::new()).await.expect("a server");
        let mut rounds = Vec::new();
        for _ in 0..ROUNDS {
            rounds.push(team_round(&riak).await);
        }
        let [by_hand, times @ ..] = [0, 1, 2, 3].map(|way| median(rounds.iter().map(|round| round[way]).collect()));
        let [update, save, replace] = times.map(|time| ratio(time, by_hand));
        let name =
            format!("{members} structs{}", if undeclared.is_empty() { "" } else { ", each with an undeclared field" });
        println!("{name:<46} {by_hand:>9} ns {update:>8.2} {save:>14.2} {replace:>8.2}");
    }
}

fn median(mut times: Vec<u64>) -> u64 {
    times.sort_unstable();
    times[times.len() / 2]
}

#[expect(clippy::cast_precision_loss, reason = "these are at most some million nanoseconds")]
fn ratio(time: u64, baseline: u64) -> f64 {
    time as f64 / baseline as f64
}

fn main() {
    // `cargo test --benches` only checks that the program starts.
    if std::env::args().any(|argument| argument == "--test") {
        return;
    }
    let address = serve(content(&user()));
    let variants = [
        Variant::GetByHand,
        Variant::GetTyped,
        Variant::PutByHand,
        Variant::PutTyped,
        Variant::UpdateByHand,
        Variant::UpdateSafely,
    ];
    let mut times = variants.map(|_| Vec::new());
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let requests_of_last_round = runtime.block_on(async {
        let riak = Riak::connect_one(address, ConnectionConfig::new()).await.expect("a server");
        for _ in 0..ROUNDS {
            for (variant, times) in variants.iter().zip(&mut times) {
                times.push(round(&riak, *variant).await);
            }
        }
        let before = REQUESTS.load(Ordering::Relaxed);
        round(&riak, Variant::UpdateSafely).await;
        REQUESTS.load(Ordering::Relaxed) - before
    });
    let [get_by_hand, get_typed, put_by_hand, put_typed, update_by_hand, update_safely] = times.map(median);
    println!("{:<6} {:>12} {:>12} {:>8}", "", "by hand", "client", "ratio");
    for (name, by_hand, typed) in
        [("get", get_by_hand, get_typed), ("put", put_by_hand, put_typed), ("update", update_by_hand, update_safely)]
    {
        println!("{name:<6} {by_hand:>9} ns {typed:>9} ns {:>8.3}", ratio(typed, by_hand));
    }
    println!(
        "requests for each update: {:.3}",
        ratio(requests_of_last_round, (CALLS_IN_FLIGHT * CALLS_PER_TASK).into())
    );
    runtime.block_on(compare_waiters());
    runtime.block_on(compare_updates());
    runtime.block_on(compare_tickets());
    runtime.block_on(compare_teams());
}
