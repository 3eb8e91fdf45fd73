//! Tests that generated code compiles without warnings: with `include!` and as modules, in libraries and programs, in
//! all editions, and with all settings. Most tests use the foreign schemas, which contain every construct that settings
//! affect. Riak's schemas are compiled in the crate riak-client.

mod generating;
mod published_schemas;

use std::fmt::Write as _;
use std::process::Command;

use crate::generating::scratch::{Scratch, Setup};
use crate::generating::{
    Schemas, Settings, by_command, by_library, edition_schemas, foreign_schemas, option_types, riak_schemas, root,
};
use protoc_gen_riak::Config;

const DENY_WARNINGS: &str = "#![deny(warnings)]\n";

/// Returns the foreign schemas that contain every construct that settings affect, without the schemas with unusual
/// names.
fn schemas_with_usual_names() -> Schemas {
    foreign_schemas().only(&["acme.proto", "acme/calls.proto", "acme/modern.proto"])
}

/// Checks that code generated with these settings compiles as a module of a library.
#[track_caller]
fn assert_compiles(setup: &Setup<'_>, settings: Settings<'_>) {
    let scratch = Scratch::new(setup);
    scratch.write_generated("src/foreign", &by_command(&schemas_with_usual_names(), settings));
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}pub mod foreign;\n"));
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

/// The latest edition is tested by `documentation_is_without_warnings`.
#[test]
fn compiles_as_private_modules_in_earlier_editions() {
    let texts = by_command(&foreign_schemas(), &[("setters", "true")]);
    for edition in ["2018", "2021"] {
        let scratch = Scratch::new(&Setup { name: &format!("program-{edition}"), edition, ..Setup::PLAIN });
        scratch.write_generated("src/foreign", &texts);
        // All items of this private module are unused.
        scratch.write("src/main.rs", &format!("{DENY_WARNINGS}mod foreign;\nfn main() {{}}\n"));
        scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
    }
}

/// `gen` is a keyword in the edition of this workspace, so only another crate can declare this lifetime.
#[test]
fn a_recursive_map_may_have_the_lifetime_gen_in_edition_2021() {
    let extra_dependencies = &riak_client("features = ['derive']");
    let scratch = Scratch::new(&Setup { name: "lifetime-gen", edition: "2021", extra_dependencies, ..Setup::PLAIN });
    let library = "
        #[derive(Default, riak_client::RiakMap)]
        pub struct Tree<'gen, T> {
            pub value: T,
            pub children: std::collections::BTreeMap<String, Tree<'gen, T>>,
            #[riak(skip)]
            pub source: &'gen str,
        }

        pub fn empty() -> impl riak_client::RiakMap {
            Tree::<u32>::default()
        }";
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}{library}"));
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn a_module_may_have_the_name_of_the_lifetime_gen_in_edition_2021() {
    let runtime_features = &["derive"];
    let scratch = Scratch::new(&Setup { name: "module-gen", edition: "2021", runtime_features, ..Setup::PLAIN });
    let library = "
        pub mod r#gen {
            #[derive(riak_runtime::RiakMessage)]
            #[riak(oneof)]
            pub enum Choice<'a> {
                #[riak(tag = 1)]
                Text(&'a str),
            }
        }

        #[derive(Default, riak_runtime::RiakMessage)]
        pub struct Note<'gen> {
            #[riak(oneof, tags(1))]
            pub choice: Option<r#gen::Choice<'gen>>,
        }";
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}{library}"));
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

/// Turns on all lints of the installed compiler and clippy, so that lints of later releases are noticed. If generated code
/// triggers a new lint, add the lint to the lists in `codegen/src/emit/lints.rs`.
#[test]
fn compiles_with_every_lint_and_futures_are_send() {
    let dependencies = format!(
        "{}serde = {{ version = '1', features = ['derive'] }}\n\n{}",
        riak_client("features = ['derive']"),
        every_lint(),
    );
    let features = &["client", "server", "derive", "json"];
    let setup = Setup { name: "lints", runtime_features: features, extra_dependencies: &dependencies, ..Setup::PLAIN };
    let scratch = Scratch::new(&setup);
    let texts = by_command(&riak_schemas(), &[]);
    scratch.write_generated("src/riak", &texts);
    scratch.write("src/calls.rs", &every_call(&texts["riak_services.rs"]));
    // This creates a module inside a module of the same name.
    scratch.write_generated("src/google", &by_command(&foreign_schemas().only(&["google/protobuf/any.proto"]), &[]));
    scratch.write_generated("src/foreign", &by_command(&foreign_schemas(), &[("json", "true"), ("setters", "true")]));
    let plain = [("unknown_fields", "false"), ("bytes", "vec"), ("borrowed", "false")];
    scratch.write_generated("src/plain", &by_command(&schemas_with_usual_names(), &plain));
    scratch.write("src/derived.rs", include_str!("fixtures/derived.rs"));
    let mut library = "//! A crate.\n\n/// Derived.\npub mod derived;\n#[expect(warnings)]\nmod calls;\n".to_owned();
    // As code of a build script.
    scratch.write("src/included/mod.rs", "include!(\"../plain/mod.rs\");\n");
    // In a small schema, a single construct has to be enough for the `#[allow]` of a lint.
    let small_schemas = [
        ("numbers", "message A { oneof o { bool yes = 1; uint32 no = 2; } }"),
        ("boxes", "message A { oneof o { bool yes = 1; A no = 2; } string name = 3; }"),
        (
            "sizes",
            "message A { oneof o { uint32 id = 1; B b = 2; } } message B { double x = 1; double y = 2; double z = 3; }",
        ),
    ];
    for (module, schema) in small_schemas {
        scratch.write(&format!("proto/{module}/a.proto"), &format!("syntax = \"proto3\"; {schema}"));
        let schemas = Schemas::in_dir(scratch.path(&format!("proto/{module}")));
        scratch.write_generated(&format!("src/{module}"), &by_command(&schemas, &[]));
    }
    for module in ["foreign", "google", "included", "riak"].into_iter().chain(small_schemas.map(|(module, _)| module)) {
        // An attribute in `mod.rs` would have no effect on this lint.
        let expect = "#[expect(clippy::mod_module_files, reason = \"the generator chooses the name\")]";
        write!(library, "\n/// Generated.\n{expect}\npub mod {module};\n").unwrap();
    }
    scratch.write("src/lib.rs", &library);
    scratch.clippy().unwrap_or_else(|error| panic!("{error}"));
}

/// Returns the sections of Cargo.toml that turn on all lints.
fn every_lint() -> String {
    let output = Command::new("rustc").args(["-W", "help"]).output().unwrap();
    let help = String::from_utf8(output.stdout).unwrap();
    // Each lint has a line with its name, its default level and its meaning. The names of groups follow.
    let lints = help.split("Lint groups provided by rustc").next().unwrap().lines().filter_map(|line| {
        let mut words = line.split_whitespace();
        let name = words.next()?;
        // Some of the lints are only known to a nightly compiler.
        (["allow", "warn", "deny"].contains(&words.next()?) && name != "unknown-lints").then_some(name)
    });
    let lints = lints.map(|name| format!("{name} = 'warn'\n")).collect::<Vec<_>>().concat();
    assert!(lints.contains("missing-copy-implementations"), "{help}");
    let groups = ["all", "nursery", "pedantic", "restriction"];
    let groups = groups.map(|group| format!("{group} = {{ level = 'warn', priority = -1 }}\n")).concat();
    format!(
        "[lints.rust]\nunknown-lints = {{ level = 'allow', priority = -1 }}\n{lints}\n[lints.clippy]\nblanket_clippy_restriction_lints = 'allow'\n\
         {groups}"
    )
}

/// In a crate that forbids a lint, an `#[allow]` for it is an error.
#[test]
fn compiles_in_a_crate_that_forbids_lints() {
    let scratch = Scratch::new(&Setup { name: "forbidden", ..Setup::PLAIN });
    let settings = [("lints", "true"), ("setters", "true")];
    scratch.write_generated("src/riak", &by_command(&riak_schemas(), &settings));
    scratch.write_generated("src/foreign", &by_command(&schemas_with_usual_names(), &settings));
    let library = "#![deny(warnings, single_use_lifetimes)]\n\
                   #![forbid(dead_code, deprecated, missing_docs, unreachable_pub, unused_imports, unused_variables)]\n\
                   #![forbid(non_camel_case_types, unused_qualifications, unsafe_code)]\n\
                   //! A crate.\n\n/// Generated.\npub mod foreign;\n/// Generated.\npub mod riak;\n";
    scratch.write("src/lib.rs", library);
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

/// An `#[allow]` of a lint in a forbidden group is only a warning, but a future Rust is to reject it.
#[test]
fn passes_clippy_in_a_crate_that_forbids_its_default_lints() {
    let runtime_features = &["client", "server", "bytes", "json"];
    let scratch = Scratch::new(&Setup { name: "forbidden-group", runtime_features, ..Setup::PLAIN });
    let settings = [("lints", "true"), ("setters", "true"), ("json", "true")];
    scratch.write_generated("src/riak", &by_command(&riak_schemas(), &settings));
    scratch.write("proto/shop/shop.proto", include_str!("fixtures/clippy.proto"));
    let schemas = Schemas::in_dir(scratch.path("proto"));
    scratch.write_generated("src/shop", &by_command(&schemas, &settings));
    let boxed = [("lints", "true"), ("boxed", "."), ("bytes", "bytes"), ("unknown_fields", "false")];
    scratch.write_generated("src/boxed", &by_command(&schemas, &boxed));
    let vectors = [&settings[..], &[("bytes", "vec")]].concat();
    scratch.write_generated("src/vectors", &by_command(&schemas, &vectors));
    scratch.write_generated("src/riak_vectors", &by_command(&riak_schemas(), &vectors));
    let library = "#![forbid(clippy::all, unknown_lints)]\n#![warn(clippy::nursery, clippy::pedantic)]\n\
                   pub mod boxed;\npub mod riak;\npub mod riak_vectors;\npub mod vectors;\n\
                   pub mod shop {\n    include!(\"shop/mod.rs\");\n}\npub use shop::shop::shop::Shops;\n";
    scratch.write("src/lib.rs", library);
    scratch.clippy().unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn a_file_with_nested_types_compiles_without_the_root_module() {
    let scratch = Scratch::new(&Setup { name: "single-file", ..Setup::PLAIN });
    scratch.write("proto/shop.proto", "syntax = \"proto3\"; message Shop { message Shop { message Shelf {} } }");
    let schemas = Schemas::in_dir(scratch.path("proto"));
    scratch.write("src/shop.rs", &by_command(&schemas, &[("lints", "true")])["shop.rs"]);
    let library = "#![forbid(clippy::all)]\npub mod shop;\npub mod included {\n    include!(\"shop.rs\");\n}\n\
                   pub use included::shop::shop::Shelf;\n";
    scratch.write("src/lib.rs", library);
    scratch.clippy().unwrap_or_else(|error| panic!("{error}"));
}

/// Without the setting `lints`, the root module allows only those of these lints that the schema triggers. Many crates
/// forbid some of them, because the code that triggers them can panic or lose data.
#[test]
fn small_schemas_compile_in_a_crate_that_forbids_lints() {
    let scratch = Scratch::new(&Setup { name: "forbidden-clippy", ..Setup::PLAIN });
    let schema = "syntax = \"proto3\"; message Order { string item = 1; bytes note = 2; Order next = 3; }";
    scratch.write("proto/order.proto", schema);
    scratch.write_generated("src/generated", &by_command(&Schemas::in_dir(scratch.path("proto")), &[]));
    let library = "#![forbid(clippy::arithmetic_side_effects, clippy::as_conversions, clippy::indexing_slicing)]\n\
                   #![forbid(clippy::panic, clippy::unwrap_used, clippy::wildcard_enum_match_arm)]\n\
                   #![forbid(clippy::exhaustive_enums, clippy::let_underscore_untyped, clippy::pub_use)]\n\
                   #![forbid(clippy::missing_docs_in_private_items)]\n\
                   #![forbid(missing_copy_implementations, redundant_imports, variant_size_differences)]\n\
                   #![cfg_attr(not(clippy), forbid(unknown_lints))]\n\
                   pub mod generated;\n";
    scratch.write("src/lib.rs", library);
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
    scratch.clippy().unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn compiles_with_include_and_another_path_of_the_runtime() {
    // Writes the files of a build script without running one, because compiling the generator again would take a
    // minute.
    let scratch = Scratch::new(&Setup { name: "include", ..Setup::PLAIN });
    let (schemas, out) = (schemas_with_usual_names(), scratch.path("out"));
    let config = Config::new().out_dir(&out).runtime("crate::rt::riak").unwrap();
    config.compile(&schemas.files, &[&schemas.dir]).unwrap();
    scratch.write("build.rs", &format!("fn main() {{ println!(\"cargo:rustc-env=GENERATED={{}}\", {out:?}); }}\n"));
    scratch.write(
        "src/lib.rs",
        &format!(
            "{DENY_WARNINGS}pub mod rt {{ pub use riak_runtime as riak; }}\npub mod deep {{ pub mod foreign {{\n    \
             include!(concat!(env!(\"GENERATED\"), \"/mod.rs\"));\n}} }}\n"
        ),
    );
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn compiles_with_every_setting() {
    let no_features = Setup { name: "settings-bare", runtime_features: &[], ..Setup::PLAIN };
    assert_compiles(&no_features, &[("client", "false"), ("server", "false")]);
    let client = Setup { name: "settings-client", runtime_features: &["client"], ..Setup::PLAIN };
    assert_compiles(&client, &[("server", "false"), ("borrowed", "false")]);
    let server = Setup { name: "settings-server", runtime_features: &["server"], ..Setup::PLAIN };
    assert_compiles(
        &server,
        &[("client", "false"), ("unknown_fields", "false"), ("bytes", "vec"), ("boxed", "."), ("setters", "true")],
    );
    let all_off = [("borrowed", "false"), ("unknown_fields", "false"), ("code_tables", "false"), ("bytes", "vec")];
    assert_compiles(&Setup { name: "settings-least", ..Setup::PLAIN }, &all_off);
    let borrowed = [("owned", "false"), ("client", "false"), ("server", "false"), ("code_tables", "false")];
    let setup = Setup { name: "settings-borrowed", runtime_features: &[], ..Setup::PLAIN };
    assert_compiles(&setup, &borrowed);
    let plain = [&borrowed[..], &[("unknown_fields", "false")]].concat();
    assert_compiles(&Setup { name: "settings-views", runtime_features: &[], ..Setup::PLAIN }, &plain);
}

#[test]
fn compiles_with_types_of_the_bytes_crate() {
    // The user's crate does not depend on `bytes` itself.
    let setup = Setup { name: "settings-bytes", runtime_features: &["client", "server", "bytes"], ..Setup::PLAIN };
    assert_compiles(&setup, &[("bytes", "bytes")]);
}

#[test]
fn compiles_with_tables_for_json() {
    let setup = Setup { name: "settings-json", runtime_features: &["client", "server", "json"], ..Setup::PLAIN };
    assert_compiles(&setup, &[("json", "true")]);
    let borrowed = [("owned", "false"), ("client", "false"), ("server", "false"), ("code_tables", "false")];
    assert_compiles(&setup, &[&[("json", "true")][..], &borrowed].concat());
}

#[test]
fn compiles_with_code_gated_by_features() {
    let scratch = Scratch::new(&Setup { name: "features", ..Setup::PLAIN });
    // Only these schemas have services.
    let schemas = foreign_schemas().only(&["acme/calls.proto", "letters.proto"]);
    let features =
        [("client_feature", "clients"), ("server_feature", "servers"), ("json", "true"), ("json_feature", "tables")];
    scratch.write_generated("src/services", &by_command(&schemas, &features));
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}pub mod services;\n"));
    for features in ["", "clients", "servers", "tables", "clients servers"] {
        scratch.check(&["--features", features]).unwrap_or_else(|error| panic!("{error}"));
    }
}

/// Returns the line of Cargo.toml for a dependency on riak-client. `options` are added to the path.
fn riak_client(options: &str) -> String {
    let path = root().parent().unwrap().join("runtime/riak-client");
    format!("riak-client = {{ path = '{}', {options} }}\n", path.display())
}

#[test]
fn compiles_with_types_of_another_crate() {
    // This test uses riak-client with its default features, and the next test uses it without them. Neither may cause a
    // warning about unused items.
    let scratch = Scratch::new(&Setup {
        name: "extern",
        extra_dependencies: &riak_client("default-features = true"),
        ..Setup::PLAIN
    });
    let schema = "syntax = \"proto2\";\npackage shop;\nimport \"riak.proto\";\nimport \"riak_kv.proto\";\n\
        import \"riak_ts.proto\";\nimport \"riak_options.proto\";\n\
        message Pair { required bytes key = 1; optional bytes value = 2; }\n\
        message PriceReq { required RpbPair pair = 1; repeated Pair pairs = 5; optional Pair more = 6; repeated RpbContent contents = 2; map<string, TsCell> cells = 3; }\n\
        message PriceResp { optional RpbContent content = 1; oneof o { RpbPair one = 2; RpbErrorResp error = 3; }\n\
        optional RpbIndexReq.IndexQueryType kind = 4 [default = range]; message RpbPair { optional bytes b = 1; } }\n\
        service Shop { option (riak.error) = { code: 0 type: \"RpbErrorResp\" text: \"errmsg\" number: \"errcode\" };\n\
        rpc Price(PriceReq) returns (PriceResp) { option (riak.operation) = { request: 232 response: 233 }; } }\n";
    scratch.write("proto/shop.proto", schema);
    let schemas = Schemas::in_dir(scratch.path("proto"));
    let config = Config::new().riak_client("::riak_client").unwrap();
    // The type can be used under the names of both crates.
    let config = config.extern_path(".shop.Pair", "::riak_client::riak::RpbPair").unwrap();
    scratch.write_generated("src/shop", &by_library(&schemas, &config).unwrap_or_else(|error| panic!("{error}")));
    let same = "pub fn same(pair: riak_client::riak::RpbPair) -> shop::shop::PriceReq {\n    \
                shop::shop::PriceReq::new(pair)\n}\n";
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}pub mod shop;\n{same}"));
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn extern_path_to_another_message_does_not_compile() {
    let scratch = Scratch::new(&Setup {
        name: "foreign-name",
        extra_dependencies: &riak_client("default-features = false"),
        ..Setup::PLAIN
    });
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}pub mod shop;\n"));
    scratch.write("proto/riak_kv.proto", "syntax = \"proto3\"; package two; message RpbGetResp { string text = 1; }");
    let schema = "syntax = \"proto3\"; import \"riak_kv.proto\"; message Order { two.RpbGetResp item = 1; }";
    scratch.write("proto/shop.proto", schema);
    let check = |target: &str| {
        let config = Config::new().extern_path(".two.RpbGetResp", target).unwrap();
        scratch.write_generated("src/shop", &by_library(&Schemas::in_dir(scratch.path("proto")), &config).unwrap());
        scratch.check(&[])
    };
    let error = check("::riak_client").unwrap_err();
    let expected = "::riak_client::riak_kv::RpbGetResp is not the message two.RpbGetResp: write the path of its type";
    assert!(error.contains(expected), "{error}");
    // A single type may be written by hand, with another name.
    check("::riak_client::riak_kv::RpbGetResp").unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn response_type_of_another_crate_keeps_its_code() {
    let scratch = Scratch::new(&Setup {
        name: "foreign-response",
        extra_dependencies: &riak_client("default-features = false"),
        ..Setup::PLAIN
    });
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}pub mod shop;\n"));
    let check = |code: u8| {
        let schema = format!(
            "syntax = \"proto2\";\nimport \"riak_kv.proto\";\nimport \"riak_options.proto\";\nmessage PickReq {{}}\n\
             service Shop {{ rpc Pick(PickReq) returns (RpbGetResp) {{ option (riak.operation) = {{ request: 232 \
             response: {code} }}; }} }}\n"
        );
        scratch.write("proto/shop.proto", &schema);
        let config = Config::new().riak_client("::riak_client").unwrap();
        scratch.write_generated("src/shop", &by_library(&Schemas::in_dir(scratch.path("proto")), &config).unwrap());
        scratch.check(&[])
    };
    check(10).unwrap_or_else(|error| panic!("{error}"));
    let error = check(233).unwrap_err();
    let expected = "RpbGetResp has the code 233 in this schema, and another one in ::riak_client";
    assert!(error.contains(expected), "{error}");
}

#[test]
fn compiles_with_every_feature_of_an_edition() {
    let scratch = Scratch::new(&Setup { name: "edition", ..Setup::PLAIN });
    scratch.write_generated("src/new", &by_command(&edition_schemas(), &[]));
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}pub mod new;\n"));
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

/// Returns a module that calls each method of the generated clients with all kinds of requests. It only compiles if the
/// futures can be sent to other threads. For servers, the types in their traits ensure this.
fn every_call(services: &str) -> String {
    let mut calls = String::new();
    let mut client = "";
    let mut methods = 0;
    for (at, line) in services.lines().enumerate() {
        if let Some(rest) = line.strip_prefix("impl<C: Call + Clone> ") {
            client = rest.trim_end_matches("<C> {");
            writeln!(calls, "}}\npub fn of_{methods}<C: Call + Clone>(client: &{client}<C>) {{").unwrap();
        }
        let Some(rest) = line.trim_start().strip_prefix("pub fn ") else { continue };
        let name = &rest[..rest.find(['<', '(']).unwrap()];
        // A signature may span several lines.
        let signature: String = services.lines().skip(at).take(5).collect();
        let signature = signature.split('{').next().unwrap();
        if !signature.contains("-> impl Future<") {
            continue;
        }
        methods += 1;
        match signature.split_once("Request<Owned = ") {
            Some((_, request)) => {
                let request = &request[..request.find('>').unwrap()];
                writeln!(calls, "    send(client.{name}({request}::default()));").unwrap();
                writeln!(calls, "    send(client.{name}(&{request}::default()));").unwrap();
                writeln!(calls, "    send(client.{name}({request}Ref::default()));").unwrap();
                writeln!(calls, "    send(client.{name}(&{request}Ref::default()));").unwrap();
            }
            None => writeln!(calls, "    send(client.{name}());").unwrap(),
        }
    }
    assert!(methods > 60, "only {methods} methods, of {client}");
    let modules = protoc_gen_riak::builtin::FILES.iter().filter_map(|(name, _)| name.strip_suffix(".proto"));
    let uses = modules.filter(|name| *name != "riak_options").map(|name| format!("use crate::riak::{name}::*;\n"));
    format!("{}use riak_runtime::client::Call;\npub fn send<T: Send>(_: T) {{\n{calls}}}\n", uses.collect::<String>())
}

#[test]
fn documentation_is_without_warnings() {
    let scratch = Scratch::new(&Setup { name: "docs", ..Setup::PLAIN });
    let library = "#![deny(rustdoc::all)]\n#![allow(rustdoc::missing_crate_level_docs)]\n".to_owned();
    scratch.write_generated("src/foreign", &by_command(&foreign_schemas(), &[("setters", "true")]));
    scratch.write_generated("src/markup", &by_command(&Schemas::in_dir(root().join("tests/fixtures/markup")), &[]));
    scratch.write("src/lib.rs", &(library + "pub mod foreign;\npub mod markup;\n"));
    // Raw HTML causes a warning only if it is malformed, but the code blocks of `markup` panic if they run.
    scratch.cargo("doc", &["--no-deps"]).unwrap_or_else(|error| panic!("{error}"));
    scratch.cargo("test", &["--doc"]).unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn a_service_compiles_with_default_settings_and_default_features() {
    let scratch = Scratch::new(&Setup { name: "defaults", runtime_features: &["default"], ..Setup::PLAIN });
    scratch.write_generated("src/foreign", &by_command(&foreign_schemas().only(&["acme/calls.proto"]), &[]));
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}pub mod foreign;\n"));
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn a_missing_feature_is_explained_with_the_setting() {
    let cases = [
        ("connection", "server", "the feature `server` of riak-runtime"),
        ("server", "client", "the feature `connection` or `client` of riak-runtime"),
    ];
    for (feature, setting, missing) in cases {
        let name = format!("only-{feature}");
        let scratch = Scratch::new(&Setup { name: &name, runtime_features: &[feature], ..Setup::PLAIN });
        let schemas = foreign_schemas().only(&["acme/calls.proto"]);
        scratch.write_generated("src/foreign", &by_command(&schemas, &[]));
        scratch.write("src/lib.rs", "pub mod foreign;\n");
        let error = scratch.check(&[]).unwrap_err();
        let first_error = error.lines().find(|line| line.starts_with("error")).unwrap();
        assert!(first_error.contains(missing) && first_error.contains(&format!("`{setting}=false`")), "{error}");
        scratch.write_generated("src/foreign", &by_command(&schemas, &[(setting, "false")]));
        scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
    }
}

/// Tests the two runs of `protoc` in `src/rare_cases.md`.
#[test]
fn compiles_with_an_import_of_the_overlay_beside_an_older_release() {
    let scratch = Scratch::new(&Setup { name: "two-runs", ..Setup::PLAIN });
    let release =
        "syntax = \"proto2\"; message RpbErrorResp { required bytes errmsg = 1; required uint32 errcode = 2; }";
    scratch.write("release/riak.proto", release);
    scratch.write("release/riak_kv.proto", "syntax = \"proto2\"; message RpbDelReq { required bytes key = 2; }");
    let own = "syntax = \"proto2\"; import \"riak_services.proto\"; import \"riak_options.proto\";
        message PurgeReq { option (riak.code) = 232; }
        service Acme { rpc Purge(PurgeReq) returns (riak.RpbDelResp) { option (riak.operation) = { response: 14 }; } }";
    scratch.write("own/acme.proto", own);
    for (dir, setting) in [("release", ("overlay", "riak_services.proto")), ("own", ("riak_client", "crate::release"))]
    {
        let code = generating::by_protoc(&Schemas::in_dir(scratch.path(dir)), &[setting]);
        scratch.write_generated(&format!("src/{dir}"), &code);
    }
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}pub mod own; pub mod release;"));
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

/// Tests the example of `Config::extern_path`.
#[test]
fn compiles_with_a_shared_timestamp_and_a_derived_type() {
    let scratch = Scratch::new(&Setup { name: "shared", runtime_features: &["derive"], ..Setup::PLAIN });
    let timestamp = "syntax = \"proto3\"; import \"google/protobuf/timestamp.proto\";";
    scratch.write("types/types.proto", &format!("{timestamp} message Event {{ google.protobuf.Timestamp at = 1; }}"));
    scratch.write_generated("src/types", &by_command(&Schemas::in_dir(scratch.path("types")), &[]));
    let schema = "import \"google/protobuf/duration.proto\"; package shop; message Uuid { bytes bytes = 1; }
        message Order { google.protobuf.Timestamp at = 1; google.protobuf.Duration wait = 2; Uuid id = 3;
        repeated Uuid parts = 4; map<string, Uuid> owners = 5; oneof payer { Uuid customer = 6; string guest = 7; } }";
    scratch.write("shop/shop.proto", &format!("{timestamp} {schema}"));
    let settings =
        [("extern_path", "google/protobuf/timestamp.proto=crate::types"), ("extern_path", ".shop.Uuid=crate::Uuid")];
    scratch.write_generated("src/shop", &by_command(&Schemas::in_dir(scratch.path("shop")), &settings));
    let library = "pub mod shop; pub mod types;
        #[derive(Clone, Debug, Default, PartialEq, riak_runtime::RiakMessage)]
        pub struct Uuid(#[riak(tag = 1, implicit)] Vec<u8>);
        pub type UuidRef<'a> = Uuid;
        pub fn order(event: types::types::Event, id: Uuid) -> shop::shop::Order {
            shop::shop::Order { at: event.at, id: Some(id), ..Default::default() }
        }";
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}{library}"));
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

/// Tests the paragraph on `UuidRef` in the documentation of `Config::extern_path`.
#[test]
fn an_alias_as_borrowed_form_needs_another_field_that_borrows() {
    const ALIAS: &str = "
        #[derive(Clone, Debug, Default, PartialEq, riak_runtime::RiakMessage)]
        pub struct Uuid(#[riak(tag = 1, implicit)] Vec<u8>);
        pub type UuidRef<'a> = Uuid;";
    const DERIVED: &str = "
        #[derive(Clone, Debug, Default, PartialEq, riak_runtime::RiakMessage)]
        #[riak(borrowed = UuidRef)]
        pub struct Uuid(#[riak(tag = 1, implicit)] Vec<u8>);
        #[derive(Clone, Debug, Default, PartialEq, riak_runtime::RiakMessage)]
        #[riak(owned = Uuid)]
        pub struct UuidRef<'a>(#[riak(tag = 1, implicit)] &'a [u8]);";

    let check = |messages: &str, uuid: &str, borrowed| {
        let scratch = Scratch::new(&Setup { name: "alias", runtime_features: &["derive"], ..Setup::PLAIN });
        let schema = format!("syntax = \"proto3\"; message Uuid {{ bytes bytes = 1; }} {messages}");
        scratch.write("shop/shop.proto", &schema);
        let settings = [("extern_path", ".Uuid=crate::Uuid"), ("unknown_fields", "false"), ("borrowed", borrowed)];
        scratch.write_generated("src/shop", &by_command(&Schemas::in_dir(scratch.path("shop")), &settings));
        scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}pub mod shop; {uuid}"));
        scratch.check(&[])
    };
    let borrowing = "message Count { uint64 number = 1; } message Note { Uuid id = 1; bytes text = 2; }
        message Order { oneof key { Uuid id = 1; Count count = 2; } }";
    check(borrowing, ALIAS, "true").unwrap_or_else(|error| panic!("{error}"));
    let [oneof, message] = [
        "message Order { oneof key { Uuid id = 1; uint64 number = 2; } string note = 3; }",
        "message Line { Uuid id = 1; uint64 number = 2; }",
    ];
    for messages in [oneof, message] {
        let error = check(messages, ALIAS, "true").unwrap_err();
        assert!(error.contains("E0392"), "{error}");
    }
    for (uuid, borrowed) in [(DERIVED, "true"), (ALIAS, "false")] {
        check(&format!("{oneof} {message}"), uuid, borrowed).unwrap_or_else(|error| panic!("{error}"));
    }
}

#[test]
fn compiles_with_types_from_a_file_of_options() {
    let runtime_features = &["client", "server", "json"];
    let scratch = Scratch::new(&Setup { name: "option-types", runtime_features, ..Setup::PLAIN });
    let mut library = DENY_WARNINGS.to_owned();
    for case in option_types::CASES {
        for json in ["false", "true"] {
            let module = format!("{}_json_{json}", case.name);
            scratch.write_generated(&format!("src/{module}"), &case.generate(by_command, &[("json", json)]));
            writeln!(library, "pub mod {module};").unwrap();
        }
    }
    scratch.write("src/lib.rs", &library);
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn compiles_with_unusual_sets_of_codes() {
    let scratch = Scratch::new(&Setup { name: "codes", ..Setup::PLAIN });
    let note = "syntax = \"proto3\";\nmessage Outer { Note note = 1; }\nmessage Note {}\n";
    scratch.write("nested/note.proto", note);
    scratch.write("nested/codes.csv", "1,Note\n");
    let codes = scratch.path("nested/codes.csv");
    let nested = by_command(&Schemas::in_dir(scratch.path("nested")), &[("codes", codes.to_str().unwrap())]);
    scratch.write_generated("src/nested", &nested);
    let mut schema = "syntax = \"proto3\";\nimport \"riak_options.proto\";\n".to_owned();
    for code in 0..=u8::MAX {
        writeln!(schema, "message M{code} {{ option (riak.code) = {code}; }}").unwrap();
    }
    scratch.write("proto/all.proto", &schema);
    scratch.write_generated("src/all", &by_command(&Schemas::in_dir(scratch.path("proto")), &[]));
    // Every code belongs to a request, and the names of the requests have another meaning in Rust.
    let mut schema = "syntax = \"proto3\";\nimport \"riak_options.proto\";\n".to_owned();
    let mut service = String::new();
    for (code, name) in ["u8", "str", "Option", "Request", "Operation", "MessageCode"].iter().enumerate() {
        writeln!(schema, "message {name} {{ option deprecated = true; }}").unwrap();
        let codes = format!("request: {code} response: {code}");
        writeln!(service, "rpc M{code}({name}) returns ({name}) {{ option (riak.operation) = {{ {codes} }}; }}")
            .unwrap();
    }
    scratch.write("both/both.proto", &format!("{schema}service Echo {{\n{service}}}\n"));
    scratch.write_generated("src/both", &by_command(&Schemas::in_dir(scratch.path("both")), &[]));
    scratch.write("src/lib.rs", &format!("{DENY_WARNINGS}pub mod all;\npub mod both;\npub mod nested;\n"));
    scratch.check(&[]).unwrap_or_else(|error| panic!("{error}"));
}

#[test]
fn other_runtime_version_is_rejected_with_advice() {
    let scratch = Scratch::new(&Setup { name: "skew", ..Setup::PLAIN });
    let mut texts = by_command(&foreign_schemas().only(&["acme/mod.proto"]), &[]);
    let root = texts.get_mut("mod.rs").unwrap();
    *root = root.replace("GENERATED_CODE_VERSION == 2", "GENERATED_CODE_VERSION == 999");
    assert!(root.contains("999"), "{root}");
    scratch.write_generated("src/skewed", &texts);
    scratch.write("src/lib.rs", "pub mod skewed;\n");
    let error = scratch.check(&[]).unwrap_err();
    assert!(error.contains("use the same version of protoc-gen-riak and riak-runtime"), "{error}");
}

#[test]
fn an_implicit_field_of_a_closed_enum_from_an_extern_path_is_rejected() {
    let scratch = Scratch::new(&Setup { name: "closed", runtime_features: &["derive"], ..Setup::PLAIN });
    scratch.write("schema/a.proto", "syntax = \"proto3\"; enum Role { MEMBER = 0; } message User { Role role = 1; }");
    let texts = by_command(&Schemas::in_dir(scratch.path("schema")), &[("extern_path", ".Role=crate::Role")]);
    scratch.write_generated("src/generated", &texts);
    let role = "#[derive(Clone, Copy, Debug, Default, PartialEq, riak_runtime::RiakMessage)]
        #[riak(enum)] pub enum Role { #[default] Member }";
    scratch.write("src/lib.rs", &format!("pub mod generated; {role}"));
    let error = scratch.check(&[]).unwrap_err();
    assert!(error.contains("`Role` cannot hold a number that it does not declare"), "{error}");
}
