//! [`Recorder`]: writes exchanges into a transcript.
//!
//! Invariant: the file is valid after each flush, and its lines are in the order in which the exchanges ended, so that
//! they can be replayed sequentially.

use std::collections::HashMap;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, BufWriter, Read, Seek, SeekFrom, Write};
use std::path::Path;

use riak_dynamic::{Protocol, quote};
use riak_runtime::Frame;

use super::conversation::{Exchange, Side};
use crate::transcript;

pub(super) struct Recorder {
    protocol: &'static Protocol,
    file: BufWriter<File>,
    /// The number of exchanges.
    count: usize,
    /// The length of the file, buffered lines included.
    length: u64,
    /// The position of the end of each connection's last line.
    line_ends: HashMap<u64, u64>,
}

impl Recorder {
    /// Starts a recording, which replaces an earlier one in the same file.
    ///
    /// # Errors
    ///
    /// If the file cannot be written, has other contents, or is in use by another `riak-node inspect`. The file then
    /// stays unchanged.
    pub(super) fn create(protocol: &'static Protocol, path: &Path) -> Result<Self, String> {
        let file = open(path).map_err(|error| format!("{}: {error}", quote::argument(&path.to_string_lossy())))?;
        Ok(Self { protocol, file: BufWriter::new(file), count: 0, length: 0, line_ends: HashMap::new() })
    }

    pub(super) fn write(&mut self, connection: u64, exchange: &Exchange) -> io::Result<()> {
        self.count += 1;
        let name = self.protocol.operation_name(exchange.request.code);
        let name = name.as_deref().unwrap_or("request");
        let request = self.protocol.without_secrets(&exchange.request);
        let responses: Vec<Frame> =
            exchange.responses.iter().map(|response| self.protocol.without_secrets(response)).collect();
        let line = transcript::line(self.protocol, &format!("{name}-{}", self.count), &request, &responses);
        self.length += line.len() as u64 + 1;
        self.line_ends.insert(connection, self.length);
        writeln!(self.file, "{line}")
    }

    /// Records that a side has closed a connection. If the node closed it, the last exchange is marked as closed by the
    /// node.
    pub(super) fn record_close(&mut self, connection: u64, side: Side) -> io::Result<()> {
        let Some(end) = self.line_ends.remove(&connection).filter(|_| side == Side::Node) else { return Ok(()) };
        // The line ends with `false}` and a line break. ` true` has the same length as `false`.
        self.file.seek(SeekFrom::Start(end - 7))?;
        self.file.write_all(b"true ")?;
        self.file.seek(SeekFrom::Start(self.length))?;
        Ok(())
    }

    pub(super) fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// Opens a file for a new recording.
fn open(path: &Path) -> io::Result<File> {
    // Not in append mode, because an earlier line is changed when the node closes a connection.
    if fs::metadata(path).is_ok_and(|metadata| !metadata.is_file()) {
        return Err(io::Error::other("a recording needs a file, in which it can go back, not a pipe"));
    }
    let mut file = OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)?;
    // Errors are ignored, because some file systems have no locks. On Windows, the file is not locked, because a lock
    // would also prevent reading.
    if cfg!(unix) && matches!(file.try_lock(), Err(TryLockError::WouldBlock)) {
        return Err(io::Error::other("another riak-node is recording into this file; choose another name"));
    }
    let mut start = Vec::new();
    (&file).take(transcript::LINE_START.len() as u64).read_to_end(&mut start)?;
    if !start.is_empty() && start != transcript::LINE_START.as_bytes() {
        return Err(io::Error::other("this is no recording, and would be lost; choose another name"));
    }
    file.set_len(0)?;
    file.rewind()?;
    Ok(file)
}
