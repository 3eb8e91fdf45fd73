//! Tests how files are found, and the list of files that were read.

use std::path::Path;

use crate::source::{Files, fixtures, rounds};
use fastrand::Rng;
use protoc_gen_riak::source::{Sources, load};

const SCHEMA_A: &str = "syntax = \"proto3\";\nimport \"sub/b.proto\";\nmessage A { B b = 1; }";
const SCHEMA_B: &str =
    "syntax = \"proto3\";\nimport \"google/protobuf/empty.proto\";\nmessage B { google.protobuf.Empty e = 1; }";

fn names(set: &protoc_gen_riak::descriptor::FileDescriptorSet) -> Vec<String> {
    set.file.iter().map(|file| file.name().to_owned()).collect()
}

#[test]
fn imports_come_first_and_every_file_read_is_reported() {
    let files = Files::new(&[("a.proto", SCHEMA_A), ("sub/b.proto", SCHEMA_B)]);
    let loaded = load(&Sources {
        include: vec![files.dir().to_owned()],
        files: vec![files.dir().join("a.proto")],
        ..Sources::default()
    })
    .unwrap();
    assert_eq!(names(&loaded.set), ["google/protobuf/empty.proto", "sub/b.proto", "a.proto"]);
    assert_eq!(loaded.to_generate, ["a.proto"]);
    assert_eq!(loaded.read, [files.dir().join("a.proto"), files.dir().join("sub/b.proto")]);
    assert_eq!(loaded.shown["sub/b.proto"], files.dir().join("sub/b.proto").display().to_string());
}

/// Asserts that the name of a file is `a.proto` for these paths.
#[track_caller]
fn assert_named_a_proto(include: &Path, file: &Path) {
    let sources = Sources { include: vec![include.to_owned()], files: vec![file.to_owned()], ..Sources::default() };
    let paths = format!("{} in {}", file.display(), include.display());
    let loaded = load(&sources).unwrap_or_else(|errors| panic!("{paths}: {errors}"));
    assert_eq!(loaded.to_generate, ["a.proto"], "{paths}");
}

#[test]
fn file_has_one_name_for_all_paths_to_it() {
    let files = Files::new(&[("a.proto", SCHEMA_A), ("sub/b.proto", SCHEMA_B)]);
    let dir = files.dir();
    assert_named_a_proto(&dir.join("."), &dir.join("a.proto"));
    assert_named_a_proto(dir, &dir.join("./a.proto"));
    assert_named_a_proto(dir, &dir.join("sub/../a.proto"));
    assert_named_a_proto(&dir.join("sub/.."), &dir.join("a.proto"));
    // The name in import statements is also accepted.
    assert_named_a_proto(dir, Path::new("a.proto"));
}

#[cfg(unix)]
#[test]
fn a_file_has_one_name_through_a_symbolic_link() {
    let files = Files::new(&[("a.proto", SCHEMA_A), ("sub/b.proto", SCHEMA_B)]);
    let other = tempfile::tempdir().unwrap();
    let link = other.path().join("link");
    std::os::unix::fs::symlink(files.dir(), &link).unwrap();
    assert_named_a_proto(&link, &files.dir().join("a.proto"));
    assert_named_a_proto(files.dir(), &link.join("a.proto"));
}

#[test]
fn files_that_cannot_be_named_or_read_are_errors() {
    let not_utf_8 = b"syntax = \"proto3\";\nimport \"\xff\";";
    let files = Files::new(&[
        ("one/a.proto", SCHEMA_B.as_bytes()),
        ("two/a.proto", SCHEMA_B.as_bytes()),
        ("bad/b.proto", not_utf_8),
    ]);
    let error = |include: &[&str], file: &str| {
        let errors = load(&Sources {
            include: include.iter().map(|dir| files.dir().join(dir)).collect(),
            files: vec![files.dir().join(file)],
            ..Sources::default()
        })
        .unwrap_err();
        assert_eq!(errors.len(), 1);
        files.shown(&errors.as_slice()[0])
    };
    assert_eq!(
        error(&["one"], "two/a.proto"),
        "two/a.proto: the file is in no include directory (searched: `one`): add the directory to which its imports \
         are relative"
    );
    assert_eq!(
        error(&["one", "two"], "two/a.proto"),
        "two/a.proto: the file is hidden by `one/a.proto`, which has the same name in an include directory that comes first: name that one, or change the order of the directories"
    );
    assert!(error(&["one"], "one/none.proto").starts_with("one/none.proto: the file cannot be read: "));
    let sources = Sources {
        include: vec![files.dir().join("one"), files.dir().join("oen")],
        files: vec!["none.proto".into()],
        ..Sources::default()
    };
    assert_eq!(
        files.shown(&load(&sources).unwrap_err().as_slice()[0]),
        "none.proto: the file does not exist, nor is it in an include directory (searched: `one`, `oen`, which does not exist): correct the name, or add the directory that holds it"
    );
    assert_eq!(error(&["one"], "one"), "one: the file is not a file: name a `.proto` file");
    assert_eq!(error(&["bad"], "bad/b.proto"), "bad/b.proto: the file is not UTF-8 text in line 2: save it as UTF-8");
    std::fs::write(files.dir().join("bad/b.proto"), b"syntax = \"proto3\";\nmessage Caf\xe9 {}").unwrap();
    assert_eq!(error(&["bad"], "bad/b.proto"), "bad/b.proto: the file is not UTF-8 text in line 2: save it as UTF-8");
    let utf_16: Vec<u8> = "\u{feff}syntax = \"é\";".encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::write(files.dir().join("bad/b.proto"), utf_16).unwrap();
    assert!(error(&["bad"], "bad/b.proto").starts_with("bad/b.proto:1:10: "));
}

#[test]
fn a_comment_that_hides_the_rest_of_the_file_is_an_error() {
    let errors = |text: &str| Files::new(&[("a.proto", text)]).errors();
    assert_eq!(
        errors("syntax = \"proto3\";\r// A.\rmessage A {}\r"),
        ["a.proto:1:20: this comment hides the rest of the file, because lines end with only a carriage return: save \
          it with line feeds"]
    );
    for text in [
        "syntax = \"proto3\";\r/* A. */\rmessage A {}\r// end\r",
        "syntax = \"proto3\";\r/* See https://a.org:\r it is old. */\r",
        "// A.\r\nsyntax = \"proto3\";\r\n",
        "",
    ] {
        assert_eq!(errors(text), [""; 0], "{text}");
    }
}

#[test]
fn a_file_that_is_not_utf_8_causes_a_warning() {
    let warnings = |text: &[u8]| {
        let files = Files::new(&[("a.proto", text)]);
        files.load().unwrap().notices.iter().map(|warning| files.shown(warning)).collect::<Vec<_>>()
    };
    // "é" in Latin-1, "名称" in GBK, and "名" in Shift-JIS.
    for bytes in [&b"\xe9"[..], b"\xc3\xfb\xb3\xc6", b"\x96\xbc"] {
        assert_eq!(
            warnings(&[b"syntax = \"proto3\";\n// ", bytes, b".\nmessage A {}\n"].concat()),
            ["a.proto:2:4: this file is not UTF-8, so some characters of its comments are lost in the documentation: \
              save it as UTF-8"]
        );
    }
    assert_eq!(warnings("syntax = \"proto3\"; // 名称, é".as_bytes()), [""; 0]);
    for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
        let utf_16: Vec<u8> = "\u{feff}syntax = \"proto3\"; // 名称".encode_utf16().flat_map(to_bytes).collect();
        assert_eq!(warnings(&utf_16), [""; 0]);
        let without_mark = Files::new(&[("a.proto", &utf_16[2..40])]).errors();
        assert_eq!(
            without_mark,
            ["a.proto: the file is not UTF-8 text, and has no byte order mark of UTF-16: save it as UTF-8"]
        );
    }
}

#[test]
fn built_in_texts_replace_missing_files() {
    let files = Files::new(&[("a.proto", SCHEMA_A)]);
    let sources = Sources {
        include: vec![files.dir().to_owned()],
        files: files.paths(),
        builtin: &[("sub/b.proto", SCHEMA_B), ("a.proto", "not read")],
        ..Sources::default()
    };
    let loaded = load(&sources).unwrap();
    assert_eq!(names(&loaded.set), ["google/protobuf/empty.proto", "sub/b.proto", "a.proto"]);
    assert_eq!(loaded.read, files.paths());
    assert_eq!(loaded.shown["sub/b.proto"], "sub/b.proto");
}

#[test]
fn no_files_give_an_empty_set() {
    let loaded = load(&Sources::default()).unwrap();
    assert_eq!(loaded.set.file.len(), 0);
    assert_eq!(loaded.to_generate, [""; 0]);
}

/// Damaged files may cause errors, but no panic.
#[test]
fn damaged_files_never_panic() {
    let mut random = Rng::with_seed(0xdead_beef_5eed);
    for name in ["comments.proto", "proto2.proto", "proto3.proto", "bom.proto"] {
        let whole = std::fs::read(fixtures("good").join(name)).unwrap();
        for round in 0..rounds(12) {
            let mut bytes = whole.clone();
            if round % 2 == 0 {
                bytes.truncate(random.usize(..whole.len()));
            }
            for _ in 0..random.usize(..4) {
                if bytes.is_empty() {
                    break;
                }
                let at = random.usize(..bytes.len());
                match random.usize(..4) {
                    0 => bytes[at] = b"{}[]();=.\"'/*<>-\n"[random.usize(..17)],
                    1 => bytes[at] = random.u8(..),
                    2 => {
                        bytes.remove(at);
                    }
                    _ => {
                        let from = random.usize(..bytes.len());
                        let to = (from + random.usize(..40)).min(bytes.len());
                        let piece = bytes[from..to].to_vec();
                        bytes.splice(at..at, piece);
                    }
                }
            }
            let files = Files::new(&[("damaged.proto", &bytes)]);
            let result = load(&Sources {
                include: vec![files.dir().to_owned(), fixtures("good")],
                files: files.paths(),
                ..Sources::default()
            });
            if let Err(errors) = result {
                assert!(!errors.is_empty());
                for error in &errors {
                    assert!(!error.message.contains("refuses"), "{error}\n{}", String::from_utf8_lossy(&bytes));
                }
            }
        }
    }
}
