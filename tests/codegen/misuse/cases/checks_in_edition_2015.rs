//@edition: 2015
// A check is reported at the user's span, in whose edition `::core` does not exist.

extern crate riak_runtime;

use riak_runtime::RiakMessage;

#[derive(Clone, Default, RiakMessage)]
#[riak(code = 233)]
pub struct Keys {
    #[riak(tag = 2)]
    pub done: Option<bool>,
}

#[derive(Default, RiakMessage)]
#[riak(code = 232, response = Keys)]
//~^ ERROR: this request gets a single response
pub struct ListKeys {
    #[deprecated]
    #[riak(tag = 1)]
    pub limit: Option<u32>,
}

fn main() {}
