//! The data file: persists the data of a store, so that a later node can continue with it.
//!
//! All data is in memory anyway, so the file is read once, when the node starts. From then on, `log.rs` appends each
//! change, in the format of `format.rs`. A database (`redb`) was slower: its commits took most of the time of a put.
//! Invariant: a change is in the file before the client gets the response, and a file that is refused stays unchanged.

mod error;
mod format;
mod log;

use std::io;
use std::path::Path;
use std::time::Duration;

pub use error::DataFileError;

use crate::store::Store;
use error::FileFault;
use log::Log;

/// The maximum number of attempts to open a file that is in use, and the time between them. A node that was just
/// dropped may not have closed the file yet.
const OPEN_ATTEMPTS: u32 = 100;
const OPEN_INTERVAL: Duration = Duration::from_millis(10);

/// Fills a store from a file, which is created if there is none, and persists all later changes of the store in that
/// file.
///
/// # Errors
///
/// A [`DataFileError`].
pub(crate) async fn attach(store: &Store, path: &Path) -> io::Result<()> {
    for attempt in 1.. {
        // Not in `spawn_blocking`: in such a thread, the allocator grows its memory page by page, which takes 50 %
        // longer.
        match open(store, path) {
            Err(FileFault::InUse) if attempt < OPEN_ATTEMPTS => tokio::time::sleep(OPEN_INTERVAL).await,
            result => return result.map_err(|fault| fault.with_path(path).into()),
        }
    }
    Ok(())
}

fn open(store: &Store, path: &Path) -> Result<(), FileFault> {
    let mut restorer = store.restore();
    let mut log = Log::open(path, |key, value| restorer.apply(key, value))?;
    let lost = log.lost;
    log.prepare()?;
    restorer.finish(Box::new(move |changes| log.append(changes)))?;
    if lost > 0 {
        store.warn(format!(
            "{}: the end of the file had not reached the disk, as after a power failure; the last {lost} bytes, \
             with what was written then, are lost",
            path.display()
        ));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use riak_client::riak_kv::{RpbContent, RpbPutReq};

    use super::*;
    use crate::Node;
    use crate::store::RecordChange;

    #[test]
    fn a_malformed_object_with_a_valid_checksum_is_refused() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("riak.data");
        let store = Node::builder().build_store();
        open(&store, &path).unwrap();
        store.put(&RpbPutReq { key: Some("k".into()), ..RpbPutReq::new("b", RpbContent::new("value")) }).unwrap();
        drop(store);

        let mut object = None;
        let log = Log::open(&path, |key, value| {
            let at = value.and_then(|value| value.windows(5).position(|bytes| bytes == b"value"));
            object = at.map(|at| (key.to_vec(), value.unwrap().to_vec(), at)).or(object.take());
            Some(0)
        });
        let mut log = log.unwrap();
        log.prepare().unwrap();
        let (key, mut value, at) = object.unwrap();
        // Sets the length of the value so that the value would end after the object.
        value[at - 1] = 100;
        log.append(&[RecordChange { key, old: None, new: Some(value.into()) }]).unwrap();
        drop(log);

        let before = std::fs::read(&path).unwrap();
        let error = open(&Node::builder().build_store(), &path).unwrap_err();
        assert_matches!(error, FileFault::Damaged(_));
        assert!(std::fs::read(&path).unwrap() == before);
    }
}
