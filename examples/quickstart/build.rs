//! Generates a client from Riak's schemas.

fn main() -> Result<(), protoc_gen_riak::Error> {
    // This schema imports all others of Riak, and code is generated for imported schemas as well.
    let schema = "../../proto/riak_services.proto";
    let report = protoc_gen_riak::Config::new()
        .server(false) // the example only calls Riak
        .setters(true) // such as `with_key`
        .borrowed(false)
        .compile(&[schema], &["../../proto"])?;
    // For the first line that the example prints. The overlay and its options are not Riak's files.
    let riaks_files = report
        .read
        .iter()
        .filter(|path| !path.ends_with("riak_services.proto") && !path.ends_with("riak_options.proto"));
    println!("cargo::rustc-env=SCHEMA_COUNT={}", riaks_files.count());
    Ok(())
}
