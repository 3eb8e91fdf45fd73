use riak_client::RiakMap;
use riak_client::typed::check_map_round_trip;

#[derive(Debug, Default, PartialEq, RiakMap)]
struct Total<T> {
    value: T,
    //~^ ERROR: `value` stores integers in registers
}

#[derive(Debug, Default, PartialEq, RiakMap)]
struct Setting<T> {
    #[riak(last_write_wins)]
    value: T,
}

fn main() {
    let _ = check_map_round_trip([Total { value: 1_u32 }]);
    let _ = check_map_round_trip([Total { value: String::new() }]);
    let _ = check_map_round_trip([Setting { value: 1_u32 }]);
}
