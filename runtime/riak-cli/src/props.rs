//! `riak-cli props`: prints and sets the properties of a bucket.

use std::time::Duration;

use riak_client::object::ConcurrentWrites;
use riak_client::riak::{RpbBucketProps, RpbGetBucketReq, RpbSetBucketReq};
use riak_client::{CallError, Riak, ServerErrorKind};
use riak_dynamic::bucket_props;
use tokio::time::{Instant, sleep};

use crate::bucket_type::{assignment, props_by_name};
use crate::cluster::ClusterArgs;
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
  riak-cli props users allow_mult=true notfound_ok=false")]
pub(crate) struct PropsArgs {
    #[command(flatten)]
    bucket: BucketArgs,
    /// A property to set
    #[arg(value_name = "PROPERTY=VALUE", value_parser = parse_pair)]
    assignments: Vec<(String, String)>,
}

fn parse_pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or_else(|| format!("write {text}=VALUE"))?;
    let pair = (name.trim().to_owned(), value.trim().to_owned());
    if let name @ ("precommit" | "postcommit" | "chash_keyfun" | "linkfun") = &*pair.0 {
        return Err(format!(
            "`props` cannot set {name}: use `riak-cli call RpbSetBucketReq`, as in \"Hooks and functions\" of copying.md"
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
        let warnings = warnings(&riak, &get, &props).await?;
        riak.buckets().set_props(set).await?;
        for warning in warnings {
            print_message(&warning);
        }
        return wait_until_set(&riak, &get, &props).await;
    }
    let response = cluster.connect().await?.buckets().get_props(get).await?;
    let lines =
        props_by_name(&response.props).iter().map(|(name, value)| assignment(name, value) + "\n").collect::<String>();
    print(lines.as_bytes())
}

/// Returns a warning for each of the `new` properties that can hide objects or lose siblings. Call this before the
/// properties are set.
async fn warnings(riak: &Riak, get: &RpbGetBucketReq, new: &RpbBucketProps) -> Result<Vec<String>, CallError> {
    let compare = |old: Option<&RpbBucketProps>| -> Vec<String> {
        n_val_warning(old, new).into_iter().chain(backend_warning(old, new)).chain(sibling_warnings(old, new)).collect()
    };
    // `compare(None)` returns every possible warning. If it returns no warning, the old properties are not needed.
    if compare(None).is_empty() {
        return Ok(Vec::new());
    }
    let old = match riak.buckets().get_props(get).await {
        Err(error) if error.is(ServerErrorKind::PermissionDenied) => None,
        response => Some(response?.props),
    };
    Ok(compare(old.as_ref()))
}

/// Returns a warning if `n_val` is raised. `old` is `None` if the user may not read the properties.
///
/// Riak does not copy existing objects to the additional replicas, but asks these replicas when it lists keys.
fn n_val_warning(old: Option<&RpbBucketProps>, new: &RpbBucketProps) -> Option<String> {
    let new = new.n_val?;
    let change = match old.and_then(|old| old.n_val) {
        Some(old) if old >= new => return None,
        Some(old) => format!("n_val was raised from {old} to {new}"),
        None => "n_val may have been raised".to_owned(),
    };
    Some(format!(
        "riak-cli: {change}: until each existing object has been read or written again, `ls`, `export` and index queries \
         can miss objects without an error; to list all of them, set the old n_val again"
    ))
}

/// Returns a warning if `backend` is changed. `old` is `None` if the user may not read the properties.
///
/// Riak does not move existing objects, and looks for them only in the new backend.
fn backend_warning(old: Option<&RpbBucketProps>, new: &RpbBucketProps) -> Option<String> {
    let new = new.backend.as_ref()?;
    let change = match old.map(|old| &old.backend) {
        Some(Some(old)) if old == new => return None,
        Some(Some(old)) => format!("backend was changed from {} to {}", printable(old), printable(new)),
        Some(None) => {
            format!("backend was changed from the default (multi_backend.default in riak.conf) to {}", printable(new))
        }
        None => "backend may have been changed".to_owned(),
    };
    Some(format!(
        "riak-cli: {change}: with storage_backend = multi, existing objects stay in the old backend, so reads, `ls` and \
         `export` can miss them without an error; to find them, set the old backend again, which hides the objects \
         written since this change"
    ))
}

/// Returns a warning for each property that makes a bucket stop keeping siblings. `old` is `None` if the user may not read
/// the properties.
fn sibling_warnings(old: Option<&RpbBucketProps>, new: &RpbBucketProps) -> Vec<String> {
    let verb = match old.map(ConcurrentWrites::from) {
        Some(ConcurrentWrites::Kept) => "was",
        Some(_) => return Vec::new(),
        None => "may have been",
    };
    let mut warnings = Vec::new();
    if new.allow_mult == Some(false) {
        warnings.push(format!(
            "riak-cli: allow_mult {verb} changed to false: gets and `export` show only one sibling of an object, and its \
             next write destroys the others; to restore the siblings of the objects that were not written since this \
             change, set allow_mult=true again"
        ));
    }
    if new.last_write_wins == Some(true) {
        warnings.push(format!(
            "riak-cli: last_write_wins {verb} changed to true: the next write of an object destroys its siblings, and the \
             next increment of a counter of Riak 1.4 loses its total; to protect the objects that were not written \
             since this change, set last_write_wins=false again"
        ));
    }
    warnings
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
