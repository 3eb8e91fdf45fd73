use riak_client::RiakObject;
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize, RiakObject)]
#[riak(bucket = "accounts")]
pub struct Account {
    #[riak(key)]
    pub id: u64,
    #[riak(merge = grow_only)]
    pub roles: Vec<String>,
}

pub fn save(accounts: &AccountObjects, account: &Account) {
    _ = accounts.save(account);
    //~^ ERROR: `save` could overwrite changes of a `Account` that this program has not seen
    //~| NOTE: fail at run time in the default type
    //~| NOTE: `replace` overwrites the stored object
}

fn main() {}
