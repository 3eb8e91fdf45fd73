//! [`Error`]: the error of a run of the generator.
//!
//! Invariant: every error except [`Error::Write`] is reported before any output file is written.

use std::path::PathBuf;
use std::{fmt, io};

use crate::printable::{printable, shortened};
use crate::{Diagnostics, snippet};

/// The error of a run of the generator.
///
/// `Debug` prints the same text as `Display`, with the line of the schema below each error, because a build script's
/// `main` prints its error with `Debug`.
#[non_exhaustive]
pub enum Error {
    /// All errors in the schemas, with their positions.
    Schema(Diagnostics),
    /// A setting does not exist, or does not accept this value.
    Parameter {
        /// The name of the setting.
        name: String,
        /// The description of the problem, with a valid alternative.
        message: String,
    },
    /// A file could not be read.
    Read {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        error: io::Error,
    },
    /// A file could not be written.
    Write {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        error: io::Error,
    },
    /// A second run in a build script would replace the root module of an earlier run.
    Overwritten {
        /// The root module.
        path: PathBuf,
        /// The names of the files that the root module would no longer declare.
        lost: Vec<String>,
    },
    /// Files in the output directory would be overwritten, but no generator has written them. No file was written.
    NotGenerated {
        /// The files that would be overwritten.
        paths: Vec<PathBuf>,
    },
    /// There is no output directory: `OUT_DIR` is set only in build scripts.
    NoOutDir,
    /// No files were named.
    NoFiles,
    /// The input from `protoc` is not a code generation request.
    Request {
        /// The description of the problem.
        message: String,
    },
    /// The generator emitted invalid Rust code. This is a bug of the generator.
    Emit {
        /// The generated file.
        file: String,
        /// The error of the Rust parser.
        message: String,
    },
}

impl Error {
    pub(crate) fn parameter(name: &str, message: impl Into<String>) -> Self {
        Self::Parameter { name: name.to_owned(), message: message.into() }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match self {
            Self::Schema(errors) => return errors.fmt(f),
            Self::Parameter { name, message } => format!("{name}: {message}"),
            Self::Read { path, error } => format!("{}: cannot be read: {error}", path.display()),
            Self::Write { path, error } => format!("{}: cannot be written: {error}", path.display()),
            Self::Overwritten { path, lost } => format!(
                "{}: an earlier call in this build script wrote it, and it would no longer declare {}: name all \
                 files in one call, or give each call a directory of its own with `out_dir`",
                path.display(),
                lost.join(", ")
            ),
            Self::NotGenerated { paths } => format!(
                "nothing was written, because this would overwrite files without the mark @generated: {}. Write to a \
                 directory for generated code only, or delete these files",
                paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join(", ")
            ),
            Self::NoOutDir => {
                "no output directory: call `out_dir`, or run in a build script, where OUT_DIR is set".to_owned()
            }
            Self::NoFiles => {
                "no .proto files were named: name at least one; if you use a pattern, check that it matches a file"
                    .to_owned()
            }
            Self::Request { message } => format!("standard input is not a usable CodeGeneratorRequest: {message}"),
            Self::Emit { file, message } => {
                format!("{file}: the generated text is not valid Rust ({message}): please report this")
            }
        };
        f.write_str(&printable(&shortened(&text)))
    }
}

/// If `main` of a build script returns an error, Rust prints the error with `Debug`.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Schema(errors) => write!(f, "\n{}", snippet::with_snippets(errors)),
            _ => write!(f, "\n{self}"),
        }
    }
}

// There is no `source`, because the text already contains the text of the cause.
impl std::error::Error for Error {}

impl From<Diagnostics> for Error {
    fn from(errors: Diagnostics) -> Self {
        Self::Schema(errors)
    }
}
