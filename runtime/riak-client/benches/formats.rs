//! Compares the time to decode CBOR and `MessagePack` with that of the deserializers of `ciborium` and `rmp-serde`.
//!
//! Run it with `cargo bench -p riak-client --features cbor,msgpack --bench formats`. The two sides are measured
//! alternately in short rounds, so that noise affects both equally.

use std::hint::black_box;
use std::time::Instant;

use riak_client::typed::{Cbor, Format, MessagePack};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

const ROUNDS: usize = 1001;
const CALLS_PER_ROUND: u32 = 50;

#[derive(Serialize, Deserialize)]
struct User {
    name: String,
    age: u32,
    emails: Vec<String>,
    address: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct Line {
    article: u64,
    price: f64,
    size: (u8, u8),
    state: State,
}

#[derive(Serialize, Deserialize)]
enum State {
    Open,
    Sent { day: u32 },
}

/// Prints the median time of a call of each function.
fn compare<T>(name: &str, library: impl Fn() -> T, ours: impl Fn() -> T) {
    let time = |decode: &dyn Fn() -> T| {
        let start = Instant::now();
        for _ in 0..CALLS_PER_ROUND {
            black_box(decode());
        }
        start.elapsed() / CALLS_PER_ROUND
    };
    let (library, ours): (Vec<_>, Vec<_>) = (0..ROUNDS).map(|_| (time(&library), time(&ours))).unzip();
    let [library, ours] = [library, ours].map(|mut times| *times.select_nth_unstable(ROUNDS / 2).1);
    let ratio = ours.div_duration_f64(library);
    println!("{name:<26} {:>7} ns {:>7} ns {ratio:>6.2}", library.as_nanos(), ours.as_nanos());
}

fn measure<T: Serialize + DeserializeOwned>(name: &str, value: &T) {
    let bytes = Cbor::encode(value).expect("CBOR");
    compare::<T>(
        &format!("CBOR, {name}"),
        || ciborium::from_reader(black_box(bytes.as_slice())).expect("a value"),
        || Cbor::decode(black_box(&bytes)).expect("a value"),
    );
    let bytes = MessagePack::encode(value).expect("MessagePack");
    compare::<T>(
        &format!("MessagePack, {name}"),
        || rmp_serde::from_slice(black_box(&bytes)).expect("a value"),
        || MessagePack::decode(black_box(&bytes)).expect("a value"),
    );
}

fn main() {
    println!("{:<26} {:>10} {:>10} {:>6}", "", "library", "ours", "ratio");
    let emails = vec!["ada@example.com".into(), "countess@example.com".into()];
    measure("a user", &User { name: "ada".into(), age: 36, emails, address: Some("12 St James's Square".into()) });
    let line = |n: u32| Line {
        article: u64::from(n) * 7919,
        price: f64::from(n) * 1.1,
        size: (40, 2),
        state: if n < 10 { State::Open } else { State::Sent { day: n } },
    };
    measure("20 lines", &(0..20).map(line).collect::<Vec<_>>());
    measure("500 integers", &(0..500).map(|n| n * n).collect::<Vec<u32>>());
    measure("500 floats", &(0..500).map(|n| f64::from(n) / 7.0).collect::<Vec<_>>());
}
