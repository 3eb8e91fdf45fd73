//! Tests messages with attributes that the generator's settings add, such as the attributes of `serde`.

use std::collections::HashSet;

use riak_runtime::{Decode, Quorum};

use generated::open::{Kind, Thing};
use generated::shop::order::{Item, Payment};
use generated::shop::{Cash, Level, Order};

#[allow(unreachable_pub, reason = "usually the root module of a crate")]
mod generated {
    include!(concat!(env!("OUT_DIR"), "/attributes/mod.rs"));
}

#[allow(unreachable_pub, reason = "usually the root module of a crate")]
mod recipe {
    include!(concat!(env!("OUT_DIR"), "/recipe/mod.rs"));
}

fn assert_json_round_trip<T: serde::Serialize + serde::de::DeserializeOwned + PartialEq + std::fmt::Debug>(
    value: &T,
    json: &str,
) {
    assert_eq!(serde_json::to_string(value).unwrap(), json);
    assert_eq!(&serde_json::from_str::<T>(json).unwrap(), value);
}

#[test]
fn messages_with_attributes_survive_json() {
    let order = Order {
        w: Some(Quorum::ALL),
        level: Some(Level::High),
        items: vec![Item { count: Some(-3), ..Item::default() }],
        notes: [("a".to_owned(), "b".into())].into(),
        payment: Some(Payment::Cash(Cash { paid: Some(true), ..Cash::default() })),
        previous: Some(Box::new(Order::new([0xff, 1]))),
        ..Order::new("1")
    };
    assert_json_round_trip(
        &order,
        concat!(
            r#"{"id":"1","w":"all","level":"High","items":[{"count":-3,"unknown_fields":null}],"notes":{"a":"b"},"#,
            r#""cash":{"paid":true,"unknown_fields":null},"previous":{"id":[255,1],"w":null,"level":null,"#,
            r#""items":[],"notes":{},"previous":null,"secret":null,"unknown_fields":null},"#,
            r#""secret":null,"unknown_fields":null}"#,
        ),
    );
    // Absent fields may be left out.
    assert_eq!(serde_json::from_str::<Order>(r#"{"id": "1"}"#).unwrap(), Order::new("1"));
    let unknown = Order::decode(&[0x0a, 0, 0x50, 0x80, 0x01]).unwrap();
    assert_eq!(serde_json::from_value::<Order>(serde_json::to_value(&unknown).unwrap()).unwrap(), unknown);
    assert_eq!(HashSet::from([order.clone(), unknown, order]).len(), 2);
    let message = Thing { kind: Kind(7), kinds: vec![Kind::SOME], size: Some(0.5), ..Thing::default() };
    assert_json_round_trip(&message, r#"{"kind":7,"kinds":[1],"size":0.5,"unknown_fields":null}"#);
}

#[test]
fn the_recipe_of_the_manual_leaves_unknown_fields_out_of_json() {
    use recipe::shop::order::{Item, Payment};
    use recipe::shop::{Cash, Order};

    let order = Order {
        items: vec![Item { count: Some(-3), ..Item::default() }],
        payment: Some(Payment::Cash(Cash { paid: Some(true), ..Cash::default() })),
        ..Order::new("1")
    };
    assert_json_round_trip(
        &order,
        concat!(
            r#"{"id":"1","w":null,"level":null,"items":[{"count":-3}],"notes":{},"paid_by":{"Cash":{"paid":true}},"#,
            r#""previous":null,"secret":null}"#,
        ),
    );
    let with_unknown_field = Cash::decode(&[0x50, 1]).unwrap();
    assert_eq!(serde_json::to_string(&with_unknown_field).unwrap(), r#"{"paid":null}"#);
    // JSON that was written without the attribute can still be read.
    assert_eq!(serde_json::from_str::<Order>(r#"{"id":"1","unknown_fields":null}"#).unwrap(), Order::new("1"));
}

#[test]
fn an_invalid_oneof_is_an_error_with_the_recipe_but_none_with_flatten() {
    let error = serde_json::from_str::<recipe::shop::Order>(r#"{"paid_by":{"Cash":{"paid":1}}}"#).unwrap_err();
    assert!(error.to_string().contains("expected a boolean"), "{error}");
    assert_eq!(serde_json::from_str::<Order>(r#"{"cash":{"paid":1}}"#).unwrap().payment, None);
}
