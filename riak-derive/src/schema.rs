//! The schema description of a derived type: an impl of `riak_runtime::schema::Described`.
//!
//! Invariant: the description comes from the same model as the codec, and a type that
//! compiles without a description also compiles with one.

use proc_macro2::{Literal, TokenStream};
use quote::{ToTokens, quote};
use riak_codegen::emit::Declared;
use riak_codegen::ident::screaming_snake_case;
use riak_codegen::model::{Docs, Enum, EnumValue, Field, Mode, Presence, Schema, Type};
use syn::ext::IdentExt;

use crate::context::Context;
use crate::field::default_text;
use crate::message::{DerivedMessage, MemberIndex};
use crate::operation::DerivedRequest;
use crate::placeholders::THIS_MESSAGE;
use crate::types::type_name;

/// Emits the description of a message.
pub(crate) fn message(
    context: &Context<'_>,
    derived: &DerivedMessage,
    request: Option<&DerivedRequest>,
) -> TokenStream {
    let emitter = DescriptionEmitter::new(context, &derived.declared);
    let message = derived.schema.message(THIS_MESSAGE);
    let schema = &emitter.schema;
    let members = derived.members.iter().map(|(index, ty)| match *index {
        MemberIndex::Field(index) => {
            let field = emitter.field(&derived.schema, &message.fields[index], ty);
            quote!(#schema::Member::Field(#field))
        }
        MemberIndex::Oneof(index) => {
            let (name, lookup) = (&message.separate_oneofs[index].name, emitter.lookup(ty));
            quote!(#schema::Member::Oneof(#name, #lookup))
        }
    });
    let (name, docs) = (&message.full_name, text(&message.docs));
    let code = option_tokens(message.code.map(|code| Literal::u8_unsuffixed(code).to_token_stream()));
    let numbers = derived.reserved.numbers.iter().map(|range| {
        let [first, last] = [range.start(), range.end()].map(|number| Literal::u32_unsuffixed(*number));
        quote!((#first, #last))
    });
    let names = &derived.reserved.names;
    let error = request.and_then(|_| context.attributes.get("error")?.path("").ok());
    let error = error.map(|error| emitter.error_frames(&quote!(add(#name, #error);)));
    let alternatives = request.filter(|request| !request.alternatives.is_empty()).map(|request| {
        let lookups = request.alternatives.iter().map(|ty| emitter.lookup(&ty.to_token_stream()));
        emitter.alternative_responses(&quote!(#(add(#name, #lookups);)*))
    });
    let request = option_tokens(request.map(|request| emitter.request(context, derived, request)));
    emitter.describe(
        Some(&quote!(#error #alternatives)),
        &quote! {
            Message(&#schema::MessageDescription {
                name: #name,
                docs: #docs,
                code: #code,
                reserved: &[#(#numbers),*],
                reserved_names: &[#(#names),*],
                members: &[#(#members),*],
                request: #request,
            })
        },
    )
}

/// Emits the description of a oneof: its fields.
pub(crate) fn oneof(context: &Context<'_>, schema: &Schema, declared: &Declared, types: &[TokenStream]) -> TokenStream {
    let emitter = DescriptionEmitter::new(context, declared);
    let fields = &schema.message(THIS_MESSAGE).fields;
    let fields = fields.iter().zip(types).map(|(field, ty)| emitter.field(schema, field, ty));
    emitter.describe(None, &quote!(Oneof(&[#(#fields),*])))
}

/// Emits the description of an enum. Each of the `aliases` follows the value that it names.
pub(crate) fn enumeration(context: &Context<'_>, item: &Enum, aliases: &[EnumValue]) -> TokenStream {
    let emitter = DescriptionEmitter::new(context, &Declared::default());
    let schema = &emitter.schema;
    let with_aliases = item.values.iter().flat_map(|value| {
        let aliases = aliases.iter().filter(|alias| alias.number == value.number);
        std::iter::once(value).chain(aliases)
    });
    let values = with_aliases.map(|value| {
        let (name, docs) = (&value.name, text(&value.docs));
        let (variant, number) = (&value.rust_name, Literal::i32_unsuffixed(value.number));
        quote!(#schema::Value { name: #name, variant: #variant, number: #number, docs: #docs })
    });
    let (name, docs, open) = (&item.full_name, text(&item.docs), !item.closed);
    let description =
        quote!(Enum(&#schema::EnumDescription { name: #name, docs: #docs, open: #open, values: &[#(#values),*] }));
    emitter.describe(None, &description)
}

/// Emits the description of a set of frames: its messages.
pub(crate) fn frames(context: &Context<'_>, types: &[TokenStream]) -> TokenStream {
    let emitter = DescriptionEmitter::new(context, &Declared::default());
    let messages = types.iter().map(|ty| emitter.lookup(ty));
    let schema = &emitter.schema;
    let errors = emitter.error_frames(&quote!(#((&#schema::Probe::<#types>::new()).error_frames(add);)*));
    let alternatives =
        emitter.alternative_responses(&quote!(#((&#schema::Probe::<#types>::new()).alternative_responses(add);)*));
    emitter.describe(Some(&quote!(#errors #alternatives)), &quote!(Frames(&[#(#messages),*])))
}

/// Emits the description of one type.
struct DescriptionEmitter<'c> {
    context: &'c Context<'c>,
    /// The path of the runtime's module `schema`.
    schema: TokenStream,
    /// The types that depend on the type's parameters and have a bound.
    bounded: Vec<TokenStream>,
}

impl<'c> DescriptionEmitter<'c> {
    fn new(context: &'c Context<'c>, declared: &Declared) -> Self {
        let runtime = context.runtime();
        let bounded = [&declared.dependent, &declared.bound, &declared.enums].into_iter().flatten().cloned();
        Self { context, schema: quote!(#runtime::schema), bounded: bounded.collect() }
    }

    /// Emits a description. `methods` are the methods of `Described` that the type overrides.
    fn describe(&self, methods: Option<&TokenStream>, description: &TokenStream) -> TokenStream {
        let (ident, schema) = (self.context.ident(), &self.schema);
        let (generics, arguments, _) = self.context.input.generics.split_for_impl();
        let predicates = self.context.input.generics.where_clause.iter().flat_map(|clause| &clause.predicates);
        let bounds = self.bounded.iter().map(|ty| quote!(#ty: #schema::Described));
        quote! {
            const _: () = {
                use #schema::{Named as _, Unnamed as _};

                impl #generics #schema::Described for #ident #arguments where #(#predicates,)* #(#bounds,)* {
                    const DESCRIPTION: #schema::Description = #schema::Description::#description;
                    #methods
                }
            };
        }
    }

    /// Emits `Described::error_frames`, whose `body` calls `add`.
    fn error_frames(&self, body: &TokenStream) -> TokenStream {
        let runtime = self.context.runtime();
        quote! {
            fn error_frames(
                add: &mut dyn ::core::ops::FnMut(&'static ::core::primitive::str, #runtime::operation::ErrorFrame),
            ) {
                #body
            }
        }
    }

    /// Emits `Described::alternative_responses`, whose `body` calls `add`.
    fn alternative_responses(&self, body: &TokenStream) -> TokenStream {
        let schema = &self.schema;
        quote! {
            fn alternative_responses(add: &mut dyn ::core::ops::FnMut(&'static ::core::primitive::str, #schema::Refer)) {
                #body
            }
        }
    }

    /// Emits a function that looks up the description of a type.
    fn lookup(&self, ty: &TokenStream) -> TokenStream {
        let schema = &self.schema;
        if self.bounded.iter().any(|bounded| bounded.to_string() == ty.to_string()) {
            return quote!(|| #schema::Probe::<#ty>::described());
        }
        quote!(|| (&#schema::Probe::<#ty>::new()).refer())
    }

    fn field(&self, model: &Schema, field: &Field, ty: &TokenStream) -> TokenStream {
        let schema = &self.schema;
        let lookup = self.lookup(ty);
        let ty = match field.ty {
            Type::Message(_) => quote!(Message(#lookup)),
            Type::Group(_) => quote!(Group(#lookup)),
            Type::Enum(_) => quote!(Enum(#lookup)),
            ty => {
                let name = type_name(ty);
                quote!(Scalar(#name))
            }
        };
        let label = match field.presence {
            Presence::Required => quote!(Required),
            Presence::Explicit => quote!(Optional),
            Presence::Implicit => quote!(Implicit),
            Presence::Repeated { packed: false } => quote!(Repeated),
            Presence::Repeated { packed: true } => quote!(Packed),
            Presence::Map { key } => {
                let key = type_name(key);
                quote!(Map(#key))
            }
            Presence::Oneof(_) => quote!(Oneof),
        };
        let default = option_tokens(field.default.as_ref().map(|default| {
            let default = Self::default(model, field, default);
            quote!(#schema::DefaultValue::#default)
        }));
        let kind = option_value_name(field.kind).unwrap_or_default();
        let (name, docs) = (&field.name, text(&field.docs));
        let number = Literal::u32_unsuffixed(field.number);
        quote! {
            #schema::Field {
                name: #name,
                number: #number,
                label: #schema::Label::#label,
                ty: #schema::Type::#ty,
                default: #default,
                kind: #kind,
                docs: #docs,
            }
        }
    }

    /// Emits a default in the syntax of schemas.
    fn default(model: &Schema, field: &Field, default: &riak_codegen::model::Literal) -> TokenStream {
        use riak_codegen::model::Literal as Value;
        let text = default_text(model, field, default);
        match default {
            Value::Text(value) => bytes_tokens(value.as_bytes()),
            Value::Bytes(value) => bytes_tokens(value),
            Value::Enum(_) => quote!(Variant(#text)),
            _ => quote!(Plain(#text)),
        }
    }

    fn request(&self, context: &Context<'_>, derived: &DerivedMessage, request: &DerivedRequest) -> TokenStream {
        let schema = &self.schema;
        let (operation, message) = (&request.operation, derived.schema.message(THIS_MESSAGE));
        let lookup = self.lookup(&request.response.to_token_stream());
        let name = |index: Option<usize>| index.map_or("", |index| message.fields[index].name.as_str());
        let (streams, stream_if) = match operation.mode {
            Mode::Unary => (false, ""),
            Mode::Stream { .. } => (true, ""),
            Mode::Conditional { stream_if, .. } => (true, name(Some(stream_if))),
        };
        let done = option_tokens(context.attributes.get("done").and_then(|entry| {
            if let Ok(number) = entry.number::<u32>("") {
                let number = Literal::u32_unsuffixed(number);
                return Some(quote!(#schema::Done::Number(#number)));
            }
            let name = if entry.is_empty_string() { String::new() } else { entry.word("").ok()?.unraw().to_string() };
            Some(quote!(#schema::Done::Name(#name)))
        }));
        let options = [
            option_value_name(operation.absent).map(|absent| format!("absent: {absent}")),
            option_value_name(operation.cost).map(|cost| format!("cost: {cost}")),
            option_value_name(operation.retry).map(|retry| format!("retry: {retry}")),
            operation.since.as_deref().map(|since| format!("since: {}", quoted(since))),
            operation.served_by.as_deref().map(|part| format!("served_by: {}", quoted(part))),
            operation.handshake.then(|| "handshake: true".to_owned()),
            operation.raw.then(|| "raw: true".to_owned()),
            operation.bodyless.then(|| "bodyless: true".to_owned()),
        ];
        let (options, timeout) = (options.into_iter().flatten().collect::<Vec<_>>().join(" "), name(operation.timeout));
        quote! {
            #schema::RequestDescription {
                answer: #lookup,
                streams: #streams,
                done: #done,
                stream_if: #stream_if,
                timeout: #timeout,
                facts: #options,
            }
        }
    }
}

/// Returns the name that a value of the model has in `riak_options.proto`, or `None` for the default value.
fn option_value_name<T: Copy + Default + PartialEq + std::fmt::Debug>(value: T) -> Option<String> {
    (value != T::default()).then(|| screaming_snake_case(&format!("{value:?}")))
}

/// Returns a string in the syntax of schemas.
fn quoted(text: &str) -> String {
    format!("\"{}\"", text.as_bytes().escape_ascii())
}

fn bytes_tokens(value: &[u8]) -> TokenStream {
    let value = Literal::byte_string(value);
    quote!(Bytes(#value))
}

fn option_tokens(value: Option<TokenStream>) -> TokenStream {
    if let Some(value) = value {
        quote!(::core::option::Option::Some(#value))
    } else {
        quote!(::core::option::Option::None)
    }
}

/// Returns a doc comment as text.
fn text(docs: &Docs) -> String {
    docs.lines.join("\n")
}
