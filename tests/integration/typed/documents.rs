//! Documents that several writers edit: `Latest`, `MergeSet`, `MergeMap` and `#[derive(Merge)]`.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::time::Duration;

use riak_client::riak_kv::RpbContent;
use riak_client::typed::merge::deserialize_list_or_map;
use riak_client::{Fetched, Latest, Merge, MergeMap, MergeSet, Newest, Riak, RiakObject, RiakTerm, Typed, VClock};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};

use crate::{another_client, connect};

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, RiakTerm)]
enum Status {
    #[default]
    Open,
    Closed,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Comment {
    id: u32,
    text: String,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Merge)]
struct Customer {
    name: Latest<String>,
    phone: Latest<Option<String>>,
}

macro_rules! ticket {
    ($name:ident in $format:ident) => {
        #[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, RiakObject)]
        #[riak(bucket = "tickets", bucket_type = "siblings", format = $format)]
        struct $name {
            #[riak(key)]
            id: u32,
            #[riak(merge = immutable)]
            author: String,
            #[riak(index, merge)]
            status: Latest<Status>,
            #[riak(index, merge)]
            tags: MergeSet<String>,
            #[riak(merge)]
            comments: MergeMap<u32, Latest<Comment>>,
            #[riak(merge)]
            customer: Customer,
            #[serde(skip)]
            #[riak(vclock)]
            clock: Option<VClock>,
        }

        impl $name {
            fn new(id: u32) -> Self {
                let (tags, comments) =
                    (["new".into(), "urgent".into()].into(), [comment(1, "one"), comment(2, "two")].into());
                Self { id, author: "ada".into(), tags, comments, ..Self::default() }
            }
        }
    };
}

ticket!(Ticket in json);

fn comment(id: u32, text: &str) -> (u32, Latest<Comment>) {
    (id, Comment { id, text: text.into() }.into())
}

/// Applies each change to the same version of an object, so that the results are siblings. Returns the merged object.
async fn race<T: RiakObject<Key = u32> + riak_client::typed::Save>(
    objects: &Typed<T>,
    key: u32,
    changes: &[fn(&mut T)],
) -> T {
    let mut reads = Vec::new();
    for _ in changes {
        reads.push(objects.get(key).await.unwrap().unwrap());
    }
    for (mut object, change) in reads.into_iter().zip(changes) {
        change(&mut object);
        objects.save(&object).await.unwrap();
    }
    assert!(matches!(objects.fetch(key).await.unwrap(), Fetched::Siblings(_)));
    objects.get(key).await.unwrap().unwrap()
}

macro_rules! keeps_all_changes {
    ($test:ident for $name:ident) => {
        #[tokio::test]
        async fn $test() {
            let tickets = connect().await.typed::<$name>();
            let mut changes: [fn(&mut $name); 6] = [
                |ticket| ticket.status.set(Status::Closed),
                |ticket| _ = (ticket.tags.remove("new"), ticket.comments.remove(&2)),
                |ticket| ticket.comments.values_mut().for_each(|comment| comment.text += "!"),
                |ticket| ticket.customer.name = "Bob".into(),
                |ticket| (ticket.customer.phone, ticket.status) = (Some("555".into()).into(), Status::Open.into()),
                |ticket| _ = (ticket.tags.insert("billing".into()), ticket.comments.extend([comment(3, "three")])),
            ];
            for id in 0..6 {
                changes.rotate_left(1);
                tickets.create(&$name::new(id)).await.unwrap();
                let expected = $name {
                    status: Status::Closed.into(),
                    tags: ["billing".into(), "urgent".into()].into(),
                    comments: [comment(1, "one!"), comment(3, "three")].into(),
                    customer: Customer { name: "Bob".into(), phone: Some("555".into()).into() },
                    ..$name::new(id)
                };
                assert_eq!($name { clock: None, ..race(&tickets, id, &changes).await }, expected);
                assert_eq!(tickets.update(id, |_| ()).await.unwrap(), expected);
            }
            assert_eq!(tickets.by_status(Status::Closed).await.unwrap().len(), 6);
            assert_eq!(tickets.by_tags("new").await.unwrap(), []);
        }
    };
}

keeps_all_changes!(concurrent_changes_are_all_kept for Ticket);
ticket!(CborTicket in cbor);
keeps_all_changes!(concurrent_changes_are_all_kept_in_cbor for CborTicket);
ticket!(PackedTicket in msgpack);
keeps_all_changes!(concurrent_changes_are_all_kept_in_message_pack for PackedTicket);

async fn stored(riak: &Riak, id: u32) -> Value {
    let found = riak.objects().fetch(&riak.typed::<Ticket>().location(id)).await.unwrap();
    serde_json::from_slice(&found.resolve(&Newest).0.unwrap().value).unwrap()
}

async fn add_sibling(riak: &Riak, id: u32, value: &Value) {
    let content = RpbContent::new(value.to_string()).with_content_type("application/json");
    riak.objects().store_blindly(&riak.typed::<Ticket>().location(id), content).await.unwrap();
}

/// The stamp is that of a writer whose clock is a century ahead.
#[tokio::test]
async fn a_fresh_value_wins_over_what_it_has_replaced() {
    let riak = connect().await;
    let tickets = riak.typed::<Ticket>();
    let mut old = json!(Ticket::new(1));
    old["status"] = json!({"$at": 5_000_000_000_000_000_u64, "$value": "Closed"});
    add_sibling(&riak, 1, &old).await;
    let fresh = Ticket { tags: ["spam".into()].into(), comments: [comment(2, "redacted")].into(), ..Ticket::new(1) };
    tickets.update(1, |ticket| *ticket = fresh.clone()).await.unwrap();
    // A late write of the old version.
    add_sibling(&riak, 1, &old).await;
    assert_eq!(tickets.update(1, |_| ()).await.unwrap(), fresh);
    assert!(!stored(&riak, 1).await["comments"].to_string().contains("one"), "only the key of a removed entry stays");
}

#[tokio::test]
async fn writers_in_two_clients_lose_nothing() {
    let riak = connect().await;
    riak.typed::<Ticket>().create(&Ticket { id: 1, ..Ticket::default() }).await.unwrap();
    let write = async |riak: Riak, ids: std::ops::Range<u32>| {
        let tickets = riak.typed::<Ticket>();
        for id in ids {
            let add = |ticket: &mut Ticket| {
                ticket.comments.extend([comment(id, "draft")]);
                ticket.tags.insert(id.to_string());
            };
            tickets.update(1, add).await.unwrap();
            let finish = |ticket: &mut Ticket| {
                ticket.comments.extend([comment(id, "final")]);
                ticket.tags.remove(&id.to_string());
            };
            tickets.update(1, finish).await.unwrap();
        }
    };
    tokio::join!(write(another_client(&riak), 0..10), write(another_client(&riak), 10..20));
    let ticket = riak.typed::<Ticket>().get(1).await.unwrap().unwrap();
    assert_eq!((ticket.comments, ticket.tags), ((0..20).map(|id| comment(id, "final")).collect(), MergeSet::new()));
}

#[tokio::test]
async fn a_change_of_an_immutable_member_is_refused() {
    let tickets = connect().await.typed::<Ticket>();
    tickets.create(&Ticket::new(1)).await.unwrap();
    let error = tickets.update(1, |ticket| ticket.author.clear()).await.unwrap_err();
    assert!(error.to_string().contains("`author`: not stored, since the member has changed"), "{error}");
}

#[tokio::test]
async fn a_clock_from_bytes_is_refused_after_another_change() {
    let tickets = connect().await.typed::<Ticket>();
    tickets.create(&Ticket::new(1)).await.unwrap();
    let form = async || {
        let clock = tickets.get(1).await.unwrap().unwrap().clock.and_then(VClock::from_bytes);
        Ticket { clock, tags: MergeSet::new(), ..Ticket::new(1) }
    };
    tickets.save(&form().await).await.unwrap();
    let outdated = form().await;
    tickets.update(1, |ticket| ticket.status.set(Status::Closed)).await.unwrap();
    assert!(tickets.save(&outdated).await.unwrap_err().to_string().contains("make the change with `update`"));
    let ticket = tickets.get(1).await.unwrap().unwrap();
    assert_eq!((*ticket.status, ticket.tags.len()), (Status::Closed, 0));
}

#[tokio::test]
async fn a_second_save_with_the_same_clock_is_refused() {
    let tickets = connect().await.typed::<Ticket>();
    tickets.create(&Ticket::new(1)).await.unwrap();
    let mut ticket = tickets.get(1).await.unwrap().unwrap();
    ticket.status.set(Status::Closed);
    tickets.save(&ticket).await.unwrap();
    ticket.status.set(Status::Open);
    assert!(tickets.save(&ticket).await.unwrap_err().to_string().contains("read it again"));
}

#[tokio::test]
async fn a_concurrent_write_does_not_undo_a_replace() {
    let riak = connect().await;
    let tickets = riak.typed::<Ticket>();
    tickets.create(&Ticket::new(1)).await.unwrap();
    tickets.update(1, |ticket| ticket.status.set(Status::Closed)).await.unwrap();
    let concurrent = tickets.get(1).await.unwrap().unwrap();
    tickets.replace(&Ticket { id: 1, author: "bob".into(), ..Ticket::default() }).await.unwrap();
    tickets.save(&concurrent).await.unwrap();
    let ticket = tickets.get(1).await.unwrap().unwrap();
    assert_eq!((*ticket.status, ticket.tags.len(), ticket.comments.len()), (Status::Open, 0, 0));
}

#[tokio::test]
async fn the_initial_values_of_an_entry_do_not_undo_a_concurrent_change() {
    #[derive(Debug, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "tickets", bucket_type = "siblings")]
    struct Team {
        #[riak(key)]
        id: u32,
        #[riak(merge)]
        members: MergeMap<u32, Member>,
        #[serde(skip)]
        #[riak(vclock)]
        clock: Option<VClock>,
    }

    #[derive(Debug, Default, PartialEq, Serialize, Deserialize, Merge)]
    struct Member {
        role: Latest<String>,
        is_muted: Latest<bool>,
        language: Latest<String>,
    }

    fn guest() -> Member {
        Member { role: "guest".into(), is_muted: false.into(), language: "en".into() }
    }

    let teams = connect().await.typed::<Team>();
    let mut changes: [fn(&mut Team); 5] = [
        |team| team.members.entry(1).or_insert_with(guest).role = "admin".into(),
        |team| team.members.entry(1).or_insert_with(guest).is_muted.set(true),
        |team| _ = team.members.entry(1).or_default(),
        |team| _ = team.members.entry(1).or_insert(serde_json::from_value(json!(guest())).unwrap()),
        |team| _ = team.members.insert(1, guest()),
    ];
    for id in 0..5 {
        changes.rotate_left(1);
        teams.create(&Team { id, members: MergeMap::new(), clock: None }).await.unwrap();
        let expected = Member { role: "admin".into(), is_muted: true.into(), ..guest() };
        assert_eq!(race(&teams, id, &changes).await.members[&1], expected);
    }
}

#[tokio::test]
async fn a_write_of_a_copy_refuses_a_value_that_the_type_does_not_read() {
    #[derive(Default, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "tickets", bucket_type = "siblings")]
    struct Report {
        #[riak(key)]
        id: u32,
        #[riak(merge)]
        summary: Latest<Summary>,
        #[serde(skip_deserializing)]
        #[riak(skip)]
        session: String,
        #[serde(skip)]
        #[riak(vclock)]
        clock: Option<VClock>,
    }

    #[derive(Default, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "tickets", bucket_type = "siblings", merge)]
    struct MergedReport {
        #[serde(skip_deserializing)]
        #[riak(key)]
        id: u32,
        summary: Summary,
    }

    impl Merge for MergedReport {
        fn merge(&mut self, _: Self) {}
    }

    #[derive(Default, PartialEq, Serialize, Deserialize)]
    struct Summary {
        #[serde(skip_deserializing)]
        total: u32,
        count: u32,
    }

    let riak = connect().await;
    let (reports, merged) = (riak.typed::<Report>(), riak.typed::<MergedReport>());
    let report =
        |total| Report { id: 1, summary: Summary { total, count: 1 }.into(), session: "secret".into(), clock: None };
    let assert_refused = |result: Result<(), riak_client::ObjectError>| {
        let error = result.unwrap_err().to_string();
        assert!(error.contains("`summary.total`") && error.contains("remove `skip_deserializing`"), "{error}");
    };

    assert_refused(reports.update_or_create(&report(7), |_| ()).await.map(drop));
    reports.update_or_create(&report(0), |_| ()).await.unwrap();
    assert_refused(reports.replace(&report(7)).await);
    assert_refused(reports.save(&Report { clock: reports.get(1).await.unwrap().unwrap().clock, ..report(7) }).await);
    assert_refused(merged.save(&MergedReport { id: 1, summary: Summary { total: 7, count: 1 } }).await);
    assert_eq!(stored(&riak, 1).await, json!({"id": 1, "summary": {"total": 0, "count": 1}, "session": ""}));

    // The copy gets its key from the key of the object.
    merged.update_or_create(&MergedReport { id: 2, ..MergedReport::default() }, |_| ()).await.unwrap();
    assert_eq!(stored(&riak, 2).await["id"], 2);
}

#[tokio::test]
async fn a_save_does_not_take_its_rounding_for_a_change() {
    #[derive(Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "tickets", bucket_type = "siblings")]
    struct Rated {
        #[riak(key)]
        id: u32,
        #[riak(converts, merge)]
        rating: Latest<Rating>,
        #[serde(skip)]
        #[riak(vclock)]
        clock: Option<VClock>,
    }

    #[derive(PartialEq, Serialize, Deserialize)]
    struct Rating {
        text: String,
        #[serde(serialize_with = "in_tens")]
        percent: u32,
    }

    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    fn in_tens<S: serde::Serializer>(percent: &u32, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u32(percent / 10 * 10)
    }

    let riak = connect().await;
    add_sibling(&riak, 1, &json!({"id": 1, "rating": {"text": "good", "percent": 87}})).await;
    let merged = race(&riak.typed::<Rated>(), 1, &[|rated| rated.rating.text.push('!'), |_| ()]).await;
    assert_eq!(merged.rating.text, "good!");
}

#[tokio::test]
async fn a_nan_is_refused_where_it_would_hide_a_change() {
    type Reading = (f64, u32);

    #[derive(Debug, Default, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "tickets", bucket_type = "siblings", format = cbor)]
    struct Readings {
        #[riak(key)]
        id: u32,
        #[riak(merge = immutable)]
        first: Reading,
        #[riak(merge = grow_only)]
        all: Vec<Reading>,
    }

    #[derive(Debug, Default, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "tickets", bucket_type = "siblings", format = cbor)]
    struct LatestReadings {
        #[riak(key)]
        id: u32,
        #[riak(merge)]
        first: Latest<Reading>,
        #[riak(merge)]
        all: Latest<Vec<Reading>>,
    }

    let riak = connect().await;
    let (readings, latest) = (riak.typed::<Readings>(), riak.typed::<LatestReadings>());
    let nan = (f64::NAN, 0);
    readings.create(&Readings::default()).await.unwrap();
    latest.create(&LatestReadings { id: 1, first: nan.into(), ..LatestReadings::default() }).await.unwrap();
    latest.create(&LatestReadings { id: 2, all: vec![nan].into(), ..LatestReadings::default() }).await.unwrap();
    for (member, error) in [
        ("first", readings.update(1, |readings| readings.first.1 += 1).await.unwrap_err()),
        ("all", readings.update(2, |readings| readings.all[0].1 += 1).await.unwrap_err()),
        ("first", readings.create(&Readings { id: 3, first: nan, all: vec![] }).await.unwrap_err()),
        ("all", readings.update(0, |readings| readings.all.push(nan)).await.unwrap_err()),
    ] {
        let error = error.to_string();
        assert!(error.contains(&format!("`{member}`")) && error.contains("NaN"), "{error}");
    }

    // The two ways out that the error names.
    assert_eq!(latest.update(1, |readings| readings.first.1 += 1).await.unwrap().first.1, 1);
    readings.replace(&Readings { id: 2, ..Readings::default() }).await.unwrap();
    assert_eq!(readings.update(2, |readings| readings.all.push((1.0, 1))).await.unwrap().all, [(1.0, 1)]);
}

#[derive(Debug, Default, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "tickets", bucket_type = "siblings")]
struct Contacts {
    #[riak(key)]
    id: u32,
    #[riak(merge)]
    owner: Customer,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[riak(merge)]
    others: MergeMap<u32, Customer>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[riak(merge)]
    fax: Latest<Option<u32>>,
    #[serde(skip)]
    #[riak(vclock)]
    clock: Option<VClock>,
}

#[tokio::test]
async fn attributes_that_drop_stamps_are_refused() {
    let contacts = connect().await.typed::<Contacts>();
    contacts
        .create(&Contacts { others: [(1, Customer::default())].into(), fax: Some(5).into(), ..Contacts::default() })
        .await
        .unwrap();
    for (member, error) in [
        ("others", contacts.update(0, |contacts| contacts.others.clear()).await.unwrap_err()),
        ("fax", contacts.update(0, |contacts| contacts.fax.set(None)).await.unwrap_err()),
    ] {
        assert!(error.to_string().contains(&format!("`{member}`: not stored, since the stamps")), "{error}");
    }
}

#[tokio::test]
async fn writers_that_create_the_same_thing_keep_what_each_has_set() {
    let riak = connect().await;
    let contacts = riak.typed::<Contacts>();
    let ada = Customer { name: "Ada".into(), ..Customer::default() };
    contacts
        .update_or_create(&Contacts { owner: ada, ..Contacts::default() }, |it| it.owner.name.set("Ada".into()))
        .await
        .unwrap();
    add_sibling(&riak, 0, &json!(Contacts::default())).await;
    let changes: [fn(&mut Contacts); 2] = [
        |contacts| contacts.others.entry(1).or_default().name.set("Bob".into()),
        |contacts| contacts.others.entry(1).or_default().phone.set(Some("555".into())),
    ];
    let merged = race(&contacts, 0, &changes).await;
    assert_eq!(merged.owner.name, "Ada");
    assert_eq!(merged.others[&1], Customer { name: "Bob".into(), phone: Some("555".into()).into() });
}

#[tokio::test]
async fn old_removals_are_forgotten_by_one_call() {
    let riak = connect().await;
    let tickets = riak.typed::<Ticket>();
    let mut old = json!(Ticket::new(1));
    old["comments"]["$removed"] = json!({"7": 1000});
    add_sibling(&riak, 1, &old).await;
    tickets.update(1, |ticket| _ = ticket.comments.remove(&1)).await.unwrap();
    tickets.update(1, |ticket| ticket.comments.forget_removals(Duration::from_hours(30 * 24))).await.unwrap();
    let comments = &stored(&riak, 1).await["comments"];
    assert_eq!(
        (comments["$removed"].as_object().unwrap().keys().collect(), &comments["$forgotten"]),
        (vec![&"1".to_owned()], &json!(1000))
    );
}

#[tokio::test]
async fn an_entry_with_hidden_data_can_be_removed_but_not_edited() {
    let riak = connect().await;
    let tickets = riak.typed::<Ticket>();
    let liked = |id| json!({"id": id, "text": "text", "likes": id});
    let mut new = json!(Ticket::new(1));
    new["comments"] =
        json!({"1": liked(1), "2": {"$at": 5, "$value": liked(2)}, "3": liked(3), "4": {"$at": 5, "$value": liked(4)}});
    add_sibling(&riak, 1, &new).await;
    for id in [1, 2] {
        let error = tickets.update(1, |ticket| ticket.comments.get_mut(&id).unwrap().text.clear()).await.unwrap_err();
        assert!(error.to_string().contains("likes"), "{error}");
        tickets.update(1, |ticket| _ = ticket.comments.remove(&id)).await.unwrap();
    }
    tickets
        .update(1, |ticket| _ = (ticket.comments.extend([comment(5, "five")]), ticket.tags.remove("urgent")))
        .await
        .unwrap();
    // A concurrent write that still has the removed entries.
    new["status"] = json!({"$at": 5, "$value": "Closed"});
    new["tags"] = json!(["new", "urgent", {"$removed": ["old", 5]}]);
    add_sibling(&riak, 1, &new).await;
    let ticket = tickets.update(1, |ticket| _ = ticket.tags.remove("new")).await.unwrap();
    assert_eq!((*ticket.status, ticket.comments.keys().copied().collect()), (Status::Closed, vec![3, 4, 5]));
    let comments = &stored(&riak, 1).await["comments"];
    assert_eq!((&comments["3"], &comments["4"]["$value"]), (&liked(3), &liked(4)));
}

#[tokio::test]
async fn an_undeclared_field_stays_inside_the_stamped_form_of_a_whole_value() {
    #[derive(Debug, RiakObject)]
    #[riak(bucket = "tickets", bucket_type = "siblings")]
    struct Whole(#[riak(key)] u32, #[riak(value, merge)] Latest<Comment>);

    let riak = connect().await;
    let edit = async |id| riak.typed::<Whole>().update(id, |whole| whole.1.text += "!").await;
    add_sibling(&riak, 1, &json!({"id": 1, "text": "one", "views": 7})).await;
    edit(1).await.unwrap();
    assert_eq!(stored(&riak, 1).await["$value"], json!({"id": 1, "text": "one!", "views": 7}));
    add_sibling(&riak, 2, &json!({"id": 2, "text": "two"})).await;
    assert_eq!(edit(2).await.unwrap().1.text, "two!");
}

#[tokio::test]
async fn a_merge_does_not_take_one_unknown_variant_for_another() {
    #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
    enum Label {
        Known,
        #[serde(other)]
        Other,
    }

    #[derive(Debug, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "tickets", bucket_type = "siblings")]
    struct Labelled {
        #[riak(key)]
        id: u32,
        #[riak(merge)]
        labels: MergeSet<Label>,
    }

    let riak = connect().await;
    add_sibling(&riak, 1, &json!({"id": 1, "labels": [{"$removed": ["Lost", 5]}]})).await;
    add_sibling(&riak, 1, &json!({"id": 1, "labels": ["Paid"]})).await;
    let error = riak.typed::<Labelled>().update(1, |_| ()).await.unwrap_err();
    assert!(error.to_string().contains("`labels[0]`"), "{error}");
}

#[tokio::test]
async fn keys_in_upper_case_can_be_edited() {
    #[derive(Debug, Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "tickets", bucket_type = "siblings")]
    struct Devices {
        #[riak(key)]
        id: u32,
        visits: BTreeMap<uuid::Uuid, u32>,
    }

    let (riak, device) = (connect().await, "67E55044-10B1-426F-9247-BB680E5FE0C8");
    add_sibling(&riak, 1, &json!({"id": 1, "visits": {device: 1}})).await;
    riak.typed::<Devices>()
        .update(1, |devices| devices.visits.values_mut().for_each(|count| *count += 1))
        .await
        .unwrap();
    assert_eq!(stored(&riak, 1).await["visits"], json!({device: 2}));
}

// The two steps of a deploy.

/// The version with plain types.
#[derive(Debug, PartialEq, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "tickets", bucket_type = "siblings", merge = newest)]
struct Plain {
    #[riak(key)]
    id: u32,
    status: Status,
    tags: BTreeSet<String>,
    fields: BTreeMap<u8, u8>,
    comments: Vec<Comment>,
}

#[derive(Debug, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "tickets", bucket_type = "siblings")]
struct FirstStep {
    #[riak(key)]
    id: u32,
    #[riak(merge = keep_plain)]
    status: Latest<Status>,
    #[riak(merge = keep_plain)]
    tags: MergeSet<String>,
    #[riak(merge = keep_plain)]
    fields: MergeMap<u8, Latest<u8>>,
    #[serde(deserialize_with = "deserialize_list_or_map")]
    #[riak(merge = unite_by_id)]
    comments: Vec<Comment>,
}

fn unite_by_id(newer: &mut Vec<Comment>, older: Vec<Comment>) {
    newer.extend(older);
    remove_repeats(newer);
}

fn remove_repeats(comments: &mut Vec<Comment>) {
    let mut ids = HashSet::new();
    comments.retain(|comment| ids.insert(comment.id));
}

#[derive(Debug, Serialize, Deserialize, RiakObject)]
#[riak(bucket = "tickets", bucket_type = "siblings")]
struct SecondStep {
    #[riak(key)]
    id: u32,
    #[riak(merge)]
    status: Latest<Status>,
    #[riak(merge)]
    tags: MergeSet<String>,
    #[riak(merge)]
    fields: MergeMap<u8, Latest<u8>>,
    #[serde(deserialize_with = "comments_by_id")]
    #[riak(converts, merge)]
    comments: MergeMap<u32, Latest<Comment>>,
}

fn comments_by_id<'de, D: Deserializer<'de>>(stored: D) -> Result<MergeMap<u32, Latest<Comment>>, D::Error> {
    MergeMap::deserialize_list(stored, |comment| comment.id)
}

#[tokio::test]
async fn the_types_are_deployed_in_two_steps() {
    let riak = connect().await;
    let (plain, first, second) = (riak.typed::<Plain>(), riak.typed::<FirstStep>(), riak.typed::<SecondStep>());
    let comments =
        |texts: &[(u32, &str)]| texts.iter().map(|(id, text)| comment(*id, text).1.into_inner()).collect::<Vec<_>>();
    let (tags, fields) = (["a", "b", "c", "d"].map(String::from).into(), [(1, 1), (2, 2), (3, 3), (4, 4)].into());
    let twice = comments(&[(1, "edited"), (2, "two"), (1, "one")]);
    plain.create(&Plain { id: 1, status: Status::Open, tags, fields, comments: twice }).await.unwrap();
    assert!(second.get(1).await.unwrap_err().to_string().contains("two elements of the list have the same key"));

    // The first step writes only what the plain version reads.
    let change = |ticket: &mut FirstStep| {
        (ticket.status, _, _) = (Status::Closed.into(), ticket.tags.remove("a"), ticket.fields.remove(&1));
        ticket.fields.extend([(2, 20.into()), (5, 5.into())]);
        remove_repeats(&mut ticket.comments);
    };
    first.update(1, change).await.unwrap();
    let (tags, fields) = (["b", "c", "d"].map(String::from).into(), [(2, 20), (3, 3), (4, 4), (5, 5)].into());
    let expected =
        Plain { id: 1, status: Status::Closed, tags, fields, comments: comments(&[(1, "edited"), (2, "two")]) };
    assert_eq!(plain.get(1).await.unwrap().unwrap(), expected);

    let change = |ticket: &mut SecondStep| {
        (ticket.status, _, _) = (Status::Open.into(), ticket.tags.remove("b"), ticket.fields.remove(&3));
        ticket.comments.remove(&2);
    };
    second.update(1, change).await.unwrap();
    assert!(plain.get(1).await.is_err());
    let before = stored(&riak, 1).await;

    // The first step reads the new form, and keeps it up to date.
    let change = |ticket: &mut FirstStep| {
        assert_eq!((*ticket.status, &ticket.comments), (Status::Open, &comments(&[(1, "edited")])));
        (ticket.status, _, _) = (Status::Closed.into(), ticket.tags.remove("c"), ticket.fields.remove(&4));
    };
    first.update(1, change).await.unwrap();
    first.update(1, |ticket| ticket.comments.extend(comments(&[(3, "three")]))).await.unwrap_err();
    add_sibling(&riak, 1, &before).await;
    add_sibling(&riak, 1, &json!(expected)).await;
    let ticket = second.update(1, |_| ()).await.unwrap();
    assert_eq!(
        format!("{ticket:?}"),
        r#"SecondStep { id: 1, status: Closed, tags: {"d"}, fields: {2: 20, 5: 5}, comments: {1: Comment { id: 1, text: "edited" }} }"#
    );
}
