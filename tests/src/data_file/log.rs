//! [`Log`]: a file of records, to which each change is appended.
//!
//! Written data survives the end of the process, even `kill -9`, because the operating system has it. Invariant: the
//! length in the header covers an entry only after the entry is complete, so that the process can end at any moment.
//! After a power failure, the end of the file may be missing; the file then ends before the first damaged entry.

use std::collections::HashMap;
use std::ffi::OsString;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::hash::{BuildHasher, RandomState};
use std::io::{self, BufReader, BufWriter, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use riak_runtime::Blob;
use same_file::Handle;

use super::error::FileFault;
use super::format::{HEADER_LEN, Header, LENGTH_OFFSET, LogEntry, SYNCED_OFFSET, entry_size, length_field, put_entry};
use crate::store::RecordChange;

/// A file is compacted when it is longer than twice the length of its live entries plus this.
const SLACK: u64 = 16 * 1024 * 1024;

/// The number of bytes that are read or written at once.
const BUFFER_SIZE: usize = 1024 * 1024;

/// A data file that is open for appending.
#[derive(Debug)]
pub(super) struct Log {
    path: PathBuf,
    file: File,
    header: Header,
    /// The length of the live entries: for each record, the last one.
    live_len: u64,
    slack: u64,
    /// The minimum length for the next compaction, after one has failed.
    retry_at: u64,
    buffer: Vec<u8>,
    /// How many bytes at the end were damaged when the file was opened.
    pub(super) lost: u64,
    /// Whether anything may be written to the file.
    is_writable: bool,
}

impl Log {
    /// Opens a file, and passes the key and the value of each change in it to `each`, which returns the length of the
    /// value that the change replaces, or `None` if it cannot decode the record. Writes nothing to the file yet.
    pub(super) fn open(
        path: &Path,
        mut each: impl FnMut(&[u8], Option<&[u8]>) -> Option<usize>,
    ) -> Result<Self, FileFault> {
        let mut file = OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)?;
        lock(&file)?;
        if is_replaced(path, &file)? {
            return Err(FileFault::InUse);
        }
        let mut header = Header::read(&mut file)?.unwrap_or(Header { synced: 0, length: 0 });
        let mut live_len = 0_u64;
        let end = scan(&file, header.length, |_, LogEntry { key, value, .. }| {
            let unreadable = || FileFault::Damaged(format!("its record {:?} cannot be read", Blob::from(key)));
            let old = each(key, value).ok_or_else(unreadable)?;
            live_len += value.map_or(0, |value| entry_size(key, value.len()));
            live_len = live_len.saturating_sub(if old > 0 { entry_size(key, old) } else { 0 });
            Ok::<_, FileFault>(())
        })?;
        if end < header.synced {
            return Err(FileFault::Damaged(match file.metadata()?.len() {
                length if length < header.length => format!("it has {length} of its {} bytes", header.length),
                _ => format!("what is at byte {end} is not as it was written"),
            }));
        }
        let lost = header.length - end;
        header.length = end;
        // If the path is a symbolic link, compaction replaces the file that the link points to.
        let path = path.canonicalize()?;
        Ok(Self { path, file, header, live_len, slack: SLACK, retry_at: 0, buffer: vec![], lost, is_writable: false })
    }

    /// Prepares the file for appending.
    pub(super) fn prepare(&mut self) -> io::Result<()> {
        // If a process was killed during compaction, it has left this file.
        let _ = fs::remove_file(self.compaction_path());
        if self.header.length == 0 {
            self.header = Header { synced: HEADER_LEN, length: HEADER_LEN };
            self.file.seek(SeekFrom::Start(0))?;
            self.file.write_all(&self.header.write())?;
            sync_directory(&self.path);
        }
        // Bytes after the valid length belong to an incomplete write.
        self.file.set_len(self.header.length)?;
        self.write_length(LENGTH_OFFSET, self.header.length)?;
        self.is_writable = true;
        self.sync()?;
        self.file.seek(SeekFrom::Start(self.header.length))?;
        self.compact()
    }

    /// Appends changes. If this fails, none of them are in the file.
    pub(super) fn append(&mut self, changes: &[RecordChange]) -> io::Result<()> {
        self.header.length = match self.write(changes) {
            Ok(length) => length,
            Err(error) => {
                // Frees the space. The next changes are written at the same position.
                let _ = self.file.set_len(self.header.length);
                self.file.seek(SeekFrom::Start(self.header.length))?;
                return Err(error);
            }
        };
        for RecordChange { key, old, new } in changes {
            let size = |value: &Option<Blob>| value.as_ref().map_or(0, |value| entry_size(key, value.len()));
            self.live_len = (self.live_len + size(new)).saturating_sub(size(old));
        }
        self.compact()
    }

    /// Writes changes at the end of the file, updates the length in the header, and returns the length.
    fn write(&mut self, changes: &[RecordChange]) -> io::Result<u64> {
        let mut length = self.header.length;
        self.buffer.clear();
        for (at, RecordChange { key, new, .. }) in changes.iter().enumerate() {
            put_entry(key, new.as_deref(), &mut self.buffer);
            if self.buffer.len() >= BUFFER_SIZE || at + 1 == changes.len() {
                self.file.write_all(&self.buffer)?;
                length += self.buffer.len() as u64;
                self.buffer.clear();
            }
        }
        self.write_length(LENGTH_OFFSET, length)?;
        Ok(length)
    }

    /// Writes a length into the header. The position for appending stays the same.
    #[cfg(unix)]
    fn write_length(&mut self, at: usize, length: u64) -> io::Result<()> {
        std::os::unix::fs::FileExt::write_all_at(&self.file, &length_field(length), at as u64)
    }

    #[cfg(not(unix))]
    fn write_length(&mut self, at: usize, length: u64) -> io::Result<()> {
        let end = self.file.stream_position()?;
        self.file.seek(SeekFrom::Start(at as u64))?;
        self.file.write_all(&length_field(length))?;
        self.file.seek(SeekFrom::Start(end)).map(drop)
    }

    /// Waits until the file is on the disk, and records that in the header.
    fn sync(&mut self) -> io::Result<()> {
        if self.is_writable && self.header.synced < self.header.length {
            self.file.sync_data()?;
            self.write_length(SYNCED_OFFSET, self.header.length)?;
            self.header.synced = self.header.length;
        }
        Ok(())
    }

    /// Compacts the file if most of it is outdated. If that fails, for example because the disk has no space for both
    /// files, the file stays as it is and keeps growing.
    fn compact(&mut self) -> io::Result<()> {
        if self.header.length <= (self.live_len * 2 + self.slack).max(self.retry_at) {
            return Ok(());
        }
        if let Ok((file, header)) = self.compacted() {
            (self.file, self.header) = (file, header);
            (self.live_len, self.retry_at) = (header.length, 0);
        } else {
            let _ = fs::remove_file(self.compaction_path());
            self.retry_at = self.header.length + self.slack;
        }
        self.file.seek(SeekFrom::Start(self.header.length)).map(drop)
    }

    /// Replaces the file by one that has only the last entry of each record.
    fn compacted(&self) -> io::Result<(File, Header)> {
        // Hashes instead of keys, because the keys may not fit into memory a second time.
        let hashes = [RandomState::new(), RandomState::new()];
        let id = |entry: &LogEntry<'_>| hashes.each_ref().map(|hash| hash.hash_one(entry.key));
        let mut last = HashMap::new();
        scan(&self.file, self.header.length, |at, entry| {
            match entry.value {
                Some(_) => last.insert(id(&entry), at),
                None => last.remove(&id(&entry)),
            };
            Ok::<_, io::Error>(())
        })?;

        let name = self.compaction_path();
        let file = OpenOptions::new().read(true).write(true).create(true).truncate(false).open(&name)?;
        file.try_lock().or_else(|error| ignore_unsupported(error).map_err(|_| io::ErrorKind::ResourceBusy))?;
        file.set_len(0)?;
        file.set_permissions(self.file.metadata()?.permissions())?;
        let mut out = BufWriter::new(file);
        out.seek(SeekFrom::Start(HEADER_LEN))?;
        let mut length = HEADER_LEN;
        let end = scan(&self.file, self.header.length, |at, entry| {
            if last.get(&id(&entry)) == Some(&at) {
                out.write_all(entry.bytes)?;
                length += entry.bytes.len() as u64;
            }
            Ok::<_, io::Error>(())
        })?;
        let header = Header { synced: length, length };
        out.seek(SeekFrom::Start(0))?;
        out.write_all(&header.write())?;
        let file = out.into_inner()?;
        // Without this sync, a power failure after the file was replaced could lose its data.
        file.sync_all()?;
        // The file may have been removed, and another node may have created one in its place.
        if end < self.header.length || is_replaced(&self.path, &self.file)? {
            return Err(io::ErrorKind::InvalidData.into());
        }
        fs::rename(&name, &self.path)?;
        sync_directory(&self.path);
        Ok((file, header))
    }

    /// Returns the temporary name for compaction.
    fn compaction_path(&self) -> OsString {
        let mut name = self.path.clone().into_os_string();
        name.push(".being-written");
        name
    }
}

impl Drop for Log {
    fn drop(&mut self) {
        // An error matters only if the power fails soon after.
        let _ = self.sync();
    }
}

fn lock(file: &File) -> Result<(), FileFault> {
    file.try_lock().or_else(ignore_unsupported)
}

/// Turns the error into success if the file system has no locks.
fn ignore_unsupported(error: TryLockError) -> Result<(), FileFault> {
    match error {
        TryLockError::WouldBlock => Err(FileFault::InUse),
        TryLockError::Error(error) if error.kind() == io::ErrorKind::Unsupported => Ok(()),
        TryLockError::Error(error) => Err(error.into()),
    }
}

/// Reports whether `path` is another file than the open file, for example because another node has compacted it.
fn is_replaced(path: &Path, file: &File) -> io::Result<bool> {
    Ok(Handle::from_path(path)? != Handle::from_file(file.try_clone()?)?)
}

/// Syncs the directory of a file. Otherwise, a power failure could bring back the file that had the same name before.
/// Errors are ignored, because some file systems do not support this.
fn sync_directory(path: &Path) {
    if cfg!(unix)
        && let Some(Ok(directory)) = path.parent().map(File::open)
    {
        let _ = directory.sync_all();
    }
}

/// Passes each entry of a file to `each`, with its position. Returns the position of the first damaged entry, or
/// `length` if no entry is damaged.
fn scan<E: From<io::Error>>(
    mut file: &File,
    length: u64,
    mut each: impl FnMut(u64, LogEntry<'_>) -> Result<(), E>,
) -> Result<u64, E> {
    let mut at = HEADER_LEN.min(length);
    file.seek(SeekFrom::Start(at))?;
    let (mut file, mut buffer) = (BufReader::with_capacity(BUFFER_SIZE, file), Vec::new());
    while at < length
        && let Some(entry) = LogEntry::read(&mut file, length - at, &mut buffer)?
    {
        let size = entry.bytes.len() as u64;
        each(at, entry)?;
        at += size;
    }
    Ok(at)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::slice;

    use super::*;

    /// A file for one test.
    struct TestLog(PathBuf);

    impl TestLog {
        fn new(test: &str) -> Self {
            Self(std::env::temp_dir().join(format!("riak-testkit-log-{}-{test}", std::process::id())))
        }

        /// Opens the file without writing to it.
        fn read(&self) -> (Log, HashMap<Vec<u8>, Blob>) {
            let mut records = HashMap::new();
            let log = Log::open(&self.0, |key, value| {
                let old = match value {
                    Some(value) => records.insert(key.to_vec(), Blob::from(value)),
                    None => records.remove(key),
                };
                Some(old.map_or(0, |old| old.len()))
            });
            (log.unwrap(), records)
        }

        fn open(&self) -> (Log, HashMap<Vec<u8>, Blob>) {
            let (mut log, records) = self.read();
            log.prepare().unwrap();
            (log, records)
        }

        fn length(&self) -> u64 {
            fs::metadata(&self.0).unwrap().len()
        }
    }

    impl Drop for TestLog {
        fn drop(&mut self) {
            let _ = fs::remove_file(&self.0);
        }
    }

    fn change(key: u8, old: Option<u8>, new: Option<u8>) -> RecordChange {
        let value = |byte: Option<u8>| byte.map(|byte| vec![byte; 100].into());
        RecordChange { key: vec![key], old: value(old), new: value(new) }
    }

    /// Writes ten keys again and again, and removes one of them at the end.
    fn write(log: &mut Log, slack: u64) {
        log.slack = slack;
        for round in 0..10_u8 {
            let old = |key| round.checked_sub(1).filter(|last| *last != key);
            let changes: Vec<RecordChange> = (0..10).map(|key| change(key, old(key), Some(round))).collect();
            let (together, one_by_one) = changes.split_at(5);
            log.append(together).unwrap();
            for change in one_by_one {
                log.append(slice::from_ref(change)).unwrap();
            }
            log.append(&[change(round, Some(round), None)]).unwrap();
        }
    }

    fn check(records: &HashMap<Vec<u8>, Blob>) {
        assert_eq!(records.len(), 9);
        assert!(records.values().all(|value| **value == [9; 100]));
    }

    #[test]
    fn a_mostly_outdated_file_is_compacted() {
        let test_log = TestLog::new("anew");
        let (mut log, records) = test_log.open();
        assert!(records.is_empty());
        write(&mut log, 1_000);
        assert!(test_log.length() < 4_000);
        assert_matches!(Log::open(&test_log.0, |_, _| None), Err(FileFault::InUse));
        drop(log);
        check(&test_log.open().1);
    }

    #[test]
    fn outdated_entries_of_earlier_runs_trigger_compaction() {
        let test_log = TestLog::new("runs");
        let (mut log, _) = test_log.open();
        write(&mut log, SLACK);
        let live = log.live_len;
        drop(log);
        assert!(test_log.length() > 10_000);
        let (mut log, _) = test_log.read();
        assert_eq!((log.live_len, live), (9 * entry_size(&[0], 100), live));
        log.slack = 0;
        log.prepare().unwrap();
        assert!(test_log.length() < 2_000);
        drop(log);
        check(&test_log.open().1);
    }

    #[test]
    fn a_failed_compaction_keeps_the_file() {
        let test_log = TestLog::new("kept");
        let (mut log, _) = test_log.open();
        // A directory with this name makes compaction fail.
        let directory = log.compaction_path();
        fs::create_dir(&directory).unwrap();
        write(&mut log, 1_000);
        drop(log);
        fs::remove_dir(directory).unwrap();
        assert!(test_log.length() > 10_000);
        check(&test_log.open().1);
    }

    #[test]
    fn compaction_keeps_the_file_of_another_node() {
        let test_log = TestLog::new("replaced");
        let (mut log, _) = test_log.open();
        fs::remove_file(&test_log.0).unwrap();
        fs::write(&test_log.0, "mine").unwrap();
        write(&mut log, 1_000);
        assert_eq!(fs::read(&test_log.0).unwrap(), b"mine");
    }

    /// The file cannot be written to, as if the disk were full.
    #[test]
    fn failed_changes_are_not_in_the_file() {
        let test_log = TestLog::new("full");
        let (mut log, _) = test_log.open();
        log.append(&[change(1, None, Some(1))]).unwrap();
        let writable = std::mem::replace(&mut log.file, File::open(&test_log.0).unwrap());
        assert!(log.append(&[change(1, Some(1), Some(2)), change(2, None, Some(2))]).is_err());
        log.file = writable;
        log.append(&[change(3, None, Some(3))]).unwrap();
        drop(log);
        let (log, records) = test_log.open();
        assert_eq!((records.len(), &*records[&vec![1]], log.lost), (2, &[1; 100][..], 0));
    }
}
