//! The program prints the spans that its documentation describes.

use std::process::Command;

#[test]
fn each_attempt_has_a_span_and_failed_attempts_are_marked() {
    let output = Command::new(env!("CARGO_BIN_EXE_riak-opentelemetry")).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success(), "{text}{}", String::from_utf8_lossy(&output.stderr));
    let parts: Vec<Vec<&str>> = text
        .split("\n\n")
        .map(|part| part.split("\n    ").flat_map(str::lines).filter(|line| !line.contains("127.0.0.1")).collect())
        .collect();
    let [get, retried_get, put] = &parts[..] else { panic!("{text}") };

    assert_eq!(get[..2], ["A get:", "RiakKv.Get (Client): Unset"], "{text}");
    for attribute in ["db.system.name = riak", "db.operation.name = RiakKv.Get", "outcome = ok"] {
        assert!(get.contains(&attribute), "{attribute}: {text}");
    }

    let spans: Vec<_> = retried_get.iter().filter(|line| line.starts_with("RiakKv.Get (Client)")).collect();
    assert!(matches!(spans[..], [first, second] if first.contains("Error") && second.ends_with("Unset")), "{text}");
    for attribute in ["attempt = 1", "error.type = Overload", "attempt = 2", "outcome = ok"] {
        assert!(retried_get.contains(&attribute), "{attribute}: {text}");
    }

    assert!(put[1].starts_with("RiakKv.Put (Client): Error") && put[1].contains("with an error: TooLarge"), "{text}");
    assert!(put.contains(&"error.type = TooLarge"), "{text}");
}
