//! Tests that the commands for `protoc` in `docs/generating.md` generate the code that a program in
//! `docs/your-own-protocol.md` uses.

use std::process::Command;
use std::{env, fs};

use protoc_gen_riak::Config;

/// Returns the page's first code block that has this language and contains `part`.
fn block<'p>(page: &'p str, language: &str, part: &str) -> &'p str {
    let begin = format!("```{language}\n");
    let mut blocks = page.split(&begin).skip(1).filter_map(|rest| rest.split("```").next());
    blocks.find(|block| block.contains(part)).unwrap_or_else(|| panic!("the page has no {part}"))
}

#[cfg(unix)]
#[test]
fn the_commands_for_protoc_give_the_code_of_the_build_script() {
    let docs = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs");
    let page = |name: &str| fs::read_to_string(docs.join(name)).unwrap();
    let (generating, protocol) = (page("generating.md"), page("your-own-protocol.md"));
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("proto/thermostat.proto");
    fs::create_dir(dir.path().join("proto")).unwrap();
    fs::write(&file, block(&protocol, "proto", "service Thermostat")).unwrap();

    // Cargo has already built the plugin.
    let plugin = env!("CARGO_BIN_EXE_protoc-gen-riak").as_ref();
    let protoc = protoc_bin_vendored::protoc_bin_path().unwrap();
    let programs = [plugin, &*protoc].map(|program: &std::path::Path| program.parent().unwrap().to_owned());
    let path = env::join_paths(programs.into_iter().chain(env::split_paths(&env::var_os("PATH").unwrap()))).unwrap();
    let (install, commands) = block(&generating, "sh", "--riak_out").split_once('\n').unwrap();
    assert!(install.starts_with("cargo install"), "{install}");
    let commands = commands
        .replace("-I proto ", &format!("-I proto -I {} ", protoc_bin_vendored::include_path().unwrap().display()));
    let output =
        Command::new("sh").args(["-ec", &commands]).env("PATH", path).current_dir(dir.path()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let expected = Config::new().generate(&[&file], &[dir.path().join("proto")]).unwrap();
    assert!(expected.len() > 2);
    for module in expected {
        let text = fs::read_to_string(dir.path().join("src/generated").join(&module.name)).unwrap();
        assert!(text == module.text, "{} differs", module.name);
    }
}
