//! [`Requirements`]: the bounds, placeholders and additional items that the impls of a type need because of its fields.
//!
//! A type is assumed to depend on a parameter of the declaration if it contains the parameter's name.

use std::collections::{BTreeSet, HashSet};

use proc_macro2::{Span, TokenStream};
use quote::{ToTokens, format_ident, quote, quote_spanned};
use riak_codegen::emit::Declared;
use riak_codegen::model::{Enum, EnumId, Field, Presence, Type};
use syn::punctuated::Punctuated;
use syn::spanned::Spanned;
use syn::{DeriveInput, GenericParam, Generics, Ident, Token, TypeParamBound, WherePredicate};

use crate::context::Context;
use crate::errors::Errors;
use crate::foreign;
use crate::names::{all_names, type_names, with_span, with_static, without_self};
use crate::placeholders::placeholder_enum;
use crate::types::{Value, refers_to, value_type};

/// The requirements collected from the fields of a type.
pub(crate) struct Requirements<'i> {
    /// The declaration of the type, with the bounds that its fields need.
    pub(crate) declared: Declared,
    /// The wire types of foreign fields, and other items for the block of impls.
    pub(crate) items: TokenStream,
    /// The placeholders for the enums of the fields.
    pub(crate) enums: Vec<Enum>,
    /// The path of the runtime.
    runtime: TokenStream,
    /// The type as the user has written it.
    input: &'i DeriveInput,
    /// The names of the type's generic parameters. A lifetime keeps its apostrophe, so that `'msg` differs from a
    /// module `msg`.
    parameters: HashSet<String>,
    /// The const parameters, which need no bound.
    const_parameters: HashSet<String>,
    /// The types to which the declaration gives the bound `Decode` or `Owned`.
    decodable: HashSet<String>,
}

impl<'i> Requirements<'i> {
    pub(crate) fn new(context: &Context<'i>, errors: &mut Errors) -> Self {
        let generics = &context.input.generics;
        let parameters = generics.params.iter().map(|parameter| match parameter {
            GenericParam::Type(ty) => ty.ident.to_string(),
            GenericParam::Const(constant) => constant.ident.to_string(),
            GenericParam::Lifetime(lifetime) => lifetime.lifetime.to_string(),
        });
        Self {
            declared: context.declaration(errors),
            items: TokenStream::new(),
            enums: vec![placeholder_enum("Enum", "Value")],
            runtime: context.runtime(),
            input: context.input,
            parameters: parameters.collect(),
            const_parameters: generics.const_params().map(|constant| constant.ident.to_string()).collect(),
            decodable: decode_bounds(generics),
        }
    }

    /// Records the type of a nested message, which may need a bound.
    ///
    /// A type that refers to the derived type gets no bound, because the impl would require itself, and the compiler's
    /// search would not terminate. A type whose parameters all have bounds in the declaration gets no bound either,
    /// because a second bound would be ambiguous.
    pub(crate) fn add_message(&mut self, value: &Value<'_>) {
        let ty = value.ty.to_token_stream();
        let names = self.parameters_in(value.ty);
        if refers_to(value.ty, &self.input.ident) || names.iter().all(|name| self.const_parameters.contains(name)) {
            return;
        }
        let needs_no_bound = |name: &String| self.decodable.contains(name) || self.const_parameters.contains(name);
        if self.decodable.contains(&ty.to_string()) {
            self.declared.bound.push(ty);
        } else if names.iter().all(needs_no_bound) {
            let types = names.iter().filter(|name| self.decodable.contains(*name));
            self.declared.bound.extend(types.map(|name| format_ident!("{name}").to_token_stream()));
        } else {
            self.declared.dependent.push(ty);
        }
    }

    /// Records the position of a field whose member has the type `ty`. Returns the type of its values.
    pub(crate) fn add_field(&mut self, field: &Field, ty: &syn::Type) -> TokenStream {
        self.declared.spans.push(ty.span());
        let value_type = value_type(ty, field.with.is_some());
        // With type parameters, not every impl has the bounds that the check needs.
        if !matches!(field.ty, Type::Message(_) | Type::Group(_)) || self.declared.of_types {
            return value_type;
        }
        // The emitter reports errors about the field at this position.
        let span = Span::call_site().located_at(ty.span());
        let runtime = with_span(span, &self.runtime);
        let value_type = quote_spanned!(span=> #runtime::wire::FieldType<#value_type>);
        // Some impls have another name for the lifetime.
        let checked = with_static(value_type.clone(), &self.input.generics);
        self.declared.checks.extend(quote_spanned!(span=> #runtime::wire::check_nested::<#checked>();));
        value_type
    }

    /// Records the type of an enum field, which may need a bound.
    pub(crate) fn add_enum(&mut self, value: &Value<'_>, presence: Presence) {
        let (ty, runtime) = (value.ty, &self.runtime);
        if self.is_dependent(ty) {
            self.declared.enums.push(ty.to_token_stream());
            if presence == Presence::Implicit {
                self.declared.predicates.push(quote!(#ty: #runtime::wire::OpenEnumeration));
            }
        }
    }

    /// Returns the parameters that occur in a type, without lifetimes, which need no bound.
    fn parameters_in(&self, ty: &impl ToTokens) -> BTreeSet<String> {
        let mut names = HashSet::new();
        type_names(ty.to_token_stream(), &mut names);
        names.into_iter().filter(|name| self.parameters.contains(name)).collect()
    }

    fn is_dependent(&self, ty: &impl ToTokens) -> bool {
        !self.parameters_in(ty).is_empty()
    }

    /// Adds the wire type of a foreign field and returns its name.
    pub(crate) fn add_foreign(
        &mut self,
        module: &syn::Path,
        field: &Field,
        ty: &syn::Type,
        errors: &mut Errors,
    ) -> Option<String> {
        // The wire type has no parameters, so it cannot name a generic message. `Self` then means the wire type, which
        // compiles only if the field's type is the same for every `Self`.
        let ty = &if self.parameters.is_empty() { without_self(ty, self.input) } else { ty.to_token_stream() };
        let (mut names, mut static_names) = (Vec::new(), Vec::new());
        all_names(ty.clone(), &mut names);
        all_names(with_static(ty.clone(), &self.input.generics), &mut static_names);
        // `with_static` renames only lifetime parameters. Comparing `to_string()` would also compare the spacing.
        let has_lifetime_parameter = names != static_names;
        if has_lifetime_parameter || names.iter().any(|name| self.parameters.contains(name)) {
            errors.add(ty, "a module converts one type: one that depends on no parameter of this type");
            return None;
        }
        let (name, items) = foreign::wire_type(&self.runtime, module, field, ty);
        self.items.extend(items);
        Some(name.to_string())
    }

    /// Adds a placeholder enum of this type that has one known value.
    pub(crate) fn add_enum_value(&mut self, ty: &syn::Type, variant: &Ident, errors: &mut Errors) -> EnumId {
        let ty = &without_self(ty, self.input);
        if self.is_dependent(ty) {
            errors.add(ty, "a default is a value of one enum: write the type that is meant, and no parameter");
        }
        let name = format_ident!("DefaultOf{}", self.enums.len());
        let ty = with_static(ty.clone(), &self.input.generics);
        self.items.extend(quote!(type #name = #ty;));
        self.enums.push(placeholder_enum(&name.to_string(), &variant.to_string()));
        EnumId(self.enums.len() - 1)
    }

    /// Adds an assertion that the oneof has the numbers listed in `tags(…)`.
    pub(crate) fn assert_oneof_numbers(
        &mut self,
        ty: &syn::Type,
        listed: &[u32],
        tags: &impl ToTokens,
        errors: &mut Errors,
    ) {
        let ty = &without_self(ty, self.input);
        if self.is_dependent(ty) {
            errors.add(ty, "a oneof depends on no type parameter: write the type that is meant");
            return;
        }
        let (runtime, ty) = (&self.runtime, with_static(ty.clone(), &self.input.generics));
        let listed = listed.iter().map(|number| proc_macro2::Literal::u32_unsuffixed(*number));
        self.items.extend(quote_spanned! {tags.span()=>
            const _: () = ::core::assert!(
                #runtime::wire::has_numbers(<#ty as #runtime::wire::Oneof>::NUMBERS, &[#(#listed),*]),
                "`tags(…)` has to have the numbers of all variants of the oneof, and no others",
            );
        });
    }
}

/// Returns the types to which a declaration gives the bound `Decode` or `Owned`.
fn decode_bounds(generics: &Generics) -> HashSet<String> {
    let includes_decode = |bounds: &Punctuated<TypeParamBound, Token![+]>| {
        bounds.iter().any(|bound| match bound {
            TypeParamBound::Trait(bound) => {
                bound.path.segments.last().is_some_and(|last| last.ident == "Decode" || last.ident == "Owned")
            }
            _ => false,
        })
    };
    let parameters = generics.type_params().map(|parameter| (parameter.ident.to_token_stream(), &parameter.bounds));
    let clause = generics.where_clause.iter().flat_map(|clause| &clause.predicates);
    let predicates = clause.filter_map(|predicate| match predicate {
        WherePredicate::Type(predicate) => Some((predicate.bounded_ty.to_token_stream(), &predicate.bounds)),
        _ => None,
    });
    let decoded = parameters.chain(predicates).filter(|(_, bounds)| includes_decode(bounds));
    decoded.map(|(ty, _)| ty.to_string()).collect()
}
