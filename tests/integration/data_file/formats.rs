//! Every release opens the data files of all earlier versions of the format, without losing data.
//!
//! `tests/fixtures/data_files` has a file for each version, named after it. To add the file of a new version:
//!
//! `cargo test -p riak-testkit --test all -- --ignored data_file::formats::write_a_file`
//!
//! Invariant: existing files are never changed.

use std::fs;
use std::path::{Path, PathBuf};

use riak_client::riak::{RpbBucketProps, RpbPair, RpbSetBucketReq};
use riak_client::riak_dt::{DtFetchReq, DtOp, DtUpdateReq, SetOp};
use riak_client::riak_kv::rpb_index_req::IndexQueryType;
use riak_client::riak_kv::{RpbContent, RpbDelReq, RpbGetReq, RpbIndexReq, RpbLink, RpbPutReq};
use riak_client::{DataType, Location, MapUpdate, Riak, SetUpdate, Update};
use riak_testkit::{DeleteMode, Node, NodeBuilder};

/// The version that this release writes.
const FORMAT_VERSION: &str = "1";

fn data_file_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("fixtures/data_files")
}

fn node(file: &Path) -> NodeBuilder {
    Node::builder().delete_mode(DeleteMode::Keep).data_file(file)
}

fn put(key: &str, content: RpbContent) -> RpbPutReq {
    RpbPutReq { key: Some(key.into()), ..RpbPutReq::new("b", content) }
}

fn index_entry() -> RpbPair {
    RpbPair { value: Some("36".into()), ..RpbPair::new("age_int") }
}

fn link() -> RpbLink {
    RpbLink { bucket: Some("b".into()), key: Some("two".into()), tag: Some("next".into()), ..RpbLink::default() }
}

/// The data types, each with an update that creates it.
fn data_type_updates() -> [(&'static str, Update); 4] {
    let map = MapUpdate::new()
        .increment("n", 2)
        .assign("name", "Ada")
        .enable("on")
        .insert("tags", "x")
        .map("inner", |inner| inner.assign("a", "b"));
    [
        ("counters", Update::increment(5)),
        ("maps", map.into()),
        ("gsets", Update::grow(["x"])),
        ("hlls", Update::observe(["x", "y"])),
    ]
}

#[tokio::test]
#[ignore = "writes the fixture of a new version"]
async fn write_a_file() {
    let path = data_file_dir().join(FORMAT_VERSION);
    assert!(!path.exists(), "{} stays as it is", path.display());
    fs::create_dir_all(data_file_dir()).unwrap();
    let own = RpbBucketProps { n_val: Some(2), ..RpbBucketProps::default() };
    let node = node(&path).data_types().bucket_type("own", &own).start().await.unwrap();
    let riak = Riak::connect(node.addr()).await.unwrap();
    let several = RpbBucketProps { allow_mult: Some(true), ..RpbBucketProps::default() };
    riak.buckets().set_props(RpbSetBucketReq::new("b", several)).await.unwrap();
    let content = RpbContent {
        content_type: Some("text/plain".into()),
        charset: Some("utf-8".into()),
        usermeta: vec![RpbPair { value: Some("me".into()), ..RpbPair::new("by") }],
        indexes: vec![index_entry()],
        links: vec![link()],
        ..RpbContent::new("1")
    };
    riak.kv().put(put("one", content)).await.unwrap();
    for value in ["2", "3"] {
        riak.kv().put(put("two", RpbContent::new(value))).await.unwrap();
    }
    riak.kv().put(put("gone", RpbContent::new("4"))).await.unwrap();
    riak.kv().delete(RpbDelReq::new("b", "gone")).await.unwrap();
    for (kind, update) in data_type_updates() {
        riak.convergent().update(&Location::new("b", "k").of_type(kind), update).await.unwrap();
    }
    let tags = Location::new("b", "k").of_type("sets");
    riak.convergent().update(&tags, SetUpdate::new().insert("x").insert("y")).await.unwrap();

    // Vclocks and contexts that clients have read and may send later.
    let seen = riak.kv().get(RpbGetReq::new("b", "two")).await.unwrap().vclock.unwrap();
    riak.kv().put(put("seen", RpbContent::new(seen))).await.unwrap();
    let seen = riak.data_types().fetch(DtFetchReq::new("b", "k", "sets")).await.unwrap().context.unwrap();
    riak.kv().put(put("seen of the set", RpbContent::new(seen))).await.unwrap();
    drop(riak);
    node.shutdown().await;
}

#[tokio::test]
async fn files_of_all_versions_open_without_data_loss() {
    let directory = tempfile::tempdir().unwrap();
    let mut versions = Vec::new();
    for file in fs::read_dir(data_file_dir()).unwrap() {
        let (file, copy) = (file.unwrap().path(), directory.path().join("copy"));
        fs::copy(&file, &copy).unwrap();
        let node = node(&copy).start().await.unwrap();
        let riak = Riak::connect(node.addr()).await.unwrap();
        assert_has_all_data(&node, &riak).await;
        versions.push(file.file_name().unwrap().to_str().unwrap().to_owned());
    }
    assert!(versions.contains(&FORMAT_VERSION.to_owned()), "{versions:?}: write the fixture of this version");
}

async fn assert_has_all_data(node: &Node, riak: &Riak) {
    let value = async |key: &str| riak.kv().get(RpbGetReq::new("b", key)).await.unwrap();
    let one = value("one").await.content.remove(0);
    assert_eq!(
        (one.value, one.content_type, one.charset),
        ("1".into(), Some("text/plain".into()), Some("utf-8".into()))
    );
    assert_eq!((one.indexes, one.links, &one.usermeta[0].key), (vec![index_entry()], vec![link()], &"by".into()));
    assert!(one.vtag.is_some() && one.last_mod.is_some());
    let query = RpbIndexReq { key: Some("36".into()), ..RpbIndexReq::new("b", "age_int", IndexQueryType::Eq) };
    assert_eq!(node.store().keys("default", "b"), ["one", "seen", "seen of the set", "two"]);
    assert!(node.store().object("default", "b", "gone").is_some(), "the tombstone is there");
    assert_eq!(node.store().bucket_props("default", "b").unwrap().allow_mult, Some(true));
    assert_eq!(node.store().bucket_props("own", "b").unwrap().n_val, Some(2));
    let mut found = riak.kv().index_stream(query).await.unwrap();
    assert_eq!(found.next().await.unwrap().unwrap().keys, ["one"]);

    // A write that has seen both siblings replaces them.
    assert_eq!(value("two").await.content.len(), 2);
    let seen = value("seen").await.content.remove(0).value;
    riak.kv().put(RpbPutReq { vclock: Some(seen), ..put("two", RpbContent::new("5")) }).await.unwrap();
    assert_eq!(value("two").await.content.len(), 1);

    let fetch =
        async |kind: &str| riak.convergent().fetch(&Location::new("b", "k").of_type(kind)).await.unwrap().unwrap();
    assert_eq!(fetch("counters").await, DataType::Counter(5));
    assert_eq!(fetch("gsets").await, DataType::GSet(vec!["x".into()]));
    assert_eq!(fetch("hlls").await, DataType::Hll(2));
    let DataType::Map(map) = fetch("maps").await else { panic!("no map") };
    let fields = map.fields();
    assert_eq!((fields.counter("n"), fields.flag("on")), (Some(2), Some(true)));
    assert_eq!((fields.register("name").unwrap(), fields.set("tags").unwrap()), (&"Ada".into(), &["x".into()][..]));
    assert_eq!(fields.map("inner").unwrap().register("a").unwrap(), "b");
    let context = value("seen of the set").await.content.remove(0).value;
    let remove = SetOp { removes: vec!["x".into()], ..SetOp::default() };
    let update = DtUpdateReq {
        key: Some("k".into()),
        context: Some(context),
        ..DtUpdateReq::new("b", "sets", DtOp { set_op: Some(remove), ..DtOp::default() })
    };
    riak.data_types().update(update).await.unwrap();
    let DataType::Set(set) = fetch("sets").await else { panic!("no set") };
    assert_eq!(set.elements, ["y"]);
}
