//! Tests the properties of fields, in every syntax.

use std::assert_matches;

use super::*;

#[test]
fn fields_of_proto2_have_presence_and_defaults() {
    let schema = model(
        r#"
        message M {
          required bytes r = 1;
          optional int32 o = 2 [default = -7];
          repeated uint32 n = 3;
          repeated uint32 p = 4 [packed = true];
          repeated string s = 5;
          optional group G = 6 { optional bool b = 1; }
          map<string, M> m = 7;
          oneof choice { bytes x = 8; M y = 9; }
          optional E e = 10 [default = B];
          optional bytes d = 11 [default = "a\001\n"];
          optional float f = 12 [default = -inf];
          optional E zero = 13;
          optional string text = 14 [default = "it's"];
          optional uint64 big = 15 [default = 0xffffffffffffffff];
        }
        enum E { A = 1; B = 2; }"#,
    );
    let m = message(&schema, "M");
    let explicit = Presence::Explicit;
    assert_eq!(
        presences(m),
        [
            Presence::Required,
            explicit,
            UNPACKED,
            PACKED,
            UNPACKED,
            explicit,
            Presence::Map { key: Type::String },
            Presence::Oneof(0),
            Presence::Oneof(0),
            explicit,
            explicit,
            explicit,
            explicit,
            explicit,
            explicit,
        ]
    );
    let default = |name| field(m, name).default.clone();
    assert_eq!(default("o"), Some(Literal::Int(-7)));
    assert_eq!(default("e"), Some(Literal::Enum(1)));
    assert_eq!(default("d"), Some(Literal::Bytes(vec![b'a', 1, b'\n'])));
    assert_eq!(default("f"), Some(Literal::Float(f64::NEG_INFINITY)));
    assert_eq!(default("text"), Some(Literal::Text("it's".to_owned())));
    assert_eq!(default("big"), Some(Literal::Uint(u64::MAX)));
    assert_eq!(default("zero"), None);
    assert_matches!(field(m, "g").ty, Type::Group(id) if schema.message(id).full_name == "M.G");
    assert_matches!(field(m, "m").ty, Type::Message(id) if schema.message(id) == m);
    assert!(enumeration(&schema, "E").closed);
    // The map's entry message is not part of the model.
    assert_eq!(m.messages.len(), 1);
    assert_eq!(schema.messages.len(), 2);
}

#[test]
fn fields_of_proto3_have_presence() {
    let schema = model(
        r#"syntax = "proto3";
        message M {
          uint32 i = 1;
          optional uint32 o = 2;
          repeated uint32 p = 3;
          repeated uint32 n = 4 [packed = false];
          M m = 5;
          oneof choice { uint32 x = 6; }
          E e = 7;
          repeated bytes b = 8;
        }
        enum E { E_ZERO = 0; E_ONE = 1; }"#,
    );
    let m = message(&schema, "M");
    let (implicit, explicit) = (Presence::Implicit, Presence::Explicit);
    let expected = [implicit, explicit, PACKED, UNPACKED, explicit, Presence::Oneof(0), implicit, UNPACKED];
    assert_eq!(presences(m), expected);
    // The synthetic oneofs of `optional` fields are left out.
    assert_eq!(m.oneofs.len(), 1);
    let e = enumeration(&schema, "E");
    assert!(!e.closed);
    let names: Vec<_> = e.values.iter().map(|value| value.rust_name.as_str()).collect();
    assert_eq!(names, ["ZERO", "ONE"]);
}

#[test]
fn fields_of_edition_2023_have_the_features_that_they_override() {
    let schema = model(
        r#"edition = "2023";
        option features.repeated_field_encoding = EXPANDED;
        message M {
          uint32 e = 1;
          uint32 i = 2 [features.field_presence = IMPLICIT];
          uint32 r = 3 [features.field_presence = LEGACY_REQUIRED];
          repeated uint32 n = 4;
          repeated uint32 p = 5 [features.repeated_field_encoding = PACKED];
          M d = 6 [features.message_encoding = DELIMITED];
          M m = 7;
        }
        enum Open { O = 0; }
        enum Closed { option features.enum_type = CLOSED; C = 1; }"#,
    );
    let m = message(&schema, "M");
    let explicit = Presence::Explicit;
    assert_eq!(presences(m), [explicit, Presence::Implicit, Presence::Required, UNPACKED, PACKED, explicit, explicit]);
    assert_matches!(field(m, "d").ty, Type::Group(_));
    assert_matches!(field(m, "m").ty, Type::Message(_));
    assert!(!enumeration(&schema, "Open").closed);
    assert!(enumeration(&schema, "Closed").closed);
}

#[test]
fn fields_inherit_the_features_of_their_file() {
    let schema = model(
        r#"edition = "2023";
        option features.field_presence = IMPLICIT;
        option features.message_encoding = DELIMITED;
        option features.enum_type = CLOSED;
        message M { uint32 i = 1; map<uint32, M> m = 2; repeated M d = 3; }
        message N { enum E { A = 0; } }"#,
    );
    let m = message(&schema, "M");
    assert_eq!(m.fields[0].presence, Presence::Implicit);
    assert_matches!(m.fields[1].ty, Type::Message(_), "nothing in a map is delimited");
    assert_matches!(m.fields[2].ty, Type::Group(_));
    assert!(enumeration(&schema, "N.E").closed);
}

#[test]
fn only_fields_on_cycles_are_boxed() {
    let schema = model(
        "
        message A { optional B b = 1; optional C c = 2; repeated A list = 3; map<string, A> map = 4; }
        message B { oneof o { A a = 1; C c = 2; } }
        message C { optional bool x = 1; }
        message D { optional D d = 1; optional A a = 2; }",
    );
    let boxed: Vec<String> = schema
        .messages
        .iter()
        .flat_map(|message| {
            let boxed = message.fields.iter().filter(|field| field.boxed);
            boxed.map(|field| format!("{}.{}", message.full_name, field.name))
        })
        .collect();
    assert_eq!(boxed, ["A.b", "B.a", "D.d"]);
}

/// Protobuf's conformance suite contains messages with such cycles.
#[test]
fn required_fields_on_a_cycle_become_optional() {
    let text = "message A { required B b = 1; }\nmessage B { required A a = 1; optional B b = 2; required C c = 3; }\n\
                message C { }";
    let (schema, warnings) = resolved_one("a.proto", text, &Options::default());
    assert_eq!(presences(message(&schema, "A")), [Presence::Explicit]);
    assert_eq!(presences(message(&schema, "B")), [Presence::Explicit, Presence::Explicit, Presence::Required]);
    assert!(field(message(&schema, "A"), "b").boxed);
    assert_eq!(
        warnings,
        [
            "a.proto:1:24: A.b is required and contains A again: no value of it would be finite, so it is treated as \
             optional",
            "a.proto:2:24: B.a is required and contains B again: no value of it would be finite, so it is treated as \
             optional",
        ]
    );
}

#[test]
fn rules_apply_to_the_declarations_below_their_path() {
    let files = Files::new(&[(
        "a.proto",
        "package p; message M { optional bytes a = 1; optional bytes b = 2; optional uint32 c = 3; } message N { optional bytes a = 1; }",
    )]);
    let options = Options {
        bytes: vec![
            (".".to_owned(), BytesType::Vec),
            (".p.M.b".to_owned(), BytesType::Bytes),
            (".p.M.c".to_owned(), BytesType::Bytes),
        ],
        unknown_fields: vec![(".p.N".to_owned(), false), (".q".to_owned(), false)],
        ..Options::default()
    };
    let (schema, warnings) = resolved(files.dir(), &["a.proto"], &options);
    let m = message(&schema, "p.M");
    let bytes: Vec<_> = m.fields.iter().map(|field| field.bytes).collect();
    assert_eq!(bytes, [BytesType::Vec, BytesType::Bytes, BytesType::Blob]);
    assert!(m.unknown.is_some() && message(&schema, "p.N").unknown.is_none());
    assert_eq!(
        warnings,
        [
            "the rule bytes=.p.M.c has no effect: it matches no bytes field, and is not the full name of a string \
             field, or a longer path or a later rule applies",
            "the rule unknown_fields=.q has no effect: it matches no message, or a longer path or a later rule applies",
        ]
    );
}

#[test]
fn strings_of_extensions_are_utf8_if_the_syntax_requires_it() {
    let schema = model(
        r#"edition = "2023";
        message M { extensions 10 to max; }
        message Other { extend M { string inside = 30; repeated string many = 20; bytes bytes = 21; } }
        extend M {
          string outside = 10;
          string any = 11 [features.utf8_validation = NONE];
          Other other = 12;
        }"#,
    );
    assert_eq!(message(&schema, "M").text_extensions, [10, 20, 30]);
    let schema = model("message M { extensions 10 to max; } extend M { optional string text = 10; }");
    assert_eq!(message(&schema, "M").text_extensions, [0_u32; 0]);
}

#[test]
fn kinds_can_be_imported_with_import_option() {
    let schema = model(
        "edition = \"2024\"; import option \"riak_options.proto\"; message M { uint32 r = 1 [(riak.kind) = QUORUM]; }",
    );
    assert_eq!(message(&schema, "M").fields[0].kind, Kind::Quorum);
}

#[test]
fn every_integer_type_can_hold_milliseconds() {
    let types =
        ["int32", "int64", "uint32", "uint64", "sint32", "sint64", "fixed32", "fixed64", "sfixed32", "sfixed64"];
    for ty in types {
        let text =
            format!("import \"riak_options.proto\";\nmessage M {{ optional {ty} wait = 1 [(riak.kind) = MILLIS]; }}");
        let (schema, _) = resolved_one("a.proto", &text, &Options::default());
        assert_eq!(message(&schema, "M").fields[0].kind, Kind::Millis, "{ty}");
    }
}
