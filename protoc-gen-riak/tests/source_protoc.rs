//! Tests that the built-in parser and `protoc` produce the same descriptors, positions and comments.

use std::path::{Path, PathBuf};

use fastrand::Rng;
use protobuf::Message as _;
use protoc_gen_riak::descriptor::{FileDescriptorProto, FileDescriptorSet};
use protoc_gen_riak::source::{Sources, load};
use riak_wire::Message as _;

use crate::generating::{Schemas, riak_schemas};
use crate::source::{Files, NULL_DEVICE, fixtures, protoc, protoc_descriptors, rounds};

fn load_without_protoc(include: &Path, files: &[PathBuf]) -> FileDescriptorSet {
    let loaded = load(&Sources { include: vec![include.to_owned()], files: files.to_vec(), ..Sources::default() });
    loaded.unwrap_or_else(|errors| panic!("{errors}")).set
}

/// Returns a descriptor as text, without positions. The text does not depend on the order of unknown fields.
fn descriptor_text(file: &FileDescriptorProto) -> String {
    let mut file = protobuf::descriptor::FileDescriptorProto::parse_from_bytes(&file.encode_to_vec()).unwrap();
    file.source_code_info.clear();
    protobuf::text_format::print_to_string_pretty(&file)
}

/// Compares descriptors. Ignores differences that protobuf allows: the order of unknown fields, and equivalent
/// encodings.
fn assert_same(ours: &FileDescriptorProto, theirs: &FileDescriptorProto) {
    let name = ours.name();
    let locations = |file: &FileDescriptorProto| -> Vec<String> {
        let locations = file.source_code_info().location.iter();
        locations.map(|location| format!("{location:?}")).collect()
    };
    let (our_locations, their_locations) = (locations(ours), locations(theirs));
    for (index, (ours, theirs)) in our_locations.iter().zip(&their_locations).enumerate() {
        assert_eq!(ours, theirs, "{name}: location {index}");
    }
    assert_eq!(our_locations.len(), their_locations.len(), "{name}: locations");

    let (ours, theirs) = (descriptor_text(ours), descriptor_text(theirs));
    for (index, (ours, theirs)) in ours.lines().zip(theirs.lines()).enumerate() {
        assert_eq!(ours, theirs, "{name}: line {index} of the descriptor");
    }
    assert_eq!(ours.len(), theirs.len(), "{name}: descriptor");
}

/// Replaces CRLF by LF, as `protoc` does when it reads a file on Windows.
fn replace_crlf_in_comments(set: &mut FileDescriptorSet) {
    let infos = set.file.iter_mut().filter_map(|file| file.source_code_info.as_mut());
    for location in infos.flat_map(|info| &mut info.location) {
        let attached = location.leading_comments.iter_mut().chain(&mut location.trailing_comments);
        for comment in attached.chain(&mut location.leading_detached_comments) {
            *comment = comment.replace("\r\n", "\n");
        }
    }
}

fn compare_with_protoc(include: &Path, files: &[PathBuf]) {
    // By default, `protoc` drops options that are only for parsers.
    let [theirs, whole] = [&[][..], &["--retain_options"]].map(|args| protoc_descriptors(&[include], args, files));
    let mut ours = load_without_protoc(include, files);
    if cfg!(windows) {
        replace_crlf_in_comments(&mut ours);
    }
    let names = |set: &FileDescriptorSet| -> Vec<String> {
        let mut names: Vec<_> = set.file.iter().map(|file| file.name().to_owned()).collect();
        names.sort_unstable();
        names
    };
    assert_eq!(names(&ours), names(&theirs));
    for file in &ours.file {
        let before = ours.file.iter().take_while(|other| other.name() != file.name());
        let before: Vec<&str> = before.map(FileDescriptorProto::name).collect();
        for import in &file.dependency {
            assert!(before.contains(&import.as_str()), "{import} comes too late");
        }
        if file.source_code_info.is_none() {
            // Only the standard files have no source code info.
            assert!(file.name().starts_with("google/protobuf/"));
            continue;
        }
        let same = |other: &&FileDescriptorProto| other.name() == file.name();
        // The encoding of `protoc` depends on whether it drops options for parsers. Either encoding is accepted.
        let [theirs, whole] = [&theirs, &whole].map(|set| set.file.iter().find(same).unwrap());
        let is_whole =
            || file.source_code_info == whole.source_code_info && descriptor_text(file) == descriptor_text(whole);
        if file != theirs && !is_whole() {
            assert_same(file, theirs);
        }
    }
}

#[test]
fn fixtures_have_the_descriptors_of_protoc() {
    let include = fixtures("good");
    for name in [
        "comments.proto",
        "proto2.proto",
        "proto3.proto",
        "crlf.proto",
        "bom.proto",
        "shared.proto",
        "far_numbers.proto",
        "inf.proto",
        "inf_again.proto",
        "deeper/base.proto",
        "edition2023.proto",
        "edition2024.proto",
        "edition2026.proto",
        "options.proto",
    ] {
        compare_with_protoc(&include, &[include.join(name)]);
    }
}

/// `protoc` does not change the bytes that the escapes of a string stand for.
#[test]
fn strings_that_are_not_utf_8_keep_their_bytes() {
    let text = r#"syntax = "proto2"; import "google/protobuf/descriptor.proto";
        extend google.protobuf.FileOptions { optional string text = 50000; repeated bytes more = 50001; }
        option (text) = "caf \xff" '\xe9\n'; option (more) = "\xe9é";
        message A { optional bytes b = 1 [default = "\xe9\xfe"]; }"#;
    let files = Files::new(&[("a.proto", text)]);
    compare_with_protoc(files.dir(), &files.paths());
}

#[test]
fn json_names_and_defaults_equal_those_of_protoc() {
    let names = ["a_b", "aB", "new_", "__", "_1", "A_B"];
    let defaults = ["0.0", "1.5", "-100000", "1e15", "1e14", "0.0001", "0.00001", "1e300"];
    let names = names.iter().zip(1..).map(|(name, number)| format!("optional int32 {name} = {number};"));
    let defaults = defaults
        .iter()
        .zip(100..)
        .map(|(value, number)| format!("optional double d{number} = {number} [default = {value}];"));
    let fields: Vec<String> = names.chain(defaults).collect();
    let proto2 = format!("syntax = \"proto2\"; message A {{ {} }}", fields.join("\n"));
    let proto3 = "syntax = \"proto3\"; message B { int32 a = 1 [json_name = \"b\"]; int32 c = 2 [json_name = \"a\"]; }
        message C { option deprecated_legacy_json_field_conflicts = true; int32 a_b = 1; int32 aB = 2; }";
    let files = Files::new(&[("a.proto", proto2.as_str()), ("b.proto", proto3)]);
    compare_with_protoc(files.dir(), &files.paths());
}

#[test]
fn options_in_several_statements_are_merged() {
    let text = "syntax = \"proto2\";
        import \"google/protobuf/descriptor.proto\";
        extend google.protobuf.MessageOptions { optional Rule rule = 50000; }
        message Rule { optional string get = 1; optional string body = 2; repeated int32 more = 3; optional Rule in = 4; \
                       reserved \"was\"; }
        message A { option (rule) = { get: \"/a\" was: 1 more: 1 in { get: \"b\" } }; option (rule).body = \"*\";
                    option (rule).more = 2; option (rule).in.body = \"c\"; }";
    let files = Files::new(&[("a.proto", text)]);
    compare_with_protoc(files.dir(), &files.paths());
}

#[test]
fn files_compiled_together_have_the_descriptors_of_protoc() {
    let include = fixtures("good");
    let files = ["proto2.proto", "comments.proto", "proto3.proto"];
    let files: Vec<PathBuf> = files.iter().map(|name| include.join(name)).collect();
    compare_with_protoc(&include, &files);
}

#[test]
fn riaks_schemas_have_the_descriptors_of_protoc() {
    let riak = riak_schemas();
    compare_with_protoc(&riak.dir, &riak.files);
}

/// Files of the npm package `google-proto-files` that are not compared.
const SKIPPED_FILES: &[(&str, &str)] = &[
    ("google/protobuf/compiler/ruby/ruby_generated_code.proto", "imports a file by a name that the package lacks"),
    ("google/protobuf/compiler/ruby/ruby_generated_code_proto2.proto", "imports the same file"),
    ("google/protobuf/compiler/ruby/ruby_generated_pkg_implicit.proto", "has the names of another file"),
    ("google/protobuf/util/json_format_proto3.proto", "imports files that the package lacks"),
];

/// Compares all schemas of Google's interfaces: 8,051 files in version 5.0.3 of the npm package `google-proto-files`.
/// `GOOGLE_PUBLISHED_SCHEMAS` is the directory of the package.
#[test]
#[ignore = "needs the schemas that .ci/published-schemas fetches"]
fn googles_schemas_have_the_descriptors_of_protoc() {
    let include = PathBuf::from(std::env::var_os("GOOGLE_PUBLISHED_SCHEMAS").expect("GOOGLE_PUBLISHED_SCHEMAS is set"));
    let mut files = Schemas::in_dir(&include).files;
    assert_eq!(files.len(), 8051);
    files.retain(|path| !SKIPPED_FILES.iter().any(|(name, _)| path.ends_with(name)));
    assert_eq!(files.len(), 8051 - SKIPPED_FILES.len());
    compare_with_protoc(&include, &files);
}

/// The tokens of a file that uses most of the grammar.
const TOKENS: &str = r#"
syntax = "proto2" ; package p . qqq ; message A { optional int32 a = 1 ; ; optional A b = 2 [
deprecated = true ] ; oneof c { int32 d = 3 ; string e = 4 ; } message B { } repeated group G =
5 { optional bool h = 1 ; } map < int32 , A > m = 6 ; extensions 10 to 20 , 30 ; reserved 40 ,
41 to max ; reserved "x" , "y" ; } enum E { Z = 0 ; O = - 1 ; } extend A { optional int32 ext =
10 ; } service S { rpc M ( A ) returns ( stream A ) ; rpc N ( A ) returns ( A ) { option
deprecated = true ; } }
"#;

/// White space that may occur between tokens of one declaration.
const TOKEN_SEPARATORS: &[&str] = &["", " ", " ", " ", "\n", "\n  ", "\t"];

/// White space and comments that may occur between declarations.
const DECLARATION_SEPARATORS: &[&str] = &[
    " ",
    "\n",
    "\n\n",
    "\n \n",
    "// one\n",
    "//two\n",
    "  // three  \n",
    "\t//\n",
    "/* four */",
    "/*five\n * six\n seven*/",
    "/**/",
    "/* eight */\n",
    "\n/** nine\n   ten\n **/ ",
    "\r\n",
];

/// Returns a file with random comments and white space in all places where they are allowed.
fn with_random_comments(random: &mut Rng) -> String {
    let mut text = String::new();
    for token in TOKENS.split_whitespace() {
        let ends = text.ends_with([';', '{', '}']) || text.is_empty();
        if ends || random.usize(..12) == 0 {
            for _ in 0..random.usize(..6) {
                text.push_str(random.choice(DECLARATION_SEPARATORS).unwrap());
            }
        } else {
            text.push_str(random.choice(TOKEN_SEPARATORS).unwrap());
        }
        let is_word = |c: char| c.is_ascii_alphanumeric() || c == '"' || c == '_';
        if token.starts_with(is_word) && text.ends_with(is_word) {
            text.push(' ');
        }
        text.push_str(token);
    }
    for _ in 0..random.usize(..6) {
        text.push_str(random.choice(DECLARATION_SEPARATORS).unwrap());
    }
    text
}

/// Compares the schemas that come with `protoc`, which are the largest schemas available.
#[test]
fn standard_schemas_have_the_descriptors_of_protoc() {
    let include = protoc_bin_vendored::include_path().unwrap();
    let files = Schemas::in_dir(&include).files;
    assert!(files.len() > 10, "{files:?}");
    for file in &files {
        compare_with_protoc(&include, std::slice::from_ref(file));
    }
    compare_with_protoc(&include, &files);
}

#[test]
fn comments_belong_to_the_same_declarations_as_in_protoc() {
    let mut random = Rng::with_seed(0x5eed_cafe_f00d);
    for _ in 0..rounds(1) {
        let texts = (0..60).map(|number| {
            // Each file gets a separate package, so that names do not collide.
            let text = with_random_comments(&mut random).replacen("qqq", &format!("q{number}"), 1);
            (format!("f{number}.proto"), text)
        });
        let files = Files::new(&texts.collect::<Vec<_>>());
        compare_with_protoc(files.dir(), &files.paths());
    }
}

/// Files with a superfluous, missing or misplaced token are accepted if and only if `protoc` accepts them.
#[test]
fn damaged_files_are_rejected_where_protoc_rejects_them() {
    let mut random = Rng::with_seed(0xda4a_6ed0);
    let whole: Vec<&str> = TOKENS.split_whitespace().collect();
    let mut accepted = 0;
    for _ in 0..150 {
        let mut tokens = whole.clone();
        let at = random.usize(..tokens.len());
        let other = *random.choice(&whole).unwrap();
        match random.usize(..4) {
            0 => drop(tokens.remove(at)),
            1 => tokens.insert(at, other),
            2 => tokens[at] = other,
            _ => tokens.swap(at, random.usize(..whole.len())),
        }
        let files = Files::new(&[("a.proto", &tokens.join(" "))]);
        let out = protoc(&[files.dir()], &["-o", NULL_DEVICE], &files.paths());
        let ours = files.load();
        let theirs = String::from_utf8_lossy(&out.stderr);
        assert_eq!(ours.is_ok(), out.status.success(), "{}\n{:?}\n{theirs}", tokens.join(" "), ours.err());
        accepted += usize::from(out.status.success());
    }
    assert!(accepted > 5, "{accepted}");
}
