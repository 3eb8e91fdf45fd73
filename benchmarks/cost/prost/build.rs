//! Runs prost's generator, and pbjson's for JSON.

include!("../schemas.rs");

fn main() -> Outcome {
    let json = std::env::var_os("CARGO_FEATURE_JSON").is_some();
    run_timed(|schemas, files, out| {
        let descriptors = out.with_extension("descriptors");
        let mut prost = prost_build::Config::new();
        prost.protoc_executable(protoc_bin_vendored::protoc_bin_path()?).out_dir(out);
        if !json {
            return Ok(prost.compile_protos(files, &[schemas])?);
        }
        // pbjson-build takes only schemas with a package.
        let copies = out.with_extension("schemas");
        std::fs::create_dir_all(&copies)?;
        let mut packaged = Vec::new();
        for file in files {
            let copy = copies.join(file.file_name().ok_or("a schema without a file name")?);
            std::fs::write(&copy, std::fs::read_to_string(file)? + "\npackage riak;\n")?;
            packaged.push(copy);
        }
        prost.file_descriptor_set_path(&descriptors).compile_protos(&packaged, &[&copies])?;
        let descriptors = std::fs::read(descriptors)?;
        Ok(pbjson_build::Builder::new().register_descriptors(&descriptors)?.out_dir(out).build(&["."])?)
    })
}
