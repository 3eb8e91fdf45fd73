//! Generates code from schemas that the generator's own tests read, too.

use std::error::Error;
use std::path::PathBuf;
use std::{env, fs};

use protoc_gen_riak::{BytesType, Config};

const SCHEMAS: &str = "../../../protoc-gen-riak/tests/fixtures/foreign";
const FILES: [&str; 10] = [
    "acme.proto",
    "acme/calls.proto",
    "acme/extras.proto",
    "acme/modern.proto",
    "acme/stock.proto",
    "acme/stock/part.proto",
    "acme/wide.proto",
    "google/protobuf/any.proto",
    "google/protobuf/duration.proto",
    "google/protobuf/timestamp.proto",
];

/// The directory of the schemas for the tests of attributes.
const ATTRIBUTES: &str = "../../../protoc-gen-riak/tests/fixtures/attributes";

/// The directory of the schemas with the declarations of `OpenRiak` 3.4.1.
const OPENRIAK: &str = "../../../protoc-gen-riak/tests/fixtures/openriak_3_4";

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed={SCHEMAS}");
    println!("cargo::rerun-if-changed={OPENRIAK}");
    println!("cargo::rerun-if-changed=json.proto");
    println!("cargo::rerun-if-changed=sizes.proto");
    println!("cargo::rerun-if-changed=account.proto");
    let out = PathBuf::from(env::var("OUT_DIR")?);
    // `compile` would print the warnings that these schemas cause.
    let foreign = Config::new().setters(true).generate(&FILES, &[SCHEMAS])?;
    let json = Config::new()
        .json(true)
        .bytes(".json.Note.body", BytesType::Vec)
        .bytes(".json.Note.labels", BytesType::Vec)
        .generate(&["json.proto", "sizes.proto", "google/protobuf/any.proto"], &[".", SCHEMAS])?;
    let openriak = Config::new().setters(true).json(true).generate(&["riak_services.proto"], &[OPENRIAK])?;
    for (directory, files) in [("", foreign), ("json", json), ("openriak", openriak)] {
        for file in files {
            let path = out.join(directory).join(file.name);
            fs::create_dir_all(path.parent().ok_or("a file is in a directory")?)?;
            fs::write(path, file.text)?;
        }
    }
    Config::new()
        .json(true)
        .extern_path("json.proto", "crate::json::generated")?
        .out_dir(out.join("account"))
        .compile(&["account.proto"], &[".", SCHEMAS])?;
    Config::new()
        .type_attribute(".", "#[derive(serde::Serialize, serde::Deserialize)]")?
        .type_attribute(".shop", "#[derive(Eq, Hash, PartialOrd, Ord)]")?
        .message_attribute(".shop", "#[serde(default)]")?
        .field_attribute(".shop.Order.payment", "#[serde(flatten)]")?
        .field_attribute(".shop.Order.cash", "#[serde(rename = \"cash\")]")?
        .out_dir(out.join("attributes"))
        .compile(&["shop.proto", "open.proto"], &[ATTRIBUTES])?;
    // The recipe of "Attributes" in `docs/generating.md`.
    Config::new()
        .type_attribute(".", "#[derive(serde::Serialize, serde::Deserialize)]")?
        .type_attribute(".shop", "#[derive(Eq, Hash)]")?
        .message_attribute(".", "#[serde(default)]")?
        .field_attribute(".shop.Order.payment", "#[serde(rename = \"paid_by\")]")?
        .field_attribute(".unknown_fields", "#[serde(skip)]")?
        .out_dir(out.join("recipe"))
        .compile(&["shop.proto"], &[ATTRIBUTES])?;
    Config::new().json(true).out_dir(out.join("nesting")).compile(&["nesting.proto"], &["."])?;
    ["RiakKv.Get", "RiakKv.Put", "RiakKv.Index", "RiakKv.ListKeys"]
        .into_iter()
        .fold(Config::new().setters(true).json(true), Config::only)
        .out_dir(out.join("selected"))
        .compile(&["riak_services.proto"], &["."])?;
    Config::new()
        .json(true)
        .only("nesting.Tree")
        .only("json.Login")
        .only("google.protobuf.Timestamp")
        .out_dir(out.join("selected_messages"))
        .compile(&["nesting.proto", "json.proto", "google/protobuf/timestamp.proto"], &["."])?;
    Config::new().out_dir(out.join("jobs")).compile(&["jobs.proto"], &["."])?;
    Config::new()
        .extern_path(".leases.Role", "crate::leases::Role")?
        .out_dir(out.join("leases"))
        .compile(&["leases.proto"], &["."])?;
    Config::new().out_dir(out.join("labels")).compile(&["labels.proto"], &["."])?;
    Config::new().out_dir(out.join("retention")).compile(&["retention.proto"], &["."])?;
    Config::new()
        .extern_path(".reports.Limits", "crate::reports::Limits")?
        .out_dir(out.join("reports"))
        .compile(&["reports.proto"], &["."])?;
    Config::new()
        .owned(false)
        .client(false)
        .server(false)
        .code_tables(false)
        .out_dir(out.join("borrowed"))
        .compile(&["acme/extras.proto"], &[SCHEMAS])?;
    Ok(())
}
