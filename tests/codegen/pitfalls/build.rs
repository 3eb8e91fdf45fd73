//! Generates Riak's client twice: from the built-in schemas, and from the files of a release.

use std::error::Error;
use std::path::PathBuf;
use std::{env, fs};

use protoc_gen_riak::Config;

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=build.rs");
    let out = PathBuf::from(env::var("OUT_DIR")?);
    let (no_files, release_files) = (out.join("no_files"), out.join("release_files"));
    fs::create_dir_all(&no_files)?;
    fs::create_dir_all(&release_files)?;
    // Like those of a release, the files have messages, no options, and another text than the built-in files.
    for (name, text) in riak_proto::FILES {
        if !matches!(*name, "riak_services.proto" | "riak_options.proto") {
            let lines: Vec<&str> = text.lines().filter(|line| !line.trim_start().starts_with("//")).collect();
            fs::write(release_files.join(name), lines.join("\n"))?;
        }
    }
    for (module, files) in [("built_in", no_files), ("release", release_files)] {
        let config = Config::new().server(false).borrowed(false).code_tables(false);
        fs::create_dir_all(out.join(module))?;
        for file in config.generate(&["riak_services.proto"], &[files])? {
            fs::write(out.join(module).join(file.name), file.text)?;
        }
    }
    Ok(())
}
