//! Encodes messages from JSON in the form that [`json`](crate::json) writes: numbers, texts, names of enum values and
//! quorums, lists and objects. Bytes are a text, or an object with the member `base64` or `hex`. A number may be
//! in quotes, as protobuf's JSON writes those of 64 bits.

use riak_codegen::model::{Field, Kind, MessageId, Presence, Type};
use riak_codegen::suggest::did_you_mean;
use riak_runtime::{Quorum, varint};
use serde_json::Value as Json;

use crate::json::read_bytes;
use crate::protocol::Protocol;
use crate::quote;
use crate::wire::{Raw, put};

impl Protocol {
    /// Encodes a message.
    ///
    /// ```
    /// use riak_dynamic::protocol::riak;
    /// use serde_json::json;
    ///
    /// let get = riak().message("RpbGetReq")?;
    /// assert_eq!(riak().encode(get, &json!({"bucket": "b", "key": "k"}))?, b"\x0a\x01b\x12\x01k");
    /// let error = riak().encode(get, &json!({"bucket": "b"})).unwrap_err();
    /// assert_eq!(error, "RpbGetReq needs the field key");
    /// # Ok::<(), String>(())
    /// ```
    ///
    /// # Errors
    ///
    /// If the message has no such field, a value has another type, or a required field is missing.
    pub fn encode(&self, id: MessageId, json: &Json) -> Result<Vec<u8>, String> {
        let message = self.schema.message(id);
        let name = &message.full_name;
        let members = json.as_object().ok_or_else(|| format!("{name} is an object, {{…}}, not {}", quoted(json)))?;
        let mut body = Vec::new();
        for (member, value) in members.iter().filter(|(_, value)| !value.is_null()) {
            let Some(field) = message.fields.iter().find(|field| field.name == *member) else {
                let suggestion = did_you_mean(member, message.fields.iter().map(|field| &*field.name));
                return Err(format!("{name} has no field {}{suggestion}", quote::argument(member)));
            };
            self.put_field(field, value, &mut body)?;
        }
        let is_missing =
            |field: &&Field| field.presence == Presence::Required && members.get(&field.name).is_none_or(Json::is_null);
        match message.fields.iter().find(is_missing) {
            Some(field) => Err(format!("{name} needs the field {}", field.name)),
            None => Ok(body),
        }
    }

    /// Writes all values of a field.
    pub(crate) fn put_field(&self, field: &Field, json: &Json, out: &mut Vec<u8>) -> Result<(), String> {
        let mismatch = |expected: &str| Err(format!("{} is {expected}, not {}", field.name, quoted(json)));
        match field.presence {
            Presence::Repeated { .. } => match json.as_array() {
                Some(values) => values.iter().try_for_each(|value| self.put_value(field, field.number, value, out)),
                None => mismatch("a list, […]"),
            },
            Presence::Map { key } => {
                let Some(members) = json.as_object() else { return mismatch("an object, {…}") };
                let key = Field { ty: key, kind: Kind::Plain, ..field.clone() };
                for (name, value) in members {
                    // The names in a JSON object are texts. A key of another type is parsed from the text.
                    let name = if key.ty == Type::String { None } else { serde_json::from_str(name).ok() }
                        .unwrap_or_else(|| Json::from(&**name));
                    let mut entry = Vec::new();
                    self.put_value(&key, 1, &name, &mut entry)?;
                    self.put_value(field, 2, value, &mut entry)?;
                    put(field.number, Raw::Delimited(&entry), out);
                }
                Ok(())
            }
            _ => self.put_value(field, field.number, json, out),
        }
    }

    fn put_value(&self, field: &Field, number: u32, json: &Json, out: &mut Vec<u8>) -> Result<(), String> {
        let mismatch = |expected: &str| format!("{} is {expected}, not {}", field.name, quoted(json));
        let whole_number = |min: i128, max: i128| {
            let quoted = json.as_str().and_then(|text| text.parse().ok());
            let value = json.as_i64().map(i128::from).or(json.as_u64().map(i128::from)).or(quoted);
            value
                .filter(|value| (min..=max).contains(value))
                .ok_or_else(|| mismatch(&format!("a number from {min} to {max}, without a fraction")))
        };
        let float = || match json.as_str() {
            None => json.as_f64(),
            Some("NaN") => Some(f64::NAN),
            Some("Infinity") => Some(f64::INFINITY),
            Some("-Infinity") => Some(f64::NEG_INFINITY),
            Some(text) => text.parse().ok().filter(|value: &f64| value.is_finite()),
        };
        // The casts lose nothing, because each value has been checked against the range of its type.
        #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "as protobuf encodes numbers")]
        let value = match field.ty {
            Type::Message(id) => {
                put(number, Raw::Delimited(&self.encode(id, json)?), out);
                return Ok(());
            }
            Type::Group(id) => {
                put(number, Raw::Group(&self.encode(id, json)?), out);
                return Ok(());
            }
            Type::String | Type::Bytes => {
                let bytes = read_bytes(json).map_err(|error| format!("{}: {error}", field.name))?;
                let bytes = bytes.ok_or_else(|| mismatch("a text or {\"base64\":\"…\"}"))?;
                put(number, Raw::Delimited(&bytes), out);
                return Ok(());
            }
            Type::Float => {
                let value = float().ok_or_else(|| mismatch("a number"))?;
                // Parsed from the digits, because a cast would round a second time.
                let nearest: f32 = value.to_string().parse().map_err(|_| mismatch("a number"))?;
                if value.is_finite() && nearest.is_infinite() {
                    return Err(mismatch("a number in the range of a float"));
                }
                Raw::Fixed32(nearest.to_bits())
            }
            Type::Double => Raw::Fixed64(float().ok_or_else(|| mismatch("a number"))?.to_bits()),
            Type::Bool => Raw::Varint(json.as_bool().ok_or_else(|| mismatch("true or false"))?.into()),
            Type::Enum(id) if json.is_string() => {
                let values = &self.schema.enumeration(id).values;
                let value = values.iter().find(|value| *value.name == *json).ok_or_else(|| {
                    mismatch(&values.iter().map(|value| &*value.name).collect::<Vec<_>>().join(" or "))
                })?;
                Raw::Varint(i64::from(value.number).cast_unsigned())
            }
            Type::Uint32 if field.kind == Kind::Quorum && json.is_string() => {
                let quorum = match json.as_str() {
                    Some("one") => Quorum::ONE,
                    Some("quorum") => Quorum::QUORUM,
                    Some("all") => Quorum::ALL,
                    Some("default") => Quorum::DEFAULT,
                    number => {
                        let replicas = number.and_then(|number| number.parse().ok());
                        Quorum(replicas.ok_or_else(|| mismatch("one, quorum, all or a number of replicas"))?)
                    }
                };
                Raw::Varint(quorum.0.into())
            }
            Type::Enum(_) | Type::Int32 => Raw::Varint(whole_number(i32::MIN.into(), i32::MAX.into())? as u64),
            Type::Int64 => Raw::Varint(whole_number(i64::MIN.into(), i64::MAX.into())? as u64),
            Type::Uint32 => Raw::Varint(whole_number(0, u32::MAX.into())? as u64),
            Type::Uint64 => Raw::Varint(whole_number(0, u64::MAX.into())? as u64),
            Type::Sint32 => Raw::Varint(varint::zigzag64(whole_number(i32::MIN.into(), i32::MAX.into())? as i64)),
            Type::Sint64 => Raw::Varint(varint::zigzag64(whole_number(i64::MIN.into(), i64::MAX.into())? as i64)),
            Type::Fixed32 => Raw::Fixed32(whole_number(0, u32::MAX.into())? as u32),
            Type::Sfixed32 => Raw::Fixed32(whole_number(i32::MIN.into(), i32::MAX.into())? as u32),
            Type::Fixed64 => Raw::Fixed64(whole_number(0, u64::MAX.into())? as u64),
            Type::Sfixed64 => Raw::Fixed64(whole_number(i64::MIN.into(), i64::MAX.into())? as u64),
        };
        put(number, value, out);
        Ok(())
    }
}

/// Returns a value as an error quotes it.
fn quoted(json: &Json) -> String {
    quote::argument(&json.to_string()).into_owned()
}

#[cfg(test)]
mod tests {
    use riak_codegen::model::{Field, Presence, Type};
    use serde_json::json;

    use crate::json::{Binary, object};
    use crate::protocol::riak;

    #[test]
    fn numbers_may_be_in_quotes() {
        let encode = |message, json| riak().encode(riak().message(message).unwrap(), &json);
        for (message, field, number) in [
            ("TsCell", "sint64_value", json!(i64::MIN)),
            ("TsCell", "double_value", json!(1.5)),
            ("DtValue", "hll_value", json!(u64::MAX)),
            ("RpbBucketProps", "n_val", json!(3)),
            ("RpbBucketProps", "r", json!(2)),
        ] {
            let quoted = encode(message, json!({ field: number.to_string() })).unwrap();
            assert_eq!(quoted, encode(message, json!({ field: number })).unwrap(), "{field}");
        }
        for wrong in ["", "1.5", "one", "9223372036854775808"] {
            assert!(encode("TsCell", json!({ "sint64_value": wrong })).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_float_is_rounded_once() {
        let field = Field::new("score", 1, Type::Float, Presence::Explicit);
        for value in [json!(7.038_531e-26), json!("7.038531e-26")] {
            let mut bytes = Vec::new();
            riak().put_field(&field, &value, &mut bytes).unwrap();
            assert_eq!(bytes[1..], 0x15ae_43fd_u32.to_le_bytes());
        }
    }

    #[test]
    fn doubles_round_trip() {
        let cell = riak().message("TsCell").unwrap();
        for value in [json!(31.245_270_191_439_438), json!(-0.0), json!("Infinity"), json!("-Infinity"), json!("NaN")] {
            let value = json!({ "double_value": value });
            let bytes = riak().encode(cell, &value).unwrap();
            assert_eq!(object(&riak().read(cell, &bytes), Binary::Hex), value);
        }
        assert!(riak().encode(cell, &json!({ "double_value": "much" })).is_err());
    }
}
