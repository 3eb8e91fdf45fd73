//! Generates the code that the programs of the README and of `docs/` use, from the schemas on these pages, and copies
//! some of the programs for their tests.

use std::path::Path;
use std::{env, fs};

/// The schemas: the page, a text that only this schema has on the page, and the file to write. The README's schema is a
/// part of `acme.proto`, which its program uses.
const SCHEMAS: [[&str; 3]; 4] = [
    ["../../README.md", "service Acme", "readme.proto"],
    ["../../docs/extending-riak.md", "service Acme", "acme.proto"],
    ["../../docs/your-own-protocol.md", "service Greeter", "greeter.proto"],
    ["../../docs/your-own-protocol.md", "service Thermostat", "thermostat.proto"],
];

/// Programs that tests run: the page, a text that only this program has on the page, and the file to write.
const PROGRAMS: [[&str; 3]; 6] = [
    ["../../docs/extending-riak.md", "async fn main", "extending.rs"],
    ["../../docs/extending-riak.md", "With::new", "extending_deadline.rs"],
    ["../../docs/extending-riak.md", "with_service", "extending_test.rs"],
    ["../../docs/server.md", "struct Forward", "proxy.rs"],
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
    Ok(())
}

/// Returns the first code block of a page that is in this language and contains `part`.
fn code_block(page: &str, language: &str, part: &str) -> Result<String, Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed={page}");
    let text = fs::read_to_string(page)?;
    let mut blocks = text.split("\n```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'));
    let found = blocks.find(|(first_line, block)| first_line.starts_with(language) && block.contains(part));
    Ok(found.ok_or_else(|| format!("{page} has no {part}"))?.1.to_owned())
}
