// The word `deprecated` hides no warning of a derive, and the derives' own uses of deprecated items cause none.
#![deny(unfulfilled_lint_expectations)]

#[forbid(deprecated)]
mod deprecated_members {
    use riak_client::{RiakMap, RiakObject};
    use riak_runtime::RiakMessage;
    use serde::{Deserialize, Serialize};

    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "users")]
    pub struct User {
        #[riak(key)]
        pub name: String,
        #[serde(skip_serializing)]
        //~^ ERROR: lint expectation
        //~| NOTE: each update erases the stored value of `hash`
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
        #[riak(index, merge = max)]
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

    #[derive(Clone, Copy, Default, RiakMessage)]
    #[riak(enum)]
    pub enum Level {
        #[default]
        Low,
        #[cfg(all())]
        #[deprecated]
        Medium,
        High,
        //~^ ERROR: lint expectation
        //~| NOTE: `High` follows `Medium`, which has a `#[cfg]`
    }

    #[derive(Default, RiakMessage)]
    #[riak(auto_tags)]
    pub struct Point {
        #[cfg_attr(all(), riak(skip))]
        pub label: u32,
        #[deprecated]
        pub x: u32,
        //~^ ERROR: lint expectation
        //~| NOTE: a `cfg_attr` decides whether a field before this one has a number
    }

    #[derive(Clone, Default, RiakMessage)]
    #[riak(code = 233)]
    pub struct Keys {
        #[riak(tag = 2)]
        pub done: Option<bool>,
    }

    #[derive(Default, RiakMessage)]
    #[riak(code = 232, response = Keys, stream)]
    //~^ ERROR: lint expectation
    //~| NOTE: the field `done` of the response does not end this stream
    pub struct ListKeys {
        #[deprecated]
        #[riak(tag = 1, default = 1)]
        pub discriminant: Option<u32>,
    }

    #[derive(Clone, Default, RiakMessage)]
    #[riak(borrowed = LoginRef)]
    //~^ ERROR: lint expectation
    //~| NOTE: `secret` applies to `password` here, but not so in the other form
    pub struct Login {
        #[deprecated]
        #[riak(tag = 1, secret)]
        pub password: String,
    }

    #[derive(Default, RiakMessage)]
    #[riak(owned = Login)]
    pub struct LoginRef<'a> {
        #[deprecated]
        #[riak(tag = 1)]
        pub password: &'a str,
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
    #[riak(code = 233)]
    pub struct OldKeys {
        #[riak(tag = 2)]
        pub done: Option<bool>,
    }

    #[derive(Default, RiakMessage)]
    #[allow(deprecated)]
    #[riak(code = 232, response = OldKeys)]
    //~^ ERROR: lint expectation
    pub struct ListOldKeys;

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
