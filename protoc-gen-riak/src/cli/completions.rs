//! `protoc-gen-riak completions`: prints scripts for command-line completion in shells.

use std::ffi::OsString;
use std::fmt::Write as _;

use super::report::ErrorFormat;
use super::{COMMANDS, Failure, print_result};
use crate::settings::SETTINGS;

/// Runs the command.
pub(super) fn run(args: &[OsString]) -> Result<(), Failure> {
    let shell = match args {
        [shell] => shell.to_string_lossy(),
        _ => return Err(Failure::Usage("name one shell: bash, zsh or fish".to_owned())),
    };
    match &*shell {
        "bash" => print_result(&bash()),
        "zsh" => print_result(&zsh()),
        "fish" => print_result(&fish()),
        other => Err(Failure::Usage(format!("there are no completions for {other}, only for bash, zsh and fish"))),
    }
}

/// The kind of value that a flag takes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum FlagValue {
    Directory,
    File,
    OneOf(&'static [&'static str]),
    Text,
    /// The flag takes no value.
    Absent,
}

struct Flag {
    name: String,
    value: FlagValue,
    help: &'static str,
}

fn flags() -> Vec<Flag> {
    let command_flags = [
        ("include", FlagValue::Directory, "search imports here, as -I"),
        ("out", FlagValue::Directory, "write to this directory, as -o"),
        ("check", FlagValue::Absent, "write nothing, and fail if the output is outdated"),
        ("format", FlagValue::OneOf(&["text", "json"]), "how the command codes prints its table"),
        ("error-format", FlagValue::OneOf(&ErrorFormat::NAMES), "how errors are printed"),
    ];
    let command_flags = command_flags.map(|(name, value, help)| Flag { name: name.to_owned(), value, help });
    let settings = SETTINGS.iter().map(|setting| {
        let value = match setting.value {
            "BOOL" => FlagValue::OneOf(&["true", "false"]),
            value if value.starts_with("FILE") => FlagValue::File,
            _ => FlagValue::Text,
        };
        Flag { name: setting.name.replace('_', "-"), value, help: setting.help }
    });
    command_flags.into_iter().chain(settings).collect()
}

fn bash() -> String {
    let flags = flags();
    let mut cases = String::new();
    for flag in &flags {
        let words = match flag.value {
            FlagValue::Directory => "-d".to_owned(),
            FlagValue::File => "-f".to_owned(),
            FlagValue::OneOf(words) => format!("-W '{}'", words.join(" ")),
            FlagValue::Text => "-W ''".to_owned(),
            FlagValue::Absent => continue,
        };
        let _ = writeln!(cases, "        --{}) COMPREPLY=($(compgen {words} -- \"$word\")); return ;;", flag.name);
    }
    let names: Vec<String> = flags.iter().map(|flag| format!("--{}", flag.name)).collect();
    format!(
        "_protoc_gen_riak() {{
    local word=${{COMP_WORDS[COMP_CWORD]}}
    if [ \"$COMP_CWORD\" = 1 ]; then
        COMPREPLY=($(compgen -W '{}' -- \"$word\"))
        return
    fi
    case ${{COMP_WORDS[COMP_CWORD-1]}} in
        -I|-o) COMPREPLY=($(compgen -d -- \"$word\")); return ;;
{cases}    esac
    case $word in
        -*) COMPREPLY=($(compgen -W '{}' -- \"$word\")) ;;
        *) COMPREPLY=($(compgen -f -- \"$word\")) ;;
    esac
}}
complete -o filenames -F _protoc_gen_riak protoc-gen-riak
",
        COMMANDS.join(" "),
        names.join(" ")
    )
}

fn zsh() -> String {
    let mut specs = String::new();
    for flag in flags() {
        let action = match flag.value {
            FlagValue::Directory => ":directory:_files -/".to_owned(),
            FlagValue::File => ":file:_files".to_owned(),
            FlagValue::OneOf(words) => format!(":value:({})", words.join(" ")),
            FlagValue::Text => ":value:".to_owned(),
            FlagValue::Absent => String::new(),
        };
        // Brackets and colons are separators in this syntax.
        let help = flag.help.replace(['[', ']', ':'], "").replace('\'', "’");
        let _ = writeln!(specs, "    '*--{}[{help}]{action}' \\", flag.name);
    }
    format!(
        "#compdef protoc-gen-riak
_arguments \\
    '1:command:({})' \\
    '*-I+[search imports here]:directory:_files -/' \\
    '-o+[write to this directory]:directory:_files -/' \\
{specs}    '*:schema:_files'
",
        COMMANDS.join(" ")
    )
}

fn fish() -> String {
    let mut script = format!(
        "complete -c protoc-gen-riak -n __fish_use_subcommand -f -a '{}'\n\
         complete -c protoc-gen-riak -s I -x -a '(__fish_complete_directories)' -d 'search imports here'\n\
         complete -c protoc-gen-riak -s o -x -a '(__fish_complete_directories)' -d 'write to this directory'\n",
        COMMANDS.join(" ")
    );
    for flag in flags() {
        let value = match flag.value {
            FlagValue::Directory => "-x -a '(__fish_complete_directories)'".to_owned(),
            FlagValue::File => "-r".to_owned(),
            FlagValue::OneOf(words) => format!("-x -a '{}'", words.join(" ")),
            FlagValue::Text => "-x".to_owned(),
            FlagValue::Absent => String::new(),
        };
        let help = flag.help.replace('\'', "’");
        let _ = writeln!(script, "complete -c protoc-gen-riak -l {} {value} -d '{help}'", flag.name);
    }
    script
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the completions of bash for the last word of a command line.
    #[cfg(unix)]
    fn bash_completions(line: &[&str]) -> Vec<String> {
        let words = line.iter().map(|word| format!("'{word}'")).collect::<Vec<_>>().join(" ");
        let script = format!(
            "{}\nCOMP_WORDS=({words}); COMP_CWORD={}; _protoc_gen_riak; printf '%s\\n' \"${{COMPREPLY[@]}}\"",
            bash(),
            line.len() - 1
        );
        let output = std::process::Command::new("bash").args(["--norc", "-c", &script]).output().unwrap();
        assert!(output.stderr.is_empty(), "{}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).unwrap().split_whitespace().map(str::to_owned).collect()
    }

    #[cfg(unix)]
    #[test]
    fn bash_completes_commands_flags_and_values() {
        assert_eq!(bash_completions(&["protoc-gen-riak", "g"]), ["generate"]);
        assert_eq!(bash_completions(&["protoc-gen-riak", "generate", "--bo"]), ["--boxed", "--borrowed"]);
        assert_eq!(bash_completions(&["protoc-gen-riak", "generate", "--borrowed", "f"]), ["false"]);
        assert_eq!(bash_completions(&["protoc-gen-riak", "codes", "--error-format", ""]), ErrorFormat::NAMES);
    }

    #[test]
    fn each_script_has_every_setting() {
        for script in [bash(), zsh(), fish()] {
            for setting in SETTINGS {
                let name = setting.name.replace('_', "-");
                assert!(script.contains(&name), "{name} is not in\n{script}");
            }
        }
    }
}
