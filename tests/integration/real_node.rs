//! [`relay`]: a real node for a single test, with empty buckets like those of a new in-memory node.
//!
//! Many tests have the same names for their buckets, and an earlier run may have left properties and tombstones there. So
//! the relay adds a suffix to the names in requests, which is different for each test and run.

use std::collections::BTreeSet;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::{SystemTime, UNIX_EPOCH};

use riak_client::riak::{RpbGetBucketReq, RpbResetBucketReq, RpbSetBucketReq};
use riak_client::riak_dt::{DtFetchReq, DtUpdateReq};
use riak_client::riak_kv::{
    RpbCSBucketReq, RpbCounterGetReq, RpbCounterUpdateReq, RpbDelReq, RpbGetReq, RpbIndexReq, RpbListKeysReq,
    RpbMapRedReq, RpbPutReq,
};
use riak_client::{Coded, Decode, Message};
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy};
use tokio::net::{TcpListener, TcpStream};

/// Starts a relay to a node, and returns its address. The relay ends with the test's runtime.
pub(crate) async fn relay(node: String) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let suffix = format!("-{}", SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_nanos());
    let buckets = Arc::new(Buckets { suffix, names: Mutex::default() });
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let node = TcpStream::connect(&node).await.expect("RIAK_ADDR is the address of a node");
            tokio::spawn(forward(client, node, Arc::clone(&buckets)));
        }
    });
    address
}

/// Forwards requests and responses until one side closes its connection.
async fn forward(client: TcpStream, node: TcpStream, buckets: Arc<Buckets>) -> io::Result<()> {
    client.set_nodelay(true)?;
    node.set_nodelay(true)?;
    let ((mut requests, mut to_client), (mut responses, mut to_node)) = (client.into_split(), node.into_split());
    let forward_requests = async {
        loop {
            let length = requests.read_u32().await?;
            let code = requests.read_u8().await?;
            let mut body = vec![0; length as usize - 1];
            requests.read_exact(&mut body).await?;
            let body = buckets.rename(code, body);
            let length = u32::try_from(body.len() + 1).unwrap().to_be_bytes();
            to_node.write_all(&[&length[..], &[code], &body].concat()).await?;
        }
    };
    tokio::select! {
        ended = forward_requests => ended,
        ended = copy(&mut responses, &mut to_client) => ended.map(drop),
    }
}

/// Requests that begin with the name of a bucket, and the number of their field `dw`, if they have one.
const REQUESTS: [(u8, Option<u8>); 13] = [
    (RpbGetReq::CODE, None),
    (RpbPutReq::CODE, Some(6)),
    (RpbDelReq::CODE, Some(9)),
    (RpbListKeysReq::CODE, None),
    (RpbIndexReq::CODE, None),
    (RpbCSBucketReq::CODE, None),
    (RpbCounterGetReq::CODE, None),
    (RpbCounterUpdateReq::CODE, Some(5)),
    (DtFetchReq::CODE, None),
    (DtUpdateReq::CODE, Some(7)),
    (RpbGetBucketReq::CODE, None),
    (RpbSetBucketReq::CODE, None),
    (RpbResetBucketReq::CODE, None),
];

/// The buckets of one test.
struct Buckets {
    suffix: String,
    names: Mutex<BTreeSet<String>>,
}

impl Buckets {
    /// Returns the body of a request for the test's own bucket.
    fn rename(&self, code: u8, mut body: Vec<u8>) -> Vec<u8> {
        if code == RpbMapRedReq::CODE {
            return self.rename_inputs(&body);
        }
        let Some((_, dw)) = REQUESTS.iter().find(|(request, _)| *request == code) else { return body };
        // The field consists of a tag, the length of the name, and the name.
        let end = 2 + usize::from(body[1]);
        let name = String::from_utf8_lossy(&body[2..end]).into_owned();
        // Riak refuses an empty name.
        if !name.is_empty() {
            self.names.lock().unwrap().insert(name);
            body[1] += u8::try_from(self.suffix.len()).unwrap();
            body.splice(end..end, self.suffix.bytes());
        }
        // Index queries read a single replica, so writes wait for all. The field is put first, because the last value of
        // a field applies: that of the test, if there is one.
        if let Some(dw) = dw {
            body.splice(0..0, [dw << 3, 0xfc, 0xff, 0xff, 0xff, 0x0f]);
        }
        body
    }

    /// Returns the body of a map-reduce job for the test's own buckets.
    fn rename_inputs(&self, body: &[u8]) -> Vec<u8> {
        let mut request = RpbMapRedReq::decode(body).unwrap();
        let mut job = request.request.to_string_lossy().into_owned();
        for name in &*self.names.lock().unwrap() {
            job = job.replace(&format!("\"{name}\""), &format!("\"{name}{}\"", self.suffix));
        }
        request.request = job.into();
        request.encode_to_vec()
    }
}
