//! Updates beside a member with a nonce, whose content a write cannot read back.

use super::everyday::Encrypted;
use super::*;

/// Only JSON is used, because the results of two updates differ.
fn update_json<T: Serialize + DeserializeOwned>(stored: &Value, change: impl FnOnce(&mut T)) -> Result<Value, String> {
    let written = update_bytes::<Json, T>(&[stored.to_string().into()], change).map_err(|fault| fault.to_string())?;
    Ok(Json::decode(&written).unwrap())
}

#[test]
fn the_tag_of_an_earlier_version_is_not_kept_beside_an_encrypted_amount() {
    #[derive(Clone, Serialize, Deserialize)]
    #[serde(tag = "version")]
    enum StoredPrice {
        Euros { amount: Encrypted },
        Cents { amount: Encrypted },
    }

    #[derive(Clone, Serialize, Deserialize)]
    #[serde(from = "StoredPrice", into = "StoredPrice")]
    struct Cents(u64);

    impl From<StoredPrice> for Cents {
        fn from(stored: StoredPrice) -> Self {
            match stored {
                StoredPrice::Euros { amount } => Self(amount.0 * 100),
                StoredPrice::Cents { amount } => Self(amount.0),
            }
        }
    }

    impl From<Cents> for StoredPrice {
        fn from(Cents(cents): Cents) -> Self {
            Self::Cents { amount: Encrypted(cents) }
        }
    }

    let stored = json!({"version": "Euros", "amount": Encrypted(2)});
    assert_refused(update_json(&stored, |cents: &mut Cents| cents.0 += 5), "version");
}

#[test]
fn the_key_of_an_earlier_version_is_not_kept_around_an_encrypted_amount() {
    #[derive(Serialize, Deserialize)]
    enum Amount {
        Euros(Encrypted),
        Cents(Encrypted),
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "Amount")]
    struct Price(Amount);

    impl From<Amount> for Price {
        fn from(amount: Amount) -> Self {
            let Amount::Euros(euros) = amount else { return Self(amount) };
            Self(Amount::Cents(Encrypted(euros.0 * 100)))
        }
    }

    let written = update_json(&json!({"Euros": Encrypted(2)}), |_: &mut Price| ()).unwrap();
    assert!(matches!(Price::deserialize(&written), Ok(Price(Amount::Cents(Encrypted(200))))), "{written}");
}

#[derive(Serialize, Deserialize)]
struct StoredPrice {
    version: Value,
    amount: Encrypted,
}

/// Reads any version but the `current` one as euros.
fn to_cents(stored: &StoredPrice, current: &Value) -> StoredPrice {
    let factor = if stored.version == *current { 1 } else { 100 };
    StoredPrice { version: current.clone(), amount: Encrypted(stored.amount.0 * factor) }
}

#[test]
fn no_form_of_an_earlier_version_is_kept_beside_an_encrypted_amount() {
    thread_local!(static CURRENT: Cell<Value> = const { Cell::new(Value::Null) });

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredPrice")]
    struct Price(StoredPrice);

    impl From<StoredPrice> for Price {
        fn from(stored: StoredPrice) -> Self {
            let current = CURRENT.take();
            let price = to_cents(&stored, &current);
            CURRENT.set(current);
            Self(price)
        }
    }

    for (earlier, current) in [
        (json!(1), json!(2)),
        (json!(1.5), json!(2)),
        (json!("1.9"), json!("1.10")),
        (json!("0.1"), json!("1.0")),
        (json!("euros"), json!("cents")),
        (json!("com.example.shop.price.v1"), json!("com.example.shop.price.v2")),
        (json!(false), json!(true)),
        (json!([1, 0]), json!([2, 0])),
        (json!("$"), json!("¢")),
        (json!(null), json!(2)),
        (json!(null), json!(false)),
    ] {
        CURRENT.set(current);
        let stored = json!({"version": earlier, "amount": Encrypted(2)});
        let written = update_json(&stored, |price: &mut Price| price.0.amount.0 += 5);
        if earlier.is_null() {
            assert_eq!(Price::deserialize(written.unwrap()).unwrap().0.amount, Encrypted(205));
        } else {
            assert_refused(written, "version");
        }
    }
}

#[test]
fn a_plain_field_that_the_type_converts_to_an_encrypted_one_is_not_kept() {
    #[derive(Deserialize)]
    struct StoredCard {
        pin: Option<u64>,
        secret: Option<Encrypted>,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "StoredCard")]
    struct Card {
        secret: Option<Encrypted>,
    }

    impl From<StoredCard> for Card {
        fn from(stored: StoredCard) -> Self {
            Self { secret: stored.pin.map(Encrypted).or(stored.secret) }
        }
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "Value")]
    struct ThroughValue(Card);

    impl From<Value> for ThroughValue {
        fn from(stored: Value) -> Self {
            Self(Card::deserialize(stored).unwrap_or(Card { secret: None }))
        }
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "EitherCard")]
    struct Untagged(Card);

    #[derive(Deserialize)]
    #[serde(untagged)]
    enum EitherCard {
        Plain { pin: u64 },
        Encrypted { secret: Encrypted },
    }

    impl From<EitherCard> for Untagged {
        fn from(stored: EitherCard) -> Self {
            match stored {
                EitherCard::Plain { pin } => Self(Card { secret: Some(Encrypted(pin)) }),
                EitherCard::Encrypted { secret } => Self(Card { secret: Some(secret) }),
            }
        }
    }

    let set_pin = |card: &mut Card| card.secret = Some(Encrypted(9));
    for stored in [json!({"pin": 1234}), json!({"pin": 1234, "secret": Encrypted(1)})] {
        assert_refused(update_json(&stored, set_pin), "pin");
        assert_refused(update_json(&stored, |card: &mut ThroughValue| set_pin(&mut card.0)), "pin");
    }
    for stored in [json!({"pin": 1234}), json!({"pin": 1234, "secret": null})] {
        assert_refused(update_json(&stored, |card: &mut Untagged| set_pin(&mut card.0)), "pin");
    }
}

/// A byte that is encrypted as a struct.
#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(from = "Envelope", into = "Envelope")]
struct Sealed(u8);

#[derive(Serialize, Deserialize)]
struct Envelope {
    nonce: u64,
    cipher: u64,
}

/// With a small mask, two writes often have the same `cipher`.
fn key_stream(nonce: u64) -> u64 {
    nonce & MASK.get()
}

thread_local!(static MASK: Cell<u64> = const { Cell::new(u64::MAX) });

impl From<Envelope> for Sealed {
    fn from(Envelope { nonce, cipher }: Envelope) -> Self {
        Self((cipher ^ key_stream(nonce)).to_le_bytes()[0])
    }
}

impl From<Sealed> for Envelope {
    fn from(Sealed(byte): Sealed) -> Self {
        let nonce = fastrand::u64(..);
        Self { nonce, cipher: u64::from(byte) ^ key_stream(nonce) }
    }
}

#[derive(Serialize, Deserialize)]
struct Safe {
    pin: Sealed,
    #[serde(default)]
    spare: Option<Sealed>,
    #[serde(default)]
    former: Vec<Address>,
}

#[test]
fn a_stored_ciphertext_is_not_kept_beside_a_new_nonce() {
    MASK.set(3);
    let update = || update_json(&json!({"pin": Sealed(7), "note": null}), |_: &mut Safe| ());
    let written: Vec<_> = (0..500).filter_map(|_| update().ok()).collect();
    assert!(written.len() > 100 && written.iter().all(|it| Safe::deserialize(it).unwrap().pin.0 == 7));
}

#[test]
fn an_element_cannot_be_removed_beside_an_encrypted_struct_to_which_it_may_have_moved() {
    let stored = json!({"pin": Sealed(7), "former": [ulm(), bonn()]});
    assert_refused(update_json(&stored, |safe: &mut Safe| _ = safe.former.remove(0)), "former[0].zip");
}

#[test]
fn the_key_of_an_earlier_version_is_not_kept_around_a_first_encrypted_amount() {
    #[derive(Serialize, Deserialize)]
    enum Payments {
        Euros(Vec<Encrypted>),
        Cents(Vec<Encrypted>),
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "Payments")]
    struct Account(Payments);

    impl From<Payments> for Account {
        fn from(payments: Payments) -> Self {
            let Payments::Euros(euros) = payments else { return Self(payments) };
            Self(Payments::Cents(euros.iter().map(|euros| Encrypted(euros.0 * 100)).collect()))
        }
    }

    let pay = |account: &mut Account| account.0 = Payments::Cents(vec![Encrypted(5)]);
    let written = update_json(&json!({"Euros": []}), pay).unwrap();
    assert_eq!(Encrypted::deserialize(&written["Cents"][0]).ok(), Some(Encrypted(5)));
}

#[test]
fn an_encrypted_struct_with_undeclared_data_can_be_removed_unless_it_may_replace_another() {
    let mut spare = json!(Sealed(8));
    spare["hint"] = "x".into();
    let replace = |safe: &mut Safe| safe.pin = safe.spare.take().unwrap();
    assert_refused(update_json(&json!({"pin": Sealed(7), "spare": spare}), replace), "spare.hint");

    let written = update_json(&json!({"a": spare}), BTreeMap::<String, Sealed>::clear);
    assert_eq!(written, Ok(json!({})));
}

#[test]
fn an_absent_version_is_added_to_an_unchanged_header() {
    #[derive(Serialize, Deserialize)]
    struct Header {
        version: Option<u8>,
        seen: HashSet<u8>,
    }

    #[derive(Serialize, Deserialize)]
    #[serde(from = "(Header, Encrypted)")]
    struct Price(Header, Encrypted);

    impl From<(Header, Encrypted)> for Price {
        fn from((header, amount): (Header, Encrypted)) -> Self {
            let factor = if header.version.is_none() { 100 } else { 1 };
            Self(Header { version: Some(2), ..header }, Encrypted(amount.0 * factor))
        }
    }

    for seen in [json!([]), json!([1, 2, 3, 4, 5, 6])] {
        let written = update_json(&json!([{"seen": seen}, Encrypted(2)]), |price: &mut Price| price.1.0 += 5);
        assert_eq!(Price::deserialize(written.unwrap()).unwrap().1, Encrypted(205));
    }
}
