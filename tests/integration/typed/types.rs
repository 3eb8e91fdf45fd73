//! Types of other crates as keys, index terms and fields of maps.

use std::assert_matches;
use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use chrono::{DateTime, NaiveDate, NaiveDateTime, TimeDelta, Utc};
use riak_client::typed::{ValueFault, check_round_trip};
use riak_client::{
    Blob, Counter, Inputs, Location, MapReduceError, MapUpdate, RiakMap, RiakObject, RiakTerm, starting_with,
};
use rust_decimal::Decimal;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::ranges::check_all;
use crate::connect;

/// A typical object of an application.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "orders", merge = newest)]
struct Order {
    #[riak(key)]
    id: Uuid,
    #[riak(index)]
    customer: Uuid,
    #[riak(index)]
    created: DateTime<Utc>,
    #[riak(index)]
    total: Decimal,
    #[riak(index)]
    status: Status,
    #[riak(index)]
    shipped: Option<DateTime<Utc>>,
    address: Address,
}

#[derive(Clone, Copy, Debug, PartialEq, PartialOrd, Serialize, Deserialize, RiakTerm)]
enum Status {
    Placed,
    Paid,
    Delivered,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Address {
    street: String,
    city: String,
}

fn uuid(number: u128) -> Uuid {
    Uuid::from_u128(number)
}

fn time(text: &str) -> DateTime<Utc> {
    text.parse().unwrap()
}

#[tokio::test]
async fn types_of_other_crates_are_stored_and_queried() {
    let riak = connect().await;
    let orders = riak.typed::<Order>();
    let order = |id, created: &str, cents, status| Order {
        id: uuid(id),
        customer: uuid(0xada),
        created: time(created),
        total: Decimal::new(cents, 2),
        status,
        shipped: None,
        address: Address { street: "Main".into(), city: "London".into() },
    };
    let (first, second) = (
        order(1, "2026-01-31T23:59:59Z", 900, Status::Placed),
        order(2, "2026-02-01T00:00:00.5Z", 10_050, Status::Paid),
    );
    orders.save(&first).await.unwrap();
    orders.save(&second).await.unwrap();
    assert_eq!(orders.location(uuid(1)).key(), "00000000-0000-0000-0000-000000000001");

    assert_eq!(orders.get(uuid(1)).await.unwrap(), Some(first.clone()));
    assert_eq!(orders.by_customer(uuid(0xada)).keys().all().await.unwrap(), [uuid(1), uuid(2)]);
    let february = time("2026-02-01T00:00:00Z");
    for (query, found) in [
        (orders.by_created(february..), &second),
        (orders.by_created(..february), &first),
        (orders.by_created(february - TimeDelta::days(1)..february), &first),
        (orders.by_created(starting_with("2026-02")), &second),
    ] {
        assert_eq!(query.await.unwrap(), std::slice::from_ref(found));
    }
    // As text, 9 would come after 100.5.
    for query in [orders.by_total(Decimal::TEN..), orders.by_total(Decimal::new(100_500, 3))] {
        assert_eq!(query.await.unwrap(), std::slice::from_ref(&second));
    }
    assert_eq!(orders.by_status(..=Status::Paid).await.unwrap().len(), 2);
    assert_eq!(orders.by_shipped(..).await.unwrap(), []);
    let shipped = orders.update(uuid(1), |order| order.shipped = Some(february)).await.unwrap();
    assert_eq!(orders.by_shipped(february).await.unwrap(), [shipped]);
}

#[tokio::test]
async fn terms_of_times_sort_chronologically_in_all_years() {
    check_all(&[
        DateTime::<Utc>::MIN_UTC,
        time("-0001-12-31T00:00:00Z"),
        time("0000-01-01T00:00:00Z"),
        time("1969-12-31T23:59:59.999999999Z"),
        time("2026-01-31T12:00:00Z"),
        time("2026-01-31T12:00:00.1Z"),
        time("9999-12-31T23:59:59Z"),
        time("+10000-01-01T00:00:00Z"),
        DateTime::<Utc>::MAX_UTC,
    ])
    .await;
    let day = |year| NaiveDate::from_ymd_opt(year, 2, 28).unwrap();
    check_all(&[day(-20_000), day(-1), day(5), day(1999), day(2026), day(10_001), NaiveDate::MAX]).await;
}

#[tokio::test]
async fn times_without_a_zone_are_terms() {
    let local = |text: &str| time(&format!("{text}Z")).naive_utc();
    let times = ["1969-12-31T23:59:59.999999999", "2026-01-31T12:00:00", "2026-01-31T12:00:00.1"].map(local);
    check_all(&[&[NaiveDateTime::MIN], &times[..], &[NaiveDateTime::MAX]].concat()).await;

    let text = "1969-12-31T23:59:59.000000001";
    assert_eq!(local(text).to_term(), text);
    assert_eq!(jiff::civil::DateTime::from_term(&text.into()).unwrap(), text.parse().unwrap());
    assert_eq!(time::PrimitiveDateTime::from_term(&text.into()).unwrap().to_term(), text);
    for time in [jiff::civil::DateTime::MIN, jiff::civil::DateTime::MAX] {
        assert_eq!(jiff::civil::DateTime::from_term(&time.to_term()).unwrap(), time);
    }
    let error = NaiveDateTime::from_term(&"2026-01-31T12:00:00+02:00".into()).unwrap_err();
    assert!(error.reason.ends_with("the type has no zone"), "{error}");
}

#[test]
fn check_round_trip_accepts_a_hash_as_a_term_but_not_as_a_key() {
    #[derive(Debug, PartialEq, PartialOrd, Serialize, Deserialize)]
    struct Hashed(String);

    impl RiakTerm for Hashed {
        fn to_term(&self) -> Blob {
            format!("{:x}", self.0.bytes().map(u64::from).sum::<u64>()).into()
        }

        fn from_term(_: &Blob) -> Result<Self, ValueFault> {
            Err(ValueFault::new("a hash cannot be reversed"))
        }

        fn order() -> Option<riak_client::typed::Order<Self>> {
            None
        }
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "accounts")]
    struct Account<K> {
        #[riak(key)]
        login: K,
        #[riak(index, meta)]
        email: Hashed,
    }

    let email = || Hashed("ada@example.com".into());
    check_round_trip([Account { login: "ada".to_owned(), email: email() }]).unwrap();
    // `keys()` would fail.
    let fault = check_round_trip([Account { login: Hashed("ada".into()), email: email() }]).unwrap_err().to_string();
    assert!(fault.starts_with("`key`: its type cannot read its own term"), "{fault}");
}

/// `NaiveDateTime` writes a space between the day and the hours, and reads only a `T`.
#[test]
fn check_round_trip_finds_terms_that_cannot_be_read() -> Result<(), Box<dyn Error>> {
    #[derive(Clone, Debug, PartialEq, Serialize, Deserialize, RiakTerm)]
    #[riak(text)]
    struct LocalTime(NaiveDateTime);

    #[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "events")]
    struct Event<K> {
        #[riak(key)]
        id: K,
        #[riak(index)]
        at: Option<LocalTime>,
        #[riak(meta)]
        seen: Option<LocalTime>,
    }

    let now = LocalTime(NaiveDateTime::default());
    check_round_trip([Event { id: 1, at: None, seen: None }])?;
    for (result, field) in [
        (check_round_trip([Event { id: now.clone(), at: None, seen: None }]), "key"),
        (check_round_trip([Event { id: 1, at: Some(now.clone()), seen: None }]), "at"),
        (check_round_trip([Event { id: 1, at: None, seen: Some(now) }]), "seen"),
    ] {
        let fault = result.unwrap_err().to_string();
        assert!(fault.starts_with(&format!("`{field}`: its type cannot read its own term")), "{fault}");
    }
    Ok(())
}

#[test]
fn check_round_trip_finds_a_term_that_is_more_exact_than_its_value() -> Result<(), Box<dyn Error + Send + Sync>> {
    #[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "events")]
    struct Event {
        #[riak(key)]
        id: u32,
        #[serde(with = "chrono::serde::ts_milliseconds")]
        #[riak(index)]
        at: DateTime<Utc>,
    }

    check_round_trip([Event { id: 1, at: time("2026-01-31T12:00:00.123Z") }])?;
    let fault = check_round_trip([Event { id: 1, at: time("2026-01-31T12:00:00.123456Z") }]).unwrap_err();
    assert!(fault.to_string().starts_with("`at_bin`: not stored"), "{fault}");
    Ok(())
}

#[tokio::test]
async fn a_job_gets_the_objects_of_a_query() {
    let riak = connect().await;
    let orders = riak.typed::<Order>().of_type("siblings");
    let noon = time("2026-01-31T12:00:00Z");
    for id in 0..4 {
        let order = Order {
            id: uuid(id),
            customer: uuid(0xada),
            created: noon + TimeDelta::milliseconds(500 * i64::try_from(id).unwrap()),
            total: Decimal::TEN,
            status: Status::Paid,
            shipped: None,
            address: Address { street: "Main".into(), city: "London".into() },
        };
        orders.save_blindly(&order).await.unwrap();
    }
    let run = async |inputs| riak.map_reduce_over(inputs).map_object_value().all::<Order>().await;
    let second = noon + TimeDelta::seconds(1);
    for (inputs, expected) in [
        (Inputs::query(orders.by_created(noon..=second)), 3),
        (Inputs::index("orders", "created_bin", noon..=second).of_type("siblings"), 3),
        (Inputs::query(orders.by_created(..second)), 2),
        (Inputs::query(orders.by_created(second..)), 2),
        (Inputs::query(orders.by_created(starting_with("2026-01-31T12:00:00"))), 2),
        (Inputs::query(orders.by_total(Decimal::new(1000, 2))), 4),
        (Inputs::query(orders.by_status(..)), 4),
        (Inputs::query(orders.by_key(uuid(1)..)), 3),
        (Inputs::query(orders.all()), 4),
    ] {
        let shown = format!("{inputs:?}");
        assert_eq!(run(inputs).await.unwrap().len(), expected, "{shown}");
    }
    let next = orders.all().page(1).await.unwrap().next;
    for (inputs, reason) in [
        (Inputs::query(orders.by_total(Decimal::ONE..)), "Riak cannot select this range of `total_bin`"),
        (Inputs::query(orders.index::<[u8; 64]>("hash", [0; 64]..)), "cannot name the end of an open range"),
        (Inputs::query(orders.by_created(second..noon)), "no term is in the range"),
        (Inputs::query(orders.all().after(next)), "remove `after`"),
    ] {
        let error = run(inputs).await.unwrap_err();
        assert_matches!(&error, MapReduceError::Job(text) if text.contains(reason));
    }
}

#[tokio::test]
async fn terms_of_uuids_and_decimals_sort_like_their_values() {
    check_all(&[Uuid::nil(), uuid(9), uuid(10), uuid(0xa0 << 120), Uuid::max()]).await;
    let decimals = ["-79228162514264337593543950335", "-10.5", "-9", "0", "0.5", "9", "10", "10.25", "100"];
    check_all(&decimals.map(|text| text.parse::<Decimal>().unwrap())).await;
}

/// Another program may use another crate for times.
#[test]
fn a_time_has_the_same_term_in_every_crate() {
    let text = "2026-01-31T12:30:00.000000001Z";
    let seconds = 1_769_862_600;
    assert_eq!(time(text).to_term(), text);
    assert_eq!(chrono::DateTime::parse_from_rfc3339("2026-01-31T14:30:00.000000001+02:00").unwrap().to_term(), text);
    assert_eq!(text.parse::<jiff::Timestamp>().unwrap().to_term(), text);
    let offset = time::OffsetDateTime::from_unix_timestamp(seconds).unwrap() + time::Duration::nanoseconds(1);
    assert_eq!(offset.to_term(), text);
    assert_eq!(jiff::Timestamp::from_term(&text.into()).unwrap().to_string(), text);
    assert_eq!(time::OffsetDateTime::from_term(&text.into()).unwrap(), offset);
    // Windows counts in steps of 100 ns.
    let system_time = UNIX_EPOCH + Duration::new(1_769_862_600, 100);
    let text = "2026-01-31T12:30:00.000000100Z";
    assert_eq!(system_time.to_term(), text);
    assert_eq!(SystemTime::from_term(&text.into()).unwrap(), system_time);

    let day = "2026-01-31";
    assert_eq!(time(text).date_naive().to_term(), day);
    assert_eq!(jiff::civil::date(2026, 1, 31).to_term(), day);
    assert_eq!(offset.date().to_term(), day);
    assert_eq!(jiff::civil::Date::from_term(&day.into()).unwrap(), jiff::civil::date(2026, 1, 31));
    assert_eq!(time::Date::from_term(&day.into()).unwrap(), offset.date());

    // The types have different minimum and maximum times.
    for date in [jiff::civil::Date::MIN, jiff::civil::Date::MAX] {
        assert_eq!(jiff::civil::Date::from_term(&date.to_term()).unwrap(), date);
    }
    for time in [jiff::Timestamp::MIN, jiff::Timestamp::MAX] {
        assert_eq!(jiff::Timestamp::from_term(&time.to_term()).unwrap(), time);
    }
    let error = jiff::Timestamp::from_term(&DateTime::<Utc>::MAX_UTC.to_term()).unwrap_err();
    assert!(error.to_string().contains("not a time such as `1970-01-01T00:00:00.000000000Z`"), "{error}");
}

/// Another program may store a time where this one expects a date.
#[test]
fn a_date_reads_a_time_as_its_day_in_utc_on_both_sides_of_1970() {
    let check = |text: &str, day: &str| {
        let term = text.to_owned().into();
        assert_eq!(chrono::NaiveDate::from_term(&term).unwrap().to_string(), day, "chrono: {text}");
        assert_eq!(time::Date::from_term(&term).unwrap().to_string(), day, "time: {text}");
        assert_eq!(jiff::civil::Date::from_term(&term).unwrap().to_string(), day, "jiff: {text}");
    };
    for day in ["1969-12-31", "1970-01-01", "1969-12-30", "1970-01-02", "0001-01-01", "1904-02-29", "9999-12-31"] {
        for time in ["", "T12:00:00Z", "T00:00:00Z", "T00:00:00.000000001Z", "T00:00:01Z", "T23:59:59.999999999Z"] {
            check(&format!("{day}{time}"), day);
        }
    }
    check("1970-01-01T01:00:00+02:00", "1969-12-31");
    check("1969-12-31T23:00:00-02:00", "1970-01-01");
}

#[test]
fn a_time_keeps_its_day_and_fraction_on_both_sides_of_1970() {
    fn check<T: RiakTerm>(zone: &str) {
        for day in ["1969-12-30", "1969-12-31", "1970-01-01"] {
            for time in ["00:00:00.000000000", "12:00:00.500000000", "23:59:59.999999900"] {
                let term = format!("{day}T{time}{zone}").into();
                assert_eq!(T::from_term(&term).unwrap().to_term(), term, "{}", std::any::type_name::<T>());
            }
        }
    }
    check::<SystemTime>("Z");
    check::<DateTime<Utc>>("Z");
    check::<jiff::Timestamp>("Z");
    check::<time::OffsetDateTime>("Z");
    check::<chrono::NaiveDateTime>("");
    check::<jiff::civil::DateTime>("");
    check::<time::PrimitiveDateTime>("");
}

#[derive(Clone, Debug, Default, PartialEq, RiakMap)]
struct Account {
    id: Option<Uuid>,
    created: Option<DateTime<Utc>>,
    balance: Decimal,
    devices: BTreeSet<Uuid>,
    visits: BTreeMap<NaiveDate, Counter>,
}

#[tokio::test]
async fn types_of_other_crates_are_members_of_maps() {
    let riak = connect().await;
    let account = riak.typed_map::<Account>("accounts", "ada");
    let today = NaiveDate::from_ymd_opt(2026, 1, 31).unwrap();
    let edited = account
        .edit(|account| {
            account.id = Some(uuid(1));
            account.created = Some(time("2026-01-31T12:00:00Z"));
            account.balance += Decimal::new(-1995, 2);
            account.devices.insert(uuid(2));
            *account.visits.entry(today).or_default() += 1;
        })
        .await
        .unwrap();
    assert_eq!(account.get().await.unwrap(), Some(edited));

    // A map can have any key that an object can have.
    for key in ["00000000-0000-0000-0000-000000000007", "7"] {
        let location = Location::new("accounts", key).of_type("maps");
        riak.convergent().update(&location, MapUpdate::new().assign("balance", key.len().to_string())).await.unwrap();
    }
    let balance = |account: Option<Account>| account.unwrap().balance;
    assert_eq!(balance(riak.typed_map("accounts", uuid(7)).get().await.unwrap()), Decimal::from(36));
    assert_eq!(balance(riak.typed_map("accounts", 7_u64).get().await.unwrap()), Decimal::ONE);
    assert_eq!(riak.typed_map::<Account>("accounts", Status::Paid).location().key(), "Paid");

    // A missing field is `None`, and not a default time.
    let other = riak.typed_map::<Account>("accounts", "bob");
    riak.convergent().update(other.location(), MapUpdate::new().assign("balance", "1.5")).await.unwrap();
    let other = other.get().await.unwrap().unwrap();
    assert_eq!(other, Account { balance: Decimal::new(15, 1), ..Account::default() });
}
