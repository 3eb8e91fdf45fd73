//! Writes each message of Riak's key/value and data type schemas as a derived type, and a table of pairs of derived and
//! generated types. Also generates code from the printed schemas of other derived types.

use std::error::Error;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::{env, fs};

/// The files whose messages are derived.
const DERIVED: [&str; 3] = ["riak.proto", "riak_kv.proto", "riak_dt.proto"];

fn main() -> Result<(), Box<dyn Error>> {
    let proto = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../proto");
    let files = DERIVED.map(|file| proto.join(file));
    for file in &files {
        println!("cargo::rerun-if-changed={}", file.display());
    }
    let services = proto.join("riak_services.proto");
    println!("cargo::rerun-if-changed={}", services.display());
    // The services define which messages have codes.
    let schema = riak_declare::schema(proto, files.into_iter().chain([services]).collect())?;
    let is_derived =
        |message: &riak_codegen::model::Message| DERIVED.contains(&schema.files[message.file.0].name.as_str());
    let mut text = riak_declare::declarations(&schema, is_derived);
    text.push_str(
        "/// All messages that are derived here, each with the generated type.\npub const TYPE_PAIRS: &[TypePair] = &[\n",
    );
    for message in schema.messages.iter().filter(|message| is_derived(message)) {
        let derived = riak_declare::type_name(&message.full_name);
        let mut generated = message.path.module.clone();
        generated.push(message.path.name.clone());
        let _ = writeln!(
            text,
            "    type_pair::<{derived}, riak_client::{}>({:?}, {:?}),",
            generated.join("::"),
            message.full_name,
            message.code
        );
    }
    text.push_str("];\n\n/// The schema of all of them.\npub fn schema() -> Schema {\n    Schema::new()\n");
    for message in schema.messages.iter().filter(|message| is_derived(message)) {
        let name = riak_declare::type_name(&message.full_name);
        let _ = writeln!(text, "        .with::<{name}>().with::<{name}Ref<'_>>()");
    }
    text.push_str("}\n");
    let out = PathBuf::from(env::var("OUT_DIR")?);
    fs::write(out.join("derived.rs"), text)?;
    generate_from_printed(&out)
}

/// Generates code from the printed schemas of the types in `src/own.rs`. protoc reads these schemas, because it is
/// stricter than the generator's own parser.
fn generate_from_printed(out: &Path) -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=printed");
    println!("cargo::rerun-if-changed=../../../proto");
    let files = ["classic", "modern", "mixed", "preset"].map(|name| format!("printed/{name}.proto"));
    // Unlike `compile`, this does not print the warnings about these unusual schemas in every run of the tests.
    let modules = protoc_gen_riak::Config::new()
        .protoc(protoc_bin_vendored::protoc_bin_path()?)
        .riak_client("::riak_client")?
        .unknown_fields("classic", false)
        .unknown_fields("mixed", false)
        .unknown_fields("preset", false)
        .generate(&files, &["printed", "../../../proto"])?;
    let dir = out.join("generated");
    fs::create_dir_all(&dir)?;
    Ok(modules.into_iter().try_for_each(|module| fs::write(dir.join(module.name), module.text))?)
}
