//! Responds to a request: decodes its message, and encodes it again.
//!
//! Each message is decoded in two ways. If the results differ, the response is an error, which the suite counts as a
//! failure.

use riak_runtime::table::{FromWire, ProtoOptions};
use riak_runtime::{Decode, Framed, Message, Owned, View};
use serde::de::DeserializeSeed;

use crate::derived;
use crate::suite::TYPES;
use crate::suite::conformance::conformance::conformance_request::Payload;
use crate::suite::conformance::conformance::conformance_response::Result as Outcome;
use crate::suite::conformance::conformance::{ConformanceRequest, FailureSet, TestCategory, WireFormat};
use crate::suite::conformance::messages::{
    test_messages_edition2023, test_messages_proto2, test_messages_proto2_editions, test_messages_proto3,
    test_messages_proto3_editions,
};

/// The type that a message is decoded as.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Options {
    /// Use the borrowed form instead of the owned one.
    pub(crate) borrowed: bool,
    /// Use a derived type instead of a generated one.
    pub(crate) derived: bool,
}

/// A function that reads the message of a request and writes it again.
type RoundTrip = fn(&ConformanceRequest, Options) -> Outcome;

/// The messages that the suite uses.
const MESSAGES: &[(&str, RoundTrip)] = &[
    entry::<FailureSet>(),
    entry::<test_messages_proto2::TestAllTypesProto2>(),
    entry::<test_messages_proto3::TestAllTypesProto3>(),
    entry::<test_messages_edition2023::TestAllTypesEdition2023>(),
    entry::<test_messages_proto2_editions::TestAllTypesProto2>(),
    entry::<test_messages_proto3_editions::TestAllTypesProto3>(),
];

/// The messages of proto2 and proto3 as derived types, and the other messages as generated types.
const DERIVED_MESSAGES: &[(&str, RoundTrip)] = &[
    entry::<FailureSet>(),
    entry::<derived::protobuf_test_messages_proto2_TestAllTypesProto2>(),
    entry::<derived::protobuf_test_messages_proto3_TestAllTypesProto3>(),
    entry::<test_messages_edition2023::TestAllTypesEdition2023>(),
    entry::<test_messages_proto2_editions::TestAllTypesProto2>(),
    entry::<test_messages_proto3_editions::TestAllTypesProto3>(),
];

const fn entry<M>() -> (&'static str, RoundTrip)
where
    M: Owned,
    for<'a> M::Ref<'a>: View<Owned = M>,
{
    (M::NAME, round_trip::<M>)
}

/// Returns the response to a request.
pub(crate) fn respond(request: &ConformanceRequest, options: Options) -> Outcome {
    let name = request.message_type.as_str();
    if name.starts_with("protobuf_test_messages.edition_unstable.") {
        return Outcome::Skipped("features of unstable editions are not supported".to_owned());
    }
    let messages = if options.derived { DERIVED_MESSAGES } else { MESSAGES };
    match messages.iter().find(|(known, _)| *known == name) {
        Some((_, round_trip)) => round_trip(request, options),
        None => Outcome::RuntimeError(format!("no message {name} was generated")),
    }
}

fn round_trip<M>(request: &ConformanceRequest, options: Options) -> Outcome
where
    M: Owned,
    for<'a> M::Ref<'a>: View<Owned = M>,
{
    let outcomes = match &request.payload {
        Some(Payload::ProtobufPayload(payload)) if options.borrowed => {
            let view = M::Ref::decode(payload);
            let owned = view.as_ref().map(View::owned).map_err(Clone::clone);
            [write(view, request), write(owned, request)]
        }
        Some(Payload::ProtobufPayload(payload)) => {
            [write(M::decode(payload), request), write(M::decode_blob(payload), request)]
        }
        Some(Payload::JsonPayload(text)) => {
            let ignores = request.test_category == TestCategory::JSON_IGNORE_UNKNOWN_PARSING_TEST;
            let options = ProtoOptions::new().ignore_unknown(ignores).types(&TYPES);
            let framed = read_json::<Framed<M>>(text, &options);
            let view = framed.as_ref().map(Framed::get).map_err(ToString::to_string);
            [write(view, request), write(read_json::<M>(text, &options), request)]
        }
        Some(Payload::TextPayload(text)) => {
            let options = ProtoOptions::new().types(&TYPES);
            let framed = options.read::<Framed<M>>().text(text);
            let view = framed.as_ref().map(Framed::get).map_err(ToString::to_string);
            [write(view, request), write(options.read::<M>().text(text), request)]
        }
        _ => return Outcome::Skipped("the format of the message is unknown".to_owned()),
    };
    let [first, second] = outcomes;
    if first == second {
        return first;
    }
    Outcome::RuntimeError(format!("two ways to read the same message differ: {first:?} and {second:?}"))
}

fn read_json<M: FromWire>(text: &str, options: &ProtoOptions) -> serde_json::Result<M> {
    let mut deserializer = serde_json::Deserializer::from_str(text);
    let message = options.read().deserialize(&mut deserializer)?;
    deserializer.end()?;
    Ok(message)
}

/// Writes a message in the requested format, or returns the error of reading it.
fn write<E: ToString>(message: Result<impl Message, E>, request: &ConformanceRequest) -> Outcome {
    let message = match message {
        Ok(message) => message,
        Err(error) => return Outcome::ParseError(error.to_string()),
    };
    let options = ProtoOptions::new().types(&TYPES).unknown_fields(request.print_unknown_fields);
    match request.requested_output_format {
        WireFormat::PROTOBUF => Outcome::ProtobufPayload(message.encode_to_vec().into()),
        WireFormat::JSON => match serde_json::to_string(&options.write(&message)) {
            Ok(text) => Outcome::JsonPayload(text),
            Err(error) => Outcome::SerializeError(error.to_string()),
        },
        WireFormat::TEXT_FORMAT => {
            let [line, lines] = [format!("{}", options.write(&message)), format!("{:#}", options.write(&message))];
            // The two layouts may differ only in white space.
            let words = |text: &str| text.split_whitespace().collect::<String>();
            assert_eq!(words(&line), words(&lines));
            Outcome::TextPayload(lines)
        }
        _ => Outcome::Skipped("the requested format is unknown".to_owned()),
    }
}
