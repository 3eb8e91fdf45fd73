//! Copies the connector for Riak 2 from the manual.

use std::path::Path;
use std::{env, fs};

const PAGE: &str = "../../../docs/operating.md";

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo::rerun-if-changed={PAGE}");
    let page = fs::read_to_string(PAGE)?;
    let mut blocks = page.split("```").filter_map(|block| block.strip_prefix("rust,ignore\n"));
    let recipe =
        blocks.find(|block| block.contains("struct Riak2Connector")).ok_or("the page has no such connector")?;
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("recipe.rs"), recipe)?)
}
