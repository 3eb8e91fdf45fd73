//! The baselines, called `floor` and `floor-cut`: a bare loop that writes prepared frames and counts responses.
//!
//! `floor` only counts frames by their length prefixes. `floor-cut` splits the input into frames, as a client does, and
//! discards them. Both begin with as many requests as may be in flight. After each read, they send one new request per
//! response, in a single write. No single-threaded client can do less.

use std::sync::Arc;

use riak_runtime::FrameReader;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::runtime::Runtime;

use super::WARM_UP;
use super::tally::{CallerStats, Tally};
use crate::exchange;
use crate::frames::FrameCounter;
use crate::order::{Load, LoadResult, Order, Report};

pub(super) fn execute(runtime: &Runtime, splits_frames: bool, order: Order) -> Result<Report, String> {
    match order {
        Order::Run(load) => runtime.block_on(run_load(load, splits_frames)).map(Report::LoadResult),
        _ => Err("the floor makes nothing but equal calls".to_owned()),
    }
}

async fn run_load(load: Load, splits_frames: bool) -> Result<LoadResult, String> {
    let connections = load.connections.min(load.in_flight);
    let tally = Tally::new(connections);
    let request: Arc<[u8]> = exchange::request().into();
    let mut tasks = Vec::new();
    for index in 0..connections {
        let socket = TcpStream::connect(load.server).await.map_err(|error| error.to_string())?;
        socket.set_nodelay(true).map_err(|error| error.to_string())?;
        let (stats, request) = (tally.new_caller_stats(index), Arc::clone(&request));
        tasks.push(tokio::spawn(async move {
            let each = load.in_flight / connections;
            let result = if splits_frames {
                keep_in_flight(socket, &request, each, stats, FrameReader::default()).await
            } else {
                keep_in_flight(socket, &request, each, stats, FrameCounter::new()).await
            };
            result.map_err(|error| error.to_string())
        }));
    }
    tokio::time::sleep(WARM_UP).await;
    let start = tally.begin_measurement();
    tokio::time::sleep(load.time).await;
    let end = tally.end_measurement();
    for task in tasks {
        task.await.map_err(|error| error.to_string())??;
    }
    tally.result(&start, &end)
}

/// A counter of complete responses.
trait ResponseCounter: Send {
    fn spare(&mut self) -> &mut [u8];

    /// Processes `count` bytes that were read into the buffer. Returns the number of responses that they complete.
    fn count_responses(&mut self, count: usize) -> usize;
}

impl ResponseCounter for FrameCounter {
    fn spare(&mut self) -> &mut [u8] {
        self.spare()
    }

    fn count_responses(&mut self, count: usize) -> usize {
        self.advance(count, |_| {})
    }
}

impl ResponseCounter for FrameReader {
    fn spare(&mut self) -> &mut [u8] {
        self.spare()
    }

    fn count_responses(&mut self, count: usize) -> usize {
        self.advance(count);
        std::iter::from_fn(|| self.next_frame().ok().flatten()).count()
    }
}

/// Keeps this many requests in flight on a connection.
async fn keep_in_flight(
    mut socket: TcpStream,
    request: &[u8],
    in_flight: usize,
    mut stats: CallerStats,
    mut responses: impl ResponseCounter,
) -> std::io::Result<()> {
    let all = request.repeat(in_flight);
    let mut completed = in_flight;
    while stats.should_continue() {
        let start = stats.begin_call();
        socket.write_all(&all[..completed * request.len()]).await?;
        completed = 0;
        while completed == 0 {
            let count = socket.read(responses.spare()).await?;
            if count == 0 {
                return Err(std::io::ErrorKind::UnexpectedEof.into());
            }
            completed = responses.count_responses(count);
        }
        stats.end_calls(completed, start);
    }
    Ok(())
}
