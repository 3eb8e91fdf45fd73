//! [`Api`]: the groups of requests that a node can block.

use std::fmt;
use std::str::FromStr;

use riak_client::MessageCode;
use riak_runtime::operation::Direction;
use riak_runtime::server::ErrorReply;

/// An entry of the setting `api_block_list` of `OpenRiak` 3.4.2, for
/// [`NodeBuilder::api_block_list`](crate::NodeBuilder::api_block_list).
///
/// It is printed and parsed as in `riak.conf`:
///
/// ```
/// use riak_testkit::Api;
///
/// assert_eq!("mapreduce".parse(), Ok(Api::MapReduce));
/// assert_eq!(Api::AaeFold.to_string(), "aaefold");
/// assert!("get".parse::<Api>().is_err());
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Api {
    /// Map-reduce jobs, which a real node blocks by default.
    MapReduce,
    /// Listings of keys and of buckets.
    List,
    /// Queries of secondary indexes.
    Index,
    /// Folds over the trees of anti-entropy.
    AaeFold,
}

impl Api {
    /// Returns the error for a request with this code; `None` if the request is not in this group.
    pub(crate) fn refusal(self, code: u8) -> Option<ErrorReply> {
        let (service, codes) = match self {
            Self::MapReduce => ("mapred", 23..=24),
            Self::List => ("bucket", 15..=18),
            Self::Index => ("index", 25..=26),
            Self::AaeFold => ("aaefold", 210..=231),
        };
        let is_request = || MessageCode::try_from(code).is_ok_and(|code| code.direction() == Direction::Request);
        (codes.contains(&code) && is_request())
            .then(|| ErrorReply::new(format!("Security not enabled; service riak_kv_pb_{service} blocked.")))
    }
}

impl fmt::Display for Api {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::MapReduce => "mapreduce",
            Self::List => "list",
            Self::Index => "index",
            Self::AaeFold => "aaefold",
        })
    }
}

impl FromStr for Api {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let mut all = [Self::MapReduce, Self::List, Self::Index, Self::AaeFold].into_iter();
        all.find(|api| api.to_string() == name.trim()).ok_or("write mapreduce, list, index or aaefold")
    }
}
