//! Emits the *description* of a derived type: a constant from which the runtime prints the type as a `.proto` file.
//!
//! The constant is made from the same model as the type's codec, so the two agree. Its types are in the runtime's module
//! `schema`. For `struct Order { #[riak(tag = 1)] items: Vec<Item> }`, in short:
//!
//! ```text
//! impl Described for Order {
//!     const DESCRIPTION: Description = Description::Message(&MessageDescription {
//!         name: "Order",
//!         members: &[Member::Field(Field {
//!             name: "items", number: 1, label: Label::Repeated,
//!             ty: Type::Message(|| (&Probe::<Item>::new()).refer()), …
//!         })], …
//!     });
//! }
//! ```
//!
//! The closure is a *lookup*: it finds the description of another type. It is a function because types can be recursive.
//!
//! Invariant: a type that compiles without a description also compiles with one, even if `Item` has no description.

mod request;

use proc_macro2::{Literal, TokenStream};
use quote::{ToTokens, quote};
use riak_codegen::emit::{Declared, disambiguate_where};
use riak_codegen::ident::screaming_snake_case;
use riak_codegen::model::{self, Docs, Enum, EnumValue, Field, Presence, Schema, Type};

use crate::context::Context;
use crate::field::default_text;
use crate::message::{DerivedMessage, MemberIndex};
use crate::operation::DerivedRequest;
use crate::placeholders::THIS_MESSAGE;
use crate::types::type_name;

/// Emits `impl Described` for a struct. `request` is `Some` if the struct has `#[riak(response = …)]`.
pub(crate) fn message(
    context: &Context<'_>,
    derived: &DerivedMessage,
    request: Option<&DerivedRequest>,
) -> TokenStream {
    let emitter = DescriptionEmitter::new(context, &derived.declared);
    let (schema_path, message) = (&emitter.schema_path, derived.schema.message(THIS_MESSAGE));
    let members = derived.members.iter().map(|(index, value_type)| match *index {
        MemberIndex::Field(index) => {
            let field = emitter.field(&derived.schema, &message.fields[index], value_type);
            quote!(#schema_path::Member::Field(#field))
        }
        MemberIndex::Oneof(index) => {
            let (name, lookup) = (&message.separate_oneofs[index].name, emitter.lookup(value_type));
            quote!(#schema_path::Member::Oneof(#name, #lookup))
        }
    });
    let (name, docs, reserved_names) = (&message.full_name, doc_text(&message.docs), &derived.reserved.names);
    let code = option_tokens(message.code.map(Literal::u8_unsuffixed));
    let reserved_ranges = derived.reserved.numbers.iter().map(|range| {
        let [first, last] = [range.start(), range.end()].map(|number| Literal::u32_unsuffixed(*number));
        quote!((#first, #last))
    });
    let request_description = option_tokens(request.map(|request| emitter.request(message, request)));
    let description = quote! {
        Message(&#schema_path::MessageDescription {
            name: #name,
            docs: #docs,
            code: #code,
            reserved: &[#(#reserved_ranges),*],
            reserved_names: &[#(#reserved_names),*],
            members: &[#(#members),*],
            request: #request_description,
        })
    };
    emitter.described_impl(&description, request.map(|request| emitter.request_methods(name, request)).as_ref())
}

/// Emits `impl Described` for a oneof. `types` has the Rust type in each variant.
pub(crate) fn oneof(context: &Context<'_>, model: &Schema, declared: &Declared, types: &[TokenStream]) -> TokenStream {
    let emitter = DescriptionEmitter::new(context, declared);
    let fields = model.message(THIS_MESSAGE).fields.iter().zip(types);
    let fields = fields.map(|(field, value_type)| emitter.field(model, field, value_type));
    emitter.described_impl(&quote!(Oneof(&[#(#fields),*])), None)
}

/// Emits `impl Described` for a protobuf enum. Each of the `aliases` is listed after the value with its number.
pub(crate) fn enumeration(context: &Context<'_>, item: &Enum, aliases: &[EnumValue]) -> TokenStream {
    let emitter = DescriptionEmitter::new(context, &Declared::default());
    let schema_path = &emitter.schema_path;
    let with_aliases = item.values.iter().flat_map(|value| {
        let aliases = aliases.iter().filter(|alias| alias.number == value.number);
        std::iter::once(value).chain(aliases)
    });
    let values = with_aliases.map(|value| {
        let (name, docs) = (&value.name, doc_text(&value.docs));
        let (variant, number) = (&value.rust_name, Literal::i32_unsuffixed(value.number));
        quote!(#schema_path::Value { name: #name, variant: #variant, number: #number, docs: #docs })
    });
    let (name, docs, open) = (&item.full_name, doc_text(&item.docs), !item.closed);
    let description =
        quote!(Enum(&#schema_path::EnumDescription { name: #name, docs: #docs, open: #open, values: &[#(#values),*] }));
    emitter.described_impl(&description, None)
}

/// Emits `impl Described` for an enum with `#[riak(frames)]`, whose variants each hold one of the `messages`.
pub(crate) fn frames(context: &Context<'_>, messages: &[TokenStream]) -> TokenStream {
    let emitter = DescriptionEmitter::new(context, &Declared::default());
    let lookups = messages.iter().map(|ty| emitter.lookup(ty));
    // Both methods call the same method of each message. For a message without a description, the probe does nothing.
    let probes: Vec<TokenStream> = messages.iter().map(|ty| emitter.probe(ty)).collect();
    let errors = emitter.error_frames_method(&quote!(#(#probes.error_frames(add);)*));
    let alternatives = emitter.alternative_responses_method(&quote!(#(#probes.alternative_responses(add);)*));
    emitter.described_impl(&quote!(Frames(&[#(#lookups),*])), Some(&quote!(#errors #alternatives)))
}

/// Emits the parts of one type's description.
struct DescriptionEmitter<'c> {
    context: &'c Context<'c>,
    /// The path of the runtime's module `schema`, usually `::riak_runtime::schema`.
    schema_path: TokenStream,
    /// The nested messages and enums that depend on a type parameter, such as the `M` of `Page<M>`. The impl has the bound
    /// `M: Described` for each. Without it, a probe would never find a description, whatever `M` turns out to be.
    generic_types: Vec<TokenStream>,
}

impl<'c> DescriptionEmitter<'c> {
    fn new(context: &'c Context<'c>, declared: &Declared) -> Self {
        let runtime = context.runtime();
        let generic_types = [&declared.dependent, &declared.bound, &declared.enums].into_iter().flatten().cloned();
        Self { context, schema_path: quote!(#runtime::schema), generic_types: generic_types.collect() }
    }

    /// Emits the impl. `variant` is a variant of `Description` with its data, and `methods` override those of `Described`.
    fn described_impl(&self, variant: &TokenStream, methods: Option<&TokenStream>) -> TokenStream {
        let (ident, schema_path) = (self.context.ident(), &self.schema_path);
        let (generics, arguments, _) = self.context.input.generics.split_for_impl();
        let predicates = self.context.input.generics.where_clause.iter().flat_map(|clause| &clause.predicates);
        let bounds = self.generic_types.iter().map(|ty| quote!(#ty: #schema_path::Described));
        let where_clause = disambiguate_where(quote!(where #(#predicates,)* #(#bounds,)*));
        quote! {
            const _: () = {
                use #schema_path::{Named as _, Unnamed as _};

                impl #generics #schema_path::Described for #ident #arguments #where_clause {
                    const DESCRIPTION: #schema_path::Description = #schema_path::Description::#variant;
                    #methods
                }
            };
        }
    }

    /// Emits a closure that looks up the description of `ty`.
    fn lookup(&self, ty: &TokenStream) -> TokenStream {
        let (schema_path, probe) = (&self.schema_path, self.probe(ty));
        let has_bound = self.generic_types.iter().any(|generic| generic.to_string() == ty.to_string());
        // The bound guarantees a description, so such a type needs no fallback.
        if has_bound { quote!(|| #schema_path::Probe::<#ty>::described()) } else { quote!(|| #probe.refer()) }
    }

    /// Emits a value whose method `refer` compiles for every type, because a derive cannot see what `ty` implements.
    ///
    /// This is autoref specialisation. There are three methods `refer`, and the compiler takes the first that applies:
    ///
    /// 1. The inherent method of `Probe<T>`, if `T` is `Described`. It returns the description.
    /// 2. The method of the trait `Named`, if `T` is a `Message`. It returns the protobuf name.
    /// 3. The method of the trait `Unnamed`, for `&Probe<T>` with any `T`. It returns only the Rust name.
    fn probe(&self, ty: &TokenStream) -> TokenStream {
        let schema_path = &self.schema_path;
        quote!((&#schema_path::Probe::<#ty>::new()))
    }

    /// Emits the `Field` that describes a field. `value_type` is the Rust type of one value: `Item` for a `Vec<Item>`.
    fn field(&self, model: &Schema, field: &Field, value_type: &TokenStream) -> TokenStream {
        let (schema_path, lookup) = (&self.schema_path, self.lookup(value_type));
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
            let default = default_variant(model, field, default);
            quote!(#schema_path::DefaultValue::#default)
        }));
        let kind = proto_spelling(field.kind).unwrap_or_default();
        let (name, docs) = (&field.name, doc_text(&field.docs));
        let number = Literal::u32_unsuffixed(field.number);
        quote! {
            #schema_path::Field {
                name: #name,
                number: #number,
                label: #schema_path::Label::#label,
                ty: #schema_path::Type::#ty,
                default: #default,
                kind: #kind,
                docs: #docs,
            }
        }
    }
}

/// Emits the variant of `DefaultValue` for a field's default, such as `Plain("10")`.
fn default_variant(model: &Schema, field: &Field, default: &model::Literal) -> TokenStream {
    let text = default_text(model, field, default);
    let bytes = match default {
        model::Literal::Text(value) => Literal::byte_string(value.as_bytes()),
        model::Literal::Bytes(value) => Literal::byte_string(value),
        model::Literal::Enum(_) => return quote!(Variant(#text)),
        _ => return quote!(Plain(#text)),
    };
    quote!(Bytes(#bytes))
}

/// Returns how a `.proto` file spells a variant of one of the model's enums: `BUCKET_TYPE` for `Kind::BucketType`. Returns
/// `None` for the default variant, which is not printed.
fn proto_spelling<T: Copy + Default + PartialEq + std::fmt::Debug>(value: T) -> Option<String> {
    (value != T::default()).then(|| screaming_snake_case(&format!("{value:?}")))
}

/// Emits `Some(value)` or `None`.
fn option_tokens(value: Option<impl ToTokens>) -> TokenStream {
    value.map_or_else(|| quote!(::core::option::Option::None), |value| quote!(::core::option::Option::Some(#value)))
}

fn doc_text(docs: &Docs) -> String {
    docs.lines.join("\n")
}
