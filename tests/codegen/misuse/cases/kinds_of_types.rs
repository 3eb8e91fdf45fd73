use riak_runtime::RiakMessage;

#[derive(RiakMessage)]
enum Kindless {
//~^ ERROR: say what the enum is: `#[riak(enum)]` for a protobuf enum, `#[riak(oneof)]` for fields of which one is set, `#[riak(frames)]` for a set of messages with codes
    One,
}

#[derive(Default, RiakMessage)]
#[riak(enum)]
//~^ ERROR: `enum` is for enums: a struct is a message without it
struct Struct;

#[derive(Clone, Copy, RiakMessage)]
union Union {
//~^ ERROR: a union cannot be read safely: write a struct, or a `#[riak(oneof)]` enum
    number: u32,
}

#[derive(RiakMessage)]
#[riak(enum)]
enum Fields {
//~^ E0732
    One(u32),
    //~^ ERROR: a value of a protobuf enum is only a number: for fields, derive a `#[riak(oneof)]`; to keep other numbers, write `#[riak(other)]`
    Two = 1 + 1,
    //~^ ERROR: the number of a value must be an integer literal that fits into an `i32`
    #[riak(other)]
    //~^ ERROR: the variant for other numbers must hold an `i32`: write `Other(i32)`
    Other(u32),
}

#[derive(Clone, Copy, Default, RiakMessage)]
#[riak(enum)]
#[repr(u8)]
enum ByteLiteral {
    #[default]
    Buy = b'B',
    //~^ ERROR: the number of a value must be an integer literal that fits into an `i32`
}

#[derive(Clone, Copy, Default, RiakMessage)]
#[riak(enum)]
#[repr(i64)]
enum SameNumberAfterWrapping {
    #[default]
    Lowest = -0x8000_0000,
    Highest = 0x7fff_ffff,
    Added,
    //~^ ERROR: `Lowest` and `Added` both have the number -2147483648: give one of the two another number
}

#[derive(Clone, Copy, Default, RiakMessage)]
#[riak(enum)]
#[repr(i32)]
enum SameNumberAfterOther {
    #[default]
    Low,
    #[riak(other)]
    Other(i32) = 99,
    #[riak(rename = "MEDIUM")]
    Medium,
    High = 1,
    //~^ ERROR: `Medium` and `High` both have the number 1: give one of the two another number
}

#[derive(RiakMessage)]
#[riak(enum, tag = 3)]
//~^ ERROR: unknown attribute `tag`: an enum takes `rename`, `enum`, `crate`
enum Empty {}
//~^ ERROR: a protobuf enum must have at least one value: add a variant

#[derive(Clone, RiakMessage)]
#[riak(oneof)]
enum Choice {
    #[riak(tag = 1)]
    Number(u32),
    #[riak(tag = 1)]
    //~^ ERROR: the number 1 is already taken by `number`: write `tag = 4`
    Text(String),
    #[riak(tag = 3)]
    Many(Vec<u32>),
    //~^ ERROR: a field of a oneof is a single value: nest a message that has the list or map
    Untagged(bool),
    //~^ ERROR: `untagged` has no field number: write `#[riak(tag = 4)]`; the message that contains the oneof also lists the number, in `tags(…)`
    Unit,
    //~^ ERROR: a variant of a oneof has one field: write `Unit(bool)`, or the name of an empty message
}

#[derive(Default, RiakMessage)]
struct Message {
    #[riak(tag = 4, oneof)]
    //~^ ERROR: a oneof has the numbers of all its fields: write `tags(…)`
    choice: Option<Choice>,
    //~^ ERROR: the member must list the numbers of the oneof's fields: write `#[riak(oneof, tags(4, 5))]`
    #[riak(oneof, tags(5))]
    bare: Choice,
    //~^ ERROR: a oneof may be absent: write `Option<…>` around its type
    //~| E0277
    #[riak(oneof, tags(5))]
    //~^ ERROR: the number 5 is already taken by `bare`: write `tag = 6`
    again: Option<Choice>,
}

#[derive(Clone, RiakMessage)]
#[riak(oneof, borrowed = ChoiceRef)]
//~^ ERROR: unknown attribute `borrowed`: of the two forms of a oneof, only the one that borrows names the other; write `owned = Foo` there
enum NamesItsBorrowedForm {
    #[riak(tag = 1)]
    Number(u32),
}

fn main() {}
