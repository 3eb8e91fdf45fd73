mod unknown_attribute {
    use riak_runtime::RiakMessage;

    #[derive(Default, RiakMessage)]
    #[riak(cod = 200, flavour = "vanilla")]
    //~^ ERROR: unknown attribute `cod`: did you mean `code`?
    //~| ERROR: unknown attribute `flavour`: a message takes `code`, `response`, `stream`, `done`, `stream_if`, `retry`, `cost`, `absent`, `error`, `bodyless`, `alternative`, `served_by`, `since`, `handshake`, `raw`, `rename`, `auto_tags`, `reserved`, `borrowed`, `owned`, `enum`, `oneof`, `frames`, `crate`
    struct Message {
        #[riak(tga = 1)]
        //~^ ERROR: unknown attribute `tga`: did you mean `tag`?
        first: u32,
        //~^ ERROR: `first` has no field number: write `#[riak(tag = 5)]`, or `#[riak(skip)]` to leave it off the wire, or `#[riak(auto_tags)]` at the type to number all fields
        #[riak(tag = 2, sint46)]
        //~^ ERROR: unknown attribute `sint46`: did you mean `sint64`?
        second: i64,
        #[riak(tag = 3, tag = 3)]
        //~^ ERROR: `tag` is given twice: remove one of the two
        third: i64,
        #[riak(tag = 4, required)]
        //~^ ERROR: unknown attribute `required`: the field's type says so; write `T` for a required field, `Option<T>` for an optional and `Vec<T>` for a repeated one
        fourth: i64,
        #[riak]
        //~^ ERROR: expected attribute arguments in parentheses: `riak(...)`
        fifth: u32,
        //~^ ERROR: `fifth` has no field number: write `#[riak(tag = 6)]`, or `#[riak(skip)]` to leave it off the wire, or `#[riak(auto_tags)]` at the type to number all fields
    }

    #[derive(Default, RiakMessage)]
    struct ANumberAlone {
        #[riak(1)]
        //~^ ERROR: an attribute is a name, and often a value: write it as in `tag = 3`
        queue: String,
        //~^ ERROR: `queue` has no field number: write `#[riak(tag = 1)]`, or `#[riak(skip)]` to leave it off the wire, or `#[riak(auto_tags)]` at the type to number all fields
    }
}

mod misplaced_attributes {
    use riak_runtime::RiakMessage;
    use riak_runtime::wire::UnknownFields;

    #[derive(Clone, Debug, RiakMessage)]
    #[riak(oneof)]
    enum Choice {
        #[riak(tag = 4)]
        Password(String),
        Number(#[riak(tag = 5, secret)] u32),
        //~^ ERROR: attributes are written before a variant: move `tag` before `Number`
        //~| ERROR: attributes are written before a variant: move `secret` before `Number`
        //~| ERROR: `number` has no field number: write `#[riak(tag = 5)]`; the message that contains the oneof also lists the number, in `tags(…)`
    }

    // The attributes that a member can have depend on its kind.
    #[derive(Debug, Default, RiakMessage)]
    struct Members {
        #[riak(oneof, tags(4, 5), secret, packed, default = 3)]
        //~^ ERROR: a oneof cannot have `secret`, but its fields can: write it at the variant
        //~| ERROR: a oneof cannot have `packed`: remove it
        //~| ERROR: a oneof cannot have `default`: remove it
        choice: Option<Choice>,
        #[riak(skip, unknown)]
        //~^ ERROR: a member with `skip` is not a field: remove `unknown`
        unknown: UnknownFields,
        #[riak(skip, context, bucket_type, rename = "other")]
        //~^ ERROR: a member with `skip` is not a field: remove `context`
        //~| ERROR: a member with `skip` is not a field: remove `bucket_type`
        //~| ERROR: a member with `skip` is not a field: remove `rename`
        skipped: Option<Vec<u8>>,
        #[riak(unknown, oneof, implicit)]
        //~^ ERROR: a member with `unknown` is not a field: remove `oneof`
        //~| ERROR: a member with `unknown` is not a field: remove `implicit`
        kept: UnknownFields,
        #[riak(tag = 1, tags(1))]
        //~^ ERROR: only a oneof can have `tags`: add `oneof`, or remove it
        field: Option<u32>,
    }

    #[derive(Clone, Copy, Default, RiakMessage)]
    #[riak(enum)]
    enum Color {
        #[default]
        Red,
        #[riak(other, rename = "ANY")]
        //~^ ERROR: the variant with `other` is not a single value: remove `rename`
        Other(#[riak(other)] i32),
        //~^ ERROR: attributes are written before a variant: move `other` before `Other`
    }

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 201, retry = "safe", bodyless)]
    //~^ ERROR: `retry` is an attribute of requests: add `response = FooResp`
    //~| ERROR: `bodyless` is an attribute of requests: add `response = FooResp`
    struct Request;

    #[derive(Clone, RiakMessage)]
    #[riak(frames)]
    enum Frames {
        Request(#[riak(tag = 1)] Request),
        //~^ ERROR: attributes are written before a variant: move `tag` before `Request`
    }
}

mod borrowed {
    use riak_runtime::RiakMessage;

    #[derive(Default, RiakMessage)]
    struct Two<'a, 'b> {
    //~^ ERROR: a message borrows from one input: leave all lifetimes but one out
        #[riak(tag = 1)]
        key: &'a [u8],
        #[riak(tag = 2)]
        value: &'b [u8],
    }

    #[derive(Default, RiakMessage)]
    struct Numbers<'a> {
        #[riak(tag = 1)]
        numbers: &'a [u32],
        //~^ ERROR: a borrowed field is a `&'a [u8]` or a `&'a str`; a borrowed message is a type with its own lifetime, such as `FooRef<'a>`
    }

    #[derive(Default, RiakMessage)]
    #[riak(borrowed = Two)]
    //~^ ERROR: this type borrows: write `owned = Foo` here, and `borrowed` at the owned type
    struct Both<'a> {
        #[riak(tag = 1)]
        key: &'a [u8],
    }

    // The two forms of a message cannot have type parameters.
    #[derive(Default, RiakMessage)]
    #[riak(owned = Page)]
    //~^ ERROR: the two forms of a message have no type parameters: leave `owned` out, or write the type that `T` stands for
    struct PageRef<'a, T> {
        #[riak(tag = 1)]
        key: &'a [u8],
        #[riak(tag = 2)]
        items: Vec<T>,
    }
}

mod frames_of_no_message {
    use riak_runtime::RiakMessage;

    #[derive(RiakMessage)]
    #[riak(frames)]
    enum Units {
        Unit,
        //~^ ERROR: a variant of a set of frames has one message: write `Unit(Message)`
        #[riak(tag = 1)]
        //~^ ERROR: unknown attribute `tag`: a variant of a set of frames takes none
        Tagged(u32),
    }

    #[derive(RiakMessage)]
    #[riak(frames)]
    enum Empty {}
    //~^ ERROR: a set of frames must have at least one message: add a variant
}

fn main() {}
