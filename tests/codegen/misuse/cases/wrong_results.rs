// Declarations that are valid on their own, but would give wrong results. No `#[allow]` makes them compile.
#![allow(warnings)]

use riak_runtime::RiakMessage;

#[derive(Clone, Default, RiakMessage)]
#[riak(code = 18)]
struct Keys {
    #[riak(tag = 2)]
    done: Option<bool>,
}

#[derive(Clone, Default, RiakMessage)]
#[riak(code = 19)]
struct Count {
    #[riak(tag = 2)]
    done: Option<u32>,
}

mod streams {
    use riak_client::riak_kv::RpbIndexResp;

    use super::*;

    #[derive(Default, RiakMessage)]
    #[riak(code = 17, response = Keys)]
    //~^ ERROR: this request gets a single response, whose field `done` ends a stream in Riak's protocol
    struct WithoutStream;

    #[derive(Default, RiakMessage)]
    #[riak(code = 232, response = Keys, stream)]
    //~^ ERROR: the field `done` of the response does not end this stream
    struct WithoutDone;

    #[derive(Default, RiakMessage)]
    #[riak(code = 25, response = RpbIndexResp)]
    //~^ ERROR: this request gets a single response
    struct MayAskForStream(#[riak(tag = 8)] Option<bool>);

    #[derive(Default, RiakMessage)]
    #[riak(code = 25, response = RpbIndexResp, served_by = "kv")]
    struct NeverAsksForStream;

    #[derive(Default, RiakMessage)]
    #[riak(code = 17, response = Keys, stream, done = "done")]
    struct Complete;

    #[derive(Default, RiakMessage)]
    #[riak(code = 232, response = Keys, done = "")]
    struct Confirmed;

    #[derive(Default, RiakMessage)]
    #[riak(code = 232, response = Count)]
    struct NoBool;

    #[derive(Default, RiakMessage)]
    #[riak(code = 1, response = Keys)]
    struct OtherProtocol;

    #[derive(Default, RiakMessage)]
    #[allow(unfulfilled_lint_expectations)]
    #[riak(code = 17, response = Keys)]
    //~^ ERROR: this request gets a single response
    struct Allowed;
}

mod forms {
    use super::*;

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 1, response = Count, stream_if = "parts", borrowed = LoginRef)]
    //~^ ERROR: `secret` applies to `password` here, but not so in the other form
    //~| ERROR: `timeout` applies to `timeout` here
    //~| ERROR: `stream_if` applies to `parts` here
    struct Login {
        #[riak(tag = 1, secret)]
        password: String,
        #[riak(tag = 2, timeout)]
        timeout: Option<u32>,
        #[riak(tag = 3)]
        parts: Option<bool>,
    }

    #[derive(Debug, Default, RiakMessage)]
    #[riak(code = 1, response = Count, owned = Login)]
    struct LoginRef<'a> {
        #[riak(tag = 1)]
        password: &'a str,
        #[riak(tag = 2)]
        timeout: Option<u32>,
        #[riak(tag = 3)]
        parts: Option<bool>,
    }

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 1, response = Count, borrowed = OnlyDecodedRef)]
    struct OnlyDecoded(#[riak(tag = 1)] String, #[riak(tag = 2, timeout)] u32);

    #[derive(Default, RiakMessage)]
    #[riak(code = 1, owned = OnlyDecoded)]
    struct OnlyDecodedRef<'a>(#[riak(tag = 1)] &'a str, #[riak(tag = 2)] u32);

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 1, response = Count, retry = "never", cost = "long", borrowed = OrderRef)]
    //~^ ERROR: the borrowed form has another `retry`, which would be ignored
    struct Order(#[riak(tag = 1)] String);

    #[derive(Default, RiakMessage)]
    #[riak(code = 1, response = Count, retry = "safe", cost = "long", owned = Order)]
    struct OrderRef<'a>(#[riak(tag = 1)] &'a str);

    #[derive(Clone, RiakMessage)]
    #[riak(oneof)]
    enum Proof {
        #[riak(tag = 1, secret)]
        Token(String),
    }

    #[derive(Debug, RiakMessage)]
    #[riak(oneof, owned = Proof)]
    //~^ ERROR: `secret` applies to no field here
    enum ProofRef<'a> {
        #[riak(tag = 1)]
        Token(&'a str),
    }
}

mod numbers {
    use super::*;

    #[derive(Clone, Copy, Default, RiakMessage)]
    #[riak(enum)]
    enum Level {
        #[default]
        Low,
        #[cfg(all())]
        Medium,
        High,
        //~^ ERROR: `High` follows `Medium`, which has a `#[cfg]`
        #[cfg(all())]
        Higher,
        Highest = 9,
        #[cfg(all())]
        Debug,
        #[cfg(all())]
        Trace,
    }

    #[derive(Default, RiakMessage)]
    #[riak(auto_tags)]
    struct Point {
        #[cfg_attr(all(), riak(skip))]
        label: u32,
        x: u32,
        //~^ ERROR: a `cfg_attr` decides whether a field before this one has a number
        #[riak(skip)]
        hits: u32,
        #[cfg_attr(all(), riak(implicit))]
        y: u32,
        z: u32,
        #[cfg_attr(all(), riak(skip))]
        note: u32,
        #[riak(tag = 9)]
        time: u32,
    }
}

mod enums {
    use super::*;

    #[derive(Clone, Copy, Default, RiakMessage)]
    #[riak(enum)]
    enum Role {
        #[default]
        Member,
    }

    #[derive(Default, RiakMessage)]
    struct User {
        #[riak(tag = 1, enum, implicit)]
        role: Role,
        //~^ ERROR: cannot hold a number that it does not declare
        #[riak(tag = 2, enum)]
        earlier: Option<Role>,
    }
}

fn main() {}
