//! Property: a node refuses a data file and leaves it as it is, or opens it and finds the same data again at the next
//! start.
//!
//! The checksums and lengths of the file are made valid, so that inputs differ only in their records.

use std::cell::LazyCell;
use std::path::Path;
use std::time::Duration;
use std::{env, fs, process, thread};

use riak_client::riak::RpbBucketProps;
use riak_runtime::Blob;
use riak_testkit::{Clock, DataFileError, DeleteMode, Node, StoredObject};
use tokio::runtime::{Builder, Runtime};

/// Opens a data file with the records in `data`. Each record is a length in two bytes, and the content.
///
/// # Panics
///
/// If the node refuses the file after changing it, refuses it at the next start, or then has different data.
pub fn check(data: &[u8]) {
    let written = file(data);
    let path = env::temp_dir().join(format!("riak-agreement-{}-{:?}", process::id(), thread::current().id()));
    fs::write(&path, &written).expect("there is room for temporary files");
    match contents(&path) {
        Err(error) => {
            assert!(fs::read(&path).is_ok_and(|contents| contents == written), "refused after a change: {error}");
        }
        Ok(first) => {
            let second = contents(&path).unwrap_or_else(|error| panic!("refused at the second start: {error}"));
            assert_eq!(first, second, "the data is not the same at the second start");
        }
    }
    let _ = fs::remove_file(path);
}

/// Returns a data file with these records.
fn file(mut records: &[u8]) -> Vec<u8> {
    let mut entries = Vec::new();
    while let Some((length, rest)) = records.split_first_chunk::<2>() {
        let (content, rest) = rest.split_at(usize::from(u16::from_le_bytes(*length)).min(rest.len()));
        entries.extend((content.len() as u64).to_le_bytes());
        entries.extend(checksum(content).to_le_bytes());
        entries.extend(content);
        records = rest;
    }
    let mut file = b"riak-node data, version 1\n".to_vec();
    file.resize(32, 0);
    let length = 64 + entries.len() as u64;
    // The header has two lengths: that of the bytes that were certainly on the disk, and that of the valid bytes.
    for _ in 0..2 {
        file.extend(length.to_le_bytes());
        file.extend((!length).to_le_bytes());
    }
    [file, entries].concat()
}

fn checksum(content: &[u8]) -> u64 {
    let mut padded = content.to_vec();
    padded.resize((content.len() / 8 + 1) * 8, 0);
    padded.chunks(8).fold(content.len() as u64, |sum, word| {
        let word = word.iter().rev().fold(0, |word, byte| word << 8 | u64::from(*byte));
        (sum ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(29)
    })
}

/// The data of a node: its bucket types with their properties, and the objects with their types, buckets and keys.
type Contents = (Vec<(Blob, Option<RpbBucketProps>)>, Vec<([Blob; 3], Option<StoredObject>)>);

/// Starts a node with a data file, and returns the data in the file.
fn contents(path: &Path) -> Result<Contents, DataFileError> {
    thread_local! {
        static RUNTIME: LazyCell<Runtime> =
            LazyCell::new(|| Builder::new_current_thread().enable_all().build().expect("the system has room for it"));
    }
    RUNTIME.with(|runtime| {
        runtime.block_on(async {
            let clock = Clock::manual(Duration::from_secs(1));
            let node = Node::builder().clock(clock).delete_mode(DeleteMode::Keep).data_file(path);
            let node = node.start().await.map_err(|error| {
                let error = error.into_inner().expect("a file that is refused is the cause");
                *error.downcast::<DataFileError>().unwrap_or_else(|error| panic!("another error: {error}"))
            })?;
            let store = node.store();
            let types: Vec<Blob> = store.bucket_types();
            let mut objects = Vec::new();
            for bucket_type in &types {
                for bucket in store.buckets(bucket_type.clone()) {
                    for key in store.keys(bucket_type.clone(), bucket.clone()) {
                        let object = store.object(bucket_type.clone(), bucket.clone(), key.clone());
                        objects.push(([bucket_type.clone(), bucket.clone(), key], object));
                    }
                }
            }
            let types = types.into_iter().map(|name| (name.clone(), store.bucket_props(name, "b"))).collect();
            node.shutdown().await;
            Ok((types, objects))
        })
    })
}
