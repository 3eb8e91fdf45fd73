//! Emits the impl of `RiakObject`, and the type with a query method for each index.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{quote, quote_spanned};
use syn::{Generics, parse_quote};

use super::{Member, Object, ObjectPart, objects_name, unused_name};
use crate::local_names::{OF_OBJECT, with_local_names};
use crate::names::with_span;

impl Object<'_> {
    pub(super) fn impls(self) -> TokenStream {
        let (object, queries) = (self.riak_object(), self.index_queries());
        let (objects_type, objects_impls) = self.objects_type();
        // A function of the user that merges a member must stay visible.
        let merges = self.members.iter().filter_map(|member| Some(member.merge.as_ref()?.to_string()));
        let merges: Vec<String> = merges.collect();
        let names = OF_OBJECT.split(' ').filter(|name| !merges.iter().any(|merge| merge == name));
        let impls = with_local_names(self.input, names, &quote!(#objects_impls #object #queries));
        quote!(#objects_type #impls)
    }

    /// Returns the type that the format encodes: the type of the member that is the value, or the whole type.
    fn value_type(&self) -> TokenStream {
        if let Some(value) = self.value {
            return self.members[value].ty.clone();
        }
        let (ident, (_, arguments, _)) = (&self.input.ident, self.input.generics.split_for_impl());
        quote!(#ident #arguments)
    }

    fn riak_object(&self) -> TokenStream {
        let (client, ident, bucket) = (&self.client, &self.input.ident, &self.bucket);
        let bucket_type = self.bucket_type.iter();
        let Member { ident: key, ty: key_type, span: key_span, .. } = &self.members[self.key];
        // Use the span of the key's type, so that the compiler reports there that a private type is the key of a public
        // type.
        let key_type = quote_spanned!(*key_span=> type Key = #key_type;);
        let vclock = self.members.iter().filter(|member| member.part == ObjectPart::VClock);
        let vclock = vclock.map(|member| &member.ident);
        let (write, read, merge) = (self.write(), self.read_back(), self.merge_older());
        let forget_read = self.forget_read();

        let bounded = self.bounded_generics();
        let (parameters, arguments, predicates) = bounded.split_for_impl();
        let (call_param, objects) = (&self.call_param, objects_name(self.input));
        let with_call_param = self.with_call_param(&self.input.generics);
        let (_, with_call_param, _) = with_call_param.split_for_impl();
        quote! {
            #[automatically_derived]
            impl #parameters #client::typed::RiakObject for #ident #arguments #predicates {
                #key_type
                type Objects<#call_param> = #objects #with_call_param;

                const BUCKET: &'static str = #bucket;
                #(const BUCKET_TYPE: ::std::option::Option<&'static str> =
                    ::std::option::Option::Some(#bucket_type);)*

                fn key(&self) -> &Self::Key {
                    &self.#key
                }

                #(fn vclock(&self) -> ::std::option::Option<&#client::VClock> {
                    self.#vclock.as_ref()
                })*

                fn write_to(
                    &self,
                    object: &mut #client::typed::ObjectWriter<'_>,
                ) -> ::std::result::Result<(), #client::typed::ValueFault> {
                    #write
                    ::std::result::Result::Ok(())
                }

                fn read_from(
                    object: &#client::typed::ObjectReader<'_>,
                ) -> ::std::result::Result<Self, #client::typed::ValueFault> {
                    #read
                }

                #forget_read
                #merge
            }
        }
    }

    fn write(&self) -> TokenStream {
        let format = &self.format;
        let value = if let Some(value) = self.value {
            let ident = &self.members[value].ident;
            quote!(&self.#ident)
        } else {
            quote!(self)
        };
        let terms = self.members.iter().flat_map(|Member { ident, ty, span, index, meta, .. }| {
            let index = index.iter().map(|stored| (quote_spanned!(*span=> index), stored));
            let stored = index.chain(meta.iter().map(|stored| (quote_spanned!(*span=> meta), stored)));
            stored.map(move |(kind, stored)| {
                let name = &stored.name;
                quote_spanned!(*span=> object.#kind::<#ty>(#name, &self.#ident);)
            })
        });
        quote! {
            object.value::<#format, _>(#value)?;
            #(#terms)*
        }
    }

    fn read_back(&self) -> TokenStream {
        let format = &self.format;
        let key = &self.members[self.key];
        let is_key_in_value = self.value.is_none() && !key.is_skipped;
        let correct_key = is_key_in_value.then(|| {
            let Member { ident, ty, name, span, .. } = key;
            quote_spanned!(*span=> object.correct_key::<#ty>(&mut value.#ident, #name)?;)
        });
        let outside_value = self.members.iter().filter_map(|member| {
            let read = self.read_outside_value(member)?;
            Some((&member.ident, read))
        });
        let (members, read): (Vec<_>, Vec<_>) = outside_value.unzip();
        if let Some(value) = self.value {
            let value = &self.members[value].ident;
            return quote! {
                ::std::result::Result::Ok(Self {
                    #value: object.value::<#format, _>()?,
                    #(#members: #read,)*
                })
            };
        }
        quote! {
            let mut value = object.value::<#format, Self>()?;
            #correct_key
            #(value.#members = #read;)*
            ::std::result::Result::Ok(value)
        }
    }

    /// Emits the expression that reads a member from outside the value. Returns `None` if the member is read with the
    /// value.
    fn read_outside_value(&self, member: &Member) -> Option<TokenStream> {
        let (field, ty, span) = (&member.name, &member.ty, member.span);
        let is_in_value = self.value.is_none() && !member.is_skipped;
        Some(match (member.part, &member.index, &member.meta) {
            (ObjectPart::Key, ..) if !is_in_value => quote_spanned!(span=> object.key::<#ty>(#field)?),
            (ObjectPart::VClock, ..) => quote_spanned!(span=> object.vclock()),
            (ObjectPart::LastModified, ..) => quote_spanned!(span=> object.last_modified()),
            (ObjectPart::VTag, ..) => quote_spanned!(span=> object.vtag(#field)?),
            (ObjectPart::Field, Some(index), _) if !is_in_value => {
                let index = &index.name;
                quote_spanned!(span=> object.index::<#ty>(#index, #field)?)
            }
            (ObjectPart::Field, None, Some(meta)) if !is_in_value => {
                let meta = &meta.name;
                quote_spanned!(span=> object.meta::<#ty>(#meta, #field)?)
            }
            _ => return None,
        })
    }

    fn forget_read(&self) -> Option<TokenStream> {
        let set_by_riak = self.members.iter().filter(|member| member.part.is_set_by_riak());
        let set_by_riak: Vec<_> = set_by_riak.map(|member| &member.ident).collect();
        (!set_by_riak.is_empty()).then(|| {
            quote! {
                fn forget_read(&mut self) {
                    #(self.#set_by_riak = ::std::option::Option::None;)*
                }
            }
        })
    }

    fn merge_older(&self) -> Option<TokenStream> {
        let client = &self.client;
        let merge = if let Some(span) = self.merge {
            let span = span.resolved_at(Span::call_site());
            let client = with_span(span, client);
            quote_spanned!(span=> #client::typed::Merge::merge(self, older);)
        } else {
            let merges = self.members.iter().filter_map(|Member { ident, merge, .. }| {
                let merge = merge.as_ref()?;
                Some(quote!(#merge(&mut self.#ident, older.#ident);))
            });
            merges.collect()
        };
        (!merge.is_empty()).then(|| {
            quote! {
                const MERGES: bool = true;

                fn merge_older(&mut self, older: Self) {
                    #merge
                }
            }
        })
    }

    /// Emits the type that `Riak::typed` returns, and its impls.
    fn objects_type(&self) -> (TokenStream, TokenStream) {
        let (client, ident, vis) = (&self.client, &self.input.ident, &self.input.vis);
        let (_, arguments, _) = self.input.generics.split_for_impl();
        let (name, call_param) = (objects_name(self.input), &self.call_param);
        let typed = quote!(#client::typed::Typed<#ident #arguments, #call_param>);
        let generics = self.with_call_param(&self.input.generics);
        let (parameters, with_call_param, predicates) = generics.split_for_impl();
        let mut clone_generics = generics.clone();
        clone_generics.make_where_clause().predicates.push(parse_quote!(#call_param: ::std::clone::Clone));
        let (_, _, clone_predicates) = clone_generics.split_for_impl();
        let text = name.to_string();
        let doc = format!(" Objects of the type [`{ident}`]: the methods of `Typed`, and a query for each index.");
        let declaration = quote! {
            #[doc = #doc]
            #vis struct #name #generics (#typed) #predicates;
        };
        let impls = quote! {
            // Not derived, because a derive would add the bound to the type's parameters.
            #[automatically_derived]
            impl #parameters ::std::clone::Clone for #name #with_call_param #clone_predicates {
                fn clone(&self) -> Self {
                    Self(::std::clone::Clone::clone(&self.0))
                }
            }

            #[automatically_derived]
            impl #parameters ::std::fmt::Debug for #name #with_call_param #predicates {
                fn fmt(&self, f: &mut ::std::fmt::Formatter<'_>) -> ::std::fmt::Result {
                    (&mut f.debug_tuple(#text)).field(&self.0).finish()
                }
            }

            #[automatically_derived]
            impl #parameters ::std::convert::From<#typed> for #name #with_call_param #predicates {
                fn from(objects: #typed) -> Self {
                    Self(objects)
                }
            }

            #[automatically_derived]
            impl #parameters ::std::ops::Deref for #name #with_call_param #predicates {
                type Target = #typed;

                fn deref(&self) -> &Self::Target {
                    &self.0
                }
            }
        };
        (declaration, impls)
    }

    /// Emits the methods that query the indexes.
    fn index_queries(&self) -> Option<TokenStream> {
        let (client, ident, vis) = (&self.client, &self.input.ident, &self.input.vis);
        let (_, arguments, _) = self.input.generics.split_for_impl();
        let (name, call_param) = (objects_name(self.input), &self.call_param);
        let indexed =
            self.members.iter().filter_map(|member| Some((member, member.index.as_ref()?, member.query_method()?)));
        // Not `impl TermRange`, because clippy's `impl_trait_in_params` also applies to code of derives.
        let range = unused_name(self.input, 'R');
        let queries = indexed.map(|(Member { ty, span, .. }, index, method)| {
            let index_name = &index.name;
            // Use the span of the attribute, so that editors jump from a call to the attribute.
            let name_span = index.span.resolved_at(Span::call_site());
            let method = Ident::new(&method, name_span);
            let client = with_span(*span, client);
            let term = quote_spanned!(*span=> <#ty as #client::typed::Terms>::Term);
            let doc = format!(" Queries the index `{index_name}` for a term, or for a range of terms.");
            quote_spanned! {*span=>
                #[doc = #doc]
                #vis fn #method<#range: #client::typed::TermRange<#term>>(
                    &self,
                    range: #range,
                ) -> #client::typed::IndexQuery<#ident #arguments, #term, #call_param> {
                    self.0.index::<#ty>(#index_name, range)
                }
            }
        });
        let queries: TokenStream = queries.collect();
        let mut generics = self.with_call_param(&self.bounded_generics());
        generics.make_where_clause().predicates.push(parse_quote!(#call_param: #client::Call + ::std::clone::Clone));
        let (parameters, with_call_param, predicates) = generics.split_for_impl();
        (!queries.is_empty()).then(|| {
            quote! {
                impl #parameters #name #with_call_param #predicates {
                    #queries
                }
            }
        })
    }

    fn with_call_param(&self, generics: &Generics) -> Generics {
        let (client, call_param) = (&self.client, &self.call_param);
        let mut generics = generics.clone();
        generics.params.push(parse_quote!(#call_param = #client::Cluster));
        generics
    }

    /// Returns the type's parameters, with the bounds that an object needs.
    fn bounded_generics(&self) -> Generics {
        let (client, format) = (&self.client, &self.format);
        let mut generics = self.input.generics.clone();
        let names: Vec<_> = generics.type_params().map(|parameter| parameter.ident.clone()).collect();
        if names.is_empty() {
            return generics;
        }
        let predicates = &mut generics.make_where_clause().predicates;
        for name in names {
            predicates.push(parse_quote!(#name: ::std::marker::Send + 'static));
        }
        let value = self.value_type();
        predicates.push(parse_quote!(#format: #client::typed::Format<#value>));
        for Member { ty, part, index, meta, .. } in &self.members {
            if *part == ObjectPart::Key {
                predicates.push(parse_quote!(#ty: #client::typed::RiakTerm));
            }
            if index.is_some() || meta.is_some() {
                predicates.push(parse_quote!(#ty: #client::typed::Terms));
            }
        }
        generics
    }
}
