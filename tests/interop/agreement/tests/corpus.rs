//! The fuzzing corpus: checks every input in `tests/fuzz/corpus` as an ordinary test.
//!
//! Each fuzz target has a corpus, and each corpus is checked.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use riak_agreement::{
    agreement, data_file, decode_command, decoding, formats, frames, generating, stored_values, varints,
};

/// The name of a property in the fuzz target, and the function that checks the property.
type Property = (&'static str, fn(&[u8]));

macro_rules! property {
    ($path:path) => {
        (stringify!($path), $path)
    };
}

const TARGETS: [(&str, Property); 13] = [
    ("agreement", property!(agreement::check)),
    ("data_file", property!(data_file::check)),
    ("decode_command", property!(decode_command::check)),
    ("decoding", property!(decoding::check)),
    ("descriptors", property!(generating::check_descriptors)),
    ("frames", property!(frames::check)),
    ("json", property!(formats::check_json)),
    ("peer", property!(agreement::check_bytes)),
    ("plugin_request", property!(generating::check_request)),
    ("schema_text", property!(generating::check_text)),
    ("stored_values", property!(stored_values::check)),
    ("text_format", property!(formats::check_text)),
    ("varints", property!(varints::check)),
];

/// Returns the directory `tests` of the repository.
pub(crate) fn tests_dir() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

pub(crate) fn files(dir: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(dir).unwrap_or_else(|error| panic!("{}: {error}", dir.display()));
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    files.sort();
    files
}

/// Returns the inputs of a target. Each line of the corpus file is one input in hexadecimal.
fn corpus(target: &str) -> Vec<Vec<u8>> {
    let path = tests_dir().join("fuzz/corpus").join(target).with_extension("txt");
    let text = fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    text.lines().map(decode_hex).collect()
}

pub(crate) fn decode_hex(text: &str) -> Vec<u8> {
    (0..text.len()).step_by(2).map(|at| u8::from_str_radix(&text[at..at + 2], 16).unwrap()).collect()
}

/// Only a fuzzer compiles the targets, so this compares their text with the table above.
#[test]
fn every_target_has_its_property() {
    let mut expected: BTreeMap<&str, Property> = TARGETS.into();
    for file in files(&tests_dir().join("fuzz/targets")) {
        let (name, _) = expected.remove(file.file_stem().unwrap().to_str().unwrap()).unwrap();
        let text = fs::read_to_string(&file).unwrap();
        assert!(text.ends_with(&format!("\nfuzz_target!(|data: &[u8]| {name}(data));\n")), "{name}: {text}");
        assert!(text.contains("\nuse riak_agreement::"), "{name}: {text}");
    }
    assert!(expected.is_empty(), "these have no target: {expected:?}");
}

#[test]
fn the_corpus_satisfies_all_properties() {
    for (target, (_, property)) in TARGETS {
        let inputs = corpus(target);
        assert!(!inputs.is_empty(), "{target} has no corpus");
        for (index, input) in inputs.iter().enumerate() {
            // The panic message names the input only in part.
            if let Err(failure) = std::panic::catch_unwind(|| property(input)) {
                eprintln!("this was line {} of {target}.txt: {}", index + 1, input.escape_ascii());
                std::panic::resume_unwind(failure);
            }
        }
    }
}

/// The first byte selects the message type. A new message moves this selection for others, so that some may be missing
/// until the corpus grows. The tests with random inputs include every type.
#[test]
fn the_corpus_covers_most_messages() {
    let decoded: BTreeSet<usize> = corpus("decoding")
        .iter()
        .filter_map(|input| input.first())
        .map(|&first| usize::from(first) % riak_agreement::KINDS.len())
        .collect();
    assert!(decoded.len() * 10 >= riak_agreement::KINDS.len() * 9, "{} messages", decoded.len());
}
