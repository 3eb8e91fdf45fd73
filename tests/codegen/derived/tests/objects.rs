//! Declarations of objects and terms compile without a warning if they have type parameters, belong to another crate,
//! or use names that the derive uses itself.

use std::assert_matches;

use riak_client::typed::{MapValue, MergeRule};
use riak_client::{Riak, RiakMap, RiakObject, RiakTerm};

/// The exports of a crate with strict lints.
#[deny(warnings, missing_docs, missing_debug_implementations, clippy::pedantic)]
#[allow(unreachable_pub, reason = "nothing in a test is reachable")]
pub mod exported {
    use std::collections::HashMap;

    use riak_client::{RiakObject, RiakTerm, VClock};
    use serde::{Deserialize, Serialize};

    /// The `Result` of this module, which hides the `Result` of the standard library.
    pub type Result<T> = std::result::Result<T, String>;

    /// A user.
    #[derive(Clone, Debug, Default, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "users")]
    pub struct User {
        /// The name.
        #[riak(key)]
        pub name: String,
        /// The kind of user.
        #[riak(index)]
        pub r#type: Option<Kind>,
        #[riak(index = "last-seen")]
        seen: i64,
        #[riak(index)]
        plan: Plan,
        #[serde(skip)]
        #[riak(vclock)]
        clock: Option<VClock>,
    }

    impl User {
        /// Creates a user.
        #[must_use]
        pub fn new(name: &str) -> Self {
            Self { name: name.into(), ..Self::default() }
        }
    }

    #[derive(Clone, Debug, Default, Serialize, Deserialize, RiakTerm)]
    enum Plan {
        #[default]
        Free,
    }

    /// A kind of user.
    #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, RiakTerm)]
    pub enum Kind {
        /// A user who pays.
        Customer,
        /// A user who is paid.
        Employee,
    }

    /// Content of any type. Its parameters have the names of parameters that the derive adds.
    #[derive(Debug, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "envelopes")]
    pub struct Envelope<C, K: std::fmt::Debug = u64, const N: usize = 3>
    where
        C: Clone + PartialEq,
    {
        #[riak(key)]
        id: K,
        #[riak(merge = grow_only)]
        contents: HashMap<String, Vec<C>>,
    }

    /// Returns the content with a name.
    ///
    /// # Errors
    ///
    /// Fails if the envelope has no content with this name.
    pub fn content<C: Clone + PartialEq>(envelope: &Envelope<C>, name: &str) -> Result<Vec<C>> {
        envelope.contents.get(name).cloned().ok_or_else(|| format!("there is no {name}"))
    }
}

/// Types that hide names of the prelude, or have the names of parameters that the derive adds.
mod hiding {
    use riak_client::{RiakMap, RiakObject, RiakTerm};
    use serde::{Deserialize, Serialize};

    /// The state of an order.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, RiakTerm)]
    pub(super) enum State {
        #[default]
        None,
        Some,
        Ok,
        #[riak(rename = "{failed}")]
        Err,
    }

    pub(super) use State::*;

    #[derive(Clone, Copy, Debug, Serialize, Deserialize, RiakTerm)]
    pub(super) struct C(pub(super) u64);

    #[derive(Debug, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "orders", bucket_type = "accounts")]
    pub(super) struct Order<const C1: usize = 2> {
        #[riak(key)]
        pub(super) id: C,
        #[riak(index)]
        pub(super) customer: C,
        #[riak(index = "State")]
        pub(super) state: State,
    }

    #[derive(Default, RiakMap)]
    pub(super) struct r#Final {
        pub(super) r#type: std::option::Option<State>,
    }
}

#[derive(Clone, Debug, PartialEq, RiakTerm)]
struct Wrapped<T>(T);

/// The key of an object of type `T`.
#[derive(Debug, PartialEq, RiakTerm)]
struct KeyOf<T> {
    of: std::marker::PhantomData<fn() -> T>,
    number: u64,
}

#[test]
fn declarations_of_other_modules_are_used_without_imports() {
    use exported::{Envelope, Kind, User, UserObjects, content};

    async fn queries(riak: &Riak) {
        let users: UserObjects = riak.typed::<User>();
        let _ = (users.by_type(Kind::Customer), users.by_last_seen(..5));
        if let Ok(Some(envelope)) = riak.typed::<Envelope<u8>>().get(5).await {
            assert_eq!(content(&envelope, "letter"), Ok(vec![1]));
        }
    }
    let _ = queries;
    assert_eq!((User::BUCKET, User::BUCKET_TYPE), ("users", None));
    assert_matches!((User::MERGE, Envelope::<u8>::MERGE), (MergeRule::None, MergeRule::Function(_)));
    assert_eq!(User::new("ada").key(), "ada");
    assert_eq!(Wrapped::from_term(&Wrapped(7_u8).to_term()).unwrap(), Wrapped(7_u8));
    assert_eq!(KeyOf::<User>::from_term(&"7".into()).unwrap().to_term(), "7");
    assert!(Kind::from_term(&"x".into()).unwrap_err().to_string().contains("none of `Customer`, `Employee`"));
}

/// A handle contains no values of the type parameters, so the parameters need neither `Clone` nor `Debug`.
#[test]
fn handles_are_clone_and_debug_for_all_type_parameters() {
    #[derive(serde::Serialize, serde::Deserialize)]
    struct Plain;

    #[derive(serde::Serialize, serde::Deserialize, RiakObject)]
    #[riak(bucket = "letters")]
    struct Letter<T> {
        #[riak(key)]
        id: u64,
        content: T,
    }

    let _ = |letters: &LetterObjects<Plain>| -> (LetterObjects<Plain>, String) {
        (letters.clone(), format!("{letters:?}"))
    };
}

#[test]
fn names_in_a_module_do_not_hide_names_that_the_derive_uses() {
    use hiding::{C, Final, Order, State};

    let _ = |riak: &Riak| {
        let orders = riak.typed::<Order>();
        (orders.by_customer(C(7)), orders.by_state(State::Ok))
    };
    assert_eq!((Order::<2>::BUCKET_TYPE, Final::BUCKET_TYPE), (Some("accounts"), "maps"));
    assert_eq!(Order::<5> { id: C(7), customer: C(8), state: hiding::Some }.key().to_term(), "7");
    for state in [hiding::None, hiding::Some, hiding::Ok, hiding::Err] {
        assert_eq!(State::from_term(&state.to_term()).unwrap(), state);
    }
    assert!(State::from_term(&"x".into()).unwrap_err().to_string().contains("`Ok`, `{failed}`"));
    assert_eq!(Final::TYPE, riak_client::data_type::MapFieldType::Map);
}

/// Deprecated declarations.
#[deny(warnings)]
#[allow(dead_code, reason = "it is only declared")]
mod deprecated_items {
    use riak_client::{RiakMap, RiakObject, RiakTerm};
    use serde::{Deserialize, Serialize};

    #[deprecated]
    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "users")]
    struct User {
        #[riak(key)]
        name: String,
        #[deprecated]
        #[riak(index, merge = max)]
        age: u32,
    }

    #[deprecated]
    #[derive(Default, RiakMap)]
    struct Map {
        #[deprecated]
        name: String,
        #[deprecated]
        #[riak(last_write_wins)]
        age: Option<u32>,
    }

    #[deprecated]
    #[derive(RiakTerm)]
    struct Term(#[deprecated] String);

    #[derive(RiakTerm)]
    enum State {
        #[deprecated]
        Old,
        New,
    }
}

/// A state that messages contain, and that is an index term of objects.
#[derive(Clone, Copy, Debug, Default, PartialEq, riak_runtime::RiakMessage, RiakTerm)]
#[riak(enum)]
enum Delivery {
    #[default]
    Open,
    #[riak(rename = "on_its_way")]
    OnItsWay,
}

#[test]
fn an_enum_may_be_a_protobuf_enum_and_a_term() {
    use riak_runtime::wire::Enumeration;

    assert_eq!((Delivery::OnItsWay.number(), Delivery::OnItsWay.to_term()), (1, "on_its_way".into()));
    assert_eq!(Delivery::default(), Delivery::Open);
}

/// The derive repeats the type of each member in the text of an assertion.
#[allow(dead_code, reason = "it is only declared")]
mod type_with_braces {
    #[derive(Default, riak_client::RiakTerm)]
    struct Code<const LENGTH: usize>(String);

    #[derive(Default, riak_client::RiakMap)]
    struct Map {
        code: Code<{ 1 + 1 }>,
    }
}
