//! `riak-node` without a command: starts a node and serves until it is stopped.

use std::net::{IpAddr, SocketAddr};
use std::ops::Deref;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;
use std::{fs, future, io, iter, slice};

use riak_dynamic::quote::excerpt;
use riak_runtime::server::ServerConfig;
use riak_testkit::{
    Api, Cluster, ConditionalPutMode, DataFileError, DeleteMode, Faults, Network, Node, NodeBuilder, Proxy, Store,
};
use tokio::net::{TcpListener, TcpSocket};
use tokio::time::timeout;

use crate::bucket_type::{self, BucketType};
use crate::console::{self, ConsoleCommand};
use crate::security::{self, SecurityProxy};
use crate::{address, faults, print, print_message, stopped, units};

/// The maximum frame size. It is above Riak's limit for objects, so that clients get Riak's error for larger objects.
const MAX_FRAME_LEN: usize = 128 * 1024 * 1024;

/// How many clients can wait to be accepted.
const LISTEN_BACKLOG: u32 = 1024;

/// How often warnings are printed.
const LOG_INTERVAL: Duration = Duration::from_secs(1);

#[derive(clap::Args)]
pub(crate) struct ServeArgs {
    /// The address to listen on
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1", value_parser = address::parse_listen_address)]
    listen: IpAddr,
    /// The port to listen on; 0 takes a free one
    #[arg(long, value_name = "PORT", default_value_t = address::RIAK_PORT)]
    port: u16,
    /// Start a cluster of this many nodes; each has the port that follows the last one's
    #[arg(long, value_name = "NUMBER", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..))]
    nodes: u8,
    /// Take commands from standard input: stop 2, start 2, freeze 2, thaw 2, cut-off 2 3, heal
    #[arg(long)]
    console: bool,
    /// Keep the data in this file, from one run to the next; kill -9 loses nothing, a power failure may lose what was
    /// written last
    #[arg(long, value_name = "FILE")]
    data: Option<PathBuf>,
    /// Add a bucket type, such as `users:allow_mult=true,n_val=5` or `visits:datatype=counter`, or change properties of
    /// an existing one; siblings, counters, sets, maps, gsets and hlls are there already
    #[arg(long = "bucket-type", value_name = "NAME[:PROPERTY=VALUE,…]", value_parser = bucket_type::parse)]
    bucket_types: Vec<BucketType>,
    /// Make the same keys and clocks in each run with this number
    #[arg(long, value_name = "NUMBER")]
    seed: Option<u64>,
    /// How long deleted objects leave a tombstone: keep, immediate, or a time such as 3s, as in
    /// Riak's advanced.config
    #[arg(long, value_name = "MODE", default_value = "3s", value_parser = parse_delete_mode)]
    delete_mode: DeleteMode,
    /// The time between the check and the write of a put with a condition; as on a real node, a write in this time is
    /// not noticed. 0ms makes both one step
    #[arg(long, value_name = "TIME", default_value = "1ms", value_parser = units::duration)]
    put_gap: Duration,
    /// The time that each part of a listing counts towards the request's timeout, such as 1ms
    #[arg(long, value_name = "TIME", default_value = "0ms", value_parser = units::duration)]
    part_time: Duration,
    /// Refuse these requests, as OpenRiak 3.4.2 does without security: mapreduce, which is its default, list, index, aaefold
    #[expect(clippy::doc_markdown, reason = "the text of `--help`")]
    #[arg(long, value_name = "API,…", value_delimiter = ',', conflicts_with = "tls")]
    api_block_list: Vec<Api>,
    #[command(flatten)]
    security: security::SecurityArgs,
    #[command(flatten)]
    faults: faults::FaultArgs,
}

fn parse_delete_mode(text: &str) -> Result<DeleteMode, String> {
    match text {
        "keep" => Ok(DeleteMode::Keep),
        "immediate" => Ok(DeleteMode::Immediate),
        time => match (time.parse().map(Duration::from_millis), units::duration(time)) {
            // riak.conf has milliseconds without a unit.
            (Ok(time), _) | (_, Ok(time)) => Ok(DeleteMode::After(time)),
            _ => Err("write keep, immediate, or a time such as 3s".to_owned()),
        },
    }
}

pub(crate) async fn run(args: ServeArgs) -> Result<ExitCode, String> {
    let mut node = bucket_type::node_with(&args.bucket_types)?
        .delete_mode(args.delete_mode)
        .conditional_put_mode(ConditionalPutMode::ApiOnly { gap: args.put_gap })
        .part_time(args.part_time)
        .api_block_list(args.api_block_list.iter().copied())
        // Outstanding requests get their responses within this time. Only idle clients may keep their connections open
        // for longer.
        .server_config(ServerConfig::new().max_frame(MAX_FRAME_LEN).grace(Duration::from_millis(300)));
    if let Some(seed) = args.seed {
        node = node.seed(seed);
    }
    if let Some(file) = &args.data {
        node = node.data_file(file);
        let size = fs::metadata(file).map_or(0, |file| file.len() / 1024 / 1024);
        // Smaller files are read in a moment, and need no message.
        if size >= 32 {
            print_message(&format!("reading {} ({size} MiB)", file.display()));
        }
    }
    let (addresses, nodes, _proxies) = start(node, &args).await?;
    // The data file may have these types with other properties, which the options override.
    for bucket_type in &args.bucket_types {
        bucket_type.update(nodes[0].store())?;
    }
    for failure in &args.faults.fail {
        for node in nodes.iter() {
            node.fail_next(failure.code, failure.text.as_str(), failure.count);
        }
    }
    let addresses: Vec<String> = addresses.iter().map(ToString::to_string).collect();
    let stopping = stopped();
    print(&format!("listening on {}\n{}", addresses.join(", "), description(&args, nodes[0].store())))?;
    tokio::select! {
        () = stopping => {}
        () = run_console(&nodes, args.console) => {}
    }
    // A second signal ends the wait for clients that do not read their responses.
    tokio::select! {
        () = nodes.shutdown() => {}
        () = stopped() => {}
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints the nodes' warnings and runs the console's commands until the nodes are stopped.
async fn run_console(nodes: &Nodes, console: bool) {
    let mut lines = console.then(console::lines);
    let mut was_out_of_files = false;
    loop {
        let line = async {
            match &mut lines {
                Some(lines) => lines.recv().await,
                None => future::pending().await,
            }
        };
        match timeout(LOG_INTERVAL, line).await {
            Ok(Some(line)) => {
                let result = match console::parse(&line, nodes.len()) {
                    Ok(command) => nodes.execute(command).await,
                    Err(error) => Err(error),
                };
                result.unwrap_or_else(|error| print_message(&error));
            }
            Ok(None) => lines = None,
            Err(_) => {}
        }
        let is_out_of_files = TcpSocket::new_v4().is_err();
        if is_out_of_files && !was_out_of_files {
            print_message(
                "no more connections can be accepted, since this program may not open more files: further clients \
                 wait until others close theirs; `ulimit -n` shows and raises the limit",
            );
        }
        was_out_of_files = is_out_of_files;
        for warning in nodes.iter().flat_map(|node| node.store().warnings()) {
            print_message(&warning);
        }
    }
}

/// A single node, or a cluster.
enum Nodes {
    One(Node),
    Cluster(Cluster),
}

impl Deref for Nodes {
    type Target = [Node];

    fn deref(&self) -> &[Node] {
        match self {
            Self::One(node) => slice::from_ref(node),
            Self::Cluster(cluster) => cluster,
        }
    }
}

impl Nodes {
    async fn start(node: NodeBuilder, count: u8) -> io::Result<Self> {
        match count {
            1 => node.start().await.map(Self::One),
            count => node.nodes(count.into()).start().await.map(Self::Cluster),
        }
    }

    async fn execute(&self, command: ConsoleCommand) -> Result<(), String> {
        match (command, self) {
            (ConsoleCommand::Stop(node), _) => self[node - 1].stop(),
            (ConsoleCommand::Start(node), _) => self[node - 1].restart().await.map_err(|error| error.to_string())?,
            (ConsoleCommand::Freeze(node), _) => self[node - 1].freeze(),
            (ConsoleCommand::Thaw(node), _) => self[node - 1].thaw(),
            (ConsoleCommand::CutOff(nodes), Self::Cluster(cluster)) => {
                cluster.cut_off(&nodes.iter().map(|node| node - 1).collect::<Vec<_>>());
            }
            (ConsoleCommand::Heal, Self::Cluster(cluster)) => cluster.heal(),
            (ConsoleCommand::CutOff(_) | ConsoleCommand::Heal, Self::One(_)) => {
                return Err("there is only one node: start several with --nodes 3".to_owned());
            }
        }
        Ok(())
    }

    async fn shutdown(self) {
        match self {
            Self::One(node) => node.shutdown().await,
            Self::Cluster(cluster) => cluster.shutdown().await,
        }
    }
}

/// The proxies in front of a node, at the address that clients connect to.
type Proxies = (Option<Proxy>, Option<SecurityProxy>);

/// Starts the nodes and their proxies. Returns the addresses that clients connect to, the nodes, and the proxies, which
/// run until they are dropped.
async fn start(node: NodeBuilder, args: &ServeArgs) -> Result<(Vec<SocketAddr>, Nodes, Vec<Proxies>), String> {
    let first_address = SocketAddr::new(args.listen, args.port);
    let failed = |error: io::Error| match error.get_ref() {
        Some(inner) if inner.is::<DataFileError>() => excerpt(&inner.to_string()).into_owned(),
        _ => address::listen_error(first_address, args.nodes, &error),
    };
    let faults = args.faults.network_faults();
    if faults.is_none() && !args.security.is_on() {
        let nodes = Nodes::start(node.bind(first_address), args.nodes).await.map_err(failed)?;
        return Ok((nodes.iter().map(Node::addr).collect(), nodes, Vec::new()));
    }
    // These sockets do not listen yet, so that no client connects before the nodes have read their data file. With port
    // 0, the system chooses a free port for the first node, but the ports that follow it may be in use, so there are
    // several attempts.
    let attempts = if first_address.port() == 0 { 20 } else { 1 };
    let bind = |_| bind_ports(first_address, args.nodes);
    let sockets = (1..attempts).map(bind).find(Result::is_ok).unwrap_or_else(|| bind(attempts)).map_err(failed)?;
    let addresses: Vec<SocketAddr> =
        sockets.iter().map(TcpSocket::local_addr).collect::<Result<_, _>>().map_err(failed)?;
    // Behind the proxies, connections are in memory, so that an accepted client needs no further open file. With sockets,
    // the proxies could take all open files, and wait forever for nodes that have none left to accept a connection.
    let network = Network::new();
    let nodes = Nodes::start(node.network(&network).advertise(addresses[0]), args.nodes).await.map_err(failed)?;
    let mut proxies = Vec::new();
    for (socket, node) in sockets.into_iter().zip(nodes.iter()) {
        let listener = socket.listen(LISTEN_BACKLOG).map_err(failed)?;
        proxies.push(start_proxies(listener, &network, node.addr(), faults.as_ref(), args)?);
    }
    Ok((addresses, nodes, proxies))
}

/// Binds an address with consecutive ports, without listening yet.
fn bind_ports(first: SocketAddr, count: u8) -> io::Result<Vec<TcpSocket>> {
    let mut sockets = vec![bind_port(first)?];
    let mut next = sockets[0].local_addr()?;
    for _ in 1..count {
        next.set_port(next.port().wrapping_add(1));
        sockets.push(bind_port(next)?);
    }
    Ok(sockets)
}

fn bind_port(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // Without this option, closed connections of the last run would block the port for a while. A port that the system
    // chooses is free.
    socket.set_reuseaddr(cfg!(unix) && address.port() != 0)?;
    socket.bind(address)?;
    Ok(socket)
}

/// Starts the proxies that add faults and security to a node.
fn start_proxies(
    listener: TcpListener,
    network: &Network,
    node: SocketAddr,
    faults: Option<&Faults>,
    args: &ServeArgs,
) -> Result<Proxies, String> {
    let failed = |error: io::Error| format!("cannot listen: {error}");
    let seed = args.seed.unwrap_or_else(|| u64::from(std::process::id()));
    let inject = |proxy: Proxy| {
        proxy.set_faults(faults.cloned().unwrap_or_default());
        proxy
    };
    if !args.security.is_on() {
        return Ok((Some(inject(Proxy::bridge(listener, network, node, seed).map_err(failed)?)), None));
    }
    // The proxy with faults needs plain frames, so the proxy with TLS is in front of it.
    let proxy = match faults {
        Some(_) => Some(inject(Proxy::in_network(network, node, seed).map_err(failed)?)),
        None => None,
    };
    let backend = proxy.as_ref().map_or(node, Proxy::addr);
    Ok((proxy, Some(args.security.start_proxy(listener, network, backend)?)))
}

/// Returns the description of the nodes that is printed at the start.
fn description(args: &ServeArgs, store: &Store) -> String {
    let built_in = iter::once("default").chain(riak_testkit::BUILT_IN_TYPES.map(|(name, _)| name));
    let mut types: Vec<(&str, String)> = built_in.map(|name| (name, name.to_owned())).collect();
    for BucketType { name, props_text, .. } in &args.bucket_types {
        // Each type is listed once.
        types.retain(|(other, _)| other != name);
        types.push((name, if props_text.is_empty() { name.clone() } else { format!("{name} ({props_text})") }));
    }
    // The data file may have further types.
    let further = store.bucket_types().into_iter().map(|name| name.to_string_lossy().into_owned());
    let further: Vec<String> = further.filter(|name| types.iter().all(|(other, _)| other != name)).collect();
    let types: Vec<String> = types.into_iter().map(|(_, text)| text).chain(further).collect();
    let mut text = format!(
        "serves objects, data types, secondary indexes, listings and map-reduce, as OpenRiak 3.2 does\n\
         bucket types: {}\n",
        types.join(", ")
    );
    text += &args.security.description();
    match &args.data {
        Some(file) => text + &format!("the data is kept in {}\n", file.display()),
        None => text + "the data is in memory, and gone when Ctrl-C ends this node\n",
    }
}
