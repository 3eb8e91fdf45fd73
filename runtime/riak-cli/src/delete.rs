//! `riak-cli delete`: deletes an object.

use riak_client::riak_kv::RpbGetReq;
use riak_client::{Fetched, Location};

use crate::clock::{self, ClockArg};
use crate::cluster::ClusterArgs;
use crate::failure::Failure;
use crate::location::ObjectArgs;

/// Delete an object; an erased object stays erased
#[derive(clap::Args)]
pub(crate) struct DeleteArgs {
    #[command(flatten)]
    object: ObjectArgs,
    #[command(flatten)]
    clock: ClockArg,
}

pub(crate) async fn run(cluster: &ClusterArgs, args: DeleteArgs) -> Result<(), Failure> {
    let location: Location = args.object.location();
    let riak = cluster.connect().await?;
    if let Some(clock) = args.clock.vclock {
        // Riak has no condition for a delete. A value that is written after the check stays, as a sibling.
        clock::check_unchanged(&riak, &location, &clock).await?;
        return Ok(riak.objects().delete(&location, &clock).await?);
    }
    let found = riak.objects().fetch_or_fail(RpbGetReq { head: Some(true), ..location.get() }).await?;
    match found.vclock() {
        Some(clock) if !matches!(found, Fetched::Tombstone(_)) => Ok(riak.objects().delete(&location, clock).await?),
        _ => Err(Failure::no_object(&location)),
    }
}
