//! Connects to Riak 2 with TLS, through OpenSSL.
//!
//! Riak 2 offers only cipher suites with CBC, which `rustls` lacks. So a program uses a [`Connector`] of its own in place
//! of riak-client's feature `tls`. Copy this file, and add the crates `openssl` and `tokio-openssl`.

use std::error::Error;
use std::io;
use std::pin::Pin;
use std::sync::Arc;

use openssl::ssl::{SslConnector, SslMethod, SslOptions};
use openssl::x509::store::X509StoreBuilder;
use riak_client::client::{Connecting, Connection, ConnectionConfig, Connector, Node, handshake};
use riak_client::config::Secret;
use riak_client::riak::RpbAuthReq;
use riak_client::riak_services::RpbStartTls;
use riak_client::{ClientConfig, Riak};
use tokio::net::TcpStream;
use tokio_openssl::SslStream;

/// OpenSSL's `SSL_OP_LEGACY_SERVER_CONNECT`, for which the crate `openssl` has no name.
const LEGACY_SERVER_CONNECT: SslOptions = SslOptions::from_bits_retain(0x4);

/// Connects to the nodes in `url`, whose certificates have to be signed by an authority in `ca_file`, and logs in.
///
/// # Errors
///
/// If the URL or the file is invalid, no node can be reached or verified, or the login is refused.
pub async fn connect(url: &str, ca_file: &str, user: String, password: Secret) -> Result<Riak, Box<dyn Error>> {
    let mut tls = SslConnector::builder(SslMethod::tls_client())?;
    // An empty store, so that the system's authorities are not trusted.
    tls.set_cert_store(X509StoreBuilder::new()?.build());
    tls.set_ca_file(ca_file)?;
    // The node crashes on RSA-PSS and EdDSA. This list gives up Ed25519 certificates, and TLS 1.3 with RSA certificates.
    tls.set_sigalgs_list("RSA+SHA256:RSA+SHA384:RSA+SHA512:ECDSA+SHA256:ECDSA+SHA384")?;
    // The node lacks secure renegotiation (RFC 5746). This option gives up the protection from an attacker on the network
    // who puts requests before yours (CVE-2009-3555).
    tls.set_options(LEGACY_SERVER_CONNECT | SslOptions::NO_RENEGOTIATION);
    let connector = Riak2Connector { tls: tls.build(), user, password };
    Ok(Riak::connect(url.parse::<ClientConfig>()?.custom_connector(Arc::new(connector))).await?)
}

#[derive(Debug)]
struct Riak2Connector {
    tls: SslConnector,
    user: String,
    password: Secret,
}

impl Connector for Riak2Connector {
    fn connect<'a>(&'a self, node: &'a Node) -> Connecting<'a> {
        Box::pin(async move {
            let mut socket = TcpStream::connect((node.host(), node.port())).await?;
            socket.set_nodelay(true)?;
            handshake(&mut socket, &RpbStartTls::default()).await?;
            let ssl = self.tls.configure().and_then(|config| config.into_ssl(node.host()));
            let mut stream = ssl.and_then(|ssl| SslStream::new(ssl, socket)).map_err(io::Error::other)?;
            Pin::new(&mut stream).connect().await.map_err(io::Error::other)?;
            handshake(&mut stream, &RpbAuthReq::new(self.user.as_str(), self.password.expose())).await?;
            let (connection, driver) = Connection::new(stream, ConnectionConfig::new());
            tokio::spawn(driver.assume_sent());
            Ok(connection)
        })
    }
}
