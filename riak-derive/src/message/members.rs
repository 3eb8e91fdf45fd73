//! Translates the members of a struct to a protobuf message, as the generator's model has it.
//!
//! A *member* is what Rust calls a field. Here, *field* always means a protobuf field. The attributes of a member decide
//! what it becomes:
//!
//! | member                                             | in the message                                  |
//! |----------------------------------------------------|-------------------------------------------------|
//! | `#[riak(tag = 1)] id: u32`                         | a field                                         |
//! | `#[riak(oneof, tags(4, 5))] by: Option<Payment>`   | a oneof, whose fields `Payment` declares        |
//! | `#[riak(unknown)] rest: UnknownFields`             | the place for fields that the struct lacks      |
//! | `#[riak(skip)] hits: u32`                          | nothing                                         |
//!
//! After an error, the translation goes on with the next member, so that the user sees all errors at once.

use proc_macro2::TokenStream;
use riak_codegen::model::{Message, Schema, SeparateOneof};
use syn::parse::Parse;
use syn::{Fields, Ident, LitInt, Token};

use super::{DerivedMessage, MemberIndex, UNIQUE_KINDS};
use crate::attributes::Attributes;
use crate::context::Context;
use crate::errors::Errors;
use crate::field::{self, Member};
use crate::numbers::{FieldNumbers, Reservations, explicit_numbers};
use crate::placeholders::{empty_message, placeholder_message};
use crate::requirements::Requirements;
use crate::targets::Target;
use crate::types::{Container, Shape, value_type};

/// Returns the message with these members, and with the struct's name and doc comment.
pub(super) fn read(context: &Context<'_>, members: &Fields, errors: &mut Errors) -> DerivedMessage {
    let attributes = context.attributes;
    let requirements = Requirements::new(context, errors);

    let reserved = attributes.get("reserved").and_then(|entry| errors.handle(Reservations::read(entry)));
    let reserved = reserved.unwrap_or_default();
    let explicit = explicit_numbers(members.iter().map(|member| &*member.attrs));
    let mut numbers = FieldNumbers::new(reserved.clone(), explicit);
    numbers.are_automatic = attributes.flag("auto_tags", errors);

    let mut message = empty_message(&context.input.ident.to_string());
    message.full_name = context.full_name(&requirements.declared.pairing, errors);
    message.docs = field::docs(&context.input.attrs);

    let mut builder = MessageBuilder { message, numbers, requirements, members: Vec::new() };
    for (position, declaration) in members.iter().enumerate() {
        builder.add_member(position, declaration, errors);
    }
    let MessageBuilder { message, requirements: Requirements { declared, items, enums, .. }, members, .. } = builder;
    // A derive cannot see the declarations of nested messages, so one placeholder stands for all of them.
    let schema = Schema { messages: vec![message, placeholder_message()], enums, ..Schema::default() };
    DerivedMessage { schema, declared, helper_items: items, members, reserved }
}

/// A message with the members that have been added so far.
struct MessageBuilder<'i> {
    message: Message,
    /// The field numbers and names in use. Reports duplicates, and assigns the numbers for `auto_tags`.
    numbers: FieldNumbers,
    /// What the impls need besides the message: bounds and helper items, and in `declared` the names and spans of the
    /// Rust declaration.
    requirements: Requirements<'i>,
    /// The fields and oneofs in the order of declaration, each with the Rust type of one value.
    members: Vec<(MemberIndex, TokenStream)>,
}

impl MessageBuilder<'_> {
    /// Adds the member at `position`. In a tuple struct, the position is also the member's name.
    fn add_member(&mut self, position: usize, declaration: &syn::Field, errors: &mut Errors) {
        let attributes = Attributes::read(&declaration.attrs, errors);
        // The imports of the emitted code must not shadow the names in the member's type.
        field::collect_names(&declaration.ty, &attributes, &mut self.requirements.declared.names);
        let target = Target::of_member(&attributes);
        attributes.check(target, errors);
        let member = Member {
            rust_name: declaration.ident.as_ref().map_or_else(|| position.to_string(), Ident::to_string),
            ident: declaration.ident.as_ref(),
            ty: &declaration.ty,
            rust_attributes: &declaration.attrs,
            attributes: &attributes,
        };
        if let Some(entry) = attributes.get("flatten") {
            let text = "protobuf has no `flatten`: all fields of a message share one range of numbers, and those of \
                        another type cannot be seen from here. Nest it as a message, `#[riak(tag = …)]`, or write \
                        its fields here";
            errors.add(entry, text);
            return;
        }
        match target {
            Target::Skipped => self.add_skipped(member, errors),
            Target::UnknownFields => self.add_unknown_fields(&member, errors),
            Target::OneofMember => self.add_oneof(&member, errors),
            _ => self.add_field(&member, errors),
        }
        let has_field_numbers = !matches!(target, Target::Skipped | Target::UnknownFields);
        if has_field_numbers {
            // A build without this member would give the next one another automatic number. Only builds with the member
            // can notice that, because the compiler removes a member whose `#[cfg]` is false before the derive runs.
            self.numbers.is_previous_conditional =
                declaration.attrs.iter().any(|attribute| attribute.path().is_ident("cfg"));
        }
    }

    /// Adds a member with `#[riak(skip)]`.
    fn add_skipped(&mut self, member: Member<'_>, errors: &mut Errors) {
        member.attributes.check_has_no_value("skip", errors);
        self.requirements.declared.skipped.push(member.rust_name);
    }

    /// Adds the member with `#[riak(unknown)]`.
    fn add_unknown_fields(&mut self, member: &Member<'_>, errors: &mut Errors) {
        member.attributes.check_has_no_value("unknown", errors);
        // Only types that the derive recognises, such as `Vec<u8>`, are certainly wrong. Any other may be an alias.
        if Shape::of(member.ty, false).is_ok_and(|shape| shape.is_known()) {
            let text = "unknown fields are kept in a `riak_runtime::wire::UnknownFields`, or in an \
                        `UnknownFieldsRef<'a>` if the type borrows";
            errors.add(member.ty, text);
        }
        if let Some(other) = self.message.unknown.replace(member.rust_name.clone()) {
            let text = format!("`{other}` already keeps unknown fields: remove one of the two");
            errors.add_at_span(member.span(), text);
        }
    }

    /// Adds a member that is one field.
    fn add_field(&mut self, member: &Member<'_>, errors: &mut Errors) {
        let Some(field) = member.field(&mut self.requirements, &mut self.numbers, errors) else { return };
        for (name, kind) in UNIQUE_KINDS {
            let other = self.message.fields.iter().find(|other| field.kind == kind && other.kind == kind);
            if let Some(other) = other {
                let text = format!("`{}` is already the `{name}` of this type: remove one of the two", other.name);
                errors.add(&member.attributes.get(name), text);
            }
        }
        let declared = &mut self.requirements.declared;
        declared.secret = declared.secret.or(member.attributes.span("secret"));
        let index = MemberIndex::Field(self.message.fields.len());
        self.members.push((index, self.requirements.add_field(&field, member.ty)));
        self.message.fields.push(field);
    }

    /// Adds a member with `#[riak(oneof, tags(…))]`.
    fn add_oneof(&mut self, member: &Member<'_>, errors: &mut Errors) {
        member.attributes.check_has_no_value("oneof", errors);
        let Some(oneof) = self.read_oneof(member, errors) else { return };
        let index = MemberIndex::Oneof(self.message.separate_oneofs.len());
        self.members.push((index, value_type(member.ty, false)));
        self.message.separate_oneofs.push(oneof);
    }

    /// Checks a oneof, and takes its name and numbers so that no other member can have them.
    ///
    /// The oneof is a separate enum, whose variants this derive cannot see. That is why `tags(…)` repeats their numbers.
    fn read_oneof(&mut self, member: &Member<'_>, errors: &mut Errors) -> Option<SeparateOneof> {
        let example = "oneof, tags(4, 5)";
        let name = member.name(errors);
        self.numbers.claim_name(&name, member.tokens(), errors);
        let Some(tags) = member.attributes.get("tags") else {
            let text = format!("the member must list the numbers of the oneof's fields: write `#[riak({example})]`");
            errors.add_at_span(member.span(), text);
            return None;
        };
        // For prost's syntax, `tags = "4, 5"`, the error shows the user's own numbers in the right syntax.
        let corrected = tags.string("").ok().map(|numbers| format!("oneof, tags({})", numbers.value()));
        let example = corrected.as_deref().unwrap_or(example);
        let mut numbers = Vec::new();
        for literal in errors.handle(tags.list(example, |input| input.parse_terminated(LitInt::parse, Token![,])))? {
            let number: u32 = errors.handle(literal.base10_parse())?;
            self.numbers.claim(number, &name, &literal, errors);
            numbers.push(number);
        }
        let shape = errors.handle(Shape::of(member.ty, false))?;
        let Container::Option = shape.container else {
            errors.add(member.ty, "a oneof may be absent: write `Option<…>` around its type");
            return None;
        };
        let Some(&lowest) = numbers.iter().min() else {
            errors.add(tags, format!("a oneof must have at least one field: write `#[riak({example})]`"));
            return None;
        };
        // The compiler checks that the enum has exactly these numbers.
        self.requirements.assert_oneof_numbers(shape.value.ty, &numbers, tags, errors);
        Some(SeparateOneof { name, rust_name: member.rust_name.clone(), number: lowest })
    }
}
