//! The options for TLS, users and permissions.

use std::net::SocketAddr;
use std::path::PathBuf;

use riak_testkit::Network;
use tokio::net::TcpListener;

/// Whether clients have to speak TLS and to authenticate.
#[derive(clap::Args)]
#[command(next_help_heading = "Security")]
pub(crate) struct SecurityArgs {
    /// Require TLS and a user with a password. The certificates are made at the first start, for clients on this
    /// machine, and kept in DIR; put a ca.pem, node.pem and node-key.pem of your own there for other host names
    /// [default: riak-node-tls]
    #[arg(long, value_name = "DIR", num_args = 0..=1, require_equals = true, default_missing_value = "riak-node-tls")]
    tls: Option<PathBuf>,
    /// Add a user with a password, or one with a certificate in place of it [default: riak:riak]
    #[arg(long = "user", value_name = "NAME[:PASSWORD]", requires = "tls", value_parser = parse_user)]
    users: Vec<String>,
    /// Permit a user nothing but this: `ada=riak_kv.get,riak_kv.put`
    #[arg(long = "grant", value_name = "USER=PERMISSION,…", requires = "tls", value_parser = parse_grant)]
    grants: Vec<(String, Vec<String>)>,
}

fn parse_user(text: &str) -> Result<String, String> {
    // An empty name usually comes from an unset shell variable.
    if text.is_empty() || text.starts_with(':') {
        return Err("write NAME:PASSWORD, such as ada:secret".to_owned());
    }
    Ok(text.to_owned())
}

fn parse_grant(text: &str) -> Result<(String, Vec<String>), String> {
    let (user, permissions) = text.split_once('=').ok_or("write USER=PERMISSION, such as ada=riak_kv.get")?;
    Ok((user.to_owned(), permissions.split(',').map(|permission| permission.trim().to_owned()).collect()))
}

/// The proxy that adds security to a node.
#[cfg(any(feature = "tls", feature = "tls-ring"))]
pub(crate) type SecurityProxy = riak_testkit::SecuredNode;

/// Without TLS, there is no such proxy. `Infallible` would cause warnings about unreachable code in callers, because it
/// is `!` since Rust 1.100.
#[cfg(not(any(feature = "tls", feature = "tls-ring")))]
pub(crate) enum SecurityProxy {}

impl SecurityArgs {
    pub(crate) fn is_on(&self) -> bool {
        self.tls.is_some()
    }

    /// Starts the proxy in front of the node that has the address `node` in `network`.
    ///
    /// # Errors
    ///
    /// If the certificates cannot be read or created, or a permission or user does not exist.
    #[cfg(any(feature = "tls", feature = "tls-ring"))]
    pub(crate) fn start_proxy(
        &self,
        listener: TcpListener,
        network: &Network,
        node: SocketAddr,
    ) -> Result<SecurityProxy, String> {
        let users = self.users();
        let names = || users.iter().map(|user| user.split_once(':').map_or(&**user, |(name, _)| name));
        if let Some((unknown, _)) = self.grants.iter().find(|(user, _)| names().all(|name| name != user)) {
            let suggestion = riak_codegen::suggest::did_you_mean(unknown, names());
            let unknown = riak_dynamic::quote::argument(unknown);
            let existing = names().collect::<Vec<_>>().join(", ");
            let advice = if suggestion.is_empty() {
                format!(": there is {existing}, and --user {unknown}:PASSWORD adds another")
            } else {
                suggestion
            };
            return Err(format!("--grant is for {unknown}, who is no user{advice}"));
        }
        let address = listener.local_addr().map_err(|error| error.to_string())?.ip();
        let certificates = crate::certificates::Certificates::load_or_create(&self.dir(), address)
            .map_err(|error| riak_dynamic::quote::excerpt(&error).into_owned())?;
        let mut security = riak_testkit::Security::new(certificates.node, certificates.node_key)
            .client_authority(certificates.authority);
        for user in &users {
            security = match user.split_once(':') {
                Some((name, password)) => security.password(name, password),
                None => security.certificate(user),
            };
        }
        for (user, permissions) in &self.grants {
            security = security.grant(user, permissions);
        }
        SecurityProxy::bridge(listener, network, node, security).map_err(|error| error.to_string())
    }

    /// Returns an error that says how to install the command with TLS, which needs a C compiler.
    #[cfg(not(any(feature = "tls", feature = "tls-ring")))]
    #[expect(clippy::unused_self, reason = "as with the feature")]
    pub(crate) fn start_proxy(&self, _: TcpListener, _: &Network, _: SocketAddr) -> Result<SecurityProxy, String> {
        Err("this riak-node was built without TLS, which needs a C compiler; build it again, in your clone: \
             cargo install --path tests --locked --features tls"
            .to_owned())
    }

    /// Returns what clients need to connect, with a line break at the end; empty if security is off.
    pub(crate) fn description(&self) -> String {
        if !self.is_on() {
            return String::new();
        }
        let file = |name: &str| self.dir().join(name).display().to_string();
        let users = self.users().into_iter().map(|user| match user.split_once(':') {
            Some((name, password)) => format!("  user {name} with the password {password}\n"),
            None => format!(
                "  user {user} with the certificate {}, which includes its key; that alone is {}\n",
                file("client.pem"),
                file("client-key.pem")
            ),
        });
        format!(
            "TLS is required; the authority of the certificates is {}\n{}",
            file("ca.pem"),
            users.collect::<String>()
        )
    }

    fn dir(&self) -> PathBuf {
        self.tls.clone().unwrap_or_default()
    }

    fn users(&self) -> Vec<String> {
        if self.users.is_empty() { vec!["riak:riak".to_owned()] } else { self.users.clone() }
    }
}
