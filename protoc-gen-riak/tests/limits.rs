//! Tests the limits on names, and on how much of its input an error quotes.

use protoc_gen_riak::Config;
use protoc_gen_riak::resolve::{Options, resolve};
use protoc_gen_riak::source::{Sources, load};

use crate::generating::{by_library, command};
use crate::source::Files;

type SchemaOfSize = fn(usize) -> String;

fn errors(schema: &str) -> Vec<String> {
    Files::new(&[("a.proto", schema)]).errors()
}

#[test]
fn names_up_to_the_limits_are_generated_and_longer_ones_are_refused() {
    let option = |parts: usize| {
        format!(
            "import 'google/protobuf/descriptor.proto'; message R {{ optional R r = 1; optional int32 v = 2; }}
             extend google.protobuf.FileOptions {{ optional R r = 50000; }} option (r){}.v = 1;",
            ".r".repeat(parts - 2)
        )
    };
    let package = |parts: usize| format!("package {}; message A {{}}", vec!["a"; parts].join("."));
    let name = |len: usize| format!("message A{} {{}}", "a".repeat(len - 1));
    let cases: [(SchemaOfSize, usize, &str); 3] =
        [(option, 64, "more than 64 parts"), (package, 101, "more than 101 parts"), (name, 1024, "longer than 1024")];
    for (schema, limit, expected) in cases {
        by_library(&Files::new(&[("a.proto", schema(limit))]).schemas(), &Config::new()).unwrap();
        let found = errors(&schema(limit + 1));
        assert!(found.len() == 1 && found[0].contains(expected), "{found:?}");
        assert_eq!(errors(&schema(30_000)).len(), 1);
    }
}

#[test]
fn errors_quote_little_of_a_long_input() {
    for long in ["a".repeat(1000), "a".repeat(50_000), "a ".repeat(25_000)] {
        let schemas = [
            format!("syntax = '{long}';"),
            format!("import '{long}';"),
            format!("message A {{ optional {} a = 1; }}", long.replace(' ', "")),
            format!(
                "import 'riak_options.proto'; option (riak.field) = {{ path: 'A.{long}' kind: KEY }}; message A {{}}"
            ),
        ];
        let files = Files::new(&[("a.proto", "message A {}".to_owned()), ("codes.csv", format!("1,{long}-"))]);
        let table = files.dir().join("codes.csv").display().to_string();
        let settings =
            [("client", &*long), (&*long, "true"), ("codes", &*long), ("codes", &*table), ("overlay", &*long)];
        let out = tempfile::tempdir().unwrap();
        // Windows limits a command line to 32 KB.
        let settings = settings.iter().filter(|(name, value)| !cfg!(windows) || name.len() + value.len() < 30_000);
        let with_setting =
            settings.map(|setting| command(&files.schemas().only(&["a.proto"]), &[*setting], out.path()));
        let with_schema = schemas.iter().map(|schema| {
            command(&Files::new(&[("a.proto", schema)]).schemas(), &[("error_format", "text")], out.path())
        });
        for output in with_schema.chain(with_setting) {
            let error = String::from_utf8(output.stderr).unwrap();
            assert!(!output.status.success() && error.matches('a').count() < 600, "{error}");
        }
    }
}

#[test]
fn thousands_of_ranges_are_checked_against_each_other() {
    let reserved: Vec<String> = (1..=5000).map(|number| format!("reserved {};", number * 2)).collect();
    let schema = format!("message A {{\n{}\nreserved 777 to 778;\noptional int32 a = 9000;\n}}", reserved.join("\n"));
    assert_eq!(
        errors(&schema),
        [
            "a.proto:5002:10: the range overlaps with that of line 390: give a number to one",
            "a.proto:5003:20: the number 9000 of `a` is reserved in line 4501: choose another",
        ]
    );
}

#[test]
fn long_chains_of_imports_do_not_overflow_the_stack() {
    const FILE_COUNT: usize = 3_000;
    // Each file imports the next one.
    let file = |index| {
        let import = if index + 1 < FILE_COUNT { format!("import \"{}.proto\";\n", index + 1) } else { String::new() };
        (format!("{index}.proto"), format!("syntax = \"proto3\";\n{import}"))
    };
    let files: Vec<(String, String)> = (0..FILE_COUNT).map(file).collect();
    let builtin: Vec<(&str, &str)> = files.iter().map(|(name, text)| (&**name, &**text)).collect();
    let sources = Sources { overlays: vec!["0.proto".into()], builtin: &builtin, ..Sources::default() };
    let loaded = load(&sources).unwrap();
    let (schema, _) = resolve(&loaded.set, &loaded.to_generate, &Options::default()).unwrap();
    assert_eq!(schema.files.last().unwrap().name, "0.proto");
}
