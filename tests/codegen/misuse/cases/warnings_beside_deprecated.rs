// The word `deprecated` hides no warning of a derive, and the derives' own uses of deprecated items cause none.
#![deny(unfulfilled_lint_expectations)]

#[forbid(deprecated)]
mod deprecated_members {
    use riak_client::{RiakMap, RiakObject};
    use serde::{Deserialize, Serialize};

    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "users", merge = newest)]
    pub struct User {
        #[riak(key)]
        pub name: String,
        #[serde(skip_serializing)]
        //~^ ERROR: lint expectation
        //~| NOTE: `hash` is not stored, or is not read back
        pub hash: Option<String>,
        #[deprecated]
        #[serde(alias = "mail")]
        //~^ ERROR: lint expectation
        //~| NOTE: `index` does not follow `serde`
        #[riak(index)]
        pub email: String,
        #[riak(index)]
        //~^ ERROR: lint expectation
        //~| NOTE: `by_key` queries this index
        pub key: String,
        // The code of a warning has these names, too.
        #[deprecated]
        #[riak(index)]
        pub discriminant: u32,
        #[deprecated]
        #[riak(meta)]
        pub expect: u32,
    }

    #[derive(Default, Serialize, Deserialize, RiakMap)]
    pub struct Account {
        #[serde(skip)]
        //~^ ERROR: lint expectation
        //~| NOTE: a Riak map does not follow `serde`
        pub password_hash: String,
        #[deprecated]
        pub fax: String,
    }
}

// These declarations have an `#[allow(deprecated)]`, or `serde` emits one.
#[deny(deprecated)]
mod other_uses_of_the_word {
    use riak_client::{RiakObject, RiakTerm};
    use riak_runtime::RiakMessage;
    use serde::{Deserialize, Serialize};

    #[derive(Serialize, Deserialize, RiakTerm)]
    pub enum Payment {
        #[serde(alias = "Payed")]
        //~^ ERROR: lint expectation
        //~| NOTE: terms do not follow `serde`
        Paid,
        #[deprecated]
        Open,
    }

    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "packages")]
    pub struct Package {
        #[riak(key)]
        pub name: String,
        pub deprecated: bool,
        #[serde(skip_deserializing)]
        //~^ ERROR: lint expectation
        pub owner: String,
    }

    #[derive(Clone, Default, RiakMessage)]
    #[deprecated]
    #[riak(code = 235)]
    pub struct OldCount;

    // A check that finds nothing causes no warning.
    #[derive(Default, RiakMessage)]
    #[allow(deprecated)]
    #[riak(code = 234, response = OldCount)]
    pub struct CountOldKeys;
}

fn main() {}
