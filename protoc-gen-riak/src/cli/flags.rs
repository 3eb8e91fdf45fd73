//! Flags of the commands that read schemas.
//!
//! A flag is accepted as `--key value` and as `--key=value`, with `-` or `_` inside its name.

use std::ffi::OsString;
use std::path::PathBuf;

use super::Failure;
use super::report::ErrorFormat;
use crate::Config;

/// The parsed arguments of a command.
#[derive(Default)]
pub(super) struct Flags {
    pub(super) config: Config,
    pub(super) include: Vec<PathBuf>,
    pub(super) files: Vec<PathBuf>,
    pub(super) out: Option<PathBuf>,
    /// Whether to compare the output directory with the code, instead of writing to it.
    pub(super) check: bool,
    pub(super) format: Option<String>,
    pub(super) error_format: ErrorFormat,
}

impl Flags {
    /// Parses a command's arguments.
    pub(super) fn parse(args: &[OsString]) -> Result<Self, Failure> {
        let mut flags = Self::default();
        let mut args = args.iter();
        let mut options_ended = false;
        while let Some(arg) = args.next() {
            let text = arg.to_string_lossy();
            if options_ended || !text.starts_with('-') || text == "-" {
                flags.files.push(arg.into());
                continue;
            }
            if text == "--" {
                options_ended = true;
                continue;
            }
            if text == "--check" {
                flags.check = true;
                continue;
            }
            let Some(text) = arg.to_str() else {
                let text = format!("{text} is not UTF-8: write the value as an argument of its own");
                return Err(Failure::Usage(text));
            };
            let (name, attached) = split_flag(text);
            let value = attached.map(OsString::from).or_else(|| args.next().cloned());
            flags.set(name, value)?;
        }
        if flags.files.is_empty() {
            return Err(Failure::Usage("no .proto files were named".to_owned()));
        }
        Ok(flags)
    }

    /// Records the value of a flag that cannot have several values, and returns it.
    fn single_value(&mut self, name: &str, value: OsString) -> OsString {
        self.config.settings.single_values.record(name, &value.to_string_lossy());
        value
    }

    fn set(&mut self, name: &str, value: Option<OsString>) -> Result<(), Failure> {
        let required_value = || {
            let value = value.clone().filter(|value| !value.is_empty());
            value.ok_or_else(|| Failure::Usage(format!("{name} has no value")))
        };
        match name {
            "-I" | "--include" | "--proto_path" => self.include.push(required_value()?.into()),
            "-o" | "--out" => self.out = Some(self.single_value("out", required_value()?).into()),
            "--format" => self.format = Some(self.single_value("format", required_value()?).to_string_lossy().into()),
            "--error-format" | "--error_format" => {
                let format = self.single_value("error_format", required_value()?);
                self.error_format = ErrorFormat::parse(&format.to_string_lossy())?;
            }
            _ => {
                let key = name.trim_start_matches('-').replace('-', "_");
                // A missing value is passed as an empty value, which is an error for every setting. For an unknown
                // setting, the error is about its name.
                self.config.settings.set(&key, value.unwrap_or_default())?;
            }
        }
        Ok(())
    }
}

/// Splits a flag into its name and the value attached to it.
fn split_flag(text: &str) -> (&str, Option<&str>) {
    if text.starts_with("--") {
        return match text.split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None => (text, None),
        };
    }
    // The value may follow a short flag without a space: -Iproto.
    match text.char_indices().nth(2) {
        Some((at, _)) => (&text[..at], Some(text[at..].trim_start_matches('='))),
        None => (text, None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(args: &[&str]) -> Result<Flags, String> {
        let args: Vec<OsString> = args.iter().map(OsString::from).collect();
        Flags::parse(&args).map_err(|failure| match failure {
            Failure::Usage(text) => text,
            Failure::Run(error) => error.to_string(),
        })
    }

    #[test]
    fn values_may_be_attached_to_a_flag_or_follow_it() {
        let flags = parse(&["-Ia", "-I", "b", "--out=c", "--client-feature", "x", "d.proto", "--", "-e"]).ok().unwrap();
        assert_eq!(flags.include, [PathBuf::from("a"), PathBuf::from("b")]);
        assert_eq!(flags.out, Some(PathBuf::from("c")));
        assert_eq!(flags.files, [PathBuf::from("d.proto"), PathBuf::from("-e")]);
    }

    #[test]
    fn usage_errors_are_described() {
        for flag in ["-I", "--include", "-o", "--out", "--format", "--error-format"] {
            assert_eq!(parse(&["a.proto", flag]).err().unwrap(), format!("{flag} has no value"));
            // An empty argument, as from `"$OUT"` if the variable is not set.
            assert_eq!(parse(&[flag, "", "a.proto"]).err().unwrap(), format!("{flag} has no value"));
        }
        assert_eq!(parse(&["-Ia"]).err().unwrap(), "no .proto files were named");
        let refused = |args: &[&str]| parse(args).err().unwrap();
        assert!(refused(&["--clients=true", "a.proto"]).contains("did you mean client?"));
        assert!(refused(&["a.proto", "--clients"]).contains("did you mean client?"));
        assert_eq!(refused(&["a.proto", "--client-feature"]), "client_feature: has no value");
    }
}
