//! [`DataTypeValue`]: the value of a data type in JSON, and the operation that writes it.
//!
//! The fields of a map have the names that Riak's HTTP interface gives them, such as `visits_counter`.

use std::collections::HashSet;

use riak_client::data_type::{Context, MapFieldType};
use riak_client::riak_dt::map_update::FlagOp;
use riak_client::riak_dt::{CounterOp, DtOp, GSetOp, MapEntry, MapField, MapOp, MapUpdate, SetOp};
use riak_client::{Blob, DataType};
use riak_codegen::suggest::did_you_mean;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};

use crate::text::{self, Text};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase", expecting = "a data type, such as {\"counter\":1}")]
pub(crate) enum DataTypeValue {
    Counter(i64),
    Set(Vec<Text>),
    Map(Map<String, Json>),
    GSet(Vec<Text>),
    /// The estimated number of elements.
    Hll(u64),
}

/// The types of a map's fields, with the suffixes of their names in JSON.
const FIELD_TYPES: [(MapFieldType, &str); 5] = [
    (MapFieldType::Counter, "counter"),
    (MapFieldType::Set, "set"),
    (MapFieldType::Register, "register"),
    (MapFieldType::Flag, "flag"),
    (MapFieldType::Map, "map"),
];

impl DataTypeValue {
    /// Converts a node's response; `None` if this program does not know the data type.
    pub(crate) fn of(data: DataType) -> Option<Self> {
        let texts = |elements: Vec<Blob>| elements.into_iter().map(Text).collect();
        Some(match data {
            DataType::Counter(count) => Self::Counter(count),
            DataType::Set(set) => Self::Set(texts(set.elements)),
            DataType::Map(map) => Self::Map(json_fields(&map.entries)),
            DataType::GSet(elements) => Self::GSet(texts(elements)),
            DataType::Hll(count) => Self::Hll(count),
            _ => return None,
        })
    }

    /// Returns the name of the type, as in the property `datatype`.
    pub(crate) fn type_name(&self) -> &'static str {
        match self {
            Self::Counter(_) => "counter",
            Self::Set(_) => "set",
            Self::Map(_) => "map",
            Self::GSet(_) => "gset",
            Self::Hll(_) => "hll",
        }
    }

    /// Reports whether an operation that writes this value increments a counter, so that it must not be made twice.
    pub(crate) fn has_counter(&self) -> bool {
        fn is_in(members: &Map<String, Json>) -> bool {
            members.iter().any(|(name, value)| name.ends_with("_counter") || value.as_object().is_some_and(is_in))
        }
        match self {
            Self::Counter(_) => true,
            Self::Map(members) => is_in(members),
            Self::Set(_) | Self::GSet(_) | Self::Hll(_) => false,
        }
    }

    /// Returns the value without the name of its type.
    pub(crate) fn value(&self) -> Json {
        json!(self)[self.type_name()].take()
    }

    /// Returns the operation that replaces the `current` value by this value, and the context that the operation needs.
    ///
    /// # Errors
    ///
    /// If no operation can do that.
    pub(crate) fn operation(&self, current: Option<DataType>) -> Result<(DtOp, Option<Context>), String> {
        let blobs = |elements: &[Text]| -> Vec<Blob> { elements.iter().map(|Text(element)| element.clone()).collect() };
        let mut op = DtOp::default();
        let mut context = None;
        match self {
            Self::Counter(count) => {
                let current = if let Some(DataType::Counter(current)) = current { current } else { 0 };
                let increment = count.checked_sub(current);
                let increment = increment.ok_or("the counter is too far from this value for one step")?;
                op.counter_op = Some(CounterOp { increment: Some(increment), ..CounterOp::default() });
            }
            Self::Set(elements) => {
                let mut set = SetOp { adds: blobs(elements), ..SetOp::default() };
                if let Some(DataType::Set(current)) = current {
                    set.removes = difference(current.elements, &set.adds);
                    context = current.context;
                }
                op.set_op = Some(set);
            }
            Self::GSet(elements) => {
                let adds = blobs(elements);
                if let Some(DataType::GSet(current)) = current
                    && !difference(current, &adds).is_empty()
                {
                    return Err("this grow-only set has other elements, which nothing can remove".to_owned());
                }
                op.gset_op = Some(GSetOp { adds, ..GSetOp::default() });
            }
            Self::Map(members) => {
                let mut map = map_operation(members)?;
                if let Some(DataType::Map(current)) = current {
                    // Riak applies removals before updates, so that existing fields lose their old values.
                    map.removes = current.entries.into_iter().map(|entry| entry.field).collect();
                    context = current.context;
                }
                if context.is_none() && disables_flag(&map) {
                    context = Some(Context::initial());
                }
                op.map_op = Some(map);
            }
            Self::Hll(_) => {
                return Err("a HyperLogLog cannot be written, since only the number of its elements is known: add \
                            the elements again, with `riak-cli call DtUpdateReq`"
                    .to_owned());
            }
        }
        Ok((op, context))
    }
}

/// Reports whether an operation disables a flag, for which it needs a context, even if the flag is new.
fn disables_flag(map: &MapOp) -> bool {
    let disables = |update: &MapUpdate| update.flag_op == Some(FlagOp::Disable);
    map.updates.iter().any(|update| disables(update) || update.map_op.as_ref().is_some_and(disables_flag))
}

/// Returns the elements that are not in `others`.
fn difference(mut elements: Vec<Blob>, others: &[Blob]) -> Vec<Blob> {
    let others: HashSet<&Blob> = others.iter().collect();
    elements.retain(|element| !others.contains(element));
    elements
}

/// Returns the fields of a map as members of a JSON object.
fn json_fields(entries: &[MapEntry]) -> Map<String, Json> {
    let member = |entry: &MapEntry| {
        let ty = entry.field.r#type;
        let value = match ty {
            MapFieldType::Counter => json!(entry.counter_value.unwrap_or_default()),
            MapFieldType::Set => json!(entry.set_value.iter().cloned().map(Text).collect::<Vec<_>>()),
            MapFieldType::Register => json!(Text(entry.register_value.clone().unwrap_or_default())),
            MapFieldType::Flag => json!(entry.flag_value.unwrap_or_default()),
            MapFieldType::Map => json!(json_fields(&entry.map_value)),
        };
        let suffix = FIELD_TYPES.iter().find(|(field_type, _)| *field_type == ty).map_or("", |(_, suffix)| suffix);
        (format!("{}_{suffix}", text::to_line(&entry.field.name)), value)
    };
    entries.iter().map(member).collect()
}

/// Returns the operation that creates a map with these fields.
fn map_operation(members: &Map<String, Json>) -> Result<MapOp, String> {
    let mut updates = Vec::new();
    for (member, value) in members {
        let (name, suffix) = member.rsplit_once('_').unwrap_or((member, ""));
        let Some((ty, _)) = FIELD_TYPES.iter().find(|(_, name)| *name == suffix) else {
            let hint = did_you_mean(suffix, FIELD_TYPES.map(|(_, suffix)| suffix));
            return Err(format!("the field {member} of the map has no type: its name ends in _{suffix}{hint}"));
        };
        let name = text::from_line(name).map_err(|error| format!("{member}: {error}"))?;
        let invalid = |error: serde_json::Error| format!("{member}: {}", text::json_error(&error));
        let mut update = MapUpdate::new(MapField::new(name, *ty));
        match ty {
            MapFieldType::Counter => {
                let increment = Some(i64::deserialize(value).map_err(invalid)?);
                update.counter_op = Some(CounterOp { increment, ..CounterOp::default() });
            }
            MapFieldType::Set => {
                let elements = Vec::<Text>::deserialize(value).map_err(invalid)?;
                let adds = elements.into_iter().map(|Text(element)| element).collect();
                update.set_op = Some(SetOp { adds, ..SetOp::default() });
            }
            MapFieldType::Register => update.register_op = Some(Text::deserialize(value).map_err(invalid)?.0),
            MapFieldType::Flag if bool::deserialize(value).map_err(invalid)? => update.flag_op = Some(FlagOp::Enable),
            MapFieldType::Flag => update.flag_op = Some(FlagOp::Disable),
            MapFieldType::Map => {
                let fields = value.as_object().ok_or_else(|| format!("{member} is an object, {{…}}, not {value}"))?;
                update.map_op = Some(map_operation(fields)?);
            }
        }
        updates.push(update);
    }
    Ok(MapOp { updates, ..MapOp::default() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maps_round_trip_through_json() {
        let map = json!({"map": {
            "visits_counter": -3,
            "tags_set": ["a", {"base64": "/w=="}],
            "first_name_register": "Ada",
            "paid_flag": true,
            "{\"base64\":\"/w==\"}_map": {"city_register": "Ulm"},
        }});
        let DataTypeValue::Map(read) = serde_json::from_value(map.clone()).unwrap() else { panic!("it is a map") };
        let op = map_operation(&read).unwrap();
        let names: Vec<_> = op.updates.iter().map(|update| (&*update.field.name, update.field.r#type)).collect();
        assert!(
            names.contains(&(b"\xff", MapFieldType::Map)) && names.contains(&(b"first_name", MapFieldType::Register))
        );
        let entry = |update: MapUpdate| MapEntry {
            counter_value: update.counter_op.and_then(|op| op.increment),
            set_value: update.set_op.map_or_default(|op| op.adds),
            register_value: update.register_op,
            flag_value: update.flag_op.map(|op| op == FlagOp::Enable),
            map_value: update.map_op.map_or_default(|op| {
                vec![MapEntry {
                    register_value: op.updates[0].register_op.clone(),
                    ..MapEntry::new(op.updates[0].field.clone())
                }]
            }),
            ..MapEntry::new(update.field)
        };
        let entries: Vec<MapEntry> = op.updates.into_iter().map(entry).collect();
        assert_eq!(json!(DataTypeValue::Map(json_fields(&entries))), map);
    }

    #[test]
    fn errors_name_the_invalid_field() {
        for (wrong, hint) in [
            (json!({"visits": 1}), "the field visits of the map has no type"),
            (json!({"visits_conter": 1}), "did you mean \"counter\"?"),
            (json!({"visits_counter": "1"}), "visits_counter: invalid type"),
            (json!({"a_map": {"b_flag": 1}}), "b_flag: invalid type"),
        ] {
            let error = map_operation(wrong.as_object().unwrap()).unwrap_err();
            assert!(error.contains(hint), "{error}");
        }
    }
}
