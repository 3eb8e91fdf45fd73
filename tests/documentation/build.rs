//! Generates the code that the programs of the README and of `docs/` use, from the schemas on these pages, and copies
//! some of the programs for their tests.

use std::path::Path;
use std::{env, fs};

const README: &str = "../../README.md";

/// The schemas: the page, a text that only this schema has on the page, and the file to write.
const SCHEMAS: [[&str; 3]; 4] = [
    ["../../docs/extending-riak.md", "service Acme", "acme.proto"],
    ["../../docs/your-own-protocol.md", "service Greeter", "greeter.proto"],
    ["../../docs/your-own-protocol.md", "service Thermostat", "thermostat.proto"],
    ["../../docs/your-own-protocol.md", "service Health", "health.proto"],
];

/// Programs that tests run: the page, a text that only this program has on the page, and the file to write.
const PROGRAMS: [[&str; 3]; 7] = [
    ["../../docs/consistency.md", "erase_player", "erasing.rs"],
    ["../../docs/extending-riak.md", "async fn main", "extending.rs"],
    ["../../docs/extending-riak.md", "With::new", "extending_deadline.rs"],
    ["../../docs/extending-riak.md", "with_service", "extending_test.rs"],
    ["../../runtime/riak-client/src/server.md", "struct Forward", "proxy.rs"],
    ["../../docs/your-own-protocol.md", "ThermostatService", "thermostat_generated.rs"],
    ["../../docs/your-own-protocol.md", "derive(", "thermostat_derived.rs"],
];

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let out = env::var("OUT_DIR")?;
    let out = Path::new(&out);
    for [page, part, file] in PROGRAMS {
        fs::write(out.join(file), code_block(page, "rust", part)?)?;
    }

    // Schemas of different pages have the same message codes, so code is generated for one schema after the other.
    let config = protoc_gen_riak::Config::new().riak_client("::riak_client")?.code_tables(false);
    let mut root = String::new();
    for [page, part, file] in SCHEMAS {
        fs::write(out.join(file), code_block(page, "proto", part)?)?;
        for module in config.generate(&[out.join(file)], &[out])? {
            if module.name == "mod.rs" {
                root.push_str(&module.text);
            } else {
                fs::write(out.join(module.name), module.text)?;
            }
        }
    }
    fs::write(out.join("mod.rs"), root)?;
    readme(&out.join("readme"))?;
    client_over_carrier(out)?;
    without_client(&out.join("without_client"))
}

/// Does what the README's build script does, and copies the README's programs.
fn readme(out: &Path) -> Result<(), Box<dyn std::error::Error>> {
    code_block(README, "rust", r#"Config::new().only("RiakKv.Get").compile(&["riak_services.proto"], &["."])?;"#)?;
    protoc_gen_riak::Config::new().only("RiakKv.Get").out_dir(out).compile(&["riak_services.proto"], &["."])?;

    for [part, file] in [
        ["RiakKv::new", "generated_program.rs"],
        ["RiakMessage", "derived_program.rs"],
        ["RiakObject", "client_program.rs"],
    ] {
        let program = code_block(README, "rust", part)?.replace("/mod.rs", "/readme/mod.rs");
        fs::write(out.join(file), for_test(&program))?;
    }
    Ok(())
}

/// Generates Riak's messages with setters, and copies the programs that call Riak without `riak-client`.
fn without_client(out: &Path) -> Result<(), Box<dyn std::error::Error>> {
    let block = |part| code_block("../../docs/generated-code.md", "rust", part);
    let frames = code_block("../../runtime/README.md", "rust", "RpbListKeysReq")?;
    let config = protoc_gen_riak::Config::new().only("RiakKv.Get").only("RiakKv.Put").only("RiakKv.Index");
    config.only("RiakKv.ListKeys").setters(true).out_dir(out).compile(&["riak_services.proto"], &["."])?;

    let example_nodes = r#""riak-1.example.com:8087".parse()?, "riak-2.example.com:8087".parse()?"#;
    let calls = block("RpbPutReq")?.replace(example_nodes, r#""127.0.0.1:8087".parse()?"#);
    for (name, program) in [("calls", calls), ("frames", frames)] {
        // The programs share the module `generated`, so that it is compiled once.
        let (_, program) = program.split_once("\n}\n").ok_or("the program does not begin with a module")?;
        fs::write(out.join(format!("{name}_program.rs")), for_test(program))?;
    }
    Ok(())
}

/// Copies the statement that gives a generated client the carrier of `riak-client`, as an expression that returns the client.
fn client_over_carrier(out: &Path) -> Result<(), Box<dyn std::error::Error>> {
    let statement = code_block("../../docs/extending-riak.md", "rust", "RiakKv::new")?;
    let expression = statement.strip_prefix("let kv = ").and_then(|rest| rest.strip_suffix(';'));
    Ok(fs::write(out.join("over_carrier.rs"), expression.ok_or("the statement does not declare kv")?)?)
}

/// Makes a program use the node of a test, which listens on a free port, and pass its output to the test.
fn for_test(program: &str) -> String {
    let program = program.replace(r#""127.0.0.1:8087""#, "crate::programs::node_address()");
    let url = r#"format!("riak://{}?timeout=5s", crate::programs::node_address()).as_str()"#;
    let program = program.replace(r#""riak://127.0.0.1:8087?timeout=5s""#, url);
    assert!(!program.contains(":8087"), "this program would not use the node of its test:\n{program}");
    program.replace("println!", "crate::programs::capture_line!")
}

/// Returns the first code block of a page that is in this language and contains `part`.
fn code_block(page: &str, language: &str, part: &str) -> Result<String, Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed={page}");
    let text = fs::read_to_string(page)?;
    let mut blocks = text.split("\n```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'));
    let found = blocks.find(|(first_line, block)| first_line.starts_with(language) && block.contains(part));
    Ok(found.ok_or_else(|| format!("{page} has no {part}"))?.1.to_owned())
}
