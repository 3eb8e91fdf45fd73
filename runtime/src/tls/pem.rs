//! [`Pem`]: certificates and keys in PEM format, even if an editor, a template or an environment variable has joined or
//! indented their lines.
//!
//! Invariants: either all certificates of a text are read, or there is an error; no error shows a key.

use std::borrow::Cow;
use std::path::PathBuf;
use std::{fmt, fs};

use tokio_rustls::rustls::RootCertStore;
use tokio_rustls::rustls::pki_types::pem::{self, PemObject};
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::error::TlsError;
use crate::client::Excerpt;

/// A PEM text, and the option that has set it.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Pem {
    source: PemSource,
    option: &'static str,
}

/// The source of a PEM text.
#[derive(Clone, PartialEq, Eq)]
enum PemSource {
    File(PathBuf),
    Text(Vec<u8>),
}

impl Pem {
    pub(super) fn file(path: impl Into<PathBuf>, option: &'static str) -> Self {
        Self { source: PemSource::File(path.into()), option }
    }

    pub(super) fn text(text: impl Into<Vec<u8>>, option: &'static str) -> Self {
        Self { source: PemSource::Text(text.into()), option }
    }

    /// Returns the path of the file with the text; `None` if the option was set to the text itself.
    pub(super) fn path(&self) -> Option<&PathBuf> {
        match &self.source {
            PemSource::File(path) => Some(path),
            PemSource::Text(_) => None,
        }
    }

    /// Returns the certificates, of which there is at least one.
    pub(super) fn certificates(&self) -> Result<Vec<CertificateDer<'static>>, TlsError> {
        let text = self.read()?;
        let certificates: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
        let certificates = certificates.map_err(|error| self.unreadable(&text, &error))?;
        // `PemObject` skips a certificate without its first line, and OpenSSL's `TRUSTED CERTIFICATE`.
        if text.matches("CERTIFICATE-----").count() != 2 * certificates.len() {
            return Err(self.invalid("it holds a certificate that is incomplete, or of a kind that is not supported"));
        }
        if certificates.is_empty() {
            return Err(self.invalid("it holds no certificate in PEM format"));
        }
        Ok(certificates)
    }

    /// Returns the first private key.
    pub(super) fn key(&self) -> Result<PrivateKeyDer<'static>, TlsError> {
        let text = self.read()?;
        PrivateKeyDer::from_pem_slice(text.as_bytes()).map_err(|error| self.unreadable(&text, &error))
    }

    /// Adds the certificates to the trusted authorities.
    pub(super) fn add_to(&self, roots: &mut RootCertStore) -> Result<(), TlsError> {
        self.certificates()?
            .into_iter()
            .try_for_each(|certificate| roots.add(certificate).map_err(|error| self.invalid(error.to_string())))
    }

    /// Reads the text, and puts the first and the last line of each certificate or key on lines of their own, as
    /// `PemObject` requires.
    fn read(&self) -> Result<String, TlsError> {
        let text = match &self.source {
            PemSource::File(path) => Cow::from(fs::read(path).map_err(|error| self.invalid(error.to_string()))?),
            PemSource::Text(text) => Cow::from(text),
        };
        // Any part in UTF-16 has zeros. Its certificates would be skipped like the comments between certificates.
        if text.contains(&0) {
            return Err(self.invalid("it is binary (DER) or UTF-16: save it in PEM format, as ASCII or UTF-8"));
        }
        let text = String::from_utf8_lossy(&text).replace("\\r", "").replace("\\n", "\n");
        let parts = text.split("-----").map(|part| match part.strip_prefix("BEGIN ").or(part.strip_prefix("END ")) {
            // The older name of a certificate.
            Some(_) => format!("\n-----{}-----\n", part.replace("X509 CERTIFICATE", "CERTIFICATE")),
            None => part.split_whitespace().collect(),
        });
        Ok(parts.collect())
    }

    pub(super) fn invalid(&self, reason: impl Into<String>) -> TlsError {
        TlsError::Pem { source: self.to_string(), option: self.option, reason: reason.into() }
    }

    /// Returns why `PemObject` cannot read the text. Leaves out the details, which may contain a part of a key.
    fn unreadable(&self, text: &str, error: &pem::Error) -> TlsError {
        self.invalid(match error {
            _ if text.contains("ENCRYPTED") => {
                "its private key is encrypted, which is not supported: decrypt it with `openssl pkey -in encrypted.pem \
                 -out key.pem`"
            }
            pem::Error::NoItemsFound => "it holds no private key in PEM format: name the file that has it (`key`)",
            pem::Error::Base64Decode(_) => "a certificate or key in it is not valid base64",
            _ => "the first or the last line of a certificate or key in it is missing or incomplete",
        })
    }
}

impl fmt::Display for Pem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.source {
            PemSource::File(path) => {
                let path = path.display().to_string();
                // A program may have set the option to a key instead of its path. `LS0t…` is `-----BEGIN` in base64.
                if path.contains("-----BEGIN") || path.contains("LS0tLS1CRUdJTi") {
                    f.write_str("a PEM text instead of a path")
                } else {
                    write!(f, "`{}`", Excerpt(path))
                }
            }
            PemSource::Text(_) => f.write_str("the PEM text"),
        }
    }
}

impl fmt::Debug for Pem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Omits the text, which may be a private key.
        fmt::Display::fmt(self, f)
    }
}
