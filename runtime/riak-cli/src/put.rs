//! `riak-cli put`: stores a value.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::io::{self, IsTerminal, Read};

use riak_client::object::{ConcurrentWrites, is_erasure_marker};
use riak_client::riak::RpbPair;
use riak_client::riak_kv::{RpbContent, RpbGetReq, RpbPutReq};
use riak_client::{Blob, CallError, Location, Newest, Resolve, Riak, ServerErrorKind, VClock};
use riak_dynamic::quote::excerpt;

use crate::bucket_type::is_for_data_types;
use crate::clock::{self, ClockArg};
use crate::cluster::ClusterArgs;
use crate::failure::{Failure, print_message};
use crate::index::{IndexType, stored_name};
use crate::location::{ObjectArgs, object_name};
use crate::object::{self, Sibling};
use crate::text;

const JSON: &str = "application/json";
const BYTES: &str = "application/octet-stream";

/// Store a value; the metadata that the object has stays
#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  riak-cli put users ada '{\"age\":37}' --index age_int=37
  riak-cli put photos cat < cat.jpg

To change a value that others may write as well, pass the clock of the read:
  object=$(riak-cli get -t siblings users ada --json)
  riak-cli put -t siblings users ada '{\"age\":38}' --index age_int=38 \\
      --vclock \"$(jq -c .vclock <<< \"$object\")\"

If the value changes, name each index of the object again, or add --keep-indexes or --drop-indexes.

To replace siblings, pass --vclock or --force. The metadata of the newest sibling stays.")]
pub(crate) struct PutArgs {
    #[command(flatten)]
    object: ObjectArgs,
    /// The value; without it, or with -, standard input is read to its end
    #[arg(allow_negative_numbers = true)]
    value: Option<String>,
    /// Set the terms of a secondary index, whose name ends in _int or _bin; without a term, remove it
    #[arg(long = "index", value_name = "NAME=TERM", value_parser = parse_index)]
    indexes: Vec<(Blob, Option<Blob>)>,
    /// Keep the indexes that --index does not name, even if the value changes
    #[arg(long)]
    keep_indexes: bool,
    /// Remove the indexes that --index does not name
    #[arg(long, conflicts_with = "keep_indexes")]
    drop_indexes: bool,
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
    #[command(flatten)]
    clock: ClockArg,
    /// Replace all siblings, even those that you have not read
    #[arg(long, conflicts_with = "vclock")]
    force: bool,
}

/// Returns the name of an index, and its term; `None` removes the index.
fn parse_index(text: &str) -> Result<(Blob, Option<Blob>), String> {
    let (name, argument) = text.split_once('=').ok_or_else(|| format!("write {text}=TERM"))?;
    let term = text::from_line(argument)?;
    IndexType::of(name, &term)?;
    Ok((stored_name(name.as_bytes()), (!argument.is_empty()).then_some(term)))
}

pub(crate) async fn run(cluster: &ClusterArgs, args: PutArgs) -> Result<(), Failure> {
    let value = match &args.value {
        Some(value) if value != "-" => Blob::from(value.clone()),
        _ => read_input()?.into(),
    };
    let location = args.object.location();
    let riak = cluster.connect().await?;
    if is_data_type(&riak, &location).await? {
        return Err(Failure::Failed(format!(
            "{} is a data type, which has operations in place of values: `riak-cli call --help` shows one",
            object_name(&location)
        )));
    }
    let notices = Cell::new(Vec::new());
    let change = |old: Option<RpbContent>| {
        let new = args.new_content(old.as_ref(), &value);
        let old = old.unwrap_or_default();
        if let Some(reason) = args.refusal(&old, &new) {
            return Err(Failure::Usage(format!("{}: {reason}", object_name(&location))));
        }
        notices.set(args.notices(&old, &new));
        Ok(new)
    };
    match &args.clock.vclock {
        Some(clock) => put_if_unchanged(&riak, &location, clock, change).await?,
        None => put_without_clock(&riak, &location, args.force, change).await?,
    }
    notices.take().iter().for_each(|notice| print_message(&format!("riak-cli: {notice}")));
    Ok(())
}

/// Reports whether a key is for a data type. Counters of Riak 1.4 are in a bucket type for plain values.
async fn is_data_type(riak: &Riak, location: &Location) -> Result<bool, CallError> {
    if is_for_data_types(riak, location).await? {
        return Ok(true);
    }
    let found = riak.objects().fetch_or_fail(RpbGetReq { head: Some(true), ..location.get() }).await?;
    Ok(object::siblings(found).iter().any(Sibling::is_data_type))
}

/// Replaces the value that the object has now. Replaces siblings only with `force`.
async fn put_without_clock(
    riak: &Riak,
    location: &Location,
    force: bool,
    change: impl Fn(Option<RpbContent>) -> Result<RpbContent, Failure>,
) -> Result<(), Failure> {
    // Checked in each round of the update, because siblings can arise after any earlier read.
    let resolver = CountingNewest::default();
    let update = riak.objects().try_update(location, &resolver, |old| match resolver.sibling_count.take() {
        Some(count) if !force => Err(Failure::Usage(format!(
            "{} has {count} siblings, values that were written at the same time, which this put would destroy: read \
             them with `get --json`, and pass its --vclock, or add --force",
            object_name(location)
        ))),
        _ => change(old).map(Some),
    });
    update.await.map(drop)
}

/// Resolves siblings as [`Newest`] does, and counts them.
#[derive(Default)]
struct CountingNewest {
    /// `None` if no siblings were resolved.
    sibling_count: Cell<Option<usize>>,
}

impl Resolve for CountingNewest {
    fn resolve(&self, siblings: Vec<RpbContent>) -> RpbContent {
        self.sibling_count.set(Some(siblings.len()));
        Newest.resolve(siblings)
    }

    fn accepts_lost_writes(&self) -> bool {
        Newest.accepts_lost_writes()
    }
}

/// Replaces the values that the read with this clock has found, unless the object has changed since.
async fn put_if_unchanged(
    riak: &Riak,
    location: &Location,
    clock: &VClock,
    change: impl Fn(Option<RpbContent>) -> Result<RpbContent, Failure>,
) -> Result<(), Failure> {
    let found = riak.objects().fetch_or_fail(location.get()).await?;
    riak.objects().check_not_erased(location, &found).await?;
    let writes = clock::check_unchanged(riak, location, clock).await?;
    let content = change(found.resolve(&Newest).0)?;
    // Riak compares the clock of a strongly consistent object in any case, and `OpenRiak` 3.4 crashes if such a put has
    // the condition as well.
    let put = RpbPutReq {
        r#type: location.bucket_type().cloned(),
        key: Some(location.key().clone()),
        vclock: Some(clock.clone().into()),
        if_not_modified: (writes != ConcurrentWrites::Refused).then_some(true),
        ..RpbPutReq::new(location.bucket().clone(), content)
    };
    let is_conflict =
        |error: &CallError| error.is(ServerErrorKind::ConditionFailed) || error.is(ServerErrorKind::NotFound);
    match riak.kv().put(put).await {
        Ok(_) => Ok(()),
        Err(error) if is_conflict(&error) && !error.may_have_been_applied() => Err(Failure::changed(location)),
        Err(error) => Err(error.into()),
    }
}

impl PutArgs {
    /// Returns what the object has after the put.
    fn new_content(&self, old: Option<&RpbContent>, value: &Blob) -> RpbContent {
        let mut content = old.cloned().unwrap_or_default();
        content.content_type = match &self.content_type {
            Some(content_type) => Some(content_type.clone().into()),
            None => content.content_type.or_else(|| Some(content_type_of(value).into())),
        };
        if content.value != *value {
            // Both describe the bytes of the old value.
            (content.charset, content.content_encoding) = (None, None);
            content.value = value.clone();
        }
        for (argument, label) in
            [(&self.content_encoding, &mut content.content_encoding), (&self.charset, &mut content.charset)]
        {
            if let Some(name) = argument {
                *label = (!name.is_empty()).then(|| name.clone().into());
            }
        }
        content.indexes.retain(|pair| !self.drop_indexes && !self.names_index(&pair.key));
        for (name, term) in self.indexes.iter().filter(|(_, term)| term.is_some()) {
            content.indexes.push(RpbPair { value: term.clone(), ..RpbPair::new(name.clone()) });
        }
        content
    }

    fn names_index(&self, index: &Blob) -> bool {
        self.indexes.iter().any(|(name, _)| name == index)
    }

    /// Says why `new` must not replace `old`, if it must not. What the object has already is never a reason.
    fn refusal(&self, old: &RpbContent, new: &RpbContent) -> Option<String> {
        if let Some(option) = option_with_new_line_break(old, new) {
            return Some(format!(
                "{option} has a line break, which would add headers to Riak's HTTP responses for this object: remove it"
            ));
        }
        if Sibling::from(new.clone()).is_data_type() {
            return Some("Riak reserves this content type for its data types: choose another one".to_owned());
        }
        if is_erasure_marker(new) {
            return Some(
                "this content type marks an erased object: choose another one, or use `riak-cli erase`".to_owned(),
            );
        }
        if new.value == old.value {
            return None;
        }
        let is_type_kept = self.content_type.is_none() && old.content_type.is_some();
        contradiction(new).filter(|_| is_type_kept).or_else(|| self.stale_indexes(new))
    }

    /// Says which indexes of a changed value still have the terms of the old value, unless the user wants to keep them.
    fn stale_indexes(&self, new: &RpbContent) -> Option<String> {
        let stale = new.indexes.iter().filter(|pair| !self.keep_indexes && !self.names_index(&pair.key));
        let names: BTreeSet<_> = stale.map(|pair| text::printable(&pair.key)).collect();
        (!names.is_empty()).then(|| {
            format!(
                "the value changes, but the terms of {} would still be those of the old value: name each index again with \
                 --index NAME=TERM, or add --keep-indexes or --drop-indexes",
                excerpt(&Vec::from_iter(names).join(", "))
            )
        })
    }

    /// Returns what the user may not expect of a put that replaces `old` by `new`.
    fn notices(&self, old: &RpbContent, new: &RpbContent) -> Vec<String> {
        let mut notices = Vec::from_iter(json_as_text_notice(new).filter(|_| self.content_type.is_none()));
        if let (Some(encoding), None, None) = (&old.content_encoding, &new.content_encoding, &self.content_encoding) {
            notices.push(format!(
                "the old value had the encoding {}, and the new one has none: --content-encoding sets one",
                excerpt(&text::printable(encoding))
            ));
        }
        notices
    }
}

/// Returns the option that adds a line break to the metadata, which Riak copies unescaped into HTTP headers.
fn option_with_new_line_break(old: &RpbContent, new: &RpbContent) -> Option<&'static str> {
    let has_line_break = |text: &Blob| text.iter().any(|byte| matches!(byte, b'\r' | b'\n'));
    let mut pairs_with_break =
        new.indexes.iter().filter(|pair| pair.value.iter().chain([&pair.key]).any(has_line_break));
    if pairs_with_break.any(|pair| !old.indexes.contains(pair)) {
        return Some("--index");
    }
    let labels = [
        ("--content-type", &old.content_type, &new.content_type),
        ("--content-encoding", &old.content_encoding, &new.content_encoding),
        ("--charset", &old.charset, &new.charset),
    ];
    let found = labels.into_iter().find(|(_, old, new)| new != old && new.as_ref().is_some_and(has_line_break));
    found.map(|(option, ..)| option)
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

/// Returns the content type in lower case, without parameters. `None` if the bytes of the value cannot be compared with
/// it, because they are compressed, or text in another character set than UTF-8.
fn comparable_media_type(content: &RpbContent) -> Option<String> {
    let lower_case = text::printable(content.content_type.as_ref()?).to_ascii_lowercase();
    let (media_type, parameters) = lower_case.split_once(';').unwrap_or((&lower_case, ""));
    let has_other_charset = parameters.contains("charset") && !parameters.contains("utf-8")
        || content.charset.as_ref().is_some_and(|charset| !charset.eq_ignore_ascii_case(b"utf-8"));
    // ASCII means the same in Latin-1 and similar character sets. JSON in UTF-16 has zeros.
    let is_ascii = content.value.is_ascii() && !content.value.contains(&0);
    (content.content_encoding.is_none() && (is_ascii || !has_other_charset))
        .then(|| excerpt(media_type.trim()).into_owned())
}

/// Says why clients that trust the content type cannot decode the value, if they cannot.
fn contradiction(content: &RpbContent) -> Option<String> {
    let media_type = comparable_media_type(content)?;
    let is_json_type = media_type.ends_with("/json") || media_type.ends_with("+json");
    let is_text_type = media_type.starts_with("text/");
    // For example, one line of `application/x-ndjson` is JSON.
    let may_hold_json =
        media_type == BYTES || ["json", "yaml", "javascript"].iter().any(|notation| media_type.contains(notation));
    let fault = match (content_type_of(&content.value), json_error(&content.value)) {
        (BYTES, _) if is_json_type || is_text_type => "not UTF-8".to_owned(),
        (_, Some(error)) if is_json_type => format!("not valid JSON ({error})"),
        (JSON, _) if !is_text_type && !may_hold_json => "JSON".to_owned(),
        _ => return None,
    };
    Some(format!(
        "the object has the content type {media_type}, and the new value is {fault}: correct the value, or name its type \
         with --content-type"
    ))
}

/// Returns a message if a value that is probably meant as JSON is stored as plain text or bytes.
fn json_as_text_notice(content: &RpbContent) -> Option<String> {
    let media_type = comparable_media_type(content).filter(|name| name == "text/plain" || name == BYTES)?;
    match (content_type_of(&content.value), json_error(&content.value)) {
        (JSON, _) => Some(format!(
            "the value is JSON, but the object keeps its content type {media_type}: --content-type {JSON} changes it"
        )),
        ("text/plain", Some(error)) if json_text(&content.value).starts_with(b"{") => {
            Some(format!("the value is stored as {media_type}, and is not valid JSON: {error}"))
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
