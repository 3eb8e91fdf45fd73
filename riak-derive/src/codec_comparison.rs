//! Compares derived code with generated code.

use std::collections::BTreeMap;
use std::path::Path;

use quote::ToTokens;

/// Collects the formatted `Message` and `Decode` impls, by trait and type.
fn collect_codecs(items: &[syn::Item], codecs: &mut BTreeMap<String, String>) {
    for item in items {
        match item {
            syn::Item::Impl(item) => {
                let Some((path, _)) = &item.trait_ else { continue };
                let Some(name) = path.segments.last().map(|segment| segment.ident.to_string()) else {
                    continue;
                };
                if matches!(name.as_str(), "Message" | "Decode") {
                    let mut item = item.clone();
                    // Constants differ, because a derive cannot see whether a required message is boxed, and has no
                    // list of all types.
                    item.items.retain(|item| !matches!(item, syn::ImplItem::Const(it) if it.ident != "NAME"));
                    // A derive cannot see whether `Default` is derived, so it has methods for absent fields.
                    let is_for_default = |it: &syn::ImplItemFn| it.sig.ident.to_string().ends_with("_wire_fields");
                    item.items.retain(|item| !matches!(item, syn::ImplItem::Fn(it) if is_for_default(it)));
                    // The derive writes a full path instead of each name that the declaration uses.
                    let text = item.to_token_stream().to_string().replace(":: riak_runtime :: wire ::", "wire ::");
                    let text = prettyplease::unparse(&syn::parse_str(&with_short_calls(&text)).unwrap());
                    codecs.insert(format!("{name} for {}", item.self_ty.to_token_stream()), text);
                }
            }
            syn::Item::Const(item) => {
                if let syn::Expr::Block(block) = &*item.expr {
                    let items = block.block.stmts.iter().filter_map(|statement| match statement {
                        syn::Stmt::Item(item) => Some(item),
                        _ => None,
                    });
                    collect_codecs(&items.cloned().collect::<Vec<_>>(), codecs);
                }
            }
            _ => {}
        }
    }
}

/// Writes calls as the generator does. A derive borrows receivers and names traits, because of other traits in scope.
fn with_short_calls(text: &str) -> String {
    let mut text = text.replace("(& mut input) .", "input .");
    // These calls only make the compiler check the type of a field. They have no code.
    while let Some((before, after)) = text.split_once("wire :: check_nested ::") {
        text = [before, after.split_once(';').unwrap().1].concat();
    }
    for suffix in [" as wire :: Reads < _ > >", " as wire :: Writes < _ > >"] {
        while let Some((before, after)) = text.split_once(suffix) {
            let (before, codec) = before.rsplit_once('<').unwrap();
            text = [before, codec, after].concat();
        }
    }
    text
}

/// Derived and generated codecs read and write fields with the same code, so they cannot differ in speed.
#[test]
fn derived_codecs_equal_generated_codecs() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let proto = root.join("proto");
    // `riak_services.proto` says which messages are encoded without a body. The declarations leave these messages out.
    let files = ["riak_kv.proto", "riak_dt.proto", "riak_services.proto"].map(|file| proto.join(file));
    let schema = riak_declare::schema(proto, files.into()).unwrap();
    let declarations = riak_declare::declarations(&schema, |message| !message.bodyless);
    let declarations = syn::parse_file(&declarations).unwrap();
    let mut derived = BTreeMap::new();
    for item in declarations.items.iter().filter(|item| matches!(item, syn::Item::Struct(_))) {
        let input = syn::parse2(item.to_token_stream()).unwrap();
        collect_codecs(&syn::parse2::<syn::File>(super::derive(&input, false, false)).unwrap().items, &mut derived);
    }
    let mut compared = 0;
    for file in ["riak_kv.rs", "riak_dt.rs"] {
        let text = std::fs::read_to_string(root.join("runtime/riak-client/src/generated").join(file)).unwrap();
        let mut generated = BTreeMap::new();
        collect_codecs(&syn::parse_file(&text).unwrap().items, &mut generated);
        for (name, body) in generated {
            let Some(derived_body) = derived.get(&name) else { continue };
            assert_eq!(*derived_body, body, "{name}");
            compared += 1;
        }
    }
    assert!(compared > 200, "only {compared} impls were compared");
}
