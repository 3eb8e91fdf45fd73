//! Checks the defaults of fields, and converts them to text, because descriptors store all defaults as text.

use riak_codegen::suggest::nearest;

use super::Describer;
use crate::descriptor::field_descriptor_proto::Type;
use crate::escapes::escape_bytes;
use crate::features::FieldPresence;
use crate::source::ast::{Field, Label, Syntax, Value, ValueKind, scalar_name};
use crate::source::types::{EnumInfo, FieldInfo, ValueType};
use crate::suggestions::SuggestionBudget;

/// The largest number of values that an error message lists.
const MAX_LISTED_VALUES: usize = 8;

impl Describer<'_> {
    pub(super) fn check_default(&mut self, field: &Field, info: &FieldInfo<'_>) {
        let Some((value, span)) = &field.default else {
            return;
        };
        let name = &field.name.text;
        let is_invalid_text = matches!(&value.kind, ValueKind::Text(bytes) if str::from_utf8(bytes).is_err());
        let reason = match info.ty {
            _ if self.syntax == Syntax::Proto3 => {
                format!("proto3 has no defaults: leave that of `{name}` out, absent means zero")
            }
            _ if info.label == Label::Repeated => {
                format!("`{name}` is repeated and has no default: leave it out")
            }
            // A member of a oneof has presence, whichever feature it inherits.
            _ if info.features.presence == FieldPresence::Implicit && field.oneof.is_none() => {
                format!("`{name}` has implicit presence and no default: leave it out, absent means zero")
            }
            ValueType::Message(_) | ValueType::Group(_) => {
                format!("`{name}` is a message and has no default: leave it out")
            }
            ValueType::Enum(id) => return self.check_enum_default(name, id, value),
            ValueType::Scalar(Type::String) if is_invalid_text => {
                format!("the default of `{name}` is not UTF-8 text, as a string has to be: correct it, or use `bytes`")
            }
            ValueType::Scalar(scalar) => {
                if let Some(requirement) = expected_values(scalar, value) {
                    let ty = scalar_name(scalar);
                    let message = format!("the default of `{name}` does not fit its type `{ty}`: write {requirement}");
                    self.error(value.span, message);
                }
                return;
            }
            ValueType::Unknown => return,
        };
        self.error(*span, reason);
    }

    fn check_enum_default(&mut self, name: &str, id: usize, value: &Value) {
        let declared = &self.types.enums[id];
        let ValueKind::Ident { negative: false, text } = &value.kind else {
            let message = format!(
                "the default of `{name}` does not fit its type: write the name of a value of `{}`",
                declared.full_name
            );
            return self.error(value.span, message);
        };
        if declared.number(text).is_none() && !self.types.may_be_unparsed(self.unit, text) {
            self.error(value.span, unknown_value(declared, text, &self.types.suggestions));
        }
    }
}

/// Returns the error message for a name that is not a value of an enum.
pub(super) fn unknown_value(declared: &EnumInfo<'_>, name: &str, suggestions: &SuggestionBudget) -> String {
    let names = declared.ast.values.iter().map(|known| known.name.text.as_str());
    let error = format!("the enum `{}` has no value `{name}`", declared.full_name);
    match suggestions.search(|| nearest(name, names.clone())) {
        Some(similar) => format!("{error}: did you mean `{similar}`?"),
        None if names.len() <= MAX_LISTED_VALUES => {
            format!("{error}: write one of `{}`", names.collect::<Vec<_>>().join("`, `"))
        }
        None => error,
    }
}

/// If a value does not fit a type, returns a description of the values that do.
pub(super) fn expected_values(scalar: Type, value: &Value) -> Option<&'static str> {
    let integer = |low: i128, high: i128| value.integer().is_some_and(|value| low <= value && value <= high);
    // Like `protoc`, rejects `-0` as well.
    let unsigned = |high: i128| !matches!(value.kind, ValueKind::Int { negative: true, .. }) && integer(0, high);
    let (fits, requirement) = match scalar {
        Type::Int32 | Type::Sint32 | Type::Sfixed32 => {
            (integer(i32::MIN.into(), i32::MAX.into()), "an integer of 32 bits")
        }
        Type::Int64 | Type::Sint64 | Type::Sfixed64 => {
            (integer(i64::MIN.into(), i64::MAX.into()), "an integer of 64 bits")
        }
        Type::Uint32 | Type::Fixed32 => (unsigned(u32::MAX.into()), "an integer of 32 bits that is not negative"),
        Type::Uint64 | Type::Fixed64 => (unsigned(u64::MAX.into()), "an integer of 64 bits that is not negative"),
        Type::Bool => {
            let fits = matches!(&value.kind, ValueKind::Ident { text, .. } if text == "true" || text == "false");
            (fits, "`true` or `false`")
        }
        Type::Float | Type::Double => {
            let fits = match &value.kind {
                ValueKind::Int { .. } | ValueKind::Float(_) => true,
                ValueKind::Ident { text, .. } => text == "inf" || text == "nan",
                _ => false,
            };
            (fits, "a number, `inf` or `nan`")
        }
        _ => (matches!(value.kind, ValueKind::Text(_)), "a text in quotes"),
    };
    (!fits).then_some(requirement)
}

/// Returns the text of a default. The default must fit its type.
pub(super) fn default_text(ty: ValueType, value: &Value) -> String {
    match (&value.kind, ty) {
        (ValueKind::Text(bytes), ValueType::Scalar(Type::Bytes)) => escape_bytes(bytes),
        (ValueKind::Text(bytes), _) => String::from_utf8_lossy(bytes).into_owned(),
        (_, ValueType::Scalar(Type::Double)) => {
            let value = value.as_f64();
            format_shortest(value, [15, 17], |text| text.parse() == Ok(value))
        }
        (_, ValueType::Scalar(Type::Float)) => {
            let value = value.as_f32();
            format_shortest(f64::from(value), [6, 9], |text| text.parse() == Ok(value))
        }
        (ValueKind::Ident { text, .. }, _) => text.clone(),
        (ValueKind::Int { negative, magnitude }, _) => {
            let sign = if *negative && *magnitude != 0 { "-" } else { "" };
            format!("{sign}{magnitude}")
        }
        (ValueKind::Float(value), _) => value.to_string(),
        (ValueKind::Message(_) | ValueKind::List(_), _) => String::new(),
    }
}

/// Formats a number with the smaller of two digit counts if the result is exact, and otherwise with the larger.
fn format_shortest(value: f64, digits: [usize; 2], is_same: impl Fn(&str) -> bool) -> String {
    if value.is_nan() {
        return "nan".to_owned();
    }
    if value.is_infinite() {
        return if value < 0.0 { "-inf" } else { "inf" }.to_owned();
    }
    let short = format_general(value, digits[0]);
    if is_same(&short) { short } else { format_general(value, digits[1]) }
}

/// Formats a number with up to `digits` significant digits, like C's `%g`: with an exponent if the number is very small
/// or large.
fn format_general(value: f64, digits: usize) -> String {
    let scientific = format!("{value:.*e}", digits - 1);
    let Some((mantissa, exponent)) = scientific.split_once('e') else {
        return scientific;
    };
    let exponent: i32 = exponent.parse().unwrap_or_default();
    let precision = i32::try_from(digits).unwrap_or(i32::MAX);
    if exponent < -4 || exponent >= precision {
        let sign = if exponent < 0 { '-' } else { '+' };
        return format!("{}e{sign}{:02}", trim_zeros(mantissa), exponent.abs());
    }
    let decimals = usize::try_from(precision - 1 - exponent).unwrap_or_default();
    trim_zeros(&format!("{value:.decimals$}")).to_owned()
}

fn trim_zeros(number: &str) -> &str {
    if number.contains('.') { number.trim_end_matches('0').trim_end_matches('.') } else { number }
}
