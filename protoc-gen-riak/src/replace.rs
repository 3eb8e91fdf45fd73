//! [`StagedFile`]: the new content of a file. A temporary file gets the content, and then replaces the file in
//! one step.
//!
//! Invariant: after an interruption, a file has either its complete old or its complete new content. This is not
//! guaranteed if the system itself crashes, because the content is not synced to the disk.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use std::{process, thread};

/// How long to retry if Windows refuses to replace a file because a virus scanner or an editor reads it.
const IN_USE_TIMEOUT: Duration = Duration::from_secs(1);

/// The complete new content of a file, in a temporary file beside it. The temporary file is removed on drop.
pub(crate) struct StagedFile {
    /// The temporary file, or `None` after it has replaced the file.
    temporary_path: Option<PathBuf>,
    path: PathBuf,
}

impl StagedFile {
    /// Writes the new content of the file at `path` to a temporary file. Creates the directory if necessary. A symbolic
    /// link stays, and the file to which it points gets the content.
    pub(crate) fn write(path: &Path, bytes: &[u8]) -> io::Result<Self> {
        let target = if path.is_symlink() { fs::canonicalize(path)? } else { path.to_owned() };
        let path = target.as_path();
        if let Some(dir) = path.parent() {
            fs::create_dir_all(dir)?;
        }
        let (temporary_path, mut file) = create_beside(path)?;
        let staged = Self { temporary_path: Some(temporary_path), path: path.to_owned() };
        file.write_all(bytes)?;
        Ok(staged)
    }

    /// Replaces the file.
    pub(crate) fn commit(mut self) -> io::Result<()> {
        if let Some(temporary_path) = &self.temporary_path {
            rename(temporary_path, &self.path)?;
        }
        // The name of the temporary file is free again, so `drop` must not remove a file with this name.
        self.temporary_path = None;
        Ok(())
    }
}

impl Drop for StagedFile {
    fn drop(&mut self) {
        if let Some(temporary_path) = &self.temporary_path {
            // A temporary file that cannot be removed does no harm.
            let _ = fs::remove_file(temporary_path);
        }
    }
}

/// Renames a file. If a file with the new name exists, it is replaced.
fn rename(from: &Path, to: &Path) -> io::Result<()> {
    let start = Instant::now();
    loop {
        match fs::rename(from, to) {
            Err(error) if is_in_use(&error) && start.elapsed() < IN_USE_TIMEOUT => {
                thread::sleep(Duration::from_millis(10));
            }
            result => return result,
        }
    }
}

/// Reports whether Windows refuses to replace a file because another program has opened it.
fn is_in_use(error: &io::Error) -> bool {
    const ACCESS_DENIED: i32 = 5;
    const SHARING_VIOLATION: i32 = 32;
    cfg!(windows) && matches!(error.raw_os_error(), Some(ACCESS_DENIED | SHARING_VIOLATION))
}

/// Creates a temporary file beside `path`, with an unused name.
fn create_beside(path: &Path) -> io::Result<(PathBuf, File)> {
    static NEXT_NUMBER: AtomicU64 = AtomicU64::new(0);
    loop {
        let number = NEXT_NUMBER.fetch_add(1, Ordering::Relaxed);
        let temporary_path = path.with_file_name(format!(".{}-{number}.part", process::id()));
        match File::create_new(&temporary_path) {
            // The file was left by a killed process, or belongs to a process in another container.
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
            created => return created.map(|file| (temporary_path, file)),
        }
    }
}

/// Replaces the content of a file, or creates it.
pub(crate) fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    StagedFile::write(path, bytes)?.commit()
}

#[cfg(all(test, windows))]
mod tests {
    use std::os::windows::fs::OpenOptionsExt as _;

    use super::*;

    #[test]
    fn a_file_is_replaced_after_another_program_has_read_it() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a.rs");
        fs::write(&path, "old").unwrap();
        // A share mode of 0 excludes all other programs.
        let reader = fs::OpenOptions::new().read(true).share_mode(0).open(&path).unwrap();
        let reading = thread::spawn(move || {
            thread::sleep(Duration::from_millis(100));
            drop(reader);
        });
        replace(&path, b"new").unwrap();
        reading.join().unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"new");
    }
}
