//! [`Config`]: the generator as a library, for build scripts.

mod attributes;

use std::env;
use std::path::{Path, PathBuf};

use riak_codegen::model::Schema;

use crate::build_script::BuildScript;
use crate::generate::{self, GeneratorOutput};
use crate::output::LostOutput;
use crate::settings::Settings;
use crate::source::{self, FailedLoad, Loaded, Sources, files};
use crate::{BytesType, Diagnostic, Diagnostics, Error, OutputFile, build_script, builtin, output};

/// The number of errors in files above which a run does not look for errors in their options.
const MANY_ERRORS: usize = 100;

/// A builder for the generator's settings, which runs the generator on `.proto` files without `protoc`.
///
/// ```
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// # let dir = tempfile::tempdir()?;
/// # let dir = dir.path();
/// let schema = r#"
///     syntax = "proto2";
///     import "riak_options.proto"; // built in
///     message PriceReq {
///         option (riak.code) = 232;
///         required string item = 1;
///     }
/// "#;
/// std::fs::write(dir.join("shop.proto"), schema)?;
///
/// let config = protoc_gen_riak::Config::new().server(false);
/// let files = config.generate(&[dir.join("shop.proto")], &[dir])?;
/// let shop = files.iter().find(|file| file.name == "shop.rs").expect("a module for each file");
/// assert!(shop.text.contains("pub struct PriceReq {"));
/// # Ok(())
/// # }
/// ```
///
/// In a build script, [`Config::compile`] writes the files into `OUT_DIR`, from which your crate includes them: see the
/// [crate]'s example.
///
/// A path in a setting is a protobuf name with a leading dot: `.` for all declarations, `.pkg`, `.pkg.Message` or
/// `.pkg.Message.field`. If several paths match, the longest applies. Attributes are an exception: those of all
/// matching paths are added.
///
/// A method that takes a `bool`, and [`Config::out_dir`], replace the value of an earlier call. Two other values of
/// which only one can apply, such as two names for [`Config::client_feature`] or two types for one path, fail the run
/// with [`Error::Parameter`].
#[derive(Clone, Debug, Default)]
pub struct Config {
    pub(crate) settings: Settings,
    out_dir: Option<PathBuf>,
}

/// The files that a run of [`Config::compile`] has read and written, and its warnings.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Report {
    /// The files that were written. The root module comes last.
    pub written: Vec<PathBuf>,
    /// Every file that was read, including imports.
    pub read: Vec<PathBuf>,
    /// Warnings, for example about operations that were inferred from names, and about removed parts of overlays.
    pub notices: Vec<Diagnostic>,
}

impl Config {
    /// Creates the default settings: all forms, clients and servers are emitted, for `::riak_runtime`, with `Blob` for
    /// `bytes` fields.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the output directory. Default: `OUT_DIR`. Each run writes a `mod.rs`, so a build script that runs the
    /// generator twice needs a second directory.
    #[must_use]
    pub fn out_dir(mut self, dir: impl Into<PathBuf>) -> Self {
        self.out_dir = Some(dir.into());
        self
    }

    /// Generates only this service, method or message, and the types that it needs. Call this method once for each
    /// name. Default: everything is generated.
    ///
    /// ```
    /// # let dir = tempfile::tempdir()?;
    /// let config = protoc_gen_riak::Config::new().only("RiakKv.Get").only("RiakDt");
    /// let files = config.generate(&["riak_services.proto"], &[dir.path()])?;
    /// assert!(files.iter().all(|file| file.name != "riak_ts.rs"));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// A name selects all that is declared in it, so it can also be a package. The first dot and the package may be left
    /// out. A request gets a method only if its method or service is named.
    ///
    /// A method needs its request, all of its responses and the error message. A message needs the types of its fields and
    /// its extensions, and a nested type needs the message around it. Name the types that an `Any` may hold. `MessageCode`
    /// and `AnyMessage` have only the generated messages.
    ///
    /// The whole schema is still checked, but only the selected parts cause warnings. The run fails if a name matches
    /// nothing, such as a method that your release of Riak lacks, or only types of another crate.
    #[must_use]
    pub fn only(mut self, name: &str) -> Self {
        self.settings.resolve.only.push(name.to_owned());
        self
    }

    /// Reads message codes from a table of `code,name,file` lines, such as Riak's `riak_pb_messages.csv`. With a header
    /// that has these titles, the columns may be in any order. For requests that are in no service, the response and
    /// whether it is a stream are inferred from names. Each inference causes a warning, except for Riak's own requests.
    ///
    /// A table from a spreadsheet can have commas, semicolons or tabs, a title, and empty rows.
    ///
    /// Call this method once for each table. No code or name may be in two of them.
    #[must_use]
    pub fn codes(mut self, file: impl Into<PathBuf>) -> Self {
        self.settings.codes.push(file.into());
        self
    }

    /// Adds an overlay: a file that imports published schemas, and adds options to them. Options for declarations that
    /// an older schema does not have are removed, each with a warning. `SECRET` for a missing field is an error.
    /// `riak_services.proto`, the overlay for Riak's schemas, is built in. A single warning lists the methods that it
    /// loses with an older release. If the inputs or their imports include some of Riak's files, it adds only the
    /// methods of these.
    #[must_use]
    pub fn overlay(mut self, file: impl Into<PathBuf>) -> Self {
        self.settings.overlays.push(file.into());
        self
    }

    /// Uses the types of another crate instead of generating them again.
    ///
    /// `proto` is a file (`types.proto`), a package (`.types`) or a type (`.types.Money`). `rust` is the module that
    /// contains the other crate's generated modules, or the path of a single type.
    ///
    /// ```
    /// # fn main() -> Result<(), protoc_gen_riak::Error> {
    /// let config = protoc_gen_riak::Config::new()
    ///     .extern_path("types.proto", "::types::generated")?
    ///     // Name the file: the other crate has only those files of `.google.protobuf` that its schemas import.
    ///     .extern_path("google/protobuf/timestamp.proto", "::types::generated")?
    ///     // A derived type needs a borrowed form beside it: `pub type UuidRef<'a> = Uuid;`
    ///     .extern_path(".shop.Uuid", "crate::Uuid")?;
    /// # let _ = config;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// The alias is enough if every message or oneof that contains a `Uuid` also contains something that borrows: text, bytes,
    /// another generated message or `unknown_fields`. Otherwise, the compiler reports an unused lifetime (E0392). Then derive
    /// a type `UuidRef<'a>` that borrows, with `#[riak(owned = Uuid)]`, or turn off [`borrowed`](Self::borrowed).
    ///
    /// JSON and text have the names that a derived type declares, not those in the schema. So give each value of a
    /// derived enum its name from the schema: `#[riak(rename = "SIZE_LARGE")] Large`. If a field declares a value as its
    /// default, the variant also needs the Rust name that the generator would give it, as `Large` is here.
    ///
    /// The schema's options do not apply to a derived type, even if they are in the file of its message. So a secret
    /// field needs `#[riak(secret)]` in the derived type.
    ///
    /// # Errors
    ///
    /// Returns an error if `rust` is not a Rust path.
    pub fn extern_path(mut self, proto: &str, rust: &str) -> Result<Self, Error> {
        self.settings.set("extern_path", format!("{proto}={rust}"))?;
        Ok(self)
    }

    /// Uses the types of another crate, usually `::riak_client`, for all of Riak's own schemas.
    ///
    /// # Errors
    ///
    /// Returns an error if `rust` is not a Rust path.
    pub fn riak_client(mut self, rust: &str) -> Result<Self, Error> {
        self.settings.set("riak_client", rust)?;
        Ok(self)
    }

    /// Sets the Rust type of `bytes` fields below a path. Default: [`BytesType::Blob`]. [`BytesType::Bytes`] needs the
    /// runtime's feature `bytes`.
    ///
    /// If the path is that of a `string` field, the field gets this type instead of `String`, so that text that is not
    /// UTF-8 can be read.
    #[must_use]
    pub fn bytes(mut self, path: &str, ty: BytesType) -> Self {
        let type_name = format!("{ty:?}").to_lowercase();
        self.settings.single_values.record("bytes", &format!("{path}={type_name}"));
        self.settings.resolve.bytes.push((path.to_owned(), ty));
        self
    }

    /// Puts the messages of fields at or below a path into a `Box`. Without a `Box`, a message contains its nested
    /// messages in place, in owned and borrowed forms, and may become large. In this case, a warning suggests paths for
    /// this setting. Lists and maps need no `Box`.
    ///
    /// ```
    /// let config = protoc_gen_riak::Config::new().boxed(".shop.Order.invoice");
    /// # let _ = config;
    /// ```
    #[must_use]
    pub fn boxed(mut self, path: &str) -> Self {
        self.settings.boxed.push(path.to_owned());
        self
    }

    /// Sets whether messages below a path store fields that the schema does not define, and encode them again. Default:
    /// true.
    #[must_use]
    pub fn unknown_fields(mut self, path: &str, keep: bool) -> Self {
        self.settings.resolve.unknown_fields.push((path.to_owned(), keep));
        self
    }

    /// Sets whether to emit owned forms, `Foo`. Default: true. Without owned forms, the generated code is half as long,
    /// but messages can only be decoded as borrowed forms. Clients, servers and code tables need owned forms and have
    /// to be disabled as well:
    ///
    /// ```
    /// let config = protoc_gen_riak::Config::new();
    /// let config = config.owned(false).client(false).server(false).code_tables(false);
    /// # let _ = config;
    /// ```
    #[must_use]
    pub fn owned(mut self, emit: bool) -> Self {
        self.settings.emit.owned = emit;
        self
    }

    /// Sets whether to emit borrowed forms, `FooRef<'a>`. Default: true.
    #[must_use]
    pub fn borrowed(mut self, emit: bool) -> Self {
        self.settings.emit.borrowed = emit;
        self
    }

    /// Sets whether owned forms have a setter for each field that their `new` does not take, as in
    /// `RpbPair::new("age_int").with_value("36")`. Default: false, because your crate may have methods of these names.
    ///
    /// A setter takes the value without `Some`, and an iterator for a repeated field or a map. Strings, bytes, quorums
    /// and messages in a `Box` are converted with `Into`. Each field of a oneof has its own setter.
    ///
    /// ```
    /// let config = protoc_gen_riak::Config::new().setters(true);
    /// # let _ = config;
    /// ```
    #[must_use]
    pub fn setters(mut self, emit: bool) -> Self {
        self.settings.emit.setters = emit;
        self
    }

    /// Sets whether to emit a client for each service. Default: true. Clients need only the runtime's feature
    /// `connection`, which its default features include.
    #[must_use]
    pub fn client(mut self, emit: bool) -> Self {
        self.settings.emit.client = emit;
        self
    }

    /// Sets whether to emit a server trait and a dispatcher for each service. Default: true. They need the runtime's
    /// default feature `server`.
    #[must_use]
    pub fn server(mut self, emit: bool) -> Self {
        self.settings.emit.server = emit;
        self
    }

    /// Reads schemas with an installed `protoc`, given by its name or path, instead of the built-in parser. Your own
    /// overlays must then match the schema, because no parts of them are removed.
    ///
    /// Needs the feature `protoc`. Without it, the run fails with [`Error::Parameter`].
    #[must_use]
    pub fn protoc(mut self, program: impl AsRef<Path>) -> Self {
        self.settings.single_values.record("protoc", &program.as_ref().to_string_lossy());
        self.settings.protoc = Some(program.as_ref().to_owned());
        self
    }

    /// Sets whether to emit tables of the fields, which are needed to read and write messages as protobuf's JSON.
    /// Default: false. Needs the runtime's feature `json`.
    #[must_use]
    pub fn json(mut self, emit: bool) -> Self {
        self.settings.emit.json = emit;
        self
    }

    /// Sets whether to emit `MessageCode` and `AnyMessage`. Default: true.
    #[must_use]
    pub fn code_tables(mut self, emit: bool) -> Self {
        self.settings.emit.codes = emit;
        self
    }

    /// Sets whether the compiler's lints apply to the generated code. Default: false. In this case, the modules have an
    /// `#[allow]` for lints that a schema or an unused item may trigger. This `#[allow]` is an error in a crate with
    /// `#![forbid(…)]` for one of these lints.
    ///
    /// With `true`, no item is marked as deprecated, and each item has documentation. The compiler reports unused items
    /// if the modules are private or part of a program. To avoid this, put the modules into a library.
    ///
    /// `clippy::all` then applies too, so a crate may forbid it. For clippy's other groups, use `deny`, because some of
    /// their lints stay allowed. If you turn on `clippy::inline_modules` or `clippy::inline_trait_bounds`,
    /// allow them at your module. With either value of this setting, that also holds for `clippy::definition_in_module_root`.
    ///
    /// Clippy can also report what comes from the schema, such as the indentation of a list in a comment, more than seven
    /// required fields, or a large message in a oneof. Allow such a lint at your module. If your crate forbids the lint,
    /// change the schema, `clippy.toml` or the setting `boxed`, or generate the code in another crate.
    #[must_use]
    pub fn lints(mut self, apply: bool) -> Self {
        self.settings.emit.lints = apply;
        self
    }

    /// Compiles clients only with this feature of the crate that contains the generated code. The run fails if cargo
    /// would not accept the name.
    #[must_use]
    pub fn client_feature(mut self, name: &str) -> Self {
        self.settings.single_values.record("client_feature", name);
        self.settings.emit.client_feature = Some(name.to_owned());
        self
    }

    /// Compiles the tables of [`Config::json`] only with this feature of the crate that contains the generated code.
    /// The run fails if cargo would not accept the name.
    #[must_use]
    pub fn json_feature(mut self, name: &str) -> Self {
        self.settings.single_values.record("json_feature", name);
        self.settings.emit.json_feature = Some(name.to_owned());
        self
    }

    /// Compiles server traits only with this feature of the crate that contains the generated code. The run fails if
    /// cargo would not accept the name.
    #[must_use]
    pub fn server_feature(mut self, name: &str) -> Self {
        self.settings.single_values.record("server_feature", name);
        self.settings.emit.server_feature = Some(name.to_owned());
        self
    }

    /// Sets the path of the runtime crate. Default: `::riak_runtime`.
    ///
    /// # Errors
    ///
    /// Returns an error if `rust` is not a Rust path.
    pub fn runtime(mut self, rust: &str) -> Result<Self, Error> {
        self.settings.set("runtime", rust)?;
        Ok(self)
    }

    /// Generates code from files and writes it: one file for each schema, and a `mod.rs`. A file whose text has not
    /// changed is not written again.
    ///
    /// Each file and each of its imports has to be in one of the include directories, or be the name of a
    /// [built-in](builtin) schema. If `includes` is empty, the current directory is the only include directory. This
    /// generates all of Riak's messages and services:
    ///
    /// ```no_run
    /// protoc_gen_riak::Config::new().compile(&["riak_services.proto"], &["."])?;
    /// # Ok::<(), protoc_gen_riak::Error>(())
    /// ```
    ///
    /// If an include directory has the schemas of a release of Riak, such as `src` of `riak_pb`, the code is generated
    /// from those, and `riak_services.proto` is their [overlay](Config::overlay). Once one such file differs from the
    /// built-in text, no built-in messages of Riak are added. The run fails if it would use the built-in messages, although an
    /// include directory is missing, or has such a file up to three levels below it. [`Config::riak_client`] turns off
    /// that search.
    ///
    /// Schemas can be UTF-8, or UTF-16 with a byte order mark. Comments in another encoding cause a warning. Unlike
    /// `protoc`, the generator does not check the rules of editions 2024 and 2026 for the style of names, and for the
    /// number of fields, values and oneofs. A name can have 1,024 bytes, a package 101 parts, and the name of an option
    /// 64 parts.
    ///
    /// In a build script, this method prints warnings. It tells cargo to run the script again if a file that was read
    /// changes, or if a schema is added to a directory that holds nothing but schemas, hidden files and directories,
    /// editors' backups, READMEs, licences, Markdown and `buf`'s files. Any other change there, such as one in `.git`,
    /// also runs the script. So a script that rewrites such a file there runs at every build. The script has to name
    /// its other inputs with `cargo::rerun-if-changed`, such as the original of a schema that it writes into `OUT_DIR`.
    /// Cargo does not notice deleted output: `touch build.rs` runs the script again.
    ///
    /// Pass all files in one call. If a build script needs several calls, for example with different settings, each
    /// call needs its own directory: see [`Config::out_dir`].
    ///
    /// # Errors
    ///
    /// Returns an error if the files or the settings are invalid, or if the output cannot be written. All errors of all
    /// files are reported at once ([`Error::Schema`]), and no file is written in this case. Nor is a file written if
    /// this would overwrite a file that no generator has written ([`Error::NotGenerated`]).
    pub fn compile(&self, files: &[impl AsRef<Path>], includes: &[impl AsRef<Path>]) -> Result<Report, Error> {
        let dir = match &self.out_dir {
            Some(dir) => dir.clone(),
            None => env::var_os("OUT_DIR").map(PathBuf::from).ok_or(Error::NoOutDir)?,
        };
        let script = BuildScript::current();
        let report = self.compile_into(&dir, &self.sources(files, includes), script.as_ref());
        if let Some(script) = script {
            match &report {
                Ok(report) => report.notices.iter().for_each(build_script::warn),
                Err(_) => script.rerun_after_error(),
            }
        }
        report
    }

    fn compile_into(&self, dir: &Path, sources: &Sources<'_>, script: Option<&BuildScript>) -> Result<Report, Error> {
        let (Loaded { mut read, mut notices, shown, .. }, generated) = self.run(sources)?;
        read.extend(self.settings.codes.clone());
        notices.extend(generated.warnings);
        output::check_replaceable(dir, &generated.files)?;
        // Old files in `OUT_DIR` need no attention.
        let is_private = script.is_some_and(|script| script.owns(dir));
        let lost = if is_private { LostOutput::default() } else { output::lost_output(dir, &generated.files) };
        if script.is_some() {
            notices.extend(output::WRITTEN_FILES.record(dir, &generated.files)?);
        }
        notices.extend(lost.warnings);
        let written = output::write(dir, &generated.files)?;
        // This comes after writing, so that a directory with the output is never taken for one with only schemas.
        if let Some(script) = script {
            let searched_dirs = shown.keys().flat_map(|name| files::searched_dirs(sources, name));
            script.watch_input(&read);
            script.watch_directories(searched_dirs.collect(), &read, dir);
            // After these files are deleted, the next run has no warning about them.
            script.watch(&lost.undeclared_files);
        }
        Ok(Report { written, read, notices })
    }

    /// Generates code and returns it, the root module last. Writes no files, and prints nothing for cargo.
    ///
    /// # Errors
    ///
    /// Returns the same errors as [`Config::compile`].
    pub fn generate(
        &self,
        files: &[impl AsRef<Path>],
        includes: &[impl AsRef<Path>],
    ) -> Result<Vec<OutputFile>, Error> {
        self.run(&self.sources(files, includes)).map(|(_, generated)| generated.files)
    }

    pub(crate) fn run(&self, sources: &Sources<'_>) -> Result<(Loaded, GeneratorOutput), Error> {
        let mut loaded = self.load(sources)?;
        let generated = generate::generate(&mut loaded, &self.settings)?;
        Ok((loaded, generated))
    }

    /// Reads files and resolves them to the model, for commands that print the model.
    pub(crate) fn schema(
        &self,
        files: &[impl AsRef<Path>],
        includes: &[impl AsRef<Path>],
    ) -> Result<(Schema, Vec<Diagnostic>), Error> {
        let loaded = self.load(&self.sources(files, includes))?;
        let (schema, _, warnings) = generate::resolve(&loaded, &self.settings)?;
        Ok((schema, loaded.notices.into_iter().chain(warnings).collect()))
    }

    pub(crate) fn sources(&self, files: &[impl AsRef<Path>], includes: &[impl AsRef<Path>]) -> Sources<'_> {
        let include: Vec<PathBuf> = includes.iter().map(|dir| dir.as_ref().to_owned()).collect();
        Sources {
            include: source::release::include_dirs(if include.is_empty() { vec![PathBuf::from(".")] } else { include }),
            files: files.iter().map(|file| file.as_ref().to_owned()).collect(),
            overlays: self.settings.overlays.clone(),
            builtin: builtin::FILES,
            // With the types of another crate, the built-in schemas are meant.
            searches_for_copies: self.settings.riak_client.is_none(),
            only: &self.settings.resolve.only,
        }
    }

    fn load(&self, sources: &Sources<'_>) -> Result<Loaded, Error> {
        if sources.files.is_empty() {
            return Err(Error::NoFiles);
        }
        let mut loaded = match &self.settings.protoc {
            None => source::read(sources).map_err(|failed| self.add_resolve_errors(*failed))?,
            #[cfg(feature = "protoc")]
            Some(program) => source::protoc::load(program, sources)?,
            #[cfg(not(feature = "protoc"))]
            Some(_) => {
                return Err(Error::parameter(
                    "protoc",
                    "needs the feature `protoc` of protoc-gen-riak: add it to the dependency, or install the command \
                     with `--features protoc`",
                ));
            }
        };
        loaded.notices.extend(files::missing_dir_warnings(&sources.include));
        Ok(loaded)
    }

    /// Adds the errors about `riak.` options in valid files, so that one run reports as many errors as possible. In
    /// other files, and in the settings, such an error may only follow from an error that has been reported.
    fn add_resolve_errors(&self, failed: FailedLoad) -> Diagnostics {
        let FailedLoad { errors, loaded, valid_files, order } = failed;
        let mut errors: Vec<Diagnostic> = errors.into_iter().collect();
        // Resolving is slow if thousands of declarations have one name, and nobody reads that many errors anyway.
        if errors.len() <= MANY_ERRORS
            && let Err(Error::Schema(resolve_errors)) = generate::resolve(&loaded, &self.settings)
        {
            errors.extend(resolve_errors.into_iter().filter(|error| valid_files.contains(&error.file)));
        }
        Diagnostics::sorted(errors, order.iter().map(String::as_str))
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn an_empty_list_of_files_is_an_error() {
        let dir = tempfile::tempdir().unwrap();
        let no_paths: [&Path; 0] = [];
        let error = Config::new().out_dir(dir.path()).compile(&no_paths, &no_paths).unwrap_err();
        assert_matches!(error, Error::NoFiles);
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0);
    }
}
