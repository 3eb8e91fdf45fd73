//! Tests JSON and the text format of generated messages.

use account::account::Account;
use generated::google::protobuf::any::Any;
use generated::json::{CARD, Event, Login, Note, PORTS, RECOVERY_CODE, Term, login};
use generated::sizes::{Cut, Shirt, Size};
use riak_runtime::json::ProtoJson;
use riak_runtime::table::ProtoOptions;
use riak_runtime::text::{ProtoText, TextError};
use riak_runtime::well_known::AnyExt;
use riak_runtime::{Decode, Framed, Message, RiakMessage};
use serde::de::DeserializeSeed;

#[allow(unreachable_pub, clippy::pedantic, reason = "usually the root module of a crate")]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/json/mod.rs"));
}

/// The code of another crate, which uses the types of `generated`.
#[allow(unreachable_pub, clippy::pedantic, reason = "usually the root module of a crate")]
mod account {
    include!(concat!(env!("OUT_DIR"), "/account/mod.rs"));
}

#[test]
fn fields_with_one_name_in_json_keep_their_values() {
    let event = Event { event_type: Some("login".into()), ..Event::default() };
    let json = serde_json::to_string(&ProtoJson(&event)).unwrap();
    assert_eq!(json, r#"{"event_type":"login"}"#);
    assert_eq!(serde_json::from_str::<ProtoJson<Event>>(&json).unwrap().0, event);
    let text = ProtoText(&event).to_string();
    assert_eq!(text, r#"event_type: "login""#);
    assert_eq!(text.parse::<ProtoText<Event>>().unwrap().0, event);
}

#[test]
fn logs_have_no_secrets() {
    let mut login = Login {
        user: Some("ada".into()),
        password: Some("hunter2".into()),
        pin: Some(1815),
        previous: vec![Login { user: Some("old name".into()), ..Login::default() }],
        answers: [("pet".to_owned(), "dog".to_owned())].into(),
        token: Some(login::Token::Key("magic".into())),
        ..Login::default()
    };
    RECOVERY_CODE.set(&mut login, Some("one-time".into()));
    CARD.set(&mut login, Some(4711));
    login.details = Some(Any::pack(&login));
    let borrowed = Framed::<Login>::decode(login.encode_to_vec().into()).unwrap();
    let for_logs = ProtoOptions::new().unknown_fields(true).without_secrets(true);
    for log in [
        format!("{login:?}"),
        format!("{:#?}", borrowed.get()),
        serde_json::to_string(&for_logs.write(&login)).unwrap(),
        for_logs.write(&login).to_string(),
    ] {
        assert!(log.contains("ada"), "{log}");
        for secret in ["hunter2", "1815", "old name", "dog", "magic", "bWFnaWM", "one-time", "4711"] {
            assert!(!log.contains(secret), "{log}");
        }
    }
    assert!(format!("{login:?}").ends_with("unknown_fields: <length 15> }"), "{login:?}");
    // Other programs get all fields.
    let json = serde_json::to_string(&ProtoJson(&login)).unwrap();
    assert_eq!(serde_json::from_str::<ProtoJson<Login>>(&json).unwrap().0, login);
    assert_eq!(ProtoText(&login).to_string().parse::<ProtoText<Login>>().unwrap().0, login);
}

#[test]
fn extensions_of_another_crate_need_its_types() {
    let mut login = Login::default();
    CARD.set(&mut login, Some(7));
    let account = Account { login: Some(login), ..Account::default() };
    assert_eq!(serde_json::to_string(&ProtoJson(&account)).unwrap(), r#"{"login":{}}"#);
    let options = ProtoOptions::new().types(&generated::TYPES);
    assert_eq!(serde_json::to_string(&options.write(&account)).unwrap(), r#"{"login":{"[json.card]":"7"}}"#);
}

#[test]
fn a_message_inside_a_derived_struct_is_written_and_read_as_it_is_alone() {
    #[derive(Debug, Default, PartialEq, RiakMessage)]
    #[riak(auto_tags)]
    struct Session {
        login: Option<Login>,
        details: Vec<Any>,
        account: Option<Account>,
        previous: Vec<Session>,
    }
    let mut login = Login { details: Some(Any::pack(&Event::default())), ..Login::default() };
    CARD.set(&mut login, Some(7));
    let any = Any::pack(&login);
    let (login_json, any_json) = (serde_json::json!(ProtoJson(&login)), serde_json::json!(ProtoJson(&any)));
    let (login_text, any_text) = (ProtoText(&login).to_string(), ProtoText(&any).to_string());
    // `Account` has other types than the fields around it.
    let account = Account::default();
    let previous = vec![Session { login: Some(login.clone()), ..Session::default() }];
    let session = Session { login: Some(login), details: vec![any], account: Some(account), previous };

    let json = serde_json::json!(ProtoJson(&session));
    let expected = serde_json::json!({
        "login": login_json, "details": [any_json], "account": {}, "previous": [{ "login": login_json }],
    });
    assert_eq!((&json, &json["login"]["[json.card]"]), (&expected, &"7".into()));
    assert_eq!(serde_json::from_value::<ProtoJson<Session>>(json).unwrap().0, session);

    let text = ProtoText(&session).to_string();
    let login_field = format!("login {{ {login_text} }}");
    assert_eq!(text, format!("{login_field} details {{ {any_text} }} account {{ }} previous {{ {login_field} }}"));
    assert_eq!(text.parse::<ProtoText<Session>>().unwrap().0, session);

    let for_logs = ProtoOptions::new().without_secrets(true);
    for log in [serde_json::to_string(&for_logs.write(&session)).unwrap(), for_logs.write(&session).to_string()] {
        assert!(log.contains("json.Event") && !log.contains("card"), "{log}");
    }
}

#[test]
fn a_name_of_an_enum_without_a_table_is_an_error_that_names_the_setting() {
    #[derive(Debug, Default, PartialEq, RiakMessage)]
    struct Paint {
        // This enum is generated without the setting `json`.
        #[riak(tag = 1, enum)]
        color: Option<crate::generated::acme::Colour>,
    }
    for options in [ProtoOptions::new(), ProtoOptions::new().ignore_unknown(true)] {
        let from_json = options.read::<Paint>().deserialize(serde_json::json!({ "color": "RED" }));
        let from_text = options.read::<Paint>().text("color: RED");
        for error in [from_json.unwrap_err().to_string(), from_text.unwrap_err().to_string()] {
            assert!(error.contains("Paint.color: ") && error.contains("the setting `json`"), "{error}");
        }
    }
    let ProtoText(paint) = "color: 2".parse::<ProtoText<Paint>>().unwrap();
    let json = serde_json::to_string(&ProtoJson(&paint)).unwrap();
    assert_eq!(json, r#"{"color":2}"#);
    assert_eq!(serde_json::from_str::<ProtoJson<Paint>>(&json).unwrap().0, paint);
    assert_eq!(serde_json::from_str::<ProtoJson<Paint>>(r#"{"color":"2"}"#).unwrap().0, paint);
}

#[test]
fn a_derived_enum_has_the_names_of_the_schema_with_rename() {
    #[derive(Clone, Copy, Default, RiakMessage)]
    #[riak(enum)]
    enum Size {
        #[default]
        Small,
        #[riak(rename = "SIZE_LARGE")]
        Large,
    }
    #[derive(Default, RiakMessage)]
    struct Shirts {
        #[riak(tag = 1, enum)]
        sizes: Vec<Size>,
    }
    let json = serde_json::to_string(&ProtoJson(Shirts { sizes: vec![Size::Small, Size::Large] })).unwrap();
    assert_eq!(json, r#"{"sizes":["Small","SIZE_LARGE"]}"#);
}

#[test]
fn the_text_of_a_raw_message_is_a_comment() {
    let term = Term { body: b"\x83h\x02".into() };
    assert_eq!(ProtoText(&term).to_string(), "# bytes that are not protobuf: 3");
}

/// The body of `Term` cannot be sorted, so this also shows that the extensions of `Login` cause no sorting elsewhere.
#[test]
fn the_json_of_a_raw_message_is_empty_alone_and_in_a_derived_struct() {
    #[derive(Default, RiakMessage)]
    #[riak(auto_tags)]
    struct Job {
        term: Option<Term>,
    }
    let term = Term { body: b"\x83h\x02".into() };
    assert_eq!(serde_json::to_string(&ProtoJson(Job { term: Some(term.clone()) })).unwrap(), r#"{"term":{}}"#);
    assert_eq!(serde_json::to_string(&ProtoJson(term)).unwrap(), "{}");
}

#[test]
fn an_extension_that_was_received_twice_is_written_once() {
    #[derive(Default, RiakMessage)]
    #[riak(auto_tags)]
    struct Session {
        logins: Vec<Login>,
    }
    // An unknown field 99, `card: 1`, `user: "a"`, `recovery_code: "b"` and `card: 2`.
    let login = Login::decode(b"\x98\x06\x00\xa8\x06\x01\x0a\x01a\xa2\x06\x01b\xa8\x06\x02").unwrap();
    let expected = r#"{"user":"a","[json.recovery_code]":"b","[json.card]":"2"}"#;
    assert_eq!(serde_json::to_string(&ProtoJson(&login)).unwrap(), expected);
    let session = Session { logins: vec![login, Login::default()] };
    assert_eq!(serde_json::to_string(&ProtoJson(session)).unwrap(), format!(r#"{{"logins":[{expected},{{}}]}}"#));
}

#[test]
fn a_truncated_packed_extension_is_not_written_as_a_shorter_list() {
    // `ports: [22, 80]`, and the first byte of a third number.
    let login = Login::decode(b"\xf2\x06\x03\x16\x50\x80").unwrap();
    PORTS.get(&login).unwrap_err();
    assert!(serde_json::to_string(&ProtoJson(&login)).unwrap_err().to_string().contains("malformed"));
    assert_eq!(ProtoText(&login).to_string(), "# bytes that are not protobuf: 6");
}

#[test]
fn a_string_in_an_extension_or_an_any_has_to_be_utf8() {
    for (text, column, field) in [
        (r#"[json.recovery_code]: "caf\351""#, 32, "json.recovery_code"),
        (r#"details { [type.googleapis.com/json.Note] { title: "caf\351" } }"#, 62, "json.Note.title"),
        // The table does not tell that this field is stored as bytes.
        (r#"details { [type.googleapis.com/json.Note] { body: "caf\351" } }"#, 61, "json.Note.body"),
    ] {
        let error = text.parse::<ProtoText<Login>>().unwrap_err();
        assert_eq!(error, TextError::Text { line: 1, column, fault: format!("expected a text for {field}") });
    }
}

#[test]
fn a_string_that_is_stored_as_bytes_round_trips_as_text() {
    let labels = [("a".to_owned(), b"\xfe".to_vec())].into();
    let note = Note { body: Some(b"caf\xe9".to_vec()), labels, ..Note::default() };
    let text = ProtoText(&note).to_string();
    assert_eq!(text, r#"body: "caf\351" labels { key: "a" value: "\376" }"#);
    assert_eq!(text.parse::<ProtoText<Note>>().unwrap().0, note);

    for text in [r#"title: "\351""#, r#"body: "\351" title: "\351""#, r#"title: "\351" body: "\351""#] {
        let error = text.parse::<ProtoText<Note>>().unwrap_err().to_string();
        assert!(error.contains("json.Note.title"), "{text}: {error}");
    }
}

#[test]
fn the_json_name_of_an_enum_value_applies_only_to_json() {
    let (others, cuts) = (vec![Size::SMALL, Size::NONE, Size(7)], [("a".to_owned(), Cut::Slim)].into());
    let shirt = Shirt { size: Some(Size::LARGE), others, cuts, ..Shirt::default() };
    let json = r#"{"size":"xl","others":["SIZE_SMALL","",7],"cuts":{"a":"\"slim\""}}"#;
    assert_eq!(serde_json::to_string(&ProtoJson(&shirt)).unwrap(), json);
    let declared = r#"{"size":"SIZE_LARGE","others":["SIZE_SMALL","SIZE_NONE",7],"cuts":{"a":"CUT_NARROW"}}"#;
    for (json, ignore) in [(json, false), (json, true), (declared, false)] {
        let options = ProtoOptions::new().ignore_unknown(ignore);
        assert_eq!(options.read::<Shirt>().deserialize(&mut serde_json::Deserializer::from_str(json)).unwrap(), shirt);
    }
    assert!(ProtoText(&shirt).to_string().starts_with("size: SIZE_LARGE "));
    assert!("size: xl".parse::<ProtoText<Shirt>>().is_err());
}
