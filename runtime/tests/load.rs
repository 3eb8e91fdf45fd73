//! A load of calls of all kinds, from many tasks, that end in every possible way.
//!
//! Each call has to end, and may only get its own response.
#![allow(dead_code, missing_docs, unreachable_pub, reason = "each test uses its part of it")]

use std::future::Future;
use std::pin::pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::task::Poll;
use std::time::{Duration, Instant};

use riak_runtime::Blob;
use riak_runtime::client::{Call, CallError, CallExt, CallOptions, With};

use crate::HANG_TIMEOUT;
use crate::echo::{EchoReq, FoldReq, ListReq};

pub fn ms(millis: u64) -> Duration {
    Duration::from_millis(millis)
}

/// Polls a call at most this many times.
pub async fn give_up_after<F: Future>(polls: u32, call: F) -> Option<F::Output> {
    let mut call = pin!(call);
    let mut left = polls;
    std::future::poll_fn(|cx| {
        if let Poll::Ready(result) = call.as_mut().poll(cx) {
            return Poll::Ready(Some(result));
        }
        left -= 1;
        if left == 0 { Poll::Ready(None) } else { Poll::Pending }
    })
    .await
}

/// How the calls of a load have ended.
#[derive(Default)]
pub struct Outcomes {
    pub counts: Counts,
    /// The nonces of the calls whose errors say that they were not applied.
    pub not_applied: Mutex<Vec<Blob>>,
}

/// The numbers of calls by outcome.
#[derive(Debug, Default)]
pub struct Counts {
    pub succeeded: AtomicUsize,
    pub failed: AtomicUsize,
    pub given_up: AtomicUsize,
}

impl Outcomes {
    fn record_error(&self, nonce: &Blob, error: &CallError) {
        if !error.may_have_been_applied() {
            self.not_applied.lock().unwrap().push(nonce.clone());
        }
    }

    fn record<T>(&self, nonce: &Blob, result: Option<&Result<T, CallError>>) {
        if let Some(Err(error)) = result {
            self.record_error(nonce, error);
        }
        let count = match result {
            Some(Ok(_)) => &self.counts.succeeded,
            Some(Err(_)) => &self.counts.failed,
            None => &self.counts.given_up,
        };
        count.fetch_add(1, Ordering::Relaxed);
    }
}

/// Makes one call of a random kind, which ends in a random way.
pub async fn make_random_call<C: Call + Clone + Send + Sync + 'static>(call: C, outcomes: &Outcomes) {
    let nonce = Blob::from(format!("a nonce of more than twenty-three bytes {}", fastrand::u128(..)));
    let timeout = ms(fastrand::u64(20..170));
    let start = Instant::now();
    let with = With::new(call, CallOptions::new().timeout(timeout));
    let polls = if fastrand::u32(..4) == 0 { fastrand::u32(1..4) } else { u32::MAX };
    let call_to_end = async {
        match fastrand::u32(..20) {
            0..14 => {
                let request = EchoReq { nonce: nonce.clone(), ..EchoReq::default() };
                let result = give_up_after(polls, with.call(&request)).await;
                outcomes.record(&nonce, result.as_ref());
                if let Some(Ok(response)) = result {
                    assert_eq!(response.nonce, nonce);
                }
            }
            14 => {
                let request = FoldReq { nonce: nonce.clone(), ..FoldReq::default() };
                let result = give_up_after(polls, with.call(&request)).await;
                outcomes.record(&nonce, result.as_ref());
                if let Some(Ok(response)) = result {
                    assert_eq!(response.nonce, nonce);
                }
            }
            15..17 => {
                let request = EchoReq { nonce: nonce.clone(), ..EchoReq::default() };
                let soon = Duration::from_micros(fastrand::u64(..3000));
                tokio::select! {
                    result = with.call(&request) => match result {
                        Ok(response) => assert_eq!(response.nonce, nonce),
                        Err(error) => outcomes.record_error(&nonce, &error),
                    },
                    () = tokio::time::sleep(soon) => {}
                }
            }
            _ => {
                let request = ListReq { nonce: nonce.clone(), count: Some(fastrand::u32(1..=40)), flag: None };
                let result = give_up_after(polls, with.call_stream(&request)).await;
                outcomes.record(&nonce, result.as_ref());
                let Some(Ok(mut stream)) = result else { return };
                let mut expected = 0;
                let stop = fastrand::u32(..60);
                while let Some(response) = stream.next().await {
                    let Ok(response) = response.inspect_err(|error| outcomes.record_error(&nonce, error)) else {
                        break;
                    };
                    assert_eq!((response.nonce, response.count), (nonce.clone(), Some(expected)));
                    expected += 1;
                    if expected == stop {
                        // Drop the stream on another thread.
                        match fastrand::u32(..3) {
                            0 => drop(tokio::task::spawn_blocking(move || drop(stream))),
                            1 => {
                                std::thread::spawn(move || drop(stream));
                            }
                            _ => drop(stream),
                        }
                        break;
                    }
                    if expected % 7 == 0 {
                        stream = tokio::spawn(async { stream }).await.unwrap();
                    }
                }
            }
        }
    };
    let in_time = tokio::time::timeout(HANG_TIMEOUT, call_to_end).await.is_ok();
    assert!(in_time, "a call of {timeout:?} has not ended after {:?}", start.elapsed());
}

/// Makes calls from this many tasks for the given duration.
pub async fn run_load<C>(call: &C, tasks: u32, duration: Duration, outcomes: &Arc<Outcomes>)
where
    C: Call + Clone + Send + Sync + 'static,
{
    let until = Instant::now() + duration;
    let mut callers = tokio::task::JoinSet::new();
    for _ in 0..tasks {
        let (call, outcomes) = (call.clone(), Arc::clone(outcomes));
        callers.spawn(async move {
            while Instant::now() < until {
                make_random_call(call.clone(), &outcomes).await;
                // Calls that fail at once never yield by themselves.
                tokio::task::yield_now().await;
            }
        });
    }
    while let Some(result) = callers.join_next().await {
        result.unwrap();
    }
}
