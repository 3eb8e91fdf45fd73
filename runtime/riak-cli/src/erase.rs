//! `riak-cli erase`: removes an object for good.

use crate::cluster::ClusterArgs;
use crate::failure::Failure;
use crate::location::ObjectArgs;

/// Replace an object with a marker, so that no late write and no import brings it back
#[derive(clap::Args)]
#[command(after_help = "\
Example:
  riak-cli erase -t siblings users 4711

The bucket has to keep siblings. The key need not exist, and stays listed. Backups keep the data.")]
pub(crate) struct EraseArgs {
    #[command(flatten)]
    object: ObjectArgs,
}

pub(crate) async fn run(cluster: &ClusterArgs, args: EraseArgs) -> Result<(), Failure> {
    Ok(cluster.connect().await?.objects().erase(&args.object.location()).await?)
}
