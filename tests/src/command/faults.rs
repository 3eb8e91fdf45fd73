//! The faults that `riak-node` injects, as options.

use std::num::NonZeroU64;
use std::time::Duration;

use riak_dynamic::protocol;
use riak_testkit::Faults;

use crate::units;

/// Faults of the node and of the network in front of it.
#[derive(clap::Args)]
#[command(next_help_heading = "Faults")]
pub(crate) struct FaultArgs {
    /// Let every frame take this long in each direction, such as 5ms
    #[arg(long, value_name = "TIME", value_parser = units::duration)]
    latency: Option<Duration>,
    /// Let all connections to a node together carry this many bytes per second in each direction
    #[arg(long, value_name = "BYTES")]
    bytes_per_second: Option<NonZeroU64>,
    /// Respond to requests of a kind with an error, all of them or the first COUNT: get=overload, put:3=timeout
    #[arg(long, value_name = "REQUEST[:COUNT]=TEXT", value_parser = failure)]
    pub(crate) fail: Vec<InjectedError>,
    /// Close a connection as soon as it is opened, with a chance such as 0.5%
    #[arg(long, value_name = "CHANCE", value_parser = units::chance)]
    refuse: Option<u32>,
    /// Close the connection before a request or a response
    #[arg(long, value_name = "CHANCE", value_parser = units::chance)]
    cut: Option<u32>,
    /// Close the connection in the middle of a request or a response
    #[arg(long, value_name = "CHANCE", value_parser = units::chance)]
    truncate: Option<u32>,
    /// Lose a response and all later ones, and leave the connection open
    #[arg(long, value_name = "CHANCE", value_parser = units::chance)]
    stall: Option<u32>,
    /// Delay a response, and those after it, by 100 ms
    #[arg(long, value_name = "CHANCE", value_parser = units::chance)]
    delay: Option<u32>,
    /// Give a response a message code that no message has
    #[arg(long, value_name = "CHANCE", value_parser = units::chance)]
    wrong_code: Option<u32>,
    /// Give a response a length that no frame has
    #[arg(long, value_name = "CHANCE", value_parser = units::chance)]
    wrong_length: Option<u32>,
    /// Forget a connection that was idle for this long, such as 30s, as a firewall does: everything that is sent over it
    /// is lost, and it stays open
    #[arg(long, value_name = "TIME", value_parser = units::duration)]
    forget_after: Option<Duration>,
}

impl FaultArgs {
    /// Returns the faults of the network, if there are any.
    pub(crate) fn network_faults(&self) -> Option<Faults> {
        let mut faults = Faults::new()
            .latency(self.latency.unwrap_or_default())
            .refuse(self.refuse.unwrap_or_default())
            .cut(self.cut.unwrap_or_default())
            .truncate(self.truncate.unwrap_or_default())
            .stall(self.stall.unwrap_or_default())
            .delay(self.delay.unwrap_or_default())
            .wrong_code(self.wrong_code.unwrap_or_default())
            .wrong_length(self.wrong_length.unwrap_or_default());
        faults.bytes_per_second = self.bytes_per_second;
        faults.forget_after = self.forget_after;
        (faults != Faults::new()).then_some(faults)
    }
}

/// An error, and the number of requests of one kind that get this error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct InjectedError {
    /// The message code of the requests.
    pub(crate) code: u8,
    pub(crate) count: usize,
    pub(crate) text: String,
}

fn failure(text: &str) -> Result<InjectedError, String> {
    let (requests, text) = text.split_once('=').unwrap_or((text, "overload"));
    let (name, count) = match requests.split_once(':') {
        None => (requests, usize::MAX),
        Some((name, count)) => {
            (name, count.parse().map_err(|_| format!("{count} is no number of requests: write {name}:3={text}"))?)
        }
    };
    Ok(InjectedError { code: protocol::riak().request(name)?, count, text: text.to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failures_name_a_request() {
        let read = |text| failure(text).map(|failure| (failure.code, failure.count, failure.text));
        assert_eq!(read("get=timeout"), Ok((9, usize::MAX, "timeout".to_owned())));
        assert_eq!(read("list-keys:2={n_val_violation,3}"), Ok((17, 2, "{n_val_violation,3}".to_owned())));
        assert_eq!(read("RpbPutReq"), Ok((11, usize::MAX, "overload".to_owned())));
        assert!(read("gte=timeout").unwrap_err().contains("did you mean \"get\"?"));
        assert!(read("list_kyes").unwrap_err().contains("did you mean \"list-keys\"?"));
        assert!(read("get:x=timeout").unwrap_err().contains("get:3=timeout"));
    }
}
