//! Constants that users add to generated types do not replace the constants of the runtime's traits.

use generated::google::protobuf::any::Any;
use generated::json::{Event, EventRef, Level, Login, LoginRef, Term, TermRef, login};
use generated::sizes::Size;
use riak_runtime::json::ProtoJson;
use riak_runtime::well_known::AnyExt;
use riak_runtime::{Message, Request};

#[allow(unreachable_pub, clippy::pedantic, reason = "usually the root module of a crate")]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/json/mod.rs"));
}

/// Gives each type constants with the names of all those in the runtime's traits.
macro_rules! own_constants {
    ($($ty:ty),*) => {$(
        own_constants! {
            $ty: NAME BEHIND CODE DECLARATION DECLARED_VALUES DESCRIPTION ERROR_FLAGS FIELDS FLAGS LEAST MARKS MEMBERS
            NUMBERS OPERATION STREAMS_BY_DEFAULT TABLE TIMEOUT_ENCODING
        }
    )*};
    ($ty:ty: $($name:ident)*) => {
        #[allow(dead_code, reason = "only the names matter")]
        impl $ty {
            $(const $name: &'static str = "own";)*
        }
    };
}

own_constants!(Any, Event, EventRef<'_>, Login, LoginRef<'_>, Term, TermRef<'_>);
own_constants!(Level, Size, login::Token, login::TokenRef<'_>);

#[test]
fn an_any_finds_a_message_that_has_its_own_name() {
    assert_eq!((Event::NAME, <Event as Message>::NAME), ("own", "json.Event"));
    let any = Any::pack(&Event { event_type: Some("login".into()), ..Event::default() });
    let login = Login { details: Some(any), ..Login::default() };
    let json = serde_json::to_string(&ProtoJson(&login)).unwrap();
    assert_eq!(json, r#"{"details":{"@type":"type.googleapis.com/json.Event","event_type":"login"}}"#);
    assert_eq!(serde_json::from_str::<ProtoJson<Login>>(&json).unwrap().0, login);
}

#[test]
fn both_forms_of_a_request_have_its_operation() {
    assert_eq!(<Term as Request>::OPERATION.name, "Terms.Convert");
    assert_eq!(<TermRef<'_> as Request>::OPERATION, <Term as Request>::OPERATION);
}
