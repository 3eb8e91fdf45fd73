//! Tests of the sizes that the window takes with simulated servers.

use super::*;

/// Makes `rounds` rounds of as many requests as the window allows, up to `callers`. Returns the window, and its
/// size after each round. A round takes the time that `server` returns for its number of requests.
fn sizes(callers: usize, rounds: usize, mut server: impl FnMut(usize) -> Duration) -> (PipeliningWindow, Vec<usize>) {
    let (mut window, mut now) = (PipeliningWindow::new(1 << 20, PoolTime::START), PoolTime::START);
    let mut round = || {
        let requests = window.size.min(callers);
        (0..requests).for_each(|others| window.record_request(others, now));
        now = now + server(requests);
        window.record_responses(requests, 0, callers > requests, Duration::ZERO, now);
        window.size
    };
    let sizes = (0..rounds).map(|_| round()).collect();
    (window, sizes)
}

const MILLI: Duration = Duration::from_millis(1);

#[test]
fn the_window_grows_if_pipelining_hides_the_round_trip_or_responses_are_instant() {
    let (_, distant) = sizes(256, 8, |requests| 2 * MILLI + Duration::from_micros(requests as u64));
    assert_eq!(distant, [2, 4, 8, 16, 32, 64, 128, 256]);
    let (window, near) = sizes(256, 9, |requests| Duration::from_micros(30 + 2 * requests as u64));
    assert!(window.responds_at_once() && near.last() >= Some(&256));
}

#[test]
fn a_server_that_needs_time_for_each_request_gets_single_requests() {
    let (_, window_sizes) = sizes(16, 10_000, |requests| MILLI * u32::try_from(requests).unwrap());
    let pipelined = window_sizes.iter().filter(|size| **size > 1).count();
    assert!((1..200).contains(&pipelined), "{pipelined} of 10,000");
    assert!(window_sizes.iter().all(|size| *size <= 2));
}

#[test]
fn a_server_with_occasional_slow_requests_gets_single_requests() {
    let (mut served, mut delayed) = (0, 0);
    sizes(64, 20_000, |requests| {
        served += requests;
        if served % 100 < requests {
            delayed += requests - 1;
            return 200 * MILLI;
        }
        Duration::from_micros(10) * u32::try_from(requests).unwrap()
    });
    assert!(delayed * 200 < served, "{delayed} of {served} requests waited for a slow request");
}

/// A single fast response does not count as responding at once.
#[test]
fn a_server_with_occasional_fast_responses_gets_single_requests() {
    let mut rng = fastrand::Rng::with_seed(1);
    let times: [fn(u64) -> u64; 4] = [
        |number| if number < 10 { 100 } else { 800 },
        |number| if number < 10 { 20_000 } else { 100 },
        |number| 100 + 1_000 * (number % 2),
        |number| 100 + number,
    ];
    for time in times {
        let mut delayed = 0;
        sizes(16, 20_000, |requests| {
            delayed += requests - 1;
            Duration::from_micros((0..requests).map(|_| time(rng.u64(..1_000))).sum())
        });
        assert!(delayed < 2_000, "{delayed} requests waited for others");
    }
}

/// On a machine with more threads than processors, any round may be late. With hundreds of callers, every round is
/// late.
#[test]
fn scheduling_delays_do_not_shrink_the_window() {
    let occasional_delay = |round: u64| if round.is_multiple_of(20) { 8_000 } else { 30 };
    for delay in [occasional_delay, |round| 300 + 100 * ((5 * round + 3) % 8)] {
        let mut rounds = 0;
        let (_, window_sizes) = sizes(256, 10_000, |requests| {
            rounds += 1;
            Duration::from_micros(delay(rounds) + 2 * requests as u64)
        });
        let large = window_sizes.iter().filter(|size| **size >= 64).count();
        assert!(large > 8_000, "{large} of 10,000");
    }
}

/// In an overload, every round is slow, because this process is late.
#[test]
fn the_window_grows_again_a_second_after_an_overload() {
    let mut rounds = 0;
    let (_, window_sizes) = sizes(256, 1_200, |_| {
        rounds += 1;
        if rounds <= 20 { 200 * MILLI } else { MILLI }
    });
    let growth = window_sizes.iter().position(|size| *size > 1);
    assert!(growth.is_some_and(|round| (1_000..1_100).contains(&round)), "{growth:?}");
}

#[test]
fn nothing_is_pipelined_after_an_overdue_request() {
    let (window, _) = sizes(4, 8, |_| MILLI);
    let PipeliningLimits { max_calls, max_silence } = window.pipelining_limits();
    assert!(max_calls == 4 && (MILLI..20 * MILLI).contains(&max_silence), "{window:?}");
}
