mod responses {
    use riak_runtime::RiakMessage;

    #[derive(Default, RiakMessage)]
    #[riak(code = 200, response = u32)]
    //~^ ERROR: `u32` is not a message: write the type of the response, a struct with `#[derive(RiakMessage)]` and a code
    struct Number;

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 201)]
    struct Response;

    #[derive(Default, RiakMessage)]
    #[riak(response = Response)]
    //~^ ERROR: a request needs a message code: add `code = 232`
    struct NoCode;

    #[derive(Default, RiakMessage)]
    #[riak(code = 202, retry = "safe")]
    //~^ ERROR: `retry` is an attribute of requests: add `response = FooResp`
    struct NoResponse;

    #[derive(Default, RiakMessage)]
    #[riak(code = 256, response = Response)]
    //~^ ERROR: a code is from 1 to 255, of which Riak leaves 232 to 252 free; 0 is for errors
    struct LargeCode;

    #[derive(Default, RiakMessage)]
    #[riak(code = 203, response = Response, retry = "save", cost = "expensive")]
    //~^ ERROR: this is one of "unary", "long"
    //~| ERROR: this is one of "never", "safe", "if_unsent", "if_context", "read_only", "once"; did you mean "safe"?
    struct Words;

    #[derive(Default, RiakMessage)]
    #[riak(code = 204, response = Response, owned = Words)]
    //~^ ERROR: this type owns its data: write `borrowed = FooRef` here, and `owned` at the type that borrows
    struct Owner;

    #[derive(Default, RiakMessage)]
    #[riak(code = 205, response = Response)]
    //~^ ERROR: a request that borrows and has type parameters needs an owned form: add `owned = Foo`
    struct Borrower<'a, M> {
        #[riak(tag = 2)]
        body: M,
        #[riak(tag = 1)]
        key: &'a [u8],
    }

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 207)]
    struct Page {
        #[riak(tag = 1)]
        done: Option<bool>,
    }

    #[derive(Default, RiakMessage)]
    #[riak(code = 204, response = Page, done = "done")]
    //~^ ERROR: `done` is for streams: add `stream`, or remove it
    struct NoStream;

    #[derive(Default, RiakMessage)]
    #[riak(code = 206, response = Page, stream_if = "many", done = "done")]
    //~^ ERROR: NoSwitch has no bool `many`: name the field that asks for a stream
    //~| ERROR: `done` is for streams: add `stream`, or remove it
    struct NoSwitch;
}

mod facts {
    use std::borrow::Cow;

    use riak_runtime::RiakMessage;

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 201)]
    struct Response;

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 202, response = Response, retry = "if_context")]
    //~^ ERROR: no field of this type is a context: mark the one that is with `#[riak(context)]`
    struct NoContext {
        #[riak(tag = 1, timeout)]
        timeout: Option<u32>,
        #[riak(tag = 2, timeout)]
        //~^ ERROR: `timeout` is already the `timeout` of this type: remove one of the two
        again: Option<u32>,
    }

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 203, response = Response, bodyless)]
    //~^ ERROR: a `bodyless` request is sent without its fields, but requires `name`: make it an `Option`
    struct Bodyless {
        #[riak(tag = 1)]
        name: String,
    }

    #[derive(Clone, Default, RiakMessage)]
    struct Large {
        #[riak(tag = 1, default = 1e400)]
        //~^ ERROR: this is not a valid `double`: write a value of the field's type
        double: Option<f64>,
        #[riak(tag = 2, default = 1e39)]
        //~^ ERROR: this is not a valid `float`: write a value of the field's type
        float: Option<f32>,
        #[riak(tag = 3, default = 3.4028236e38)]
        //~^ ERROR: this is not a valid `float`: write a value of the field's type
        above_max: Option<f32>,
        #[riak(tag = 4, default = -3.4028236e38)]
        //~^ ERROR: this is not a valid `float`: write a value of the field's type
        below_min: Option<f32>,
    }

    #[derive(Default, RiakMessage)]
    struct Forever {
        #[riak(tag = 1)]
        text: &'static str,
        //~^ ERROR: what is decoded is borrowed from the input: write a lifetime of the type, `struct Foo<'a>`, or a type that owns its data
        #[riak(tag = 2)]
        bytes: Cow<'static, [u8]>,
        //~^ ERROR: what is decoded is borrowed from the input: write a lifetime of the type, `struct Foo<'a>`, or a type that owns its data
    }

    #[derive(Default, RiakMessage)]
    struct Keeps {
        #[riak(unknown)]
        unknown: Vec<u8>,
        //~^ ERROR: unknown fields are kept in a `riak_runtime::wire::UnknownFields`, or in an `UnknownFieldsRef<'a>` if the type borrows
    }

    #[derive(Default, RiakMessage)]
    struct Boxed {
        #[riak(tag = 1)]
        number: Option<Box<u32>>,
        //~^ ERROR: only a message can be in a `Box`: leave it out
        #[riak(tag = 2, enum)]
        fault: Option<Box<Fault>>,
        //~^ ERROR: only a message can be in a `Box`: leave it out
    }

    #[derive(Clone, Copy, Default, RiakMessage)]
    #[riak(enum)]
    enum Fault {
        #[default]
        One = 1 + 1,
        //~^ ERROR: the number of a value must be an integer literal that fits into an `i32`
    }

    // An error in an enum is reported at the enum only, not at its uses.
    #[derive(Default, RiakMessage)]
    struct Uses {
        #[riak(tag = 1, enum)]
        one: Option<Fault>,
        #[riak(tag = 2, enum)]
        many: Vec<Fault>,
    }
}

mod mistakes {
    use riak_runtime::RiakMessage;
    use riak_runtime::client::{CallExt, Connection};

    #[derive(Default, RiakMessage)]
    #[riak(code = 9)]
    struct WithoutResponse;

    fn call(connection: &Connection) {
        let _ = connection.call(WithoutResponse);
        //~^ ERROR: `WithoutResponse` is not a request
        //~| NOTE: a derived message is a request if it names its response: `#[riak(code = …, response = FooResp)]`
    }

    #[derive(Default, RiakMessage)]
    #[riak(code = "9")]
    //~^ ERROR: a number has no quotation marks: write `code = 9`
    struct LikeProst {
        #[riak(tag = "1")]
        //~^ ERROR: a number has no quotation marks: write `tag = 1`
        bucket: String,
        #[riak(oneof, tags = "2, 7")]
        //~^ ERROR: this is written `oneof, tags(2, 7)`
        choice: Option<u32>,
    }

    #[derive(Default, RiakMessage)]
    #[riak(code = 1, response = WithoutResponse, alternative(WithoutResponse))]
    //~^ ERROR: `WithoutResponse` is already a response of this request: name each response once
    struct SameResponse;

    #[derive(Default, RiakMessage)]
    #[riak(raw)]
    //~^ ERROR: a `raw` message has one member without attributes: write `body: Blob`, or `body: &'a [u8]`
    //~| ERROR: only the body of a frame can be `raw`: add `code = 232`
    struct Raw(Vec<u8>);
}

fn main() {}
