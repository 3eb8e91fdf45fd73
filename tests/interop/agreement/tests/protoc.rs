//! The generator's setting `protoc`, which makes an installed `protoc` read the schemas.

use std::path::Path;

use protoc_gen_riak::{Config, Error};

/// Returns the names and texts that are generated from Riak's schemas.
fn generated(config: &Config) -> Result<Vec<(String, String)>, Error> {
    let proto = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../proto");
    let files = config.generate(&[proto.join("riak_services.proto")], &[proto])?;
    Ok(files.into_iter().map(|file| (file.name, file.text)).collect())
}

#[test]
fn protoc_and_the_built_in_parser_lead_to_the_same_code() {
    let ours = generated(&Config::new()).unwrap();
    assert!(ours.iter().any(|(name, _)| name == "riak_services.rs"));
    let with_protoc = Config::new().protoc(protoc_bin_vendored::protoc_bin_path().unwrap());
    assert!(generated(&with_protoc).unwrap() == ours, "the setting protoc makes a difference");
    let missing = generated(&Config::new().protoc("no-such-protoc")).unwrap_err().to_string();
    assert!(missing.starts_with("no-such-protoc: "), "{missing}");
}
