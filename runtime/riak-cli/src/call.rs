//! `riak-cli call`: sends any request as JSON.

use std::io::{self, Read, Write};

use riak_client::client::{Call, NotSent};
use riak_client::operation::{Operation, StreamEnd};
use riak_client::{Blob, CallError, Checked, Frame, client};
use riak_dynamic::arguments::SchemaArgs;
use riak_dynamic::json::{self, Binary};
use riak_dynamic::{Protocol, protocol};

use crate::cluster::ClusterArgs;
use crate::failure::Failure;
use crate::input;
use crate::output::json_line;

/// Send any request as JSON, and print each response
#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  riak-cli call RpbGetReq '{\"bucket\":\"users\",\"key\":\"ada\"}'
  riak-cli call DtUpdateReq \\
      '{\"type\":\"counters\",\"bucket\":\"visits\",\"key\":\"home\",\"op\":{\"counter_op\":{\"increment\":1}}}'
  riak-cli call --proto chess.proto MoveReq '{\"to\":\"e4\"}'

The fields are those of Riak's protocol buffers. Only some of the requests that crash a node
are refused.")]
pub(crate) struct CallArgs {
    /// The message, such as `RpbGetReq`, or the name of its operation, such as get
    request: String,
    /// The fields of the message; - reads them from standard input
    #[arg(default_value = "{}")]
    fields: String,
    #[command(flatten)]
    schema: SchemaArgs,
}

pub(crate) async fn run(cluster: &ClusterArgs, args: CallArgs) -> Result<(), Failure> {
    let protocol = args.schema.protocol().map_err(Failure::Usage)?;
    let code = protocol.request(&args.request).map_err(Failure::Usage)?;
    let json_text = if args.fields == "-" { read_input()? } else { args.fields.trim_start_matches('\u{feff}').into() };
    let fields = serde_json::from_slice(&json_text).map_err(|error| {
        let reason = input::encoding_fault(&json_text).map_or_else(|| error.to_string(), str::to_owned);
        Failure::Usage(format!("the fields are {} ({reason})", json::refusal(&error)))
    })?;
    let operation =
        protocol.operation(code).ok_or_else(|| Failure::Usage(format!("{} is not a request", args.request)))?;
    let message = protocol
        .body(code)
        .ok_or_else(|| Failure::Usage(format!("{} has no fields that JSON can set", args.request)))?;
    let body = Blob::from(protocol.encode(message, &fields).map_err(Failure::Usage)?);
    // The client forwards an encoded body without checking the rules of its schema.
    if let Some(rule) = operation.broken_rule(&body) {
        return Err(CallError::from(NotSent::Refused { reason: rule.reason }).into());
    }
    if protocol::riak().operation(code) == Some(operation) {
        let riak = cluster.connect().await?;
        print_responses(protocol, operation, &body, &Checked::new(riak.carrier())).await
    } else {
        print_responses(protocol, operation, &body, &cluster.client_of_other_service()?).await
    }
}

fn read_input() -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    let result = input::decoded_stdin().read_to_end(&mut bytes);
    result.map(|_| bytes).map_err(|error| Failure::Failed(format!("standard input: {error}")))
}

/// Sends the request over `connection`, and prints each response.
async fn print_responses(
    protocol: &Protocol,
    operation: &'static Operation,
    body: &Blob,
    connection: &impl Call,
) -> Result<(), Failure> {
    let mut out = io::stdout().lock();
    let limits = connection.decode_limits();
    let mut print = |frame: &Frame| -> Result<(), Failure> {
        let response = protocol.read_valid_frame(frame, &limits).map_err(|fault| {
            Failure::Failed(format!("the request was sent, but its response cannot be decoded: {fault}"))
        })?;
        out.write_all(&json_line(&json::object(&response, Binary::Base64)))?;
        Ok(out.flush()?)
    };
    if !operation.is_streamed(body).map_err(|error| Failure::Usage(error.to_string()))? {
        return print(&client::frame(connection, operation, body).await?);
    }
    let mut responses = client::frames(connection, operation, body).await?;
    while let Some(response) = responses.next().await {
        let response = response?;
        // If no field marks the last response, a frame that is not a response ends the stream.
        let has_end_frame = operation.stream_end(response.code) == Some(StreamEnd::NO_FLAG);
        if has_end_frame && StreamEnd::NO_FLAG.is_alone(&response.body) {
            break;
        }
        print(&response)?;
    }
    Ok(())
}
