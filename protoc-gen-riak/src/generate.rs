//! Turns descriptors into output files. Build scripts, the plugin and the command `generate` share these steps.
//!
//! Invariant: the same descriptors and settings give the same text, byte for byte.

use riak_codegen::emit;
use riak_codegen::model::Schema;

use crate::builtin::is_riak_schema;
use crate::descriptor::FileDescriptorSet;
use crate::output::{self, OutputFile};
use crate::settings::Settings;
use crate::source::Loaded;
use crate::{Diagnostic, Diagnostics, Error, boxes, hidden_additions, lints, missing_codes, resolve};

/// The output of a run.
pub(crate) struct GeneratorOutput {
    pub(crate) files: Vec<OutputFile>,
    pub(crate) warnings: Vec<Diagnostic>,
}

/// Resolves the descriptors of files to the model. Also returns the options for emitting the model, and warnings.
pub(crate) fn resolve(loaded: &Loaded, settings: &Settings) -> Result<(Schema, emit::Options, Vec<Diagnostic>), Error> {
    let Loaded { set, to_generate, shown, .. } = loaded;
    let (options, emit) = (settings.resolve_options(set)?, settings.emit.clone());
    let with_shown_path = |mut diagnostic: Diagnostic| {
        if let Some(path) = shown.get(&diagnostic.file) {
            diagnostic.file.clone_from(path);
        }
        diagnostic
    };
    match resolve::resolve_for(&emit, set, to_generate, &options) {
        Ok((mut schema, mut warnings)) => {
            warnings.extend(empty_table_warnings(settings, &options));
            // The selected messages may have no codes, although others do.
            if settings.emit.codes && options.only.is_empty() {
                warnings.extend(missing_codes::warning(&schema, to_generate));
            }
            if !settings.codes.is_empty() && (emit.client || emit.server) {
                warnings.extend(missing_codes::methods_warning(&schema, set, to_generate));
            }
            warnings.extend(relative_path_warnings(settings));
            warnings.extend(ineffective_setting_warnings(settings, &schema));
            warnings.extend(renamed_schema_warnings(settings, &options, set));
            warnings.extend(hidden_additions::warning(&schema, loaded, settings));
            warnings.extend(boxes::apply(&mut schema, &settings.boxed));
            warnings.extend(boxes::suggest(&schema));
            if settings.emit.lints {
                lints::prepare(&mut schema);
            }
            Ok((schema, emit, warnings.into_iter().map(with_shown_path).collect()))
        }
        Err(errors) => Err(Diagnostics::sorted(errors.into_iter().map(with_shown_path).collect(), []).into()),
    }
}

/// Returns a warning for each table of message codes that has no rows.
fn empty_table_warnings(settings: &Settings, options: &resolve::Options) -> impl Iterator<Item = Diagnostic> {
    let text = "this table of message codes has no rows, so no message gets a code from it: a row is code,name,file, \
                such as 9,RpbGetReq,riak_kv";
    let has_rows = |file: &str| options.codes.iter().flat_map(|table| &table.rows).any(|row| row.location.file == file);
    let files = settings.codes.iter().map(|path| path.display().to_string());
    files.filter(move |file| !has_rows(file)).map(move |file| Diagnostic::new(file, 0, 0, text))
}

/// Returns a warning for each relative Rust path, because it would refer to a different item in each generated module.
fn relative_path_warnings(settings: &Settings) -> impl Iterator<Item = Diagnostic> {
    let extern_paths = settings.resolve.extern_paths.iter().map(|(_, rust)| ("extern_path", rust));
    let crate_paths = [("runtime", Some(&settings.emit.runtime)), ("riak_client", settings.riak_client.as_ref())];
    let crate_paths = crate_paths.into_iter().filter_map(|(name, path)| Some((name, path?)));
    let is_relative = |path: &str| matches!(path.split("::").next(), Some("self" | "super"));
    crate_paths.chain(extern_paths).filter(move |(_, path)| is_relative(path)).map(|(name, path)| {
        let text = format!(
            "{name}: {path} is relative to each module that uses it, and some modules are nested: write a path that \
             begins with `crate::` or `::`"
        );
        Diagnostic::new("", 0, 0, text)
    })
}

/// Returns a warning for each setting that has no effect because another setting disables the code to which it applies.
fn ineffective_setting_warnings(settings: &Settings, schema: &Schema) -> impl Iterator<Item = Diagnostic> {
    let emit = &settings.emit;
    let message_attributes = !settings.resolve.message_attributes.is_empty();
    // Extensions have owned values, even without owned forms.
    let has_bytes = !settings.resolve.bytes.is_empty() && schema.extensions.is_empty();
    let pairs = [
        ("client_feature", emit.client_feature.is_some(), "client", emit.client),
        ("server_feature", emit.server_feature.is_some(), "server", emit.server),
        ("json_feature", emit.json_feature.is_some(), "json", emit.json),
        ("message_attribute", message_attributes, "owned", emit.owned),
        ("setters", emit.setters, "owned", emit.owned),
        ("bytes", has_bytes, "owned", emit.owned),
    ];
    let without_effect = pairs.into_iter().filter(|(_, is_set, _, emits)| *is_set && !emits);
    without_effect.map(|(name, _, other, _)| {
        let text = format!("{name} has no effect with {other}=false, which disables the code that it applies to");
        Diagnostic::new("", 0, 0, text)
    })
}

/// Returns a warning for each of Riak's schemas that is imported by another name, because the setting `riak_client`
/// does not apply to it.
fn renamed_schema_warnings(
    settings: &Settings,
    options: &resolve::Options,
    set: &FileDescriptorSet,
) -> impl Iterator<Item = Diagnostic> {
    let files = set.file.iter().filter(|_| settings.riak_client.is_some());
    files.filter_map(|file| {
        let (_, own_name) = file.name().rsplit_once('/')?;
        let is_not_mapped = is_riak_schema(own_name)
            && file.package().is_empty()
            && options.extern_file(file.name(), file.package()).is_none();
        let text = format!(
            "riak_client has no effect on this file, whose types are generated again: import it as {own_name}, which is \
             built in"
        );
        is_not_mapped.then(|| Diagnostic::new(file.name(), 0, 0, text))
    })
}

/// Generates the code for files. Drops their descriptors before the code is printed, to save memory.
pub(crate) fn generate(loaded: &mut Loaded, settings: &Settings) -> Result<GeneratorOutput, Error> {
    let (schema, options, warnings) = resolve(loaded, settings)?;
    loaded.set = FileDescriptorSet::default();
    let files = output::render(&schema, &options)?;
    Ok(GeneratorOutput { files, warnings })
}

#[cfg(test)]
pub(crate) mod tests {
    use std::fs;

    use riak_codegen::model::Schema;

    use crate::{BytesType, Config};

    /// Resolves the schema `a.proto`. Also returns the texts of the warnings.
    pub(crate) fn resolved(text: &str, config: &Config) -> (Schema, Vec<String>) {
        let dir = tempfile::tempdir().unwrap();
        fs::create_dir(dir.path().join("riak")).unwrap();
        fs::write(dir.path().join("riak/riak.proto"), "message RpbPair {}").unwrap();
        let file = dir.path().join("a.proto");
        fs::write(&file, text).unwrap();
        let (schema, warnings) = config.schema(&[&file], &[dir.path()]).unwrap();
        (schema, warnings.into_iter().map(|warning| warning.message).collect())
    }

    fn warnings(text: &str, config: &Config) -> Vec<String> {
        resolved(text, config).1
    }

    #[test]
    fn a_relative_path_causes_a_warning() {
        let warnings_for =
            |path| warnings("syntax = \"proto3\";", &Config::new().runtime(path).unwrap().riak_client(path).unwrap());
        let relative = warnings_for("super::rt");
        assert!(relative.len() == 2 && relative[0].starts_with("runtime: super::rt is relative to"), "{relative:?}");
        assert_eq!(warnings_for("crate::rt"), [""; 0]);
    }

    #[test]
    fn a_setting_for_omitted_code_causes_a_warning() {
        let schema = "syntax = \"proto3\"; message A { bytes b = 1; }";
        let config = Config::new().client_feature("c").server_feature("s").bytes(".", BytesType::Vec);
        let config = config.message_attribute(".", "#[a]").unwrap();
        assert_eq!(warnings(schema, &config), [""; 0]);
        let without_owned =
            warnings(schema, &config.setters(true).owned(false).client(false).server(false).code_tables(false));
        assert_eq!(
            without_owned.iter().map(|warning| warning.split(", ").next().unwrap()).collect::<Vec<_>>(),
            [
                "client_feature has no effect with client=false",
                "server_feature has no effect with server=false",
                "message_attribute has no effect with owned=false",
                "setters has no effect with owned=false",
                "bytes has no effect with owned=false",
            ]
        );
        let extended = "syntax = \"proto2\"; message A { extensions 5; } extend A { optional bytes b = 5; }";
        let config = Config::new().bytes("b", BytesType::Vec).client(false).server(false).code_tables(false);
        assert_eq!(warnings(extended, &config.owned(false)), [""; 0]);
    }

    #[test]
    fn a_renamed_riak_schema_causes_a_warning() {
        let config = Config::new().riak_client("::riak_client").unwrap();
        let warnings_for_import =
            |file| warnings(&format!("import \"{file}\"; message A {{ optional RpbPair pair = 1; }}"), &config);
        assert_eq!(warnings_for_import("riak.proto"), [""; 0]);
        assert_eq!(
            warnings_for_import("riak/riak.proto"),
            ["riak_client has no effect on this file, whose types are generated again: import it as riak.proto, \
              which is built in"]
        );
    }

    #[test]
    fn services_without_options_cause_one_warning_if_services_are_emitted() {
        let schema =
            "syntax = \"proto3\"; message A {} service S { rpc Do (A) returns (A); } service T {} service U {}";
        assert_eq!(warnings(schema, &Config::new().client(false).server(false)), [""; 0]);
        assert_eq!(
            warnings(schema, &Config::new()),
            ["service S is left out, like 2 more: neither an option nor a table has the codes of its messages. For a \
                 gRPC service, use the crate tonic-prost-build"]
        );
    }

    #[test]
    fn fields_with_the_same_json_name_cause_a_warning() {
        let schema = "syntax = \"proto2\"; message A { optional int32 foo_bar = 1; optional int32 fooBar = 2; \
                      optional int32 x = 3 [json_name = \"y\"]; optional int32 y = 4; optional int32 z = 5; }";
        let warnings_for = |json| {
            let all = warnings(schema, &Config::new().client(false).server(false).json(json)).into_iter();
            all.filter(|warning| warning.contains("in JSON")).collect::<Vec<_>>()
        };
        let found = warnings_for(true);
        let [camel, named] = found.as_slice() else { panic!("{found:?}") };
        assert!(camel.starts_with("A.fooBar has the name \"fooBar\" in JSON, as foo_bar has"), "{camel}");
        assert!(named.starts_with("A.y has the name \"y\" in JSON, as x has"), "{named}");
        assert_eq!(warnings_for(false), [""; 0]);
    }

    #[test]
    fn a_code_table_without_rows_causes_a_warning() {
        let dir = tempfile::tempdir().unwrap();
        let codes = dir.path().join("codes.csv");
        for text in ["", "\u{feff}code,name,file\r\n", "# none yet\n,,\n"] {
            fs::write(&codes, text).unwrap();
            let warnings = warnings("syntax = \"proto3\"; message PingReq {}", &Config::new().codes(&codes));
            assert!(warnings.len() == 1 && warnings[0].starts_with("this table of message codes has no rows"));
        }
    }
}
