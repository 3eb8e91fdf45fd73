//! `#[derive(RiakMap)]`: stores a struct as a Riak map, with a field for each member.
//!
//! The kind of each map field is an associated constant of the member's type. The derive itself only recognises
//! `Option`, maps of the struct itself, and types that are common mistakes.

mod warnings;

use std::collections::HashMap;

use proc_macro2::{Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{Data, DeriveInput, Fields, Generics, Ident, Path, Type, TypePath};

use crate::attributes::Attributes;
use crate::errors::Errors;
use crate::names::{call_site_ident, depends_on_parameter, with_static};
use crate::targets::Target;
use crate::types::{arguments, is_byte_list, last_name, last_segment, ungroup};

/// Emits the impls of a struct.
pub(crate) fn derive(input: &DeriveInput) -> TokenStream {
    let mut errors = Errors::default();
    let attributes = Attributes::read(&input.attrs, &mut errors);
    attributes.check(Target::Map, &mut errors);
    let client = attributes.client(&mut errors);
    attributes.flag("stored", &mut errors);
    let bucket_type =
        attributes.get("bucket_type").and_then(|entry| errors.handle(entry.string("bucket_type = \"maps\"")));
    let bucket_type = bucket_type.map(|name| {
        if name.value().is_empty() {
            errors.add(&name, "a bucket type has a name: write the one that the operator has created");
        }
        quote!(const BUCKET_TYPE: &'static str = #name;)
    });
    let mut members = members(input, &mut errors);
    let errors = errors.tokens();
    if let Some(errors) = &errors {
        if !matches!(input.data, Data::Struct(_)) || input.generics.lifetimes().next().is_some() {
            return errors.clone();
        }
        // An impl is emitted despite the errors, so that uses of the type cause no follow-up errors.
        members.clear();
    }

    // Use the span of the derive, so that the compiler reports a missing trait there.
    let ident = call_site_ident(input);
    let (impl_generics, type_generics, where_clause) = input.generics.split_for_impl();
    let predicates = where_clause.into_iter().flat_map(|clause| &clause.predicates);
    let bounds = bounds(input, &members, &client);
    let where_clause = quote!(where #(#predicates,)* #(#bounds,)*);
    let (mut reads, mut changes, mut checks) = (Vec::new(), Vec::new(), TokenStream::new());
    for member in &members {
        let ident = member.ident;
        let Some(field) = &member.field else {
            reads.push(quote!(#ident: ::core::default::Default::default()));
            continue;
        };
        let ty = member.ty;
        let method = Ident::new(if member.is_optional { "optional" } else { "value" }, Span::call_site());
        let assertions = assertions(member, &input.generics, &client);
        if depends_on_parameter(ty, &input.generics) {
            // A `const` item cannot name a parameter. This block is evaluated for each instance of the struct.
            changes.push(quote!(const { #assertions }));
        } else {
            checks.extend(with_static(quote!(const _: () = { #assertions };), &input.generics));
        }
        reads.push(quote!(#ident: #client::data_type::MapFields::#method::<#ty>(fields, #field)?));
        let value = if member.is_optional { quote!(self.#ident.as_ref()) } else { quote!(&self.#ident) };
        changes.push(quote!(#client::typed::MapChanges::#method::<#ty>(&mut changes, #field, #value);));
    }
    let map = if errors.is_some() {
        quote!(::core::unreachable!())
    } else {
        quote!(::core::result::Result::Ok(Self { #(#reads,)* }))
    };
    let impls = quote! {
        #checks

        #[automatically_derived]
        impl #impl_generics #client::typed::MapValue for #ident #type_generics #where_clause {
            const TYPE: #client::data_type::MapFieldType = #client::data_type::MapFieldType::Map;
            const DEFAULT_IS_NOTHING: bool = true;

            fn read(
                stored: &#client::riak_dt::MapEntry,
            ) -> ::core::result::Result<Self, #client::typed::ValueFault> {
                let fields = #client::data_type::MapFields::within(stored);
                #map
            }

            fn change(
                &self,
                stored: ::core::option::Option<&#client::riak_dt::MapEntry>,
                update: #client::riak_dt::MapUpdate,
            ) -> ::core::option::Option<#client::riak_dt::MapUpdate> {
                let mut changes = #client::typed::MapChanges::of(stored);
                #(#changes)*
                changes.end(update)
            }
        }

        #[automatically_derived]
        impl #impl_generics #client::RiakMap for #ident #type_generics #where_clause {
            #bucket_type
        }
    };
    let warnings = warnings::serde_warnings(input);
    quote!(#errors #warnings #impls)
}

/// A member of the struct.
struct Member<'i> {
    ident: &'i Ident,
    /// The name of the field in the map; `None` if the member is not stored.
    field: Option<String>,
    /// The type of the value, without `Option`.
    ty: &'i Type,
    is_optional: bool,
    /// Whether the user accepts that concurrent changes of the member's integers overwrite each other.
    last_write_wins: bool,
}

/// Reads the members, and records an error for each member that a map cannot contain.
fn members<'i>(input: &'i DeriveInput, errors: &mut Errors) -> Vec<Member<'i>> {
    let Data::Struct(data) = &input.data else {
        let text = "only a struct can be a Riak map: write one, with an `Option` for each field that may be missing";
        errors.add(&input.ident, text);
        return Vec::new();
    };
    let Fields::Named(fields) = &data.fields else {
        errors.add(&input.ident, "the fields of a Riak map have names: write `struct Foo { name: String }`");
        return Vec::new();
    };
    let mut names = HashMap::new();
    let mut members = Vec::new();
    for field in &fields.named {
        let Some(ident) = &field.ident else { continue };
        let attributes = Attributes::read(&field.attrs, errors);
        attributes.check(Target::MapMember, errors);
        let is_skipped = attributes.flag("skip", errors);
        let renamed = attributes.get("rename");
        if let Some(renamed) = renamed.filter(|_| is_skipped) {
            errors.add(renamed, "a member with `skip` has no name in the map: remove one of the two");
        }
        let last_write_wins = attributes.flag("last_write_wins", errors);
        for (name, is_set) in [("stored", attributes.flag("stored", errors)), ("last_write_wins", last_write_wins)] {
            if is_set && is_skipped {
                errors.add(&attributes.get(name), "a member with `skip` is not stored: remove one of the two");
            }
        }
        let renamed = renamed.and_then(|entry| errors.handle(entry.string("rename = \"lastVisit\"")));
        let name = renamed.as_ref().map_or_else(|| ident.unraw().to_string(), syn::LitStr::value);
        let inner = option_argument(&field.ty).filter(|_| !is_skipped);
        let ty = inner.unwrap_or(&field.ty);
        let member = Member {
            ident,
            field: (!is_skipped).then(|| name.clone()),
            ty,
            is_optional: inner.is_some(),
            last_write_wins,
        };
        if !is_skipped {
            if let Some(other) = names.insert(name, ident) {
                let text = format!("`{other}` already has this name in the map: rename one of the two");
                match &renamed {
                    Some(renamed) => errors.add(renamed, text),
                    None => errors.add(ident, text),
                }
            }
            if let Some(advice) = advice(&member) {
                errors.add(&field.ty, advice);
            }
        }
        members.push(member);
    }
    members
}

/// Returns advice for a type that a map cannot contain.
fn advice(member: &Member<'_>) -> Option<&'static str> {
    let ty = ungroup(member.ty);
    let name = last_name(ty);
    match (name.as_deref(), member.is_optional) {
        (Some("bool"), true) => Some("an absent flag counts as disabled, so there is no third state: write `bool`"),
        (Some("Option"), true) => Some("a field is either present or absent: write one `Option`"),
        (Some("Vec"), _) if !is_byte_list(ty) => Some(
            "Riak's maps have no lists, because concurrent changes of positions could not be merged: write \
             `BTreeSet<…>` if the order does not matter, or `BTreeMap<u32, …>` with the positions as keys",
        ),
        (Some("Rc" | "Arc" | "Mutex" | "RwLock" | "RefCell" | "Cell"), _) => {
            Some("a map owns its fields: write the inner type (`String` for `str`), or `#[riak(skip)]` before it")
        }
        _ if matches!(ty, Type::Reference(_)) => {
            Some("values that are read from Riak are owned: write `String` for text, and `Blob` for bytes")
        }
        _ => None,
    }
}

/// Returns the `T` of an `Option<T>`.
fn option_argument(ty: &Type) -> Option<&Type> {
    let segment = last_segment(ungroup(ty)).filter(|segment| segment.ident == "Option")?;
    match arguments(segment).as_slice() {
        [argument] => Some(argument),
        _ => None,
    }
}

/// Emits the statements that check the constants of a member's type at compile time.
fn assertions(member: &Member<'_>, generics: &Generics, client: &TokenStream) -> TokenStream {
    let Member { ident, ty, .. } = member;
    // Use the span of the user's type, so that the compiler reports the error there.
    let span = ty.span().resolved_at(Span::call_site());
    let map_value = quote_spanned!(span=> <#ty as #client::typed::MapValue>);
    let mut assertions = TokenStream::new();
    // The errors are not format strings, because a type may contain braces, as in `Code<{ 1 + 1 }>`.
    if !member.is_optional && !depends_on_parameter(ty, generics) {
        let name = quote!(#ty).to_string().replace(' ', "");
        let error = format!(
            "a map may lack this field, and `{name}` has no default for it: write `Option<{name}>`, or set `DEFAULT_IS_NOTHING` in a hand-written impl"
        );
        assertions.extend(quote_spanned!(span=> ::core::assert!(#map_value::DEFAULT_IS_NOTHING, "{}", #error);));
    }
    if !member.last_write_wins {
        let error = format!(
            "`{ident}` stores integers in registers, where one of two concurrent changes, such as `+= 1`, is lost: write \
             `#[riak(last_write_wins)]` before it if the last write may win. To count, use a `Counter` with a new field \
             name, because stored maps have a register with this name"
        );
        assertions.extend(quote_spanned!(span=> ::core::assert!(!#map_value::HAS_INTEGER_REGISTERS, "{}", #error);));
    }
    assertions
}

/// Returns the bounds of a generic struct, for the members whose types depend on a parameter.
fn bounds(input: &DeriveInput, members: &[Member<'_>], client: &TokenStream) -> Vec<TokenStream> {
    if input.generics.type_params().next().is_none() {
        return Vec::new();
    }
    let mut bounds = vec![quote!(Self: ::core::default::Default)];
    for member in members {
        let ty = member.ty;
        if !depends_on_parameter(ty, &input.generics) {
            continue;
        }
        if member.field.is_some()
            && let Some(replacement) = recursive_map_bounds(ty, input, client)
        {
            bounds.extend(replacement);
            continue;
        }
        bounds.push(match (&member.field, member.is_optional) {
            (None, _) => quote!(#ty: ::core::default::Default),
            (Some(_), true) => quote!(#ty: #client::typed::MapValue),
            (Some(_), false) => quote!(#ty: #client::typed::MapValue + ::core::default::Default),
        });
    }
    bounds
}

/// If `ty` is the struct itself, inside any number of `BTreeMap`s and `HashMap`s, returns the bounds of their keys and
/// hashers. With a bound on the whole type, the impl would require itself (E0275).
///
/// Returns `None` for all other types, because the derive does not know their impls: an `Id<Self>` may need its bound.
fn recursive_map_bounds(ty: &Type, input: &DeriveInput, client: &TokenStream) -> Option<Vec<TokenStream>> {
    let Type::Path(TypePath { qself: None, path, .. }) = ungroup(ty) else { return None };
    if is_own_type(path, input) {
        return Some(Vec::new());
    }
    // `other::HashMap` may be a type of the user.
    let may_be_std =
        path.segments.len() == 1 || matches!(path.segments.first()?.ident.to_string().as_str(), "std" | "alloc");
    let segment = path.segments.last().filter(|_| may_be_std)?;
    let key_traits = match segment.ident.to_string().as_str() {
        "BTreeMap" => quote!(::core::cmp::Ord),
        "HashMap" => quote!(::core::cmp::Eq + ::core::hash::Hash),
        _ => return None,
    };
    let arguments = arguments(segment);
    let [key, value, ..] = arguments[..] else { return None };
    let mut bounds = recursive_map_bounds(value, input, client)?;
    if depends_on_parameter(key, &input.generics) {
        bounds.push(quote!(#key: #client::RiakTerm + #key_traits));
    }
    if let Some(hasher) = arguments.get(2).filter(|hasher| depends_on_parameter(hasher, &input.generics)) {
        bounds.push(quote!(#hasher: ::core::hash::BuildHasher + ::core::default::Default));
    }
    Some(bounds)
}

/// Reports whether a path is `Self`, or the generic struct's name with its own parameters. `other::Pair<A, B>` and
/// `Pair<B, A>` may be other types than `Pair<A, B>`.
fn is_own_type(path: &Path, input: &DeriveInput) -> bool {
    // Spacing, a trailing comma and the raw form of a lifetime must not affect the comparison.
    let text = |tokens: TokenStream| {
        tokens.to_string().replace(char::is_whitespace, "").replace(",>", ">").replace("'r#", "'")
    };
    let (ident, (_, parameters, _)) = (&input.ident, input.generics.split_for_impl());
    path.is_ident("Self") || text(quote!(#path)) == text(quote!(#ident #parameters))
}
