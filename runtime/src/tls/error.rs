//! [`TlsError`]: why a TLS connection cannot be made, with advice.
//!
//! Invariant: error messages contain no secrets.

use std::fmt;
use std::io;
use std::time::Duration;

use tokio_rustls::rustls::pki_types::UnixTime;
use tokio_rustls::rustls::{CertificateError, Error};

/// Why a TLS configuration cannot be used, or why a TLS connection could not be made.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TlsError {
    /// The program has installed no [provider of cryptography](super#cryptography), and no enabled feature includes
    /// one.
    NoProvider,
    /// The system's trusted roots were not found. Contains the reason; empty if it is not known.
    NoSystemRoots(String),
    /// A file with certificates or a key cannot be read or used.
    Pem {
        /// The file's path in backquotes, or "the PEM text".
        source: String,
        /// The option that set the file or text, such as "named by the option `ca` or `TlsConfig::ca_file`".
        option: &'static str,
        /// What is wrong with the file or text.
        reason: String,
    },
    /// The client's certificate and key do not belong together, or cannot be used.
    ClientCertificate(String),
    /// The host or server name is neither a DNS name nor an IP address.
    InvalidName(String),
    /// The server's certificate is for another name.
    WrongName {
        /// The expected name.
        expected: String,
        /// The names in the certificate. Empty if it has no subject alternative names; a common name does not count.
        presented: Vec<String>,
    },
    /// The server's certificate or an intermediate certificate has expired.
    Expired {
        /// The time since the certificate expired, by this machine's clock.
        ago: Duration,
    },
    /// The server's certificate or an intermediate certificate is not valid yet.
    NotYetValid {
        /// The time until the certificate becomes valid, by this machine's clock.
        after: Duration,
    },
    /// None of the trusted authorities has signed the server's certificate.
    UnknownIssuer,
    /// The server's certificate is not acceptable for another reason.
    Certificate(String),
    /// The server refused the handshake: the client's certificate or its absence, or the offered parameters.
    Refused(String),
    /// The server does not speak TLS, or the handshake failed for another reason.
    Protocol(String),
    /// The connection failed during the handshake.
    Io(io::ErrorKind, String),
}

impl TlsError {
    /// Converts an I/O error, which may contain an error of rustls.
    pub(super) fn of(error: &io::Error) -> Self {
        match error.get_ref().and_then(|inner| inner.downcast_ref::<Error>()) {
            Some(error) => Self::from(error),
            None => Self::Io(error.kind(), error.to_string()),
        }
    }
}

impl From<&Error> for TlsError {
    fn from(error: &Error) -> Self {
        match error {
            Error::InvalidCertificate(error) => certificate_error(error),
            Error::AlertReceived(alert) => Self::Refused(format!("{alert:?}")),
            Error::InvalidMessage(_) => Self::Protocol(
                "the response is not TLS: check that the address and port are those of the server".to_owned(),
            ),
            error => Self::Protocol(format!("{error}; {REQUIREMENTS}")),
        }
    }
}

fn certificate_error(error: &CertificateError) -> TlsError {
    let duration_between =
        |earlier: UnixTime, later: UnixTime| Duration::from_secs(later.as_secs().saturating_sub(earlier.as_secs()));
    match error {
        CertificateError::NotValidForNameContext { expected, presented } => TlsError::WrongName {
            expected: expected.to_str().into_owned(),
            presented: presented.iter().map(|name| plain_name(name).to_owned()).collect(),
        },
        CertificateError::ExpiredContext { time, not_after } => {
            TlsError::Expired { ago: duration_between(*not_after, *time) }
        }
        CertificateError::NotValidYetContext { time, not_before } => {
            TlsError::NotYetValid { after: duration_between(*time, *not_before) }
        }
        // A bad signature means that the authority that signed the certificate has the name of a trusted authority, but
        // not its key.
        CertificateError::UnknownIssuer | CertificateError::BadSignature => TlsError::UnknownIssuer,
        error => TlsError::Certificate(error.to_string()),
    }
}

/// Removes the type that rustls prints around a name: `DnsName("riak.example.com")`, `IpAddress(127.0.0.1)`.
fn plain_name(name: &str) -> &str {
    ["DnsName(\"", "IpAddress("]
        .into_iter()
        .find_map(|kind| name.strip_prefix(kind))
        .map_or(name, |name| name.trim_end_matches(')').trim_end_matches('"'))
}

/// Where to look up what an error of rustls means, such as `CaUsedAsEndEntity`.
pub(super) const REQUIREMENTS: &str = "the documentation of `riak_runtime::tls` lists the supported keys, certificates \
     and cipher suites";

/// Riak 2 crashes on the signature schemes in the `ClientHello` of rustls, and closes the connection without an alert.
const RIAK_2_HINT: &str = "if the server is Riak 2, it needs OpenSSL: see examples/openssl in the repository";

impl fmt::Display for TlsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoProvider => f.write_str(
                "there is no provider of cryptography: install one at the start of the program \
                 (`CryptoProvider::install_default` of rustls), or enable the feature `tls` or `tls-ring` instead of \
                 `tls-no-provider`",
            ),
            Self::NoSystemRoots(why) => {
                write!(f, "the system's trusted certificates were not found: name a CA file (`ca`)")?;
                if why.is_empty() { Ok(()) } else { write!(f, " ({why})") }
            }
            Self::Pem { source, option, reason } => {
                write!(f, "{source} ({option}) cannot be used: {reason}")
            }
            Self::ClientCertificate(why) => {
                write!(f, "the client's certificate and private key (`cert`) cannot be used: {why}")
            }
            Self::InvalidName(name) => write!(
                f,
                "`{}` is neither a DNS name nor an IP address: set the server name (`server_name`) to one that \
                 the certificate has",
                crate::client::Excerpt(name)
            ),
            Self::WrongName { expected, presented } => write!(
                f,
                "`{expected}` is not a subject alternative name of the server's certificate, which has {presented:?} (a \
                 common name does not count): connect to such a name, set the server name (`server_name`) to one, or \
                 check the chain only (`tls=chain`, `Verify::Chain`), which lets anybody with a certificate of a \
                 trusted authority impersonate a node"
            ),
            Self::Expired { ago } => write!(
                f,
                "the server's certificate, or that of an authority above it, expired {:.1} days ago: renew it, or set \
                 this machine's clock",
                days(*ago)
            ),
            Self::NotYetValid { after } => write!(
                f,
                "the server's certificate, or that of an authority above it, will not be valid for another {:.1} days: \
                 set this machine's clock, or issue the certificate again",
                days(*after)
            ),
            Self::UnknownIssuer => f.write_str(
                "no trusted authority has signed the server's certificate: name the CA file of the one that has \
                 (`ca`), or of the intermediate authority if the server does not send that one's certificate; RSA \
                 keys of less than 2048 bits do not count",
            ),
            Self::Certificate(why) => write!(f, "the server's certificate cannot be trusted: {why}; {REQUIREMENTS}"),
            Self::Refused(alert) => write!(
                f,
                "the server refused the TLS handshake ({alert}): its log says why; it may require a client certificate \
                 (`cert`) of an authority that it trusts, and {REQUIREMENTS}"
            ),
            Self::Protocol(why) => write!(f, "the TLS handshake failed: {why}"),
            Self::Io(kind, why) => {
                write!(f, "the connection failed during the TLS handshake ({why}): the server's log may say why")?;
                let is_closed_by_server = matches!(
                    kind,
                    io::ErrorKind::UnexpectedEof | io::ErrorKind::ConnectionReset | io::ErrorKind::ConnectionAborted
                );
                if is_closed_by_server { write!(f, "; {RIAK_2_HINT}") } else { Ok(()) }
            }
        }
    }
}

fn days(duration: Duration) -> f64 {
    duration.as_secs_f64() / (24.0 * 60.0 * 60.0)
}

impl std::error::Error for TlsError {}

#[cfg(test)]
mod tests {
    use tokio_rustls::rustls::pki_types::ServerName;

    use super::*;

    fn error_of(error: CertificateError) -> TlsError {
        TlsError::of(&io::Error::other(Error::from(error)))
    }

    #[test]
    fn names_are_printed_as_a_user_writes_them() {
        let presented = ["DnsName(\"*.example.com\")", "IpAddress(10.0.0.1)", "DirectoryName"];
        let error = error_of(CertificateError::NotValidForNameContext {
            expected: ServerName::try_from("localhost").unwrap(),
            presented: presented.map(str::to_owned).to_vec(),
        });
        let TlsError::WrongName { presented, .. } = error else { panic!("{error:?}") };
        assert_eq!(presented, ["*.example.com", "10.0.0.1", "DirectoryName"]);
    }

    #[test]
    fn the_error_says_how_long_a_certificate_has_been_invalid() {
        let at = |seconds| UnixTime::since_unix_epoch(Duration::from_secs(seconds));
        let expired = error_of(CertificateError::ExpiredContext { time: at(1_000_000), not_after: at(400_000) });
        assert!(expired.to_string().contains("expired 6.9 days ago"), "{expired}");
        let early = error_of(CertificateError::NotValidYetContext { time: at(0), not_before: at(7300) });
        assert!(early.to_string().contains("not be valid for another 0.1 days"), "{early}");
    }
}
