//! `riak-cli put`: stores a value.

use std::io::{self, IsTerminal, Read};

use riak_client::riak::RpbPair;
use riak_client::riak_kv::RpbContent;
use riak_client::{Blob, CallError, Newest, NotSent};

use crate::bucket_type::is_for_data_types;
use crate::cluster::ClusterArgs;
use crate::failure::{Failure, print_message};
use crate::index::{IndexType, stored_name};
use crate::location::{ObjectArgs, object_name};
use crate::text;

const JSON: &str = "application/json";
const BYTES: &str = "application/octet-stream";

/// Store a value; the indexes and the metadata that the object has stay
#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  riak-cli put users ada '{\"age\":37}' --index age_int=37
  riak-cli put photos cat < cat.jpg

If the object has siblings, the value replaces them all, and the metadata of the newest stays.")]
pub(crate) struct PutArgs {
    #[command(flatten)]
    object: ObjectArgs,
    /// The value; without it, or with -, standard input is read to its end
    #[arg(allow_negative_numbers = true)]
    value: Option<String>,
    /// Set the terms of a secondary index, whose name ends in _int or _bin; without a term, remove it
    #[arg(long = "index", value_name = "NAME=TERM", value_parser = parse_index)]
    indexes: Vec<(Blob, Option<Blob>)>,
    /// The content type, such as text/csv; by default that of the existing object, or else application/json, text/plain
    /// or application/octet-stream, depending on the value
    #[arg(long, value_name = "TYPE")]
    content_type: Option<String>,
    /// The encoding that the value already has, such as gzip; by default that of the existing object if the value is
    /// unchanged; '' removes it
    #[arg(long, value_name = "ENCODING")]
    content_encoding: Option<String>,
    /// The character set of the value, such as utf-16; by default that of the existing object if the value is
    /// unchanged; '' removes it
    #[arg(long)]
    charset: Option<String>,
}

/// Returns the name of an index, and its term; `None` removes the index.
fn parse_index(text: &str) -> Result<(Blob, Option<Blob>), String> {
    let (name, argument) = text.split_once('=').ok_or_else(|| format!("write {text}=TERM"))?;
    let term = text::from_line(argument)?;
    IndexType::of(name, &term)?;
    Ok((stored_name(name.as_bytes()), (!argument.is_empty()).then_some(term)))
}

pub(crate) async fn run(cluster: &ClusterArgs, args: PutArgs) -> Result<(), Failure> {
    let value = match args.value {
        Some(value) if value != "-" => value.into_bytes(),
        _ => read_input()?,
    };
    let (location, value) = (args.object.location(), Blob::from(value));
    let riak = cluster.connect().await?;
    let data_type_error = || {
        Failure::Failed(format!(
            "{} is a data type, which has operations in place of values: `riak-cli call --help` shows one",
            object_name(&location)
        ))
    };
    if is_for_data_types(&riak, &location).await? {
        return Err(data_type_error());
    }
    let mut dropped_encoding = None;
    let change = |found: Option<RpbContent>| {
        let mut content = found.unwrap_or_default();
        content.content_type = match &args.content_type {
            Some(content_type) => Some(content_type.clone().into()),
            None => content.content_type.or_else(|| Some(content_type_of(&value).into())),
        };
        dropped_encoding = None;
        if content.value != value {
            // Both describe the bytes of the old value.
            (content.charset, dropped_encoding) = (None, content.content_encoding.take());
            content.value = value.clone();
        }
        for (argument, label) in
            [(&args.content_encoding, &mut content.content_encoding), (&args.charset, &mut content.charset)]
        {
            if let Some(name) = argument {
                *label = (!name.is_empty()).then(|| name.clone().into());
            }
        }
        content.indexes.retain(|pair| !args.indexes.iter().any(|(name, _)| *name == pair.key));
        for (name, term) in args.indexes.iter().filter(|(_, term)| term.is_some()) {
            content.indexes.push(RpbPair { value: term.clone(), ..RpbPair::new(name.clone()) });
        }
        Some(content)
    };
    let stored = match riak.objects().update(&location, &Newest, change).await {
        Ok(stored) => stored,
        Err(CallError::NotSent(NotSent::Refused { .. })) => return Err(data_type_error()),
        Err(error) => return Err(error.into()),
    };
    if let Some(notice) = stored.filter(|_| args.content_type.is_none()).as_ref().and_then(content_type_notice) {
        print_message(&format!("riak-cli: {notice}"));
    }
    if let Some(encoding) = dropped_encoding.filter(|_| args.content_encoding.is_none()) {
        let encoding = text::printable(&encoding);
        print_message(&format!(
            "riak-cli: the old value had the encoding {encoding}, and the new one has none: --content-encoding sets one"
        ));
    }
    Ok(())
}

fn read_input() -> Result<Vec<u8>, Failure> {
    if io::stdin().is_terminal() {
        print_message("type the value, and end it with Ctrl-D on a line of its own");
    }
    let mut value = Vec::new();
    let result = io::stdin().lock().read_to_end(&mut value);
    result.map_err(|error| Failure::Failed(format!("standard input: {error}")))?;
    // Most likely, the user forgot the value, or the command that should have printed it has failed.
    if value.is_empty() {
        let text = "there is no value, and standard input is empty: to store an empty value, write '' after the key";
        return Err(Failure::Usage(text.to_owned()));
    }
    Ok(value)
}

/// Returns the content type from which other clients can tell how to decode a value.
fn content_type_of(value: &[u8]) -> &'static str {
    match std::str::from_utf8(json_text(value)) {
        Ok(text) if text.starts_with(['{', '[']) && json_error(value).is_none() => JSON,
        Ok(_) => "text/plain",
        Err(_) => BYTES,
    }
}

/// Removes what may precede JSON: white space, and the byte order mark that some editors write.
fn json_text(value: &[u8]) -> &[u8] {
    value.strip_prefix(b"\xef\xbb\xbf").unwrap_or(value).trim_ascii_start()
}

fn json_error(value: &[u8]) -> Option<serde_json::Error> {
    serde_json::from_slice::<serde::de::IgnoredAny>(json_text(value)).err()
}

/// Returns a message if other clients will probably fail to decode a stored value, because of its content type.
fn content_type_notice(content: &RpbContent) -> Option<String> {
    let stored_type = text::printable(content.content_type.as_ref()?);
    let lower_case = stored_type.to_ascii_lowercase();
    let (media_type, parameters) = lower_case.split_once(';').unwrap_or((&lower_case, ""));
    // The bytes of a compressed value, or of text in another character set, do not show its type.
    let has_other_charset = parameters.contains("charset") && !parameters.contains("utf-8")
        || content.charset.as_ref().is_some_and(|charset| !charset.eq_ignore_ascii_case(b"utf-8"));
    if content.content_encoding.is_some() || has_other_charset {
        return None;
    }
    let is_labelled_json = ["/json", "+json"].iter().any(|suffix| media_type.trim().ends_with(suffix));
    let looks_like_json = media_type == "text/plain" && json_text(&content.value).starts_with(b"{");
    let kept_type = |description: &str, value_type: &str| {
        Some(format!(
            "the value is {description}, but the object keeps its content type {stored_type}: --content-type \
             {value_type} changes it"
        ))
    };
    match (content_type_of(&content.value), json_error(&content.value)) {
        (JSON, _) if !is_labelled_json => kept_type("JSON", JSON),
        (BYTES, _) if is_labelled_json || media_type.starts_with("text/") => kept_type("not UTF-8", BYTES),
        (_, Some(error)) if is_labelled_json || looks_like_json => {
            Some(format!("the value is stored as {stored_type}, and is not valid JSON: {error}"))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_index_needs_a_type_and_a_term_of_that_type() {
        assert!(
            parse_index("age_int=-37").is_ok()
                && parse_index("age_int=").is_ok()
                && parse_index("email_bin=a=b").is_ok()
        );
        for (wrong, hint) in [("age_int=x", "whole number"), ("age=3", "age_int"), ("age_int", "age_int=TERM")] {
            assert!(parse_index(wrong).unwrap_err().contains(hint), "{wrong}");
        }
    }

    #[test]
    fn content_types_are_detected() {
        for (value, expected) in [
            (&b"{\"age\":37}"[..], "application/json"),
            (b"\xef\xbb\xbf{\"age\":37}\r\n", "application/json"),
            (b"{age}", "text/plain"),
            (b"37", "text/plain"),
            (b"\xff\xd8", "application/octet-stream"),
        ] {
            assert_eq!(content_type_of(value), expected);
        }
    }
}
