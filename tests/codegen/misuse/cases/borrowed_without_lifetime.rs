use std::borrow::Cow;

use riak_runtime::RiakMessage;

#[derive(Default, RiakMessage)]
struct Message {
    #[riak(tag = 1)]
    key: &[u8],
    //~^ ERROR: a borrowed field needs a lifetime: write `&'a`, and declare `'a` after the name of the type: `struct Foo<'a>`
    //~| E0106
    #[riak(tag = 2)]
    name: Option<&str>,
    //~^ ERROR: a borrowed field needs a lifetime: write `&'a`, and declare `'a` after the name of the type: `struct Foo<'a>`
    //~| E0106
    #[riak(tag = 3)]
    value: Cow<[u8]>,
    //~^ ERROR: a borrowed field needs a lifetime: write `Cow<'a, …>`, and declare `'a` after the name of the type: `struct Foo<'a>`
    //~| E0106
}

fn main() {}
