//! The links and paths in the documentation exist.

use std::fs;
use std::path::{Path, PathBuf};

/// Returns the targets of a page's links, as in `[text](target)` and `[name]: target`.
fn links(text: &str) -> impl Iterator<Item = &str> {
    let inline = text.split("](").skip(1).filter_map(|rest| rest.split(')').next());
    let named = text.lines().filter(|line| line.starts_with('[')).filter_map(|line| line.split("]: ").nth(1));
    inline.chain(named)
}

/// Reports whether a page has a heading with this anchor.
fn has_anchor(text: &str, anchor: &str) -> bool {
    text.lines().filter(|line| line.starts_with('#')).any(|heading| {
        let heading = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
        heading.chars().filter(|char| char.is_alphanumeric() || "-_".contains(*char)).eq(anchor.chars())
    })
}

/// Returns all pages with their texts.
fn pages() -> Vec<(PathBuf, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut pages: Vec<PathBuf> = fs::read_dir(root.join("docs")).unwrap().map(|entry| entry.unwrap().path()).collect();
    pages.extend(["ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"].map(|name| root.join(name)));
    pages.extend(["benchmarks", "examples"].map(|folder| root.join(folder).join("README.md")));
    let rustdoc = ["runtime/riak-client/src/config/advanced-options.md", "riak-derive/src/from_prost.md"];
    pages.extend(rustdoc.map(|page| root.join(page)));
    let packages =
        ["", "protoc-gen-riak", "protoc-gen-riak/codegen", "riak-derive", "runtime", "runtime/riak-client", "tests"];
    pages.extend(packages.map(|package| root.join(package).join("README.md")));
    pages.into_iter().map(|page| (page.clone(), fs::read_to_string(page).unwrap())).collect()
}

#[test]
fn every_link_has_a_target() {
    for (page, text) in pages() {
        for link in links(&text).filter(|link| !link.starts_with("https://")) {
            let link_and_page = format!("{link} in {}", page.display());
            let (path, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if path.is_empty() { page.clone() } else { page.parent().unwrap().join(path) };
            assert!(target.exists(), "there is no {link_and_page}");
            assert!(
                anchor.is_empty() || has_anchor(&fs::read_to_string(target).unwrap(), anchor),
                "there is no heading for {link_and_page}"
            );
        }
    }
}

#[test]
fn the_paths_in_the_architecture_exist() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let map = fs::read_to_string(root.join("ARCHITECTURE.md")).unwrap();
    let (_, table) = map.split_once("| to change | open |").unwrap();
    let (table, _) = table.split_once("\n## ").unwrap();
    let paths: Vec<&str> = table.split('`').skip(1).step_by(2).filter(|path| path.contains('/')).collect();
    assert!(paths.len() > 15, "{paths:?}");
    for path in paths {
        assert!(root.join(path).exists(), "there is no {path}");
    }
}

/// This project has not registered the names that this test searches for. If somebody else registered them, readers
/// would install the wrong software.
#[test]
fn no_page_refers_to_a_name_that_is_not_registered() {
    for (page, text) in pages() {
        let page = page.display();
        for place in ["github.com/protoc-gen-riak", "docs.rs/riak", "docs.rs/protoc-gen-riak", "git clone"] {
            assert!(!text.contains(place), "{place} in {page}");
        }
        let installed = text.lines().filter_map(|line| line.split_once("cargo install ")).map(|(_, package)| package);
        for package in installed {
            assert!(
                !package.contains("riak") || package.contains("--path") || package.contains("--git"),
                "{package} in {page}"
            );
        }
        let is_versioned = text.contains("riak = \"0.1\"") || text.contains("{ version = \"0.1\"");
        assert!(!is_versioned || text.contains("ot on crates.io yet"), "{page}");
    }
}

#[test]
fn documented_rust_versions_match_the_manifest() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let manifest = fs::read_to_string(root.join("Cargo.toml")).unwrap();
    let version = manifest.lines().find_map(|line| line.strip_prefix("rust-version = ")).unwrap();
    let expected = format!("Rust {}", version.trim_matches('"'));
    for (page, text) in pages() {
        for (at, _) in text.match_indices("Rust 1.") {
            assert!(text[at..].starts_with(&expected), "{} does not name {expected}", page.display());
        }
    }
    for page in ["README.md", "docs/client.md"] {
        assert!(fs::read_to_string(root.join(page)).unwrap().contains(&expected), "{page} does not name {expected}");
    }
}
