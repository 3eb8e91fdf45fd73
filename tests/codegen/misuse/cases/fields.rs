mod tags {
    use riak_runtime::RiakMessage;

    #[derive(Default, RiakMessage)]
    struct Twice {
        #[riak(tag = 1)]
        first: u32,
        #[riak(tag = 1)]
        //~^ ERROR: the number 1 is already taken by `first`: write `tag = 2`
        second: u32,
    }

    #[derive(Default, RiakMessage)]
    #[riak(auto_tags)]
    struct Conditional {
        #[cfg(all())]
        first: u32,
        #[riak(skip)]
        cache: u32,
        second: u32,
        //~^ ERROR: `second` follows a field with `#[cfg]`, so `auto_tags` would give it another number in a build without that field: write `#[riak(tag = 2)]`
        third: u32,
    }

    const TAG: u32 = 20;

    #[derive(Default, RiakMessage)]
    #[riak(reserved(4, 8..=10, "old"))]
    struct Message {
        #[riak(tag = 0)]
        //~^ ERROR: field numbers begin with 1: write `tag = 11`
        zero: u32,
        #[riak(tag = 19000)]
        //~^ ERROR: the numbers 19000 to 19999 are reserved by protobuf: write `tag = 11`
        own: u32,
        #[riak(tag = 19999)]
        //~^ ERROR: the numbers 19000 to 19999 are reserved by protobuf: write `tag = 11`
        own_too: u32,
        #[riak(tag = 536870912)]
        //~^ ERROR: the highest field number is 536870911: write `tag = 11`
        high: u32,
        #[riak(tag = 4)]
        //~^ ERROR: 4 is reserved: write `tag = 11`
        reserved: u32,
        #[riak(tag = 9)]
        //~^ ERROR: 9 is reserved: write `tag = 11`
        in_range: u32,
        #[riak(tag = 1)]
        //~^ ERROR: the name `old` is reserved: write `rename = "another"`
        old: u32,
        #[riak(tag = "2")]
        //~^ ERROR: a number has no quotation marks: write `tag = 2`
        text: u32,
        #[riak(tag = TAG)]
        //~^ ERROR: the value has to be a literal: write `tag = 3`
        constant: u32,
        none: u32,
        //~^ ERROR: `none` has no field number: write `#[riak(tag = 11)]`, or `#[riak(skip)]` to leave it off the wire, or `#[riak(auto_tags)]` at the type to number all fields
    }

    #[derive(Default, RiakMessage)]
    #[riak(reserved(0, 7..=5))]
    //~^ ERROR: a reserved range is ascending, within 1 to 536870911: write `1..=3`
    struct Ranges;
}

mod wire_type {
    use std::collections::BTreeMap;

    use riak_runtime::RiakMessage;

    #[derive(Default, RiakMessage)]
    struct Message {
        #[riak(tag = 1, sint64)]
        //~^ ERROR: `sint64` is encoded from `i64`, not from this type: write `string`, or leave the wire type out
        text: String,
        #[riak(tag = 2, sint64)]
        //~^ ERROR: `sint64` is encoded from `i64`, not from this type: write `int32` or `sint32` or `sfixed32`, or leave the wire type out
        small: i32,
        #[riak(tag = 3, fixed32, uint32)]
        //~^ ERROR: the wire type is already `uint32`: remove one of the two
        both: u32,
        #[riak(tag = 4)]
        byte: u8,
        //~^ ERROR: protobuf has no type for `u8`: write `u32`
        #[riak(tag = 5)]
        size: Option<usize>,
        //~^ ERROR: protobuf has no type for `usize`: write `u64`
        #[riak(tag = 6)]
        array: [u8; 16],
        //~^ ERROR: protobuf has no arrays: write `Blob` or `Vec<u8>`, or `bytes, with = "module"` with a module that checks the length
        #[riak(tag = 7)]
        twice: Vec<Option<u32>>,
        //~^ ERROR: protobuf has no `Option` inside another container: leave one out, or nest a message that has it
        #[riak(tag = 8)]
        floats: BTreeMap<u32, Vec<u32>>,
        //~^ ERROR: protobuf has no `Vec` inside another container: an empty list is the same as an absent one; for lists of lists, nest a message that has a list
        #[riak(tag = 9)]
        keys: BTreeMap<Vec<u8>, u32>,
        //~^ ERROR: a map's keys are integers, bools or `String`s
        #[riak(tag = 10, key = fixed64)]
        //~^ ERROR: keys of this type are written as `uint32` or `fixed32`
        wrong_key: BTreeMap<u32, u32>,
        #[riak(tag = 11, packed)]
        //~^ ERROR: only a `Vec` of numbers, bools or enums can be packed: leave `packed` out
        packed: Vec<String>,
        #[riak(tag = 12, implicit)]
        //~^ ERROR: `implicit` is for a bare number, text, bytes or enum: leave it out
        implicit: Option<u32>,
        #[riak(tag = 13)]
        pair: (u32, u32),
        //~^ ERROR: protobuf has no such type: write a type that it has, or name a module that converts this one: `with = "module"`
        #[riak(tag = 14)]
        set: std::collections::HashSet<u32>,
        //~^ ERROR: a repeated field is a `Vec`: protobuf keeps order and duplicates
        #[riak(tag = 15)]
        boxed: Box<u32>,
        //~^ ERROR: only a message can be in a `Box`: leave it out
    }
}

mod names {
    use riak_runtime::RiakMessage;

    #[derive(Default, RiakMessage)]
    struct Twice {
        #[riak(tag = 1)]
        name: Option<u32>,
        #[riak(tag = 2, rename = "name")]
        other: Option<u32>,
        //~^ ERROR: another field is called `name` in schemas: write `rename = "another"`
        #[riak(tag = 3, rename = "two words")]
        //~^ ERROR: a name has letters, digits and underscores, and no leading digit: write `rename = "name"`
        words: Option<u32>,
    }

    #[derive(Default, RiakMessage)]
    #[riak(rename = "shop..Price")]
    //~^ ERROR: a name has letters, digits and underscores, and no leading digit: write `rename = "package.Name"`
    struct Dots;

    #[derive(Default, RiakMessage)]
    #[riak(reserved(5, 3..=7))]
    //~^ ERROR: 5 is reserved already: write each number once
    struct Overlap;

    #[derive(Default, RiakMessage)]
    #[riak(reserved("r#type"))]
    //~^ ERROR: a reserved name must be a valid field name, and listed once
    struct NoName;

    #[derive(Default, RiakMessage)]
    #[riak(reserved(20..))]
    //~^ ERROR: a reserved range has an end: write `20..=536870911` for all from 20 on
    struct NoEnd;

    #[derive(Clone, RiakMessage)]
    #[riak(oneof)]
    enum Untagged {
        Number(u32),
        //~^ ERROR: `number` has no field number: write `#[riak(tag = 1)]`; the message that contains the oneof also lists the number, in `tags(…)`
    }
}

mod default {
    use riak_runtime::RiakMessage;

    #[derive(Default, RiakMessage)]
    struct Message {
        #[riak(tag = 1, default = 5)]
        //~^ ERROR: a default is the value of an absent field: it needs a named member of type `Option`
        required: u32,
        #[riak(tag = 2, default = "five")]
        //~^ ERROR: this is not a valid `uint32`: write a value of the field's type
        number: Option<u32>,
        #[riak(tag = 3, default = -1)]
        //~^ ERROR: this is not a valid `uint32`: write a value of the field's type
        negative: Option<u32>,
        #[riak(tag = 4, default = 1)]
        //~^ ERROR: this is not a valid `string`: write a value of the field's type
        text: Option<String>,
        #[riak(tag = 5, default = "")]
        //~^ ERROR: only a number, a bool, text, bytes or an enum has a default: leave it out
        message: Option<Other>,
        #[riak(tag = 6, default)]
        //~^ ERROR: `default` needs a literal of the field's type, as in `default = 7`
        none: Option<u32>,
        #[riak(tag = 7, default = guest)]
        //~^ ERROR: `default` needs a literal of the field's type, as in `default = "text"`
        unquoted: Option<String>,
        #[riak(tag = 8, default = ENABLED)]
        //~^ ERROR: `default` needs a literal of the field's type, as in `default = true`
        constant: Option<bool>,
    }

    #[derive(Clone, Default, RiakMessage)]
    struct Other;
}

mod with {
    use riak_runtime::RiakMessage;

    mod millis {}

    #[derive(Default, RiakMessage)]
    struct Message {
        #[riak(tag = 1, with = "millis")]
        //~^ ERROR: `with` needs the wire type that the module converts to: such as `uint64` or `bytes`
        no_type: u8,
        #[riak(tag = 2, with = "millis", enum)]
        //~^ ERROR: a module converts to a number, `bytes` or `string`: write one of these
        enumeration: u8,
        #[riak(tag = 3, with = 7, uint32)]
        //~^ ERROR: this is written `with = "module"`
        number: u8,
        //~^ ERROR: protobuf has no type for `u8`: write `u32`
        #[riak(tag = 4, timeout)]
        //~^ ERROR: `timeout` needs an integer: the milliseconds that the server may take
        timeout: String,
        #[riak(tag = 5, context, bucket_type)]
        //~^ ERROR: a field can have only one special meaning: leave `bucket_type` out
        context: Option<Vec<u8>>,
    }
}

mod flatten {
    use riak_runtime::RiakMessage;

    #[derive(Clone, Default, RiakMessage)]
    struct Inner;

    #[derive(Default, RiakMessage)]
    struct Message {
        #[riak(flatten)]
        //~^ ERROR: protobuf has no `flatten`: all fields of a message share one range of numbers, and those of another type cannot be seen from here. Nest it as a message, `#[riak(tag = …)]`, or write its fields here
        inner: Inner,
        #[riak(skip, tag = 3)]
        //~^ ERROR: a member with `skip` is not a field: remove `tag`
        skipped: u32,
        #[riak(unknown, sint64)]
        //~^ ERROR: a member with `unknown` is not a field: remove `sint64`
        unknown: i64,
        //~^ ERROR: unknown fields are kept in a `riak_runtime::wire::UnknownFields`, or in an `UnknownFieldsRef<'a>` if the type borrows
    }
}

mod with_on_a_parameter {
    use riak_runtime::RiakMessage;

    mod msg {}

    #[derive(Default, RiakMessage)]
    struct Message<'msg, T> {
        #[riak(tag = 1, string, with = "msg")]
        borrowed: &'msg str,
        //~^ ERROR: a module converts one type: one that depends on no parameter of this type
        #[riak(tag = 2, string, with = "msg")]
        generic: Option<T>,
        //~^ ERROR: a module converts one type: one that depends on no parameter of this type
    }
}

fn main() {}
