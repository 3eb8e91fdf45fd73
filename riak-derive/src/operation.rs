//! `response = …` and related attributes, which make a message a request.
//!
//! The request declares all properties of the operation. Only the code and the flag for the end of a stream come from
//! the response. The emitted code refers to them, because the derive does not see the declaration of the response.

use proc_macro2::{Literal, Span, TokenStream};
use quote::{ToTokens, quote, quote_spanned};
use riak_codegen::emit::{Pairing, Responses, derive_request};
use riak_codegen::model::{Absent, Cost, Kind, Message, Mode, Operation, Retry};
use riak_codegen::suggest::did_you_mean;
use syn::ext::IdentExt;
use syn::spanned::Spanned;

use crate::attributes::{Attributes, Entry};
use crate::context::Context;
use crate::errors::Errors;
use crate::ignored_end_flag;
use crate::message::DerivedMessage;
use crate::names::{depends_on_parameter, with_span};
use crate::placeholders::{PLACEHOLDER_MESSAGE, THIS_MESSAGE};

/// The operation of a request, and the types of its responses.
pub(crate) struct DerivedRequest {
    pub(crate) operation: Operation,
    pub(crate) response: syn::Type,
    pub(crate) alternatives: Vec<syn::Type>,
}

/// Emits the `Request` impl of a message that is a request.
pub(crate) fn derive(
    context: &Context<'_>,
    derived: &DerivedMessage,
    code: Option<u8>,
    errors: &mut Errors,
) -> (TokenStream, Option<DerivedRequest>) {
    let attributes = context.attributes;
    let Some(entry) = attributes.get("response") else {
        return Default::default();
    };
    let Some(code) = code else {
        if attributes.get("code").is_none() {
            let text = "a request needs a message code: add `code = 232`";
            errors.add(entry, text);
        }
        return Default::default();
    };
    let Some(response) = errors.handle(entry.ty("response = FooResp")) else { return Default::default() };
    if let Ok(value) = crate::types::value(&response, false)
        && value.rust != crate::types::RustType::Other
    {
        let text = format!(
            "`{}` is not a message: write the type of the response, a struct with `#[derive(RiakMessage)]` and a code",
            response.to_token_stream()
        );
        errors.add(&response, text);
        return Default::default();
    }
    let declared = &derived.declared;
    if declared.lifetime.is_some() && declared.of_types && !matches!(declared.pairing, Pairing::Owned(_)) {
        let text = "a request that borrows and has type parameters needs an owned form: add `owned = Foo`";
        errors.add(entry, text);
        return Default::default();
    }
    let operation = operation(attributes, derived, code, errors);
    let end = stream_end(context, attributes, &response, errors);
    let alternatives = alternatives(context, &response, errors);
    let alternatives_expr = alternatives_expr(context, &operation, &response, end.as_ref(), &alternatives);
    let error = attributes.get("error").and_then(|entry| errors.handle(entry.path("error = ERROR")));
    let responses = Responses {
        regular_type: response.to_token_stream(),
        is_regular_type_generic: depends_on_parameter(&response, &context.input.generics),
        regular_type_span: Span::call_site().located_at(response.span()),
        stream_end: end,
        error_frame: error.map(ToTokens::into_token_stream),
        alternatives: alternatives_expr,
    };
    let request = derive_request(&derived.schema, &operation, &derived.declared, &responses, &context.options());
    let check = ignored_end_flag::check(context, derived.schema.message(THIS_MESSAGE), &operation, &response);
    (quote!(#request #check), Some(DerivedRequest { operation, response, alternatives }))
}

/// Returns the types of the responses that may come instead of the regular response.
fn alternatives(context: &Context<'_>, response: &syn::Type, errors: &mut Errors) -> Vec<syn::Type> {
    let entry = context.attributes.get("alternative");
    let types = entry.and_then(|entry| errors.handle(entry.types("alternative(FooResp, BarResp)"))).unwrap_or_default();
    let mut names = vec![response.to_token_stream().to_string()];
    for ty in &types {
        let name = ty.to_token_stream().to_string();
        if names.contains(&name) {
            errors.add(ty, format!("`{name}` is already a response of this request: name each response once"));
        } else if depends_on_parameter(ty, &context.input.generics) {
            errors.add(ty, "an alternative response depends on no parameter: write the type that is meant");
        }
        names.push(name);
    }
    types
}

/// Emits the `&[Alternative]` of a request that has alternative responses. `end` is the `StreamEnd` for `done`.
fn alternatives_expr(
    context: &Context<'_>,
    operation: &Operation,
    response: &syn::Type,
    end: Option<&TokenStream>,
    alternatives: &[syn::Type],
) -> Option<TokenStream> {
    let runtime = context.runtime();
    let entries = alternatives.iter().map(|ty| {
        let end = match end {
            _ if operation.mode == Mode::Unary => quote!(::core::option::Option::None),
            None => quote!(::core::option::Option::Some(#runtime::operation::StreamEnd::NO_FLAG)),
            Some(end) => {
                let flags = flags_of(context, ty);
                quote!(#end.in_alternative(<#response as #runtime::operation::Flags>::FLAGS, #flags))
            }
        };
        let code = quote_spanned!(ty.span()=> <#ty as #runtime::Coded>::CODE);
        quote!(#runtime::operation::Alternative { code: #code, end: #end })
    });
    (!alternatives.is_empty()).then(|| quote!(&[#(#entries),*]))
}

/// Emits the list of a message's bool fields, which may be empty. The type must not depend on a parameter.
pub(crate) fn flags_of(context: &Context<'_>, ty: &syn::Type) -> TokenStream {
    let runtime = context.runtime();
    quote!({
        use #runtime::operation::NoFlags as _;
        #runtime::operation::FlagsOf::<#ty>::FLAGS
    })
}

/// The values of `retry`.
const RETRY_VALUES: [(&str, Retry); 6] = [
    ("never", Retry::Never),
    ("safe", Retry::Safe),
    ("if_unsent", Retry::IfUnsent),
    ("if_context", Retry::IfContext),
    ("read_only", Retry::ReadOnly),
    ("once", Retry::Once),
];

/// The values of `cost`.
const COST_VALUES: [(&str, Cost); 2] = [("unary", Cost::Unary), ("long", Cost::Long)];

/// The values of `absent`.
const ABSENT_VALUES: [(&str, Absent); 4] = [
    ("defaults", Absent::Defaults),
    ("not_found", Absent::NotFound),
    ("ok", Absent::Ok),
    ("empty_list", Absent::EmptyList),
];

/// Returns whether the request gets a single response or a stream. The mode has no index for `done`, because the
/// derive does not see the response's fields. [`stream_end`] emits the expression that looks up the field.
fn mode(attributes: &Attributes, message: &Message, errors: &mut Errors) -> Mode {
    let stream_if = attributes.get("stream_if").and_then(|entry| {
        let name = errors.handle(entry.word("stream_if = \"stream\""))?;
        let index = message.fields.iter().position(|field| name.unraw() == field.name);
        let index = index.filter(|index| message.fields[*index].is_flag());
        if index.is_none() {
            errors.add(
                &name,
                format!("{} has no bool `{name}`: name the field that asks for a stream", message.full_name),
            );
        }
        index
    });
    let streams = attributes.flag("stream", errors);
    if streams && stream_if.is_some() {
        let text = "the response is always a stream, or only if a field says so: leave `stream` or `stream_if` out";
        errors.add(&attributes.get("stream"), text);
    }
    let mode = match stream_if {
        Some(stream_if) => Mode::Conditional { done: None, stream_if },
        None if streams => Mode::Stream { done: None },
        None => Mode::Unary,
    };
    if let Some(done) = attributes.get("done").filter(|done| mode == Mode::Unary && !done.is_empty_string()) {
        errors.add(done, "`done` is for streams: add `stream`, or remove it");
    }
    mode
}

fn operation(attributes: &Attributes, derived: &DerivedMessage, code: u8, errors: &mut Errors) -> Operation {
    let message = derived.schema.message(THIS_MESSAGE);
    let mode = mode(attributes, message, errors);
    if let Some(entry) = attributes.get("retry")
        && entry.string("").is_ok_and(|word| word.value() == "if_context")
        && !message.fields.iter().any(|field| field.kind == Kind::Context)
    {
        errors.add(entry, "no field of this type is a context: mark the one that is with `#[riak(context)]`");
    }
    let timeout = message.fields.iter().position(|field| field.kind == Kind::Millis);
    Operation {
        name: message.full_name.clone(),
        request: THIS_MESSAGE,
        request_code: code,
        response: PLACEHOLDER_MESSAGE,
        mode,
        absent: keyword(attributes.get("absent"), "absent = \"not_found\"", &ABSENT_VALUES, errors),
        cost: keyword(attributes.get("cost"), "cost = \"long\"", &COST_VALUES, errors),
        retry: keyword(attributes.get("retry"), "retry = \"safe\"", &RETRY_VALUES, errors),
        since: text(attributes.get("since"), "since = \"3.2\"", errors),
        served_by: text(attributes.get("served_by"), "served_by = \"kv\"", errors),
        handshake: attributes.flag("handshake", errors),
        raw: derived.is_raw(),
        bodyless: message.bodyless,
        timeout,
        docs: message.docs.clone(),
        ..Operation::default()
    }
}

/// Returns the value of an attribute that is any string.
fn text(entry: Option<&Entry>, example: &str, errors: &mut Errors) -> Option<String> {
    errors.handle(entry?.string(example)).map(|text| text.value())
}

/// Returns the value of an attribute that is one of several keywords.
fn keyword<T: Copy + Default>(entry: Option<&Entry>, example: &str, keywords: &[(&str, T)], errors: &mut Errors) -> T {
    let Some(entry) = entry else { return T::default() };
    let Some(word) = errors.handle(entry.string(example)) else { return T::default() };
    let value = word.value();
    let keyword = keywords.iter().find(|(name, _)| *name == value);
    if keyword.is_none() {
        let names: Vec<&str> = keywords.iter().map(|(name, _)| *name).collect();
        let hint = did_you_mean(&value, names.iter().copied());
        errors.add(&word, format!("this is one of \"{}\"{hint}", names.join("\", \"")));
    }
    keyword.map_or_default(|(_, value)| *value)
}

/// Emits the `StreamEnd` for `done`, if the request names a field there. The compiler looks up the response's field by
/// name or number, because the default of the field decides whether a response without it ends the stream.
fn stream_end(
    context: &Context<'_>,
    attributes: &Attributes,
    response: &syn::Type,
    errors: &mut Errors,
) -> Option<TokenStream> {
    let entry = attributes.get("done").filter(|entry| !entry.is_empty_string())?;
    // The runtime's path gets the span of the value, so that the compiler reports there if the response has no such
    // field.
    let lookup = |function: &str, key: TokenStream, span: Span| {
        let runtime = with_span(Span::call_site().located_at(span), &context.runtime());
        let function = syn::Ident::new(function, span);
        quote_spanned! {span=>
            #runtime::operation::StreamEnd::#function(<#response as #runtime::operation::Flags>::FLAGS, #key)
        }
    };
    if let Ok(number) = entry.number::<u32>("done = 3") {
        let number = Literal::u32_unsuffixed(number);
        return Some(lookup("of_number", number.to_token_stream(), entry.value_span()));
    }
    let name = errors.handle(entry.word("done = \"done\""))?;
    let text = name.unraw().to_string();
    Some(lookup("of_flag", text.to_token_stream(), name.span()))
}
