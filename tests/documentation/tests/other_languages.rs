//! Tests the Python program of `docs/consistency.md`: its changes of the stored document survive a merge.

use std::fs;
use std::process::Command;

use riak_client::riak::RpbBucketProps;
use riak_client::riak_kv::RpbContent;
use riak_client::{Latest, MergeMap, MergeSet, Riak, RiakObject};
use riak_testkit::Node;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "tickets", bucket_type = "siblings")]
struct Ticket {
    #[riak(key)]
    id: String,
    #[riak(merge)]
    status: Latest<String>,
    #[riak(merge)]
    tags: MergeSet<String>,
    #[riak(merge)]
    comments: MergeMap<String, Latest<String>>,
}

#[tokio::test]
async fn the_changes_of_the_python_program_survive_a_newer_sibling() {
    let page = fs::read_to_string("../../docs/consistency.md").unwrap();
    let block = |start| page.split_once(start).unwrap().1.split_once("```").unwrap().0;
    let (stored, program) = (block("```json\n"), block("```python\n"));
    let program = format!("import json, sys\nticket = json.loads(sys.argv[1])\n{program}\nprint(json.dumps(ticket))");
    let output = Command::new("python3").args(["-c", &program, stored]).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let output = String::from_utf8(output.stdout).unwrap();
    let (printed, changed) = output.split_once('\n').unwrap();
    assert_eq!(printed, "Closed ['urgent'] {'ada-1': 'It is broken'}");

    let node = Node::builder().bucket_type("siblings", &RpbBucketProps::default()).start().await.unwrap();
    let riak = Riak::connect(node.addr()).await.unwrap();
    let tickets = riak.typed::<Ticket>();
    for value in [changed, stored] {
        let content = RpbContent::new(value.to_owned()).with_content_type("application/json");
        riak.objects().store_blindly(&tickets.location("T-1"), content).await.unwrap();
    }
    let ticket = tickets.get("T-1").await.unwrap().unwrap();
    assert_eq!((ticket.status.as_str(), ticket.tags.len(), ticket.comments.len()), ("Open", 0, 0));
}
