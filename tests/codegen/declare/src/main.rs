//! `riak-declare INCLUDE FILE… OUT`: writes the messages of a schema as declarations of derived types.

use std::path::PathBuf;
use std::process::ExitCode;

fn main() -> ExitCode {
    let arguments: Vec<PathBuf> = std::env::args_os().skip(1).map(PathBuf::from).collect();
    let [include, files @ .., out] = arguments.as_slice() else {
        eprintln!("usage: riak-declare INCLUDE FILE… OUT");
        return ExitCode::FAILURE;
    };
    let files: Vec<PathBuf> = files.iter().map(|file| include.join(file)).collect();
    let declared = riak_declare::schema(include.clone(), files.clone()).and_then(|schema| {
        riak_declare::with_reserved_names(riak_declare::declarations(&schema, |_| true), include.clone(), files)
    });
    match declared.and_then(|text| Ok(std::fs::write(out, text)?)) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}
