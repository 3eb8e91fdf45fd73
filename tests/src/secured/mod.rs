//! [`SecuredNode`]: a node whose security is on. Feature `tls` or `tls-ring`.
//!
//! It is a proxy in front of a node. Every connection has to switch to TLS and to authenticate before any request
//! passes. Invariant: no bytes reach the node before that.

pub(crate) mod permission;
mod relay;

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use riak_client::riak::RpbAuthReq;
use riak_client::riak::RpbErrorResp;
use riak_client::riak_services::{RpbAuthResp, RpbStartTls};
use riak_runtime::tls::provider;
use riak_runtime::{Blob, Coded, Frame, Message, Owned, WriteBuffer};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::{RootCertStore, ServerConfig};

use crate::network::Network;
use crate::socket::{self, Transport};
use permission::Grants;
use relay::relay;

/// The number of failed authentications after which a real node closes the connection.
const MAX_FAILURES: usize = 3;

/// The longest frame that is accepted before authentication.
const MAX_FRAME_LEN: u32 = 64 * 1024;

/// An empty password. Clients may omit the password, for example for a user with a certificate.
const EMPTY_PASSWORD: [u8; 2] = [0x12, 0];

/// The security settings of a node.
///
/// Certificates and keys are PEM. For users whose source is `certificate`, a real node compares the certificate's
/// common name with the user; this node only requires a certificate signed by [`Security::client_authority`].
#[derive(Clone, Debug, Default)]
pub struct Security {
    certificates: String,
    key: String,
    client_authority: Option<String>,
    users: Vec<(String, Source)>,
    grants: BTreeMap<String, Grants>,
    failure_delay: Duration,
}

/// How a user authenticates.
#[derive(Clone, Debug)]
enum Source {
    Password(String),
    Certificate,
}

impl Security {
    /// Creates security settings with the node's certificate chain and private key.
    pub fn new(certificates: impl Into<String>, key: impl Into<String>) -> Self {
        Self { certificates: certificates.into(), key: key.into(), ..Self::default() }
    }

    /// Accepts client certificates that this authority has signed.
    #[must_use]
    pub fn client_authority(mut self, certificates: impl Into<String>) -> Self {
        self.client_authority = Some(certificates.into());
        self
    }

    /// Adds a user who authenticates with this password.
    #[must_use]
    pub fn password(mut self, user: impl Into<String>, password: impl Into<String>) -> Self {
        self.users.push((user.into(), Source::Password(password.into())));
        self
    }

    /// Adds a user who authenticates with a certificate; the password is ignored.
    #[must_use]
    pub fn certificate(mut self, user: impl Into<String>) -> Self {
        self.users.push((user.into(), Source::Certificate));
        self
    }

    /// Grants a user permissions, such as `riak_kv.get`, on all buckets.
    ///
    /// A user with permissions is denied everything else. A user without permissions may do everything, although a real
    /// node permits nothing. Scans over whole objects and requests of replication are not checked.
    #[must_use]
    pub fn grant(mut self, user: impl Into<String>, permissions: impl IntoIterator<Item = impl Into<String>>) -> Self {
        self.grants.entry(user.into()).or_default().add(permissions);
        self
    }

    /// Sets the delay before the response to a failed authentication. Default: zero. A real node takes 5 seconds.
    #[must_use]
    pub fn pause(mut self, pause: Duration) -> Self {
        self.failure_delay = pause;
        self
    }

    fn acceptor(&self) -> io::Result<TlsAcceptor> {
        let certificates = certificates(&self.certificates)?;
        let key = PrivateKeyDer::from_pem_slice(self.key.as_bytes()).map_err(io::Error::other)?;
        let provider = provider().map_err(io::Error::other)?;
        let builder = ServerConfig::builder_with_provider(Arc::clone(&provider))
            .with_safe_default_protocol_versions()
            .map_err(io::Error::other)?;
        let builder = match &self.client_authority {
            None => builder.with_no_client_auth(),
            Some(authority) => {
                let mut roots = RootCertStore::empty();
                for certificate in self::certificates(authority)? {
                    roots.add(certificate).map_err(io::Error::other)?;
                }
                let verifier = WebPkiClientVerifier::builder_with_provider(Arc::new(roots), provider)
                    .allow_unauthenticated()
                    .build()
                    .map_err(io::Error::other)?;
                builder.with_client_cert_verifier(verifier)
            }
        };
        let config = builder.with_single_cert(certificates, key).map_err(io::Error::other)?;
        Ok(TlsAcceptor::from(Arc::new(config)))
    }

    fn authenticates(&self, request: &RpbAuthReq, has_certificate: bool) -> bool {
        self.users.iter().any(|(user, source)| {
            request.user == user.as_str()
                && match source {
                    Source::Password(password) => request.password == password.as_str(),
                    Source::Certificate => has_certificate,
                }
        })
    }
}

fn certificates(text: &str) -> io::Result<Vec<CertificateDer<'static>>> {
    CertificateDer::pem_slice_iter(text.as_bytes()).collect::<Result<_, _>>().map_err(io::Error::other)
}

/// A proxy with security in front of a node without security.
///
/// It runs until it is dropped. The crate `rcgen` creates a certificate:
///
/// ```
/// use riak_client::{ClientConfig, Riak, TlsConfig};
/// use riak_testkit::{Node, SecuredNode, Security};
///
/// # #[tokio::main(flavor = "current_thread")]
/// # async fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()])?;
/// let certificate = made.cert.pem();
/// let security = Security::new(&certificate, made.signing_key.serialize_pem()).password("ada", "secret");
/// let node = Node::start().await?;
/// let secured = SecuredNode::start(node.addr(), security).await?;
///
/// let tls = TlsConfig::new().ca_pem(certificate); // or a file: the option `ca`
/// let config = ClientConfig::new([secured.addr().into()]).credentials("ada", "secret").tls(tls);
/// Riak::connect(config).await?.server().ping().await?;
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct SecuredNode {
    addr: SocketAddr,
    /// The tasks, which end when the node is dropped.
    _tasks: JoinSet<()>,
}

impl SecuredNode {
    /// Listens on a free port of 127.0.0.1, for the node that listens at `backend`.
    ///
    /// # Errors
    ///
    /// If the certificate or the key cannot be used, a permission does not exist, or no socket can be bound.
    pub async fn start(backend: SocketAddr, security: Security) -> io::Result<Self> {
        Self::on(TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?, backend, security)
    }

    /// Starts a node like [`SecuredNode::start`], on a socket that already listens.
    ///
    /// # Errors
    ///
    /// If the certificate or the key cannot be used, or a permission does not exist.
    ///
    /// # Panics
    ///
    /// Outside of a tokio runtime with I/O and timers.
    pub fn on(listener: TcpListener, backend: SocketAddr, security: Security) -> io::Result<Self> {
        Self::launch(listener, Transport::Tcp, backend, security)
    }

    /// Starts a node like [`SecuredNode::on`], for clients over TCP and a `backend` in a [`Network`] in memory.
    ///
    /// A connection then takes one open file of the process, instead of three if the backend listens on a socket.
    ///
    /// # Errors
    ///
    /// If the certificate or the key cannot be used, or a permission does not exist.
    ///
    /// # Panics
    ///
    /// Outside of a tokio runtime with I/O and timers.
    pub fn bridge(
        listener: TcpListener,
        network: &Network,
        backend: SocketAddr,
        security: Security,
    ) -> io::Result<Self> {
        Self::launch(listener, Transport::Memory(network.clone()), backend, security)
    }

    fn launch(
        listener: TcpListener,
        transport: Transport,
        backend: SocketAddr,
        security: Security,
    ) -> io::Result<Self> {
        security.grants.values().try_for_each(Grants::check)?;
        let acceptor = security.acceptor()?;
        let addr = listener.local_addr()?;
        let gateway = Arc::new(Gateway { acceptor, security, transport, backend });
        let mut tasks = JoinSet::new();
        tasks.spawn(accept(listener, gateway));
        Ok(Self { addr, _tasks: tasks })
    }

    /// Returns the address that it listens on.
    #[must_use]
    pub fn addr(&self) -> SocketAddr {
        self.addr
    }
}

struct Gateway {
    acceptor: TlsAcceptor,
    security: Security,
    /// What carries the connections to the backend.
    transport: Transport,
    backend: SocketAddr,
}

async fn accept(listener: TcpListener, gateway: Arc<Gateway>) {
    let mut connections = JoinSet::new();
    loop {
        let socket = socket::accept(&listener).await;
        while connections.try_join_next().is_some() {}
        let gateway = Arc::clone(&gateway);
        connections.spawn(async move {
            // Errors affect a single client, whose connection is closed.
            let _ = gateway.serve(socket).await;
        });
    }
}

impl Gateway {
    async fn serve(&self, mut socket: TcpStream) -> io::Result<()> {
        socket.set_nodelay(true)?;
        while read(&mut socket, MAX_FRAME_LEN).await?.code != RpbStartTls::CODE {
            write(&mut socket, &error("Security is enabled, please STARTTLS first")).await?;
        }
        write(&mut socket, &Frame { code: RpbStartTls::CODE, body: Blob::new() }).await?;
        let mut secured = self.acceptor.accept(socket).await?;
        let has_certificate = secured.get_ref().1.peer_certificates().is_some();
        let mut failures = 0;
        let user = loop {
            let request = read(&mut secured, MAX_FRAME_LEN).await?;
            if request.code != RpbAuthReq::CODE {
                write(&mut secured, &error("Security is enabled, please authenticate first")).await?;
                continue;
            }
            // The password that a client sends comes later, and takes precedence.
            let body = [&EMPTY_PASSWORD, &*request.body].concat();
            let request = RpbAuthReq::decode_blob(&body.into()).map_err(io::Error::other)?;
            if self.security.authenticates(&request, has_certificate) {
                break request.user.to_string_lossy().into_owned();
            }
            tokio::time::sleep(self.security.failure_delay).await;
            write(&mut secured, &error("Authentication failed")).await?;
            failures += 1;
            if failures == MAX_FAILURES {
                return secured.shutdown().await;
            }
        };
        write(&mut secured, &Frame { code: RpbAuthResp::CODE, body: Blob::new() }).await?;
        let backend = self.transport.connect(self.backend).await?;
        if let Some(grants) = self.security.grants.get(&user) {
            return relay(secured, backend, user, grants.clone()).await;
        }
        tokio::io::copy_bidirectional(&mut secured, &mut tokio::io::join(backend.read, backend.write)).await?;
        Ok(())
    }
}

/// Reads a frame of at most `max` bytes.
async fn read(io: &mut (impl AsyncRead + Unpin), max: u32) -> io::Result<Frame> {
    let length = io.read_u32().await?;
    if length == 0 || length > max {
        return Err(io::ErrorKind::InvalidData.into());
    }
    let code = io.read_u8().await?;
    let mut body = vec![0; length as usize - 1];
    io.read_exact(&mut body).await?;
    Ok(Frame { code, body: Blob::from(body) })
}

/// Returns an error frame with this text.
fn error(text: impl Into<Blob>) -> Frame {
    Frame { code: RpbErrorResp::CODE, body: RpbErrorResp::new(text, 0_u32).encode_to_vec().into() }
}

async fn write(io: &mut (impl AsyncWrite + Unpin), frame: &Frame) -> io::Result<()> {
    let mut out = WriteBuffer::new();
    out.push_body(frame.code, &frame.body).map_err(io::Error::other)?;
    io.write_all(&out.to_vec()).await?;
    io.flush().await
}
