//! Members with a type such as `<U>::Amount`, which Rust does not accept directly after `where`.
#![deny(warnings)]

use riak_client::{RiakMap, RiakObject, RiakTerm};
use riak_runtime::schema::Described;
use riak_runtime::wire::Oneof;
use riak_runtime::{Decode, Message, RiakMessage};

trait Unit {
    type Amount;
    type Sign;
    type Code;
}

#[derive(Debug, Default, PartialEq, RiakMessage)]
struct Cents(#[riak(tag = 1)] u32);

#[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
#[riak(enum)]
enum Sign {
    #[default]
    Plus = 0,
    Minus = 1,
}

struct Euro;

impl Unit for Euro {
    type Amount = Cents;
    type Sign = Sign;
    type Code = u32;
}

#[test]
fn a_message_or_oneof_may_have_such_a_field() {
    #[derive(RiakMessage)]
    struct Price<U: Unit>(#[riak(tag = 1)] Option<<U>::Amount>);

    impl<U: Unit> Default for Price<U> {
        fn default() -> Self {
            Self(None)
        }
    }

    #[derive(RiakMessage)]
    struct Change<U: Unit>(#[riak(tag = 1, enum)] Option<<U>::Sign>);

    #[derive(RiakMessage)]
    #[riak(oneof)]
    enum Payment<U: Unit> {
        #[riak(tag = 4)]
        Cash(<U>::Amount),
    }

    fn encode(message: &(impl Message + Described)) -> Vec<u8> {
        message.encode_to_vec()
    }

    assert_eq!(Price::<Euro>::decode(&encode(&Price::<Euro>(Some(Cents(7))))).unwrap().0, Some(Cents(7)));
    assert_eq!(encode(&Change::<Euro>(Some(Sign::Minus))), [8, 1]);
    assert_eq!(Payment::<Euro>::NUMBERS, [4]);
}

#[test]
fn a_term_may_have_such_a_member() {
    #[derive(RiakTerm)]
    struct Code<U: Unit>(<U>::Code);

    #[derive(RiakTerm)]
    #[riak(text)]
    struct Text<U: Unit>(<U>::Code);

    assert_eq!(Code::<Euro>(978).to_term(), "978");
    assert_eq!(Text::<Euro>::from_term(&"978".into()).unwrap().0, 978);
}

/// The compiler accepts these clauses, because it has already parsed the macro's arguments as types.
#[test]
fn a_macro_may_begin_a_where_clause_with_such_a_type() {
    macro_rules! declare {
        ($unit:ty, $code:ty) => {
            #[derive(RiakMessage)]
            struct Price<U: Unit>(#[riak(tag = 1)] Option<<$unit>::Amount>)
            where
                <$unit>::Amount: Send;

            #[derive(RiakTerm)]
            struct Code<U: Unit>($code)
            where
                $code: Send;

            #[derive(RiakMap)]
            struct Wallet<U: Unit>
            where
                $code: Send,
            {
                #[riak(last_write_wins)]
                code: $code,
            }

            #[derive(RiakObject)]
            #[riak(bucket = "currencies")]
            struct Currency<U: Unit>
            where
                $code: Send,
            {
                #[riak(key, index)]
                code: $code,
                #[riak(value)]
                name: String,
            }
        };
    }
    declare!(U, <U>::Code);

    impl Default for Wallet<Euro> {
        fn default() -> Self {
            Self { code: 0 }
        }
    }

    assert_eq!(Price::<Euro>(Some(Cents(7))).encode_to_vec(), [10, 2, 8, 7]);
    assert_eq!(Code::<Euro>(978).to_term(), "978");
    assert_eq!(Wallet::<Euro>::BUCKET_TYPE, "maps");
    assert_eq!(*Currency::<Euro> { code: 978, name: "euro".into() }.key(), 978);
}
