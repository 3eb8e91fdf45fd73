//! `riak-cli props`: prints and sets the properties of a bucket.

use std::time::Duration;

use riak_client::object::ConcurrentWrites;
use riak_client::riak::{RpbBucketProps, RpbGetBucketReq, RpbSetBucketReq};
use riak_client::{CallError, Riak, ServerErrorKind};
use riak_dynamic::bucket_props;
use riak_dynamic::quote::excerpt;
use tokio::time::{Instant, sleep};

use crate::bucket_type::{assignment, props_by_name};
use crate::cluster::ClusterArgs;
use crate::confirm::confirm;
use crate::failure::{Failure, print_message};
use crate::hooks::check_hooks_are_kept;
use crate::ignored_props;
use crate::location::BucketArgs;
use crate::output::print;
use crate::text::printable;

/// Print the properties of a bucket, or set some of them
#[derive(clap::Args)]
#[command(after_help = "\
Examples:
  riak-cli props users
  riak-cli props users allow_mult=true notfound_ok=false

Before a change that can hide objects or destroy siblings, the command asks for confirmation.")]
pub(crate) struct PropsArgs {
    #[command(flatten)]
    bucket: BucketArgs,
    /// A property to set
    #[arg(value_name = "PROPERTY=VALUE", value_parser = parse_pair)]
    assignments: Vec<(String, String)>,
    /// Do not ask before a change of `n_val` or `backend`, or one that stops keeping siblings
    #[arg(long, requires = "assignments")]
    force: bool,
}

fn parse_pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or_else(|| format!("write {text}=VALUE"))?;
    let pair = (name.trim().to_owned(), value.trim().to_owned());
    if let name @ ("precommit" | "postcommit" | "chash_keyfun" | "linkfun") = &*pair.0 {
        return Err(format!(
            "`props` cannot set {name}: use `riak-cli call RpbSetBucketReq`, as in \"Hooks and functions\" of cli.md"
        ));
    }
    // Checked here, so that an invalid property is reported as an error in the arguments.
    bucket_props::parse(std::slice::from_ref(&pair)).map(|_| pair)
}

/// How long it may take until all nodes of a cluster return new properties.
const PROPAGATION_TIME: Duration = Duration::from_secs(5);

pub(crate) async fn run(cluster: &ClusterArgs, args: PropsArgs) -> Result<(), Failure> {
    let BucketArgs { bucket, bucket_type } = args.bucket;
    let get = RpbGetBucketReq { r#type: bucket_type.name.clone(), ..RpbGetBucketReq::new(bucket.clone()) };
    if !args.assignments.is_empty() {
        let props = bucket_props::parse(&args.assignments).map_err(Failure::Usage)?;
        let set = RpbSetBucketReq { r#type: bucket_type.name, ..RpbSetBucketReq::new(bucket, props.clone()) };
        let riak = cluster.connect().await?;
        check_hooks_are_kept(cluster, &riak, &get, &props).await?;
        if !args.force {
            let harms = harms(&riak, &get, &props).await?;
            if !harms.is_empty() {
                confirm(&harms.join(". Also, "), "--force")?;
            }
        }
        riak.buckets().set_props(set).await?;
        return wait_until_set(&riak, &get, &props).await;
    }
    let response = cluster.connect().await?.buckets().get_props(get).await?;
    let lines =
        props_by_name(&response.props).iter().map(|(name, value)| assignment(name, value) + "\n").collect::<String>();
    print(lines.as_bytes())
}

/// Describes how setting the `new` properties can hide objects or destroy siblings.
async fn harms(riak: &Riak, get: &RpbGetBucketReq, new: &RpbBucketProps) -> Result<Vec<String>, CallError> {
    let compare = |old: Option<&RpbBucketProps>| -> Vec<String> {
        [n_val_harm(old, new), backend_harm(old, new), sibling_harm(old, new)].into_iter().flatten().collect()
    };
    // `compare(None)` returns every possible harm. If there is none, the old properties are not needed.
    if compare(None).is_empty() {
        return Ok(Vec::new());
    }
    let old = match riak.buckets().get_props(get).await {
        Err(error) if error.is(ServerErrorKind::PermissionDenied) => None,
        response => Some(response?.props),
    };
    Ok(compare(old.as_ref()))
}

/// Describes the harm of a change of `n_val`. `old` is `None` if the user may not read the properties.
///
/// Riak neither fills the additional replicas nor empties the former ones, but asks all of them when it lists keys.
fn n_val_harm(old: Option<&RpbBucketProps>, new: &RpbBucketProps) -> Option<String> {
    const MISSED: &str = "`ls`, `export` and index queries can miss existing objects without an error, until each object \
                          has been read or written again";
    let new = new.n_val?;
    Some(match old.and_then(|old| old.n_val) {
        Some(old) if old == new => return None,
        Some(old) if old < new => format!("if n_val is raised from {old} to {new}, {MISSED}"),
        Some(old) => format!(
            "if n_val is lowered from {old} to {new}, the former replicas keep their copies, so listings can repeat keys"
        ),
        None => format!("the present n_val cannot be read, and if it is raised, {MISSED}"),
    })
}

/// Describes the harm of a change of `backend`. `old` is `None` if the user may not read the properties.
fn backend_harm(old: Option<&RpbBucketProps>, new: &RpbBucketProps) -> Option<String> {
    let new = new.backend.as_ref()?;
    let change = match old.map(|old| &old.backend) {
        Some(Some(old)) if old == new => return None,
        Some(Some(old)) => format!("if backend is changed from {}", excerpt(&printable(old))),
        Some(None) => "if backend is changed from the default (multi_backend.default in riak.conf)".to_owned(),
        None => "the present backend cannot be read, and if it is changed".to_owned(),
    };
    Some(format!("{change}, existing objects stay in the old backend, where reads, `ls` and `export` do not find them"))
}

/// Describes the harm of properties with which a bucket stops keeping siblings. `old` is `None` if the user may not read
/// the properties.
fn sibling_harm(old: Option<&RpbBucketProps>, new: &RpbBucketProps) -> Option<String> {
    let property = match (new.allow_mult, new.last_write_wins) {
        (Some(false), _) => "allow_mult=false",
        (_, Some(true)) => "last_write_wins=true",
        _ => return None,
    };
    let state = match old.map(ConcurrentWrites::from) {
        Some(ConcurrentWrites::Kept) => "keeps",
        Some(_) => return None,
        None => "may keep",
    };
    Some(format!("the bucket {state} siblings, and with {property}, the next write of an object destroys its siblings"))
}

/// Reads the properties of a bucket until they have the new values. Riak ignores some properties without an error.
async fn wait_until_set(riak: &Riak, get: &RpbGetBucketReq, props: &RpbBucketProps) -> Result<(), Failure> {
    let expected = props_by_name(props);
    let started = Instant::now();
    loop {
        let found = match riak.buckets().get_props(get).await {
            Err(error) if error.is(ServerErrorKind::PermissionDenied) => {
                print_message(&format!("riak-cli: the properties were sent, but cannot be read back: {error}"));
                return Ok(());
            }
            response => props_by_name(&response?.props),
        };
        let mut unset = expected.clone();
        unset.retain(|name, value| found.get(name) != Some(value));
        if unset.is_empty() {
            return Ok(());
        }
        if started.elapsed() > PROPAGATION_TIME {
            return Err(Failure::Failed(ignored_props::message(get, &found, unset)));
        }
        sleep(Duration::from_millis(100)).await;
    }
}
