//! Tests the README's programs, and its excerpts of schemas and generated code.
//!
//! The build script copies the programs from the page. `protoc-gen-riak/tests/protocol_page.rs` tests that the commands
//! for `protoc` generate the same code as the build script.

use riak_client::riak_kv::{RpbContent, RpbPutReq};

use crate::programs::{Main, TestNode};

const README: &str = include_str!("../../../README.md");

mod generated_program {
    include!(concat!(env!("OUT_DIR"), "/readme/generated_program.rs"));
    pub(super) const MAIN: super::Main = main;
}

mod derived_program {
    include!(concat!(env!("OUT_DIR"), "/readme/derived_program.rs"));
    pub(super) const MAIN: super::Main = main;
}

mod client_program {
    include!(concat!(env!("OUT_DIR"), "/readme/client_program.rs"));
    pub(super) const MAIN: super::Main = main;
}

#[test]
fn the_program_with_the_client_prints_what_the_readme_says() {
    let output = TestNode::start().run(client_program::MAIN).concat();
    assert!(README.contains(&format!("`cargo run` of the program prints `{output}`.")), "{output}");
}

/// Runs a program with an empty node, and again after the node has got the object.
fn assert_reads_the_object(main: Main) {
    let node = TestNode::start();
    let output = node.run(main).concat();
    assert!(README.contains(&format!("`cargo run` prints `{output}`, because the node is empty")), "{output}");

    node.put(&RpbPutReq::new("users", RpbContent::new("36")).with_key("ada"));
    assert_eq!(node.run(main), ["found: true"]);
}

#[test]
fn the_program_with_generated_code_reads_an_object() {
    assert_reads_the_object(generated_program::MAIN);
}

#[test]
fn the_program_with_a_derive_reads_an_object() {
    assert_reads_the_object(derived_program::MAIN);
}

/// Checks that `source` has each item of the README's first code block in this language, with the lines that the README
/// shows of the item.
fn assert_is_excerpt(language: &str, source: &str) {
    let (_, rest) = README.split_once(&format!("```{language}\n")).unwrap();
    let (excerpt, _) = rest.split_once("\n```").unwrap();
    assert!(excerpt.contains("RpbGetReq {"), "{excerpt}");
    for item in excerpt.split("\n\n") {
        let (first_line, lines) = item.strip_suffix("\n}").unwrap().split_once('\n').unwrap();
        let (_, rest) = source.split_once(&format!("\n{first_line}\n")).unwrap_or_else(|| panic!("no {first_line}"));
        let mut real_lines = rest.lines().take_while(|line| *line != "}");
        for line in lines.lines().filter(|line| line.trim() != "// …") {
            assert!(real_lines.any(|real| real == line), "`{first_line}` has no `{line}` at this position");
        }
    }
}

#[test]
fn the_excerpt_of_the_schema_is_in_riaks_file() {
    assert_is_excerpt("proto", include_str!("../../../proto/riak_kv.proto"));
}

#[test]
fn the_excerpts_of_generated_code_are_in_the_generated_files() {
    let files = [
        include_str!(concat!(env!("OUT_DIR"), "/readme/riak_kv.rs")),
        include_str!(concat!(env!("OUT_DIR"), "/readme/message_code.rs")),
        include_str!(concat!(env!("OUT_DIR"), "/readme/riak_services.rs")),
    ];
    assert_is_excerpt("rust,ignore", &files.concat());
}
