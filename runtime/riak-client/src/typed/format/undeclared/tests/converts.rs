//! Types that read an earlier form, with and without `#[riak(converts)]`.

use super::everyday::{Encrypted, Price};
use super::*;

fn convert<T: Serialize + DeserializeOwned>(
    conversion: Conversion,
    stored: &Value,
    change: fn(&mut T),
) -> Result<Value, String> {
    let written = update_with_rules::<Json, T>(Rules { conversion, ..NO_RULES }, &[stored.to_string().into()], change);
    Ok(Json::decode(&written.map_err(|fault| fault.to_string())?).unwrap())
}

#[derive(Serialize, Deserialize)]
struct Order {
    price: Price,
    homes: Vec<Address>,
}

#[test]
fn a_member_that_converts_replaces_only_its_own_stored_form() {
    let stored = json!({"price": {"version": 1, "amount": 2, "tax": 7}, "homes": [ulm(), bonn()], "note": "x"});
    assert_refused(update(&stored, |order: &mut Order| order.price.amount += 5), "price.amount");
    assert_eq!(update(&stored, |_: &mut Order| ()), Ok(stored.clone()));

    let price = Conversion::Members(&["price"]);
    let expected = |amount, homes| json!({"price": {"version": 2, "amount": amount}, "homes": homes, "note": "x"});
    assert_eq!(convert(price, &stored, |it: &mut Order| it.price.amount += 5), Ok(expected(205, &stored["homes"])));
    assert_eq!(convert(price, &stored, |it: &mut Order| _ = it.homes.pop()), Ok(expected(200, &json!([ulm()]))));
    assert_refused(convert(price, &stored, |order: &mut Order| order.homes[0].city.clear()), "homes[0].zip");
}

#[test]
fn a_struct_that_converts_keeps_only_the_outermost_fields_that_it_does_not_declare() {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum StoredUser {
        Whole { name: String, home: Address },
        Parts { first: String, last: String, home: Address },
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredUser")]
    struct User {
        name: String,
        home: Address,
    }

    impl From<StoredUser> for User {
        fn from(stored: StoredUser) -> Self {
            match stored {
                StoredUser::Whole { name, home } => Self { name, home },
                StoredUser::Parts { first, last, home } => Self { name: format!("{first} {last}"), home },
            }
        }
    }

    let stored = json!({"first": "A", "last": "L", "home": ulm(), "note": 1});
    let expected = json!({"name": "A L", "home": {"city": "Ulm"}, "note": 1});
    assert_eq!(convert(Conversion::Struct, &stored, |_: &mut User| ()), Ok(expected));
}

#[test]
fn an_outermost_earlier_version_is_replaced_only_with_converts() {
    let stored = json!({"version": 1, "amount": 2, "note": "x"});
    let add = |price: &mut Price| price.amount += 5;
    let error = update(&stored, add).unwrap_err();
    assert!(error.contains("`#[riak(converts)]`") && error.contains("drops the undeclared data inside"), "{error}");
    assert_eq!(convert(Conversion::Struct, &stored, add), Ok(json!({"version": 2, "amount": 205, "note": "x"})));

    let add = |prices: &mut Vec<Price>| prices[0].amount += 5;
    assert_eq!(convert(Conversion::Struct, &json!([stored]), add), Ok(json!([{"version": 2, "amount": 205}])));
}

#[test]
fn a_struct_with_a_nonce_is_converted_unless_it_has_to_keep_a_field() {
    #[derive(Serialize, Deserialize)]
    struct Account {
        pin: Encrypted,
        price: Price,
    }

    let mut stored = json!({"pin": Encrypted(7), "price": {"version": 1, "amount": 2}});
    let written = convert(Conversion::Struct, &stored, |_: &mut Account| ()).unwrap();
    assert_eq!(written["price"], json!({"version": 2, "amount": 200}));
    stored["note"] = "x".into();
    assert_refused(convert(Conversion::Struct, &stored, |_: &mut Account| ()), "note");
}

#[test]
fn a_list_that_only_the_earlier_form_reverses_keeps_the_order_that_was_read() {
    #[derive(Deserialize)]
    struct StoredLog {
        version: Option<u8>,
        rows: Vec<u8>,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredLog")]
    struct Log {
        version: u8,
        rows: Vec<u8>,
    }

    impl From<StoredLog> for Log {
        fn from(StoredLog { version, mut rows }: StoredLog) -> Self {
            if version.is_none() {
                rows.reverse();
            }
            Self { version: 2, rows }
        }
    }

    assert_eq!(update(&json!({"rows": [1, 2]}), |_: &mut Log| ()), Ok(json!({"version": 2, "rows": [2, 1]})));
    assert_refused(update(&json!({"rows": [1, 2], "note": "x"}), |log: &mut Log| log.rows.push(3)), "note");
}
