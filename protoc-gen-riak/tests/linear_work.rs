//! Tests that the generator's work grows no faster than its input.
//!
//! The measure of work is the number of heap allocations, because it does not depend on the load of the machine. Each
//! search for a name or a path allocates. Only the allocations of the test's own thread are counted.

use std::fmt::Write as _;

use proc_macro2::TokenStream;
use protoc_gen_riak::resolve::{Options, resolve};
use protoc_gen_riak::source::Loaded;
use riak_codegen::emit::{self, Items, Modules, Part};

use crate::source::Files;

/// Asserts that ten times the size takes at most twelve times the work.
#[track_caller]
fn assert_linear(size: usize, files: impl Fn(usize) -> Files, run: impl Fn(&Files)) {
    let [small, large] = [size, size * 10].map(|size| {
        let files = files(size);
        allocation_counter::measure(|| run(&files)).count_total
    });
    assert!(small < large && large <= small * 12, "{small} and {large} allocations");
}

/// Returns a schema with a line for each number below `count`.
fn schema(count: usize, line: impl Fn(usize) -> String) -> Files {
    let lines: Vec<String> = (0..count).map(line).collect();
    Files::new(&[("a.proto", format!("syntax = \"proto3\"; import \"riak_options.proto\";\n{}", lines.join("\n")))])
}

/// Drops the emitted items.
struct Discard;

impl Items for Discard {
    fn add(&mut self, _: TokenStream) {}

    fn add_imports(&mut self, _: TokenStream) {}

    fn add_module(&mut self, _: TokenStream, emit: &mut dyn FnMut(&mut dyn Items)) {
        emit(self);
    }
}

/// Emits all modules on this thread, without formatting them.
fn emit(files: &Files) {
    let Loaded { set, to_generate, .. } = files.load().unwrap();
    let (schema, options) = (resolve(&set, &to_generate, &Options::default()).unwrap().0, emit::Options::default());
    let modules = Modules::new(&schema, &options);
    for part in Part::all(&schema, &options) {
        modules.emit(part, &mut Discard);
    }
}

#[test]
fn a_missing_type_is_reported_once() {
    let files = schema(200, |number| format!("message M{number} {{ Missing a = 1; map<int32, Timestamp> b = 2; }}"));
    assert_eq!(
        files.errors(),
        [
            "a.proto:2:14: there is no type `Missing`: declare it, or import the file that declares it (used 200 times \
             in this file)",
            "a.proto:2:40: there is no type `Timestamp`: did you mean `google.protobuf.Timestamp`? Then add `import \
             \"google/protobuf/timestamp.proto\";` as well (used 200 times in this file)",
        ]
    );
}

#[test]
fn errors_about_many_different_names_take_linear_work() {
    let lines: [fn(usize) -> String; 3] = [
        |number| format!("message Message{number} {{ Missing{number} field = 1; }}"),
        |number| format!("message Message{number} {{ option (riak.cod{number}) = 1; }}"),
        |number| {
            let option = format!("option (riak.error) = {{ type: \"Missing{number}\" text: \"text\" }};");
            format!("message Message{number} {{}} service Service{number} {{ {option} }}")
        },
    ];
    for line in lines {
        assert_linear(50, |count| schema(count, line), |files| assert!(files.errors().len() >= 50));
    }
}

#[test]
fn many_missing_imports_take_linear_work() {
    let files = |count| {
        let file = |number| (format!("file{number}.proto"), format!("import \"missing{number}.proto\";"));
        Files::new(&(0..count).map(file).collect::<Vec<_>>())
    };
    assert_linear(50, files, |files| assert_eq!(files.errors().len(), files.paths().len()));
}

#[test]
fn a_chain_of_imports_takes_linear_work() {
    let files = |count| {
        let file = |number| {
            let import = if number == 0 { String::new() } else { format!("import \"f{}.proto\";", number - 1) };
            (format!("f{number}.proto"), import)
        };
        Files::new(&(0..count).map(file).collect::<Vec<_>>())
    };
    assert_linear(200, files, emit);
}

/// FHIR has such schemas, because a resource may contain any other resource.
#[test]
fn messages_that_contain_one_another_take_linear_work() {
    let files = |count| {
        let (mut variants, mut messages) = (String::new(), String::new());
        for number in 1..=count {
            writeln!(variants, "M{number} m{number} = {number};").unwrap();
            writeln!(messages, "message M{number} {{ Any any = 1; }}").unwrap();
        }
        Files::new(&[(
            "any.proto",
            format!("syntax = \"proto3\"; message Any {{ oneof one {{ {variants} }} }} {messages}"),
        )])
    };
    assert_linear(30, files, emit);
}

/// Each variant has to forget the required fields that the other variants lack.
#[test]
fn a_oneof_of_messages_with_required_fields_takes_linear_work() {
    let files = |count| {
        let (mut variants, mut messages) = (String::new(), String::new());
        for number in 1..=count {
            writeln!(variants, "M{number} m{number} = {number};").unwrap();
            writeln!(messages, "message M{number} {{ required int32 id = 1; }}").unwrap();
        }
        Files::new(&[("any.proto", format!("message Any {{ oneof one {{ {variants} }} }} {messages}"))])
    };
    assert_linear(50, files, emit);
}

#[test]
fn many_messages_with_one_name_take_linear_work() {
    let files = |count| schema(count, |_| "message A {}".to_owned());
    let generate = |files: &Files| protoc_gen_riak::Config::new().generate(&files.paths(), &[files.dir()]);
    assert_linear(200, files, |files| assert!(generate(files).is_err()));
}

#[test]
fn a_chain_of_required_messages_takes_linear_work() {
    let files = |count| {
        let links = (0..count).map(|number| format!("message M{number} {{ required M{} next = 1; }}\n", number + 1));
        Files::new(&[("chain.proto", format!("{} message M{count} {{}}", links.collect::<Vec<_>>().concat()))])
    };
    assert_linear(200, files, emit);
}
