//! Tests JSON and the text format of generated messages.

use account::account::Account;
use generated::google::protobuf::any::Any;
use generated::json::{CARD, Event, Login, RECOVERY_CODE, login};
use riak_runtime::json::ProtoJson;
use riak_runtime::table::ProtoOptions;
use riak_runtime::text::ProtoText;
use riak_runtime::well_known::AnyExt;
use riak_runtime::{Framed, Message};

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
