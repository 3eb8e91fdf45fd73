//! Tests that terms sort like their tuples, and that queries select what their parts say.

use std::fmt::Debug;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use fastrand::Rng;

use super::*;
use crate::typed::{TermRange, starting_with};

/// A type of which tests draw values that are close to each other.
trait Draw {
    fn draw(rng: &mut Rng) -> Self;
}

impl Draw for String {
    fn draw(rng: &mut Rng) -> Self {
        let characters = "\0\n\r !\"#$%&,-09:CDaz}~\x7f\u{80}é".chars().collect::<Vec<_>>();
        (0..rng.u8(..3)).map(|_| rng.choice(&characters).unwrap()).collect()
    }
}

impl Draw for Blob {
    fn draw(rng: &mut Rng) -> Self {
        (0..rng.u8(..3)).map(|_| rng.u8(..)).collect::<Vec<_>>().into()
    }
}

impl Draw for i128 {
    fn draw(rng: &mut Rng) -> Self {
        let near = rng.choice([0, 10, -10, 100, -100, Self::MIN, Self::MAX]).unwrap();
        near.saturating_add(rng.i128(-1..=1))
    }
}

impl Draw for SystemTime {
    fn draw(rng: &mut Rng) -> Self {
        // The last is beyond the years with four digits.
        let seconds = rng.choice([0, 59, 86_400, 1_799_152_415, 400_000_000_000]).unwrap();
        let offset = Duration::new(seconds + rng.u64(..2), rng.u32(..2) * 100);
        if rng.bool() { UNIX_EPOCH + offset } else { UNIX_EPOCH.checked_sub(offset).unwrap_or(UNIX_EPOCH) }
    }
}

impl<T: Draw> Draw for Option<T> {
    fn draw(rng: &mut Rng) -> Self {
        (rng.u8(..4) > 0).then(|| T::draw(rng))
    }
}

impl<T: Draw> Draw for Reverse<T> {
    fn draw(rng: &mut Rng) -> Self {
        Self(T::draw(rng))
    }
}

fn check_pairs<A: TermPart + Draw + Ord + Debug, B: TermPart + Draw + Ord + Debug>() {
    let rng = &mut Rng::with_seed(1);
    let mut tuples: Vec<(A, B)> = (0..2000).map(|_| (A::draw(rng), B::draw(rng))).collect();
    tuples.sort();
    tuples.dedup();
    for pair in tuples.windows(2) {
        let [term, next] = [&pair[0], &pair[1]].map(RiakTerm::to_term);
        assert!(term < next, "{pair:?}: {term:?}, {next:?}");
        assert_eq!(<(A, B)>::from_term(&term).unwrap(), pair[0]);
        assert!(!term.iter().any(|byte| byte.is_ascii_control() || *byte == b' '), "{term:?}");
    }
}

fn check_part<P: TermPart + Draw + Ord + Debug>() {
    check_pairs::<P, i128>();
    check_pairs::<Reverse<P>, String>();
    check_pairs::<Option<i128>, P>();
}

#[test]
fn terms_sort_like_their_tuples() {
    check_part::<String>();
    check_part::<Blob>();
    check_part::<i128>();
    check_part::<SystemTime>();
    check_part::<Option<String>>();
    check_part::<Option<i128>>();
    check_part::<Reverse<Option<SystemTime>>>();
}

/// These terms are in users' indexes, so every later release has to write them alike.
#[test]
fn the_stored_form_is_pinned() {
    let time = UNIX_EPOCH + Duration::from_secs(1_799_152_415);
    assert_eq!(
        ("a, b#~ö\n".to_owned(), 0, 36, -36, None::<u8>, true).to_term(),
        "a,%20b%23~0ö%0A#01:0#02:36#-97:63#!#true#"
    );
    assert_eq!((time, Reverse(time)).to_term(), "2027-01-05T12:33:35.000000000Z#7972-98-94T87:66:64.999999999Z~#");
    assert_eq!(
        (Reverse(36), Reverse(-36), Reverse("A1b".to_owned()), Reverse(None::<u8>)).to_term(),
        "-97:63#02:36#(8%9D~#~~#"
    );
}

#[test]
fn a_term_with_other_parts_is_an_error() {
    for term in ["", "a#", "a#01:1", "a#01:1#b#", "a#1#", "a#!#", "%#01:1#"] {
        assert!(<(String, u8)>::from_term(&term.into()).is_err(), "{term}");
    }
}

fn selects<T: RiakTerm>(range: impl TermRange<T>, tuple: &T) -> bool {
    let [first, last] = range.ends();
    (first..=last).contains(&tuple.to_term())
}

#[test]
fn a_query_selects_by_the_values_of_its_parts() {
    let rng = &mut Rng::with_seed(2);
    for _ in 0..5000 {
        let (text, number, time) = (String::draw(rng), i128::draw(rng), SystemTime::draw(rng));
        let ([other_text, end_text], [low, high]) =
            ([(); 2].map(|()| String::draw(rng)), [(); 2].map(|()| i128::draw(rng)));
        let [start, end] = [(); 2].map(|()| SystemTime::draw(rng));
        let tuple = (text.clone(), Reverse(number), Reverse(time));
        assert!(selects(Parts(..), &tuple) && selects(Parts((&text, ..)), &tuple));
        assert_eq!(selects(Parts((&other_text,)), &tuple), other_text == text);
        assert_eq!(selects(Parts((&text, low..high)), &tuple), (low..high).contains(&number));
        assert_eq!(selects(Parts((&text, low..)), &tuple), number >= low);
        assert_eq!(selects(Parts((&text, number, start)), &tuple), time == start);
        assert_eq!(selects(Parts((&text, number, start..end)), &tuple), (start..end).contains(&time));
        assert_eq!(selects(Parts((&text, number, ..=end)), &tuple), time <= end);
        assert_eq!(selects(Parts((&text, number, start..)), &tuple), time >= start);
        assert_eq!(
            selects(Parts((&text, number, starting_with("1970-01"))), &tuple),
            time.to_term().starts_with(b"1970-01")
        );

        let (forward, reversed) = ((text.clone(), 0), (Reverse(text.clone()), 0));
        let (range, prefix) = (&other_text..=&end_text, starting_with(&other_text));
        assert_eq!(selects(Parts((range.clone(),)), &forward), range.contains(&&text));
        assert_eq!(selects(Parts((range.clone(),)), &reversed), range.contains(&&text));
        assert_eq!(selects(Parts((prefix.clone(),)), &forward), text.starts_with(&other_text));
        assert_eq!(selects(Parts((prefix,)), &reversed), text.starts_with(&other_text));

        let optional = Option::<String>::draw(rng);
        assert!(
            selects(Parts((..,)), &(optional.clone(), 0)) && selects(Parts((..,)), &(Reverse(optional.clone()), 0))
        );
        assert_eq!(selects(Parts((None::<String>,)), &(optional.clone(), 0)), optional.is_none());
        assert_eq!(selects(Parts((Some(..),)), &(optional.clone(), 0)), optional.is_some());
        assert_eq!(selects(Parts((Some(..),)), &(Reverse(optional.clone()), 0)), optional.is_some());
    }
}
