use std::collections::{BTreeMap, BTreeSet, HashMap};

use riak_client::{Counter, RiakMap, RiakTerm};

#[derive(Default, RiakTerm)]
struct Stock(u32);

type Cents = u64;

#[derive(Default, RiakMap)]
struct Product {
    sold: u32,
    //~^ ERROR: `sold` stores integers in registers, where one of two concurrent changes, such as `+= 1`, is lost: write `#[riak(last_write_wins)]` before it if the last write may win. To count, use a `Counter` with a new field name, because stored maps have a register with this name
    rank: Option<i8>,
    //~^ ERROR: `rank` stores integers in registers
    price: Cents,
    //~^ ERROR: `price` stores integers in registers
    stock: Stock,
    //~^ ERROR: `stock` stores integers in registers
    votes: BTreeMap<String, HashMap<String, usize>>,
    //~^ ERROR: `votes` stores integers in registers
}

#[derive(Default, RiakMap)]
struct Accepted {
    #[riak(last_write_wins)]
    price: Cents,
    #[riak(last_write_wins)]
    ratings: Option<BTreeMap<String, u8>>,
    sold: BTreeMap<u32, Counter>,
    sizes: BTreeSet<u32>,
    #[riak(skip)]
    position: usize,
}

#[derive(Default, RiakMap)]
struct Nested {
    accepted: Accepted,
    children: BTreeMap<u32, Self>,
}

#[derive(Default, RiakMap)]
struct Skipped {
    #[riak(skip, last_write_wins)]
    //~^ ERROR: a member with `skip` is not stored: remove one of the two
    position: usize,
}

fn main() {}
