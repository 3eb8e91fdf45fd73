//! Prints derived types as schemas. protoc and the generator read these schemas as the same declarations, and the code
//! generated from the schemas encodes the same bytes.

use std::assert_matches;
use std::path::Path;
use std::{fs, thread};

use riak_codegen::model::Schema;
use riak_runtime::schema::SchemaError;
use riak_runtime::{Coded, Request, RiakMessage};
use riak_type_pairs::own::{classic, mixed, modern, preset};
use riak_type_pairs::{TypePair, derived, generated, type_pair};

use crate::random;
use crate::reading::{descriptors, proto, through_protoc};

/// The number of random messages of each type.
const MESSAGES_PER_TYPE: u64 = 100;

#[test]
fn riaks_messages_are_printed_as_in_their_schemas() {
    let text = derived::schema().print().unwrap();
    let printed = through_protoc("printed.proto", &text);
    let files = ["riak.proto", "riak_kv.proto", "riak_dt.proto", "riak_services.proto"];
    let original = riak_declare::schema(proto(), files.map(|file| proto().join(file)).into()).unwrap();
    for type_pair in derived::TYPE_PAIRS {
        // Compares declarations, which contain everything that the codec depends on.
        let [one, other] = [&printed, &original].map(|schema| {
            let text = riak_declare::declarations(schema, |message| message.full_name == type_pair.name);
            // Only a service says which response a request gets, and services are not printed.
            text[text.find("pub struct").unwrap()..].replace(", response = RpbMembershipResp, bodyless", "")
        });
        assert_eq!(one, other);
        let code =
            |schema: &Schema| schema.messages.iter().find(|message| message.full_name == type_pair.name).unwrap().code;
        assert_eq!(code(&printed), type_pair.code, "{}", type_pair.name);
        assert_eq!(code(&original), type_pair.code, "{}", type_pair.name);
    }
    let own = |name: &str| !name.starts_with("google.") && !name.starts_with("riak.");
    for item in printed.enums.iter().filter(|item| own(&item.full_name)) {
        let original = original.enums.iter().find(|other| other.full_name == item.full_name);
        let original = original.unwrap_or_else(|| panic!("{} is no enum of Riak's", item.full_name));
        let values = |item: &riak_codegen::model::Enum| {
            item.values.iter().map(|value| (value.name.clone(), value.number)).collect::<Vec<_>>()
        };
        assert_eq!(values(item), values(original), "{}", item.full_name);
    }
}

/// The build script generates code from these files. `UPDATE_GENERATED=1` writes them.
#[test]
fn printed_schemas_match_the_files() {
    for (name, schema) in [
        ("classic", classic::schema()),
        ("modern", modern::schema()),
        ("mixed", mixed::schema()),
        ("preset", preset::schema()),
    ] {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("printed/{name}.proto"));
        let text = schema.print().unwrap();
        if std::env::var_os("UPDATE_GENERATED").is_some() {
            fs::write(&path, text).unwrap();
        } else {
            let file = fs::read_to_string(&path).unwrap();
            assert!(file == text, "{}: run with UPDATE_GENERATED=1 and look at what changes", path.display());
        }
    }
}

#[test]
fn code_generated_from_printed_types_encodes_the_same() {
    use generated::{classic as classic_again, mixed as mixed_again, modern as modern_again};
    let sets: [(&str, String, &[TypePair]); 4] = [
        (
            "classic.proto",
            classic::schema().print().unwrap(),
            &[
                type_pair::<classic::OrderReq, classic_again::OrderReq>("classic.OrderReq", Some(232)),
                type_pair::<classic::OrderResp, classic_again::OrderResp>("classic.OrderResp", Some(233)),
                type_pair::<classic::WatchReq, classic_again::WatchReq>("classic.WatchReq", Some(234)),
                type_pair::<classic::Nothing, classic_again::Nothing>("classic.Nothing", None),
                type_pair::<classic::Item, classic_again::Item>("classic.Item", None),
                type_pair::<classic::Level, classic_again::item::Level>("classic.Item.Level", None),
            ],
        ),
        (
            "modern.proto",
            modern::schema().print().unwrap(),
            &[type_pair::<modern::Sample, modern_again::Sample>("modern.Sample", Some(240))],
        ),
        (
            "mixed.proto",
            mixed::schema().print().unwrap(),
            &[
                type_pair::<mixed::Mixed<mixed::Part>, mixed_again::Mixed>("mixed.Mixed", None),
                type_pair::<mixed::Part, mixed_again::Part>("mixed.Part", None),
            ],
        ),
        (
            "preset.proto",
            preset::schema().print().unwrap(),
            &[
                type_pair::<preset::Settings, generated::preset::Settings>("preset.Settings", None),
                type_pair::<preset::Preset, generated::preset::Preset>("preset.Preset", None),
            ],
        ),
    ];
    for (name, text, type_pairs) in sets {
        let descriptors = descriptors(name, &text);
        thread::scope(|scope| {
            for type_pair in type_pairs {
                let descriptor = descriptors.get_message_by_name(type_pair.name).unwrap();
                scope.spawn(move || random::compare(type_pair, &descriptor, MESSAGES_PER_TYPE));
            }
        });
    }
}

#[test]
fn operations_are_printed() {
    fn compare<D: Request, G: Request>() {
        let [one, other] = [D::OPERATION, G::OPERATION];
        // The generated operation has the name of its method.
        let name = one.name;
        assert_eq!(riak_runtime::Operation { name, ..one.clone() }, riak_runtime::Operation { name, ..other.clone() });
    }
    use generated::classic as again;
    compare::<classic::OrderReq, again::OrderReq>();
    compare::<classic::WatchReq, again::WatchReq>();
    compare::<classic::CountReq, again::CountReq>();
    compare::<preset::ScanReq, generated::preset::ScanReq>();
    compare::<preset::LoginReq, generated::preset::LoginReq>();
    compare::<preset::Term, generated::preset::Term>();
    assert_eq!(<modern::Sample as Coded>::CODE, <generated::modern::Sample as Coded>::CODE);
}

/// Without these checks, protoc would refuse the printed schema, or understand it differently.
#[test]
fn names_that_are_too_similar_are_refused() {
    #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
    #[riak(enum)]
    enum Switch {
        #[default]
        Off = 0,
        #[allow(clippy::upper_case_acronyms, reason = "it is another value")]
        OFF = 1,
    }

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    struct Lamp(#[riak(tag = 1, enum)] Option<Switch>);

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    struct Fields {
        #[riak(tag = 1, implicit, rename = "fooBar")]
        one: u32,
        #[riak(tag = 2, implicit)]
        foo_bar: u32,
    }

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    #[riak(rename = "Map.MapEntry")]
    struct Inner(#[riak(tag = 1)] u32);

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    struct Map {
        #[riak(tag = 1)]
        map: std::collections::BTreeMap<u32, Inner>,
    }

    use riak_runtime::schema::Schema;
    let error = |schema: Schema| schema.print().unwrap_err().to_string();
    let checks = [
        (error(Schema::new().with::<Lamp>()), "Switch has the names Off and OFF, which are the same in some languages"),
        (error(Schema::new().with::<Fields>()), "Fields has the names fooBar and foo_bar, which are the same"),
        (error(Schema::new().with::<Map>()), "Map.map is a map, for which protobuf declares a message MapEntry"),
    ];
    for (error, begin) in checks {
        assert!(error.starts_with(begin), "{error}");
    }
}

#[test]
fn names_that_only_look_too_similar_are_printed() {
    #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
    #[riak(enum)]
    enum Level {
        #[default]
        #[riak(rename = "LEVEL_A_B")]
        Split = 0,
        #[riak(rename = "AB")]
        Joined = 1,
        #[riak(rename = "LEVEL")]
        Whole = 2,
    }

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    struct Flood(#[riak(tag = 1, enum)] Option<Level>);

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    struct MapEntry(#[riak(tag = 1)] u32);

    /// The type of `entry` must not be taken for the message that protobuf declares for the entries of `map`.
    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    struct Map {
        #[riak(tag = 1)]
        map: std::collections::BTreeMap<u32, u32>,
        #[riak(tag = 2)]
        entry: Option<MapEntry>,
    }

    let text = riak_runtime::schema::Schema::new().with::<Flood>().with::<Map>().print().unwrap();
    let schema = through_protoc("similar.proto", &text);
    let map = schema.messages.iter().find(|message| message.full_name == "Map").unwrap();
    let riak_codegen::model::Type::Message(id) = map.fields[1].ty else { panic!("{map:?}") };
    assert_eq!(schema.message(id).full_name, "MapEntry");
}

#[test]
fn types_that_no_schema_can_express_are_refused_with_a_remedy() {
    #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
    #[riak(enum)]
    enum Closed {
        #[default]
        One = 1,
    }

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    struct Map {
        #[allow(clippy::zero_sized_map_values, reason = "an enum of one value is a value, too")]
        #[riak(tag = 1, enum)]
        map: std::collections::BTreeMap<u32, Closed>,
    }

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    #[riak(rename = "one.Foreign")]
    struct Foreign {
        #[riak(tag = 1)]
        pair: Option<riak_client::riak::RpbPair>,
    }

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    #[riak(rename = "two.Größe")]
    struct Umlaut;

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    #[riak(rename = "Umlaut")]
    struct Other(#[riak(tag = 1)] u32);

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    #[riak(rename = "Umlaut")]
    struct Another(#[riak(tag = 2)] u32);

    #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
    #[riak(rename = "One")]
    struct One(#[riak(tag = 1, enum)] Option<Closed>);

    #[derive(Clone, Debug, PartialEq, RiakMessage)]
    #[riak(oneof)]
    enum Oneof {
        #[riak(tag = 1)]
        One(u32),
    }

    use riak_runtime::schema::Schema;
    let error = |schema: Schema| schema.print().unwrap_err().to_string();
    let checks = [
        (error(Schema::new().with::<Map>()), "Map.map is a map to Closed, and the first value"),
        (error(Schema::new().with::<Foreign>()), "one.Foreign.pair refers to riak_client::"),
        (error(Schema::new().with::<Umlaut>()), "\"Größe\" of two.Größe is not a valid name"),
        (error(Schema::new().with::<Other>().with::<Another>()), "two different types are called Umlaut"),
        (error(Schema::new().with::<Other>().with::<Umlaut>()), "Umlaut and two.Größe are of different packages"),
        (error(Schema::new().with::<One>()), "One and Closed both define the name One"),
        (error(Schema::new().with::<Oneof>()), "is a part of a message"),
    ];
    for (error, begin) in checks {
        assert!(error.contains(begin), "{error}");
    }
    assert_matches!(
        Schema::new().with::<Foreign>().print(),
        Err(SchemaError::NotDerived { rust: "riak_client::generated::riak::RpbPair", .. })
    );
    // Printing succeeds if the schema imports the file that declares `RpbPair`.
    let text = Schema::new().with::<Foreign>().import("riak.proto").print().unwrap();
    through_protoc("foreign.proto", &text);
}
