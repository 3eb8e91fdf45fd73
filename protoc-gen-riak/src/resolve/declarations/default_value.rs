//! Parses declared defaults from the text in descriptors.

use riak_codegen::model::{Literal, Type};

use crate::escapes::unescape;

/// Parses the default of a field of type `ty`. For an enum, `values` are the names of its values.
///
/// # Errors
///
/// Returns an error message about the default.
pub(crate) fn parse(text: &str, ty: Type, values: &[&str]) -> Result<Literal, String> {
    let literal = match ty {
        Type::Int32 | Type::Sint32 | Type::Sfixed32 => text.parse::<i32>().ok().map(|value| Literal::Int(value.into())),
        Type::Int64 | Type::Sint64 | Type::Sfixed64 => text.parse().ok().map(Literal::Int),
        Type::Uint32 | Type::Fixed32 => text.parse::<u32>().ok().map(|value| Literal::Uint(value.into())),
        Type::Uint64 | Type::Fixed64 => text.parse().ok().map(Literal::Uint),
        Type::Float | Type::Double => text.parse().ok().map(Literal::Float),
        Type::Bool => text.parse().ok().map(Literal::Bool),
        Type::String => Some(Literal::Text(text.to_owned())),
        Type::Bytes => unescape(text).ok().map(Literal::Bytes),
        Type::Enum(_) => values.iter().position(|name| *name == text).map(Literal::Enum),
        Type::Message(_) | Type::Group(_) => None,
    };
    literal.ok_or_else(|| format!("\"{text}\" is no value of the field's type"))
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;
    use riak_codegen::model::EnumId;

    #[test]
    fn defaults_of_numeric_types_are_parsed() {
        assert_eq!(parse("-5", Type::Sint64, &[]), Ok(Literal::Int(-5)));
        assert_eq!(parse("4294967291", Type::Uint32, &[]), Ok(Literal::Uint(4_294_967_291)));
        assert!(parse("4294967291", Type::Int32, &[]).is_err());
        assert_eq!(parse("-inf", Type::Float, &[]), Ok(Literal::Float(f64::NEG_INFINITY)));
        assert_eq!(parse("1.5e3", Type::Double, &[]), Ok(Literal::Float(1500.0)));
        assert_matches!(parse("nan", Type::Double, &[]), Ok(Literal::Float(nan)) if nan.is_nan());
        assert_eq!(parse("true", Type::Bool, &[]), Ok(Literal::Bool(true)));
    }

    #[test]
    fn defaults_of_enums_and_texts_are_parsed() {
        let ty = Type::Enum(EnumId(0));
        assert_eq!(parse("B", ty, &["A", "B"]), Ok(Literal::Enum(1)));
        assert!(parse("C", ty, &["A", "B"]).unwrap_err().contains("\"C\""));
        assert_eq!(parse("a\\n", Type::String, &[]), Ok(Literal::Text("a\\n".to_owned())));
        assert_eq!(
            parse(r#"a\n\"\\\001\x7f\377"#, Type::Bytes, &[]),
            Ok(Literal::Bytes(vec![b'a', b'\n', b'"', b'\\', 1, 0x7f, 0xff]))
        );
    }
}
