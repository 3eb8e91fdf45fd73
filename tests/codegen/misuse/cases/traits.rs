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
    //~^ ERROR: `Color` is no message
    //~| NOTE: derive `RiakMessage` for it; if it is an enum, say so in the field: `#[riak(tag = …, enum)]`, or `#[riak(oneof, tags(…))]` for a oneof; if it is a type of another crate, name a module that converts it: `#[riak(tag = …, with = "module")]`; if an alias has an `Option`, a `Vec` or a map in it, write that at the field
    //~| ERROR: `Color` is no message
    //~| NOTE: derive `RiakMessage` for it; if it is an enum, say so in the field: `#[riak(tag = …, enum)]`, or `#[riak(oneof, tags(…))]` for a oneof; if it is a type of another crate, name a module that converts it: `#[riak(tag = …, with = "module")]`; if an alias has an `Option`, a `Vec` or a map in it, write that at the field
    //~| ERROR: `Color` is no message that can be decoded
    //~| NOTE: derive `RiakMessage` for it; if it is an enum, say so in the field: `#[riak(tag = …, enum)]`, or `#[riak(oneof, tags(…))]` for a oneof; if it is a type of another crate, name a module that converts it: `#[riak(tag = …, with = "module")]`
    //~| ERROR: `Color` is no message that can be decoded
}

#[derive(Default, RiakMessage)]
struct Shelf {
    #[riak(tag = 1, enum)]
    message: Option<Message>,
    //~^ ERROR: `Message` is no enum of protobuf
    //~| NOTE: derive `RiakMessage` for it, with `#[riak(enum)]`; a message needs no `enum` in its field's `#[riak(…)]`
    //~| ERROR: `Message` is no enum of protobuf
    //~| NOTE: derive `RiakMessage` for it, with `#[riak(enum)]`; a message needs no `enum` in its field's `#[riak(…)]`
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
    //~^ ERROR: `Payment` is no message
    //~| NOTE: derive `RiakMessage` for it; if it is an enum, say so in the field: `#[riak(tag = …, enum)]`, or `#[riak(oneof, tags(…))]` for a oneof; if it is a type of another crate, name a module that converts it: `#[riak(tag = …, with = "module")]`; if an alias has an `Option`, a `Vec` or a map in it, write that at the field
    //~| ERROR: `Payment` is no message that can be decoded
    //~| NOTE: derive `RiakMessage` for it; if it is an enum, say so in the field: `#[riak(tag = …, enum)]`, or `#[riak(oneof, tags(…))]` for a oneof; if it is a type of another crate, name a module that converts it: `#[riak(tag = …, with = "module")]`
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
//~| NOTE: derive `RiakMessage` for it, without borrowed fields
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
