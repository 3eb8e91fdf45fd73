//! Sends pseudo-random requests of every kind that the in-memory node serves: objects with every option, deletes, data
//! types, counters, properties, listings, indexes, scans, and map-reduce with key filters. Many requests have a clock,
//! context or continuation of an earlier response, and a continuation may be that of another query.
//!
//! Send the requests to a real node through `riak-node inspect`, to find out whether the in-memory node responds in the
//! same way:
//!
//! ```sh
//! riak-node inspect riak.example.com --record seeded.jsonl
//! cargo run -p riak-testkit --example seeded_requests -- 127.0.0.1:8088 2000 7    # requests, seed
//! riak-node --port 8089 --bucket-type siblings:allow_mult=true --bucket-type plain:allow_mult=false
//! riak-node replay seeded.jsonl 127.0.0.1:8089
//! ```
//!
//! The real node needs the same bucket types, which are also `counters`, `sets`, `maps`, `gsets` and `hlls`. It must have
//! no data: the requests write into it, and list it.
//!
//! A last argument `--for-3.4` leaves out the requests to which `OpenRiak` 3.4 responds differently from 3.2, and thus
//! from the in-memory node: a put with a false condition, and an update of a grow-only set with `return_body`.

use std::collections::BTreeMap;
use std::env;
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use fastrand::Rng;
use riak_client::riak::{
    RpbBucketProps, RpbGetBucketReq, RpbGetBucketTypeReq, RpbPair, RpbResetBucketReq, RpbSetBucketReq,
};
use riak_client::riak_dt::map_field::MapFieldType;
use riak_client::riak_dt::map_update::FlagOp;
use riak_client::riak_dt::{
    CounterOp, DtFetchReq, DtOp, DtUpdateReq, GSetOp, HllOp, MapField, MapOp, MapUpdate, SetOp,
};
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{
    RpbCSBucketReq, RpbContent, RpbCounterGetReq, RpbCounterUpdateReq, RpbDelReq, RpbGetBucketKeyPreflistReq,
    RpbGetReq, RpbIndexReq, RpbLink, RpbListBucketsReq, RpbListKeysReq, RpbMapRedReq, RpbPutReq, RpbPutResp,
};
use riak_client::{AnyMessage, Coded, Message};
use riak_runtime::{Blob, Frame, Quorum};

/// Buckets, each with its type. The bucket `siblings` has `allow_mult`, like the type `siblings`.
const BUCKETS: [(&str, &str); 4] =
    [("default", "plain"), ("default", "siblings"), ("plain", "typed"), ("siblings", "typed")];
/// A bucket that is never listed: the node has generated its keys, so that their order varies.
const UNLISTED: &str = "generated";
/// How long after a delete its tombstone is certainly there. Riak removes it after three seconds.
const TOMBSTONE_LIFETIME: Duration = Duration::from_secs(1);
const KEYS: [&str; 10] = ["a-1", "a-2", "b-1", "b-2", "c-10", "c-9", "ä-3", "d%2F-4", "12-12", "x y-5"];
const DATA_TYPES: [&str; 5] = ["counters", "sets", "maps", "gsets", "hlls"];
const MAP_FIELDS: [MapFieldType; 5] =
    [MapFieldType::Counter, MapFieldType::Set, MapFieldType::Register, MapFieldType::Flag, MapFieldType::Map];

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut arguments = env::args().skip(1);
    let address = arguments.next().unwrap_or_else(|| "127.0.0.1:8087".to_owned());
    let requests: usize = arguments.next().map_or(Ok(2_000), |count| count.parse())?;
    let seed: u64 = arguments.next().map_or(Ok(7), |seed| seed.parse())?;
    let mut sender = Sender {
        is_for_3_4: arguments.next().is_some_and(|argument| argument == "--for-3.4"),
        socket: TcpStream::connect(&address)?,
        address,
        rng: Rng::with_seed(seed),
        clocks: Tokens::default(),
        contexts: Tokens::default(),
        continuations: Vec::new(),
    };
    let with_siblings = RpbBucketProps { allow_mult: Some(true), ..RpbBucketProps::default() };
    for bucket in ["siblings", "counts"] {
        if sender.send(&RpbSetBucketReq::new(bucket, with_siblings.clone()))?.is_empty() {
            return Err(format!("there is no node at {}", sender.address).into());
        }
    }
    for number in 0..requests {
        sender.next(number)?;
    }
    println!("{requests} requests got a response");
    Ok(())
}

trait OneOf {
    /// Returns a random element of a list that is not empty.
    fn one_of<T: Copy>(&mut self, choices: &[T]) -> T;
}

impl OneOf for Rng {
    fn one_of<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.usize(..choices.len())]
    }
}

/// The vclocks or contexts that the node has sent, by object.
type Tokens = BTreeMap<String, Vec<Blob>>;

struct Sender {
    is_for_3_4: bool,
    address: String,
    socket: TcpStream,
    rng: Rng,
    clocks: Tokens,
    contexts: Tokens,
    continuations: Vec<Blob>,
}

/// Returns a token of this object: mostly the latest one, and sometimes an older one.
fn token(rng: &mut Rng, tokens: &Tokens, object: &str) -> Option<Blob> {
    let of_object = tokens.get(object)?;
    let is_old = rng.usize(..4) == 0;
    if is_old { Some(of_object[rng.usize(..of_object.len())].clone()) } else { of_object.last().cloned() }
}

fn add_token(tokens: &mut Tokens, object: &str, token: Option<Blob>) {
    if let Some(token) = token {
        tokens.entry(object.to_owned()).or_default().push(token);
    }
}

/// Returns the field `type` of a request. Requests for the type `default` need none.
fn type_field(bucket_type: &str) -> Option<Blob> {
    (bucket_type != "default").then(|| bucket_type.into())
}

fn range_query(bucket: &str, index: &str, min: &str, max: &str) -> RpbIndexReq {
    let query = RpbIndexReq::new(bucket, index, IndexQueryType::Range);
    RpbIndexReq { range_min: Some(min.into()), range_max: Some(max.into()), ..query }
}

/// Reports whether an operation removes counters, or maps, which may have counters.
fn removes_counters(operation: &MapOp) -> bool {
    let mut removed = operation.removes.iter().map(|field| field.r#type);
    removed.any(|removed| matches!(removed, MapFieldType::Counter | MapFieldType::Map))
        || operation.updates.iter().filter_map(|update| update.map_op.as_ref()).any(removes_counters)
}

impl Sender {
    fn next(&mut self, number: usize) -> io::Result<()> {
        match self.rng.usize(..30) {
            0..8 => self.put(),
            8..13 => self.get(),
            13 => self.delete(number),
            14..18 => self.update(),
            18..20 => self.fetch(),
            20 => self.counter(),
            21 | 22 => self.properties(),
            23 => self.list(),
            24..27 => self.index(),
            27 => self.scan(),
            _ => self.map_reduce(),
        }
    }

    /// Sends a request, and returns its responses.
    fn send<M: Message + Coded>(&mut self, request: &M) -> io::Result<Vec<AnyMessage>> {
        self.exchange(request, false)
    }

    /// Sends a request, and returns its responses. `is_stream` is for requests whose field `stream` decides whether
    /// there can be several.
    fn exchange<M: Message + Coded>(&mut self, request: &M, is_stream: bool) -> io::Result<Vec<AnyMessage>> {
        let body = request.encode_to_vec();
        let length = u32::try_from(body.len() + 1).map_err(io::Error::other)?;
        self.socket.write_all(&[&length.to_be_bytes()[..], &[M::CODE], &body].concat())?;
        let mut responses = Vec::new();
        loop {
            let mut front = [0; 5];
            if self.socket.read_exact(&mut front).is_err() {
                // The node closes connections after some errors.
                self.socket = TcpStream::connect(&self.address)?;
                return Ok(responses);
            }
            let [length @ .., code] = front;
            let mut body = vec![0; u32::from_be_bytes(length) as usize - 1];
            self.socket.read_exact(&mut body)?;
            let response = AnyMessage::decode(&Frame { code, body: body.into() }).map_err(io::Error::other)?;
            let has_ended = match &response {
                AnyMessage::RpbErrorResp(error) => !error.errmsg.starts_with(b"Error processing"),
                AnyMessage::RpbListKeysResp(part) => part.done == Some(true),
                AnyMessage::RpbMapRedResp(part) => part.done == Some(true),
                AnyMessage::RpbCSBucketResp(part) => part.done == Some(true),
                AnyMessage::RpbIndexResp(part) => !is_stream || part.done == Some(true),
                AnyMessage::RpbListBucketsResp(part) => !is_stream || part.done == Some(true),
                _ => true,
            };
            responses.push(response);
            if has_ended {
                return Ok(responses);
            }
        }
    }

    fn chance(&mut self, one_in: usize) -> bool {
        self.rng.usize(..one_in) == 0
    }

    /// Returns a value in one of `one_in` calls, on average.
    fn maybe<T>(&mut self, one_in: usize, value: impl FnOnce(&mut Rng) -> T) -> Option<T> {
        self.chance(one_in).then(|| value(&mut self.rng))
    }

    fn flag(&mut self, one_in: usize) -> Option<bool> {
        self.maybe(one_in, |rng| rng.usize(..3) > 0)
    }

    /// Returns a random quorum, which may be larger than the number of replicas.
    fn quorum(&mut self) -> Option<Quorum> {
        let quorums =
            [Quorum::ONE, Quorum::QUORUM, Quorum::ALL, Quorum::DEFAULT, 0.into(), 1.into(), 3.into(), 4.into()];
        self.maybe(8, |rng| rng.one_of(&quorums))
    }

    fn n_val(&mut self) -> Option<u32> {
        self.maybe(15, |rng| rng.one_of(&[1, 2, 3, 4]))
    }

    fn content(&mut self) -> RpbContent {
        let rng = &mut self.rng;
        let number = rng.usize(..30);
        let pair = |name: &str, value: String| RpbPair { value: Some(value.into()), ..RpbPair::new(name) };
        let mut content = RpbContent::new(rng.one_of(&["", "1", "23", "-4", "text", "{\"a\":1}", "ünï"]));
        content.content_type = Some(rng.one_of(&["text/plain", "application/json"]).into());
        content.charset = self.maybe(5, |_| "utf-8".into());
        content.content_encoding = self.maybe(8, |_| "identity".into());
        if self.chance(3) {
            content.usermeta = vec![pair("X-Tag", "t".to_owned()), pair("more", String::new())];
        }
        if self.chance(2) {
            content.indexes = vec![pair("n_int", number.to_string()), pair("s_bin", format!("s{}", number % 4))];
        }
        if self.chance(4) {
            let link = |key: &str, tag: &str| RpbLink {
                bucket: Some("plain".into()),
                key: Some(key.into()),
                tag: Some(tag.into()),
                ..RpbLink::default()
            };
            content.links = vec![link("a-1", "friend"), link("b-2", "boss")];
        }
        content
    }

    fn put(&mut self) -> io::Result<()> {
        let ((bucket_type, bucket), key) = (self.rng.one_of(&BUCKETS), self.rng.one_of(&KEYS));
        let object = format!("{bucket_type}/{bucket}/{key}");
        let vclock = if self.chance(2) { token(&mut self.rng, &self.clocks, &object) } else { None };
        let mut put = RpbPutReq { r#type: type_field(bucket_type), ..RpbPutReq::new(bucket, self.content()) };
        put.key = Some(key.into());
        if self.chance(20) {
            (put.bucket, put.key) = (UNLISTED.into(), None);
        }
        (put.w, put.dw, put.pw) = (self.quorum(), self.quorum(), self.quorum());
        (put.return_body, put.return_head) = (self.flag(3), self.flag(6));
        (put.if_none_match, put.sloppy_quorum) = (self.flag(12), self.flag(12));
        // `if_not_modified` needs a vclock. Without a key, some nodes crash, because they read an undefined key.
        put.if_not_modified = if vclock.is_some() && put.key.is_some() { self.flag(8) } else { None };
        if self.is_for_3_4 {
            put.if_none_match.take_if(|is_set| !*is_set);
            put.if_not_modified.take_if(|is_set| !*is_set);
        }
        put.asis = self.flag(15);
        put.node_confirms = self.maybe(15, |rng| rng.one_of(&[0, 1]));
        put.vclock = vclock;
        for response in self.send(&put)? {
            if let (AnyMessage::RpbPutResp(response), true) = (response, put.key.is_some()) {
                add_token(&mut self.clocks, &object, response.vclock);
            }
        }
        Ok(())
    }

    fn get(&mut self) -> io::Result<()> {
        let ((bucket_type, bucket), key) = (self.rng.one_of(&BUCKETS), self.rng.one_of(&KEYS));
        let object = format!("{bucket_type}/{bucket}/{key}");
        let mut get = RpbGetReq { r#type: type_field(bucket_type), ..RpbGetReq::new(bucket, key) };
        (get.r, get.pr, get.n_val) = (self.quorum(), self.quorum(), self.n_val());
        (get.basic_quorum, get.notfound_ok, get.sloppy_quorum) = (self.flag(8), self.flag(8), self.flag(8));
        (get.head, get.deletedvclock) = (self.flag(5), self.flag(3));
        get.if_modified = if self.chance(5) { token(&mut self.rng, &self.clocks, &object) } else { None };
        get.node_confirms = self.maybe(15, |rng| rng.one_of(&[0, 1]));
        for response in self.send(&get)? {
            if let AnyMessage::RpbGetResp(response) = response {
                add_token(&mut self.clocks, &object, response.vclock);
            }
        }
        Ok(())
    }

    /// Deletes one of two objects in a new bucket, and sends requests that may show the tombstone.
    fn delete(&mut self, number: usize) -> io::Result<()> {
        let bucket = format!("deleted-{number}");
        let bucket_type = self.rng.one_of(&BUCKETS).0;
        let put = |key: &str, content| RpbPutReq {
            key: Some(key.into()),
            r#type: type_field(bucket_type),
            return_body: Some(true),
            ..RpbPutReq::new(&*bucket, content)
        };
        let contents = [self.content(), self.content(), self.content()];
        self.send(&put("kept", contents[0].clone()))?;
        let stored = self.send(&put("deleted", contents[1].clone()))?.pop();
        let Some(AnyMessage::RpbPutResp(RpbPutResp { vclock, .. })) = stored else { return Ok(()) };
        let mut delete = RpbDelReq { r#type: type_field(bucket_type), ..RpbDelReq::new(&*bucket, "deleted") };
        delete.vclock = if self.chance(2) { vclock.clone() } else { None };
        (delete.rw, delete.r, delete.w) = (self.quorum(), self.quorum(), self.quorum());
        (delete.pr, delete.pw, delete.dw) = (self.quorum(), self.quorum(), self.quorum());
        let deleted_at = Instant::now();
        self.send(&delete)?;
        let mut tombstone = None;
        for _ in 0..3 {
            if deleted_at.elapsed() > TOMBSTONE_LIFETIME {
                break;
            }
            match self.rng.usize(..7) {
                0 | 1 => {
                    let get = RpbGetReq { deletedvclock: self.flag(2), ..RpbGetReq::new(&*bucket, "deleted") };
                    let found = self.send(&RpbGetReq { r#type: type_field(bucket_type), ..get })?.pop();
                    if let Some(AnyMessage::RpbGetResp(found)) = found {
                        tombstone = found.vclock;
                    }
                }
                2 => {
                    let list = RpbListKeysReq::new(&*bucket);
                    self.send(&RpbListKeysReq { r#type: type_field(bucket_type), ..list })?;
                }
                3 => {
                    let indexes = [("$bucket", "", ""), ("$key", "a", "z"), ("n_int", "0", "99")];
                    let (index, min, max) = self.rng.one_of(&indexes);
                    let query = range_query(&bucket, index, min, max);
                    self.send(&RpbIndexReq { r#type: type_field(bucket_type), ..query })?;
                }
                4 => {
                    let scan = RpbCSBucketReq::new(&*bucket, "");
                    self.send(&RpbCSBucketReq { r#type: type_field(bucket_type), ..scan })?;
                }
                5 => self.send_job(&format!(r#"["{bucket_type}","{bucket}"]"#), "")?,
                _ => {
                    let vclock = self.rng.one_of(&[&None, &vclock, &tombstone]).clone();
                    self.send(&RpbPutReq { vclock, ..put("deleted", contents[2].clone()) })?;
                }
            }
        }
        Ok(())
    }

    fn elements(&mut self, one_in: usize) -> Vec<Blob> {
        (0..4).filter(|_| self.rng.usize(..one_in) == 0).map(|element| format!("e{element}").into()).collect()
    }

    fn map_operation(&mut self, depth: usize) -> MapOp {
        let mut operation = MapOp::default();
        for field_type in MAP_FIELDS {
            let name = self.rng.one_of(&["one", "other"]);
            let field = MapField::new(name, field_type);
            if self.chance(12) {
                operation.removes.push(field);
                continue;
            }
            if self.chance(2) {
                continue;
            }
            let mut update = MapUpdate::new(field);
            match field_type {
                MapFieldType::Counter => update.counter_op = Some(self.increment()),
                MapFieldType::Set => {
                    update.set_op =
                        Some(SetOp { adds: self.elements(2), removes: self.elements(6), ..SetOp::default() });
                }
                MapFieldType::Register => update.register_op = Some(self.rng.one_of(&["", "a", "b"]).into()),
                MapFieldType::Flag => {
                    update.flag_op = Some(self.rng.one_of(&[FlagOp::Enable, FlagOp::Disable]));
                }
                _ if depth == 0 => continue,
                MapFieldType::Map => update.map_op = Some(self.map_operation(depth - 1)),
            }
            operation.updates.push(update);
        }
        operation
    }

    fn increment(&mut self) -> CounterOp {
        let increment = self.maybe(2, |rng| rng.one_of(&[-5, 0, 1, 1000]));
        CounterOp { increment, ..CounterOp::default() }
    }

    fn update(&mut self) -> io::Result<()> {
        let (bucket_type, key) = (self.rng.one_of(&DATA_TYPES), self.rng.one_of(&KEYS[..4]));
        let object = format!("{bucket_type}/{key}");
        let mut operation = DtOp::default();
        match bucket_type {
            "counters" => operation.counter_op = Some(self.increment()),
            "sets" => {
                let removes = self.elements(4);
                operation.set_op = Some(SetOp { adds: self.elements(2), removes, ..SetOp::default() });
            }
            "maps" => operation.map_op = Some(self.map_operation(1)),
            "gsets" => operation.gset_op = Some(GSetOp { adds: self.elements(2), ..GSetOp::default() }),
            _ => operation.hll_op = Some(HllOp { adds: self.elements(2), ..HllOp::default() }),
        }
        let mut update = DtUpdateReq::new("data", bucket_type, operation);
        update.key = if self.chance(20) { None } else { Some(key.into()) };
        let may_have_context = match (bucket_type, &update.op.map_op) {
            ("sets", _) => true,
            // Which increments survive a removal with an old context depends on the partition that has counted them, and
            // under load, that is not always the same one.
            (_, Some(operation)) => !removes_counters(operation),
            // Riak does not respond to an update of another type with a context until the request times out.
            _ => false,
        };
        update.context =
            if may_have_context && self.chance(2) { token(&mut self.rng, &self.contexts, &object) } else { None };
        (update.w, update.pw, update.dw) = (self.quorum(), self.quorum(), self.quorum());
        (update.return_body, update.include_context) = (self.flag(3), self.flag(4));
        if self.is_for_3_4 && bucket_type == "gsets" {
            update.return_body = None;
        }
        for response in self.send(&update)? {
            if let (AnyMessage::DtUpdateResp(response), true) = (response, update.key.is_some()) {
                add_token(&mut self.contexts, &object, response.context);
            }
        }
        Ok(())
    }

    fn fetch(&mut self) -> io::Result<()> {
        let (bucket_type, key) = (self.rng.one_of(&DATA_TYPES), self.rng.one_of(&KEYS[..4]));
        let mut fetch = DtFetchReq::new("data", key, bucket_type);
        (fetch.r, fetch.pr, fetch.include_context) = (self.quorum(), self.quorum(), self.flag(3));
        for response in self.send(&fetch)? {
            if let AnyMessage::DtFetchResp(response) = response {
                add_token(&mut self.contexts, &format!("{bucket_type}/{key}"), response.context);
            }
        }
        Ok(())
    }

    /// Reads or updates a counter of Riak 1.4. Buckets without siblings refuse such counters.
    fn counter(&mut self) -> io::Result<()> {
        let (bucket, key) = (self.rng.one_of(&["plain", "counts"]), self.rng.one_of(&["hits", "visits"]));
        if self.chance(3) {
            return self.send(&RpbCounterGetReq::new(bucket, key)).map(drop);
        }
        let increment = self.rng.one_of(&[1, -7, 0]);
        let returnvalue = self.flag(2);
        self.send(&RpbCounterUpdateReq { returnvalue, ..RpbCounterUpdateReq::new(bucket, key, increment) }).map(drop)
    }

    fn properties(&mut self) -> io::Result<()> {
        let bucket = self.rng.one_of(&["own", "other"]);
        match self.rng.usize(..6) {
            0 => {
                let bucket_type = self.rng.one_of(&["maps", "none", "default"]);
                self.send(&RpbGetBucketTypeReq::new(bucket_type)).map(drop)
            }
            1 => self.send(&RpbResetBucketReq::new(bucket)).map(drop),
            2 | 3 => {
                let props = RpbBucketProps {
                    allow_mult: self.flag(2),
                    last_write_wins: self.flag(6),
                    n_val: self.n_val(),
                    r: self.quorum(),
                    pw: self.quorum(),
                    notfound_ok: self.flag(4),
                    ..RpbBucketProps::default()
                };
                self.send(&RpbSetBucketReq::new(bucket, props)).map(drop)
            }
            4 => {
                let key = self.rng.one_of(&KEYS);
                self.send(&RpbGetBucketKeyPreflistReq::new(bucket, key)).map(drop)
            }
            _ => self.send(&RpbGetBucketReq::new(bucket)).map(drop),
        }
    }

    fn list(&mut self) -> io::Result<()> {
        if self.chance(4) {
            let bucket_type = self.rng.one_of(&["default", "plain", "siblings", "maps", "sets", "counters"]);
            let stream = self.flag(2);
            let list = RpbListBucketsReq { r#type: type_field(bucket_type), stream, ..RpbListBucketsReq::default() };
            return self.exchange(&list, stream == Some(true)).map(drop);
        }
        let (bucket_type, bucket) =
            self.rng.one_of(&[BUCKETS[0], BUCKETS[1], BUCKETS[2], BUCKETS[3], ("default", "empty")]);
        self.send(&RpbListKeysReq { r#type: type_field(bucket_type), ..RpbListKeysReq::new(bucket) }).map(drop)
    }

    fn index(&mut self) -> io::Result<()> {
        let (bucket_type, bucket) = self.rng.one_of(&BUCKETS);
        let (index, low, high) = self.rng.one_of(&[
            ("n_int", "3", "20"),
            ("n_int", "12", "14"),
            ("N_INT", "9", "9"),
            ("s_bin", "s0", "s2"),
            ("s_bin", "s2", "s3"),
            ("none_bin", "a", "b"),
            ("$key", "a", "b-1"),
            ("$KEY", "a-1", "a-1"),
            ("$bucket", "x", "x"),
        ]);
        let mut query = range_query(bucket, index, low, high);
        query.r#type = type_field(bucket_type);
        query.return_terms = self.flag(2);
        query.pagination_sort = self.flag(4);
        query.stream = self.flag(4);
        query.max_results = self.maybe(2, |rng| rng.one_of(&[1, 3, 100]));
        query.term_regex = if index == "s_bin" { self.maybe(4, |_| "^s[12]$".into()) } else { None };
        let any = self.rng.usize(..self.continuations.len().max(1));
        query.continuation = if self.chance(4) { self.continuations.get(any).cloned() } else { None };
        if self.chance(2) {
            (query.qtype, query.key) = (IndexQueryType::Eq, query.range_min.take());
            // With the continuation of a range, Riak would repeat keys, and return them in no order.
            query.continuation = None;
        }
        // Requests up to four pages of the query. The last page may be empty.
        for _ in 0..4 {
            let responses = self.exchange(&query, query.stream == Some(true))?;
            let Some(AnyMessage::RpbIndexResp(response)) = responses.last() else { break };
            query.continuation.clone_from(&response.continuation);
            let Some(continuation) = &response.continuation else { break };
            self.continuations.push(continuation.clone());
        }
        Ok(())
    }

    fn scan(&mut self) -> io::Result<()> {
        let (bucket_type, bucket) = self.rng.one_of(&BUCKETS);
        let mut scan = RpbCSBucketReq::new(bucket, self.rng.one_of(&KEYS[..4]));
        scan.r#type = type_field(bucket_type);
        scan.end_key = self.maybe(2, |rng| rng.one_of(&KEYS[..6]).into());
        (scan.start_incl, scan.end_incl) = (self.flag(3), self.flag(3));
        // Some scans that end before the last object fail on nodes with the backend `leveled`.
        scan.max_results = self.maybe(2, |_| 50);
        let any = self.rng.usize(..self.continuations.len().max(1));
        scan.continuation = if self.chance(4) { self.continuations.get(any).cloned() } else { None };
        self.send(&scan).map(drop)
    }

    fn map_reduce(&mut self) -> io::Result<()> {
        // Each key has two tokens. A filter that asks for a third makes later listings time out on Riak 2.9.10.
        let inputs = self.rng.one_of(&[
            r#""plain""#,
            r#"[["plain","a-1"],["plain","b-2"],["plain","none"]]"#,
            r#"{"bucket":"plain","index":"n_int","start":2,"end":25}"#,
            r#"{"bucket":"plain","index":"s_bin","key":"s1"}"#,
            r#"{"bucket":"plain","key_filters":[["starts_with","a"]]}"#,
            r#"{"bucket":"plain","key_filters":[["tokenize","-",2],["eq","1"]]}"#,
            r#"{"bucket":"plain","key_filters":[["to_upper"]]}"#,
            r#"{"bucket":"plain","key_filters":[["or",[["ends_with","2"]],[["matches","^b"]]]]}"#,
            r#"{"bucket":"plain","key_filters":[["nope"]]}"#,
        ]);
        let function = |kind: &str, function: &str, more: &str| {
            let module = r#""language":"erlang","module":"riak_kv_mapreduce""#;
            format!(r#"{{"{kind}":{{{module},"function":"{function}"{more}}}}}"#)
        };
        let values = function("map", "map_object_value", r#","arg":"filter_notfound""#);
        let job = match self.rng.usize(..9) {
            0 => String::new(),
            1 => values,
            2 => format!("{values},{}", function("reduce", "reduce_sort", "")),
            3 => format!("{values},{}", function("reduce", "reduce_count_inputs", "")),
            4 => format!("{values},{}", function("reduce", "reduce_string_to_integer", r#","keep":true"#)),
            5 => function("reduce", "reduce_set_union", ""),
            6 => function("reduce", "reduce_identity", ""),
            7 => {
                format!(r#"{{"link":{{"bucket":"plain","tag":"friend"}}}},{}"#, function("map", "map_object_value", ""))
            }
            _ => r#"{"map":{"language":"javascript","name":"Riak.mapValues"}}"#.to_owned(),
        };
        self.send_job(inputs, &job)
    }

    fn send_job(&mut self, inputs: &str, phases: &str) -> io::Result<()> {
        let job = format!(r#"{{"inputs":{inputs},"query":[{phases}]}}"#);
        self.send(&RpbMapRedReq::new(job, "application/json")).map(drop)
    }
}
