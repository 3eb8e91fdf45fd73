//! JSON and text of derived types with `bodyless` and `secret`.

use std::collections::BTreeMap;

use riak_runtime::json::ProtoJson;
use riak_runtime::text::ProtoText;
use riak_runtime::{Blob, Message, RiakMessage};

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 1, response = CensusResp, bodyless)]
struct CensusReq {
    #[riak(tag = 1)]
    since: Option<u32>,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(code = 2)]
struct CensusResp;

#[test]
fn a_bodyless_request_is_written_with_its_fields() {
    let request = Box::new(CensusReq { since: Some(7) });
    assert_eq!(request.encode_to_vec(), b"");
    let json = serde_json::to_string(&ProtoJson(&request)).unwrap();
    assert_eq!(json, r#"{"since":7}"#);
    assert_eq!(serde_json::from_str::<ProtoJson<CensusReq>>(&json).unwrap().0, *request);
    assert_eq!(ProtoText(&request).to_string(), "since: 7");
}

#[derive(Clone, Copy, Debug, Default, RiakMessage)]
#[riak(enum)]
enum Role {
    #[default]
    Reader,
}

#[derive(Debug, Default, RiakMessage)]
struct Card {
    #[riak(tag = 1)]
    number: Option<u32>,
}

#[derive(Default, RiakMessage)]
#[riak(auto_tags)]
struct Login {
    #[riak(secret)]
    token: Option<Blob>,
    #[riak(secret)]
    pin: Option<u32>,
    #[riak(secret)]
    password: Option<String>,
    #[riak(secret, enum)]
    roles: Vec<Role>,
    #[riak(secret)]
    keys: BTreeMap<u32, u32>,
    #[riak(secret)]
    card: Option<Card>,
    public: Option<Card>,
}

#[test]
fn errors_do_not_quote_secrets() {
    let error = |json: &str| serde_json::from_str::<ProtoJson<Login>>(json).unwrap_err().to_string();
    let fields = [
        r#""token": "4711!""#,
        r#""pin": -4711"#,
        r#""pin": 4711.5"#,
        r#""pin": "4711x""#,
        r#""password": 4711"#,
        r#""roles": "4711""#,
        r#""roles": ["x4711"]"#,
        r#""keys": {"4711x": 1}"#,
        r#""keys": {"1": "4711x"}"#,
        r#""keys": {"4711": 1, "4711": 2}"#,
        r#""card": 4711"#,
        r#""card": "4711""#,
        r#""card": {"number": "4711x"}"#,
    ];
    for field in fields {
        let error = error(&format!("{{{field}}}"));
        assert!(error.contains("a secret") && !error.contains("4711"), "{field}: {error}");
    }
    assert!(error(r#"{"card": {"number": 1}, "public": {"number": "4711x"}}"#).contains("4711x"));
    let error = "pin: -4711".parse::<ProtoText<Login>>().unwrap_err().to_string();
    assert!(error.contains("Login.pin") && !error.contains("4711"), "{error}");
}
