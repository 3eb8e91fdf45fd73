//! Map-reduce jobs of the client's builder, with the in-memory node and with recorded responses of a real one.

use std::assert_matches;
use std::time::Duration;

use riak_client::riak::RpbPair;
use riak_client::riak_kv::{RpbContent, RpbLink, RpbMapRedReq, RpbMapRedResp};
use riak_client::riak_services::{RiakMapReduceServer, RiakMapReduceService};
use riak_client::{Coded, Inputs, Location, MapReduceError, Riak, RiakObject, ServerErrorKind};
use riak_runtime::server::{Failure, Replies};
use riak_testkit::{DeleteMode, Node};
use rust_decimal::Decimal;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::in_memory::start_in_memory;
use crate::replay::transcript;
use crate::{connect, start_and_connect};

/// Responds to jobs as a real node did.
struct RecordedJobs;

/// Removes the members that the client adds to the recorded jobs. They do not affect the response.
fn normalize_job(job: &[u8]) -> Value {
    let mut job: Value = serde_json::from_slice(job).unwrap();
    job.as_object_mut().unwrap().remove("timeout");
    let last = job["query"].as_array().unwrap().len() - 1;
    for (number, phase) in job["query"].as_array_mut().unwrap().iter_mut().enumerate() {
        let phase = phase.as_object_mut().unwrap().values_mut().next().unwrap().as_object_mut().unwrap();
        phase.remove("arg");
        if number == last {
            phase.remove("keep");
        }
    }
    job
}

impl RiakMapReduceServer for RecordedJobs {
    async fn run(&self, request: RpbMapRedReq, replies: &mut Replies<'_, RpbMapRedResp>) -> Result<(), Failure> {
        let job = normalize_job(&request.request);
        for exchange in transcript("mapreduce").into_iter().take(2) {
            if normalize_job(&exchange.send[0].decode::<RpbMapRedReq>().unwrap().request) == job {
                for response in exchange.recv {
                    replies.send(&response.decode().unwrap()).await?;
                }
                return Ok(());
            }
        }
        panic!("this job was not recorded: {job}")
    }
}

/// The beginning of the text was captured from Riak 2.2.3.
#[tokio::test]
async fn a_job_over_an_index_says_that_the_backend_has_no_indexes() {
    let (node, riak) = start_and_connect(Node::builder()).await;
    let text = r#"{"phase":"index","error":"{indexes_not_supported,riak_kv_bitcask_backend}","input":"{cover,[]}"}"#;
    node.fail_next(RpbMapRedReq::CODE, text, 1);
    let job = riak.map_reduce_over(Inputs::index("many", "n_int", 0..=49)).reduce_count_inputs();
    let Err(MapReduceError::Call(error)) = job.all::<u64>().await else { panic!("the call should fail") };
    assert!(error.is(ServerErrorKind::NoIndexes), "{error}");
    let expected = "responded with an error: {indexes_not_supported,riak_kv_bitcask_backend} (keep the bucket in a";
    assert!(error.to_string().contains(expected), "{error}");
}

#[tokio::test]
async fn responses_of_a_real_node_are_typed() {
    let (_node, riak) = start_and_connect(Node::builder().with_service(RiakMapReduceService(RecordedJobs))).await;

    let keys = || Inputs::keys(["k1", "k2"].map(|key| Location::new("golden", key)));
    let values: Vec<String> = riak.map_reduce_over(keys()).map_object_value().all().await.unwrap();
    assert_eq!(values, ["second", r#"{"a":1}"#]);

    let results = riak
        .map_reduce_over(Inputs::index("many", "n_int", 0..=49))
        .map_object_value()
        .keep()
        .reduce_count_inputs()
        .by_phase()
        .await
        .unwrap();
    assert_eq!(results.of::<String>(0).unwrap().len(), 50);
    assert_eq!(results.of::<u64>(1).unwrap(), [50]);
    assert_eq!(results.of::<u64>(2).unwrap(), [0_u64; 0]);
}

/// Responds to every job after a delay, like a node that waits for all inputs of a reduce phase.
struct SlowJobs;

impl RiakMapReduceServer for SlowJobs {
    async fn run(&self, _: RpbMapRedReq, replies: &mut Replies<'_, RpbMapRedResp>) -> Result<(), Failure> {
        tokio::time::sleep(Duration::from_millis(300)).await;
        let sum = RpbMapRedResp { phase: Some(0), response: Some("[7]".into()), ..RpbMapRedResp::default() };
        replies.send(&sum).await
    }
}

#[tokio::test(start_paused = true)]
async fn a_job_may_take_longer_than_the_idle_timeout() {
    let node = Node::builder().with_service(RiakMapReduceService(SlowJobs));
    let (_node, riak) = start_in_memory(node, "stream_idle_timeout=50ms").await;
    let sum = || riak.map_reduce_over(Inputs::bucket("receipts")).reduce_sum();
    assert_eq!(sum().all::<u64>().await.unwrap(), [7]);
    assert_eq!(sum().timeout(Duration::from_secs(60)).all::<u64>().await.unwrap(), [7]);
    let error = sum().timeout(Duration::from_millis(80)).all::<u64>().await.unwrap_err();
    assert_matches!(&error, MapReduceError::Call(error) if error.is_timeout());
}

/// Connects to a node with three people.
async fn connect_to_people() -> Riak {
    let riak = connect().await;
    store_people(&riak).await;
    riak
}

/// Stores three people, of whom `ada` links to the others.
async fn store_people(riak: &Riak) {
    for (key, age) in [("ada", 36), ("alan", 41), ("grace", 85)] {
        let link = |key: &'static str| RpbLink {
            bucket: Some("people".into()),
            key: Some(key.into()),
            tag: Some("friend".into()),
            ..RpbLink::default()
        };
        let index = RpbPair { value: Some(age.to_string().into()), ..RpbPair::new("age_int") };
        let content = RpbContent {
            indexes: vec![index],
            links: if key == "ada" { vec![link("alan"), link("grace")] } else { Vec::new() },
            ..RpbContent::new(json!({ "age": age }).to_string())
        };
        let person = Location::new("people", key);
        for location in [person.clone(), person.of_type("siblings")] {
            riak.objects().store_blindly(&location, content.clone()).await.unwrap();
        }
        riak.objects().store_blindly(&Location::new("ages", key), RpbContent::new(age.to_string())).await.unwrap();
    }
}

#[tokio::test]
async fn each_kind_of_input_finds_its_objects() {
    let riak = connect_to_people().await;
    let at = |key| Location::new("people", key);
    for (inputs, expected) in [
        (Inputs::keys([at("ada"), at("nobody").of_type("siblings"), at("alan").of_type("siblings")]), 2),
        (Inputs::index("people", "age_int", 40..=100), 2),
        (Inputs::index("people", "age_int", 40..=50).of_type("siblings"), 1),
        (Inputs::index("people", "$key", "ada"..="alan"), 2),
        (Inputs::bucket("people"), 3),
        // A program may name the default type as well.
        (Inputs::bucket("people").of_type("default"), 3),
        (Inputs::bucket_by_scanning_the_cluster("people").of_type("default"), 3),
        (Inputs::keys([at("ada").of_type("default")]), 1),
        (Inputs::keys([at("ada")]).of_type("default"), 1),
        (Inputs::bucket("people").of_type("siblings"), 3),
        (Inputs::bucket_by_scanning_the_cluster("people"), 3),
        (Inputs::bucket_by_scanning_the_cluster("people").of_type("siblings"), 3),
    ] {
        let shown = format!("{inputs:?}");
        let values = riak.map_reduce_over(inputs).map_object_value().all::<String>().await;
        assert_eq!(values.unwrap().len(), expected, "{shown}");
    }
}

#[tokio::test]
async fn results_have_the_requested_type() {
    #[derive(Debug, Deserialize, PartialEq)]
    struct Person {
        age: u32,
    }

    let riak = connect_to_people().await;
    let elders = || riak.map_reduce_over(Inputs::index("people", "age_int", 80..=99));
    assert_eq!(elders().map_object_value().all::<Person>().await.unwrap(), [Person { age: 85 }]);
    let [(_bucket, key)] = <[(String, String); 1]>::try_from(elders().all().await.unwrap()).unwrap();
    assert_eq!(key, "grace");

    let ages = || riak.map_reduce_over(Inputs::bucket("ages")).map_object_value().reduce_string_to_integer();
    assert_eq!(ages().all::<i64>().await.unwrap().iter().sum::<i64>(), 162);
    // This argument turns the setting `mapred_always_prereduce` off.
    let values = riak.map_reduce_over(Inputs::bucket("ages")).map_object_value().arg(json!({"do_prereduce": false}));
    let mut count = values.reduce_count_inputs().timeout(Duration::from_secs(60)).stream::<u64>().await.unwrap();
    assert_eq!(count.next().await.unwrap().unwrap(), 3);
    assert!(count.next().await.is_none());

    let friends = riak.map_reduce_over(Inputs::keys([Location::new("people", "ada")])).link("_", "friend");
    assert_eq!(friends.reduce_count_inputs().all::<u64>().await.unwrap(), [2]);

    let error = elders().map_object_value().all::<u64>().await.unwrap_err();
    let MapReduceError::Result { phase: 0, value, reason } = error else { panic!("{error}") };
    assert_eq!(value, r#""{\"age\":85}""#);
    assert!(reason.contains("expected u64"), "{reason}");
}

#[tokio::test]
async fn an_object_with_several_terms_in_the_range_is_one_input() {
    let riak = connect_to_people().await;
    let index = |age: &'static str| RpbPair { value: Some(age.into()), ..RpbPair::new("age_int") };
    let content = RpbContent { indexes: vec![index("7"), index("8")], ..RpbContent::new("15") };
    for bucket_type in ["default", "siblings"] {
        let twins = Location::new("people", "twins").of_type(bucket_type);
        riak.objects().store_blindly(&twins, content.clone()).await.unwrap();
        let young = || riak.map_reduce_over(Inputs::index("people", "age_int", 0..=40).of_type(bucket_type));
        assert_eq!(young().reduce_count_inputs().all::<u32>().await.unwrap(), [2]);
        let mut values = young().map_object_value().all::<String>().await.unwrap();
        values.sort();
        assert_eq!(values, ["15", r#"{"age":36}"#]);
    }
}

/// Until their tombstones are reaped, deleted objects are inputs with an empty value.
#[tokio::test]
async fn an_error_mentions_deleted_objects_and_an_index_omits_them() {
    let node = Node::builder().bucket_type("siblings", &<_>::default()).delete_mode(DeleteMode::Keep);
    let (_node, riak) = start_and_connect(node).await;
    store_people(&riak).await;
    riak.objects().delete_blindly(&Location::new("people", "alan")).await.unwrap();
    let ages = |inputs| riak.map_reduce_over(inputs).map_object_value().all::<Value>();
    assert_eq!(ages(Inputs::index("people", "age_int", 0..=150)).await.unwrap().len(), 2);
    let people = riak.map_reduce_over(Inputs::bucket("people")).map_object_value();
    let error = people.all::<std::collections::BTreeMap<String, u32>>().await.unwrap_err().to_string();
    assert!(error.contains("deleted"), "{error}");
}

#[tokio::test]
async fn errors_explain_invalid_jobs() {
    let riak = connect_to_people().await;
    let all = || riak.map_reduce_over(Inputs::bucket("people"));
    let last = 100;
    for (job, expected) in [
        (riak.map_reduce_over(Inputs::keys([])), "there are no keys"),
        (riak.map_reduce_over(Inputs::keys([Location::new("people", [0xff])])), "is not UTF-8"),
        // Riak would swap the ends.
        (riak.map_reduce_over(Inputs::index("people", "age_int", last..=40)), "no term is in the range"),
        (riak.map_reduce_over(Inputs::index("people", "$key", "b"..="a")), "no term is in the range"),
        // The next jobs would crash Riak.
        (riak.map_reduce_over(Inputs::index("people", "name_bin", 1..=2)), "has text as its terms"),
        (riak.map_reduce_over(Inputs::index("people", "age_int", "1.5"..="2.5")), "has whole numbers as its terms"),
        (riak.map_reduce_over(Inputs::index("people", "total_bin", Decimal::TWO..=Decimal::TEN)), "cannot select"),
        (all().reduce_set_union().map_object_value(), "follows a reduce phase"),
        (all().reduce_identity().link("_", "_"), "follows a reduce phase"),
        (all().map_object_value().reduce_string_to_integer().reduce_sum(), "reduce its results in the program"),
        (all().reduce_identity().keep().reduce_count_inputs(), "reduce its results in the program"),
        (all().map_object_value().arg(json!({"do_prereduce": true})).reduce_count_inputs(), "with `do_prereduce`"),
        (all().keep(), "`keep` applies to a phase"),
        (all().map_object_value().arg(std::collections::BTreeMap::from([((), 1)])), "an argument is no JSON"),
    ] {
        let error = job.all::<Value>().await.unwrap_err();
        assert_matches!(error, MapReduceError::Job(_));
        assert!(error.to_string().contains(expected), "{error}");
    }
    let error = all().map_object_value().reduce_sum().all::<i64>().await.unwrap_err();
    assert_matches!(&error, MapReduceError::Phase { phase: 1, .. });
    let error = all().map("no_module", "no_function").all::<i64>().await.unwrap_err();
    assert_matches!(&error, MapReduceError::Call(_));
    assert_eq!(format!("{error:?}"), error.to_string());
}

/// If a result is not UTF-8, Riak responds with a stack trace of its JSON library, and closes the connection.
#[tokio::test]
async fn a_result_that_is_not_utf_8_is_explained() {
    #[derive(serde::Serialize, Deserialize, RiakObject)]
    #[riak(bucket = "packed", format = msgpack)]
    struct Packed {
        #[riak(key)]
        name: String,
        #[riak(index)]
        age: u32,
    }

    let riak = connect_to_people().await;
    riak.typed::<Packed>().replace(&Packed { name: "ada".into(), age: 36 }).await.unwrap();
    let picture = RpbContent { content_type: Some("image/png".into()), ..RpbContent::new([0x89, b'P']) };
    riak.objects().store_blindly(&Location::new("pictures", "ada"), picture).await.unwrap();
    riak.objects().store_blindly(&Location::new("bytes", [0xff]), RpbContent::new("x")).await.unwrap();
    let job_over = |bucket: &'static str| riak.map_reduce_over(Inputs::bucket(bucket));
    for job in [
        job_over("packed").map_object_value(),
        job_over("packed").map_object_value().reduce_set_union(),
        job_over("pictures").map_object_value(),
        job_over("bytes"),
        job_over("people").map_identity(),
        riak.map_reduce_over(Inputs::bucket("people").of_type("siblings")).reduce_identity(),
    ] {
        let error = job.all::<Value>().await.unwrap_err();
        assert_matches!(&error, MapReduceError::Call(error) if error.server_error().is_some(), "{error:#?}");
        let text = error.to_string();
        assert!(text.contains("have to be UTF-8") && text.contains("`msgpack`"), "{text}");
        assert!(!text.contains("mochijson2") && !text.contains("json_encode"), "{text}");
    }
    assert_eq!(job_over("packed").reduce_count_inputs().all::<u32>().await.unwrap(), [1]);
}

#[tokio::test]
async fn the_error_of_a_job_over_siblings_names_them() {
    let riak = connect().await;
    let ada = Location::new("twins", "ada").of_type("siblings");
    for value in ["one", "other"] {
        riak.objects().store_blindly(&ada, RpbContent::new(value)).await.unwrap();
    }
    let error = riak.map_reduce_over(Inputs::keys([ada])).map_object_value().all::<String>().await.unwrap_err();
    assert!(error.to_string().contains("has siblings"), "{error}");
}

#[tokio::test]
async fn a_reduce_phase_that_returns_keys_of_a_bucket_type_is_explained() {
    let riak = connect_to_people().await;
    let location = Location::new("towns", "ulm").of_type("siblings");
    riak.objects().store_blindly(&location, RpbContent::new("Ulm")).await.unwrap();
    let job = || riak.map_reduce_over(Inputs::bucket("towns").of_type("siblings"));
    for job in [job().reduce_sort(), job().reduce_set_union(), job().reduce_identity()] {
        let text = job.all::<Value>().await.unwrap_err().to_string();
        assert!(text.contains("bucket type") && text.contains("without phases"), "{text}");
        assert!(!text.contains("add a map phase"), "under overload, that phase can miss inputs: {text}");
    }
    for inputs in [Inputs::bucket("towns"), Inputs::bucket_by_scanning_the_cluster("towns"), Inputs::keys([location])] {
        let job = riak.map_reduce_over(inputs.of_type("siblings"));
        let locations = job.all::<(String, String, Option<String>, String)>().await.unwrap();
        assert_matches!(&locations[..], [(_, key, _, name)] if key == "ulm" && name == "siblings");
    }
}

#[tokio::test]
async fn links_in_a_bucket_type_are_followed_by_a_second_job() {
    let riak = connect().await;
    let (ada, ulm) = (Location::new("people", "ada").of_type("plain"), Location::new("towns", "ulm"));
    riak.objects().store_blindly(&ulm, RpbContent::new("in default")).await.unwrap();
    // On a real node, the bucket's name has a suffix, which the relay does not add to links.
    let (towns, _): (String, String) = riak.map_reduce_over(Inputs::keys([ulm.clone()])).all().await.unwrap().remove(0);
    let link =
        RpbLink { bucket: Some(towns.into()), key: Some("ulm".into()), tag: Some("home".into()), ..RpbLink::default() };
    riak.objects().store_blindly(&ada, RpbContent { links: vec![link], ..RpbContent::new("Ada") }).await.unwrap();
    riak.objects().store_blindly(&ulm.of_type("plain"), RpbContent::new("in plain")).await.unwrap();
    let homes = || riak.map_reduce_over(Inputs::keys([ada.clone()])).link("_", "home");
    let error = homes().map_object_value().all::<String>().await.unwrap_err();
    assert_matches!(&error, MapReduceError::Job(reason) if reason.contains("links have no bucket type"));

    let links = homes().all::<(String, String, String)>().await.unwrap();
    let targets = Inputs::keys(links.into_iter().map(|(bucket, key, _tag)| Location::new(bucket, key)));
    let values = riak.map_reduce_over(targets.of_type("plain")).map_object_value().all::<String>().await.unwrap();
    assert_eq!(values, ["in plain"]);
}

#[tokio::test]
async fn errors_quote_no_stored_values() {
    let riak = connect().await;
    let card = Location::new("cards", "ada");
    riak.objects().store_blindly(&card, RpbContent::new(r#"{"pin":"secret"}"#)).await.unwrap();
    let job = || riak.map_reduce_over(Inputs::keys([card.clone()]));
    let of_object = job().map_object_value_list().all::<u32>().await.unwrap_err();
    assert!(of_object.to_string().contains("for the object cards"), "{of_object:#?}");
    for error in [
        of_object,
        job().map_object_value().all::<u32>().await.unwrap_err(),
        job().map_object_value().all::<std::collections::BTreeMap<String, u32>>().await.unwrap_err(),
        job().map_object_value().reduce_string_to_integer().all::<u32>().await.unwrap_err(),
        job().map_object_value().reduce_sum().all::<u32>().await.unwrap_err(),
    ] {
        assert!(!format!("{error} {error:?}").contains("secret"), "{error}");
    }
}
