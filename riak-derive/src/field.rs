//! Conversion of one member of a message or oneof to a field of the model.
//!
//! Invariant: the wire type of the resulting field fits its Rust type, as far as tokens can tell.

use proc_macro2::Span;
use quote::ToTokens;
use riak_codegen::model::{BytesType, Docs, Field, Kind, Literal, Presence, Schema, Type};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{Attribute, Ident, Lit};

use crate::attributes::Attributes;
use crate::errors::Errors;
use crate::names::all_names;
use crate::numbers::FieldNumbers;
use crate::requirements::Requirements;
use crate::targets::HOW_TO_STORE_A_MESSAGE;
use crate::types::{self, Container, RustType, Shape, Value, rust_type, type_name, wire_type};

/// A member of a struct, or a variant of a oneof.
pub(crate) struct Member<'m> {
    /// The Rust name: an identifier, or the index in a tuple struct.
    pub(crate) rust_name: String,
    pub(crate) ident: Option<&'m Ident>,
    pub(crate) ty: &'m syn::Type,
    /// The attributes of Rust itself, such as comments and `#[deprecated]`.
    pub(crate) rust_attributes: &'m [syn::Attribute],
    pub(crate) attributes: &'m Attributes,
}

impl Member<'_> {
    /// Returns the span of the member, for errors.
    pub(crate) fn span(&self) -> Span {
        self.ident.map_or_else(|| self.ty.span(), Ident::span)
    }

    /// Returns the tokens of the member, for errors.
    pub(crate) fn tokens(&self) -> &dyn ToTokens {
        match self.ident {
            Some(ident) => ident,
            None => self.ty,
        }
    }

    /// Returns the protobuf name: the value of `rename`, or else the Rust name.
    pub(crate) fn name(&self, errors: &mut Errors) -> String {
        if let Some(rename) = self.attributes.get("rename") {
            return errors.handle(rename.name("rename = \"name\"", false)).unwrap_or_default();
        }
        self.ident.map_or_else(|| format!("field_{}", self.rust_name), |ident| ident.unraw().to_string())
    }

    /// Returns the field number: the value of `tag`, or else the next number in sequence.
    fn number(&self, name: &str, numbers: &mut FieldNumbers, errors: &mut Errors) -> u32 {
        match self.attributes.get("tag") {
            Some(tag) => {
                let Some(number) = errors.handle(tag.number::<u32>("tag = 3")) else { return 0 };
                numbers.claim(number, name, tag, errors);
                number
            }
            None if numbers.are_automatic => numbers.claim_next(name, self.tokens(), errors),
            None => {
                let suggestion = numbers.suggestion();
                let advice = if numbers.are_in_oneof {
                    "; the message that contains the oneof also lists the number, in `tags(…)`"
                } else {
                    ", or `#[riak(skip)]` to leave it off the wire, or `#[riak(auto_tags)]` at the type to number all \
                     fields"
                };
                let text = format!("`{name}` has no field number: write `#[riak(tag = {suggestion})]`{advice}");
                errors.add_at_span(self.span(), text);
                numbers.claim(suggestion, name, self.tokens(), &mut Errors::default());
                suggestion
            }
        }
    }

    /// Converts the member to a field. Returns `None` if it has errors.
    pub(crate) fn field(
        &self,
        requirements: &mut Requirements<'_>,
        numbers: &mut FieldNumbers,
        errors: &mut Errors,
    ) -> Option<Field> {
        let name = self.name(errors);
        numbers.claim_name(&name, self.tokens(), errors);
        let number = self.number(&name, numbers, errors);
        let with = self.attributes.get("with").and_then(|with| errors.handle(with.path("with = \"module\"")));
        let shape = errors.handle(self.shape(with.is_some()))?;
        let ty = self.value_type(&shape.value, with.is_some(), errors)?;
        let presence = self.presence(&shape, ty, errors)?;
        let kind = self.kind(&shape, ty, presence, errors);
        let is_vec = matches!(types::last_name(shape.value.ty).as_deref(), Some("Vec" | "Box" | "Cow"));
        let bytes = if ty == Type::Bytes && is_vec { BytesType::Vec } else { BytesType::Blob };
        let mut field = Field {
            rust_name: self.rust_name.clone(),
            kind,
            boxed: shape.value.boxed,
            bytes,
            docs: docs(self.rust_attributes),
            deprecated: self.rust_attributes.iter().any(|attribute| attribute.path().is_ident("deprecated")),
            ..Field::new(&name, number, ty, presence)
        };
        field.default = self.default(&mut field, &shape, requirements, errors);
        if let Some(module) = with {
            field.with = requirements.add_foreign(&module, &field, shape.value.ty, errors);
        } else if matches!(ty, Type::Message(_) | Type::Group(_)) {
            requirements.add_message(&shape.value);
        } else if matches!(ty, Type::Enum(_)) {
            requirements.add_enum(&shape.value, presence);
        }
        Some(field)
    }

    /// Splits the type into container and value. A module that converts to bytes or text gets a `Vec<u8>` as a whole. A
    /// module that converts to numbers gets each byte.
    fn shape(&self, foreign: bool) -> syn::Result<Shape<'_>> {
        let is_delimited = ["bytes", "string"].iter().any(|name| self.attributes.get(name).is_some());
        if foreign && is_delimited && types::is_byte_list(self.ty) {
            return Ok(Shape { container: Container::None, value: types::value(self.ty, foreign)? });
        }
        Shape::of(self.ty, foreign)
    }

    /// Returns the wire type of a single value. Records an error if it does not fit the Rust type.
    fn value_type(&self, value: &Value<'_>, foreign: bool, errors: &mut Errors) -> Option<Type> {
        let inferred = value.rust.wire_types()[0];
        let explicit = self.attributes.wire_type(errors);
        let is_message =
            explicit.map_or(value.rust == RustType::Other, |(name, _)| matches!(name, "message" | "group"));
        if value.boxed && !is_message {
            errors.add(value.ty, "only a message can be in a `Box`: leave it out");
            return None;
        }
        match explicit {
            Some(("message" | "group", span)) if foreign => {
                let text = "`with` does not read a nested message: leave `with` out, and give the field a type that \
                            derives `RiakMessage`";
                errors.add_at_span(span, text);
                None
            }
            Some(("enum", span)) if foreign => {
                errors.add_at_span(span, "a module converts to a number, `bytes` or `string`: write one of these");
                None
            }
            Some((name, _)) if foreign => Some(wire_type(name)),
            None if foreign => {
                let text = "`with` needs the wire type that the module converts to: such as `uint64` or `bytes`";
                errors.add(&self.attributes.get("with"), text);
                None
            }
            // `message` is needed for a message that has the name of a known type, such as `String`. Tokens do not
            // distinguish that message from a scalar, so the error for a scalar comes from the trait `Message`.
            Some((name @ ("message" | "group" | "enum"), _)) => Some(wire_type(name)),
            Some((name, _)) if value.rust.wire_types().contains(&name) => Some(wire_type(name)),
            Some((name, span)) => {
                let allowed = value.rust.wire_types().join("` or `");
                errors.add_at_span(
                    span,
                    format!(
                        "`{name}` is encoded from `{}`, not from this type: write `{allowed}`, or leave the wire \
                         type out",
                        rust_type(name)
                    ),
                );
                None
            }
            None if value.rust == RustType::Other => Some(wire_type("message")),
            None => Some(wire_type(inferred)),
        }
    }

    /// Returns the kind of the field, such as a timeout or a context.
    fn kind(&self, shape: &Shape<'_>, ty: Type, presence: Presence, errors: &mut Errors) -> Kind {
        let kinds = [
            ("secret", Kind::Secret, true, ""),
            (
                "timeout",
                Kind::Millis,
                presence.is_singular() && ty.is_integer(),
                "an integer: the milliseconds that the server may take",
            ),
            (
                "context",
                Kind::Context,
                presence == Presence::Explicit && ty == Type::Bytes,
                "an `Option` of bytes: what a read gave",
            ),
            (
                "bucket_type",
                Kind::BucketType,
                presence.is_singular() && ty == Type::Bytes,
                "bytes: the name of a bucket type",
            ),
        ];
        // Schemas allow this kind only for singular fields.
        let is_quorum = shape.value.rust == RustType::Quorum && presence.is_singular();
        let inferred = if is_quorum { Kind::Quorum } else { Kind::Plain };
        let mut chosen = inferred;
        for (name, kind, fits, needs) in kinds {
            if !self.attributes.flag(name, errors) {
                continue;
            }
            let entry = self.attributes.get(name);
            if chosen != inferred {
                errors.add(&entry, format!("a field can have only one special meaning: leave `{name}` out"));
            } else if !fits || (self.attributes.get("with").is_some() && kind != Kind::Secret) {
                errors.add(&entry, format!("`{name}` needs {needs}"));
            }
            chosen = kind;
        }
        chosen
    }

    fn presence(&self, shape: &Shape<'_>, ty: Type, errors: &mut Errors) -> Option<Presence> {
        let is_packed = self.attributes.flag("packed", errors);
        let is_implicit = self.attributes.flag("implicit", errors);
        let is_message = matches!(ty, Type::Message(_) | Type::Group(_));
        let is_repeated = matches!(shape.container, Container::Vec);
        if is_packed && (!is_repeated || is_message || matches!(ty, Type::String | Type::Bytes)) {
            let text = "only a `Vec` of numbers, bools or enums can be packed: leave `packed` out";
            errors.add(&self.attributes.get("packed"), text);
        }
        if is_implicit && (is_message || !matches!(shape.container, Container::None)) {
            let text = "`implicit` is for a bare number, text, bytes or enum: leave it out";
            errors.add(&self.attributes.get("implicit"), text);
        }
        if let Some(key) = self.attributes.get("key").filter(|_| !matches!(shape.container, Container::Map(_))) {
            if key.has_value() {
                errors.add(key, "`key` is the wire type of a map's keys, and this is not a map: remove it");
            } else {
                errors.add(
                    key,
                    format!("`key` without a value is an attribute of `RiakObject`: {HOW_TO_STORE_A_MESSAGE}"),
                );
            }
        }
        if ty == wire_type("group") && matches!(shape.container, Container::Map(_)) {
            errors.add_at_span(self.span(), "a map's values cannot be groups: leave `group` out");
        }
        if let Container::Map(key) = &shape.container {
            return Some(Presence::Map { key: self.key(key, errors)? });
        }
        Some(if is_implicit { Presence::Implicit } else { shape.container.presence(is_packed) })
    }

    /// Returns the type of a map's keys.
    fn key(&self, key: &Value<'_>, errors: &mut Errors) -> Option<Type> {
        let fits = |name: &str| !matches!(name, "float" | "double" | "bytes" | "message" | "group" | "enum");
        let explicit = self.attributes.get("key");
        let name = match explicit {
            Some(entry) => errors.handle(entry.word("key = sint32"))?.unraw().to_string(),
            None => key.rust.wire_types()[0].to_owned(),
        };
        if !fits(&name) || key.boxed || !key.rust.wire_types().contains(&name.as_str()) {
            let allowed: Vec<&str> = key.rust.wire_types().iter().copied().filter(|name| fits(name)).collect();
            let text = if allowed.is_empty() || key.rust == RustType::Other || key.boxed {
                "a map's keys are integers, bools or `String`s".to_owned()
            } else {
                format!("keys of this type are written as `{}`", allowed.join("` or `"))
            };
            match explicit {
                Some(entry) => errors.add(entry, text),
                None => errors.add(key.ty, text),
            }
            return None;
        }
        Some(wire_type(&name))
    }

    /// Returns the declared default, which the getter returns for an absent field.
    fn default(
        &self,
        field: &mut Field,
        shape: &Shape<'_>,
        requirements: &mut Requirements<'_>,
        errors: &mut Errors,
    ) -> Option<Literal> {
        let entry = self.attributes.get("default")?;
        if !matches!(shape.container, Container::Option) || self.ident.is_none() {
            errors.add(entry, "a default is the value of an absent field: it needs a named member of type `Option`");
            return None;
        }
        if self.attributes.get("with").is_some() || matches!(field.ty, Type::Message(_) | Type::Group(_)) {
            errors.add(entry, "only a number, a bool, text, bytes or an enum has a default: leave it out");
            return None;
        }
        if matches!(field.ty, Type::Enum(_)) {
            let variant = errors.handle(entry.word("default = \"Variant\""))?;
            field.ty = Type::Enum(requirements.add_enum_value(shape.value.ty, &variant, errors));
            return Some(Literal::Enum(0));
        }
        // In prost, an enum field is an `i32` whose default is the name of a variant.
        let enum_hint = if field.ty == Type::Int32 { "; for a variant of an enum, write its number" } else { "" };
        let Some(literal) = entry.literal() else {
            let example = match field.ty {
                Type::String | Type::Bytes => "\"text\"",
                Type::Bool => "true",
                _ => "7",
            };
            let text = format!("`default` needs a literal of the field's type, as in `default = {example}`{enum_hint}");
            errors.add(entry, text);
            return None;
        };
        let parsed = default_value(field.ty, &literal);
        if parsed.is_none() {
            errors.add(
                &literal,
                format!("this is not a valid `{}`: write a value of the field's type{enum_hint}", type_name(field.ty)),
            );
        }
        parsed
    }
}

/// Collects the names that occur in a member's type, and in the path of the module that converts the member.
pub(crate) fn collect_names(ty: &syn::Type, attributes: &Attributes, names: &mut Vec<String>) {
    all_names(ty.to_token_stream(), names);
    // Errors in the attribute are reported by the code that emits the conversion.
    let module = attributes.get("with").and_then(|with| with.path("").ok());
    all_names(module.to_token_stream(), names);
}

/// Returns the default of a field as text, such as `10`, `"guest"` with its quotation marks, or the name of a variant.
pub(crate) fn default_text(schema: &Schema, field: &Field, default: &Literal) -> String {
    match default {
        Literal::Int(value) => value.to_string(),
        Literal::Uint(value) => value.to_string(),
        Literal::Bool(value) => value.to_string(),
        Literal::Float(value) if value.is_nan() => "nan".to_owned(),
        Literal::Float(value) => format!("{value:?}"),
        Literal::Text(value) => format!("{value:?}"),
        Literal::Bytes(value) => format!("\"{}\"", value.escape_ascii()),
        Literal::Enum(index) => match field.ty {
            Type::Enum(id) => schema.enumeration(id).values[*index].rust_name.clone(),
            _ => String::new(),
        },
    }
}

/// Parses the default of a type, given as a literal of that type or as a string.
fn default_value(ty: Type, literal: &Lit) -> Option<Literal> {
    let text = match literal {
        Lit::Str(text) => text.value(),
        Lit::Int(number) => number.base10_digits().to_owned(),
        Lit::Float(number) => number.base10_digits().to_owned(),
        Lit::Bool(value) => value.value.to_string(),
        Lit::ByteStr(bytes) if ty == Type::Bytes => return Some(Literal::Bytes(bytes.value())),
        _ => return None,
    };
    match ty {
        Type::Int32 | Type::Sint32 | Type::Sfixed32 => text.parse::<i32>().ok().map(|value| Literal::Int(value.into())),
        Type::Int64 | Type::Sint64 | Type::Sfixed64 => text.parse().ok().map(Literal::Int),
        Type::Uint32 | Type::Fixed32 => text.parse::<u32>().ok().map(|value| Literal::Uint(value.into())),
        Type::Uint64 | Type::Fixed64 => text.parse().ok().map(Literal::Uint),
        Type::Float | Type::Double => {
            let value: f64 = text.parse().ok()?;
            #[expect(clippy::cast_possible_truncation, reason = "the emitter rounds the value in the same way")]
            let is_finite = if ty == Type::Float { (value as f32).is_finite() } else { value.is_finite() };
            // Reject finite numbers that overflow to infinity. NaN and an intended infinity are written without digits.
            let fits = is_finite || !text.contains(|digit: char| digit.is_ascii_digit());
            fits.then_some(Literal::Float(value))
        }
        Type::Bool => text.parse().ok().map(Literal::Bool),
        Type::String => matches!(literal, Lit::Str(_)).then_some(Literal::Text(text)),
        Type::Bytes => matches!(literal, Lit::Str(_)).then(|| Literal::Bytes(text.into_bytes())),
        Type::Enum(_) | Type::Message(_) | Type::Group(_) => None,
    }
}

/// Returns the doc comment of an item as a schema comment.
pub(crate) fn docs(attributes: &[Attribute]) -> Docs {
    let mut lines = Vec::new();
    for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident("doc")) {
        if let syn::Meta::NameValue(value) = &attribute.meta
            && let syn::Expr::Lit(literal) = &value.value
            && let Lit::Str(text) = &literal.lit
        {
            let text = text.value();
            lines.extend(text.split('\n').map(|line| line.strip_prefix(' ').unwrap_or(line).trim_end().to_owned()));
        }
    }
    Docs { lines }
}
