//! [`ClusterArgs`]: the arguments that name the cluster, and the connection to it.

use std::env;
use std::time::Duration;

use futures_util::FutureExt;
use riak_client::client::{Cluster, ConnectionConfig};
use riak_client::config::Secret;
use riak_client::{CallError, ClientConfig, Riak};
use tokio::time;

use crate::failure::{Failure, print_message};
use crate::membership::{CopyStart, Membership};
use crate::text::shell_word;

/// How long a node may take to respond to a ping.
pub(crate) const PING_TIMEOUT: Duration = Duration::from_secs(3);

/// How many objects an export reads, or an import writes, at the same time at most. Fewer are in flight if they are
/// large, or if the link is slow.
pub(crate) const MAX_IN_FLIGHT: usize = 64;

const URL_HELP: &str = "\
Where Riak is, such as riak://riak-1.example.com,riak-2.example.com?timeout=5s [env: RIAK_URL] \
[default: riak://127.0.0.1:8087]";

#[derive(clap::Args)]
pub(crate) struct ClusterArgs {
    // Does not use clap's `env`, because clap would show the option in each usage line as if it were required.
    #[arg(long, global = true, help = URL_HELP)]
    url: Option<String>,
}

impl ClusterArgs {
    fn url(&self) -> String {
        // A variable that is not UTF-8 must not count as unset, because the command would then call another cluster.
        let url = self.url.clone().or_else(|| Some(env::var_os("RIAK_URL")?.to_string_lossy().into_owned()));
        url.unwrap_or_else(|| "riak://127.0.0.1:8087".to_owned())
    }

    /// Returns the beginning of a command for this cluster, to be copied by the user. A URL with a password is not
    /// shown.
    pub(crate) fn command_prefix(&self) -> String {
        let url = self.url();
        let has_password = url.parse::<ClientConfig>().is_ok_and(|config| config.password != Secret::default());
        format!("riak-cli --url {}", if has_password { "URL".into() } else { shell_word(&url) })
    }

    pub(crate) fn config(&self) -> Result<ClientConfig, Failure> {
        let mut config: ClientConfig = self.url().parse()?;
        // The variable may be meant for another cluster, as in a copy, so it only completes a URL.
        if config.user.is_some() && config.password == Secret::default() {
            config.password = env::var("RIAK_PASSWORD").unwrap_or_default().into();
        }
        Ok(config)
    }

    /// Connects to the cluster, and warns about nodes that are outside of it.
    pub(crate) async fn connect(&self) -> Result<Riak, Failure> {
        Ok(self.connect_to_members().await?.0)
    }

    /// Connects for an export or import, and records the state of the nodes for the check at its end.
    pub(crate) async fn connect_for_copy(&self) -> Result<(Riak, CopyStart), Failure> {
        let (riak, membership) = self.connect_to_members().await?;
        Ok((riak, membership.begin_copy(self.config()?.connector()?).await))
    }

    async fn connect_to_members(&self) -> Result<(Riak, Membership), Failure> {
        let riak = Riak::connect(self.config()?).await?;
        let membership = Membership::read(&riak).await;
        membership.outside_nodes().for_each(|message| print_message(&format!("riak-cli: {message}")));
        let mut hint = Box::pin(hint_at_port(riak.clone()));
        // The first poll sends the ping. Behind the command's own requests, it could be late on a slow link.
        if hint.as_mut().now_or_never().is_none() {
            tokio::spawn(hint);
        }
        Ok((riak, membership))
    }

    /// Returns a client for a service other than Riak. It sends no requests on its own, such as Riak's ping, and its
    /// streams may be idle for any time.
    pub(crate) fn client_of_other_service(&self) -> Result<Cluster, Failure> {
        let mut config = self.config()?;
        if config.connection.stream_idle_timeout == ConnectionConfig::new().stream_idle_timeout {
            config.connection.stream_idle_timeout = None;
        }
        let connector = config.connector()?;
        Ok(Cluster::new(config.nodes, connector, config.cluster))
    }
}

/// Prints which port the URL may have to name, if no node responds to a ping. The message appears while the command
/// waits for its own request.
async fn hint_at_port(riak: Riak) {
    if time::timeout(PING_TIMEOUT, riak.server().ping()).await.is_ok() {
        return;
    }
    let nodes: Vec<String> = riak.stats().nodes.iter().map(|node| node.node.to_string()).collect();
    print_message(&format!(
        "riak-cli: {} has not responded for {} seconds, and may be a port for HTTP: the port for protocol buffers is \
         8087, unless `listener.protobuf.internal` in riak.conf names another one. Still waiting…",
        nodes.join(", "),
        PING_TIMEOUT.as_secs()
    ));
}

/// Reports whether all nodes are down, after a call has failed with `error`. If the error is Riak's, a node has
/// responded.
pub(crate) async fn are_all_nodes_down(riak: &Riak, error: &CallError) -> bool {
    let ping = async || time::timeout(PING_TIMEOUT, riak.server().ping()).await;
    error.server_error().is_none() && !matches!(ping().await, Ok(Ok(_)))
}
