//! Which changes an edit sends, and which fields it does not touch.

use std::assert_matches;
use std::collections::{BTreeMap, HashMap};

use riak_client::client::Cluster;
use riak_client::riak_dt::map_update::FlagOp;
use riak_client::{Blob, Counter, DataType, Location, MapUpdate, ObjectError, Riak, RiakMap, RiakTerm, SetUpdate};

use super::updates::UpdateRecorder;
use super::{Address, Profile};

pub(super) async fn connect() -> Riak<UpdateRecorder<Cluster>> {
    Riak::over(UpdateRecorder::new(crate::connect().await.carrier().clone()))
}

pub(super) fn ada() -> Location {
    Location::new("profiles", "ada").of_type("maps")
}

#[tokio::test]
async fn an_edit_returns_the_stored_map() {
    let riak = connect().await;
    let ada = riak.typed_map::<Profile>("profiles", "ada");
    assert_eq!(ada.get().await.unwrap(), None);
    let edited = ada
        .edit(|profile| {
            profile.visits += 1;
            profile.tags.insert("new".into());
            profile.active = true;
            profile.address = Address { street: "Main".into(), floor: Some(0), ..Address::default() };
        })
        .await
        .unwrap();
    assert_eq!((edited.visits.value(), edited.active, edited.address.floor), (1, true, Some(0)));
    assert_eq!(ada.get().await.unwrap(), Some(edited));

    ada.delete().await.unwrap();
    assert_eq!(ada.get().await.unwrap(), None);
    ada.delete().await.unwrap();
}

#[tokio::test]
async fn only_changes_are_sent() {
    let riak = connect().await;
    let ada = riak.typed_map::<Profile>("profiles", "ada");
    ada.edit(|_| {}).await.unwrap();
    assert_eq!(riak.carrier().take_updates(), [], "nor is an empty map created");

    ada.edit(|profile| {
        profile.name = "Ada".into();
        profile.tags = ["a", "b"].map(String::from).into();
        profile.active = true;
        profile.address.lines.insert("x".into());
    })
    .await
    .unwrap();
    assert_eq!(riak.carrier().take_single_update().updates.len(), 4);

    ada.edit(|profile| profile.name = "Ada".into()).await.unwrap();
    assert_eq!(riak.carrier().take_updates(), []);

    ada.edit(|profile| {
        profile.visits -= 2;
        profile.tags.remove("a");
        profile.tags.insert("c".into());
        profile.active = false;
        profile.address.lines.clear();
    })
    .await
    .unwrap();
    let updates = riak.carrier().take_updates();
    assert!(updates[0].context.is_some());
    let sent = updates[0].op.map_op.as_ref().unwrap();
    let names: Vec<_> = sent.updates.iter().map(|update| update.field.name.to_string()).collect();
    assert_eq!((names, sent.removes.len()), (["visits", "tags", "active", "address"].map(String::from).into(), 0));
    assert_eq!(sent.updates[0].counter_op.as_ref().unwrap().increment, Some(-2));
    let tags = sent.updates[1].set_op.as_ref().unwrap();
    assert_eq!((&*tags.adds, &*tags.removes), (&["c".into()][..], &["a".into()][..]));
    assert_eq!(sent.updates[2].flag_op, Some(FlagOp::Disable));
    let address = sent.updates[3].map_op.as_ref().unwrap();
    assert_eq!(address.updates[0].set_op.as_ref().unwrap().removes, ["x"]);
}

#[tokio::test]
async fn a_change_that_fails_sends_nothing() {
    let riak = connect().await;
    let result = riak
        .typed_map::<Profile>("profiles", "ada")
        .try_edit(|profile| {
            profile.visits += 1;
            Err::<(), _>(Box::<dyn std::error::Error>::from("sold out"))
        })
        .await;
    assert_eq!(result.unwrap_err().to_string(), "sold out");
    assert_eq!(riak.carrier().take_updates(), []);
}

/// Other clients write numbers in other forms, and fields that this program does not have.
#[tokio::test]
async fn edits_keep_the_fields_and_forms_of_other_clients() {
    #[derive(Default, RiakMap)]
    struct Numbers {
        #[riak(rename = "theCount")]
        #[riak(last_write_wins)]
        count: u32,
        odd: std::collections::HashSet<i64>,
        names: BTreeMap<u8, String>,
    }

    let riak = connect().await;
    let foreign_update = MapUpdate::new()
        .assign("theCount", "007")
        .insert("odd", "01")
        .insert("odd", "3")
        .map("names", |names| names.assign("01", "one").assign("2", "two"))
        .assign("other", "x")
        .increment("theCounter", 5);
    riak.convergent().update(&ada(), foreign_update).await.unwrap();
    riak.carrier().take_updates();

    let numbers = riak.typed_map::<Numbers>("profiles", "ada");
    let edited = numbers.edit(|numbers| numbers.count = 7).await.unwrap();
    assert_eq!((edited.count, edited.odd.len(), &*edited.names[&1]), (7, 2, "one"));
    assert_eq!(riak.carrier().take_updates(), []);

    numbers
        .edit(|numbers| {
            numbers.odd.remove(&1);
            numbers.names.insert(1, "uno".into());
            numbers.names.remove(&2);
        })
        .await
        .unwrap();
    let Some(DataType::Map(map)) = riak.convergent().fetch(&ada()).await.unwrap() else { panic!("a map") };
    let fields = map.fields();
    assert_eq!((fields.register("theCount"), fields.set("odd")), (Some(&"007".into()), Some(&["3".into()][..])));
    let names = fields.map("names").unwrap();
    assert_eq!((names.register("01"), names.register("2")), (Some(&"uno".into()), None));
    assert_eq!((fields.register("other"), fields.counter("theCounter")), (Some(&"x".into()), Some(5)));
}

/// As keys, `1` and `01` are the same number, but in Riak they are two fields.
#[tokio::test]
async fn fields_whose_names_are_equal_as_keys_stay_separate() {
    #[derive(Default, RiakMap)]
    struct Stock {
        of_product: BTreeMap<u32, Counter>,
    }

    let riak = connect().await;
    let foreign_update = |stock: MapUpdate| stock.map("of_product", |it| it.increment("1", 5).increment("01", 3));
    riak.convergent().update(&ada(), foreign_update(MapUpdate::new())).await.unwrap();
    riak.carrier().take_updates();

    let stock = riak.typed_map::<Stock>("profiles", "ada");
    let read = stock.edit(|_| {}).await.unwrap().of_product[&1].value();
    assert_eq!(riak.carrier().take_updates(), []);
    stock.edit(|stock| *stock.of_product.get_mut(&1).unwrap() += 2).await.unwrap();
    assert_eq!(stock.get().await.unwrap().unwrap().of_product[&1], read + 2);
    stock.edit(|stock| stock.of_product.clear()).await.unwrap();
    assert!(stock.get().await.unwrap().unwrap().of_product.is_empty());
}

#[tokio::test]
async fn an_option_may_have_a_default_value() {
    #[derive(Clone, Debug, PartialEq, RiakTerm)]
    enum Plan {
        Free,
    }

    #[derive(Clone, Debug, Default, PartialEq, RiakMap)]
    struct Session {
        plan: Option<Plan>,
        hits: Option<Counter>,
        address: Option<Address>,
        seen: HashMap<String, Counter>,
        raw: Option<Blob>,
    }

    let riak = connect().await;
    let session = riak.typed_map::<Session>("sessions", "1");
    // These are the values that a missing field would have.
    let empty = Session {
        plan: Some(Plan::Free),
        hits: Some(Counter::default()),
        address: Some(Address::default()),
        seen: HashMap::from([("nuts".to_owned(), Counter::default())]),
        raw: Some(Blob::default()),
    };
    session.edit(|session| *session = empty.clone()).await.unwrap();
    assert_eq!(session.get().await.unwrap(), Some(empty));
    session.edit(|session| *session = Session::default()).await.unwrap();
    assert_eq!(session.get().await.unwrap(), Some(Session::default()));
    let sent = riak.carrier().take_updates();
    assert_eq!(sent[1].op.map_op.as_ref().unwrap().removes.len(), 4);
}

#[tokio::test]
async fn a_default_variant_is_written_only_in_an_option() {
    #[derive(Debug, Default, RiakTerm)]
    enum OldPlan {
        #[default]
        Free,
    }

    #[derive(Debug, Default, PartialEq, RiakTerm)]
    enum Plan {
        Free,
        #[default]
        Trial,
    }

    #[derive(Default, RiakMap)]
    struct Account<P> {
        plain: P,
        optional: Option<P>,
    }

    let riak = connect().await;
    let free = Account { plain: OldPlan::Free, optional: Some(OldPlan::Free) };
    riak.typed_map::<Account<OldPlan>>("accounts", "ada").edit(|account| *account = free).await.unwrap();
    let account = riak.typed_map::<Account<Plan>>("accounts", "ada").get().await.unwrap().unwrap();
    assert_eq!((account.plain, account.optional), (Plan::Trial, Some(Plan::Free)));
}

#[tokio::test]
async fn a_map_is_in_the_bucket_type_of_its_struct() {
    #[derive(Debug, Default, RiakMap)]
    #[riak(bucket_type = "settings")]
    struct Settings {
        theme: String,
    }

    let riak = connect().await;
    // The node has no type `settings`.
    let error = riak.typed_map::<Settings>("settings", "ada").get().await.unwrap_err();
    assert_matches!(error, ObjectError::Call(_));
    let settings = riak.typed_map::<Settings>("settings", "ada").of_type("maps");
    settings.edit(|_| {}).await.unwrap();
    assert!(settings.get().await.unwrap().is_none());
    settings.edit(|settings| settings.theme = "dark".into()).await.unwrap();
    assert_eq!(settings.get().await.unwrap().unwrap().theme, "dark");
}

/// Two concurrent first edits would each add the 100 credits.
#[tokio::test]
async fn a_default_that_is_not_empty_is_refused_at_any_depth() {
    #[derive(Debug, RiakMap)]
    struct Wallet {
        credits: Counter,
    }

    impl Default for Wallet {
        fn default() -> Self {
            Self { credits: 100.into() }
        }
    }

    #[derive(Debug, Default, RiakMap)]
    struct Outer<T> {
        inner: T,
    }

    let riak = connect().await;
    let wallet = riak.typed_map::<Wallet>("profiles", "ada");
    let nested = riak.typed_map::<Outer<Outer<Wallet>>>("profiles", "ada");
    let keyed = riak.typed_map::<BTreeMap<u8, Outer<Wallet>>>("profiles", "ada");
    for error in [
        wallet.edit(|wallet| wallet.credits -= 1).await.unwrap_err(),
        nested.edit(|outer| outer.inner.inner.credits -= 1).await.unwrap_err(),
        keyed.edit(|wallets| _ = wallets.entry(1).or_default()).await.unwrap_err(),
    ] {
        assert!(error.to_string().contains("Wallet` sets `credits`"), "{error}");
    }
    assert_eq!(riak.carrier().take_updates(), []);

    riak.convergent().update(&ada(), MapUpdate::new().increment("credits", 7)).await.unwrap();
    assert_eq!(wallet.get().await.unwrap().unwrap().credits, 7, "a stored map can still be read");
}

#[tokio::test]
async fn an_error_names_the_field_that_has_another_type() {
    let riak = connect().await;
    let maps = riak.typed_map::<Profile>("profiles", "ada");
    let nested = MapUpdate::new().map("address", |address| address.increment("street", 1));
    riak.convergent().update(&ada(), nested).await.unwrap();
    riak.carrier().take_updates();
    let error = maps.edit(|profile| profile.visits += 1).await.unwrap_err();
    assert_eq!(
        error.to_string(),
        "maps/profiles/ada (application/riak_map): `address.street`: it is a counter there, and declared as a \
         register"
    );
    let ObjectError::Value(error) = error else { panic!("{error}") };
    assert_eq!((error.location, error.fault.field.as_deref()), (ada(), Some("address.street")));
    assert_eq!(riak.carrier().take_updates(), []);

    // In Riak, fields with the same name and different types are different fields.
    let both = MapUpdate::new().map("address", |address| address.assign("street", "Main").assign("floor", "top"));
    riak.convergent().update(&ada(), both).await.unwrap();
    let error = maps.get().await.unwrap_err();
    assert!(error.to_string().contains("`address.floor`: the stored text is not a valid `i32`"), "{error}");

    riak.convergent().update(&ada().of_type("sets"), SetUpdate::new().insert("x")).await.unwrap();
    let error = maps.clone().of_type("sets").get().await.unwrap_err();
    assert!(error.to_string().contains("(application/riak_set): there is no map"), "{error}");
}
