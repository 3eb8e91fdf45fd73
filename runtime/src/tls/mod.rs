//! TLS and authentication for connections, using rustls. Feature `tls`.
//!
//! With `riak-client`, the URL options `tls`, `ca`, `cert`, `key` and `server_name` are all that is needed. Otherwise,
//! a [`TlsConfig`] defines what to trust, [`TlsConfig::build`] reads the files, and a [`SecuredConnector`] makes
//! secured connections for a [`Pool`](crate::client::Pool) or [`Cluster`](crate::client::Cluster). A connection to Riak
//! starts in clear text, switches to TLS when the client requests it, and then authenticates; [`SecuredConnector`] does
//! all three.
//!
//! # What a node needs
//!
//! - TLS 1.2 or 1.3 (in riak.conf, `tls_protocols.tlsv1.2 = on`), and a cipher suite with ECDHE and AES-GCM or
//!   ChaCha20-Poly1305, such as `ECDHE-RSA-AES128-GCM-SHA256`. `riak admin security ciphers` lists the suites, but has
//!   no effect on releases with a current Erlang. Suites with CBC, DHE or static RSA are not supported. Erlang before
//!   OTP 18 has no other suites, so Riak 2.0 to 2.9, which need Erlang R16 or 17, need a
//!   [`Connector`](crate::client::Connector) with OpenSSL: see `examples/openssl` in the repository.
//! - An X.509 version 3 certificate that is not an authority's (`CA:FALSE`), with an RSA key of at least 2048 bits, an
//!   ECDSA key on P-256, P-384 or, except with the provider `ring`, P-521, or an Ed25519 key, signed with SHA-256 or
//!   stronger. `openssl x509 -req` makes a version 1 certificate unless it is given extensions. Authorities may have
//!   version 1 certificates. Only Riak accepts a client certificate of version 1: `Server::mutual_tls` and
//!   `riak-node --tls` refuse it.
//! - The host's name among the certificate's subject alternative names, or
//!   [`Verify::Chain`].
//! - For clients with a certificate, its authority in the file that `ssl.cacertfile` in riak.conf names.
//!
//! # Cryptography
//!
//! A provider that the program has installed (`CryptoProvider::install_default` of rustls) is used. With a provider
//! that has FIPS approval, rustls requires extended master secrets of TLS 1.2, which Erlang lacks. The nodes then have
//! to offer TLS 1.3, which Riak does if its `advanced.config` has
//! `{riak_api, [{tls_protocols, ['tlsv1.3', 'tlsv1.2']}]}`. If no provider is installed, a feature decides:
//!
//! | feature | provider |
//! |--|--|
//! | `tls` | `aws-lc-rs`, whatever other features are on |
//! | `tls-ring` | `ring`, which rustls has deprecated for lacking post-quantum algorithms |
//! | `tls-no-provider` | none: [`TlsConfig::build`] fails unless one is installed |
//!
//! If the program itself uses rustls with a provider that it does not install, enable the feature of the same provider:
//! rustls panics if it finds two providers.
//!
//! Invariant: only named authorities and names are trusted. By default these are the
//! system's roots and the name of the host that is connected to.

mod connector;
mod error;
mod identity;
mod pem;
mod provider;
mod renewal;
mod secured_connector;
#[cfg(feature = "server")]
mod server;
mod stream;
mod tls_config;
mod verify;

use std::sync::Arc;
use std::{fmt, io};

use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::rustls::pki_types::ServerName;

use renewal::ReloadedConfig;

pub use connector::TlsConnector;
pub use error::TlsError;
#[doc(hidden)]
pub use provider::provider;
pub use secured_connector::SecuredConnector;
#[cfg(feature = "server")]
pub(crate) use server::ServerTls;
pub use stream::TlsStream;
pub use tls_config::{TlsConfig, Verify};

/// A [`TlsConfig`] whose files have been read: makes TLS handshakes. Cheap to clone.
#[derive(Clone)]
pub struct Tls {
    connector: Arc<ReloadedConfig<TlsConfig>>,
    /// The name that certificates must be valid for, instead of the host's.
    server_name: Option<ServerName<'static>>,
}

impl Tls {
    /// Performs the handshake with `host` over `io`, which must have no clear text left
    /// to read. This function has no timeout.
    ///
    /// The driver of a [`Connection`](crate::client::Connection) over the returned
    /// stream needs [`Driver::assume_sent`](crate::client::Driver::assume_sent).
    ///
    /// # Errors
    ///
    /// If the server's certificate is not trusted, or the handshake fails for another reason.
    pub async fn handshake<IO>(&self, io: IO, host: &str) -> Result<TlsStream<IO>, TlsError>
    where
        IO: AsyncRead + AsyncWrite + Unpin,
    {
        let name = match &self.server_name {
            Some(name) => name.clone(),
            None => tls_config::server_name(host)?,
        };
        match self.connector.config().connect(name, io).await {
            Ok(stream) => Ok(TlsStream::new(stream)),
            Err(error) => Err(self.handshake_error(&error)),
        }
    }

    /// Returns why a handshake failed.
    fn handshake_error(&self, error: &io::Error) -> TlsError {
        let error = TlsError::of(error);
        match error {
            // If renewed files cannot be used, the handshake was made with outdated certificates.
            TlsError::UnknownIssuer | TlsError::Refused(_) => self.connector.reload_error().unwrap_or(error),
            _ => error,
        }
    }

    /// Returns which checks are made of the server's certificate.
    #[must_use]
    pub fn verify(&self) -> Verify {
        self.connector.options.verify
    }
}

impl fmt::Debug for Tls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Tls")
            .field("server_name", &self.server_name)
            .field("verify", &self.verify())
            .finish_non_exhaustive()
    }
}
