use riak_runtime::RiakMessage;

#[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
#[riak(enum)]
enum Color {
    #[default]
    Red = 1,
}

#[derive(Default, RiakMessage)]
struct Message {
    #[riak(tag = 1)]
    color: Color,
    //~^ ERROR: `Color` is no message: for a type of another crate, write
    //~| NOTE: for an enum or a oneof, derive `RiakMessage` with `#[riak(enum)]`
}

#[derive(Default, RiakMessage)]
struct Shelf {
    #[riak(tag = 1, enum)]
    message: Option<Message>,
    //~^ ERROR: `Message` is no enum of protobuf
    //~| NOTE: write `#[derive(Clone, Copy, Default, RiakMessage)]` and `#[riak(enum)]` at the enum; a message needs no `enum` in its field's `#[riak(…)]`
    //~| ERROR: `Message` is no enum of protobuf
    //~| NOTE: write `#[derive(Clone, Copy, Default, RiakMessage)]` and `#[riak(enum)]` at the enum; a message needs no `enum` in its field's `#[riak(…)]`
}

#[derive(Clone, Debug, RiakMessage)]
#[riak(oneof)]
enum Payment {
    #[riak(tag = 1)]
    Cents(u64),
}

#[derive(Default, RiakMessage)]
struct Order {
    #[riak(tag = 1)]
    payment: Option<Payment>,
    //~^ ERROR: `Payment` is no message: for a type of another crate, write
    //~| NOTE: `oneof, tags(…)` at the field
}

#[derive(Clone, Default, RiakMessage)]
struct NoCode;

#[derive(RiakMessage)]
#[riak(frames)]
enum Frames {
    NoCode(NoCode),
    //~^ ERROR: `NoCode` has no message code
    //~| NOTE: only a message with a code can be sent by itself: give it one with `#[riak(code = …)]`, or with `option (riak.code)` in its schema, where its crate generates it
}

#[derive(Default)]
struct Response;

#[derive(Default, RiakMessage)]
#[riak(code = 202, response = Response)]
//~^ ERROR: `Response` has no message code
//~| NOTE: only a message with a code can be sent by itself: give it one with `#[riak(code = …)]`, or with `option (riak.code)` in its schema, where its crate generates it
//~| ERROR: `Response` is no message that owns its data
//~| NOTE: derive `Default` and `RiakMessage` for it, without borrowed fields
//~| ERROR: `Response` has no message code
//~| NOTE: only a message with a code can be sent by itself: give it one with `#[riak(code = …)]`, or with `option (riak.code)` in its schema, where its crate generates it
struct Struct;

#[derive(Default, RiakMessage)]
#[riak(code = 204, response = NoCode)]
//~^ ERROR: `NoCode` has no message code
//~| NOTE: only a message with a code can be sent by itself: give it one with `#[riak(code = …)]`, or with `option (riak.code)` in its schema, where its crate generates it
//~| ERROR: `NoCode` has no message code
//~| NOTE: only a message with a code can be sent by itself: give it one with `#[riak(code = …)]`, or with `option (riak.code)` in its schema, where its crate generates it
struct Uncoded;

type Name = String;

#[derive(Default, RiakMessage)]
struct Alias {
    #[riak(tag = 1, sint64)]
    name: Name,
    //~^ E0308
    //~| E0308
}

type Id = u64;

#[derive(Default, RiakMessage)]
struct Event {
    #[riak(tag = 1)]
    time: Option<std::time::SystemTime>,
    //~^ ERROR: `SystemTime` is no message: for a type of another crate, write
    //~| NOTE: the module's `to_wire` and `from_wire` convert the value
    #[riak(tag = 2)]
    id: Option<Id>,
    //~^ ERROR: `u64` is no message: for a type of another crate, write
    //~| NOTE: an alias such as `type Id = u64` needs only the wire type
    #[riak(tag = 3, string)]
    hosts: Vec<std::net::IpAddr>,
    //~^ ERROR: `IpAddr` cannot be written
    //~| NOTE: keep the wire type, and add `with = "module"`
    //~| ERROR: `IpAddr` cannot be read
    //~| NOTE: keep the wire type, and add `with = "module"`
}

struct Extended(<Event as riak_runtime::Extensible>::Message);
//~^ ERROR: `Event` has no extensions
//~| NOTE: the setting `unknown_fields`

mod millis {
    pub fn to_wire(value: &u8) -> u32 {
        (*value).into()
    }
}

mod seconds {
    pub use super::millis::to_wire;

    pub fn from_wire(value: u32) -> u8 {
        value as u8
    }
}

#[derive(Default, RiakMessage)]
struct Converted {
    #[riak(tag = 1, with = "millis", uint32)]
    //~^ E0425
    byte: u8,
    #[riak(tag = 2, with = "seconds", uint32)]
    //~^ E0308
    other: u8,
}

// A derived `Debug` would print the password.
#[derive(Clone, Debug, Default, RiakMessage)]
//~^ E0119
struct Login {
    #[riak(tag = 1)]
    user: String,
    #[riak(tag = 2, secret)]
    password: String,
}

fn main() {}
