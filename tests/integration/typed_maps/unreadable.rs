//! Values that could not be read back are not sent, because no later edit could read the map.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use riak_client::typed::check_map_round_trip;
use riak_client::{Counter, MapUpdate, RiakMap, RiakTerm};

use super::edits::{ada, connect};

/// A type of another crate whose `Display` cannot be parsed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Celsius(i32);

impl fmt::Display for Celsius {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 < 0 { write!(f, "{} below zero", -self.0) } else { write!(f, "{}", self.0) }
    }
}

impl FromStr for Celsius {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        text.parse().map(Self)
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, RiakTerm)]
#[riak(text)]
struct Degrees(Celsius);

#[derive(Clone, Debug, Default, PartialEq, RiakMap)]
struct Weather {
    days: Counter,
    now: Degrees,
    seen: BTreeSet<Degrees>,
    often: BTreeMap<Degrees, Counter>,
    inside: Inside,
    rain: f64,
}

#[derive(Clone, Debug, Default, PartialEq, RiakMap)]
struct Inside {
    now: Option<Degrees>,
}

const COLD: Degrees = Degrees(Celsius(-5));

#[tokio::test]
async fn the_error_names_the_unreadable_field_and_nothing_is_sent() {
    let riak = connect().await;
    let weather = riak.typed_map::<Weather>("profiles", "ada");
    weather.edit(|weather| weather.days += 1).await.unwrap();
    riak.carrier().take_updates();
    for (member, changed) in [
        ("now", Weather { now: COLD, ..Weather::default() }),
        ("seen", Weather { seen: [COLD].into(), ..Weather::default() }),
        ("often.5 below zero", Weather { often: [(COLD, 1.into())].into(), ..Weather::default() }),
        ("inside.now", Weather { inside: Inside { now: Some(COLD) }, ..Weather::default() }),
    ] {
        let error = weather.edit(|weather| *weather = changed).await.unwrap_err().to_string();
        let expected = format!("maps/profiles/ada (application/riak_map): `{member}`: not stored, since ");
        assert!(error.starts_with(&expected) && error.ends_with("not a valid `Celsius`"), "{error}");
    }
    assert_eq!(riak.carrier().take_updates(), []);
    assert_eq!(weather.get().await.unwrap().unwrap().days, 1);
}

/// Unchanged stored values do not have to be in the form that this program writes.
#[tokio::test]
async fn maps_with_other_forms_of_values_can_be_edited() {
    let riak = connect().await;
    let foreign_update =
        MapUpdate::new().assign("now", "-5").insert("seen", "-5").insert("seen", "7").assign("rain", "1.5");
    riak.convergent().update(&ada(), foreign_update).await.unwrap();
    let weather = riak.typed_map::<Weather>("profiles", "ada");
    let change = |weather: &mut Weather| {
        weather.days += 1;
        weather.seen.remove(&Degrees(Celsius(7)));
        weather.often.insert(Degrees(Celsius(3)), 2.into());
        weather.rain = f64::NAN;
    };
    let edited = weather.edit(change).await.unwrap();
    let read = weather.get().await.unwrap().unwrap();
    assert_eq!((read.now, &read.seen, read.days), (COLD, &BTreeSet::from([COLD]), edited.days));
    assert!(read.rain.is_nan());
    weather.edit(|_| ()).await.unwrap();
    assert_eq!(riak.carrier().take_updates().len(), 2);
}

#[test]
fn check_map_round_trip_finds_changed_values() {
    #[derive(Debug, Default, PartialEq, RiakMap)]
    struct Alarm {
        days: BTreeMap<u8, bool>,
        factor: f64,
    }

    let alarm = |is_on| Alarm { days: BTreeMap::from([(1, is_on)]), factor: f64::INFINITY };
    check_map_round_trip([Alarm::default(), alarm(true), alarm(false)]).unwrap();
    let fault = check_map_round_trip([Inside { now: Some(COLD) }]).unwrap_err();
    assert_eq!(fault.field.unwrap(), "now");
}
