//! Property: for any input, the generator returns code, or errors with their positions.
//!
//! The generator checks that its output is valid Rust. Invalid output is a bug of the generator, even if the input is
//! malformed.

use std::sync::atomic::{AtomicU32, Ordering};
use std::{env, fs, process};

use protobuf::Message as _;
use protobuf::plugin::CodeGeneratorResponse;
use protoc_gen_riak::{Config, Error, plugin};

use crate::choices::Choices;
use crate::sample::{Field, Nature, Sampler, Wire};
use crate::{peer, wire};

/// Generates code from the text of a schema, which may import Riak's schemas.
///
/// # Panics
///
/// If the result is neither code nor errors in the text.
pub fn check_text(text: &[u8]) {
    static COUNT: AtomicU32 = AtomicU32::new(0);
    let count = COUNT.fetch_add(1, Ordering::Relaxed);
    let dir = env::temp_dir().join(format!("riak-agreement-{}-{count}", process::id()));
    let file = dir.join("given.proto");
    fs::create_dir_all(&dir).expect("there is room for temporary files");
    fs::write(&file, text).expect("there is room for a schema");
    let lines = text.split(|byte| *byte == b'\n').count();
    let result = Config::new().generate(&[&file], &[&dir]);
    let _ = fs::remove_dir_all(&dir);
    match result {
        Ok(files) => assert!(files.iter().any(|file| file.name == "mod.rs"), "there is no root module"),
        Err(Error::Schema(faults)) => {
            assert!(!faults.is_empty(), "it fails without a fault");
            for fault in faults.iter().filter(|fault| fault.file.ends_with("given.proto")) {
                assert_ne!(fault.message, "");
                assert!(fault.line as usize <= lines, "{fault}: there are {lines} lines");
            }
        }
        Err(error) => panic!("{error}"),
    }
}

/// Passes bytes to the plugin as the request from `protoc`.
///
/// # Panics
///
/// If `protoc` could not read the response, or the response says that the generator failed.
pub fn check_request(bytes: &[u8]) {
    match plugin::respond(bytes, |_| ()) {
        Ok(bytes) => {
            let response = CodeGeneratorResponse::parse_from_bytes(&bytes).expect("the plugin wrote it");
            assert!(response.file.is_empty() || !response.has_error(), "{}", response.error());
            assert!(!response.error().contains(GENERATOR_BUG_TEXT), "{}", response.error());
        }
        Err(Error::Request { .. }) => {}
        Err(error) => panic!("{error}"),
    }
}

/// Passes random descriptors to the plugin, of any shape that the messages for descriptors
/// allow, including those that `protoc` would never send.
///
/// # Panics
///
/// In the same cases as [`check_request`].
pub fn check_descriptors(bytes: &[u8]) {
    let file = peer::descriptor("google.protobuf.FileDescriptorProto");
    let mut choices = Choices::new(bytes);
    let mut request = Vec::new();
    for _ in 0..=choices.below(2) {
        let descriptor = wire::canonical(&Sampler::new(&mut choices).message(&file));
        // The name is field 1 of the file descriptor. Field 1 of the request names a file to generate, so the encoded
        // name is copied there.
        if let Some((0x0a, rest)) = descriptor.split_first()
            && let Some((len @ 0..=127, rest)) = rest.split_first()
        {
            request.extend([&[0x0a, *len][..], &rest[..usize::from(*len)]].concat());
        }
        let field = Field { number: 15, value: Wire::Bytes(descriptor), nature: Nature::Repeated };
        request.extend(wire::canonical(&[field]));
    }
    check_request(&request);
}

/// Part of the message with which the generator reports a bug of its own.
const GENERATOR_BUG_TEXT: &str = "no Rust";
