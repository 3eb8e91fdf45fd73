//! Schemas that refer to files which usually get no module, such as files that only declare options.

use std::fs;

use super::{Schemas, Settings, Texts};

/// The files that the cases import. `audit.proto` and `archive.proto` only declare options.
const IMPORTS: [(&str, &str); 5] = [
    (
        "audit.proto",
        r#"import "google/protobuf/descriptor.proto";
        message Policy {
          optional Level level = 1;
          optional GetResp example = 2;
          message Rule { extensions 100 to max; }
          extensions 100 to max;
        }
        enum Level { LOW = 0; HIGH = 1; }
        message GetResp { optional bytes reason = 1; optional uint32 number = 2; }
        extend google.protobuf.FieldOptions { optional Policy policy = 52000; }"#,
    ),
    ("forward.proto", r#"import public "audit.proto";"#),
    (
        "archive.proto",
        r#"import "audit.proto";
        import "google/protobuf/descriptor.proto";
        message Archive { extend Policy { optional bool archived = 101; } extensions 100 to max; }
        extend google.protobuf.FileOptions { optional Archive archive = 52001; }"#,
    ),
    ("mapped.proto", r#"import "failure.proto";"#),
    ("failure.proto", "message Failure { optional string text = 1; }"),
];

/// An input file, and the imports that get a module.
pub struct Case {
    pub name: &'static str,
    imports: &'static [&'static str],
    declarations: &'static str,
    /// The rows of a table of message codes.
    table: Option<&'static str>,
    settings: Settings<'static>,
    /// The generated files of the imports, in alphabetical order.
    pub modules: &'static [&'static str],
}

const AUDIT: Case =
    Case { name: "", imports: &["audit.proto"], declarations: "", table: None, settings: &[], modules: &["audit.rs"] };
const SERVICE: Case = Case { imports: &["audit.proto", "riak_options.proto"], ..AUDIT };
const DESCRIPTOR: Case =
    Case { imports: &["google/protobuf/descriptor.proto"], modules: &["google/protobuf/descriptor.rs"], ..AUDIT };

const DAYS: &str = "extend Policy { optional uint32 days = 100; }";
const ERROR: &str = r#"service Shop {
    option (riak.error) = { code: 0 type: "GetResp" text: "reason" };
    rpc Put(Order) returns (Order) { option (riak.operation) = { request: 1 response: 1 }; }
}"#;
const ALTERNATIVE: &str = r#"service Shop {
    rpc Put(Order) returns (Order) {
        option (riak.operation) = { request: 1 response: 1 alternative: { code: 2 type: "GetResp" } };
    }
}"#;
const NO_CODE_TABLES: Settings<'_> = &[("code_tables", "false")];
pub const ONLY_BORROWED: Settings<'_> =
    &[("owned", "false"), ("client", "false"), ("server", "false"), ("code_tables", "false")];

/// Each input also declares the extensible message `Order`.
pub const CASES: &[Case] = &[
    Case { name: "extendee", declarations: DAYS, ..AUDIT },
    Case { name: "nested_extendee", declarations: "extend Policy.Rule { optional uint32 days = 100; }", ..AUDIT },
    Case {
        name: "public_import",
        imports: &["forward.proto"],
        declarations: DAYS,
        modules: &["audit.rs", "forward.rs"],
        ..AUDIT
    },
    Case { name: "message_type", declarations: "extend Order { repeated Policy policies = 100; }", ..AUDIT },
    Case { name: "enum_type", declarations: "extend Order { optional Level level = 100 [default = HIGH]; }", ..AUDIT },
    Case { name: "borrowed_extendee", declarations: DAYS, settings: ONLY_BORROWED, ..AUDIT },
    Case {
        name: "borrowed_enum_type",
        declarations: "extend Order { optional Level level = 100; }",
        settings: ONLY_BORROWED,
        ..AUDIT
    },
    Case {
        name: "extendee_in_message",
        declarations: "message A { message B { extend Policy { optional uint32 days = 100; } } }",
        ..AUDIT
    },
    Case {
        name: "type_in_message",
        declarations: "message A { message B { extend Order { optional Policy.Rule rule = 100; } } }",
        ..AUDIT
    },
    // The module of the mapped message has the same path as the module of the file, which therefore gets the constant.
    Case {
        name: "extendee_in_mapped_message_named_like_its_file",
        declarations: "message Input { extend Policy { optional uint32 days = 100; } }",
        settings: &[("extern_path", ".Input=::other::Input")],
        ..AUDIT
    },
    Case {
        name: "chain_of_extendees",
        imports: &["archive.proto"],
        declarations: "extend Archive { optional uint32 days = 100; }",
        modules: &["archive.rs", "audit.rs"],
        ..AUDIT
    },
    Case {
        name: "descriptor_extendee",
        declarations: "extend google.protobuf.FileDescriptorSet { optional string origin = 536000000; }",
        ..DESCRIPTOR
    },
    Case {
        name: "descriptor_type",
        declarations: "extend Order { optional google.protobuf.FileDescriptorSet files = 100; }",
        ..DESCRIPTOR
    },
    Case { name: "error", declarations: ERROR, ..SERVICE },
    Case { name: "alternative", declarations: ALTERNATIVE, ..SERVICE },
    Case { name: "alternative_without_tables", declarations: ALTERNATIVE, settings: NO_CODE_TABLES, ..SERVICE },
    Case {
        name: "error_behind_mapped_file",
        imports: &["mapped.proto", "riak_options.proto"],
        declarations: r#"service Shop { option (riak.error) = { code: 0 type: "Failure" text: "text" }; }"#,
        settings: &[("extern_path", "mapped.proto=::other")],
        modules: &["failure.rs"],
        ..AUDIT
    },
    Case { name: "inferred_response", declarations: "message GetReq {}", table: Some("1,GetReq\n2,GetResp"), ..AUDIT },
    Case {
        name: "inferred_response_without_tables",
        declarations: "message GetReq {}",
        table: Some("1,GetReq\n2,GetResp"),
        settings: NO_CODE_TABLES,
        ..AUDIT
    },
    Case {
        name: "inferred_error",
        declarations: "message PutReq {} message PutResp {}",
        table: Some("0,GetResp\n1,PutReq\n2,PutResp"),
        ..AUDIT
    },
    // In the remaining cases, the generated code names no type of the imports.
    Case {
        name: "uses_option",
        declarations: "message A { optional bool a = 1 [(policy).level = HIGH]; }",
        modules: &[],
        ..AUDIT
    },
    Case {
        name: "declares_option",
        imports: &["audit.proto", "google/protobuf/descriptor.proto"],
        declarations: "extend google.protobuf.MessageOptions { optional Policy default_policy = 52002; }
            message A { extend google.protobuf.EnumOptions { optional Level level = 52003; } }",
        modules: &[],
        ..AUDIT
    },
    Case { name: "error_without_tables", declarations: ERROR, settings: NO_CODE_TABLES, modules: &[], ..SERVICE },
    Case {
        name: "extendee_in_mapped_message",
        declarations: "message A { message B { extend Policy { optional uint32 days = 100; } } }",
        settings: &[("extern_path", ".A=::other")],
        modules: &[],
        ..AUDIT
    },
    Case { name: "unpaired_row", table: Some("2,GetResp"), modules: &[], ..AUDIT },
    Case {
        name: "extendee_without_unknown_fields",
        declarations: DAYS,
        settings: &[("unknown_fields", "false")],
        modules: &[],
        ..AUDIT
    },
    Case {
        name: "alternative_without_services",
        declarations: ALTERNATIVE,
        settings: ONLY_BORROWED,
        modules: &[],
        ..SERVICE
    },
];

impl Case {
    /// Generates the code of the input, `input.proto`, with these `settings` in addition to those of the case.
    pub fn generate(&self, program: fn(&Schemas, Settings<'_>) -> Texts, settings: Settings<'_>) -> Texts {
        let dir = tempfile::tempdir().unwrap();
        let imports = self.imports.iter().map(|name| format!("import \"{name}\";\n")).collect::<Vec<_>>().concat();
        let input = format!("{imports}message Order {{ extensions 100 to max; }}\n{}", self.declarations);
        for (name, text) in IMPORTS.into_iter().chain([("input.proto", input.as_str())]) {
            fs::write(dir.path().join(name), format!("syntax = \"proto2\";\n{text}\n")).unwrap();
        }
        let mut settings = [self.settings, settings].concat();
        let table_path = dir.path().join("codes.csv");
        if let Some(rows) = self.table {
            fs::write(&table_path, rows).unwrap();
            settings.push(("codes", table_path.to_str().unwrap()));
        }
        program(&Schemas::in_dir(dir.path()).only(&["input.proto"]), &settings)
    }
}
