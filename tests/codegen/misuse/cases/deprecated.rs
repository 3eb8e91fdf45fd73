#![deny(deprecated)]

use riak_runtime::RiakMessage;

#[derive(Default, RiakMessage)]
struct Item {
    #[deprecated]
    #[riak(tag = 1, default = 1)]
    count: Option<u32>,
}

fn main() {
    let _ = Item::default().count();
    //~^ ERROR: use of deprecated method
}
