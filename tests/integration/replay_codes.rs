//! The message codes, compared with the list that Riak publishes, and the pairs of requests and responses, compared
//! with a table of what that list omits.
//!
//! Every difference from the published list is an exception below, and every exception is needed.

use riak_client::MessageCode;
use riak_runtime::operation::{Direction, Mode};

use crate::replay::fixture;

/// Codes of the published list that no frame has: these messages only occur inside the response 101.
const NESTED_MESSAGES: [(u8, &str); 2] = [(102, "TsCoverageEntry"), (103, "TsRange")];
/// A request that the schema allows to stream, but whose response the server never streams.
const NEVER_STREAMED: u8 = 90;

#[test]
fn codes_match_the_published_list() {
    let list = fixture("riak_pb_messages.csv");
    let published: Vec<(u8, &str)> = list
        .lines()
        .map(|line| {
            let mut cells = line.split(',');
            (cells.next().unwrap().parse().unwrap(), cells.next().unwrap())
        })
        .collect();
    for (code, name) in published {
        let known = MessageCode::try_from(code).ok().map(|code| (u8::from(code), code.name()));
        let is_nested = NESTED_MESSAGES.contains(&(code, name));
        assert_eq!(known, (!is_nested).then_some((code, name)));
    }
}

#[test]
fn responses_match_the_table() {
    for row in fixture("code_table.tsv").lines().skip(1).map(|line| line.split('\t').collect::<Vec<_>>()) {
        let [code, name, kind, response, frames, end, _] = &row[..] else { panic!("{row:?}") };
        let code: u8 = code.parse().unwrap();
        let Ok(known) = MessageCode::try_from(code) else {
            assert_eq!(*kind, "nested", "{name}");
            continue;
        };
        assert_eq!(known.name(), *name);
        let direction = match *kind {
            "request" => Direction::Request,
            "response" => Direction::Response,
            "both" => Direction::Both,
            other => panic!("{name}: {other}"),
        };
        assert_eq!(known.direction(), direction, "{name}");
        let operation = known.operation();
        if direction == Direction::Response {
            assert!(operation.is_none(), "{name}");
            continue;
        }
        let operation = operation.unwrap_or_else(|| panic!("{name} has no operation"));
        assert_eq!(operation.response.to_string(), *response, "{name}");
        match (*frames, operation.mode) {
            ("one", Mode::Unary) | ("stream", Mode::Stream(_)) | ("conditional", Mode::Conditional { .. }) => {}
            ("one", Mode::Conditional { .. }) if code == NEVER_STREAMED => {}
            (frames, mode) => panic!("{name}: the table says {frames}, the schema {mode:?}"),
        }
        assert_eq!(*end == "-", *frames == "one", "{name}");
    }
}
