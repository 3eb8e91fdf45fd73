//! [`Listener`]: the process that listens on a port of this machine, and its CPU time.
//!
//! There is no [`Listener`] for a node on another machine, or for a process whose descriptors this program may not
//! read.

use std::fs;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use rustix::param::clock_ticks_per_second;

/// The state of a listening socket in `/proc/net/tcp`.
const LISTEN_STATE: &str = "0A";

pub(crate) struct Listener {
    /// `/proc/PID`.
    process: PathBuf,
}

impl Listener {
    pub(crate) fn of(address: SocketAddr) -> Option<Self> {
        if !address.ip().is_loopback() {
            return None;
        }
        let port = format!(":{:04X}", address.port());
        let sockets = ["/proc/net/tcp", "/proc/net/tcp6"].map(|table| fs::read_to_string(table).unwrap_or_default());
        let inode = sockets.iter().flat_map(|table| table.lines()).find_map(|line| {
            let columns: Vec<&str> = line.split_whitespace().collect();
            let listens_on_port = columns.get(1)?.ends_with(&port) && *columns.get(3)? == LISTEN_STATE;
            if listens_on_port { columns.get(9).map(|inode| format!("socket:[{inode}]")) } else { None }
        })?;
        let processes = fs::read_dir("/proc").ok()?.flatten().map(|entry| entry.path());
        let has_socket = |process: &PathBuf| {
            let descriptors = fs::read_dir(process.join("fd")).into_iter().flatten().flatten();
            descriptors.into_iter().any(|entry| fs::read_link(entry.path()).is_ok_and(|to| to.as_os_str() == &*inode))
        };
        processes.into_iter().find(has_socket).map(|process| Self { process })
    }

    /// Returns the CPU time of the process so far.
    pub(crate) fn cpu_time(&self) -> Option<Duration> {
        let stat = fs::read_to_string(self.process.join("stat")).ok()?;
        // The name of the program, in parentheses, may contain anything.
        let (_, rest) = stat.rsplit_once(')')?;
        let mut times = rest.split_whitespace().skip(11).map_while(|ticks| ticks.parse::<u64>().ok());
        let ticks = times.next()? + times.next()?;
        Some(Duration::from_nanos(ticks * 1_000_000_000 / clock_ticks_per_second()))
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::TcpListener;
    use std::time::Instant;

    use super::*;

    #[test]
    fn the_process_is_found_by_its_port() {
        let socket = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = socket.local_addr().unwrap();
        let listener = Listener::of(address).unwrap();
        // A process finds itself as `/proc/self`.
        assert_eq!(listener.process.canonicalize().unwrap(), PathBuf::from(format!("/proc/{}", std::process::id())));
        let (start, initial_time) = (Instant::now(), listener.cpu_time().unwrap());
        while listener.cpu_time().unwrap() == initial_time {
            assert!(start.elapsed() < Duration::from_secs(60));
        }
        drop(socket);
        assert!(Listener::of(address).is_none());
    }
}
