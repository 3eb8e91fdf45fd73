//! Tests that the commands for `protoc` in the README and in `docs/generating.md` generate the same code as a build
//! script, whose code the programs of the manual are tested with.
#![cfg(unix)]

use std::path::Path;
use std::process::{Command, Output};
use std::{env, fs};

use protoc_gen_riak::{Config, OutputFile};

fn page(path: &str) -> String {
    fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(path)).unwrap()
}

/// Returns the page's first code block that has this language and contains `part`.
fn block<'p>(page: &'p str, language: &str, part: &str) -> &'p str {
    let begin = format!("```{language}\n");
    let mut blocks = page.split(&begin).skip(1).filter_map(|rest| rest.split("```").next());
    blocks.find(|block| block.contains(part)).unwrap_or_else(|| panic!("the page has no {part}"))
}

/// Runs commands of a page in `dir`, with the plugin and `protoc` installed.
fn run_commands(commands: &str, dir: &Path) -> Output {
    // Cargo has already built the plugin.
    let plugin = env!("CARGO_BIN_EXE_protoc-gen-riak").as_ref();
    let protoc = protoc_bin_vendored::protoc_bin_path().unwrap();
    let programs = [plugin, &*protoc].map(|program: &Path| program.parent().unwrap().to_owned());
    let path = env::join_paths(programs.into_iter().chain(env::split_paths(&env::var_os("PATH").unwrap()))).unwrap();
    let includes = protoc_bin_vendored::include_path().unwrap();
    let commands = commands.replace("protoc --", &format!("protoc -I {} --", includes.display()));
    Command::new("sh").args(["-ec", &commands]).env("PATH", path).env("TMPDIR", dir).current_dir(dir).output().unwrap()
}

/// Runs a page's commands for `protoc` in `dir`, and checks that they write the `expected` files.
fn assert_commands_generate(page: &str, dir: &Path, expected: &[OutputFile]) {
    let (install, commands) = block(page, "sh", "--riak_out").split_once('\n').unwrap();
    assert!(install.starts_with("cargo install"), "{install}");
    let output = run_commands(commands, dir);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    assert!(expected.len() > 2);
    for module in expected {
        let text = fs::read_to_string(dir.join("src/generated").join(&module.name)).unwrap();
        assert!(text == module.text, "{} differs", module.name);
    }
}

#[test]
fn the_commands_for_protoc_give_the_code_of_the_build_script() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("proto/thermostat.proto");
    fs::create_dir(dir.path().join("proto")).unwrap();
    fs::write(&file, block(&page("docs/your-own-protocol.md"), "proto", "service Thermostat")).unwrap();

    let expected = Config::new().generate(&[&file], &[dir.path().join("proto")]).unwrap();
    let page = page("docs/generating.md");
    assert_commands_generate(&page, dir.path(), &expected);

    let check = || run_commands(block(&page, "sh", "diff -r"), dir.path());
    assert!(check().status.success(), "{:?}", check());
    let generated = dir.path().join("src/generated");
    fs::rename(generated.join("thermostat.rs"), generated.join("old.rs")).unwrap();
    let output = check();
    let differences = String::from_utf8(output.stdout).unwrap();
    assert!(!output.status.success() && differences.contains("thermostat.rs") && differences.contains("old.rs"));
}

#[test]
fn the_commands_in_the_readme_give_the_code_of_its_build_script() {
    let dir = tempfile::tempdir().unwrap();
    let expected = Config::new().only("RiakKv.Get").generate(&["riak_services.proto"], &[dir.path()]).unwrap();
    assert_commands_generate(&page("README.md"), dir.path(), &expected);
}
