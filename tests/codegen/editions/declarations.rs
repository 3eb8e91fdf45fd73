//! Declarations for all four derives, which use one name wherever a name can stand.

/// Declares the module `$module`, with the declarations and their tests. The other arguments are forms of one name. `$path` is
/// the form that stands before `::` and `(`.
macro_rules! declarations {
    ($module:ident, $name:tt, $path:tt, $lifetime:tt, $text:tt) => {
        #[allow(non_camel_case_types)]
        mod $module {
            declarations!(@with plain, [], $name, $path, $lifetime, $text);
            // The derives give their code other spans if a declaration has the word `deprecated`.
            declarations!(@with beside_deprecated, [#[deprecated]], $name, $path, $lifetime, $text);
        }
    };
    (@with $module:ident, [$($deprecated:tt)*], $name:tt, $path:tt, $lifetime:tt, $text:tt) => {
        #[forbid(deprecated)]
        mod $module {
            use riak_client::typed::{check_map_round_trip, check_round_trip};
            use riak_client::{RiakMap, RiakObject, RiakTerm};
            use riak_runtime::schema::Schema;
            use riak_runtime::{Decode, Message, Request, RiakMessage, View};

            mod $name {
                pub(super) use {riak_client as client, riak_runtime as runtime};

                pub(super) type Count = u32;

                #[derive(Clone, Debug, Default, PartialEq, riak_runtime::RiakMessage)]
                #[riak(code = 233)]
                pub(super) struct Response {
                    #[riak(tag = 1)]
                    pub(super) $name: Option<bool>,
                }

                #[allow(clippy::trivially_copy_pass_by_ref)]
                pub(super) fn to_wire(letter: &char) -> u32 {
                    u32::from(*letter)
                }

                pub(super) fn from_wire(number: u32) -> Option<char> {
                    char::from_u32(number)
                }
            }

            fn $name(newer: &mut u32, older: u32) {
                *newer = older.min(*newer);
            }

            #[derive(Clone, Debug, Default, PartialEq, RiakObject)]
            #[riak(crate = self::$path::client, bucket = "jobs", index(both = (id, Reverse(text))))]
            struct Job {
                #[riak(key)]
                id: u64,
                #[riak(index, meta, merge = $name)]
                $name: $path::Count,
                $($deprecated)*
                #[riak(value, merge = immutable)]
                text: String,
            }

            #[derive(Clone, Debug, Default, PartialEq, RiakMap)]
            struct Totals<$lifetime> {
                #[riak(last_write_wins)]
                $name: $path::Count,
                #[riak(skip)]
                label: &$lifetime str,
                $($deprecated)*
                note: String,
            }

            #[derive(Clone, Copy, Debug, PartialEq, RiakTerm)]
            enum Step {
                $name,
                $($deprecated)*
                Old,
            }

            #[derive(Clone, Copy, Debug, PartialEq, RiakTerm)]
            struct Id {
                $($deprecated)*
                $name: $path::Count,
            }

            #[derive(Clone, Copy, Debug, Default, PartialEq, RiakMessage)]
            #[riak(enum)]
            enum Kind {
                #[default]
                Plain = 0,
                $($deprecated)*
                Old = 1,
                $name = 2,
            }

            #[derive(Clone, Debug, PartialEq, RiakMessage)]
            #[riak(oneof)]
            enum Choice {
                #[riak(tag = 5)]
                $path(u32),
                $($deprecated)*
                #[riak(tag = 6)]
                Old(u32),
            }

            #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
            #[riak(crate = self::$path::runtime, code = 232, response = $path::Response, stream, done = $text)]
            struct Query {
                #[riak(tag = 1, default = 7)]
                $name: Option<u32>,
                #[riak(tag = 2, uint32, with = $text)]
                letter: char,
                $($deprecated)*
                #[riak(tag = 3)]
                previous: Option<$path::Response>,
                #[riak(tag = 4, enum, default = $text)]
                kind: Option<Kind>,
            }

            #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
            #[riak(borrowed = EntryRef)]
            struct Entry {
                #[riak(tag = 1)]
                $name: String,
                $($deprecated)*
                #[riak(oneof, tags(5, 6))]
                choice: Option<Choice>,
            }

            #[derive(Clone, Debug, Default, PartialEq, RiakMessage)]
            #[riak(owned = Entry)]
            struct EntryRef<$lifetime> {
                #[riak(tag = 1)]
                $name: &$lifetime str,
                $($deprecated)*
                #[riak(oneof, tags(5, 6))]
                choice: Option<Choice>,
            }

            #[test]
            fn objects_and_maps_have_the_name() {
                let mut job = Job { $name: 3, ..Job::default() };
                let self::$path::client::typed::MergeRule::Function(merge) = <Job as RiakObject>::MERGE else { panic!() };
                merge(&mut job, Job { $name: 2, ..Job::default() });
                assert_eq!(job.$name, 2);
                assert_eq!(check_round_trip([job]), Ok(()));
                assert_eq!(check_map_round_trip([Totals { $name: 3, ..Totals::default() }]), Ok(()));
            }

            #[test]
            fn terms_have_the_name() {
                assert_eq!(Step::$name.to_term(), $text);
                assert_eq!(Id::from_term(&"3".into()).unwrap().to_term(), "3");
            }

            #[test]
            fn messages_have_the_name() {
                let query = Query { letter: 'a', ..Query::default() };
                assert_eq!((query.$name(), query.kind()), (7, Kind::$name));
                assert_eq!(Query::decode(&query.encode_to_vec()).unwrap(), query);
                assert_eq!(Query::OPERATION.response, 233);
                let schema = Schema::new().with::<Query>().print().unwrap();
                assert!(schema.contains(concat!("optional uint32 ", $text, " = 1")), "{}", schema);
                assert!(!schema.contains("r#"), "{}", schema);

                let bytes = b"\x0a\x01a\x28\x03";
                let entry = EntryRef::decode(bytes).unwrap().owned();
                assert_eq!((entry.$name.as_str(), entry.encode_to_vec()), ("a", bytes.to_vec()));
            }
        }
    };
}
