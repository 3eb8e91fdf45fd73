//! The `protoc` plugin: reads a request from standard input, and writes a response to standard output.
//!
//! Errors in the schema and the parameters are written to the response, which `protoc` prints. The program itself only
//! fails for I/O errors and malformed requests.

use std::io::{Read, Write};

use riak_wire::wire::Enumeration as _;
use riak_wire::{DecodeError, DecodeErrorKind, Message as _};

use crate::builtin::SERVICES_FILE;
use crate::descriptor::plugin::code_generator_response::{self, Feature};
use crate::descriptor::plugin::{CodeGeneratorRequest, CodeGeneratorResponse};
use crate::descriptor::{Edition, FileDescriptorSet};
use crate::generate::{self, GeneratorOutput};
use crate::settings::Settings;
use crate::source::{Loaded, riaks_overlay};
use crate::{Diagnostic, Diagnostics, Error, encoding};

/// The advice for input that `protoc` cannot have sent.
const START_ADVICE: &str = "let protoc start this program";

/// Reads a request of `protoc` from `input`, writes the response to `output`, and passes warnings to `notice`. Errors
/// in the schema are reported in the response.
///
/// # Errors
///
/// Returns an error if the request cannot be read or is malformed, or if the response cannot be written.
pub fn run(mut input: impl Read, mut output: impl Write, notice: impl FnMut(&Diagnostic)) -> Result<(), Error> {
    let mut bytes = Vec::new();
    input.read_to_end(&mut bytes).map_err(|error| Error::Request { message: error.to_string() })?;
    let response = respond(&bytes, notice)?;
    output
        .write_all(&response)
        .and_then(|()| output.flush())
        .map_err(|error| Error::Write { path: "standard output".into(), error })
}

/// Returns the response to a request of `protoc`: an encoded `CodeGeneratorResponse` for an encoded
/// `CodeGeneratorRequest`. Errors in the schema are reported in the response.
///
/// # Errors
///
/// Returns an error if the bytes are not a request.
pub fn respond(request: &[u8], mut notice: impl FnMut(&Diagnostic)) -> Result<Vec<u8>, Error> {
    if request.is_empty() {
        // An empty request is valid protobuf, but `protoc` never sends an empty request.
        return Err(Error::Request { message: format!("it is empty; {START_ADVICE}") });
    }
    let bytes = request;
    let mut request = encoding::parse(bytes).map_err(|error| request_error(&error))?;
    let mut errors = Vec::new();
    for file in encoding::non_utf8_files(bytes, &request) {
        notice(&Diagnostic::new(file.name(), 0, 0, encoding::NOT_UTF_8_WARNING));
        errors.extend(encoding::damaged_fields(file));
    }
    restore_options(&mut request);
    let mut response = CodeGeneratorResponse {
        supported_features: Some(Feature::Proto3Optional as u64 | Feature::SupportsEditions as u64),
        minimum_edition: Some(Edition::Proto2.number()),
        maximum_edition: Some(Edition::Edition2026.number()),
        ..Default::default()
    };
    let result = if errors.is_empty() { generate(request) } else { Err(Diagnostics::sorted(errors, []).into()) };
    match result {
        Ok(generated) => {
            generated.warnings.iter().for_each(&mut notice);
            response.file.extend(generated.files.into_iter().map(|file| code_generator_response::File {
                name: Some(file.name),
                content: Some(file.text),
                ..Default::default()
            }));
        }
        Err(error) => response.error = Some(error.to_string()),
    }
    Ok(response.encode_to_vec())
}

/// Returns the error for a request that cannot be decoded.
fn request_error(error: &DecodeError) -> Error {
    let message = match error.kind() {
        DecodeErrorKind::TooManyElements => "it takes too much memory; pass fewer schemas, or allow more memory".into(),
        _ => format!("{error}; {START_ADVICE}"),
    };
    Error::Request { message }
}

/// Replaces the descriptors of the input files by those in `source_file_descriptors`, whose options are unchanged.
///
/// In the others, `protoc` has removed the options with `RETENTION_SOURCE`, which can mark secrets. For that, it encodes
/// all values again, with the first declaration of each number, so that a foreign `bool` can turn `(riak.code) = 240`
/// into 1. It leaves the imported files unchanged.
fn restore_options(request: &mut CodeGeneratorRequest) {
    for original in std::mem::take(&mut request.source_file_descriptors) {
        if let Some(file) = request.proto_file.iter_mut().find(|file| file.name == original.name) {
            *file = original;
        }
    }
}

fn generate(request: CodeGeneratorRequest) -> Result<GeneratorOutput, Error> {
    let settings = parameters(request.parameter())?;
    let set = FileDescriptorSet { file: request.proto_file, ..FileDescriptorSet::default() };
    let mut loaded = Loaded { set, to_generate: request.file_to_generate, ..Loaded::default() };
    let advice = overlay_advice(&loaded.set);
    if !settings.overlays.is_empty() {
        riaks_overlay::add_services_file(&mut loaded, &settings.resolve.only)?;
    }
    let generated = generate::generate(&mut loaded, &settings);
    let GeneratorOutput { files, warnings } = generated.map_err(|error| with_overlay_advice(error, advice))?;
    Ok(GeneratorOutput { files, warnings: [loaded.notices, warnings].concat() })
}

/// Returns the advice for errors in `riak_services.proto`, if `protoc` has read that file. The file matches only the
/// built-in schemas, and the plugin cannot remove parts from a file that `protoc` has read.
fn overlay_advice(set: &FileDescriptorSet) -> Option<String> {
    let is_imported = set.file.iter().flat_map(|file| &file.dependency).any(|name| name == SERVICES_FILE);
    let steps = if is_imported {
        format!(
            "run protoc twice: for the release's files with the option overlay={SERVICES_FILE}, and for yours, without \
             the release's directory, with riak_client=crate::MODULE, where MODULE has the first output"
        )
    } else {
        format!("pass only them to protoc, with the option overlay={SERVICES_FILE}")
    };
    let is_read = set.file.iter().any(|file| file.name() == SERVICES_FILE);
    is_read.then(|| format!("if the schemas are those of a release of Riak, {steps}"))
}

/// Appends the advice to the errors, if one of them is in `riak_services.proto`.
fn with_overlay_advice(error: Error, advice: Option<String>) -> Error {
    match (error, advice) {
        (Error::Schema(errors), Some(text)) if errors.iter().any(|error| error.file == SERVICES_FILE) => {
            Diagnostics::sorted(errors.into_iter().chain([Diagnostic::new("", 0, 0, text)]).collect(), []).into()
        }
        (error, _) => error,
    }
}

/// Reads `KEY=VALUE,KEY=VALUE`, with or without spaces around `=` and `,`. A value may contain equals
/// signs, and commas in brackets.
fn parameters(text: &str) -> Result<Settings, Error> {
    let mut settings = Settings::default();
    for parameter in split_at_commas(text).map(str::trim).filter(|parameter| !parameter.is_empty()) {
        let (name, value) = parameter.split_once('=').unwrap_or((parameter, ""));
        match (name.trim_end(), value.trim_start()) {
            // `protoc` does not tell a plugin its include directories.
            ("overlay", file) if file != SERVICES_FILE => {
                let message = format!(
                    "the plugin takes only the built-in {SERVICES_FILE}: pass another overlay to protoc as one of its \
                     files; it must then match the schema"
                );
                return Err(Error::parameter("overlay", message));
            }
            ("protoc", _) => return Err(Error::parameter("protoc", "not a parameter: protoc has read the schema")),
            (name, value) => settings.set(name, value)?,
        }
    }
    Ok(settings)
}

/// Splits a text at commas. Commas in brackets are skipped, because they may belong to an attribute.
fn split_at_commas(text: &str) -> impl Iterator<Item = &str> {
    let mut depth = 0_usize;
    text.split(move |char| {
        match char {
            '[' => depth += 1,
            ']' => depth = depth.saturating_sub(1),
            _ => {}
        }
        char == ',' && depth == 0
    })
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use riak_wire::Decode as _;

    use super::*;
    use crate::descriptor::{DescriptorProto, FieldDescriptorProto, FileDescriptorProto};

    #[test]
    fn parameters_are_settings() {
        let settings = parameters("borrowed=false, extern_path=riak.proto=::riak_client,").unwrap();
        assert!(!settings.emit.borrowed);
        assert_eq!(settings.resolve.extern_paths, [("riak.proto".to_owned(), "::riak_client".to_owned())]);
        // The style that is common in `buf.gen.yaml`.
        assert!(!parameters(" borrowed = false , client=true").unwrap().emit.borrowed);
        let added = parameters("type_attribute=.a.B=#[derive(Eq, Hash)],type_attribute=#[a],client=false").unwrap();
        let paths: Vec<&str> = added.resolve.type_attributes.iter().map(|(path, _)| path.as_str()).collect();
        assert_eq!((paths.as_slice(), added.emit.client), (&[".a.B", "."][..], false));
        assert!(parameters("borrowed").is_err());
        assert_eq!(parameters("overlay = riak_services.proto").unwrap().overlays.len(), 1);
        assert!(parameters("overlay=x.proto").unwrap_err().to_string().contains("to protoc"));
    }

    #[test]
    fn a_request_that_exceeds_the_memory_gets_its_own_advice() {
        let text = request_error(&DecodeError::new(DecodeErrorKind::TooManyElements, 0)).to_string();
        assert!(text.ends_with("pass fewer schemas, or allow more memory") && !text.contains("UTF-8"), "{text}");
    }

    #[test]
    fn a_field_with_only_the_name_of_its_type_has_that_type() {
        let generate_with = |type_name: Option<&str>| {
            let type_name = type_name.map(str::to_owned);
            let field =
                FieldDescriptorProto { name: Some("next".into()), number: Some(1), type_name, ..Default::default() };
            let message = DescriptorProto { name: Some("A".into()), field: vec![field], ..Default::default() };
            let file =
                FileDescriptorProto { name: Some("a.proto".into()), message_type: vec![message], ..Default::default() };
            generate(CodeGeneratorRequest {
                file_to_generate: vec!["a.proto".into()],
                proto_file: vec![file],
                ..Default::default()
            })
        };
        assert!(generate_with(Some(".A")).unwrap().files[0].text.contains("pub next: Option<Box<A>>"));
        assert!(generate_with(None).is_err_and(|error| error.to_string().contains("of A.next is not known")));
    }

    #[test]
    fn responses_report_invalid_parameters_but_not_malformed_requests() {
        let bytes =
            CodeGeneratorRequest { parameter: Some("no_such=1".to_owned()), ..Default::default() }.encode_to_vec();
        let response = respond(&bytes, |_| ()).unwrap();
        let response = CodeGeneratorResponse::decode(&response).unwrap();
        assert!(response.error.unwrap().starts_with("no_such: there is no such setting"));
        assert_eq!(response.supported_features, Some(3));
        assert_eq!((response.minimum_edition, response.maximum_edition), (Some(998), Some(1002)));
        assert_matches!(respond(&[0xff; 8], |_| ()), Err(Error::Request { .. }));
        assert_matches!(respond(&[], |_| ()), Err(Error::Request { .. }));
    }
}
