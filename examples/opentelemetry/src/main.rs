//! Shows the spans that an OpenTelemetry backend receives for calls to Riak: a call that succeeds, a call that succeeds
//! at the second attempt, and a call that fails.
//!
//! `cargo run -p riak-opentelemetry`. This program prints the spans. Applications send them to a backend, with an
//! exporter such as that of `opentelemetry-otlp`.

use opentelemetry::trace::TracerProvider;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::trace::{SdkTracerProvider, SpanData, SpanExporter};
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbPutReq};
use riak_client::{MessageCode, Riak};
use riak_testkit::Node;
use tracing_subscriber::Layer;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

/// Prints the spans instead of sending them.
#[derive(Debug)]
struct Printer;

impl SpanExporter for Printer {
    async fn export(&self, spans: Vec<SpanData>) -> OTelSdkResult {
        for span in spans {
            println!("{} ({:?}): {:?}", span.name, span.span_kind, span.status);
            for attribute in &span.attributes {
                println!("    {} = {}", attribute.key, attribute.value);
            }
        }
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let provider = SdkTracerProvider::builder().with_simple_exporter(Printer).build();
    let spans = tracing_opentelemetry::layer()
        .with_tracer(provider.tracer("shop"))
        .with_target(false)
        .with_location(false)
        .with_threads(false)
        .with_tracked_inactivity(false);
    // The spans of calls have this target, and the level DEBUG.
    let calls = Targets::new().with_target("riak", LevelFilter::DEBUG);
    tracing_subscriber::registry().with(spans.with_filter(calls)).init();

    let node = Node::start().await?;
    let riak = Riak::connect(node.addr()).await?;

    println!("A get:");
    riak.kv().get(RpbGetReq::new("users", "alice")).await?;

    println!("\nA get that is repeated:");
    node.fail_next(MessageCode::RpbGetReq, "overload", 1);
    riak.kv().get(RpbGetReq::new("users", "alice")).await?;

    println!("\nA put that fails:");
    node.fail_next(MessageCode::RpbPutReq, "{too_large,{52428801,52428800}}", 1);
    let refused = riak.kv().put(RpbPutReq::new("users", RpbContent::new("{}"))).await;
    println!("the caller gets: {}", refused.expect_err("the node refuses it"));

    riak.close().await;
    provider.shutdown()?;
    Ok(())
}
