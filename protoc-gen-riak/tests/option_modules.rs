//! Tests that a file of options gets a module if generated code names one of its types, and otherwise gets none.
//! `compiles.rs` compiles the same cases.

use crate::generating::option_types::{CASES, Case, ONLY_BORROWED};
use crate::generating::{Texts, by_command, by_protoc};

/// Returns the generated files that belong to imports.
fn modules_of_imports(texts: &Texts) -> Vec<&str> {
    let names = texts.keys().map(String::as_str);
    names.filter(|name| !["any_message.rs", "input.rs", "message_code.rs", "mod.rs"].contains(name)).collect()
}

fn case(name: &str) -> &'static Case {
    CASES.iter().find(|case| case.name == name).unwrap()
}

#[test]
fn a_file_of_options_gets_a_module_only_if_one_of_its_types_is_named() {
    for case in CASES {
        for program in [by_command, by_protoc] {
            assert_eq!(modules_of_imports(&case.generate(program, &[])), case.modules, "{}", case.name);
        }
        let with_json = case.generate(by_command, &[("json", "true")]);
        assert_eq!(modules_of_imports(&with_json), case.modules, "{} with JSON", case.name);
    }
}

#[test]
fn a_type_of_another_crate_needs_no_module() {
    for (name, rule) in
        [("extendee", "audit.proto=::other"), ("extendee", ".Policy=::other"), ("enum_type", ".Level=::other")]
    {
        let texts = case(name).generate(by_command, &[("extern_path", rule)]);
        assert_eq!(modules_of_imports(&texts), [""; 0], "{rule}");
        assert!(texts["input.rs"].contains("::other::audit::"), "{rule}");
    }
}

#[test]
fn json_names_the_type_of_an_extension_even_if_no_constant_does() {
    for settings in [&[("unknown_fields", "false")], ONLY_BORROWED] {
        let generate = |json| case("message_type").generate(by_command, &[settings, &[("json", json)]].concat());
        assert_eq!(modules_of_imports(&generate("false")), [""; 0], "{settings:?}");
        assert_eq!(modules_of_imports(&generate("true")), ["audit.rs"], "{settings:?}");
    }
}
