//! Tests which errors of a handler's calls are quoted.

use std::time::Duration;

use super::*;

fn passed_on(text: &str, number: u32) -> ErrorReply {
    let Failure::Error(reply) = CallError::Server(ServerError::new(text, number)).into() else {
        panic!("it is an error");
    };
    reply
}

#[test]
fn errors_that_are_no_refusals_are_unchanged() {
    for text in ["there is no job 7", "timeout", "overload", "{w_val_unsatisfied,2,1}"] {
        assert_eq!(passed_on(text, 7), ErrorReply::new(text).with_number(7));
    }
    assert_eq!(Failure::from(passed_on("Error processing incoming message: a", 0)), Failure::unprocessable("a"));
    let lost = CallError::Timeout { after: Duration::from_secs(1), sent: true };
    assert_eq!(Failure::from(lost.clone()), ErrorReply::new(lost.to_string()).into());
}

#[test]
fn no_client_takes_a_quoted_refusal_for_a_refusal() {
    let refusals = [
        ("Unknown message code: 9", 0),
        ("Invalid message packet, reason: too long", 0),
        ("Error processing incoming message: error:function_clause:[{orddict,fetch,", 0),
        ("match_found", 0),
        ("{format,modified}", 0),
        ("{error,all_nodes_down}", 0),
        ("{r_val_unsatisfied,2,1}", 0),
        // These two are recognised in any part of a text.
        ("{n_val_violation,3}", 0),
        ("`x` is not a supported type", 0),
        ("t is not an active table.", 1019),
    ];
    for (text, number) in refusals {
        let reply = passed_on(text, number);
        assert_eq!((reply.text.strip_prefix(QUOTE_PREFIX), reply.number), (Some(text.as_bytes()), number));
        assert!(!ServerError::reads_as_refusal(&reply.text, number) && !reply.flags.nothing_applied, "{text}");
        // The next server of a chain adds no second prefix.
        assert_eq!(passed_on(reply.text.to_str().unwrap(), number).text, reply.text);
    }
}
