//! `--bucket-type users:allow_mult=true,n_val=5`: bucket types as they are written on the command line.

use std::collections::BTreeMap;

use riak_client::riak::RpbBucketProps;
use riak_dynamic::{bucket_props, json, quote};
use riak_testkit::{BUILT_IN_TYPES, Node, NodeBuilder, Store};

/// A bucket type and the properties that the command line sets.
#[derive(Clone, Debug)]
pub(crate) struct BucketType {
    pub(crate) name: String,
    pub(crate) props: RpbBucketProps,
    /// The properties as text, for the message at the start.
    pub(crate) props_text: String,
}

impl BucketType {
    /// Returns the properties of a type after this option has changed them.
    fn applied_to(&self, old: &RpbBucketProps) -> Result<RpbBucketProps, String> {
        bucket_props::update(old, &self.props)
            .map_err(|error| format!("--bucket-type {}: {error}", quote::argument(&self.name)))
    }

    /// Sets the properties of this option in a node that has read its data file. The type keeps its other properties.
    ///
    /// # Errors
    ///
    /// If Riak would refuse the change, such as one of `datatype`.
    pub(crate) fn update(&self, store: &Store) -> Result<(), String> {
        // A bucket without properties of its own has those of its type, and no bucket has an empty name.
        let old = store.bucket_props(self.name.as_str(), "").expect("the node was built with the type");
        store.create_bucket_type(self.name.as_str(), &self.applied_to(&old)?);
        Ok(())
    }
}

/// Returns a node with the built-in bucket types, and with those of these options. An option for an existing type changes
/// only the properties that it names.
///
/// # Errors
///
/// As [`BucketType::update`].
pub(crate) fn node_with(options: &[BucketType]) -> Result<NodeBuilder, String> {
    let props = |datatype: Option<&str>| RpbBucketProps { datatype: datatype.map(Into::into), ..<_>::default() };
    let mut types = BTreeMap::from(BUILT_IN_TYPES.map(|(name, datatype)| (name, props(datatype))));
    for option in options {
        let old = types.get(&*option.name).unwrap_or(&option.props);
        types.insert(&option.name, option.applied_to(old)?);
    }
    Ok(types.iter().fold(Node::builder(), |node, (name, props)| node.bucket_type(*name, props)))
}

/// Reads `NAME` or `NAME:PROPERTY=VALUE,…`, or the JSON that `riak-admin bucket-type create` takes.
///
/// # Errors
///
/// If a property does not exist, or cannot have the value.
pub(crate) fn parse(text: &str) -> Result<BucketType, String> {
    let (name, props) = text.split_once(':').unwrap_or((text, ""));
    let name = name.trim();
    if name.is_empty() || name.contains(['=', '{', '/']) {
        return Err("write NAME:PROPERTY=VALUE, such as users:allow_mult=true".to_owned());
    }
    let pairs = if props.trim_start().starts_with('{') { from_json(props)? } else { from_list(props)? };
    let props = bucket_props::parse(&pairs)?;
    let props_text: Vec<String> = pairs.into_iter().map(|(property, value)| format!("{property}={value}")).collect();
    Ok(BucketType { name: name.to_owned(), props, props_text: props_text.join(" ") })
}

type PropertyPairs = Vec<(String, String)>;

fn from_list(props: &str) -> Result<PropertyPairs, String> {
    let pairs = props.split(',').map(str::trim).filter(|pair| !pair.is_empty());
    pairs
        .map(|pair| match pair.split_once('=') {
            Some((property, value)) => Ok((property.trim().to_owned(), value.trim().to_owned())),
            None => Err(format!("{pair} has no value: write {pair}=true, for example")),
        })
        .collect()
}

fn from_json(props: &str) -> Result<PropertyPairs, String> {
    use serde_json::Value;
    let json: Value = serde_json::from_str(props)
        .map_err(|error| format!("the properties are {} ({error})", json::refusal(&error)))?;
    let props = json.get("props").unwrap_or(&json).as_object().ok_or("the properties are no JSON object")?;
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    Ok(props.iter().map(|(property, value)| (property.clone(), text(value))).collect())
}

#[cfg(test)]
mod tests {
    use riak_runtime::Quorum;

    use super::*;

    #[test]
    fn properties_are_read_by_their_names() {
        let read = parse("users:allow_mult=true, n_val=5,r=one,backend=leveled").unwrap();
        assert_eq!(read.name, "users");
        let expected = RpbBucketProps {
            allow_mult: Some(true),
            n_val: Some(5),
            r: Some(Quorum::ONE),
            backend: Some("leveled".into()),
            ..RpbBucketProps::default()
        };
        assert_eq!(read.props, expected);
        assert_eq!(parse("users").unwrap().props, RpbBucketProps::default());
        // The JSON that `riak-admin bucket-type create` takes.
        let json = parse(r#"visits:{"props":{"datatype":"counter","allow_mult":true}}"#).unwrap().props;
        assert_eq!((json.datatype, json.allow_mult), (Some("counter".into()), Some(true)));
    }

    #[test]
    fn errors_suggest_the_most_similar_name() {
        for (wrong, hint) in [
            ("users:alow_mult=true", "did you mean \"allow_mult\"?"),
            ("users:allow_mult=yes", "true or false"),
            ("users:allow_mult", "allow_mult=true"),
            ("users:n_val=many", "a number"),
            ("visits:datatype=conter", "did you mean \"counter\"?"),
            ("users:precommit=x", "there is no property precommit that can be set"),
            ("allow_mult=true", "NAME:PROPERTY=VALUE"),
            ("users:{", "not valid JSON"),
            ("users:n_val=0", "1 at least"),
            ("visits:datatype=counter,allow_mult=false", "allow_mult=true"),
            ("visitors:datatype=hll,hll_precision=20", "from 4 to 16"),
        ] {
            let error = parse(wrong).unwrap_err();
            assert!(error.contains(hint), "{wrong}: {error}");
        }
    }
}
