//! Tests that the text of a schema is shown as it was written, and never executed: not by rustdoc, a browser, cargo or
//! a terminal.

use std::assert_matches;
use std::fmt::Write as _;
use std::process::Command;

use fastrand::Rng;
use protoc_gen_riak::Config;
use protoc_gen_riak::descriptor::plugin::{CodeGeneratorRequest, CodeGeneratorResponse};
use protoc_gen_riak::source::{Sources, load};
use riak_wire::{Decode as _, Message as _};
use rustdoc_markdown::{CodeBlockKind, Event, LinkType, Options, Parser, Tag, TagEnd};

use crate::generating::{Schemas, by_library, root};
use crate::source::{Files, rounds};

/// What random texts consist of.
#[rustfmt::skip]
const PIECES: &[&str] = &[
    "\n", "\n", "\n", "\n\n", "\n  ", "\n    ", "\n      ", "\r", " ", " ", "  ", "    ", "\t", "\u{c}", "\u{a0}", "\u{202e}",
    "word", "panic!()", "é", "`", "`", "``", "```", "````", "~~~", "rust", "json", "\\", "\\\\", "&lt;", "&#60;",
    "- ", "* ", "+ ", "1. ", "22) ", "-", "> ", ">", "# ", "#", "---", "===", "_ _ _", "-----  -------", "*", "_", "~",
    "|", "|-|-|", "|a|b|", ":", "<", "<script>", "</b>", "<div>", "<!--", "-->", "<?", "<img src=x onerror=\"x\">",
    "[", "]", "(", ")", "![", "[x]", "[^x]", "[^x]: ", "[x]: ", "[ ] ", "](", "[x](javascript:x)", "<javascript:x>",
    "http://a.example", "<http://a.example>", "[x](http://a.example", " \"title\")", "a@b.example", "\"", "*/", "{", "}",
    "**", "__", "*word*", "**word**", "_word_", "~~", "--", "...", ".", "'", "&", "/", "=",
];

/// The extensions of Markdown that rustdoc enables.
const RUSTDOC_OPTIONS: Options = Options::ENABLE_TABLES
    .union(Options::ENABLE_FOOTNOTES)
    .union(Options::ENABLE_STRIKETHROUGH)
    .union(Options::ENABLE_TASKLISTS)
    .union(Options::ENABLE_SMART_PUNCTUATION);

fn random_text(rng: &mut Rng) -> String {
    (0..rng.usize(1..24)).map(|_| PIECES[rng.usize(..PIECES.len())]).collect()
}

/// Returns a random comment, in lines of its own.
fn random_comment(rng: &mut Rng) -> String {
    format!("\n//{}\n", random_text(rng).replace('\n', "\n//"))
}

/// Returns a random string literal.
fn random_string(rng: &mut Rng) -> String {
    let bytes = random_text(rng).into_bytes();
    format!("\"{}\"", bytes.escape_ascii())
}

/// Returns the documentation of each item in generated code, without the common indentation, as rustdoc reads it.
fn documentation(code: &str) -> Vec<String> {
    let lines: Vec<&str> = code.lines().map(str::trim_start).collect();
    assert!(!lines.iter().any(|line| line.starts_with("#[doc =") || line.starts_with("/**")), "{code}");
    let comments = lines.split(|line| !line.starts_with("///")).filter(|comment| !comment.is_empty());
    let unindented = |comment: &[&str]| {
        let lines = comment.iter().map(|line| &line["///".len()..]);
        let indent = |line: &str| line.len() - line.trim_start_matches([' ', '\t']).len();
        let margin = lines.clone().filter(|line| !line.trim().is_empty()).map(indent).min().unwrap_or(0);
        lines.map(|line| line.get(margin..).unwrap_or_default()).collect::<Vec<_>>().join("\n")
    };
    comments.map(unindented).collect()
}

/// Asserts that rustdoc only shows the documentation in generated code. Returns the number of documented items.
#[track_caller]
fn assert_inert(code: &str) -> usize {
    let items = documentation(code);
    for markdown in &items {
        let parser = Parser::new_ext(markdown, RUSTDOC_OPTIONS);
        assert_eq!(parser.reference_definitions().iter().count(), 0, "{markdown}");
        for event in parser {
            let is_inert = match &event {
                Event::Html(_) | Event::InlineHtml(_) | Event::Start(Tag::Image { .. }) => false,
                Event::Start(Tag::CodeBlock(kind)) => {
                    matches!(kind, CodeBlockKind::Fenced(language) if ["text", "json"].contains(&&**language))
                }
                Event::Start(Tag::Link { dest_url, .. }) => !dest_url.starts_with("javascript"),
                _ => true,
            };
            assert!(is_inert, "{event:?} in\n{markdown}");
        }
        // The comment of a method must not swallow what the generator writes below it.
        if markdown.contains("# Errors") {
            assert!(
                Parser::new_ext(markdown, RUSTDOC_OPTIONS).any(|event| event == Event::Text("Errors".into())),
                "{markdown}"
            );
        }
    }
    items.len()
}

#[test]
fn comments_and_options_with_markup_are_inert() {
    let texts = by_library(&Schemas::in_dir(root().join("tests/fixtures/markup")), &Config::new()).unwrap();
    assert!(texts.values().map(|code| assert_inert(code)).sum::<usize>() > 20);
    assert!(
        texts["comments.rs"].contains("/// ```text\n/// Code   Meaning\n/// -----  -------\n///     1  first try\n")
    );
}

#[test]
fn random_comments_are_inert() {
    const VALUES: usize = 1000;
    for seed in 0..rounds(1) {
        let mut rng = Rng::with_seed(seed);
        let mut schema = "syntax = \"proto2\"; enum E {".to_owned();
        for number in 0..VALUES {
            write!(schema, "{}V{number} = {number};", random_comment(&mut rng)).unwrap();
        }
        let texts = by_library(&Files::new(&[("a.proto", schema + "}")]).schemas(), &Config::new()).unwrap();
        assert!(assert_inert(&texts["a.rs"]) > VALUES * 9 / 10, "seed {seed}");
    }
}

#[test]
fn random_pairs_of_comments_are_inert() {
    const VALUES: usize = 1000;
    const ENDS: [&str; 5] = ["", "// - item\n", "// 1. item\n//    ```\n", "// ```\n", "// |a|\n// |-|\n"];
    for seed in 0..rounds(1) {
        let mut rng = Rng::with_seed(seed);
        let mut schema = "syntax = \"proto2\"; enum E {".to_owned();
        for number in 0..VALUES {
            let (before, after) = (random_comment(&mut rng) + ENDS[number % ENDS.len()], random_comment(&mut rng));
            writeln!(schema, "{before}V{number} = {number};{after}//Trailing").unwrap();
        }
        let texts = by_library(&Files::new(&[("a.proto", schema + "\n}")]).schemas(), &Config::new()).unwrap();
        assert_inert(&texts["a.rs"]);
        assert_eq!(texts["a.rs"].matches("Trailing").count(), VALUES, "seed {seed}");
    }
}

/// What a reader sees of some documentation.
#[derive(Default)]
struct Rendered {
    /// The text, including the targets of links.
    text: String,
    /// The characters with which the markup of this documentation is written.
    markup: String,
}

fn render(markdown: &str) -> Rendered {
    let (mut rendered, mut link_target) = (Rendered::default(), String::new());
    for event in Parser::new_ext(markdown, RUSTDOC_OPTIONS) {
        match &event {
            // Typographic quotes and ellipses do no harm.
            Event::Text(text) | Event::Code(text) => {
                rendered.text.push_str(&text.replace(['‘', '’'], "'").replace(['“', '”'], "\"").replace('…', "..."));
            }
            Event::Start(Tag::Link { link_type: LinkType::Inline, dest_url, title, .. }) => {
                link_target = format!("{dest_url}{title}");
            }
            Event::End(TagEnd::Link) => rendered.text.push_str(&std::mem::take(&mut link_target)),
            _ => {}
        }
        rendered.markup.push_str(match event {
            Event::Code(_) => "`",
            Event::Start(Tag::Emphasis | Tag::Strong) => "*_",
            Event::Start(Tag::Link { link_type: LinkType::Inline, .. }) => "[]()\"'",
            Event::Start(Tag::Link { .. }) => "<>",
            Event::Start(Tag::Item) => "-+*.)0123456789",
            Event::Start(Tag::Heading { .. }) => "#",
            Event::Start(Tag::Table(_)) => r"|-:\",
            // The letters are those of the block's language.
            Event::Start(Tag::CodeBlock(_)) => "`~-+_abcdefghijklmnopqrstuvwxyz",
            _ => "",
        });
    }
    rendered
}

/// Returns the documentation that comments get.
fn render_comments(comments: &[String]) -> Vec<Rendered> {
    let mut schema = "syntax = \"proto2\"; enum E {".to_owned();
    for (number, comment) in comments.iter().enumerate() {
        write!(schema, "\n// {}\nV{number} = {number};", comment.replace('\n', "\n// ")).unwrap();
    }
    let texts = by_library(&Files::new(&[("a.proto", schema + "}")]).schemas(), &Config::new()).unwrap();
    let (_, values) = texts["a.rs"].split_once("pub enum E {").unwrap();
    documentation(values).iter().take(comments.len()).map(|markdown| render(markdown)).collect()
}

/// Asserts that documentation has the visible characters of its comment, in order, apart from those in `markup`.
#[track_caller]
fn assert_same_characters(comment: &str, text: &str, markup: &str) {
    let is_visible = |char: &char| !char.is_whitespace() && *char != '\u{202e}' && !markup.contains(*char);
    let (shown, written): (String, String) =
        (text.chars().filter(is_visible).collect(), comment.chars().filter(is_visible).collect());
    assert_eq!(shown, written, "{comment:?}");
}

#[test]
fn random_comments_keep_their_characters_apart_from_markup() {
    // A line that repeats one character is a decoration, which is removed.
    let is_decoration = |line: &str| line.chars().all(|char| "-=*#/_".contains(char) || !char.is_ascii_graphic());
    for seed in 0..rounds(1) {
        let mut rng = Rng::with_seed(seed);
        let mut random_lines = || {
            let text = random_text(&mut rng);
            text.split(['\n', '\r'])
                .map(|line| if is_decoration(line) { "" } else { line })
                .collect::<Vec<_>>()
                .join("\n")
        };
        let comments: Vec<String> = (0..1000).map(|_| format!("{}\n\nend", random_lines())).collect();
        for (comment, Rendered { text, markup }) in comments.iter().zip(render_comments(&comments)) {
            assert_same_characters(comment, &text, &markup);
        }
    }
}

#[test]
fn random_characters_inside_words_are_no_markup() {
    // Code and URLs may begin inside a word, and emphasis after a space.
    let may_be_markup = |piece: &str| ["`", "http", " _"].iter().any(|start| piece.contains(start));
    let pieces: Vec<&str> = PIECES.iter().copied().filter(|piece| !may_be_markup(piece)).collect();
    for seed in 0..rounds(1) {
        let mut rng = Rng::with_seed(seed);
        let mut random_word = || (0..12).fold("x".to_owned(), |word, _| word + pieces[rng.usize(..pieces.len())] + "x");
        let comments: Vec<String> = (0..1000).map(|_| random_word()).collect();
        for (comment, Rendered { text, .. }) in comments.iter().zip(render_comments(&comments)) {
            assert_same_characters(comment, &text, "");
        }
    }
}

#[test]
fn paths_flags_and_patterns_are_shown_as_they_were_written() {
    let schema = include_str!("fixtures/markup/literal.proto");
    let comments: Vec<String> = schema.lines().filter_map(|line| line.strip_prefix("// ")).map(String::from).collect();
    let shown: Vec<String> = render_comments(&comments).into_iter().map(|rendered| rendered.text).collect();
    assert_eq!(shown, comments);
}

/// A schema with `COMMENT` and `STRING` in each place from which text reaches documentation.
const ALL_PLACES: &str = r#"COMMENT syntax = "proto2"; import "riak_options.proto";
    COMMENT message AReq {
        option (riak.code) = 232;
        COMMENT optional string text = 1 [default = STRING];
        optional bytes data = 2 [default = STRING];
        COMMENT oneof choice { COMMENT int32 number = 3; }
        extensions 100;
    }
    message AResp { option (riak.code) = 233; }
    COMMENT enum E { COMMENT V = 0; }
    extend AReq { COMMENT optional string note = 100 [default = STRING]; }
    COMMENT service S {
        COMMENT rpc A(AReq) returns (AResp) { option (riak.operation) = { since: STRING served_by: STRING }; }
    }"#;

#[test]
fn random_texts_in_all_places_are_inert() {
    for seed in 0..rounds(8) {
        let mut rng = Rng::with_seed(seed);
        let words = ALL_PLACES.split(' ').map(|word| match word {
            "COMMENT" => random_comment(&mut rng),
            _ => word.replace("STRING", &random_string(&mut rng)),
        });
        // The service of the second file is inferred from the table, and its comment has the name of the file.
        let schemas =
            [("a.proto", words.collect::<Vec<_>>().join(" ")), ("b.proto", "message BReq {} message BResp {}".into())];
        let files = Files::new(&schemas);
        let table = Files::new(&[("codes.csv", "234,BReq\n235,BResp\n")]);
        let builtin = protoc_gen_riak::builtin::FILES;
        let sources =
            Sources { include: vec![files.dir().into()], files: files.paths(), builtin, ..Sources::default() };

        // The plugin accepts names that the file system would not.
        let mut request = CodeGeneratorRequest {
            parameter: Some(format!("setters=true,codes={}", table.paths()[0].display())),
            proto_file: load(&sources).unwrap_or_else(|errors| panic!("seed {seed}: {errors}")).set.file,
            ..Default::default()
        };
        for file in request.proto_file.iter_mut().filter(|file| schemas.iter().any(|(name, _)| *name == file.name())) {
            file.name = Some(format!("{}{}", random_text(&mut rng).replace('/', ""), file.name()));
            request.file_to_generate.push(file.name().to_owned());
        }
        let response = protoc_gen_riak::plugin::respond(&request.encode_to_vec(), |_| ()).unwrap();
        let response = CodeGeneratorResponse::decode(&response).unwrap();
        assert_eq!(response.error, None, "seed {seed}");
        let code: String = response.file.into_iter().filter_map(|file| file.content).collect();
        assert!(code.contains("Served") && code.contains("inferred from the names"), "seed {seed}: {code}");
        assert!(assert_inert(&code) > 20, "seed {seed}");
    }
}

/// Runs the command as a build script would. Returns its standard output and its standard error.
fn run_in_build_script(files: &Files, args: &[&str]) -> [String; 2] {
    let mut command = Command::new(env!("CARGO_BIN_EXE_protoc-gen-riak"));
    command.current_dir(files.dir()).env("CARGO_MANIFEST_DIR", files.dir()).envs([("OUT_DIR", "out"), ("TARGET", "")]);
    let output = command.args(["generate", "-o", "out", "--error-format", "text"]).args(args).output().unwrap();
    [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap())
}

#[test]
fn a_warning_is_a_single_instruction_for_cargo() {
    let overlay = r#"syntax = "proto3"; import "riak_options.proto"; import "a.proto";
        option (riak.field) = { path: "X\ncargo:rustc-env=A=b\n.field" kind: KEY };"#;
    let files = Files::new(&[("a.proto", "syntax = \"proto3\";"), ("overlay.proto", overlay)]);
    let [stdout, stderr] = run_in_build_script(&files, &["--overlay", "overlay.proto", "a.proto"]);
    let quoting: Vec<&str> = stdout.lines().filter(|line| line.contains("rustc-env")).collect();
    assert_matches!(quoting[..], [line] if line.starts_with("cargo:warning="), "{stdout}{stderr}");
    assert!(stderr.contains(r"X\ncargo:rustc-env=A=b\n"), "{stderr}");
}

#[cfg(unix)]
#[test]
fn the_name_of_a_file_is_a_single_instruction_for_cargo() {
    let name = "a\ncargo:rustc-env=A=b\n.proto";
    let files = Files::new(&[(name, "syntax = \"proto3\";")]);
    let [stdout, stderr] = run_in_build_script(&files, &[name]);
    let quoting: Vec<&str> = stdout.lines().filter(|line| line.contains("rustc-env")).collect();
    assert_matches!(quoting[..], [line] if line.starts_with("cargo:rerun-if-changed="), "{stdout}{stderr}");
}

#[test]
fn errors_have_no_escape_sequences() {
    let files = Files::new(&[("a.proto", "import \"\u{1b}[2J\u{9b}\u{202e}.proto\";")]);
    for args in [&["a.proto"][..], &["--bytes", "\u{1b}[2J", "a.proto"], &["--\u{1b}[2J"]] {
        let [_, stderr] = run_in_build_script(&files, args);
        assert!(stderr.contains(r"\u{1b}[2J") && !stderr.contains(['\u{1b}', '\u{9b}', '\u{202e}']), "{stderr}");
    }
}
