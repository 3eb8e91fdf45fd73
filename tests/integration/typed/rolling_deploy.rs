//! Two versions of a merging document run side by side, and the old one keeps what only the new one declares.

use std::collections::BTreeSet;

use riak_client::riak::RpbPair;
use riak_client::riak_kv::RpbContent;
use riak_client::typed::{Format, Json, ValueErrorKind, ValueFault};
use riak_client::{Blob, Latest, Location, Merge, MergeMap, MergeSet, Newest, ObjectError, Riak, RiakObject, VClock};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};

use super::sorted_terms;
use crate::connect;

/// Declares a version of the document, with additional members in the patient and in each contact.
macro_rules! version {
    ($module:ident in $format:ident, patient: { $($patient:tt)* }, contact: { $($contact:tt)* }) => {
        mod $module {
            use super::*;

            #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Merge)]
            pub(super) struct Contact {
                pub(super) email: Latest<String>,
                pub(super) phone: Latest<String>,
                $($contact)*
            }

            #[derive(Debug, Default, Serialize, Deserialize, RiakObject)]
            #[riak(bucket = "patients", bucket_type = "siblings", format = $format)]
            pub(super) struct Patient {
                #[riak(key)]
                pub(super) id: u32,
                #[riak(merge)]
                pub(super) contact: Contact,
                #[riak(merge)]
                pub(super) guardian: Contact,
                #[riak(merge)]
                pub(super) relatives: MergeMap<u32, Contact>,
                #[serde(skip)]
                #[riak(vclock)]
                pub(super) clock: Option<VClock>,
                $($patient)*
            }
        }
    };
}

version!(old in json, patient: {
    #[serde(default)] #[riak(merge)] pub(super) allergies: MergeSet<String>,
}, contact: {});
version!(wrapped in WrappedJson, patient: {}, contact: {});
version!(new in json, patient: {
    #[serde(default)] #[riak(merge)] pub(super) gp: Latest<String>,
    #[serde(default, alias = "allergies")] #[riak(merge)] pub(super) reactions: MergeSet<String>,
}, contact: {
    #[serde(default)] pub(super) language: Latest<String>,
});

/// A format of the program's own, which does not show that its type is `Serialize`.
struct WrappedJson;

impl<T: Serialize + DeserializeOwned> Format<T> for WrappedJson {
    const CONTENT_TYPE: &'static str = "application/json";

    fn encode(value: &T) -> Result<Blob, ValueFault> {
        Json::encode(value)
    }

    fn decode(bytes: &Blob) -> Result<T, ValueFault> {
        Json::decode(bytes)
    }
}

fn contact(email: &str, language: &str) -> new::Contact {
    new::Contact { email: email.into(), phone: "555".into(), language: language.into() }
}

fn old_contact(email: &str) -> old::Contact {
    old::Contact { email: email.into(), phone: "556".into() }
}

/// Returns a client of a node on which the new version has created the patient 1.
async fn connect_with_patient() -> Riak {
    let riak = connect().await;
    let patient = new::Patient {
        id: 1,
        contact: contact("a@x", "de"),
        guardian: contact("g@x", "fr"),
        relatives: [(1, contact("r@x", "it")), (2, contact("s@x", "es"))].into(),
        gp: "Dr Lee".into(),
        reactions: ["nuts".into()].into(),
        clock: None,
    };
    riak.typed::<new::Patient>().create(&patient).await.unwrap();
    riak
}

async fn read(riak: &Riak) -> new::Patient {
    riak.typed::<new::Patient>().get(1).await.unwrap().unwrap()
}

/// Returns the place that a refusal names, and its text.
#[track_caller]
fn refusal<T>(result: Result<T, ObjectError>) -> (String, String) {
    let Err(ObjectError::Value(error)) = result else { panic!("the write is not refused") };
    assert_eq!(error.kind, ValueErrorKind::Refused, "{error}");
    (error.fault.field.unwrap_or_default(), error.fault.reason)
}

#[tokio::test]
async fn the_old_version_edits_merging_structs_and_keeps_new_and_renamed_fields() {
    let riak = connect_with_patient().await;
    let old = riak.typed::<old::Patient>();
    old.update(1, |patient| patient.contact.email.set("b@x".into())).await.unwrap();
    old.update(1, |patient| patient.guardian.email = "h@x".into()).await.unwrap();
    old.update(1, |patient| _ = patient.relatives.insert(3, old_contact("t@x"))).await.unwrap();
    old.update(1, |patient| _ = patient.relatives.remove(&2)).await.unwrap();
    let mut saved = old.get(1).await.unwrap().unwrap();
    saved.relatives.get_mut(&1).unwrap().email.push('!');
    old.save(&saved).await.unwrap();
    riak.typed::<wrapped::Patient>().update(1, |patient| patient.contact.email.push('!')).await.unwrap();

    let patient = read(&riak).await;
    assert_eq!((patient.contact, patient.guardian), (contact("b@x!", "de"), contact("h@x", "fr")));
    let added = new::Contact { phone: "556".into(), ..contact("t@x", "") };
    assert_eq!(patient.relatives, [(1, contact("r@x!", "it")), (3, added)].into());
    assert_eq!((patient.gp, patient.reactions), ("Dr Lee".into(), ["nuts".into()].into()));
}

#[tokio::test]
async fn the_old_version_merges_siblings_that_differ_in_a_new_latest() {
    for is_old_write_first in [false, true] {
        let riak = connect_with_patient().await;
        let (old, new) = (riak.typed::<old::Patient>(), riak.typed::<new::Patient>());
        let (mut by_old, mut by_new) = (old.get(1).await.unwrap().unwrap(), read(&riak).await);
        by_old.contact.email.set("b@x".into());
        by_new.gp.set("Dr Kim".into());
        by_new.contact.language.set("nl".into());
        by_new.relatives.remove(&2);
        if is_old_write_first {
            old.save(&by_old).await.unwrap();
        }
        new.save(&by_new).await.unwrap();
        if !is_old_write_first {
            old.save(&by_old).await.unwrap();
        }
        old.update(1, |patient| _ = patient.relatives.insert(3, old_contact("t@x"))).await.unwrap();
        let patient = read(&riak).await;
        assert_eq!((patient.contact, patient.gp), (contact("b@x", "nl"), "Dr Kim".into()));
        assert_eq!(patient.relatives.keys().collect::<Vec<_>>(), [&1, &3]);
    }
}

#[tokio::test]
async fn a_struct_that_was_not_read_in_its_place_inherits_nothing() {
    let riak = connect_with_patient().await;
    let old = riak.typed::<old::Patient>();
    let changes: [(fn(&mut old::Patient), _); 7] = [
        (|patient| patient.contact = old_contact("b@x"), "contact"),
        (|patient| patient.contact = serde_json::from_str(r#"{"email":"b@x","phone":""}"#).unwrap(), "contact"),
        (|patient| patient.contact = old::Contact { phone: "555".into(), ..old_contact("a@x") }, "contact"),
        (|patient| std::mem::swap(&mut patient.contact, &mut patient.guardian), "contact"),
        (|patient| patient.guardian = patient.relatives[&1].clone(), "guardian"),
        (|patient| _ = patient.relatives.insert(1, old_contact("b@x")), "relatives.1"),
        (|patient| _ = patient.relatives.remove(&2).map(|moved| patient.relatives.insert(3, moved)), "relatives.2"),
    ];
    for (change, place) in changes {
        let mut saved = old.get(1).await.unwrap().unwrap();
        change(&mut saved);
        for (named, reason) in [refusal(old.update(1, change).await), refusal(old.save(&saved).await)] {
            assert_eq!(named, format!("{place}.language"));
            assert!(reason.contains("let a newer instance write"), "{reason}");
        }
    }
    assert_eq!(read(&riak).await.contact, contact("a@x", "de"));
}

fn location() -> Location {
    Location::new("users", "ada").of_type("siblings")
}

async fn connect_with(content: RpbContent) -> Riak {
    let riak = connect().await;
    riak.objects().store_blindly(&location(), content).await.unwrap();
    riak
}

async fn stored(riak: &Riak) -> RpbContent {
    riak.objects().fetch(&location()).await.unwrap().resolve(&Newest).0.unwrap()
}

/// Declares a type with these attributes and members.
macro_rules! user {
    ($name:ident $(($($attribute:tt)*))? { $($members:tt)* }) => {
        #[derive(Debug, Serialize, Deserialize, RiakObject)]
        #[riak(bucket = "users", bucket_type = "siblings" $(, $($attribute)*)?)]
        #[serde(rename_all = "camelCase")]
        struct $name {
            #[serde(skip)]
            #[riak(key)]
            name: String,
            $($members)*
        }
    };
}

#[tokio::test]
async fn only_a_member_or_struct_with_converts_replaces_its_earlier_form() {
    fn one_or_many<'de, D: Deserializer<'de>>(stored: D) -> Result<Vec<String>, D::Error> {
        let stored = Value::deserialize(stored)?;
        Ok(Vec::deserialize(&stored).unwrap_or_else(|_| vec![stored.as_str().unwrap_or_default().to_owned()]))
    }
    user!(Without { #[serde(deserialize_with = "one_or_many")] email_list: Vec<String> });
    user!(Member { #[serde(deserialize_with = "one_or_many")] #[riak(converts)] email_list: Vec<String> });
    user!(Whole(converts) { #[serde(deserialize_with = "one_or_many")] email_list: Vec<String> });

    let riak = connect_with(RpbContent::new(r#"{"emailList":"a@x","note":1}"#)).await;
    let (place, reason) =
        refusal(riak.typed::<Without>().update("ada", |user| user.email_list.push("b@x".into())).await);
    assert!(place == "emailList" && reason.contains("`#[riak(converts)]`"), "{reason}");
    riak.typed::<Member>().update("ada", |user| user.email_list.push("b@x".into())).await.unwrap();
    assert_eq!(Json::decode(&stored(&riak).await.value), Ok(json!({"emailList": ["a@x", "b@x"], "note": 1})));

    riak.objects()
        .update(&location(), &Newest, |_| Some(RpbContent::new(r#"{"emailList":"a@x","note":1}"#)))
        .await
        .unwrap();
    riak.typed::<Whole>().update("ada", |_| ()).await.unwrap();
    assert_eq!(Json::decode(&stored(&riak).await.value), Ok(json!({"emailList": ["a@x"], "note": 1})));
}

#[tokio::test]
async fn an_update_does_not_erase_a_term_whose_member_is_missing_from_the_value() {
    user!(Single { age: u32, #[riak(index = "email")] main_email: Option<String> });
    user!(Several { age: u32, #[serde(default)] #[riak(index = "email")] emails: BTreeSet<String> });
    user!(Converted(converts) { age: u32, #[riak(index)] email: Option<String> });
    user!(Meta { age: u32, #[riak(meta)] source: Option<String> });
    user!(Skipped { age: u32, #[serde(skip)] #[riak(index = "email")] main_email: Option<String> });
    let pair =
        |name: &'static str, term: &'static str| vec![RpbPair { value: Some(term.into()), ..RpbPair::new(name) }];
    let content = |value: &'static str| RpbContent {
        indexes: pair("email_bin", "a@x"),
        usermeta: pair("source", "web"),
        ..RpbContent::new(value)
    };

    let riak = connect_with(content(r#"{"age":1}"#)).await;
    let (_, reason) = refusal(riak.typed::<Single>().update("ada", |user| user.age += 1).await);
    assert!(reason.contains("the index `email_bin`") && reason.contains("`#[serde(skip)]`"), "{reason}");
    refusal(riak.typed::<Converted>().update("ada", |user| user.age += 1).await);
    refusal(riak.typed::<Several>().update("ada", |user| _ = user.emails.insert("b@x".into())).await);
    assert!(
        refusal(riak.typed::<Meta>().update("ada", |user| user.age += 1).await).1.contains("the metadata `source`")
    );
    riak.typed::<Skipped>().update("ada", |user| user.age += 1).await.unwrap();
    assert_eq!(sorted_terms(&stored(&riak).await), ["email_bin=a@x", "source=web"]);
    riak.typed::<Single>().update("ada", |user| user.main_email = Some("b@x".into())).await.unwrap();
    assert_eq!(sorted_terms(&stored(&riak).await), ["email_bin=b@x", "source=web"]);

    // A version without the index has cleared the field, and has left its term.
    riak.objects().update(&location(), &Newest, |_| Some(content(r#"{"age":1,"mainEmail":null}"#))).await.unwrap();
    riak.typed::<Single>().update("ada", |_| ()).await.unwrap();
    assert_eq!(sorted_terms(&stored(&riak).await), ["source=web"]);
}

#[tokio::test]
async fn another_protobuf_decoder_does_not_drop_unknown_fields() {
    /// Reads only the field 1, and drops the others silently, as prost does.
    struct FirstField;

    impl Format<u8> for FirstField {
        const CONTENT_TYPE: &'static str = "application/x-protobuf";

        fn encode(value: &u8) -> Result<Blob, ValueFault> {
            Ok(vec![8, *value].into())
        }

        fn decode(bytes: &Blob) -> Result<u8, ValueFault> {
            Ok(bytes[1])
        }
    }

    #[derive(RiakObject)]
    #[riak(bucket = "users", bucket_type = "siblings", format = FirstField)]
    struct User(#[riak(key)] String, #[riak(value)] u8);

    let riak = connect_with(RpbContent::new(vec![8, 1, 16, 0])).await;
    let users = riak.typed::<User>();
    assert!(refusal(users.update("ada", |user| user.1 += 1).await).1.contains("does not declare"));
    users.update("ada", |_| ()).await.unwrap();
    assert_eq!(stored(&riak).await.value.as_slice(), [8, 1, 16, 0]);
    users.dropping_undeclared_fields().update("ada", |_| ()).await.unwrap();
    assert_eq!(users.update("ada", |user| user.1 += 1).await.unwrap().1, 2);
}

#[tokio::test]
async fn an_unreadable_value_is_no_refused_write() {
    user!(User { age: u32 });
    let users = connect_with(RpbContent::new(r#"{"age":"old"}"#)).await.typed::<User>();
    let Err(ObjectError::Value(error)) = users.update("ada", |user| user.age += 1).await else { panic!("it is read") };
    assert_eq!(error.kind, ValueErrorKind::Unreadable);
}

#[tokio::test]
async fn a_save_keeps_undeclared_fields_beside_metadata_that_it_cannot_read() {
    user!(User(merge = newest) { age: u32, #[serde(skip)] #[riak(meta)] level: u8 });
    let usermeta = vec![RpbPair { value: Some("high".into()), ..RpbPair::new("level") }];
    let riak = connect_with(RpbContent { usermeta, ..RpbContent::new(r#"{"age":1,"note":1}"#) }).await;
    riak.typed::<User>().save(&User { name: "ada".into(), age: 2, level: 3 }).await.unwrap();
    assert_eq!(stored(&riak).await.value, r#"{"age":2,"note":1}"#);
}

#[tokio::test]
async fn a_merging_struct_can_be_edited_if_it_stores_none_of_its_members() {
    #[derive(Debug, Serialize, Deserialize, Merge)]
    struct Contact {
        #[serde(default)]
        email: Latest<String>,
    }
    user!(User {
        #[riak(merge)]
        contact: Contact
    });

    let riak = connect_with(RpbContent::new(r#"{"contact":{"language":"de"}}"#)).await;
    riak.typed::<User>().update("ada", |user| user.contact.email.set("a@x".into())).await.unwrap();
    let value: Value = Json::decode(&stored(&riak).await.value).unwrap();
    assert_eq!([&value["contact"]["language"], &value["contact"]["email"]["$value"]], ["de", "a@x"]);
}
