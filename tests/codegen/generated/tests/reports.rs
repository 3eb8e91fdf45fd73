//! Tests a schema in which features meet: a derived type in a generated one, a stream by default, a timeout of the type
//! `sint32`, and an alternative response.

use std::time::Duration;

use riak_runtime::client::{CallExt, CallOptions, With};
use riak_runtime::server::Failure;
use riak_runtime::{Decode, Message, RiakMessage};

use self::generated::reports::{
    Batch, Postponed, Query, Report, ReportReq, Reports, ReportsCreateAnswer, ReportsServer, ReportsService,
};
use super::calls::connect;

mod generated {
    include!(concat!(env!("OUT_DIR"), "/reports/mod.rs"));
}

#[derive(Clone, Debug, PartialEq, RiakMessage)]
pub(crate) struct Limits(#[riak(tag = 1)] Option<u32>);

pub(crate) type LimitsRef<'a> = Limits;

impl Default for Limits {
    fn default() -> Self {
        Self(Some(10))
    }
}

#[test]
fn a_required_message_does_not_begin_with_the_default_of_a_derived_type() {
    let batch = Batch::new(Query::new(Limits(None)));
    assert_eq!(Batch::decode(&batch.encode_to_vec()), Ok(batch));
}

/// Responds with the timeout that it has received. If that is zero, it postpones the report.
struct Echo;

impl ReportsServer for Echo {
    async fn create(&self, request: ReportReq) -> Result<ReportsCreateAnswer, Failure> {
        Ok(match request.timeout {
            Some(0) => Postponed::default().into(),
            timeout => Report { timeout: timeout.filter(|_| !request.stream()), ..Report::default() }.into(),
        })
    }
}

#[tokio::test]
async fn a_unary_call_sends_its_timeout_and_asks_for_no_stream() {
    let options = CallOptions::new().timeout(Duration::from_secs(1000));
    let reports = Reports::new(With::new(connect(ReportsService(Echo)).await, options));
    let millis = reports.create(ReportReq::default()).await.unwrap().timeout.unwrap();
    assert!((500_001..1_000_000).contains(&millis), "{millis}");
}

#[tokio::test]
async fn a_request_without_the_field_gets_a_stream() {
    #[derive(Default, RiakMessage)]
    #[riak(code = 1, response = Report, stream)]
    struct WithoutField;

    let connection = connect(ReportsService(Echo)).await;
    assert_eq!(connection.call_stream(WithoutField).await.unwrap().all().await.unwrap().len(), 1);
}

#[tokio::test]
async fn a_response_that_cannot_be_streamed_is_no_refusal() {
    let reports = Reports::new(connect(ReportsService(Echo)).await);
    let error = reports.create_stream(ReportReq { timeout: Some(0), ..ReportReq::default() }).await.unwrap_err();
    assert!(error.may_have_been_applied() && error.server_error().is_some(), "{error}");
}
