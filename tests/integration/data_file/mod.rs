//! Nodes that keep their data in a file, and files that they cannot use.

mod formats;
mod kills;

use std::assert_matches;
use std::path::Path;
use std::time::Duration;
use std::{fs, io};

use riak_client::riak::RpbBucketProps;
use riak_client::riak_dt::{CounterOp, DtFetchReq, DtOp, DtUpdateReq};
use riak_client::riak_kv::{RpbContent, RpbDelReq, RpbGetReq, RpbPutReq};
use riak_testkit::{Clock, DataFileError, Node};

use crate::put;

/// The offsets of the two lengths in the header: the bytes that are synced to the disk, and the valid bytes.
const SYNCED_OFFSET: usize = 32;
const LENGTH_OFFSET: usize = 48;

/// Sets a length in the header to that of a file without entries.
fn reset_length(file: &mut [u8], offset: usize) {
    file[offset..][..16].copy_from_slice([64_u64, !64].map(u64::to_le_bytes).as_flattened());
}

/// Shuts down the node that has created a file, and returns the content from before the shutdown synced the file.
async fn shut_down_and_read_unsynced(node: Node, path: &Path) -> Vec<u8> {
    // On Windows, the node's lock prevents reading. So the content is reconstructed, and other systems check the result.
    let before_shutdown = (!cfg!(windows)).then(|| fs::read(path).unwrap());
    node.shutdown().await;
    let mut file = fs::read(path).unwrap();
    reset_length(&mut file, SYNCED_OFFSET);
    assert!(before_shutdown.is_none_or(|content| content == file), "the shutdown changes only the synced length");
    file
}

async fn open_error(path: &Path) -> DataFileError {
    let error: io::Error = Node::builder().data_file(path).start().await.unwrap_err();
    assert!(error.to_string().contains(path.to_str().unwrap()), "{error}");
    *error.into_inner().unwrap().downcast().unwrap()
}

#[tokio::test]
async fn a_node_continues_with_the_data_of_the_previous_node() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("riak.data");
    let start = || Node::builder().data_file(&path).start();
    let node = start().await.unwrap();
    let several = RpbBucketProps { allow_mult: Some(true), ..RpbBucketProps::default() };
    node.store().create_bucket_type("own", &several);
    for (key, value) in [("a", "1"), ("b", "2"), ("a", "3")] {
        node.store().put(&put(key, value)).unwrap();
    }
    node.store().delete(&RpbDelReq::new("b", "b")).unwrap();
    let increment =
        DtOp { counter_op: Some(CounterOp { increment: Some(5), ..CounterOp::default() }), ..DtOp::default() };
    let visit = DtUpdateReq { key: Some("home".into()), ..DtUpdateReq::new("visits", "counters", increment) };
    node.store().update(&visit).unwrap();
    let before = ["a", "b"].map(|key| node.store().object("default", "b", key).unwrap());
    // `shutdown` waits until everything is written.
    node.shutdown().await;

    let node = start().await.unwrap();
    assert_eq!(["a", "b"].map(|key| node.store().object("default", "b", key).unwrap()), before);
    assert_eq!(node.store().keys("default", "b"), ["a"]);
    assert_eq!(node.store().bucket_props("own", "x").unwrap().allow_mult, Some(true));
    node.store().update(&visit).unwrap();
    let visits = node.store().fetch(&DtFetchReq::new("visits", "home", "counters")).unwrap();
    assert_eq!(visits.value.unwrap().counter_value, Some(10));
    // A vclock from before the restart is still valid.
    let merged = RpbPutReq {
        key: Some("a".into()),
        vclock: Some(before[0].vclock.clone()),
        ..RpbPutReq::new("b", RpbContent::new("4"))
    };
    node.store().put(&merged).unwrap();
    assert_eq!(node.store().get(&RpbGetReq::new("b", "a")).unwrap().content.len(), 1);
}

#[tokio::test]
async fn a_cluster_keeps_the_data_of_all_nodes() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("riak.data");
    let start = async |nodes| Node::builder().data_file(&path).nodes(nodes).start().await;
    let cluster = start(3).await.unwrap();
    cluster.cut_off(&[0]);
    cluster[0].store().put(&put("a", "1")).unwrap();
    cluster[1].store().put(&put("b", "2")).unwrap();
    cluster.shutdown().await;
    let cluster = start(3).await.unwrap();
    for node in cluster.iter() {
        for key in ["a", "b"] {
            let found = node.store().get(&RpbGetReq::new("b", key)).unwrap();
            assert_eq!(found.content.len(), 1, "{key}");
        }
    }
    cluster.shutdown().await;
    // With any number of nodes, all keys are found.
    for nodes in [1, 5, 2] {
        let cluster = start(nodes).await.unwrap();
        for node in cluster.iter() {
            for key in ["a", "b"] {
                let found = node.store().get(&RpbGetReq::new("b", key)).unwrap();
                assert_eq!(found.content.len(), 1, "{key} of {nodes} nodes");
            }
        }
        let copies: usize = cluster.iter().map(|node| node.store().len()).sum();
        assert_eq!(copies, 2 * nodes.min(3));
        cluster.shutdown().await;
    }
}

#[tokio::test]
async fn deleted_objects_stay_deleted_at_a_node_that_was_down() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("riak.data");
    let clock = Clock::manual(Duration::from_secs(1));
    let start = async || Node::builder().clock(clock.clone()).data_file(&path).nodes(3).start().await.unwrap();
    let cluster = start().await;
    cluster[0].store().put(&put("k", "v")).unwrap();
    cluster[2].stop();
    cluster[0].store().delete(&RpbDelReq::new("b", "k")).unwrap();
    cluster.shutdown().await;
    let cluster = start().await;
    clock.advance(Duration::from_secs(60));
    for node in cluster.iter() {
        assert_eq!(node.store().object("default", "b", "k"), None);
    }
}

#[tokio::test]
async fn a_file_belongs_to_one_node() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("riak.data");
    let node = Node::builder().data_file(&path).start().await.unwrap();
    node.store().put(&put("k", "v")).unwrap();
    assert_matches!(open_error(&path).await, DataFileError::InUse(_));
    drop(node);
    let node = Node::builder().data_file(&path).start().await.unwrap();
    assert_eq!(node.store().keys("default", "b"), ["k"]);
}

#[tokio::test]
async fn files_of_other_programs_are_refused_unchanged() {
    let directory = tempfile::tempdir().unwrap();
    let (text, image) = (directory.path().join("notes.txt"), directory.path().join("image"));
    fs::write(&text, "mine").unwrap();
    fs::write(&image, [&[0; 10_000][..], b"data"].concat()).unwrap();
    for path in [text, image] {
        let before = fs::read(&path).unwrap();
        assert_matches!(open_error(&path).await, DataFileError::Foreign(_));
        assert_eq!(fs::read(&path).unwrap(), before);
    }
    assert_matches!(open_error(&directory.path().join("none/riak.data")).await, DataFileError::Io(..));
    let later = directory.path().join("later.data");
    fs::write(&later, [&b"riak-node data, version 12\n"[..], &[0; 100]].concat()).unwrap();
    assert_matches!(open_error(&later).await, DataFileError::LaterVersion(_, 12));
}

#[tokio::test]
async fn an_incomplete_new_file_is_created_again() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("riak.data");
    let node = Node::builder().data_file(&path).start().await.unwrap();
    let complete_file = shut_down_and_read_unsynced(node, &path).await;
    // A process can be killed before the header is written, after it, or within the first entry.
    for written in [0, 64, 70] {
        fs::write(&path, &complete_file[..written]).unwrap();
        if written >= 64 {
            // According to the header, there are no entries.
            let mut head = fs::read(&path).unwrap();
            reset_length(&mut head, LENGTH_OFFSET);
            fs::write(&path, head).unwrap();
        }
        let node = Node::builder().data_file(&path).start().await.unwrap();
        node.store().put(&put("k", "v")).unwrap();
        node.shutdown().await;
        let node = Node::builder().data_file(&path).start().await.unwrap();
        assert_eq!(node.store().keys("default", "b"), ["k"], "{written}");
        node.shutdown().await;
    }
}

#[tokio::test]
async fn a_power_failure_loses_only_writes_that_were_not_on_the_disk() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("riak.data");
    let start = async || Node::builder().data_file(&path).start().await.unwrap();
    let node = start().await;
    for key in 0..100 {
        node.store().put(&put(format!("key-{key:02}"), "v")).unwrap();
    }
    let complete_file = shut_down_and_read_unsynced(node, &path).await;
    let position_of = |key: &[u8]| complete_file.windows(6).position(|bytes| bytes == key).unwrap();
    let (short, mut with_a_hole) = (complete_file[..position_of(b"key-50")].to_vec(), complete_file.clone());
    with_a_hole[position_of(b"key-50")..position_of(b"key-60")].fill(0);
    for damaged in [short, with_a_hole] {
        fs::write(&path, damaged).unwrap();
        let node = start().await;
        let keys = node.store().keys("default", "b");
        assert_eq!((keys.len(), &keys[49]), (50, &"key-49".into()));
        let warning = node.store().warnings().remove(0);
        assert!(warning.contains("power failure"), "{warning}");
        node.store().put(&put("new", "v")).unwrap();
        node.shutdown().await;
        let node = start().await;
        assert_eq!((node.store().len(), node.store().warnings().len()), (51, 0));
        node.shutdown().await;
    }
}

#[tokio::test]
async fn damaged_files_are_refused_unchanged() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("riak.data");
    let node = Node::builder().data_file(&path).start().await.unwrap();
    for key in 0..100 {
        node.store().put(&put(format!("key-{key}"), format!("value-{key}"))).unwrap();
    }
    node.shutdown().await;
    let complete_file = fs::read(&path).unwrap();
    let value = complete_file.windows(8).position(|bytes| bytes == b"value-42").unwrap();
    let mut changed = complete_file.clone();
    changed[value + 6] = b'?';
    let (mut length, mut safe, mut entry) = (complete_file.clone(), complete_file.clone(), complete_file.clone());
    length[50] = 1;
    safe[34] = 1;
    entry[64] ^= 1;
    let cut = |at: usize| complete_file[..at].to_vec();
    let cuts = [complete_file.len() - 1, complete_file.len() / 2, 64, 63, 40, 30, 10, 1].map(cut);
    for damaged in [changed, length, safe, entry].into_iter().chain(cuts) {
        fs::write(&path, &damaged).unwrap();
        let error = open_error(&path).await;
        assert_matches!(error, DataFileError::Damaged(..));
        assert!(fs::read(&path).unwrap() == damaged, "{error}");
    }
}
