//! Protobuf's JSON, by `serde_json`: this project, buffa, and prost with pbjson.

use std::hint::black_box;
use std::rc::Rc;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::measure::{Case, Group};

/// Adds the measurements of a message. All contenders read the same text, and write the message that they have read.
pub(crate) fn add<M: Serialize + DeserializeOwned + 'static>(case: &mut Case, contender: &'static str, text: &Rc<str>) {
    let Some(message) = case.decoded_value(contender, serde_json::from_str::<M>(text)) else { return };
    let written = serde_json::to_string(&message).expect("what JSON was read from has JSON");
    if written.len() != text.len() {
        case.notes.push(format!(
            "{}: {contender} writes {} bytes of JSON, of {} that it read",
            case.name,
            written.len(),
            text.len()
        ));
    }
    case.add(Group::WriteJson, contender, move || drop(black_box(serde_json::to_string(black_box(&message)))));
    let text = Rc::clone(text);
    case.add(Group::ReadJson, contender, move || drop(black_box(serde_json::from_str::<M>(black_box(&text)))));
}

/// Adds every contender that supports protobuf's JSON to a case, each with its generated type of the message.
macro_rules! contend_json {
    ($case:expr, $value:expr, $schema:ident, $message:ident) => {{
        use riak_runtime::json::ProtoJson;
        let case: &mut $crate::measure::Case = $case;
        let text = serde_json::to_string(&ProtoJson(&$value)).expect("the case has JSON").into();
        let add = $crate::contenders::json::add::<ProtoJson<$crate::contender_code::riak::$schema::$message>>;
        add(case, "riak", &text);
        let add = $crate::contenders::json::add::<ProtoJson<$crate::contender_code::derived::$schema::$message>>;
        add(case, "riak-derived", &text);
        $crate::contenders::json::add::<$crate::contender_code::prost::$schema::$message>(case, "pbjson", &text);
        $crate::contenders::json::add::<$crate::contender_code::buffa::$schema::$message>(case, "buffa", &text);
    }};
}
pub(crate) use contend_json;
