//! Measures the capacity of the in-memory node: the memory of a million objects of 100 bytes, the number of gets and
//! puts of a pipelining client that one core responds to in a second, and the time to read a data file with twice as
//! many objects of 200 bytes.
//!
//! ```sh
//! cargo run --release -p riak-measurements --bin node_capacity
//! ```
//!
//! An argument sets the number of objects. Linux only: the figures come from `/proc`.

use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbPutReq};
use riak_client::{Coded, Message};
use riak_runtime::{FrameReader, WriteBuffer};
use riak_testkit::Node;

/// The number of requests that the client writes at once. Two such batches are in flight.
const BATCH_LEN: usize = 512;
const GET_COUNT: usize = 1_000_000;

type Error = Box<dyn std::error::Error>;

/// Reads `count` responses, and checks that they have this code.
fn read_responses(socket: &mut TcpStream, reader: &mut FrameReader, code: u8, count: usize) -> Result<(), Error> {
    for _ in 0..count {
        let response = loop {
            if let Some(response) = reader.next_frame()? {
                break response;
            }
            match socket.read(reader.spare())? {
                0 => return Err("the node has closed the connection".into()),
                read => reader.advance(read),
            }
        };
        if response.code != code {
            return Err(format!("a response has the code {}", response.code).into());
        }
    }
    Ok(())
}

/// Sends `total` requests in batches, and returns the time until the last response.
fn send_requests<M: Message + Coded>(
    addr: SocketAddr,
    response: u8,
    total: usize,
    request: impl Fn(usize) -> M,
) -> Result<Duration, Error> {
    let mut socket = TcpStream::connect(addr)?;
    socket.set_nodelay(true)?;
    let (mut reader, start) = (FrameReader::default(), Instant::now());
    let parts = total / BATCH_LEN;
    for part in 0..=parts {
        if part < parts {
            let mut out = WriteBuffer::new();
            (0..BATCH_LEN).try_for_each(|index| out.push(M::CODE, &request(part * BATCH_LEN + index)))?;
            socket.write_all(&out.to_vec())?;
        }
        if part > 0 {
            read_responses(&mut socket, &mut reader, response, BATCH_LEN)?;
        }
    }
    Ok(start.elapsed())
}

/// Returns the memory of this process in MiB.
fn resident_mib() -> Result<u64, Error> {
    let status = std::fs::read_to_string("/proc/self/status")?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).ok_or("no VmRSS")?;
    Ok(line.trim().trim_end_matches(" kB").parse::<u64>()? / 1024)
}

/// Returns the processor time that the node's thread has taken.
fn thread_cpu_time(thread: &str) -> Result<Duration, Error> {
    let text = std::fs::read_to_string(format!("/proc/self/task/{thread}/schedstat"))?;
    Ok(Duration::from_nanos(text.split(' ').next().ok_or("no time")?.parse()?))
}

/// Returns the processor time of this program, which the system counts in hundredths of a second.
fn process_cpu_time() -> Result<Duration, Error> {
    let text = std::fs::read_to_string("/proc/self/stat")?;
    let mut fields = text.rsplit(')').next().ok_or("no fields")?.split(' ').skip(12);
    let mut ticks = || -> Result<u64, Error> { Ok(fields.next().ok_or("no time")?.parse()?) };
    Ok(Duration::from_millis(10 * (ticks()? + ticks()?)))
}

/// Returns the processor time that a node takes to start with a data file of this many objects.
fn reading_time(objects: usize) -> Result<Duration, Error> {
    let file = std::env::temp_dir().join(format!("riak-node-capacity-{}.data", std::process::id()));
    let runtime = || tokio::runtime::Builder::new_current_thread().enable_all().build();
    let start = |runtime: &tokio::runtime::Runtime| runtime.block_on(Node::builder().data_file(&file).start());
    let first = runtime()?;
    let node = start(&first)?;
    for number in 0..objects {
        let key = format!("key-{:09}", number.wrapping_mul(7_919) % objects);
        let put = RpbPutReq::new("users", RpbContent::new([b'x'; 200]));
        node.store().put(&RpbPutReq { key: Some(key.into()), ..put })?;
    }
    // Dropping the runtime ends the node's tasks, and frees the data.
    drop((node, first));
    let second = runtime()?;
    let before = process_cpu_time()?;
    let node = start(&second)?;
    let time = process_cpu_time()?.saturating_sub(before);
    assert_eq!(node.store().len(), objects);
    drop(node);
    std::fs::remove_file(file)?;
    Ok(time)
}

fn main() -> Result<(), Error> {
    let keys = std::env::args().nth(1).map_or(Ok(1_000_000), |count| count.parse())?;
    let (sender, receiver) = std::sync::mpsc::channel();
    // The node has one thread, and so one core.
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        runtime.block_on(async {
            let node = Node::start().await.expect("a free port");
            let thread = std::fs::read_link("/proc/thread-self").expect("a thread");
            let thread = thread.file_name().expect("a number").to_string_lossy().into_owned();
            sender.send((node.addr(), thread)).expect("somebody waits");
            std::future::pending::<()>().await;
        });
    });
    let (addr, thread) = receiver.recv()?;
    let report = |what: &str, count: usize, took: Duration, before: Duration| -> Result<(), Error> {
        let busy = thread_cpu_time(&thread)?.saturating_sub(before);
        let rate = |time: Duration| count as u128 * 1_000_000 / time.as_micros().max(1);
        println!("{what}: {} a second of one core, {} by the clock", rate(busy), rate(took));
        Ok(())
    };

    let empty = resident_mib()?;
    let key = |number: usize| format!("key-{number:09}");
    let before = thread_cpu_time(&thread)?;
    let put =
        |number| RpbPutReq { key: Some(key(number).into()), ..RpbPutReq::new("users", RpbContent::new([b'x'; 100])) };
    let took = send_requests(addr, 12, keys, put)?;
    report("puts", keys, took, before)?;
    println!("{keys} objects of 100 bytes: {} MiB, {} with the program", resident_mib()? - empty, resident_mib()?);

    let before = thread_cpu_time(&thread)?;
    // Gets the objects in a different order from the puts.
    let get = |number: usize| RpbGetReq::new("users", key(number.wrapping_mul(7_919) % keys.max(1)));
    let took = send_requests(addr, 10, GET_COUNT, get)?;
    report("gets", GET_COUNT, took, before)?;

    let reading = reading_time(2 * keys)?;
    println!("reading a data file of {} objects of 200 bytes: {reading:.1?} of processor time", 2 * keys);
    Ok(())
}
