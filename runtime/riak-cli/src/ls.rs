//! `riak-cli ls`: lists buckets, and the keys of a bucket.

use std::io::{self, BufWriter, Write};

use futures_util::stream::{self, StreamExt, TryStreamExt};
use riak_client::riak_kv::RpbListBucketsReq;
use riak_client::{Blob, CallError, Riak, ServerErrorKind};
use riak_dynamic::quote;

use crate::cluster::ClusterArgs;
use crate::failure::Failure;
use crate::index::{IndexType, stored_name};
use crate::keys::{NameStream, ScanArg, all_keys, index_keys, index_request};
use crate::location::{BucketArgs, TypeArg};
use crate::outage::repeat_read;
use crate::progress::Visibility;
use crate::siblings::keys_with_siblings;
use crate::text;

/// List the buckets of a bucket type, or the keys of a bucket, one a line
#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  riak-cli ls                                       buckets; those of Riak Search 1.x are left out
  riak-cli ls users | sort > keys
  riak-cli ls users --index age_int=18..30          from 18 to 30, both included; 18.. is an open range
  riak-cli ls users --index email_bin=ada@example.com
  riak-cli ls users --index name_bin=a..c --range   text with two dots needs --range or --exact
  riak-cli ls files --index path_bin=src/../lib --exact
  riak-cli ls -t accounts users --siblings

An open range includes all terms of up to 512 bits: it ends at -10^155 or 10^155, or at 64 bytes of 0xff. For terms \
beyond that, write both ends.

An object with several terms in a range is listed once for each. Deleted objects may be listed for a while.")]
pub(crate) struct LsArgs {
    /// The bucket
    #[arg(value_parser = text::parse_argument)]
    bucket: Option<Blob>,
    #[command(flatten)]
    bucket_type: TypeArg,
    /// List only keys with this term in an index, or with a term in a range
    #[arg(long, value_name = "NAME=TERM", requires = "bucket")]
    index: Option<String>,
    /// Take TERM for one term, even if it has the two dots of a range
    #[arg(long, requires = "index")]
    exact: bool,
    /// Take TERM for a range of texts, FIRST..LAST
    #[arg(long, requires = "index", conflicts_with = "exact")]
    range: bool,
    /// List only keys with siblings, values that were written at the same time; this reads the metadata of each object
    #[arg(long, requires = "bucket")]
    siblings: bool,
    #[command(flatten)]
    scan: ScanArg,
}

/// The value of `--index`: the terms of a secondary index to query.
#[derive(Clone, Debug, PartialEq)]
struct IndexArg {
    index: Blob,
    /// The first and the last term.
    range: [Blob; 2],
}

/// Whether the user has said that the value of `--index` is one term or a range.
#[derive(Clone, Copy, PartialEq)]
enum TermForm {
    Exact,
    Range,
    Unstated,
}

impl IndexArg {
    fn parse(text: &str, form: TermForm) -> Result<Self, String> {
        // These errors quote pieces of the argument.
        let quoting = |error: String| {
            if quote::may_have_password(text) {
                return "write NAME_bin=TEXT, NAME_int=NUMBER, or FIRST..LAST after the =".to_owned();
            }
            quote::excerpt(&error).into_owned()
        };
        let no_term = || quoting(format!("write {text}=TERM, or {text}=FIRST..LAST"));
        let (index, terms) = text.split_once('=').ok_or_else(no_term)?;
        let index = index.to_ascii_lowercase();
        let range = match range_ends(&index, terms, form)? {
            Some((first, last)) => parse_range(&index, first, last),
            None => parse_term(&index, terms).map(|term| [term.clone(), term]),
        };
        Ok(Self { index: stored_name(index.as_bytes()), range: range.map_err(quoting)? })
    }
}

/// Returns the ends of the range in `terms`; `None` if it is one term. Fails if both can be meant, because a script may
/// have taken the text from its input.
fn range_ends<'t>(index: &str, terms: &'t str, form: TermForm) -> Result<Option<(&'t str, &'t str)>, &'static str> {
    let is_text = index.ends_with("_bin") || index == "$key";
    match (form, terms.split_once("..")) {
        (TermForm::Exact, _) | (TermForm::Unstated, None) => Ok(None),
        (TermForm::Range, None) => Err("with --range, write FIRST..LAST"),
        (TermForm::Unstated, Some(_)) if is_text => {
            Err("the text has two dots: add --exact if it is one term, or --range if it is a range")
        }
        _ if terms.find("..") != terms.rfind("..") => {
            Err("a range has `..` once: write an end that has dots as {\"base64\":\"…\"}")
        }
        (_, ends) => Ok(ends),
    }
}

/// Parses a term of an index, which may be in base64.
fn parse_term(index: &str, text: &str) -> Result<Blob, String> {
    if let Some((first, last)) = text.rsplit_once('-')
        && !first.is_empty()
        && index.ends_with("_int")
    {
        return Err(format!("a range is written {first}..{last}"));
    }
    let term = text::from_line(text)?;
    index_type(index, &term).map(|_| term)
}

/// Parses the ends of a range. An open end becomes a bound that includes all terms of up to 512 bits, because Riak
/// has no open ranges.
fn parse_range(index: &str, first: &str, last: &str) -> Result<[Blob; 2], String> {
    let [first_term, last_term] = [parse_term(index, first)?, parse_term(index, last)?];
    let (lowest, highest, is_reversed) = match index_type(index, &first_term)? {
        IndexType::Int => {
            let numbers = first.parse::<i128>().ok().zip(last.parse::<i128>().ok());
            let bound = |sign: &str| Blob::from(format!("{sign}1{:0155}", 0));
            (bound("-"), bound(""), numbers.is_some_and(|(first, last)| first > last))
        }
        IndexType::Bin => {
            let is_reversed = !last.is_empty() && first_term > last_term;
            (Blob::new(), [0xff; 64].into(), is_reversed)
        }
    };
    if is_reversed {
        return Err(format!("a range begins with its lower end: {last}..{first}"));
    }
    Ok([if first.is_empty() { lowest } else { first_term }, if last.is_empty() { highest } else { last_term }])
}

fn index_type(index: &str, term: &[u8]) -> Result<IndexType, String> {
    if index == "$key" { Ok(IndexType::Bin) } else { IndexType::of(index, term) }
}

pub(crate) async fn run(cluster: &ClusterArgs, args: LsArgs) -> Result<(), Failure> {
    let form = match (args.exact, args.range) {
        (true, _) => TermForm::Exact,
        (_, true) => TermForm::Range,
        _ => TermForm::Unstated,
    };
    let index = args.index.map(|text| IndexArg::parse(&text, form)).transpose();
    let index = index.map_err(|error| Failure::Usage(format!("--index: {error}")))?;
    let riak = cluster.connect().await?;
    let mut names = match args.bucket {
        None => buckets(&riak, args.bucket_type, args.scan).await?,
        Some(bucket) => {
            let bucket = BucketArgs { bucket, bucket_type: args.bucket_type };
            let keys = match index {
                Some(IndexArg { index, range }) => {
                    index_keys(&riak, index_request(&bucket, index, range)).err_into().boxed()
                }
                None => all_keys(&riak, &bucket, args.scan, Visibility::Shown).await?,
            };
            if args.siblings { keys_with_siblings(&riak, bucket, keys) } else { keys }
        }
    };
    let mut out = BufWriter::new(io::stdout().lock());
    while let Some(name) = names.next().await {
        writeln!(out, "{}", text::to_line(&name?))?;
    }
    Ok(out.flush()?)
}

/// Returns the names of all buckets, in order.
async fn buckets(riak: &Riak, bucket_type: TypeArg, scan: ScanArg) -> Result<NameStream, Failure> {
    // Without indexes, Riak reads all keys to find the buckets. A query of any bucket shows whether there are indexes.
    let any = BucketArgs { bucket: "any".into(), bucket_type: bucket_type.clone() };
    let probe = index_request(&any, "$key", ["any".into(), "any".into()]);
    match index_keys(riak, probe).next().await {
        // A permission for this bucket would not help the user, who has not asked for it.
        Some(Err(error)) if scan.replaces_query(&error) || error.is(ServerErrorKind::PermissionDenied) => {
            scan.confirm(&error)?;
        }
        // Otherwise, the error would name the bucket of the probe.
        Some(Err(error)) => return Err(error.about(bucket_type.name.unwrap_or_else(|| "default".into())).into()),
        _ => {}
    }
    let request = RpbListBucketsReq { r#type: bucket_type.name, ..RpbListBucketsReq::default() };
    let mut names = repeat_read(riak, || list_buckets(riak, &request)).await?;
    names.sort_unstable();
    Ok(stream::iter(names).map(Ok).boxed())
}

async fn list_buckets(riak: &Riak, request: &RpbListBucketsReq) -> Result<Vec<Blob>, CallError> {
    let mut names = Vec::new();
    let mut chunks = riak.kv().list_buckets_stream(request).await?;
    while let Some(chunk) = chunks.next().await {
        // Riak Search 1.x keeps its index in buckets with this prefix.
        names.extend(chunk?.buckets.into_iter().filter(|name| !name.starts_with(b"_rsid_")));
    }
    Ok(names)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_includes_its_ends_and_may_be_open() {
        let range = |text: &str| IndexArg::parse(text, TermForm::Range).unwrap().range;
        assert_eq!(range("age_int=18..30"), ["18", "30"]);
        assert_eq!(range("name_bin=a.."), [&b"a"[..], &[0xff; 64]]);
        assert_eq!(range("age_int=..30")[1], "30");
        assert_eq!(IndexArg::parse("age_int=18", TermForm::Unstated).unwrap().range, ["18", "18"]);
        for wrong in ["age=18", "age_int"] {
            assert!(IndexArg::parse(wrong, TermForm::Unstated).is_err(), "{wrong}");
        }
    }
}
