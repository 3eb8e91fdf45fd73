//! Runs each peer's own generator over the same schemas.
//!
//! All code that is measured is generated here, from Riak's schemas and `proto/telemetry.proto`, with each generator's
//! defaults.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::{env, fs};

/// The directory of Riak's schemas, relative to this crate.
const RIAK_SCHEMA_DIR: &str = "../proto";

/// Returns Riak's schemas with messages. The other files only have options.
fn riak_files() -> impl Iterator<Item = PathBuf> {
    let names = protoc_gen_riak::builtin::FILES.iter().map(|(name, _)| *name);
    let names = names.filter(|name| !["riak_options.proto", "riak_services.proto"].contains(name));
    names.map(|name| Path::new(RIAK_SCHEMA_DIR).join(name))
}

const TELEMETRY_SCHEMA: &str = "proto/telemetry.proto";

fn main() -> Result<(), Box<dyn Error>> {
    let out = PathBuf::from(env::var_os("OUT_DIR").ok_or("no OUT_DIR: run through cargo")?);
    let protoc = protoc_bin_vendored::protoc_bin_path()?;
    println!("cargo::rustc-env=VENDORED_PROTOC={}", protoc.display());
    let mut files: Vec<PathBuf> = riak_files().collect();
    files.push(TELEMETRY_SCHEMA.into());
    for file in &files {
        println!("cargo::rerun-if-changed={}", file.display());
    }
    let includes = [Path::new(RIAK_SCHEMA_DIR), Path::new("proto")];

    // This project: Riak's messages come from riak-client, and all messages are declared as derived types too.
    protoc_gen_riak::Config::new()
        .json(true)
        .out_dir(create_empty_dir(&out, "riak")?)
        .compile(&[TELEMETRY_SCHEMA], &["proto"])?;
    let mut declared = String::new();
    for (include, files) in [(RIAK_SCHEMA_DIR, riak_files().collect()), ("proto", vec![TELEMETRY_SCHEMA.into()])] {
        let schema = riak_declare::schema(include.into(), files)?;
        declared += &riak_declare::declarations(&schema, |_| true);
    }
    fs::write(out.join("derived.rs"), declared)?;

    // pbjson-build takes only schemas with a package.
    let with_package = |text: &str| {
        if text.contains("\npackage ") { text.to_owned() } else { format!("{text}\npackage riak;\n") }
    };
    let (prost, schemas) = (create_empty_dir(&out, "prost")?, create_empty_dir(&out, "pbjson_schemas")?);
    let descriptors = schemas.join("descriptors");
    prost_build::Config::new()
        .protoc_executable(&protoc)
        .file_descriptor_set_path(&descriptors)
        .out_dir(&prost)
        .compile_protos(&copies(&files, &schemas, with_package)?, &[&schemas])?;
    pbjson_build::Builder::new().register_descriptors(&fs::read(descriptors)?)?.out_dir(prost).build(&["."])?;
    prost_build::Config::new()
        .protoc_executable(&protoc)
        .bytes(["."])
        .out_dir(create_empty_dir(&out, "prost_bytes")?)
        .compile_protos(&files, &includes)?;

    protobuf_codegen::Codegen::new()
        .pure()
        .inputs(&files)
        .includes(includes)
        .out_dir(create_empty_dir(&out, "rust_protobuf")?)
        .run()?;

    // pb-rs cannot parse `reserved` in enums, which does not affect the code for messages.
    let without_reserved = |text: &str| {
        let lines = text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with("reserved "));
        lines.collect()
    };
    let readable = copies(&files, &create_empty_dir(&out, "pb_rs_schemas")?, without_reserved)?;
    let includes_of_readable = [out.join("pb_rs_schemas")];
    let quick = create_empty_dir(&out, "quick_protobuf")?;
    let config = pb_rs::ConfigBuilder::new(&readable, None, Some(&quick), &includes_of_readable)?;
    pb_rs::types::FileDescriptor::run(&config.build())?;

    // SAFETY: this process has one thread, so nothing else accesses the environment.
    unsafe { env::set_var("PROTOC", &protoc) };
    buffa_build::Config::new()
        .files(&files)
        .includes(&includes)
        .out_dir(create_empty_dir(&out, "buffa")?)
        .generate_json(true)
        .include_file("mod.rs")
        .compile()?;
    Ok(())
}

/// Copies the schemas with a change that a generator needs.
fn copies(files: &[PathBuf], to: &Path, change: impl Fn(&str) -> String) -> Result<Vec<PathBuf>, Box<dyn Error>> {
    let mut copies = Vec::new();
    for file in files {
        let copy = to.join(file.file_name().ok_or("a schema without a file name")?);
        fs::write(&copy, change(&fs::read_to_string(file)?))?;
        copies.push(copy);
    }
    Ok(copies)
}

/// Creates an empty directory.
fn create_empty_dir(out: &Path, name: &str) -> std::io::Result<PathBuf> {
    let dir = out.join(name);
    if dir.exists() {
        fs::remove_dir_all(&dir)?;
    }
    fs::create_dir(&dir)?;
    Ok(dir)
}
