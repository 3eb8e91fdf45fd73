//! Tests JSON and the text format with derived messages. `tests/interop/conformance` checks the rules of protobuf; these tests
//! check the choices that protobuf leaves open: options, errors and limits.

use std::collections::BTreeMap;

use riak_runtime::json::ProtoJson;
use riak_runtime::table::{EnumTable, ProtoOptions, Types, table};
use riak_runtime::text::{ProtoText, TextError};
use riak_runtime::wire::{Enumeration, UnknownFields};
use riak_runtime::{Blob, Decode, Framed, Message, RiakMessage};
use serde::de::DeserializeSeed;
use serde::{Deserialize, Serialize};

#[derive(Clone, Default, PartialEq, RiakMessage)]
#[riak(rename = "shop.Order", borrowed = OrderRef)]
#[expect(clippy::struct_field_names, reason = "the name of a field in JSON has two words here")]
struct Order {
    #[riak(tag = 1)]
    order_id: u64,
    #[riak(tag = 2)]
    items: Vec<Item>,
    #[riak(tag = 3, enum)]
    state: Option<State>,
    #[riak(tag = 4)]
    prices: BTreeMap<String, i64>,
    #[riak(oneof, tags(5, 6))]
    payment: Option<Payment>,
    #[riak(tag = 7, secret)]
    password: Option<Blob>,
    #[riak(tag = 8, packed)]
    steps: Vec<i32>,
    #[riak(tag = 9, implicit)]
    weight: f64,
    #[riak(unknown)]
    unknown: UnknownFields,
}

#[derive(Default, RiakMessage)]
struct States {
    #[riak(tag = 1, enum)]
    by_item: BTreeMap<u32, State>,
    #[riak(tag = 2)]
    count: u32,
    #[riak(unknown)]
    unknown: UnknownFields,
}

#[derive(Clone, Default, PartialEq, RiakMessage)]
#[riak(rename = "shop.Order", owned = Order)]
struct OrderRef<'a> {
    #[riak(tag = 1)]
    order_id: u64,
    #[riak(tag = 2)]
    items: Vec<Item>,
    #[riak(tag = 3, enum)]
    state: Option<State>,
    #[riak(tag = 4)]
    prices: BTreeMap<&'a str, i64>,
    #[riak(oneof, tags(5, 6))]
    payment: Option<PaymentRef<'a>>,
    #[riak(tag = 7, secret)]
    password: Option<&'a [u8]>,
    #[riak(tag = 8, packed)]
    steps: Vec<i32>,
    #[riak(tag = 9, implicit)]
    weight: f64,
    #[riak(unknown)]
    unknown: riak_runtime::wire::UnknownFieldsRef<'a>,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(rename = "shop.Item", reserved("color"))]
struct Item {
    #[riak(tag = 1)]
    name: String,
    #[riak(tag = 2)]
    parts: Vec<Item>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, RiakMessage)]
#[riak(enum, rename = "shop.State")]
enum State {
    #[default]
    Open = 1,
    Paid = 2,
}

#[derive(Clone, Debug, PartialEq, RiakMessage)]
#[riak(oneof)]
enum Payment {
    #[riak(tag = 5)]
    Cash(u32),
    #[riak(tag = 6)]
    Card(String),
}

#[derive(Clone, Debug, PartialEq, RiakMessage)]
#[riak(oneof, owned = Payment)]
enum PaymentRef<'a> {
    #[riak(tag = 5)]
    Cash(u32),
    #[riak(tag = 6)]
    Card(&'a str),
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(rename = "google.protobuf.Any")]
struct Any {
    #[riak(tag = 1, implicit)]
    type_url: String,
    #[riak(tag = 2, implicit)]
    value: Vec<u8>,
}

fn order() -> Order {
    Order {
        order_id: u64::MAX,
        items: vec![
            Item { name: "apple\n\u{1}é".into(), parts: vec![Item { name: "core".into(), parts: vec![] }] },
            Item::default(),
        ],
        state: Some(State::Paid),
        prices: [("a".into(), -1), ("b".into(), 0)].into(),
        payment: Some(Payment::Cash(0)),
        password: Some(Blob::from(b"\xffsecret")),
        steps: vec![1, -2, 3],
        weight: 0.5,
        unknown: UnknownFields::new(),
    }
}

fn read(text: &str) -> Result<Order, String> {
    serde_json::from_str::<ProtoJson<Order>>(text).map(|read| read.0).map_err(|error| error.to_string())
}

#[test]
fn owned_and_borrowed_messages_have_the_same_json_and_round_trip() {
    let order = order();
    let text = serde_json::to_string(&ProtoJson(&order)).unwrap();
    let parts = [
        r#"{"orderId":"18446744073709551615","items":[{"name":"apple\n\u0001é","parts":[{"name":"core"}]},{"name":""}]"#,
        r#""state":"Paid","prices":{"a":"-1","b":"0"},"cash":0,"password":"/3NlY3JldA==","steps":[1,-2,3],"weight":0.5}"#,
    ];
    assert_eq!(text, parts.join(","));
    assert_eq!(read(&text).unwrap(), order);
    let ProtoJson(framed) = serde_json::from_str::<ProtoJson<Framed<Order>>>(&text).unwrap();
    assert_eq!(serde_json::to_string(&ProtoJson(framed.get())).unwrap(), text);

    for text in [ProtoText(&order).to_string(), format!("{:#}", ProtoText(framed.get()))] {
        assert_eq!(text.parse::<ProtoText<Order>>().unwrap().0, order, "{text}");
    }
}

#[test]
fn messages_can_be_fields_of_serde_types() {
    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Entry {
        #[serde(with = "riak_runtime::json")]
        order: Order,
        more: Vec<ProtoJson<Item>>,
    }
    let entry = Entry { order: order(), more: vec![ProtoJson(Item::default())] };
    let json = serde_json::to_value(&entry).unwrap();
    assert_eq!(json["more"][0]["name"], "");
    assert_eq!(serde_json::from_value::<Entry>(json).unwrap(), entry);
    let yaml = serde_yaml_ng::to_string(&entry).unwrap();
    assert_eq!(serde_yaml_ng::from_str::<Entry>(&yaml).unwrap(), entry);
}

#[test]
fn invalid_messages_are_refused() {
    for (text, fault) in [
        (r#"{"orderId": 1, "order_id": 2}"#, "shop.Order.order_id is set twice"),
        (r#"{"orderId": 1, "cash": 2, "card": "a"}"#, "shop.Order.card is set beside another field of its oneof"),
        (r#"{"orderId": 1, "prices": {"b": 1, "a": 2, "b": 3}}"#, r#"the key "b" comes twice"#),
        (r#"{"orderId": 1, "color": 2}"#, r#"shop.Order has no field "color""#),
        (r#"{"orderId": 1, "state": "Lost"}"#, r#"string "Lost", expected a value of shop.State for shop.Order.state"#),
        (r#"{"orderId": 1.5}"#, "a whole number of 64 bits that is not negative for shop.Order.order_id at line 1"),
        (r#"{"orderId": 1, "items": [null]}"#, "null, expected a value for shop.Order.items"),
        (r#"{"items": [{"name": "a"}, 1]}"#, "integer `1`, expected an object for shop.Order.items"),
        (r#"{"items": [{"name": 1}]}"#, "integer `1`, expected a text for shop.Item.name"),
        (r#"{"prices": {"a": null}}"#, "null, expected a value for shop.Order.prices"),
        (r#"{"prices": {"a": "b"}}"#, "expected a whole number of 64 bits for shop.Order.prices"),
        (r#"{"cash": -1}"#, "expected a whole number of 32 bits that is not negative for shop.Order.cash"),
        (r#"{"orderId": 1, "steps": {"a": 1}}"#, "a list for shop.Order.steps"),
        ("[]", "an object for shop.Order"),
        (r#"{"orderId": null}"#, "the required field shop.Order.order_id is missing"),
        ("null", "null, expected a value for shop.Order"),
    ] {
        let error = read(text).unwrap_err();
        assert!(error.contains(fault), "{text}: {error}");
    }
    // `null` is an absent field, also next to another member of its oneof.
    assert_eq!(
        read(r#"{"orderId": 1, "cash": null, "card": "a", "items": null}"#).unwrap().payment,
        Some(Payment::Card("a".into()))
    );
    let deep = format!(r#"{{"orderId": 1, "items": [{}{}]}}"#, r#"{"name":"","parts":["#.repeat(70), "]}".repeat(70));
    assert!(read(&deep).unwrap_err().contains("the JSON is too deep"), "{:?}", read(&deep));
}

#[test]
fn errors_quote_only_the_beginning_of_long_input() {
    let long = "é".repeat(10_000);
    for text in [
        format!(r#"{{"{long}": 1}}"#),
        format!(r#"{{"orderId": "{long}"}}"#),
        format!(r#"{{"state": "{long}"}}"#),
        format!(r#"{{"items": ["{long}"]}}"#),
        format!(r#"{{"prices": {{"{long}": 1, "{long}": 2}}}}"#),
    ] {
        let error = read(&text).unwrap_err();
        assert!(error.len() < 600, "{error}");
    }
    let error = format!("{}: 1", "a".repeat(10_000)).parse::<ProtoText<Order>>().unwrap_err().to_string();
    assert!(error.len() < 600, "{error}");
}

#[test]
fn a_large_integer_is_read_exactly_or_refused() {
    let read_id = |number: &str| read(&format!(r#"{{"orderId": {number}}}"#)).map(|order| order.order_id);
    assert_eq!(read_id("9007199254740991.0"), Ok(9_007_199_254_740_991));
    for (number, exact) in
        [("9007199254740993.0", 9_007_199_254_740_993), ("1.234567890123456789e18", 1_234_567_890_123_456_789)]
    {
        assert_eq!(read_id(&format!("\"{number}\"")), Ok(exact));
        // With its feature `arbitrary_precision`, `serde_json` passes the digits.
        match read_id(number) {
            Ok(id) => assert_eq!(id, exact),
            Err(error) => assert!(error.contains("may have been rounded: write it in quotes"), "{error}"),
        }
    }
}

#[test]
fn a_float_is_rounded_once() {
    #[derive(Default, RiakMessage)]
    struct Weight {
        #[riak(tag = 1)]
        grams: f32,
    }
    let read_bits = |json: &str| serde_json::from_str::<ProtoJson<Weight>>(json).unwrap().0.grams.to_bits();
    for bits in [0x15ae_43fd, 0x95ae_43fd, 0x15ae_43fe, 0, 0x8000_0000, 1, f32::MAX.to_bits()] {
        let json = serde_json::to_string(&ProtoJson(Weight { grams: f32::from_bits(bits) })).unwrap();
        assert_eq!(read_bits(&json), bits, "{json}");
    }
    // 2^60 + 2^36 + 1, whose nearest `f64` is halfway between two floats.
    assert_eq!(read_bits(r#"{"grams": 1152921573326323713}"#), 0x5d80_0001);
    // Exactly halfway, so the even float is nearest.
    assert_eq!(read_bits(r#"{"grams": 16777217.0}"#), 16_777_216_f32.to_bits());
}

#[test]
fn numbers_of_arbitrary_precision_are_read() {
    // The form in which `serde_json` passes numbers if a crate of the program enables its feature
    // `arbitrary_precision`.
    let number = |text: &str| serde_json::json!({ "$serde_json::private::Number": text });
    let json = serde_json::json!({ "orderId": number("7"), "state": number("2"), "steps": [number("-1")], "weight": number("0.5") });
    let ProtoJson(order) = serde_json::from_value::<ProtoJson<Order>>(json).unwrap();
    assert_eq!((order.order_id, order.state, &order.steps[..], order.weight), (7, Some(State::Paid), &[-1][..], 0.5));
    assert!(serde_json::from_value::<ProtoJson<Item>>(serde_json::json!({ "name": number("1") })).is_err());
}

#[test]
fn options_change_what_is_written_and_accepted() {
    let order = Order { order_id: 1, state: Some(State::Open), password: Some("secret".into()), ..Order::default() };
    let write = |options: ProtoOptions| serde_json::to_string(&options.write(&order)).unwrap();
    let all = ProtoOptions::new().schema_names(true).enum_numbers(true).all_fields(true).without_secrets(true);
    assert_eq!(write(all), r#"{"order_id":"1","state":1,"items":[],"prices":{},"steps":[],"weight":0.0}"#);
    assert_eq!(write(ProtoOptions::new().without_secrets(true)), r#"{"orderId":"1","state":"Open"}"#);

    let newer = r#"{"orderId": 1, "color": {"a": [1]}, "state": "Lost"}"#;
    let options = ProtoOptions::new().ignore_unknown(true);
    let read: Order = options.read().deserialize(&mut serde_json::Deserializer::from_str(newer)).unwrap();
    assert_eq!(read, Order { order_id: 1, ..Order::default() });
}

#[test]
fn a_number_that_a_closed_enum_lacks_is_refused_or_skipped() {
    #[derive(Debug, Default, PartialEq, RiakMessage)]
    #[riak(auto_tags)]
    struct History {
        #[riak(enum)]
        last: Option<State>,
        #[riak(enum)]
        list: Vec<State>,
        #[riak(enum, packed)]
        run: Vec<State>,
        #[riak(enum)]
        map: BTreeMap<u32, State>,
    }
    let both = || vec![State::Open, State::Paid];
    let lenient = ProtoOptions::new().ignore_unknown(true);
    for (text, without_9) in [
        (r#"{"last": 9}"#, History::default()),
        (r#"{"last": 9.0, "list": [1, 2]}"#, History { list: both(), ..History::default() }),
        (r#"{"list": [1, 9, 2]}"#, History { list: both(), ..History::default() }),
        (r#"{"run": [1, -9, 2]}"#, History { run: both(), ..History::default() }),
        (r#"{"map": {"1": 9, "2": 2}}"#, History { map: [(2, State::Paid)].into(), ..History::default() }),
    ] {
        let error = serde_json::from_str::<ProtoJson<History>>(text).unwrap_err().to_string();
        assert!(error.contains("`, expected a value of shop.State for History."), "{text}: {error}");
        let read: History = lenient.read().deserialize(&mut serde_json::Deserializer::from_str(text)).unwrap();
        assert_eq!(read, without_9, "{text}");
    }
    // A number that no enum can have is an error in spite of the option.
    assert!(lenient.read::<History>().deserialize(serde_json::json!({ "last": 1.5 })).is_err());
}

#[test]
fn a_quoted_number_of_an_enum_is_read_like_an_unquoted_one() {
    #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
    #[riak(enum)]
    #[repr(i32)]
    enum Trend {
        Falling = -1,
        #[default]
        Flat = 0,
        #[riak(other)]
        Other(i32),
    }
    #[derive(Debug, Default, PartialEq, RiakMessage)]
    #[riak(auto_tags)]
    struct Report {
        #[riak(enum)]
        open: Option<Trend>,
        #[riak(enum)]
        closed: Option<State>,
        #[riak(enum)]
        list: Vec<State>,
        #[riak(enum, packed)]
        run: Vec<Trend>,
        #[riak(enum)]
        map: BTreeMap<u32, State>,
    }
    let read = |options: &ProtoOptions, text: &str| {
        options.read::<Report>().deserialize(&mut serde_json::Deserializer::from_str(text)).ok()
    };
    let (strict, lenient) = (ProtoOptions::new(), ProtoOptions::new().ignore_unknown(true));
    let expected = Report { open: Some(Trend::Falling), closed: Some(State::Paid), ..Report::default() };
    assert_eq!(read(&strict, r#"{"open": "-1", "closed": "2"}"#), Some(expected));

    let templates =
        [r#"{"open": #}"#, r#"{"closed": #}"#, r#"{"list": [2, #]}"#, r#"{"run": [#]}"#, r#"{"map": {"1": #}}"#];
    for template in templates {
        for number in ["0", "1", "-1", "9", "1.0", "1e0", "1.5", "-2147483648", "2147483648", "1e999"] {
            let (quoted, unquoted) = (template.replace('#', &format!("{number:?}")), template.replace('#', number));
            for options in [&strict, &lenient] {
                assert_eq!(read(options, &quoted), read(options, &unquoted), "{quoted} with {options:?}");
            }
        }
    }
    // These are no numbers in JSON, so they are unknown names.
    for name in ["", "+1", "01", " 1", "1st", "NaN", "Infinity"] {
        let text = format!(r#"{{"open": {name:?}}}"#);
        assert_eq!((read(&strict, &text), read(&lenient, &text)), (None, Some(Report::default())), "{text}");
    }
}

#[test]
fn a_name_of_an_enum_that_looks_like_a_number_is_read_as_the_name() {
    // Only a hand-written impl can have such a name.
    #[derive(Clone, Copy, Debug, Default, PartialEq)]
    struct Floor(i32);
    impl Enumeration for Floor {
        const TABLE: &'static EnumTable = &EnumTable::open("Floor", &[("1", 0)]);
        const DECLARED_VALUES: &'static [Self] = &[Self(0)];

        fn number(self) -> i32 {
            self.0
        }

        fn from_number(number: i32) -> Option<Self> {
            Some(Self(number))
        }

        fn from_schema_name(name: &str) -> Option<Self> {
            (name == "1").then_some(Self(0))
        }
    }
    #[derive(Default, RiakMessage)]
    struct Stops(#[riak(tag = 1, enum)] Vec<Floor>);
    let json = serde_json::to_string(&ProtoJson(Stops(vec![Floor(0), Floor(1), Floor(2)]))).unwrap();
    assert!(json.ends_with(r#"["1",1,2]}"#), "{json}");
    let ProtoJson(Stops(floors)) = serde_json::from_str(&json.replace('2', r#""2""#)).unwrap();
    assert_eq!(floors, [Floor(0), Floor(1), Floor(2)]);
}

#[test]
fn text_ends_with_a_comment_if_unknown_fields_are_not_protobuf() {
    for (bytes, expected) in [
        (&b"\xff"[..], "order_id: 1 # bytes that are not protobuf: 1"),
        (b"\xa0\x06\x01\x00\x00", "order_id: 1 # bytes that are not protobuf: 2"),
        (b"\x0a\x09abc", "order_id: 1 # bytes that are not protobuf: 5"),
    ] {
        let plain = Order { order_id: 1, ..Order::default() };
        let mut order = plain.clone();
        order.unknown.push(bytes);
        assert_eq!(ProtoText(&order).to_string(), expected);
        assert_eq!(format!("{:#}", ProtoText(&order)), expected.replace(" #", "\n#"));
        assert_eq!(expected.parse::<ProtoText<Order>>().unwrap().0, plain);
    }
}

#[test]
fn unknown_fields_are_not_written() {
    // An unknown number of an enum, a string for a field of another type, and an unknown field.
    let bytes = [0x08, 1, 0x18, 9, 0x42, 0, 0x12, 2, 0x0a, 0, 0x40, 5, 0x0a, 1, b'x', 0xa0, 0x06, 1];
    let order = Order::decode(&bytes).unwrap();
    assert!(!order.unknown.is_empty());
    assert_eq!(
        serde_json::to_string(&ProtoJson(&order)).unwrap(),
        r#"{"orderId":"1","items":[{"name":""}],"steps":[5]}"#
    );
    assert_eq!(ProtoText(&order).to_string(), r#"order_id: 1 items { name: "" } steps: 5"#);
    let options = ProtoOptions::new().unknown_fields(true);
    assert_eq!(options.write(&order).to_string(), r#"order_id: 1 items { name: "" } steps: 5 3: 9 1: "x" 100: 1"#);
    // A map entry with an unknown number of an enum is an unknown field, which the codec writes after all others.
    let states = States::decode(&[0x0a, 4, 0x08, 1, 0x10, 9, 0x0a, 4, 0x08, 2, 0x10, 1, 0x10, 7]).unwrap();
    assert_eq!((states.by_item.len(), states.unknown.len()), (1, 6));
    assert_eq!(serde_json::to_string(&ProtoJson(&states)).unwrap(), r#"{"byItem":{"2":"Open"},"count":7}"#);
}

#[test]
fn the_error_for_a_missing_table_names_the_type() {
    #[derive(Default, RiakMessage)]
    struct Kept(#[riak(tag = 1)] UnknownFields);
    let error = serde_json::to_string(&ProtoJson(Kept::default())).unwrap_err().to_string();
    assert!(error.starts_with("message has no table, which JSON and text need: "), "{error}");
}

#[test]
fn the_error_for_a_string_that_is_not_utf8_names_the_field() {
    static TYPES: Types = Types::new(&[table::<Item>]);
    let any = Any { type_url: "/shop.Item".into(), value: vec![0x0a, 1, 0xff] };
    let error = serde_json::to_string(&ProtoOptions::new().types(&TYPES).write(&any)).unwrap_err().to_string();
    assert_eq!(error, "the string field name is not UTF-8, so it has no JSON");
}

#[test]
fn an_any_may_contain_types_added_by_the_options() {
    static TYPES: Types = Types::new(&[table::<Order>, table::<Any>]);
    let item = Item { name: "a".into(), parts: vec![] };
    let holding = |name: &str, message: &dyn Fn() -> Vec<u8>| Any {
        type_url: format!("type.googleapis.com/{name}"),
        value: message(),
    };
    let any =
        holding("shop.Order", &|| Order { order_id: 1, items: vec![item.clone()], ..Order::default() }.encode_to_vec());
    let options = ProtoOptions::new().types(&TYPES);
    let text = serde_json::to_string(&options.write(&any)).unwrap();
    assert_eq!(text, r#"{"@type":"type.googleapis.com/shop.Order","orderId":"1","items":[{"name":"a"}]}"#);
    // The type may come last.
    let last = r#"{"items":[{"name":"a"}],"orderId":"1","@type":"type.googleapis.com/shop.Order"}"#;
    for text in [&text, last] {
        let read: Any = options.read().deserialize(&mut serde_json::Deserializer::from_str(text)).unwrap();
        let order = Order::decode(&read.value).unwrap();
        assert_eq!((order.order_id, order.items), (1, vec![item.clone()]));
    }
    let error = serde_json::to_string(&ProtoJson(&any)).unwrap_err().to_string();
    assert!(error.contains("shop.Order") && error.contains("ProtoOptions::types"), "{error}");
    for (text, fault) in [
        (r#"{"a": 1}"#, r#"google.protobuf.Any: an `Any` has no "@type""#),
        (
            &last.replace(r#""1""#, "true"),
            "expected a whole number of 64 bits that is not negative for shop.Order.order_id",
        ),
    ] {
        let read = options.read::<Any>().deserialize(&mut serde_json::Deserializer::from_str(text));
        assert!(read.as_ref().is_err_and(|error| error.to_string().contains(fault)), "{read:?}");
    }

    // The bytes in an `Any` are those that the message's codec writes, whatever the order of the fields in JSON or
    // text, and without fields that are zero.
    let paid = Order { order_id: 1, steps: vec![1, 2], payment: Some(Payment::Cash(3)), ..Order::default() };
    let any = holding("shop.Order", &|| paid.encode_to_vec());
    let json = r#"{"@type":"/shop.Order","weight":0,"steps":[1,2],"cash":3,"prices":{},"orderId":1}"#;
    let read: Any = options.read().deserialize(&mut serde_json::Deserializer::from_str(json)).unwrap();
    assert_eq!(read.value, any.value);
    let json = r#"{"@type":"/shop.Order","steps":[]}"#;
    let read: Any = options.read().deserialize(&mut serde_json::Deserializer::from_str(json)).unwrap();
    assert_eq!(read.value, b"", "a codec writes nothing for an empty list");
    let text = "[a/shop.Order] { steps: 1 weight: 0 order_id: 1 cash: 3 steps: 2 }";
    assert_eq!(options.read::<Any>().text(text).unwrap().value, any.value);

    // The bytes of an `Any` may come from another encoder. Split messages are merged. Messages that nest too deep are
    // refused, and so is a packed run that ends within a number.
    let split = [0x08, 1, 0x12, 3, 0x0a, 1, b'a', 0x42, 1, 7, 0x08, 2, 0x40, 5];
    let text = serde_json::to_string(&options.write(&holding("shop.Order", &|| split.to_vec()))).unwrap();
    assert!(text.ends_with(r#"/shop.Order","orderId":"2","items":[{"name":"a"}],"steps":[7,5]}"#), "{text}");
    let deep = (0..200).fold(any, |inner, _| holding("google.protobuf.Any", &|| inner.encode_to_vec()));
    let error = serde_json::to_string(&options.write(&deep)).unwrap_err().to_string();
    assert!(error.contains("100 levels"), "{error}");
    for bytes in [&[0x0a][..], &[0x08, 1, 0x42, 2, 7, 0x80]] {
        let malformed = holding("shop.Order", &|| bytes.to_vec());
        assert!(serde_json::to_string(&options.write(&malformed)).is_err());
    }
}

#[test]
fn a_sint32_in_an_any_is_truncated_as_the_codec_truncates_it() {
    #[derive(Default, RiakMessage)]
    struct Offsets {
        #[riak(tag = 1, sint32)]
        last: i32,
        #[riak(tag = 2, key = sint32)]
        seen: BTreeMap<i32, bool>,
    }
    static TYPES: Types = Types::new(&[table::<Offsets>]);
    // The field and the key are the varint 2^32 + 2.
    let value = vec![0x08, 0x82, 0x80, 0x80, 0x80, 0x10, 0x12, 8, 0x08, 0x82, 0x80, 0x80, 0x80, 0x10, 0x10, 1];
    let decoded = Offsets::decode(&value).unwrap();
    assert_eq!((decoded.last, decoded.seen), (1, [(1, true)].into()));

    let (options, any) = (ProtoOptions::new().types(&TYPES), Any { type_url: "/Offsets".into(), value });
    let json = serde_json::to_string(&options.write(&any)).unwrap();
    assert_eq!(json, r#"{"@type":"/Offsets","last":1,"seen":{"1":true}}"#);
    assert_eq!(options.write(&any).to_string(), "[/Offsets] { last: 1 seen { key: 1 value: true } }");
}

#[test]
fn an_empty_message_in_an_any_may_have_a_value() {
    #[derive(Default, RiakMessage)]
    #[riak(rename = "google.protobuf.Empty")]
    struct Empty;
    static TYPES: Types = Types::new(&[table::<Empty>, table::<Item>]);
    let options = ProtoOptions::new().types(&TYPES);
    let read = |text: &str| options.read::<Any>().deserialize(&mut serde_json::Deserializer::from_str(text));
    let written = r#"{"@type":"type.googleapis.com/google.protobuf.Empty"}"#;
    for text in [written, r#"{"@type":"type.googleapis.com/google.protobuf.Empty","value":{}}"#] {
        assert_eq!(serde_json::to_string(&options.write(&read(text).unwrap())).unwrap(), written);
    }
    for text in [
        r#"{"@type":"/google.protobuf.Empty","value":{"a":1}}"#,
        r#"{"@type":"/google.protobuf.Empty","value":1}"#,
        r#"{"@type":"/google.protobuf.Empty","other":{}}"#,
        r#"{"@type":"/shop.Item","value":{}}"#,
    ] {
        assert!(read(text).is_err(), "{text}");
    }
}

#[test]
fn all_forms_of_the_text_format_are_read() {
    let text = r"
        # Numbers in all forms, lists, and texts in parts.
        order_id: 0x10, steps: [1, -2]; steps: 3
        items < name: 'a' 'b\x41\101\u00e9' color: [RED, { r: 1 }] >
        prices { key: 'a' value: 010 }
        weight: 1.5e1f state: 2 card: ''";
    let ProtoText(order) = text.parse::<ProtoText<Order>>().unwrap();
    assert_eq!(
        (order.order_id, &order.steps[..], order.weight, order.state),
        (16, &[1, -2, 3][..], 15.0, Some(State::Paid))
    );
    assert_eq!(
        (order.items[0].name.as_str(), order.prices["a"], order.payment),
        ("abAAé", 8, Some(Payment::Card(String::new())))
    );
}

#[test]
fn errors_of_the_text_format_name_the_line_and_the_column() {
    for (text, fault) in [
        ("order_id: 1\n color: 2", "2:2: shop.Order has no field \"color\""),
        ("order_id: 1 order_id: 2", "1:13: shop.Order.order_id is set twice"),
        ("cash: 1 card: ''", "1:9: shop.Order.card is set beside another field of its oneof"),
        ("order_id 1", "1:10: expected a colon after order_id"),
        ("order_id: -1", "1:12: expected a whole number of 64 bits that is not negative for shop.Order.order_id"),
        ("items { name: 'a", "1:15: this string or name is not closed"),
        ("items { name: '\\z' }", "1:15: expected an escape such as `\\n`, `\\x7f` or `\\u00e9`"),
        ("items { name: '\\377' } order_id: 1", "1:22: expected a text for shop.Item.name"),
        ("items { name: a }", "1:15: expected a text for shop.Item.name"),
        ("items { name: 'a'", "1:18: expected the name of a field"),
        ("steps: [1, 2 3]", "1:14: expected a comma, or the end of the list"),
        ("steps: 0x-5", "1:8: expected a whole number of 32 bits for shop.Order.steps"),
        ("weight: 00.5", "1:9: expected a number for shop.Order.weight"),
        ("state: LOST", "1:8: expected a value of shop.State for shop.Order.state"),
        ("prices { name: 1 }", "1:10: expected the key or the value of an entry of shop.Order.prices"),
        ("prices { key: 'a' key: 'b' }", "1:19: the key of an entry of shop.Order.prices is set twice"),
        ("prices { value: 1 key: 'a' value: 2 }", "1:28: the value of an entry of shop.Order.prices is set twice"),
        ("[shop.color]: 1", "1:1: shop.Order has no field \"[shop.color]\""),
    ] {
        match text.parse::<ProtoText<Order>>() {
            Err(TextError::Text { line, column, fault: found }) => {
                assert_eq!(format!("{line}:{column}: {found}"), fault, "{text}");
            }
            _ => panic!("{text} was read"),
        }
    }
    let error = "steps: 1".parse::<ProtoText<Order>>().err().unwrap();
    assert_eq!(error.to_string(), "shop.Order: the required field shop.Order.order_id is missing");
}

#[test]
fn secrets_are_omitted_if_the_options_say_so() {
    static TYPES: Types = Types::new(&[table::<Order>]);
    let order = Order { order_id: 1, password: Some("hidden".into()), ..Order::default() };
    let any = Any { type_url: "type.googleapis.com/shop.Order".into(), value: order.encode_to_vec() };
    let options = ProtoOptions::new().without_secrets(true);
    let mut newer = order.clone();
    newer.unknown.push(&[0xa0, 0x06, 1]);
    assert_eq!(options.clone().unknown_fields(true).write(&newer).to_string(), "order_id: 1");
    assert_eq!(format!("{:?}", newer.unknown), "<length 3>");
    assert_eq!(options.write(&any).to_string(), r#"type_url: "type.googleapis.com/shop.Order""#);
    let text = options.clone().types(&TYPES).write(&any).to_string();
    assert_eq!(text, "[type.googleapis.com/shop.Order] { order_id: 1 }");
    let text = ProtoOptions::new().types(&TYPES).read::<Any>().text(&text).unwrap();
    assert_eq!(Order::decode(&text.value).unwrap().order_id, 1);
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(rename = "shop.Size")]
struct Size {
    #[riak(tag = 1)]
    width: u32,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(rename = "shop.Parcel.Weight")]
struct Weight {
    #[riak(tag = 1)]
    grams: u32,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
#[riak(rename = "shop.Parcel")]
struct Parcel {
    #[riak(tag = 1, group)]
    size: Option<Size>,
    #[riak(tag = 2, group)]
    weight: Option<Weight>,
}

/// Protobuf reads the name of a group's message only if the message is declared beside the field.
#[test]
fn a_group_has_the_name_of_its_message_if_that_is_declared_beside_it() {
    let parcel = Parcel { size: Some(Size { width: 1 }), weight: Some(Weight { grams: 2 }) };
    assert_eq!(ProtoText(&parcel).to_string(), "size { width: 1 } Weight { grams: 2 }");
    for text in ["size { width: 1 } weight { grams: 2 }", "Size { width: 1 } Weight { grams: 2 }"] {
        assert_eq!(text.parse::<ProtoText<Parcel>>().unwrap().0, parcel);
    }
}

#[test]
fn null_in_an_any_is_an_error_unless_it_is_a_value() {
    #[derive(Default, RiakMessage)]
    #[riak(rename = "google.protobuf.Int64Value")]
    struct Int64Value(#[riak(tag = 1, implicit)] i64);
    #[derive(Default, RiakMessage)]
    #[riak(rename = "google.protobuf.Duration")]
    struct Duration(#[riak(tag = 1, implicit)] i64, #[riak(tag = 2, implicit)] i32);
    #[derive(Default, RiakMessage)]
    #[riak(rename = "google.protobuf.Empty")]
    struct Empty;
    #[derive(Default, RiakMessage)]
    #[riak(rename = "google.protobuf.Value")]
    struct Value(#[riak(tag = 1)] Option<i32>);
    #[derive(Default, RiakMessage)]
    struct Event {
        #[riak(tag = 1)]
        detail: Option<Any>,
    }
    static TYPES: Types =
        Types::new(&[table::<Int64Value>, table::<Duration>, table::<Empty>, table::<Value>, table::<Any>]);
    let read = |name: &str| {
        let text = format!(r#"{{"detail":{{"@type":"/google.protobuf.{name}","value":null}}}}"#);
        let event = ProtoOptions::new()
            .types(&TYPES)
            .read::<Event>()
            .deserialize(&mut serde_json::Deserializer::from_str(&text));
        event.map(|event| event.detail.map(|any| any.value))
    };
    for name in ["Int64Value", "Duration", "Empty", "Any"] {
        let error = read(name).unwrap_err().to_string();
        assert!(
            error.contains(&format!(
                "Event.detail: the \"value\" of an `Any` with a google.protobuf.{name} cannot be null"
            )),
            "{error}"
        );
    }
    assert_eq!(read("Value").unwrap(), Some(vec![0x08, 0]));
}

#[test]
fn an_integer_below_the_range_of_int64_is_not_rounded_into_it() {
    let price =
        |number: &str| read(&format!(r#"{{"orderId":1,"prices":{{"a":{number}}}}}"#)).map(|order| order.prices["a"]);
    for number in ["-9223372036854775809", "-9223372036854776832", "9223372036854775808"] {
        assert!(price(number).is_err(), "{number}");
    }
    assert_eq!(price("-9223372036854775808"), Ok(i64::MIN));
    assert_eq!(price(r#""-9e18""#), Ok(-9_000_000_000_000_000_000));
    assert!(read(r#"{"orderId":1,"weight":-9223372036854775809}"#).unwrap().weight < -9e18);
}

#[test]
fn text_refuses_a_value_beside_an_expanded_any() {
    static TYPES: Types = Types::new(&[table::<Item>]);
    let expanded = r#"[type.googleapis.com/shop.Item] { name: "a" }"#;
    let read = |text: &str| ProtoOptions::new().types(&TYPES).read::<Any>().text(text).map(|any| any.value);
    assert_eq!(read(expanded).unwrap(), b"\x0a\x01a");
    for text in [format!(r#"{expanded} value: """#), format!(r#"value: "x" {expanded}"#)] {
        let error = read(&text).unwrap_err().to_string();
        assert!(error.contains("google.protobuf.Any.value is set twice"), "{error}");
    }
}
