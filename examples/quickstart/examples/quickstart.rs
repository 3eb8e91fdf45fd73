//! Stores, reads and queries objects through a client that `build.rs` generates from Riak's schemas.
//!
//! `cargo run --example quickstart` starts an in-memory Riak node. With `RIAK_ADDR=host:port`, it uses the node at this
//! address instead.

use riak_quickstart::generated::MessageCode;
use riak_quickstart::generated::riak::RpbPair;
use riak_quickstart::generated::riak_kv::rpb_index_req::IndexQueryType;
use riak_quickstart::generated::riak_kv::{RpbContent, RpbGetReq, RpbIndexReq, RpbPutReq};
use riak_quickstart::generated::riak_services::RiakKv;
use riak_runtime::client::{Connection, ServerErrorKind};
use riak_testkit::Node;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("Generated a Rust client from {} of Riak's .proto files.", env!("SCHEMA_COUNT"));

    let code = MessageCode::RpbGetReq;
    let get = code.operation().expect("each request has an operation");
    println!("{} has the message code {}, and its response has {}.", code.name(), get.request, get.response);

    // The node stops when it is dropped, so `main` keeps it until the end.
    let (address, _node) = if let Ok(address) = std::env::var("RIAK_ADDR") {
        (address, None)
    } else {
        let node = Node::start().await?;
        println!("Started an in-memory Riak node.");
        (node.addr().to_string(), Some(node))
    };
    let kv = RiakKv::new(Connection::connect(address).await?);

    for (name, age) in [("ada", 36), ("bob", 7), ("carol", 33)] {
        let json = format!(r#"{{"name": "{name}", "age": {age}}}"#);
        let content = RpbContent::new(json).with_indexes([RpbPair::new("age_int").with_value(age.to_string())]);
        kv.put(RpbPutReq::new("quickstart", content).with_key(name)).await?;
        println!("Stored {name}, who is {age}.");
    }

    let found = kv.get(RpbGetReq::new("quickstart", "ada")).await?;
    println!("Read ada: {}", found.content[0].value);

    let adults =
        RpbIndexReq::new("quickstart", "age_int", IndexQueryType::Range).with_range_min("18").with_range_max("99");
    match kv.index(adults).await {
        Ok(found) => println!("Found by an index, with an age from 18 to 99: {:?}", found.keys),
        Err(error) if error.is(ServerErrorKind::NoIndexes) => {
            println!("Skipped the query, because this node's storage backend has no indexes: leveled has them.");
        }
        Err(error) => return Err(error.into()),
    }
    Ok(())
}
